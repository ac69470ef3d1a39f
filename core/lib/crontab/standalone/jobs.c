/* Reads a crontab in two passes, because supercronic gives each line the last value of each variable in the file, and
 * because any line can show that the file has a user column. No message quotes a command or a value, because these may
 * contain secrets. */
#include "lib/crontab/standalone/jobs.h"

#include <ctype.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/job.h"
#include "lib/crontab/lines.h"
#include "lib/crontab/masks.h"
#include "lib/crontab/standalone/busybox.h"
#include "lib/options/line_user.h"
#include "lib/shell/command_uses.h"

#define BLANKS " \t"
#define REBOOT_TAG "chronos/reboot"
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"

enum { USER_NAME_SIZE = 64 };

struct reading {
    struct crontab_jobs *jobs;
    bool is_second_pass, had_column, is_one_line;
    uint32_t root_line; /* the first line that names the user root; 0: none */
    const char *owner;  /* the other user as whom all lines run, because the file has that name; or NULL */
    cJSON *all, *above; /* the variables of the whole file, and those above the present line */
    struct error *err;
};

/* Gives a warning for each remark, which follows a newline. */
static void warn_of_remarks(const struct reading *r, const struct buffer *remarks)
{
    for (const char *at = cron_text_of(remarks); *at == '\n';) {
        char message[ERROR_MESSAGE_SIZE];
        const size_t size = strcspn(++at, "\n");
        (void)snprintf(message, sizeof message, "%.*s", (int)size, at);
        r->jobs->warn(r->jobs, message);
        at += size;
    }
}

/* --- variables --- */

static const cJSON *variables_of_line(const struct reading *r)
{
    const enum cron_dialect dialect = r->jobs->dialect;
    return dialect == CRON_DIALECT_CRON || dialect == CRON_DIALECT_BUSYBOX ? r->above : r->all;
}

/* A crond that can send mail, as that of Alpine can, reads PATH and never uses it. */
static void compare_variable_with_busybox(const struct reading *r, const char *name, const char *value)
{
    if (!command_is_among(name, " MAILTO SHELL PATH "))
        r->jobs->warn(r->jobs, "BusyBox's crond ignores this variable, but Chronos applies it");

    const char *inherited = r->jobs->origin.search_path;
    const bool is_inherited_path = inherited != NULL && strcmp(value, inherited) == 0;
    if (strcmp(name, "PATH") == 0 && !is_inherited_path)
        r->jobs->warn(
            r->jobs,
            "BusyBox's crond in Alpine ignores PATH in a crontab, but Chronos applies it; to keep the container's PATH, remove this line");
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
    if (r->jobs->origin.is_of_busybox)
        compare_variable_with_busybox(r, name, value);

    auto_buffer struct buffer remarks = {.limit = CRON_ENTRY_SIZE_MAX};
    cron_remark_on_variable(name, value, &remarks);
    warn_of_remarks(r, &remarks);
    return STATUS_OK;
}

