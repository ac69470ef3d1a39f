/* Table `rounds` (feature level 3). A round is everything that one due time or one trigger causes; it has the id of its
 * first run. A step is one job in one round. A run that causes nothing else has no row here.
 *
 * The rows of a round are deleted when it ends. If a run did not succeed they stay, for a repair, until retention
 * deletes such a run. */
#ifndef CHRONOS_STATE_ROWS_ROUNDS_H
#define CHRONOS_STATE_ROWS_ROUNDS_H

#include "state/rows/health.h"

enum round_key_kind {
    ROUND_KEY_STEP = 1,    /* id of the round, serial of a job; row: struct step_row. Serial 0: struct round_row */
    ROUND_KEY_WAITING = 2, /* serial, id of a round in which that job waits for parents; the row is the format byte */
};
struct round_key {
    uint8_t bytes[1 + 16 + 8];
};
struct round_key round_key_step(const struct id *round, uint64_t serial);
struct round_key round_key_waiting(uint64_t serial, const struct id *round);

/* Of a run and of its step. Steps inherit ROUND_* from their parents. */
enum {
    ROUND_IS_OLD = 1,    /* a backfill, or a replay of an older time */
    ROUND_WAITS = 2,     /* its runs wait for others of their job, and are never skipped as an overlap */
    ROUND_IS_REPAIR = 4, /* the step had a result in this round before */
    ROUND_IS_MANUAL = 8, /* a person began it */
    ROUND_INHERITED = 15,
    STEP_HAS_ROW = 16,
    STEP_IS_OLD_VERSION = 32, /* a replay of a version that differs from the job's present one */
    STEP_IS_TRIGGERED = 64,   /* the scheduled time is that of a person's trigger */
    STEP_IS_ALONE = 128,      /* it starts no dependents */
    STEP_IS_COLLECTED = 256,  /* a join whose parents ended in several rounds */
    STEP_IS_LATE = 512,       /* a part of a backlog, which counts for the job's health as a whole */
    STEP_REPEATS_DONE = 1024, /* of a backfill with `include_done` */
};

struct round_row {
    int64_t active;      /* open runs, and events that the leader has not answered */
    int64_t waiting;     /* steps that wait for parents */
    int64_t is_kept;     /* 1: a run of it did not succeed */
    int64_t is_restored; /* 1: it was active in a restored snapshot, so its further steps may have run already */
    struct id backfill;  /* that waits for its end; zero: none */
    int64_t backfill_serial;
};
void round_row_encode(const struct round_row *row, struct buffer *out);
must_use enum status round_row_decode(struct bytes row, struct round_row *ret, struct error *err);

struct step_row {
    int64_t scheduled_ms; /* of the round, as the steps below get it */
    int64_t origin;       /* serial of the first job of the round, or of the collected join that the step is below */
    int64_t source;       /* serial of the job whose schedule causes such rounds; 0: none */
    int64_t flags;
    int64_t open;       /* runs that have not ended, and starts that have no run yet */
    int64_t is_waiting; /* 1: for parents */
    int64_t cursor;     /* serial of the parent up to which all have ended as asked */
    int64_t results;    /* how often it has had a result */
    int64_t followed;   /* serial of the dependent up to which all have got the newest result */
    int64_t delay_ms;   /* by how much a host reported the result late */
    /* The result so far, and the run that stands for it: */
    struct step_end end;
    int64_t run_ms, attempts;
    struct id execution;
    char error[ERROR_TEXT_SIZE], nodes[NODE_LIST_SIZE]; /* `nodes`: those that failed, under `placement: all` */
};
void step_row_encode(const struct step_row *row, struct buffer *out);
must_use enum status step_row_decode(struct bytes row, struct step_row *ret, struct error *err);
bool step_has_result(const struct step_row *step);

/* What the end of a parent means for a job that depends on it. */
enum step_verdict {
    VERDICT_RUNS,
    VERDICT_NOT_PLANNED, /* by a calendar or by `on`: the job gets no run, and is not blocked */
    VERDICT_BLOCKED,
};
enum step_verdict step_verdict(enum link_on on, const struct step_end *parent);
/* The rest of a sentence that begins with the job's name: "failed", "was cancelled". */
const char *step_end_words(const struct step_end *end);

#endif
