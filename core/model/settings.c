/* The defaults of jobs on a node without a configuration. */
#include "model/settings.h"

static char utc[] = "UTC";

const struct scheduler_settings built_in_settings = {
    .timezone = utc,
    .missed_run_policy = MISSED_EXECUTE_ONE,
    .catchup_window_ms = 0,
    .catchup_limit = 100,
    .failover_after_ms = -1,
    .execution_timeout_ms = -1,
    .retry = {.max_attempts = 1,
              .initial_interval_ms = 1000,
              .max_interval_ms = 60000,
              .multiplier_thousandths = 2000,
              .jitter_thousandths = 100},
};
