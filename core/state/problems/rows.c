/* The tables of problems.h, ids and words. */
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/clock.h"
#include "state/command.h"
#include "state/problems/problems.h"
#include "state/rows/fields.h"
#include "state/state_internal.h"

const char *problem_kind_name(enum problem_kind kind)
{
#define X(symbol, text) text,
    static const char *const names[] = {PROBLEM_KIND_TABLE(X)};
#undef X
    return names[kind];
}

/* A failure says more than a later miss. A block says more than an earlier failure. */
const struct problem_part *problem_shown_part(const struct problem *problem, enum job_event *ret_event)
{
    const struct problem_part *failed = &problem->failed, *missed = &problem->missed, *blocked = &problem->blocked;
    if (blocked->count > 0 && blocked->due_ms >= failed->due_ms && blocked->due_ms >= missed->due_ms) {
        *ret_event = EVENT_BLOCKED;
        return blocked;
    }
    *ret_event = missed->count > 0 && failed->count == 0 ? EVENT_MISSED : EVENT_FAILED;
    return *ret_event == EVENT_MISSED ? missed : failed;
}

int64_t problem_newest_ms(const struct problem *problem)
{
    if (problem->key.kind == PROBLEM_WORK)
        return problem->last_ms;
    const int64_t failed_ms = problem->failed.due_ms, missed_ms = problem->missed.due_ms;
    const int64_t own_ms = failed_ms > missed_ms ? failed_ms : missed_ms;
    return own_ms > problem->blocked.due_ms ? own_ms : problem->blocked.due_ms;
}

void problem_set_lost_hosts(struct problem *problem, int64_t count, const char *names)
{
    problem->count = problem->host_count = problem->failed.count = count;
    (void)snprintf(problem->hosts, sizeof problem->hosts, "%s", names);
    (void)snprintf(problem->failed.error, sizeof problem->failed.error, "%" PRId64 " %s lost", count,
                   count == 1 ? "host is" : "hosts are");
}

/* --- ids: 6 bytes of time, 5 of the job's serial, 5 of a hash --- */

enum { SERIAL_AT = 6, HASH_AT = 11, PART_SIZE = 5 };

struct id problem_make_id(const struct problem_key *key, int64_t since_ms, uint64_t nonce)
{
    uint8_t hashed[24], wide[8];
    struct id id;
    store_be64(hashed, key->values);
    store_be64(hashed + 8, key->kind);
    store_be64(hashed + 16, key->variant);
    store_be64(id.bytes, (uint64_t)since_ms << 16);
    store_be64(wide, key->serial);
    memcpy(id.bytes + SERIAL_AT, wide + sizeof wide - PART_SIZE, PART_SIZE);
    store_be64(wide, hash64(nonce, hashed, sizeof hashed) | UINT64_C(1) << 63);
    memcpy(id.bytes + HASH_AT, wide, PART_SIZE);
    return id;
}

uint64_t problem_id_serial(const struct id *id)
{
    uint8_t wide[8] = {0};
    memcpy(wide + sizeof wide - PART_SIZE, id->bytes + SERIAL_AT, PART_SIZE);
    return load_be64(wide);
}

uint64_t problem_variant_of_lost_values(const struct id *run)
{
    return hash64(0, run->bytes, ID_SIZE) << 2 | 2;
}

uint64_t problem_variant_of_hosts(struct bytes patterns)
{
    return hash64(0, patterns.data, patterns.size) << 3 | 4;
}

uint64_t problem_variant_of_defaults(struct bytes params)
{
    return hash64(0, params.data, params.size) << 4 | 8;
}

/* --- words --- */

static const char *variant_words(const struct problem_key *key)
{
    if (key->kind != PROBLEM_WORK || key->variant == 0)
        return "";
    if (key->variant % 16 == 8)
        return "changed default";
    return key->variant % 2 == 1 ? "changed config" : key->variant % 4 == 2 ? "unknown values" : "chosen hosts";
}

void problem_about(const struct problem *problem, int64_t due_ms, bool has_time, char ret[PROBLEM_ABOUT_SIZE])
{
    const enum problem_kind kind = problem->key.kind;
    const bool has_values = problem->values[0] != '\0';
    const char *variant = variant_words(&problem->key), *comma = has_values && variant[0] != '\0' ? ", " : "";
    char time[TIME_TEXT_SIZE];
    if (due_ms == 0 || !(kind == PROBLEM_TIMES || (has_time && (kind == PROBLEM_WORK || kind == PROBLEM_DEADLINE)))) {
        (void)snprintf(ret, PROBLEM_ABOUT_SIZE, "%s%s%s", problem->values, comma, variant);
        return;
    }
    time_format(due_ms, time);
    (void)snprintf(ret, PROBLEM_ABOUT_SIZE, "due %.10s %.8s UTC%s%s%s%s", time, time + 11,
                   has_values || variant[0] != '\0' ? ", " : "", problem->values, comma, variant);
}

void problem_subject(const char *job, const char *about, const char *hosts, struct buffer *out)
{
    buffer_append_string(out, job);
    if (about[0] != '\0')
        buffer_appendf(out, job[0] != '\0' ? " (%s)" : "%s", about);
    if (hosts[0] != '\0')
        buffer_appendf(out, " on %s", hosts);
}

