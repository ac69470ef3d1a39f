/* Resume on random graphs, and on a wide one. */
#include <stdio.h>
#include <stdlib.h>

#include "pipeline.h"
#include "../../seeds.h"
#include "state/sets/sets.h"
#include "state/tables.h"

enum { JOBS = 9 };

static bool one_in(struct pipeline *p, uint64_t count)
{
    return random_below(&p->random, count) == 0;
}

/* Each job has a parent before it, so a round of `a` reaches all. */
static struct pipeline *random_pipeline(uint64_t seed, bool has_conditions)
{
    struct pipeline *p = pipeline_new("lmdb", seed);
    p->f->unchecked = seed % 4 != 0;
    for (int i = 0; i < JOBS; i++) {
        char parents[2 * JOBS + 1] = "", *at = parents;
        const int sure = i > 0 ? (int)random_below(&p->random, (uint64_t)i) : -1;
        for (int k = 0; k < i; k++) {
            if (k != sure && !one_in(p, 4))
                continue;
            *at++ = (char)('a' + k);
            if (has_conditions && one_in(p, 4))
                *at++ = one_in(p, 3) ? '!' : '?';
        }
        p->jobs[i].spec.rules.depends_any = has_conditions && one_in(p, 4);
        p->jobs[i].spec.rules.params = LIST("x\0tdefault");
        pipeline_put(p, (char)('a' + i), parents);
    }
    return p;
}

static void for_seeds(void (*test)(uint64_t seed))
{
    for (struct seeds seeds = seeds_of(12); seeds_next(&seeds);)
        test(seeds.current);
}

static void choose_failures(struct pipeline *p, uint64_t rate)
{
    for (int i = 0; i < JOBS; i++)
        p->jobs[i].outcome = one_in(p, rate) ? RUN_FAILED : RUN_SUCCESS;
}

/* --- the model: letters as in steps_of and `actions` --- */

struct model {
    char steps[JOBS + 1], actions[JOBS + 1], runs[JOBS + 1];
};

static char verdict_of(enum link_on on, char parent)
{
    if (on == LINK_ON_FAILED)
        return parent == 'f' ? 'r' : 'n';
    return parent == 's' || parent == 'd' || (on == LINK_ON_ANY && parent == 'f') ? 'r' : parent == 'n' ? 'n' : 'b';
}

static char verdict_of_parents(const struct test_job *job, const char *steps)
{
    char verdicts[JOBS + 1] = "", *at = verdicts;
    for (int k = 0; k < JOBS; k++)
        if (job->on[k] != 0)
            *at++ = verdict_of(job->on[k], steps[k]);
    const char *order = job->spec.rules.depends_any ? "rbn" : "nbr";
    while (order[1] != '\0' && strchr(verdicts, *order) == NULL)
        order++;
    return *order;
}

/* Whether the parents that keep their results prevent the job from running. */
static bool is_held_back(const struct test_job *job, const struct model *m)
{
    int met = 0, unmet = 0;
    for (int k = 0; k < JOBS; k++)
        if (job->on[k] != 0)
            ++*(m->actions[k] != 'k' || verdict_of(job->on[k], m->steps[k]) == 'r' ? &met : &unmet);
    return unmet > 0 && !(job->spec.rules.depends_any && met > 0);
}

static struct model predict(const struct pipeline *p, const char *before, const char *from, const char *marks)
{
    struct model m = {.steps = ""};
    for (int i = 0; i < JOBS; i++) {
        const struct test_job *job = &p->jobs[i];
        const bool is_root = from[0] != '\0' ? strchr(from, 'a' + i) != NULL : before[i] == 'f';
        bool is_below = false;
        for (int k = 0; k < i; k++)
            is_below |= job->on[k] != 0 && m.actions[k] != 'k';
        m.actions[i] = strchr(marks, 'a' + i) != NULL ? 'm' : is_below ? 'f' : is_root ? 'r' : 'k';
        m.steps[i] = m.actions[i] == 'k'   ? before[i]
                     : m.actions[i] == 'm' ? 'd'
                     : m.actions[i] == 'r' ? 'r'
                                           : verdict_of_parents(job, m.steps);
        m.runs[i] = m.steps[i] == 'r' ? '1' : '0';
        if (m.steps[i] == 'r')
            m.steps[i] = job->outcome == RUN_SUCCESS ? 's' : 'f';
    }
    return m;
}

