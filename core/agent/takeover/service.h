/* The systemd service of the machine's cron, and the drop-in below /run that puts the stand-in before its command. The
 * drop-in makes a shell the main process, which executes that command when the stand-in ends. So the real cron also
 * starts if the stand-in is killed, or if its program is gone. All functions block. */
#ifndef CHRONOS_AGENT_TAKEOVER_SERVICE_H
#define CHRONOS_AGENT_TAKEOVER_SERVICE_H

#include <sys/types.h>

#include "lib/crontab/systemd/unit.h"

/* The unit of this process; NULL: it is none of cron. The text is static. */
const char *cron_service_of(pid_t pid);

/* Appends the drop-in for this unit, which may have one already. `program`: the path of the agent. INVALID: lines
 * would not run under the agent as they do in this service, or a restart would end them. Pure. */
must_use enum status cron_service_plan(const struct unit *unit, const char *program, struct buffer *out,
                                       struct error *err);
/* The same for the machine's unit of this name. */
must_use enum status cron_service_read(const char *name, const char *program, struct buffer *out, struct error *err);
bool cron_service_has(const char *name, struct bytes drop_in);
bool cron_service_has_any(void);

/* Installs the drop-in, and restarts the service if it runs. STALE: the handover of this minute has closed. */
must_use enum status cron_service_take_over(const char *name, struct bytes drop_in, struct error *err);
/* Removes the drop-in. A stand-in continues until it ends by itself. */
must_use enum status cron_service_restore(struct error *err);

#endif
