/* Walks open and ended runs, newest first, and lists the outputs and errors that the query wants. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/text/json_slice.h"
#include "model/scope.h"
#include "node/search/search_internal.h"
#include "node/views/host_runs.h"
#include "node/views/private_params.h"
#include "node/views/run_json.h"
#include "node/views/run_member.h"
#include "state/hosts/match.h"
#include "state/tables.h"
#include "state/runs/warning.h"

enum { PASSED_OVER_MAX = 1024 /* rows in one call */, RUN_TARGETS_MAX = 2 * (ATTEMPTS_KEPT + 1) };
_Static_assert(2 * RUN_TARGETS_MAX <= TARGETS_MAX, "a batch holds the attempts of a run");

static void copy_text(char *to, size_t size, struct bytes text)
{
    (void)snprintf(to, size, "%.*s", (int)text.size, (const char *)text.data); /* names fit */
}

static bool has_text(struct bytes json, const char *text)
{
    return memmem(json.data, json.size, text, strlen(text)) != NULL;
}

/* --- records --- */

static bool has_all_output(struct bytes json)
{
    return json_member_text(json, "output_truncated").size != strlen("true");
}

static enum status read_ended(struct bytes json, struct buffer *out, bool *ret_is_whole, struct error *err)
{
    *ret_is_whole = has_all_output(json);
    if (out == NULL)
        return STATUS_OK;
    const struct bytes member = json_member_text(json, "output");
    cJSON *text = cJSON_ParseWithLength(member.data, member.size);
    if (text == NULL)
        return error_set(err, STATUS_CORRUPT, "the record of a run has no output");
    if (cJSON_IsString(text))
        buffer_append_string(out, text->valuestring);
    cJSON_Delete(text);
    return STATUS_OK;
}

static enum status read_group(struct state_view *view, const struct target *target, struct buffer *out,
                              bool *ret_is_whole, struct error *err)
{
    struct host_run run;
    struct output_group group;
    enum status status = state_get_host_run(view, &target->execution, target->host, &run, err);
    if (status != STATUS_OK)
        return status;
    if (run.group == 0 || host_run_is_sent(&run) || (!run.is_packed && run.attempt != target->attempt))
        return STATUS_NOT_FOUND;
    status = state_get_output_group(view, &target->execution, run.group, &group, err);
    *ret_is_whole = status == STATUS_OK && !group.is_truncated;
    if (status == STATUS_OK && out != NULL)
        output_group_text(&group, out);
    return status;
}

enum status target_read_record(struct search *search, struct state_view *view, const struct target *target,
                               struct buffer *out, bool *ret_is_whole, struct error *err)
{
    const struct run_extras *extras = &search->open.extras;
    struct execution_row row;
    *ret_is_whole = false;
    if (!target->is_newest)
        return STATUS_NOT_FOUND;
    if (target->host != 0)
        return read_group(view, target, out, ret_is_whole, err);
    enum status status = state_get_execution(view, &target->execution, &row, err);
    if (status == STATUS_OK)
        return read_ended(row.json, out, ret_is_whole, err);
    if (status == STATUS_NOT_FOUND)
        status = state_get_open(view, &target->execution, &search->open, err);
    if (status != STATUS_OK || extras->reported_bytes == 0)
        return status != STATUS_OK ? status : STATUS_NOT_FOUND;
    *ret_is_whole = extras->reported_bytes <= (int64_t)extras->reported.size;
    if (out != NULL)
        buffer_append(out, extras->reported.data, extras->reported.size);
    return STATUS_OK;
}

/* --- the attempts of one run --- */

static bool wants_status(const struct search_query *query, unsigned status)
{
    return query->statuses == 0 || (query->statuses >> status & 1) != 0;
}

static bool wants_host(const struct search_query *query, const struct target *target)
{
    return query->hosts_size == 0 ||
           (target->host != 0 &&
            host_patterns_match((struct bytes){query->hosts, query->hosts_size}, target->host_name));
}

static void add(struct search *search, const struct target *target)
{
    const struct search_query *query = &search->query;
    if (wants_status(query, target->status) && (query->node[0] == '\0' || strcmp(query->node, target->node) == 0) &&
        wants_host(query, target) && search->count < TARGETS_MAX)
        search->targets[search->count++] = *target;
}

static bool stop_at_match(void *arg, const struct search_match *match)
{
    (void)arg;
    (void)match;
    return false;
}

