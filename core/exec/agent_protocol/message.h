/* Messages between an agent and a node; docs/internals/agents.md has their order. Pure functions.
 *
 * A message is one frame (lib/transport/frame.h) of tagged fields: u8 tag, u32 size, value. A field that is zero or
 * empty is left out. A reader skips unknown tags and unknown types, so a newer peer may add both. A peer sends a
 * message that must be understood only if the other's `level` has it.
 *
 * Times named *_boot_ms are on the agent's CLOCK_BOOTTIME. Decoded texts are UTF-8 without control characters. */
#ifndef CHRONOS_EXEC_AGENT_PROTOCOL_MESSAGE_H
#define CHRONOS_EXEC_AGENT_PROTOCOL_MESSAGE_H

#include "exec/agent_protocol/token.h"
#include "lib/base/id.h"
#include "state/command.h"

enum {
    PROTOCOL_LEVEL = 5, /* the feature level of this program's messages */

    PROTOCOL_NAME_SIZE = 254,
    PROTOCOL_FACT_SIZE = 64,
    PROTOCOL_LIST_SIZE = 512, /* executors, users, units */
    PROTOCOL_TEXT_SIZE = 256,
    PROTOCOL_REMOVED_SIZE = 2048,

    PROTOCOL_OPEN_MAX = 1024,             /* attempts that an agent holds; a node sends no more */
    PROTOCOL_OUTPUT_PIECE_MAX = 32 << 10, /* bytes of one OUTPUT */
    PROTOCOL_HELLO_MAX = 32 << 10,        /* payload of a frame from an agent before its welcome */
    PROTOCOL_AGENT_FRAME_MAX = 72 << 10,  /* payload of any other frame from an agent */
    /* Since 0.10.0, of a REPORT with `long_values`, which only an assignment with `takes_long_lists` can cause. */
    PROTOCOL_LONG_REPORT_MAX = PROTOCOL_AGENT_FRAME_MAX + RUN_LISTS_BYTES_MAX + RUN_OUTPUTS_BYTES_MAX,
    /* Payload of a frame from a node. Agents before 0.10.0 take 2 MiB, and get no assignment with long values. */
    PROTOCOL_NODE_FRAME_MAX = (2 << 20) + RUN_INPUTS_BYTES_MAX,

    PROTOCOL_COPIES_MAX = 2048,        /* in the list of an agent, with those that are dropped */
    PROTOCOL_LINES_MAX = 2048,         /* likewise, and in addition: copies with an `entry` */
    PROTOCOL_BACKLOG_WINDOW = 64,      /* ranges and results with `is_backlog` that have no ACK yet */
    PROTOCOL_PIECE_MAX = 64 << 10,     /* bytes of one PIECE */
    PROTOCOL_INVENTORY_MAX = 16 << 20, /* bytes of an encoded inventory */

    PROTOCOL_BEAT_MS = 10 * 1000,
    PROTOCOL_BEAT_LEASED_MS = 1000,  /* while the agent has a movable attempt */
    PROTOCOL_SILENCE_MS = 33 * 1000, /* without a beat, a node gives the host up */
    PROTOCOL_WELCOME_MS = 20 * 1000, /* from the connection to WELCOME; then either side closes it */
    PROTOCOL_LATEST_START_MS = 60 * 1000,
};

enum protocol_type {
    PROTOCOL_UNKNOWN = 0, /* of a newer peer: skip it */
    /* from the agent: */
    PROTOCOL_JOIN = 1,         /* hello */
    PROTOCOL_HELLO = 2,        /* hello */
    PROTOCOL_BEAT = 3,         /* beat */
    PROTOCOL_FACTS = 4,        /* facts */
    PROTOCOL_OUTPUT = 5,       /* output */
    PROTOCOL_REPORT = 6,       /* report */
    PROTOCOL_COPY = 7,         /* copy */
    PROTOCOL_LISTED = 8,       /* no body: each copy has had its COPY on this link */
    PROTOCOL_RANGE = 9,        /* range */
    PROTOCOL_INVENTORY = 10,   /* piece, with only `digest` and `size` */
    PROTOCOL_PIECE = 11,       /* piece */
    PROTOCOL_DIFFERENCES = 12, /* differences */
    PROTOCOL_RECALLED = 13,    /* recalled */
    PROTOCOL_CHECKED = 20,     /* checked */
    PROTOCOL_RECENT = 21,      /* output: recent output (exec/attempt/capture.h) at this position, without records */
    /* from the node: */
    PROTOCOL_JOINED = 64,   /* welcome */
    PROTOCOL_WELCOME = 65,  /* welcome */
    PROTOCOL_UPDATE = 66,   /* welcome */
    PROTOCOL_REFUSAL = 67,  /* refusal */
    PROTOCOL_LEASE = 68,    /* lease */
    PROTOCOL_ASSIGN = 69,   /* assign */
    PROTOCOL_CANCEL = 70,   /* cancel */
    PROTOCOL_RESEND = 71,   /* output, without data */
    PROTOCOL_ACK = 72,      /* ack */
    PROTOCOL_PROBE = 73,    /* probe */
    PROTOCOL_JOB = 74,      /* order */
    PROTOCOL_DROP = 75,     /* order */
    PROTOCOL_FORGET = 76,   /* order, with only `job` */
    PROTOCOL_ASK = 77,      /* piece, with only `job` and `offset` */
    PROTOCOL_KEEP = 78,     /* order, with only `job` */
    PROTOCOL_COMPARED = 79, /* no body: each listed copy has had its JOB or DROP, if it needs one */
    PROTOCOL_CHECK = 90,    /* check */
    PROTOCOL_EXEMPT = 91,   /* order, with only `job`: the agent leaves that line unchecked for three hours */
};

