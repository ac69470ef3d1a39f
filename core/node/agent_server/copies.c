/* Compares the copies of an agent with the state: proposes what the agent says, and sends what the state orders. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/zoneinfo.h"
#include "node/agent_server/server_internal.h"
#include "node/runner/copies.h"
#include "state/copies/read.h"

enum {
    COPIES_AT_ONCE = 64,     /* of one agent, before the others have their turn */
    CONFIRMATIONS_MAX = 256, /* in one command */
    RECHECK_MS = 10 * 1000,  /* for a copy that could not be sent */
    /* An order without a confirmation is repeated after these times, and in between the time doubles. */
    REPEAT_FIRST_MS = 10 * 1000,
    REPEAT_MAX_MS = 5 * 60 * 1000,
    DIFFERS_MS = 60 * 1000, /* then it is a problem */
    /* Log entries for what an agent says without being asked: a burst, then one in so many ms. */
    CONFIRM_BURST = 2 * PROTOCOL_COPIES_MAX,
    CONFIRM_EVERY_MS = 500,
};

/* A job of which linked agents have copies. */
struct copied_job {
    struct id id;
    struct server_place stale;
    struct server_queue copies;
    uint64_t serial, stamp;          /* 0: it is deleted, or not known */
    bool awaits_handover, has_newer; /* has_newer: a host has a newer copy than the cluster */
};

/* What one link knows about one copy. It is in the agent's `stale`, in the outbox of copies, or up to date. */
struct known_copy {
    struct server_place of_job, place;
    struct agent *agent;
    struct copied_job *job;
    /* From the newest COPY; without one, DROPPED and zeros. */
    uint8_t stage; /* enum protocol_copy_stage */
    bool is_adopted, has_results, has_left, runs_once;
    bool is_listed; /* the agent has a record of it */
    struct copy_held held;
    int64_t start_after_ms, last_due_ms;
    char *texts; /* name, text and zone, until they are confirmed; NULL: all are empty */

    bool is_unconfirmed; /* the state may lack these values */
    bool is_proposed;    /* they are in the batch that is on its way */
    bool is_answer;      /* to an order, so that the limit does not count them */
    bool is_declined;    /* a drop has answered the JOB, which causes the next JOB */
    bool awaits_stamp;   /* a COPY without `sent_stamp` is older than the JOB */
    bool is_unknown;     /* the stage of its row */
    bool is_document_asked;
    uint8_t order; /* the newest on this link: PROTOCOL_JOB, PROTOCOL_DROP; 0: none */
    int64_t order_epoch;
    uint64_t sent_stamp;
    int64_t differs_ms; /* since when the agent has not confirmed what the state orders; 0: it has */
    int64_t repeat_ms;  /* when the order is sent again */
};

/* --- the tables --- */

static void mark(struct agent_server *server, struct known_copy *copy)
{
    if (copy->place.queue == NULL) /* one in the outbox is marked when it is settled */
        server_queue_add(&copy->agent->copies.stale, &copy->place);
    agent_wake(server, copy->agent);
}

void copies_mark_all(struct agent_server *server, struct agent *agent)
{
    struct known_copy *copy;
    for (uint32_t cursor = 0; (copy = map_next(&agent->copies.by_job, &cursor)) != NULL;)
        mark(server, copy);
}

static struct copied_job *job_need(struct agent_server *server, const struct id *id)
{
    struct copied_job *job = map_get(&server->copied_jobs, id, sizeof *id);
    if (job != NULL || (job = calloc(1, sizeof *job)) == NULL)
        return job;
    job->id = *id;
    if (map_put(&server->copied_jobs, &job->id, sizeof *id, job, NULL) != STATUS_OK) {
        free(job);
        return NULL;
    }
    server_queue_add(&server->stale_jobs, &job->stale);
    return job;
}

