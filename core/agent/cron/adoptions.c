#include "agent/cron/adoptions_internal.h"

#include <stdlib.h>

#include "agent/cron/handover.h"
#include "agent/cron/release.h"
#include "agent/text.h"
#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "lib/crontab/replace.h"

enum {
    /* Orders arrive one by one, and those of a file should share a rename. */
    GATHER_MS = 300,
    GATHER_MAX_MS = 3000,
    EDITS_MAX_MS = 200, /* in one turn of the loop */
    RETRY_MS = 250,
    SEARCH_FOR_MS = 24 * 3600 * 1000, /* after a release */
    LAST_LOOK_MS = 57 * 1000,         /* of a minute: an edited line is then with cron for the next one */
};

int64_t adoptions_now_ms(const struct adoptions *adoptions)
{
    return clock_read_wall_ms(adoptions->config.clock);
}

static void work_soon(struct adoptions *adoptions)
{
    const int64_t now_ms = adoptions_now_ms(adoptions);
    adoptions->planned_ms = now_ms;
    adoptions->first_order_ms = adoptions->first_order_ms != 0 ? adoptions->first_order_ms : now_ms;
    adoptions->next_ms = now_ms < adoptions->first_order_ms + GATHER_MAX_MS ? now_ms + GATHER_MS : now_ms;
    adoptions->ledger.is_dirty = true;
}

static void log_trouble(const struct adoption *adoption)
{
    char job[ID_TEXT_SIZE];
    const enum adoption_stage stage = adoption->state.stage;
    id_format(JOB_ID_PREFIX, &adoption->job, job);
    LOG_WARN(stage == ADOPTION_FAILED      ? "line not adopted"
             : stage == ADOPTION_RELEASING ? "line not released; trying again each minute"
             : stage == ADOPTION_LOST      ? "adopted line is deleted; this host leaves its job"
             : stage == ADOPTION_ACTIVE    ? "adopted line differs from its job"
                                           : "adopted job stands down",
             LOG_STRING("job", job), LOG_STRING("reason", adoption->state.text));
}

void adoption_move(struct adoptions *adoptions, struct adoption *adoption, enum adoption_stage stage, const char *text)
{
    if (stage == adoption->state.stage && strncmp(text, adoption->state.text, ADOPTION_TEXT_SIZE - 1) == 0)
        return;
    if (stage != adoption->state.stage)
        adoption->lost_ms = 0;
    adoption->is_to_give_back &= stage == ADOPTION_STOOD_DOWN;
    adoption->state.stage = stage;
    TEXT_COPY(adoption->state.text, text);
    adoption->intent_ms = 0;
    adoption->restored_ms = stage == ADOPTION_RELEASED ? adoptions_now_ms(adoptions) : 0;
    adoptions->changes++;
    work_soon(adoptions);
    if (text[0] != '\0')
        log_trouble(adoption);
    if (stage != ADOPTION_PENDING && stage != ADOPTION_RELEASING)
        adoptions->is_inventory_old = true;
}

/* --- orders --- */

uint64_t adoptions_changes(const struct adoptions *adoptions)
{
    return adoptions->changes;
}

struct adoption_state adoptions_look(const struct adoptions *adoptions, const struct id *job)
{
    const struct adoption *adoption = cron_ledger_find(&adoptions->ledger, job);
    return adoption != NULL && !adoption->is_forgotten ? adoption->state
                                                       : (struct adoption_state){.stage = ADOPTION_NONE};
}

bool adoptions_has_old_masks(const void *adoptions, const struct id *job)
{
    const struct adoption *adoption = cron_ledger_find(&((const struct adoptions *)adoptions)->ledger, job);
    return adoption != NULL && adoption->has_old_masks;
}

const char *adoptions_path(const struct adoptions *adoptions, const struct id *job)
{
    const struct adoption *adoption = cron_ledger_find(&adoptions->ledger, job);
    return adoption != NULL ? adoption->path : NULL;
}

