#include "lib/base/turn.h"

#include <string.h>
#include <time.h>

#include "lib/base/limits.h"
#include "lib/base/logging.h"

#define NS_PER_MS UINT64_C(1000000)

enum { SHARES_MAX = 16 };

static _Thread_local struct {
    const struct turn_clock *clock; /* NULL: not started */
    struct turn_stats *stats;
    const char *work;
    const char *sliced;                /* the first work whose slice has ended in this turn, or NULL */
    uint64_t read_at_ns, processor_ns; /* the last reading: its monotonic time, and its result */
    uint64_t turn_ns;
    struct turn_time shares[SHARES_MAX]; /* of this turn */
    uint32_t share_count;
    uint64_t quiet_until_ns, logged_stalls;
} meter;

static uint64_t read_clock(clockid_t id)
{
    struct timespec now;
    (void)clock_gettime(id, &now); /* cannot fail with these clocks */
    return (uint64_t)now.tv_sec * 1000 * NS_PER_MS + (uint64_t)now.tv_nsec;
}

static uint64_t system_monotonic_ns(void *arg)
{
    (void)arg;
    return read_clock(CLOCK_MONOTONIC);
}

static uint64_t system_processor_ns(void *arg)
{
    (void)arg;
    return read_clock(CLOCK_THREAD_CPUTIME_ID);
}

const struct turn_clock turn_clock_system = {system_monotonic_ns, system_processor_ns, NULL};

void turn_start(const struct turn_clock *clock, struct turn_stats *stats)
{
    turn_stop();
    *stats = (struct turn_stats){.count = 0};
    meter.clock = clock;
    meter.stats = stats;
    meter.read_at_ns = clock->monotonic_ns(clock->arg);
    meter.processor_ns = clock->processor_ns(clock->arg);
}

void turn_stop(void)
{
    memset(&meter, 0, sizeof meter);
}

/* Adds the work if it is new. In a full list it takes the place of the shortest one. */
static struct turn_time *time_of(struct turn_time *times, uint32_t *count, uint32_t most, const char *work)
{
    uint32_t shortest = 0;
    for (uint32_t i = 0; i < *count; i++) {
        if (strcmp(times[i].work, work) == 0)
            return &times[i];
        shortest = times[i].ns < times[shortest].ns ? i : shortest;
    }
    struct turn_time *added = &times[*count < most ? (*count)++ : shortest];
    *added = (struct turn_time){work, 0};
    return added;
}

static const char *work_name(void)
{
    return meter.work != NULL ? meter.work : "other";
}

/* The current work gets the time since the last reading. */
static void charge(void)
{
    const uint64_t now_ns = meter.clock->monotonic_ns(meter.clock->arg);
    if (now_ns - meter.read_at_ns < NS_PER_MS)
        return;
    const uint64_t since_ns = meter.clock->processor_ns(meter.clock->arg) - meter.processor_ns;
    meter.read_at_ns = now_ns;
    meter.processor_ns += since_ns;
    meter.turn_ns += since_ns;
    time_of(meter.shares, &meter.share_count, SHARES_MAX, work_name())->ns += since_ns;
}

const char *turn_switch(const char *work)
{
    const char *before = meter.work;
    if (meter.clock != NULL && work != before)
        charge();
    meter.work = work;
    return before;
}

const char *turn_work(void)
{
    return meter.work;
}

static const char *largest_share(void)
{
    uint32_t largest = 0;
    for (uint32_t i = 1; i < meter.share_count; i++)
        largest = meter.shares[i].ns > meter.shares[largest].ns ? i : largest;
    return meter.shares[largest].work;
}

static void note_stall(const char *work)
{
    meter.stats->stalls++;
    meter.stats->stalls_ns += meter.turn_ns;
    if (meter.read_at_ns < meter.quiet_until_ns)
        return;
    LOG_WARN("the event loop stalled; runs and requests had to wait", LOG_STRING("work", work),
             LOG_MS("processor_time", meter.turn_ns / NS_PER_MS),
             LOG_U64("stalls", meter.stats->stalls - meter.logged_stalls));
    meter.logged_stalls = meter.stats->stalls;
    meter.quiet_until_ns = meter.read_at_ns + LOOP_STALL_LOG_MS * NS_PER_MS;
}

static void note_turn(const char *work)
{
    struct turn_time *longest = time_of(meter.stats->longest, &meter.stats->count, TURN_WORKS_MAX, work);
    if (meter.turn_ns > longest->ns)
        longest->ns = meter.turn_ns;
    if (meter.turn_ns > LOOP_STALL_MS * NS_PER_MS)
        note_stall(work);
}

void turn_end(void)
{
    if (meter.clock == NULL)
        return;
    charge();
    if (meter.turn_ns >= TURN_SHOWN_MS * NS_PER_MS)
        note_turn(largest_share());
    if (meter.sliced != NULL)
        LOG_DEBUG("long work has used its slice of a turn", LOG_STRING("work", meter.sliced));
    meter.sliced = NULL;
    meter.turn_ns = 0;
    meter.share_count = 0;
}

const struct turn_stats *turn_stats(void)
{
    static const struct turn_stats none;
    return meter.stats != NULL ? meter.stats : &none;
}

static uint64_t used_ns(void)
{
    if (meter.clock != NULL)
        charge();
    return meter.processor_ns;
}

struct turn_slice turn_slice_of(uint32_t length_us)
{
    return (struct turn_slice){used_ns() + (uint64_t)length_us * 1000};
}

struct turn_slice turn_slice_begin(void)
{
    return turn_slice_of(LOOP_SLICE_MS * 1000);
}

bool turn_slice_is_over(struct turn_slice slice)
{
    if (used_ns() < slice.ends_ns)
        return false;
    if (meter.sliced == NULL)
        meter.sliced = work_name();
    return true;
}

bool turn_is_long(void)
{
    (void)used_ns(); /* adds to turn_ns */
    return meter.turn_ns >= LOOP_SLICE_MS * NS_PER_MS;
}
