/* Carries the settings of a service over to the options of a job with a command. */
#include <stdio.h>
#include <stdlib.h>

#include "ctl/manifest/object_index.h"
#include "ctl/migrate/shell.h"
#include "ctl/migrate/systemd_internal.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"

#define DAY_MS (INT64_C(24) * 60 * 60 * 1000)
#define TIMEOUT_MAX_MS (365 * DAY_MS)

enum { DURATION_MIN_MS = 100, EXIT_CODE_MAX = 255, USER_MAX = 63 };

const char *service_expand(struct service *s, const struct unit *unit, const char *text)
{
    buffer_clear(&s->value);
    if (!unit_expand(unit, text, &s->value))
        service_differs(s, GAP_MAJOR, "specifiers such as %h or %H", "replace them by their values");
    if (s->value.failed != STATUS_OK || (s->value.size > 0 && !utf8_valid(s->value.data, s->value.size, NULL))) {
        service_differs(s, GAP_MAJOR, "a value", "it is left out, as it is too long or not UTF-8");
        buffer_clear(&s->value);
    }
    return text_of(&s->value);
}

void service_needs_file(struct service *s, const char *key)
{
    if (s->is_of_system && !json_has_string(s->job, "user", "root"))
        service_differs(s, GAP_MINOR, key, "systemd tests the path as root; the job's user must be able to see it");
}

bool service_is_oneshot(const struct service *s)
{
    const char *type = unit_value(s->unit, "Service.Type");
    return type != NULL && strcmp(type, "oneshot") == 0;
}

static const char *expanded(struct service *s, const char *text)
{
    return service_expand(s, s->unit, text);
}

static void lack(struct service *s, const char *key)
{
    service_differs(s, GAP_MAJOR, key, "a command cannot have this value");
}

static void add_name(struct service *s, const char *member, const char *key, const char *missing)
{
    const char *given = unit_value(s->unit, key), *name = given != NULL ? expanded(s, given) : missing;
    if (given != NULL && (*name == '\0' || strlen(name) > USER_MAX))
        lack(s, key);
    else if (name != NULL)
        (void)cJSON_AddItemToObject(s->job, member, shell_literal(name));
}

static void add_user(struct service *s)
{
    add_name(s, "user", "Service.User", s->user);
    add_name(s, "group", "Service.Group", NULL);
    const char *user = json_get_string(s->job, "user"), *group = json_get_string(s->job, "group");
    if (user != NULL && *user >= '0' && *user <= '9')
        service_differs(s, GAP_MINOR, "User", "on a host, it must be a name");
    if (group != NULL && !json_has_string(s->job, "user", group))
        service_differs(s, GAP_MINOR, "Group", "the job's user must be a member of it");
}

/* Without `cwd` a job starts in its user's home, as do "~" and the services of users. A service stays in "/" if an
 * optional directory is missing. */
static void add_folder(struct service *s)
{
    const char *given = unit_value(s->unit, "Service.WorkingDirectory");
    const char *folder = given != NULL ? expanded(s, given + (*given == '-')) : s->is_of_system ? "/" : "~";
    if (given != NULL && *given == '-' && *folder == '/') {
        buffer_append_string(&s->script, "\ncd ");
        script_quote(&s->script, folder, strlen(folder));
        buffer_append_string(&s->script, " 2>/dev/null || true");
        folder = "/";
    }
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
            if (equals == name || equals != name + strspn(name, NAME_LETTERS) || (*name >= '0' && *name <= '9'))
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
        return lack(s, "Service.UMask");
    (void)snprintf(text, sizeof text, "%03o", (unsigned)number & 0777);
    (void)cJSON_AddStringToObject(s->job, "umask", text);
}

/* The codes of a job count for the whole script. */
static void add_exit_codes(struct service *s)
{
    static const char key[] = "Service.SuccessExitStatus";
    bool is_success[EXIT_CODE_MAX + 1] = {true}, is_same = s->checks == 1;
    long code;
    if (unit_value(s->unit, key) == NULL)
        return;
    for (const char *line = NULL; (line = unit_next_value(s->unit, key, line)) != NULL;)
        for (const char *at = line; *at != '\0' && is_same; at += strcspn(at, " "), at += strspn(at, " "))
            if ((is_same = read_number(at, 10, 0, EXIT_CODE_MAX, &code)))
                is_success[code] = true;
    if (!is_same)
        return lack(s, key);
    cJSON *codes = cJSON_AddArrayToObject(s->job, "success_exit_codes");
    for (int i = 0; i <= EXIT_CODE_MAX; i++)
        if (is_success[i])
            (void)cJSON_AddItemToArray(codes, cJSON_CreateNumber(i));
}