/* Each run came after its repeated parents, with their newest outputs and the parameters of the round. */
static void check_runs(struct pipeline *p, const char *steps)
{
    for (const struct test_job *job = p->jobs; job < p->jobs + JOBS; job++) {
        for (int k = 0; k < JOBS && job->runs > 0; k++) {
            if (job->on[k] == 0)
                continue;
            assert_true(p->jobs[k].ended_tick < job->created_tick);
            assert_int_equal(job->saw[k], steps[k] == 's' || steps[k] == 'f' ? p->jobs[k].gave
                                          : steps[k] == 'd'                  ? 7
                                                                             : 0);
        }
        if (job->runs > 0)
            assert_string_equal(job->params, "{\"x\":\"given\"}");
    }
}

static void resume_at_random(struct pipeline *p, const struct id *round, uint64_t seed)
{
    char before[JOBS + 1], from[JOBS + 1] = "", marks[JOBS + 1] = "";
    const bool names_steps = one_in(p, 2);
    memcpy(before, steps_of(p, round), sizeof before);
    for (int i = 0; i < JOBS; i++) {
        if (before[i] != 's' && one_in(p, 6))
            marks[strlen(marks)] = (char)('a' + i);
        else if (names_steps && one_in(p, 4))
            from[strlen(from)] = (char)('a' + i);
    }
    choose_failures(p, 6);
    pipeline_forget(p);
    const struct model m = predict(p, before, from, marks);
    const enum status status = pipeline_resume(p, round, from, marks, NULL);
    pipeline_finish(p);
    for (const char *named = from; *named != '\0'; named++) {
        if (!is_held_back(JOB(p, *named), &m))
            continue;
        assert_int_equal(status, STATUS_CONFLICT);
        assert_non_null(strstr(p->refusal.message, "because its parent"));
        assert_string_equal(steps_of(p, round), before);
        return;
    }
    assert_int_equal(status, strspn(m.actions, "k") == JOBS ? STATUS_CONFLICT : STATUS_OK);
    if ((!status && strcmp(p->actions, m.actions) != 0) || strcmp(steps_of(p, round), m.steps) != 0 ||
        strcmp(runs_of(p), m.runs) != 0)
        fail_msg("seed %llu: %s, from \"%s\", marks \"%s\" gave %s %s %s instead of %s %s %s", (unsigned long long)seed,
                 before, from, marks, p->actions, steps_of(p, round), runs_of(p), m.actions, m.steps, m.runs);
    check_runs(p, m.steps);
    const struct round_row row = round_of(p, round).row;
    assert_int_equal(round_status(&row), strchr(m.steps, 'f')   ? RUN_FAILED
                                         : strchr(m.steps, 'b') ? RUN_SKIPPED
                                                                : RUN_SUCCESS);
}

static void follow_model(uint64_t seed)
{
    struct pipeline *p = random_pipeline(seed, true);
    choose_failures(p, 4);
    const struct id round = pipeline_trigger(p, 'a', &(struct trigger_cause){.params = LIST("x\0tgiven")});
    pipeline_finish(p);
    for (int i = 0; i < 4; i++)
        resume_at_random(p, &round, seed);
    pipeline_sweep(p, (struct sweep){.before_ms = INT64_MAX}, 0);
    assert_true(count_rows(p->f, STATE_ROUNDS) <= JOBS); /* the newest failures */
    pipeline_free(p);
}

void resumes_follow_a_model(void **state)
{
    (void)state;
    for_seeds(follow_model);
}

/* --- resumes and cancels while the round is open --- */

static void interrupt(uint64_t seed)
{
    struct pipeline *p = random_pipeline(seed, false);
    choose_failures(p, 3);
    const struct id round = pipeline_trigger(p, 'a', &(struct trigger_cause){.params = LIST("x\0tgiven")});
    for (int i = 0; i < 100; i++) {
        const enum status status = one_in(p, 4)    ? pipeline_resume(p, &round, "", "", NULL)
                                   : one_in(p, 30) ? pipeline_cancel(p, &round)
                                                   : STATUS_OK;
        assert_true(status == STATUS_OK || status == STATUS_CONFLICT);
        if (one_in(p, 5))
            choose_failures(p, 3);
        (void)pipeline_step(p);
    }
    for (int i = 0; i < JOBS; i++)
        p->jobs[i].outcome = RUN_SUCCESS;
    pipeline_finish(p);
    (void)pipeline_resume(p, &round, "", "", NULL);
    pipeline_finish(p);
    for (int i = 0; i < JOBS; i++)
        if (steps_of(p, &round)[i] != 's' || p->jobs[i].successes != 1)
            fail_msg("seed %llu: %s; job %c succeeded %u times", (unsigned long long)seed, steps_of(p, &round), 'a' + i,
                     p->jobs[i].successes);
    check_runs(p, steps_of(p, &round));
    pipeline_free(p);
}

