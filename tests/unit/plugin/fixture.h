/* Shared by the tests of this module: a private directory with copies of the test plugins, a clock, JSON. */
#ifndef TEST_PLUGIN_FIXTURE_H
#define TEST_PLUGIN_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/clock.h"
#include "lib/options/schema.h"
#include "lib/plugin/registry.h"

/* Creates an empty directory (mode 0700) below /tmp, independent of the umask and the build directory's owner. */
char *folder_new(void);
void folder_free(char *folder);                          /* with its content */
char *folder_path(const char *folder, const char *name); /* free it with free() */
/* Copies the test plugin `name` ("bad_magic") to `folder`/`as` with mode 0755. */
void fixture_copy(const char *name, const char *folder, const char *as);

struct fake_clock {
    int64_t wall_ms;
    uint64_t monotonic_ns;
};
struct clock fake_clock_of(struct fake_clock *fake);

cJSON *json_of(const char *text); /* fails the test if the text is not JSON */

/* A registry with one test plugin, loaded from its own directory. */
struct loaded {
    char *folder;
    struct plugin_registry *registry;
};
struct loaded loaded_new(const char *fixture);
void loaded_free(struct loaded *loaded);

/* Redirects the log of the process to a file. */
struct caught_log {
    int fd;
    char text[64 * 1024];
};
void log_catch(struct caught_log *caught);
const char *log_caught(struct caught_log *caught); /* the text logged so far */
void log_release(struct caught_log *caught);

#endif