static void copy_free(struct agent_server *server, struct known_copy *copy)
{
    struct copied_job *job = copy->job;
    server_queue_leave(&copy->of_job);
    server_queue_leave(&copy->place);
    if (job != NULL)
        (void)map_remove(&copy->agent->copies.by_job, &job->id, sizeof job->id);
    if (job != NULL && job->copies.count == 0) {
        server_queue_leave(&job->stale);
        free(map_remove(&server->copied_jobs, &job->id, sizeof job->id));
    }
    free(copy->texts);
    free(copy);
}

/* Finds or adds it, and marks it. NULL: out of memory; the link is closed. */
static struct known_copy *copy_need(struct agent_server *server, struct agent *agent, const struct id *id)
{
    struct known_copy *copy = map_get(&agent->copies.by_job, id, sizeof *id);
    if (copy == NULL && (copy = malloc(sizeof *copy)) != NULL) {
        *copy = (struct known_copy){
            .agent = agent, .job = job_need(server, id), .stage = PROTOCOL_COPY_DROPPED, .is_unconfirmed = true};
        if (copy->job != NULL && map_put(&agent->copies.by_job, &copy->job->id, sizeof *id, copy, NULL) == STATUS_OK) {
            server_queue_add(&copy->job->copies, &copy->of_job);
        } else {
            copy_free(server, copy);
            copy = NULL;
        }
    }
    if (copy != NULL)
        mark(server, copy);
    else
        channel_close(&server->channels, agent->channel);
    return copy;
}

void copies_forget(struct agent_server *server, struct agent *agent)
{
    struct known_copy *copy;
    for (uint32_t cursor = 0; (copy = map_next(&agent->copies.by_job, &cursor)) != NULL;)
        copy_free(server, copy);
    map_deinit(&agent->copies.by_job);
    agent->copies.is_listed = agent->copies.is_compared = false;
}

/* --- changes of the state --- */

static void mark_job(struct agent_server *server, struct copied_job *job)
{
    if (job == NULL)
        return;
    server_queue_add(&server->stale_jobs, &job->stale);
    agent_server_wake(server);
}

void copies_changed(struct agent_server *server, const struct state_change *change)
{
    struct job_brief brief;
    struct copied_job *job;
    struct error ignored; /* apply has just written it */
    if (change->kind == CHANGE_COPY) {
        struct agent *agent = map_get(&server->by_serial, &change->host, sizeof change->host);
        if (agent != NULL && agent->copies.is_listed)
            (void)copy_need(server, agent, &change->execution);
        mark_job(server, map_get(&server->copied_jobs, &change->execution, sizeof change->execution));
    } else if (server->copied_jobs.count == 0) {
        return;
    } else if (change->kind == CHANGE_JOB && job_spec_decode_brief(change->row, &brief, &ignored) == STATUS_OK) {
        mark_job(server, map_get(&server->copied_jobs, &brief.id, sizeof brief.id));
    } else if (runner_change_touches_stamps(change)) {
        for (uint32_t cursor = 0; (job = map_next(&server->copied_jobs, &cursor)) != NULL;)
            mark_job(server, job);
    }
}

/* False: the state cannot be read now, and the job stays stale. */
static bool refresh(struct agent_server *server, struct copied_job *job)
{
    struct job_copies all;
    struct error ignored; /* the next tick tries again */
    uint64_t stamp = 0;
    enum status status = state_get_job_copies(&server->view, &job->id, &all, &ignored);
    if (status == STATUS_OK && all.serial != 0)
        status = runner_job_stamp(server->config.runner, &server->view, (uint64_t)all.serial, &stamp, &ignored);
    server_queue_leave(&job->stale);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) {
        server_queue_add(&server->stale_jobs, &job->stale);
        return false;
    }
    const bool has_newer = all.counts[COPY_NEWER] > 0;
    if (stamp != job->stamp || job->awaits_handover != (all.handover_ms != 0) || job->has_newer != has_newer)
        for (struct server_place *place = job->copies.first; place != NULL; place = place->next)
            mark(server, OWNER_OF(place, known_copy, of_job));
    job->serial = (uint64_t)all.serial;
    job->stamp = stamp;
    job->has_newer = has_newer;
    job->awaits_handover = all.handover_ms != 0;
    return true;
}