void interrupted_rounds_run_each_job_once(void **state)
{
    (void)state;
    for_seeds(interrupt);
}

/* --- a wide round --- */

struct events {
    uint32_t count;
    struct event_key keys[FOLLOW_LINKS_MAX];
    struct event_row rows[FOLLOW_LINKS_MAX];
};

static bool take_event(void *arg, struct bytes key, struct bytes row)
{
    struct events *events = arg;
    memcpy(events->keys[events->count].bytes, key.data, key.size);
    OK(row_decode(&events_table, row, &events->rows[events->count], &failure));
    return ++events->count < FOLLOW_LINKS_MAX;
}

/* Answers all events; the runs get no node. No entry writes more than a part of the round. */
static void answer_events(struct fixture *f)
{
    static struct events events;
    struct state_view view;
    do {
        events.count = 0;
        OK(state_view_begin(f->state, &view, &failure));
        OK(state_walk_table(&view, STATE_EVENTS, (struct bytes){NULL, 0}, false, take_event, &events, &failure));
        state_view_end(&view);
        for (uint32_t i = 0; i < events.count; i++) {
            struct buffer command = command_buffer();
            if (events.rows[i].kind == EVENT_START) {
                trigger_run_encode(&(struct trigger_run){.job = spec_of(f, (uint64_t)events.rows[i].serial).id,
                                                         .execution = fixture_id(f)},
                                   &command);
                trigger_cause_encode(&(struct trigger_cause){.trigger = TRIGGER_DEPENDENCY,
                                                             .scheduled_ms = events.rows[i].scheduled_ms,
                                                             .event_count = 1,
                                                             .events = &(struct caused_event){events.keys[i], true}},
                                     &command);
            } else {
                follow_encode(&events.keys[i], 1, &command);
            }
            assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
            assert_true(count_changes(f, CHANGE_CLOSED) <= FOLLOW_LINKS_MAX);
        }
    } while (events.count > 0);
}

static void add_wide_part(struct pipeline *p, int64_t width)
{
    struct buffer top = command_buffer(), all = command_buffer();
    struct job_spec spec;
    buffer_append(&top, &JOB(p, 'a')->spec.id, sizeof(struct id));
    buffer_append_char(&top, LINK_ON_SUCCESS);
    for (int64_t i = 0; i <= width; i++) {
        char name[32];
        (void)snprintf(name, sizeof name, "step-%d", (int)i);
        spec = spec_named(name);
        put_with_parents(p->f, &spec, buffer_bytes(i < width ? &top : &all));
        buffer_append(&all, &spec.id, sizeof(struct id));
        buffer_append_char(&all, LINK_ON_SUCCESS);
    }
    buffer_deinit(&top);
    buffer_deinit(&all);
}

