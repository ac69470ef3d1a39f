/* Compares two ended runs of one job. What retention has deleted is left out. */
#include "state/preflight/changes.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "state/policy/old_rules.h"
#include "state/preflight/preflight.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"
#include "state/sources/sources.h"

enum { RUNS_READ_MAX = 100, VERSIONS_READ_MAX = 5, LIST_BYTES_MAX = 400, TEXT_BYTES_MAX = 8192 };

struct run_summary {
    enum run_status status;
    bool has_own_work;
    uint64_t serial, values;
    struct id previous;
    uint32_t version;
    int64_t started_ms, completed_ms;
    char place[HOST_NAME_TEXT_SIZE];
};

struct comparison {
    struct state_view *view;
    struct job_spec spec;
    struct run_summary success, failure;
    uint32_t level;
    struct buffer *out;
    struct error *err;
};

static enum status read_run(struct comparison *c, const struct id *id, struct run_summary *ret)
{
    struct execution_row run;
    TRY(state_get_execution(c->view, id, &run, c->err));
    *ret = (struct run_summary){.status = run.status,
                                .has_own_work = execution_has_own_work(&run),
                                .serial = run.serial,
                                .values = values_key(run.params),
                                .previous = run.previous,
                                .version = ended_job_version(&run),
                                .started_ms = ended_started_ms(&run),
                                .completed_ms = run.completed_ms};
    if (ret->started_ms == 0)
        ret->started_ms = run.completed_ms;

    const struct bytes place = ended_place(&run);
    if (place.size > 0 && place.size < sizeof ret->place)
        memcpy(ret->place, place.data, place.size);
    return STATUS_OK;
}

static enum status find_success(struct comparison *c, struct id id)
{
    for (int count = 0; count <= RUNS_READ_MAX; count++) {
        TRY(read_run(c, &id, &c->success));
        const bool is_same_set = c->spec.rules.set_count == 0 || c->success.values == c->failure.values;
        const bool is_comparable = is_same_set && !c->success.has_own_work;
        if (c->success.status == RUN_SUCCESS && is_comparable)
            return STATUS_OK;
        id = c->success.previous;
    }
    return STATUS_NOT_FOUND;
}

/* --- fields --- */

struct version {
    cJSON *document;
    char author[PRINCIPAL_TEXT_SIZE];
    char revision[sizeof((struct source_row *)NULL)->revision];
};

static void version_deinit(struct version *version)
{
    cJSON_Delete(version->document);
}

#define auto_version __attribute__((cleanup(version_deinit)))

static enum status read_version(struct comparison *c, uint32_t number, struct version *ret)
{
    struct job_row row;
    if (number == c->spec.version)
        TRY(state_get_job(c->view, &c->spec.id, &row, c->err));
    else
        TRY(state_get_version_row(c->view, c->spec.serial, number, &row, c->err));

    if (row.revision.size > 0)
        (void)snprintf(ret->revision, sizeof ret->revision, "%s", (const char *)row.revision.data);
    if (row.updated_by.size > 0)
        (void)snprintf(ret->author, sizeof ret->author, "%s", (const char *)row.updated_by.data);
    const enum status status = json_parse(row.document.data, row.document.size, &ret->document, c->err);
    return status == STATUS_OK || status == STATUS_NO_MEMORY ? status : STATUS_NOT_FOUND;
}

/* One object in the versions of the two runs, and on both sides of an edit between them. */
struct sides {
    const cJSON *success, *before, *after, *failure;
};

/* A field that a later edit has restored is no difference. */
static void add_field(struct buffer *out, size_t begin, const struct sides *sides, const char *name)
{
    if (strcmp(name, "config") == 0 || out->size > LIST_BYTES_MAX)
        return;
    if (json_members_equal(sides->before, sides->after, name))
        return;
    if (!json_members_equal(sides->success, sides->failure, name))
        buffer_appendf(out, "%s%.64s", out->size > begin ? ", " : "", name);
}

static void add_fields(struct buffer *out, size_t begin, const struct sides *sides)
{
    const cJSON *field;
    cJSON_ArrayForEach(field, sides->after)
        add_field(out, begin, sides, field->string);
    cJSON_ArrayForEach(field, sides->before)
        if (json_get(sides->after, field->string) == NULL)
            add_field(out, begin, sides, field->string);
}

/* Only for the present version does the state have the name of the source. */
static enum status add_revision(struct comparison *c, uint32_t version, const char *revision)
{
    bool has_drifted = false;
    struct source_row source;
    TRY(row_exists(c->view, KEY(&drift_table, MANAGED_JOB, c->spec.name), &has_drifted, c->err));
    TRY(row_get_or_zeros(c->view, KEY(&sources_table, MANAGED_JOB, c->spec.name), &source, c->err));
    const bool knows_source = version == c->spec.version && !has_drifted && source.revision[0] != '\0';
    if (!level_has_rule(c->level, RULE_CLEAR_ALERTS))
        revision = knows_source ? source.revision : "";
    if (revision[0] == '\0')
        return STATUS_OK;

