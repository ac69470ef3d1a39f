/* Heartbeats and responses to them from a faulty or malicious node. The first byte selects one of the two. */
#include "check.h"
#include "replication/lease/lease_internal.h"

static uint32_t leases, overs;

const struct consensus_status *__wrap_consensus_status(const struct consensus *consensus);

/* The linker replaces the core: this node follows. */
const struct consensus_status *__wrap_consensus_status(const struct consensus *consensus)
{
    static const struct consensus_status status = {.is_leader = false};
    (void)consensus;
    return &status;
}

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    return 1000;
}

static int64_t wall_ms(void *arg)
{
    (void)arg;
    return INT64_C(1700000000000);
}

static void on_lease(void *arg, int64_t until_ms)
{
    (void)arg;
    CHECK(until_ms >= 5000 && until_ms < 6000);
    leases++;
}

static void on_over(void *arg)
{
    (void)arg;
    overs++;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct clock clock = {.monotonic_ns = monotonic_ns, .wall_ms = wall_ms};
    static const struct runner_ops runner = {.lease = on_lease, .session_over = on_over};
    static struct lease lease; /* a lease that follows node 7, after ten heartbeats */
    const struct hello remote = {.node = 7};
    struct error err = {.message = ""};
    if (size == 0)
        return 0;
    leases = overs = 0;
    lease.config.clock = &clock;
    lease.config.lease_timeout_ms = 5000;
    lease.config.runner = &runner;
    lease.beats = (struct beats){.leader = 7, .term = 1, .seq = 10};
    for (uint32_t i = 1; i <= 10; i++)
        lease.beats.sent_ms[i] = i;
    struct bytes payload = {data + 1, size - 1};
    bool taken =
        data[0] % 2 == 0 ? beats_heard(&lease, &remote, payload, &err) : beats_answered(&lease, &remote, payload, &err);
    CHECK(taken || (err.code == STATUS_MALFORMED && err.message[0] != '\0'));
    CHECK(leases + overs <= (taken && data[0] % 2 == 1 ? 1U : 0U));
    return 0;
}
