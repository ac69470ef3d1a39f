/* Observes whether the guards of a crontab line have let its command start (guard_script.h). A supervisor has one line,
 * so the state belongs to the process. */
#ifndef CHRONOS_AGENT_SUPERVISOR_GUARDS_H
#define CHRONOS_AGENT_SUPERVISOR_GUARDS_H

#include "agent/supervisor/account.h"

/* If `argv` is SHELL -c SCRIPT, gives the script its marks; the former text stays valid. `resolve` appends a text of
 * the config as the shell will get it. After any failure the line runs unchanged and unobserved. */
void guards_observe(cJSON *argv, const struct account *account, void (*resolve)(const char *text, struct buffer *out));
/* Makes the report a success with REASON_SKIPS_REST if a guard has declined, or if a last grep has found nothing.
 * Removes the marks. No effect without guards_observe. */
void guards_judge(struct run_report *report);

#endif