void a_wide_round_takes_several_entries(void **state)
{
    const char *given = getenv("CHRONOS_TEST_WIDTH");
    const int64_t width = given != NULL ? atoi(given) : FOLLOW_LINKS_MAX + 20;
    struct pipeline *p = pipeline_new("lmdb", 1);
    (void)state;
    p->f->unchecked = true;
    pipeline_put(p, 'a', "");
    add_wide_part(p, width);
    const struct id round = pipeline_trigger(p, 'a', NULL);
    assert_int_equal(finish(p->f, &round, RUN_FAILED).status, STATUS_OK);
    answer_events(p->f);
    assert_int_equal(round_of(p, &round).row.counts[RUN_SKIPPED], width + 1);

    assert_int_equal(pipeline_resume(p, &round, "", "a", NULL), STATUS_OK);
    assert_int_equal(round_of(p, &round).row.counts[STEP_WAITING], FOLLOW_LINKS_MAX);
    assert_int_equal(pipeline_resume(p, &round, "", "", NULL), STATUS_CONFLICT);
    answer_events(p->f);
    assert_int_equal(count_rows(p->f, STATE_OPEN), width);
    assert_int_equal(round_of(p, &round).row.counts[STEP_WAITING], 1);

    assert_int_equal(pipeline_cancel(p, &round), STATUS_OK);
    assert_int_equal(count_rows(p->f, STATE_OPEN), width - FOLLOW_LINKS_MAX + 1);
    answer_events(p->f);
    const struct round_row row = round_of(p, &round).row;
    assert_int_equal(round_status(&row), RUN_CANCELLED);
    assert_int_equal(row.counts[RUN_CANCELLED], width);

    pipeline_sweep(p, (struct sweep){.max_bytes = 1}, 0);
    assert_int_equal(count_rows(p->f, STATE_ROUNDS), 1); /* the newest failure of `a` */
    pipeline_free(p);
}

/* --- checks of rounds with items --- */

enum { ITEMS = 5 };

/* `b` has the list, and `f` and `g` gather. */
static void put_with_items(struct pipeline *p, const char *jobs)
{
    struct buffer list = command_buffer();
    for (int i = 0; i < ITEMS; i++) {
        const char values[] = {'n', '\0', 't', (char)('0' + i), '\0'};
        sets_add(&list, LIST(values));
    }

    JOB(p, 'b')->spec.rules = (struct job_rules){.fans_out = 1, .list = buffer_bytes(&list), .param_names = LIST("n")};
    JOB(p, 'f')->spec.rules.gathers = JOB(p, 'g')->spec.rules.gathers = 1;
    pipeline_put_all(p, jobs);
    JOB(p, 'b')->spec.rules.list = (struct bytes){NULL, 0};
    buffer_deinit(&list);
}

/* Returns the number of items in which the check has planned the job. */
static uint32_t compare_check(struct pipeline *p, const struct id *id, char letter)
{
    const struct round round = round_of(p, id);
    struct resume_plan whole = {.count = 0}, check = {.count = 0};
    struct state_view view;
    OK(state_view_begin(p->f->state, &view, &failure));
    assert_int_equal(
        resume_plan_init(&whole, &view, &round, &(struct resume_request){.only_checks = false}, &p->refusal),
        resume_plan_init(&check, &view, &round, &(struct resume_request){.only_checks = true}, &p->refusal));
    state_view_end(&view);

    assert_int_equal(check.count, whole.count);
    for (uint32_t i = 0; i < whole.count; i++)
        assert_int_equal(check.steps[i].action, whole.steps[i].action);

    const struct resume_step *step = resume_plan_find(&check, JOB(p, letter)->spec.serial);
    const uint32_t item_count = step != NULL ? step->item_count : 0;
    resume_plan_deinit(&whole);
    resume_plan_deinit(&check);
    return item_count;
}

static void compare_checks_of_a_round(uint64_t seed)
{
    static const char *const shapes[] = {"a b:a c:b d:b e:b f:c g:d?", "a b:a c:b d:c? e:c! f:d g:e?",
                                         "a b:a c:b? d:b e:cd f:c? g:e"};
    struct pipeline *p = pipeline_new("lmdb", seed);
    p->f->unchecked = true;
    put_with_items(p, shapes[seed % (sizeof shapes / sizeof *shapes)]);

    const struct id round = pipeline_trigger(p, 'a', NULL);
    while (pipeline_step(p)) {
        (void)compare_check(p, &round, 'b');
        choose_failures(p, 4);
        JOB(p, 'a')->outcome = RUN_SUCCESS;
    }
    pipeline_free(p);
}

void a_check_agrees_with_the_whole_plan(void **state)
{
    (void)state;
    for_seeds(compare_checks_of_a_round);
}

void a_check_stops_at_the_first_of_equal_items(void **state)
{
    struct pipeline *p = *state;
    put_with_items(p, "a b:a c:b d:c e:d f:e g:b");
    JOB(p, 'c')->outcome = RUN_FAILED;
    const struct id round = pipeline_trigger(p, 'a', NULL);
    pipeline_finish(p);

    assert_int_equal(JOB(p, 'c')->runs, ITEMS);
    assert_int_equal(compare_check(p, &round, 'c'), 1);
}
