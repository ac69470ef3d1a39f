/* Any bytes as the command of a crontab line. */
#include <stdlib.h>
#include <string.h>

#include "lib/shell/guard_script.h"
#include "check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *script = strndup((const char *)data, size);
    CHECK(script != NULL);
    for (enum guard_shell shell = GUARD_SHELL_OTHER; shell <= GUARD_SHELL_BASH; shell++) {
        struct buffer out = {.limit = 1 << 24};
        const struct guard_plan plan = guard_script_write(script, shell, "/marks", &out);
        CHECK(!plan.has_marks || out.failed || out.size > strlen(script));
        buffer_deinit(&out);
    }
    struct buffer out = {.limit = 1 << 24};
    const bool has_notices = guard_script_write_notices(script, "bash", &out);
    CHECK(out.failed || has_notices == (out.size > strlen(script)));
    buffer_deinit(&out);
    free(script);
    return 0;
}
