/* Shows the jobs that would move to another node, and those that would not. It is only information, so a token with a
 * scope causes no error. */
#ifndef CHRONOS_CTL_COMMANDS_NODE_FAILOVER_H
#define CHRONOS_CTL_COMMANDS_NODE_FAILOVER_H

#include "ctl/client/invocation.h"

void failover_append(struct invocation *invocation); /* a paragraph for `cluster status` */
/* These print to standard error. */
void failover_tell_before_growth(struct invocation *invocation);
void failover_tell_before_drain(struct invocation *invocation, const char *node);
void failover_tell_before_removal(struct invocation *invocation, const char *node, bool is_replaced);

#endif
