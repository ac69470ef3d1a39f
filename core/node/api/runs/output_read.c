/* Finds and reads the output of a run. The node that ran it keeps it; another node fetches it from there in pieces. If
 * no node has it, the run's record has a short output completely, and the beginning and end of a long one. */
#include "node/api/runs/output.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/agent_server/server.h"
#include "node/api/request/context.h"
#include "node/views/host_runs.h"
#include "node/views/run_json.h"
#include "node/runner/host_output_id.h"
#include "state/tables.h"

enum { RECORD_MAX = 1 << 20 };

void reading_init(struct reading *reading)
{
    buffer_init(&reading->record, RECORD_MAX);
    buffer_init(&reading->out, OUTPUT_MAX);
    buffer_init(&reading->marks, OUTPUT_PIECE_MAX);
}

void reading_deinit(struct reading *reading)
{
    buffer_deinit(&reading->record);
    buffer_deinit(&reading->out);
    buffer_deinit(&reading->marks);
}

static void note_node(struct reading *reading, const char *node)
{
    /* Cannot be cut, or is longer than any node name. */
    (void)snprintf(reading->node, sizeof reading->node, "%s", node);
}

static void describe_open(struct reading *reading, const struct open_run *open)
{
    reading->is_open = true;
    reading->newest = open->attempt;
    /* Output that came with pings; no node has it. */
    buffer_append(&reading->record, open->extras.reported.data, open->extras.reported.size);
    if (reading->attempt == 0)
        reading->attempt = open->attempt;
    bool is_between = open->attempt > 0 && open->phase != PHASE_ASSIGNED && open->phase != PHASE_RUNNING;
    reading->has_attempt_ended = reading->attempt < open->attempt || (reading->attempt == open->attempt && is_between);
    reading->can_move = reading->attempt == open->attempt && open->extras.attachment.handle.size > 0;
    if (reading->attempt == open->attempt)
        note_node(reading, open->node);
    for (uint32_t i = 0; i < open->history_count; i++)
        if (open->history[i].attempt == reading->attempt)
            note_node(reading, open->history[i].node);
}

static uint32_t number_of(const cJSON *attempt)
{
    const cJSON *number = json_get(attempt, "attempt");
    return cJSON_IsNumber(number) ? (uint32_t)number->valuedouble : 0;
}

/* The record replaces invalid UTF-8 by U+FFFD. */
static bool has_replacement(const char *text)
{
    return strstr(text, "\xef\xbf\xbd") != NULL;
}

static void describe_finished(struct reading *reading, struct bytes record)
{
    cJSON *json = cJSON_ParseWithLength(record.data, record.size);
    const cJSON *attempts = json_get(json, "attempts"), *attempt;
    const cJSON *output = json_get(json, "output");
    const cJSON *written = json_get(json, "output_bytes");
    uint32_t newest = number_of(cJSON_GetArrayItem(attempts, cJSON_GetArraySize(attempts) - 1));
    reading->newest = newest;
    if (reading->attempt == 0)
        reading->attempt = newest;
    cJSON_ArrayForEach(attempt, attempts) {
        const cJSON *node = json_get(attempt, "node_id");
        if (number_of(attempt) == reading->attempt && cJSON_IsString(node))
            note_node(reading, node->valuestring);
    }
    if (newest > 0 && reading->attempt == newest &&
        cJSON_IsString(output)) { /* the record has the output of the newest attempt */
        buffer_append_string(&reading->record, output->valuestring);
        reading->is_in_record = !has_replacement(output->valuestring) && cJSON_IsNumber(written) &&
                                written->valuedouble == (double)reading->record.size;
        reading->is_unreported = reading->record.size == 0 && json_has_string(json, "status", "lost");
    }
    cJSON_Delete(json);
}

/* --- runs on hosts --- */

struct attempt_search {
    uint32_t attempt;
    struct host_run found; /* host 0: none */
};

/* A run that moves counts its attempts over all its hosts, and each host keeps the number of its newest one. */
static bool find_attempt(void *arg, const struct host_run *run)
{
    struct attempt_search *search = arg;
    if (run->attempt >= search->attempt && (search->found.host == 0 || run->attempt < search->found.attempt))
        search->found = *run;
    return true;
}

