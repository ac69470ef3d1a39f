/* DEPLOY, and the fence around the writes of a deployment. The node that wants the lock decides whether its holder has
 * gone. A wrong decision is safe: the holder's next write is refused, and the new deployment plans after its last. */
#include "state/apply/apply_internal.h"
#include "state/sources/record.h"

enum { RENEW_AFTER_MS = 1000, ABANDONED_AFTER_MS = 3600 * 1000 };

/* --- the fence --- */

struct deployment deployment_of(const struct apply *a)
{
    struct deployment deployment = {.writer = 0};
    if (a->origin.deployment.size == 0)
        return deployment;

    struct reader r = reader_of(a->origin.deployment.data, a->origin.deployment.size);
    take_string(&r, deployment.source, sizeof deployment.source);
    deployment.writer = take_i64(&r);
    deployment.id = take_id(&r);
    if (!reader_done(&r))
        deployment.source[0] = '\0';
    return deployment;
}

/* True also if the clock was set back. */
static bool is_older(const struct apply *a, const struct source_lock *lock, uint64_t age_ms)
{
    return (uint64_t)a->wall_ms - (uint64_t)lock->renewed_ms > age_ms;
}

enum status deployment_check(struct apply *a)
{
    const struct deployment deployment = deployment_of(a);
    if (!has_rule(a, RULE_SOURCE_RECORDS) || deployment.source[0] == '\0')
        return apply_malformed(a);
    if (id_is_zero(&deployment.id))
        return STATUS_OK;

    const struct row_key *key = KEY(&source_locks_table, deployment.source);
    struct source_lock lock;
    TRY(apply_get_or_zeros(a, key, &lock));
    if (id_compare(&lock.deployment, &deployment.id) != 0)
        return apply_refuse(a, STATUS_CANCELLED);
    if (!is_older(a, &lock, RENEW_AFTER_MS))
        return STATUS_OK;

    lock.renewed_ms = a->wall_ms;
    return apply_put(a, key, &lock);
}

/* --- the beginning --- */

static enum status drop_if_abandoned(struct apply *a, const struct row_key *key)
{
    struct source_lock lock;
    TRY(apply_need(a, key, &lock));

    const bool is_abandoned = lock.renewed_ms < a->wall_ms && is_older(a, &lock, ABANDONED_AFTER_MS);
    return is_abandoned ? apply_delete(a, key) : STATUS_OK;
}

static enum status begin(struct apply *a)
{
    char source[SOURCE_NAME_MAX + 1];
    struct source_lock lock = {.term = (int64_t)a->state->work.applied.term, .renewed_ms = a->wall_ms};
    take_string(&a->body, source, sizeof source);
    lock.deployment = take_id(&a->body);
    const struct id replaced = take_id(&a->body);
    lock.lease_ms = take_u32(&a->body);
    if (!reader_done(&a->body) || source[0] == '\0')
        return apply_malformed(a);

    struct source_lock present;
    TRY(apply_get_or_zeros(a, KEY(&source_locks_table, source), &present));
    if (!id_is_zero(&present.deployment) && id_compare(&present.deployment, &replaced) != 0)
        return apply_refuse(a, STATUS_BUSY);

    TRY(apply_each_key(a, &source_locks_table, drop_if_abandoned));
    return apply_put(a, KEY(&source_locks_table, source), &lock);
}

/* --- absences that the files have settled --- */

static enum status copy_absence(struct apply *a, const char *source, unsigned kind, const char *name,
                                const char *new_name)
{
    struct source_absence absence;
    const enum status status = apply_get(a, KEY(&absences_table, source_hash(source), kind, name), &absence);
    if (status)
        return or_absent(status);
    return absence_put(a, kind, new_name, &absence);
}

static enum status settle(struct apply *a, const char *source)
{
    while (take_u8(&a->body) != 0) {
        char name[JOB_NAME_TEXT_SIZE], new_name[JOB_NAME_TEXT_SIZE];
        const unsigned kind = take_u8(&a->body);
        take_string(&a->body, name, sizeof name);
        take_string(&a->body, new_name, sizeof new_name);
        const bool is_valid = !a->body.failed && name[0] != '\0' && kind <= RESOURCE_KIND_COUNT;
        if (!is_valid)
            return apply_malformed(a);

        if (new_name[0] != '\0')
            TRY(copy_absence(a, source, kind, name, new_name));
        else
            TRY(absence_drop(a, source, kind, name));
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

/* --- the end --- */

static enum status make_space_for_head(struct apply *a, int64_t writer)
{
    struct rows rows = apply_rows(a, KEY(&source_heads_table, writer));
    struct row_key oldest = {.table = NULL};
    int64_t oldest_ms = INT64_MAX;
    uint32_t count = 0;
    for (struct source_head head; rows_next(&rows, &head); count++) {
        if (head.at_ms > oldest_ms)
            continue;
        oldest = rows.key;
        oldest_ms = head.at_ms;
    }
    TRY(rows_end(&rows, STATUS_OK));

    return count < SOURCE_HEADS_MAX ? STATUS_OK : apply_delete(a, &oldest);
}

static enum status save_head(struct apply *a, const struct deployment *deployment, struct source_head head)
{
    const struct row_key *key = KEY(&source_heads_table, deployment->writer, deployment->source);
    struct source_head before;
    TRY(apply_get_or_zeros(a, key, &before));

    uint8_t earlier[SOURCE_REVISIONS_KEPT * sizeof(uint64_t)];
    size_t size = 0;
    if (before.revision[0] != '\0' && strcmp(before.revision, head.revision) != 0) {
        store_le64(earlier, source_hash(before.revision));
        size = sizeof(uint64_t);
    }
    const size_t kept = before.earlier.size < sizeof earlier - size ? before.earlier.size : sizeof earlier - size;
    if (kept > 0)
        memcpy(earlier + size, before.earlier.data, kept);
    head.earlier = (struct bytes){earlier, size + kept};
    head.prunes |= before.prunes;

    if (before.at_ms == 0)
        TRY(make_space_for_head(a, deployment->writer));
    return apply_put(a, key, &head);
}

static enum status end(struct apply *a, const struct deployment *deployment)
{
    char scope[SCOPE_TEXT_SIZE];
    struct source_head head = {.at_ms = a->wall_ms};
    const bool is_complete = take_u8(&a->body) != 0;
    head.prunes = take_u8(&a->body);
    head.is_administrator = take_u8(&a->body);
    take_string(&a->body, head.revision, sizeof head.revision);
    take_string(&a->body, scope, sizeof scope);
    if (!reader_done(&a->body))
        return apply_malformed(a);

    TRY(apply_drop(a, KEY(&source_locks_table, deployment->source)));
    if (!is_complete)
        return STATUS_OK;

    memcpy(head.by, a->origin.principal, sizeof head.by);
    head.scope = (struct bytes){scope, strlen(scope)};
    return save_head(a, deployment, head);
}

enum status apply_deploy(struct apply *a)
{
    const uint8_t step = take_u8(&a->body);
    if (step == DEPLOY_BEGIN)
        return begin(a);

    const struct deployment deployment = deployment_of(a);
    if (deployment.source[0] == '\0')
        return apply_malformed(a);
    if (step == DEPLOY_SETTLE)
        return settle(a, deployment.source);
    if (step == DEPLOY_END)
        return end(a, &deployment);
    return apply_malformed(a);
}
