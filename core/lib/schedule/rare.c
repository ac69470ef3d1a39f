/* An average lets "0,5 3 * * *" count as a nightly schedule. */
#include "lib/schedule/rare.h"

enum { GAPS_COMPARED = 8, RARE_GAP_MS = 3600 * 1000 };

bool schedule_is_rare(const struct schedule *schedule, int64_t due_ms)
{
    int64_t last_ms = due_ms;
    for (int gaps = 0; gaps < GAPS_COMPARED; gaps++) {
        const bool has_next = schedule_next(schedule, last_ms, &last_ms);
        if (!has_next || last_ms - due_ms >= (int64_t)GAPS_COMPARED * RARE_GAP_MS)
            return true;
    }
    return false;
}
