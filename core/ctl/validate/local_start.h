/* Looks on this machine, and as this user, for the programs and scripts of a job of chronos --jobs. */
#ifndef CHRONOS_CTL_VALIDATE_LOCAL_START_H
#define CHRONOS_CTL_VALIDATE_LOCAL_START_H

#include <cjson/cJSON.h>

#include "lib/base/error.h"

/* `job` is a document as a file has it. False: it can start, or the check cannot tell. Executes nothing of the job. */
bool local_start_finds_fault(const cJSON *job, char ret[ERROR_MESSAGE_SIZE]);

#endif