void copies_refresh_jobs(struct agent_server *server, struct turn_slice slice)
{
    while (server->stale_jobs.first != NULL && refresh(server, OWNER_OF(server->stale_jobs.first, copied_job, stale)) &&
           !turn_slice_is_over(slice))
        continue;
}

/* --- what the agent says --- */

static void set_texts(struct agent_server *server, struct known_copy *copy, const char *name, const char *text,
                      const char *zone)
{
    const size_t name_size = strlen(name) + 1, text_size = strlen(text) + 1;
    free(copy->texts);
    copy->is_unconfirmed = true;
    copy->is_proposed = false;
    if ((copy->texts = malloc(name_size + text_size + strlen(zone) + 1)) == NULL) {
        channel_close(&server->channels, copy->agent->channel); /* the next link repeats them */
        return;
    }
    memcpy(copy->texts, name, name_size);
    memcpy(copy->texts + name_size, text, text_size);
    memcpy(copy->texts + name_size + text_size, zone, strlen(zone) + 1);
}

static bool is_zone(const char *name)
{
    struct buffer data;
    struct error ignored; /* the cluster then waits for the times of the job's zone, and reports them as missed */
    buffer_init(&data, ZONE_FILE_MAX);
    const bool is_known = zoneinfo_load(NULL, name, &data, &ignored) == STATUS_OK;
    buffer_deinit(&data);
    return is_known;
}

void copies_take(struct agent_server *server, struct agent *agent, const struct protocol_copy *said)
{
    struct known_copy *copy = copy_need(server, agent, &said->job);
    if (copy == NULL || (copy->awaits_stamp && said->stamp != copy->sent_stamp))
        return;
    if (!copy->is_listed && ++agent->copies.listed > PROTOCOL_COPIES_MAX) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_PROTOCOL, "the agent lists too many autonomous jobs");
        return;
    }
    copy->is_answer |= copy->awaits_stamp;
    copy->is_declined |= copy->awaits_stamp && said->stage == PROTOCOL_COPY_DROPPED;
    copy->awaits_stamp = false;
    copy->is_listed = true;
    copy->stage = (uint8_t)said->stage;
    copy->is_adopted = said->is_adopted;
    copy->has_results = said->has_results;
    copy->runs_once = said->runs_once;
    copy->held = (struct copy_held){said->version, said->changed_ms, (int64_t)said->stamp};
    copy->start_after_ms = said->start_after_ms;
    copy->last_due_ms = said->last_due_ms;
    copy->has_left = said->has_left;
    /* The job may get this zone, so the node must have it. */
    const bool has_zone = said->zone[0] != '\0' && is_zone(said->zone);
    set_texts(server, copy, said->name, said->text, has_zone ? said->zone : "");
}

bool copies_is_unconfirmed(const struct agent *agent, const struct id *job)
{
    const struct known_copy *copy = map_get(&agent->copies.by_job, job, sizeof *job);
    return (copy != NULL && copy->is_listed && copy->is_unconfirmed) ||
           map_get(&agent->lines.by_job, job, sizeof *job) != NULL;
}

bool copies_is_unknown(const struct agent *agent, const struct id *job)
{
    const struct known_copy *copy = map_get(&agent->copies.by_job, job, sizeof *job);
    return copy != NULL && copy->is_unknown;
}

