/* COPY_ADOPT, COPY_DROP, COPY_CONFIRM, COPY_FETCH and COPY_DOCUMENT. */
#include "state/copies/apply/copies_internal.h"
#include "state/copies/keys_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/restore/rows.h"
#include "state/results/ledger.h"

/* The job and the host that an item names. */
struct pair {
    struct job_of_copies j;
    struct host_row host;
    struct copy_row stored;
    const struct copy_row *before; /* NULL: there is no row */
};

/* NOT_FOUND: no such host; or the job is watched, so that only HOST_LINES changes its copies. */
static enum status open_pair(struct apply *a, const struct id *job, int64_t host, struct pair *ret)
{
    enum status status = host > 0 && host <= UINT32_MAX ? load_host(a, (uint32_t)host, &ret->host) : STATUS_NOT_FOUND;
    if (!status)
        status = copies_open(a, job, &ret->j);
    if (status || (status = load_copy(&ret->j, (uint32_t)host, &ret->stored, &ret->before)))
        return status;
    return (ret->before != NULL ? ret->before->is_line : ret->j.spec.rules.watched) ? STATUS_NOT_FOUND : STATUS_OK;
}

/* An adopted job takes the new time zone of its hosts once all of them have it. */
static enum status follow_zone(const struct job_of_copies *j)
{
    char zone[ZONE_TEXT_SIZE] = "";
    struct copy_row copy = {.host = 0};
    enum status status;
    if (j->all.in_own_zone == 0 || j->all.in_own_zone != j->all.counts[COPY_ACTIVE] || j->all.counts[COPY_PENDING] > 0)
        return STATUS_OK;
    while (!(status = state_next_copy_of_job(&j->a->view, &j->id, copy.host, &copy, j->a->err))) {
        if (copy.stage != COPY_ACTIVE)
            continue;
        if (!copy_is_in_other_zone(&copy, j->spec.timezone) || (zone[0] != '\0' && strcmp(zone, copy.zone) != 0) ||
            copy.held.version != j->spec.version) /* the host may not know of a person's edit yet */
            return STATUS_OK;
        memcpy(zone, copy.zone, sizeof zone);
    }
    return or_absent(status) || zone[0] == '\0' ? or_absent(status) : move_job_to_zone(j->a, &j->id, zone);
}

static enum status close_pair(struct pair *p, const struct copy_row *copy)
{
    enum status status = write_copy(&p->j, p->before, copy);
    if (!status)
        status = copy_follow(&p->j, p->host.serial, &p->host);
    if (!status)
        status = copies_settle(&p->j);
    return status ? status : follow_zone(&p->j);
}

static enum status void_item(struct apply *a, enum status why)
{
    apply_void_item(a, why);
    return STATUS_OK;
}

static bool has_live_copy(const struct pair *p)
{
    return p->before != NULL && copy_is_live(p->before);
}

/* TOO_MANY: no further copy fits. */
static enum status check_room(struct pair *p)
{
    uint32_t live = 0;
    enum status status = state_count_host_copies(&p->j.a->view, p->host.serial, &live, p->j.a->err);
    return status || (live < HOST_COPIES_MAX && (p->before != NULL || copies_have_room(&p->j))) ? status
                                                                                                : STATUS_TOO_MANY;
}

static enum status apply_items(struct apply *a, enum status (*apply_item)(struct apply *a))
{
    enum status status = STATUS_OK;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed && !status; i++) {
        status = apply_item(a);
        if (status == STATUS_NOT_FOUND || status == STATUS_TOO_MANY)
            status = void_item(a, status);
    }
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}

/* --- COPY_ADOPT --- */

static enum status adopt_one(struct apply *a)
{
    struct copy_adoption item;
    struct pair p;
    take_copy_adoption(&a->body, &item);
    enum status status = a->body.failed ? STATUS_NOT_FOUND : open_pair(a, &item.job, item.host, &p);
    if (status || !p.j.exists)
        return status ? status : STATUS_NOT_FOUND;
    if (!is_adopted(&p.j) || p.j.spec.rules.watched || !host_matches(&p.host, &p.j.spec))
        return void_item(a, STATUS_INVALID);
    struct copy_row copy;
    if (!has_live_copy(&p)) {
        status = check_room(&p);
        copy = copy_begin(&p.j, p.before, &p.host, a->wall_ms);
    } else if (p.stored.stage == COPY_DROPPING || p.stored.epoch < p.j.all.dropped_epoch) {
        return void_item(a, STATUS_CONFLICT);
    } else if (p.stored.stage == COPY_ACTIVE || p.stored.stage == COPY_NEWER) {
        return void_item(a, STATUS_EXISTS);
    } else {
        copy = p.stored;
        copy_enter(&p.j, &copy, COPY_PENDING);
        copy.ordered_ms = copy.held.updated_ms;
    }
    copy.is_adopted = 1;
    copy.source = item.source;
    p.j.all.is_released = 0;
    if (item.is_last && job_runs_once(&p.j.spec.rules) && p.j.all.handover_ms != 0 && p.j.all.last_host == 0)
        p.j.all.last_host = item.host;
    return status ? status : close_pair(&p, &copy);
}

