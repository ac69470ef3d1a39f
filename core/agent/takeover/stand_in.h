/* `chronos-agent stand-in PARENT`: the stand-in of agent/takeover/minutes.h. Its parent is the main process of cron's
 * service, a shell that executes the real cron when the stand-in ends in any way (agent/takeover/service.h). */
#ifndef CHRONOS_AGENT_TAKEOVER_STAND_IN_H
#define CHRONOS_AGENT_TAKEOVER_STAND_IN_H

int stand_in_main(char **argv); /* overwrites the arguments; returns the exit code */

#endif
