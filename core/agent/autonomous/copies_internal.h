/* Shared by the files of this folder. Times are on the wall clock, unless they are named *_boot_ms. */
#ifndef CHRONOS_AGENT_AUTONOMOUS_COPIES_INTERNAL_H
#define CHRONOS_AGENT_AUTONOMOUS_COPIES_INTERNAL_H

#include "agent/autonomous/lines.h"
#include "agent/paths.h"
#include "exec/attempt/recent_pace.h"
#include "lib/crontab/entry.h"
#include "lib/crontab/reading.h"
#include "lib/schedule/moves.h"

enum {
    RECORD_SIZE = 28 << 10,
    FIRST_SLOT = 2 * PROTOCOL_OPEN_MAX, /* lower numbers belong to assigned attempts */
    COPY_SLOTS = 2 * COPIES_RUNNING_MAX,
    LINE_TWINS_MAX = COPY_RUNS_MAX / 4,
    CLOCK_TOLERANCE_MS = 2000, /* a smaller step back is waited out */
};

/* The values are stored. */
enum due_phase {
    DUE_DELAYED,  /* by spread and jitter, until `at_ms`; then `concurrency` judges it */
    DUE_QUEUED,   /* behind other runs of its job */
    DUE_READY,    /* since `at_ms`; it waits for a place */
    DUE_STARTING, /* the disk has its attempt and slot; the keeper has not begun to launch it */
    DUE_RUNNING,
    DUE_BACKOFF, /* until `at_ms` */
};

/* What of an attempt's output this link has got, and should get. */
struct output_flow {
    uint64_t sent_bytes, wanted_bytes;
    uint64_t sent_position; /* in the recent output */
};

/* A due time that runs or waits. */
struct due_run {
    int64_t due_ms, after_ms; /* `after_ms`: the due time before it */
    int64_t at_ms;
    int64_t original_ms, previous_ms; /* of its period; 0: not chosen yet */
    uint32_t version;                 /* of a line: its number among the runs of that due time */
    uint32_t attempt, slot;           /* attempt 0: none yet */
    uint8_t phase;
    uint8_t cancel;  /* enum reason */
    uint8_t failure; /* BACKOFF: enum run_status of the last attempt */
    bool is_catchup;
    /* Not stored: */
    int watch; /* -1: none */
    bool is_start_sent;
    bool is_held; /* by excluded hours */
    int64_t look_boot_ms, look_every_ms;
    struct output_flow flow;
};

/* An attempt that has ended, or a range of due times. */
struct due_result {
    int64_t first_ms, last_ms, after_ms;
    uint32_t count, failed, skipped; /* due times; count 0: an attempt that a retry follows */
    uint32_t version;
    uint8_t outcome, reason; /* RUN_PENDING: mixed */
    uint32_t attempt;        /* 0: a range, which has none of the rest */
    bool is_catchup;
    int32_t exit_code;
    int64_t started_ms, duration_ms, retry_at_ms;
    uint32_t detail, detail_bytes; /* the number of the file with report and output; 0: none */
    /* Not stored: */
    bool is_live, is_sent;
    uint32_t number;        /* of the RANGE message */
    int64_t told_boot_ms;   /* when it was first sent; 0: never */
    struct bytes in_memory; /* the report, if the disk was full; owned */
    struct output_flow flow;
};

struct timetable_of_copy {
    struct schedule *schedule;                        /* NULL: the job cannot run; see `problem` */
    struct calendar *calendars[2][JOB_CALENDARS_MAX]; /* exclude, only */
    struct calendar_rules rules;
};

/* See lines.h. */
struct line {
    struct id former;
    bool is_from_takeover, is_deleted;
    uint64_t file;
    /* Not stored: */
    struct cron_reading reading;
    uint32_t twins, found; /* how many equal lines the files have; while lines_put counts them */
    /* Why an active line that the files lack does not run; NONE: they have it. `doubt`: while lines_put decides. */
    enum reason absence, doubt;
    uint64_t work, place;  /* hashes of its user with its command, and with its place */
    int64_t check_boot_ms; /* see line_checks.h; 0: no check is planned */
    /* Its last run since the agent started: */
    uint32_t ended_minute; /* the due time, in minutes since 1970; 0: none */
    int16_t exit_code;
    uint8_t outcome;
    bool is_declined;
    uint32_t size;
    char entry[];
};

