#include "agent/autonomous/copies.h"

#include <stdlib.h>

#include "agent/autonomous/copies_internal.h"
#include "agent/sockets.h"
#include "agent/text.h"
#include "lib/base/array.h"
#include "lib/base/logging.h"
#include "state/jobs/business_days.h"
#include "state/policy/owed_work.h"

/* No timer follows a step of the wall clock or a suspend, so the keeper looks at the clock this often. */
enum { CLOCK_LOOK_MS = 1000 };

/* --- the list --- */

static uint32_t position_of(const struct copies *copies, const struct id *job)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, copies->count, id_compare(&copies->items[at]->kept.id, job) >= 0);
    return at;
}

struct kept_copy *copies_find(const struct copies *copies, const struct id *job)
{
    const uint32_t at = position_of(copies, job);
    return at < copies->count && id_compare(&copies->items[at]->kept.id, job) == 0 ? &copies->items[at]->kept : NULL;
}

uint32_t copies_count(const struct copies *copies)
{
    return copies->count;
}

struct kept_copy *copies_at(const struct copies *copies, uint32_t index)
{
    return &copies->items[index]->kept;
}

uint64_t copies_generation(const struct copies *copies)
{
    return copies->generation;
}

bool copies_insert(struct copies *copies, struct copy *copy)
{
    if (!ARRAY_RESIZE(&copies->items, copies->count + 1))
        return false;
    struct copy **items = copies->items;
    const uint32_t at = position_of(copies, &copy->kept.id);
    memmove(items + at + 1, items + at, (copies->count++ - at) * sizeof(struct copy *));
    items[at] = copy;
    return true;
}

static void remove_copy(struct copies *copies, struct copy *copy)
{
    const uint32_t at = position_of(copies, &copy->kept.id);
    memmove(copies->items + at, copies->items + at + 1, (--copies->count - at) * sizeof(struct copy *));
    copy_free(copy);
}

void copy_erase(struct copies *copies, struct copy *copy)
{
    while (copy->result_count > 0)
        backlog_remove(copies, copy, copy->result_count - 1);
    copy_store_erase(copies, copy);
    remove_copy(copies, copy);
}

static const char no_text[] = "", lost_text[] = "out of memory";

void copy_set_text(const char **member, const char *text)
{
    char *own = text[0] != '\0' ? malloc(PROTOCOL_TEXT_SIZE) : NULL;
    if (own != NULL)
        text_copy(own, PROTOCOL_TEXT_SIZE, text);
    const char *next = own != NULL ? own : text[0] != '\0' ? lost_text : no_text;
    if (*member != no_text && *member != lost_text)
        free((void *)(uintptr_t)*member);
    *member = next;
}

struct copy *copy_new(const struct id *id)
{
    struct copy *copy = calloc(1, sizeof *copy);
    if (copy != NULL) {
        copy->kept.id = *id;
        copy->kept.text = copy->problem = no_text;
        copy->next_ms = INT64_MAX;
        copy->index = UINT32_MAX;
    }
    return copy;
}

static void erase_job(struct copy *copy)
{
    timetable_clear(&copy->timetable);
    buffer_erase(&copy->encoded);
    if (copy->line == NULL)
        free(copy->job);
    copy->encoded = (struct buffer){.data = NULL};
    copy->kept.job = copy->job = NULL;
    copy->next_ms = INT64_MAX;
}

void copy_free(struct copy *copy)
{
    erase_job(copy);
    for (uint32_t i = 0; i < copy->run_count; i++)
        fd_close(&copy->runs[i].watch);
    for (uint32_t i = 0; i < copy->result_count; i++)
        free((void *)(uintptr_t)copy->results[i].in_memory.data);
    free(copy->runs);
    free(copy->results);
    free(copy->line);
    copy_set_text(&copy->kept.text, "");
    copy_set_text(&copy->problem, "");
    free(copy);
}

void copy_changed(struct copies *copies, struct copy *copy)
{
    copy->is_dirty = copies->needs_sync = true;
}

void copies_read_clocks(struct copies *copies)
{
    copies->now_boot_ms = copies->host.boot_ms(copies->host.arg);
    copies->now_ms = copies->host.wall_ms(copies->host.arg);
    if (copies->awaits_orders) {
        copies->waited_ms = time_min(copies->now_boot_ms - copies->orders_boot_ms, ORDERS_WAIT_MS);
        copies->awaits_orders = copies->waited_ms < ORDERS_WAIT_MS;
        if (!copies->awaits_orders)
            LOG_INFO("no node has answered since the start; autonomous jobs run as this host has them");
    }
}

