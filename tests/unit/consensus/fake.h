/* For tests of the modules above consensus. The linker replaces consensus functions (--wrap=consensus_status and so
 * on): NOW() is what these modules see, and the test's `fill` sets the state of the core. */
#ifndef CHRONOS_TESTS_CONSENSUS_FAKE_H
#define CHRONOS_TESTS_CONSENSUS_FAKE_H

#include <string.h>

#include "replication/consensus/consensus.h"

static void fill(struct raft_status *ret);

#define NOW(cluster) ((struct consensus_status *)(uintptr_t)(cluster)->consensus)

/* Returns an empty one; a test has at most two. */
static inline struct consensus *fake_consensus(int place)
{
    static struct consensus_status fakes[2];
    memset(&fakes[place], 0, sizeof fakes[place]);
    return (struct consensus *)(uintptr_t)&fakes[place];
}

const struct consensus_status *__wrap_consensus_status(const struct consensus *consensus);
const struct raft_member *__wrap_consensus_member(const struct consensus *consensus, uint64_t id);
void __wrap_consensus_wake(struct consensus *consensus);

const struct consensus_status *__wrap_consensus_status(const struct consensus *consensus)
{
    struct consensus_status *now = (struct consensus_status *)(uintptr_t)consensus;
    fill(&now->core);
    return now;
}

const struct raft_member *__wrap_consensus_member(const struct consensus *consensus, uint64_t id)
{
    return raft_conf_find(__wrap_consensus_status(consensus)->core.conf, id);
}

void __wrap_consensus_wake(struct consensus *consensus)
{
    (void)consensus;
}

#endif
