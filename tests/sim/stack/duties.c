/* Locks, delays, limits and pauses: users create jobs that have them, and the model checks what comes of it. One job
 * depends on another, and a notifier reports on all. */
#include "stack_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "state/tables.h"

static const char lock_name[] = "disk";

/* --- users --- */

void duties_draw(struct sim *sim, struct job_spec *spec)
{
    if (!sim->model->duties.has_rules)
        return;
    if (sim_below(sim, 3) == 0)
        spec->rules.max_runs = 1 + (int64_t)sim_below(sim, 20);
    if (sim_below(sim, 3) == 0)
        spec->rules.jitter_ms = 1 + (int64_t)sim_below(sim, 60000);
    if (spec->rules.jitter_ms > 30000) /* with shorter periods, the delay is less than the clock skew */
        spec->schedules[0] = "*/30 * * * * *";
    if (sim_below(sim, 3) == 0)
        spec->rules.locks = (struct bytes){lock_name, sizeof lock_name};
}

static struct job_put put_of(struct sim *sim, struct node *node, const char *name)
{
    struct job_put put = {.id = id_next(&sim->model->ids, stack_now(sim, node)),
                          .mark_ms = stack_now(sim, node),
                          .spec = {.enabled = true,
                                   .concurrency = CONCURRENCY_ALLOW,
                                   .on_node_loss = NODE_LOSS_RETRY,
                                   .catchup_limit = 1,
                                   .timeout_ms = 60000,
                                   .retry = {.max_attempts = 2,
                                             .initial_interval_ms = 1000,
                                             .max_interval_ms = 1000,
                                             .multiplier_thousandths = 1000},
                                   .executor = "shell",
                                   .timezone = "UTC",
                                   .schedule_count = 1,
                                   .schedules = {"@manually"}},
                          .document = {"{\"name\":\"a\"}", 12}};
    (void)snprintf(put.spec.name, sizeof put.spec.name, "%s", name);
    return put;
}

static void create_child(struct sim *sim, struct node *node, const struct model_job *parent, struct buffer *command)
{
    struct job_put put = put_of(sim, node, "child");
    struct id *id = &sim->model->duties.parent_id; /* the same one, if it is tried again */
    uint8_t item[sizeof id->bytes + 1];
    if (id_is_zero(id))
        *id = parent->id;
    memcpy(item, id->bytes, sizeof id->bytes);
    item[sizeof item - 1] = LINK_ON_ANY;
    put.spec.rules.depends_count = 1;
    job_put_encode(&put, command);
    command_add_field(command, COMMAND_FIELD_DEPENDS, (struct bytes){item, sizeof item});
}

static void create_notifier(struct sim *sim, struct node *node, struct buffer *command)
{
    struct job_put put = put_of(sim, node, NOTIFIER_PREFIX "ops");
    put.spec.rules.tells = 1 << EVENT_FAILED | 1 << EVENT_RECOVERED;
    put.spec.rules.tells |= sim_below(sim, 2) == 0 ? 1 << EVENT_MISSED | 1 << EVENT_HELD | 1 << EVENT_BLOCKED : 0;
    put.spec.rules.tells_repeats = (int64_t)sim_below(sim, 2);
    put.spec.rules.group_wait_ms = (int64_t)sim_below(sim, 5000);
    job_put_encode(&put, command);
}

/* In the end there is no pause, so that all runs can end. */
static void set_pause(struct sim *sim, struct node *node, struct buffer *command)
{
    char document[128], from[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE];
    int64_t from_ms = stack_now(sim, node) + (int64_t)sim_below(sim, 10000);
    struct resource_put put = {.kind = RESOURCE_PAUSE, .name = "p"};
    time_format(from_ms, from);
    time_format(from_ms + 1000 + (int64_t)sim_below(sim, 60000), until);
    (void)snprintf(document, sizeof document, "{\"from\":\"%s\",\"until\":\"%s\"}", from, until);
    if (!sim->calm)
        put.document = (struct bytes){document, strlen(document)};
    resource_put_encode(&put, command);
}

static const struct model_job *any_parent(struct sim *sim)
{
    const struct model_job *job = &sim->model->jobs[sim_below(sim, sim->model->job_count)];
    return job->on_all || job->is_in_flow || job->serial == sim->model->duties.notifier ? NULL : job;
}

bool duties_command(struct sim *sim, struct node *node, struct buffer *command)
{
    const struct duties *duties = &sim->model->duties;
    bool has_room = sim->model->job_count - sim->model->flow.job_count + 2 < DRAWN_JOBS_MAX && !sim->calm;
    const struct model_job *parent = sim->model->job_count > 0 ? any_parent(sim) : NULL;
    if (!duties->has_rules || sim_below(sim, 4) > 0)
        return false;
    if (duties->child == 0 && has_room && parent != NULL)
        create_child(sim, node, parent, command);
    else if (duties->notifier == 0 && has_room)
        create_notifier(sim, node, command);
    else if (duties->has_pauses && (!sim->calm || duties->paused_until_ms != 0))
        set_pause(sim, node, command);
    else
        return false;
    return true;
}

bool duties_stay(const struct sim *sim, const struct model_job *job)
{
    return job->serial == sim->model->duties.child || job->serial == sim->model->duties.notifier ||
           (sim->calm && job->parent_count > 0);
}

/* --- changes --- */

static int64_t time_after(const char *text, const char *key)
{
    const char *at = strstr(text, key);
    int64_t ms = 0;
    struct error ignored;
    bool is_time =
        at != NULL && time_parse(at + strlen(key), strcspn(at + strlen(key), "\""), &ms, &ignored) == STATUS_OK;
    return is_time ? ms : 0;
}

