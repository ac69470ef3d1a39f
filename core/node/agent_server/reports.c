/* Output and results of agents. A result is proposed after its output is stored, and acknowledged after it is applied
 * on this node. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/encoding.h"
#include "node/agent_server/server_internal.h"
#include "node/runner/host_output_id.h"
#include "state/warnings/kinds.h"

enum {
    FETCH_PATIENCE_MS = 30 * 1000, /* without a further piece of output; then the result goes on with what there is */
    STORE_PATIENCE_MS = 30 * 1000, /* for a node that can store the output; less than HOST_GRACE_MS */
    STORE_AGAIN_MS = 3000,
    OUTPUTS_LIVE_MAX = 64, /* of running attempts of one agent */
    BATCH_TEXTS_MAX = 256 * 1024,
};

/* --- output --- */

void reports_drop_output(struct agent_server *server, struct assigned *assigned)
{
    if (!assigned->has_output || assigned->stage > ASSIGNED_FETCHING)
        return;
    struct id id = host_output_id(&assigned->id.run, assigned->agent->serial);
    runner_host_output_drop(server->config.runner, &id, assigned->id.number);
    assigned->has_output = false;
    assigned->agent->outputs--;
}

void reports_take_output(struct agent_server *server, struct agent *agent, const struct protocol_output *output)
{
    struct error ignored; /* the run keeps what there is */
    struct assigned *assigned = assigned_find(agent, &output->attempt);
    if (assigned == NULL || !assigned->is_granted || !assigned->is_known || assigned->stage > ASSIGNED_FETCHING ||
        assigned->is_output_broken || output->offset != assigned->output_size || output->data.size == 0)
        return;
    if (!assigned->has_output && agent->outputs >= OUTPUTS_LIVE_MAX && assigned->stage == ASSIGNED_OPEN)
        return; /* it is fetched after the result */
    struct id id = host_output_id(&assigned->id.run, agent->serial);
    agent->outputs += !assigned->has_output;
    assigned->has_output = true;
    assigned->is_output_broken = runner_host_output_append(server->config.runner, &id, assigned->id.number,
                                                           output->offset, output->data, &ignored) != STATUS_OK;
    if (assigned->is_decided)
        line_verdict_read(server, assigned, output->data);
    assigned->output_size += output->data.size;
    assigned->progress_ms = server->now_ms;
    if (assigned->stage == ASSIGNED_FETCHING)
        reports_store(server, assigned);
}

void reports_take_recent(struct agent_server *server, struct agent *agent, const struct protocol_output *recent)
{
    const struct assigned *assigned = assigned_find(agent, &recent->attempt);
    if (assigned == NULL || recent->data.size == 0)
        return;
    if (!assigned->has_output || assigned->stage != ASSIGNED_OPEN)
        return;

    const struct id id = host_output_id(&assigned->id.run, agent->serial);
    runner_host_output_recent(server->config.runner, &id, assigned->id.number, recent->offset, recent->data);
}

static void queue_report(struct agent_server *server, struct assigned *assigned)
{
    if (assigned->is_decided)
        decided_propose(server, assigned);
    else
        outbox_add(server, assigned->stray != NULL ? OUTBOX_STRAY : OUTBOX_REPORT, &assigned->place);
}

static void wake_first_upload(struct agent_server *server)
{
    if (server->uploads.first != NULL)
        agent_wake(server, OWNER_OF(server->uploads.first, assigned, place)->agent);
}

/* After a failure, `has_waiting` of the agent brings the next try. */
static void on_piece(void *arg, bool has_failed)
{
    if (!has_failed)
        wake_first_upload(arg);
}

void reports_upload(struct agent_server *server)
{
    server->uploader.wake = on_piece;
    server->uploader.arg = server;
    while (server->uploads.first != NULL) {
        struct assigned *assigned = OWNER_OF(server->uploads.first, assigned, place);
        struct error ignored; /* the cluster logs why it takes no command */
        if (uploader_continue(&server->uploader, server->config.cluster, &assigned->report, &ignored) != STATUS_OK)
            return;

        server_queue_leave(&assigned->place);
        assigned->stage = ASSIGNED_REPORTING;
        queue_report(server, assigned);
    }
}

static void propose(struct agent_server *server, struct assigned *assigned, bool is_stored)
{
    if (assigned->report.output_truncated && (!is_stored || assigned->output_size < assigned->stream_size))
        memset(assigned->report.output_digest, 0, sizeof assigned->report.output_digest);
    assigned->has_output = is_stored;
    if (assigned->report.long_values.size > 0) {
        assigned->stage = ASSIGNED_UPLOADING;
        server_queue_add(&server->uploads, &assigned->place);
        agent_wake(server, assigned->agent);
        return;
    }

    assigned->stage = ASSIGNED_REPORTING;
    queue_report(server, assigned);
}

