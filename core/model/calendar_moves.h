/* The checks and the advice for `on_excluded`. */
#ifndef CHRONOS_MODEL_CALENDAR_MOVES_H
#define CHRONOS_MODEL_CALENDAR_MOVES_H

#include "lib/schedule/moves.h"
#include "model/document.h"
#include "model/read_member.h"

/* Refuses `on_excluded` for a schedule that cannot move. Otherwise gives *schedule its moves, which borrow the
 * calendars. A job without the field gets advice if it would lose a month. A new job is refused if each of its due
 * times counts, and some would be merged. */
void calendar_moves_check(const struct fields *document, bool is_new, const struct job_defaults *defaults,
                          const struct calendar_rules *calendars, struct schedule **schedule, struct job_document *job);

#endif