struct protocol_attempt {
    struct id run;
    uint32_t number;
};

#define PROTOCOL_MORE_NAMES "..." /* ends a list of facts that lacks some names */

/* Shown to users; grants nothing. */
struct protocol_facts {
    char system[PROTOCOL_FACT_SIZE], architecture[PROTOCOL_FACT_SIZE], version[PROTOCOL_FACT_SIZE];
    char executors[PROTOCOL_LIST_SIZE], users[PROTOCOL_LIST_SIZE], units[PROTOCOL_LIST_SIZE]; /* with commas */
    bool is_paused;
    bool is_booting, syncs_journal, exposes_data; /* as in struct host_facts */
};

struct protocol_hello {
    uint32_t level;
    char name[PROTOCOL_NAME_SIZE];
    uint8_t secret[PROTOCOL_SECRET_SIZE];  /* JOIN; zero: a local join */
    uint8_t machine[PROTOCOL_DIGEST_SIZE]; /* digest of machine id and hardware UUID */
    uint8_t boot_id[16], journal_id[16];
    uint8_t whole_journal_id[16]; /* the journal has each record that was synced under this id; zero: unknown */
    int64_t now_boot_ms;
    struct protocol_facts facts;
    struct bytes open; /* HELLO: every attempt in the journal that has no ACK; see protocol_open_add */
};
enum { PROTOCOL_OPEN_SIZE = 20 };
void protocol_open_add(struct buffer *open, const struct protocol_attempt *attempt);
struct protocol_attempt protocol_open_at(struct bytes open,
                                         uint32_t index); /* index < open.size / PROTOCOL_OPEN_SIZE */

struct protocol_beat {
    int64_t now_boot_ms; /* read before sending */
    uint32_t load_thousandths, running;
    int64_t wall_ms; /* the host's clock; 0: an agent of 0.3.0 */
};

/* The output stream of an attempt (exec/attempt/output_stream.h), in pieces in order. */
struct protocol_output {
    struct protocol_attempt attempt;
    uint64_t offset;
    struct bytes data;
};

struct protocol_report {
    /* Kind STARTED, FINISHED or RELEASED. `session` is not sent. */
    struct run_report report;
    uint64_t stream_bytes;             /* FINISHED: size of the output stream, if a node must store it; else 0 */
    int64_t waited_ms;                 /* since the agent first sent this result, on any link */
    char job_name[JOB_NAME_TEXT_SIZE]; /* of an assigned attempt, which a restored cluster may not know */
    uint64_t work;                     /* likewise: stray_work_digest */
    int64_t assigned_due_ms;           /* likewise: its due time; 0: no schedule has caused it */
    bool is_recalled;                  /* a node had this result before, and the agent has only its journal */
    /* Only for an attempt that the agent has decided. `report.execution` is then the id of the run of that due time. */
    struct id job;
    int64_t due_ms;
    int64_t after_ms; /* FINISHED: the due time that the copy decided before, or its start_after; 0: not known */
    uint32_t job_version;
    int64_t retry_at_ms; /* FINISHED: when the next attempt starts; 0: this was the last one */
    bool is_catchup;     /* started late by the missed-run policy */
    bool is_backlog;     /* it ended before this link began, or waited behind such results */
    bool has_more;       /* further results or ranges of this job wait in the backlog */
    bool keeps_output;   /* of a line: the report has only the size of the output */
};

