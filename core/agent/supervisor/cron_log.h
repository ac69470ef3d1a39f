/* Writes to syslog as cron does. It is a file of its own, because syslog.h and lib/base/logging.h have the same names.
 */
#ifndef CHRONOS_AGENT_SUPERVISOR_CRON_LOG_H
#define CHRONOS_AGENT_SUPERVISOR_CRON_LOG_H

#include "lib/base/buffer.h"

void cron_log_open(bool is_cronie); /* before the PAM session, whose entries then have cron's name, too */
/* "(root) CMD (backup)", with escapes for all but printable ASCII. */
void cron_log_command(const char *user, const char *event, struct bytes command);
void cron_log_output(const char *user, struct bytes text); /* cronie's CMDOUT for each line */

#endif
