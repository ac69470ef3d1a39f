#include "ctl/migrate/systemd.h"

#include <stdio.h>
#include <stdlib.h>

#include "ctl/migrate/systemd_internal.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "lib/crontab/systemd/timers.h"

#define DAY_MS (INT64_C(24) * 60 * 60 * 1000)

enum {
    TEXT_FILES_MAX = 4000,
    REBOOT_TEXT_SIZE = sizeof "@reboot " + DURATION_TEXT_SIZE,
    BOOT_DELAY_IGNORED_MS = 60000, /* the default of AccuracySec */
};

/* --- the output of `systemctl cat` --- */

/* Each file follows a line "# /path". */
struct piece {
    char unit[UNIT_NAME_SIZE];
    bool is_drop_in;
    const char *header, *begin, *end;
};

static bool has_suffix(const char *text, const char *suffix)
{
    return strlen(text) > strlen(suffix) && strcmp(text + strlen(text) - strlen(suffix), suffix) == 0;
}

static bool read_header(const char *line, struct piece *ret)
{
    char path[FILE_PATH_SIZE];
    const size_t size = strncmp(line, "# /", 3) == 0 ? strcspn(line + 2, " \n") : sizeof path;
    if (size >= sizeof path || strchr("\n", line[2 + size + strspn(line + 2 + size, " ")]) == NULL)
        return false;
    memcpy(path, line + 2, size);
    path[size] = '\0';
    char *slash = strrchr(path, '/');
    ret->is_drop_in = has_suffix(path, ".conf") && slash - path > 2 && strncmp(slash - 2, ".d", 2) == 0;
    if (ret->is_drop_in)
        slash[-2] = '\0';
    (void)snprintf(ret->unit, sizeof ret->unit, "%s", strrchr(path, '/') + 1);
    return ret->is_drop_in || has_suffix(path, ".timer") || has_suffix(path, ".service");
}

static const char *next_header(const char *at, struct piece *ret)
{
    while (*at != '\0' && !read_header(at, ret)) {
        at += strcspn(at, "\n");
        at += *at == '\n';
    }
    return at;
}

struct pieces {
    struct piece *all;
    size_t count;
};

static bool split_text(const char *text, struct pieces *ret)
{
    struct piece next;
    *ret = (struct pieces){.all = calloc(TEXT_FILES_MAX, sizeof *ret->all)};
    for (const char *at = next_header(text, &next); ret->all != NULL && *at != '\0';) {
        if (ret->count == TEXT_FILES_MAX)
            return false;
        struct piece *piece = &ret->all[ret->count++];
        *piece = next;
        piece->header = at;
        piece->begin = at + strcspn(at, "\n");
        at = piece->end = next_header(piece->begin, &next);
    }
    return ret->all != NULL;
}

static bool is_file_of(const struct piece *piece, const char *name)
{
    const char *sign = strchr(name, '@');
    const size_t prefix = sign != NULL ? (size_t)(sign + 1 - name) : 0;
    return !piece->is_drop_in &&
           (strcmp(piece->unit, name) == 0 ||
            (sign != NULL && strchr(sign, '.') != NULL && strncmp(piece->unit, name, prefix) == 0 &&
             strcmp(piece->unit + prefix, strrchr(sign, '.')) == 0));
}

static enum status load(struct unit *unit, const struct pieces *pieces, const struct systemd_options *options,
                        struct error *err)
{
    size_t i = 0;
    while (i < pieces->count && !is_file_of(&pieces->all[i], unit->name))
        i++;
    if (i == pieces->count)
        return unit_load(unit, options->folder, options->root, err);
    const char *path = pieces->all[i].header + strlen("# ");
    (void)snprintf(unit->path, sizeof unit->path, "%.*s", (int)strcspn(path, " \n"), path);
    enum status status;
    do
        status = unit_parse(
            unit, (struct bytes){pieces->all[i].begin, (size_t)(pieces->all[i].end - pieces->all[i].begin)}, err);
    while (status == STATUS_OK && ++i < pieces->count && pieces->all[i].is_drop_in);
    return status;
}

/* --- a timer --- */

struct timer {
    struct migration *migration;
    const struct systemd_options *options;
    struct unit unit, service;
    struct timer_times times;
    struct buffer remarks;
};