    buffer_appendf(c->out, ", revision %s", revision);
    if (knows_source)
        buffer_appendf(c->out, " of %s", source.source);
    return STATUS_OK;
}

/* `sides` has the documents of the runs. */
static enum status add_edits(struct comparison *c, struct sides sides, uint32_t from, uint32_t to)
{
    auto_version struct version before = {.document = NULL};
    auto_version struct version after = {.document = NULL};
    TRY(read_version(c, from, &before));
    TRY(read_version(c, to, &after));
    sides.before = before.document;
    sides.after = after.document;

    const size_t begin = c->out->size;
    add_fields(c->out, begin,
               &(struct sides){json_get(sides.success, "config"), json_get(sides.before, "config"),
                               json_get(sides.after, "config"), json_get(sides.failure, "config")});
    add_fields(c->out, begin, &sides);
    if (c->out->size == begin)
        return STATUS_OK;
    if (to > from + 1) {
        buffer_appendf(c->out, ": changed in versions %u to %u\n", from + 1, to);
        return STATUS_OK;
    }

    buffer_appendf(c->out, ": changed in version %u%s%s", to, after.author[0] != '\0' ? " by " : "", after.author);
    TRY(add_revision(c, to, after.revision));
    buffer_append_char(c->out, '\n');
    return STATUS_OK;
}

static enum status compare_versions(struct comparison *c)
{
    if (c->failure.version <= c->success.version)
        return STATUS_OK;

    auto_version struct version success = {.document = NULL};
    auto_version struct version failure = {.document = NULL};
    TRY(read_version(c, c->success.version, &success));
    TRY(read_version(c, c->failure.version, &failure));
    const struct sides sides = {.success = success.document, .failure = failure.document};

    for (uint32_t to = c->failure.version; to > c->success.version; to--) {
        if (c->failure.version - to == VERSIONS_READ_MAX)
            return add_edits(c, sides, c->success.version, to);
        TRY(add_edits(c, sides, to - 1, to));
    }
    return STATUS_OK;
}

/* --- the surroundings --- */

static bool is_between_runs(const struct comparison *c, int64_t ms)
{
    return ms > c->success.started_ms && ms <= c->failure.started_ms;
}

static enum status compare_variables(struct comparison *c)
{
    const struct bytes names = c->spec.rules.variables;
    const size_t begin = c->out->size;
    for (const char *name = texts_next(names, NULL); name != NULL; name = texts_next(names, name)) {
        struct resource_row variable;
        TRY(state_get_resource(c->view, RESOURCE_VARIABLE, name, &variable, c->err));
        if (is_between_runs(c, variable.updated_ms) && c->out->size - begin < LIST_BYTES_MAX)
            buffer_appendf(c->out, "the variable %s was changed\n", name);
    }
    return STATUS_OK;
}

static void compare_places(const struct comparison *c)
{
    const bool are_known = c->success.place[0] != '\0' && c->failure.place[0] != '\0';
    const bool has_moved = are_known && strcmp(c->success.place, c->failure.place) != 0;
    if (has_moved && c->spec.placement != PLACEMENT_ALL)
        buffer_appendf(c->out, "it ran on %s, and had succeeded on %s\n", c->failure.place, c->success.place);
}

static enum status compare_script(struct comparison *c)
{
    struct script_change change;
    TRY(row_get(c->view, KEY(&script_changes_table, c->spec.serial), &change, c->err));
    if (!is_between_runs(c, change.modified_ms))
        return STATUS_OK;

    char time[TIME_TEXT_SIZE];
    time_format(change.modified_ms, time);
    buffer_appendf(c->out, "%s was modified at %.10s %.8s UTC\n", change.path, time, time + strlen("YYYY-MM-DDT"));
    return STATUS_OK;
}

static enum status compare(struct comparison *c, const struct id *failed, const struct id *first)
{
    struct job_marks marks;
    TRY(read_run(c, failed, &c->failure));
    TRY(state_get_marks(c->view, c->failure.serial, &marks, c->err));
    if (!run_status_is_failure(c->failure.status) || marks.success_ms == 0)
        return STATUS_OK;

    TRY(state_get_spec(c->view, c->failure.serial, &c->spec, c->err));
    enum status status = find_success(c, *failed);
    if (status == STATUS_NOT_FOUND && id_compare(first, failed) != 0)
        status = find_success(c, *first);
    TRY(status);

    TRY(or_absent(compare_versions(c)));
    TRY(or_absent(compare_variables(c)));
    compare_places(c);
    return compare_script(c);
}

enum status failure_write_changes(struct state_view *view, const struct id *failed, const struct id *first,
                                  uint32_t level, struct json_writer *w, struct error *err)
{
    auto_buffer struct buffer lines = {.limit = TEXT_BYTES_MAX};
    struct comparison c = {.view = view, .level = level, .out = &lines, .err = err};
    TRY(or_absent(compare(&c, failed, first)));
    if (lines.failed)
        return error_no_memory(err);

    if (lines.size > 0) {
        json_key(w, "changes");
        json_string_bytes(w, lines.data, lines.size - 1);
    }
    return STATUS_OK;
}
