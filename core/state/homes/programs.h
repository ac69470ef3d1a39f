/* Which executors are programs, and whether they use local files. Feature level 9.
 *
 * Apply reads no description, so each node announces its programs with NODE_PROGRAMS. Apply copies the kind into
 * rules.program of each job of these executors, and of each later version. A job keeps its kind while no node announces
 * its executor, so a broken plugin does not release the job from its home. */
#ifndef CHRONOS_STATE_HOMES_PROGRAMS_H
#define CHRONOS_STATE_HOMES_PROGRAMS_H

#include "lib/plugin/program_kind.h"
#include "state/tables.h"

enum { NODE_PROGRAMS_SIZE_MAX = NODE_EXECUTORS_MAX * (1 + EXECUTOR_TEXT_SIZE) };

/* A row of node_programs_table, whose key is the name of a node. A node without programs has no row. */
struct node_programs {
    struct bytes list; /* texts: the digit of an enum program_kind, and the id of the executor */
};
void node_programs_add(struct buffer *list, const char *executor, enum program_kind kind);
enum program_kind node_programs_find(struct bytes list, const char *executor);
/* The command NODE_PROGRAMS, which replaces the row. */
void node_programs_encode(const char *node, struct bytes list, struct buffer *out);

/* The greatest kind that a node has announced for the executor. */
must_use enum status state_get_program_kind(struct state_view *view, const char *executor, enum program_kind *ret,
                                            struct error *err);

/* As rules.program, but a job that names a system user belongs to a machine, whatever the description says. */
enum program_kind job_program_kind(const struct job_spec *spec);
/* Sets run->extras.program, after the run has got its executor. */
void run_note_program(const struct job_spec *spec, struct open_run *run);
bool run_is_command(const struct open_run *run); /* the shell executor starts it, so it may be a program */

#endif
