/* Output and results of agents. A result is proposed after its output is stored, and acknowledged after it is applied
 * on this node. */
#include <stdlib.h>

#include "lib/base/codec.h"
#include "lib/base/encoding.h"
#include "node/agent_server/server_internal.h"

enum {
    FETCH_PATIENCE_MS = 30 * 1000, /* without a further piece of output; then the result goes on with what there is */
    STORE_PATIENCE_MS = 30 * 1000, /* for a node that can store the output; less than HOST_GRACE_MS */
    STORE_AGAIN_MS = 3000,
    OUTPUTS_LIVE_MAX = 64, /* of running attempts of one agent */
    BATCH_TEXTS_MAX = 256 * 1024,
};

/* --- output --- */

struct id host_output_id(const struct id *run, uint32_t host)
{
    enum { TIME_SIZE = 6 };
    uint8_t both[sizeof *run + sizeof host], digest[LINK_DIGEST_SIZE];
    struct id id = *run;
    memcpy(both, run, sizeof *run);
    store_le32(both + sizeof *run, host);
    link_digest(both, sizeof both, digest);
    memcpy(id.bytes + TIME_SIZE, digest, sizeof id - TIME_SIZE);
    return id;
}

void reports_drop_output(struct hub *hub, struct held *held)
{
    if (!held->has_output || held->stage > HELD_FETCHING)
        return;
    struct id id = host_output_id(&held->id.run, held->agent->serial);
    runner_host_output_drop(hub->config.runner, &id, held->id.number);
    held->has_output = false;
    held->agent->outputs--;
}

void reports_take_output(struct hub *hub, struct agent *agent, const struct link_output *output)
{
    struct error ignored; /* the run keeps what there is */
    struct held *held = held_find(agent, &output->attempt);
    if (held == NULL || !held->is_granted || !held->is_known || held->stage > HELD_FETCHING || held->is_output_broken ||
        output->offset != held->output_size || output->data.size == 0)
        return;
    if (!held->has_output && agent->outputs >= OUTPUTS_LIVE_MAX && held->stage == HELD_OPEN)
        return; /* it is fetched after the result */
    struct id id = host_output_id(&held->id.run, agent->serial);
    agent->outputs += !held->has_output;
    held->has_output = true;
    held->is_output_broken = runner_host_output_append(hub->config.runner, &id, held->id.number, output->offset,
                                                       output->data, &ignored) != STATUS_OK;
    held->output_size += output->data.size;
    held->progress_ms = hub->now_ms;
    if (held->stage == HELD_FETCHING)
        reports_store(hub, held);
}

static void queue_report(struct hub *hub, struct held *held)
{
    if (held->is_decided)
        decided_propose(hub, held);
    else
        lane_add(hub, LANE_REPORT, &held->place);
}

static void propose(struct hub *hub, struct held *held, bool is_stored)
{
    if (held->report.output_truncated && (!is_stored || held->output_size < held->stream_size))
        memset(held->report.output_digest, 0, sizeof held->report.output_digest);
    held->has_output = is_stored;
    held->stage = HELD_REPORTING;
    queue_report(hub, held);
}

/* The note replaces the end of the head, where the missing text begins. */
static void note_loss(struct held *held)
{
    static const char note[] = "\n[chronos: the rest is lost; for 30s no node could store it: disk full or too slow]\n";
    const struct bytes head = held->report.output_head;
    if (!held->report.output_truncated || head.size < sizeof note)
        return;
    char *text = held->texts + held->report.error.size;
    size_t kept = utf8_cut(text, head.size, head.size - (sizeof note - 1));
    memcpy(text + kept, note, sizeof note - 1);
    held->report.output_head.size = kept + sizeof note - 1;
}

