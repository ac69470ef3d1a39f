/* calendar set: entries from the command line or from files. calendar dismiss. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/calendar/calendar.h"
#include "ctl/calendar/entries.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/resource_set.h"
#include "ctl/commands/resources.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"
#include "lib/base/json_get.h"
#include "lib/schedule/calendar_end.h"

enum { MORE_SIZE = 128, CALENDAR_FILE_SIZE_MAX = 16 << 20 };

static bool put_timezone(const struct arguments *arguments, cJSON *calendar)
{
    if (!arguments_has(arguments, "timezone"))
        return true;
    cJSON_DeleteItemFromObjectCaseSensitive(calendar, "timezone");
    return cJSON_AddStringToObject(calendar, "timezone", arguments_text(arguments, "timezone")) != NULL;
}

static const char *timezone_of(const struct arguments *arguments, const cJSON *calendar)
{
    const char *given = arguments_text(arguments, "timezone");
    return given != NULL ? given : json_get_string(calendar, "timezone");
}

static int store_words(struct invocation *invocation, const char *etag, cJSON *calendar, const char *const *list,
                       size_t count)
{
    const struct arguments *arguments = &invocation->arguments;
    const struct calendar_words words = {list, count, timezone_of(arguments, calendar), invocation->now_ms};
    char more[MORE_SIZE];
    struct error err;
    if (count > 0 && calendar_put_entries(calendar, &words, arguments_switch(arguments, "add", false), &err))
        return complain_usage("%s", err.message);
    if (!put_timezone(arguments, calendar))
        return complain_no_memory();
    calendar_describe(calendar, more, sizeof more);
    return resource_store(invocation, KIND_CALENDAR, arguments->operands[0], etag, calendar, more);
}

/* The words of files. */
static int store_list(struct invocation *invocation, const char *etag, cJSON *calendar, const cJSON *words)
{
    const char **list = calloc((size_t)cJSON_GetArraySize(words), sizeof *list);
    char last[CALENDAR_LAST_DATE_SIZE];
    const cJSON *word;
    size_t count = 0;
    if (list == NULL)
        return complain_no_memory();
    cJSON_ArrayForEach(word, words)
        list[count++] = word->valuestring;
    const int code = store_words(invocation, etag, calendar, list, count);
    free(list);
    if (code == EXIT_CODE_OK && calendar_last_date(calendar, invocation->now_ms, last))
        warn_user(NULL, "the last date of the calendar is %s; import a newer file", last);
    return code;
}

static int read_calendar_text(const char *file, struct buffer *out)
{
    struct error err;
    if (strcmp(file, "-") != 0)
        return file_read(file, out, &err) == STATUS_OK ? EXIT_CODE_OK : complain_usage("%s", err.message);
    if (fd_read_to_end(STDIN_FILENO, out) != STATUS_OK)
        return complain_usage("standard input cannot be read, or is larger than %d MiB", CALENDAR_FILE_SIZE_MAX >> 20);
    return EXIT_CODE_OK;
}

struct file {
    const char *label;
    struct buffer text;
};

static int complain_of_file(const struct error *err)
{
    complain(NULL, "%s", err->message);
    return err->code == STATUS_NO_MEMORY || err->code == STATUS_NOT_READY ? EXIT_CODE_REFUSED : EXIT_CODE_USAGE;
}

static int read_words(const struct file *file, struct icalendar_options options, cJSON *words)
{
    struct buffer notes;
    struct error err;
    buffer_init(&notes, SIZE_MAX); /* a few lines */
    options.label = file->label;
    ics_rule_start_timer(file->label);
    const enum status status = calendar_file_read(buffer_bytes(&file->text), &options, words, &notes, &err);
    ics_rule_stop_timer();
    for (const char *at = notes.data, *end; at != NULL && (end = strchr(at, '\n')) != NULL; at = end + 1)
        warn_user(NULL, "%.*s", (int)(end - at), at);
    buffer_deinit(&notes);
    return status == STATUS_OK ? EXIT_CODE_OK : complain_of_file(&err);
}

