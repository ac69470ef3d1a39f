/* audit list, audit export: who changed what. */
#include <stdio.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "ctl/client/default_limit.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/hook_names.h"
#include "ctl/terminal/differences.h"
#include "lib/base/id.h"
#include "lib/base/json_get.h"
#include "state/rows/record.h"

enum { SHOWN_DEFAULT = 50, CELL_WIDTH_MAX = 80, FIELD_SIZE = 256, LOOKUPS_MAX = 100, ID_DIGITS = 26 };

static int list_path(struct invocation *invocation, struct buffer *path)
{
    static const char *const filters[] = {"job", "principal", "action"};
    const struct arguments *arguments = &invocation->arguments;
    int64_t since_ms = INT64_MIN, until_ms = INT64_MAX;
    api_path(path, "audit", NULL, NULL);
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++)
        if (arguments_has(arguments, filters[i]))
            query_append(path, filters[i], arguments_text(arguments, filters[i]));
    int code = append_time_filter(invocation, "since", path, &since_ms);
    if (code == EXIT_CODE_OK)
        code = append_time_filter(invocation, "until", path, &until_ms);
    if (code == EXIT_CODE_OK && since_ms > until_ms)
        code = complain_usage("--since is later than --until");
    return code;
}

/* --- list --- */

static void cell_target(struct cell *cell)
{
    const cJSON *target = json_get(cell->object, "target");
    const char *name = json_get_string(target, "name");
    name = name != NULL ? name : json_get_string(target, "job_name");
    name = name != NULL ? name : json_get_string(target, "id");
    const bool is_run = json_has_string(target, "type", "execution");
    buffer_append_string(cell->text, !is_run                                ? json_get_text(target, "type")
                                     : json_get(target, "job_name") != NULL ? "run of"
                                                                            : "run");
    if (name != NULL)
        buffer_appendf(cell->text, " %s", name);
}

/* A new job has many members, and a cell is cut: its command and its times come first. */
static void put_first(cJSON *object, const char *name)
{
    cJSON *member = cJSON_DetachItemFromObjectCaseSensitive(object, name);
    if (member != NULL && !cJSON_InsertItemInArray(object, 0, member))
        cJSON_Delete(member);
}

/* "schedule: 0 2 * * * -> 0 3 * * *; timeout: 5m". Goes into objects; `field` names the one that it is in. */
static void append_changes(const char *field, const cJSON *before, const cJSON *after, struct buffer *out)
{
    const cJSON *member;
    char inner[FIELD_SIZE];
    if (!cJSON_IsObject(after) || (after->child == NULL && !cJSON_IsObject(before))) {
        buffer_appendf(out, "%s%s: ", out->size > 0 ? "; " : "", field);
        if (before != NULL && !cJSON_IsNull(before)) {
            difference_append_value(out, before);
            buffer_append_string(out, " -> ");
        }
        difference_append_value(out, after);
        return;
    }
    for (int is_old = 0; is_old < 2; is_old++) {
        const cJSON *object = !is_old ? after : cJSON_IsObject(before) ? before : NULL;
        cJSON_ArrayForEach(member, object) {
            const cJSON *from = json_get(before, member->string);
            const cJSON *to = json_get(after, member->string);
            /* A field is in both only if it has changed, so equal values hide a secret. The exception is the size
             * that stands for a large value. */
            const bool is_equal = cJSON_Compare(from, to, true);
            if (is_old ? to != NULL : is_equal && cJSON_IsNumber(to))
                continue;
            (void)snprintf(inner, sizeof inner, "%s%s%s", field, field[0] != '\0' ? "/" : "", member->string);
            if (is_equal)
                buffer_appendf(out, "%s%s changed", out->size > 0 ? "; " : "", inner);
            else
                append_changes(inner, from, to, out);
        }
    }
}

/* An entry names other jobs by id, which stays right after a rename. */
struct job_names {
    struct invocation *invocation;
    struct row_list *entries;
    cJSON *known; /* id: name */
};

