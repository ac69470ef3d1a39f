#include "run_as.h"

#include <errno.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <chronos/plugin_error.h>
#include <chronos/plugin_log.h>

#include "../as_cron/as_cron_marks.h"
#include "../as_cron/consent_names.h"
#include "common/capabilities.h"
#include "common/guardian_protocol.h"
#include "common/jobs_user.h"

/* ---- Options of a job ---- */

/* The member for the option `limits.…`; NULL: another option. */
static uint64_t *limit_of(struct run_limits *limits, const char *name)
{
    const struct {
        const char *name;
        uint64_t *value;
    } known[] = {
        {"limits.memory", &limits->memory_bytes},
        {"limits.cpu", &limits->cpu_ms},
        {"limits.open_files", &limits->open_files},
        {"limits.processes", &limits->processes},
    };

    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strcmp(known[i].name, name) == 0) {
            return known[i].value;
        }
    }
    return NULL;
}

void run_as_init(struct run_as *as)
{
    *as = (struct run_as){.nice = GUARDIAN_NICE_KEEP};
}

bool run_as_take(struct run_as *as, const struct chronos_param *param)
{
    uint64_t *limit = limit_of(&as->limits, param->name);
    const char *text = param->value.data;

    if (limit != NULL) {
        *limit = strtoull(text, NULL, 10); /* the host has written the number within the limits of its option */
    } else if (strcmp(param->name, "nice") == 0) {
        as->nice = (int)strtol(text, NULL, 10);
    } else if (strcmp(param->name, "user") == 0) {
        as->user = text;
    } else if (strcmp(param->name, RUN_AS_ALLOWED_USER) == 0) {
        as->user = text;
        as->is_user_allowed = true;
    } else if (strcmp(param->name, AS_CRON_NAMED) == 0) {
        as->cron_user = text;
    } else if (strcmp(param->name, AS_CRON_INHERITED) == 0) {
        as->cron_user = text;
        as->cron_flags |= GUARDIAN_INHERITED;
    } else if (strcmp(param->name, AS_CRON_NO_SESSION) == 0) {
        as->cron_flags |= GUARDIAN_NO_SESSION;
    } else if (strcmp(param->name, "group") == 0) {
        as->group = text;
    } else {
        return false;
    }
    return true;
}

/* ---- Known users ---- */

struct account {
    char *given; /* as written in the list; NULL: the user of jobs that name none */
    int problem; /* an errno: there is no such user, or the lookup failed; then only the name of `user` is set */
    struct jobs_user user;
    struct jobs_group *groups; /* the user's groups with their names */
};

struct run_rules {
    struct account *accounts; /* the first is the user of jobs that name none */
    size_t count;
    bool own_is_allowed; /* jobs may also name the user of the first account */
    bool may_change_user;
    bool has_keeper;
    bool can_get_consent; /* the node is an installed service */
    int lowest_nice;
    struct {
        const char *name, *how;
        size_t offset; /* in struct run_limits */
        uint64_t most;
    } hard[4];
};

static void look_up(struct account *account, const char *text)
{
    account->problem = jobs_user_read(&account->user, text);
    if (account->problem == 0) {
        account->groups = calloc((size_t)account->user.group_count + 1, sizeof(*account->groups));
        account->problem = account->groups == NULL ? ENOMEM : 0;
    } else {
        (void)snprintf(account->user.name, sizeof(account->user.name), "%s", text);
    }
    for (int i = 0; account->problem == 0 && i < account->user.group_count; i++) {
        account->groups[i].gid = account->user.groups[i];
        (void)jobs_group_read(NULL, account->user.groups[i],
                              &account->groups[i]); /* a group without a name gets its number as the name */
    }
}

static bool add_account(struct run_rules *rules, const char *given, const char *text)
{
    struct account *grown = realloc(rules->accounts, (rules->count + 1) * sizeof(*grown));

    if (grown == NULL) {
        return false;
    }
    rules->accounts = grown;
    struct account *account = &grown[rules->count];
    memset(account, 0, sizeof(*account));
    account->given = given == NULL ? NULL : strdup(given);
    if (given != NULL && account->given == NULL) {
        return false;
    }
    rules->count++;
    look_up(account, text);
    return true;
}

void run_rules_tell_missing(const struct run_rules *rules, const struct chronos_host *host)
{
    for (size_t i = 1; i < rules->count; i++) { /* the first is not from the list */
        if (rules->accounts[i].problem != 0) {
            plugin_log(host, CHRONOS_LOG_WARN,
                       "executors.shell.allowed_users: there is no user \"%.60s\"; jobs may use it after a restart",
                       rules->accounts[i].given);
        }
    }
}

static bool add_allowed(struct run_rules *rules, const struct chronos_host *host)
{
    char key[40];
    const char *name;

    for (unsigned i = 0;; i++) {
        (void)snprintf(key, sizeof(key), "allowed_users/%u", i);
        if (host->ops->config_string(host, key, &name) != CHRONOS_OK) {
            return true;
        }
        if (!add_account(rules, name, name)) {
            return false;
        }
    }
}