/* Adds the error of the target's attempt if it has the text. */
static void add_error(struct search *search, struct target target, struct bytes error)
{
    char window[ERROR_TEXT_SIZE];
    if (error.size == 0 || search->count == TARGETS_MAX)
        return;
    copy_text(window, sizeof window, error);
    memcpy(search->errors[search->count], window, strlen(window) + 1);
    target.source = IN_ERROR;
    if (search_window(&search->query.text, window, strlen(window), true, &(struct search_position){.offset = 0},
                      stop_at_match, NULL) == WINDOW_FULL)
        add(search, &target);
}

/* `json` begins with a JSON text, or is null. */
static void add_json_error(struct search *search, const struct target *target, struct bytes json)
{
    cJSON *text = json.size > 0 && *(const char *)json.data == '"' ? cJSON_ParseWithLength(json.data, json.size) : NULL;
    if (text != NULL)
        add_error(search, *target, (struct bytes){text->valuestring, strlen(text->valuestring)});
    cJSON_Delete(text);
}

static bool has_space(const struct search *search)
{
    return search->count + RUN_TARGETS_MAX <= TARGETS_MAX;
}

static void add_open(struct search *search, struct target *target)
{
    const struct open_run *run = &search->open;
    const bool is_under_way = run->attempt > 0 && (run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING);
    target->attempt = run->attempt;
    target->is_newest = true;
    target->source = run->extras.reported_bytes > 0 ? IN_RECORD : 0;
    memcpy(target->node, run->node, sizeof target->node);
    if (target->source == IN_RECORD || (is_under_way && run->node[0] != '\0'))
        add(search, target);
    for (uint32_t i = run->history_count; i-- > 0;) {
        const struct attempt_record *attempt = &run->history[i];
        target->attempt = attempt->attempt;
        target->source = 0;
        target->is_newest = false;
        target->is_lost = attempt->outcome == RUN_LOST || attempt->is_output_lost;
        target->absence = attempt->output_bytes > 0 ? ABSENCE_DELETED : ABSENCE_UNKNOWN;
        memcpy(target->node, attempt->node, sizeof target->node);
        add_error(search, *target, (struct bytes){attempt->error, strlen(attempt->error)});
        if (attempt->node[0] != '\0')
            add(search, target);
    }
}

/* Quotes in the texts of a record are escaped, so a key with its quotes is no part of a text. */
static void add_ended(struct search *search, struct target *target, struct bytes json)
{
    static const char key[] = "{\"attempt\":", error_key[] = ",\"error\":";
    const struct bytes list = json_member_text(json, "attempts");
    const bool is_whole = has_all_output(json);
    const bool has_output = json_member_number(json, "output_bytes") > 0;
    const char *begins[ATTEMPTS_KEPT + 1], *end = list.size > 0 ? (const char *)list.data + list.size : NULL;
    uint32_t count = 0;
    for (const char *at = list.data; end != NULL && count < ATTEMPTS_KEPT; at++) {
        if ((at = memmem(at, (size_t)(end - at), key, strlen(key))) == NULL)
            break;
        begins[count++] = at;
    }
    begins[count] = end;
    target->is_newest = true;
    target->source = IN_RECORD;
    if (count == 0)
        add_json_error(search, target, json_member_text(json, "error"));
    if (count == 0 && has_output)
        add(search, target);
    for (uint32_t i = count; i-- > 0; target->is_newest = false) {
        const struct bytes attempt = {begins[i], (size_t)(begins[i + 1] - begins[i])};
        const bool is_known = target->is_newest || has_text(attempt, ",\"output_bytes\":");
        const bool has_printed = target->is_newest ? has_output : !has_text(attempt, ",\"output_bytes\":0");
        copy_text(target->node, sizeof target->node, run_member(attempt, "node_id"));
        target->attempt = (uint32_t)strtoul(begins[i] + strlen(key), NULL, 10);
        target->source = target->is_newest && (is_whole || target->node[0] == '\0') ? IN_RECORD : 0;
        target->is_lost = has_text(attempt, ",\"outcome\":\"lost\"") || has_text(attempt, ",\"output_lost\":true");
        target->absence = is_known ? ABSENCE_DELETED : ABSENCE_UNKNOWN;
        const char *error = memmem(attempt.data, attempt.size, error_key, strlen(error_key));
        if (error != NULL)
            add_json_error(search, target,
                           (struct bytes){error + strlen(error_key), (size_t)(end - error) - strlen(error_key)});
        if (has_printed || target->is_lost)
            add(search, target);
    }
}

static bool take_host_run(void *arg, const struct host_run *run)
{
    *(struct host_run *)arg = *run;
    return false;
}

/* The state does not know the node of a packed host run. With a node in the query, only what that one has counts. */
static void place_packed(const struct search_query *query, struct target *target)
{
    if (query->node[0] == '\0') {
        target->source = ANY_NODE;
        return;
    }
    memcpy(target->node, query->node, sizeof target->node);
    target->is_newest = false;
    target->absence = ABSENCE_EMPTY;
}

