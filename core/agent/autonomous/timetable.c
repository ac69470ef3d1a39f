/* The compiled schedule and calendars of a copy, by the host's zone data. */
#include "agent/autonomous/copies_internal.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"

enum { ZONES_LOOK_MS = 60 * 1000 };

void timetable_clear(struct timetable_of_copy *timetable)
{
    schedule_free(timetable->schedule);
    for (uint32_t i = 0; i < JOB_CALENDARS_MAX; i++) {
        calendar_free(timetable->calendars[0][i]);
        calendar_free(timetable->calendars[1][i]);
    }
    *timetable = (struct timetable_of_copy){.schedule = NULL};
}

static enum status compile_calendar(struct zone_table *zones, struct bytes text, struct calendar **ret,
                                    struct error *err)
{
    const struct zone *zone = NULL;
    cJSON *document;
    if (json_parse(text.data, text.size, &document, err) != STATUS_OK)
        return err->code;
    const char *name = json_get_string(document, "timezone");
    enum status status = name != NULL ? zone_table_get(zones, name, &zone, err) : STATUS_OK;
    if (status == STATUS_OK)
        status = calendar_parse(document, zone, ret, err);
    cJSON_Delete(document);
    return status;
}

static enum status find_zone(struct copies *copies, const char *name, const struct zone **ret, struct error *err)
{
    if (copies->zones == NULL && zone_table_new(copies->host.zones, &copies->zones, err) != STATUS_OK)
        return err->code;
    return zone_table_get(copies->zones, name, ret, err);
}

static enum status compile(struct copies *copies, const struct job_copy *job, const char *own_zone,
                           struct timetable_of_copy *ret, struct error *err)
{
    const struct job_spec *spec = &job->spec;
    const struct schedule_options options = {.dst_gap = spec->dst_gap,
                                             .dst_overlap = spec->dst_overlap,
                                             .day_match = spec->day_match,
                                             .job = &spec->id,
                                             .from_anchor = spec->rules.start_ms > 0,
                                             .allows_reboot = true};
    const struct zone *zone;
    struct bytes calendars = job->calendars, document;
    bool is_only;
    if (find_zone(copies, own_zone[0] != '\0' ? own_zone : spec->timezone, &zone, err) != STATUS_OK)
        return err->code;
    ret->rules.exclude = (const struct calendar *const *)ret->calendars[0];
    ret->rules.only = (const struct calendar *const *)ret->calendars[1];
    while (job_copy_next_calendar(&calendars, &is_only, &document)) {
        uint32_t *count = is_only ? &ret->rules.only_count : &ret->rules.exclude_count;
        if (compile_calendar(copies->zones, document, &ret->calendars[is_only][(*count)++], err) != STATUS_OK)
            return error_wrap(err, "a calendar");
    }
    TRY(schedule_parse(spec->schedules, spec->schedule_count, zone, options,
                       options.from_anchor ? spec->rules.start_ms : spec->anchor_ms, &ret->schedule, err));
    if (schedule_set_moves(&ret->schedule, (enum on_excluded)spec->rules.on_excluded, &ret->rules))
        return STATUS_OK;

    timetable_clear(ret);
    return error_no_memory(err);
}

static enum status compile_line(struct copies *copies, struct copy *copy, struct error *err)
{
    const struct cron_entry entry = line_entry(copy->line);
    const struct zone *zone;
    if (find_zone(copies, entry.zone, &zone, err) != STATUS_OK)
        return err->code;
    return schedule_parse(entry.schedules, entry.schedule_count, zone, cron_entry_options(&entry), 0,
                          &copy->timetable.schedule, err);
}

uint64_t timetable_key(const struct job_spec *spec)
{
    uint8_t options[11] = {spec->dst_gap, spec->dst_overlap, spec->day_match};
    store_le64(options + 3, (uint64_t)spec->rules.start_ms);
    uint64_t hash = hash64(hash64(0, options, sizeof options), spec->timezone, strlen(spec->timezone));
    for (uint32_t i = 0; i < spec->schedule_count; i++)
        hash = hash64(hash, spec->schedules[i], strlen(spec->schedules[i]));
    return hash;
}

static bool has_moves(const struct copy *copy)
{
    return copy->timetable.schedule != NULL && schedule_has_moves(copy->timetable.schedule);
}

/* Brings the move marks to the copy's mark, by the calendars that are compiled. */
static void advance_moves(struct copy *copy)
{
    if (!has_moves(copy) || copy->moves.at_ms == copy->mark_ms)
        return;

    copy->moves = schedule_move_marks_at(copy->timetable.schedule, copy->mark_ms);
    schedule_set_move_marks(copy->timetable.schedule, &copy->moves);
}