static enum status write_environment(const struct reading *r, bool inherits, struct buffer *out)
{
    static const char path_of_cron[] = "PATH=/usr/bin:/bin";
    const enum cron_dialect dialect = r->jobs->dialect;
    const cJSON *variables = variables_of_line(r), *variable;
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

/* --- the user --- */

/* Returns the text after the first word. `out` is "" unless that word can be the name of a user. */
static const char *take_user_name(const char *text, char out[USER_NAME_SIZE])
{
    const size_t size = strcspn(text, BLANKS);
    const bool is_name = size < USER_NAME_SIZE && strspn(text, NAME_CHARACTERS) == size;
    (void)snprintf(out, USER_NAME_SIZE, "%.*s", is_name ? (int)size : 0, text);
    return text + size + strspn(text + size, BLANKS);
}

static bool names_root(const struct reading *r, const struct cron_syntax *line)
{
    char user[USER_NAME_SIZE];
    const char *command = take_user_name(line->command, user);
    if (strcmp(user, "root") != 0)
        return false;
    return *command != '\0' || !r->jobs->has_program(user, json_get_string(r->all, "PATH"));
}

static void warn_of_user_as_program(const struct reading *r, const char *command)
{
    char word[USER_NAME_SIZE], message[ERROR_MESSAGE_SIZE];
    const cJSON *variables = variables_of_line(r);
    const char *rest = take_user_name(command, word);
    if (word[0] == '\0' || *rest == '\0')
        return;
    if (r->jobs->has_program(word, json_get_string(variables, "PATH")) || r->jobs->find_user(word) == CRON_USER_UNKNOWN)
        return;

    const char *remedy = r->owner != NULL ? "the name of this file chooses the user, so remove that word"
                                          : "if the lines name their user, as in /etc/cron.d, add --user-column";
    (void)snprintf(message, sizeof message, "%s is a user and no program; %s", word, remedy);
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

static bool has_user_column(const struct reading *r)
{
    return r->owner == NULL && (r->jobs->has_user_column || r->root_line > 0);
}

/* A user's crontab has no column, because it must not choose another user. Versions up to 0.6.0 needed a column that
 * repeats the owner, so that still works. */
static bool repeats_owner(const struct reading *r, const struct cron_syntax *line)
{
    if (r->owner == NULL || !r->jobs->has_user_column)
        return false;

    char word[USER_NAME_SIZE];
    const char *rest = take_user_name(line->command, word);
    return *rest != '\0' && strcmp(word, r->owner) == 0;
}

static void find_owner(struct reading *r)
{
    const char *name = r->jobs->origin.owner;
    if (name == NULL)
        return;

    const enum cron_user found = strlen(name) < USER_NAME_SIZE ? r->jobs->find_user(name) : CRON_USER_UNKNOWN;
    if (found == CRON_USER_OTHER)
        r->owner = name;
    if (has_user_column(r))
        return;

    if (found == CRON_USER_UNKNOWN)
        r->jobs->warn(
            r->jobs,
            "no user has the name of this file, so cron would ignore it; its lines run as the user of Chronos");
    if (found == CRON_USER_DENIED)
        r->jobs->warn(
            r->jobs,
            "this is the crontab of another user, but its lines run as the user of Chronos; to change that, start Chronos as root");
}

static void warn_of_pid_1(const struct reading *r, const char *command)
{
    if (strstr(command, "/proc/1/fd/") != NULL)
        r->jobs->warn(
            r->jobs,
            "only the user of PID 1 may open /proc/1/fd; remove the redirection, because the output goes to the log anyway");
}

static enum status check_command(const char *text, struct error *err)
{
    if (*text == '\0')
        return error_set(err, STATUS_INVALID, "the line has no command");
    if (!isascii((unsigned char)*text))
        return error_set(err, STATUS_INVALID, "the command begins with a special character, such as a no-break space");
    if (cron_command_begins_with_field(text))
        return error_set(err, STATUS_INVALID,
                         "a field stands where the command should begin; cron has five fields, and supercronic also "
                         "has six (minute to year) or seven (second to year), with years from 1970 to 2099");
    return STATUS_OK;
}

/* Takes the user column from the command. `user` is "" if the job needs no change of the user. */
static enum status read_user(const struct reading *r, struct cron_syntax *line, char user[USER_NAME_SIZE])
{
    if (r->owner != NULL) {
        if (repeats_owner(r, line))
            cron_syntax_take_user(line);
        (void)snprintf(user, USER_NAME_SIZE, "%s", r->owner);
        warn_of_user_as_program(r, line->command);
        warn_of_pid_1(r, line->command);
        return STATUS_OK;
    }

    r->jobs->has_column_by_root = r->root_line > 0;
    if (!has_user_column(r)) {
        TRY(check_lost_column(r, line->command));
        warn_of_user_as_program(r, line->command);
        return STATUS_OK;
    }

    TRY(check_command(line->command, r->err));
    cron_syntax_take_user(line);
    (void)take_user_name(cron_text_of(&line->user), user);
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
    if (found == CRON_USER_OTHER)
        warn_of_pid_1(r, line->command);
    return STATUS_OK;
}

/* --- BusyBox --- */

static bool owner_keeps_environment(const struct reading *r)
{
    return r->owner != NULL && r->jobs->origin.is_of_busybox;
}

/* Images often have users without a home, and BusyBox runs their lines. */
static bool lacks_home(const struct reading *r, bool is_own_user)
{
    if (is_own_user)
        return r->jobs->dialect == CRON_DIALECT_BUSYBOX && r->jobs->origin.lacks_own_home;
    return r->owner != NULL && r->jobs->origin.lacks_home;
}

/* Returns `cwd` of the job. With NULL, another user starts at home, and the user of Chronos in its working directory.
 */
static const char *directory_of_line(const struct reading *r, const struct cron_entry *entry)
{
    const bool is_own_user = entry->user[0] == '\0';
    if (is_own_user && r->jobs->dialect != CRON_DIALECT_BUSYBOX)
        return NULL;

    const char *home = cron_entry_variable(entry, "HOME");
    if (home != NULL)
        return home;
    if (lacks_home(r, is_own_user))
        return "/";
    return is_own_user ? "~" : NULL;
}

/* BusyBox replaces the container's HOME, so `~` in a line is the directory in which the line starts. */
static void write_own_home(const struct reading *r, struct buffer *environment)
{
    const char *home = r->jobs->origin.own_home;
    if (r->jobs->dialect != CRON_DIALECT_BUSYBOX || home[0] == '\0')
        return;
    if (json_get(variables_of_line(r), "HOME") != NULL)
        return;

    buffer_appendf(environment, "HOME=%s", home);
    buffer_append_char(environment, '\0');
}

static void compare_file_with_busybox(const struct reading *r)
{
    if (lacks_home(r, r->owner == NULL) && json_get(r->all, "HOME") == NULL)
        r->jobs->warn(r->jobs, "the home directory of this user does not exist, so the lines start in /");
    if (r->jobs->dialect == CRON_DIALECT_CRON)
        r->jobs->warn(r->jobs,
                      "BusyBox's crond lets no runs overlap, and reads % as text; for the same, use --dialect busybox");
    if (r->jobs->origin.is_ignored)
        r->jobs->warn(r->jobs, "BusyBox's crond ignores this file, because root does not own it, but Chronos runs it");
    if (r->jobs->origin.has_other_shell && json_get(r->all, "SHELL") == NULL)
        r->jobs->warn(
            r->jobs,
            "BusyBox's crond uses the SHELL of its environment, but Chronos uses /bin/sh; set SHELL in the crontab");
}

static void compare_line_with_busybox(const struct reading *r, const struct cron_syntax *line)
{
    const char *const differences[] = {busybox_compare_schedule(line), busybox_compare_command(line)};
    for (size_t i = 0; i < sizeof differences / sizeof *differences; i++)
        if (differences[i] != NULL)
            r->jobs->warn(r->jobs, differences[i]);

    if (strcmp(json_get_text(variables_of_line(r), "SHELL"), json_get_text(r->above, "SHELL")) != 0)
        r->jobs->warn(
            r->jobs,
            "BusyBox's crond does not apply a later SHELL to this line, but Chronos does; move that variable to the top");
    if (line->user.size > 0)
        r->jobs->warn(r->jobs,
                      "BusyBox's crond takes the word after the schedule for a program, but Chronos for the user");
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

/* The search for a due time gives up after 8 years. The day before suits each time zone. False: out of memory. */
static bool add_start(const struct cron_syntax *line, cJSON *job)
{
    int year = CRON_YEAR_FIRST;
    while (year < CRON_YEAR_LAST && !line->years[year - CRON_YEAR_FIRST])
        year++;

    char text[CRON_JOB_NAME_SIZE];
    (void)snprintf(text, sizeof text, "%d-12-31T00:00:00Z", year - 1);
    return year == CRON_YEAR_FIRST || cJSON_AddStringToObject(job, "start_at", text) != NULL;
}

/* A schedule has no years, so a calendar holds them. Lines with the same years share it. */
static enum status add_years(const struct reading *r, const struct cron_syntax *line, cJSON *job)
{
    char name[CRON_JOB_NAME_SIZE];
    (void)snprintf(name, sizeof name, "years-%016llx", (unsigned long long)hash64(0, line->years, sizeof line->years));
    bool is_whole = add_start(line, job);
    is_whole &= cJSON_AddItemToArray(cJSON_AddArrayToObject(job, "only"), cJSON_CreateString(name));
    if (!is_whole)
        return error_no_memory(r->err);
    if (json_get(r->jobs->names, name) != NULL)
        return STATUS_OK;
    if (cJSON_AddNullToObject(r->jobs->names, name) == NULL)
        return error_no_memory(r->err);

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    const char *separator = "";
    buffer_appendf(&text, "{\"name\":\"%s\",\"days\":[", name);
    for (int year = CRON_YEAR_FIRST; year <= CRON_YEAR_LAST; year++) {
        if (!line->years[year - CRON_YEAR_FIRST])
            continue;
        buffer_appendf(&text, "%s\"%d-01-01/%d-12-31\"", separator, year, year);
        separator = ",";
    }
    buffer_append_string(&text, "]}");
    return give(r, "calendars", &text);
}

/* False: out of memory. */
static bool add_tags(const struct reading *r, const char *user, bool is_at_start, cJSON *job)
{
    if (user[0] == '\0' && !is_at_start)
        return true;

    cJSON *tags = cJSON_AddObjectToObject(job, "tags");
    bool is_whole = true;
    if (user[0] != '\0')
        is_whole &= cJSON_AddStringToObject(tags, LINE_USER_TAG, user) != NULL;
    if (owner_keeps_environment(r))
        is_whole &= cJSON_AddStringToObject(tags, LINE_ENVIRONMENT_TAG, LINE_ENVIRONMENT_VALUE) != NULL;
    if (is_at_start)
        is_whole &= cJSON_AddStringToObject(tags, REBOOT_TAG, "true") != NULL;
    return is_whole;
}

bool crontab_job_is_at_start(const cJSON *job)
{
    return json_get(json_get(job, "tags"), REBOOT_TAG) != NULL;
}

/* The nodes of all releases compare a digest of this text, so the fields keep this order. */
static void print_job(cJSON *job, struct buffer *out)
{
    static const char *const order[] = {
        "name",           "schedule", "timezone", "concurrency", "day_match",    "start_at",          "only",
        "observe_guards", "user",     "tags",     "command",     "strict",       "executor",          "argv",
        "stdin",          "cwd",      "env",      "timeout",     "on_node_loss", "missed_run_policy", "catchup_window",
        "retry_policy"};
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) /* each one that the job has moves to the end */
        (void)cJSON_AddItemToArray(job, cJSON_DetachItemFromObjectCaseSensitive(job, order[i]));
    json_print(out, job);
}

static enum status give_job(const struct reading *r, const struct cron_syntax *line, const struct cron_entry *entry)
{
    auto_buffer struct buffer name = {.limit = JOB_NAME_MAX};
    TRY(make_name(r, entry->command, &name));

    auto_json cJSON *job = cron_job_build(CRON_WAY_CONTAINER, entry, directory_of_line(r, entry));
    bool is_whole = cJSON_AddStringToObject(job, "name", name.data) != NULL;
    is_whole &= add_tags(r, entry->user, line->fields.at_boot, job);

    /* After a kill of the container, the run of the previous start may still count as running. */
    const bool may_overlap = r->jobs->dialect == CRON_DIALECT_CRON || line->fields.at_boot;
    if (!may_overlap)
        is_whole &= cJSON_ReplaceItemInObjectCaseSensitive(job, "concurrency", cJSON_CreateString("forbid"));
    if (!is_whole)
        return error_no_memory(r->err);
    if (line->has_years)
        TRY(add_years(r, line, job));

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    print_job(job, &text);
    return give(r, "jobs", &text);
}

static enum status read_entry(const struct reading *r, struct cron_syntax *line)
{
    if (line->kind == CRON_SYNTAX_REFUSED) {
        *r->err = line->error;
        return line->error.code;
    }

    /* People switch a line off in this way. Without a dialect, the plan refuses it as a mistake. */
    const bool is_off = line->lacks_due_time && line->dialect != CRON_DIALECT_UNNAMED;
    if (is_off)
        r->jobs->warn(r->jobs, "this date does not exist, so the job runs only when you trigger it");

    char user[USER_NAME_SIZE] = "";
    TRY(read_user(r, line, user));
    TRY(check_command(line->command, r->err));

    auto_buffer struct buffer command = {.limit = CRON_ENTRY_SIZE_MAX};
    auto_buffer struct buffer input = {.limit = CRON_ENTRY_SIZE_MAX};
    const bool has_input = cron_syntax_split(line, &command, &input);
    if (line->user.failed || command.failed || input.failed)
        return error_no_memory(r->err);
    if (line->dialect == CRON_DIALECT_UNNAMED && strcmp(cron_text_of(&command), line->command) != 0)
        return error_set(r->err, STATUS_INVALID,
                         "cron %s, but supercronic runs the command as written" CRON_DIALECT_ADVICE,
                         has_input ? "ends the command at % and sends the rest as input"
                                   : "removes a backslash before % or another backslash");

    const bool inherits = user[0] == '\0';
    auto_buffer struct buffer environment = {.limit = CRON_ENTRY_SIZE_MAX};
    if (inherits)
        write_own_home(r, &environment);
    TRY(write_environment(r, inherits || owner_keeps_environment(r), &environment));
    const char *zone = json_get_text(variables_of_line(r), "CRON_TZ");
    const struct cron_entry entry = {.schedules = {is_off ? "@manually" : line->fields.schedule.data},
                                     .vixie = line->fields.vixie,
                                     .zone = zone[0] != '\0' ? zone : r->jobs->zone,
                                     .command = cron_text_of(&command),
                                     .input = cron_text_of(&input),
                                     .user = user,
                                     .environment = {cron_text_of(&environment), environment.size}};

    auto_buffer struct buffer remarks = {.limit = CRON_ENTRY_SIZE_MAX};
    cron_remark_on_entry(line, &remarks);
    if (r->jobs->remark_on_entry != NULL)
        r->jobs->remark_on_entry(&entry, r->jobs->dialect, &r->jobs->origin, &remarks);
    warn_of_remarks(r, &remarks);
    if (r->jobs->origin.is_of_busybox)
        compare_line_with_busybox(r, line);
    return give_job(r, line, &entry);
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
    if (bytes.size == 0)
        return STATUS_OK;

    /* A file whose lines end in CR is one line, which often begins with a comment. */
    const bool is_comment = *(const char *)bytes.data == '#';
    const bool has_return = memchr(bytes.data, '\r', bytes.size) != NULL;
    if (has_return && (!is_comment || r->is_one_line))
        return error_set(r->err, STATUS_INVALID, "a carriage return is inside the line; end lines with LF or CRLF");
    if (has_return && r->is_second_pass)
        r->jobs->warn(r->jobs, "a carriage return is inside this comment, and the text after it is a comment too");
    if (is_comment)
        return STATUS_OK;

    const char *problem = text_of_file(bytes, &bytes);
    if (problem != NULL)
        return error_set(r->err, STATUS_INVALID, "%s", problem);
    if (bytes.size >= CRON_ENTRY_SIZE_MAX)
        return error_set(r->err, STATUS_TOO_LARGE, "a line has fewer than %d bytes", CRON_ENTRY_SIZE_MAX);

    auto_cron_syntax struct cron_syntax line;
    if (!cron_syntax_read(r->jobs->dialect, NULL, "", bytes, &line))
        return error_no_memory(r->err);
    if (line.kind == CRON_SYNTAX_NOTHING)
        return STATUS_OK;

    const bool is_variable = line.kind == CRON_SYNTAX_VARIABLE;
    const bool has_input = !cron_dialect_has_supercronic_lines(r->jobs->dialect);
    const bool is_utf8 =
        is_variable ? utf8_valid(bytes.data, bytes.size, NULL) : crontab_clean_comment(line.text.data, has_input);
    if (!is_utf8)
        return error_set(r->err, STATUS_INVALID, "this is not UTF-8 text; save the file as UTF-8");
    if (is_variable)
        return set_variable(r, cron_text_of(&line.name), cron_text_of(&line.value));
    if (r->is_second_pass)
        return read_entry(r, &line);
    if (r->root_line == 0 && line.kind == CRON_SYNTAX_ENTRY && names_root(r, &line))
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
    reading.is_one_line = text.size == 0 || memchr(text.data, '\n', text.size - 1) == NULL;
    TRY(read_lines(&reading, text));

    jobs->line = 1; /* for the warnings about the whole file */
    find_owner(&reading);
    if (jobs->origin.is_of_busybox)
        compare_file_with_busybox(&reading);

    reading.is_second_pass = true;
    return read_lines(&reading, text);
}
