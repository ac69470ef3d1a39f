#include "pipeline.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "state/rows/members.h"
#include "state/tables.h"

struct pipeline *pipeline_new(const char *backend, uint64_t seed)
{
    struct pipeline *p = calloc(1, sizeof *p);
    assert_non_null(p);
    p->f = fixture_open(backend, 0);
    p->node = node_up(p->f, "n1", 1);
    p->principal = "ann";
    random_seed(&p->random, seed);
    for (int i = 0; i < LETTERS; i++) {
        struct test_job *job = &p->jobs[i];
        job->spec = spec_named((char[]){(char)('a' + i), '\0'});
        job->spec.schedules[0] = "@manually";
        job->spec.concurrency = CONCURRENCY_ALLOW;
        job->spec.max_concurrent = 0;
        job->spec.retry.max_attempts = 1;
        job->outcome = RUN_SUCCESS;
    }
    return p;
}

void pipeline_free(struct pipeline *p)
{
    fixture_close(p->f);
    free(p);
}

/* --- jobs --- */

void put_with_parents(struct fixture *f, struct job_spec *spec, struct bytes items)
{
    struct buffer command = command_buffer();
    struct state_view view;
    struct job_row row;
    char document[200];
    (void)snprintf(document, sizeof document, "{\"name\":\"%.20s\",\"timeout\":%d}", spec->name, (int)spec->timeout_ms);
    if (spec->version == 0)
        spec->id = fixture_id(f);
    spec->rules.depends_count = (int64_t)(items.size / (sizeof(struct id) + 1));
    job_put_encode(
        &(struct job_put){
            .id = spec->id, .expected_version = spec->version, .spec = *spec, .document = {document, strlen(document)}},
        &command);
    command_add_field(&command, COMMAND_FIELD_DEPENDS, items);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_job(&view, &spec->id, &row, &failure));
    spec->serial = row.serial;
    spec->version = row.version;
    state_view_end(&view);
}

void pipeline_put(struct pipeline *p, char letter, const char *parents)
{
    struct test_job *job = JOB(p, letter);
    struct buffer items = command_buffer();
    memset(job->on, 0, sizeof job->on);
    for (const char *at = parents; *at != '\0' && *at != ' '; at++) {
        if (!islower((unsigned char)*at))
            continue;
        job->on[*at - 'a'] = at[1] == '!' ? LINK_ON_FAILED : at[1] == '?' ? LINK_ON_ANY : LINK_ON_SUCCESS;
        buffer_append(&items, &JOB(p, *at)->spec.id, sizeof(struct id));
        buffer_append_char(&items, (char)job->on[*at - 'a']);
    }
    put_with_parents(p->f, &job->spec, items.size > 0 ? buffer_bytes(&items) : (struct bytes){"", 0});
    buffer_deinit(&items);
}

void pipeline_put_all(struct pipeline *p, const char *jobs)
{
    for (const char *at = jobs; *at != '\0'; at += strcspn(at, " "), at += *at == ' ')
        pipeline_put(p, *at, at + 1);
}

static struct test_job *job_of(struct pipeline *p, uint64_t serial)
{
    struct test_job *job = p->jobs;
    while (job < p->jobs + LETTERS - 1 && job->spec.serial != serial)
        job++;
    assert_int_equal(job->spec.serial, serial);
    return job;
}

static int count_jobs(const struct pipeline *p)
{
    int count = 0;
    while (count < LETTERS && p->jobs[count].spec.serial != 0)
        count++;
    return count;
}

/* --- runs --- */

static enum status send(struct pipeline *p, struct buffer *command)
{
    struct command_origin origin = {.principal = ""};
    (void)snprintf(origin.principal, sizeof origin.principal, "%s", p->principal);
    if (command_format_of(buffer_bytes(command)) == COMMAND_FORMAT)
        command_raise(command, &origin);
    else
        command_sign(command, &origin);
    return fixture_apply(p->f, command).status;
}

static struct buffer trigger_command(struct pipeline *p, struct test_job *job, const struct trigger_cause *cause)
{
    struct buffer command = command_buffer();
    job->run = fixture_id(p->f);
    job->created_tick = ++p->tick;
    trigger_run_encode(&(struct trigger_run){.job = job->spec.id, .execution = job->run, .node = p->node}, &command);
    trigger_cause_encode(cause, &command);
    return command;
}

