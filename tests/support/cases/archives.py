"""The part of integration/install/test_archives.py that other tests use too."""

from support.bare_root import FIRST_RUN


class RunsAnywhere:
    """Needs node_root() and agent_root()."""

    def first_run(self, root, **environment):
        said = root.shell("alice", FIRST_RUN, CHRONOS_STORAGE_MIN_FREE="16MiB", **environment)
        self.addCleanup(root.stop, "alice", "node")
        self.assertIn("hello from alice", said)

    def test_a_plain_user_runs_a_node_and_an_agent_runs_a_job_as_another_user(self):
        node, host = self.node_root(), self.agent_root()
        self.first_run(node, CHRONOS_AGENTS_ADDRESS="127.0.0.1:7100")
        token = node.shell("alice", "until chronosctl host token create web-1 >token 2>token.log; do usleep 20000; done; cat token")
        host.shell("root", "tar xzf /release/chronos-agent-*.tar.gz")
        host.shell("root", """chronos agent join "$TOKEN" --name web-1 --allow-user bob
                              chronos agent run >agent.log 2>&1 &
                              echo $! >agent.pid
                              until chronos agent status >/dev/null; do kill -0 $! && usleep 20000 || exit; done""", TOKEN=token.strip())
        self.addCleanup(host.stop, "root", "agent")
        said = node.shell("alice", """chronosctl job create --name who --schedule @manually --hosts web-1 --user bob --command 'id >who; cat who'
                                      chronosctl job trigger who --wait""")
        self.assertEqual(host.path("/home/bob/who").read_text().split()[:2], ["uid=1001(bob)", "gid=1001(bob)"], said)