static void add_year(struct timer *t, cJSON *json, const char *member, const char *zone_name, int year)
{
    const struct zone *zone;
    struct error ignored;
    char text[TIME_TEXT_SIZE];
    const int64_t local_s = days_from_civil(year, 1, 1) * 24 * 60 * 60;
    if (zone_table_get(t->migration->zones, zone_name, &zone, &ignored) != STATUS_OK)
        return;
    const int32_t offset_s = zone_offset(zone, local_s);
    time_format_local((local_s - offset_s) * 1000, offset_s, text);
    (void)cJSON_AddStringToObject(json, member, text);
}

static bool is_autonomous(const struct timer *t)
{
    return t->options->hosts != NULL && !t->times.counts_from_end;
}

static bool gets_reboot(const struct timer *t)
{
    return t->times.at_boot && is_autonomous(t) && t->times.count < JOB_SCHEDULES_MAX;
}

/* A job must not run much earlier than its timer: one that reboots its machine would do so in a loop. True if the job
 * gets the schedule `out`. */
static bool judge_boot(struct timer *t, char out[REBOOT_TEXT_SIZE])
{
    const struct timer_times *times = &t->times;
    const bool is_late = times->boot_delay_ms > BOOT_DELAY_IGNORED_MS;
    const bool is_early = is_late && times->interval_ms > 0 && times->interval_ms < times->boot_delay_ms;
    char delay[DURATION_TEXT_SIZE] = "soon";
    if (is_late)
        duration_format(times->boot_delay_ms, delay);
    (void)snprintf(out, REBOOT_TEXT_SIZE, "@reboot%s%s", is_late ? " " : "", is_late ? delay : "");
    if (is_early && t->options->hosts != NULL)
        buffer_appendf(&t->remarks, MIGRATE_DISABLED "the timer waits %s after each boot, and the job would not",
                       delay);
    else if (times->at_boot && !gets_reboot(t))
        buffer_appendf(&t->remarks, "%sthe timer is due %s after each boot, and the job is not: %s",
                       times->count == 0 ? MIGRATE_DISABLED : "\n", delay,
                       is_autonomous(t) ? "it has too many schedules" : "only an autonomous job has @reboot");
    return gets_reboot(t);
}

static void add_schedule(struct timer *t, cJSON *json)
{
    const struct timer_times *times = &t->times;
    const char *texts[JOB_SCHEDULES_MAX], *zone = times->zone[0] != '\0' ? times->zone : t->options->timezone;
    char reboot[REBOOT_TEXT_SIZE];
    int count = 0;
    for (; count < (int)times->count; count++)
        texts[count] = times->schedules[count];
    if (judge_boot(t, reboot))
        texts[count++] = reboot;
    (void)cJSON_AddItemToObject(
        json, "schedule",
        count > 1 ? cJSON_CreateStringArray(texts, count) : cJSON_CreateString(count > 0 ? texts[0] : "@manually"));
    (void)cJSON_AddStringToObject(json, "timezone", zone);
    (void)cJSON_AddStringToObject(json, "dst_gap", "skip");
    if (times->has_both_days)
        (void)cJSON_AddStringToObject(json, "day_match", "all");
    if (times->first_year != 0)
        add_year(t, json, "start_at", zone, times->first_year);
    if (times->last_year != 0)
        add_year(t, json, "end_at", zone, times->last_year + 1);
    if (times->lacks_times)
        buffer_append_string(&t->remarks, MIGRATE_DISABLED "the job has other due times than the timer");
    if (count == 0 && !times->at_boot)
        buffer_append_string(&t->remarks, "\nthe job only runs when it is triggered");
}

