#include "state/calls/overdue.h"

#include "state/calls/rows_internal.h"

enum { JOBS_READ = 1000, GROUPS_READ = 1000, GROUPS_READ_OF_JOB = 100 };

struct search {
    struct state_view *view;
    int64_t at_ms;
    uint32_t groups_left;
    struct buffer row;
    struct error *err;
};

static enum status seek(struct search *s, struct calls_key *at, size_t front, struct buffer *row)
{
    return calls_seek(s->view->state, &s->view->txn, at, front, row, s->err);
}

/* `at`: the key of a group, which its calls follow. */
static enum status read_first_call(struct search *s, struct calls_key at)
{
    calls_key_add(&at, "", 1);
    const enum status status = seek(s, &at, at.size - 1, NULL);
    const int64_t at_ms = status ? INT64_MAX : (int64_t)load_be64(at.bytes + at.size - CALLS_PLACE_SIZE);
    if (at_ms < s->at_ms)
        s->at_ms = at_ms;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status read_job(struct search *s, uint64_t serial)
{
    char name[CALL_GROUP_MAX + 1];
    struct job_spec spec;
    struct calls_key at = calls_key(CALLS_TURNS, serial, NULL);
    enum status status = state_get_spec(s->view, serial, &spec, s->err); /* a deleted job has its rows for a while */
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (!(status = seek(s, &at, CALLS_FRONT_SIZE, &s->row)) &&
        !(status = call_turn_decode(buffer_bytes(&s->row), name, s->err)))
        status = read_first_call(s, calls_key(CALLS_QUEUE, serial, name));
    if (status == STATUS_NOT_FOUND)
        status = STATUS_OK;
    at = calls_key(CALLS_QUEUE, serial, NULL);
    for (int i = 0; !status && i < GROUPS_READ_OF_JOB && s->groups_left > 0; i++, s->groups_left--) {
        if (!(status = seek(s, &at, CALLS_FRONT_SIZE, NULL)))
            status = read_first_call(s, at);
        at.bytes[at.size - 1] = 1; /* in the place of the name's NUL: behind the calls of this group */
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status state_oldest_call(struct state_view *view, int64_t *at_ms, struct error *err)
{
    struct search s = {.view = view, .at_ms = *at_ms, .groups_left = GROUPS_READ, .err = err};
    enum status status = STATUS_OK;
    uint64_t serial = 0;
    buffer_init(&s.row, ENTRY_SIZE_MAX);
    for (int i = 0; !status && i < JOBS_READ; i++)
        if (!(status = state_next_call_counts(view, &serial, NULL, err)))
            status = read_job(&s, serial);
    buffer_deinit(&s.row);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    *at_ms = s.at_ms;
    return STATUS_OK;
}
