/* A step with `only_new`, whose source lists files that come and go. Each file that stays listed gets exactly one
 * round. The rest of the model does not see these jobs. */
#include "stack_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "state/sets/items.h"

enum role { INBOX, IMPORT, ROLE_COUNT };
static const char *const names[ROLE_COUNT] = {"new-inbox", "new-import"};
static const char document[] = "{\"name\":\"a\",\"params\":{\"file\":{}}}";

enum { FILES_MAX = 700, BURST = 300 /* more than one entry creates */, OUTPUTS_SIZE = 16 + 4 * FILES_MAX };

struct file {
    bool is_listed; /* a file that has left never returns */
    struct id round;
};

struct model_new_items {
    uint64_t serials[ROLE_COUNT];
    struct id ids[ROLE_COUNT];
    uint32_t job_count;
    struct file files[FILES_MAX];
    uint32_t file_count;
    char outputs[OUTPUTS_SIZE];
};

static struct model_new_items *model_of(struct sim *sim)
{
    const size_t size = sizeof(struct model_new_items);
    if (sim->model->new_items == NULL)
        sim->model->new_items = memset(sim_alloc(sim, size), 0, size);
    return sim->model->new_items;
}

/* --- the rules --- */

/* ROLE_COUNT: the change is of another job. */
static enum role role_of(struct sim *sim, const struct state_change *change)
{
    struct model_new_items *model = model_of(sim);
    for (uint32_t i = 0; i < model->job_count; i++)
        if (model->serials[i] == change->serial)
            return (enum role)i;
    if (change->kind != CHANGE_JOB || model->job_count == ROLE_COUNT)
        return ROLE_COUNT;

    struct job_spec spec;
    STACK_OK(sim, job_spec_decode(change->serial, change->row, &spec, &stack_error));
    if (strcmp(spec.name, names[model->job_count]) != 0)
        return ROLE_COUNT;
    model->serials[model->job_count] = change->serial;
    model->ids[model->job_count] = spec.id;
    return (enum role)model->job_count++;
}

static void note_item(struct sim *sim, struct node *node, const struct state_change *change)
{
    struct state_view view;
    struct round round;
    struct item_row item;
    struct value name;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    STACK_OK(sim, state_find_round(&view, &change->execution, &round, &stack_error));
    const enum status status = state_find_item(&view, &round, &item, &stack_error);
    if (status == STATUS_NOT_FOUND && change->kind == CHANGE_CLOSED) { /* The source gave no list. */
        state_view_end(&view);
        return;
    }

    STACK_OK(sim, status);
    sim_require(sim, values_find(item.values, "file", &name), "new items: each has its values", NULL);
    struct file *file = &model_of(sim)->files[strtoul(name.text, NULL, 10)];
    TRACE(sim, NULL, "file %s has a run", name.text);
    state_view_end(&view);

    const bool is_only_round = id_is_zero(&file->round) || id_compare(&file->round, &round.id) == 0;
    sim_require(sim, is_only_round, "new items: a file gets a second round", NULL);
    sim_require(sim, change->kind == CHANGE_OPEN, "new items: a file is skipped", NULL);
    file->round = round.id;
}

static void open_run(struct sim *sim, const struct state_change *change)
{
    struct model_run *run = sim_alloc(sim, sizeof *run);
    *run = (struct model_run){.execution = change->execution, .serial = change->serial};
    sim->model->open_count++;
    sim->model->run_count++;
    STACK_OK(sim, map_put(&sim->model->runs, run->execution.bytes, sizeof(struct id), run, NULL));
}

bool new_items_take_change(struct sim *sim, struct node *node, const struct state_change *change)
{
    if (!sim->options.new_items)
        return false;
    const enum role role = role_of(sim, change);
    if (role == ROLE_COUNT)
        return change->kind == CHANGE_RESOURCE; /* The only one is the pause of the step. */

    const bool is_opened = change->kind == CHANGE_OPEN && model_find(sim, &change->execution) == NULL;
    const bool is_skipped = change->kind == CHANGE_CLOSED && !change->was_open;
    if (role == IMPORT && (is_opened || is_skipped))
        note_item(sim, node, change);
    if (is_opened)
        open_run(sim, change);
    if (change->kind == CHANGE_CLOSED && change->was_open)
        sim->model->open_count--;
    return true;
}

static bool lacks_round(const struct model_new_items *model)
{
    for (uint32_t i = 0; i < model->file_count; i++)
        if (model->files[i].is_listed && id_is_zero(&model->files[i].round))
            return true;
    return false;
}

void new_items_end(struct sim *sim)
{
    if (sim->options.new_items)
        sim_require(sim, !lacks_round(model_of(sim)), "new items: in the end, each listed file has a round", NULL);
}

struct bytes new_items_outputs(struct sim *sim, const struct attempt *attempt)
{
    struct model_new_items *model = model_of(sim);
    const struct model_run *run = model_find(sim, &attempt->execution);
    if (run == NULL || run->serial != model->serials[INBOX] || attempt->outcome != RUN_SUCCESS)
        return (struct bytes){NULL, 0};

    static const char head[] = "list\0t\n";
    char *at = mempcpy(model->outputs, head, sizeof head);
    at--;
    for (uint32_t i = 0; i < model->file_count; i++)
        if (model->files[i].is_listed)
            at += snprintf(at, sizeof "999\n", "%u\n", i % FILES_MAX);
    return (struct bytes){model->outputs, (size_t)(at - model->outputs) + 1};
}

/* --- users --- */

