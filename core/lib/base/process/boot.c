#include "lib/base/process/boot.h"

#include <stdlib.h>
#include <unistd.h>

#include "lib/base/logging.h"
#include "lib/base/system_clock.h"

static bool has_mark(void)
{
    const char *path = getenv("SERVICE_BOOT_MARK");
    return path != NULL && access(path, F_OK) == 0;
}

struct boot_wait boot_wait_begin(void)
{
    return (struct boot_wait){.is_booting = has_mark(), .began_ms = clock_boot_ms()};
}

void boot_wait_look(struct boot_wait *wait)
{
    wait->is_booting = wait->is_booting && has_mark();
    if (!wait->is_booting || clock_boot_ms() - wait->began_ms < BOOT_WAIT_MAX_MS)
        return;

    wait->is_booting = false;
    LOG_WARN("the machine is still booting after two minutes; late runs start anyway",
             LOG_HINT("systemctl list-jobs shows what delays the boot"));
}

/* The wall clock is often set during a boot, so the start of the program is computed anew. */
bool boot_wait_holds(const struct boot_wait *wait, int64_t due_ms)
{
    return wait->is_booting && due_ms < clock_wall_ms() - (clock_boot_ms() - wait->began_ms);
}
