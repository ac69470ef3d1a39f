/* Shared by the files of this module. Loop thread; times are monotonic unless their name says otherwise. */
#ifndef CHRONOS_NODE_AGENT_SERVER_SERVER_INTERNAL_H
#define CHRONOS_NODE_AGENT_SERVER_SERVER_INTERNAL_H

#include "lib/base/map.h"
#include "node/agent_server/channel.h"
#include "node/agent_server/node.h"
#include "node/runner/lists/upload.h"
#include "state/differences/differences.h"
#include "state/hosts/read.h"
#include "state/restore/strays.h"

enum {
    SERVER_TICK_MS = 250,
    SERVER_LEADERLESS_MS = 5000, /* then the node sends its agents elsewhere */
    SERVER_AWAY_MS = 2000,       /* after the end of its link a host gets no new runs; a restart is quicker */
    SERVER_ASSIGNS_MAX = 16,     /* after one beat; the death of a host loses no more before their start */
    SERVER_PROBE_MS = 3000,      /* for the answer of a link whose host also calls with another boot id */
    SERVER_COMPARE_MS = 60000,   /* between the questions whether an agent still has its attempts */
    SERVER_CALLERS_MAX = 2048,   /* connections that are not judged yet, or are joining */
    /* Log entries that one host can cause by hellos and facts: a burst, then one in so many ms. */
    SERVER_CHANGES_BURST = 20,
    SERVER_CHANGE_EVERY_MS = 2000,
};

enum agent_stage {
    AGENT_NEW,        /* its JOIN or HELLO is to be judged */
    AGENT_CONFIRMING, /* that has failed; it is judged again when this node's state is current */
    AGENT_JOINING,    /* the join is proposed */
    AGENT_JOINED,     /* its HELLO may follow */
    AGENT_ANNOUNCING, /* `up` is proposed */
    AGENT_SERVED,
    AGENT_GONE, /* without a channel; it stays until its host is lost, or has another link */
};

struct agent_copies {
    struct map by_job;         /* struct known_copy */
    struct server_queue stale; /* those that must be compared with the state */
    uint32_t listed;           /* of which the agent has a record */
    struct id walked;          /* the last row that the walk has read */
    int64_t recheck_ms;        /* then all are compared again; 0: no */
    bool is_listed, is_compared, needs_walk, is_drained;
};

/* The lines that the state may have in another way. */
struct agent_lines {
    struct map by_job;         /* struct listed_line */
    struct server_queue stale; /* those that are not in the outbox */
};

struct agent_transfers {
    struct server_place place; /* among the wishes */
    struct transfer *current;
    struct id document;                   /* that the state wants; zero: none */
    uint8_t digest[PROTOCOL_DIGEST_SIZE]; /* of the inventory, as `size` */
    uint32_t size;
    bool is_inventory_stale; /* the state may have another one */
};

struct agent_differences {
    struct server_place place; /* in their outbox */
    struct differences set;    /* `changed`: the state may have another list */
    uint32_t proposed;         /* the kinds in the batch that is on its way */
    int64_t served_ms;         /* since when the link is up */
};

enum { SKEW_SAMPLES = 3 };
struct agent_clock {
    int64_t samples_ms[SKEW_SAMPLES]; /* by how much the newest beats were ahead of this node's clock */
    uint32_t sample_count;
    bool is_measured;
    int64_t skew_ms; /* for the state; it changes only in large steps */
};

struct agent_restore {
    int64_t owed_ms;     /* the time of a restore of which the state lacks the host's report; 0: none */
    int64_t reported_ms; /* `restore_ms` of its facts */
    int64_t recall_acked_after_ms, recall_runs_until_ms; /* as in protocol_welcome */
};

/* Another boot that has called with the key of a linked host. */
struct clone_suspect {
    uint8_t boot[INCARNATION_BOOT_SIZE];
    int64_t called_ms; /* its last call; 0: the slot is free */
    uint32_t answers;  /* how many of its calls the link has answered with a beat */
};

enum { CLONE_SUSPECTS_MAX = 4 };
struct agent_clones {
    struct clone_suspect suspects[CLONE_SUSPECTS_MAX];
    uint8_t proved[INCARNATION_BOOT_SIZE]; /* with `has_proved`: the next facts put it into the host's row */
    bool has_proved;
    int64_t reported_ms; /* the last call of a proved clone; 0: none */
};

