/* The commands `migrate`: they convert the files of other schedulers to files of jobs, without a
 * server. */
#include "ctl/migrate/migrate.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "ctl/arguments/when.h"
#include "ctl/commands/commands.h"
#include "lib/crontab/system.h"
#include "ctl/migrate/kube_internal.h"
#include "ctl/migrate/mail.h"
#include "ctl/migrate/systemd.h"
#include "ctl/migrate/text.h"
#include "lib/crontab/systemd/timers.h"
#include "model/ofelia/ini.h"

enum { ZONE_SIZE = 128 };

static const char *label_of(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

static int check_flags(const struct invocation *invocation, struct migration *migration)
{
    const char *zone = arguments_text(&invocation->arguments, "timezone");
    if (invocation->format == FORMAT_NAME)
        return complain_usage("migrate writes whole jobs: -o yaml (the default) or -o json");
    if (zone != NULL && !migration_has_zone(migration, zone))
        return complain_usage("--timezone: \"%s\" is not a known time zone", zone);
    return EXIT_CODE_OK;
}

/* Writes {"tags": {...}} for --placement-tag; *ret is NULL without that flag. */
static int read_placement(const struct invocation *invocation, cJSON **ret)
{
    size_t cursor = 0;
    const char *tag;
    cJSON *tags = NULL;
    *ret = NULL;
    while ((tag = arguments_next(&invocation->arguments, "placement-tag", &cursor)) != NULL) {
        const char *equals = strchr(tag, '=');
        char key[256];
        if (equals == NULL || equals == tag || (size_t)(equals - tag) >= sizeof key) {
            cJSON_Delete(*ret);
            *ret = NULL;
            return complain_usage("--placement-tag %s: it is KEY=VALUE", tag);
        }
        memcpy(key, tag, (size_t)(equals - tag));
        key[equals - tag] = '\0';
        *ret = *ret != NULL ? *ret : cJSON_CreateObject();
        tags = tags != NULL ? tags : cJSON_AddObjectToObject(*ret, "tags");
        (void)cJSON_AddStringToObject(tags, key, equals + 1);
    }
    return EXIT_CODE_OK;
}

static int read_format(const struct invocation *invocation, enum crontab_format *ret)
{
    const char *format = arguments_text(&invocation->arguments, "format");
    *ret = format == NULL ? CRONTAB_GUESS : strcmp(format, "system") == 0 ? CRONTAB_SYSTEM : CRONTAB_USER;
    if (format == NULL || strcmp(format, "system") == 0 || strcmp(format, "user") == 0)
        return EXIT_CODE_OK;
    return complain_usage("--format %s: it is user or system", format);
}

/* The time zone of the flag, or that of this machine, which is then reported. */
static const char *crontab_zone(const struct invocation *invocation, struct migration *migration, char out[ZONE_SIZE])
{
    const char *given = arguments_text(&invocation->arguments, "timezone");
    if (given != NULL)
        return given;
    bool known = cron_machine_zone("", out, ZONE_SIZE) && migration_has_zone(migration, out);
    if (!known)
        strcpy(out, "UTC");
    migration_note(migration,
                   known
                       ? "the jobs use the time zone of this machine, %s; --timezone ZONE sets another one"
                       : "the time zone of this machine is unknown: the jobs use %s; --timezone ZONE sets another one",
                   out);
    return out;
}

bool migrate_machine_has_locale(void)
{
    static const char *const paths[] = {"/etc/default/locale", "/etc/environment", "/etc/locale.conf",
                                        "/etc/security/pam_env.conf"};
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        auto_buffer struct buffer text = {.limit = MIGRATE_FILE_MAX};
        struct error ignored; /* most machines lack one of the files */
        if (file_read(paths[i], &text, &ignored) != STATUS_OK)
            continue;

        for (char *rest = text.data; rest != NULL;) {
            const char *line = strsep(&rest, "\n");
            if (memmem(line, strcspn(line, "#="), "LANG", strlen("LANG")) != NULL)
                return true;
        }
    }
    return false;
}

