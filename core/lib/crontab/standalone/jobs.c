/* Reads a crontab in two passes, because supercronic gives each line the last value of each variable in the file, and
 * because any line can show that the file has a user column. No message quotes a command or a value, because these may
 * contain secrets. */
#include "lib/crontab/standalone/jobs.h"

#include <ctype.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/job.h"
#include "lib/crontab/lines.h"
#include "lib/crontab/masks.h"
#include "lib/options/line_user.h"
#include "lib/shell/guard_script.h"

#define BLANKS " \t"
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"

enum { USER_NAME_SIZE = 64 };

struct reading {
    struct crontab_jobs *jobs;
    bool is_second_pass, had_column;
    uint32_t root_line; /* the first line that names the user root; 0: none */
    cJSON *all, *above; /* the variables of the whole file, and those above the present line */
    struct error *err;
};

/* --- variables --- */

/* Cron refuses A="x" y. For supercronic, it is a value with quotes. */
static bool take_loose_variable(const char *line, struct buffer *name, struct buffer *value)
{
    const size_t name_size = strcspn(line, "=" BLANKS);
    const char *at = line + name_size + strspn(line + name_size, BLANKS);
    if (*at != '=')
        return false;
    buffer_append(name, line, name_size);

    at += 1 + strspn(at + 1, BLANKS);
    const size_t size = strlen(at);
    const bool is_quoted = size >= 2 && strchr("\"'", *at) != NULL && at[size - 1] == *at;
    buffer_append(value, at + is_quoted, size - 2 * (size_t)is_quoted);
    return true;
}

static enum status set_variable(const struct reading *r, const char *name, const char *value)
{
    if (name[0] == '\0' || name[strspn(name, NAME_CHARACTERS)] != '\0')
        return error_set(r->err, STATUS_INVALID, "the name of a variable must consist of letters, digits and \"_\"");
    if (strncmp(value, NO_BREAK_SPACE, strlen(NO_BREAK_SPACE)) == 0)
        return error_set(r->err, STATUS_INVALID, "the value begins with a no-break space; remove it");

    cJSON *variables = r->is_second_pass ? r->above : r->all;
    cJSON_DeleteItemFromObjectCaseSensitive(variables, name);
    if (cJSON_GetArraySize(variables) == CRONTAB_VARIABLES_MAX)
        return error_set(r->err, STATUS_TOO_LARGE, "a crontab has at most %d variables", CRONTAB_VARIABLES_MAX);
    if (cJSON_AddStringToObject(variables, name, value) == NULL)
        return error_no_memory(r->err);

    if (!r->is_second_pass || value[0] == '\0')
        return STATUS_OK;
    if (strcmp(name, "MAILTO") == 0)
        r->jobs->warn(r->jobs, "MAILTO sends no mail; add a notifier");
    if (strcmp(name, "TZ") == 0 && json_get(r->all, "CRON_TZ") == NULL && strcmp(value, r->jobs->zone) != 0)
        r->jobs->warn(r->jobs, "TZ does not change the time zone of the schedules; set CRON_TZ");
    const bool is_zone = strcmp(name, "CRON_TZ") == 0 || strcmp(name, "TZ") == 0;
    if (is_zone && strpbrk(value, "*@") != NULL)
        r->jobs->warn(r->jobs, "this line only sets a variable; move the schedule and the command to the next line");
    if (strcmp(name, "USER") == 0)
        r->jobs->warn(r->jobs, "USER does not change the user of the jobs");
    return STATUS_OK;
}

static enum status write_environment(const struct reading *r, bool inherits, struct buffer *out)
{
    static const char path_of_cron[] = "PATH=/usr/bin:/bin";
    const enum cron_dialect dialect = r->jobs->dialect;
    const cJSON *variables = dialect == CRON_DIALECT_CRON ? r->above : r->all, *variable;
    cJSON_ArrayForEach(variable, variables) {
        if (dialect == CRON_DIALECT_UNNAMED && !json_has_string(r->above, variable->string, variable->valuestring))
            return error_set(r->err, STATUS_INVALID,
                             "a later line sets %.64s; cron does not apply that to this line, but supercronic "
                             "does" CRON_DIALECT_ADVICE,
                             variable->string);
        buffer_appendf(out, "%s=%s", variable->string, variable->valuestring);
        buffer_append_char(out, '\0');
    }
    if (!inherits && json_get(variables, "PATH") == NULL)
        buffer_append(out, path_of_cron, sizeof path_of_cron);
    if (out->failed)
        return error_set(r->err, out->failed, "the variables have more than %d bytes", CRON_ENTRY_SIZE_MAX);
    return STATUS_OK;
}