/* One link of an agent. */
struct agent {
    bool is_being_replaced;         /* for its refusal */
    struct server_place all, place; /* `place`: in an outbox */
    struct server_place due;        /* agent_work has something to do */
    struct channel *channel;        /* NULL: GONE */
    enum agent_stage stage;
    uint32_t serial;  /* of its host; 0: not known yet */
    int64_t number;   /* `link` in the host's row */
    int64_t previous; /* `link` in the row that admitted it */
    int64_t heard_ms, closed_ms;
    int64_t sent_until_ms;   /* a stamp: when the newest attempt that it has sent was assigned */
    int64_t unsent_after_ms; /* a stamp: earlier links have sent no attempt that was assigned later */
    int64_t old_leases_ms;   /* by then the leases of earlier links have ended */
    int64_t probed_ms;       /* of a probe that no beat has answered; 0: none */
    int64_t compared_ms;     /* see attempts_probe; 0: never */
    uint32_t assignable;     /* attempts that the next pass may send, because the agent has just shown that it lives */
    bool awaits_beat;        /* a probe asks for that */
    struct buffer unsent;    /* of a link that is GONE, until the state has it: see struct host_presence */
    int64_t leaves_ms;       /* then it is sent elsewhere, because this node cannot store its output; 0: no */
    struct {
        int64_t changes_ms, confirmations_ms, reports_ms, inventories_ms, differences_ms;
    } spent; /* see agent_server_may_spend; the host's next link on this node inherits them */
    struct protocol_beat beat;
    struct server_queue attempts;
    uint32_t decided; /* of `attempts`: those with is_decided */
    struct agent_copies copies;
    struct agent_lines lines;
    struct agent_transfers transfers;
    struct agent_differences differences;
    struct agent_clock clock;
    struct agent_restore restore;
    struct agent_clones clones;
    struct buffer open; /* of its HELLO, until that is accepted: a stranger must not cost the work on them */
    uint32_t welcome_version;
    bool is_join, is_confirmed; /* of the JOIN or HELLO that is being judged */
    bool is_up;                 /* the state has had its number */
    bool is_away;               /* the state knows that it has ended */
    bool is_new_facts;
    bool needs_walk;  /* the state may have attempts that `attempts` lacks */
    bool has_waiting; /* work that is to be looked at again within a second */
    bool is_storing;  /* the output of one attempt */
    uint32_t outputs; /* open in the runner */
    uint32_t level;
    struct id incarnation;
    struct id whole_journal; /* digest of whole_journal_id; zero: the link before did not sync its journal */
    struct host_join identity;
    struct protocol_facts facts;
};

enum attempt_stage {
    ASSIGNED_OPEN,
    ASSIGNED_FETCHING, /* it has a result, and its output is missing or not stored */
    ASSIGNED_STORING,
    ASSIGNED_UNSTORED,  /* that has failed; the agent keeps result and output for its next link */
    ASSIGNED_UPLOADING, /* its result waits until the state has its long values */
    ASSIGNED_REPORTING, /* its result is in the outbox */
    ASSIGNED_DONE,
};

/* As in protocol_report and protocol_range. */
struct assigned_due {
    struct id job;
    uint32_t job_version;
    int64_t due_ms, after_ms, retry_at_ms;
    int64_t last_ms, count, failed, skipped; /* count 0: it is no range */
    bool is_catchup, is_backlog, has_more, keeps_output;
};

/* An attempt that the agent has, or is to get; or a range that it reports. */
struct assigned {
    struct server_place of_agent, place; /* `place`: in the outbox of reports, or in `uploads` */
    struct agent *agent;
    struct protocol_attempt id;
    enum attempt_stage stage;
    bool is_stale;   /* it must be compared with the state */
    bool is_known;   /* the agent has it */
    bool is_granted; /* the state says that it is this host's */
    bool is_started; /* this link has reported it, so the state knows where its output is */
    bool is_cancelled;
    bool is_unsent;      /* the agent provably lacks it, and it waits to be sent */
    bool is_stray;       /* the cluster before a restore has started it, and the state lacks it */
    struct stray *stray; /* from its first report until the state has it; owned */
    bool is_decided;     /* by the agent; only then `due` counts */
    bool is_deferred;    /* its report waits, for the limit of reports, an earlier result, or the row of the copy */
    struct assigned_due due;
    bool has_output, is_output_broken; /* has_output: open in the runner, or stored */
    bool is_overdue;                   /* its result has waited too long for a node that stores the output */
    uint64_t output_size, stream_size;
    int64_t assigned_stamp_ms; /* as cluster_now_ms; 0: not known */
    int64_t progress_ms;       /* while FETCHING */
    struct run_report report;
    char *texts;                  /* of `report` */
    struct line_verdict *verdict; /* of a line, if it needs one; owned */
    bool is_judged;
};

