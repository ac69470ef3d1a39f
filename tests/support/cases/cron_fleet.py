"""The part of integration/cron/test_cron_fleet.py that other tests use too."""
import json
import signal

from support.agents import USER, Agent

SECRET = "tiger-lily-4711"
BACKUP = "0 4 * * * {user} /usr/local/bin/backup --all\n"
CLEAN = "DB_PASSWORD={secret}\n@hourly {user} /usr/local/bin/clean\n"


class Host(Agent):
    def __init__(self, name, allows_adopt, **files):
        super().__init__(name)
        self.root = self.work / "root"
        (self.root / "etc/cron.d").mkdir(parents=True)
        for file, text in files.items():
            self.write(file, text)
        self.data_dir.mkdir(mode=0o700)
        (self.data_dir / "agent.yaml").touch(0o600)
        (self.data_dir / "agent.yaml").write_text(f"users: [{USER}]\ncron_root: {self.root}\nallow_adopt: {json.dumps(allows_adopt)}\n")

    def write(self, file, text):
        path = self.root / "etc/cron.d" / file
        path.write_text('MAILTO=""\n' + text.format(user=USER, secret=SECRET + self.name))
        path.chmod(0o644)

    def files(self):
        return {path.name: path.read_text() for path in (self.root / "etc/cron.d").iterdir() if not path.is_symlink()}

    def rescan(self):
        self.process.send_signal(signal.SIGHUP)