/* False: the copy is between two stages that the state knows. `row` NULL: there is none. */
static bool describe(const struct known_copy *copy, const struct copy_row *row, struct copy_confirmation *ret)
{
    static const uint8_t stages[] = {[PROTOCOL_COPY_ACTIVE] = COPY_ACTIVE,
                                     [PROTOCOL_COPY_STOOD_DOWN] = COPY_STOOD_DOWN,
                                     [PROTOCOL_COPY_FAILED] = COPY_FAILED,
                                     [PROTOCOL_COPY_DROPPED] = COPY_DROPPED};
    *ret = (struct copy_confirmation){.job = copy->job->id,
                                      .host = copy->agent->serial,
                                      .link = copy->agent->number,
                                      .stage = stages[copy->stage],
                                      .epoch = copy->order != 0 ? copy->order_epoch
                                               : row != NULL    ? row->epoch
                                                                : 0,
                                      .held = copy->held,
                                      .start_after_ms = copy->start_after_ms,
                                      .last_due_ms = copy->last_due_ms,
                                      .is_adopted = copy->is_adopted};
    ret->has_left = copy->has_left && ret->stage == COPY_STOOD_DOWN;
    if (copy->texts != NULL) {
        const char *text = copy->texts + strlen(copy->texts) + 1;
        if (ret->stage == COPY_ACTIVE && copy->is_adopted)
            (void)snprintf(ret->zone, sizeof ret->zone, "%s", text + strlen(text) + 1);
        (void)snprintf(ret->name, sizeof ret->name, "%s", copy->texts);
        if (ret->stage == COPY_FAILED || ret->stage == COPY_STOOD_DOWN)
            (void)snprintf(ret->text, sizeof ret->text, "%s", text);
    }
    return copy->stage != PROTOCOL_COPY_ADOPTING && copy->stage != PROTOCOL_COPY_DROPPING;
}

static void note_confirmed(struct known_copy *copy)
{
    free(copy->texts);
    copy->texts = NULL;
    copy->is_unconfirmed = copy->is_answer = copy->is_declined = false;
}

void confirmations_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    struct copy_confirmation *items = malloc(CONFIRMATIONS_MAX * sizeof *items);
    struct server_place *place;
    uint32_t count = 0;
    while (items != NULL && count < CONFIRMATIONS_MAX && (place = outbox_take(outbox)) != NULL) {
        struct known_copy *copy = OWNER_OF(place, known_copy, place);
        struct copy_row row;
        struct error ignored; /* as without a row */
        bool has_row = state_get_copy(&server->view, &copy->job->id, copy->agent->serial, &row, &ignored) == STATUS_OK;
        copy->is_proposed = describe(copy, has_row ? &row : NULL, &items[count]);
        count += copy->is_proposed;
    }
    if (count > 0)
        copy_confirm_encode(items, count, out);
    outbox->is_needless = items != NULL && out->size == 0 && out->failed == STATUS_OK;
    free(items);
}

void confirmations_settle(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct known_copy *copy = OWNER_OF(place, known_copy, place);
    if (copy->is_proposed && !has_failed)
        note_confirmed(copy);
    copy->is_answer |= has_failed;
    mark(server, copy);
}

/* --- what the state orders --- */

static void recheck_later(const struct agent_server *server, struct agent *agent, int64_t ms)
{
    if (agent->copies.recheck_ms == 0 || agent->copies.recheck_ms > server->now_ms + ms)
        agent->copies.recheck_ms = server->now_ms + ms;
}

/* Users see why a copy does not arrive, although its agent has said nothing. */
static void fail(struct agent_server *server, struct known_copy *copy, const struct copy_row *row, const char *why)
{
    char text[COPY_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "%.*s", (int)utf8_cut(why, strlen(why), COPY_TEXT_MAX), why);
    if (copy->stage == PROTOCOL_COPY_FAILED)
        return;
    copy->stage = PROTOCOL_COPY_FAILED;
    set_texts(server, copy, row->name, text, "");
    mark(server, copy);
}

static void send_job(struct agent_server *server, struct known_copy *copy, const struct copy_recipient *recipient)
{
    struct agent *agent = copy->agent;
    struct buffer bytes;
    struct error err = {.message = ""};
    enum status status =
        runner_job_copy(server->config.runner, &server->view, copy->job->serial, recipient, &bytes, &err);
    if (status == STATUS_OK) {
        agent_send(server, agent, PROTOCOL_JOB,
                   &(struct protocol_order){copy->job->id, recipient->stamp, .copy = buffer_bytes(&bytes)});
        copy->order = PROTOCOL_JOB;
        copy->order_epoch = recipient->row->epoch;
        copy->sent_stamp = recipient->stamp;
        copy->awaits_stamp = true;
    } else {
        recheck_later(server, agent, RECHECK_MS);
        if (status == STATUS_TOO_LARGE || status == STATUS_INVALID)
            fail(server, copy, recipient->row, err.message);
    }
    runner_assignment_deinit(&bytes);
}