/* Work that goes to the leader in batches, one at a time: the busier the cluster, the larger the batch. */
enum outbox_kind {
    OUTBOX_READ,
    OUTBOX_JOIN,
    OUTBOX_PRESENCE,
    OUTBOX_REPORT,
    OUTBOX_SETUP,
    OUTBOX_COPY,
    OUTBOX_DECIDED,
    OUTBOX_BACKLOG,
    OUTBOX_DIFFERENCES,
    OUTBOX_STRAY,
    OUTBOX_LINES,
    OUTBOX_COUNT
};
struct outbox {
    struct server_queue waiting, sent;
    enum { OUTBOX_IDLE, OUTBOX_SENT, OUTBOX_ANSWERED } stage;
    bool has_failed, is_void; /* is_void: apply has refused all of it */
    uint64_t index;           /* this node must have applied it before the batch is settled */
    bool is_needless;         /* set by the encoder: the batch is settled without a command */
    int64_t sent_ms, retry_ms;
};

/* The encoded assignment that was sent last, kept for one step of work. */
struct cached_assignment {
    struct protocol_attempt id;
    bool is_for_old_agent;
    struct buffer bytes;
    int64_t lease_grace_ms;
};

struct agent_server {
    struct agent_server_config config;
    struct runner_ops runner;
    uv_async_t wakeup;
    uv_idle_t work;
    uv_timer_t tick, pause; /* pause: between two batches of backlogs */
    uv_poll_t poll;
    struct acceptor *acceptor;   /* NULL: it does not listen */
    struct downloads *downloads; /* NULL: it has no port */
    int listeners[ACCEPTOR_LISTENERS_MAX];
    struct channels channels;
    bool is_stopped;

    struct server_queue agents, due;
    struct map by_number, by_serial; /* by_serial: the newest link of each host */
    uint32_t strangers, links;       /* CONFIRMING or JOINED; ANNOUNCING or SERVED */
    uint64_t applied_index;          /* up to which the agent server has seen the changes */
    struct outbox outboxes[OUTBOX_COUNT];
    struct cached_assignment assignment;
    struct state_view view; /* open during a step of work */
    int64_t now_ms, ticked_ms;
    int64_t led_ms;           /* when this node last had a leader */
    int64_t judges_from_ms;   /* after a stall of this node, unread beats may wait */
    int64_t lease_until_ms;   /* of this node; 0: none */
    int64_t started_stamp_ms; /* links of earlier sessions have sent no attempt that was assigned later */

    struct sent_check *checks;                                              /* checks.c; the oldest first */
    void (*on_line_fault)(void *arg, const struct id *line, uint32_t host); /* NULL: nobody listens */
    void *line_fault_arg;

    /* reports.c */
    struct server_queue uploads; /* the attempts that are UPLOADING */
    struct uploader uploader;

    /* copies.c */
    struct map copied_jobs;
    struct server_queue stale_jobs; /* their stamps must be computed again */

    /* clocks.c: the links with a measured clock; of them, those that are behind and those that are ahead */
    int64_t clocks, skewed[2], skews_s[2]; /* skews_s: their sum */

    /* evacuation.c */
    struct evacuated_hosts {
        int64_t until_ms;
        uint8_t refusals[1 << 16]; /* by serial; a collision only lets a host stay */
    } evacuated;

    /* restore.c */
    int64_t hosts_looked_ms;
    bool awaits_hosts;

    /* transfers.c */
    struct server_queue transfers, document_wishes, inventory_wishes;
    size_t transfer_bytes;
    uint64_t transfers_begun;

    /* setup.c */
    struct server_place setup; /* in its outbox: the state may lack something */
    bool is_setup_stale, has_complained;
    bool has_other_listener;                /* another node has addresses for agents */
    bool is_published;                      /* the state has had the key and the addresses of this node */
    int64_t first_led_ms;                   /* 0: no leader yet */
    int64_t context_version;                /* of the key that the acceptor has; 0: none */
    char own_addresses[HOST_ADDRESSES_MAX]; /* with commas */
    struct protocol_welcome welcome;
    uint32_t welcome_version;

    struct agent_server_stats stats;
    int64_t refusal_logged_ms, inventory_logged_ms, line_logged_ms; /* see agent_server_may_log */
};

/* agent server.c */
void agent_server_wake(struct agent_server *server);              /* a step of work follows in the next turn */
uint64_t agent_server_session(const struct agent_server *server); /* 0: not announced */
/* Why this node serves no agent now; 0: it does. */
enum protocol_refusal_code agent_server_obstacle(struct agent_server *server, int64_t leaderless_ms,
                                                 const char **ret_text);
