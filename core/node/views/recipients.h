/* Finds the notifiers that get a message if a job fails now. A notifier gets one if it chooses the job, sends the
 * event, and can send. A threshold, a mute and a pause only delay a message, so they do not count. Any thread.
 *
 *   TRY(recipients_load(view, RECIPIENTS_NOW, &recipients, err));
 *   const struct recipient_set told = recipients_of_failure(&recipients, &spec.rules, row.document);
 *
 * The leader follows the same rules when it sends (notifier_chooses in state/scheduler/notify.c). */
#ifndef CHRONOS_NODE_VIEWS_RECIPIENTS_H
#define CHRONOS_NODE_VIEWS_RECIPIENTS_H

#include "state/state.h"

struct team;

struct recipient {
    char name[JOB_NAME_TEXT_SIZE]; /* without its prefix */
    char team[JOB_NAME_TEXT_SIZE]; /* "": none */
    uint64_t serial;
    int64_t events; /* a bit for each enum job_event */
    bool can_send;
    uint32_t tag_count;
    uint64_t tags[JOB_TAGS_MAX]; /* hashes */
};

/* All notifiers, by name. It borrows nothing, and has about 80 KiB. */
struct recipients {
    uint32_t count;
    struct recipient items[NOTIFIERS_MAX];
};

/* What `can_send` depends on. */
enum recipients_basis {
    RECIPIENTS_AS_CONFIGURED, /* only whether a member, up or down, has the node tags of the notifier's team */
    RECIPIENTS_NOW,           /* also the nodes that are down, their executors, and the notifier's health */
};
must_use enum status recipients_load(struct state_view *view, enum recipients_basis basis, struct recipients *ret,
                                     struct error *err);
/* Describes one notifier, which need not be stored yet, as it is configured. `team` may be NULL. */
must_use enum status recipient_of_spec(struct state_view *view, const struct job_spec *notifier,
                                       const struct team *team, struct recipient *ret, struct error *err);
const struct recipient *recipients_find(const struct recipients *recipients, const char *name); /* NULL: none */

/* Positions in `items`. */
struct recipient_set {
    uint64_t words[(NOTIFIERS_MAX + 63) / 64];
};

static inline bool recipient_set_has(struct recipient_set set, uint32_t index)
{
    return (set.words[index / 64] >> index % 64 & 1) != 0;
}

static inline void recipient_set_add(struct recipient_set *set, uint32_t index)
{
    set->words[index / 64] |= UINT64_C(1) << index % 64;
}

static inline struct recipient_set recipient_set_common(struct recipient_set a, struct recipient_set b)
{
    for (size_t i = 0; i < sizeof a.words / sizeof *a.words; i++)
        a.words[i] &= b.words[i];
    return a;
}

static inline bool recipient_sets_meet(struct recipient_set a, struct recipient_set b)
{
    uint64_t common = 0;
    for (size_t i = 0; i < sizeof a.words / sizeof *a.words; i++)
        common |= a.words[i] & b.words[i];
    return common != 0;
}

static inline bool recipient_set_is_empty(struct recipient_set set)
{
    return !recipient_sets_meet(set, set);
}

/* Returns the notifiers that get a failure of the job with these rules and this stored document. It is the
 * common part of the next two sets, which callers with many jobs compute separately. */
struct recipient_set recipients_of_failure(const struct recipients *recipients, const struct job_rules *job,
                                           struct bytes document);
/* Returns the notifiers that the job names or whose tags it has, whatever their events. */
struct recipient_set recipients_choosing(const struct recipients *recipients, const struct job_rules *job,
                                         struct bytes document);
/* Returns the notifiers that can send, and have one of these events. */
struct recipient_set recipients_sending(const struct recipients *recipients, int64_t events);

/* Bloom filters of tags. A notifier can choose a job only if the job's filter has all bits of the notifier's. A job
 * that names notifiers has all bits. */
uint64_t recipient_filter(const struct recipient *notifier);
/* As recipients_choosing, and gives the job's filter. */
struct recipient_set recipients_choosing_with_filter(const struct recipients *recipients, const struct job_rules *job,
                                                     struct bytes document, uint64_t *ret_filter);

/* Whether one of the notifiers in the set has no tags, and so chooses all jobs. */
bool recipients_choose_all(const struct recipients *recipients, struct recipient_set set);
/* Whether the job is among those that `chronosctl status` counts as alerting nobody. */
bool recipients_leave_out(const struct recipients *recipients, const struct job_spec *job, struct bytes document);
/* Whether this is the temporary job of `chronosctl host run`. Its user sees the result, so it needs no notifier. */
bool job_needs_no_notifier(const struct job_rules *job, struct bytes document);

#endif
