/* A pipeline that fans out and gathers, its users, and its rules. The rest of the model does not see these jobs.
 *
 *   list ── extract (each) ── load ── report (gather) */
#include "stack_internal.h"

#include <stdio.h>
#include <string.h>

#include "state/rounds/late_success.h"
#include "state/rounds/resume.h"
#include "state/sets/items.h"
#include "state/values/list.h"

enum role { LIST, EXTRACT, LOAD, REPORT, PIPELINE_JOBS };
static const char *const names[PIPELINE_JOBS] = {"items-list", "items-extract", "items-load", "items-report"};

enum { LIST_LENGTH = 3, ROUNDS_IN_REACH = 4, CANCELS_ONE_IN = 25, REWORKS_ONE_IN = 3, SKIPS_ONE_IN = 5 };
static const char list_values[] = "list\0ta\nb\nc", short_list_values[] = "list\0tc\na";
static const char document[] = "{\"name\":\"a\",\"params\":{\"who\":{}}}";

struct work {
    bool is_open, is_done;
    struct id lost;       /* its last run, if that has ended as `lost` */
    uint64_t lost_serial; /* of the job of that run; 0: there is none */
};

struct list_round {
    struct id id, items[LIST_LENGTH];
    struct id old_items[LIST_LENGTH];              /* of lists that were replaced */
    uint32_t length;                               /* of its present list; 0: it has none */
    struct work works[PIPELINE_JOBS][LIST_LENGTH]; /* a job that runs once has only the first */
    bool was_cancelled;                            /* a user has tried it, for the round or for an item */
    bool owes_report;
    bool has_lost_items; /* to retention, so that its list can never be gathered */
    struct list_round *next;
};

struct item_run {
    struct model_run run; /* first, so that model_find gives the whole */
    struct list_round *round;
    struct work *work;
};

struct model_items {
    uint64_t serials[PIPELINE_JOBS];
    struct id ids[PIPELINE_JOBS];
    uint32_t job_count;
    uint32_t length;           /* of the list that a round would get now */
    struct list_round *rounds; /* the newest first */
};

/* --- the rules --- */

static struct model_items *items_of(struct sim *sim)
{
    if (sim->model->items == NULL)
        sim->model->items = memset(sim_alloc(sim, sizeof(struct model_items)), 0, sizeof(struct model_items));
    return sim->model->items;
}

/* PIPELINE_JOBS: the change is of another job. */
static enum role role_of(struct sim *sim, const struct state_change *change)
{
    struct model_items *items = items_of(sim);
    for (uint32_t i = 0; i < items->job_count; i++)
        if (items->serials[i] == change->serial)
            return (enum role)i;
    if (change->kind != CHANGE_JOB || items->job_count == PIPELINE_JOBS)
        return PIPELINE_JOBS;

    struct job_spec spec;
    STACK_OK(sim, job_spec_decode(change->serial, change->row, &spec, &stack_error));
    if (strcmp(spec.name, names[items->job_count]) != 0)
        return PIPELINE_JOBS;
    items->serials[items->job_count] = change->serial;
    items->ids[items->job_count] = spec.id;
    return (enum role)items->job_count++;
}

static struct list_round *round_of(struct sim *sim, const struct id *id)
{
    struct model_items *items = items_of(sim);
    struct list_round *round = items->rounds;
    while (round != NULL && id_compare(&round->id, id) != 0)
        round = round->next;
    if (round != NULL)
        return round;

    round = sim_alloc(sim, sizeof *round);
    *round = (struct list_round){.id = *id, .next = items->rounds};
    items->rounds = round;
    return round;
}

static bool is_all_loaded(const struct list_round *round)
{
    for (uint32_t i = 0; i < round->length; i++)
        if (!round->works[LOAD][i].is_done)
            return false;
    return round->length > 0;
}

static void follow_edit(struct sim *sim, const struct state_change *change)
{
    struct job_spec spec;
    STACK_OK(sim, job_spec_decode(change->serial, change->row, &spec, &stack_error));

    uint32_t count = 0;
    for (struct value_set item = {.key = 0}; sets_next(spec.rules.list, &item);)
        count++;
    items_of(sim)->length = count > 0 ? count : LIST_LENGTH;
}