struct copy {
    struct kept_copy kept;
    struct line *line; /* NULL: it is the copy of a job */
    /* Its record: */
    char name[JOB_NAME_TEXT_SIZE];
    uint32_t version;
    int64_t updated_ms, start_after_ms;
    int64_t mark_ms;         /* each due time up to this one is decided */
    int64_t last_due_ms;     /* the newest of them, or where the copy began */
    int64_t ran_ms;          /* the newest that was not dropped */
    int64_t passed_ms;       /* the mark before the clock was set back; 0: none */
    int64_t seen_ms;         /* the clock when the record was written */
    int64_t accepted_ms;     /* of a line: its undecided due time that the agent has accepted; 0: none */
    int64_t success_ms;      /* of a job: the due time of the last success here; 0: none */
    int64_t covered_ms;      /* of a job: the original time at which the next period begins; 0: unknown */
    struct move_marks moves; /* of a job with `on_excluded` or business days */
    uint64_t moves_key;      /* a hash of the schedule that they are about */
    uint8_t boot_id[BOOT_ID_SIZE];
    bool awaits_reboot_run; /* @reboot has not been decided in this boot */
    bool awaits_runs;       /* DROPPED: the next decider must not start while a run of the job is open here */
    struct due_run *runs;   /* oldest first, as are the results */
    struct due_result *results;
    uint32_t run_count, result_count;
    /* The place of the record, which has two halves: */
    uint32_t index;
    uint64_t sequence; /* of the durable half */
    bool is_dirty, is_written, has_file;
    /* Its job: */
    struct job_copy *job;
    struct buffer encoded;
    uint64_t stamp, refused_stamp; /* `refused_stamp`: of a newer job that could not be stored; 0: none */
    const char *problem;           /* of that, or why the job cannot run */
    struct timetable_of_copy timetable;
    enum on_excluded on_excluded; /* of the version that was compiled last */
    int64_t next_ms;              /* the first due time after the mark; INT64_MAX: none */
    /* The link: */
    bool is_told, has_unsent, has_flow;
    bool is_withheld; /* by KEEP: the cluster does not know the job, so its results wait for JOB or DROP */
    uint32_t unacknowledged;
    uint64_t detail_bytes;
};

struct copies {
    struct recent_pace pace;
    struct copies_host host;
    struct copy **items; /* by id */
    uint32_t count;
    uint64_t generation;
    struct copies *other; /* the list of jobs has that of lines here, and the reverse; NULL: none */
    /* The list of lines. Its `seen_ms` is the newest minute that it was given. */
    bool has_lines, has_files;
    struct minutes given;
    struct zone_table *zones;
    int64_t zones_boot_ms; /* of the next look at their files */
    /* The clocks, as the last call has read them. While it waits for the clock, `seen_ms` is the time of the records.
     */
    int64_t now_ms, now_boot_ms, seen_ms, seen_boot_ms;
    int64_t wait_until_boot_ms; /* 0: it does not wait for the clock */
    int64_t orders_boot_ms;     /* since when it waits for the orders of a node */
    int64_t waited_ms; /* for them; until all that was due meanwhile has started, this time does not count as late */
    bool awaits_orders, is_settled;
    /* store.c */
    char folder[AGENT_PATH_SIZE + 16];
    int records, details, slots; /* descriptors; -1: none */
    bool needs_sync, has_sync_failed;
    int64_t flush_boot_ms; /* for changes that can wait; 0: none */
    /* runs.c */
    uint32_t running;
    uint32_t broken; /* attempts whose supervisor could not start, or was killed */
    uint8_t used_slots[COPY_SLOTS];
    uint32_t prepared_slots;
    /* details.c */
    uint32_t last_detail, details_in_memory;
    uint64_t detail_bytes;
    /* reports.c */
    bool is_linked, is_listed;
    uint32_t last_number, sent_live, sent_backlog;
};

