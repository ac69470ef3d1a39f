/* The output of a run: output_read.c reads it, output_get.c answers one piece, output_follow.c follows a run.
 * Loop thread. */
#ifndef CHRONOS_NODE_API_RUNS_OUTPUT_H
#define CHRONOS_NODE_API_RUNS_OUTPUT_H

#include "node/api/request/context.h"

enum { OUTPUT_MAX = 4 << 20 }; /* of one answer: read on the event loop, and kept until a slow client has read it */

struct reading {
    struct id execution;
    char host[HOST_NAME_TEXT_SIZE]; /* "": the run's own output, or that of its one host */
    struct id stored;               /* the id under which a node keeps the output */
    uint32_t attempt;               /* 0: output_find() sets the newest; still 0: the run has none yet */
    uint32_t newest;                /* attempt of the run; 0: none yet */
    char node[NODE_TEXT_SIZE];      /* the node that ran the attempt; "": unknown */
    bool is_open;
    bool has_attempt_ended; /* of an open run */
    bool can_move;          /* the attempt has a handle, so another node may continue its output */
    bool is_copy_stale;     /* output on this node is from before a takeover */
    bool is_in_record;      /* the record has the complete output, byte for byte */
    bool is_unreported;     /* the run is lost, and its record is empty; its node may have output all the same */
    bool is_unplaced;       /* the state has forgotten the node, so `node` names one member after the other */
    struct error missed;    /* with is_unplaced: why a member did not answer; code OK: all have so far */
    uint64_t offset, limit;
    struct buffer record; /* of a finished run: the output in its record */
    struct buffer out;    /* the answer */
    uint64_t total;
    bool is_complete;
    bool has_lines;      /* the answer is a list of lines, without the first `after` ones */
    bool has_only_marks; /* with has_lines: the answer has their times and streams, without text */
    uint64_t after;
    struct buffer marks; /* for lines: exec/attempt/output_marks.h; empty: unknown */
    bool is_asking_marks;
    bool is_recent; /* `offset` and `total` are as for OUTPUT_RECENT_AT, and the answer is one piece */
};
void reading_init(
    struct reading *reading); /* keeps what the caller asks for: execution, host, attempt, offset, limit */
void reading_deinit(struct reading *reading);

/* Finds the run and where its output is. NOT_FOUND with a message. */
must_use enum status output_find(struct api *api, struct reading *reading, struct error *err);
/* OK: the piece is in `out`. NOT_FOUND: ask `node` for next_range(). */
must_use enum status output_read_here(struct api *api, struct reading *reading, struct error *err);
/* With is_unplaced: sets `node` to the other member whose name follows it. False: there is none. */
bool output_next_node(struct api *api, struct reading *reading);
/* OK: `marks` has what this node knows. NOT_FOUND: ask `node` for output_marks_range(). */
must_use enum status output_read_marks(struct api *api, struct reading *reading);
struct output_range output_marks_range(const struct reading *reading);
/* Uses the record if no node has the output, or if the record is complete. */
void output_take_record(struct reading *reading);
struct output_range output_next_range(const struct reading *reading);

/* output_lines.c */
enum { OUTPUT_LINES_MAX = 50000 /* of one answer */ };
void output_write_lines(const struct reading *reading, struct buffer *out);
void output_write_marks(const struct reading *reading, struct buffer *out);

struct followers;
struct followers *followers_new(struct api *api);  /* NULL: no memory */
void followers_close(struct followers *followers); /* call it with api_close; accepts NULL */
void followers_free(struct followers *followers);  /* accepts NULL */
/* Ends the answers for runs on hosts that have ended, without waiting for the next look. */
void followers_changes(struct followers *followers, const struct state_changes *changes);
/* ?follow=true. Answers the request. `attempt` 0: all attempts, and `offset` counts through them. */
void output_follow(struct api *api, const struct http_request *request, const struct reading *asked);

#endif
