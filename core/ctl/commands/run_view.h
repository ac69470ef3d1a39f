/* A run in words and as a card, and the list of runs for people. */
#ifndef CHRONOS_CTL_COMMANDS_RUN_VIEW_H
#define CHRONOS_CTL_COMMANDS_RUN_VIEW_H

#include "ctl/client/row_list.h"
#include "ctl/terminal/card.h"

/* --- run_view.c --- */

int run_view_list(struct invocation *invocation, struct row_list *runs, bool shows_values);
/* Prints the headline, and opens a card with the most important lines. */
void run_view_begin(struct invocation *invocation, struct card *card, const cJSON *run);
bool run_view_covers(const char *member); /* the card has this member of a run already, or needs no line for it */
/* Reports a change, such as "triggered". */
void run_view_change(struct invocation *invocation, const cJSON *run, const char *what);
/* "Failed after 12ms: exit code 3", for a run or an attempt. `before` begins the line. */
void run_view_result(struct invocation *invocation, const char *before, const cJSON *run);

/* --- run_follow.c --- */

/* Shows the start, the output and the result of a run as they come. Returns RUN_FAILED unless it succeeds. */
int run_follow(struct invocation *invocation, const char *id);
int run_follow_all(struct invocation *invocation, const cJSON *runs); /* one after the other */

/* Rewords the time in a `text` about a run that waits for its node. Other results can quote the job, so they stay. */
const char *run_view_reword(const struct invocation *invocation, const cJSON *run, const char *text,
                            struct buffer *room);

#endif
