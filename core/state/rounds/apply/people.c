/* Who triggered, replayed or resumed a round: `approval.others_only` bars them. */
#include "state/rounds/apply/pipelines.h"

enum { PEOPLE_KEPT = 64 }; /* the first one, and the newest ones */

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

/* The same for a round of one run. */
static enum status add_name_of_run(struct apply *a, struct buffer *people, const struct id *execution)
{
    struct execution_row run;
    enum status status = state_get_execution(&a->view, execution, &run, a->err);
    if (!status)
        add_names(people, run.triggered_by);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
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
    return add_people(a, round, texts_one(""), from);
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
