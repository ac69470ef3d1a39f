/* Finds the early warnings of checks and calendars, and the warnings of the newest successes. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/views/delivery.h"
#include "node/views/findings/kinds.h"
#include "state/preflight/calendar_alerts.h"
#include "state/warnings/warnings.h"

enum { SENTENCE_BYTES_MAX = 4096 };

static void write_job(const struct id *job, const char *name, struct json_writer *w)
{
    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, job, id);
    json_member_string(w, "job_id", id);
    json_member_string(w, "job_name", name);
}

/* --- early warnings --- */

/* The adjacent warnings of a job with the same cause. They differ in their place, and are one finding. */
struct warning_group {
    struct finding_list *list;
    struct listed_calendars calendars;
    enum status status;

    uint64_t serial;
    struct id job;
    char job_name[JOB_NAME_TEXT_SIZE];
    uint32_t count;
    struct early_warning places[EARLY_WARNINGS_OF_JOB_MAX];
};

static enum finding_kind kind_of_warning(const struct early_warning *warning)
{
    if (warning->kind == EARLY_WARNING_CALENDAR)
        return FINDING_CALENDAR_ENDS;
    return warning->kind == EARLY_WARNING_ENDED ? FINDING_ENDED : FINDING_CANNOT_START;
}

/* Writes an item of the view `early_warnings`. `cause` is what the reader may see. */
static enum status write_early_warning(const struct warning_group *group, const struct early_warning *stored,
                                       const char *cause, struct buffer *out)
{
    struct early_warning shown = *stored;
    (void)snprintf(shown.cause, sizeof shown.cause, "%s", cause);
    auto_buffer struct buffer summary = {.limit = SENTENCE_BYTES_MAX};
    early_warning_describe(group->job_name, &shown, &summary);

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    write_job(&group->job, group->job_name, &w);
    if (shown.kind == EARLY_WARNING_CANNOT_START)
        json_member_string(&w, shown.host != 0 ? "host" : "node_id", shown.place);
    else
        json_member_string(&w, "calendar", shown.place);
    json_member_time(&w, "since", shown.since_ms);
    json_member_time(&w, "scheduled_time", shown.due_ms);
    json_member_string(&w, "cause", shown.cause);
    json_member_string(&w, "summary", summary.failed ? shown.cause : summary.data);

    const struct finding_list *list = group->list;
    if (shown.kind == EARLY_WARNING_ENDED)
        json_member_bool(&w, "ended", true);
    else
        TRY(delivery_write_of_warning(list->reader, list->view, group->serial, stored, &w, list->err));
    json_object_end(&w);
    return STATUS_OK;
}

static enum status add_details(const struct warning_group *group, struct listed_finding *listed)
{
    const char *cause = listed->quote.size > 0 ? listed->quote.data : "";
    TRY(write_early_warning(group, &group->places[0], cause, &listed->details));
    for (uint32_t i = 1; i < group->count; i++) {
        buffer_appendf(&listed->remark, "%s%s", i == 1 ? "also on " : ", ", group->places[i].place);
        buffer_append_char(&listed->further_details, ',');
        TRY(write_early_warning(group, &group->places[i], cause, &listed->further_details));
    }

    auto_json cJSON *details = cJSON_ParseWithLength(listed->details.data, listed->details.size);
    const char *alert = json_get_string(json_get(details, "alert"), "summary");
    if (alert != NULL)
        buffer_appendf(&listed->remark, "%salert: %s", listed->remark.size > 0 ? "; " : "", alert);

    if (group->places[0].kind != EARLY_WARNING_CANNOT_START)
        buffer_appendf(&listed->link, "#/settings/calendars/%s", group->places[0].place);
    if (group->places[0].kind == EARLY_WARNING_CALENDAR)
        buffer_appendf(&listed->advice, "if no date is missing: chronosctl calendar dismiss %s",
                       group->places[0].place);
    return STATUS_OK;
}

static enum status add_group(struct warning_group *group)
{
    const struct early_warning *first = &group->places[0];
    if (group->count == 0 || !finding_list_has_job(group->list, group->serial))
        return STATUS_OK;
    if (!listed_calendars_add(&group->calendars, first))
        return STATUS_OK;

    /* The sentence of the message, without the ": " and the cause at its end. */
    auto_buffer struct buffer sentence = {.limit = SENTENCE_BYTES_MAX};
    early_warning_describe(group->job_name, first, &sentence);
    if (sentence.failed)
        return error_no_memory(group->list->err);
    sentence.data[sentence.size - strlen(first->cause) - strlen(": ")] = '\0';

    char calendar[sizeof "calendar " + sizeof first->place], places[sizeof " (on 4294967295 machines)"];
    (void)snprintf(calendar, sizeof calendar, "calendar %s", first->place);
    (void)snprintf(places, sizeof places, " (on %" PRIu32 " machines)", group->count);
    const struct finding finding = {.kind = kind_of_warning(first),
                                    .job = group->serial,
                                    .subject = first->kind == EARLY_WARNING_CALENDAR ? calendar : NULL,
                                    .sentence = sentence.data,
                                    .quote = first->cause,
                                    .suffix = group->count > 1 ? places : NULL};

    struct listed_finding *listed = finding_add(group->list, &finding);
    const bool needs_details = listed != NULL && group->list->period_from_ms == 0;
    return needs_details ? add_details(group, listed) : STATUS_OK;
}

