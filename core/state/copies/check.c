/* Whether a row of `copies` is valid, and which other row it needs. */
#include <string.h>

#include "state/copies/keys_internal.h"

enum status copies_check_row(struct bytes key, struct bytes row, struct error *err)
{
    static const uint8_t sizes[COPIES_KIND_END] = {
        [COPIES_CENSUS] = 1,    [COPIES_JOB] = 17,      [COPIES_COPY] = 21,      [COPIES_BY_HOST] = 21,
        [COPIES_HOST] = 5,      [COPIES_PLACED] = 49,   [COPIES_GROUP] = 33,     [COPIES_ENTRY] = 49,
        [COPIES_JOB_WALK] = 17, [COPIES_HOST_WALK] = 5, [COPIES_TOMBSTONE] = 33, [COPIES_GRAVE] = 37,
        [COPIES_DOCUMENT] = 21};
    const uint8_t kind = key.size > 0 ? *(const uint8_t *)key.data : 0;
    union {
        struct copy_census census;
        struct job_copies job;
        struct copy_row copy;
        struct host_walk_row walk;
        struct copy_document document;
        uint32_t number;
    } read;
    if (kind == 0 || kind >= COPIES_KIND_END || key.size != sizes[kind])
        return error_set(err, STATUS_CORRUPT, "the key has an impossible size or value");
    switch (kind) {
    case COPIES_CENSUS:
        return copy_census_decode(row, &read.census, err);
    case COPIES_JOB:
        return job_copies_decode(row, &read.job, err);
    case COPIES_COPY:
        return copy_row_decode(&(struct id){{0}}, 0, row, &read.copy, err);
    case COPIES_DOCUMENT:
        return copy_document_decode(row, &read.document, err);
    case COPIES_HOST_WALK:
        return host_walk_row_decode(row, &read.walk, err);
    default:
        return number_row_decode(row, &read.number, err);
    }
}

bool copies_row_needs(struct bytes key, struct bytes row, enum state_table *ret_table, struct fleet_key *ret_key)
{
    const uint8_t *at = key.data;
    struct id job = {{0}};
    struct job_copies all;
    struct error ignored; /* the row is valid */
    if (key.size > ID_SIZE)
        memcpy(job.bytes, *at == COPIES_COPY ? at + 1 : at + key.size - ID_SIZE, ID_SIZE);
    *ret_table = STATE_COPIES;
    switch (*at) {
    case COPIES_JOB:
        *ret_table = STATE_JOBS;
        ret_key->size = 0;
        key_add_bytes(ret_key, job.bytes, ID_SIZE);
        return job_copies_decode(row, &all, &ignored) == STATUS_OK && all.serial != 0;
    case COPIES_COPY:
        *ret_key = copies_host_key(COPIES_BY_HOST, (uint32_t)key_number(at + 1 + ID_SIZE, 4), &job);
        return true;
    case COPIES_BY_HOST:
        *ret_key = copies_key(COPIES_COPY, &job, (uint32_t)key_number(at + 1, 4));
        return true;
    case COPIES_PLACED:
    case COPIES_ENTRY:
        *ret_key = copies_key(COPIES_JOB, &job, 0);
        return true;
    case COPIES_GRAVE:
        *ret_key = copies_key(COPIES_TOMBSTONE, NULL, 0);
        key_add_bytes(ret_key, at + 5, HOST_KEY_SIZE);
        return true;
    default:
        return false;
    }
}