void duties_resource(struct sim *sim, struct bytes change)
{
    struct duties *duties = &sim->model->duties;
    struct reader r = reader_of(change.data, change.size);
    struct resource_row row;
    char text[128] = "";
    (void)take_blob(&r);
    duties->changed_ms = sim->model->applied_ms;
    duties->paused_from_ms = duties->paused_until_ms = 0;
    if (r.at == r.end)
        return;
    STACK_OK(sim, row_decode(&resources_table, ((struct bytes){r.at, (size_t)(r.end - r.at)}), &row, &stack_error));
    (void)snprintf(text, sizeof text, "%.*s", (int)row.document.size, (const char *)row.document.data);
    duties->paused_from_ms = time_after(text, "\"from\":\"");
    duties->paused_until_ms = time_after(text, "\"until\":\"");
}

void duties_job(struct sim *sim, struct model_job *job, const struct job_spec *spec)
{
    struct duties *duties = &sim->model->duties;
    const struct model_job *parent = sim->model->jobs;
    if ((spec->enabled && !job->enabled) || spec->rules.max_runs != job->max_runs)
        job->counted = 0;
    job->max_runs = spec->rules.max_runs;
    job->jitter_ms = spec->rules.jitter_ms;
    job->needs_lock = spec->rules.locks.size > 0;
    job->lets_one_wait = spec->concurrency == CONCURRENCY_QUEUE;
    if (strcmp(spec->name, NOTIFIER_PREFIX "ops") == 0) {
        duties->notifier = job->serial;
        duties->tells = spec->rules.tells;
        duties->tells_repeats = spec->rules.tells_repeats != 0;
    }
    if (strcmp(spec->name, "child") != 0 || duties->child != 0)
        return;
    duties->child = job->serial;
    while (id_compare(&parent->id, &duties->parent_id) != 0)
        parent++;
    job->parents[job->parent_count++] = parent;
    job->on = LINK_ON_ANY;
}

/* A leader sees a pause when it applies it, which can be long after it was proposed. It may decide until then. */
void duties_due_time(struct sim *sim, const struct model_job *job, int64_t due_time_ms, bool is_paused)
{
    enum { UNSEEN_MS = 10000 };
    const struct duties *duties = &sim->model->duties;
    bool is_inside = due_time_ms >= duties->paused_from_ms && due_time_ms < duties->paused_until_ms;
    bool is_settled = duties->changed_ms == 0 || sim->model->wall_ms - duties->changed_ms > UNSEEN_MS;
    if (is_inside != is_paused && is_settled && !sim->model->sets_clock)
        sim_fail(sim, "pauses: a slot of job %llu is decided as if there were %s pause",
                 (unsigned long long)job->serial, is_inside ? "no" : "a");
}

static void check_lock(struct sim *sim)
{
    uint32_t held = 0;
    for (const struct model_run *run = sim->model->first_run; run != NULL; run = run->next)
        held += run->has_lock;
    if (held > 1)
        sim_fail(sim, "locks: %u runs hold one at once", held);
}

/* Leaders' clocks differ by a few seconds. */
static void check_delay(struct sim *sim, const struct model_job *job, const struct open_run *open)
{
    enum { APART_MS = 9000 };
    int64_t next_ms, most_ms = job->jitter_ms;
    if (most_ms == 0 || sim->model->sets_clock || open->trigger != TRIGGER_SCHEDULE || open->attempt != 1)
        return;
    if (schedule_next(job->schedule, open->scheduled_ms, &next_ms) && next_ms - open->scheduled_ms < most_ms)
        most_ms = next_ms - open->scheduled_ms;
    int64_t delay_ms =
        (int64_t)(hash64((uint64_t)open->scheduled_ms, job->id.bytes, sizeof job->id.bytes) % (uint64_t)most_ms);
    if (sim->model->wall_ms + APART_MS < open->scheduled_ms + delay_ms)
        sim_fail(sim, "jitter: a run of job %llu starts %lld ms too early", (unsigned long long)job->serial,
                 (long long)(open->scheduled_ms + delay_ms - sim->model->wall_ms));
}

static void count_run(struct sim *sim, struct model_job *job)
{
    job->counted++;
    if (job->max_runs > 0 && job->counted > job->max_runs)
        sim_fail(sim, "max_runs: job %llu has %lld runs", (unsigned long long)job->serial, (long long)job->counted);
}

void duties_open(struct sim *sim, struct model_job *job, struct model_run *run, const struct open_run *open)
{
    bool is_new = run->phase == 0, is_due_time = open->trigger == TRIGGER_SCHEDULE || open->trigger == TRIGGER_CATCHUP;
    if (is_new && is_due_time && !job->on_all)
        count_run(sim, job);
    run->has_lock = open->extras.locks.size > 0;
    if (run->has_lock)
        check_lock(sim);
    if (open->attempt > run->attempt)
        check_delay(sim, job, open);
}

void duties_closed(struct sim *sim, const struct state_change *change)
{
    const struct model_run *run = model_find(sim, &change->execution);
    const bool is_due_time = run != NULL && (run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP);
    const bool gave_way = change->reason == REASON_SUPERSEDED && is_due_time && run->attempt == 0;
    if (change->reason == REASON_MISSED || change->reason == REASON_CATCHUP_LIMIT || gave_way)
        model_job_of(sim, change->serial)->counted--; /* it waited for its node or its turn in vain, and never ran */
}