static void add_duration(cJSON *object, const char *member, int64_t ms)
{
    char text[DURATION_TEXT_SIZE];
    duration_format(ms, text);
    (void)cJSON_AddStringToObject(object, member, text);
}

static const char *value_of_either(const struct service *s, const char *key, const char *older_key)
{
    const char *value = unit_value(s->unit, key);
    return value != NULL ? value : unit_value(s->unit, older_key);
}

static int64_t span_or(const char *text, int64_t missing_ms)
{
    int64_t ms;
    return text != NULL && unit_read_span(text, &ms) ? ms : missing_ms;
}

/* A oneshot service does its work while it starts; any other one afterwards. */
static void add_timeout(struct service *s)
{
    const char *type = unit_value(s->unit, "Service.Type");
    const bool is_oneshot = service_is_oneshot(s);
    const int64_t ms = span_or(is_oneshot ? value_of_either(s, "Service.TimeoutStartSec", "Service.TimeoutSec")
                                          : unit_value(s->unit, "Service.RuntimeMaxSec"),
                               0);
    add_duration(s->job, "timeout", ms < DURATION_MIN_MS || ms > TIMEOUT_MAX_MS ? TIMEOUT_MAX_MS : ms);
    if (type != NULL && !is_oneshot && strcmp(type, "simple") != 0 && strcmp(type, "exec") != 0 &&
        strcmp(type, "idle") != 0)
        lack(s, "Service.Type");
}

/* systemd gives up after StartLimitBurst starts within StartLimitIntervalSec. If the waits alone take longer, it never
 * does. */
static void add_retries(struct service *s)
{
    const char *restart = unit_value(s->unit, "Service.Restart");
    const char *burst = value_of_either(s, "Unit.StartLimitBurst", "Service.StartLimitBurst");
    const char *interval = value_of_either(s, "Unit.StartLimitIntervalSec", "Unit.StartLimitInterval");
    if (restart == NULL || strcmp(restart, "no") == 0)
        return;
    if (strcmp(restart, "always") == 0 || strcmp(restart, "on-success") == 0)
        return lack(s, "Service.Restart");
    if (strcmp(restart, "on-failure") != 0)
        return service_differs(s, GAP_MINOR, "Restart", "the job is not retried after a signal or timeout");
    const int64_t interval_ms =
        span_or(interval != NULL ? interval : unit_value(s->unit, "Service.StartLimitInterval"), 10000);
    int64_t wait_ms = span_or(unit_value(s->unit, "Service.RestartSec"), 0);
    wait_ms = wait_ms < DURATION_MIN_MS ? DURATION_MIN_MS : wait_ms > DAY_MS ? DAY_MS : wait_ms;
    long attempts;
    if (!read_number(burst != NULL ? burst : "5", 10, 1, ATTEMPTS_MAX, &attempts) || attempts * wait_ms > interval_ms)
        attempts = ATTEMPTS_MAX;
    cJSON *policy = cJSON_AddObjectToObject(s->job, "retry_policy");
    (void)cJSON_AddNumberToObject(policy, "max_attempts", (double)attempts);
    add_duration(policy, "initial_interval", wait_ms);
    add_duration(policy, "max_interval", wait_ms);
    (void)cJSON_AddNumberToObject(policy, "multiplier", 1);
    (void)cJSON_AddNumberToObject(policy, "jitter", 0);
    service_differs(s, GAP_MINOR, "Restart",
                    "the job ends after retry_policy.max_attempts; systemd may try more often");
}

void service_convert(struct service *s)
{
    buffer_init(&s->value, UNIT_BYTES_MAX);
    buffer_init(&s->script, SCRIPT_MAX);
    buffer_init(&s->remarks, UNIT_BYTES_MAX);
    buffer_init(&s->causes, UNIT_BYTES_MAX);
    add_user(s);
    add_environment(s);
    service_add_conditions(s);
    add_folder(s);
    service_add_commands(s);
    script_finish(s);
    add_exit_codes(s);
    add_numbers(s);
    add_timeout(s);
    add_retries(s);
    service_report_rest(s);
}

void service_deinit(struct service *s)
{
    buffer_deinit(&s->value);
    buffer_deinit(&s->script);
    buffer_deinit(&s->remarks);
    buffer_deinit(&s->causes);
}