/* Their entries count as words of the command line. */
static int store_files_of_days(struct invocation *invocation, const struct file *files, size_t count)
{
    char etag[128];
    cJSON *calendar;
    int code = resource_get_document(invocation, KIND_CALENDAR, &calendar, etag);
    if (code != EXIT_CODE_OK)
        return code;
    const struct icalendar_options options = {.timezone = timezone_of(&invocation->arguments, calendar),
                                              .now_ms = invocation->now_ms,
                                              .expand = ics_rule_expand};
    cJSON *words = cJSON_CreateArray();
    code = words != NULL ? EXIT_CODE_OK : complain_no_memory();
    for (size_t i = 0; i < count && code == EXIT_CODE_OK; i++)
        code = read_words(&files[i], options, words);
    if (code == EXIT_CODE_OK)
        code = store_list(invocation, etag, calendar, words);
    cJSON_Delete(words);
    cJSON_Delete(calendar);
    return code;
}

static int store_whole_calendar(struct invocation *invocation, const struct file *file, size_t file_count)
{
    struct manifest manifest = {.plain = KIND_CALENDAR};
    struct error err;
    int code;
    if (manifest_add(&manifest, file->text.data, file->text.size, file->label, &err) != STATUS_OK)
        code = complain_of_file(&err);
    else if (file_count > 1)
        code = complain_usage("%s replaces the whole calendar; it cannot be combined with other files", file->label);
    else
        code = resource_store_manifest(invocation, KIND_CALENDAR, &manifest);
    manifest_deinit(&manifest);
    return code;
}

static int store_files(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    size_t count = 0, cursor = 0;
    while (arguments_next(arguments, "file", &cursor) != NULL)
        count++;
    struct file *files = calloc(count, sizeof *files);
    const struct file *whole = NULL;
    if (files == NULL)
        return complain_no_memory();
    int code = EXIT_CODE_OK;
    cursor = 0;
    for (size_t i = 0; i < count && code == EXIT_CODE_OK && whole == NULL; i++) {
        const char *name = arguments_next(arguments, "file", &cursor);
        files[i].label = strcmp(name, "-") == 0 ? "standard input" : name;
        buffer_init(&files[i].text, CALENDAR_FILE_SIZE_MAX);
        code = read_calendar_text(name, &files[i].text);
        whole = calendar_file_detect(buffer_bytes(&files[i].text)) ? NULL : &files[i];
    }
    if (code == EXIT_CODE_OK)
        code = whole != NULL ? store_whole_calendar(invocation, whole, count)
                             : store_files_of_days(invocation, files, count);
    for (size_t i = 0; i < count; i++)
        buffer_deinit(&files[i].text);
    free(files);
    return code;
}

static bool names_icalendar_file(const struct arguments *arguments)
{
    size_t cursor = 0;
    const char *file = arguments_next(arguments, "file", &cursor), *dot = file != NULL ? strrchr(file, '.') : NULL;
    return dot != NULL && strcmp(dot, ".ics") == 0;
}

static int run_calendar_set(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool has_file = arguments_has(arguments, "file");
    char etag[128];
    cJSON *calendar;
    if (has_file && arguments->operand_count > 1)
        return complain_usage("-f and days exclude each other: add the days with a second command and --add");
    if (names_icalendar_file(arguments) && arguments->operand_count == 0)
        return complain_usage("calendar set needs a name, as in `chronosctl calendar set holidays -f holidays.ics`");
    if (has_file)
        return arguments->operand_count == 0 ? resource_set_from_files(invocation, KIND_CALENDAR)
                                             : store_files(invocation);
    int code = resource_check_operands(invocation, KIND_CALENDAR, "holidays 12-25 2027-01-01");
    if (code == EXIT_CODE_OK && arguments->operand_count < 2 && !arguments_has(arguments, "timezone") &&
        !resource_has_scope_flags(arguments))
        code = complain_usage("calendar set needs days: 12-25, 2027-12-24/2028-01-02 or \"MON-FRI 22:00-06:00\", say");
    if (code == EXIT_CODE_OK)
        code = resource_get_document(invocation, KIND_CALENDAR, &calendar, etag);
    if (code != EXIT_CODE_OK)
        return code;
    code = store_words(invocation, etag, calendar, arguments->operands + 1, arguments->operand_count - 1);
    cJSON_Delete(calendar);
    return code;
}

