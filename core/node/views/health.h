/* The health of a job: its worst problem (problems.h). Lists, the overview, chronosctl and metrics all get it
 * from job_health_read. Any thread, unless noted. */
#ifndef CHRONOS_NODE_VIEWS_HEALTH_H
#define CHRONOS_NODE_VIEWS_HEALTH_H

#include "lib/auth/caller.h"
#include "state/scheduler/pause_table.h"
#include "state/scheduler/scheduler.h"

/* The first one that fits is the job's. */
#define HEALTH_TABLE(X)                                                                                                \
    X(DISABLED, "disabled")                                                                                            \
    X(PAUSED, "paused")                                                                                                \
    X(HELD, "held")                                                                                                    \
    X(SLOW, "slow") X(FAILING, "failing") X(BLOCKED, "blocked") X(MISSED, "missed") X(SILENT, "silent") X(OK, "ok")
#define X(symbol, text) HEALTH_##symbol,
enum health_state { HEALTH_TABLE(X) HEALTH_COUNT };
#undef X
const char *health_name(enum health_state state);
bool health_needs_attention(enum health_state state);
/* A list of names with commas, as a bit for each state. MALFORMED. */
must_use enum status health_list_parse(const char *text, uint32_t *ret, struct error *err);

/* A run is slow after this many times the job's usual duration, and not before this time. */
enum { SLOW_FACTOR = 3, SLOW_MIN_MS = 10000 };

struct plugin_registry;

/* What health needs besides the state. */
struct mutes;
struct health_reader {
    int64_t now_ms;
    const struct scope *scope; /* of the caller; borrowed */
    uint32_t pause_count;      /* in force */
    bool are_all_paused;
    struct pause_table *pauses;
    struct zone_loader zones;
    const struct plugin_registry *registry; /* for the plan of a retry */
    uint64_t *advice_work;     /* what the advice for one response has cost so far (retry/advice.h); may be NULL */
    const struct mutes *mutes; /* loaded once for a response with many problems; NULL: each problem loads them */
};
/* Loop thread. False: no memory. */
must_use bool health_reader_init(struct health_reader *reader, const struct plugin_registry *registry,
                                 const struct scheduler *scheduler, int64_t now_ms, const struct scope *scope);
void health_reader_deinit(struct health_reader *reader); /* accepts a zeroed one */
/* Whether a pause in force covers the job with this stored document. `ret` may be NULL. */
bool health_is_paused(const struct health_reader *reader, struct bytes document, struct pause_found *ret);
bool job_is_disabled_by_person(const struct job_row *row);

enum { HEALTH_REASON_SIZE = 3 * ERROR_TEXT_SIZE + NODE_LIST_SIZE };
struct job_health {
    enum health_state state;
    int64_t since_ms;    /* 0: unknown, or OK */
    uint32_t count;      /* FAILING: results in a row; MISSED: due times; otherwise 1 */
    struct id execution; /* to look at; zero: none */
    bool is_quarantined;
    bool is_declined;                /* a guard has declined the newest run of this watched line */
    bool is_acknowledged;            /* DISABLED: by itself, and that is dismissed */
    char reason[HEALTH_REASON_SIZE]; /* words that follow the state: no capital, no full stop; "" for OK */
    char nodes[NODE_LIST_SIZE];      /* FAILING under `placement: all` */
    char parent[JOB_NAME_TEXT_SIZE]; /* BLOCKED: the job at which the trouble began, if the caller may see it */
    char pause[ID_TEXT_SIZE];        /* PAUSED */
};
/* NOT_FOUND: the job is deleted. */
must_use enum status job_health_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                                     struct job_health *ret, struct error *err);
void job_health_json(const struct job_health *health, struct json_writer *w);         /* a value */
void job_health_write_fields(const struct job_health *health, struct json_writer *w); /* into an open object */
/* Appends the member `health` after a comma. `view` NULL: a new job that is enabled, while no pause is in force; `spec`
 * is not read then. */
must_use enum status job_health_append(const struct health_reader *reader, struct state_view *view,
                                       const struct job_spec *spec, struct buffer *out, struct error *err);

#endif
