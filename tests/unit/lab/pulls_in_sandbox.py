"""Run in a sandbox by test_lab_pulls.py: print what each name gets from the relay for pulls.

The sandbox is the workstation. A second namespace is its router, with every other server on it.
"""

import asyncio
import json
import os
import ssl
import subprocess
import sys

from homelab_tools.lab import pulls

PUBLIC, WAN, ON_LAN, OWN, BY_VPN = "11.0.0.1", "11.0.0.2", "12.0.0.1", "12.0.0.2", "13.0.0.1"
PRIVATE = "192.168.9.1"
HOSTS = {
    "registry.test": PUBLIC, "router.test": WAN, "neighbour.test": ON_LAN, "self.test": OWN,
    "vpn.test": BY_VPN, "private.test": PRIVATE, "loopback.test": "127.0.0.1",
    "two.test": f"{ON_LAN} {PUBLIC}",
}  # fmt: skip
NETWORK = f"""
printf 'hosts: files\\n' >nsswitch.conf; mount --bind nsswitch.conf /etc/nsswitch.conf
mount --bind hosts /etc/hosts
echo multi on >host.conf; mount --bind host.conf /etc/host.conf
ip link add lan type veth peer name lan netns $1
ip address add {OWN}/24 dev lan; ip link set lan up
nsenter --net=/proc/$1/ns/net sh -ec 'ip link set lan up; ip address add {ON_LAN}/24 dev lan
  for one in {PUBLIC} {WAN} {BY_VPN} {PRIVATE}; do ip address add $one/32 dev lan; done'
ip route add default via {ON_LAN}; ip route add 13.0.0.0/8 via {ON_LAN}
"""


async def echo(reader, writer):
    writer.write(await reader.readline())
    writer.close()


async def serve():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("tls.crt", "tls.key")
    await asyncio.start_server(echo, "0.0.0.0", 443, ssl=context)


async def be_router():
    await serve()
    print(flush=True)
    await asyncio.Event().wait()


async def ask(name):
    trusting_all = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    trusting_all.check_hostname, trusting_all.verify_mode = False, ssl.CERT_NONE
    try:
        reader, writer = await asyncio.open_connection(
            "127.0.0.1", 4443, ssl=trusting_all, server_hostname=name
        )
    except ssl.SSLError as error:
        return error.reason
    writer.write(b"x" * 60_000 + b"\n")
    return len(await reader.readline())


async def main():
    await serve()  # so that a connection to the workstation would work
    await asyncio.start_server(pulls.Pulls(), "127.0.0.1", 4443)
    found = {name: await ask(name) for name in (*HOSTS, "unknown.test", "", "a\nb")}
    subprocess.run(["ip", "route", "delete", "default"], check=True)
    found["offline"] = await ask("registry.test")
    print(json.dumps(found))


if __name__ == "__main__":
    if sys.argv[1:] == ["router"]:
        asyncio.run(be_router())
    argv = ["unshare", "--net", sys.executable, __file__, "router"]
    router = subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    router.stdout.readline()
    subprocess.run(["sh", "-ec", NETWORK, "sh", str(router.pid)], check=True)
    os.environ["SSL_CERT_FILE"] = "tls.crt"
    asyncio.run(main())
