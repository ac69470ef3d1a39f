#include "state/calls/overdue.h"

#include "state/calls/rows_internal.h"

enum { JOBS_READ = 1000, GROUPS_READ = 1000, GROUPS_READ_OF_JOB = 100 };

struct search {
    struct state_view *view;
    int64_t at_ms;
    uint32_t groups_left;
    struct error *err;
};

/* The calls of a group are in the order of their times. */
static enum status read_first_call(struct search *s, uint64_t serial, const char *group)
{
    struct rows rows = rows_of(s->view, KEY(&waiting_calls_table, serial, group), s->err);
    enum status status = rows_first_key(&rows);
    if (status)
        return or_absent(status);
    const int64_t at_ms = (int64_t)key_number(&rows.key, 2);
    if (at_ms < s->at_ms)
        s->at_ms = at_ms;
    return STATUS_OK;
}

static enum status read_first_turn(struct search *s, uint64_t serial)
{
    struct rows rows = rows_of(s->view, KEY(&call_turns_table, serial), s->err);
    struct call_turn turn;
    enum status status = rows_first(&rows, &turn);
    if (status)
        return or_absent(status);
    return read_first_call(s, serial, turn.group);
}

static enum status read_job(struct search *s, uint64_t serial)
{
    const struct row_key *groups = KEY(&call_groups_table, serial);
    struct row_key from = *groups;
    enum status status =
        row_find(s->view, KEY(&sched_table, serial), s->err); /* a deleted job has its rows for a while */
    if (status)
        return or_absent(status);
    status = read_first_turn(s, serial);
    for (int i = 0; !status && i < GROUPS_READ_OF_JOB && s->groups_left > 0; i++, s->groups_left--) {
        struct rows rows = rows_from(s->view, groups, &from, s->err);
        status = rows_first_key(&rows);
        if (status)
            continue;
        status = read_first_call(s, serial, key_text(&rows.key, 1));
        from = call_key_behind_group(serial, key_text(&rows.key, 1));
    }
    return or_absent(status);
}

enum status state_oldest_call(struct state_view *view, int64_t *at_ms, struct error *err)
{
    struct search s = {.view = view, .at_ms = *at_ms, .groups_left = GROUPS_READ, .err = err};
    struct rows jobs = rows_of(view, KEY(&call_counts_table), err);
    enum status status = STATUS_OK;
    for (int i = 0; !status && i < JOBS_READ && rows_next_key(&jobs); i++)
        status = read_job(&s, key_number(&jobs.key, 0));
    TRY(rows_end(&jobs, status));
    *at_ms = s.at_ms;
    return STATUS_OK;
}