/* A timer that elapses while its service runs starts it again afterwards. */
static void add_manners(struct timer *t, cJSON *json)
{
    const char *delay = unit_value(&t->unit, "Timer.RandomizedDelaySec");
    char text[DURATION_TEXT_SIZE];
    int64_t ms;
    (void)cJSON_AddStringToObject(json, "concurrency", "queue");
    /* The timer's run after the boot makes up for the time in which the machine was off. */
    const bool catches_up = unit_is_true(&t->unit, "Timer.Persistent") || t->times.counts_from_end ||
                            (t->times.boot_delay_ms > BOOT_DELAY_IGNORED_MS && !gets_reboot(t));
    (void)cJSON_AddStringToObject(json, "missed_run_policy", catches_up ? "execute_one" : "ignore");
    (void)cJSON_AddStringToObject(json, "on_node_loss", "fail");
    if (t->options->hosts == NULL) /* a job for all of its hosts has no failover */
        (void)cJSON_AddStringToObject(json, "failover_after", "never");
    int64_t jitter_ms = 0;
    if (delay != NULL && unit_read_span(delay, &ms) && ms > 0) {
        jitter_ms = ms < DAY_MS ? ms : DAY_MS;
        duration_format(jitter_ms, text);
        (void)cJSON_AddStringToObject(json, "jitter", text);
        buffer_append_string(&t->remarks, ms > DAY_MS ? "\nRandomizedDelaySec is cut to 1d, the most jitter" : "");
    }
    if (!catches_up) {
        duration_format(MIGRATE_CATCHUP_WINDOW_MS + jitter_ms, text); /* the window counts from the due time */
        (void)cJSON_AddStringToObject(json, "catchup_window", text);
    }
    if (t->options->hosts == NULL)
        return;
    cJSON *placement = cJSON_AddObjectToObject(json, "placement");
    (void)cJSON_AddItemToObject(placement, "hosts", cJSON_Duplicate(t->options->hosts, true));
    (void)cJSON_AddTrueToObject(placement, "all");
    if (is_autonomous(t))
        (void)cJSON_AddTrueToObject(json, "autonomous");
    else
        buffer_append_string(&t->remarks, "\n@after needs the cluster, so the job is not autonomous");
}

static void add_description(struct timer *t, cJSON *json)
{
    const char *given = unit_value(&t->service, "Unit.Description");
    struct buffer text;
    buffer_init(&text, UNIT_BYTES_MAX);
    (void)unit_expand(&t->service, given != NULL ? given : "", &text);
    if (text.size > 0 && utf8_valid(text.data, text.size, NULL))
        (void)cJSON_AddStringToObject(json, "description", text.data);
    buffer_deinit(&text);
}

/* INVALID: a node would refuse the schedule. */
static enum status check_times(struct timer *t, const cJSON *json, struct error *err)
{
    struct schedule *schedule;
    int64_t now_ms = clock_wall_ms();
    enum status status = migration_schedule(t->migration, json, &schedule, err);
    if (status != STATUS_OK)
        return status;
    status = schedule_check_reachable(schedule, now_ms, err);
    if (status == STATUS_OK && t->times.last_year != 0 && !migration_next_time(schedule, json, &now_ms))
        status = error_set(err, STATUS_INVALID, "its years have no further due time");
    if (t->times.is_hourly && zone_keeps_changing(schedule_zone(schedule)))
        buffer_append_string(&t->remarks, "\nthe job also runs in the hour that the clock repeats in autumn; systemd "
                                          "may leave that hour out");
    schedule_free(schedule);
    return status;
}

static bool is_in_user_directory(const struct unit *unit)
{
    auto_free char *whole = realpath(unit->path, NULL);
    const char *path = whole != NULL && unit->path[0] != '/' ? whole : unit->path;
    return strstr(path, "/systemd/user") != NULL || strncmp(path, "/run/user/", strlen("/run/user/")) == 0;
}

static bool has_setting_with(const struct unit *unit, const char *part)
{
    return unit->settings.size > 0 && memmem(unit->settings.data, unit->settings.size, part, strlen(part)) != NULL;
}

/* The path of a copied file does not say which service manager has run it. */
static bool is_copy(const struct timer *t)
{
    return t->options->folder != NULL && strstr(t->unit.path, "/systemd/system") == NULL;
}

static bool may_be_of_user(const struct timer *t)
{
    if (is_in_user_directory(&t->unit) || is_in_user_directory(&t->service))
        return true;
    if (!is_copy(t) || unit_value(&t->service, "Service.User") != NULL)
        return false;

    const bool names_home = has_setting_with(&t->service, "%h") || has_setting_with(&t->service, "/home/");
    return names_home || has_setting_with(&t->service, "default.target") ||
           has_setting_with(&t->unit, "default.target");
}

/* For a service that names no user. NULL: it is not known. */
static const char *choose_user(struct timer *t)
{
    if (t->options->user != NULL)
        return t->options->user;
    if (may_be_of_user(t)) {
        buffer_append_string(
            &t->remarks, MIGRATE_DISABLED
            "this looks like the timer of a user; convert it again with --user NAME, or with --user root");
        return NULL;
    }

    if (is_copy(t) && unit_value(&t->service, "Service.User") == NULL)
        migration_note(t->migration,
                       "services without User= become jobs of root; for the timers of a user, add --user NAME");
    return "root";
}

