#include "state/copies/rows.h"

#include <string.h>

#include <openssl/sha.h>

#include "state/copies/keys_internal.h"
#include "state/hosts/match.h"
#include "state/tables.h"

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
    INT(50, copy_row, has_left),
    STRING(51, copy_row, zone),
    INT(70, copy_row, is_line),
    INT(71, copy_row, is_untried),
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
    INT(40, job_copies, last_host),
    INT(41, job_copies, is_last_ordered),
    INT(50, job_copies, is_single),
    INT(51, job_copies, rewound_ms),
    INT(60, job_copies, in_own_zone),
    INT(61, job_copies, left),
    ID(70, job_copies, former),
    ID(71, job_copies, successor),
    INT(72, job_copies, deleted_lines),
    INT(73, job_copies, tidied_ms),
};
static const struct member_field census_fields[] = {
    COUNTS(copy_census),
    INT(20, copy_census, handovers),
    INT(21, copy_census, tombstones),
    INT(22, copy_census, newest_tombstone),
    INT(23, copy_census, epoch),
    INT(24, copy_census, left),
    INT(70, copy_census, watched_jobs),
    INT(71, copy_census, lines),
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

bool copy_is_in_other_zone(const struct copy_row *copy, const char *zone_of_job)
{
    return copy->zone[0] != '\0' && strcmp(copy->zone, zone_of_job) != 0;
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

/* An order without a digest only continues a job, whose line is a comment already. */
bool copy_left_time_to_cron(const struct copy_row *copy, int64_t due_ms)
{
    if (!copy->is_adopted || memcmp(copy->source.digest, (const uint8_t[HOST_DIGEST_SIZE]){0}, HOST_DIGEST_SIZE) == 0)
        return false;
    if (copy->stage == COPY_PENDING)
        return is_not_yet_adopted(copy) || due_ms > copy->since_ms;
    return copy->stage == COPY_ACTIVE && due_ms <= copy->start_after_ms && due_ms > copy->earlier_last_ms;
}

/* During a release, the line stays a comment until the agent may change the file. */
bool copy_holds_line(const struct copy_row *copy)
{
    return copy->held.version != 0 &&
           (copy->stage == COPY_ACTIVE || copy->stage == COPY_NEWER || copy->stage == COPY_DROPPING);
}

bool copy_takes_triggers(const struct copy_row *copy)
{
    return copy->held.version != 0 && (copy->stage == COPY_ACTIVE || copy->stage == COPY_NEWER ||
                                       copy->stage == COPY_PENDING || copy->stage == COPY_FAILED);
}

static void take_copy_key(const struct row_key *key, void *row)
{
    struct copy_row *copy = row;
    copy->job = key_id(key, 0);
    copy->host = (uint32_t)key_number(key, 1);
}

static bool copy_is_possible(const void *row)
{
    const struct copy_row *copy = row;
    return copy->stage >= 0 && copy->stage < COPY_STAGE_COUNT;
}

static bool walk_is_possible(const void *row)
{
    const struct host_walk_row *walk = row;
    return walk->part >= 0 && walk->part < WALK_END;
}

struct row_key copies_group_key(const struct row_table *table, const char *text)
{
    uint8_t group[COPIES_GROUP_SIZE];
    SHA256((const unsigned char *)text, strlen(text), group);
    return *KEY(table, group);
}

const char *copies_group_of(const struct job_spec *spec)
{
    if (spec == NULL || !spec->rules.is_autonomous || spec->rules.cron_entry.size > 0)
        return NULL;
    return spec->rules.on_all_hosts ? "" : job_named_host(&spec->rules);
}

struct row_key copies_key_of_jobs_for_all(void)
{
    return copies_group_key(&placed_jobs_table, "");
}

/* --- tables --- */

const struct row_table copy_census_table = {
    .name = "copy_census",
    .store = STATE_COPIES,
    .key = {KEY_KIND(1)},
    ROW_FIELDS(copy_census, census_fields),
    .limit = {LIMIT_COUNT, "one row", NULL},
};

/* Key: id of a job. */
const struct row_table job_copies_table = {
    .name = "job_copies",
    .store = STATE_COPIES,
    .key = {KEY_KIND(2), KEY_ID},
    ROW_FIELDS(job_copies, job_fields),
    .limit = {LIMIT_OWNER, "its autonomous job, or the last copy", &jobs_table},
};

/* Key: id of a job, host. */
const struct row_table copies_table = {
    .name = "copies",
    .store = STATE_COPIES,
    .key = {KEY_KIND(3), KEY_ID, KEY_U32},
    ROW_FIELDS(copy_row, copy_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "COPIES_MAX; its host", &hosts_table},
    .take_key = take_copy_key,
    .is_possible = copy_is_possible,
    .needs = {&copies_by_host_table, {1, 0}, NULL},
};

/* Key: host, id of a job. The row is 0. */
const struct row_table copies_by_host_table = {
    .name = "copies_by_host",
    .store = STATE_COPIES,
    .key = {KEY_KIND(4), KEY_U32, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its copy", &copies_table},
    .needs = {&copies_table, {1, 0}, NULL},
};

/* Key: host. Row: its live copies, never 0. */
const struct row_table live_copies_table = {
    .name = "live_copies",
    .store = STATE_COPIES,
    .key = {KEY_KIND(5), KEY_U32},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "the last live copy of its host", &hosts_table},
};

/* Key: group, id of an autonomous job that is not adopted. The row is 0. */
const struct row_table placed_jobs_table = {
    .name = "placed_jobs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(6), KEY_FIXED(COPIES_GROUP_SIZE), KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its job", &job_copies_table},
    .needs = {&job_copies_table, {1}, NULL},
};

/* Key: group. Row: its jobs, never 0. */
const struct row_table placed_counts_table = {
    .name = "placed_counts",
    .store = STATE_COPIES,
    .key = {KEY_KIND(7), KEY_FIXED(COPIES_GROUP_SIZE)},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "the last job of its group", &placed_jobs_table},
};

