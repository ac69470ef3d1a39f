/* RESOURCE_PUT, RESOURCE_DELETE: calendars, locks, pauses, tokens, variables, sessions and teams. The API has
 * checked the documents. */
#include <string.h>

#include "state/rounds/apply/rounds_internal.h"

static struct bytes key_of(const struct resource_key *key)
{
    return (struct bytes){key->bytes, key->size};
}

/* NOT_FOUND: there is none. */
static enum status load(struct apply *a, const struct resource_key *key, struct resource_row *ret)
{
    struct bytes row;
    enum status status = apply_get(a, STATE_RESOURCES, key_of(key), &row);
    if (!status && resource_row_decode(row, ret, a->err))
        return state_wrap_row(a->err, STATE_RESOURCES, key_of(key));
    return status;
}

static bool is_known(const struct apply *a, enum resource_kind kind)
{
    return kind != RESOURCE_DELETED_JOB && (kind != RESOURCE_TEAM || has_rule(a, RULE_TEAMS));
}

static uint32_t limit_of(enum resource_kind kind)
{
    static const uint32_t limits[RESOURCE_KIND_COUNT] = {
        [RESOURCE_CALENDAR] = CALENDARS_MAX,  [RESOURCE_LOCK] = LOCKS_MAX,         [RESOURCE_PAUSE] = PAUSES_MAX,
        [RESOURCE_TOKEN] = ISSUED_TOKENS_MAX, [RESOURCE_VARIABLE] = VARIABLES_MAX, [RESOURCE_SESSION] = SESSIONS_MAX,
        [RESOURCE_SIGN_IN_KEY] = 1,           [RESOURCE_TEAM] = TEAMS_MAX};
    return limits[kind];
}

static enum status has_room(struct apply *a, enum resource_kind kind, bool *ret)
{
    struct store_cursor cursor;
    const uint8_t front[] = {(uint8_t)kind};
    uint32_t count = 0;
    enum status status = store_cursor_open(&a->txn, a->state->tables[STATE_RESOURCES], &cursor, a->err);
    if (status)
        return error_wrap(a->err, "table resources");
    for (int32_t op = CHRONOS_CURSOR_SEEK_GE; !status; op = CHRONOS_CURSOR_NEXT) {
        struct bytes key, row;
        status = store_cursor_move(&cursor, op, (struct bytes){front, sizeof front}, &key, &row, a->err);
        if (status || *(const uint8_t *)key.data != front[0])
            break;
        count++;
    }
    store_cursor_close(&cursor);
    *ret = count < limit_of(kind);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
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
    struct resource_key key = resource_key(put.kind, put.name);
    enum status status = load(a, &key, &present);
    bool is_new = status == STATUS_NOT_FOUND;
    if (status && !is_new)
        return status;
    status = check_version(a, put.expected_version, is_new ? NULL : &present);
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
    buffer_clear(&a->state->row);
    resource_row_encode(&row, &a->state->row);
    if (a->state->row.failed)
        return apply_buffer_failed(a, &a->state->row, "a row of resources");
    a->result->version = (uint32_t)row.version;
    status = apply_publish(a, CHANGE_RESOURCE, key_of(&key), buffer_bytes(&a->state->row));
    return status ? status : apply_put(a, STATE_RESOURCES, key_of(&key), buffer_bytes(&a->state->row));
}

enum status apply_resource_delete(struct apply *a)
{
    struct resource_put command;
    struct resource_row present;
    bool is_used = false;
    take_resource_put(&a->body, &command);
    if (!reader_done(&a->body) || command.document.size != 0 || !is_known(a, command.kind))
        return apply_malformed(a);
    struct resource_key key = resource_key(command.kind, command.name);
    enum status status = load(a, &key, &present);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, STATUS_NOT_FOUND);
    if (!status)
        status = check_version(a, command.expected_version, &present);
    if (!status && !a->result->status && command.kind == RESOURCE_CALENDAR)
        status = is_named(a, LINK_CALENDAR, command.name, &is_used);
    if (!status && !a->result->status && command.kind == RESOURCE_VARIABLE)
        status = is_named(a, LINK_VARIABLE, command.name, &is_used);
    if (status || a->result->status)
        return status;
    if (is_used)
        return apply_refuse(a, STATUS_CONFLICT);
    status = apply_publish(a, CHANGE_RESOURCE, key_of(&key), (struct bytes){NULL, 0});
    return status ? status : apply_delete(a, STATE_RESOURCES, key_of(&key));
}