/* The note replaces the end of the head, where the missing text begins. */
static void note_loss(struct assigned *assigned)
{
    static const char note[] = "\n[chronos: the rest is lost; for 30s no node could store it: disk full or too slow]\n";
    const struct bytes head = assigned->report.output_head;
    if (!assigned->report.output_truncated || head.size < sizeof note)
        return;
    char *text = assigned->texts + assigned->report.error.size;
    size_t kept = utf8_cut(text, head.size, head.size - (sizeof note - 1));
    memcpy(text + kept, note, sizeof note - 1);
    assigned->report.output_head.size = kept + sizeof note - 1;
}

static void take_store_failure(struct agent_server *server, struct assigned *assigned)
{
    if (assigned->is_overdue) {
        note_loss(assigned);
        propose(server, assigned, false);
        return;
    }
    assigned->stage = ASSIGNED_UNSTORED;
    if (assigned->agent->leaves_ms == 0)
        assigned->agent->leaves_ms = server->now_ms + STORE_AGAIN_MS;
}

static void on_stored(void *arg, uint64_t number, bool is_stored)
{
    struct agent_server *server = arg;
    struct agent *agent = map_get(&server->by_number, &number, sizeof number);
    if (agent == NULL || agent->stage != AGENT_SERVED)
        return;
    agent->is_storing = false;
    for (struct server_place *place = agent->attempts.first; place != NULL; place = place->next) {
        struct assigned *assigned = OWNER_OF(place, assigned, of_agent);
        if (assigned->stage == ASSIGNED_STORING && is_stored)
            propose(server, assigned, true);
        else if (assigned->stage == ASSIGNED_STORING)
            take_store_failure(server, assigned);
    }
    agent_wake(server, agent);
}

void reports_store(struct agent_server *server, struct assigned *assigned)
{
    struct agent *agent = assigned->agent;
    struct error ignored; /* the cluster logs a full disk */
    struct id id = host_output_id(&assigned->id.run, agent->serial);
    agent->has_waiting = true;
    if (agent->is_storing || (assigned->output_size < assigned->stream_size && !assigned->is_output_broken &&
                              server->now_ms - assigned->progress_ms < FETCH_PATIENCE_MS))
        return;
    agent->outputs -= assigned->has_output;
    if (assigned->has_output && !runner_take_output_share(server->config.runner, &assigned->id.run, &assigned->due.job,
                                                          assigned->output_size)) {
        runner_host_output_drop(server->config.runner, &id, assigned->id.number);
        assigned->has_output = false;
    }
    if (assigned->output_size >= assigned->stream_size && !assigned->is_output_broken)
        runner_host_output_close(server->config.runner, &id, assigned->id.number, assigned->report.output_bytes);
    agent->is_storing = assigned->has_output &&
                        runner_host_output_store(server->config.runner, &id, assigned->id.number, &assigned->id.run,
                                                 on_stored, server, (uint64_t)agent->number, &ignored) == STATUS_OK;
    if (agent->is_storing)
        assigned->stage = ASSIGNED_STORING;
    else if (assigned->has_output)
        take_store_failure(server, assigned);
    else
        propose(server, assigned, false);
}

/* --- results --- */

static struct bytes copy_to(char **at, const void *data, size_t size)
{
    struct bytes copy = {*at, size};
    if (size > 0)
        memcpy(*at, data, size);
    *at += size;
    return copy;
}

/* An agent decides neither how much output the state keeps, nor values that the state does not know. */
static bool keep_report(const struct agent_server *server, struct assigned *assigned, const struct run_report *given)
{
    struct run_report *report = &assigned->report;
    size_t max = server->config.replicated_output_bytes, head = given->output_head.size, tail = given->output_tail.size;
    bool is_cut = head + tail > max;
    if (is_cut) {
        tail = tail < max / 2 ? tail : max / 2;
        head = head < max - tail ? head : max - tail;
    }
    const size_t values_size = given->outputs.size + given->long_values.size;
    char *at = assigned->texts = malloc(given->error.size + head + tail + values_size + given->cause.size + 1);
    if (at == NULL)
        return false;
    *report = *given;
    report->error =
        copy_to(&at, given->error.data, given->error.size > 0 ? strnlen(given->error.data, given->error.size) : 0);
    report->output_head = copy_to(&at, given->output_head.data, head);
    report->output_tail =
        copy_to(&at, tail > 0 ? (const char *)given->output_tail.data + given->output_tail.size - tail : NULL, tail);
    report->outputs = copy_to(&at, given->outputs.data, given->outputs.size);
    report->long_values = copy_to(&at, given->long_values.data, given->long_values.size);
    report->cause = copy_to(&at, given->cause.data, given->cause.size);
    report->output_truncated |= is_cut;
    report_fit_warning(report);
    if ((unsigned)report->reason >= REASON_COUNT)
        report->reason = REASON_NONE;
    if (report->kind == REPORT_FINISHED && report->outcome != RUN_SUCCESS && report->outcome != RUN_TIMEOUT &&
        report->outcome != RUN_CANCELLED && report->outcome != RUN_LOST)
        report->outcome = RUN_FAILED;
    return true;
}

