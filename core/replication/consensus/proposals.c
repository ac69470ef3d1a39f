#include "replication/consensus/proposals.h"

#include <assert.h>
#include <stdlib.h>

struct proposal {
    struct waiter waiter; /* no callback: already answered */
    uint64_t term, deadline_ns, added_ns;
};

struct proposals {
    struct proposal *ring; /* PROPOSALS_MAX elements */
    uint64_t first_index;  /* index of the oldest proposal */
    uint32_t count;
    struct histogram times;
};

enum status proposals_new(struct proposals **ret, struct error *err)
{
    static const uint64_t bounds_us[] = {500,    1000,   2500,   5000,    10000,   25000,   50000,
                                         100000, 250000, 500000, 1000000, 2500000, 5000000, HISTOGRAM_END};
    struct proposals *proposals = calloc(1, sizeof *proposals);
    struct proposal *ring = calloc(PROPOSALS_MAX, sizeof *ring);
    if (proposals == NULL || ring == NULL) {
        free(proposals);
        free(ring);
        return error_no_memory(err);
    }
    proposals->ring = ring;
    proposals->times.bounds_us = bounds_us;
    *ret = proposals;
    return STATUS_OK;
}

void proposals_free(struct proposals *proposals)
{
    if (proposals == NULL)
        return;
    free(proposals->ring);
    free(proposals);
}

uint32_t proposals_count(const struct proposals *proposals)
{
    return proposals->count;
}

static struct proposal *at(struct proposals *proposals, uint64_t index)
{
    return &proposals->ring[index % PROPOSALS_MAX];
}

enum status proposals_room(const struct proposals *proposals, uint64_t index, struct error *err)
{
    if (proposals->count > 0 && index - proposals->first_index >= PROPOSALS_MAX)
        return error_set(err, STATUS_OVERLOADED, "%d writes already wait; try again in a second", PROPOSALS_MAX);
    return STATUS_OK;
}

static void answer_from(struct proposals *proposals, uint64_t from, const struct outcome *outcome)
{
    while (proposals->count > 0 && proposals->first_index + proposals->count > from)
        waiter_answer(&at(proposals, proposals->first_index + --proposals->count)->waiter, outcome);
}

/* The outcome is unknown: an entry that this log dropped can still be in the log of a node that becomes leader and
 * commits it. */
static const struct outcome replaced = {
    .status = STATUS_OUTCOME_UNKNOWN,
    .message = "the leader changed before the write was confirmed; it may still take effect: read before you repeat it",
};

void proposals_replaced(struct proposals *proposals, uint64_t from)
{
    for (uint64_t i = from; proposals->count > 0 && i < proposals->first_index + proposals->count; i++)
        if (i >= proposals->first_index && at(proposals, i)->deadline_ns == 0)
            waiter_answer(&at(proposals, i)->waiter, &replaced);
}

void proposals_cut_off(struct proposals *proposals)
{
    const struct outcome cut_off = {
        .status = STATUS_OUTCOME_UNKNOWN,
        .message =
            "this node led and lost contact with a majority of the cluster before the write was confirmed; it may "
            "still take effect: read before you repeat it",
    };
    for (uint32_t i = 0; i < proposals->count; i++) {
        struct proposal *proposal = at(proposals, proposals->first_index + i);
        if (proposal->deadline_ns != 0)
            waiter_answer(&proposal->waiter, &cut_off);
    }
}

void proposals_forget(struct proposals *proposals)
{
    answer_from(proposals, 0, &replaced);
}

void proposals_add(struct proposals *proposals, struct raft_log_id id, struct waiter waiter, uint64_t deadline_ns,
                   uint64_t now_ns)
{
    uint64_t index = id.index;
    if (proposals->count > 0 && index < proposals->first_index + proposals->count)
        answer_from(proposals, index, &replaced);
    if (proposals->count == 0)
        proposals->first_index = index;
    assert(index - proposals->first_index < PROPOSALS_MAX);
    for (; proposals->first_index + proposals->count < index;
         proposals->count++) /* entries of the core have no waiter */
        *at(proposals, proposals->first_index + proposals->count) = (struct proposal){0};
    proposals->count++;
    *at(proposals, index) =
        (struct proposal){.waiter = waiter, .term = id.term, .deadline_ns = deadline_ns, .added_ns = now_ns};
}

static const struct outcome lost = {
    .status = STATUS_NO_LEADER,
    .message = "the leader changed and replaced this write; it was not applied: repeat it",
};

void proposals_decide(struct proposals *proposals, const struct apply_result *result, uint64_t term, uint64_t now_ns)
{
    if (proposals->count == 0 || result->index < proposals->first_index)
        return;
    assert(result->index == proposals->first_index);
    struct proposal proposal = *at(proposals, result->index);
    proposals->first_index++;
    proposals->count--;
    if (proposal.term == term && proposal.added_ns != 0)
        histogram_add(&proposals->times, (now_ns - proposal.added_ns) / 1000);
    if (proposal.term == term)
        waiter_answer(&proposal.waiter, &(struct outcome){.status = STATUS_OK, .result = *result, .message = ""});
    else
        waiter_answer(&proposal.waiter, &lost);
}

bool proposals_expire(struct proposals *proposals, uint64_t now_ns)
{
    const struct outcome unknown = {
        .status = STATUS_OUTCOME_UNKNOWN,
        .message = "the write was not confirmed in time; it may still take effect: read before you repeat it",
    };
    for (uint32_t i = 0; i < proposals->count; i++) {
        struct proposal *proposal = at(proposals, proposals->first_index + i);
        if (proposal->waiter.done == NULL || proposal->deadline_ns == 0)
            continue;
        if (proposal->deadline_ns > now_ns)
            return true; /* deadlines grow with the index */
        waiter_answer(&proposal->waiter, &unknown);
    }
    return false;
}

const struct histogram *proposals_times(const struct proposals *proposals)
{
    return &proposals->times;
}

void proposals_abandon(struct proposals *proposals)
{
    const struct outcome unknown = {
        .status = STATUS_OUTCOME_UNKNOWN,
        .message =
            "this node stopped before a majority confirmed the write; it may still take effect: read before you repeat it",
    };
    for (; proposals->count > 0; proposals->count--, proposals->first_index++)
        waiter_answer(&at(proposals, proposals->first_index)->waiter, &unknown);
}
