/* The field `deadline` of a job. Any thread. */
#ifndef CHRONOS_NODE_JOB_DEADLINE_H
#define CHRONOS_NODE_JOB_DEADLINE_H

#include "node/job/read_member.h"

/* Sets rules->deadline, and writes the member in its normal form: "06:00" or "1h30m". */
void deadline_read(const struct fields *document, struct job_rules *rules, struct json_writer *out);

#endif