/* Of the newest attempt. A packed host run has its error in its group. */
static enum status add_host_error(struct search *search, struct state_view *view, const struct target *target,
                                  const struct host_run *run, struct error *err)
{
    const char *error = error_unless_warning(run->facts.cause, run->error);
    struct output_group group = {.error = {error, strlen(error)}};
    const bool is_in_group = run->is_packed && run->group != 0 && run->outcome != RUN_SUCCESS;
    const enum status status =
        is_in_group ? state_get_output_group(view, &target->execution, run->group, &group, err) : STATUS_OK;
    if (status == STATUS_OK)
        add_error(search, *target, group.error);
    return or_absent(status);
}

/* The state knows the node of a host's newest attempt, which is also asked for the earlier ones. */
static enum status add_host_run(struct search *search, struct state_view *view, struct target *target,
                                struct host_run *run, struct error *err)
{
    const bool has_run = run->outcome != RUN_SKIPPED && (run->group != 0 || run->outcome != RUN_CANCELLED);
    bool is_whole;
    host_run_name(view, run->host, run->name);
    memcpy(target->host_name, run->name, sizeof target->host_name);
    memcpy(target->node, run->node, sizeof target->node);
    target->host = run->host;
    target->status = host_run_status(run);
    target->attempt = run->is_packed ? has_run : run->attempt;
    target->is_newest = true;
    target->is_lost = target->status == RUN_LOST || target->status == HOST_STATUS_UNKNOWN;
    enum status status = add_host_error(search, view, target, run, err);
    if (status != STATUS_OK)
        return status;
    status = target_read_record(search, view, target, NULL, &is_whole, err);
    target->source = is_whole ? IN_RECORD : 0;
    target->absence = status == STATUS_OK || run->is_packed ? ABSENCE_DELETED : ABSENCE_EMPTY;
    if (run->is_packed && !is_whole)
        place_packed(&search->query, target);
    for (uint32_t i = 0; i < ATTEMPTS_KEPT && target->attempt > 0; i++, target->attempt--) {
        add(search, target);
        target->source = 0;
        target->is_newest = target->is_lost = false;
        target->absence = ABSENCE_UNKNOWN;
    }
    return or_absent(status);
}

/* Leaves after_host 0 if no host follows. */
static enum status add_hosts(struct search *search, struct state_view *view, struct target *target, struct error *err)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; status == STATUS_OK && i < PASSED_OVER_MAX && has_space(search); i++) {
        struct host_run run = {.host = 0};
        status = state_walk_host_runs(view, &target->execution, search->after_host, take_host_run, &run, err);
        search->after_host = run.host;
        if (status != STATUS_OK || run.host == 0)
            break;
        status = add_host_run(search, view, target, &run, err);
    }
    return or_absent(status);
}

/* --- the runs --- */

static bool wants_row(const struct search_query *query, uint64_t serial, int64_t scheduled_ms)
{
    return (query->serial == 0 || serial == query->serial) &&
           (query->since_ms == 0 || scheduled_ms >= query->since_ms) &&
           (query->until_ms == 0 || scheduled_ms < query->until_ms);
}

static bool wants_job(struct search *search, struct state_view *view, uint64_t serial)
{
    const struct search_query *query = &search->query;
    const struct bytes tags = {query->tags, query->tags_size};
    struct known_job *known = &search->known[serial % KNOWN_JOBS];
    if (known->serial != serial)
        *known = (struct known_job){
            serial, (tags.size == 0 || state_selects_job(view, serial, (struct bytes){NULL, 0}, tags)) &&
                        scope_has_job(view, serial, &query->scope)};
    return known->is_wanted;
}

enum status search_read_run(struct search *search, struct state_view *view, const struct id *execution,
                            struct error *err)
{
    if (id_compare(execution, &search->run_id) == 0)
        return STATUS_OK; /* an output can have thousands of matches */

    search->run_id = (struct id){{0}};
    buffer_clear(&search->run);
    TRY(execution_write(view, execution, &search->run, err));
    private_params_hide_in_run(view, &search->query.scope, &search->run, 0);
    if (search->run.failed != STATUS_OK)
        return error_no_memory(err);

    search->run_id = *execution;
    return STATUS_OK;
}

/* Whether the run search->at has the parameters of the query. Those that the caller may not see do not count. */
static enum status match_params(struct search *search, struct state_view *view, bool *ret, struct error *err)
{
    const struct search_query *query = &search->query;
    *ret = query->params.count == 0;
    if (*ret)
        return STATUS_OK;

    TRY(search_read_run(search, view, &search->at, err));
    return param_query_match(&query->params, buffer_bytes(&search->run), ret, err);
}