/* Consecutive due times of an autonomous job that ended alike. Its ACK is {job, number}. */
struct protocol_range {
    struct id job;
    uint32_t number; /* chosen by the agent; a new one for each message */
    int64_t first_ms, last_ms;
    uint64_t count;   /* at least 1 */
    uint32_t outcome; /* enum run_status: one that has ended, also for skipped and missed due times */
    uint32_t reason;  /* enum reason */
    bool has_more;    /* as in protocol_report, like the next two */
    int64_t after_ms;
    uint32_t job_version;
    uint64_t failed, skipped; /* with the outcome PENDING, which means mixed results: parts of `count` */
};

/* The values are part of the encoding. */
enum protocol_copy_stage {
    PROTOCOL_COPY_ACTIVE = 1,
    PROTOCOL_COPY_ADOPTING = 2,   /* stored; cron still has the line */
    PROTOCOL_COPY_STOOD_DOWN = 3, /* the line is back, or the file is gone; see `text` */
    PROTOCOL_COPY_FAILED = 4,     /* the copy with that stamp cannot be stored, adopted or run; see `text` */
    PROTOCOL_COPY_DROPPING = 5,   /* it still decides, until the line is restored */
    PROTOCOL_COPY_DROPPED = 6,    /* by DROP or by `chronos agent release`; listed until FORGET */
};

#define PROTOCOL_CANNOT_STORE "cannot store the job" /* begins the text of a FAILED copy on a full disk */

/* The state of one copy on the host. */
struct protocol_copy {
    struct id job;
    uint64_t stamp;      /* of the newest JOB, also if that has failed */
    uint32_t version;    /* of the job */
    int64_t changed_ms;  /* the job's time of change */
    uint32_t stage;      /* enum protocol_copy_stage */
    int64_t last_due_ms; /* all due times up to this one are decided; final if DROPPED */
    bool has_results;    /* DROPPED: attempts of the job run, or results have no ACK yet */
    bool is_adopted;
    int64_t start_after_ms; /* since when the agent decides; after an adoption, the time of that */
    char name[JOB_NAME_TEXT_SIZE];
    char text[PROTOCOL_TEXT_SIZE];
    bool has_left;             /* STOOD_DOWN, DROPPED: the line or its user is deleted */
    char zone[ZONE_TEXT_SIZE]; /* of the host, if an adopted copy follows it and not that of the job */
    bool runs_once;            /* it only holds the line, and the cluster decides the due times */
    /* A line of a host whose agent replaces cron. It is ACTIVE or DROPPED, and `job` is the id of its entry: */
    struct bytes entry;    /* encoded by lib/crontab/entry.h; empty: this is no such line */
    struct id former;      /* the line that it has replaced; zero: not known */
    bool is_from_takeover; /* the host had it when the agent began to replace cron */
};

struct protocol_order {
    struct id job;
    uint64_t stamp;    /* JOB: never 0 */
    struct bytes copy; /* JOB: encoded by exec/attempt/job_copy.h; has secrets */
    bool keeps_line;   /* DROP: the line stays a comment */
};

/* A part of the encoded inventory, or of the document of a job. */
struct protocol_piece {
    struct id job;                        /* zero: the inventory */
    uint8_t digest[PROTOCOL_DIGEST_SIZE]; /* protocol_digest of the whole; zero if `size` is 0 */
    uint32_t size;                        /* of the whole; 0: the inventory is turned off, or there is no such copy */
    uint32_t offset;
    struct bytes data; /* from `offset` on: PROTOCOL_PIECE_MAX bytes, or the rest */
};

/* All differences of one kind (state/differences/differences.h). */
struct protocol_differences {
    uint32_t kind;
    struct bytes list;
};

struct protocol_welcome {
    uint32_t level;
    char node[NODE_TEXT_SIZE], host[PROTOCOL_NAME_SIZE];
    uint8_t pin[PROTOCOL_DIGEST_SIZE];       /* of the current cluster key: store it, and pin only it from now on */
    char addresses[PROTOCOL_ADDRESSES_SIZE]; /* of all nodes; "": keep the known ones */
    char removed[PROTOCOL_REMOVED_SIZE];     /* names of removed nodes: close a link whose WELCOME has such a `node` */
    int64_t wall_ms;                         /* of the cluster; only for `chronos agent status` */
    /* WELCOME after a restore: the agent reports again the results that got their ACK after the first time, of runs
     * whose ids are not later than the second. 0: none. */
    int64_t recall_acked_after_ms, recall_runs_until_ms;
    bool watches_cron; /* the agent may list copies with an `entry` */
};

/* Comes before LISTED, and adds the attempts that the welcome recalls to the list of HELLO. */
struct protocol_recalled {
    struct bytes open;
};