static enum status describe_one_host(struct state_view *view, struct reading *reading, struct error *err)
{
    struct attempt_search search = {.attempt = reading->attempt};
    struct rollout_row rollout;
    enum status status = state_get_rollout(view, &reading->execution, &rollout, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (!rollout.is_all)
        status = state_walk_host_runs(view, &reading->execution, 0, find_attempt, &search, err);
    reading->stored = host_output_id(&reading->execution, search.found.host);
    note_node(reading, search.found.node);
    return status;
}

static enum status describe_named_host(struct state_view *view, struct reading *reading, struct error *err)
{
    struct output_group group;
    struct host_run run;
    enum status status = host_run_find(view, &reading->execution, reading->host, &run, err);
    if (status != STATUS_OK)
        return status;
    reading->stored = host_output_id(&reading->execution, run.host);
    note_node(reading, run.node);
    reading->is_open = reading->is_open && run.phase != HOST_ENDED;
    reading->is_unplaced = run.is_packed && run.outcome != RUN_SKIPPED;
    reading->newest = run.is_packed ? 1 : run.attempt;
    if (reading->attempt == 0)
        reading->attempt = reading->newest;
    reading->has_attempt_ended = reading->attempt < run.attempt || (run.attempt > 0 && !host_run_is_sent(&run));
    reading->is_in_record = false;
    reading->is_unreported = false;
    buffer_clear(&reading->record);
    if (run.group == 0 || reading->attempt != reading->newest || host_run_is_sent(&run))
        return STATUS_OK;
    status = state_get_output_group(view, &reading->execution, run.group, &group, err);
    if (status == STATUS_OK) {
        output_group_text(&group, &reading->record);
        reading->is_in_record = !group.is_truncated;
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- any run --- */

static bool is_elsewhere(const struct api *api, const struct reading *reading)
{
    return reading->attempt > 0 && reading->node[0] != '\0' &&
           strcmp(reading->node, cluster_node_id(api->config.cluster)) != 0;
}

/* The node that attaches to an attempt has all its output, and those before it keep a part. */
static bool has_other_owner(const struct api *api, struct state_view *view, const struct reading *reading)
{
    struct node_row node;
    struct error ignored; /* then this node's output counts */
    return is_elsewhere(api, reading) && id_compare(&reading->stored, &reading->execution) == 0 &&
           state_get_node(view, reading->node, &node, &ignored) == STATUS_OK;
}

enum status output_find(struct api *api, struct reading *reading, struct error *err)
{
    static struct open_run open;
    struct state_view view;
    struct execution_row row;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    const uint32_t asked = reading->attempt;
    reading->stored = reading->execution;
    status = state_get_open(&view, &reading->execution, &open, err);
    if (status == STATUS_OK) {
        describe_open(reading, &open);
    } else if (status == STATUS_NOT_FOUND) {
        status = state_get_execution(&view, &reading->execution, &row, err);
        if (status == STATUS_OK)
            describe_finished(reading, row.json);
    }
    if (status == STATUS_NOT_FOUND) {
        status = execution_missing(&reading->execution, err);
    } else if (status == STATUS_OK && reading->host[0] != '\0') {
        reading->attempt = asked;
        status = describe_named_host(&view, reading, err);
    } else if (status == STATUS_OK) {
        status = describe_one_host(&view, reading, err);
    }
    reading->is_copy_stale = status == STATUS_OK && has_other_owner(api, &view, reading);
    state_view_end(&view);
    return status;
}

void output_take_record(struct reading *reading)
{
    struct buffer *record = &reading->record;
    buffer_clear(&reading->out);
    reading->total = record->size;
    reading->is_complete = !reading->is_open || reading->has_attempt_ended;
    if (reading->offset >= record->size)
        return;
    uint64_t left = record->size - reading->offset;
    buffer_append(&reading->out, record->data + reading->offset,
                  (size_t)(left < reading->limit ? left : reading->limit));
}

bool output_next_node(struct api *api, struct reading *reading)
{
    const char *own = cluster_node_id(api->config.cluster);
    struct state_view view;
    struct error ignored; /* the record then counts */
    if (!reading->is_unplaced || state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    struct rows rows = rows_after(&view, KEY(&nodes_table), KEY(&nodes_table, reading->node), &ignored);
    while (rows_next_key(&rows) && strcmp(key_text(&rows.key, 0), own) == 0)
        continue;
    const bool is_found = rows_end(&rows, rows.status) == STATUS_OK;
    state_view_end(&view);
    if (is_found)
        note_node(reading, key_text(&rows.key, 0));
    return is_found;
}

static bool is_reachable(const struct api *api, const char *node)
{
    struct cluster_status cluster;
    cluster_status_get(api->config.cluster, &cluster);
    for (uint32_t i = 0; i < cluster.member_count; i++)
        if (strcmp(cluster.members[i].name, node) == 0)
            return cluster.members[i].is_reachable;
    return false;
}

enum status output_read_here(struct api *api, struct reading *reading, struct error *err)
{
    enum status status = STATUS_NOT_FOUND;
    if (reading->attempt > 0 && !reading->is_copy_stale)
        status = runner_output(api->config.runner, &reading->stored, reading->attempt, reading->offset,
                               (size_t)reading->limit, &reading->out, &reading->total, &reading->is_complete, err);
    reading->is_complete &= !reading->can_move;
    if (status != STATUS_NOT_FOUND)
        return status;

    const bool may_have_more = !reading->is_in_record || (reading->is_unreported && is_reachable(api, reading->node));
    if (may_have_more && (reading->is_unplaced ? output_next_node(api, reading) : is_elsewhere(api, reading)))
        return STATUS_NOT_FOUND;
    output_take_record(reading);
    return STATUS_OK;
}

enum status output_read_marks(struct api *api, struct reading *reading)
{
    struct error ignored; /* the lines then have no times */
    enum status status = STATUS_NOT_FOUND;
    if (reading->attempt > 0 && !reading->is_copy_stale)
        status = runner_output_marks(api->config.runner, &reading->stored, reading->attempt, &reading->marks, &ignored);
    return status == STATUS_NOT_FOUND && is_elsewhere(api, reading) ? STATUS_NOT_FOUND : STATUS_OK;
}

struct output_range output_marks_range(const struct reading *reading)
{
    return (struct output_range){.execution = reading->stored,
                                 .attempt = reading->attempt,
                                 .offset = OUTPUT_MARKS_AT,
                                 .size_max = OUTPUT_PIECE_MAX};
}

struct output_range output_next_range(const struct reading *reading)
{
    uint64_t left = reading->limit - reading->out.size;
    return (struct output_range){.execution = reading->stored,
                                 .attempt = reading->attempt,
                                 .offset = reading->offset + reading->out.size,
                                 .size_max = (uint32_t)(left < OUTPUT_PIECE_MAX ? left : OUTPUT_PIECE_MAX)};
}
