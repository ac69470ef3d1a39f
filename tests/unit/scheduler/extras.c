/* Commands for resources, dependencies, notifiers, pings and backfills, and what came of them. */
#include "sim.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json.h"

static struct buffer command_buffer(void)
{
    struct buffer buffer;
    buffer_init(&buffer, ENTRY_SIZE_MAX);
    return buffer;
}

enum status sim_put(struct sim *sim, enum resource_kind kind, const char *name, const char *document)
{
    struct buffer command = command_buffer();
    struct resource_put put = {.kind = kind, .document = {document, strlen(document)}};
    (void)snprintf(put.name, sizeof put.name, "%s", name);
    resource_put_encode(&put, &command);
    return sim_user(sim, &command).status;
}

struct sim_job *sim_depend(struct sim *sim, const struct job_spec *spec, const struct sim_job *const *parents,
                           uint32_t count, enum link_on on)
{
    struct buffer command = command_buffer(), items = command_buffer();
    struct job_put put = {.id = id_next(&sim->ids, sim_now(sim)), .spec = *spec, .document = {"{\"name\":\"a\"}", 12}};
    uint32_t before = sim->job_count;
    put.spec.rules.depends_count = count;
    for (uint32_t i = 0; i < count; i++) {
        buffer_append(&items, parents[i]->id.bytes, sizeof parents[i]->id.bytes);
        buffer_append_char(&items, (char)on);
    }
    job_put_encode(&put, &command);
    command_add_field(&command, COMMAND_FIELD_DEPENDS, buffer_bytes(&items));
    buffer_deinit(&items);
    assert_int_equal(sim_user(sim, &command).status, STATUS_OK);
    return &sim->jobs[before];
}

struct sim_job *sim_notifier(struct sim *sim, const char *name, int64_t tells, bool repeats, int64_t group_wait_ms)
{
    struct job_spec spec = sim_spec(name, "@manually");
    (void)snprintf(spec.name, sizeof spec.name, NOTIFIER_PREFIX "%s", name);
    spec.concurrency = CONCURRENCY_ALLOW;
    spec.retry = (struct job_retry){.max_attempts = 5,
                                    .initial_interval_ms = 5 * SECOND,
                                    .max_interval_ms = 5 * MINUTE,
                                    .multiplier_thousandths = 2000};
    spec.rules.tells = tells;
    spec.rules.tells_repeats = repeats;
    spec.rules.group_wait_ms = group_wait_ms;
    return sim_create(sim, &spec);
}

void sim_ping(struct sim *sim, const struct sim_job *job, enum ping_kind kind)
{
    struct buffer command = command_buffer();
    struct ping ping = {.serial = job->serial,
                        .kind = kind,
                        .exit_code = -1,
                        .execution = scheduler_new_id(sim->scheduler, sim_now(sim))};
    ping_encode(&ping, &command);
    assert_int_equal(sim_user(sim, &command).status, STATUS_OK);
}

struct id sim_backfill(struct sim *sim, const struct sim_job *job, int64_t from_ms, int64_t to_ms, int64_t parallel,
                       int64_t total)
{
    struct buffer command = command_buffer();
    struct backfill backfill = {
        .step = BACKFILL_BEGIN,
        .job = job->id,
        .id = id_next(&sim->ids, sim_now(sim)),
        .row = {.from_ms = from_ms, .to_ms = to_ms, .parallel = parallel, .total = total, .cursor_ms = from_ms - 1}};
    backfill_encode(&backfill, &command);
    assert_int_equal(sim_user(sim, &command).status, STATUS_OK);
    return backfill.id;
}

/* --- trouble --- */

static void run_until(struct sim *sim, int64_t at_ms)
{
    if (at_ms > sim_now(sim))
        sim_run_for(sim, at_ms - sim_now(sim));
}

