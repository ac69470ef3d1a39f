#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "state/hosts/old_agent.h"

static void only_a_new_agent_keeps_comments(void **state)
{
    char warning[LINES_WARNING_SIZE];
    (void)state;
    agent_warn_of_lines("0.3.0", 4096, warning);
    assert_null(strstr(warning, "stays a comment"));
    assert_non_null(strstr(warning, "disabled, paused, edited or run once; check the crontabs on the machine"));
    agent_warn_of_lines("0.30.0", 4096, warning);
    assert_non_null(strstr(warning, "stays a comment"));
    assert_non_null(strstr(warning, "restores it"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_new_agent_keeps_comments)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
