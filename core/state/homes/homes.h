/* A command belongs to a machine, so it stays on one node: its home (docs/guides/placement.md). Feature level 6.
 *
 *   homes_table            job: the name of its home
 *   unfit_nodes_table      job: the nodes on which a check has found that it cannot start
 *   placement_notes_table  job: its newest run that moved, or the nodes that its newest runs left out
 *
 * Apply keeps these rows. The leader chooses nodes by the first two (state/scheduler/placement.c). */
#ifndef CHRONOS_STATE_HOMES_HOMES_H
#define CHRONOS_STATE_HOMES_HOMES_H

#include "lib/base/json.h"
#include "state/tables.h"

bool executor_uses_node_files(const char *executor); /* a bundled one */
/* The same, or a program that uses local files (state/homes/programs.h). */
bool job_uses_node_files(const struct job_spec *spec);
bool run_uses_node_files(const struct open_run *run);
bool job_keeps_home(const struct job_spec *spec);
bool job_follows_parent(const struct job_spec *spec); /* a command step without a placement */

/* A pipeline that has begun on a node ends there, even if the node is drained meanwhile. */
bool run_continues_pipeline(const struct open_run *run);

struct job_home {
    char node[NODE_TEXT_SIZE];   /* "": none */
    char former[NODE_TEXT_SIZE]; /* a home that has vanished without a removal, as in a restore; it may return */
};
/* The present name of the job's home; "": it has none, or its node has left. */
must_use enum status state_get_home(struct state_view *view, const struct job_spec *spec, struct job_home *ret,
                                    struct error *err);
/* For views: the home to which the job's runs go, also for a job that is about to be saved. "": its placement does not
 * select the home, or chooses by another rule. */
must_use enum status state_get_used_home(struct state_view *view, const struct job_spec *spec, struct job_home *ret,
                                         struct error *err);

/* --- lists of texts in which a text follows each name of a node --- */

struct node_pair {
    const char *node, *text;
};
bool node_pairs_next(struct bytes pairs, struct node_pair *pair);  /* start with zeros */
const char *node_pairs_find(struct bytes pairs, const char *node); /* its text; NULL: none */
void node_pairs_add(struct buffer *pairs, const char *node, const char *text);

/* --- nodes that cannot start a job --- */

bool job_is_checked_on_nodes(const struct job_spec *spec); /* a job or notifier of a user, which a node runs */

struct unfit_nodes {
    struct bytes causes; /* pairs */
};
/* The command UNFIT_NODE. `cause` "": the node may be able to start the job. */
void unfit_node_encode(uint64_t job, const char *node, const char *cause, struct buffer *out);

/* --- nodes that should have had a run --- */

/* Reasons; they are on disk and in the API. */
#define ABSENT_DOWN "down"
#define ABSENT_UNREADY "unready" /* level 7: it responds, but its disk is full or it is far behind */
#define ABSENT_DRAINED "drained"
#define ABSENT_REMOVED "removed"
#define ABSENT_NO_EXECUTOR "no_executor"
#define ABSENT_NO_KEY "no_key"

enum placement_note_kind { NOTE_MOVED, NOTE_MOVED_FROM_PARENT, NOTE_LEFT_OUT }; /* on disk */
struct placement_note {
    int64_t kind;
    int64_t at_ms;
    char node[NODE_TEXT_SIZE]; /* that had the run */
    struct bytes absent;       /* pairs of a node and its reason */
};
struct placement_note placement_note_of_run(const struct open_run *run); /* it borrows from the run */
/* Appends "ran on b, because a was down", or "left out a, which was drained". */
void placement_note_describe(const struct placement_note *note, bool has_ended, struct buffer *out);
/* The members "absent_nodes" and "placement_note". */
void placement_note_write(struct json_writer *w, const struct placement_note *note, bool has_ended);

/* Gives the notes of enabled jobs, of at most SCAN_ROWS_MAX rows. False stops
 * the walk. */
typedef bool (*placement_note_walk)(void *arg, const struct job_spec *job, const struct placement_note *note);
must_use enum status state_walk_placement_notes(struct state_view *view, placement_note_walk walk, void *arg,
                                                struct error *err);

#endif
