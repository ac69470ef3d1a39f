#include <assert.h>

#include "replication/forward/forward_internal.h"

enum status forward_propose(struct forward *forward, enum proposal_class class, struct bytes command,
                            struct waiter waiter, struct error *err)
{
    struct consensus *consensus = forward->config.consensus;
    assert(command.size >= COMMAND_HEADER_SIZE);
    enum status status = consensus_accepts(consensus, class, err);
    if (status != STATUS_OK)
        return status;
    if (command.size > ENTRY_SIZE_MAX)
        return error_set(err, STATUS_TOO_LARGE, "the change needs %zu bytes in the log, more than %d", command.size,
                         ENTRY_SIZE_MAX);
    if (consensus_status(consensus)->is_leader)
        return consensus_propose(consensus, class, command, waiter, err);
    return forward_send(forward, class, command, waiter, consensus_deadline_ns(consensus), err);
}
