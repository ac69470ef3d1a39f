#include "node/daemon/condition/disk_waits.h"

#include "node/daemon/condition/checks.h"

enum { NUMBERS_PER_ACCESS = 2 };

bool disk_waits_is_stalled(const struct disk_waits *waits, enum disk_user user)
{
    return waits->users[user].looks >= LOOKS_PER_MINUTE;
}

void disk_waits_look(struct disk_waits *waits, const uint64_t accesses[DISK_USER_COUNT])
{
    for (enum disk_user user = 0; user < DISK_USER_COUNT; user++) {
        struct disk_wait *wait = &waits->users[user];
        const bool is_busy = accesses[user] != 0 && wait->access != 0;

        /* A disk that completes one access and hangs in the next has not recovered. */
        const uint64_t allowed_progress = disk_waits_is_stalled(waits, user) ? NUMBERS_PER_ACCESS : 0;
        wait->looks = is_busy && accesses[user] - wait->access <= allowed_progress ? wait->looks + 1 : 0;
        wait->access = accesses[user];
    }
}

uint32_t disk_waits_longest(const struct disk_waits *waits)
{
    uint32_t longest = 0;
    for (enum disk_user user = 0; user < DISK_USER_COUNT; user++)
        if (waits->users[user].looks > longest)
            longest = waits->users[user].looks;
    return longest;
}

bool disk_waits_have_stall(const struct disk_waits *waits)
{
    return disk_waits_longest(waits) >= LOOKS_PER_MINUTE;
}
