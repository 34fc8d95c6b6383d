"""``typist.py USER'S ROOT'S ARGUMENT...``: runs Python on a terminal, and types the passwords."""

import os
import pty
import sys
from contextlib import suppress

user, root, *arguments = sys.argv[1:]
pid, terminal = pty.fork()
if pid == 0:
    os.execv(sys.executable, [sys.executable, *arguments])
screen = b""
with suppress(OSError):  # the program has ended
    while more := os.read(terminal, 4096):
        screen += more
        for prompt, password in (
            (b"password for homelab: ", user),
            (b"'s password: ", user),
            (b"Password: ", root),
            (b"rack': ", user),
        ):
            if screen.endswith(prompt):
                os.write(terminal, f"{password}\n".encode())
print(screen.decode())
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