/* The source runs again, so all work of the round begins anew. */
static void replace_list(struct sim *sim, struct list_round *round)
{
    for (uint32_t i = 0; i < LIST_LENGTH; i++) {
        for (int role = LIST; role < PIPELINE_JOBS; role++)
            sim_require(sim, !round->works[role][i].is_open, "items: a list is replaced beside open work", NULL);
        if (!id_is_zero(&round->items[i]))
            round->old_items[i] = round->items[i];
    }

    memset(round->items, 0, sizeof round->items);
    memset(round->works, 0, sizeof round->works);
    round->length = 0;
    round->owes_report = round->has_lost_items = false;
}

/* Retention deletes nothing of an open round, so the start of a run is the last time to look. */
static void find_lost_items(struct sim *sim, struct node *node, struct list_round *round)
{
    struct state_view view;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    for (uint32_t i = 0; i < round->length; i++) {
        struct round_row row;
        if (!id_is_zero(&round->items[i]))
            round->has_lost_items |= state_get_round(&view, &round->items[i], &row, &stack_error) == STATUS_NOT_FOUND;
    }
    state_view_end(&view);
}

static void note_item(struct sim *sim, struct node *node, struct list_round *round, const struct round *item)
{
    const int64_t index = item->row.item_index;
    if (round->length == 0)
        round->length = items_of(sim)->length;
    sim_require(sim, index < round->length, "items: one is not in the list", NULL);
    sim_require(sim, id_compare(&round->old_items[index], &item->id) != 0, "items: one of an old list runs", NULL);

    round->items[index] = item->id;
    if (sim->options.reworks)
        find_lost_items(sim, node, round);
}

static struct round read_round(struct sim *sim, struct node *node, const struct id *execution)
{
    struct state_view view;
    struct round round;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    STACK_OK(sim, state_find_round(&view, execution, &round, &stack_error));
    state_view_end(&view);
    return round;
}

static void trace_run(struct sim *sim, const struct item_run *run, enum role role, const char *what)
{
    char round[ID_TEXT_SIZE];
    id_format("exec_", &run->round->id, round);
    TRACE(sim, NULL, "round %s: %s[%d] %s", round, names[role], (int)(run->work - run->round->works[role]), what);
}

/* A retry marks a lost run as done if its node has reported a success afterwards. */
static bool has_succeeded(struct sim *sim, struct node *node, const struct work *work)
{
    if (work->is_done || work->lost_serial == 0)
        return work->is_done;

    struct state_view view;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    const enum status status = state_find_late_success(&view, work->lost_serial, &work->lost, "", &stack_error);
    state_view_end(&view);
    return status == STATUS_OK;
}

static bool is_left_out(struct sim *sim, struct node *node, const struct id *item)
{
    struct state_view view;
    struct round_row row;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    const enum status status = state_get_round(&view, item, &row, &stack_error);
    state_view_end(&view);
    return status == STATUS_OK && row.is_left_out;
}

static void check_new_run(struct sim *sim, struct node *node, const struct item_run *run, enum role role, int64_t index)
{
    const struct list_round *round = run->round;
    sim_require(sim, !run->work->is_open && !run->work->is_done, "items: work starts twice", NULL);
    if (role == EXTRACT)
        sim_require(sim, has_succeeded(sim, node, &round->works[LIST][0]), "items: one starts without its list", NULL);
    if (role == LOAD)
        sim_require(sim, has_succeeded(sim, node, &round->works[EXTRACT][index]),
                    "items: a step starts before its parent", NULL);
    if (role == EXTRACT || role == LOAD)
        sim_require(sim, !is_left_out(sim, node, &round->items[index]), "items: a skipped one runs", NULL);
    if (role != REPORT)
        return;

    sim_require(sim, round->length > 0, "items: a part of the list is gathered", NULL);
    for (uint32_t i = 0; i < round->length; i++)
        sim_require(sim, has_succeeded(sim, node, &round->works[LOAD][i]) || is_left_out(sim, node, &round->items[i]),
                    "items: a part of the list is gathered", NULL);
}

