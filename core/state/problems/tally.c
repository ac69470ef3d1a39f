/* The tables of tally.h. Tags are on disk: append only. */
#include "state/problems/tally.h"

#include "state/state_internal.h"

static const struct member_field tally_fields[] = {
    INT(1, problem_tally, all),          INT(2, problem_tally, plain),        INT(10, problem_tally, troubles[0]),
    INT(11, problem_tally, troubles[1]), INT(12, problem_tally, troubles[2]), INT(20, problem_tally, told[0]),
    INT(21, problem_tally, told[1]),     INT(22, problem_tally, told[2]),
};
static const struct member_field place_fields[] = {INT(1, problem_place, values)};

const struct row_table problem_tallies_table = {
    .name = "problem_tallies",
    .store = STATE_COPIES,
    .key = {KEY_KIND(155), KEY_U64},
    ROW_FIELDS(problem_tally, tally_fields),
    .limit = {LIMIT_OWNER, "the problems of its job", &problems_table},
};

const struct row_table problem_ids_table = {
    .name = "problem_ids",
    .store = STATE_COPIES,
    .key = {KEY_KIND(156), KEY_U64, KEY_ID},
    ROW_FIELDS(problem_place, place_fields),
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its problem", &problems_table},
    .needs = {&problem_tallies_table, {0}, NULL},
};
