/* What cron does around a command, for the job of an adopted line: its variables, and the mail with its output. */
#ifndef CHRONOS_AGENT_SUPERVISOR_AS_CRON_H
#define CHRONOS_AGENT_SUPERVISOR_AS_CRON_H

#include "agent/supervisor/account.h"

/* The PAM service of this host's cron; NULL: it has none. */
const char *as_cron_pam_service(void);
/* Removes the variables from this process that cron sets itself, whatever the session says. */
void as_cron_trim_session(void);

/* Changes the config of a shell job, which has the variables of its session already, and keeps what the mail needs.
 * Call it once, before threads start. False: out of memory. */
must_use bool as_cron_prepare(cJSON *config, const struct account *account, const struct run_assignment *assignment);
/* Mails the output through the host's sendmail, as the job's user. No effect without as_cron_prepare, without output,
 * with MAILTO="", and on a host without sendmail. Waits for it, at most ten minutes. */
void as_cron_mail(struct bytes output, bool has_failed);

#endif
