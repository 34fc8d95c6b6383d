"""The order of a role's steps comes from the phases' own data."""

from homelab_tools import order


def steps(capsys, *arguments):
    order.main(arguments)
    return [line.partition(": ")[2].split()[0] for line in capsys.readouterr().out.splitlines()]


def test_each_role_gets_its_own_steps_in_order(capsys):
    worker, plane, balancer = (steps(capsys, r) for r in ("worker", "control_plane", "balancer"))
    assert worker.index("install_packages") < worker.index("join_worker")
    assert plane.index("create_authorities") < plane.index("join_control_plane")
    assert {"create_authorities", "apply_balancer", "print_summary"}.isdisjoint(worker)
    assert "join_worker" not in plane + balancer
    assert "apply_balancer" in balancer