static void open_run(struct sim *sim, struct node *node, const struct state_change *change, enum role role)
{
    const struct round own = read_round(sim, node, &change->execution);
    const bool is_item = round_is_item(&own.row);
    const int64_t index = own.row.item_index;
    sim_require(sim, is_item == (role == EXTRACT || role == LOAD), "items: a job runs in the wrong round", NULL);

    struct list_round *round = round_of(sim, is_item ? &own.row.parent : &own.id);
    if (is_item)
        note_item(sim, node, round, &own);
    if (role == LIST && sim->options.reworks && round->works[LIST][0].is_done)
        replace_list(sim, round);

    struct item_run *run = sim_alloc(sim, sizeof *run);
    *run = (struct item_run){.run = {.execution = change->execution, .serial = change->serial},
                             .round = round,
                             .work = &round->works[role][index]};
    trace_run(sim, run, role, "begins");
    check_new_run(sim, node, run, role, index);

    run->work->is_open = true;
    round->owes_report &= role != REPORT;
    sim->model->open_count++;
    sim->model->run_count++;
    STACK_OK(sim, map_put(&sim->model->runs, run->run.execution.bytes, sizeof(struct id), run, NULL));
}

static void close_run(struct sim *sim, const struct state_change *change, enum role role)
{
    struct item_run *run = (struct item_run *)model_find(sim, &change->execution);
    trace_run(sim, run, role, run_status_name(change->status));
    *run->work = (struct work){.is_done = change->status == RUN_SUCCESS};
    if (change->status == RUN_LOST)
        *run->work = (struct work){.lost = change->execution, .lost_serial = change->serial};
    run->round->owes_report |= role == LOAD && is_all_loaded(run->round);
    sim->model->open_count--;
}

/* The report has its turn also if its own `max_concurrent` skips it, as that skips any step. */
static void skip_run(struct sim *sim, struct node *node, const struct state_change *change, enum role role)
{
    TRACE(sim, NULL, "%s is skipped: %s", names[role], reason_name(change->reason));
    if (role != REPORT || change->reason != REASON_MAX_CONCURRENT)
        return;

    const struct round own = read_round(sim, node, &change->execution);
    round_of(sim, &own.id)->owes_report = false;
}

bool items_take_change(struct sim *sim, struct node *node, const struct state_change *change)
{
    const enum role role = sim->options.items ? role_of(sim, change) : PIPELINE_JOBS;
    if (role == PIPELINE_JOBS)
        return false;

    if (change->kind == CHANGE_JOB && role == EXTRACT)
        follow_edit(sim, change);
    if (change->kind == CHANGE_OPEN && model_find(sim, &change->execution) == NULL)
        open_run(sim, node, change, role);
    if (change->kind == CHANGE_CLOSED && change->was_open)
        close_run(sim, change, role);
    if (change->kind == CHANGE_CLOSED && !change->was_open)
        skip_run(sim, node, change, role);
    return true;
}

void items_end(struct sim *sim)
{
    const struct list_round *round = sim->options.items ? items_of(sim)->rounds : NULL;
    for (; round != NULL; round = round->next) {
        if (round->was_cancelled || !round->works[LIST][0].is_done)
            continue;
        for (uint32_t i = 0; i == 0 || i < round->length; i++)
            sim_require(sim, !id_is_zero(&round->items[i]), "items: in the end, each has a run", NULL);
        sim_require(sim, !round->owes_report || round->has_lost_items, "items: in the end, a whole list is gathered",
                    NULL);
    }
}

struct bytes items_outputs(struct sim *sim, const struct attempt *attempt)
{
    const struct model_run *run = sim->options.items ? model_find(sim, &attempt->execution) : NULL;
    const bool has_list = run != NULL && run->serial == items_of(sim)->serials[LIST] && attempt->outcome == RUN_SUCCESS;
    return has_list ? (struct bytes){list_values, sizeof list_values} : (struct bytes){NULL, 0};
}

/* --- users --- */

