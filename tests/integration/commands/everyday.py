# ctest: tier=long part=everyday by=packaging/tests/run.sh
"""Everyday cron jobs work at the first try after one consent, on one node and on three: `sh tests/run.sh long everyday`, as root."""
from support import everyday_jobs
from support.everyday_jobs import JOBS, USERS
from support.guests import main
from support.harness import wait_for
from support.installed import InstalledCase


class Everyday(InstalledCase):
    def add_server(self, name, number):
        server = self.add_node(name, number)
        everyday_jobs.prepare(server)
        server.shell(f"sudo chronos-setup allow-user {' '.join(USERS)}")
        return server

    def try_job(self, job, asked, workers):
        asked.shell(f"sudo chronosctl job trigger {job.name}")
        run = asked.ended(job.name)
        output = asked.shell(f"chronosctl run output {run['id']} 2>/dev/null")
        self.assertTrue(run["status"] == "success" or job.may_fail, (run, output))
        self.assertTrue("warning" not in run or job.may_fail, (run, output))
        self.assertIn(run["node_id"], workers)
        # exim and nginx finish their part after the command has ended.
        wait_for(lambda: job.is_done(workers[run["node_id"]], output), f"the effect of {job.name}, which printed: {output}")

    def try_round(self, title, asked, servers):
        """Each job must do its work on one of these servers."""
        workers = {server.ask("cluster status")["node_id"]: server for server in servers}
        for server in servers:
            everyday_jobs.undo(server)
        for job in JOBS:
            with self.subTest(title, job=job.name):
                self.try_job(job, asked, workers)

    def test_on_one_node_and_on_three(self):
        first = self.add_server("alder", 1)
        for job in JOBS:
            first.create(job.name, job.command, f"--user {job.user}" if job.user else "")
        self.try_round("one node", first, [first])

        others = [self.add_server("birch", 2), self.add_server("cedar", 3)]
        self.join(first, others)
        self.try_round("three nodes", others[0], [first])

        for job in JOBS:
            if job.user:  # a command outside the sandbox moves only on request
                first.shell(f"chronosctl job update {job.name} --failover-after 0s")
        first.shell(f"chronosctl node drain {first.ask('cluster status')['node_id']} --wait")
        self.try_round("the first node is drained", first, others)


if __name__ == "__main__":
    main()
