/* What a job lacks of a timer and its service, and whether it can start the unit instead. */
#include <fnmatch.h>
#include <stdio.h>
#include <strings.h>

#include "ctl/migrate/systemd_internal.h"

enum { CAUSES_SHOWN = 400 /* bytes */ };

static bool matches_one(const char *text, const char *const *patterns)
{
    for (; *patterns != NULL; patterns++)
        if (fnmatch(*patterns, text, 0) == 0)
            return true;
    return false;
}

/* Appends ", ITEM", unless the list has it or is full. */
static bool add_item(struct buffer *list, const char *item)
{
    char text[128];
    const size_t size = (size_t)snprintf(text, sizeof text, ", %.*s", (int)utf8_cut(item, strlen(item), 100), item);
    for (const char *at = text_of(list); (at = strstr(at, text)) != NULL; at++)
        if (at[size] == ',' || at[size] == '\0')
            return false;
    if (list->size >= CAUSES_SHOWN)
        return false;
    buffer_append_string(list, text);
    buffer_append_string(list, list->size >= CAUSES_SHOWN ? ", ..." : "");
    return true;
}

static const char *without_section(const char *key)
{
    static const char *const keys[] = {"Unit.*", "Service.*", "Timer.*", NULL};
    return matches_one(key, keys) ? strchr(key, '.') + 1 : key;
}

void service_differs(struct service *s, enum gap gap, const char *cause, const char *sentence)
{
    cause = without_section(cause);
    if (add_item(&s->causes, cause) || (gap == GAP_MAJOR && !s->is_disabled))
        buffer_appendf(&s->remarks, "%s%.100s: %s", gap == GAP_MAJOR ? MIGRATE_DISABLED : "\n", cause, sentence);
    s->is_disabled |= gap == GAP_MAJOR;
}

/* --- the settings that no converter reads --- */

struct rest {
    const struct unit *unit, *partner; /* a timer and its service, or the reverse */
    struct buffer lists[GAP_MAJOR + 1];
    struct buffer *causes; /* may be NULL */
};

/* The job has it, or needs no such setting. */
static bool is_settled(const struct unit_setting *setting)
{
    /* clang-format off */
    static const char *const keys[] = {
        "Install.*", "X-*", "*.X-*", "Unit.Description", "Unit.Documentation", "Unit.DefaultDependencies",
        "Unit.Condition*", "Unit.Assert*", "Unit.StartLimit*", "Timer.On*", "Timer.Unit", "Timer.Persistent",
        "Timer.RandomizedDelaySec", "Timer.FixedRandomDelay", "Timer.AccuracySec", "Timer.RemainAfterElapse",
        "Service.Type", "Service.ExecStart*", "Service.ExecCondition", "Service.Environment", "Service.EnvironmentFile",
        "Service.User", "Service.Group", "Service.WorkingDirectory", "Service.Nice", "Service.UMask",
        "Service.SuccessExitStatus", "Service.Timeout*", "Service.RuntimeMaxSec", "Service.Syslog*", "Service.Restart",
        "Service.RestartSec", "Service.StartLimit*", NULL};
    /* clang-format on */
    static const char *const outputs[] = {"journal*", "syslog*", "null", "inherit", NULL};
    const char *value = setting->value;
    const bool is_off = *value == '\0' || strcasecmp(value, "no") == 0 || strcasecmp(value, "false") == 0 ||
                        strcasecmp(value, "off") == 0;
    return is_off || matches_one(setting->key, keys) ||
           (fnmatch("Service.Standard*", setting->key, 0) == 0 && matches_one(value, outputs));
}

/* Without it the command still does the same. */
static bool is_minor(const char *key)
{
    /* clang-format off */
    static const char *const keys[] = {
        "Unit.RefuseManual*", "Timer.WakeSystem", "Service.IO*", "Service.CPU*", "Service.Memory[HLM]*", "Service.OOM*",
        "Service.Kill*", "Service.Restart*", "Service.Slice", "Service.Log*Max", "Service.*Accounting",
        "Service.IgnoreSIGPIPE", NULL};
    /* clang-format on */
    return matches_one(key, keys);
}

static void add_gap(struct rest *r, enum gap gap, const char *item)
{
    (void)add_item(&r->lists[gap], item);
    if (r->causes != NULL)
        (void)add_item(r->causes, item);
}

/* These start the units that they name. */
static const char *const pulling_keys[] = {"Unit.Wants", "Unit.Requires", "Unit.BindsTo", "Unit.Upholds", NULL};
static const char *const order_keys[] = {"Unit.After", "Unit.Before", NULL};

static void add_dependency(struct rest *r, const char *key, const char *name)
{
    /* The agent starts after these, and stops before them. */
    static const char *const passed[] = {"network.target", "local-fs.target", "remote-fs.target",
                                         "basic.target",   "sysinit.target",  "time-s*.target",
                                         "syslog.target",  "shutdown.target", NULL};
    const bool is_of_timer = r->causes == NULL, is_order = matches_one(key, order_keys);
    const bool is_wanted = strcmp(key, "Unit.Wants") == 0;
    const bool is_state = fnmatch("network*.target", name, 0) == 0 || fnmatch("*-lookup.target", name, 0) == 0;
    char item[128];
    if (strcmp(name, r->partner->name) == 0 || matches_one(name, passed) || (is_order && is_of_timer))
        return;
    (void)snprintf(item, sizeof item, "%s=%.*s", without_section(key), (int)utf8_cut(name, strlen(name), 80), name);
    const bool does_same = is_order || is_state || (is_wanted && is_of_timer) || strcmp(key, "Unit.OnFailure") == 0;
    add_gap(r, does_same ? GAP_MINOR : GAP_MAJOR, item);
}

