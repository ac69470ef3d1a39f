#include "lib/base/text/synonyms.h"

#include <ctype.h>
#include <string.h>

#include "lib/base/nearest.h"

static const struct synonym synonyms[] = {
    {SYNONYM_NOUN, "cronjob cronjobs cj task tasks timer timers unit units service services schedules", "job", ""},
    {SYNONYM_NOUN, "execution executions pod pods invocation invocations", "run", ""},
    {SYNONYM_NOUN, "run runs history", "execution", ""},
    {SYNONYM_NOUN, "workflow workflows dag dags chain chains", "pipeline", ""},
    {SYNONYM_NOUN, "error errors issue issues incident incidents", "problem", ""},
    {SYNONYM_NOUN, "machine machines workers agent agents", "host", ""},
    {SYNONYM_NOUN, "servers member members peer peers", "node", ""},
    {SYNONYM_NOUN, "env envs var vars configmap configmaps cm secret secrets", "variable", ""},
    {SYNONYM_NOUN, "alert alerts notification notifications notify channel channels", "notifier", ""},
    {SYNONYM_NOUN, "silence silences", "mute", ""},
    {SYNONYM_NOUN, "maintenance", "pause", ""},
    {SYNONYM_NOUN, "holiday holidays", "calendar", ""},
    {SYNONYM_NOUN, "mutex mutexes semaphore semaphores", "lock", ""},
    {SYNONYM_NOUN, "apikey apikeys", "token", ""},
    {SYNONYM_NOUN, "namespace namespaces ns", "team", ""},
    {SYNONYM_NOUN, "ctx", "context", ""},

    {SYNONYM_VERB, "show describe desc inspect info view details status cat", "get", ""},
    {SYNONYM_VERB, "ls ll get show status describe view", "list", ""},
    {SYNONYM_VERB, "info health get show describe", "status", ""},
    {SYNONYM_VERB, "add new register", "create", ""},
    {SYNONYM_VERB, "add new create update put", "set", ""},
    {SYNONYM_VERB, "set modify change patch reschedule configure", "update", ""},
    {SYNONYM_VERB, "rm remove del destroy unregister", "delete", ""},
    {SYNONYM_VERB, "run run-now execute fire invoke launch kick", "trigger", ""},
    {SYNONYM_VERB, "exec execute ssh", "run", ""},
    {SYNONYM_VERB, "log output tail journal journalctl stdout", "logs", ""},
    {SYNONYM_VERB, "log logs tail journal stdout", "output", ""},
    {SYNONYM_VERB, "kill abort terminate stop", "cancel", ""},
    {SYNONYM_VERB, "suspend hold freeze", "pause", ""},
    {SYNONYM_VERB, "unpause unsuspend unhold unfreeze thaw continue", "resume", ""},
    {SYNONYM_VERB, "activate unmask", "enable", ""},
    {SYNONYM_VERB, "deactivate mask", "disable", ""},
    {SYNONYM_VERB, "next next-run next-runs when", "upcoming", ""},
    {SYNONYM_VERB, "why why-not diagnose", "explain", ""},
    {SYNONYM_VERB, "copy cp duplicate", "clone", ""},
    {SYNONYM_VERB, "mv", "rename", ""},
    {SYNONYM_VERB, "dump", "export", ""},
    {SYNONYM_VERB, "load", "import", ""},
    {SYNONYM_VERB, "revisions changes", "versions", ""},
    {SYNONYM_VERB, "revert", "rollback", ""},
    {SYNONYM_VERB, "rerun repeat redo", "replay", ""},
    {SYNONYM_VERB, "stats statistics durations", "trends", ""},
    {SYNONYM_VERB, "verify", "check", ""},
    {SYNONYM_VERB, "ack acknowledge", "dismiss", ""},
    {SYNONYM_VERB, "reject deny", "refuse", ""},
    {SYNONYM_VERB, "cordon", "drain", ""},
    {SYNONYM_VERB, "switch", "use", ""},
    {SYNONYM_VERB, "backup", "snapshot", ""},

    {SYNONYM_COMMAND, "runs executions history", "run list", "job"},
    {SYNONYM_COMMAND, "ps running active", "run list --status running", "job run"},
    {SYNONYM_COMMAND, "failed failures", "run list --failed", "job run"},
    {SYNONYM_COMMAND, "last latest last-run result", "run get", "job run"},
    {SYNONYM_COMMAND, "kill abort terminate cancel", "run cancel", "job"},
    {SYNONYM_COMMAND, "retry", "retry", "job run problem"},
    {SYNONYM_COMMAND, "mute silence snooze", "mute create", "job"},
    {SYNONYM_COMMAND, "unmute unsilence", "mute delete", "job"},
    {SYNONYM_COMMAND, "next upcoming next-runs", "forecast", "job"},
    {SYNONYM_COMMAND, "list-timers list-units list-unit-files list-jobs -l", "job list", "top"},
    {SYNONYM_COMMAND, "-l", "job list", "cron"},
    {SYNONYM_COMMAND, "list-dependencies deps dependencies graph tree pipeline", "pipeline get", "job"},
    {SYNONYM_COMMAND, "validate lint verify", "validate", "job"},
    {SYNONYM_COMMAND, "grep", "search", "job run"},
    {SYNONYM_COMMAND, "follow attach", "job logs --follow", "job"},
    {SYNONYM_COMMAND, "health healthcheck info ping doctor overview summary stats", "status", "top"},
    {SYNONYM_COMMAND, "status", "job get", "top"},
    {SYNONYM_COMMAND, "watch monitor dashboard", "top", "top"},
    {SYNONYM_COMMAND, "cluster-info leader", "cluster status", "top"},
    {SYNONYM_COMMAND, "events", "run list", "top"},
    {SYNONYM_COMMAND, "convert", "migrate crontab", "top"},
    {SYNONYM_COMMAND, "import convert", "migrate crontab", "cron"},
    {SYNONYM_COMMAND, "parse check-schedule test-schedule explain-schedule", "job validate-schedule", "job"},
    {SYNONYM_COMMAND, "validate check explain parse next", "job validate-schedule", "cron"},
    {SYNONYM_COMMAND, "get-contexts current-context", "context list", "top"},
    {SYNONYM_COMMAND, "use-context", "context use", "top"},
    {SYNONYM_COMMAND, "plan", "job diff", "job"},
    {SYNONYM_COMMAND, "undelete", "job restore", "job"},
    {SYNONYM_COMMAND, "uncordon undrain", "node drain --undo", "node"},
    {SYNONYM_COMMAND, "uncordon undrain", "host drain --undo", "host"},
    {SYNONYM_COMMAND, "signin", "login", "top"},
    {SYNONYM_COMMAND, "signout", "logout", "top"},
    {SYNONYM_COMMAND, "-v -V", "version", "top"},
    {SYNONYM_COMMAND, "man usage commands", "help", "top"},

    {SYNONYM_COMMAND_HINT, "stop halt",
     "\"run cancel JOB\" (ends its run), \"job pause JOB\" or \"job disable JOB\" (end its schedule)", "job"},
    {SYNONYM_COMMAND_HINT, "start",
     "\"job trigger JOB\" (runs it now), \"job enable JOB\" or \"job resume JOB\" (start its schedule)", "job run"},
    {SYNONYM_COMMAND_HINT, "restart", "\"run cancel JOB\", and then \"job trigger JOB\"", "job run"},
    {SYNONYM_COMMAND_HINT, "rerun redo repeat replay",
     "\"job trigger JOB\" (a new run), \"retry JOB\" (what failed) or \"run replay JOB\"", "job"},
    {SYNONYM_COMMAND_HINT, "exec", "\"job trigger JOB\" or \"host run HOST -- COMMAND\"", "job"},
    {SYNONYM_COMMAND_HINT, "test dry-run",
     "\"job check JOB\" (runs nothing), \"job trigger JOB --wait\" or \"job try -f FILE\"", "job"},
    {SYNONYM_COMMAND_HINT, "delete rm remove del destroy unregister -r", "\"job delete JOB\"", "top"},
    {SYNONYM_COMMAND_HINT, "unschedule", "\"job disable JOB\" or \"job delete JOB\"", "job"},
    {SYNONYM_COMMAND_HINT, "schedule at",
     "\"job create NAME --schedule EXPR --command CMD\", \"job update JOB --schedule EXPR\" or \"job upcoming JOB\"",
     "job"},
    {SYNONYM_COMMAND_HINT, "skip skip-next", "\"job pause JOB --until TIME\"", "job"},
    {SYNONYM_COMMAND_HINT, "wait", "\"job logs JOB --follow\" or \"job trigger JOB --wait\"", "job run"},
    {SYNONYM_COMMAND_HINT, "label tag annotate", "\"job update JOB --tag KEY=VALUE\"", "job"},
    {SYNONYM_COMMAND_HINT, "env setenv", "\"job update JOB --env KEY=VALUE\" or \"variable list\"", "job"},
    {SYNONYM_COMMAND_HINT, "is-active is-enabled is-failed", "\"job get JOB\" or \"status --check\"", "job"},
    {SYNONYM_COMMAND_HINT, "reset-failed", "\"problem dismiss JOB --comment TEXT\"", "job"},
    {SYNONYM_COMMAND_HINT, "undo rollout", "\"job versions JOB\" and \"job rollback JOB\", or \"job restore JOB\"",
     "job"},
    {SYNONYM_COMMAND_HINT, "reload daemon-reload sync deploy replace up", "\"job apply -f FILE\"", "job"},
    {SYNONYM_COMMAND_HINT, "backup save", "\"job export -f FILE\" or \"cluster snapshot -f FILE\"", "top"},
    {SYNONYM_COMMAND_HINT, "restore",
     "\"job restore JOB\", \"job import -f FILE\", \"job rollback JOB\" or \"cluster restore FILE\"", "top"},
    {SYNONYM_COMMAND_HINT, "config",
     "\"cluster settings\", \"context list\", or the program \"chronos config validate\"", "top"},
    {SYNONYM_COMMAND_HINT, "crontab", "\"job list\", \"job edit JOB\" or \"migrate crontab FILE\"", "top"},
    {SYNONYM_COMMAND_HINT, "-e", "\"job edit JOB\"", "top cron"},
    {SYNONYM_COMMAND_HINT, "add new create", "\"job create NAME --schedule EXPR --command CMD\"", "cron"},
    {SYNONYM_COMMAND_HINT, "drain cordon", "\"node drain NODE\" or \"host drain HOST\"", "top"},
    {SYNONYM_COMMAND_HINT, "uncordon undrain", "\"node drain NODE --undo\" or \"host drain HOST --undo\"", "top"},
    {SYNONYM_COMMAND_HINT, "all", "\"pause create --all\" or \"pause create --for 1h\"", "pause"},
    {SYNONYM_COMMAND_HINT, "end stop cancel resume", "\"pause delete\" or \"job resume JOB\"", "pause"},
    {SYNONYM_COMMAND_HINT, "end stop cancel", "\"mute delete\"", "mute"},
    {SYNONYM_COMMAND_HINT, "add new create join", "\"host token create\"", "host"},
    {SYNONYM_COMMAND_HINT, "add new create", "\"node token create\"", "node cluster"},
    {SYNONYM_COMMAND_HINT, "edit", "\"set\"", "calendar lock variable notifier team"},
    {SYNONYM_COMMAND_HINT, "edit", "\"host update\"", "host"},
    {SYNONYM_COMMAND_HINT, "set", "\"context use\"", "context"},
    {SYNONYM_COMMAND_HINT, "set", "\"pause create\"", "pause"},
    {SYNONYM_COMMAND_HINT, "revoke end", "\"delete\"", "token session"},
    {SYNONYM_COMMAND_HINT, "repeat rerun redo replay", "\"call retry\"", "call"},
    {SYNONYM_COMMAND_HINT, "drop", "\"call delete --failed\"", "call"},
    {SYNONYM_COMMAND_HINT, "resume continue", "\"round retry\"", "round"},
    {SYNONYM_COMMAND_HINT, "nodes", "\"node list\"", "cluster"},
    {SYNONYM_COMMAND_HINT, "remove", "\"node delete NODE\"", "cluster"},

    {SYNONYM_SETTING, "cron crontab cron-expression expression expr when", "schedule", ""},
    {SYNONYM_SETTING, "cmd exec exec-start script run -c", "command", ""},
    {SYNONYM_SETTING, "args", "argv", ""},
    {SYNONYM_SETTING, "tz zone cron-tz", "timezone", ""},
    {SYNONYM_SETTING, "url uri endpoint", "webhook", ""},
    {SYNONYM_SETTING, "run-as run-as-user username -u", "user", ""},
    {SYNONYM_SETTING, "workdir working-dir working-directory dir directory chdir", "cwd", ""},
    {SYNONYM_SETTING, "environment setenv env-var env-vars -e", "env", ""},
    {SYNONYM_SETTING, "env", "environment", ""},
    {SYNONYM_SETTING, "environment-file dotenv", "env-file", ""},
    {SYNONYM_SETTING, "label labels selector tags -l", "tag", ""},
    {SYNONYM_SETTING, "label labels", "tags", ""},
    {SYNONYM_SETTING, "desc comment", "description", ""},
    {SYNONYM_SETTING, "reason message", "comment", ""},
    {SYNONYM_SETTING, "time-limit max-runtime max-duration", "run-timeout", ""},
    {SYNONYM_SETTING, "time-limit max-runtime max-duration run-timeout", "timeout", ""},
    {SYNONYM_SETTING, "attempts tries", "max-attempts", ""},
    {SYNONYM_SETTING, "retry-delay backoff", "retry-interval", ""},
    {SYNONYM_SETTING, "concurrency-policy overlap", "concurrency", ""},
    {SYNONYM_SETTING, "random-delay splay", "jitter", ""},
    {SYNONYM_SETTING, "after requires needs parent parent-job", "depends-on", ""},
    {SYNONYM_SETTING, "mutex flock", "lock", ""},
    {SYNONYM_SETTING, "mutex flock", "locks", ""},
    {SYNONYM_SETTING, "notifier alert alerts notifications", "notify", ""},
    {SYNONYM_SETTING, "parameter arg", "param", ""},
    {SYNONYM_SETTING, "parameters inputs", "params", ""},
    {SYNONYM_SETTING, "expires-at", "end-at", ""},
    {SYNONYM_SETTING, "host", "hosts", ""},
    {SYNONYM_SETTING, "-X request", "method", ""},
    {SYNONYM_SETTING, "-H", "header", ""},
    {SYNONYM_SETTING, "data", "body", ""},
    {SYNONYM_SETTING, "filename from-file", "file", ""},
    {SYNONYM_SETTING, "unit name -u", "job", ""},
    {SYNONYM_SETTING, "state result", "status", ""},
    {SYNONYM_SETTING, "state result", "last-status", ""},
    {SYNONYM_SETTING, "lines last limit", "tail", ""},
    {SYNONYM_SETTING, "lines last tail count max -n", "limit", ""},
    {SYNONYM_SETTING, "limit next number -n", "count", ""},
    {SYNONYM_SETTING, "from after -S", "since", ""},
    {SYNONYM_SETTING, "to before -U", "until", ""},
    {SYNONYM_SETTING, "duration", "for", ""},
    {SYNONYM_SETTING, "sort-by order order-by", "sort", ""},
    {SYNONYM_SETTING, "query find grep contains url webhook command", "search", "list"},
    {SYNONYM_SETTING, "prefix", "name-prefix", ""},
    {SYNONYM_SETTING, "format", "output", ""},
    {SYNONYM_SETTING, "follow attach sync -f", "wait", "trigger replay retry"},
    {SYNONYM_SETTING, "follow -f", "watch", "list history status"},
    {SYNONYM_SETTING, "verbose long full -v", "wide", ""},
    {SYNONYM_SETTING, "assume-yes -y", "yes", ""},
    {SYNONYM_SETTING, "canary", "first", ""},
    {SYNONYM_SETTING, "batch", "at-once", ""},

    {SYNONYM_SETTING_HINT, "on-calendar interval every at time frequency", "schedule", ""},
    {SYNONYM_SETTING_HINT, "retry max-retries backoff-limit restart", "max-attempts", ""},
    {SYNONYM_SETTING_HINT, "retry retries max-retries attempts max-attempts backoff-limit restart restart-policy",
     "retry-policy", ""},
    {SYNONYM_SETTING_HINT, "active-deadline-seconds timeout-sec timeout-seconds runtime-max-sec", "run-timeout", ""},
    {SYNONYM_SETTING_HINT, "active-deadline-seconds timeout-sec timeout-seconds runtime-max-sec", "timeout", ""},
    {SYNONYM_SETTING_HINT, "starting-deadline-seconds", "catchup-window", ""},
    {SYNONYM_SETTING_HINT, "persistent catchup", "missed-run-policy", ""},
    {SYNONYM_SETTING_HINT, "randomized-delay-sec", "jitter", ""},
    {SYNONYM_SETTING_HINT, "active", "enabled", ""},
    {SYNONYM_SETTING_HINT, "search query find grep text keyword contains url webhook command", "q", ""},
    {SYNONYM_SETTING_HINT, "on-failure email mail", "notify", ""},
    {SYNONYM_SETTING_HINT, "node-selector", "placement", ""},
    {SYNONYM_SETTING_HINT, "parallelism", "max-concurrent", ""},
    {SYNONYM_SETTING_HINT, "expires", "end-at", ""},
    {SYNONYM_SETTING_HINT, "expires for duration", "until", ""},
    {SYNONYM_SETTING_HINT, "ttl lifetime expires expiry expires-at valid-for", "expires-in", ""},
    {SYNONYM_SETTING_HINT, "comment", "reason", ""},
    {SYNONYM_SETTING_HINT, "executor-config", "config", ""},
    {SYNONYM_SETTING_HINT, "success-exit-code", "skip-exit-code", ""},
    {SYNONYM_SETTING_HINT, "filter namespace", "tag", ""},
    {SYNONYM_SETTING_HINT, "timeout", "run-timeout", "create update"},
    {SYNONYM_SETTING_HINT, "timeout", "request-timeout", ""},
    {SYNONYM_SETTING_HINT, "status", "last-status", "list"},
    {SYNONYM_SETTING_HINT, "for", "scope", ""},
    {SYNONYM_SETTING_HINT, "remove-for", "remove-scope", ""},
    {SYNONYM_SETTING_HINT, "remove-hosts", "delete-hosts", ""},
    {SYNONYM_SETTING_HINT, "round", "wait-dependents", ""},
    {SYNONYM_SETTING_HINT, "failing", "failed", "list"},
    {SYNONYM_SETTING_HINT, "job", "config", "check"},

    {SYNONYM_FLAG, "json", "output=json", ""},
    {SYNONYM_FLAG, "yaml", "output=yaml", ""},
    {SYNONYM_FLAG, "quiet -q", "output=name", "list history"},
    {SYNONYM_FLAG, "every interval", "schedule=@every ", "create update"},
    {SYNONYM_FLAG, "hourly", "schedule=@hourly", ""},
    {SYNONYM_FLAG, "daily", "schedule=@daily", ""},
    {SYNONYM_FLAG, "weekly", "schedule=@weekly", ""},
    {SYNONYM_FLAG, "monthly", "schedule=@monthly", ""},
    {SYNONYM_FLAG, "manual", "schedule=@manually", ""},
    {SYNONYM_FLAG, "no-overlap", "concurrency=forbid", ""},
    {SYNONYM_FLAG, "running active", "status=running", ""},
    {SYNONYM_FLAG, "failed failing errors", "status=failed,timeout,lost", ""},
    {SYNONYM_FLAG, "succeeded successful success", "status=success", ""},
    {SYNONYM_FLAG, "failing", "health=failing", ""},
    {SYNONYM_FLAG, "paused suspended", "health=paused", ""},
    {SYNONYM_FLAG, "today", "since=today", ""},
    {SYNONYM_FLAG, "yes -y", "", "delete"}, /* those without this flag ask nothing */
    {SYNONYM_FLAG, "no-pager", "", ""},
    {SYNONYM_FLAG, "all all-namespaces -a -A", "", "list history status"},
    {SYNONYM_FLAG, "pager-end -e -x -xe", "", "logs output"},
    {SYNONYM_FLAG, "now detach no-block -d", "", "trigger"},

    {SYNONYM_FLAG_HINT, "since until today previous all -p",
     "it prints one run; find that with \"run list JOB --since TIME\", and use \"run output RUN\"", "logs output"},
    {SYNONYM_FLAG_HINT, "grep -g", "use \"search TEXT --job JOB\"", "logs output list"},
    {SYNONYM_FLAG_HINT, "running active", "use \"run list --status running\"", "list"},
    {SYNONYM_FLAG_HINT, "email mail mailto",
     "a notifier sends alerts: \"notifier set NAME --job JOB --email ADDRESS --smtp smtp://HOST --sender ADDRESS\"",
     "create update"},
    {SYNONYM_FLAG_HINT, "retries", "use --max-attempts, which also counts the first attempt: 3 means two retries",
     "create update"},
    {SYNONYM_FLAG_HINT, "slack", "a notifier sends alerts: \"notifier set NAME --job JOB --slack URL\"",
     "create update"},
    {SYNONYM_FLAG_HINT, "suspend suspended paused", "write --enabled=false to stop the schedule", "create update"},
    {SYNONYM_FLAG_HINT, "at once", "for a single run, write --schedule '@at TIME'", "create update"},
    {SYNONYM_FLAG_HINT, "all", "use \"pause create --all\"", "pause disable"},
    {SYNONYM_FLAG_HINT, "all", "use \"pause delete --all\"", "resume"},
    {SYNONYM_FLAG_HINT, "now", "leave it out; \"job trigger JOB\" starts a run, and \"run cancel JOB\" ends one",
     "enable disable"},
    {SYNONYM_FLAG_HINT, "force -f", "leave it out; \"job delete JOB --cancel\" also ends the runs of a job", "delete"},
    {SYNONYM_FLAG_HINT, "wait", "leave it out; a trigger waits for a run that is being cancelled", "cancel"},

    {SYNONYM_CONFIG_HINT,
     "listen listen-address listen-addr bind bind-address bind-addr addr host port http-port http-addr",
     "server.http.address", "top server server.http"},
    {SYNONYM_CONFIG_HINT, "listen bind bind-addr addr host port", "cluster.raft.address", "cluster cluster.raft"},
    {SYNONYM_CONFIG_HINT, "listen bind addr host port", "agents.address", "agents"},
    {SYNONYM_CONFIG_HINT,
     "path dir directory file data data-path data-root state-dir state-directory database db db-path",
     "cluster.data_dir", "top storage cluster"},
    {SYNONYM_CONFIG_HINT, "type driver engine storage-driver", "storage.backend", "top storage"},
    {SYNONYM_CONFIG_HINT, "retention history keep", "storage.execution_retention", "top storage scheduler"},
    {SYNONYM_CONFIG_HINT, "name id node-name hostname", "cluster.node_id", "top cluster"},
    {SYNONYM_CONFIG_HINT, "labels", "cluster.tags", "top cluster"},
    {SYNONYM_CONFIG_HINT, "join retry-join members nodes seeds", "cluster.raft.peers", "top cluster cluster.raft"},
    {SYNONYM_CONFIG_HINT, "url base-url external-url", "server.public_url", "top server server.http"},
    {SYNONYM_CONFIG_HINT, "ssl https cert certificate tls-cert", "server.http.tls.cert_file",
     "top server server.http server.http.tls"},
    {SYNONYM_CONFIG_HINT, "key tls-key", "server.http.tls.key_file", "server server.http server.http.tls"},
    {SYNONYM_CONFIG_HINT, "log logs log-level verbose verbosity debug", "logging.level", "top logging server"},
    {SYNONYM_CONFIG_HINT, "log-file", "logging.output", ""},
    {SYNONYM_CONFIG_HINT, "file path destination", "logging.output", "logging"},
    {SYNONYM_CONFIG_HINT, "log-format", "logging.format", ""},
    {SYNONYM_CONFIG_HINT, "tz zone cron-tz default-timezone", "scheduler.timezone", "top scheduler"},
    {SYNONYM_CONFIG_HINT, "timeout job-timeout default-timeout", "scheduler.execution_timeout",
     "top scheduler executors"},
    {SYNONYM_CONFIG_HINT, "retry retries max-retries", "scheduler.default_retry_policy.max_attempts", "top scheduler"},
    {SYNONYM_CONFIG_HINT, "workers threads concurrency parallelism max-jobs", "executors.max_concurrent",
     "top scheduler executors"},
    {SYNONYM_CONFIG_HINT, "token tokens api-key", "auth.tokens_file", "top auth server"},
    {SYNONYM_CONFIG_HINT, "path dir", "backup.directory", "backup"},
    {SYNONYM_CONFIG_HINT, "path dir", "plugins.directory", "plugins"},
    {SYNONYM_CONFIG_HINT, "prometheus", "metrics.enabled", "top metrics"},

    {SYNONYM_ROUTE_HINT, "start restart replay", "POST /api/v1/jobs/{job}/trigger", ""},
    {SYNONYM_ROUTE_HINT, "cancel", "POST /api/v1/executions/{execution}/cancel, or POST /api/v1/jobs/{job}/disable",
     ""},
    {SYNONYM_ROUTE_HINT, "get", "GET /api/v1/jobs/{job}", ""},
    {SYNONYM_ROUTE_HINT, "update edit rename schedule", "PATCH /api/v1/jobs/{job}", ""},
    {SYNONYM_ROUTE_HINT, "delete", "DELETE /api/v1/jobs/{job}", ""},
    {SYNONYM_ROUTE_HINT, "ui dashboard admin web console login index.html", "the web page (open / in a browser)",
     "top"},
    {SYNONYM_ROUTE_HINT, "cluster leader", "GET /api/v1/cluster/status", "top"},
    {SYNONYM_ROUTE_HINT, "retry", "POST /api/v1/executions/{execution}/replay, or POST /api/v1/jobs/{job}/retry",
     "run"},
    {SYNONYM_ROUTE_HINT, "drain cordon", "PATCH /api/v1/nodes/{node} with {\"drained\": true}", "node"},
    {SYNONYM_ROUTE_HINT, "undrain uncordon", "PATCH /api/v1/nodes/{node} with {\"drained\": false}", "node"},
    {SYNONYM_ROUTE_HINT, "drain cordon", "PATCH /api/v1/hosts/{host} with {\"draining\": true}", "host"},
    {SYNONYM_ROUTE_HINT, "undrain uncordon", "PATCH /api/v1/hosts/{host} with {\"draining\": false}", "host"},
    {SYNONYM_ROUTE_HINT, "docs swagger swagger.json openapi.yaml", "/api/v1/openapi.json", "top"},
};
static const struct synonym *const synonyms_end = synonyms + sizeof synonyms / sizeof *synonyms;

