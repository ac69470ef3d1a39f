/* calendar set: entries from the command line or from files. calendar dismiss. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/arguments/when.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/calendar/names.h"
#include "ctl/commands/resource_set.h"
#include "ctl/commands/resources.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"
#include "lib/base/json_get.h"
#include "lib/schedule/calendar_end.h"
#include "model/holidays/calendar.h"
#include "model/holidays/entries.h"
#include "model/holidays/in_job_file.h"

enum { MORE_SIZE = 128 };
static_assert((int)ICS_TIMER_EXIT_CODE == (int)EXIT_CODE_USAGE, "a file that takes too long is a wrong file");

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

/* `words` is a list of entries. */
static int store_words(struct invocation *invocation, const char *etag, cJSON *calendar, const cJSON *words)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool adds = words->child == NULL || arguments_switch(arguments, "add", false);
    struct when_zone zone;
    struct error err;
    when_zone_open(timezone_of(arguments, calendar), &zone);
    const enum status status = calendar_put_list(calendar, words, zone.zone, invocation->now_ms, adds, &err);
    when_zone_close(&zone);
    if (status != STATUS_OK)
        return complain_usage("%s", err.message);
    if (!put_timezone(arguments, calendar))
        return complain_no_memory();

    char more[MORE_SIZE];
    calendar_describe(calendar, more, sizeof more);
    return resource_store(invocation, KIND_CALENDAR, arguments->operands[0], etag, calendar, more);
}

/* The words of files. */
static int store_list(struct invocation *invocation, const char *etag, cJSON *calendar, const cJSON *words)
{
    char last[CALENDAR_LAST_DATE_SIZE];
    const int code = store_words(invocation, etag, calendar, words);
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
    const char *path, *label;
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

static int read_patterns(const struct arguments *arguments, const char *flag, struct holiday_patterns *ret)
{
    struct error err;
    size_t cursor = 0;
    for (const char *text = NULL; (text = arguments_next(arguments, flag, &cursor)) != NULL;)
        if (holiday_patterns_add(ret, text, &err) != STATUS_OK)
            return complain_usage("--%s %s", flag, err.message);
    return EXIT_CODE_OK;
}

static int read_selected_words(struct invocation *invocation, const struct file *files, size_t count,
                               const cJSON *calendar, cJSON *words)
{
    const struct arguments *arguments = &invocation->arguments;
    struct holiday_selection selection = {.names.limit = HOLIDAY_NAMES_BYTES_MAX};
    const struct icalendar_options options = {.timezone = timezone_of(arguments, calendar),
                                              .now_ms = invocation->now_ms,
                                              .expand = ics_rule_expand,
                                              .selection = &selection};
    int code = read_patterns(arguments, "pick", &selection.pick);
    if (code == EXIT_CODE_OK)
        code = read_patterns(arguments, "omit", &selection.omit);
    for (size_t i = 0; i < count && code == EXIT_CODE_OK; i++)
        code = read_words(&files[i], options, words);
    if (code == EXIT_CODE_OK)
        code = holiday_names_show(invocation, &selection);

    struct error err;
    if (code == EXIT_CODE_OK && holiday_selection_check(&selection, words->child != NULL, &err) != STATUS_OK)
        code = complain_of_file(&err);
    const char *unused = holiday_patterns_find_unused(&selection.omit);
    if (code == EXIT_CODE_OK && unused != NULL)
        warn_user(NULL, "--omit: no name or category contains \"%s\"", unused);
    buffer_deinit(&selection.names);
    return code;
}

/* Their entries count as words of the command line. */
static int store_files_of_days(struct invocation *invocation, const struct file *files, size_t count)
{
    char etag[128];
    cJSON *calendar;
    int code = resource_get_document(invocation, KIND_CALENDAR, &calendar, etag);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON *words = cJSON_CreateArray();
    code = words != NULL ? read_selected_words(invocation, files, count, calendar, words) : complain_no_memory();
    if (code == EXIT_CODE_OK)
        code = store_list(invocation, etag, calendar, words);
    cJSON_Delete(words);
    cJSON_Delete(calendar);
    return code;
}

static bool has_selection(const struct arguments *arguments)
{
    return arguments_has(arguments, "pick") || arguments_has(arguments, "omit");
}

static int refuse_selection(void)
{
    return complain_usage(
        "--pick and --omit need a name and a file of holidays, as in `chronosctl calendar set holidays "
        "-f holidays.ics --omit Valentine`");
}

static enum status read_whole_calendar(const struct file *file, struct manifest *manifest, struct error *err)
{
    TRY(manifest_add(manifest, file->text.data, file->text.size, file->label, err));

    struct command_files beside = {.job_file = file->path};
    for (const struct manifest_item *item = manifest->items; item < manifest->items + manifest->count; item++)
        if (item->kind == KIND_CALENDAR && calendar_inline_files(&beside, HOLIDAYS_IN_COMMAND, item->json, err))
            return error_wrap(err, "%s", item->label);
    return STATUS_OK;
}

static int store_whole_calendar(struct invocation *invocation, const struct file *file, size_t file_count)
{
    struct manifest manifest = {.plain = KIND_CALENDAR};
    struct error err;
    int code;
    if (read_whole_calendar(file, &manifest, &err) != STATUS_OK)
        code = complain_of_file(&err);
    else if (file_count > 1)
        code = complain_usage("%s replaces the whole calendar; it cannot be combined with other files", file->label);
    else if (has_selection(&invocation->arguments))
        code = refuse_selection();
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
        files[i].path = name;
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
    if (has_selection(arguments) && (!has_file || arguments->operand_count == 0))
        return refuse_selection();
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
    auto_json cJSON *words = cJSON_CreateStringArray(arguments->operands + 1, (int)arguments->operand_count - 1);
    code = words != NULL ? store_words(invocation, etag, calendar, words) : complain_no_memory();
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
    {"pick", 0, FLAG_LIST, "TEXT", "take only the days of the file whose name or category contains this; repeatable"},
    {"omit", 0, FLAG_LIST, "TEXT", "leave out the days of the file whose name or category contains this; repeatable"},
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
                "chronosctl calendar set holidays -f holidays.ics --pick 'Public holiday' --dry-run\n"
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