void sim_pass(struct sim *sim, int64_t at_ms, enum sim_trouble trouble)
{
    enum { NEAR_MS = 20, STEP_MS = 5000 };
    run_until(sim, at_ms - NEAR_MS);
    if (trouble == TROUBLE_BEFORE)
        sim_rebuild(sim, false, false);
    if (trouble == TROUBLE_CLOCK_BACK || trouble == TROUBLE_CLOCK_AHEAD)
        sim_set_clock(sim, trouble == TROUBLE_CLOCK_BACK ? -STEP_MS : STEP_MS);
    run_until(sim, at_ms);
    if (trouble == TROUBLE_AT || trouble == TROUBLE_LOST)
        sim_rebuild(sim, false, trouble == TROUBLE_LOST);
    run_until(sim, at_ms + NEAR_MS);
    if (trouble == TROUBLE_AFTER)
        sim_rebuild(sim, false, false);
    if (trouble == TROUBLE_CLOCK_AHEAD)
        sim_run_for(sim, SECOND);
    run_until(sim, at_ms + SECOND);
}

void sim_each(void (*scenario)(struct sim *sim, enum sim_trouble trouble))
{
    static const char *const names[TROUBLE_COUNT] = {
        "no trouble",         "a new leader before", "a new leader at",     "a new leader without the last entries",
        "a new leader after", "a clock set back",    "a clock set forward", "one command in flight",
    };
    for (int trouble = 0; trouble < TROUBLE_COUNT; trouble++) {
        struct sim *sim = sim_new(30 + (uint64_t)trouble);
        (void)fprintf(stderr, "%s\r", names[trouble]);
        sim->delay_ms = 5;
        sim->has_one_flight = trouble == TROUBLE_ONE_FLIGHT;
        if (sim->has_one_flight)
            sim_rebuild(sim, false, false);
        sim_node_up(sim, "n1", 64, NULL);
        scenario(sim, (enum sim_trouble)trouble);
        sim_check_settled(sim);
        sim_check_state(sim);
        sim_free(sim);
    }
}

/* --- messages --- */

struct telling {
    struct sim_told told;
    char names[4096][ID_TEXT_SIZE];
};

static void add_name(struct telling *telling, const char *name)
{
    for (uint32_t i = 0; i < telling->told.runs; i++)
        if (strcmp(telling->names[i], name) == 0)
            return;
    assert_true(telling->told.runs < 4096);
    (void)snprintf(telling->names[telling->told.runs++], ID_TEXT_SIZE, "%s", name);
}

static void read_message(struct telling *telling, const cJSON *context)
{
    const cJSON *event;
    assert_non_null(context);
    telling->told.messages++;
    telling->told.events += (uint32_t)cJSON_GetObjectItemCaseSensitive(context, "total")->valuedouble;
    cJSON_ArrayForEach(event, cJSON_GetObjectItemCaseSensitive(context, "events")) {
        const cJSON *execution = cJSON_GetObjectItemCaseSensitive(event, "execution");
        if (execution != NULL)
            add_name(telling, execution->valuestring);
    }
}

struct sim_told sim_told(struct sim *sim, const struct sim_job *notifier)
{
    static struct telling telling;
    struct state_view view;
    struct buffer text = command_buffer();
    memset(&telling, 0, sizeof telling);
    OK(state_view_begin(sim->state, &view, &failure));
    for (uint32_t i = 0; i < sim->run_count; i++) {
        const struct sim_run *run = sim->runs[i];
        struct execution_row ended;
        struct open_run open;
        cJSON *json = NULL;
        if (run->serial != notifier->serial || run->trigger != TRIGGER_NOTIFICATION)
            continue;
        buffer_clear(&text);
        if (run->status == RUN_PENDING) {
            OK(state_get_open(&view, &run->execution, &open, &failure));
            open_run_json(&open, 0, &text);
        } else {
            OK(state_get_execution(&view, &run->execution, &ended, &failure));
            buffer_append(&text, ended.json.data, ended.json.size);
        }
        OK(json_parse(text.data, text.size, &json, &failure));
        read_message(&telling, cJSON_GetObjectItemCaseSensitive(json, "context"));
        cJSON_Delete(json);
    }
    state_view_end(&view);
    buffer_deinit(&text);
    return telling.told;
}

uint32_t sim_rows(struct sim *sim, enum state_table table)
{
    struct state_view view;
    struct table_rows rows;
    OK(state_view_begin(sim->state, &view, &failure));
    OK(table_rows_load(&view, table, &rows, &failure));
    uint32_t count = rows.count;
    table_rows_free(&rows);
    state_view_end(&view);
    return count;
}