enum status apply_copy_adopt(struct apply *a)
{
    return apply_items(a, adopt_one);
}

/* --- COPY_DROP --- */

static enum status release_all(struct apply *a, const struct copy_drop *item)
{
    struct job_of_copies j;
    enum status status = copies_open(a, &item->job, &j);
    if (status || !is_adopted(&j) || j.spec.rules.watched)
        return status ? status : void_item(a, j.exists ? STATUS_CONFLICT : STATUS_NOT_FOUND);
    j.all.dropped_epoch = ++j.census.epoch;
    j.all.keeps_line = item->keeps_line != 0;
    j.all.is_released = 1;
    status = walk_job_later(a, &j.id);
    return status ? status : copies_settle(&j);
}

static enum status drop_one(struct apply *a)
{
    struct copy_drop item;
    struct pair p;
    take_copy_drop(&a->body, &item);
    if (a->body.failed || item.host == 0)
        return a->body.failed ? STATUS_OK : release_all(a, &item);
    enum status status = open_pair(a, &item.job, item.host, &p);
    if (status || !has_live_copy(&p))
        return status ? status : STATUS_NOT_FOUND;
    if (p.stored.stage == COPY_DROPPING)
        return STATUS_OK;
    if (!is_adopted(&p.j) && copy_is_awaited(&p.stored))
        return void_item(a, STATUS_CONFLICT);
    struct copy_row copy = p.stored;
    p.j.all.is_released |= is_adopted(&p.j);
    copy_order_drop(&p.j, &copy, &p.host, item.keeps_line != 0);
    return close_pair(&p, &copy);
}

enum status apply_copy_drop(struct apply *a)
{
    return apply_items(a, drop_one);
}

/* --- COPY_CONFIRM --- */

/* An agent with a wrong clock must not stop the next decider for long. */
static int64_t credible(const struct apply *a, int64_t ms)
{
    return ms < a->wall_ms + MARK_AHEAD_MENDED_MS ? ms : a->wall_ms + MARK_AHEAD_MENDED_MS;
}

/* A handover waits for no due time that a wrong clock has reached. */
static int64_t credible_end(const struct apply *a, int64_t ms)
{
    return has_rule(a, RULE_WRONG_CLOCKS) && ms > a->wall_ms + HOST_SKEW_MAX_MS ? a->wall_ms : credible(a, ms);
}

/* An agent that has lost its record may have run all due times up to now, or until `host replace` cut it off. */
static int64_t lost_record_ends(const struct pair *p)
{
    enum { REFUSAL_ARRIVES_MS = 500 };
    const int64_t now_ms = p->j.a->wall_ms, cut_off_ms = p->host.cut_off_ms + REFUSAL_ARRIVES_MS;
    const bool was_cut_off = p->host.cut_off_ms > p->stored.since_ms && !p->stored.is_adopted;
    return was_cut_off && cut_off_ms < now_ms ? cut_off_ms : now_ms;
}

/* An old disk or a clock that was set back makes an agent forget due times that it has reported. */
static enum status include_reported(struct pair *p, int64_t *last_due_ms)
{
    struct apply *a = p->j.a;
    struct ledger ledger;
    if (!has_rule(a, RULE_LEFT_TIMES) || !p->j.exists || p->stored.is_adopted)
        return STATUS_OK;
    const enum status status = state_get_ledger(&a->view, p->j.spec.serial, p->host.serial, &ledger, a->err);
    if (!status)
        *last_due_ms =
            later_of(*last_due_ms, ledger_last_ms(&ledger) < a->wall_ms ? ledger_last_ms(&ledger) : a->wall_ms);
    return status;
}

