/* Row `restores` of `meta` (feature level 3): the newest restores that led to this cluster. The leader drops due times
 * by it, explain names them, and the newest one distinguishes this cluster's event ids from those of its origin. */
#ifndef CHRONOS_STATE_RESTORE_ROWS_H
#define CHRONOS_STATE_RESTORE_ROWS_H

#include "state/hosts/rows.h"
#include "state/state.h"

enum { RESTORES_KEPT = 16, RESTORES_SIZE = RESTORES_KEPT * 3 * 8, RESTORE_AWAIT_MAX_MS = 2 * 60 * 1000 };

/* Wall-clock times. */
struct past_restore {
    int64_t snapshot_ms, restored_ms;
    int64_t dropped_ms; /* undecided due times up to it get no run; 0: the jobs' policies decide */
};

struct restores {
    uint32_t count;
    struct past_restore items[RESTORES_KEPT]; /* the oldest first */
};

/* Beyond it the oldest one is deleted, and the next inherits the times that it drops. */
void restores_add(struct restores *restores, struct past_restore restore);
int64_t restores_dropped_ms(const struct restores *restores); /* the latest of all; 0: none */
int64_t restores_newest_ms(const struct restores *restores);  /* its restored_ms; 0: none */
/* The restore that dropped this due time, by a decision at `decided_ms`. NULL: it is not kept. */
const struct past_restore *restores_find_dropping(const struct restores *restores, int64_t due_time_ms,
                                                  int64_t decided_ms);
/* The newest restore up to this time. NULL: none is kept. */
const struct past_restore *restores_find_before(const struct restores *restores, int64_t at_ms);

/* A host may have copies, attempts and results from the old cluster, which it reports on its first link. */
bool restore_lacks_report(int64_t restored_ms, const struct host_row *host);
/* Only so long do jobs wait for such hosts. */
static inline bool restore_is_recent(int64_t restored_ms, int64_t now_ms)
{
    return restored_ms != 0 && restored_ms <= now_ms && now_ms < restored_ms + RESTORE_AWAIT_MAX_MS;
}

void restores_encode(const struct restores *restores, uint8_t out[RESTORES_SIZE]);
/* An empty row gives no restores. CORRUPT: it has another size. */
must_use enum status restores_decode(struct bytes row, struct restores *ret, struct error *err);
must_use enum status state_get_restores(struct state_view *view, struct restores *ret, struct error *err);

#endif