/* Gives the job a literal list, or else the output of its parent. `storage` keeps the bytes. */
static void draw_each(struct sim *sim, struct job_rules *rules, struct buffer *storage)
{
    rules->fans_out = 1;
    rules->param_names = texts_one("who");
    if (sim_below(sim, 2) == 0) {
        char source[ID_TEXT_SIZE];
        id_format(JOB_ID_PREFIX, &items_of(sim)->ids[LIST], source);
        buffer_appendf(storage, "%s.list", source);
        rules->list_output = rules->value_uses = texts_one(storage->data);
        return;
    }

    struct params *params = NULL;
    struct value list = {.name = NULL};
    if (sim->options.reworks && sim_below(sim, 2) == 0)
        (void)values_next((struct bytes){short_list_values, sizeof short_list_values}, &list);
    else
        (void)values_next((struct bytes){list_values, sizeof list_values}, &list);
    STACK_OK(sim, params_of_document((struct bytes){document, strlen(document)}, &params, &stack_error));
    STACK_OK(sim, list_read_output(params, &list, storage, &stack_error));
    params_free(params);
    rules->list = buffer_bytes(storage);
}

/* Gives the job new random settings. `present` NULL: it creates the job. The first job is enabled when all exist. */
static void put_job(struct sim *sim, struct node *node, enum role role, const struct job_spec *present,
                    struct buffer *command)
{
    struct job_put put = {.id = present != NULL ? present->id : id_next(&sim->model->ids, stack_now(sim, node)),
                          .expected_version = present != NULL ? present->version : 0,
                          .mark_ms = stack_now(sim, node),
                          .spec = leader_draw_spec(sim, 0),
                          .document = {document, strlen(document)}};
    (void)snprintf(put.spec.name, sizeof put.spec.name, "%s", names[role]);
    put.spec.enabled = role != LIST;
    put.spec.placement = PLACEMENT_ANY;
    put.spec.concurrency = role == LIST || sim_below(sim, 3) > 0 ? CONCURRENCY_ALLOW : CONCURRENCY_QUEUE_ALL;
    put.spec.schedules[0] = role == LIST ? "*/10 * * * * *" : "@manually";
    put.spec.rules = (struct job_rules){.depends_count = role != LIST,
                                        .gathers = role == REPORT,
                                        .outputs = role == LIST ? texts_one("list") : (struct bytes){NULL, 0}};

    struct buffer storage;
    buffer_init(&storage, JOB_DOCUMENT_MAX);
    if (role == EXTRACT)
        draw_each(sim, &put.spec.rules, &storage);
    job_put_encode(&put, command);
    buffer_deinit(&storage);
    if (role == LIST || present != NULL)
        return;

    uint8_t link[sizeof(struct id) + 1] = {[sizeof(struct id)] = LINK_ON_SUCCESS};
    memcpy(link, items_of(sim)->ids[role - 1].bytes, sizeof(struct id));
    command_add_field(command, COMMAND_FIELD_DEPENDS, (struct bytes){link, sizeof link});
}

/* `from` NULL: all steps that lack work. */
static void resume(struct state_view *view, const struct id *id, const uint64_t *from, struct buffer *command)
{
    const struct resume_request request = {.from = from, .from_count = from != NULL, .repeat = REPEAT_EVERYWHERE};
    struct resume_plan plan = {.steps = NULL};
    struct round round;
    if (state_find_round(view, id, &round, &stack_error) == STATUS_OK &&
        resume_plan_init(&plan, view, &round, &request, &stack_error) == STATUS_OK)
        round_resume_encode(&round, &request, &plan, command);
    resume_plan_deinit(&plan);
}

static struct list_round *draw_round(struct sim *sim)
{
    struct list_round *round = items_of(sim)->rounds;
    for (uint64_t back = sim_below(sim, ROUNDS_IN_REACH); back > 0 && round->next != NULL; back--)
        round = round->next;
    return round;
}