/* The host was rebuilt, and its crontab may still have the marker. Without a digest the order takes no other line. */
static enum status send_again(struct pair *p, const struct copy_row *ended)
{
    struct copy_row copy = copy_begin(&p->j, ended, &p->host, p->j.a->wall_ms);
    copy.is_adopted = 1;
    copy.source = p->stored.source;
    memset(copy.source.digest, 0, sizeof copy.source.digest);
    return close_pair(p, &copy);
}

static enum status confirm_gone(struct pair *p, const struct copy_confirmation *item)
{
    struct apply *a = p->j.a;
    struct copy_row copy = p->stored;
    if (copy.stage == COPY_UNKNOWN)
        return close_pair(p, NULL);
    p->j.all.is_released |= is_adopted(&p->j) && item->last_due_ms != 0;
    p->j.has_restored_line = copy.stage == COPY_DROPPING && !copy.keeps_line;
    int64_t last_due_ms =
        item->last_due_ms != 0 || copy.held.version == 0 ? credible_end(a, item->last_due_ms) : lost_record_ends(p);
    const enum status status = include_reported(p, &last_due_ms);
    if (status)
        return status;
    copy_end(&p->j, &copy, last_due_ms);
    const bool is_wanted = is_adopted(&p->j) && p->stored.is_adopted && p->stored.stage != COPY_DROPPING &&
                           p->stored.epoch >= p->j.all.dropped_epoch;
    if (is_wanted && item->last_due_ms == 0 && has_rule(a, RULE_LINES_FOLLOW))
        return send_again(p, &copy);
    return close_pair(p, &copy);
}

/* Only a restore lets an agent have a later edit. A clock that was set back gives no higher version. */
static bool is_newer(const struct pair *p, const struct copy_row *copy, const struct copy_held *held)
{
    if (!p->j.exists && copy->epoch < p->j.all.dropped_epoch) /* the job is deleted, and no step has reached the row */
        return false;
    return held->updated_ms > later_of(p->j.updated_ms, copy->ordered_ms) && held->version >= p->j.spec.version;
}

/* Any agent can claim any job. Only an edit that a restore has undone can have moved it to another host. */
static bool may_have_job(struct pair *p, const struct copy_held *held)
{
    struct restores restores;
    struct error ignored; /* the copy is unknown */
    return host_matches(&p->host, &p->j.spec) ||
           (has_rule(p->j.a, RULE_NEWER_COPY_HOLDS) && !state_get_restores(&p->j.a->view, &restores, &ignored) &&
            restores.count > 0 && held->updated_ms <= restores_newest_ms(&restores));
}

/* The copy is of an edit that a restore has undone, even if the job was edited again since. A host can claim that once.
 */
static bool is_of_undone_edit(struct pair *p, const struct copy_held *held)
{
    struct restores restores;
    struct error ignored; /* the copy is unknown */
    if (!has_rule(p->j.a, RULE_NEWER_COPY_HOLDS) || state_get_restores(&p->j.a->view, &restores, &ignored))
        return false;
    for (const struct past_restore *one = restores.items; one < restores.items + restores.count; one++)
        if (held->updated_ms >= one->snapshot_ms && held->updated_ms <= one->restored_ms)
            return p->before == NULL || p->before->since_ms <= one->restored_ms;
    return false;
}

/* The agent has a job without an order. */
static struct copy_row discover(struct pair *p, const struct copy_confirmation *item)
{
    struct job_of_copies *j = &p->j;
    struct copy_row copy = copy_begin(j, p->before, &p->host, credible(j->a, item->start_after_ms));
    copy.is_adopted = item->is_adopted != 0;
    if (j->exists && !is_adopted(j) && is_newer(p, &copy, &item->held) && may_have_job(p, &item->held))
        copy.stage = COPY_NEWER;
    else if (!copy_is_placed(j, &p->host))
        copy.stage = j->exists && !is_adopted(j) && is_of_undone_edit(p, &item->held) ? COPY_NEWER : COPY_UNKNOWN;
    return copy;
}