static void send_drop(struct agent_server *server, struct known_copy *copy, const struct copy_row *row)
{
    if (copy->order == PROTOCOL_DROP && copy->order_epoch == row->epoch)
        return;
    agent_send(server, copy->agent, PROTOCOL_DROP,
               &(struct protocol_order){copy->job->id, .keeps_line = row->keeps_line != 0});
    copy->order = PROTOCOL_DROP;
    copy->order_epoch = row->epoch;
    copy->sent_stamp = 0;
    copy->awaits_stamp = false;
    copy->is_answer = true;
}

/* --- orders that the agent does not confirm --- */

static void end_difference(struct known_copy *copy)
{
    char id[ID_TEXT_SIZE];
    struct differences *set = &copy->agent->differences.set;
    if (copy->differs_ms == 0)
        return;
    copy->differs_ms = 0;
    id_format(JOB_ID_PREFIX, &copy->job->id, id);
    differences_end(set, DIFFERENCE_ORDER, &copy->job->id, NULL);
    differences_end(set, DIFFERENCE_ORDER, NULL, id);
}

/* Other copies that the cluster does not know run by themselves. */
static bool holds_line_for_nobody(const struct known_copy *copy, const struct copy_row *row)
{
    return row->stage == COPY_UNKNOWN && copy->runs_once && copy->stage == PROTOCOL_COPY_ACTIVE &&
           copy->job->serial == 0;
}

/* A deleted job can have no problem, so its id stands for it in one of the hosts. */
static void put_difference(const struct known_copy *copy, const struct copy_row *row, enum copy_order order)
{
    static const char remedy[] = "chronosctl host jobs";
    struct differences *set = &copy->agent->differences.set;
    const char *why = row->text[0] != '\0' ? row->text : "the agent does not answer";
    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &row->job, id);
    if (holds_line_for_nobody(copy, row)) {
        differences_put(
            set, DIFFERENCE_ORDER, NULL, id, "chronosctl host jobs --unknown",
            "nothing runs the line of %.100s, because a restore has lost that job; host drop gives the line "
            "back to cron",
            row->name);
        return;
    }
    if (copy->job->serial == 0) {
        differences_end(set, DIFFERENCE_ORDER, &row->job, NULL);
        differences_put(set, DIFFERENCE_ORDER, NULL, id, remedy, "still has the deleted job %s: %s", row->name, why);
        return;
    }
    differences_put(set, DIFFERENCE_ORDER, &row->job, NULL, remedy, "%s: %s",
                    order == COPY_ORDER_DROP ? "has not given the job up" : "has not confirmed the present version",
                    why);
}

/* The agent reports what is wrong with an adopted line by itself, and a repeated order would not help there. */
static bool is_confirmed(const struct known_copy *copy, const struct copy_row *row, enum copy_order order,
                         uint64_t stamp)
{
    if (order == COPY_ORDER_DROP)
        return copy->stage == PROTOCOL_COPY_DROPPING || copy->stage == PROTOCOL_COPY_DROPPED;
    if (order != COPY_ORDER_SEND && order != COPY_ORDER_UPDATE)
        return !holds_line_for_nobody(copy, row);
    const bool has_failed =
        copy->stage == PROTOCOL_COPY_FAILED &&
        (!row->is_adopted || strncmp(row->text, PROTOCOL_CANNOT_STORE, strlen(PROTOCOL_CANNOT_STORE)) == 0);
    return !copy->awaits_stamp && !has_failed && (uint64_t)copy->held.stamp == stamp;
}

