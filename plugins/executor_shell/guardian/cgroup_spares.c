#include "cgroup_spares.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { SPARES_MAX = 64, MANY_STARTS = 50, SECOND_MS = 1000, LINKS_WITHOUT_FOLDERS = 2 };

static const char prefix[] = "spare-";

static struct spare {
    unsigned number;
    uint64_t cpu_us; /* of its earlier runs */
} spares[SPARES_MAX];
static unsigned spare_count, newest;

static struct {
    int64_t begin_ms; /* of the second that is counted */
    unsigned now, before;
} starts;

static void follow_time(int64_t now_ms)
{
    if (now_ms - starts.begin_ms < SECOND_MS) {
        return;
    }
    starts.before = now_ms - starts.begin_ms < 2 * SECOND_MS ? starts.now : 0;
    starts.now = 0;
    starts.begin_ms = now_ms;
}

bool cgroup_spares_count_start(int64_t now_ms)
{
    follow_time(now_ms);
    starts.now++;
    return starts.now >= MANY_STARTS || starts.before >= MANY_STARTS;
}

static void write_name(char name[CGROUP_NAME_SIZE], unsigned number)
{
    (void)snprintf(name, CGROUP_NAME_SIZE, "%s%u", prefix, number);
}

bool cgroup_spare_take(char name[CGROUP_NAME_SIZE], uint64_t *ret_cpu_us)
{
    const bool exists = spare_count > 0;
    const struct spare spare = exists ? spares[--spare_count] : (struct spare){.number = ++newest};

    write_name(name, spare.number);
    *ret_cpu_us = spare.cpu_us;
    return exists;
}

/* A program can make cgroups below its own. */
static bool is_clean(int parent, const char *name)
{
    struct stat status;

    return !cgroup_is_populated(parent, name) && fstatat(parent, name, &status, 0) == 0 &&
           status.st_nlink == LINKS_WITHOUT_FOLDERS;
}

bool cgroup_spare_give(int parent, const char *name, uint64_t cpu_us)
{
    const size_t size = sizeof(prefix) - 1;

    if (strncmp(name, prefix, size) != 0 || spare_count == SPARES_MAX || !is_clean(parent, name)) {
        return false;
    }
    spares[spare_count++] = (struct spare){.number = (unsigned)strtoul(name + size, NULL, 10), .cpu_us = cpu_us};
    return true;
}

bool cgroup_spares_exist(void)
{
    return spare_count > 0;
}

void cgroup_spares_tidy(int parent, int64_t now_ms)
{
    char name[CGROUP_NAME_SIZE];

    follow_time(now_ms);
    while (spare_count > 0 && starts.now < MANY_STARTS && starts.before < MANY_STARTS) {
        write_name(name, spares[--spare_count].number);
        (void)cgroup_remove(parent, name); /* the next start of the daemon removes what is left */
    }
}