/* A token bucket: allows `burst` events, then one in `every_ms`. Counts the event. */
bool agent_server_may_spend(const struct agent_server *server, int64_t *spent_until_ms, int64_t burst,
                            int64_t every_ms);
bool agent_server_may_log(const struct agent_server *server,
                          int64_t *logged_ms); /* a line that an agent causes; counts it */

/* agents.c */
void agent_received(void *server, struct channel *channel, const struct protocol_message *message);
void agent_closed(void *server, struct channel *channel);
void agent_drained(void *server, struct channel *channel);
void agent_set_stage(struct agent_server *server, struct agent *agent, enum agent_stage stage);
void agent_send(struct agent_server *server, struct agent *agent, enum protocol_type type, const void *body);
void agent_send_welcome(struct agent_server *server, struct agent *agent, enum protocol_type type);
/* Ends the link. The agent is GONE afterwards, and stays valid until the next tick. */
void agent_refuse(struct agent_server *server, struct agent *agent, enum protocol_refusal_code code, const char *text);
void agent_wake(struct agent_server *server, struct agent *agent);
void agent_work(struct agent_server *server, struct agent *agent);
bool agent_may_change(const struct agent_server *server, struct agent *agent);        /* counts the change */
int64_t agent_lease_ms(const struct agent_server *server, const struct agent *agent); /* after its last beat; 0: none */
void agent_follow_row(struct agent_server *server, struct agent *agent,
                      const struct host_row *row); /* NULL: it is removed */
void agents_host_changed(struct agent_server *server, uint32_t serial, struct bytes row);
void agents_refuse_all(struct agent_server *server, enum protocol_refusal_code code, const char *text);
void agents_tick(struct agent_server *server);
void agent_free(struct agent_server *server, struct agent *agent);

/* admission.c */
void admission_begin(struct agent_server *server, struct agent *agent, const struct protocol_message *message);
void admission_judge(struct agent_server *server, struct agent *agent);

/* evacuation.c */
/* Ends the link of this host's agent if it should move to another node, and returns whether it has done so.
 * `is_own`: the newest link of the host is or was at this node. */
bool evacuation_refuses(struct agent_server *server, struct agent *agent, uint32_t serial, bool is_own);

/* attempts.c */
struct assigned *assigned_find(const struct agent *agent, const struct protocol_attempt *id);
struct assigned *assigned_add(struct agent *agent,
                              const struct protocol_attempt *id); /* finds it, too; NULL: too many */
struct assigned *assigned_new(struct agent *agent, const struct protocol_attempt *id);        /* NULL: out of memory */
bool attempts_take_list(struct agent_server *server, struct agent *agent, struct bytes open); /* false: too many */
void assigned_free(struct agent_server *server, struct assigned *assigned);
void attempts_changed(struct agent_server *server, const struct state_change *change);
void attempts_work(struct agent_server *server, struct agent *agent);
void attempts_probe(struct agent_server *server, struct agent *agent); /* after a beat */
void attempts_forget_assignment(struct agent_server *server);

/* reports.c */
void reports_take_output(struct agent_server *server, struct agent *agent, const struct protocol_output *output);
void reports_take_recent(struct agent_server *server, struct agent *agent, const struct protocol_output *recent);
void reports_take(struct agent_server *server, struct agent *agent, const struct protocol_report *message);
/* Reports for the agent, which does not have the attempt. `error` NULL: RELEASED. */
void reports_make(struct agent_server *server, struct assigned *assigned, enum run_status outcome, const char *error);
void reports_store(struct agent_server *server, struct assigned *assigned); /* a FETCHING one goes on if it can */
void reports_drop_output(struct agent_server *server, struct assigned *assigned);
void reports_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out);
void reports_upload(struct agent_server *server); /* the UPLOADING ones go on if they can */
void reports_settle(struct agent_server *server, struct server_place *place, bool has_failed);

/* decided.c */
void decided_take_report(struct agent_server *server, struct agent *agent, const struct protocol_report *message);
void decided_take_range(struct agent_server *server, struct agent *agent, const struct protocol_range *range);
void decided_propose(struct agent_server *server, struct assigned *assigned); /* or defers it */
/* Frees a report that waits, if the cluster does not know its copy. The agent sends it again after an import. */
bool decided_give_back(struct agent_server *server, struct assigned *assigned);
void decided_settle(struct agent_server *server, struct server_place *place, bool has_failed);

/* decided_batch.c */
void decided_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out);