static int convert_crontab(struct invocation *invocation, struct migration *migration, struct migrate_text *text)
{
    char zone[ZONE_SIZE];
    const char *path = invocation->arguments.operands[0];
    struct crontab_options options = {.path = path, .user = arguments_text(&invocation->arguments, "user")};
    const char *advice = ofelia_ini_advice(buffer_bytes(&text->text));
    if (advice != NULL) {
        complain(migration->label, "%s", advice);
        return EXIT_CODE_REFUSED;
    }

    cJSON *placement;
    int code = check_flags(invocation, migration);
    if (code == EXIT_CODE_OK)
        code = read_format(invocation, &options.format);
    if (code == EXIT_CODE_OK)
        code = read_placement(invocation, &placement);
    if (code != EXIT_CODE_OK)
        return code;
    options.placement = placement;
    options.lacks_locale = cron_path_is_crontab(path) && !migrate_machine_has_locale();
    char mail_domain[MAIL_DOMAIN_SIZE];
    if (cron_path_is_crontab(path)) { /* another file may be of another machine */
        mail_domain_read(mail_domain);
        options.mail_domain = mail_domain;
    }
    migration->nothing = "the file has no line with a schedule";
    options.timezone = crontab_zone(invocation, migration, zone);
    migrate_crontab(migration, text, &options);
    cJSON_Delete(placement);
    return migration_finish(invocation, migration, "CRON");
}

static int convert_dkron(struct invocation *invocation, struct migration *migration, struct migrate_text *text)
{
    char zone[ZONE_SIZE];
    const char *given = arguments_text(&invocation->arguments, "timezone");
    int code = check_flags(invocation, migration);
    if (code != EXIT_CODE_OK)
        return code;
    if (given == NULL && !(cron_machine_zone("", zone, sizeof zone) && migration_has_zone(migration, zone)))
        strcpy(zone, "UTC");
    migration->nothing = "the file has no job";
    migrate_dkron(migration, text, given != NULL ? given : zone);
    migration_note_users(migration);
    return migration_finish(invocation, migration, "DKRON");
}

static int read_form(const struct invocation *invocation, enum kube_form *ret)
{
    static const char *const names[] = {
        [KUBE_FORM_AUTO] = "auto", [KUBE_FORM_POD] = "pod", [KUBE_FORM_COMMAND] = "command"};
    const char *form = arguments_text(&invocation->arguments, "form");
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (form == NULL || strcmp(form, names[i]) == 0) {
            *ret = (enum kube_form)i;
            return EXIT_CODE_OK;
        }
    return complain_usage("--form %s: it is auto, pod or command", form);
}

/* Leaves `out` unchanged without the flag. */
static int read_start(const struct invocation *invocation, char out[TIME_TEXT_SIZE])
{
    const char *text = arguments_text(&invocation->arguments, "start-at");
    struct when_zone zone;
    struct when when;
    struct error err;
    if (text == NULL)
        return EXIT_CODE_OK;
    when_zone_open(arguments_text(&invocation->arguments, "timezone"), &zone);
    const enum status status = when_parse(text, zone.zone, invocation->now_ms, WHEN_FUTURE, &when, &err);
    when_zone_close(&zone);
    if (status != STATUS_OK)
        return complain_usage("--start-at: %s", err.message);
    time_format(when.at_ms / 1000 * 1000, out);
    return EXIT_CODE_OK;
}

static int check_kubernetes_names(const char *space, const char *account)
{
    const char *slash = account != NULL ? strchr(account, '/') : NULL;
    if (space != NULL && !kube_is_name(space, strlen(space), false))
        return complain_usage("--namespace %s: it has up to 63 lower-case letters, digits and \"-\"", space);
    if (account != NULL && (slash == NULL || !kube_is_name(account, (size_t)(slash - account), false) ||
                            !kube_is_name(slash + 1, strlen(slash + 1), true)))
        return complain_usage("--rights %s: it is NAMESPACE/NAME of the service account of Chronos", account);
    return EXIT_CODE_OK;
}

static int show_rights(struct invocation *invocation, const struct migration *migration, const char *account)
{
    struct error err;
    if (migration->failed != STATUS_OK)
        migration_complain(migration);
    else if (migrate_kubernetes_rights(migration, account, &invocation->out, &err) != STATUS_OK)
        complain(migration->label, "%s", err.message);
    else
        return EXIT_CODE_OK;
    buffer_clear(&invocation->out);
    return EXIT_CODE_REFUSED;
}