void reports_make(struct agent_server *server, struct assigned *assigned, enum run_status outcome, const char *error)
{
    struct run_report report = {
        .execution = assigned->id.run, .attempt = assigned->id.number, .kind = REPORT_RELEASED, .exit_code = -1};
    if (error != NULL) {
        report.kind = REPORT_FINISHED;
        report.outcome = outcome;
        report.reason = outcome == RUN_LOST ? REASON_HOST_LOST : REASON_NONE;
        report.error = (struct bytes){error, strlen(error)};
    }
    if (keep_report(server, assigned, &report))
        propose(server, assigned, false);
    else
        channel_close(&server->channels, assigned->agent->channel); /* the next link tries again */
}

static void take_result(struct agent_server *server, struct assigned *assigned, const struct protocol_report *message)
{
    server_queue_leave(&assigned->place); /* the result includes the start */
    assigned->is_deferred = false;
    if (!keep_report(server, assigned, &message->report)) {
        channel_close(&server->channels, assigned->agent->channel);
        return;
    }
    server->stats.reports++;
    assigned->stream_size = message->report.kind == REPORT_FINISHED ? message->stream_bytes : 0;
    if (assigned->stream_size == 0) {
        reports_drop_output(server, assigned);
        propose(server, assigned, false);
        return;
    }
    assigned->stage = ASSIGNED_FETCHING;
    assigned->is_overdue = message->waited_ms >= STORE_PATIENCE_MS;
    assigned->progress_ms = server->now_ms;
    if (assigned->output_size < assigned->stream_size && !assigned->is_output_broken)
        agent_send(server, assigned->agent, PROTOCOL_RESEND,
                   &(struct protocol_output){assigned->id, .offset = assigned->output_size});
    reports_store(server, assigned);
}

void reports_take(struct agent_server *server, struct agent *agent, const struct protocol_report *message)
{
    const struct run_report *report = &message->report;
    struct protocol_attempt id = {report->execution, report->attempt};
    struct assigned *assigned = assigned_find(agent, &id);
    if (assigned != NULL)
        strays_take(assigned, message);
    if (assigned == NULL || !assigned->is_known || assigned->stage == ASSIGNED_DONE) {
        server->stats.foreign_reports++;
        if (report->kind != REPORT_STARTED)
            agent_send(server, agent, PROTOCOL_ACK, &id);
    } else if (assigned->stage == ASSIGNED_OPEN && report->kind != REPORT_STARTED) {
        take_result(server, assigned, message);
    } else if (assigned->stage == ASSIGNED_OPEN && !assigned->is_started) {
        assigned->is_started = true;
        assigned->report = (struct run_report){
            .execution = id.run, .attempt = id.number, .kind = REPORT_STARTED, .started_ms = report->started_ms};
        queue_report(server, assigned);
    }
}

/* The clock of a host may be wrong, and the first start dates the whole round. */
static int64_t plausible_start(const struct agent_server *server, const struct assigned *assigned)
{
    const struct cluster *cluster = server->config.cluster;
    int64_t now_ms = cluster_wall_ms(cluster), started_ms = assigned->report.started_ms;
    int64_t assigned_ms = now_ms - (cluster_now_ms(cluster) - assigned->assigned_stamp_ms);
    if (started_ms != 0 && started_ms < assigned_ms)
        started_ms = assigned_ms;
    return started_ms < now_ms ? started_ms : now_ms;
}

/* Decisions on other jobs wait behind a batch, but each entry has a cost of its own. So it grows with the fleet. */
static uint32_t batch_limit(const struct agent_server *server)
{
    enum { BATCHES_OF_ROUND = 40, REPORTS_MIN = 128 };
    const uint32_t share = server->links / BATCHES_OF_ROUND;
    return share > REPORTS_MIN ? share : REPORTS_MIN;
}

void reports_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    struct host_report *items = malloc(HOST_BATCH_MAX * sizeof *items);
    struct server_place *place;
    uint32_t count = 0;
    const uint32_t most = batch_limit(server);
    for (size_t size = 0;
         items != NULL && count < most && size < BATCH_TEXTS_MAX && (place = outbox_take(outbox)) != NULL; count++) {
        const struct assigned *assigned = OWNER_OF(place, assigned, place);
        struct run_report *report = &items[count].report;
        items[count] = (struct host_report){assigned->agent->serial,
                                            assigned->stage == ASSIGNED_OPEN || assigned->has_output, assigned->report};
        report->started_ms = plausible_start(server, assigned);
        size += report->error.size + report->output_head.size + report->output_tail.size + report->outputs.size;
    }
    if (count > 0)
        host_report_encode(cluster_node_id(server->config.cluster), items, count, out);
    free(items);
}

void reports_settle(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct assigned *assigned = OWNER_OF(place, assigned, place);
    if (has_failed) {
        outbox_add(server, OUTBOX_REPORT, place);
    } else if (assigned->stage == ASSIGNED_REPORTING) {
        assigned->stage = ASSIGNED_DONE;
        assigned->is_stale = true; /* it stays as long as the state shows it as sent, so that it is not sent again */
        if (assigned->is_known)
            agent_send(server, assigned->agent, PROTOCOL_ACK, &assigned->id);
        agent_wake(server, assigned->agent);
    }
}
