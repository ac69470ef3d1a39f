#include "agent/autonomous/autonomy.h"

#include "agent/cron/adoptions.h"
#include "agent/keeper.h"
#include "lib/base/codec.h"
#include "lib/base/system_clock.h"
#include "lib/base/zoneinfo.h"

/* --- the machine --- */

static int64_t wall_ms(void *arg)
{
    (void)arg;
    return clock_wall_ms();
}

static int64_t boot_ms(void *arg)
{
    (void)arg;
    return clock_boot_ms();
}

static bool is_paused(void *arg)
{
    const struct keeper *keeper = arg;
    return keeper->journal.is_paused;
}

static uint32_t places(void *arg)
{
    const struct keeper *keeper = arg;
    const uint32_t taken = assigned_running(&keeper->assigned);
    return keeper->settings.max_runs > taken ? keeper->settings.max_runs - taken : 0;
}

/* The attempt has another name if it is a trial, or if the job was renamed. */
static bool runs_job(const struct keeper *keeper, const struct assigned *assigned, const char *job)
{
    if (assigned->watch < 0)
        return false;
    if (strcmp(assigned->record.job, job) == 0)
        return true;

    const struct kept_copy *kept = copies_find(keeper->autonomy.copies, &assigned->record.counts_for);
    const bool has_copy = kept != NULL && kept->job != NULL;
    return has_copy && strcmp(kept->job->spec.name, job) == 0;
}

static uint32_t count_assigned(void *arg, const char *job)
{
    const struct keeper *keeper = arg;
    uint32_t count = 0;
    for (const struct assigned *assigned = keeper->assigned.first; assigned != NULL; assigned = assigned->next)
        count += runs_job(keeper, assigned, job);
    return count;
}

static bool runs_other_work(void *arg, const char *job)
{
    const struct keeper *keeper = arg;
    for (const struct assigned *assigned = keeper->assigned.first; assigned != NULL; assigned = assigned->next)
        if (runs_job(keeper, assigned, job) && !assigned->is_plain)
            return true;
    return false;
}

static void replace_assigned(void *arg, const char *job)
{
    const struct keeper *keeper = arg;
    for (const struct assigned *assigned = keeper->assigned.first; assigned != NULL; assigned = assigned->next)
        if (runs_job(keeper, assigned, job))
            supervisor_cancel(assigned->watch, REASON_REPLACED);
}

static int64_t crontab_changed_ms(void *arg, const struct id *job)
{
    const struct keeper *keeper = arg;
    return adoptions_changed_ms(keeper->adoptions, job);
}

static enum status launch(void *arg, struct supervisor_slot slot, const struct run_assignment *assignment,
                          int *ret_watch, struct error *err)
{
    return assigned_launch(arg, slot, assignment, 0, ret_watch, err);
}

static bool can_send(void *arg)
{
    const struct keeper *keeper = arg;
    return keeper->connection.stage == CONNECTION_UP && uplink_has_room(&keeper->connection.uplink);
}

static void send_message(void *arg, enum protocol_type type, const void *body)
{
    struct keeper *keeper = arg;
    uplink_send(&keeper->connection.uplink, type, body);
}

struct copies_host autonomy_host(struct keeper *keeper)
{
    struct copies_host host = {.arg = keeper,
                               .data_dir = keeper->paths->data,
                               .runs_dir = keeper->paths->runs,
                               .start_boot_ms = system_start_read(),
                               .zones = {.load = zoneinfo_load, .stamp = zoneinfo_stamp},
                               .wall_ms = wall_ms,
                               .boot_ms = boot_ms,
                               .is_paused = is_paused,
                               .places = places,
                               .assigned = count_assigned,
                               .runs_other_work = runs_other_work,
                               .replace_assigned = replace_assigned,
                               .crontab_changed_ms = crontab_changed_ms,
                               .launch = launch,
                               .can_send = can_send,
                               .send = send_message};
    memcpy(host.boot_id, keeper->boot_id, sizeof host.boot_id);
    host.jitter_seed = (uint32_t)hash64(0, keeper->identity.name, strlen(keeper->identity.name));
    return host;
}

enum status autonomy_open(struct keeper *keeper, struct error *err)
{
    struct copies_host host = autonomy_host(keeper);
    host.boot = &keeper->boot;
    if (copies_open(&host, &keeper->autonomy.copies, err) != STATUS_OK)
        return err->code;
    copies_await_orders(keeper->autonomy.copies);
    return STATUS_OK;
}

void autonomy_close(struct autonomy *autonomy)
{
    if (autonomy->copies != NULL)
        copies_flush(autonomy->copies);
    copies_close(autonomy->copies);
    autonomy->copies = NULL;
}

/* --- adopted lines: the stage of a copy follows that of its line --- */

static void order_adoption(struct keeper *keeper, struct kept_copy *kept)
{
    const struct job_copy *job = kept->job;
    const struct adoption_order order = {
        .job = kept->id, .entry = job->cron_entry, .digest = job->cron_digest, .path = job->cron_path};
    struct error err;
    if (adoptions_order(keeper->adoptions, &order, &err) != STATUS_OK)
        copy_set_stage(keeper->autonomy.copies, kept, KEPT_FAILED, err.message);
}