static void start_unit(struct timer *t, const char *causes, cJSON *json)
{
    char other[UNIT_NAME_SIZE];
    (void)cJSON_AddStringToObject(json, "executor", "systemd");
    (void)cJSON_AddStringToObject(cJSON_AddObjectToObject(json, "config"), "unit", t->service.name);
    (void)cJSON_AddStringToObject(json, "timeout", "365d"); /* the unit has its own */
    buffer_appendf(&t->remarks, "\nthe job starts %s, so keep that file; a command would differ in:%s", t->service.name,
                   causes + 1);
    const char *restart = unit_value(&t->service, "Service.Restart");
    if (restart != NULL && strcmp(restart, "no") != 0)
        buffer_append_string(&t->remarks,
                             "\nsystemd restarts the service within one run, so the job needs no retry_policy");
    if (unit_pulls_in(&t->service, "*.timer", other))
        buffer_appendf(&t->remarks, "\nthe service starts %s, even if that is disabled; if a job replaces it, mask it",
                       other);
}

/* The job has a command if that is the same as the service. Otherwise it starts the unit, if it can. */
static void add_work(struct timer *t, cJSON *json)
{
    const char *user = choose_user(t);
    const bool is_of_root = user != NULL && strcmp(user, "root") == 0;
    struct service s = {.unit = &t->service,
                        .timer = &t->unit,
                        .user = user,
                        .is_of_system = is_of_root && !is_in_user_directory(&t->service),
                        .job = cJSON_CreateObject()};
    service_convert(&s);
    const char *obstacle = service_find_obstacle(&s);
    if (s.causes.size > 0 && obstacle == NULL && t->options->hosts != NULL) {
        start_unit(t, s.causes.data, json);
    } else {
        for (cJSON *member; s.job != NULL && (member = s.job->child) != NULL;)
            (void)cJSON_AddItemToArray(json, cJSON_DetachItemViaPointer(s.job, member)); /* keeps its name */
        buffer_append(&t->remarks, s.remarks.data, s.remarks.size);
        if (s.is_disabled && obstacle != NULL)
            buffer_appendf(&t->remarks, "\nno job can start %s instead: %s", t->service.name, obstacle);
        else if (s.is_disabled)
            buffer_appendf(&t->remarks, "\nwith --hosts the job starts %s, with all its settings", t->service.name);
    }
    cJSON_Delete(s.job);
    service_deinit(&s);
}

static bool is_static(const struct unit *timer)
{
    return unit_value(timer, "Install.WantedBy") == NULL && unit_value(timer, "Install.RequiredBy") == NULL;
}

/* A timer without [Install] cannot be enabled; another unit may start it. */
static void judge_state(struct timer *t)
{
    if (t->options->is_unwanted && is_static(&t->unit))
        buffer_append_string(&t->remarks,
                             "\nthe timer is not enabled; disable the job, unless another unit starts the timer");
    else if (t->options->is_unwanted)
        buffer_append_string(&t->remarks, MIGRATE_DISABLED
                             "the timer is not enabled; if the job should run, enable it, and stop the timer");
}

/* A package enables a timer without [Install] by a link that `disable` does not remove. */
static void advise_to_disable(struct timer *t, struct migrated_job *job)
{
    const bool is_of_package = strncmp(t->unit.path, "/lib/", 5) == 0 || strncmp(t->unit.path, "/usr/", 5) == 0;
    struct buffer name;
    buffer_init(&name, UNIT_BYTES_MAX);
    script_quote(&name, t->unit.name, strlen(t->unit.name));
    migration_advise(t->migration, job, "once the job exists, disable the timer, or both run: systemctl %s%s --now %s",
                     is_in_user_directory(&t->unit) ? "--user " : "",
                     is_of_package && is_static(&t->unit) ? "mask" : "disable", text_of(&name));
    buffer_deinit(&name);
}

static enum status add_job(struct timer *t, struct error *err)
{
    char name[UNIT_NAME_SIZE];
    cJSON *json = cJSON_CreateObject();
    timer_read_times(&t->unit, &t->times, &t->remarks);
    judge_state(t);
    add_description(t, json);
    add_schedule(t, json);
    const enum status status = check_times(t, json, err);
    if (status != STATUS_OK) {
        cJSON_Delete(json);
        return status;
    }
    add_work(t, json);
    add_manners(t, json);
    timer_report_rest(&t->unit, &t->service, &t->remarks);
    (void)snprintf(name, sizeof name, "%.*s", (int)(strlen(t->unit.name) - strlen(".timer")), t->unit.name);
    struct migrated_job *job = migration_add(t->migration, json, name, name);
    if (job == NULL)
        return STATUS_OK;
    migration_quote(t->migration, job, &(struct buffer){0}, t->unit.name);
    migration_warn_lines(t->migration, job, 0, &t->remarks);
    migration_fit(t->migration, job, 0);
    if (!job->is_unfinished)
        advise_to_disable(t, job);
    return STATUS_OK;
}