struct id pipeline_trigger(struct pipeline *p, char letter, const struct trigger_cause *cause)
{
    struct trigger_cause own = cause != NULL ? *cause : (struct trigger_cause){.event_count = 0};
    own.trigger = own.trigger == TRIGGER_REPLAY ? TRIGGER_REPLAY : TRIGGER_MANUAL;
    p->f->now_ms += 1000;
    struct buffer command = trigger_command(p, JOB(p, letter), &own);
    assert_int_equal(send(p, &command), STATUS_OK);
    return JOB(p, letter)->run;
}

static void look_at_values(struct pipeline *p, struct test_job *job, const struct id *execution)
{
    struct buffer text = command_buffer();
    struct json_writer w = json_writer_on(&text);
    struct state_view view;
    struct open_run run;
    OK(state_view_begin(p->f->state, &view, &failure));
    OK(state_get_open(&view, execution, &run, &failure));
    json_object_begin(&w);
    values_write(&w, "p", run.extras.params);
    (void)snprintf(job->params, sizeof job->params, "%s", text.size > 1 ? text.data + strlen("{\"p\":") : "");
    for (int i = 0; i < count_jobs(p); i++) {
        struct value value = {.text = "0"};
        const enum status status =
            state_find_output(&view, run_round(&run), &p->jobs[i].spec.id, "v", &value, &failure);
        assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
        job->saw[i] = (uint32_t)atoi(value.text);
    }
    state_view_end(&view);
    buffer_deinit(&text);
}

static void end_run(struct pipeline *p, const struct id *execution)
{
    const struct open_run run = need_open_run(p->f, execution);
    struct test_job *job = job_of(p, run.serial);
    struct run_report item = report_of(p->f, execution, REPORT_FINISHED);
    struct buffer outputs = command_buffer();
    char number[DECIMAL_TEXT_SIZE];
    look_at_values(p, job, execution);
    job->ended_tick = ++p->tick;
    (void)decimal_format(100 + p->tick, number);
    values_add(&outputs, "v", VALUE_TEXT, number);
    item.outputs = buffer_bytes(&outputs);
    item.outcome = run.cancel != REASON_NONE ? RUN_CANCELLED : job->outcome;
    item.exit_code = job->exit_code;
    job->runs++;
    job->successes += item.outcome == RUN_SUCCESS;
    job->gave = item.outcome != RUN_CANCELLED ? 100 + p->tick : 0;
    assert_int_equal(report(p->f, &item).status, STATUS_OK);
    buffer_deinit(&outputs);
}

/* One of the events and open runs, each with the same chance. */
struct choice {
    struct pipeline *p;
    uint32_t count;
    struct event_key key;
    struct event_row event; /* kind NONE: `run` */
    struct id run;
};

static bool choose(void *arg, struct bytes key, struct bytes row)
{
    struct choice *c = arg;
    struct open_run run;
    if (key.size == sizeof(struct id)) {
        OK(open_run_decode(key.data, row, &run, &failure));
        if (run.phase != PHASE_ASSIGNED || (job_of(c->p, run.serial)->is_held && run.cancel == REASON_NONE))
            return true;
    }
    if (random_below(&c->p->random, ++c->count) != 0)
        return true;
    c->event.kind = EVENT_NONE;
    memcpy(key.size == sizeof(struct id) ? c->run.bytes : c->key.bytes, key.data, key.size);
    if (key.size != sizeof(struct id))
        OK(row_decode(&events_table, row, &c->event, &failure));
    return true;
}

bool pipeline_step(struct pipeline *p)
{
    struct choice c = {.p = p};
    struct state_view view;
    struct buffer command = command_buffer();
    OK(state_view_begin(p->f->state, &view, &failure));
    OK(state_walk_table(&view, STATE_EVENTS, (struct bytes){NULL, 0}, false, choose, &c, &failure));
    OK(state_walk_table(&view, STATE_OPEN, (struct bytes){NULL, 0}, false, choose, &c, &failure));
    state_view_end(&view);
    p->f->now_ms++;
    if (c.count == 0)
        return false;
    if (c.event.kind == EVENT_NONE) {
        end_run(p, &c.run);
        return true;
    }
    if (c.event.kind == EVENT_START)
        command = trigger_command(
            p, job_of(p, (uint64_t)c.event.serial),
            &(struct trigger_cause){.trigger = id_is_zero(&c.event.job) ? TRIGGER_DEPENDENCY : TRIGGER_REPLAY,
                                    .scheduled_ms = c.event.scheduled_ms,
                                    .event_count = 1,
                                    .events = &(struct caused_event){c.key, true}});
    else
        follow_encode(&c.key, 1, &command);
    if (command_format_of(buffer_bytes(&command)) == COMMAND_FORMAT)
        command_raise(&command, NULL);
    assert_int_equal(fixture_apply(p->f, &command).status, STATUS_OK);
    return true;
}