/* Forgets that the order was sent, if its time is over. */
static void insist(struct agent_server *server, struct known_copy *copy, const struct copy_row *row,
                   enum copy_order order)
{
    if (copy->differs_ms == 0) {
        copy->differs_ms = server->now_ms;
        copy->repeat_ms = server->now_ms + REPEAT_FIRST_MS;
    }
    const int64_t age_ms = server->now_ms - copy->differs_ms;
    if (server->now_ms >= copy->repeat_ms) {
        copy->repeat_ms = server->now_ms + (age_ms < REPEAT_MAX_MS ? age_ms : REPEAT_MAX_MS);
        copy->order = order == COPY_ORDER_DROP ? 0 : copy->order;
        copy->sent_stamp = 0;
        copy->awaits_stamp = false;
    }
    recheck_later(server, copy->agent, copy->repeat_ms - server->now_ms);
    if (age_ms >= DIFFERS_MS)
        put_difference(copy, row, order);
    else
        recheck_later(server, copy->agent, DIFFERS_MS - age_ms);
}

/* After a restore, another host may run the job by an edit that the snapshot lacks. */
static bool must_wait(struct agent_server *server, const struct known_copy *copy, const struct copy_row *row)
{
    if (row->stage != COPY_PENDING || row->held.version != 0 || copy->sent_stamp != 0)
        return false;
    if (copy->job->has_newer || !restore_awaits_hosts(server))
        return copy->job->has_newer;
    recheck_later(server, copy->agent, 0);
    return true;
}

/* False: the state cannot be read now. */
static bool obey(struct agent_server *server, struct known_copy *copy, const struct copy_row *row)
{
    struct agent *agent = copy->agent;
    struct copy_recipient recipient = {
        .row = row, .is_drained = agent->copies.is_drained, .agent_version = agent->facts.version};
    enum copy_order order;
    struct error ignored; /* the caller tries again */
    if (state_get_copy_order(&server->view, row, &order, &recipient.start_after_ms, &ignored) != STATUS_OK ||
        (copy->job->stale.queue != NULL && !refresh(server, copy->job)))
        return false;
    recipient.stamp = copy_stamp(copy->job->stamp, row->epoch, recipient.is_drained);
    copy->is_document_asked &= order == COPY_ORDER_FETCH;
    if (order == COPY_ORDER_SEND && must_wait(server, copy, row))
        order = COPY_ORDER_NONE;
    if (is_confirmed(copy, row, order, recipient.stamp))
        end_difference(copy);
    else
        insist(server, copy, row, order);
    if (order == COPY_ORDER_DROP)
        send_drop(server, copy, row);
    else if (order == COPY_ORDER_FETCH && !copy->is_document_asked)
        return copy->is_document_asked = transfers_want_document(server, agent, &row->job);
    else if (copy->job->serial != 0 && recipient.stamp != copy->sent_stamp &&
             (order == COPY_ORDER_SEND ||
              (order == COPY_ORDER_UPDATE && (copy->sent_stamp != 0 || recipient.stamp != (uint64_t)row->held.stamp))))
        send_job(server, copy, &recipient);
    return true;
}

/* The state has no use for the copy. */
static void let_go(struct agent_server *server, struct known_copy *copy)
{
    end_difference(copy);
    if (copy->stage != PROTOCOL_COPY_DROPPED || copy->has_results || copy->awaits_stamp)
        return;
    if (copy->is_listed)
        agent_send(server, copy->agent, PROTOCOL_FORGET, &(struct protocol_order){.job = copy->job->id});
    copy->agent->copies.listed -= copy->is_listed;
    copy_free(server, copy);
}

bool copies_may_confirm(const struct agent_server *server, struct agent *agent)
{
    return agent_server_may_spend(server, &agent->spent.confirmations_ms, CONFIRM_BURST, CONFIRM_EVERY_MS);
}

static bool may_confirm(const struct agent_server *server, const struct known_copy *copy)
{
    if (copy->is_declined)
        return agent_may_change(server, copy->agent);
    return copy->is_answer || copies_may_confirm(server, copy->agent);
}

