/* Jobs that were converted from another scheduler's file, with remarks about the differences. Prints them as a file for
 * `job apply`, or as a table of the next runs. */
#ifndef CHRONOS_CTL_MIGRATE_JOBS_H
#define CHRONOS_CTL_MIGRATE_JOBS_H

#include <cjson/cJSON.h>

#include "ctl/client/invocation.h"
#include "ctl/migrate/schedules.h"
#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/map.h"
#include "lib/schedule/schedule.h"

/* A small file can have a huge result, because each job repeats variables and aliases. */
enum migrate_limit {
    MIGRATE_JOBS,
    MIGRATE_VALUES,      /* values and keys of the jobs */
    MIGRATE_BYTES,       /* their text, with comments and warnings */
    MIGRATE_READ_NODES,  /* values and keys of YAML, as they are written */
    MIGRATE_READ_VALUES, /* of the file, with its aliases expanded */
    MIGRATE_READ_BYTES,
    MIGRATE_LIMITS
};
enum {
    MIGRATED_JOBS_MAX = 10000,
    MIGRATED_VALUES_MAX = 1 << 20, /* as many as `job apply` reads from YAML */
    MIGRATED_BYTES_MAX = 32 << 20,
    MIGRATE_READ_NODES_MAX = 1 << 20,
    MIGRATE_READ_VALUES_MAX = 1 << 19,
    MIGRATE_READ_BYTES_MAX = 16 << 20,
};

/* Begins a remark that also disables its job: the command, its environment, folder or user could differ. */
#define MIGRATE_DISABLED "\ndisabled: "
/* The command of a disabled job whose own one is unknown. */
#define MIGRATE_NO_COMMAND "echo 'write the command here' >&2; exit 1"
/* The same for its working directory. It does not exist, so the job cannot run in "/" if somebody only enables it. */
#define MIGRATE_NO_FOLDER "/nonexistent/set-cwd"
/* The tag of a job that the old scheduler runs and that migrate has disabled. `job check` fails for it. */
#define MIGRATE_TAG "migrate"
#define MIGRATE_TAG_VALUE "unfinished"
/* For timers that do not catch up: a reboot delays a run, and a night without power does not. */
#define MIGRATE_CATCHUP_WINDOW "1h"
#define MIGRATE_CATCHUP_WINDOW_MS INT64_C(3600000)

struct migrated_job {
    cJSON *json;            /* in the form of `job apply` */
    struct buffer comments; /* lines that begin with "#" */
    struct cron_reading reading;
    bool is_unfinished; /* only a remark has disabled it */
    bool has_reading;   /* false: the old scheduler has no times for it, as for @reboot */
};

struct migration {
    const char *label;      /* borrowed: name of the file, for messages */
    struct buffer head;     /* comments for the whole file */
    struct buffer notes;    /* for standard error: remarks that hold for every file, one per line */
    struct buffer warnings; /* remarks about this file */
    const char *nothing;    /* borrowed: the message for a file without anything to migrate */
    struct migrated_job *jobs;
    size_t count;
    uint32_t capacity;
    size_t left_out;    /* lines or resources that were not converted */
    enum status failed; /* NO_MEMORY, or TOO_LARGE with `exceeded` */
    enum migrate_limit exceeded;
    size_t spent[MIGRATE_LIMITS];
    struct map names;
    struct zone_table *zones;
};

must_use enum status migration_init(struct migration *ret, const char *label, struct error *err);
void migration_deinit(struct migration *migration);

/* Counts work against a limit. False: the migration has failed, by this or earlier. */
bool migration_spend(struct migration *migration, enum migrate_limit limit, size_t amount);
/* As migration_spend, but counts nothing if the amount fits: for a check before much memory is taken. */
bool migration_has_room(struct migration *migration, enum migrate_limit limit, size_t amount);
/* Reports why the migration has failed. */
void migration_complain(const struct migration *migration);

/* Takes `json` and gives it a valid and unique name that is based on `name`. `identity` distinguishes jobs with the
 * same name, so that their names do not depend on other lines. NULL after a failure; `failed` has the reason. The
 * result is valid until the next call. */
struct migrated_job *migration_add(struct migration *migration, cJSON *json, const char *name, const char *identity);

/* Adds a warning for standard error, and a comment beside `job` (NULL: at the top of the file). `line` 0: no line. */
void migration_warn(struct migration *migration, struct migrated_job *job, unsigned line, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* As migration_warn, for a step that the user takes next. */
void migration_advise(struct migration *migration, struct migrated_job *job, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Adds a remark about all jobs, unless it is there. It is printed before the warnings, and is at the top of the
 * file too. */
void migration_note(struct migration *migration, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Notes the command with which root allows the users of all jobs so far. */
void migration_note_users(struct migration *migration);
/* Adds a warning for each of `lines`, which follow a newline each. One with MIGRATE_DISABLED disables the job. */
void migration_warn_lines(struct migration *migration, struct migrated_job *job, unsigned line,
                          const struct buffer *lines);
/* The last step for each job: removes, with a warning, the tags, variables, folder or command that a node would refuse,
 * and disables the job if that changes its command. */
void migration_fit(struct migration *migration, struct migrated_job *job, unsigned line);
/* True if a node would refuse the job for its size. */
bool migration_is_too_large(const cJSON *job);
/* Puts the user's comments and the old line above the job. */
void migration_quote(struct migration *migration, struct migrated_job *job, const struct buffer *comments,
                     const char *line);
/* Adds only a comment; replaces line ends and control characters. */
void migration_comment(struct buffer *comments, const char *text, size_t size);

/* Compiles the schedule of a job as a node would. */
must_use enum status migration_schedule(struct migration *migration, const cJSON *job, struct schedule **ret,
                                        struct error *err);
/* Moves *ms to the job's next due time, within its start_at and end_at. False: there is none. */
bool migration_next_time(const struct schedule *schedule, const cJSON *job, int64_t *ms);
bool migration_has_zone(struct migration *migration, const char *name);

/* Writes the file. */
must_use enum status migration_append_yaml(const struct migration *migration, struct buffer *out, struct error *err);
/* Adds the next `count` times of each job, beside those of the old scheduler. */
void migration_append_times(struct migration *migration, int64_t now_ms, int count, struct table *table);

/* Prints remarks and warnings and, depending on the flags, the file or the table. Returns the exit code. `tool` heads
 * the column of the old times; NULL: there is none. */
int migration_finish(struct invocation *invocation, struct migration *migration, const char *tool);

#endif