/* --- a job arrives --- */

enum status copy_set_job(struct copy *copy, uint64_t stamp, struct bytes encoded, struct error *err)
{
    struct job_copy *job = malloc(sizeof *job);
    struct buffer bytes;
    buffer_init(&bytes, encoded.size + 1);
    buffer_append(&bytes, encoded.data, encoded.size);
    const enum status status =
        job == NULL || bytes.failed ? error_no_memory(err) : job_copy_decode(buffer_bytes(&bytes), job, err);
    if (status != STATUS_OK) {
        buffer_erase(&bytes);
        free(job);
        return status;
    }
    if (copy->job != NULL && copy->job->spec.concurrency != job->spec.concurrency)
        runs_requeue(copy);
    erase_job(copy);
    copy->encoded = bytes;
    copy->kept.job = copy->job = job;
    copy->stamp = stamp;
    return STATUS_OK;
}

static void take_facts(struct copy *copy)
{
    TEXT_COPY(copy->name, copy->job->spec.name);
    copy->version = copy->job->spec.version;
    copy->updated_ms = copy->job->updated_ms;
}

static void move_mark_up(struct copy *copy, int64_t after_ms)
{
    copy->start_after_ms = after_ms;
    copy->mark_ms = time_max(copy->mark_ms, after_ms);
    copy->last_due_ms = time_max(copy->last_due_ms, after_ms);
}

void copy_begin(struct copies *copies, struct copy *copy, int64_t after_ms)
{
    copy->kept.is_adopted = copy->job->cron_entry.size > 0;
    copy->kept.stage = copy->kept.is_adopted ? KEPT_TO_ADOPT : KEPT_ACTIVE;
    copy_set_text(&copy->kept.text, "");
    copy->awaits_reboot_run = copy->awaits_runs = false;
    memcpy(copy->boot_id, copies->host.boot_id, sizeof copy->boot_id);
    copy->covered_ms = 0;
    copy->moves = copy->job->moves;
    copy->moves_key = timetable_key(&copy->job->spec);
    take_facts(copy);
    move_mark_up(copy, after_ms);
    copy_changed(copies, copy);
}

/* A new schedule counts from its edit, as on the leader, unless the host has followed the old one since then. */
static bool counts_from_edit(const struct copy *copy, const struct job_copy *job)
{
    const bool has_new_times = !copy->kept.is_adopted && job->start_after_ms > copy->start_after_ms;
    return has_new_times && copy->last_due_ms <= job->start_after_ms;
}

/* Whether the edit keeps the schedule, and the copy's mark stays. */
static bool keeps_mark(const struct copy *copy, const struct job_copy *job)
{
    const bool has_same_schedule = !copy->kept.is_adopted && copy->moves_key == timetable_key(&job->spec);
    const enum on_excluded on_excluded = (enum on_excluded)job->spec.rules.on_excluded;
    return has_same_schedule &&
           (spec_has_business_days(&job->spec) || policy_moves_keep_mark(copy->on_excluded, on_excluded));
}

/* Any other edit that arrives late counts from its arrival, so that no work is done by both schedules. */
static void take_edit(struct copies *copies, struct copy *copy)
{
    const struct job_copy *job = copy->job;
    const int64_t edited_ms = time_max(job->updated_ms, copies->now_ms - job->misfire_threshold_ms);
    const bool is_edited = job->spec.version != copy->version || job->updated_ms != copy->updated_ms;
    if (is_edited && !counts_from_edit(copy, job) && !keeps_mark(copy, job))
        copy->mark_ms = time_max(copy->mark_ms, time_min(edited_ms, copies->now_ms));
    if (!copy->kept.is_adopted && job->start_after_ms > copy->start_after_ms)
        move_mark_up(copy, job->start_after_ms);
    take_facts(copy);
    copy_changed(copies, copy);
}

static enum status add_copy(struct copies *copies, const struct id *job, struct copy **ret, struct error *err)
{
    if (copies->count >= PROTOCOL_COPIES_MAX)
        return error_set(err, STATUS_TOO_MANY, "the host has %d copies of jobs", PROTOCOL_COPIES_MAX);
    struct copy *copy = copy_new(job);
    if (copy == NULL || !copies_insert(copies, copy)) {
        free(copy);
        return error_no_memory(err);
    }
    *ret = copy;
    return STATUS_OK;
}

