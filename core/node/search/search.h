/* One search in the output and errors of runs, on the node that the client asked. It walks the runs, newest first, in
 * batches. It searches output that the record of a run has completely, and asks the node that keeps any other for parts
 * (node/search/part.h). The result is the text of the stream (docs/reference/api.md, "Search").
 *
 * The caller moves requests and answers between the steps. One thread at a time. */
#ifndef CHRONOS_NODE_SEARCH_SEARCH_H
#define CHRONOS_NODE_SEARCH_SEARCH_H

#include "lib/auth/caller.h"
#include "node/job/param_match.h"
#include "node/search/part.h"
#include "state/hosts/read.h"

enum { SEARCH_TAGS_MAX = 4096, SEARCH_HOSTS_SIZE = 1024, SEARCH_NODES_MAX = COMMAND_NODES_MAX + 1 };

struct search_query {
    struct search_text text;
    uint32_t limit;                /* matches */
    int64_t since_ms, until_ms;    /* bounds of scheduled_time; 0: none */
    uint64_t serial;               /* of the job; 0: any */
    uint32_t statuses;             /* a bit for each status of a run or host run; 0: any */
    char node[NODE_TEXT_SIZE];     /* "": any */
    char hosts[SEARCH_HOSTS_SIZE]; /* texts: patterns, of which one must match */
    size_t hosts_size;             /* 0: any */
    char tags[SEARCH_TAGS_MAX];    /* texts "key=value" that the job must have */
    size_t tags_size;
    struct param_query params;
    struct scope scope;

    const char *own_node; /* borrowed until search_free, as the clock */
    const struct clock *clock;
    int64_t kept_since_ms; /* retention may have deleted the output of older runs */
    struct id (*host_output_id)(const struct id *run, uint32_t host);
};

struct search;
struct search *search_new(const struct search_query *query); /* NULL: no memory */
void search_free(struct search *search);                     /* accepts NULL */

enum search_state {
    SEARCH_GOES_ON,
    SEARCH_WAITS, /* for the answer of a node */
    SEARCH_ENDED, /* the last item is written */
};
/* Works for one slice, and appends less than SEARCH_STEP_MAX bytes to `out`. Blocks. */
enum { SEARCH_STEP_MAX = 128 * 1024 };
enum search_state search_step(struct search *search, struct state_view *view, struct buffer *out);

/* --- nodes, by an index below SEARCH_NODES_MAX; 0 is this one --- */

/* The name of the node if it should get a part now, which is then in *ret; otherwise NULL. It changes nothing: a node
 * is wanted until it has answered or failed. */
const char *search_wanted(const struct search *search, uint32_t node, struct search_part *ret);
void search_answered(struct search *search, uint32_t node, struct bytes answer);
void search_failed(struct search *search, uint32_t node); /* it gets no further part */

#endif
