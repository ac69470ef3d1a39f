/* The result of a notifier's newest attempt to deliver a message with its current config. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_MESSAGES_LAST_DELIVERY_H
#define CHRONOS_NODE_VIEWS_MESSAGES_LAST_DELIVERY_H

#include "state/state.h"

struct last_delivery {
    enum { LAST_DELIVERY_NONE, LAST_DELIVERY_SUCCEEDED, LAST_DELIVERY_FAILED } result;
    int64_t completed_ms;        /* 0: not known */
    char error[ERROR_TEXT_SIZE]; /* of a failure; "": not known */
};
must_use enum status last_delivery_read(struct state_view *view, const struct job_row *notifier,
                                        struct last_delivery *ret, struct error *err);

#endif