/* ---- Rights of this node ---- */

static void find_limits(struct run_rules *rules, bool is_free)
{
    const struct {
        const char *name, *how;
        int resource;
        size_t offset;
    } known[] = {
        {"memory", "ulimit -Hd, LimitDATA=", RLIMIT_DATA, offsetof(struct run_limits, memory_bytes)},
        {"cpu", "ulimit -Ht, LimitCPU=", RLIMIT_CPU, offsetof(struct run_limits, cpu_ms)},
        {"open_files", "ulimit -Hn, LimitNOFILE=", RLIMIT_NOFILE, offsetof(struct run_limits, open_files)},
        {"processes", "ulimit -Hu, LimitNPROC=", RLIMIT_NPROC, offsetof(struct run_limits, processes)},
    };

    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        struct rlimit limit = {.rlim_max = RLIM_INFINITY};
        (void)getrlimit(known[i].resource, &limit);
        uint64_t most = is_free || limit.rlim_max == RLIM_INFINITY ? UINT64_MAX : limit.rlim_max;
        bool is_seconds = known[i].resource == RLIMIT_CPU && most != UINT64_MAX;
        rules->hard[i].name = known[i].name;
        rules->hard[i].how = known[i].how;
        rules->hard[i].offset = known[i].offset;
        rules->hard[i].most = is_seconds ? most * 1000 : most;
    }
}

static int lowest_nice(bool is_free)
{
    struct rlimit limit = {0};
    int own = getpriority(PRIO_PROCESS, 0);

    (void)getrlimit(RLIMIT_NICE, &limit);
    /* Converts RLIMIT_NICE to a nice value, see getrlimit(2). */
    int allowed = 20 - (int)(limit.rlim_cur > 40 ? 40 : limit.rlim_cur);
    return is_free ? -20 : allowed < own ? allowed : own;
}

static bool is_account(const struct account *account, const char *text)
{
    char number[16];

    if (account->given != NULL && strcmp(account->given, text) == 0) {
        return true;
    }
    (void)snprintf(number, sizeof(number), "%u", (unsigned)account->user.uid);
    return account->problem == 0 && (strcmp(account->user.name, text) == 0 || strcmp(number, text) == 0);
}

/* On a node that runs as root with another user for jobs, a job must not ask for root. */
static bool allows_own(const struct run_rules *rules, const struct chronos_host *host)
{
    const char *name;

    return rules->has_keeper || host->ops->config_string(host, "defaults.user", &name) != CHRONOS_OK ||
           is_account(rules->accounts, name);
}

int32_t run_rules_new(const struct chronos_host *host, const struct keeper_link *keeper, struct run_rules **ret,
                      struct chronos_error *err)
{
    struct run_rules *rules = calloc(1, sizeof(*rules));
    char number[16];

    if (rules == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the users of jobs");
    }
    rules->has_keeper = keeper->socket >= 0;
    const char *socket = getenv(AS_CRON_SOCKET_VARIABLE);
    rules->can_get_consent = socket != NULL && socket[0] != '\0';
    rules->may_change_user = rules->has_keeper || capabilities_held();
    rules->lowest_nice = lowest_nice(!rules->has_keeper && capabilities_have_nice());
    find_limits(rules, !rules->has_keeper && capabilities_have_resource());
    (void)snprintf(number, sizeof(number), "%u", (unsigned)(rules->has_keeper ? keeper->uid : geteuid()));
    if (!add_account(rules, NULL, number) || !add_allowed(rules, host)) {
        run_rules_free(rules);
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the users of jobs");
    }
    rules->own_is_allowed = allows_own(rules, host);
    *ret = rules;
    return CHRONOS_OK;
}

void run_rules_suppose_rights(struct run_rules *rules)
{
    rules->may_change_user = true;
    rules->lowest_nice = -20;
    for (size_t i = 0; i < sizeof(rules->hard) / sizeof(rules->hard[0]); i++) {
        rules->hard[i].most = UINT64_MAX;
    }
}

void run_rules_free(struct run_rules *rules)
{
    for (size_t i = 0; rules != NULL && i < rules->count; i++) {
        free(rules->accounts[i].given);
        free(rules->accounts[i].groups);
    }
    if (rules != NULL) {
        free(rules->accounts);
    }
    free(rules);
}

/* ---- The check ---- */

void run_as_describe_missing_consent(const char *user, bool is_inherited, char *out, size_t size)
{
    char host[HOST_NAME_MAX + 1] = "";
    (void)gethostname(host, sizeof(host) - 1);
    host[strcspn(host, ".")] = '\0';

    /* Somebody will paste the command into a shell, so it has the name only as a whole and as plain text. */
    const bool is_plain = consent_name_is_plain(user);
    const bool needs_flag = is_inherited && !consent_is_for_jobs_user(user, getenv("JOBS_USER"));
    (void)snprintf(out, size,
                   "user: \"%.40s\" is not allowed on %.48s; run there: sudo chronos-setup allow-user %s%.63s", user,
                   host, needs_flag ? "--inherited " : "", is_plain ? user : "USER");
}