/* copies.c */
void copies_take(struct agent_server *server, struct agent *agent, const struct protocol_copy *said);
void copies_changed(struct agent_server *server, const struct state_change *change); /* any change */
bool copies_is_unconfirmed(const struct agent *agent, const struct id *job); /* the agent lists it; the state may not */
bool copies_is_unknown(const struct agent *agent, const struct id *job); /* when it was last compared; reads no row */
void copies_mark_all(struct agent_server *server, struct agent *agent);
void copies_refresh_jobs(struct agent_server *server, struct turn_slice slice);
void copies_work(struct agent_server *server, struct agent *agent);
void copies_forget(struct agent_server *server, struct agent *agent); /* its link has ended */
void confirmations_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out);
void confirmations_settle(struct agent_server *server, struct server_place *place, bool has_failed);
bool copies_may_confirm(const struct agent_server *server, struct agent *agent); /* counts the change */

/* lines.c */
void lines_take(struct agent_server *server, struct agent *agent, const struct protocol_copy *said);
void lines_note_stored(struct agent_server *server, struct agent *agent, const struct id *job);  /* the state has it */
void lines_note_entry(struct agent_server *server, struct agent *agent, const struct id *entry); /* of the inventory */
void lines_work(struct agent_server *server, struct agent *agent);
void lines_forget(struct agent *agent); /* its link has ended */
void lines_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out);
void lines_settle(struct agent_server *server, struct server_place *place, bool has_failed);

/* line_job.c */
/* Encodes the watched job of an entry. INVALID, NO_MEMORY. */
must_use enum status line_job_make(const struct agent_server *server, struct bytes entry, struct buffer *spec,
                                   struct buffer *document, struct error *err);

/* line_verdict.c */
/* Gives a piece of output to the text rules of `expect`, if the attempt is of a line that has some. */
void line_verdict_read(const struct agent_server *server, struct assigned *assigned, struct bytes piece);
/* Judges the result of a line by the settings of its job. False: not now. */
bool line_verdict_give(struct state_view *view, struct assigned *assigned);
void line_verdict_free(struct line_verdict *verdict); /* accepts NULL */

/* transfers.c */
void transfers_take_inventory(struct agent_server *server, struct agent *agent, const struct protocol_piece *inventory);
void transfers_take_piece(struct agent_server *server, struct agent *agent, const struct protocol_piece *piece);
bool transfers_want_document(struct agent_server *server, struct agent *agent,
                             const struct id *job); /* false: not now */
void transfers_look(struct agent_server *server,
                    struct agent *agent); /* queues the agent if something must be fetched */
bool transfers_work(struct agent_server *server, struct turn_slice slice); /* true: call it again in the next turn */
void transfers_forget(struct agent_server *server, struct agent *agent);

/* clocks.c */
void clocks_take_beat(struct agent_server *server, struct agent *agent);
void clocks_forget(struct agent_server *server, struct agent *agent); /* its link has ended */

/* restore.c */
bool restore_awaits_hosts(struct agent_server *server); /* hosts of the snapshot have not reported, and jobs wait */
bool restore_spares(struct agent_server *server, const struct assigned *assigned); /* the old cluster has started it */
void restore_begin_link(struct agent_server *server, struct agent *agent, const struct host_row *row);
/* The attempt is from before the restore, and the agent may yet report it or a later one. */
bool restore_awaits_report(const struct assigned *assigned);
void restore_work(struct agent *agent); /* notes in its facts that it has reported */
void strays_take(struct assigned *assigned, const struct protocol_report *message);
void strays_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out);
void strays_settle(struct agent_server *server, struct server_place *place, bool has_failed);

/* clones.c */
/* `caller` has the key of the host that `linked` serves, and another boot id. */
void clones_note_call(struct agent_server *server, struct agent *linked, const struct agent *caller,
                      const struct host_row *row);
void clones_tick(const struct agent_server *server, struct agent *agent); /* ends the problem of a silent clone */

/* differences.c */
void differences_take(struct agent_server *server, struct agent *agent, const struct protocol_differences *message);
void differences_tick(struct agent_server *server, struct agent *agent); /* proposes the lists that have changed */
void differences_encode_batch(struct agent_server *server, struct outbox *outbox, struct buffer *out);
void differences_settle(struct agent_server *server, struct server_place *place, bool has_failed);

/* outboxes.c */
void outbox_add(struct agent_server *server, enum outbox_kind kind, struct server_place *place);
struct server_place *outbox_take(struct outbox *outbox); /* moves the next one to `sent`; NULL: the batch is complete */
void outboxes_settle(struct agent_server *server);
void outboxes_send(struct agent_server *server);
bool outboxes_are_idle(const struct agent_server *server);

/* setup.c */
void setup_read(struct agent_server *server);
void setup_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out);
void setup_settle(struct agent_server *server, struct server_place *place, bool has_failed);

#endif