/* Takes the next name of a list. False: none is left. */
static bool take_name(const struct unit *unit, const char **at, char name[UNIT_NAME_SIZE])
{
    char written[UNIT_NAME_SIZE];
    *at += strspn(*at, " \t");
    const size_t size = strcspn(*at, " \t");
    (void)snprintf(written, sizeof written, "%.*s", (int)size, *at);
    *at += size;
    unit_resolve_name(unit, written, name);
    return size > 0;
}

bool unit_pulls_in(const struct unit *unit, const char *pattern, char name[UNIT_NAME_SIZE])
{
    for (struct unit_setting one = {NULL, NULL}; unit_next(unit, &one);)
        for (const char *at = one.value; matches_one(one.key, pulling_keys) && take_name(unit, &at, name);)
            if (fnmatch(pattern, name, FNM_NOESCAPE) == 0)
                return true;
    return false;
}

/* A later line replaces a setting, but adds to a dependency. */
static void find_gaps(struct rest *r)
{
    static const char *const other_keys[] = {"Unit.Requisite", "Unit.PartOf",    "Unit.Conflicts",
                                             "Unit.OnFailure", "Unit.OnSuccess", NULL};
    char name[UNIT_NAME_SIZE];
    struct map last;
    bool is_complete = true;
    map_init(&last);
    for (struct unit_setting one = {NULL, NULL}; unit_next(r->unit, &one);)
        is_complete &= map_put(&last, one.key, strlen(one.key), (void *)(uintptr_t)one.value, NULL) == STATUS_OK;
    for (struct unit_setting one = {NULL, NULL}; unit_next(r->unit, &one);) {
        if (matches_one(one.key, pulling_keys) || matches_one(one.key, order_keys) || matches_one(one.key, other_keys))
            for (const char *at = one.value; take_name(r->unit, &at, name);)
                add_dependency(r, one.key, name);
        else if ((!is_complete || map_get(&last, one.key, strlen(one.key)) == one.value) && !is_settled(&one))
            add_gap(r, is_minor(one.key) ? GAP_MINOR : GAP_MAJOR, without_section(one.key));
    }
    map_deinit(&last);
}

/* True if the remarks disable the job. */
static bool report_rest(struct rest *r, struct buffer *remarks)
{
    struct buffer *minor = &r->lists[GAP_MINOR], *major = &r->lists[GAP_MAJOR];
    buffer_init(minor, UNIT_BYTES_MAX);
    buffer_init(major, UNIT_BYTES_MAX);
    find_gaps(r);
    const bool disables = major->size > 0;
    if (minor->size > 0)
        buffer_appendf(remarks, "\nleft out of %s:%s", r->unit->name, minor->data + 1);
    if (disables)
        buffer_appendf(remarks, MIGRATE_DISABLED "the job lacks these settings of %s:%s", r->unit->name,
                       major->data + 1);
    buffer_deinit(minor);
    buffer_deinit(major);
    return disables;
}

void service_report_rest(struct service *s)
{
    s->is_disabled |=
        report_rest(&(struct rest){.unit = s->unit, .partner = s->timer, .causes = &s->causes}, &s->remarks);
}

void timer_report_rest(const struct unit *timer, const struct unit *service, struct buffer *remarks)
{
    char name[UNIT_NAME_SIZE];
    (void)report_rest(&(struct rest){.unit = timer, .partner = service}, remarks);
    if (unit_pulls_in(timer, service->name, name))
        buffer_appendf(remarks, "\nthe timer also starts %s at each boot, as a dependency; the job does not",
                       service->name);
}

const char *service_find_obstacle(const struct service *s)
{
    const struct unit *unit = s->unit;
    const char *restart = unit_value(unit, "Service.Restart");
    char name[UNIT_NAME_SIZE];
    if (!s->is_of_system)
        return "the agent starts only the system's units, whose default user is root";
    if (unit->name[strspn(unit->name, NAME_LETTERS ":.@\\-")] != '\0' || strchr("-@", unit->name[0]) != NULL)
        return "its name is not valid";
    if (unit_is_true(unit, "Unit.RefuseManualStart") || unit_is_true(unit, "Unit.RefuseManualStop"))
        return "it refuses a manual start or stop";
    if (unit_is_true(unit, "Service.RemainAfterExit"))
        return "with RemainAfterExit it runs only once";
    if (restart != NULL && (strcmp(restart, "always") == 0 || strcmp(restart, "on-success") == 0))
        return "with this Restart it never ends";
    if (unit_pulls_in(unit, s->timer->name, name))
        return "it would start its timer again, so that both run; remove that dependency";
    return timer_has_own_condition(s->timer, unit) ? "the timer has a condition; move that to the service" : NULL;
}
