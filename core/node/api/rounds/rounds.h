/* Shared by the routes of rounds. */
#ifndef CHRONOS_NODE_API_ROUNDS_ROUNDS_H
#define CHRONOS_NODE_API_ROUNDS_ROUNDS_H

#include "node/api/request/context.h"
#include "node/views/rounds/round.h"

/* The id in the path. NOT_FOUND with a message. */
must_use enum status round_parse(const struct route_match *match, struct id *ret, struct error *err);
/* The serial of a job by name or id. NOT_FOUND with a message, also outside the scope. Any thread. */
must_use enum status round_find_job(struct round_reader *r, const char *text, uint64_t *ret);

#endif