/* False: it is not valid. */
static bool take_order(struct adoption *adoption, const struct adoption_order *order)
{
    if (!id_parse(CRON_ENTRY_PREFIX, order->entry.data, order->entry.size, &adoption->entry) ||
        strlen(order->path) > CRON_PATH_MAX || !cron_path_is_crontab(order->path))
        return false;
    memset(adoption->digest, 0, sizeof adoption->digest);
    if (order->digest.size >= sizeof adoption->digest)
        memcpy(adoption->digest, order->digest.data, sizeof adoption->digest);
    TEXT_COPY(adoption->path, order->path);
    adoption->state.since_ms = 0;
    return true;
}

/* An edit of a job must not take a line again that somebody has put back. */
static bool has_effect(const struct adoption *adoption, const struct adoption_order *order)
{
    const enum adoption_stage stage = adoption->state.stage;
    return stage == ADOPTION_NONE || stage == ADOPTION_RELEASING || adoption->is_forgotten ||
           (stage != ADOPTION_ACTIVE && order->digest.size > 0);
}

enum status adoptions_order(struct adoptions *adoptions, const struct adoption_order *order, struct error *err)
{
    struct adoption *adoption = cron_ledger_find(&adoptions->ledger, &order->job);
    if (adoption == NULL && (adoption = cron_ledger_add(&adoptions->ledger, &order->job)) == NULL)
        return error_set(err, STATUS_TOO_MANY, "a host holds at most %d adopted lines", LEDGER_RECORDS_MAX);
    if (!has_effect(adoption, order)) {
        work_soon(adoptions); /* the job decides what happens to an edited line */
        return STATUS_OK;
    }
    adoption->is_forgotten = false;
    if (adoption->state.stage == ADOPTION_RELEASING) {
        adoption_move(adoptions, adoption, ADOPTION_ACTIVE, "");
    } else if (take_order(adoption, order)) {
        adoption_move(adoptions, adoption, ADOPTION_PENDING, "");
    } else {
        adoption_move(adoptions, adoption, ADOPTION_FAILED, "the order does not name a line of a crontab");
    }
    follow_file(adoptions, adoption);
    adoptions->changes++;
    return STATUS_OK;
}

static void release(struct adoptions *adoptions, struct adoption *adoption, bool restores_line)
{
    const enum adoption_stage stage = adoption->state.stage;
    if (stage == ADOPTION_RELEASED || (stage == ADOPTION_RELEASING && restores_line))
        return;
    const bool may_have_marker = stage != ADOPTION_PENDING && stage != ADOPTION_FAILED;
    adoption_move(adoptions, adoption, restores_line && may_have_marker ? ADOPTION_RELEASING : ADOPTION_RELEASED, "");
    if (!restores_line)
        adoption->restored_ms = 0;
    adoption->is_missing = false;
    follow_file(adoptions, adoption);
}

void adoptions_release(struct adoptions *adoptions, const struct id *job, bool restores_line)
{
    struct adoption *adoption = cron_ledger_find(&adoptions->ledger, job);
    if (adoption != NULL)
        release(adoptions, adoption, restores_line);
}

void adoptions_forget(struct adoptions *adoptions, const struct id *job)
{
    struct adoption *adoption = cron_ledger_find(&adoptions->ledger, job);
    if (adoption == NULL || adoption->is_forgotten)
        return;
    release(adoptions, adoption, true);
    adoption->is_forgotten = true;
    adoptions->changes++;
    work_soon(adoptions);
}

/* --- released lines --- */

static bool was_restored(void *arg, const struct id *job)
{
    const struct adoption *adoption = cron_ledger_find(arg, job);
    return adoption != NULL && adoption->restored_ms != 0;
}