static int32_t refuse_without_consent(const char *user, struct chronos_error *err)
{
    char text[sizeof(err->msg)];

    run_as_describe_missing_consent(user, false, text, sizeof(text));
    return plugin_error(err, CHRONOS_INVALID, 0, "%s", text);
}

static int32_t check_user(const struct run_rules *rules, const struct run_as *as, const struct account **ret,
                          struct chronos_error *err)
{
    const struct account *account = rules->accounts, *end = rules->accounts + rules->count;
    const char *text = as->user;
    const bool consent_helps = rules->can_get_consent && !as->is_user_default;

    if (text == NULL || (rules->own_is_allowed && is_account(account, text))) {
        *ret = account;
        return CHRONOS_OK;
    }
    if (!rules->may_change_user && consent_helps) {
        return refuse_without_consent(text, err);
    }
    if (!rules->may_change_user) {
        return plugin_error(
            err, CHRONOS_INVALID, 0,
            "user: this node runs as %.60s and may not start jobs as \"%.60s\"; see \"Environment, user and limits\" "
            "in docs/reference/jobs.md",
            account->user.name, text);
    }
    do { /* the first is not from the list */
        account++;
    } while (account < end && !is_account(account, text));
    if (account == end && consent_helps) {
        return refuse_without_consent(text, err);
    }
    if (account == end) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "user: \"%.60s\" is not in executors.shell.allowed_users of this node", text);
    }
    if (account->problem != 0 && account->problem != ENOENT) {
        return plugin_error(err, CHRONOS_INVALID, account->problem,
                            "user: this node could not look up \"%.60s\" when it started", text);
    }
    if (account->problem != 0) {
        return plugin_error(
            err, CHRONOS_INVALID, 0,
            "user: there was no user \"%.60s\" when this node read its configuration; restart it once there is one",
            text);
    }
    *ret = account;
    return CHRONOS_OK;
}

static int32_t check_group(const struct run_rules *rules, const struct account *account, const char *text,
                           struct chronos_error *err)
{
    const struct jobs_user *user = &account->user;
    bool is_member = account->problem == 0 && user->uid == 0, is_first = false;
    char number[16];

    if (text == NULL) {
        return CHRONOS_OK;
    }
    for (int i = 0; account->problem == 0 && i < user->group_count; i++) {
        (void)snprintf(number, sizeof(number), "%u", (unsigned)user->groups[i]);
        bool is_it = strcmp(account->groups[i].name, text) == 0 || strcmp(number, text) == 0;
        is_member = is_member || is_it;
        is_first = is_first || (is_it && user->groups[i] == getegid());
    }
    if (!is_member) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "group: the user \"%.60s\" is not in a group \"%.60s\" of this node", user->name, text);
    }
    if (!rules->may_change_user && !is_first) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "group: this node runs as %.60s and may not change the group of jobs", user->name);
    }
    return CHRONOS_OK;
}

static int32_t check_limits(const struct run_rules *rules, const struct run_limits *limits, struct chronos_error *err)
{
    for (size_t i = 0; i < sizeof(rules->hard) / sizeof(rules->hard[0]); i++) {
        uint64_t wanted;
        memcpy(&wanted, (const char *)limits + rules->hard[i].offset, sizeof(wanted));
        if (wanted > rules->hard[i].most) {
            return plugin_error(err, CHRONOS_INVALID, 0, "limits.%s: is above the hard limit of this node, %llu%s (%s)",
                                rules->hard[i].name, (unsigned long long)rules->hard[i].most,
                                strcmp(rules->hard[i].name, "cpu") == 0 ? " ms" : "", rules->hard[i].how);
        }
    }
    return CHRONOS_OK;
}

int32_t run_as_check(const struct run_rules *rules, const struct run_as *as, struct chronos_error *err)
{
    if (as->cron_user != NULL) {
        return CHRONOS_OK; /* the root guardian and PAM decide */
    }

    const struct account *account = NULL;
    const bool is_left_to_guardian = as->is_user_allowed && rules->may_change_user; /* it looks the user up */
    int32_t status = is_left_to_guardian ? CHRONOS_OK : check_user(rules, as, &account, err);

    if (account != NULL) {
        status = check_group(rules, account, as->group, err);
    }
    if (status == CHRONOS_OK && as->nice < rules->lowest_nice) {
        status = plugin_error(err, CHRONOS_INVALID, 0, "nice: this node may not go below %d (ulimit -e, LimitNICE=)",
                              rules->lowest_nice);
    }
    return status == CHRONOS_OK ? check_limits(rules, &as->limits, err) : status;
}

const char *run_as_home(const struct run_rules *rules, const struct run_as *as)
{
    const struct account *account = rules->accounts;
    struct chronos_error ignored = {.struct_size = sizeof(ignored)};

    return check_user(rules, as, &account, &ignored) == CHRONOS_OK ? account->user.home : "";
}
