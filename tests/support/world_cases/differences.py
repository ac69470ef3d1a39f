"""The part of world/test_differences.py that other tests use too."""

from support.world import Fleet

from support.world_cases.problems import Case


class Hosts(Case):
    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2")
        self.notes = self.folder / "notes"
        self.notes.touch()

    def noting(self, name, rest="true", hosts=("web-1",), is_all=False, **fields):
        self.node.create(name=name, command=f"echo {name} $CHRONOS_NODE_ID $CHRONOS_SCHEDULED_TIME >>{self.notes}; {rest}",
                         placement={"hosts": list(hosts), "all": is_all}, **{"schedule": "@manually"} | fields)

    def starts(self):
        return [line.split() for line in self.notes.read_text().splitlines()]