/* Any user can copy a marker into a crontab of their own. */
static bool may_have_stray(void *arg, const char *path)
{
    const char *owner = cron_path_owner(path);
    for (size_t i = 0; i < cron_ledger_count(arg); i++)
        if (cron_ledger_at(arg, i)->restored_ms != 0 && strcmp(cron_ledger_at(arg, i)->path, path) == 0)
            return true;
    return owner == NULL || strcmp(owner, "root") == 0;
}

static void log_stray(const char *path, const struct error *failure)
{
    if (failure != NULL)
        LOG_ERROR("cannot restore the line of a released job", LOG_ERROR_FIELD(failure));
    else
        LOG_INFO("restored the line of a released job", LOG_STRING("file", path));
}

/* `crontab -e` that began before a release and ends after it writes the marker again. A copy of the file may have it,
 * too. */
static void search_strays(struct adoptions *adoptions, int64_t now_ms)
{
    const struct release search = {
        adoptions->config.root,      was_restored, &adoptions->ledger, adoptions->config.clock,
        handover_closing_ms(now_ms), log_stray,    may_have_stray};
    if (adoptions->searched_ms != handover_opening_ms(now_ms) && release_lines(&search) != STATUS_STALE)
        adoptions->searched_ms = handover_opening_ms(now_ms);
}

/* --- work --- */

/* The line of a deleted user stays a comment: Debian's cron would ignore the whole file because of it. */
static void release_if_long_lost(struct adoptions *adoptions, struct adoption *adoption, int64_t now_ms)
{
    if (adoption->state.stage != ADOPTION_LOST)
        return;
    if (adoption->lost_ms == 0) {
        adoption->lost_ms = now_ms;
        adoptions->ledger.is_dirty = true;
    }
    if (now_ms - adoption->lost_ms > INT64_C(86400000) * ADOPTION_LOST_DAYS)
        release(adoptions, adoption, !follow_has_marker(adoptions, adoption));
}

/* The lines of a loaded crontab depend on the time zone and on the host's cron, too. */
static void follow_machine(struct adoptions *adoptions)
{
    char zone[CRON_ZONE_MAX + 1];
    (void)cron_machine_zone(adoptions->config.root, zone, sizeof zone); /* an unknown one is "UTC" */
    const uint64_t machine = hash64(adoptions->config.inventory->stamp, zone, strlen(zone));
    const uint64_t both = hash64(machine, adoptions->config.inventory->digest, PROTOCOL_DIGEST_SIZE);
    if (both != adoptions->machine)
        follow_unload(adoptions, false);
    adoptions->machine = both;
}

/* Returns whether a line was restored lately. A comment that stays on purpose keeps its record, and is no problem. */
static bool follow_files(struct adoptions *adoptions, int64_t now_ms)
{
    struct ledger *ledger = &adoptions->ledger;
    bool has_restored = false;
    for (size_t i = 0; i < cron_ledger_count(ledger); i++)
        cron_ledger_at(ledger, i)->is_missing = false;
    for (size_t i = cron_ledger_count(ledger); i-- > 0;) {
        struct adoption *adoption = cron_ledger_at(ledger, i);
        follow_file(adoptions, adoption);
        release_if_long_lost(adoptions, adoption, now_ms);
        if (adoption->restored_ms != 0 && now_ms < adoption->restored_ms + SEARCH_FOR_MS)
            has_restored = true;
        else if (adoption->is_forgotten && adoption->state.stage == ADOPTION_RELEASED &&
                 (adoption->restored_ms != 0 || !follow_has_marker(adoptions, adoption)))
            cron_ledger_remove(ledger, adoption);
    }
    follow_unload(adoptions, cron_ledger_count(ledger) > 0);
    return has_restored;
}

