/* Finds the outputs that belong into a mail, and the nodes that keep them. Any thread. */
#ifndef CHRONOS_NODE_RUNNER_MAIL_LOCATE_H
#define CHRONOS_NODE_RUNNER_MAIL_LOCATE_H

#include "lib/base/json.h"
#include "state/hosts/rows.h"
#include "state/state.h"

enum { MAIL_OUTPUTS_MAX = 200 }; /* in one message; further runs keep their last lines */

/* The output of a run. Of a run on all hosts, it is that of one group of hosts with the same output. */
struct mail_output {
    enum job_event event;
    struct id execution;
    char host[HOST_NAME_TEXT_SIZE]; /* the first host of the group; "": the run has one output */
    int64_t host_count;

    struct buffer record; /* what the state has */
    bool is_truncated;    /* the record lacks the middle */
    uint64_t written;     /* bytes that the run has printed */

    char node[NODE_TEXT_SIZE]; /* that may have more than the record; "": none */
    struct id stored;          /* the id under which that node keeps the output */
    uint32_t attempt;
};

struct mail_outputs {
    struct mail_output *items;
    size_t count;
};

/* Whether the notifier takes the place of cron's mail: it sends the output of successes, by SMTP or through a
 * command. Chats and pagers have no room for long output. */
bool notifier_mails_output(const struct job_spec *notifier);
/* Adds the outputs of the successes among `events`, and of the failures if the notifier includes those. It leaves out
 * runs that have printed nothing, or that retention has deleted. Call mail_outputs_deinit in any case. */
must_use enum status mail_outputs_locate(struct state_view *view, const struct job_spec *notifier, const cJSON *events,
                                         struct mail_outputs *outputs, struct error *err);
void mail_outputs_deinit(struct mail_outputs *outputs);

#endif