/* --- the command --- */

static bool begins_with_field(const char *command)
{
    static const char *const days[] = {"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"};
    const size_t size = strcspn(command, BLANKS);
    for (size_t i = 0; i < sizeof days / sizeof *days; i++)
        if (strncmp(command, days[i], 3) == 0 && strchr(",-#" BLANKS, command[3]) != NULL)
            return true;
    return *command != '/' && strspn(command, "0123456789*?,-/") == size;
}

static enum status check_command(const char *text, struct error *err)
{
    if (*text == '\0')
        return error_set(err, STATUS_INVALID, "the line has no command");
    if (!isascii((unsigned char)*text))
        return error_set(err, STATUS_INVALID, "the command begins with a special character, such as a no-break space");
    if (begins_with_field(text))
        return error_set(err, STATUS_INVALID,
                         "a field stands where the command should begin; cron has five fields, and supercronic also "
                         "has six (minute to year) or seven (second to year), with years from 1970 to 2099");
    return STATUS_OK;
}

static enum status read_command(const struct reading *r, const struct cron_timing *timing, struct buffer *command,
                                struct buffer *input)
{
    const char *text = timing->command;
    TRY(check_command(text, r->err));

    bool has_backslashes, has_input = false;
    if (r->jobs->dialect == CRON_DIALECT_SUPERCRONIC || timing->field_count > 5)
        buffer_append_string(command, text);
    else
        has_input = crontab_split_command(text, false, command, input, &has_backslashes);
    if (command->failed || input->failed)
        return error_no_memory(r->err);

    if (r->jobs->dialect == CRON_DIALECT_CRON || strcmp(cron_text_of(command), text) == 0)
        return STATUS_OK;
    return error_set(r->err, STATUS_INVALID, "cron %s, but supercronic runs the command as written" CRON_DIALECT_ADVICE,
                     has_input ? "ends the command at % and sends the rest as input"
                               : "removes a backslash before % or another backslash");
}

/* --- the user --- */

/* Returns the text after the first word. `out` is "" unless that word can be the name of a user. */
static const char *take_user_name(const char *text, char out[USER_NAME_SIZE])
{
    const size_t size = strcspn(text, BLANKS);
    const bool is_name = size < USER_NAME_SIZE && strspn(text, NAME_CHARACTERS) == size;
    (void)snprintf(out, USER_NAME_SIZE, "%.*s", is_name ? (int)size : 0, text);
    return text + size + strspn(text + size, BLANKS);
}

static bool names_root(const struct reading *r, const char *line)
{
    struct cron_timing timing = {.command = ""};
    struct error ignored; /* the second pass reports it */
    if (strstr(line, "root") == NULL)
        return false;
    if (cron_timing_read(line, r->jobs->dialect, &timing, &ignored) != STATUS_OK)
        return false;

    char user[USER_NAME_SIZE];
    const char *command = take_user_name(timing.command, user);
    if (strcmp(user, "root") != 0)
        return false;
    return *command != '\0' || !r->jobs->has_program(user, json_get_string(r->all, "PATH"));
}

static void warn_of_user_as_program(const struct reading *r, const char *command)
{
    char word[USER_NAME_SIZE], message[ERROR_MESSAGE_SIZE];
    const cJSON *variables = r->jobs->dialect == CRON_DIALECT_CRON ? r->above : r->all;
    const char *rest = take_user_name(command, word);
    if (word[0] == '\0' || *rest == '\0')
        return;
    if (r->jobs->has_program(word, json_get_string(variables, "PATH")) || r->jobs->find_user(word) == CRON_USER_UNKNOWN)
        return;

    (void)snprintf(message, sizeof message,
                   "%s is a user and no program; if the lines name their user, as in /etc/cron.d, add --user-column",
                   word);
    r->jobs->warn(r->jobs, message);
}

