#include "state/copies/rows.h"

#include <string.h>

#include "state/copies/keys_internal.h"

/* Tags are on disk: append only. */
static const struct member_field copy_fields[] = {
    INT(1, copy_row, stage),
    INT(2, copy_row, since_ms),
    INT(3, copy_row, epoch),
    INT(4, copy_row, start_after_ms),
    INT(5, copy_row, last_due_ms),
    INT(6, copy_row, held.version),
    INT(7, copy_row, held.updated_ms),
    INT(8, copy_row, held.stamp),
    STRING(9, copy_row, name),
    STRING(10, copy_row, text),
    INT(11, copy_row, is_adopted),
    STRING(12, copy_row, source.path),
    ID(13, copy_row, source.digest),
    INT(14, copy_row, source.line),
    INT(15, copy_row, keeps_line),
    INT(16, copy_row, is_forced),
    INT(17, copy_row, is_refused),
    INT(18, copy_row, earlier_after_ms),
    INT(19, copy_row, earlier_last_ms),
    INT(20, copy_row, ordered_ms),
    INT(21, copy_row, is_unsent),
    INT(22, copy_row, unsent_link),
    INT(23, copy_row, wants_document),
    INT(24, copy_row, was_unknown),
};
#define COUNTS(type)                                                                                                   \
    INT(1, type, counts[0]), INT(2, type, counts[1]), INT(3, type, counts[2]), INT(4, type, counts[3]),                \
        INT(5, type, counts[4]), INT(6, type, counts[5]), INT(7, type, counts[6]), INT(8, type, counts[7])
static_assert(COPY_STAGE_COUNT == 8, "each stage has a tag");
static const struct member_field job_fields[] = {
    COUNTS(job_copies),
    INT(20, job_copies, serial),
    INT(21, job_copies, handover_ms),
    INT(22, job_copies, live),
    INT(23, job_copies, awaited),
    INT(24, job_copies, start_after_ms),
    INT(25, job_copies, reset_ms),
    INT(26, job_copies, last_due_ms),
    INT(27, job_copies, dropped_epoch),

    INT(29, job_copies, keeps_line),
    INT(30, job_copies, is_forcing),
    INT(31, job_copies, is_released),
};
static const struct member_field census_fields[] = {
    COUNTS(copy_census),
    INT(20, copy_census, handovers),
    INT(21, copy_census, tombstones),
    INT(22, copy_census, newest_tombstone),
    INT(23, copy_census, epoch),
};
static const struct member_field document_fields[] = {
    INT(1, copy_document, anchor_ms),
    INT(2, copy_document, enabled),
    BYTES(3, copy_document, document),
};
static const struct member_field walk_fields[] = {
    INT(1, host_walk_row, changed_ms),
    INT(2, host_walk_row, part),
    ID(3, host_walk_row, job),
};

#define X(symbol, text) text,
static const char *const stage_names[] = {COPY_STAGE_TABLE(X)};
#undef X

const char *copy_stage_name(enum copy_stage stage)
{
    assert(stage < COPY_STAGE_COUNT);
    return stage_names[stage];
}

bool copy_stage_parse(const char *text, enum copy_stage *ret)
{
    for (unsigned stage = 0; stage < COPY_STAGE_COUNT; stage++)
        if (strcmp(stage_names[stage], text) == 0) {
            *ret = (enum copy_stage)stage;
            return true;
        }
    return false;
}

/* The line of such a copy is still cron's. */
static bool is_not_yet_adopted(const struct copy_row *copy)
{
    return copy->is_adopted && copy->held.version == 0;
}

bool copy_is_live(const struct copy_row *copy)
{
    return copy->stage != COPY_DROPPED && !copy->is_refused;
}

bool copy_may_report(const struct copy_row *copy)
{
    return copy->stage != COPY_UNKNOWN && !copy->was_unknown;
}

bool copy_covers(const struct copy_row *copy, int64_t due_ms)
{
    if (due_ms > copy->earlier_after_ms && due_ms <= copy->earlier_last_ms)
        return true;
    if (due_ms <= copy->start_after_ms || copy->is_refused || is_not_yet_adopted(copy))
        return false;
    const bool has_ended = copy->stage == COPY_DROPPED || copy->stage == COPY_STOOD_DOWN || copy->is_forced;
    return !has_ended || due_ms <= copy->last_due_ms;
}

bool copy_takes_triggers(const struct copy_row *copy)
{
    return copy->held.version != 0 && (copy->stage == COPY_ACTIVE || copy->stage == COPY_NEWER ||
                                       copy->stage == COPY_PENDING || copy->stage == COPY_FAILED);
}

static enum status impossible(struct error *err)
{
    return error_set(err, STATUS_CORRUPT, "a row of copies holds an impossible value");
}

void copy_row_encode(const struct copy_row *row, struct buffer *out)
{
    put_fields_row(out, row, copy_fields, COUNT(copy_fields));
}

enum status copy_row_decode(const struct id *job, uint32_t host, struct bytes row, struct copy_row *ret,
                            struct error *err)
{
    struct copy_row read = {.job = *job, .host = host};
    enum status status = take_fields_row(row, "copies", &read, copy_fields, COUNT(copy_fields), err);
    if (!status && (read.stage < 0 || read.stage >= COPY_STAGE_COUNT))
        return impossible(err);
    if (!status)
        *ret = read;
    return status;
}

void copy_document_row_encode(const struct copy_document *row, struct buffer *out)
{
    put_fields_row(out, row, document_fields, COUNT(document_fields));
}

enum status copy_document_decode(struct bytes row, struct copy_document *ret, struct error *err)
{
    struct copy_document read = {.anchor_ms = 0};
    enum status status = take_fields_row(row, "copies", &read, document_fields, COUNT(document_fields), err);
    if (!status)
        *ret = read;
    return status;
}

void job_copies_encode(const struct job_copies *row, struct buffer *out)
{
    put_fields_row(out, row, job_fields, COUNT(job_fields));
}

enum status job_copies_decode(struct bytes row, struct job_copies *ret, struct error *err)
{
    struct job_copies read = {.serial = 0};
    enum status status = take_fields_row(row, "copies", &read, job_fields, COUNT(job_fields), err);
    if (!status)
        *ret = read;
    return status;
}

void copy_census_encode(const struct copy_census *census, struct buffer *out)
{
    put_fields_row(out, census, census_fields, COUNT(census_fields));
}

enum status copy_census_decode(struct bytes row, struct copy_census *ret, struct error *err)
{
    struct copy_census read = {.handovers = 0};
    enum status status = take_fields_row(row, "copies", &read, census_fields, COUNT(census_fields), err);
    if (!status)
        *ret = read;
    return status;
}

void host_walk_row_encode(const struct host_walk_row *row, struct buffer *out)
{
    put_fields_row(out, row, walk_fields, COUNT(walk_fields));
}

enum status host_walk_row_decode(struct bytes row, struct host_walk_row *ret, struct error *err)
{
    struct host_walk_row read = {.part = 0};
    enum status status = take_fields_row(row, "copies", &read, walk_fields, COUNT(walk_fields), err);
    if (!status && (read.part < 0 || read.part >= WALK_END))
        return impossible(err);
    if (!status)
        *ret = read;
    return status;
}