/* `listed` ends at a space. */
static bool equals_listed(const char *word, const char *listed)
{
    const char *end = listed + strcspn(listed, " ");
    if (!isalpha((unsigned char)*word) || *listed == '-')
        return strncmp(word, listed, (size_t)(end - listed)) == 0 && word[end - listed] == '\0';

    while (*word != '\0' && listed < end) {
        word += strspn(word, "-_");
        listed += strspn(listed, "-_");
        if (*word == '\0' || tolower((unsigned char)*word) != tolower((unsigned char)*listed))
            return false;
        word++;
        listed++;
    }
    return *word == '\0' && listed == end;
}

bool synonym_equals(const char *word, const char *other)
{
    return strchr(other, ' ') == NULL && equals_listed(word, other);
}

static bool is_listed(const char *word, const char *list)
{
    while (*list != '\0' && !equals_listed(word, list)) {
        list += strcspn(list, " ");
        list += strspn(list, " ");
    }
    return *list != '\0';
}

const struct synonym *synonym_next(enum synonym_kind kind, const char *place, const char *word,
                                   const struct synonym *after)
{
    for (const struct synonym *row = after != NULL ? after + 1 : synonyms; row < synonyms_end; row++) {
        if (row->kind != kind || !is_listed(word, row->words))
            continue;
        if (row->places[0] == '\0' || is_listed(place, row->places))
            return row;
    }
    return NULL;
}

