/* How work ends if it ends with a reason. The manual's table of reasons has these classes. Pure. */
#ifndef CHRONOS_STATE_PROBLEMS_CLASSES_H
#define CHRONOS_STATE_PROBLEMS_CLASSES_H

#include "state/rows/record.h"

enum reason_class {
    CLASS_PROBLEM,
    CLASS_NOT_WANTED, /* a person's setting or action says so */
    CLASS_DONE,
    CLASS_OF_CAUSE, /* that of the reason with which the parent ended */
};
enum reason_class reason_class(enum reason reason);
const char *reason_class_name(enum reason_class class);

enum work_end { WORK_DONE, WORK_NOT_WANTED, WORK_FAILED, WORK_MISSED, WORK_BLOCKED };
/* A success whose reason is a problem is WORK_MISSED: some of its hosts or nodes did not do the work. */
enum work_end work_end_of(const struct step_end *end, bool has_started);

#endif
