/* A separate file, because the runner and this simulator use the same names. */
#include "node/runner/runner_internal.h"

extern const uint32_t withdrawals_needed; /* declared in stack_internal.h */
const uint32_t withdrawals_needed = WITHDRAWALS;