/* False: more is to do in this minute. */
static bool edit_files(struct adoptions *adoptions, int64_t now_ms)
{
    const char *busy = ""; /* a file that keeps changing holds up no other */
    bool is_done = true;
    for (size_t i = 0; i < cron_ledger_count(&adoptions->ledger); i++) {
        const struct adoption *adoption = cron_ledger_at(&adoptions->ledger, i);
        if (edit_is_wanted(adoptions, adoption, now_ms) && strcmp(adoption->path, busy) != 0) {
            busy = edit_file(adoptions, adoption->path) ? busy : adoption->path;
            if (adoptions_now_ms(adoptions) > now_ms + EDITS_MAX_MS)
                return false;
        }
        is_done &= adoption->state.stage != ADOPTION_PENDING; /* it waits for the first scan */
    }
    return is_done && busy[0] == '\0';
}

/* Returns the time of the next work. */
static int64_t work(struct adoptions *adoptions, int64_t now_ms)
{
    struct error ignored; /* an edit reports it; all else follows from the crontabs again */
    const int64_t last_look_ms = now_ms - now_ms % HANDOVER_MINUTE_MS + LAST_LOOK_MS;
    if (cron_ledger_count(&adoptions->ledger) > 0)
        follow_machine(adoptions);
    const bool has_restored = follow_files(adoptions, now_ms);
    bool is_done = changes_give_back(adoptions);
    is_done &= !handover_is_open(now_ms) || edit_files(adoptions, adoptions_now_ms(adoptions));
    if (has_restored && handover_is_open(now_ms))
        search_strays(adoptions, now_ms);
    if (cron_ledger_sync(&adoptions->ledger, &ignored) != STATUS_OK)
        LOG_DEBUG("cannot write the adoptions", LOG_ERROR_FIELD(&ignored));
    if (adoptions->is_inventory_old)
        inventory_refresh(adoptions->config.inventory);
    adoptions->is_inventory_old = false;
    if (!is_done)
        return adoptions_now_ms(adoptions) + RETRY_MS;
    if (cron_ledger_count(&adoptions->ledger) == 0)
        return INT64_MAX;
    return now_ms < last_look_ms && last_look_ms < handover_next_ms(now_ms) ? last_look_ms : handover_next_ms(now_ms);
}

void adoptions_refresh(struct adoptions *adoptions)
{
    adoptions->machine = 0;
    adoptions->next_ms = 0;
}

int64_t adoptions_work(struct adoptions *adoptions)
{
    const int64_t now_ms = adoptions_now_ms(adoptions);
    if (now_ms >= adoptions->next_ms || now_ms < adoptions->planned_ms) {
        adoptions->planned_ms = now_ms;
        adoptions->next_ms = work(adoptions, now_ms);
        adoptions->first_order_ms = 0;
    }
    return adoptions->next_ms;
}

/* --- start and end --- */

static void recover(struct adoptions *adoptions)
{
    for (size_t i = 0; i < cron_ledger_count(&adoptions->ledger); i++) {
        struct adoption *adoption = cron_ledger_at(&adoptions->ledger, i);
        adoption->started_ms = adoptions_now_ms(adoptions);
        if (adoption->intent_ms != 0 || adoption->state.stage == ADOPTION_STOOD_DOWN ||
            adoption->state.stage == ADOPTION_RELEASING)
            crontab_remove_draft(adoptions->config.root, adoption->path);
        follow_file(adoptions, adoption);
    }
}

enum status adoptions_open(const struct adoptions_config *config, struct adoptions **ret, struct error *err)
{
    struct adoptions *adoptions = calloc(1, sizeof *adoptions);
    if (adoptions == NULL)
        return error_no_memory(err);
    adoptions->config = *config;
    if (cron_ledger_load(&adoptions->ledger, config->data_dir, err) != STATUS_OK) {
        adoptions_close(adoptions);
        return err->code;
    }
    recover(adoptions);
    *ret = adoptions;
    return STATUS_OK;
}

void adoptions_close(struct adoptions *adoptions)
{
    if (adoptions == NULL)
        return;
    follow_unload(adoptions, false);
    cron_ledger_deinit(&adoptions->ledger);
    explicit_bzero(adoptions, sizeof *adoptions);
    free(adoptions);
}
