/* The tables and the command of sources. */
#include "state/sources/sources.h"
#include "state/state_internal.h"
#include "state/jobs/selection.h"

/* Tags are on disk: append only. */
static const struct member_field source_fields[] = {STRING(1, source_row, source),   STRING(2, source_row, revision),
                                                    INT(3, source_row, disables),    INT(4, source_row, declares),
                                                    INT(5, source_row, fingerprint), INT(6, source_row, writer),
                                                    INT(7, source_row, deployed)};
static const struct member_field drift_fields[] = {STRING(1, drift_row, by), INT(2, drift_row, at_ms)};

/* Key: MANAGED_JOB or MANAGED_RESOURCE, name. */
const struct row_table sources_table = {
    .name = "sources",
    .store = STATE_COPIES,
    .key = {KEY_KIND(244), KEY_RANGE(1, 0, RESOURCE_KIND_COUNT), KEY_NAME(1, JOB_NAME_MAX)},
    ROW_FIELDS(source_row, source_fields),
    .limit = {LIMIT_COUNT, "one for each job and resource, which takes it along", NULL},
};

const struct row_table drift_table = {
    .name = "drift",
    .store = STATE_COPIES,
    .key = {KEY_KIND(245), KEY_RANGE(1, 0, RESOURCE_KIND_COUNT), KEY_NAME(1, JOB_NAME_MAX)},
    ROW_FIELDS(drift_row, drift_fields),
    .limit = {LIMIT_OWNER, "its source", &sources_table},
    .needs = {&sources_table, {0, 1}, NULL},
};

bool source_allows_edit(const struct source_row *source, struct bytes before, struct bytes after)
{
    return source->declares && texts_equal(document_member(before, "tags"), document_member(after, "tags")) &&
           texts_equal(document_member(before, "secret"), document_member(after, "secret"));
}

static void put_source(struct buffer *out, const struct source_row *source)
{
    put_string(out, source->source);
    put_string(out, source->revision);
    put_u8(out, (source->disables ? SOURCE_DISABLES : 0) | (source->declares ? SOURCE_DECLARES : 0) |
                    (source->fingerprint != 0 ? SOURCE_HAS_FINGERPRINT : 0) |
                    (source->keeps_source ? SOURCE_KEEPS_SOURCE : 0) |
                    (source->former_names.size > 0 ? SOURCE_HAS_FORMER_NAMES : 0));
    if (source->fingerprint != 0)
        put_i64(out, source->fingerprint);
    if (source->former_names.size > 0)
        put_blob(out, source->former_names.data, source->former_names.size);
}

void source_add_field(struct buffer *command, const struct source_row *source)
{
    const bool is_job = command_type_of(buffer_bytes(command)) == COMMAND_JOB_PUT;
    struct buffer value;
    buffer_init(&value, sizeof *source + 16 + source->former_names.size);
    put_source(&value, source);
    command_add_field(command, is_job ? COMMAND_FIELD_JOB_SOURCE : COMMAND_FIELD_SOURCE, buffer_bytes(&value));
    if (value.failed)
        command->failed = value.failed;
    buffer_deinit(&value);
}

void source_command_begin(struct buffer *out)
{
    put_tagged_header(out, COMMAND_SOURCE);
}

void source_command_add(struct buffer *out, unsigned kind, const char *name, uint32_t version,
                        const struct source_row *source)
{
    put_u32(out, version);
    put_u8(out, (uint8_t)kind);
    put_string(out, name);
    put_source(out, source);
}

void source_command_end(struct buffer *out)
{
    put_u32(out, 0);
    end_command(out);
}
