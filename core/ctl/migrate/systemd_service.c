/* Carries the settings of a service over to a job, and names those that a job cannot have. */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "ctl/manifest/object_index.h"
#include "ctl/migrate/shell.h"
#include "ctl/migrate/systemd.h"
#include "lib/base/clock.h"

#define SYSTEMD_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define TIMEOUT_MAX_MS (INT64_C(365) * 24 * 60 * 60 * 1000)

enum { TIMEOUT_MIN_MS = 100, EXIT_CODE_MAX = 255, USER_MAX = 63, KEYS_SHOWN = 400 /* bytes */ };

struct service {
    const struct unit *unit;
    cJSON *job;
    struct buffer *remarks;
    struct buffer value;
};

static const char *expanded(struct service *s, const char *text)
{
    systemd_expand(s->unit, text, &s->value, s->remarks);
    if (s->value.size > 0 && !utf8_valid(s->value.data, s->value.size, NULL)) {
        buffer_append_string(s->remarks, MIGRATE_DISABLED "a value is left out, as it is not UTF-8");
        buffer_clear(&s->value);
    }
    return s->value.size > 0 ? s->value.data : "";
}

static void disable_for_key(struct service *s, const char *key)
{
    buffer_appendf(s->remarks, MIGRATE_DISABLED "%s=%.80s is left out", strchr(key, '.') + 1, unit_value(s->unit, key));
}

static void add_name(struct service *s, const char *member, const char *key, const char *missing)
{
    const char *given = unit_value(s->unit, key), *name = given != NULL ? expanded(s, given) : missing;
    if (given != NULL && (*name == '\0' || strlen(name) > USER_MAX))
        disable_for_key(s, key);
    else if (name != NULL)
        (void)cJSON_AddItemToObject(s->job, member, shell_literal(name));
}

/* Without `cwd` a job starts in its user's home, as do "~" and the services of users. */
static void add_folder(struct service *s, bool is_of_system)
{
    const char *given = unit_value(s->unit, "Service.WorkingDirectory");
    const char *folder = given != NULL ? expanded(s, given + (*given == '-')) : is_of_system ? "/" : "~";
    if (strcmp(folder, "~") != 0)
        (void)cJSON_AddItemToObject(s->job, "cwd", shell_literal(folder));
}

static void add_environment(struct service *s)
{
    struct object_index env = {.object = cJSON_AddObjectToObject(s->job, "env")};
    struct buffer word;
    buffer_init(&word, UNIT_BYTES_MAX);
    (void)object_index_put(&env, "PATH", cJSON_CreateString(SYSTEMD_PATH));
    for (const char *line = NULL; (line = unit_next_value(s->unit, "Service.Environment", line)) != NULL;) {
        for (const char *at = line; unit_take_word(&at, &word); buffer_clear(&word)) {
            const char *name = expanded(s, word.size > 0 ? word.data : ""), *equals = strchr(name, '=');
            if (equals == NULL || equals == name)
                continue; /* as systemd does */
            s->value.data[equals - name] = '\0';
            (void)object_index_put(&env, name, shell_literal(equals + 1));
        }
    }
    buffer_deinit(&word);
    object_index_deinit(&env);
}

static bool read_number(const char *text, int base, long least, long most, long *ret)
{
    char *end;
    *ret = strtol(text, &end, base);
    return end > text && (*end == '\0' || *end == ' ') && *ret >= least && *ret <= most;
}

static void add_numbers(struct service *s)
{
    const char *nice = unit_value(s->unit, "Service.Nice"), *mask = unit_value(s->unit, "Service.UMask");
    char text[8];
    long number;
    if (nice != NULL && read_number(nice, 10, -20, 19, &number))
        (void)cJSON_AddNumberToObject(s->job, "nice", (double)number);
    if (!read_number(mask != NULL ? mask : "022", 8, 0, 0777, &number))
        return disable_for_key(s, "Service.UMask");
    (void)snprintf(text, sizeof text, "%03o", (unsigned)number & 0777);
    (void)cJSON_AddStringToObject(s->job, "umask", text);
}

/* The codes of a job count for the whole script. */
static void add_exit_codes(struct service *s, unsigned commands)
{
    static const char key[] = "Service.SuccessExitStatus";
    bool is_success[EXIT_CODE_MAX + 1] = {true}, is_same = commands == 1;
    long code;
    if (unit_value(s->unit, key) == NULL)
        return;
    for (const char *line = NULL; (line = unit_next_value(s->unit, key, line)) != NULL;)
        for (const char *at = line; *at != '\0' && is_same; at += strcspn(at, " "), at += strspn(at, " "))
            if ((is_same = read_number(at, 10, 0, EXIT_CODE_MAX, &code)))
                is_success[code] = true;
    if (!is_same)
        return disable_for_key(s, key);
    cJSON *codes = cJSON_AddArrayToObject(s->job, "success_exit_codes");
    for (int i = 0; i <= EXIT_CODE_MAX; i++)
        if (is_success[i])
            (void)cJSON_AddItemToArray(codes, cJSON_CreateNumber(i));
}