static enum status check_lost_column(const struct reading *r, const char *command)
{
    char word[USER_NAME_SIZE];
    const char *rest = take_user_name(command, word);
    if (!r->had_column || *rest == '\0' || r->jobs->find_user(word) == CRON_USER_UNKNOWN)
        return STATUS_OK;
    return error_set(
        r->err, STATUS_INVALID,
        "no line names root any more, so the user %s would run as a command; restart Chronos with --user-column, or without it if that is a command",
        word);
}

static enum status refuse_unknown_user(const struct reading *r, const char *user)
{
    const char *word = user[0] != '\0' ? user : "the word after the schedule";
    if (r->jobs->has_user_column)
        return error_set(r->err, STATUS_INVALID,
                         "%s is no user of this machine; with --user-column, each line names a user before its command",
                         word);
    return error_set(r->err, STATUS_INVALID,
                     "%s is no user of this machine; line %u names root, so each line needs a user before its command",
                     word, r->root_line);
}

/* Takes the user from the beginning of the command. `user` is "" if the job needs no change of the user. */
static enum status read_user(const struct reading *r, struct cron_timing *timing, char user[USER_NAME_SIZE])
{
    r->jobs->has_column_by_root = r->root_line > 0;
    if (!r->jobs->has_user_column && r->root_line == 0) {
        TRY(check_lost_column(r, timing->command));
        warn_of_user_as_program(r, timing->command);
        return STATUS_OK;
    }

    TRY(check_command(timing->command, r->err));
    timing->command = take_user_name(timing->command, user);
    const enum cron_user found = r->jobs->find_user(user);
    if (found == CRON_USER_UNKNOWN)
        return refuse_unknown_user(r, user);
    if (found == CRON_USER_DENIED)
        return error_set(
            r->err, STATUS_INVALID,
            "the line is for the user %s, and only root can change the user; start Chronos as root, or change the line's user",
            user);

    if (found == CRON_USER_OWN && !r->jobs->has_default_user)
        user[0] = '\0';
    if (found == CRON_USER_OTHER && strstr(timing->command, "/proc/1/fd/") != NULL)
        r->jobs->warn(
            r->jobs,
            "only the user of PID 1 may open /proc/1/fd; remove the redirection, because the output goes to the log anyway");
    return STATUS_OK;
}

static void write_user(const char *user, struct json_writer *job)
{
    json_member_string(job, "user", user);
    json_key(job, "tags");
    json_object_begin(job);
    json_member_string(job, LINE_USER_TAG, user);
    json_object_end(job);
}

/* --- the job --- */

/* The name must not tell anything about a secret, and should outlast a change of it. */
static enum status make_name(const struct reading *r, const char *command, struct buffer *out)
{
    auto_buffer struct buffer masked = {.limit = JOB_DOCUMENT_MAX};
    struct cron_masks masks;
    cron_masks_init(&masks);
    cron_mask_text(&masks, command, &masked);
    cron_masks_deinit(&masks);

    char name[CRON_JOB_NAME_SIZE];
    const struct id id = cron_entry_id((struct bytes){cron_text_of(&masked), masked.size});
    cron_job_name(&(struct cron_entry){.command = cron_text_of(&masked)}, &id, name);
    cJSON *count = json_get(r->jobs->names, name);
    if (count == NULL)
        count = cJSON_AddNumberToObject(r->jobs->names, name, 0);
    if (count == NULL || masked.failed)
        return error_no_memory(r->err);

    buffer_append_string(out, name);
    if (++count->valueint > 1)
        buffer_appendf(out, "-%d", count->valueint);
    return out->failed ? error_no_memory(r->err) : STATUS_OK;
}

static enum status give(const struct reading *r, const char *list, const struct buffer *text)
{
    if (text->failed)
        return error_set(r->err, text->failed, "the job of this line is too large");
    return r->jobs->add(r->jobs, list, buffer_bytes(text), r->err);
}

