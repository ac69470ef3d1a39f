/* Says what a job does while its home is away, and what its owner can do about that (state/homes/staying.h). The texts
 * have commands with the name of the job, so they are never stored. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_HOME_ADVICE_H
#define CHRONOS_NODE_VIEWS_HOME_ADVICE_H

#include "lib/base/json.h"
#include "state/state.h"

enum { HOME_COMMAND_SIZE = 256 };

/* Appends a sentence such as "moves to another node if its home is away for 5m". It appends nothing for a job without a
 * home, such as a webhook, or in a cluster of one node. */
must_use enum status home_describe_failover(struct state_view *view, const struct job_spec *spec, struct buffer *out,
                                            struct error *err);

/* Appends the member `stays_on` after a comma, if the job stays and has a home. */
must_use enum status home_append_kept(struct state_view *view, uint64_t job, struct buffer *out, struct error *err);
/* The same for a caller that has read the job. */
must_use enum status home_append_kept_of(struct state_view *view, const struct job_spec *spec, struct buffer *out,
                                         struct error *err);

/* Whether the job runs outside the sandbox, and fails over only because it was stored before level 8. */
must_use enum status home_needs_choice(struct state_view *view, const struct job_spec *spec, bool *ret,
                                       struct error *err);
/* The command that keeps such a job at home. */
void home_choice_command(const struct job_spec *spec, char ret[HOME_COMMAND_SIZE]);

/* Finds a node other than `home` that could start the job; "" if no node could. */
must_use enum status home_find_other_node(struct state_view *view, const struct job_spec *spec, const char *home,
                                          char ret[NODE_TEXT_SIZE], struct error *err);

/* For a job that stays, and whose home is away. `why`: ABSENT_... Appends lines that offer another node, each with a
 * newline; an indented line is a command. It appends nothing if no other node could start the job. */
must_use enum status home_offer_move(struct state_view *view, const struct job_spec *spec, const char *home,
                                     const char *why, struct buffer *out, struct error *err);

/* For the problem of a held job. If the job waits for its home, writes the member `advice`, and sets `command` to the
 * first thing to do. */
must_use enum status home_advise_held(struct state_view *view, const struct job_spec *spec, struct json_writer *w,
                                      char command[HOME_COMMAND_SIZE], struct error *err);

#endif
