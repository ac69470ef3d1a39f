/* Lists the work that a deletion, a cancel or an edit drops, as warnings. Call these functions before the change. Each
 * reads a limited number of rows, so any thread may call them. */
#ifndef CHRONOS_NODE_VIEWS_DROPPED_WORK_H
#define CHRONOS_NODE_VIEWS_DROPPED_WORK_H

#include "lib/base/messages/warnings.h"
#include "model/scope.h"
#include "state/calls/calls.h"
#include "state/hosts/rows.h"

enum { DROPPED_NAMED_MAX = 20 }; /* of each kind; a last warning says that there are more */

struct dropping {
    struct state_view *view;
    const struct scope *scope; /* of the reader */
    struct warnings *warnings;
    struct error *err;
};

/* Its open runs, backfills, calls and problems. */
must_use enum status dropped_with_job(const struct dropping *d, uint64_t serial, bool cancels_running);
/* Only its backfills and problems, for a plan, which counts the rest. */
must_use enum status dropped_with_job_in_plan(const struct dropping *d, uint64_t serial);
must_use enum status dropped_with_backfill(const struct dropping *d, uint64_t serial, const struct id *backfill);
/* The jobs that needed the success of this open run. */
must_use enum status dropped_with_run(const struct dropping *d, const struct id *execution);
/* The waiting and failed calls with this key. */
must_use enum status dropped_with_key(const struct dropping *d, uint64_t serial, const char *key);
void dropped_call_add(struct warnings *warnings, const struct call *call);

/* A problem forgets a host that leaves its job. `after` NULL: the host is removed. */
must_use enum status dropped_with_host(const struct dropping *d, uint32_t serial, const struct host_row *after);
/* These hosts are removed together. Also names the commands that are running on them. */
must_use enum status dropped_with_hosts(const struct dropping *d, const uint32_t *serials, size_t count);
must_use enum status dropped_with_placement(const struct dropping *d, uint64_t serial, const struct job_spec *after);

#endif