static void take_stage(struct copies *copies, struct kept_copy *kept, const struct adoption_state *line)
{
    copy_set_left(kept, line->stage == ADOPTION_LOST);
    copy_set_zone(copies, kept, line->zone, line->zone_ms);
    if (line->stage == ADOPTION_PENDING || line->stage == ADOPTION_FAILED || line->stage == ADOPTION_LOST) {
        copy_set_stage(copies, kept, line->stage == ADOPTION_PENDING ? KEPT_TO_ADOPT : KEPT_FAILED, line->text);
        return;
    }
    if (kept->stage == KEPT_TO_ADOPT || kept->stage == KEPT_FAILED)
        copy_start_after(copies, kept, line->since_ms != 0 ? line->since_ms : clock_wall_ms());
    copy_set_stage(copies, kept, line->stage == ADOPTION_STOOD_DOWN ? KEPT_STOOD_DOWN : KEPT_ACTIVE, line->text);
}

static void follow_line(struct keeper *keeper, struct kept_copy *kept)
{
    struct copies *copies = keeper->autonomy.copies;
    const bool is_ordered = kept->order != KEPT_STAY;
    struct adoption_state line = adoptions_look(keeper->adoptions, &kept->id);
    if (line.stage == ADOPTION_NONE && kept->job != NULL && (!is_ordered || kept->stage == KEPT_ACTIVE))
        order_adoption(keeper, kept); /* also to find the marker of a line whose record is lost */
    if (is_ordered && line.stage != ADOPTION_RELEASING)
        adoptions_release(keeper->adoptions, &kept->id, kept->order == KEPT_DROP_RESTORE_LINE);
    line = adoptions_look(keeper->adoptions, &kept->id);
    if (line.stage == ADOPTION_RELEASED || (line.stage == ADOPTION_NONE && is_ordered))
        copy_drop(copies, kept);
    else if (line.stage != ADOPTION_NONE)
        take_stage(copies, kept, &line);
}

static void follow_lines(struct keeper *keeper)
{
    struct autonomy *autonomy = &keeper->autonomy;
    if (autonomy->generation == copies_generation(autonomy->copies) &&
        autonomy->changes == adoptions_changes(keeper->adoptions))
        return;
    for (uint32_t i = 0; i < copies_count(autonomy->copies); i++) {
        struct kept_copy *kept = copies_at(autonomy->copies, i);
        if (kept->is_adopted && kept->stage != KEPT_DROPPED)
            follow_line(keeper, kept);
    }
    autonomy->generation = copies_generation(autonomy->copies);
    autonomy->changes = adoptions_changes(keeper->adoptions);
}

/* --- the loop --- */

static bool forget(struct keeper *keeper, struct kept_copy *kept)
{
    const struct id job = kept->id;
    const bool is_forgotten =
        (kept->is_adopted || !keeper->autonomy.keeps_records) && copy_forget(keeper->autonomy.copies, kept);
    if (is_forgotten)
        adoptions_forget(keeper->adoptions, &job);
    return is_forgotten;
}

int64_t autonomy_work(struct keeper *keeper)
{
    struct autonomy *autonomy = &keeper->autonomy;
    if (autonomy->is_linked && keeper->connection.stage != CONNECTION_UP) {
        autonomy->is_linked = false;
        copies_unlink(autonomy->copies);
    }
    follow_lines(keeper);
    int64_t next_ms = copies_work(autonomy->copies);
    if (copies_are_settled(autonomy->copies)) { /* a line goes back to cron only after its due times have started */
        const int64_t lines_ms = adoptions_work(keeper->adoptions);
        if (lines_ms != INT64_MAX && clock_boot_ms() + lines_ms - clock_wall_ms() < next_ms)
            next_ms = clock_boot_ms() + lines_ms - clock_wall_ms();
    }
    for (uint32_t i = autonomy->is_removed ? copies_count(autonomy->copies) : 0; i-- > 0;)
        next_ms = forget(keeper, copies_at(autonomy->copies, i)) ? 0 : next_ms;
    return autonomy->changes != adoptions_changes(keeper->adoptions) ? 0 : next_ms;
}

void autonomy_relink(struct autonomy *autonomy)
{
    autonomy->is_linked = true;
    autonomy->is_removed = false;
    copies_relink(autonomy->copies);
}

void autonomy_take(struct keeper *keeper, const struct protocol_message *message)
{
    const bool is_order = message->type == PROTOCOL_JOB || message->type == PROTOCOL_DROP;
    if (keeper->takeover.lines != NULL)
        (void)copies_take(keeper->takeover.lines, message);
    if (is_order && takeover_has_line(&keeper->takeover, &message->order.job))
        return;
    struct kept_copy *arrived = copies_take(keeper->autonomy.copies, message);
    if (arrived != NULL && arrived->is_adopted)
        order_adoption(keeper, arrived);
    if (message->type == PROTOCOL_FORGET && copies_find(keeper->autonomy.copies, &message->order.job) == NULL)
        adoptions_forget(keeper->adoptions, &message->order.job);
}

static enum kept_order order_without_cluster(const struct keeper *keeper, const struct kept_copy *kept)
{
    const char *reason =
        kept->is_adopted && kept->job != NULL ? adoptions_reason_to_keep(keeper->adoptions, kept->job) : NULL;
    if (reason == NULL)
        return KEPT_DROP_RESTORE_LINE;
    LOG_WARN("cron does not get an adopted line back; `chronos agent release --all` restores it",
             LOG_STRING("job", kept->job->spec.name), LOG_STRING("reason", reason));
    return KEPT_DROP_KEEP_COMMENT;
}

void autonomy_erase(struct keeper *keeper, bool keeps_records)
{
    struct autonomy *autonomy = &keeper->autonomy;
    autonomy->keeps_records = keeps_records;
    autonomy->is_removed = true;
    for (uint32_t i = 0; i < copies_count(autonomy->copies); i++) {
        struct kept_copy *kept = copies_at(autonomy->copies, i);
        if (kept->order == KEPT_STAY)
            copy_order(autonomy->copies, kept, order_without_cluster(keeper, kept));
    }
}
