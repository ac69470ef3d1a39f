/* HOST_LINES: hosts get and lose the lines of watched jobs. */
#include <stdio.h>

#include "state/copies/apply/copies_internal.h"
#include "state/hosts/read.h"
#include "state/problems/apply/problems_internal.h"
#include "state/watched/apply/watched_internal.h"

static const char deleted[] = "the line or its user is deleted";

/* Neighbouring items of one job share it. */
struct listing {
    struct apply *a;
    struct job_of_copies j;
    bool is_open;
    char left[HOST_NAME_TEXT_SIZE]; /* the first host whose line is deleted; "": none */
};

enum status watched_follow_deleted_lines(const struct job_of_copies *j, const char *host)
{
    const struct problem_key key = {.serial = j->spec.serial, .kind = PROBLEM_CRON_LINES};
    struct job_problems p;
    struct problem problem;
    enum status status = job_problems_open(j->a, key.serial, &p);
    if (status || (status = problem_load(&p, &key, &problem)))
        return status;
    const bool is_new = problem_is_new(&problem);
    p.recovery.closes = TROUBLE_HELD;
    if (host == NULL)
        return job_problems_close(&p, problem_close(&p, &problem));
    if (is_new) {
        problem.since_ms = j->a->wall_ms;
        problem.troubles = TROUBLE_HELD;
        (void)snprintf(problem.hosts, sizeof problem.hosts, "%s", host);
        (void)snprintf(problem.remedy, sizeof problem.remedy, "chronosctl cron list --hosts %.200s", host);
        (void)snprintf(problem.failed.error, sizeof problem.failed.error, "%s: %s", host, deleted);
    }
    problem.last_ms = j->a->wall_ms;
    problem.count = problem.failed.count = problem.host_count = j->all.deleted_lines;
    status = problem_save(&p, &problem);
    return job_problems_close(&p, status || !is_new ? status : problem_tell(&p, &problem, EVENT_HELD, GROWTH_NEW));
}

static enum status close_job(struct listing *l)
{
    const struct job_rules *rules = &l->j.spec.rules;
    const bool was_open = l->is_open;
    enum status status = STATUS_OK;
    l->is_open = false;
    if (l->left[0] != '\0' && l->j.all.deleted_lines > 0)
        status = rules->deadline != 0 || rules->max_silence_ms != 0 ? watched_follow_deleted_lines(&l->j, l->left)
                                                                    : copies_tell_of_leaving(&l->j, l->left, deleted);
    l->left[0] = '\0';
    return status || !was_open || !rules->watched ? status : watched_settle(&l->j);
}

static enum status open_job(struct listing *l, const struct id *job)
{
    if (l->is_open && id_compare(&l->j.id, job) == 0)
        return STATUS_OK;
    enum status status = close_job(l);
    if (!status)
        status = copies_open(l->a, job, &l->j);
    l->is_open = !status;
    return status;
}

/* The clock of a host may be ahead. */
static int64_t not_after_now(const struct apply *a, int64_t ms)
{
    return ms < a->wall_ms ? ms : a->wall_ms;
}

static struct copy_row copy_of(const struct apply *a, const struct line_report *item, const struct copy_row *before)
{
    if (item->is_in_inventory) {
        struct copy_row back = *before;
        back.has_left = 0;
        return back;
    }
    struct copy_row copy = {.job = item->job,
                            .host = (uint32_t)item->host,
                            .is_line = 1,
                            .is_untried = before != NULL ? before->is_untried : item->is_from_takeover != 0,
                            .stage = item->is_gone ? COPY_DROPPED : COPY_ACTIVE,
                            .since_ms = a->wall_ms,
                            .start_after_ms = not_after_now(a, item->start_after_ms)};
    if (!item->is_gone)
        return copy;
    if (before != NULL)
        copy.start_after_ms = before->start_after_ms;
    copy.last_due_ms = not_after_now(a, item->last_due_ms);
    copy.has_left = item->has_left != 0;
    return copy;
}

/* NOT_FOUND, TOO_MANY: the item is void. */
static enum status take_line(struct listing *l, const struct line_report *item)
{
    struct apply *a = l->a;
    struct job_of_copies *j = &l->j;
    const uint32_t serial = (uint32_t)item->host;
    const struct copy_row *before;
    struct copy_row stored;
    struct host_row host;
    enum status status = state_get_host(&a->view, serial, &host, a->err);
    if (status || host.link != item->link)
        return status ? status : STATUS_NOT_FOUND;
    if ((status = open_job(l, &item->job)) || (status = load_copy(j, serial, &stored, &before)) ||
        !line_report_is_news(before, item))
        return status;
    if (before == NULL && (status = state_find_room_for_line(&a->view, &j->census, serial, j->exists, a->err)))
        return status;
    if (!j->exists &&
        ((status = close_job(l)) || (status = watched_create(a, item)) || (status = open_job(l, &item->job))))
        return status;
    if (!j->spec.rules.watched)
        return STATUS_NOT_FOUND;
    const struct copy_row copy = copy_of(a, item, before);
    if (copy.has_left && before != NULL && l->left[0] == '\0')
        memcpy(l->left, host.name, sizeof l->left);
    return write_copy(j, before, &copy);
}

enum status apply_host_lines(struct apply *a)
{
    struct listing l = {.a = a};
    struct line_report item;
    enum status status = STATUS_OK;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !status; i++) {
        take_line_report(&a->body, &item);
        if (a->body.failed)
            break;
        status = take_line(&l, &item);
        if (status == STATUS_NOT_FOUND || status == STATUS_TOO_MANY) {
            apply_void_item(a, status);
            status = STATUS_OK;
        }
    }
    if (!status)
        status = close_job(&l);
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}