static int convert_kubernetes(struct invocation *invocation, struct migration *migration, struct migrate_text *text)
{
    const char *zone = arguments_text(&invocation->arguments, "timezone");
    const char *account = arguments_text(&invocation->arguments, "rights");
    char start[TIME_TEXT_SIZE] = "";
    struct kube_options options = {.timezone = zone != NULL ? zone : "UTC",
                                   .space = arguments_text(&invocation->arguments, "namespace")};
    int code = check_flags(invocation, migration);
    if (code == EXIT_CODE_OK)
        code = read_form(invocation, &options.form);
    if (code == EXIT_CODE_OK)
        code = read_start(invocation, start);
    if (code == EXIT_CODE_OK)
        code = check_kubernetes_names(options.space, account);
    if (code != EXIT_CODE_OK)
        return code;
    options.start_at = start[0] != '\0' ? start : NULL;
    migration->nothing = "the file has no CronJob";
    migrate_kubernetes(migration, text, &options);
    return account != NULL ? show_rights(invocation, migration, account)
                           : migration_finish(invocation, migration, "KUBERNETES");
}

static int migrate(struct invocation *invocation, enum migrate_form form,
                   int (*convert)(struct invocation *, struct migration *, struct migrate_text *))
{
    const char *path = invocation->arguments.operands[0];
    struct migrate_text text;
    struct migration migration;
    struct error err;
    if (migrate_text_read(path, form, &text, &err) != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return EXIT_CODE_USAGE;
    }
    int code = migration_init(&migration, label_of(path), &err) == STATUS_OK ? convert(invocation, &migration, &text)
                                                                             : complain_error(NULL, &err);
    migration_deinit(&migration);
    migrate_text_deinit(&text);
    return code;
}

static int run_migrate_crontab(struct invocation *invocation)
{
    return migrate(invocation, MIGRATE_LINES, convert_crontab);
}

static int run_migrate_dkron(struct invocation *invocation)
{
    return migrate(invocation, MIGRATE_DOCUMENT, convert_dkron);
}

static int run_migrate_kubernetes(struct invocation *invocation)
{
    return migrate(invocation, MIGRATE_DOCUMENT, convert_kubernetes);
}

struct timers_of_machine {
    struct migration *migration;
    const struct systemd_options *options;
};

static bool take_enabled(void *arg, const char *name)
{
    const struct timers_of_machine *timers = arg;
    migrate_systemd_timer(timers->migration, name, timers->options);
    return timers->migration->failed == STATUS_OK;
}

/* Stops at the name in *arg, and sets that to NULL. */
static bool seek_name(void *arg, const char *name)
{
    const char **sought = arg;
    if (strcmp(*sought, name) == 0)
        *sought = NULL;
    return *sought != NULL;
}

static bool is_unwanted(const char *name)
{
    struct error ignored;
    return systemd_timer_names("", seek_name, &name, &ignored) == STATUS_OK && name != NULL;
}

/* A name is a timer of this machine. A path is a file; only one in the system's folders gets their drop-ins. */
static enum status take_timers(struct migration *migration, const char *operand, struct systemd_options options,
                               struct error *err)
{
    char folder[FILE_PATH_SIZE], name[UNIT_NAME_SIZE];
    struct migrate_text text = {.mark = false};
    const char *slash = strrchr(operand, '/'), *base = slash != NULL ? slash + 1 : operand;
    const bool is_file = slash != NULL || access(operand, F_OK) == 0;
    if (strcmp(operand, "-") == 0 || (is_file && strstr(base, ".timer") == NULL)) {
        const enum status status = migrate_text_read(operand, MIGRATE_LINES, &text, err);
        options.root = NULL;
        if (status == STATUS_OK)
            migrate_systemd_text(migration, text.text.size > 0 ? text.text.data : "", &options);
        migrate_text_deinit(&text);
        return status;
    }
    (void)snprintf(folder, sizeof folder, "%.*s", slash != NULL ? (int)(slash - operand) : 1,
                   slash != NULL ? operand : ".");
    (void)snprintf(name, sizeof name, "%s%s", base, strstr(base, ".timer") == NULL ? ".timer" : "");
    bool is_of_system = !is_file;
    for (const char *const *place = unit_folders; *place != NULL; place++)
        is_of_system |= strcmp(*place, folder) == 0;
    options.folder = is_of_system ? NULL : folder;
    options.root = is_of_system ? "" : NULL;
    options.is_unwanted = is_of_system && is_unwanted(name);
    migrate_systemd_timer(migration, name, &options);
    return STATUS_OK;
}

