/* Real messages for tests of executors: the runner writes them as in a node. */
#ifndef TESTS_EXECUTORS_NOTIFICATION_H
#define TESTS_EXECUTORS_NOTIFICATION_H

#include "fake_host.h"
#include "exec/attempt/message.h"

/* `failed` jobs (job-0...) with this error, and `recovered` others (good-0...). Free it with run_message_deinit. */
struct run_message notification(int failed, int recovered, const char *error);
/* Makes the job a notifier that sends the message. */
void job_tell(struct job *job, const struct run_message *message);

#endif
