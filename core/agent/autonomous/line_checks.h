/* When the agent checks which of its crontab lines (agent/checks.h). Times are clock_boot_ms. `lines` may be NULL. */
#ifndef CHRONOS_AGENT_AUTONOMOUS_LINE_CHECKS_H
#define CHRONOS_AGENT_AUTONOMOUS_LINE_CHECKS_H

#include "agent/autonomous/copies.h"

enum {
    LINE_CHECK_SETTLE_MS = 30 * 1000, /* after a change, and on a new link, whose node first names the exempt lines */
    LINE_CHECK_EVERY_MS = 3600 * 1000,
    LINE_CHECK_UNHEARD_MS = 15 * 60 * 1000, /* after a fault, unless the node follows it up */
    LINE_CHECK_EXEMPT_MS = 3 * 3600 * 1000, /* the node renews an exemption every hour */
};

/* Finds a line whose check is due, and plans its next check. False: nothing is due before *ret_next_ms. */
bool line_checks_take_due(struct copies *lines, struct id *ret, int64_t *ret_next_ms);
void line_checks_plan(struct copies *lines, const struct id *line, int64_t after_ms); /* ignores an unknown line */

#endif