/* Gives the job new random settings. `present` NULL: it creates the job, and the source begins disabled. */
static void put_job(struct sim *sim, struct node *node, enum role role, const struct job_spec *present,
                    struct buffer *command)
{
    const struct model_new_items *model = model_of(sim);
    struct job_put put = {.id = present != NULL ? present->id : id_next(&sim->model->ids, stack_now(sim, node)),
                          .expected_version = present != NULL ? present->version : 0,
                          .mark_ms = stack_now(sim, node),
                          .spec = leader_draw_spec(sim, 0),
                          .document = {document, strlen(document)}};
    (void)snprintf(put.spec.name, sizeof put.spec.name, "%s", names[role]);
    put.spec.enabled = role == IMPORT;
    /* A simulated node that is no member registers too, and loses each run that it gets. */
    put.spec.placement = sim->calm ? PLACEMENT_LEADER : PLACEMENT_ANY;
    put.spec.concurrency = CONCURRENCY_FORBID;
    put.spec.schedules[0] = role == INBOX ? "*/3 * * * * *" : "@manually";
    put.spec.rules = (struct job_rules){.outputs = texts_one("list")};

    char source[ID_TEXT_SIZE], use[ID_TEXT_SIZE + sizeof ".list"];
    id_format(JOB_ID_PREFIX, &model->ids[INBOX], source);
    (void)snprintf(use, sizeof use, "%s.list", source);
    if (role == IMPORT) {
        put.spec.max_concurrent = 20;
        put.spec.rules = (struct job_rules){.depends_count = 1,
                                            .fans_out = 1,
                                            .param_names = texts_one("file"),
                                            .list_output = texts_one(use),
                                            .value_uses = texts_one(use),
                                            .only_new = 1,
                                            .settle_ms = (int64_t)sim_below(sim, 3) * 4000};
    }
    job_put_encode(&put, command);
    if (role == INBOX || present != NULL)
        return;

    uint8_t link[sizeof(struct id) + 1] = {[sizeof(struct id)] = LINK_ON_SUCCESS};
    memcpy(link, model->ids[INBOX].bytes, sizeof(struct id));
    command_add_field(command, COMMAND_FIELD_DEPENDS, (struct bytes){link, sizeof link});
}

static void change_files(struct sim *sim)
{
    struct model_new_items *model = model_of(sim);
    const uint64_t arrivals = sim_below(sim, 100) == 0 ? BURST : sim_below(sim, 3);
    for (uint64_t i = 0; i < arrivals && model->file_count < FILES_MAX; i++)
        model->files[model->file_count++].is_listed = true;
    if (model->file_count > 0)
        model->files[sim_below(sim, model->file_count)].is_listed = false;
}

static void pause_step(struct sim *sim, struct node *node, struct buffer *command)
{
    char text[160], from[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE];
    time_format(stack_now(sim, node), from);
    time_format(stack_now(sim, node) + 1000 + (int64_t)sim_below(sim, 20000), until);
    (void)snprintf(text, sizeof text, "{\"from\":\"%s\",\"until\":\"%s\",\"jobs\":[\"%s\"]}", from, until,
                   names[IMPORT]);
    resource_put_encode(&(struct resource_put){.kind = RESOURCE_PAUSE, .name = "p", .document = {text, strlen(text)}},
                        command);
}

/* A node whose clock is ahead can create a pause that lasts for hours. */
static void end_pause(struct state_view *view, struct buffer *command)
{
    struct resource_row pause;
    if (state_get_resource(view, RESOURCE_PAUSE, "p", &pause, &stack_error) == STATUS_OK)
        resource_put_encode(&(struct resource_put){.kind = RESOURCE_PAUSE, .name = "p"}, command);
}

static void set_enabled(struct sim *sim, struct node *node, const struct job_spec *job, bool is_enabled,
                        struct buffer *command)
{
    if (job->enabled != is_enabled)
        job_enable_encode(&(struct job_enable){.id = job->id, .enabled = is_enabled, .mark_ms = stack_now(sim, node)},
                          command);
}

/* In the end the source lists until each file has a round, and is then disabled. The view may be old. */
static void act_as_user(struct sim *sim, struct node *node, struct state_view *view, struct buffer *command)
{
    const struct model_new_items *model = model_of(sim);
    if (model->job_count < ROLE_COUNT) {
        if (!sim->calm)
            put_job(sim, node, (enum role)model->job_count, NULL, command);
        return;
    }

    struct job_spec jobs[ROLE_COUNT];
    for (int role = INBOX; role < ROLE_COUNT; role++)
        if (state_get_spec(view, model->serials[role], &jobs[role], &stack_error) != STATUS_OK)
            return;

    if (sim->calm && jobs[INBOX].placement != PLACEMENT_LEADER) {
        put_job(sim, node, INBOX, &jobs[INBOX], command);
        return;
    }

    const uint64_t way = sim->calm ? 0 : sim_below(sim, 20);
    if (way == 0)
        set_enabled(sim, node, &jobs[IMPORT], true, command);
    if (command->size == 0)
        set_enabled(sim, node, &jobs[INBOX], !sim->calm || lacks_round(model), command);
    if (command->size == 0 && sim->calm)
        end_pause(view, command);
    if (command->size > 0 || way == 0)
        return;

    if (way == 1)
        set_enabled(sim, node, &jobs[IMPORT], false, command);
    else if (way == 2)
        pause_step(sim, node, command);
    else if (way < 6)
        put_job(sim, node, IMPORT, &jobs[IMPORT], command);
    else
        change_files(sim);
}

void new_items_run(struct sim *sim, struct node *node)
{
    enum { ACTS_ONE_IN = 20 };
    const bool may_act = sim->options.new_items && state_feature_level(node->stack->state) == FEATURE_LEVEL;
    if (!may_act || sim_below(sim, ACTS_ONE_IN) > 0)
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
