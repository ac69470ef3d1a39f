"""23 everyday cron jobs of a small server, each with a check of its effect. For a Machine of installed.py, never for a real one.

Call prepare() once for each machine, and undo() before each round. A job's work counts, not its exit code."""
from typing import NamedTuple, Optional

USERS = ("root", "postgres", "www-data", "staff1")
RESTIC = "restic -q -r /srv/backup/restic -p /root/.restic"
WORKERS = "pgrep -P $(cat /run/nginx.pid)"
OLD_JOURNALS = "/var/log/journal/$(cat /etc/machine-id)/system@0000000000000001-0000000000000001.journal~"


def psql(statement):
    return f'(cd /; runuser -u postgres -- psql -Atc "{statement}")'


LAST_VACUUM = psql("select last_vacuum from pg_stat_user_tables where relname = 'orders'")


class Job(NamedTuple):
    name: str
    user: Optional[str]
    command: str
    effect: str  # a condition for root's shell; the file `output` has what the run has printed
    undo: str = ":"
    may_fail: bool = False

    def is_done(self, machine, output):
        machine.path("/root/output").write_text(output)
        return machine.holds(self.effect)


JOBS = (
    Job("etc", "root", "tar czf /var/backups/etc.tgz /etc", "tar tf /var/backups/etc.tgz etc/shadow", "rm -f /var/backups/etc.tgz"),
    Job("restic", "root", f"{RESTIC} backup /srv/data /home",
        f"ls /srv/backup/restic/snapshots/* && {RESTIC} ls latest | grep -x /home/staff1/docs/a.txt", "rm -f /srv/backup/restic/snapshots/*"),
    Job("rsync", "root", "rsync -a --delete /var/www/ /srv/mirror/www/", "test -s /srv/mirror/www/html/shop.html", "rm -rf /srv/mirror/www"),
    Job("homes", "root", "/usr/local/bin/backup-home.sh", "tar tf /srv/backup/home.tgz home/staff1/docs/a.txt", "rm -f /srv/backup/home.tgz"),
    Job("prune", "root", 'find /srv/backup -maxdepth 1 -name "*.gz" -mtime +30 -delete',
        "test ! -e /srv/backup/old.gz", "touch -d '40 days ago' /srv/backup/old.gz"),
    Job("logrotate", "root", "/usr/sbin/logrotate -f /etc/logrotate.d/app",
        "test -s /var/log/app/a.log.1", "rm -f /var/log/app/*; echo line >/var/log/app/a.log"),
    Job("inventory", "root", "/root/bin/inventory.sh", "grep nginx /root/packages.txt", "rm -f /root/packages.txt"),
    Job("apt", "root", "apt-get -qq update", "ls /var/lib/apt/lists/*Packages*", "rm -rf /var/lib/apt/lists/*"),
    Job("reload", "root", "systemctl reload nginx", f"{WORKERS} | grep -vxFf workers", f"{WORKERS} >workers"),
    # journalctl takes the age of an archived journal from its name. It would delete an empty one at any age.
    Job("journal", "root", "journalctl --vacuum-time=7d", f"test ! -e {OLD_JOURNALS}", f"cp /var/log/journal/*/system.journal {OLD_JOURNALS}"),
    Job("mail", "root", "df -h | mail -s disk staff1", "grep 'Subject: disk' /var/mail/staff1", "rm -f /var/mail/staff1"),
    Job("synclog", "root", "/opt/app/sync.sh >> /var/log/sync.log 2>&1", "grep synced /var/log/sync.log", "rm -f /var/log/sync.log"),
    Job("watchdog", "root", "/usr/local/bin/watchdog.sh", "grep 'nginx runs' output"),
    Job("quota", "root", "/usr/local/bin/quota.sh", "grep /home/staff1/ output"),
    Job("pgdump", "postgres", "pg_dumpall | gzip > /var/backups/pg/all.sql.gz",
        "zgrep 'CREATE TABLE public.orders' /var/backups/pg/all.sql.gz", "rm -f /var/backups/pg/all.sql.gz"),
    Job("vacuum", "postgres", "vacuumdb --all --analyze", f"{LAST_VACUUM} | grep -vxFf vacuumed", f"{LAST_VACUUM} >vacuumed"),
    Job("wwwcron", "www-data", "cd /var/www/app && ./cron.sh", "test $(stat -c %U /var/www/app/cache/tick) = www-data", "rm -f /var/www/app/cache/tick"),
    Job("sqlite", "www-data", 'sqlite3 /var/lib/app/app.db "insert into t values(2)"',
        "sqlite3 /var/lib/app/app.db 'select count(*) from t' | grep -x 1", "sqlite3 /var/lib/app/app.db 'delete from t'"),
    # find exits with 1 if /tmp has directories that it cannot read, as under cron.
    Job("sessions", "www-data", "/usr/local/bin/clean-sessions.sh",
        "test ! -e /tmp/sess_1", "runuser -u www-data -- touch -d '3 days ago' /tmp/sess_1", may_fail=True),
    Job("report", "staff1", "/home/staff1/bin/report.sh", "grep a.txt /home/staff1/out/report.txt", "rm -f /home/staff1/out/report.txt"),
    Job("curl", None, "curl -fsS http://localhost/shop.html", "grep -x shop output"),
    Job("df", None, "df -h /", "grep '% /$' output"),
    Job("sync", None, "/opt/app/sync.sh", 'grep -x "synced $(hostname)" output'),
)
SCRIPTS = {
    "/usr/local/bin/backup-home.sh": 'tar czf /srv/backup/home.tgz /home; echo "backup done"',
    "/root/bin/inventory.sh": "set -e; dpkg -l > /root/packages.txt",
    "/usr/local/bin/watchdog.sh": 'pgrep -x nginx >/dev/null && echo "nginx runs" || echo "nginx is DOWN, starting it"',
    "/usr/local/bin/quota.sh": 'for d in /home/*/; do [ -d "$d" ] || continue; du -s "$d"; done',
    "/var/www/app/cron.sh": "set -e; date > cache/tick",
    "/usr/local/bin/clean-sessions.sh": 'find /tmp -name "sess_*" -mmin +60 -delete',
    "/home/staff1/bin/report.sh": "wc -l ~/docs/* > ~/out/report.txt",
    "/opt/app/sync.sh": "echo synced $(hostname)",
}
SERVER = f"""useradd --home-dir /home/staff1 staff1
mkdir -p /home/staff1/docs /home/staff1/out /srv/data /srv/backup /srv/mirror /var/backups/pg /var/log/app /var/www/app/cache /var/lib/app
echo text >/home/staff1/docs/a.txt
echo shop >/var/www/html/shop.html
printf '/var/log/app/a.log {{\\n  rotate 2\\n}}\\n' >/etc/logrotate.d/app
sqlite3 /var/lib/app/app.db 'create table t(n)'
chown -R staff1: /home/staff1
chmod 0700 /home/staff1
chown postgres: /var/backups/pg
chown -R www-data: /var/www/app /var/lib/app
echo password | install -m 0600 /dev/stdin /root/.restic
{RESTIC} init
echo localhost >/etc/mailname
update-exim4.conf
sed -i '/listen \\[::\\]/d' /etc/nginx/sites-available/default
systemctl start nginx postgresql
{psql("create table orders(id int)")}"""


def prepare(machine):
    for name, text in SCRIPTS.items():
        path = machine.path(name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
    machine.shell(SERVER)


def undo(machine):
    machine.shell("\n".join(job.undo for job in JOBS))
    done = [job.name for job in JOBS if job.is_done(machine, "")]
    assert not done, f"{machine.name}: these checks pass without a run: {done}"