static enum status convert(struct timer *t, const struct pieces *pieces, struct error *err)
{
    if (!has_suffix(t->unit.name, ".timer"))
        return error_set(err, STATUS_INVALID, "it is not a timer; name the file that ends in .timer");
    if (has_suffix(t->unit.name, "@.timer"))
        return error_set(err, STATUS_INVALID, "it is a template; name an instance, as in backup@home.timer");
    enum status status = load(&t->unit, pieces, t->options, err);
    if (status != STATUS_OK)
        return status;
    timer_service_name(&t->unit, t->service.name);
    if (!has_suffix(t->service.name, ".service"))
        return error_set(err, STATUS_INVALID, "it starts %s, which is not a service", t->service.name);
    status = load(&t->service, pieces, t->options, err);
    if (status != STATUS_OK)
        return status;
    if (!utf8_valid(t->unit.settings.data, t->unit.settings.size, NULL) ||
        !utf8_valid(t->service.settings.data, t->service.settings.size, NULL))
        return error_set(err, STATUS_INVALID, "systemd refuses settings that are not UTF-8");
    const bool fits =
        migration_spend(t->migration, MIGRATE_READ_BYTES, t->unit.settings.size + t->service.settings.size);
    return fits ? add_job(t, err) : STATUS_OK;
}

static void take_timer(struct migration *migration, const char *name, const struct pieces *pieces,
                       const struct systemd_options *options)
{
    struct timer t = {.migration = migration, .options = options};
    struct error err;
    unit_init(&t.unit, name);
    unit_init(&t.service, "");
    buffer_init(&t.remarks, MIGRATED_BYTES_MAX);
    if (migration->failed == STATUS_OK && convert(&t, pieces, &err) != STATUS_OK) {
        migration_warn(migration, NULL, 0, "left out: %s: %s", name, err.message);
        migration->left_out++;
    }
    unit_deinit(&t.unit);
    unit_deinit(&t.service);
    buffer_deinit(&t.remarks);
}

void migrate_systemd_timer(struct migration *migration, const char *name, const struct systemd_options *options)
{
    take_timer(migration, name, &(struct pieces){NULL, 0}, options);
}

void migrate_systemd_text(struct migration *migration, const char *text, const struct systemd_options *options)
{
    struct pieces pieces;
    if (!split_text(text, &pieces)) {
        migration_warn(migration, NULL, 0, "it has more than %d files; migrate it in parts", TEXT_FILES_MAX);
        pieces.count = 0;
        migration->left_out++;
    }
    for (size_t i = 0; i < pieces.count; i++)
        if (!pieces.all[i].is_drop_in && has_suffix(pieces.all[i].unit, ".timer"))
            take_timer(migration, pieces.all[i].unit, &pieces, options);
    free(pieces.all);
}

/* `member` of each enabled job, or of its `config`, as a line of agent.yaml. */
static void note_list(struct migration *migration, const char *key, const char *member)
{
    struct map seen;
    struct buffer list;
    map_init(&seen);
    buffer_init(&list, MIGRATED_BYTES_MAX);
    for (size_t i = 0; i < migration->count; i++) {
        cJSON *job = migration->jobs[i].json, *config = json_get(job, "config");
        const char *name = json_get_string(config != NULL ? config : job, member);
        if (name == NULL || migration->jobs[i].is_unfinished || map_get(&seen, name, strlen(name)) != NULL)
            continue;
        buffer_appendf(&list, "%s%s", list.size > 0 ? ", " : "", name);
        if (map_put(&seen, name, strlen(name), job, NULL) != STATUS_OK)
            migration->failed = STATUS_NO_MEMORY;
    }
    if (list.size > 0)
        migration_note(migration, "add to agent.yaml of the hosts, and reload the agent: %s: [%s]", key, list.data);
    map_deinit(&seen);
    buffer_deinit(&list);
}

void migrate_systemd_note_agents(struct migration *migration)
{
    note_list(migration, "users", "user");
    note_list(migration, "units", "unit");
}
