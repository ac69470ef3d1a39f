# ctest: tier=long part=reboots full
"""A rolling reboot of four guests under systemd: `sh tests/run.sh long reboots`, as root."""
from support.guests import GuestCase, main
from support.harness import instant, wait_for


class RollingReboot(GuestCase):
    def setUp(self):
        super().setUp()
        self.guests = [self.add_guest(f"web-{number}") for number in range(1, 5)]
        self.boot(self.guests)

    def create(self, name, command, **fields):
        self.node.create(name=name, command=command, user="root", placement={"hosts": ["web-*"], "all": True}, **{"schedule": "@manually", **fields})

    def moments(self, guest, name):
        path = guest.root / "root" / name
        return [float(line) for line in path.read_text().split()] if path.exists() else []

    def test_one_is_down_at_a_time_until_one_stays_down(self):
        self.create("at-boot", "date +%s.%N >>/root/booted", schedule="@reboot", autonomous=True)
        # The shutdown cuts the command on two hosts. On the others it ends first.
        self.create("reboot", "date +%s.%N >>/root/asked; systemctl reboot; case $CHRONOS_NODE_ID in *[13]) sleep 600; esac",
                    timeout="40s", retry_policy={"max_attempts": 3}, rollout={"at_once": 1, "reboots": True, "wait_between": "1s"})
        wait_for(lambda: [copy["stage"] for copy in self.node.get("/api/v1/jobs/at-boot/hosts").json["copies"]] == ["active"] * 4, "the copies")
        run = self.node.ended(self.node.trigger("reboot")["id"])
        self.assertEqual((run["status"], run["error"]), ("success", None))
        wait_for(lambda: all(self.moments(guest, "booted") for guest in self.guests), "the @reboot job on each host")
        self.assertEqual([(len(self.moments(guest, "asked")), len(guest.downs), len(self.moments(guest, "booted"))) for guest in self.guests], [(1, 1, 1)] * 4)
        back = {row["host"]: row["completed_at"] for row in self.node.get(f"/api/v1/runs/{run['id']}/hosts").json["hosts"]}
        order = [moment for guest in self.guests for moment in (*self.moments(guest, "asked"), guest.downs[0] + 2, instant(back[guest.name]))]
        self.assertEqual(order, sorted(order))

        self.guests[1].returns = False
        run = self.node.ended(self.node.trigger("reboot")["id"])
        self.assertEqual((run["status"], run["reason"]), ("failed", "rollout_stopped"))
        self.assertIn("web-2: the host did not come back", run["error"])
        self.assertEqual([len(self.moments(guest, "asked")) for guest in self.guests], [2, 2, 1, 1])


if __name__ == "__main__":
    main()