static int convert_systemd(struct invocation *invocation, struct migration *migration, cJSON *hosts)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *user = arguments_text(arguments, "user"), *host;
    char zone[ZONE_SIZE];
    struct error err;
    const int code = check_flags(invocation, migration);
    if (code != EXIT_CODE_OK)
        return code;
    for (size_t cursor = 0; (host = arguments_next(arguments, "hosts", &cursor)) != NULL;)
        (void)cJSON_AddItemToArray(hosts, cJSON_CreateString(host));
    const struct systemd_options options = {.root = "",
                                            .timezone = crontab_zone(invocation, migration, zone),
                                            .user = user,
                                            .hosts = cJSON_GetArraySize(hosts) > 0 ? hosts : NULL};
    enum status status = STATUS_OK;
    if (arguments->operand_count == 0)
        status = systemd_timer_names("", take_enabled, &(struct timers_of_machine){migration, &options}, &err);
    for (size_t i = 0; i < arguments->operand_count && status == STATUS_OK; i++)
        status = take_timers(migration, arguments->operands[i], options, &err);
    if (status != STATUS_OK)
        return complain_usage("%s", err.message);
    if (options.hosts == NULL) {
        migration_note(
            migration,
            "if you create the jobs on a node's machine, they stay on that node; --hosts NAME runs them on a host");
        migration_note_users(migration);
    } else {
        migrate_systemd_note_agents(migration);
    }
    migration->nothing = arguments->operand_count == 0
                             ? "this machine has no enabled timer"
                             : "there is no timer; give a file that ends in .timer, or what `systemctl cat` prints";
    return migration_finish(invocation, migration, NULL);
}

static int run_migrate_systemd(struct invocation *invocation)
{
    struct migration migration;
    struct error err;
    cJSON *hosts = cJSON_CreateArray();
    const int code = migration_init(&migration, "systemd", &err) == STATUS_OK
                         ? convert_systemd(invocation, &migration, hosts)
                         : complain_error(NULL, &err);
    migration_deinit(&migration);
    cJSON_Delete(hosts);
    return code;
}

#define MIGRATE_TAG_FLAG                                                                                               \
    {                                                                                                                  \
        "tag", 0, FLAG_LIST, "KEY=VALUE", "give each job this tag; repeatable"                                         \
    }

#define MIGRATE_DRY_RUN_FLAG                                                                                           \
    {                                                                                                                  \
        "dry-run", 0, FLAG_SWITCH, NULL, "write no file; compare each job's next due times with the old scheduler"     \
    }

