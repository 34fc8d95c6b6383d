"""What a drill runs on the machines.

Before a fault, the machine gets a file with the commands that undo it. The controller runs that
file, and so does a timer on the machine. A boot undoes everything, and deletes the file.
"""

from __future__ import annotations

from shlex import quote

from deploys.backup import timers
from deploys.host.operations.jobs import jobs_script
from homelab import shell
from homelab.site import Machine, Site, derived
from homelab_tools.drill.faults import API, REBOOT, UNDO_S, VIP, Fault
from homelab_tools.planes import require, require_member
from operations import guard, step
from operations.etcd import all_sound

TIMER = "homelab-undo-fault"
FILE = f"/run/{TIMER}"
JOB_S = 60  # for a running backup to end
REBOOTS, REFUSED = "reboots", "refused"  # lines of the output
DISARM = f"systemctl stop {TIMER}.timer 2>/dev/null || :"
# Without AccuracySec it may be a minute late: systemd.timer(5).
ARM = (
    f"{DISARM}\nsystemd-run --quiet --collect --unit={TIMER} --on-active={UNDO_S} "
    f"--timer-property=AccuracySec=1s sh {FILE}"
)
# A step: after Ctrl-C it waits for the script of the fault, which goes on.
UNDO = step.step_script(f"[ ! -e {FILE} ] || sh {FILE}", DISARM, f"rm -f {FILE}")


def quorum_check(site: Site) -> str:
    """The guard's check, for a control plane. It also sees members that the inventory lacks."""
    addresses = [machine.address for machine in derived.control_planes(site)]
    return require_member(site) + all_sound(addresses, [])


def strike(site: Site, fault: Fault, machine: Machine) -> str:
    """Shell that causes the fault; for the plug, it only pauses the backups."""
    # It must not wait for the lock: the fault would begin after the controller has given up.
    idle = require(f"flock -n {step.FILE} true", "a step of another run is still at work there")
    if fault is API:
        return idle + step.step_script(
            shell.script("homelab/static_pods.sh"),
            "pid=$(static_pod_pids kube-apiserver)",
            require('[ "$pid" -gt 1 ]', "the runtime does not show exactly one API server"),
            f'echo "kill -CONT $pid 2>/dev/null || :" >{FILE}',
            ARM,
            'kill -STOP "$pid"',
        )
    serve_again = "\n".join(guard.serve_again())
    if fault is VIP:
        # Until ARM, the guard's own timer is there, which takes longer.
        return idle + "\n".join([_note(serve_again), _hand_over(site, machine), ARM])
    jobs = [job.name for job in timers.jobs(site, machine)]
    pause, resume = (f"sh -c {quote(jobs_script(v, jobs, JOB_S))}" for v in ("pause", "resume"))
    lines = [_note(f"{serve_again}\n{resume}"), f"{pause} || exit 1"]
    if fault is REBOOT:
        # The pause holds no lock, so UNDO does not wait for it.
        lines += [require(f"test -e {FILE}", "it was undone meanwhile")]
        lines += [_hand_over(site, machine), f"echo {REBOOTS}"]
        lines += [f"systemctl reboot || {{ echo {REFUSED}; exit 1; }}"]
    return idle + "\n".join(lines)


def _note(undo: str) -> str:
    return f"printf '%s\\n' {quote(undo)} >{FILE} || exit 1"


def _hand_over(site: Site, machine: Machine) -> str:
    planes = derived.control_planes(site)
    if machine in planes:
        return guard.leave_script(machine.address, [m.address for m in planes if m != machine])
    return step.step_script(*guard.stop_serving())  # a worker has nothing to hand over
