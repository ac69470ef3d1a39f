/* job versions, diff of two versions, and rollback. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/apply.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/manifest/job_match.h"
#include "ctl/terminal/differences.h"
#include "lib/base/json_get.h"

enum { CELL_WIDTH_MAX = 60 };

static int get_versions(struct invocation *invocation, char reference[REFERENCE_SIZE], cJSON **ret)
{
    struct buffer path;
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, "/versions");
    code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    return code;
}

/* "schedule: 0 2 * * * -> 0 3 * * *; timeout: ..." */
static void append_changes(struct buffer *out, const cJSON *changes)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, changes) {
        buffer_appendf(out, "%s%s: ", out->size > 0 ? "; " : "", difference_field(change));
        difference_append_value(out, json_get(change, "from"));
        buffer_append_string(out, " -> ");
        difference_append_value(out, json_get(change, "to"));
    }
}

static void cell_changes(struct cell *cell)
{
    append_changes(cell->text, json_get(cell->object, "changes"));
    if (cell->text->size == 0 && json_get_int(cell->object, "version", 0) == 1)
        buffer_append_string(cell->text, "created");
}

static bool has_revision(const cJSON *versions)
{
    const cJSON *version;
    cJSON_ArrayForEach(version, versions) {
        if (json_get(version, "revision") != NULL)
            return true;
    }
    return false;
}

static int run_job_versions(struct invocation *invocation)
{
    static const struct column columns[] = {
        {"VERSION", .member = "version", .write = cell_count},
        {"CHANGED", .member = "updated_at", .write = cell_time},
        {"BY", .member = "updated_by", .usual = "-"},
        {"REVISION", .member = "revision", .shown = SHOWN_IF_WANTED},
        {"CHANGES", .write = cell_changes},
        END_OF_COLUMNS,
    };
    struct layout layout = {.columns = columns, .cell_width_max = CELL_WIDTH_MAX};
    char reference[REFERENCE_SIZE];
    cJSON *answer;
    int code = get_versions(invocation, reference, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    layout.wants_optional = has_revision(json_get(answer, "versions"));
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        code = invocation_show(invocation, answer);
    else
        code = listing_show(invocation, layout, json_get(answer, "versions"));
    cJSON_Delete(answer);
    return code;
}

/* --- diff --- */

static int get_version(struct invocation *invocation, const char *reference, int64_t version, cJSON **ret)
{
    struct buffer path;
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRId64, version);
    api_path(&path, "jobs", reference, "/versions");
    path_append(&path, number);
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    if (code == EXIT_CODE_OK)
        job_strip(*ret);
    return code;
}

/* Secrets are masked, so both documents look alike; the list of versions says whether one has changed. */
static bool add_secrets(cJSON *changes, const cJSON *versions, int64_t from, int64_t to)
{
    const cJSON *row, *change, *known;
    int64_t first = from < to ? from : to, last = from < to ? to : from;
    cJSON_ArrayForEach(row, versions) {
        int64_t version = json_get_int(row, "version", 0);
        if (version <= first || version > last)
            continue;
        cJSON_ArrayForEach(change, json_get(row, "changes")) {
            const cJSON *value = json_get(change, "to");
            const char *field = json_get_string(change, "field");
            bool is_hidden = cJSON_Compare(json_get(change, "from"), value, true);
            cJSON_ArrayForEach(known, changes)
                is_hidden = is_hidden && field != NULL && strcmp(json_get_string(known, "field"), field) != 0;
            if (is_hidden && field != NULL && !differences_add_one(changes, field, value, value))
                return false;
        }
    }
    return true;
}

static void cell_field(struct cell *cell)
{
    cell_put(cell, CELL_PLAIN, difference_field(cell->object));
}

static void cell_field_value(struct cell *cell)
{
    difference_append_value(cell->text, cell_value(cell));
}

static int show_changes(struct invocation *invocation, const cJSON *answer, int64_t from, int64_t to)
{
    char before[32], after[32];
    const struct column columns[] = {
        {"FIELD", .write = cell_field},
        {before, .member = "from", .write = cell_field_value},
        {after, .member = "to", .write = cell_field_value},
        END_OF_COLUMNS,
    };
    const cJSON *changes = json_get(answer, "changes");
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    if (cJSON_GetArraySize(changes) == 0) {
        complain(NULL, "versions %" PRId64 " and %" PRId64 " are the same", from, to);
        return EXIT_CODE_OK;
    }
    (void)snprintf(before, sizeof before, "VERSION %" PRId64, from);
    (void)snprintf(after, sizeof after, "VERSION %" PRId64, to);
    return listing_show(invocation, (struct layout){.columns = columns}, changes);
}

