/* What the routes of problems share. Loop thread. */
#ifndef CHRONOS_NODE_API_PROBLEMS_PROBLEMS_H
#define CHRONOS_NODE_API_PROBLEMS_PROBLEMS_H

#include "node/api/api.h"
#include "node/api/request/pagination.h"
#include "node/index/attention_scan.h"
#include "node/views/problems.h"

/* As problem_find, for the text of a path. NOT_FOUND with a message, also if it is no id. */
must_use enum status problem_of_path(const struct health_reader *reader, struct state_view *view, struct bytes text,
                                     struct problem_owner *ret_owner, struct problem *ret, struct error *err);

#endif