static void confirm_held(struct pair *p, struct copy_row *copy, const struct copy_confirmation *item)
{
    const bool has_job = item->stage != COPY_FAILED;
    if (has_job && copy->stage != COPY_UNKNOWN && copy->stage != COPY_NEWER && is_newer(p, copy, &item->held))
        copy_enter(&p->j, copy, p->j.exists ? COPY_NEWER : COPY_UNKNOWN);
    const bool is_foreign = copy->stage == COPY_UNKNOWN || copy->stage == COPY_NEWER;
    if (has_job && copy->is_adopted && copy->held.version == 0 && item->start_after_ms != 0)
        copy->start_after_ms = credible(p->j.a, item->start_after_ms);
    if (has_job || is_foreign)
        copy->held = item->held;
    if (is_foreign && item->name[0] != '\0')
        memcpy(copy->name, item->name, sizeof copy->name);
    copy->is_unsent = 0;
    if (is_foreign || copy->stage == COPY_DROPPING)
        return;
    if (copy->stage != item->stage)
        copy->since_ms = p->j.a->wall_ms;
    copy->stage = item->stage;
    copy->last_due_ms = item->stage == COPY_STOOD_DOWN ? credible(p->j.a, item->last_due_ms) : 0;
    memcpy(copy->text, item->text, sizeof copy->text);
    copy->has_left = item->has_left;
    memcpy(copy->zone, item->zone, sizeof copy->zone);
}

/* An item from before the newest order says nothing about it. What the agent has of the job is news all the same. */
static bool is_outdated(const struct pair *p, const struct copy_confirmation *item)
{
    if (item->epoch == (p->before != NULL ? p->stored.epoch : 0))
        return false;
    return item->stage == COPY_DROPPED || !has_live_copy(p) || (p->stored.stage == COPY_PENDING && item->epoch != 0);
}

static enum status confirm_one(struct apply *a)
{
    struct copy_confirmation item;
    struct pair p;
    take_copy_confirmation(&a->body, &item);
    enum status status = a->body.failed ? STATUS_NOT_FOUND : open_pair(a, &item.job, item.host, &p);
    if (status || p.host.link != item.link || is_outdated(&p, &item))
        return status ? status : void_item(a, STATUS_STALE);
    if (!has_rule(a, RULE_LINES_FOLLOW) || !is_adopted(&p.j)) {
        item.has_left = 0;
        item.zone[0] = '\0';
    }
    if (!copy_confirmation_is_news(p.before, &item))
        return STATUS_OK;
    if (item.stage == COPY_DROPPED)
        return confirm_gone(&p, &item);
    status = has_live_copy(&p) ? STATUS_OK : check_room(&p);
    if (status)
        return status;
    struct copy_row copy = has_live_copy(&p) ? p.stored : discover(&p, &item);
    confirm_held(&p, &copy, &item);
    if (copy.has_left && p.before != NULL && !p.before->has_left)
        status = copies_tell_of_leaving(&p.j, p.host.name, copy.text);
    return status ? status : close_pair(&p, &copy);
}

enum status apply_copy_confirm(struct apply *a)
{
    return apply_items(a, confirm_one);
}

/* --- COPY_FETCH, COPY_DOCUMENT --- */

/* `document` NULL: it is asked for. */
static enum status change_document(struct apply *a, uint32_t host, const struct copy_document *document)
{
    struct pair p;
    enum status status = open_pair(a, &a->result->id, host, &p);
    if (status || p.before == NULL)
        return or_absent(status) ? status : apply_refuse(a, STATUS_NOT_FOUND);
    struct copy_row copy = p.stored;
    if ((copy.stage != COPY_UNKNOWN && copy.stage != COPY_NEWER) || (document != NULL && !copy.wants_document))
        return apply_refuse(a, STATUS_CONFLICT);
    copy.wants_document = document == NULL;
    if (document != NULL) {
        status = apply_put(a, KEY(&copy_documents_table, &copy.job, host), document);
    } else {
        copy.epoch = ++p.j.census.epoch;
    }
    if (!status)
        status = write_copy(&p.j, p.before, &copy);
    return status ? status : copies_close(&p.j);
}

enum status apply_copy_fetch(struct apply *a)
{
    a->result->id = take_id(&a->body);
    const uint32_t host = take_u32(&a->body);
    return reader_done(&a->body) ? change_document(a, host, NULL) : apply_malformed(a);
}

enum status apply_copy_document(struct apply *a)
{
    a->result->id = take_id(&a->body);
    const uint32_t host = take_u32(&a->body);
    struct copy_document document = {.anchor_ms = take_i64(&a->body)};
    document.enabled = take_bool(&a->body);
    document.document = take_blob(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    return document.document.size > JOB_DOCUMENT_MAX ? apply_refuse(a, STATUS_TOO_LARGE)
                                                     : change_document(a, host, &document);
}
