"""The jobs of a made-up shop, and what each of their runs does."""
import random
import time
from dataclasses import dataclass, field

MINUTE, HOUR, DAY = 60, 3600, 86400
HOSTS = [f"web-{n}" for n in range(1, 11)] + [f"app-{n}" for n in range(1, 8)] + [f"db-{n}" for n in range(1, 4)]
SLOWER_SINCE_DAYS = 19  # search-reindex was edited then


@dataclass
class Job:
    name: str
    team: str
    schedule: str  # cron with single numbers and lists; or the names of its parents after "after"
    command: str
    seconds: float = 0  # its usual duration; 0: the command really runs
    lines: int = 12
    more: dict = field(default_factory=dict)

    @property
    def parents(self) -> list[str]:
        return self.schedule.split()[1:] if self.schedule.startswith("after") else []

    def document(self, path: str) -> dict:
        when = {"depends_on": self.parents} if self.parents else {"schedule": self.schedule}
        work = {"command": self.command, "timeout": "12h"} if self.command else {}
        if self.seconds:
            work["env"] = {"PATH": path}
        return {"name": self.name, "tags": {"team": self.team, "env": "prod"}, **when, **work, **self.more}

    def is_due(self, at: int) -> bool:
        t = time.gmtime(at)
        values = (t.tm_min, t.tm_hour, t.tm_mday, t.tm_mon, (t.tm_wday + 1) % 7)
        parts = self.schedule.split()
        return self.schedule[0].isdigit() and all(part == "*" or str(value) in part.split(",") for part, value in zip(parts, values))


def on(*hosts: str) -> dict:
    return {"placement": {"hosts": list(hosts), "all": True}}


RUNBOOK = "Runbook: https://wiki.example.org/ops/"
JOBS = [
    Job("db-backup", "platform", "0 1 * * *", "pg-backup --all", 50 * MINUTE, 600, {"description": f"Dumps all databases. {RUNBOOK}backup"}),
    Job("db-vacuum", "platform", "0 4 * * 0", "pg-maintain vacuum", 35 * MINUTE, 80, {"locks": ["postgres"]}),
    Job("db-reindex", "platform", "0 5 1 * *", "pg-maintain reindex", 70 * MINUTE, 80, {"locks": ["postgres"]}),
    Job("db-restore-test", "platform", "0 9 * * 2", "pg-backup --restore-test", 80 * MINUTE, 200),
    Job("files-backup", "platform", "0 0 * * *", "sync-files /srv/uploads offsite:", 6 * MINUTE, 100),  # complete on Sundays
    Job("backup-prune", "platform", "0 7 * * 1", "sync-files --prune offsite:", 4 * MINUTE),
    Job("cert-renew", "platform", "0 3 * * 1,4", "certs renew", 14),
    Job("registry-cleanup", "platform", "0 5 * * 6", "images prune --older-than 30d", 9 * MINUTE, 60),
    Job("dns-export", "platform", "0 6 * * 1", "zones export", 8),
    Job("cost-report", "platform", "0 8 2 * *", "report cloud-costs", 3 * MINUTE),
    Job("failover-drill", "platform", "@manually", "pg-maintain switchover", 5 * MINUTE, more={"approval": True}),
    Job("disk-report", "platform", "0 6 * * *", "df -h /", more=on("*")),
    Job("kernel-report", "platform", "0 7 * * 1", "uname -sr", more=on("web-*", "app-*")),
    Job("db-load", "platform", "0 7 * * 5", "cat /proc/loadavg", more=on("db-*")),
    Job("office-nas-backup", "platform", "0 3 * * *", "", more={"ping": {"grace": "2h"}}),
    Job("etl-start", "data", "0 2 * * *", "etl prepare", 20, more={"deadline": "06:00", "description": f"The nightly load. {RUNBOOK}etl"}),
    Job("etl-orders", "data", "after etl-start", "etl extract orders", 14 * MINUTE, 90),
    Job("etl-customers", "data", "after etl-start", "etl extract customers", 5 * MINUTE, 40),
    Job("etl-stock", "data", "after etl-start", "etl extract stock", 3 * MINUTE, 30),
    Job("etl-transform", "data", "after etl-orders etl-customers etl-stock", "etl transform", 42 * MINUTE, 240),
    Job("etl-load", "data", "after etl-transform", "etl load", 18 * MINUTE, 60),
    Job("etl-check", "data", "after etl-load", "etl check", 2 * MINUTE, 30),
    Job("etl-publish", "data", "after etl-check", "etl publish", 45),
    Job("forecast-train", "data", "0 10 * * 6", "model train forecast", 3 * HOUR, 300),
    Job("recommend-train", "data", "0 10 * * 3", "model train recommend", 2 * HOUR, 300),
    Job("warehouse-compact", "data", "0 14 * * 0", "etl compact", 25 * MINUTE),
    Job("kpi-mail", "data", "0 7 * * 1,2,3,4,5", "report kpi --mail", 50),
    Job("cohort-report", "data", "0 8 1 * *", "report cohorts", 11 * MINUTE),
    Job("search-reindex", "shop", "0 3 * * *", "search reindex", 12 * MINUTE, 120),
    Job("sitemap", "shop", "0 4 * * *", "shop sitemap", 70),
    Job("price-feed", "shop", "0 5 * * *", "shop feed prices", 2 * MINUTE, 30, {"expect": {"output_lacks": "0 products"}}),
    Job("stock-sync", "shop", "0 6,18 * * *", "shop sync stock", 90, 25),
    Job("cart-reminders", "shop", "0 17 * * *", "shop mail carts", 3 * MINUTE),
    Job("cache-warm", "shop", "0 5 * * 1", "shop warm", 4 * MINUTE),
    Job("thumbnails", "shop", "0 1 * * 3", "shop thumbnails", 22 * MINUTE, 80),
    Job("review-requests", "shop", "0 11 * * 2,5", "shop mail reviews", 2 * MINUTE),
    Job("coupons-expire", "shop", "0 0 * * 1", "shop expire coupons", 6),
    Job("broken-links", "shop", "0 12 * * 0", "shop crawl", 31 * MINUTE, 150),
    Job("newsletter", "shop", "0 9 * * 4", "shop mail newsletter", 26 * MINUTE, 50),
    Job("black-friday-prices", "shop", "0 0 * * 5", "shop feed sale", 40, more={"enabled": False}),
    Job("invoices", "billing", "0 0 * * *", "billing invoices", 16 * MINUTE, 140, {"warn_after": "1h"}),
    Job("payouts", "billing", "0 9 * * 1,4", "billing payouts", 5 * MINUTE, 40),
    Job("bank-import", "billing", "0 8 * * 1,2,3,4,5", "billing import bank", 80, 30),
    Job("dunning", "billing", "0 10 * * 2", "billing remind", 3 * MINUTE),
    Job("exchange-rates", "billing", "0 16 * * 1,2,3,4,5", "billing rates", 4, 4),
    Job("subscriptions", "billing", "0 6 * * *", "billing renew", 7 * MINUTE, 70),
    Job("vat-report", "billing", "0 8 5 * *", "report vat", 9 * MINUTE),
    Job("month-close", "billing", "0 4 1 * *", "billing close", 55 * MINUTE, 200),
    Job("ledger-export", "billing", "0 20 * * 5", "billing export ledger", 13 * MINUTE),
    Job("refund-batch", "billing", "@manually", "billing refund", MINUTE, more={"params": {"batch": {"default": "latest"}}}),
    Job("ldap-sync", "security", "0 7 * * *", "people sync", 25, 8),
    Job("vulnerability-scan", "security", "0 22 * * 2,6", "scan images", 47 * MINUTE, 400),
    Job("audit-archive", "security", "0 23 * * 0", "sync-files /var/log/audit archive:", 8 * MINUTE),
    Job("key-rotation", "security", "0 11 15 * *", "certs rotate", 30),
    Job("access-review", "security", "0 9 1 * *", "report access", MINUTE),
    Job("privacy-erase", "security", "0 4 * * 3", "people erase", 6 * MINUTE, 30),
    Job("ticket-digest", "support", "0 8 * * 1", "report tickets --mail", 35),
    Job("ticket-close", "support", "0 19 * * 5", "tickets close --idle 14d", 2 * MINUTE),
    Job("carrier-tracking", "support", "0 13 * * *", "tickets tracking", 4 * MINUTE, 45),
    Job("survey-export", "support", "0 15 * * 3", "tickets export surveys", 50),
]
PROGRAMS = sorted({job.command.split()[0] for job in JOBS if job.seconds})