/* A copy that runs takes the job also if the disk is full: *ret_is_taken. The old file must not bring back a job that
 * is disabled or paused. */
static enum status store_job(struct copies *copies, struct copy *copy, const struct protocol_order *order,
                             bool *ret_is_taken, struct error *err)
{
    struct job_copy job;
    struct error ignored; /* the caller reports the disk */
    int64_t until_ms;
    if (job_copy_decode(order->copy, &job, err) != STATUS_OK)
        return err->code;
    if (id_compare(&job.spec.id, &order->job) != 0)
        return error_set(err, STATUS_INVALID, "the copy is of another job");
    if (copy_store_reserve(copies, copy, err) != STATUS_OK ||
        copy_store_put_job(copies, copy, order->stamp, order->copy, err) != STATUS_OK) {
        if (copy->job != NULL && (!job.spec.enabled || job_copy_is_paused(job.pauses, copies->now_ms, &until_ms)))
            copy_store_remove_job(copies, copy);
        *ret_is_taken = copy->job != NULL && copy_set_job(copy, order->stamp, order->copy, &ignored) == STATUS_OK;
        return error_wrap(err, PROTOCOL_CANNOT_STORE);
    }
    *ret_is_taken = copy_set_job(copy, order->stamp, order->copy, err) == STATUS_OK;
    return *ret_is_taken ? STATUS_OK : err->code;
}

/* What is due belongs to the job as it was, up to the time from which a new schedule counts. */
static void catch_up(struct copies *copies, struct copy *copy, const struct protocol_order *order)
{
    if (!decide_follow_clock(copies) || !decide_is_due(copies, copy))
        return;

    struct job_copy job;
    struct error ignored; /* store_job reports it */
    const bool ends_at_edit = job_copy_decode(order->copy, &job, &ignored) == STATUS_OK && counts_from_edit(copy, &job);
    decide_copy_until(copies, copy, ends_at_edit ? job.start_after_ms : INT64_MAX);
}

enum status copies_put(struct copies *copies, const struct protocol_order *order, struct copy **ret, struct error *err)
{
    struct copy *copy = *ret = (struct copy *)copies_find(copies, &order->job);
    const bool is_new = copy == NULL;
    if (is_new && add_copy(copies, &order->job, &copy, err) != STATUS_OK)
        return err->code;
    if (!is_new)
        catch_up(copies, copy, order);
    bool is_taken = false;
    const enum status status = store_job(copies, copy, order, &is_taken, err);
    if (!is_taken) {
        if (is_new)
            remove_copy(copies, copy);
        return err->code;
    }
    const int64_t after_ms = copy->job->start_after_ms;
    if (is_new || copy->kept.stage == KEPT_DROPPED)
        copy_begin(copies, copy, copy->job->cron_entry.size > 0 ? 0 : after_ms > 0 ? after_ms : copies->now_ms);
    else
        take_edit(copies, copy);
    copy->kept.order = KEPT_STAY;
    copy->refused_stamp = 0;
    copies->generation++;
    timetable_compile(copies, copy);
    runs_prepare_slots(copies);
    *ret = copy;
    return status;
}

/* --- stages --- */

void copy_set_stage(struct copies *copies, struct kept_copy *kept, enum kept_stage stage, const char *text)
{
    struct copy *copy = (struct copy *)kept;
    if (kept->stage == stage && strncmp(kept->text, text, PROTOCOL_TEXT_SIZE - 1) == 0)
        return;
    kept->stage = stage;
    copy_set_text(&kept->text, text);
    copy->is_told = false;
    timetable_aim(copy);
    copy_changed(copies, copy);
}

void copy_start_after(struct copies *copies, struct kept_copy *kept, int64_t after_ms)
{
    move_mark_up((struct copy *)kept, after_ms);
    copy_set_stage(copies, kept, KEPT_ACTIVE, "");
}

void copy_set_left(struct kept_copy *kept, bool has_left)
{
    ((struct copy *)kept)->is_told &= kept->has_left == has_left;
    kept->has_left = has_left;
}