/* --- the command --- */

void dismissal_encode(const struct dismissal *command, struct buffer *out)
{
    put_tagged_header(out, COMMAND_DISMISS);
    put_id(out, &command->problem);
    put_id(out, &command->slow_run);
    put_string(out, command->comment);
    if (command->due_ms != 0)
        put_i64(out, command->due_ms);
    fields_end(out, fields_begin(out));
}

/* --- tables; tags are on disk: append only --- */

#define PART_FIELDS(first, type, part)                                                                                 \
    INT(first, type, part.count), INT(first + 1, type, part.due_ms), INT(first + 2, type, part.status),                \
        INT(first + 3, type, part.reason), INT(first + 4, type, part.attempts), INT(first + 5, type, part.culprit),    \
        ID(first + 6, type, part.execution), ID(first + 7, type, part.round), STRING(first + 8, type, part.error)

static const struct member_field problem_fields[] = {
    ID(1, problem, id),
    INT(2, problem, troubles),
    INT(3, problem, since_ms),
    INT(4, problem, last_ms),
    INT(5, problem, count),
    ID(6, problem, first_execution),
    ID(7, problem, first_round),
    STRING(8, problem, values),
    STRING(9, problem, nodes),
    STRING(10, problem, hosts),
    INT(11, problem, host_count),
    INT(12, problem, whole_ms),
    INT(13, problem, is_triggered),
    INT(14, problem, is_inherited),
    INT(15, problem, rows),
    INT(16, problem, total),
    ID(17, problem, backfill),
    INT(18, problem, is_dismissed),
    INT(30, problem, is_stranded),
    STRING(35, problem, remedy),
    INT(36, problem, is_of_takeover),
    PART_FIELDS(40, problem, failed),
    PART_FIELDS(60, problem, missed),
    PART_FIELDS(80, problem, blocked),
    INT(100, problem, line_group),
    INT(101, problem, speaker),
    ID(102, problem, follower),
};
static const struct member_field time_fields[] = {INT(1, problem_time, event), INT(2, problem_time, is_of_range),
                                                  INT(3, problem_time, keeps_round),
                                                  PART_FIELDS(20, problem_time, part)};

static bool part_is_possible(const struct problem_part *part)
{
    return part->count >= 0 && part->status >= 0 && part->status < RUN_STATUS_COUNT && part->reason >= 0 &&
           part->reason < REASON_COUNT;
}

static bool problem_is_possible(const void *row)
{
    const struct problem *problem = row;
    return !id_is_zero(&problem->id) && problem->troubles >= 0 && part_is_possible(&problem->failed) &&
           part_is_possible(&problem->missed) && part_is_possible(&problem->blocked);
}

static void take_problem_key(const struct row_key *key, void *row)
{
    struct problem *problem = row;
    problem->key = (struct problem_key){.serial = key_number(key, 0),
                                        .values = key_number(key, 1),
                                        .kind = (enum problem_kind)key_number(key, 2),
                                        .variant = key_number(key, 3)};
}

static bool time_is_possible(const void *row)
{
    const struct problem_time *time = row;
    const bool has_event = time->event == EVENT_FAILED || time->event == EVENT_MISSED || time->event == EVENT_BLOCKED;
    return (has_event || time->event == EVENT_NONE) && part_is_possible(&time->part);
}

const struct row_table problems_table = {
    .name = "problems",
    .store = STATE_COPIES,
    .key = {KEY_KIND(128), KEY_U64, KEY_U64, KEY_RANGE(1, 0, PROBLEM_KIND_COUNT - 1), KEY_U64},
    ROW_FIELDS(problem, problem_fields),
    .limit = {LIMIT_OWNER | LIMIT_COUNT, "its job, which has at most 1,000 of unfinished work, or 15,000 with sets",
              &sched_table},
    .take_key = take_problem_key,
    .is_possible = problem_is_possible,
};

const struct row_table problem_times_table = {
    .name = "problem_times",
    .store = STATE_COPIES,
    .key = {KEY_KIND(129), KEY_U64, KEY_U64, KEY_RANGE(1, TIME_SINGLE, TIME_RANGE), KEY_U64},
    ROW_FIELDS(problem_time, time_fields),
    .limit = {LIMIT_OWNER | LIMIT_COUNT, "its problem, which has at most 10,000", &problems_table},
    .is_possible = time_is_possible,
    .needs = {&sched_table, {0}, NULL},
};

const struct row_table host_problems_table = {
    .name = "host_problems",
    .store = STATE_COPIES,
    .key = {KEY_KIND(131), KEY_U64, KEY_U64},
    ROW_EMPTY,
    .limit = {LIMIT_OWNER, "its problem", &problems_table},
    .needs = {&sched_table, {0}, NULL},
};

const struct row_table blocked_jobs_table = {
    .name = "blocked_jobs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(132), KEY_U64, KEY_U64, KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "the problems of the blocked job", &problems_table},
    .needs = {&sched_table, {2}, NULL},
};

const struct row_table problem_rounds_table = {
    .name = "problem_rounds",
    .store = STATE_COPIES,
    .key = {KEY_KIND(133), KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "the problems and sets that name it", &problems_table},
};