/* A oneshot service does its work while it starts; any other one afterwards. */
static void add_timeout(struct service *s)
{
    const char *type = unit_value(s->unit, "Service.Type");
    const bool is_oneshot = type != NULL && strcmp(type, "oneshot") == 0;
    const char *given = unit_value(s->unit, is_oneshot ? "Service.TimeoutStartSec" : "Service.RuntimeMaxSec");
    char text[DURATION_TEXT_SIZE];
    int64_t ms;
    given = given == NULL && is_oneshot ? unit_value(s->unit, "Service.TimeoutSec") : given;
    if (given == NULL || !unit_read_span(given, &ms) || ms < TIMEOUT_MIN_MS || ms > TIMEOUT_MAX_MS)
        ms = TIMEOUT_MAX_MS;
    duration_format(ms, text);
    (void)cJSON_AddStringToObject(s->job, "timeout", text);
    if (type != NULL && !is_oneshot && strcmp(type, "simple") != 0 && strcmp(type, "exec") != 0 &&
        strcmp(type, "idle") != 0)
        disable_for_key(s, "Service.Type");
}

void systemd_add_service(const struct unit *service, const char *user, cJSON *job, struct buffer *remarks)
{
    struct service s = {.unit = service, .job = job, .remarks = remarks};
    buffer_init(&s.value, UNIT_BYTES_MAX);
    add_name(&s, "user", "Service.User", user);
    add_name(&s, "group", "Service.Group", NULL);
    add_exit_codes(&s, systemd_add_commands(service, job, remarks));
    add_folder(&s, strcmp(user, "root") == 0);
    add_environment(&s);
    add_numbers(&s);
    add_timeout(&s);
    buffer_deinit(&s.value);
}

/* --- the rest --- */

static bool matches_one(const char *key, const char *const *patterns)
{
    for (; *patterns != NULL; patterns++)
        if (fnmatch(*patterns, key, 0) == 0)
            return true;
    return false;
}

/* The job has it, or needs no such setting. */
static bool is_settled(const struct unit_setting *setting)
{
    /* clang-format off */
    static const char *const keys[] = {
        "Install.*", "X-*", "*.X-*", "Unit.Description", "Unit.Documentation", "Unit.After", "Unit.Before",
        "Unit.DefaultDependencies", "Timer.On*", "Timer.Unit", "Timer.Persistent", "Timer.RandomizedDelaySec",
        "Timer.FixedRandomDelay", "Timer.AccuracySec", "Timer.RemainAfterElapse", "Service.Type", "Service.ExecStart*",
        "Service.Environment", "Service.EnvironmentFile", "Service.User", "Service.Group", "Service.WorkingDirectory",
        "Service.Nice", "Service.UMask", "Service.SuccessExitStatus", "Service.Timeout*", "Service.RuntimeMaxSec",
        "Service.Syslog*", NULL};
    /* clang-format on */
    static const char *const outputs[] = {"journal*", "syslog*", "null", "inherit", NULL};
    return matches_one(setting->key, keys) ||
           (fnmatch("Service.Standard*", setting->key, 0) == 0 && matches_one(setting->value, outputs));
}

/* Without it the command still does the same. */
static bool is_minor(const char *key)
{
    /* clang-format off */
    static const char *const keys[] = {
        "Unit.Wants", "Unit.OnFailure", "Unit.StartLimit*", "Unit.RefuseManual*", "Timer.WakeSystem", "Service.IO*",
        "Service.CPU*", "Service.Memory[HLM]*", "Service.OOM*", "Service.Kill*", "Service.Restart*", "Service.Slice",
        "Service.Log*Max", NULL};
    /* clang-format on */
    return matches_one(key, keys);
}

static void report_keys(const struct unit *unit, bool are_minor, const char *sentence, struct buffer *remarks)
{
    char keys[KEYS_SHOWN + 80] = ",", name[64];
    size_t size = 1;
    for (struct unit_setting one = {NULL, NULL}; size < KEYS_SHOWN && unit_next(unit, &one);) {
        (void)snprintf(name, sizeof name, ", %.50s,", strchr(one.key, '.') + 1);
        if (*one.value != '\0' && !is_settled(&one) && is_minor(one.key) == are_minor && strstr(keys, name) == NULL)
            size += (size_t)snprintf(keys + size, sizeof keys - size, "%s", name + 1);
    }
    if (size > 1)
        buffer_appendf(remarks, "%s %s:%.*s%s", sentence, unit->name, (int)size - 2, keys + 1,
                       size >= KEYS_SHOWN ? ", ..." : "");
}

void systemd_report_rest(const struct unit *unit, struct buffer *remarks)
{
    report_keys(unit, true, "\nleft out of", remarks);
    report_keys(unit, false, MIGRATE_DISABLED "the job lacks these settings of", remarks);
}
