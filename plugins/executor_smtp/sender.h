/* Sends each mail with libcurl in a worker thread, and ends every run. */
#ifndef EXECUTOR_SMTP_SENDER_H
#define EXECUTOR_SMTP_SENDER_H

#include "smtp_job.h"

struct sender;

int32_t sender_new(const struct chronos_host *host, struct sender **ret, struct chronos_error *err); /* [setup] */
void sender_free(struct sender *sender);                                                             /* [setup] */
/* [executor] Takes ownership of the content of `job` and zeroes it. OK: one complete() follows. */
int32_t sender_start(struct sender *sender, uint64_t token, struct smtp_job *job, struct chronos_error *err);
const struct chronos_host *sender_host(const struct sender *sender);
void sender_cancel(struct sender *sender, uint64_t token); /* [executor] */

#endif
