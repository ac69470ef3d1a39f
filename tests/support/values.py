"""Jobs with parameters and outputs, for the tests of each executor."""
from support.harness import wait_for

NASTY = 'a"b\'c\\ \n\r\n\t$(echo x) `echo y` ${file:/no/such/file} ${env:HOME} ${param:text} $${ {{.JobID}} {{ <b>&amp;</b> /../?x=1&y#z %2F +; -- ä'
TYPES = {str: "text", int: "number", dict: "json"}


class Steps:
    """`given`: the parameters that the job declares, with the values of its trigger."""

    def __init__(self, node):
        self.node, self.given = node, {}

    def create(self, executor, config, given=None, **fields):
        params = {name: {"type": TYPES[type(value)]} for name, value in given.items()} if given else None
        document = {"name": f"step.{len(self.given)}", "schedule": "@manually", "executor": executor, "config": config, "params": params,
                    "retry_policy": {"max_attempts": 1}, **fields}
        job = self.node.create(**{key: value for key, value in document.items() if value is not None})
        self.given[job["id"]] = {"params": given} if given else {}
        return job

    def below(self, parent, executor, config, **fields):
        return self.create(executor, config, **{"schedule": None, "depends_on": [parent["name"]], **fields})

    def trigger(self, job):
        return self.node.trigger(job["id"], **self.given[job["id"]])["id"]

    def run(self, executor, config, given=None, **fields):
        """Returns the ended run of a new job."""
        return self.node.ended(self.trigger(self.create(executor, config, given, **fields)))

    def ended(self, name, condition):
        return self.node.ended(wait_for(lambda: list(filter(condition, self.node.executions(name))), f"a run of {name}")[-1]["id"])

    def round(self, first, *names):
        """Triggers the job, and returns the ended runs of these jobs in its round."""
        identifier = self.node.execution(self.trigger(first))["round"]
        return [self.ended(name, lambda run: run["round"] == identifier) for name in names]
