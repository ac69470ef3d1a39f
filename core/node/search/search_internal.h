/* Shared by the files of a search. */
#ifndef CHRONOS_NODE_SEARCH_SEARCH_INTERNAL_H
#define CHRONOS_NODE_SEARCH_SEARCH_INTERNAL_H

#include "node/search/search.h"

enum { TARGETS_MAX = SEARCH_PART_OUTPUTS_MAX, KNOWN_JOBS = 256, IN_RECORD = SEARCH_NODES_MAX, ANY_NODE, IN_ERROR };

/* The meaning of an output that its node does not have. */
enum absence {
    ABSENCE_EMPTY,   /* the attempt has printed nothing so far */
    ABSENCE_UNKNOWN, /* it has printed nothing, unless retention has deleted it */
    ABSENCE_DELETED,
};

/* The output of one attempt, or with the source IN_ERROR its error, which has the text. */
struct target {
    struct id execution;
    char job_id[ID_TEXT_SIZE], job_name[JOB_NAME_TEXT_SIZE];
    int64_t scheduled_ms;
    unsigned status; /* of the run, or of the host run */
    uint32_t host;   /* serial; 0: none */
    char host_name[HOST_NAME_TEXT_SIZE], node[NODE_TEXT_SIZE];
    uint32_t attempt;
    uint8_t source;  /* or IN_RECORD; or ANY_NODE: the state has forgotten the node, so all are asked */
    bool is_newest;  /* attempt, whose output the record has or will have */
    bool is_lost;    /* some of it never reached a node's store */
    bool is_expired; /* retention has deleted it */
    enum absence absence;
};

/* A node that keeps output. */
struct source {
    char node[NODE_TEXT_SIZE]; /* "": the source is free */
    uint32_t next;             /* it has searched its targets before this one */
    struct search_position position;
    struct buffer items; /* of its answers */
    size_t taken;        /* bytes of them */
    bool has_failed;
    uint64_t missed; /* outputs, since the failure */
};

enum gap { GAP_LIMIT, GAP_PER_OUTPUT, GAP_EXPIRED, GAP_DELETED, GAP_CUT, GAP_KEPT, GAP_ERROR, GAP_COUNT };

struct known_job {
    uint64_t serial;
    bool is_wanted;
};

struct search {
    struct search_query query;
    /* The walk: */
    struct id at;        /* newer runs are done */
    uint32_t after_host; /* not 0: so are the hosts of that run up to this one */
    bool is_counted;     /* that run, in `runs` */
    bool is_walked;
    struct known_job known[KNOWN_JOBS];
    struct open_run open; /* scratch */
    /* The batch: */
    struct target targets[TARGETS_MAX];
    uint32_t count, current;
    bool has_matched; /* the current target */
    uint8_t asked;    /* of a current target with ANY_NODE: the sources before this one are done */
    bool is_found;    /* one of them had the output */
    char errors[TARGETS_MAX][ERROR_TEXT_SIZE]; /* of the targets with IN_ERROR */
    struct source sources[SEARCH_NODES_MAX + 1];
    struct buffer record; /* scratch */
    struct buffer run;    /* of search_read_run */
    struct id run_id;     /* zero: `run` has nothing that was read in this step */
    /* For the stream: */
    uint64_t runs, outputs, bytes, matches, gaps[GAP_COUNT];
    int64_t time_ms;
    int64_t complete_since_ms; /* retention has deleted runs that the query wants, due before this time; 0: none */
    uint64_t told_ns;
};

/* --- targets.c --- */
/* Adds the targets of the next runs to the batch; there may be none. NOT_FOUND: the batch is full. */
must_use enum status targets_add(struct search *search, struct state_view *view, struct error *err);
/* Puts the JSON of a run into search->run, without the parameters that the caller may not see. */
must_use enum status search_read_run(struct search *search, struct state_view *view, const struct id *execution,
                                     struct error *err);
/* What the state has of the output; `out` may be NULL. NOT_FOUND: nothing. */
must_use enum status target_read_record(struct search *search, struct state_view *view, const struct target *target,
                                        struct buffer *out, bool *ret_is_whole, struct error *err);

/* --- stream.c --- */
/* Writes a match in the current target. */
void stream_write_match(struct search *search, struct state_view *view, const struct search_match *match,
                        struct buffer *out);
void stream_write_progress(const struct search *search, struct buffer *out);
void stream_write_end(const struct search *search, struct buffer *out);

#endif