/* The line was adopted again while the host was away. The agent's old stage would replace that order. */
static bool precedes_adoption(const struct known_copy *copy, const struct copy_row *row)
{
    return row != NULL && row->stage == COPY_PENDING && row->is_adopted && copy->order == 0 &&
           copy->stage == PROTOCOL_COPY_STOOD_DOWN && copy->held.updated_ms == row->held.updated_ms;
}

/* False: not now. */
static bool compare(struct agent_server *server, struct known_copy *copy)
{
    struct agent *agent = copy->agent;
    struct copy_row found;
    struct copy_confirmation item;
    struct error ignored; /* the caller tries again */
    enum status status = state_get_copy(&server->view, &copy->job->id, agent->serial, &found, &ignored);
    const struct copy_row *row = status == STATUS_OK ? &found : NULL;
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return false;
    copy->is_unknown = row != NULL && row->stage == COPY_UNKNOWN;
    if (copy->is_unconfirmed && !precedes_adoption(copy, row) && describe(copy, row, &item) &&
        copy_confirmation_is_news(row, &item)) {
        if (!may_confirm(server, copy))
            return false;
        outbox_add(server, OUTBOX_COPY, &copy->place);
        return true;
    }
    if (copy->is_unconfirmed)
        note_confirmed(copy);
    if (row != NULL && row->stage != COPY_DROPPED && !row->is_line)
        return obey(server, copy, row);
    let_go(server, copy);
    return true;
}

/* Adds the rows that the agent's list lacks. */
static bool walk(struct agent_server *server, struct agent *agent)
{
    struct agent_copies *copies = &agent->copies;
    struct copy_row row;
    struct error ignored; /* the caller tries again */
    for (int i = 0; i < COPIES_AT_ONCE; i++) {
        enum status status = state_next_copy_of_host(
            &server->view, agent->serial, id_is_zero(&copies->walked) ? NULL : &copies->walked, &row, &ignored);
        copies->needs_walk = status != STATUS_NOT_FOUND;
        if (status != STATUS_OK)
            return !copies->needs_walk;
        copies->walked = row.job;
        if (row.stage != COPY_DROPPED && row.is_line)
            lines_note_stored(server, agent, &row.job);
        else if (row.stage != COPY_DROPPED)
            (void)copy_need(server, agent, &row.job);
    }
    agent_wake(server, agent);
    return true;
}

/* An agent that has just started waits for this before it runs its copies. */
static void tell_compared(struct agent_server *server, struct agent *agent)
{
    struct agent_copies *copies = &agent->copies;
    const struct known_copy *copy;
    if (copies->is_compared || copies->needs_walk)
        return;
    bool differs = false;
    for (uint32_t cursor = 0; (copy = map_next(&copies->by_job, &cursor)) != NULL; differs |= copy->differs_ms != 0)
        if (copy->place.queue != NULL)
            return;
    if (!differs) /* otherwise a problem from the link before stays */
        differences_clear(&agent->differences.set, DIFFERENCE_ORDER);
    copies->is_compared = true;
    if (copies->by_job.count > 0)
        agent_send(server, agent, PROTOCOL_COMPARED, NULL);
}

void copies_work(struct agent_server *server, struct agent *agent)
{
    struct agent_copies *copies = &agent->copies;
    if (!copies->is_listed)
        return;
    if (copies->needs_walk && !walk(server, agent))
        recheck_later(server, agent, 0);
    for (int i = 0; i < COPIES_AT_ONCE && copies->stale.first != NULL; i++) {
        struct known_copy *copy = OWNER_OF(copies->stale.first, known_copy, place);
        if (channel_is_congested(agent->channel) || server->channels.unsent > CHANNELS_UNSENT_MAX) {
            agent->has_waiting = true;
            return;
        }
        server_queue_leave(&copy->place);
        if (!compare(server, copy))
            recheck_later(server, agent, 0);
    }
    if (copies->stale.first != NULL)
        agent_wake(server, agent);
    else
        tell_compared(server, agent);
}