/*      symbol         code name           for good: only a person can fix it */
#define PROTOCOL_REFUSAL_TABLE(X)                                                                                      \
    X(ELSEWHERE, 1, "elsewhere", false)    /* no leader, stopping, or removed: try another node at once */             \
    X(BUSY, 2, "busy", false)              /* a limit of connections or joins */                                       \
    X(HELD, 3, "held", false)              /* the cluster holds its jobs */                                            \
    X(SUPERSEDED, 4, "superseded", false)  /* a newer link has replaced this one */                                    \
    X(PROTOCOL, 5, "protocol", false)      /* a bad message, or too many */                                            \
    X(TOKEN, 6, "token", true)             /* unknown, expired, used up, revoked; or a local join by another user */   \
    X(NAME, 7, "name", true)               /* not valid, not allowed by the token, or taken */                         \
    X(UNKNOWN_KEY, 8, "unknown_key", true) /* never joined, or the state has lost the host. Erase nothing */           \
    X(REMOVED, 9, "removed", true)         /* an administrator has removed or replaced this host */                    \
    X(MACHINE, 10, "machine", true)        /* the key belongs to another machine */                                    \
    X(DUPLICATE, 11, "duplicate", false)   /* the key is in use with another boot id, and that link is alive */        \
    X(LEVEL, 12, "level", true)            /* the agent is too old */
enum protocol_refusal_code {
#define X(symbol, code, name, is_final) PROTOCOL_REFUSED_##symbol = code,
    PROTOCOL_REFUSAL_TABLE(X)
#undef X
        PROTOCOL_REFUSED_COUNT
};
const char *protocol_refusal_name(uint32_t code); /* "other" for an unknown code */
bool protocol_refusal_is_final(uint32_t code);    /* false for an unknown code */

/* The last message of a link. */
struct protocol_refusal {
    uint32_t code;
    char text[PROTOCOL_TEXT_SIZE]; /* for people: what happened, and what to do */
    uint32_t retry_after_ms;       /* before the next call to this node */
    bool may_return; /* REMOVED by `host replace`: this machine may join again, and report what it has run */
};

/* Answers each BEAT, and follows WELCOME. */
struct protocol_lease {
    int64_t beat_boot_ms;  /* now_boot_ms of the beat or hello */
    int64_t until_boot_ms; /* for all movable attempts whose lease has not ended; never shortens one; 0: none */
    uint32_t next_ms;      /* without movable attempts, beat after so long; at most PROTOCOL_BEAT_MS */
};

struct protocol_assign {
    struct protocol_attempt attempt;
    int64_t latest_start_boot_ms; /* later the agent reports RELEASED instead of starting it */
    int64_t lease_boot_ms;        /* a movable attempt must have ended by then; 0: it is not movable */
    struct bytes assignment;      /* encoded by exec/attempt/assignment.h; has secrets */
};

struct protocol_cancel {
    struct protocol_attempt attempt;
    uint32_t reason; /* enum reason; NODE_LOSS: the cluster has given the attempt up, so its lease is over */
};

/* See exec/attempt/check/check.h. */
struct protocol_check {
    struct id id;
    uint32_t flags;          /* enum check_flags */
    struct id line;          /* a watched line, which the agent takes from its own files; zero: `assignment` counts */
    struct bytes assignment; /* as in protocol_assign */
};

struct protocol_checked {
    struct id id;
    uint32_t verdict; /* enum check_verdict */
    char text[ERROR_TEXT_SIZE];
    struct id line; /* the agent has checked this line by itself; zero: it responds to the CHECK with `id` */
};

struct protocol_message {
    enum protocol_type type;
    union {
        struct protocol_hello hello;
        struct protocol_beat beat;
        struct protocol_facts facts;
        struct protocol_output output;
        struct protocol_report report;
        struct protocol_welcome welcome;
        struct protocol_refusal refusal;
        struct protocol_lease lease;
        struct protocol_assign assign;
        struct protocol_cancel cancel;
        struct protocol_range range;
        struct protocol_copy copy;
        struct protocol_order order;
        struct protocol_piece piece;
        struct protocol_differences differences;
        struct protocol_recalled recalled;
        struct protocol_check check;
        struct protocol_checked checked;
        struct protocol_attempt ack;
        struct protocol_attempt probe; /* number 0: asks for a BEAT. Otherwise an agent that lacks it reports it lost */
    };
};

/* Appends a frame. `body` points to the struct that the type names; NULL: it names none. On failure, sets the buffer's
 * `failed`. */
void protocol_encode(enum protocol_type type, const void *body, struct buffer *out);
/* Decodes the frame at the start of `input`; each `struct bytes` of the message is borrowed from it. OK with
 * *ret_size 0: the frame is not complete. MALFORMED, TOO_LARGE: close the link; *ret is then undefined. */
must_use enum status protocol_decode(struct bytes input, size_t payload_max, struct protocol_message *ret,
                                     size_t *ret_size, struct error *err);

#endif
