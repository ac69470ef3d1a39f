"""The addresses that survey.py opens: at least one for each screen of the web page."""
from survey_calls import everything, one

ONE_THING_OR_PAGE = """
    jobs new jobs/$job jobs/stuck jobs/busy/runs jobs/busy/trends jobs/$job/edit jobs/$job/backfill jobs/$job/run jobs/$job/trigger
    jobs/etl-0/pipeline jobs/queue/calls problems/$problem pipelines/failed-items rounds rounds/$round rounds/$items_round runs runs/$run
    cluster hosts hosts/web-1 hosts/web-1/edit host-tokens host-tokens/new host-command host-jobs cron cron/$entry import import/crontab
    manual settings settings/mutes settings/pauses settings/notifiers settings/variables settings/calendars settings/locks settings/tokens
    settings/sessions settings/teams settings/audit settings/notifiers/notifier-0 settings/variables/REGION_0 settings/calendars/calendar-0
    settings/locks/lock-0 settings/teams/team-0 new/token new/pause
"""
# The overview has a timeline of all runs. The usual installation has less than a page of pipelines.
EVERYTHING = ["", "pipelines", "forecast", "search?q=absent", "runs/$loud_run", "runs/$hosts_run", "cron/adopt"]

CALLS = [*(one(f"#/{address}") for address in ONE_THING_OR_PAGE.split()), *(everything(f"#/{address}") for address in EVERYTHING)]
