/* Explains a time without a run for a job that has calls: they are due at times of their own. */
#include "node/views/explain_verdict.h"
#include "state/calls/calls.h"

struct call_search {
    const struct found_runs *runs;
    char key[CALL_KEY_MAX + 1]; /* of a call in their times; "": none */
    bool has_calls;
};

static bool look_at_call(void *arg, const struct call *call)
{
    struct call_search *search = arg;
    search->has_calls = true;
    if (call->at_ms < search->runs->from_ms || call->at_ms >= search->runs->until_ms)
        return true;
    memcpy(search->key, call->key, sizeof search->key);
    return false;
}

static void say_call(const struct explain_context *e, const struct call_search *search, enum call_status status,
                     struct verdict *verdict)
{
    const bool is_future = search->runs->from_ms > e->now_ms;
    buffer_clear(&verdict->detail);
    verdict_judge(verdict, status == CALL_FAILED ? EXPLAIN_RAN : is_future ? EXPLAIN_FUTURE : EXPLAIN_WAITING, NULL);
    verdict_say(verdict, "The call %s has this time, and %s.", search->key,
                status == CALL_FAILED ? "has failed" : "waits");
}

enum status explain_calls(struct explain_context *e, const struct found_runs *runs, struct verdict *verdict)
{
    struct call_search search = {.runs = runs, .has_calls = runs->has_calls};
    bool has_read_all = true;
    for (enum call_status of = CALL_WAITING; of <= CALL_FAILED; of += CALL_FAILED - CALL_WAITING) {
        struct call_query query = {.serial = e->timetable.job.serial, .status = of};
        const enum status status = state_list_calls(e->timetable.view, &query, look_at_call, &search, e->err);
        if (!status && search.key[0] != '\0')
            say_call(e, &search, of, verdict);
        if (status || search.key[0] != '\0')
            return status;
        has_read_all = has_read_all && query.cursor_size == 0;
    }
    const bool is_deleted = runs->from_ms <= runs->deleted_ms;
    if (!search.has_calls || runs->until_ms <= e->timetable.job.created_ms)
        return STATUS_OK;
    if (is_deleted || !has_read_all)
        verdict_judge(verdict, EXPLAIN_UNKNOWN, NULL);
    verdict_say(verdict, "%s",
                is_deleted     ? "A call may have run then: retention has deleted runs (storage.executions_per_job)."
                : has_read_all ? "No call has this time."
                               : "The job has too many calls to search them by time.");
    return STATUS_OK;
}