/* Edits a step, gets a new list, or resumes an item of an old one. The view may be old. */
static void rework(struct sim *sim, struct node *node, struct state_view *view, struct buffer *command)
{
    const struct model_items *items = items_of(sim);
    const struct list_round *round = draw_round(sim);
    const uint64_t way = sim_below(sim, 3);
    if (way == 0) {
        resume(view, &round->id, &items->serials[LIST], command);
    } else if (way == 1) {
        resume(view, &round->old_items[sim_below(sim, LIST_LENGTH)], NULL, command);
    } else {
        const enum role role = (enum role)(EXTRACT + sim_below(sim, PIPELINE_JOBS - EXTRACT));
        struct job_spec present;
        if (state_get_spec(view, items->serials[role], &present, &stack_error) == STATUS_OK)
            put_job(sim, node, role, &present, command);
    }

    if (command->size > 0)
        TRACE(sim, NULL, "rework %d (0: a new list, 1: an old item, 2: an edit)", (int)way);
}

/* Skips some of the items that a person can skip. Returns whether this one is, or is to be, left out. */
static bool skip(struct state_view *view, const struct id *id, struct buffer *command)
{
    struct round item = {.id = *id};
    if (state_get_round(view, id, &item.row, &stack_error) != STATUS_OK)
        return false;

    const bool has_level = state_feature_level(view->state) >= LEVEL_OWED_WORK;
    const bool skips = has_level && id->bytes[sizeof id->bytes - 1] % SKIPS_ONE_IN == 0;
    if (skips && state_check_skip(view, &item, &stack_error) == STATUS_OK)
        item_skip_encode(id, "by hand", command);
    return item.row.is_left_out || command->size > 0;
}

/* Cancels, skips or resumes one of the newest rounds, or one of its items. The view may be old. */
static void repair_or_cancel(struct sim *sim, struct state_view *view, struct buffer *command)
{
    struct list_round *round = draw_round(sim);
    const uint64_t item = sim_below(sim, LIST_LENGTH + 1);
    const struct id *id = item < LIST_LENGTH ? &round->items[item] : &round->id;
    if (id_is_zero(id))
        return;

    const bool cancels = sim_below(sim, CANCELS_ONE_IN) == 0;
    round->was_cancelled |= cancels;
    if (cancels)
        round_cancel_encode(id, command);
    else if (!skip(view, id, command))
        resume(view, id, NULL, command);

    char text[ID_TEXT_SIZE];
    id_format("exec_", &round->id, text);
    if (command->size > 0)
        TRACE(sim, NULL, "round %s: %s of item %d (%d: all)", text, cancels ? "cancel" : "resume or skip", (int)item,
              LIST_LENGTH);
}

/* In the end the first job is disabled. */
static void act_as_user(struct sim *sim, struct node *node, struct state_view *view, struct buffer *command)
{
    const struct model_items *items = items_of(sim);
    if (items->job_count < PIPELINE_JOBS) {
        if (!sim->calm)
            put_job(sim, node, (enum role)items->job_count, NULL, command);
        return;
    }

    struct job_spec first;
    if (state_get_spec(view, items->serials[LIST], &first, &stack_error) != STATUS_OK)
        return;
    if (first.enabled == sim->calm)
        job_enable_encode(&(struct job_enable){.id = first.id, .enabled = !sim->calm, .mark_ms = stack_now(sim, node)},
                          command);
    else if (items->rounds == NULL || sim->calm)
        return;
    else if (sim->options.reworks && sim_below(sim, REWORKS_ONE_IN) == 0)
        rework(sim, node, view, command);
    else
        repair_or_cancel(sim, view, command);
}

void items_run(struct sim *sim, struct node *node)
{
    enum { ACTS_ONE_IN = 20 };
    const bool has_pipeline = sim->options.items && !sim->options.new_items;
    if (!has_pipeline || state_feature_level(node->stack->state) < LEVEL_FLOOR || sim_below(sim, ACTS_ONE_IN) > 0)
        return;

    struct state_view view;
    struct buffer command;
    buffer_init(&command, COMMAND_BYTES_MAX);
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    act_as_user(sim, node, &view, &command);
    state_view_end(&view);
    if (command.size > 0)
        (void)leader_forward(sim, node, &command, NULL);
    buffer_deinit(&command);
}
