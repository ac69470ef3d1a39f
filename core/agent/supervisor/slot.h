/* The files of a slot, as the supervisor uses them. Integers are little-endian.
 *
 * N.result has the start at offset 0 and the result at offset 512, each as u32 size, u32 CRC-32C and the fields of a
 * report. Later versions may append fields. A message in N.control has 16 bytes: u64 kind and u64 value; unknown kinds
 * are ignored. */
#ifndef CHRONOS_AGENT_SUPERVISOR_SLOT_H
#define CHRONOS_AGENT_SUPERVISOR_SLOT_H

#include "agent/supervisor/supervisor.h"

struct slot_files {
    int result, output, control, recent;
};

/* Opens an empty slot for a supervisor, which counts as alive while `control` is open. BUSY: it has one. */
must_use enum status slot_open(struct supervisor_slot slot, struct slot_files *ret, struct error *err);
void slot_close(const struct slot_files *files);

/* Writes a report. One of the kind REPORT_FINISHED is durable on return. False: it is not. */
must_use bool slot_write_report(const struct slot_files *files, const struct run_report *report, bool needs_store);

enum slot_order { SLOT_EXTEND = 1, SLOT_CANCEL = 2 };
/* The next message of the keeper. False: no message is waiting. */
bool slot_read_order(const struct slot_files *files, uint64_t *ret_kind, uint64_t *ret_value);
/* Lets N.result grow, so that a result with outputs can be written on a full disk, too. */
must_use bool slot_reserve_outputs(const struct slot_files *files);

#endif