/* Gives a newly compiled schedule the move marks, unless they are about another one. */
static void restore_moves(struct copy *copy)
{
    const uint64_t key = timetable_key(&copy->job->spec);
    if (copy->moves_key != key)
        copy->moves = (struct move_marks){.at_ms = 0};
    copy->moves_key = key;
    copy->on_excluded = (enum on_excluded)copy->job->spec.rules.on_excluded;

    if (has_moves(copy))
        schedule_set_move_marks(copy->timetable.schedule, &copy->moves);
}

void timetable_compile(struct copies *copies, struct copy *copy)
{
    struct error err;
    if (copy->job == NULL)
        return;
    advance_moves(copy); /* an edit has moved the mark while the old calendars were in force */
    timetable_clear(&copy->timetable);
    const enum status status = copy->line != NULL ? compile_line(copies, copy, &err)
                                                  : compile(copies, copy->job, copy->kept.zone, &copy->timetable, &err);
    if (status == STATUS_OK) {
        copy_set_text(&copy->problem, "");
        copy->is_told = false;
    } else if (strncmp(copy->problem, err.message, PROTOCOL_TEXT_SIZE - 1) != 0) {
        LOG_WARN("an autonomous job cannot run", LOG_STRING("job", copy->name), LOG_ERROR_FIELD(&err));
        copy_set_text(&copy->problem, err.message);
        copy->is_told = false;
    }
    if (copy->timetable.schedule == NULL)
        timetable_clear(&copy->timetable);
    restore_moves(copy);
    timetable_aim(copy);
}

bool timetable_next(const struct copy *copy, int64_t from_ms, int64_t *ret_ms)
{
    const struct job_rules *rules = &copy->job->spec.rules;
    return schedule_next(copy->timetable.schedule, time_max(from_ms, rules->start_ms - 1), ret_ms) &&
           (rules->end_ms == 0 || *ret_ms < rules->end_ms);
}

void timetable_aim(struct copy *copy)
{
    advance_moves(copy);
    const bool decides = copy->kept.stage == KEPT_ACTIVE || copy->kept.stage == KEPT_STOOD_DOWN;
    if (!decides || copy->timetable.schedule == NULL || !copy->job->spec.enabled ||
        !timetable_next(copy, copy->mark_ms, &copy->next_ms))
        copy->next_ms = INT64_MAX;
}

enum reason timetable_holds(const struct copies *copies, const struct copy *copy, int64_t at_ms, int64_t *ret_until_ms)
{
    if (job_copy_is_paused(copy->job->pauses, at_ms, ret_until_ms))
        return REASON_PAUSED;
    if (copy->kept.stage != KEPT_ACTIVE)
        return REASON_STOOD_DOWN;
    if (copies->host.is_paused(copies->host.arg))
        return REASON_HOST_PAUSED;
    return copy->job->is_draining ? REASON_HOST_DRAINING : REASON_NONE;
}

/* An adopted line has `ignore` because cron catches up nothing. But cron would run `@reboot` on a drained host. */
bool timetable_defers(const struct copy *copy, bool is_boot)
{
    return copy->job->is_draining &&
           (copy->job->spec.missed_policy != MISSED_POLICY_IGNORE || (is_boot && copy->kept.is_adopted));
}

static void take_zone(void *arg, const struct zone *before, const struct zone *after)
{
    const struct copies *copies = arg;
    for (uint32_t i = 0; i < copies->count; i++) {
        struct timetable_of_copy *timetable = &copies->items[i]->timetable;
        if (timetable->schedule != NULL && schedule_zone(timetable->schedule) == before)
            schedule_set_zone(timetable->schedule, after);
        for (uint32_t k = 0; k < timetable->rules.exclude_count; k++)
            calendar_rezone(timetable->calendars[0][k], before, after);
        for (uint32_t k = 0; k < timetable->rules.only_count; k++)
            calendar_rezone(timetable->calendars[1][k], before, after);
        timetable_aim(copies->items[i]);
    }
    LOG_INFO("the rules of a time zone have changed", LOG_STRING("zone", zone_name(after)));
}

static void keep_zone(void *arg, const char *name, const struct error *err)
{
    (void)arg;
    LOG_WARN("cannot read a time zone; its previous rules stay in use", LOG_STRING("zone", name), LOG_ERROR_FIELD(err));
}

void timetables_refresh(struct copies *copies)
{
    if (copies->zones == NULL || copies->now_boot_ms < copies->zones_boot_ms)
        return;
    copies->zones_boot_ms = copies->now_boot_ms + ZONES_LOOK_MS;
    zone_table_refresh(copies->zones, copies->now_ms / 1000, &(struct zone_refresh){take_zone, keep_zone, copies});
    for (uint32_t i = 0; i < copies->count; i++)
        if (copies->items[i]->timetable.schedule == NULL)
            timetable_compile(copies, copies->items[i]);
}