static int diff(struct invocation *invocation, const char *reference, const cJSON *versions, int64_t from, int64_t to)
{
    cJSON *before = NULL, *after = NULL, *answer = cJSON_CreateObject();
    int code = get_version(invocation, reference, from, &before);
    if (code == EXIT_CODE_OK)
        code = get_version(invocation, reference, to, &after);
    if (code == EXIT_CODE_OK) {
        bool done = cJSON_AddNumberToObject(answer, "from", (double)from) != NULL &&
                    cJSON_AddNumberToObject(answer, "to", (double)to) != NULL;
        cJSON *changes = done ? cJSON_AddArrayToObject(answer, "changes") : NULL;
        if (changes != NULL && differences_add(changes, "", before, after) &&
            add_secrets(changes, versions, from, to)) {
            code = show_changes(invocation, answer, from, to);
        } else
            code = complain_no_memory();
    }
    cJSON_Delete(before);
    cJSON_Delete(after);
    cJSON_Delete(answer);
    return code;
}

/* A version that the command line names; `otherwise` if it does not. */
static int read_version(const struct arguments *arguments, size_t operand, int64_t otherwise, int64_t *ret)
{
    const char *text = operand < arguments->operand_count ? arguments->operands[operand] : NULL;
    size_t digits = text != NULL ? strspn(text, "0123456789") : 0;
    *ret = text != NULL ? strtoll(text, NULL, 10) : otherwise;
    if (text != NULL && (digits == 0 || digits > 9 || text[digits] != '\0'))
        return complain_usage("\"%s\" is not the number of a version; chronosctl job versions %s shows them", text,
                              arguments->operands[0]);
    return EXIT_CODE_OK;
}

/* Reads the versions of the job, and the number of the newest. One that has only its first version has nothing to
 * compare or to go back to. */
static int get_newest(struct invocation *invocation, char reference[REFERENCE_SIZE], cJSON **ret, int64_t *ret_newest)
{
    int code = get_versions(invocation, reference, ret);
    if (code != EXIT_CODE_OK)
        return code;
    *ret_newest = json_get_int(cJSON_GetArrayItem(json_get(*ret, "versions"), 0), "version", 1);
    if (*ret_newest > 1 || invocation->arguments.operand_count > 1)
        return EXIT_CODE_OK;
    cJSON_Delete(*ret);
    complain(NULL, "the job has never been changed");
    return EXIT_CODE_REFUSED;
}

int diff_versions(struct invocation *invocation)
{
    char reference[REFERENCE_SIZE];
    int64_t newest, from, to;
    cJSON *answer;
    int code = get_newest(invocation, reference, &answer, &newest);
    if (code != EXIT_CODE_OK)
        return code;
    code = read_version(&invocation->arguments, 1, newest - 1, &from);
    if (code == EXIT_CODE_OK)
        code = read_version(&invocation->arguments, 2, newest, &to);
    if (code == EXIT_CODE_OK)
        code = diff(invocation, reference, json_get(answer, "versions"), from, to);
    cJSON_Delete(answer);
    return code;
}

/* --- rollback --- */

static int run_job_rollback(struct invocation *invocation)
{
    bool dry_run = arguments_switch(&invocation->arguments, "dry-run", false);
    char reference[REFERENCE_SIZE], what[64], number[24];
    int64_t newest, version;
    struct buffer path;
    cJSON *answer;
    int code = get_newest(invocation, reference, &answer, &newest);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON_Delete(answer);
    code = read_version(&invocation->arguments, 1, newest - 1, &version);
    if (code != EXIT_CODE_OK)
        return code;
    (void)snprintf(number, sizeof number, "%" PRId64, version);
    (void)snprintf(what, sizeof what, "%s back to version %s", dry_run ? "would go" : "went", number);
    api_path(&path, "jobs", reference, "/rollback");
    path_append(&path, number);
    if (dry_run)
        query_append(&path, "dry_run", "true");
    const struct request request = {.method = "POST", .path = path.data, .repeatable = dry_run, .once = !dry_run};
    code = rest_json(invocation, NULL, &request, &answer, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    show_advice(NULL, json_get(answer, "warnings"));
    code = show_job_done(invocation, answer, what);
    cJSON_Delete(answer);
    return code;
}

/* --- flags and help --- */

const struct command command_job_versions = {
    .group = "job",
    .name = "versions",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = wide_flags,
    .run = run_job_versions,
    .summary = "Show who changed a job, when and what",
    .examples = "chronosctl job versions nightly\n",
};

static const struct flag rollback_flags[] = {DRY_RUN_FLAG, END_OF_FLAGS};

const struct command command_job_rollback = {
    .group = "job",
    .name = "rollback",
    .operands = "JOB [VERSION]",
    .operands_min = 1,
    .operands_max = 2,
    .flags = rollback_flags,
    .run = run_job_rollback,
    .summary = "Roll back a job to an earlier version",
    .examples = "chronosctl job rollback nightly\n"
                "chronosctl job rollback nightly 3 --dry-run\n",
    .details =
        "The default is the version before the current one. The job stays enabled or disabled, and keeps depends_on.\n",
};