def lines_of(job: Job, count: int, dice: random.Random) -> list[str]:
    lines = [f"\033[1m{job.command}\033[0m"]
    for number in range(1, count):
        if dice.random() < 0.02:
            lines.append(f"\033[33mWARN\033[0m  part {number}: connection reset by peer, trying again")
        else:
            lines.append(f"\033[32mINFO\033[0m  part {number} of {count - 1}: {dice.randrange(900, 90000)} rows, checksum {dice.getrandbits(64):016x}")
    return lines


def outcome(job: Job, at: float, days_ago: float) -> tuple[float, str, int]:
    """The duration, output and exit code of the run that starts then."""
    dice = random.Random(f"{job.name} {int(days_ago)}")
    seconds, count = job.seconds * dice.lognormvariate(0, 0.08) * (1 - days_ago / 900), job.lines
    if job.name == "files-backup" and time.gmtime(at).tm_wday == 6:
        seconds, count = 14 * seconds, 12 * count
    if job.name == "search-reindex" and days_ago < SLOWER_SINCE_DAYS:
        seconds *= 2.6
    if job.name == "db-backup" and days_ago < 1:
        return 2, "", 0
    error = None
    if job.name == "etl-transform" and days_ago < 1:
        error = 'column "discount_code" does not exist in staging.orders'
    elif job.name == "carrier-tracking" and dice.random() < 0.08 and days_ago > 1:
        error = "the carrier answered 503 Service Unavailable"
    if error:
        return seconds / 3, "\n".join([*lines_of(job, count, dice)[:count // 3], f"\033[31mERROR\033[0m {error}\n"]), 1
    return seconds, "\n".join([*lines_of(job, count, dice), "done\n"]), 0