static const struct flag migrate_crontab_flags[] = {
    {"format", 0, FLAG_TEXT, "FORMAT",
     "user, or system for a file with a user after each schedule (default: detected)"},
    {"user", 0, FLAG_TEXT, "NAME", "owner of the crontab; the jobs run as this user"},
    {"timezone", 0, FLAG_TEXT, "ZONE", "time zone of the old machine (default: that of this machine)"},
    {"placement-tag", 0, FLAG_LIST, "KEY=VALUE", "run the jobs only on nodes with this tag; repeatable"},
    MIGRATE_TAG_FLAG,
    MIGRATE_DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_migrate_crontab = {
    .group = "migrate",
    .name = "crontab",
    .operands = "FILE",
    .operands_min = 1,
    .operands_max = 1,
    .flags = migrate_crontab_flags,
    .run = run_migrate_crontab,
    .is_local = true,
    .summary = "Make a job file from a crontab",
    .examples = "crontab -l | chronosctl migrate crontab --user ann - > ann.yaml\n"
                "chronosctl migrate crontab /etc/crontab --dry-run\n",
    .details = "Standard error and comments in the file say how the jobs differ from cron. Create the jobs with\n"
               "job import --on-conflict rename. Then remove the lines from the crontab, or both schedulers run them.\n"
               "Keep the lines with @reboot. On a node's machine, `sudo chronos-setup import-cron` does all of that.\n",
};

static const struct flag migrate_dkron_flags[] = {
    {"timezone", 0, FLAG_TEXT, "ZONE", "time zone of jobs without one (default: that of this machine)"},
    MIGRATE_TAG_FLAG,
    MIGRATE_DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_migrate_dkron = {
    .group = "migrate",
    .name = "dkron",
    .operands = "FILE",
    .operands_min = 1,
    .operands_max = 1,
    .flags = migrate_dkron_flags,
    .run = run_migrate_dkron,
    .is_local = true,
    .summary = "Make a job file from the jobs of dkron",
    .examples = "curl -s http://dkron:8080/v1/jobs | chronosctl migrate dkron - > jobs.yaml\n"
                "chronosctl migrate dkron jobs.json --dry-run\n",
    .details = "FILE is what dkron's API returns at /v1/jobs. Standard error and comments in the file say where the\n"
               "converted jobs behave differently.\n",
};

static const struct flag migrate_kubernetes_flags[] = {
    {"timezone", 0, FLAG_TEXT, "ZONE", "time zone of CronJobs without timeZone (default UTC)"},
    {"form", 0, FLAG_TEXT, "FORM",
     "pod (runs in Kubernetes), command (on a node), or auto (default), which chooses pod if the container "
     "has no command"},
    {"namespace", 0, FLAG_TEXT, "NAME", "namespace of CronJobs that name none"},
    {"start-at", 0, FLAG_TEXT, "TIME", "the time at which the jobs take over from the CronJobs, such as 10m or 18:00"},
    {"rights", 0, FLAG_TEXT, "NAMESPACE/ACCOUNT",
     "write no jobs; print the Roles that this service account of Chronos needs"},
    MIGRATE_TAG_FLAG,
    MIGRATE_DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_migrate_kubernetes = {
    .group = "migrate",
    .name = "kubernetes",
    .operands = "FILE",
    .operands_min = 1,
    .operands_max = 1,
    .flags = migrate_kubernetes_flags,
    .run = run_migrate_kubernetes,
    .is_local = true,
    .summary = "Make a job file from CronJobs of Kubernetes",
    .examples = "kubectl get cronjobs -o yaml | chronosctl migrate kubernetes - > jobs.yaml\n"
                "helm template . | chronosctl migrate kubernetes - --dry-run\n",
    .details = "Standard error and comments in the file say how the jobs differ from Kubernetes, and what the nodes\n"
               "need. Once the jobs exist, `migrate suspend` suspends the CronJobs.\n",
};

static const struct flag migrate_systemd_flags[] = {
    {"hosts", 0, FLAG_LIST, "PATTERN", "make the jobs autonomous on these hosts; repeatable"},
    {"user", 0, FLAG_TEXT, "NAME", "user of services that name none (default: root, except for a user's timer)"},
    {"timezone", 0, FLAG_TEXT, "ZONE", "time zone of the old machine (default: that of this machine)"},
    MIGRATE_TAG_FLAG,
    {"dry-run", 0, FLAG_SWITCH, NULL, "write no file; show each job's next due times"},
    END_OF_FLAGS,
};

const struct command command_migrate_systemd = {
    .group = "migrate",
    .name = "systemd",
    .operands = "[TIMER...]",
    .operands_max = ARGUMENTS_MAX,
    .flags = migrate_systemd_flags,
    .run = run_migrate_systemd,
    .is_local = true,
    .summary = "Make a job file from systemd timers",
    .examples = "chronosctl migrate systemd backup.timer --hosts db-1 > jobs.yaml\n"
                "ssh db-1 systemctl cat backup.timer backup.service | chronosctl migrate systemd - --dry-run\n",
    .details =
        "TIMER is the name of a timer of this machine, a .timer file with its service beside it, or a file with the\n"
        "output of `systemctl cat`. The default is all enabled timers of this machine. Standard error and comments\n"
        "in the file say where the converted jobs behave differently. With --hosts, a job starts the systemd unit\n"
        "if a command could not behave exactly like it. Disable the timers once the jobs exist, or the work runs\n"
        "twice.\n",
};