/* The search for a due time gives up after 8 years. The day before suits each time zone. */
static void write_start(const struct cron_timing *timing, struct json_writer *job)
{
    int year = CRON_YEAR_FIRST;
    while (year < CRON_YEAR_LAST && !timing->years[year - CRON_YEAR_FIRST])
        year++;

    char text[CRON_JOB_NAME_SIZE];
    (void)snprintf(text, sizeof text, "%d-12-31T00:00:00Z", year - 1);
    if (year > CRON_YEAR_FIRST)
        json_member_string(job, "start_at", text);
}

/* A schedule has no years, so a calendar holds them. Lines with the same years share it. */
static enum status write_years(const struct reading *r, const struct cron_timing *timing, struct json_writer *job)
{
    char name[CRON_JOB_NAME_SIZE];
    (void)snprintf(name, sizeof name, "years-%016llx",
                   (unsigned long long)hash64(0, timing->years, sizeof timing->years));
    write_start(timing, job);
    json_key(job, "only");
    json_array_begin(job);
    json_string(job, name);
    json_array_end(job);
    if (json_get(r->jobs->names, name) != NULL)
        return STATUS_OK;
    if (cJSON_AddNullToObject(r->jobs->names, name) == NULL)
        return error_no_memory(r->err);

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    const char *separator = "";
    buffer_appendf(&text, "{\"name\":\"%s\",\"days\":[", name);
    for (int year = CRON_YEAR_FIRST; year <= CRON_YEAR_LAST; year++) {
        if (!timing->years[year - CRON_YEAR_FIRST])
            continue;
        buffer_appendf(&text, "%s\"%d-01-01/%d-12-31\"", separator, year, year);
        separator = ",";
    }
    buffer_append_string(&text, "]}");
    return give(r, "calendars", &text);
}

static enum status write_job(const struct reading *r, const struct cron_timing *timing, const struct cron_entry *entry)
{
    /* Neither program has a timeout or retries. The window covers the restart of a container. */
    static const char policies[] = ",\"timeout\":\"365d\",\"on_node_loss\":\"fail\",\"missed_run_policy\":"
                                   "\"execute_one\",\"catchup_window\":\"5m\",\"retry_policy\":{\"max_attempts\":1}";
    auto_buffer struct buffer name = {.limit = JOB_NAME_MAX};
    TRY(make_name(r, entry->command, &name));

    const char *zone = cron_entry_variable(entry, "CRON_TZ");
    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    struct json_writer w = json_writer_on(&text);
    json_object_begin(&w);
    json_member_string(&w, "name", name.data);
    json_member_string(&w, "schedule", timing->schedule);
    json_member_string(&w, "timezone", zone != NULL && *zone != '\0' ? zone : r->jobs->zone);
    json_member_string(&w, "concurrency", r->jobs->dialect == CRON_DIALECT_CRON ? "allow" : "forbid");
    if (timing->needs_both_days)
        json_member_string(&w, "day_match", "vixie");
    if (timing->has_years)
        TRY(write_years(r, timing, &w));
    if (cron_command_is_guarded(entry->command))
        json_member_bool(&w, "observe_guards", true);
    const bool has_user = entry->user[0] != '\0';
    if (has_user)
        write_user(entry->user, &w);
    cron_job_write_work(&w, entry, has_user ? cron_entry_variable(entry, "HOME") : NULL);
    buffer_append_string(&text, policies);
    json_object_end(&w);
    return give(r, "jobs", &text);
}

static enum status read_entry(const struct reading *r, const char *line)
{
    struct cron_timing timing = {.command = ""};
    TRY(cron_timing_read(line, r->jobs->dialect, &timing, r->err));
    if (timing.field_count == 6 && !timing.has_years)
        r->jobs->warn(r->jobs, "six fields begin with the minute and end with the year; for seconds, write seven");

    /* People switch a line off in this way. Without a dialect, the plan refuses it as a mistake. */
    if (timing.is_never && r->jobs->dialect != CRON_DIALECT_UNNAMED) {
        r->jobs->warn(r->jobs, "this date does not exist, so the job runs only when you trigger it");
        memcpy(timing.schedule, "@manually", sizeof "@manually");
    }

    char user[USER_NAME_SIZE] = "";
    TRY(read_user(r, &timing, user));

