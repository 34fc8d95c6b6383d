"""The private names of pyinfra and paramiko that the toolkit replaces or uses, and why.

https://github.com/pyinfra-dev/pyinfra/tree/v3.10.0/src
"""

import builtins
import sys
from importlib import import_module
from typing import Any

import pyinfra

VERSIONS = ">=3.10,<3.11"  # as in pyproject.toml
_SSH, _CLIENT = "pyinfra.connectors.ssh", "pyinfra.connectors.sshuserclient.client"
REPLACED = {
    "pyinfra_cli.main:cli": "`homelab` reports the end of a run itself",
    "pyinfra_cli.cli:setup_logging": "`homelab` prints its own screen",
    "pyinfra_cli.cli:connect_all": "there is no callback before the connections",
    "pyinfra_cli.cli:load_deploy_file": "there is no callback between the plan and its steps",
    "pyinfra_cli.cli:_set_fail_prompts": "after a failure, Enter would answer with 'continue'",
    "pyinfra_cli.cli:input": "it would stop the heartbeats of the locks",
    "pyinfra_cli.util:exec_file": "it reads a deploy file only as plain UTF-8",
    "pyinfra.api.util:stack": "it reads source text for each step, which pyinfra does not use",
    "pyinfra.api.util:getframeinfo": "it reads source text too",
    "pyinfra.api.operation:generate_operation_name": "no callback sees the owner's operations",
    "pyinfra.api.state:State.current_exec_filename": "hosts in different files would share it",
    "pyinfra.api.arguments:get_type_hints": "it is called anew for each step",
    "pyinfra.api.connectors:entry_points": "it is called anew for each machine",
    "pyinfra.connectors.util:getpass": "without a terminal it would read standard input",
    f"{_SSH}:SSHConnector": "no setting chooses the connector of a plain host name",
    f"{_SSH}:SSHClient": "it keeps a login's greeting, and reads only a part of ~/.ssh/config",
    f"{_CLIENT}:HostKeys": "it misses some entries of known_hosts, and then accepts any key",
    f"{_CLIENT}:append_hostkey": "it fails without ~/.ssh",
}
# "()" stands for an instance of the class.
USED = {
    "pyinfra_cli.main:main": "`homelab` runs pyinfra in a process of its own",
    "pyinfra_cli.cli:cli": "called so that its exceptions reach `homelab`",
    "pyinfra_cli.util:PYTHON_CODES": "pyinfra itself reads an inventory only as plain UTF-8",
    "pyinfra_cli.inventory:make_inventory": "drift gives the owner's files a deploy's groups",
    "pyinfra.api.operation:OperationMeta._success": "a plan decides did_change in advance",
    "pyinfra.api.operation:OperationMeta._commands": "did_change reads it too",
    "pyinfra.api.operation:OperationMeta._maybe_is_change": "the plan would ignore _if",
    f"{_SSH}:SSHConnector.client": "a lock has a session of its own",
    f"{_SSH}:SSHConnector.get_file_transfer_connection.cache": "a new login needs a new SFTP",
    f"{_CLIENT}:SSHClient.parse_config": "overridden, so that OpenSSH reads ~/.ssh/config",
    f"{_CLIENT}:get_missing_host_key_policy": "for the result of parse_config",
    f"{_SSH}:SSHConnector.make_paramiko_kwargs": "overridden: a named key may be in the agent",
    "pyinfra.connectors.util:remove_any_sudo_askpass_file": "pyinfra calls it too late",
    "paramiko:SSHClient()._agent": "each login has its own keys, in the order of ssh",
    "paramiko:SSHClient()._host_keys_filename": "the file that gets a new host key",
    "paramiko:HostKeys()._entries": "KnownHosts reads the file itself",
    "paramiko.agent:AgentSSH()._conn": "Agent connects only when it is asked",
    "paramiko.agent:AgentSSH._connect": "Agent connects to another socket",
    "paramiko.agent:AgentSSH._close": "Agent closes that socket",
}


def find(target: str) -> Any:
    """The present value of a name in the tables."""
    module, _, path = target.partition(":")
    found: Any = import_module(module)
    if hasattr(builtins, path):  # a module's own name hides the builtin
        return getattr(found, path, getattr(builtins, path))
    for name in path.split("."):
        found = getattr(found, name.removesuffix("()"))
        found = found() if name.endswith("()") else found
    return found


def replace(module: str, **own: object) -> None:
    """Replace these names in pyinfra's ``module``."""
    assert {f"{module}:{name}" for name in own} <= REPLACED.keys(), "add the name to REPLACED"
    vars(import_module(module)).update(own)


def refuse_untested() -> None:
    """Exit with one error. A replacement without its target would silently have no effect."""
    tested = VERSIONS.removeprefix(">=").partition(",")[0]
    if not f"{pyinfra.__version__}.".startswith(f"{tested}."):
        fault = f"the toolkit is not tested with pyinfra {pyinfra.__version__}"
    elif missing := [target for target in REPLACED | USED if _is_missing(target)]:
        fault = f"the toolkit needs {', '.join(missing)}, which this installation lacks"
    else:
        return
    fix = f"Install the toolkit again, so that it gets pyinfra{VERSIONS}"
    pipx = "pipx reinstall --python python3.15 x99-homelab"
    sys.exit(f"error: {fault}. {fix}. With pipx: {pipx}")


def _is_missing(target: str) -> bool:
    if target.startswith("pyinfra_cli") and "pyinfra_cli" not in sys.modules:
        return False  # not in use, and its import would patch the standard library for gevent
    try:
        find(target)
    except ImportError, AttributeError:
        return True
    return False
