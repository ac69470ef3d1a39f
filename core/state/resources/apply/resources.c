/* RESOURCE_PUT, RESOURCE_DELETE: calendars, locks, pauses, tokens, variables, sessions and teams. The API has
 * checked the documents. */
#include <string.h>

#include "state/health/mutes.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/resources/apply/pauses.h"
#include "state/sources/sources.h"

static bool is_known(const struct apply *a, enum resource_kind kind)
{
    if (kind == RESOURCE_MUTE)
        return has_rule(a, RULE_ON_CALL);
    return kind != RESOURCE_DELETED_JOB && (kind != RESOURCE_TEAM || has_rule(a, RULE_TEAMS));
}

static uint32_t limit_of(enum resource_kind kind)
{
    static const uint32_t limits[RESOURCE_KIND_COUNT] = {
        [RESOURCE_CALENDAR] = CALENDARS_MAX,  [RESOURCE_LOCK] = LOCKS_MAX,         [RESOURCE_PAUSE] = PAUSES_MAX,
        [RESOURCE_TOKEN] = ISSUED_TOKENS_MAX, [RESOURCE_VARIABLE] = VARIABLES_MAX, [RESOURCE_SESSION] = SESSIONS_MAX,
        [RESOURCE_SIGN_IN_KEY] = 1,           [RESOURCE_TEAM] = TEAMS_MAX,         [RESOURCE_MUTE] = MUTES_MAX};
    return limits[kind];
}

static enum status delete_ended_mutes(struct apply *a)
{
    struct rows rows = apply_rows(a, KEY(&resources_table, RESOURCE_MUTE));
    struct resource_row mute;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &mute))
        if (pause_time(mute.document, "until", 0) <= a->wall_ms)
            status = apply_delete_published(a, CHANGE_RESOURCE, &rows.key);
    return rows_end(&rows, status);
}

static enum status has_room(struct apply *a, enum resource_kind kind, bool *ret)
{
    if (kind == RESOURCE_MUTE)
        TRY(delete_ended_mutes(a));

    uint32_t count;
    enum status status = rows_count(&a->view, KEY(&resources_table, kind), limit_of(kind), &count, a->err);
    *ret = count < limit_of(kind);
    return status;
}

/* VERSION_MISMATCH unless it stands as the client saw it. */
static enum status check_version(struct apply *a, int64_t expected, const struct resource_row *present)
{
    int64_t version = present != NULL ? present->version : 0;
    a->result->version = (uint32_t)version;
    if (expected == RESOURCE_VERSION_NONE && present != NULL)
        return apply_refuse(a, STATUS_EXISTS);
    if (expected > 0 && expected != version)
        return apply_refuse(a, present != NULL ? STATUS_VERSION_MISMATCH : STATUS_NOT_FOUND);
    return STATUS_OK;
}

enum status apply_resource_put(struct apply *a)
{
    struct resource_put put;
    struct resource_row present, row;
    bool fits = true;
    take_resource_put(&a->body, &put);
    if (!reader_done(&a->body) || put.document.size == 0 || !is_known(a, put.kind))
        return apply_malformed(a);
    if (put.kind == RESOURCE_PAUSE) /* for a repeated request, which then finds it */
        (void)id_parse(PAUSE_ID_PREFIX, put.name, strlen(put.name), &a->result->id);
    if (put.kind == RESOURCE_MUTE)
        (void)id_parse(MUTE_ID_PREFIX, put.name, strlen(put.name), &a->result->id);
    const struct row_key *key = KEY(&resources_table, put.kind, put.name);
    enum status status = apply_get(a, key, &present);
    bool is_new = status == STATUS_NOT_FOUND;
    if (status && !is_new)
        return status;
    status = check_version(a, put.expected_version, is_new ? NULL : &present);
    const bool takes_job_out = is_new && put.kind == RESOURCE_PAUSE && pause_is_taken_out(a, put.document);
    if (!status && !a->result->status && takes_job_out)
        status = pause_take_out(a, put.document);
    if (!status && !a->result->status && is_new)
        status = put.kind == RESOURCE_PAUSE && has_rule(a, RULE_TEAMS) ? pauses_make_space(a, put.document, &fits)
                                                                       : has_room(a, put.kind, &fits);
    if (status || a->result->status)
        return status;
    if (!fits)
        return apply_refuse(a, STATUS_TOO_MANY);
    const char *principal = a->origin.principal;
    row = (struct resource_row){.version = is_new ? 1 : present.version + 1,
                                .created_ms = is_new ? a->wall_ms : present.created_ms,
                                .updated_ms = a->wall_ms,
                                .updated_by = {principal, principal[0] != '\0' ? strlen(principal) + 1 : 0},
                                .document = put.document};
    a->result->version = (uint32_t)row.version;
    bool is_edit = !is_new;
    if (is_edit)
        TRY(source_prepare_put(a, MANAGED_RESOURCE(put.kind), put.name, put.document, &is_edit));
    status = apply_put_published(a, CHANGE_RESOURCE, key, &row);
    return status ? status : source_follow_put(a, MANAGED_RESOURCE(put.kind), put.name, is_edit);
}

enum status apply_resource_delete(struct apply *a)
{
    struct resource_put command;
    struct resource_row present;
    bool is_used = false;
    take_resource_put(&a->body, &command);
    if (!reader_done(&a->body) || command.document.size != 0 || !is_known(a, command.kind))
        return apply_malformed(a);
    const struct row_key *key = KEY(&resources_table, command.kind, command.name);
    enum status status = apply_get(a, key, &present);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, STATUS_NOT_FOUND);
    if (!status)
        status = check_version(a, command.expected_version, &present);
    if (!status && !a->result->status && command.kind == RESOURCE_CALENDAR)
        status = is_named(a, &calendar_users_table, command.name, &is_used);
    if (!status && !a->result->status && command.kind == RESOURCE_VARIABLE)
        status = is_named(a, &variable_users_table, command.name, &is_used);
    if (status || a->result->status)
        return status;
    if (is_used)
        return apply_refuse(a, STATUS_CONFLICT);
    TRY(source_forget(a, MANAGED_RESOURCE(command.kind), command.name));
    return apply_delete_published(a, CHANGE_RESOURCE, key);
}
