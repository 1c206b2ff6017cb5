"""The pool in a real child cluster: from `doctor`'s remedies, by way of a borrower's view, to its removal."""

import json
from pathlib import Path

from tests.cli.running import run
from tests.docs import sections
from tests.live import product
from tests.live.product import machine
from tests.support.controlplane.waiting import wait_until
from tests.support.shipped import output_of


def test_borrower_sees_two_namespaces_in_one_pool(
    start_control_plane, control_plane_programs: Path, tmp_path
):
    def shell(command, kubeconfig):
        environment = sections.environment_with(control_plane_programs.resolve())
        environment |= {"KUBECONFIG": str(kubeconfig), "HOME": str(tmp_path)}
        return output_of(*command, cwd=product.ROOT, env=environment)

    def follow(page, heading):
        return shell(sections.script(page, heading), child.admin_kubeconfig)

    def doctor():
        ended = run("doctor", "-o", "json", "--allow-local-child", "--kubeconfig", plane.admin_kubeconfig)
        found = [each for each in json.loads(ended.out) if each["subject"].startswith("pool by")]
        assert all(each["level"] == "warning" for each in found)
        return {each["subject"].split()[-1].partition("/")[0]: each["message"] for each in found}

    def await_pool(text):
        wait_until(lambda: text in run("pool", "--kubeconfig", borrower).out, seconds=400, what=text)

    with (
        start_control_plane() as plane,
        start_control_plane(controllers=["serviceaccount-controller", "resourcequota-controller"]) as child,
        product.world(plane, tmp_path, child) as world,
    ):
        product.namespace_with_cluster(world, "rates", "grid")
        product.namespace_with_cluster(world, "credit", "grid", child_groups=["lenders"])
        world.apply(product.open_now("rates"), machine("rates", "desk-1"))
        world.apply(product.closed_now("credit"), machine("credit", "desk-2"))
        world.wait_for_phases("rates", {"desk-1": "Active"})
        causes = doctor()
        assert "the namespace 5spot-system does not exist" in causes["rates"]
        assert "may not list, watch, create, patch, delete configmaps" in causes["credit"]

        follow("roles.md", "In a child cluster")
        follow("roles.md", "Borrowers")
        product.grant_roles_in_child(child)
        borrower = child.kubeconfig("quant", ["borrowers"])
        await_pool("Now: 1 host, 8 cores, 32 GiB, 0 GPUs.")
        await_pool(": up to 1 host of unknown size.")
        assert doctor() == {}
        world.apply(product.closed_now("rates"))
        await_pool("Now: no host is lent.")
        world.wait_for_phases("rates", {"desk-1": "Inactive"})
        await_pool(": up to 1 host, 8 cores, 32 GiB, 0 GPUs")
        shown = shell(sections.script("borrowers.md", "Pool capacity"), borrower)
        assert shown.count("Now: no host is lent.") == 2

        world.controller.stop()
        follow("uninstalling.md", "The pool")
        child.kubectl("create", "quota", "none", "--hard=configmaps=0", "-n", "5spot-system")
        wait_until(lambda: "quota" in doctor().get("rates", ""), seconds=60, what="doctor names the quota")
        follow("roles.md", "Remove the roles")
        left = child.kubectl("get", "configmaps,clusterroles,rolebindings", "-A", "-o", "name")
        assert [name for name in ("5spot-pool", "5spot-borrower") if name in left] == []