/* Key: group of a `cron_entry`, id of a job. The row is 0. */
const struct row_table adopted_jobs_table = {
    .name = "adopted_jobs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(8), KEY_FIXED(COPIES_GROUP_SIZE), KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its job", &job_copies_table},
    .needs = {&job_copies_table, {1}, NULL},
};

/* Key: id of a job whose copies a step must look at. Row: the host that was last. */
const struct row_table job_walks_table = {
    .name = "job_walks",
    .store = STATE_COPIES,
    .key = {KEY_KIND(9), KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_WORK, "the steps that look at the copies", NULL},
};

/* Key: likewise of a host. */
const struct row_table host_walks_table = {
    .name = "host_walks",
    .store = STATE_COPIES,
    .key = {KEY_KIND(10), KEY_U32},
    ROW_FIELDS(host_walk_row, walk_fields),
    .limit = {LIMIT_WORK, "the steps that look at the copies", NULL},
    .is_possible = walk_is_possible,
};

/* Key: public key of a removed host. Row: its number. */
const struct row_table tombstones_table = {
    .name = "tombstones",
    .store = STATE_COPIES,
    .key = {KEY_KIND(11), KEY_FIXED(HOST_KEY_SIZE)},
    ROW_NUMBER,
    .limit = {LIMIT_COUNT, "HOST_TOMBSTONES_MAX", NULL},
};

/* Key: that number, public key. The row is 0. */
const struct row_table tombstone_order_table = {
    .name = "tombstone_order",
    .store = STATE_COPIES,
    .key = {KEY_KIND(12), KEY_U32, KEY_FIXED(HOST_KEY_SIZE)},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its tombstone", &tombstones_table},
    .needs = {&tombstones_table, {1}, NULL},
};

/* Key: id of a job, host. */
const struct row_table copy_documents_table = {
    .name = "copy_documents",
    .store = STATE_COPIES,
    .key = {KEY_KIND(13), KEY_ID, KEY_U32},
    ROW_FIELDS(copy_document, document_fields),
    .limit = {LIMIT_OWNER, "its copy, while it is unknown or newer", &copies_table},
};