void pipeline_finish(struct pipeline *p)
{
    for (int steps = 0; pipeline_step(p); steps++)
        assert_true(steps < 100000);
}

void pipeline_forget(struct pipeline *p)
{
    for (int i = 0; i < LETTERS; i++)
        p->jobs[i].runs = p->jobs[i].successes = 0;
}

/* --- rounds --- */

static void note_actions(struct pipeline *p, const struct resume_plan *plan)
{
    memset(p->actions, 0, sizeof p->actions);
    for (int i = 0; i < count_jobs(p); i++) {
        const struct resume_step *step = resume_plan_find(plan, p->jobs[i].spec.serial);
        p->actions[i] = step == NULL ? '-' : (step->is_changed ? "KRMF" : "krmf")[step->action];
    }
}

enum status pipeline_resume(struct pipeline *p, const struct id *id, const char *from, const char *marks,
                            struct buffer *ret_command)
{
    const struct round round = round_of(p, id);
    uint64_t serials[2 * LETTERS];
    struct resume_mark marked[2 * LETTERS];
    struct resume_request request = {.from = serials,
                                     .marks = marked,
                                     .from_count = (uint32_t)strlen(from),
                                     .mark_count = (uint32_t)strlen(marks),
                                     .repeat = REPEAT_EVERYWHERE};
    struct resume_plan plan;
    struct state_view view;
    struct buffer command = command_buffer();
    for (uint32_t i = 0; i < request.from_count; i++)
        serials[i] = JOB(p, from[i])->spec.serial;
    for (uint32_t i = 0; i < request.mark_count; i++)
        marked[i] = (struct resume_mark){.serial = JOB(p, marks[i])->spec.serial, .outputs = LIST("v\0t7")};
    OK(state_view_begin(p->f->state, &view, &failure));
    const enum status status = resume_plan_init(&plan, &view, &round, &request, &p->refusal);
    state_view_end(&view);
    if (status)
        return status;
    note_actions(p, &plan);
    round_resume_encode(&round, &request, &plan, ret_command != NULL ? ret_command : &command);
    resume_plan_deinit(&plan);
    return ret_command != NULL ? STATUS_OK : send(p, &command);
}

enum status pipeline_cancel(struct pipeline *p, const struct id *round)
{
    struct buffer command = command_buffer();
    round_cancel_encode(round, &command);
    return send(p, &command);
}

void pipeline_sweep(struct pipeline *p, struct sweep sweep, uint32_t kept)
{
    do {
        struct buffer command = command_buffer();
        sweep_encode(&sweep, &command);
        sweep_add_audit(&command, 0);
        if (kept > 0)
            sweep_add_kept(&command, kept);
        sweep.from = fixture_apply(p->f, &command).sweep_next;
    } while (!id_is_zero(&sweep.from));
}

struct round round_of(struct pipeline *p, const struct id *id)
{
    struct state_view view;
    struct round round;
    OK(state_view_begin(p->f->state, &view, &failure));
    assert_int_equal(state_find_round(&view, id, &round, &failure), STATUS_OK);
    state_view_end(&view);
    return round;
}

const char *steps_of(struct pipeline *p, const struct id *id)
{
    static char text[LETTERS + 1];
    const struct round round = round_of(p, id);
    struct state_view view;
    struct step_row step;
    memset(text, 0, sizeof text);
    memset(text, '-', (size_t)count_jobs(p));
    OK(state_view_begin(p->f->state, &view, &failure));
    for (uint64_t serial = 0; state_next_step(&view, &round, serial, &serial, &step, &failure) == STATUS_OK;)
        text[job_of(p, serial) - p->jobs] =
            step_has_result(&step) && step.end.reason == REASON_MARKED_DONE ? 'd' : "oosffcfbwn"[step_status(&step)];
    state_view_end(&view);
    return text;
}

const char *runs_of(struct pipeline *p)
{
    static char text[LETTERS + 1];
    memset(text, 0, sizeof text);
    for (int i = 0; i < count_jobs(p); i++)
        text[i] = (char)('0' + p->jobs[i].runs);
    return text;
}
