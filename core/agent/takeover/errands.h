/* The work of the takeover that may block. One child process at a time does it. */
#ifndef CHRONOS_AGENT_TAKEOVER_ERRANDS_H
#define CHRONOS_AGENT_TAKEOVER_ERRANDS_H

#include "agent/takeover/takeover.h"

void errands_init(struct errands *errands);
void errands_reset(struct errands *errands); /* ends the child, and erases the lines */
bool errands_are_idle(const struct errands *errands);
void errands_work(struct keeper *keeper);
void errands_handle(struct keeper *keeper); /* `pipe` has an event */

/* Asks for a look at cron and its files. If they have changed, it makes a survey and gives its lines to the copies. */
void errands_look(struct errands *errands);
bool errands_have_looked(const struct errands *errands); /* since the last such call */

#define SURVEY_ROLE "survey" /* the only argument of the process that makes a survey */
_Noreturn void errands_survey_main(void);

/* Both need idle errands. A failure is logged, and becomes `latest` of the takeover. */
void errands_take_over(struct keeper *keeper);
void errands_restore(struct keeper *keeper);

#endif