void copy_set_zone(struct copies *copies, struct kept_copy *kept, const char *zone, int64_t since_ms)
{
    struct copy *copy = (struct copy *)kept;
    if (strcmp(kept->zone, zone) == 0)
        return;
    TEXT_COPY(kept->zone, zone);
    if (copy->next_ms > since_ms) /* otherwise the agent was stopped, and has times to decide */
        copy->mark_ms = time_max(copy->mark_ms, since_ms);
    timetable_compile(copies, copy);
    copy_changed(copies, copy);
}

void copy_order(struct copies *copies, struct kept_copy *kept, enum kept_order order)
{
    if (kept->stage == KEPT_DROPPED)
        return;
    kept->order = order;
    copies->generation++;
    copy_changed(copies, (struct copy *)kept);
    if (!kept->is_adopted)
        copy_drop(copies, kept);
}

/* False: there were none. */
static bool leave_newest_runs(struct copy *copy)
{
    const uint32_t before = copy->run_count;
    while (copy->run_count > 0 && !copy->kept.is_adopted) {
        const struct due_run *run = &copy->runs[copy->run_count - 1];
        if (run->attempt > 0 || run->due_ms != copy->last_due_ms)
            break;
        copy->mark_ms = run->due_ms - 1;
        copy->last_due_ms = run->after_ms;
        runs_remove(copy, copy->run_count - 1);
    }
    return copy->run_count < before;
}

void copy_drop(struct copies *copies, struct kept_copy *kept)
{
    struct copy *copy = (struct copy *)kept;
    if (kept->stage == KEPT_DROPPED)
        return;
    copies_read_clocks(copies);
    if (!leave_newest_runs(copy) && copy->timetable.schedule != NULL)
        copy->mark_ms = time_max(copy->mark_ms, time_min(copies->now_ms, copy->next_ms - 1));
    runs_drop_waiting(copies, copy);
    const bool may_overlap =
        kept->is_adopted || (copy->job != NULL && copy->job->spec.concurrency == CONCURRENCY_ALLOW);
    copy->awaits_runs = !may_overlap && runs_are_open(copies, copy);
    erase_job(copy);
    copy->refused_stamp = 0;
    copy_set_stage(copies, kept, KEPT_DROPPED, "");
    LOG_INFO("autonomous job dropped", LOG_STRING("job", copy->name));
}

bool copy_forget(struct copies *copies, struct kept_copy *kept)
{
    struct copy *copy = (struct copy *)kept;
    if (kept->stage != KEPT_DROPPED || copy->run_count > 0 || copy->has_file)
        return false;
    copy_erase(copies, copy);
    return true;
}

/* --- start and stop --- */

/* True: the machine has restarted since the record was written. */
static bool resume(struct copies *copies, struct copy *copy)
{
    const bool is_new_boot = memcmp(copy->boot_id, copies->host.boot_id, sizeof copy->boot_id) != 0;
    copies->seen_ms = time_max(copies->seen_ms, copy->seen_ms);
    if (is_new_boot) {
        memcpy(copy->boot_id, copies->host.boot_id, sizeof copy->boot_id);
        copy->awaits_reboot_run = !copies->has_lines;
        copy_changed(copies, copy);
    }
    if (copy->job != NULL && (copy->job->spec.version != copy->version || copy->job->updated_ms != copy->updated_ms))
        take_edit(copies, copy); /* the keeper was stopped between the two files */
    timetable_compile(copies, copy);
    runs_resume(copies, copy, is_new_boot);
    if (is_new_boot && copy->accepted_ms != 0)
        decide_accepted(copies, copy);
    return is_new_boot;
}

static enum status open_list(const struct copies_host *host, bool has_lines, struct copies **ret, struct error *err)
{
    struct copies *copies = calloc(1, sizeof *copies);
    bool is_new_boot = false;
    if (copies == NULL)
        return error_no_memory(err);
    copies->host = *host;
    copies->has_lines = has_lines;
    copies->records = copies->details = copies->slots = -1;
    copies->generation = 1;
    copies_read_clocks(copies);
    if (copy_store_load(copies, err) != STATUS_OK || (has_lines && lines_load(copies, err) != STATUS_OK)) {
        copies_close(copies);
        return err->code;
    }
    details_resume(copies);
    for (uint32_t i = 0; i < copies->count; i++)
        is_new_boot |= resume(copies, copies->items[i]);
    runs_prepare_slots(copies);
    copies->seen_boot_ms = copies->now_boot_ms;
    if (!has_lines && copies->now_ms < copies->seen_ms - CLOCK_TOLERANCE_MS)
        copies->wait_until_boot_ms = (is_new_boot ? copies->now_boot_ms : 0) + CLOCK_WAIT_MS;
    if (copies->now_boot_ms < copies->wait_until_boot_ms)
        LOG_WARN("the clock is earlier than before the restart; autonomous jobs wait up to 10 minutes for it",
                 LOG_INT("behind_ms", copies->seen_ms - copies->now_ms));
    *ret = copies;
    return STATUS_OK;
}

