/* The tables, readers and encoders of the record of a source. */
#include "state/sources/record.h"

#include "lib/base/cleanup.h"
#include "state/jobs/selection.h"
#include "state/state_internal.h"

/* --- tables. Tags are on disk: append only --- */

#define KEY_DOCUMENT KEY_RANGE(1, 0, RESOURCE_KIND_COUNT), KEY_NAME(1, JOB_NAME_MAX)

static const struct member_field lock_fields[] = {ID(1, source_lock, deployment), INT(2, source_lock, term),
                                                  INT(3, source_lock, renewed_ms), INT(4, source_lock, lease_ms)};

/* Key: source. */
const struct row_table source_locks_table = {
    .name = "source_locks",
    .store = STATE_COPIES,
    .key = {KEY_KIND(246), KEY_NAME(1, SOURCE_NAME_MAX)},
    ROW_FIELDS(source_lock, lock_fields),
    .limit = {LIMIT_COUNT, "one for each running deployment; each deployment deletes abandoned ones", NULL},
};

static const struct member_field head_fields[] = {
    STRING(1, source_head, revision),      STRING(2, source_head, by),  INT(3, source_head, at_ms),
    INT(4, source_head, is_administrator), INT(5, source_head, prunes), BYTES(6, source_head, scope),
    BYTES(7, source_head, earlier)};

/* Key: writer, source. */
const struct row_table source_heads_table = {
    .name = "source_heads",
    .store = STATE_COPIES,
    .key = {KEY_KIND(247), KEY_U64, KEY_NAME(1, SOURCE_NAME_MAX)},
    ROW_FIELDS(source_head, head_fields),
    .limit = {LIMIT_COUNT, "SOURCE_HEADS_MAX for each scope", NULL},
};

static const struct member_field absence_fields[] = {
    INT(1, source_absence, reason), STRING(2, source_absence, source),    STRING(3, source_absence, revision),
    INT(4, source_absence, writer), INT(5, source_absence, fingerprint),  STRING(6, source_absence, by),
    INT(7, source_absence, at_ms),  STRING(8, source_absence, by_source), ID(9, source_absence, job),
    INT(10, source_absence, times), INT(11, source_absence, conflict),    BYTES(12, source_absence, tags)};

/* Key: source_hash of the source, kind, name. Two names would not fit into a key. */
const struct row_table absences_table = {
    .name = "absences",
    .store = STATE_COPIES,
    .key = {KEY_KIND(248), KEY_U64, KEY_DOCUMENT},
    ROW_FIELDS(source_absence, absence_fields),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT, "SOURCE_ABSENCES_MAX for each scope", NULL},
};

/* Key: writer. */
const struct row_table absence_counts_table = {
    .name = "absence_counts",
    .store = STATE_COPIES,
    .key = {KEY_KIND(249), KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_COUNT, "one for each scope that has absences", NULL},
};

static const struct member_field conflict_fields[] = {
    STRING(1, source_conflict, subject), STRING(2, source_conflict, source), STRING(3, source_conflict, name_prefix),
    BYTES(4, source_conflict, label)};

/* Key: the serial of the problem. */
const struct row_table conflicts_table = {
    .name = "conflicts",
    .store = STATE_COPIES,
    .key = {KEY_KIND(250), KEY_U64},
    ROW_FIELDS(source_conflict, conflict_fields),
    .limit = {LIMIT_COUNT, "at most one for each absence", NULL},
};

/* Key: the serial of the problem, kind, name. */
const struct row_table taken_table = {
    .name = "taken",
    .store = STATE_COPIES,
    .key = {KEY_KIND(251), KEY_U64, KEY_DOCUMENT},
    ROW_EMPTY,
    .limit = {LIMIT_COUNT, "at most one for each absence", NULL},
    .needs = {&conflicts_table, {0}, NULL},
};

/* --- reading --- */

uint64_t source_hash(const char *text)
{
    return hash64(0, text, strlen(text));
}

int64_t source_writer(const struct scope *scope)
{
    if (scope_is_all(scope))
        return 0;

    /* A sum does not depend on the order of the tags. */
    uint64_t sum = source_hash(scope->name_prefix);
    for (size_t at = 0; at < scope->tags_size; at += strlen(scope->tags + at) + 1)
        sum += source_hash(scope->tags + at);
    return (int64_t)(sum >> 1 | 1);
}

int64_t source_hash_times(struct bytes job)
{
    static const char *const fields[] = {"schedule", "timezone", "start_at", "end_at", "max_runs"};
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        const struct bytes value = document_member(job, fields[i]);
        if (value.size > 0)
            hash = hash64(hash + i, value.data, value.size);
    }
    return (int64_t)(hash >> 1);
}

const char *source_kind_noun(unsigned kind)
{
    return kind == MANAGED_JOB ? "job" : resource_kind_name((enum resource_kind)(kind - 1));
}

bool scope_has_conflict(struct state_view *view, uint64_t serial, const struct scope *scope)
{
    struct source_conflict conflict;
    struct error ignored; /* chronos store check reports a damaged row */
    if (row_get(view, KEY(&conflicts_table, serial), &conflict, &ignored) != STATUS_OK)
        return false;

    auto_json cJSON *tags = document_member_parse(conflict.label, "tags");
    return scope_matches(scope, conflict.name_prefix, tags);
}

/* --- commands --- */

void deployment_add_field(struct buffer *command, const struct deployment *deployment)
{
    auto_buffer struct buffer value = {.limit = 2 * sizeof *deployment};
    put_string(&value, deployment->source);
    put_i64(&value, deployment->writer);
    put_id(&value, &deployment->id);

    if (value.failed)
        command->failed = value.failed;
    command_add_field(command, COMMAND_FIELD_DEPLOYMENT, buffer_bytes(&value));
}

void deploy_begin_encode(const struct deployment *deployment, const struct id *replaced, uint32_t lease_ms,
                         struct buffer *out)
{
    put_tagged_header(out, COMMAND_DEPLOY);
    put_u8(out, DEPLOY_BEGIN);
    put_string(out, deployment->source);
    put_id(out, &deployment->id);
    put_id(out, replaced);
    put_u32(out, lease_ms);
    end_command(out);
}

void deploy_settle_begin(struct buffer *out)
{
    put_tagged_header(out, COMMAND_DEPLOY);
    put_u8(out, DEPLOY_SETTLE);
}

void deploy_settle_add(struct buffer *out, unsigned kind, const char *name, const char *new_name)
{
    put_u8(out, 1);
    put_u8(out, (uint8_t)kind);
    put_string(out, name);
    put_string(out, new_name);
}

void deploy_settle_end(struct buffer *out)
{
    put_u8(out, 0);
    end_command(out);
}

void deploy_end_encode(const struct deploy_end *end, struct buffer *out)
{
    put_tagged_header(out, COMMAND_DEPLOY);
    put_u8(out, DEPLOY_END);
    put_u8(out, end->is_complete);
    put_u8(out, end->prunes);
    put_u8(out, end->is_administrator);
    put_string(out, end->revision);
    put_string(out, end->scope);
    end_command(out);
}
