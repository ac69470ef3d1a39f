/* notifier test, which `notifier set --test` also runs. */
#ifndef CHRONOS_CTL_COMMANDS_NOTIFIER_TEST_H
#define CHRONOS_CTL_COMMANDS_NOTIFIER_TEST_H

#include "ctl/client/invocation.h"

int notifier_test_any_node(struct invocation *invocation, bool waits);

#endif