enum status copies_open(const struct copies_host *host, struct copies **ret, struct error *err)
{
    return open_list(host, false, ret, err);
}

enum status lines_open(const struct copies_host *host, struct copies *jobs, struct copies **ret, struct error *err)
{
    if (open_list(host, true, ret, err) != STATUS_OK)
        return err->code;
    (*ret)->other = jobs;
    jobs->other = *ret;
    return STATUS_OK;
}

void copies_await_orders(struct copies *copies)
{
    copies_read_clocks(copies);
    copies->awaits_orders = copies->count > 0;
    copies->orders_boot_ms = copies->now_boot_ms;
}

void copies_flush(struct copies *copies)
{
    if (copies->needs_sync || copies->flush_boot_ms != 0)
        copies->needs_sync = !copy_store_sync(copies);
}

void copies_close(struct copies *copies)
{
    if (copies == NULL)
        return;
    for (uint32_t i = 0; i < copies->count; i++)
        copy_free(copies->items[i]);
    if (copies->other != NULL)
        copies->other->other = NULL;
    zone_table_free(copies->zones);
    fd_close(&copies->records);
    fd_close(&copies->details);
    fd_close(&copies->slots);
    free(copies->items);
    free(copies);
}

/* --- a turn of the loop --- */

/* Returns when more will be due, by the wall clock. */
static int64_t decide_all(struct copies *copies)
{
    enum { TURN_MS = 200 };
    int64_t next_ms = INT64_MAX;
    timetables_refresh(copies);
    for (uint32_t i = 0; i < copies->count; i++) {
        struct copy *copy = copies->items[i];
        if (decide_is_due(copies, copy) && copies->host.boot_ms(copies->host.arg) - copies->now_boot_ms < TURN_MS)
            decide_copy(copies, copy);
        next_ms = time_min(next_ms, runs_advance(copies, copy));
        if (decide_is_due(copies, copy))
            next_ms = copies->now_ms;
        else if (copy->next_ms > copies->now_ms)
            next_ms = time_min(next_ms, copy->next_ms);
    }
    return next_ms;
}

int64_t copies_work(struct copies *copies)
{
    copies_read_clocks(copies);
    const bool decides = copies->has_lines ? copies->has_files : decide_follow_clock(copies) && !copies->awaits_orders;
    const int64_t next_ms = decides ? decide_all(copies) : INT64_MAX;
    const uint32_t chosen = decides ? runs_choose(copies) : 0;
    const bool is_flush_due = copies->flush_boot_ms != 0 && copies->now_boot_ms >= copies->flush_boot_ms;
    if (copies->needs_sync || is_flush_due)
        copies->needs_sync = !copy_store_sync(copies);
    const bool is_synced = !copies->needs_sync;
    if (chosen > 0)
        runs_launch(copies, is_synced);
    copies->is_settled = !is_synced || (chosen == 0 && next_ms > copies->now_ms);
    if (!copies->is_settled)
        return copies->needs_sync ? 0 : time_min(reports_work(copies), 0);
    int64_t wait_ms = is_synced ? time_min(next_ms - copies->now_ms, CLOCK_LOOK_MS) : CLOCK_LOOK_MS;
    if (copies->awaits_orders)
        wait_ms = time_min(wait_ms, ORDERS_WAIT_MS - copies->waited_ms);
    else
        copies->waited_ms = 0;
    const int64_t wake_boot_ms = copies->count > 0 ? copies->now_boot_ms + wait_ms : INT64_MAX;
    return is_synced ? time_min(reports_work(copies), wake_boot_ms) : wake_boot_ms;
}

bool copies_are_settled(const struct copies *copies)
{
    return copies->is_settled && !copies->awaits_orders;
}