static inline int64_t time_min(int64_t a_ms, int64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

static inline int64_t time_max(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* --- copies.c --- */
void copies_read_clocks(struct copies *copies);
struct copy *copy_new(const struct id *id); /* NULL: out of memory */
void copy_free(struct copy *copy);
/* For `problem` and `kept.text`, which most copies lack. It keeps a copy of as much as a message takes. */
void copy_set_text(const char **member, const char *text);
void copy_erase(struct copies *copies, struct copy *copy); /* from the disk and the list; frees it */
must_use bool copies_insert(struct copies *copies, struct copy *copy);
/* The copy's job from these bytes, which it copies. After an error the old one stays. */
must_use enum status copy_set_job(struct copy *copy, uint64_t stamp, struct bytes encoded, struct error *err);
void copy_begin(struct copies *copies, struct copy *copy, int64_t after_ms); /* a first record for its job */
/* JOB. *ret: the copy of the job, also after an error; NULL: there is none. */
must_use enum status copies_put(struct copies *copies, const struct protocol_order *order, struct copy **ret,
                                struct error *err);
void copy_changed(struct copies *copies, struct copy *copy); /* its record must be synced before anything follows */

/* --- lines.c --- */
must_use enum status lines_load(struct copies *copies, struct error *err); /* after the records */
struct cron_entry line_entry(const struct line *line);
void line_add_runs(struct copies *copies, struct copy *copy, struct due_run run); /* all of that due time */

/* --- line_status.c --- */
void line_note_end(struct line *line, int64_t due_ms, const struct run_report *report);

/* --- timetable.c --- */
void timetable_compile(struct copies *copies, struct copy *copy); /* sets `problem` and `next_ms` */
void timetable_clear(struct timetable_of_copy *timetable);
bool timetable_next(const struct copy *copy, int64_t from_ms, int64_t *ret_ms);
void timetable_aim(struct copy *copy);               /* sets `next_ms`, and `moves` for the present mark */
uint64_t timetable_key(const struct job_spec *spec); /* for `moves_key` */
/* Why nothing of the copy may start at that time, apart from calendars. The answer holds until *ret_until_ms. */
enum reason timetable_holds(const struct copies *copies, const struct copy *copy, int64_t at_ms, int64_t *ret_until_ms);
/* Whether the host is drained, and such a due time waits for the end of the drain. */
bool timetable_defers(const struct copy *copy, bool is_boot);
void timetables_refresh(struct copies *copies); /* once a minute */

/* --- period.c: not for lines --- */
enum { NO_PREVIOUS_TIME = -1 };
/* Call it at the decision, before the move marks advance. */
void period_note_run(const struct copy *copy, struct due_run *run);
/* The run has ended without doing its work, so the next run covers its period too. */
void period_give_back(struct copy *copy, const struct due_run *run);
/* Each attempt gets the period of the first one. Store the record before the attempt starts. */
struct run_period period_of_attempt(struct copy *copy, struct due_run *run);

/* --- decide.c --- */
bool decide_follow_clock(struct copies *copies); /* false: it waits for the clock */
void decide_copy(struct copies *copies, struct copy *copy);
void decide_copy_until(struct copies *copies, struct copy *copy, int64_t until_ms); /* later times stay undecided */
void decide_accepted(struct copies *copies, struct copy *copy);                     /* of an earlier boot */
bool decide_is_due(const struct copies *copies, const struct copy *copy);

/* --- hours.c --- */
/* Sets `is_held`, and lowers *next_ms to when that can change. Returns why the run must end, or NONE. */
enum reason hours_classify(const struct copies *copies, const struct copy *copy, struct due_run *run, int64_t *next_ms);

/* --- runs.c --- */
void runs_add(struct copies *copies, struct copy *copy, const struct due_run *run); /* or skips it */
void runs_resume(struct copies *copies, struct copy *copy, bool is_new_boot);       /* after the load */
int64_t runs_advance(struct copies *copies, struct copy *copy);                     /* returns when more will be due */
uint32_t runs_choose(struct copies *copies); /* makes some STARTING; returns how many */
void runs_launch(struct copies *copies, bool is_synced);
void runs_drop_waiting(struct copies *copies, struct copy *copy); /* the copy is dropped */
void runs_cancel(struct copies *copies, struct copy *copy, uint32_t index, enum reason reason);
bool runs_are_open(const struct copies *copies, const struct copy *copy); /* also assigned ones */
void runs_remove(struct copy *copy, uint32_t index);
void runs_requeue(struct copy *copy); /* `concurrency` has changed: the runs that wait are admitted anew */
void runs_prepare_slots(struct copies *copies);
struct supervisor_slot runs_slot(const struct copies *copies, uint32_t number);

/* --- backlog.c --- */
/* Takes the result's details. Pointers to results of the copy end. */
void backlog_add(struct copies *copies, struct copy *copy, struct due_result result);
void backlog_remove(struct copies *copies, struct copy *copy, uint32_t index);

/* --- details.c: all of it may be lost --- */
/* Stores the report, and the output of the slot if a node needs it. */
void details_keep(struct copies *copies, struct copy *copy, struct due_result *result, const struct run_report *report,
                  const struct supervisor_slot *slot, uint64_t stream_bytes);
void details_drop(struct copies *copies, struct copy *copy, struct due_result *result);
/* Fills `report` and `stream_bytes`, which borrow from the empty buffer `memory`. False: they are gone. */
bool details_read(const struct copies *copies, const struct due_result *result, struct buffer *memory,
                  struct protocol_report *ret);
void details_read_output(const struct copies *copies, const struct due_result *result, uint64_t offset,
                         struct buffer *out); /* at most a piece */
void details_resume(struct copies *copies);   /* after the load: counts them, and deletes those of no result */

/* --- record.c: pure --- */
void record_encode(const struct copy *copy, uint64_t sequence, struct buffer *out);
/* The sequence of a whole record; 0: the half is unused or damaged. */
uint64_t record_sequence(struct bytes half);
/* Into a new copy. INVALID: damaged. CORRUPT: of a newer version. */
must_use enum status record_decode(struct bytes half, struct copy *copy, struct error *err);

/* --- store.c --- */
must_use enum status copy_store_load(struct copies *copies, struct error *err);
must_use enum status copy_store_reserve(struct copies *copies, struct copy *copy, struct error *err); /* its record */
must_use enum status copy_store_put_job(struct copies *copies, struct copy *copy, uint64_t stamp, struct bytes encoded,
                                        struct error *err);
must_use bool copy_store_write(struct copies *copies, struct copy *copy); /* survives the keeper, but not the machine */
must_use bool copy_store_sync(struct copies *copies);                     /* all records; logs a failure */
void copy_store_remove_job(struct copies *copies, struct copy *copy);     /* its file; needs no free space */
void copy_store_erase(struct copies *copies, const struct copy *copy);

/* --- reports.c --- */
int64_t reports_work(struct copies *copies); /* returns when to call it again, by boot_ms */
void reports_settle(struct copies *copies, struct copy *copy, struct due_result *result); /* it needs no ACK any more */
enum protocol_copy_stage reports_stage(const struct copy *copy, const char **ret_text);

#endif
