#include "exec/trace/trace.h"

#include <stdlib.h>
#include <string.h>

#include "exec/trace/otlp.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { SPAN_BYTES_MAX = 16 * 1024 };

struct trace {
    struct exporter *exporter;
    uint32_t sample_rate;
    struct buffer json, span;
};

/* --- the run's document, as the API returns it --- */

/* The output can be large, and no span needs it. */
static void copy_without_output(struct bytes json, struct buffer *out)
{
    static const char key[] = ",\"output\":\"";
    const char *text = json.data, *end = text + json.size;
    const char *at = memmem(text, json.size, key, sizeof key - 1); /* quotes inside of texts have a backslash */
    buffer_clear(out);
    if (at == NULL) {
        buffer_append(out, text, json.size);
        return;
    }
    buffer_append(out, text, (size_t)(at - text));
    for (at += sizeof key - 1; at < end && *at != '"'; at++)
        at += *at == '\\';
    if (at < end)
        buffer_append(out, at + 1, (size_t)(end - at - 1));
}

static const char *text_of(const cJSON *object, const char *name) /* NULL: there is none */
{
    return json_get_string(object, name);
}

static int64_t time_of(const cJSON *object, const char *name, int64_t otherwise)
{
    const char *text = text_of(object, name);
    int64_t ms;
    struct error ignored; /* apply has written it */
    return text != NULL && time_parse(text, strlen(text), &ms, &ignored) == STATUS_OK ? ms : otherwise;
}

/* --- spans --- */

static void add_text(struct otlp_span *span, const char *key, const char *text)
{
    if (text != NULL)
        span->attributes[span->attribute_count++] = (struct otlp_attribute){key, text, 0};
}

static void add_number(struct otlp_span *span, const char *key, const cJSON *object, const char *name)
{
    const cJSON *number = json_get(object, name);
    if (cJSON_IsNumber(number))
        span->attributes[span->attribute_count++] = (struct otlp_attribute){key, NULL, (int64_t)number->valuedouble};
}

/* The text of a failure; NULL: `status` is none. */
static const char *failure_of(const cJSON *object, const char *status)
{
    const char *error = text_of(object, "error");
    bool has_failed = status != NULL && (strcmp(status, run_status_name(RUN_FAILED)) == 0 ||
                                         strcmp(status, run_status_name(RUN_TIMEOUT)) == 0 ||
                                         strcmp(status, run_status_name(RUN_LOST)) == 0);
    return !has_failed ? NULL : error != NULL ? error : status;
}

static void emit(struct trace *trace, const struct otlp_span *span)
{
    buffer_clear(&trace->span);
    otlp_span_write(span, &trace->span);
    if (trace->span.failed == STATUS_OK)
        exporter_add(trace->exporter, buffer_bytes(&trace->span));
}

struct traced_run {
    struct trace *trace;
    const struct id *round, *execution;
    const cJSON *document;
};

static struct otlp_span child(const struct traced_run *run, enum trace_span_kind kind, uint32_t attempt,
                              const char *name, int64_t start_ms, int64_t end_ms)
{
    return (struct otlp_span){.trace = run->round,
                              .id = trace_span_id(run->execution, kind, attempt),
                              .parent = trace_span_id(run->execution, TRACE_RUN, 0),
                              .name = name,
                              .kind = OTLP_INTERNAL,
                              .start_ms = start_ms,
                              .end_ms = end_ms};
}

static void send_between(const struct traced_run *run, enum trace_span_kind kind, uint32_t attempt, int64_t start_ms,
                         int64_t end_ms)
{
    struct otlp_span span = child(run, kind, attempt, kind == TRACE_WAIT ? "wait" : "decision", start_ms, end_ms);
    emit(run->trace, &span);
}

static void send_attempt(const struct traced_run *run, const cJSON *attempt, uint32_t number, int64_t start_ms,
                         int64_t end_ms)
{
    struct otlp_span span = child(run, TRACE_ATTEMPT, number, "attempt", start_ms, end_ms);
    if (cJSON_HasObjectItem(attempt, "status_code"))
        span.kind = OTLP_CLIENT; /* a request */
    span.error = failure_of(attempt, text_of(attempt, "outcome"));
    add_number(&span, "chronos.attempt", attempt, "attempt");
    add_text(&span, "chronos.node", text_of(attempt, "node_id"));
    add_text(&span, "chronos.status", text_of(attempt, "outcome"));
    add_text(&span, "chronos.cause", text_of(attempt, "cause"));
    add_number(&span, "process.exit.code", attempt, "exit_code");
    add_number(&span, "http.response.status_code", attempt, "status_code");
    emit(run->trace, &span);
}

/* Attempts, and the waits before and after them. */
static void send_attempts(const struct traced_run *run, int64_t since_ms, int64_t completed_ms)
{
    const cJSON *attempt;
    uint32_t last = 0;
    cJSON_ArrayForEach(attempt, json_get(run->document, "attempts")) {
        const cJSON *number = json_get(attempt, "attempt");
        uint32_t this = cJSON_IsNumber(number) ? (uint32_t)number->valuedouble : last + 1;
        int64_t end_ms = time_of(attempt, "completed_at", completed_ms);
        int64_t start_ms = time_of(attempt, "started_at", end_ms);
        if (this == last + 1) /* of many attempts, the state keeps only the first and the last ones */
            send_between(run, TRACE_WAIT, this, since_ms, start_ms);
        send_attempt(run, attempt, this, start_ms, end_ms);
        since_ms = end_ms;
        last = this;
    }
    if (last == 0 || since_ms < completed_ms) /* it ended while it waited */
        send_between(run, TRACE_WAIT, last + 1, since_ms, completed_ms);
}

