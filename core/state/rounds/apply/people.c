/* Who triggered, replayed or resumed a round, and who gave its values: `approval.others_only` bars them. */
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/codec.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/values.h"

enum { PEOPLE_KEPT = 64 };                                      /* the first one, and the newest ones */
enum { GIVERS_BYTES_MAX = 64 * 1024, GIVEN_KEY_SIZE = 16 + 1 }; /* later givers count only as people */

/* --- givers --- */

static void given_key(uint64_t owner, const char *name, struct bytes text, char ret[GIVEN_KEY_SIZE])
{
    uint64_t hash = hash64(owner, text.data, text.size);
    for (const char *at = name; *at != '\0'; at++)
        hash = hash64(hash, &(char){(char)(*at | 0x20)}, 1); /* case does not count */
    (void)snprintf(ret, GIVEN_KEY_SIZE, "%016" PRIx64, hash);
}

void givers_add(struct buffer *givers, uint64_t owner, const char *name, struct bytes text, const char *by)
{
    char key[GIVEN_KEY_SIZE];
    struct value known;
    given_key(owner, name, text, key);
    if (by[0] != '\0' && givers->size < GIVERS_BYTES_MAX && !values_find(buffer_bytes(givers), key, &known))
        values_add(givers, key, VALUE_TEXT, by);
}

const char *givers_find(struct bytes givers, uint64_t owner, const char *name, struct bytes text)
{
    char key[GIVEN_KEY_SIZE];
    struct value known;
    given_key(owner, name, text, key);
    return values_find(givers, key, &known) ? known.text : "";
}

enum status round_load_givers(struct apply *a, const struct id *round, struct buffer *ret)
{
    struct values_row row;
    const enum status status = apply_get_or_zeros(a, KEY(&round_givers_table, round, 0), &row);
    return status ? status : apply_keep(a, ret, row.list);
}

enum status round_save_givers(struct apply *a, const struct id *round, const struct buffer *givers)
{
    if (givers->failed)
        return apply_buffer_failed(a, givers, "a list of names");
    return round_put_values(a, &round_givers_table, round, 0, &(struct values_row){.list = buffer_bytes(givers)});
}

enum status round_add_givers(struct apply *a, const struct id *round, uint64_t owner, struct bytes values,
                             const char *by)
{
    struct buffer givers;
    if (!has_rule(a, RULE_INPUTS) || values.size == 0 || by[0] == '\0')
        return STATUS_OK;
    buffer_init(&givers, ENTRY_SIZE_MAX);
    enum status status = round_load_givers(a, round, &givers);
    for (struct value value = {.name = NULL}; values_next(values, &value);)
        givers_add(&givers, owner, value.name, (struct bytes){value.text, strlen(value.text)}, by);
    if (!status)
        status = round_save_givers(a, round, &givers);
    buffer_deinit(&givers);
    return status;
}

static enum status copy_givers(struct apply *a, const struct id *round, const struct id *from)
{
    struct buffer *others = &a->state->people, merged;
    struct values_row own;
    enum status status = round_load_givers(a, from, others);
    if (status || others->size == 0 || (status = apply_get_or_zeros(a, KEY(&round_givers_table, round, 0), &own)) ||
        own.list.size >= GIVERS_BYTES_MAX)
        return status;
    buffer_init(&merged, ENTRY_SIZE_MAX);
    values_merge(own.list, buffer_bytes(others), &merged);
    status = round_save_givers(a, round, &merged);
    buffer_deinit(&merged);
    return status;
}

/* --- people --- */

static void add_names(struct buffer *people, struct bytes names)
{
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL;) {
        if (people->failed || texts_have(texts_of(people), name))
            continue;
        if (texts_count(texts_of(people)) == PEOPLE_KEPT) {
            char *second = people->data + strlen(people->data) + 1;
            const size_t size = strlen(second) + 1;
            people->size -= size;
            memmove(second, second + size, people->size - (size_t)(second - people->data));
        }
        texts_add(people, name);
    }
}

static enum status add_names_of(struct apply *a, struct buffer *people, const struct id *round)
{
    struct values_row row;
    enum status status = row_get_or_zeros(&a->view, KEY(&round_params_table, round, 0), &row, a->err);
    if (!status && row.list.size > 0 && ((const char *)row.list.data)[row.list.size - 1] == '\0')
        add_names(people, row.list);
    return status;
}

/* The same for a round of one run. That may be a retry of another such round. */
static enum status add_name_of_run(struct apply *a, struct buffer *people, const struct id *execution)
{
    enum status status = STATUS_OK;
    struct id at = *execution;
    for (int left = has_rule(a, RULE_INPUTS) ? RETRIES_FOLLOWED_MAX : 1; left > 0; left--) {
        struct execution_row run;
        if ((status = state_get_execution(&a->view, &at, &run, a->err)))
            break;
        add_names(people, run.triggered_by);
        if (id_is_zero(&run.round) || id_compare(&run.round, &at) == 0)
            break;
        at = run.round;
    }
    return or_absent(status);
}

static enum status add_people(struct apply *a, const struct id *round, struct bytes names, const struct id *from)
{
    struct buffer *people = &a->state->people;
    buffer_clear(people);
    enum status status = add_names_of(a, people, round);
    add_names(people, names);
    if (!status && from != NULL && !(status = add_names_of(a, people, from)))
        status = add_name_of_run(a, people, from);
    if (status || people->failed)
        return status ? status : apply_buffer_failed(a, people, "a list of names");
    return round_put_values(a, &round_params_table, round, 0, &(struct values_row){.list = texts_of(people)});
}

enum status round_add_people(struct apply *a, const struct id *round, struct bytes names)
{
    return names.size > 0 ? add_people(a, round, names, NULL) : STATUS_OK;
}

enum status round_copy_people(struct apply *a, const struct id *round, const struct id *from)
{
    const enum status status = add_people(a, round, texts_one(""), from);
    return status || !has_rule(a, RULE_INPUTS) ? status : copy_givers(a, round, from);
}

enum status run_fill_askers(struct apply *a, struct open_run *run)
{
    struct buffer *people = &a->state->people;
    const bool has_step = (run->extras.round_flags & STEP_HAS_ROW) != 0;
    buffer_clear(people);
    enum status status = has_step ? add_names_of(a, people, run_round(run)) : STATUS_OK;
    add_names(people, run->extras.triggered_by);
    if (!status)
        status = add_name_of_run(a, people, run_round(run));
    run->extras.approval.askers = texts_of(people);
    return status || !people->failed ? status : apply_buffer_failed(a, people, "a list of names");
}
