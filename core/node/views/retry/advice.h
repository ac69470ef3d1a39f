/* The command on a problem about work. The planner of the retry produces it, so it is accepted as printed. The thread
 * pool. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_ADVICE_H
#define CHRONOS_NODE_VIEWS_RETRY_ADVICE_H

#include "node/views/retry/plan.h"

struct retry_advice {
    char command[PROBLEM_REMEDY_SIZE]; /* "": a retry is refused, and no single command changes that */
    struct error refusal;              /* code OK: the command is the retry */
};

/* A plan reads runs and hosts. Once a response has used up its share of such reads, the advice has each option that
 * the rows of the problem cannot rule out. */
must_use enum status retry_advise(const struct health_reader *reader, struct state_view *view,
                                  const struct problem *problem, struct retry_advice *ret, struct error *err);

#endif