static bool visit_early_warning(void *arg, const struct job_spec *job, const struct early_warning *warning)
{
    struct warning_group *group = arg;
    const bool is_equal = group->serial == job->serial && strcmp(group->places[0].cause, warning->cause) == 0;
    if (is_equal && group->count < EARLY_WARNINGS_OF_JOB_MAX) {
        group->places[group->count++] = *warning;
        return true;
    }

    group->status = add_group(group);
    const bool wants_more = finding_list_wants_more(group->list, kind_of_warning(&group->places[0]));
    group->serial = job->serial;
    group->job = job->id;
    (void)stpcpy(group->job_name, job->name);
    group->places[0] = *warning;
    group->count = 1;
    return group->status == STATUS_OK && wants_more;
}

enum status find_early_warnings(struct finding_list *list)
{
    struct warning_group group = {.list = list};
    TRY(state_walk_early_warnings(list->view, visit_early_warning, &group, list->err));
    TRY(group.status);
    return add_group(&group);
}

/* --- warnings of successes --- */

/* Writes an item of the view `run_warnings`. */
static void write_run_warning(const struct id *job, const struct run_warning *warning, uint32_t others,
                              struct listed_finding *listed)
{
    char run[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &warning->execution, run);

    struct json_writer w = json_writer_on(&listed->details);
    json_object_begin(&w);
    write_job(job, listed->job_name, &w);
    json_member_string(&w, "execution_id", run);
    json_member_string(&w, warning->is_on_host ? "host" : "node_id", warning->place);
    if (listed->values.size > 0)
        json_member_string(&w, "about", listed->values.data);

    json_member_time(&w, "since", warning->since_ms);
    json_member_time(&w, "completed_at", warning->completed_ms);
    json_member_string(&w, "warning", listed->quote.size > 0 ? listed->quote.data : "");
    json_member_string(&w, "warning_kind", warning_kind_name(warning_id_kind(warning->id)));
    json_member_string(&w, "warning_id", warning->id);
    if (others > 0)
        json_member_int(&w, "others", others);
    json_object_end(&w);
}

static void advise_on_run_warning(const struct run_warning *warning, struct listed_finding *listed)
{
    char run[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &warning->execution, run);
    buffer_appendf(&listed->advice,
                   "see chronosctl run get %s; if it is harmless: chronosctl job update %s --add-accepted-warning %s",
                   run, listed->job_name, warning->id);
    if (strcmp(warning_kind_name(warning_id_kind(warning->id)), "error_word") == 0)
        buffer_appendf(&listed->advice,
                       "; if its text varies: chronosctl job update %s --add-accepted-warning error_word",
                       listed->job_name);
}

/* `others`: the warnings of the job that the list leaves out. */
static enum status add_run_warning(struct finding_list *list, uint64_t job, const struct run_warning *warning,
                                   uint32_t others)
{
    struct job_spec spec;
    TRY(state_get_spec(list->view, job, &spec, list->err));

    /* The run may still be open on other hosts, or retention may have deleted it. */
    struct execution_row run;
    const enum status status = state_get_execution(list->view, &warning->execution, &run, list->err);
    TRY(or_absent(status));

    char on_host[sizeof warning->place + 64];
    (void)snprintf(on_host, sizeof on_host, "%s on %s", finding_kinds[FINDING_RUN_WARNING].words, warning->place);
    const struct finding finding = {.kind = FINDING_RUN_WARNING,
                                    .job = job,
                                    .run = warning->execution,
                                    .params = status == STATUS_OK ? run.params : (struct bytes){NULL, 0},
                                    .at_ms = warning->completed_ms,
                                    .words = warning->is_on_host ? on_host : NULL,
                                    .quote = warning->text};
    struct listed_finding *listed = finding_add(list, &finding);
    if (listed == NULL)
        return STATUS_OK;

    if (others > 0)
        buffer_appendf(&listed->remark, "the job has %" PRIu32 " more", others);
    advise_on_run_warning(warning, listed);
    write_run_warning(&spec.id, warning, others, listed);
    return STATUS_OK;
}

/* Adds one warning, which stands for all those of the job. NOT_FOUND: the job shows no warning. */
static enum status add_first_run_warning(struct finding_list *list, uint64_t job)
{
    struct run_warning warning;
    uint32_t count = 0;
    TRY(run_warning_find(list->view, job, &warning, &count, list->err));
    return add_run_warning(list, job, &warning, count - 1);
}

/* NOT_FOUND as above. */
static enum status add_each_run_warning(struct finding_list *list, uint64_t job)
{
    struct run_warning warning;
    TRY(run_warning_find(list->view, job, &warning, NULL, list->err));

    struct rows rows = rows_of(list->view, KEY(&run_warnings_table, job), list->err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &warning))
        status = add_run_warning(list, job, &warning, 0);
    return rows_end(&rows, status);
}

/* Moves *job to the next job with a warning. NOT_FOUND: no further job has a warning. */
static enum status find_next_warned_job(const struct finding_list *list, uint64_t *job)
{
    struct rows rows = rows_from(list->view, KEY(&run_warnings_table), KEY(&run_warnings_table, *job + 1), list->err);
    TRY(rows_first_key(&rows));
    *job = key_number(&rows.key, 0);
    return STATUS_OK;
}

enum status find_run_warnings(struct finding_list *list)
{
    if (list->only_job != 0)
        return or_absent(add_each_run_warning(list, list->only_job));

    uint64_t job = 0;
    for (int read = 0; read < SCAN_ROWS_MAX && finding_list_wants_more(list, FINDING_RUN_WARNING); read++) {
        const enum status status = find_next_warned_job(list, &job);
        if (status != STATUS_OK)
            return or_absent(status);
        if (finding_list_has_job(list, job))
            TRY(or_absent(add_first_run_warning(list, job)));
    }
    return STATUS_OK;
}