    auto_buffer struct buffer command = {.limit = CRON_ENTRY_SIZE_MAX};
    auto_buffer struct buffer input = {.limit = CRON_ENTRY_SIZE_MAX};
    auto_buffer struct buffer environment = {.limit = CRON_ENTRY_SIZE_MAX};
    TRY(read_command(r, &timing, &command, &input));
    TRY(write_environment(r, user[0] == '\0', &environment));
    if (timing.command[0] == '#')
        r->jobs->warn(
            r->jobs,
            "the command is a comment, so it does nothing and succeeds; to choose a shell, put a line such as SHELL=/bin/bash at the top");
    if (cron_command_hides_errors(cron_text_of(&command)) && guard_script_has_notices(cron_text_of(&command), "bash"))
        r->jobs->warn(
            r->jobs,
            "the line redirects its errors, so it fails when its guard finds nothing to do; write `flock -n -E 0`, `if TEST; then COMMAND; fi` or `{ grep PATTERN || [ $? = 1 ]; }`");

    const struct cron_entry entry = {.command = cron_text_of(&command),
                                     .input = cron_text_of(&input),
                                     .user = user,
                                     .environment = {cron_text_of(&environment), environment.size}};
    return write_job(r, &timing, &entry);
}

/* --- lines --- */

static struct bytes trim(struct bytes line)
{
    line = text_without_mark(line.data, line.size);
    const char *at = line.data, *end = at + line.size;
    while (at < end && isblank((unsigned char)*at))
        at++;
    while (end > at && end[-1] == '\r')
        end--;

    const char *last = end;
    while (last > at && isblank((unsigned char)last[-1]))
        last--;
    const bool is_escaped = last < end && last > at && last[-1] == '\\';
    return (struct bytes){at, (size_t)(last - at) + is_escaped};
}

static enum status read_line(struct reading *r, struct bytes bytes)
{
    if (memchr(bytes.data, '\r', bytes.size) != NULL)
        return error_set(r->err, STATUS_INVALID, "a carriage return is inside the line; end lines with LF or CRLF");
    if (bytes.size == 0 || *(const char *)bytes.data == '#')
        return STATUS_OK;
    if (memchr(bytes.data, '\0', bytes.size) != NULL || !utf8_valid(bytes.data, bytes.size, NULL))
        return error_set(r->err, STATUS_INVALID, "this is not UTF-8 text; save the file as UTF-8");
    if (bytes.size >= CRON_ENTRY_SIZE_MAX)
        return error_set(r->err, STATUS_TOO_LARGE, "a line has fewer than %d bytes", CRON_ENTRY_SIZE_MAX);

    auto_free char *line = strndup(bytes.data, bytes.size);
    if (line == NULL)
        return error_no_memory(r->err);

    auto_buffer struct buffer name = {.limit = CRON_ENTRY_SIZE_MAX};
    auto_buffer struct buffer value = {.limit = CRON_ENTRY_SIZE_MAX};
    const bool is_variable = r->jobs->dialect == CRON_DIALECT_CRON ? crontab_take_variable(line, &name, &value)
                                                                   : take_loose_variable(line, &name, &value);
    if (name.failed || value.failed)
        return error_no_memory(r->err);
    if (is_variable)
        return set_variable(r, cron_text_of(&name), cron_text_of(&value));
    if (r->is_second_pass)
        return read_entry(r, line);
    if (r->root_line == 0 && names_root(r, line))
        r->root_line = r->jobs->line;
    return STATUS_OK;
}

static enum status read_lines(struct reading *r, struct bytes text)
{
    struct bytes line;
    r->jobs->line = 0;
    for (size_t at = 0; cron_next_line(text, &at, &line);) {
        r->jobs->line++;
        TRY(read_line(r, trim(line)));
    }
    return STATUS_OK;
}

enum status crontab_jobs_read(struct crontab_jobs *jobs, struct bytes text, struct error *err)
{
    auto_json cJSON *all = cJSON_CreateObject();
    auto_json cJSON *above = cJSON_CreateObject();
    if (all == NULL || above == NULL)
        return error_no_memory(err);

    struct reading reading = {
        .jobs = jobs, .had_column = jobs->has_column_by_root, .all = all, .above = above, .err = err};
    TRY(read_lines(&reading, text));
    reading.is_second_pass = true;
    return read_lines(&reading, text);
}