static int run_calendar_dismiss(struct invocation *invocation)
{
    const char *name = invocation->arguments.operands[0];
    char etag[128];
    auto_json cJSON *calendar = NULL;
    const int code = resource_find(invocation, KIND_CALENDAR, name, &calendar, etag);
    if (code != EXIT_CODE_OK)
        return code;

    const struct calendar_end end = calendar_end_of(calendar);
    if (end.date[0] == '\0') {
        complain(NULL, "there is no calendar \"%s\" with a last date; `chronosctl calendar list` shows them", name);
        return EXIT_CODE_REFUSED;
    }

    /* A second dismissal must not silence the end of the rules, which is years away. */
    const bool was_dismissed = json_get_string(calendar, "dismissed_end") != NULL;
    if (!was_dismissed || calendar_end_is_near(&end, invocation->now_ms)) {
        cJSON_DeleteItemFromObjectCaseSensitive(calendar, "dismissed_end");
        if (cJSON_AddStringToObject(calendar, "dismissed_end", end.date) == NULL)
            return complain_no_memory();
    }

    char more[MORE_SIZE];
    (void)snprintf(more, sizeof more, "no warning about the last date %s", json_get_text(calendar, "dismissed_end"));
    return resource_store(invocation, KIND_CALENDAR, name, etag, calendar, more);
}

const struct command command_calendar_list = {
    .group = "calendar",
    .name = "list",
    .operands = "",
    .flags = wide_flags,
    .run = run_resource_list,
    .summary = "List calendars",
    .examples = "chronosctl calendar list --wide\n",
};

const struct command command_calendar_get = {
    .group = "calendar",
    .name = "get",
    .operands = "CALENDAR",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_resource_get,
    .summary = "Show a calendar",
    .examples = "chronosctl calendar get holidays -o yaml > holidays.yaml\n",
};

static const struct flag calendar_flags[] = {
    {"add", 0, FLAG_SWITCH, NULL, "add to what the calendar has, instead of replacing it"},
    {"timezone", 0, FLAG_TEXT, "ZONE", "such as Europe/Berlin (default: that of each job)"},
    SCOPE_FLAGS,
    {"file", 'f', FLAG_LIST, "FILE", "iCalendar, a list of days, or a whole calendar; - is standard input; repeatable"},
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_calendar_set = {
    .group = "calendar",
    .name = "set",
    .operands = "CALENDAR DAYS...",
    .operands_max = ARGUMENTS_MAX,
    .flags = calendar_flags,
    .run = run_calendar_set,
    .summary = "Create a calendar, or replace its days",
    .examples = "chronosctl calendar set holidays 12-25 2027-01-01\n"
                "chronosctl calendar set holidays -f holidays.ics\n"
                "chronosctl calendar set holidays --add 2027-12-24/2028-01-02\n"
                "chronosctl job update nightly --exclude holidays\n",
    .details =
        "DAYS are 12-25 or 12-24/01-02 (each year), 2027-12-24, 2027-12-24/2028-01-02, \"MON-FRI 22:00-06:00\" (each week),\n"
        "SAT,SUN or \"2027-01-10 22:00/04:00\" (once). Jobs name the calendar in exclude or only.\n",
};

const struct command command_calendar_dismiss = {
    .group = "calendar",
    .name = "dismiss",
    .operands = "CALENDAR",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_calendar_dismiss,
    .summary = "Dismiss the warning that a calendar runs out",
    .examples = "chronosctl calendar dismiss holidays\n",
    .details = "The warning returns if the calendar gets another last date.\n",
};

const struct command command_calendar_delete = {
    .group = "calendar",
    .name = "delete",
    .operands = "CALENDAR...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_resource_delete,
    .summary = "Delete calendars that no job uses",
    .examples = "chronosctl calendar delete holidays\n",
};
