/* The parameters that a job declares, and the check of values against them. Pure; a compiled set is read-only, so any
 * thread may use it. Lists of values are those of state/rounds/values.h. In a step of a change, the check of a value
 * also fails when the budget is spent (lib/base/loop/budget.h); the driver then repeats the step. */
#ifndef CHRONOS_STATE_VALUES_PARAMS_H
#define CHRONOS_STATE_VALUES_PARAMS_H

#include "lib/base/json.h"

struct params;
struct value;

/* Compiles "params" of a job, as users write it. Messages name no value. INVALID with a field such as
 * "/params/region/default"; NO_MEMORY. `declarations` NULL or empty: *ret is NULL, which every function below takes for
 * a job without parameters. The caller limits their number. Compile once for a request, not once for each value. */
must_use enum status params_compile(const cJSON *declarations, struct params **ret, struct error *err);
/* The same for a stored job, whose choices and defaults are checked already. The second one parses only that member. */
must_use enum status params_compile_stored(const cJSON *declarations, struct params **ret, struct error *err);
must_use enum status params_of_document(struct bytes document, struct params **ret, struct error *err);
void params_free(struct params *params);

/* The normalised declarations, as an object. */
void params_write(const struct params *params, struct json_writer *w);
const char *params_name(const struct params *params, uint32_t index); /* NULL: beyond the last one */
/* The position of the name among the sorted names of the parameters, or where it would be. `params` is not NULL. */
uint32_t params_rank(const struct params *params, const char *name);
struct bytes params_defaults(const struct params *params); /* borrowed */
/* The first parameter that has neither a default nor one of these values. NULL: there is none. */
const char *params_missing(const struct params *params, struct bytes values);

/* Checks the object of a request, such as {"user": 4711}, and replaces `out` by its values, without defaults. `given`
 * NULL or null: none. A member that is null counts as absent. Text such as "4711" is read by the declared type. With
 * `needs_all`, each parameter without a default must be there. INVALID with the field "/params/NAME"; NO_MEMORY.
 * `out` was initialised with a limit of at least RUN_PARAMS_BYTES_MAX; it has no meaning after an error. */
must_use enum status params_read(const struct params *params, const cJSON *given, bool needs_all, struct buffer *out,
                                 struct error *err);
/* Feature level 4: marks those values of params_read that tell work apart (struct value). */
void params_mark_distinct(const struct params *params, struct buffer *values);
void params_mark_set(const struct params *params, struct buffer *values); /* also those that equal their defaults */
bool params_use_distinct(const struct params *params);                    /* a declaration has that member */
bool params_declare(const struct params *params, const char *name);
/* Checks one value of a run, with the messages of params_accept. NOT_FOUND: it is not declared. */
must_use enum status params_check(const struct params *params, const struct value *value, struct error *err);
/* For the start of a run, whose values may come from other jobs or an older version: replaces `out` by `values`, in
 * which each declared one is checked and has the form of its type, and defaults fill the gaps. Undeclared ones stay.
 * INVALID: `parameter "region": must be one of eu, us`, or `parameter "user" has no value`. */
must_use enum status params_accept(const struct params *params, struct bytes values, struct buffer *out,
                                   struct error *err);

#endif