/* The present name, or for a deleted job its name in one of the entries, or else the id. */
static const char *find_name(const struct job_names *names, const char *id)
{
    if (json_get(names->known, id) == NULL && cJSON_GetArraySize(names->known) < LOOKUPS_MAX) {
        cJSON *job = copies_peek_at_job(names->invocation, id);
        const char *name = json_get_string(job, "name");
        auto_row_walk struct row_walk walk = {.list = names->entries, .fields = FIELD_NAMES("target")};
        while (name == NULL && row_walk_next(&walk) != NULL)
            if (json_has_string(json_get(walk.row, "target"), "id", id))
                name = json_get_string(json_get(walk.row, "target"), "name");
        (void)cJSON_AddStringToObject(names->known, id, name != NULL ? name : id); /* without memory the id stays */
        cJSON_Delete(job);
    }
    return json_get_string(names->known, id) != NULL ? json_get_string(names->known, id) : id;
}

static void append_with_names(const struct job_names *names, const char *text, struct buffer *out)
{
    char id[sizeof JOB_ID_PREFIX + ID_DIGITS];
    struct id parsed;
    for (const char *at; (at = strstr(text, JOB_ID_PREFIX)) != NULL; text = at + strlen(id)) {
        (void)snprintf(id, sizeof id, "%.*s", (int)sizeof id - 1, at);
        const bool is_id = id_parse(JOB_ID_PREFIX, id, strlen(id), &parsed);
        if (!is_id)
            id[strlen(JOB_ID_PREFIX)] = '\0';
        buffer_appendf(out, "%.*s%s", (int)(at - text), text, is_id ? find_name(names, id) : id);
    }
    buffer_append_string(out, text);
}

/* The entry of a new job has all its defaults, too. */
static void append_new_job(const cJSON *job, struct buffer *out)
{
    if (cJSON_GetArraySize(json_get(job, "config")) > 0)
        append_changes("", NULL, json_get(job, "config"), out);
    if (json_get(job, "schedule") != NULL)
        append_changes("schedule", NULL, json_get(job, "schedule"), out);
    buffer_append_string(out, out->size > 0 ? "; add --wide to see all settings" : "--wide shows the settings");
}

/* Only the times of the resource itself: a value within a config or a variable is the user's text. */
static void reword_times(const struct invocation *invocation, cJSON *resource)
{
    if (!cJSON_IsObject(resource))
        return;

    cJSON *member;
    cJSON_ArrayForEach(member, resource) {
        int64_t at_ms;
        if (!member_is_time(member->string) || !json_get_time(resource, member->string, &at_ms))
            continue;

        auto_buffer struct buffer text = {.limit = FIELD_SIZE};
        say_time(invocation, at_ms, NULL, &text);
        if (text.failed == STATUS_OK)
            (void)cJSON_SetValuestring(member, text.data); /* without memory it stays */
    }
}

/* Nothing for a deletion. */
static void cell_change(struct cell *cell)
{
    cJSON *before = json_get(cell->object, "before");
    cJSON *after = json_get(cell->object, "after");
    if (cell->invocation->for_people) {
        reword_times(cell->invocation, before);
        reword_times(cell->invocation, after);
        if (json_has_string(cell->object, "action", "job.check") && cJSON_GetArraySize(after) == 0)
            buffer_append_string(cell->text, "checked whether the job can start");
    }
    if (!cJSON_IsObject(after))
        return;
    put_first(after, "schedule");
    put_first(after, "config");
    struct buffer text;
    buffer_init(&text, OUT_BYTES_MAX);
    if (cell->invocation->for_people && json_has_string(cell->object, "action", "job.create"))
        append_new_job(after, &text);
    else if (after->child != NULL || cJSON_IsObject(before))
        append_changes("", before, after, &text);
    append_with_names(cell->arg, text.size > 0 ? text.data : "", cell->text);
    buffer_deinit(&text);
}

static int show_entries(struct invocation *invocation, struct row_list *entries)
{
    static const struct column columns[] = {
        {"TIME", .member = "at", .write = cell_time},
        {"WHO", .member = "principal"},
        {"GRANT", .member = "grant", .shown = SHOWN_IF_WANTED},
        {"FROM", .header_for_people = "CLIENT", .member = "address"},
        {"ACTION", .member = "action"},
        {"TARGET", .write = cell_target},
        {"CHANGE", .header_for_people = "DETAILS", .write = cell_change},
        END_OF_COLUMNS,
    };
    const struct job_names names = {invocation, entries, cJSON_CreateObject()};
    struct layout layout = {.columns = columns, .cell_width_max = CELL_WIDTH_MAX, .arg = &names};

    /* Scripts keep their columns, unless they ask for all. */
    const bool may_add_column = invocation->for_people || arguments_has(&invocation->arguments, "wide");
    layout.wants_optional = may_add_column && row_list_has_field(entries, "grant");

    const int code = listing_show_list(invocation, layout, entries);
    cJSON_Delete(names.known);
    return code;
}