static void take_store_failure(struct hub *hub, struct held *held)
{
    if (held->is_overdue) {
        note_loss(held);
        propose(hub, held, false);
        return;
    }
    held->stage = HELD_UNSTORED;
    if (held->agent->leaves_ms == 0)
        held->agent->leaves_ms = hub->now_ms + STORE_AGAIN_MS;
}

static void on_stored(void *arg, uint64_t number, bool is_stored)
{
    struct hub *hub = arg;
    struct agent *agent = map_get(&hub->by_number, &number, sizeof number);
    if (agent == NULL || agent->stage != AGENT_SERVED)
        return;
    agent->is_storing = false;
    for (struct hub_place *place = agent->attempts.first; place != NULL; place = place->next) {
        struct held *held = OWNER_OF(place, held, of_agent);
        if (held->stage == HELD_STORING && is_stored)
            propose(hub, held, true);
        else if (held->stage == HELD_STORING)
            take_store_failure(hub, held);
    }
    agent_wake(hub, agent);
}

void reports_store(struct hub *hub, struct held *held)
{
    struct agent *agent = held->agent;
    struct error ignored; /* the cluster logs a full disk */
    struct id id = host_output_id(&held->id.run, agent->serial);
    agent->has_waiting = true;
    if (agent->is_storing || (held->output_size < held->stream_size && !held->is_output_broken &&
                              hub->now_ms - held->progress_ms < FETCH_PATIENCE_MS))
        return;
    agent->outputs -= held->has_output;
    agent->is_storing =
        held->has_output && runner_host_output_store(hub->config.runner, &id, held->id.number, on_stored, hub,
                                                     (uint64_t)agent->number, &ignored) == STATUS_OK;
    if (agent->is_storing)
        held->stage = HELD_STORING;
    else if (held->has_output)
        take_store_failure(hub, held);
    else
        propose(hub, held, false);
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
static bool keep_report(const struct hub *hub, struct held *held, const struct run_report *given)
{
    struct run_report *report = &held->report;
    size_t max = hub->config.replicated_output_bytes, head = given->output_head.size, tail = given->output_tail.size;
    bool is_cut = head + tail > max;
    if (is_cut) {
        tail = tail < max / 2 ? tail : max / 2;
        head = head < max - tail ? head : max - tail;
    }
    char *at = held->texts = malloc(given->error.size + head + tail + given->outputs.size + given->cause.size + 1);
    if (at == NULL)
        return false;
    *report = *given;
    report->error =
        copy_to(&at, given->error.data, given->error.size > 0 ? strnlen(given->error.data, given->error.size) : 0);
    report->output_head = copy_to(&at, given->output_head.data, head);
    report->output_tail =
        copy_to(&at, tail > 0 ? (const char *)given->output_tail.data + given->output_tail.size - tail : NULL, tail);
    report->outputs = copy_to(&at, given->outputs.data, given->outcome == RUN_SUCCESS ? given->outputs.size : 0);
    report->cause = copy_to(&at, given->cause.data, given->cause.size);
    report->output_truncated |= is_cut;
    if ((unsigned)report->reason >= REASON_COUNT)
        report->reason = REASON_NONE;
    if (report->kind == REPORT_FINISHED && report->outcome != RUN_SUCCESS && report->outcome != RUN_TIMEOUT &&
        report->outcome != RUN_CANCELLED && report->outcome != RUN_LOST)
        report->outcome = RUN_FAILED;
    return true;
}

void reports_make(struct hub *hub, struct held *held, enum run_status outcome, const char *error)
{
    struct run_report report = {
        .execution = held->id.run, .attempt = held->id.number, .kind = REPORT_RELEASED, .exit_code = -1};
    if (error != NULL) {
        report.kind = REPORT_FINISHED;
        report.outcome = outcome;
        report.reason = outcome == RUN_LOST ? REASON_HOST_LOST : REASON_NONE;
        report.error = (struct bytes){error, strlen(error)};
    }
    if (keep_report(hub, held, &report))
        propose(hub, held, false);
    else
        channel_close(&hub->channels, held->agent->channel); /* the next link tries again */
}

static void take_result(struct hub *hub, struct held *held, const struct link_report *message)
{
    hub_queue_leave(&held->place); /* the result includes the start */
    held->is_deferred = false;
    if (!keep_report(hub, held, &message->report)) {
        channel_close(&hub->channels, held->agent->channel);
        return;
    }
    hub->stats.reports++;
    held->stream_size = message->report.kind == REPORT_FINISHED ? message->stream_bytes : 0;
    if (held->stream_size == 0) {
        reports_drop_output(hub, held);
        propose(hub, held, false);
        return;
    }
    held->stage = HELD_FETCHING;
    held->is_overdue = message->waited_ms >= STORE_PATIENCE_MS;
    held->progress_ms = hub->now_ms;
    if (held->output_size < held->stream_size && !held->is_output_broken)
        agent_send(hub, held->agent, LINK_RESEND, &(struct link_output){held->id, .offset = held->output_size});
    reports_store(hub, held);
}

void reports_take(struct hub *hub, struct agent *agent, const struct link_report *message)
{
    const struct run_report *report = &message->report;
    struct link_attempt id = {report->execution, report->attempt};
    struct held *held = held_find(agent, &id);
    if (held == NULL || !held->is_known || held->stage == HELD_DONE) {
        hub->stats.foreign_reports++;
        if (report->kind != REPORT_STARTED)
            agent_send(hub, agent, LINK_ACK, &id);
    } else if (held->stage == HELD_OPEN && report->kind != REPORT_STARTED) {
        take_result(hub, held, message);
    } else if (held->stage == HELD_OPEN && !held->is_started) {
        held->is_started = true;
        held->report = (struct run_report){
            .execution = id.run, .attempt = id.number, .kind = REPORT_STARTED, .started_ms = report->started_ms};
        queue_report(hub, held);
    }
}

/* The clock of a host may be wrong, and the first start dates the whole round. */
static int64_t plausible_start(const struct hub *hub, const struct held *held)
{
    const struct cluster *cluster = hub->config.cluster;
    int64_t now_ms = cluster_wall_ms(cluster), started_ms = held->report.started_ms;
    int64_t assigned_ms = now_ms - (cluster_now_ms(cluster) - held->assigned_stamp_ms);
    if (started_ms != 0 && started_ms < assigned_ms)
        started_ms = assigned_ms;
    return started_ms < now_ms ? started_ms : now_ms;
}

void reports_encode(struct hub *hub, struct lane *lane, struct buffer *out)
{
    struct host_report *items = malloc(HOST_BATCH_MAX * sizeof *items);
    struct hub_place *place;
    uint32_t count = 0;
    for (size_t size = 0; items != NULL && size < BATCH_TEXTS_MAX && (place = lane_take(lane)) != NULL; count++) {
        const struct held *held = OWNER_OF(place, held, place);
        struct run_report *report = &items[count].report;
        items[count] =
            (struct host_report){held->agent->serial, held->stage == HELD_OPEN || held->has_output, held->report};
        report->started_ms = plausible_start(hub, held);
        size += report->error.size + report->output_head.size + report->output_tail.size + report->outputs.size;
    }
    if (count > 0)
        host_report_encode(cluster_node_id(hub->config.cluster), items, count, out);
    free(items);
}

void reports_settle(struct hub *hub, struct hub_place *place, bool has_failed)
{
    struct held *held = OWNER_OF(place, held, place);
    if (has_failed) {
        lane_add(hub, LANE_REPORT, place);
    } else if (held->stage == HELD_REPORTING) {
        held->stage = HELD_DONE;
        held->is_stale = true; /* it stays as long as the state shows it as sent, so that it is not sent again */
        if (held->is_known)
            agent_send(hub, held->agent, LINK_ACK, &held->id);
        agent_wake(hub, held->agent);
    }
}