/* Of several parents, the one of this round that ended last. A step without one hangs below the first run. */
static uint64_t find_parent_span(const struct traced_run *run, struct state_view *view)
{
    struct id parent = *run->round, id;
    struct execution_row row;
    struct error ignored; /* retention may have deleted it */
    int64_t last_ms = 0;
    const cJSON *item;
    if (memcmp(run->round, run->execution, sizeof id) == 0)
        return 0;
    cJSON_ArrayForEach(item, json_get(run->document, "parents")) {
        if (!cJSON_IsString(item) ||
            !id_parse(EXECUTION_ID_PREFIX, item->valuestring, strlen(item->valuestring), &id) ||
            state_get_execution(view, &id, &row, &ignored) != STATUS_OK || row.completed_ms < last_ms ||
            memcmp(id_is_zero(&row.round) ? &id : &row.round, run->round, sizeof id) != 0)
            continue;
        parent = id;
        last_ms = row.completed_ms;
    }
    return trace_span_id(&parent, TRACE_RUN, 0);
}

static void send_run(const struct traced_run *run, uint64_t parent, int64_t start_ms, int64_t completed_ms,
                     struct bytes link)
{
    const cJSON *document = run->document;
    const char *name = text_of(document, "job_name");
    struct otlp_span span = child(run, TRACE_RUN, 0, name != NULL ? name : "run", start_ms, completed_ms);
    span.parent = parent;
    span.link = link.size == RUN_LINK_SIZE ? link.data : NULL;
    span.error = failure_of(document, text_of(document, "status"));
    add_text(&span, "chronos.job.name", name);
    add_text(&span, "chronos.job.id", text_of(document, "job_id"));
    add_number(&span, "chronos.job.version", document, "job_version");
    add_text(&span, "chronos.execution.id", text_of(document, "id"));
    add_text(&span, "chronos.scheduled_time", text_of(document, "scheduled_time"));
    add_text(&span, "chronos.trigger", text_of(document, "trigger"));
    add_text(&span, "chronos.status", text_of(document, "status"));
    add_text(&span, "chronos.reason", text_of(document, "reason"));
    emit(run->trace, &span);
}

/* The leader has made the id when it decided, or when somebody asked for the run. */
static void trace_run(struct trace *trace, struct state_view *view, const struct state_change *change,
                      const struct execution_row *row)
{
    const struct id *round = id_is_zero(&row->round) ? &change->execution : &row->round;
    if (!trace_is_sampled(round, trace->sample_rate))
        return;
    cJSON *document = NULL;
    struct error ignored; /* apply has written it */
    copy_without_output(row->json, &trace->json);
    if (trace->json.failed != STATUS_OK ||
        json_parse(trace->json.data, trace->json.size, &document, &ignored) != STATUS_OK)
        return;
    const struct traced_run run = {trace, round, &change->execution, document};
    int64_t decided_ms = id_time_ms(&change->execution);
    bool is_due = change->trigger == TRIGGER_SCHEDULE && change->scheduled_ms < decided_ms;
    int64_t start_ms = is_due ? change->scheduled_ms : decided_ms;
    send_run(&run, find_parent_span(&run, view), start_ms, change->completed_ms, row->link);
    send_between(&run, TRACE_DECISION, 0, start_ms, decided_ms);
    send_attempts(&run, decided_ms, change->completed_ms);
    cJSON_Delete(document);
}

/* --- life --- */

void trace_changes(struct trace *trace, const struct state *state, const struct state_changes *changes)
{
    struct state_view view;
    struct execution_row row;
    struct error ignored; /* the next read of the state reports it */
    bool is_open = false;
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        if (change->kind != CHANGE_CLOSED || trace->sample_rate == 0)
            continue;
        if (!is_open && state_view_begin(state, &view, &ignored) != STATUS_OK)
            return;
        is_open = true;
        if (state_get_execution(&view, &change->execution, &row, &ignored) == STATUS_OK)
            trace_run(trace, &view, change, &row);
    }
    if (is_open)
        state_view_end(&view);
}

void trace_stats(struct trace *trace, struct exporter_stats *ret)
{
    *ret = (struct exporter_stats){.sent = 0};
    if (trace != NULL)
        exporter_stats(trace->exporter, ret);
}

enum status trace_new(const struct trace_config *config, struct trace **ret, struct error *err)
{
    struct trace *trace = calloc(1, sizeof *trace);
    if (trace == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for traces");
    trace->sample_rate = config->sample_rate;
    buffer_init(&trace->json, STORE_VALUE_MIN);
    buffer_init(&trace->span, SPAN_BYTES_MAX);
    enum status status = exporter_start(config->endpoint, config->node_id, &trace->exporter, err);
    if (status != STATUS_OK) {
        free(trace);
        return status;
    }
    *ret = trace;
    return STATUS_OK;
}

void trace_free(struct trace *trace)
{
    if (trace == NULL)
        return;
    exporter_stop(trace->exporter);
    buffer_deinit(&trace->json);
    buffer_deinit(&trace->span);
    free(trace);
}