/* A mistyped name has no entries, and neither has a job without changes. */
static void say_nothing_found(const struct arguments *arguments)
{
    const char *job = arguments_text(arguments, "job");
    if (job != NULL)
        complain(NULL, "no change of the job \"%s\" was found; for a deleted job, use its last name", job);
    else
        complain(NULL, "no change was found");
}

static int run_audit_list(struct invocation *invocation)
{
    struct hook_names hooks = {.invocation = invocation};
    auto_row_list struct row_list entries = {.member = "entries", .edit = hook_names_edit, .edit_arg = &hooks};
    auto_buffer struct buffer path = {.data = NULL};
    int code = list_path(invocation, &path);
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, arguments_number(&invocation->arguments, "limit", SHOWN_DEFAULT),
                             &entries);
    if (code != EXIT_CODE_OK)
        return code;

    const bool is_cut = default_limit_has_cut(invocation, path.data, "entries", row_list_cursor(&entries));
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        code = row_list_print(invocation, &entries, NULL);
    else
        code = show_entries(invocation, &entries);
    cJSON_Delete(hooks.known);

    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE && entries.count == 0)
        say_nothing_found(&invocation->arguments);
    if (code == EXIT_CODE_OK && is_cut)
        code = default_limit_report(invocation, SHOWN_DEFAULT);
    return code;
}

/* --- export --- */

static int run_audit_export(struct invocation *invocation)
{
    auto_row_list struct row_list entries = {.member = "entries"};
    auto_buffer struct buffer path = {.data = NULL};
    int code = list_path(invocation, &path);
    query_append(&path, "order", "asc");
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, 0, &entries);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *entry;
    ROW_LIST_EACH(entry, &entries) {
        json_print(&invocation->out, entry); /* the same bytes as in the state, over which the hashes go */
        buffer_append_char(&invocation->out, '\n');
        invocation_hold(invocation);
    }
    return invocation_discard_if_failed(invocation, entries.code);
}

/* --- flags and help --- */

#define AUDIT_FILTER_FLAGS                                                                                             \
    {"job", 'j', FLAG_TEXT, "JOB", "only changes of this job and its runs; also a job that was deleted"},              \
        {"principal", 0, FLAG_TEXT, "NAME", "only changes made by this token or user"},                                \
        {"action", 0, FLAG_TEXT, "ACTION", "only this action, such as job.update, or all of a kind, such as job"},     \
        {"since", 0, FLAG_TEXT, "TIME",                                                                                \
         "made at this time or later: yesterday, \"monday 06:00\", or 2h for two hours ago"},                          \
    {                                                                                                                  \
        "until", 0, FLAG_TEXT, "TIME", "made before this time"                                                         \
    }

static const struct flag audit_list_flags[] = {
    AUDIT_FILTER_FLAGS,
    {"limit", 0, FLAG_NUMBER, "N", "show at most N changes, the newest first (default 50)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_audit_list = {
    .group = "audit",
    .name = "list",
    .operands = "",
    .flags = audit_list_flags,
    .run = run_audit_list,
    .summary = "List changes, the newest first",
    .examples = "chronosctl audit list --job nightly\n"
                "chronosctl audit list --principal ana --since yesterday\n"
                "chronosctl audit list --action job.delete -o json\n",
    .details = "--wide shows long changes in full. Secrets are masked.\n",
};

static const struct flag audit_export_flags[] = {AUDIT_FILTER_FLAGS, END_OF_FLAGS};

const struct command command_audit_export = {
    .group = "audit",
    .name = "export",
    .operands = "",
    .flags = audit_export_flags,
    .run = run_audit_export,
    .summary = "Print changes as lines of JSON, the oldest first",
    .examples = "chronosctl audit export > audit.ndjson\n"
                "chronosctl audit export --since 24h --action job\n",
    .details = "Each line has the SHA-256 of the line before in `previous`, if no filter leaves lines out.\n",
};
