#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "state/hosts/old_agent.h"

static void the_minor_version_counts_as_a_number(void **state)
{
    (void)state;
    for (int minor = 1; minor < 120; minor++) {
        char version[16];
        (void)snprintf(version, sizeof version, "0.%d.0", minor);
        assert_int_equal(agent_version_is_refused(version), minor < 8);
        assert_int_equal(agent_version_is_before_0_9(version), minor < 9);
    }
    assert_false(agent_version_is_refused(OLDEST_AGENT_VERSION));
    assert_false(agent_version_is_refused("1.0.0"));
    assert_false(agent_version_is_refused("")); /* a host that has never connected */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_minor_version_counts_as_a_number)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