bool synonym_means(enum synonym_kind kind, const char *word, const char *meant)
{
    for (const struct synonym *row = synonyms; row < synonyms_end; row++) {
        const bool has_meaning = row->kind == kind && row->places[0] == '\0' && synonym_equals(meant, row->meant);
        if (has_meaning && is_listed(word, row->words))
            return true;
    }
    return synonym_equals(word, meant);
}

const char *synonym_find_setting(const char *word, const char *const *known)
{
    for (enum synonym_kind kind = SYNONYM_SETTING; kind <= SYNONYM_SETTING_HINT; kind++)
        for (const struct synonym *row = synonym_next(kind, "", word, NULL); row != NULL;
             row = synonym_next(kind, "", word, row))
            for (const char *const *name = known; *name != NULL; name++)
                if (synonym_equals(*name, row->meant))
                    return *name;
    return NULL;
}

const char *synonym_find_misspelt(const char *word, const char *const *known)
{
    enum { SHORT_WORD = 4, LETTERS_PER_MISTAKE = 4 };
    const size_t size = strlen(word);
    if (size > NEAREST_WORD_MAX)
        return NULL;

    const char *best = NULL, *abbreviated = NULL;
    size_t limit = size < LETTERS_PER_MISTAKE ? 1 : size / LETTERS_PER_MISTAKE;
    for (; *known != NULL; known++) {
        if (synonym_equals(word, *known))
            return *known;
        if (size <= SHORT_WORD && *word != **known)
            continue; /* "stop" is no typo of "top". */

        const size_t distance = is_typo_of(word, *known) ? 1 : edit_distance(word, size, *known, strlen(*known));
        if (distance > 0 && distance <= limit) {
            best = *known;
            limit = distance - 1;
        }
        const bool abbreviates = size >= SHORT_WORD && strncmp(word, *known, size) == 0;
        if (abbreviates && abbreviated == NULL)
            abbreviated = *known;
    }
    return best != NULL ? best : abbreviated;
}
