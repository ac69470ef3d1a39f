#include "report_cases.h"

#include <stdlib.h>

struct job_spec hourly_job(const char *pattern, bool on_all)
{
    struct job_spec spec = autonomous_job("job", pattern, on_all);
    spec.schedules[0] = "0 * * * *";
    spec.concurrency = CONCURRENCY_FORBID;
    return spec;
}

struct scene scene_begin(struct world *w, struct job_spec spec)
{
    struct job_spec notifier = host_job(NOTIFIER_PREFIX "ops", "", false);
    notifier.rules = (struct job_rules){
        .tells = 1 << EVENT_FAILED | 1 << EVENT_RECOVERED | 1 << EVENT_MISSED | 1 << EVENT_SILENT, .tells_repeats = 1};
    notifier.concurrency = CONCURRENCY_ALLOW;
    struct scene s = {.w = w, .every_ms = HOUR, .zero_ms = w->f->now_ms / HOUR * HOUR};
    s.notifier = world_create(w, notifier);
    s.serial = world_create(w, spec);
    s.job = w->jobs[s.serial].id;
    world_pass(w, 0);
    return s;
}

int64_t due_of(const struct scene *s, uint32_t number)
{
    return s->zero_ms + number * s->every_ms;
}

struct id run_of(const struct scene *s, uint32_t number)
{
    return due_run_id(&s->job, due_of(s, number));
}

/* --- the receiver --- */

static uint32_t count_events(const char *text, const char *event)
{
    uint32_t count = 0;
    for (text = strstr(text, "\"events\""); text != NULL && (text = strstr(text + 1, event)) != NULL;)
        count++;
    return count;
}

static void deliver(struct scene *s, const struct id *message)
{
    struct world *w = s->w;
    struct buffer assigned = command_buffer(), command = command_buffer();
    cJSON *json = text_of(w->f, message);
    char *text = cJSON_PrintUnformatted(json);
    s->failed += count_events(text, "\"event\":\"failed\"");
    s->recovered += count_events(text, "\"event\":\"recovered\"");
    s->other += count_events(text, "\"event\":\"missed\"") + count_events(text, "\"event\":\"silent\"");
    free(text);
    cJSON_Delete(json);
    assign_encode(&(struct placement_node){.name = "n1", .session = w->session}, 1,
                  &(struct assignment){.execution = *message}, 1, &assigned);
    assert_int_equal(world_apply(w, &assigned).status, STATUS_OK);
    struct run_report report = report_of(w->f, message, REPORT_FINISHED);
    report.outcome = RUN_SUCCESS;
    report_encode(&report, 1, &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
}

static void receive(struct scene *s)
{
    struct open_run run;
    while (marks_of(s->w->f, s->notifier).active > 0) {
        for (struct id at = marks_of(s->w->f, s->notifier).newest; get_open(s->w->f, &at, &run); at = run.previous)
            deliver(s, &at);
        world_pass(s->w, 0);
    }
}

void scene_pass(struct scene *s, int64_t ms)
{
    do {
        const int64_t slice_ms = ms < 20 * MINUTE ? ms : 20 * MINUTE;
        world_pass(s->w, slice_ms);
        receive(s);
        ms -= slice_ms;
    } while (ms > 0);
}

void pass_to(struct scene *s, uint32_t number)
{
    scene_pass(s, due_of(s, number) - s->w->f->now_ms);
}

void outage_to(struct scene *s, uint32_t number, int64_t and_ms)
{
    s->w->f->now_ms = due_of(s, number) + and_ms;
    world_elect(s->w);
}

/* --- agents --- */

struct due_report range_of(const struct scene *s, uint32_t host, uint32_t first, uint32_t last, enum run_status outcome)
{
    return (struct due_report){
        .kind = DUE_RANGE,
        .host = host,
        .job = s->job,
        .job_version = 1,
        .due_ms = due_of(s, first),
        .after_ms = due_of(s, first - 1),
        .last_ms = due_of(s, last),
        .count = last - first + 1,
        .report = {.outcome = outcome, .reason = outcome == RUN_SKIPPED ? REASON_OVERLAP : REASON_NONE}};
}

struct due_report attempt_of(const struct scene *s, enum due_report_kind kind, uint32_t host, uint32_t number,
                             enum run_status outcome)
{
    struct due_report item = range_of(s, host, number, number, outcome);
    item.kind = kind;
    item.report.attempt = 1;
    item.report.started_ms = item.due_ms;
    item.report.exit_code = outcome != RUN_SUCCESS;
    item.report.error = (struct bytes){"boom", outcome == RUN_FAILED ? 4 : 0};
    item.report.output_head = (struct bytes){"out", 3};
    item.report.output_bytes = 3;
    return item;
}

struct apply_result send_reports(struct scene *s, const struct due_report *items, uint32_t count)
{
    struct buffer command = command_buffer();
    due_reports_encode("n1", items, count, &command);
    return world_apply(s->w, &command);
}

enum status tell(struct scene *s, struct due_report item)
{
    const enum status status = send_reports(s, &item, 1).status;
    scene_pass(s, 0);
    return status;
}

void succeed(struct scene *s, uint32_t first_host, uint32_t last_host, uint32_t number)
{
    for (uint32_t host = first_host; host <= last_host; host++)
        assert_int_equal(tell(s, attempt_of(s, DUE_ENDED, host, number, RUN_SUCCESS)), STATUS_OK);
}

uint32_t backlog_of(const struct scene *s, uint32_t host, uint32_t first, const char *outcomes, uint32_t singles,
                    struct due_report *ret)
{
    const uint32_t total = (uint32_t)strlen(outcomes);
    uint32_t count = 0;
    for (uint32_t i = 0, last; i < total; i = last + 1) {
        const enum run_status outcome = outcomes[i] == 's'   ? RUN_SUCCESS
                                        : outcomes[i] == 'f' ? RUN_FAILED
                                                             : RUN_SKIPPED;
        const bool is_single = outcome == RUN_FAILED || (outcome == RUN_SUCCESS && i + singles >= total);
        for (last = i; !is_single && outcomes[last + 1] == outcomes[i] && last + 1 + singles < total;)
            last++;
        ret[count] = is_single ? attempt_of(s, DUE_ENDED, host, first + i, outcome)
                               : range_of(s, host, first + i, first + last, outcome);
        ret[count++].has_more = last + 1 < total;
    }
    return count;
}

/* --- looking --- */

struct ledger ledger_of(const struct scene *s, uint32_t host)
{
    struct ledger ledger;
    READ(s->w, state_get_ledger(&view, s->serial, host, &ledger, &failure));
    return ledger;
}

void assert_round(const struct scene *s, uint32_t number, enum run_status status, const char *reason)
{
    const struct id run = run_of(s, number);
    char found[32] = "";
    const enum run_status is = ended(s->w->f, &run, found);
    if (is != status || (status != RUN_PENDING && strcmp(found, reason) != 0))
        fail_msg("round %u is %s (%s), not %s (%s)", number, run_status_name(is), found, run_status_name(status),
                 reason);
}

void assert_heard(const struct scene *s, uint32_t failed, uint32_t recovered, uint32_t other)
{
    if (s->failed != failed || s->recovered != recovered || s->other != other)
        fail_msg("the receiver got %u failed, %u recovered and %u other events, not %u, %u and %u", s->failed,
                 s->recovered, s->other, failed, recovered, other);
}