/* *ret_row is only set for a run that has ended. It is borrowed until the next read. */
static enum status read_run(struct search *search, struct state_view *view, bool is_open, struct target *target,
                            struct execution_row *ret_row, struct error *err)
{
    const struct open_run *open = &search->open;
    const enum status status = is_open ? state_get_open(view, &search->at, &search->open, err)
                                       : state_get_execution(view, &search->at, ret_row, err);
    if (status != STATUS_OK)
        return status;
    if (is_open) {
        *ret_row = (struct execution_row){.serial = open->serial,
                                          .scheduled_ms = open->scheduled_ms,
                                          .status = open->phase == PHASE_RUNNING ? RUN_RUNNING : RUN_PENDING};
        id_format(JOB_ID_PREFIX, &open->job, target->job_id);
        memcpy(target->job_name, open->job_name, sizeof target->job_name);
    } else {
        copy_text(target->job_id, sizeof target->job_id, run_member(ret_row->json, "job_id"));
        copy_text(target->job_name, sizeof target->job_name, run_member(ret_row->json, "job_name"));
    }
    target->scheduled_ms = ret_row->scheduled_ms;
    target->status = ret_row->status;
    return STATUS_OK;
}

/* Adds the run search->at. Its targets are taken back if the query or the scope does not have it. */
static enum status add_run(struct search *search, struct state_view *view, bool is_open, struct error *err)
{
    struct target target = {.execution = search->at};
    struct execution_row row;
    struct rollout_row rollout;
    const uint32_t before = search->count;
    enum status status = state_get_rollout(view, &search->at, &rollout, err);
    const bool is_on_hosts = status == STATUS_OK;
    if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        status = read_run(search, view, is_open, &target, &row, err);
    if (status != STATUS_OK)
        return status;
    if (!is_on_hosts && is_open)
        add_open(search, &target);
    else if (!is_on_hosts)
        add_ended(search, &target, row.json);
    bool is_wanted = wants_row(&search->query, row.serial, row.scheduled_ms) && wants_job(search, view, row.serial);
    if (is_wanted)
        status = match_params(search, view, &is_wanted, err);
    if (status != STATUS_OK || !is_wanted) {
        search->count = before;
        search->after_host = 0;
        return status;
    }
    const struct search_query *query = &search->query;
    const bool was_counted = search->after_host != 0 && search->is_counted;
    if (is_on_hosts)
        status = add_hosts(search, view, &target, err);
    search->is_counted = was_counted || search->count > before ||
                         (query->node[0] == '\0' && query->hosts_size == 0 && wants_status(query, row.status));
    search->runs += search->is_counted && !was_counted;
    return status;
}

/* *ret zero: the table has no further run. Passes over ended runs that their header excludes, but only down to the open
 * run `next_open`, after which the walk would pass over them again. A damaged run is left for add_run. */
static enum status find_next(const struct search *search, struct state_view *view, const struct row_table *table,
                             const struct id *next_open, struct id *ret, struct error *err)
{
    struct rows rows = rows_backward(view, KEY(table), KEY(table, &search->at), err);
    struct execution_row row;
    struct error ignored;
    uint32_t passed_over = 0;
    *ret = (struct id){{0}};
    while (rows_next_key(&rows)) {
        const struct id id = key_id(&rows.key, 0);
        if (search->after_host == 0 && id_compare(&id, &search->at) == 0)
            continue;
        const bool may_pass = next_open != NULL && id_compare(&id, next_open) > 0 && passed_over++ < PASSED_OVER_MAX;
        if (may_pass && execution_row_decode(rows.bytes, &row, &ignored) == STATUS_OK &&
            !wants_row(&search->query, row.serial, row.scheduled_ms))
            continue;
        *ret = id;
        break;
    }
    return rows_end(&rows, STATUS_OK);
}

enum status targets_add(struct search *search, struct state_view *view, struct error *err)
{
    struct id open, ended = {{0}};
    if (!has_space(search))
        return STATUS_NOT_FOUND;
    enum status status = find_next(search, view, &open_table, NULL, &open, err);
    if (status == STATUS_OK)
        status = find_next(search, view, &executions_table, &open, &ended, err);
    const bool is_open = id_compare(&open, &ended) > 0;
    const struct id *next = is_open ? &open : &ended;
    search->is_walked = status != STATUS_OK || id_is_zero(next);
    if (search->is_walked)
        return status;
    if (id_compare(next, &search->at) != 0)
        search->after_host = 0; /* retention has deleted that run */
    search->at = *next;
    status = add_run(search, view, is_open, err);
    if (status != STATUS_OK)
        search->after_host = 0;
    return status;
}
