/* An extension of an executor: it checks its target for `chronosctl job check`. Include this header by its name.
 *
 * If get_extension(self, CHRONOS_CHECK) returns any pointer but NULL, the host may call start() with a run whose
 * `trigger` is CHRONOS_CHECK_TRIGGER. Such a run is a check. It has the job's options with resolved secrets, and it
 * completes and is cancelled like any run, but:
 *
 * - It must change nothing at the target. It may connect, log in and read.
 * - It begins only when a person asks for it. The automatic checks of the host never reach the executor.
 * - ${param:...} and ${output:...} stay in the options as text. A failure that they may cause is not certain.
 * - The host cancels it after 10 s.
 * - It neither defers nor detaches, and its `exit_code` is -1.
 *
 *   result of the check                    the user reads
 *   SUCCESS                                "can start"
 *   FAILED with CHRONOS_RETRY_NO           "cannot start", and the message
 *   any other, or an error of start()      "unknown", and the message
 *
 * Hosts before Chronos 0.8.0 do not ask for this extension, and send no checks. It has no types, so it needs no minor
 * version of the ABI. */
#ifndef CHRONOS_EXT_CHECK_H
#define CHRONOS_EXT_CHECK_H

#include "../executor.h"

#define CHRONOS_CHECK "chronos.executor.check/1"
#define CHRONOS_CHECK_TRIGGER "check"

#endif
