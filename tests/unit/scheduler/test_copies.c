/* Which host has a copy of an autonomous job, and what confirmations do with it. */
#include <stdio.h>
#include <stdlib.h>

#include "report_cases.h"
#include "state/health/rows.h"
#include "state/tables.h"
#include "state/watched/watched.h"

#define assert_stage(w, job, host, expected) assert_int_equal(copy_of(w, &(job).id, host).stage, expected)

static void put(struct world *w, const struct job_spec *spec)
{
    assert_int_equal(put_spec(w, *spec), STATUS_OK);
    world_pass(w, 0);
}

static struct job_spec create(struct world *w, struct job_spec spec)
{
    spec.id = fixture_id(w->f);
    put(w, &spec);
    spec.serial = job_of(w, &spec.id).serial;
    return spec;
}

static struct job_spec adopted_job(const char *name)
{
    struct job_spec spec = autonomous_job(name, "*", true);
    spec.rules.cron_entry = TEXTS("entry");
    return spec;
}

static enum status apply_and_pass(struct world *w, struct buffer *command)
{
    const enum status status = world_apply(w, command).status;
    world_pass(w, 0);
    return status;
}

static void take(struct world *w, const struct job_spec *spec, uint32_t host)
{
    const struct job_row job = job_of(w, &spec->id);
    OK(confirm(w, (struct copy_confirmation){
                      .job = spec->id, .host = host, .stage = COPY_ACTIVE, .held = {job.version, job.updated_ms, 7}}));
}

static void give_back(struct world *w, const struct job_spec *spec, uint32_t host, int64_t last_due_ms)
{
    OK(confirm(w, (struct copy_confirmation){
                      .job = spec->id, .host = host, .stage = COPY_DROPPED, .last_due_ms = last_due_ms}));
    world_pass(w, 0);
}

static enum copy_order order(struct world *w, const struct job_spec *spec, uint32_t host)
{
    const struct copy_row copy = copy_of(w, &spec->id, host);
    int64_t ignored;
    return order_of(w, &copy, &ignored);
}

static enum status adopt(struct world *w, const struct job_spec *spec, uint32_t host)
{
    struct buffer command = command_buffer();
    copy_adopt_encode(&(struct copy_adoption){spec->id, host, {.path = "/etc/crontab", .digest = {9}}, 0}, 1, &command);
    return apply_and_pass(w, &command);
}

static enum status drop(struct world *w, const struct job_spec *spec, uint32_t host)
{
    struct buffer command = command_buffer();
    copy_drop_encode(&(struct copy_drop){.job = spec->id, .host = host}, 1, &command);
    return apply_and_pass(w, &command);
}

static enum status force(struct world *w, const struct job_spec *spec)
{
    struct buffer command = command_buffer();
    handover_force_encode(&spec->id, &command);
    return apply_and_pass(w, &command);
}

static void edit_host(struct world *w, struct host_edit change)
{
    OK(world_edit_host(w, change));
    world_pass(w, 0);
}

static bool has_tombstone(struct world *w, uint32_t number)
{
    bool has = false;
    READ(w, state_has_tombstone(&view, join_of(number, NULL).public_key, &has, &failure));
    return has;
}

static void copies_follow_tags_and_new_hosts(void **state)
{
    struct world *w = *state;
    struct job_spec tagged = autonomous_job("a", "*", true);
    tagged.node_tags[tagged.node_tag_count++] = "role=db";
    edit_host(w, (struct host_edit){.host = 1, .changes = HOST_SETS_TAGS, .tags = TEXTS("role=db")});
    tagged = create(w, tagged);
    const struct job_spec named = create(w, autonomous_job("b", "web-7", false));
    assert_int_equal(copies_of(w, &tagged.id).live, 1);
    assert_int_equal(order(w, &tagged, 1), COPY_ORDER_SEND);
    take(w, &tagged, 1);
    assert_int_equal(order(w, &tagged, 1), COPY_ORDER_UPDATE);

    world_pass(w, 5 * MINUTE);
    OK(world_edit_host(w, (struct host_edit){.host = 1, .changes = HOST_SETS_TAGS}));
    assert_int_equal(order(w, &tagged, 1), COPY_ORDER_NONE); /* also before the step */
    edit_host(w, (struct host_edit){.host = 2, .changes = HOST_SETS_TAGS, .tags = TEXTS("role=db")});
    assert_int_equal(order(w, &tagged, 1), COPY_ORDER_DROP);
    assert_int_equal(copy_of(w, &tagged.id, 2).start_after_ms, w->f->now_ms);
    assert_int_equal(copies_of(w, &tagged.id).handover_ms, 0);

    world_add_hosts(w, 1);
    world_pass(w, 0);
    assert_stage(w, named, 7, COPY_PENDING);
    assert_stage(w, tagged, 7, NO_COPY);
}

static void edits_and_a_drain_keep_the_copy(void **state)
{
    struct world *w = *state;
    struct job_spec spec = create(w, autonomous_job("a", "web-1", false));
    int64_t start_after_ms = 0;
    take(w, &spec, 1);
    const int64_t epoch = copy_of(w, &spec.id, 1).epoch;
    strcpy(spec.name, "renamed");
    spec.enabled = false;
    put(w, &spec);
    edit_host(w, (struct host_edit){.host = 1, .changes = HOST_SETS_DRAINING, .is_draining = 1});
    world_pass(w, HOUR);
    struct buffer enable = command_buffer();
    job_enable_encode(&(struct job_enable){.id = spec.id, .enabled = true}, &enable);
    OK(apply_and_pass(w, &enable));
    const struct copy_row copy = copy_of(w, &spec.id, 1);
    assert_int_equal(copy.epoch, epoch);
    assert_string_equal(copy.name, "renamed");
    assert_int_equal(order_of(w, &copy, &start_after_ms), COPY_ORDER_UPDATE);
    assert_int_equal(start_after_ms, w->f->now_ms); /* the hour is not caught up */
}

static void another_host_starts_after_the_last_due_time(void **state)
{
    struct world *w = *state;
    struct job_spec spec = create(w, autonomous_job("a", "web-1", false));
    take(w, &spec, 1);
    spec.rules.hosts = TEXTS("web-2");
    put(w, &spec);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, spec.serial), 0);
    world_pass(w, 4 * SECOND);
    assert_true(troubles_of(w, spec.serial) & TROUBLE_HELD);
    world_pass(w, 3 * MINUTE);
    world_elect(w);
    world_pass(w, 2 * MINUTE);
    assert_stage(w, spec, 2, NO_COPY);
    assert_int_equal(marks_of(w->f, spec.serial).mark_ms, START_MS);
    assert_true(troubles_of(w, spec.serial) & TROUBLE_HELD);
    give_back(w, &spec, 1, START_MS + 4 * MINUTE);
    assert_int_equal(copy_of(w, &spec.id, 2).start_after_ms, START_MS + 4 * MINUTE);
    assert_false(troubles_of(w, spec.serial) & TROUBLE_HELD);
    assert_int_equal(force(w, &spec), STATUS_CONFLICT);
}

static void times_that_the_agent_has_left_run_one_after_the_other(void **state)
{
    struct world *w = *state;
    struct job_spec spec = create(w, autonomous_job("a", "web-1", false));
    take(w, &spec, 1);
    world_pass(w, 3 * MINUTE);
    spec.rules.is_autonomous = 0;
    put(w, &spec);
    assert_int_equal(w->sent_count, 0);
    give_back(w, &spec, 1, START_MS + MINUTE);
    assert_int_equal(w->sent_count, 0); /* the agent's own run may not have ended */
    struct scene s = {.w = w, .job = spec.id, .serial = 1, .zero_ms = START_MS, .every_ms = MINUTE};
    const struct due_report ended = attempt_of(&s, DUE_ENDED, 1, 1, RUN_SUCCESS);
    assert_int_equal(send_reports(&s, &ended, 1).status, STATUS_OK);
    world_pass(w, 0);
    for (int minute = 2; minute <= 3; minute++) {
        assert_int_equal(w->sent_count, 1);
        assert_int_equal(rollout_of(w, &w->sent[0].execution).scheduled_ms, START_MS + minute * MINUTE);
        end_on(w, 1, RUN_SUCCESS);
    }
    assert_int_equal(w->sent_count, 0);
}

static void nodes_start_after_the_last_due_time_of_all_hosts(void **state)
{
    struct world *w = *state;
    struct job_spec spec = create(w, autonomous_job("a", "*", true));
    spec.rules = (struct job_rules){.is_autonomous = 0};
    put(w, &spec);
    world_pass(w, 3 * MINUTE);
    for (uint32_t host = 1; host <= 6; host++) {
        assert_int_equal(marks_of(w->f, spec.serial).active, 0);
        give_back(w, &spec, host, START_MS + (host == 2 ? 2 : 1) * MINUTE);
    }
    const struct job_marks marks = marks_of(w->f, spec.serial);
    assert_int_equal(marks.active, 1);
    assert_int_equal(need_open_run(w->f, &marks.newest).scheduled_ms, START_MS + 3 * MINUTE);
}

static void force_and_removal_end_a_handover(void **state)
{
    struct world *w = *state;
    struct job_spec spec = create(w, autonomous_job("a", "web-1", false));
    spec.rules.hosts = TEXTS("web-2");
    put(w, &spec);
    OK(force(w, &spec));
    assert_int_equal(order(w, &spec, 1), COPY_ORDER_DROP);
    assert_stage(w, spec, 2, COPY_PENDING);
    spec.rules.hosts = TEXTS("web-3");
    put(w, &spec);
    assert_stage(w, spec, 3, NO_COPY);
    assert_false(has_tombstone(w, 2));
    edit_host(w, (struct host_edit){.host = 2, .changes = HOST_REMOVES});
    assert_stage(w, spec, 2, NO_COPY);
    assert_stage(w, spec, 3, COPY_PENDING);
    assert_true(has_tombstone(w, 2));
    assert_int_equal(join(w, join_of(2, NULL)), JOIN_DONE);
    assert_false(has_tombstone(w, 2));
}

static void a_replaced_host_leaves_a_tombstone_and_gets_its_jobs_again(void **state)
{
    struct world *w = *state;
    const struct job_spec spec = create(w, autonomous_job("a", "web-1", false));
    struct host_join other = join_of(1, "secret");
    take(w, &spec, 1);
    world_pass(w, 10 * MINUTE);
    OK(add_token(w, (struct host_token){.name = "t", .digest = "secret", .uses = 1, .replaces = 1}));
    other.public_key[9] = 1;
    assert_int_equal(join(w, other), JOIN_DONE);
    assert_true(has_tombstone(w, 1));
    give_back(w, &spec, 1, 0);
    assert_stage(w, spec, 1, COPY_PENDING);
    assert_int_equal(copy_of(w, &spec.id, 1).start_after_ms, w->f->now_ms);
}

static void a_host_that_was_lost_all_the_time_holds_up_nothing(void **state)
{
    struct world *w = *state;
    set_presence(w, 1, PRESENCE_LOST);
    struct job_spec spec = create(w, autonomous_job("a", "web-1", false));
    spec.rules.hosts = TEXTS("web-2");
    put(w, &spec);
    assert_stage(w, spec, 1, COPY_DROPPED);
    assert_stage(w, spec, 2, COPY_PENDING);
}

static void outdated_and_absurd_confirmations_do_no_harm(void **state)
{
    struct world *w = *state;
    struct job_spec spec = create(w, autonomous_job("a", "web-1", false));
    struct copy_confirmation gone = {
        .job = spec.id, .host = 1, .stage = COPY_DROPPED, .epoch = copy_of(w, &spec.id, 1).epoch};
    spec.rules.hosts = TEXTS("web-2");
    put(w, &spec);
    assert_int_equal(confirm(w, gone), STATUS_STALE);
    gone.epoch = 0;
    gone.link = 2;
    assert_int_equal(confirm(w, gone), STATUS_STALE);
    assert_stage(w, spec, 1, COPY_DROPPING);
    give_back(w, &spec, 1, INT64_MAX);
    assert_int_equal(marks_of(w->f, spec.serial).mark_ms, w->f->now_ms);
}

static void a_released_job_goes_with_its_last_copy(void **state)
{
    struct world *w = *state;
    const struct job_spec spec = create(w, adopted_job("a"));
    struct id found;
    READ(w, state_find_adopted_job(&view, "entry", &found, &failure));
    assert_memory_equal(&found, &spec.id, sizeof found);
    assert_int_equal(copies_of(w, &spec.id).live, 0);
    for (uint32_t host = 1; host <= 3; host++)
        OK(adopt(w, &spec, host));
    assert_string_equal(copy_of(w, &spec.id, 1).source.path, "/etc/crontab");
    take(w, &spec, 1);
    assert_int_equal(adopt(w, &spec, 1), STATUS_EXISTS);
    assert_int_equal(adopt(w, &spec, 99), STATUS_NOT_FOUND);
    OK(confirm(w, (struct copy_confirmation){.job = spec.id, .host = 2, .stage = COPY_FAILED, .text = "it changed"}));
    assert_int_equal(order(w, &spec, 2), COPY_ORDER_NONE);
    OK(adopt(w, &spec, 2));
    assert_int_equal(order(w, &spec, 2), COPY_ORDER_SEND);

    OK(drop(w, &spec, 1));
    assert_int_equal(adopt(w, &spec, 1), STATUS_CONFLICT);
    give_back(w, &spec, 1, w->f->now_ms);
    OK(drop(w, &spec, 0));
    give_back(w, &spec, 2, 0);
    assert_int_equal(job_of(w, &spec.id).version, 1);
    give_back(w, &spec, 3, 0);
    assert_int_equal(job_of(w, &spec.id).version, 0);
    assert_int_equal(count_rows(w->f, STATE_COPIES), 1); /* the census */
}

static void a_copy_outlives_its_job_until_the_drop(void **state)
{
    struct world *w = *state;
    for (int keeps_line = 0; keeps_line <= 1; keeps_line++) {
        const struct job_spec spec = create(w, adopted_job("a"));
        struct buffer command = command_buffer();
        OK(adopt(w, &spec, 1));
        take(w, &spec, 1);
        job_delete_encode(&(struct job_delete){.id = spec.id}, &command);
        if (keeps_line)
            job_delete_keep_lines(&command);
        OK(apply_and_pass(w, &command));
        assert_int_equal(order(w, &spec, 1), COPY_ORDER_DROP);
        assert_int_equal(copy_of(w, &spec.id, 1).keeps_line, keeps_line);
        give_back(w, &spec, 1, w->f->now_ms);
        assert_int_equal(count_rows(w->f, STATE_COPIES), 1);
    }
}

static void a_confirmation_between_a_deletion_and_its_step_keeps_the_drop(void **state)
{
    struct world *w = *state;
    const struct job_spec spec = create(w, autonomous_job("a", "web-1", false));
    struct buffer command = command_buffer();
    take(w, &spec, 1);
    put(w, &spec);
    job_delete_encode(&(struct job_delete){.id = spec.id}, &command);
    OK(world_apply(w, &command).status);
    OK(confirm(
        w, (struct copy_confirmation){.job = spec.id, .host = 1, .stage = COPY_ACTIVE, .held = {2, w->f->now_ms, 7}}));
    world_pass(w, SECOND);
    assert_stage(w, spec, 1, COPY_DROPPING);
}

static void apply_refuses_what_an_agent_cannot_do_alone(void **state)
{
    struct world *w = *state;
    struct job_spec spec = create(w, autonomous_job("a", "web-1", false)), adopted = create(w, adopted_job("b"));
    assert_int_equal(drop(w, &spec, 1), STATUS_CONFLICT);
    assert_int_equal(adopt(w, &spec, 2), STATUS_INVALID);
    spec.rules.locks = TEXTS("l");
    assert_int_equal(put_spec(w, spec), STATUS_INVALID);
    spec.rules.locks = (struct bytes){NULL, 0};
    spec.rules.hosts = TEXTS("web-*");
    assert_int_equal(put_spec(w, spec), STATUS_INVALID);
    adopted.rules.cron_entry = TEXTS("other");
    assert_int_equal(put_spec(w, adopted), STATUS_INVALID);
}

static void claim(struct world *w, const struct job_spec *spec, uint32_t host, int64_t version)
{
    OK(confirm(w, (struct copy_confirmation){.job = spec->id,
                                             .host = host,
                                             .stage = COPY_ACTIVE,
                                             .held = {version, w->f->now_ms, 7},
                                             .is_adopted = spec->rules.cron_entry.size > 0,
                                             .name = "theirs"}));
    world_pass(w, SECOND);
}

static void an_unknown_copy_stays_until_it_is_imported_or_dropped(void **state)
{
    struct world *w = *state;
    struct job_spec spec = adopted_job("a");
    struct buffer fetch = command_buffer(), answer = command_buffer();
    struct copy_document document;
    spec.id = fixture_id(w->f);
    for (uint32_t host = 1; host <= 3; host++)
        claim(w, &spec, host, 5);
    assert_int_equal(order(w, &spec, 1), COPY_ORDER_NONE);
    assert_string_equal(copy_of(w, &spec.id, 1).name, "theirs");
    OK(drop(w, &spec, 3));
    give_back(w, &spec, 3, 0);
    assert_stage(w, spec, 3, NO_COPY);

    copy_fetch_encode(&spec.id, 1, &fetch);
    OK(apply_and_pass(w, &fetch));
    assert_int_equal(order(w, &spec, 1), COPY_ORDER_FETCH);
    copy_document_encode(&spec.id, 1, &(struct copy_document){12345, 1, {"{}", 2}}, &answer);
    OK(apply_and_pass(w, &answer));
    READ(w, state_get_copy_document(&view, &spec.id, 1, &document, &failure));
    assert_int_equal(document.document.size, 2);
    put(w, &spec);
    assert_int_equal(spec_of(w->f, 1).anchor_ms, 12345);
    assert_int_equal(copies_of(w, &spec.id).counts[COPY_PENDING], 2);

    /* A host does not get the job, with its variables, by naming its id. */
    world_pass(w, SECOND);
    claim(w, &spec, 4, 5);
    put(w, &spec);
    assert_stage(w, spec, 4, COPY_UNKNOWN);
}

static void after_a_restore_a_newer_copy_stays_until_an_edit(void **state)
{
    struct world *w = *state;
    const struct job_spec spec = create(w, autonomous_job("a", "*", true));
    struct buffer restore = command_buffer();
    int64_t start_after_ms = 0;
    take(w, &spec, 1);
    w->f->now_ms += HOUR;
    restore_encode(&(struct restore){.snapshot_ms = START_MS, .restored_ms = w->f->now_ms}, &restore);
    OK(world_apply(w, &restore).status);
    world_elect(w);
    world_restart_node(w);
    const struct copy_row unconfirmed = copy_of(w, &spec.id, 2);
    assert_int_equal(order_of(w, &unconfirmed, &start_after_ms), COPY_ORDER_SEND);
    assert_int_equal(start_after_ms, w->f->now_ms);
    claim(w, &spec, 1, 3);
    assert_stage(w, spec, 1, COPY_NEWER);
    assert_int_equal(order(w, &spec, 1), COPY_ORDER_NONE);
    assert_int_equal(count_rows(w->f, STATE_RANGES), 0);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, spec.serial) & TROUBLE_HELD, TROUBLE_HELD);
    world_elect(w);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, spec.serial) & TROUBLE_HELD, TROUBLE_HELD);
    put(w, &spec);
    assert_int_equal(order(w, &spec, 1), COPY_ORDER_SEND);
    world_pass(w, 2 * SECOND);
    assert_int_equal(troubles_of(w, spec.serial) & TROUBLE_HELD, 0);
}

static void an_outage_is_not_missed(void **state)
{
    struct world *w = *state;
    struct job_spec spec = autonomous_job("a", "web-1", false);
    spec.catchup_limit = 3;
    spec = create(w, spec);
    take(w, &spec, 1);
    w->f->now_ms += HOUR + 30 * SECOND;
    world_pass(w, 0);
    assert_int_equal(marks_of(w->f, spec.serial).mark_ms, START_MS + HOUR);
    assert_int_equal(w->sent_count + count_rows(w->f, STATE_RANGES), 0);
    assert_int_equal(troubles_of(w, spec.serial), 0);
}

/* --- limits --- */

static struct job_spec numbered_job(struct world *w, int number, const char *pattern, bool on_all)
{
    char name[16];
    (void)snprintf(name, sizeof name, "j%d", number);
    struct job_spec spec = autonomous_job(name, pattern, on_all);
    spec.schedules[0] = "@manually";
    spec.id = fixture_id(w->f);
    return spec;
}

static void a_host_has_a_limit_of_copies(void **state)
{
    struct world *w = *state;
    struct job_spec last;
    for (int i = 0; i < HOST_COPIES_MAX; i++)
        OK(put_spec(w, last = numbered_job(w, i, "web-1", false)));
    assert_int_equal(put_spec(w, numbered_job(w, -1, "web-1", false)), STATUS_TOO_MANY);
    world_pass(w, 0);
    const struct job_spec adopted = create(w, adopted_job("a")), all = create(w, autonomous_job("b", "*", true));
    assert_int_equal(adopt(w, &adopted, 1), STATUS_TOO_MANY);
    assert_true(copy_of(w, &all.id, 1).is_refused);
    assert_int_equal(order(w, &all, 1), COPY_ORDER_NONE);
    last.rules.is_autonomous = 0;
    put(w, &last);
    give_back(w, &last, 1, 0);
    assert_int_equal(order(w, &all, 1), COPY_ORDER_SEND);
}

static void the_longest_path_and_text_are_kept(void **state)
{
    struct world *w = *state;
    const struct job_spec spec = create(w, adopted_job("a"));
    struct copy_adoption adoption = {.job = spec.id, .host = 1};
    struct copy_confirmation failed = {.job = spec.id, .host = 1, .stage = COPY_FAILED};
    struct buffer command = command_buffer();
    memset(adoption.source.path, 'p', COPY_PATH_MAX);
    memset(failed.text, 't', COPY_TEXT_MAX);
    copy_adopt_encode(&adoption, 1, &command);
    OK(apply_and_pass(w, &command));
    OK(confirm(w, failed));
    assert_string_equal(copy_of(w, &spec.id, 1).source.path, adoption.source.path);
    assert_string_equal(copy_of(w, &spec.id, 1).text, failed.text);
}

static void an_old_dropped_copy_goes_with_the_next_edit(void **state)
{
    struct world *w = *state;
    struct job_spec spec = numbered_job(w, 1, "web-1", false);
    put(w, &spec);
    spec.rules.is_autonomous = 0;
    put(w, &spec);
    give_back(w, &spec, 1, 0);
    w->f->now_ms += INT64_C(24) * HOUR * COPY_DROPPED_KEPT_DAYS;
    put(w, &spec);
    assert_stage(w, spec, 1, COPY_DROPPED);
    w->f->now_ms++;
    put(w, &spec);
    assert_stage(w, spec, 1, NO_COPY);
}

/* Lets the leader work, and checks the size of each step. */
static void step_in_parts(struct world *w)
{
    while (world_turn(w))
        assert_true(count_changes(w->f, CHANGE_COPY) <= HOST_BATCH_MAX);
}

/* CHRONOS_TEST_SCALE=full: the stated sizes. */
static void many_hosts_get_their_copies_in_steps(void **state)
{
    const bool is_full = getenv("CHRONOS_TEST_SCALE") != NULL;
    const uint32_t hosts = is_full ? 5000 : 600;
    const int jobs = is_full ? 30 : 2;
    struct world *w = world_new("lmdb", NULL, 2 * hosts);
    struct copy_census census;
    (void)state;
    world_add_hosts(w, hosts);
    for (int i = 0; i < jobs; i++)
        OK(put_spec(w, numbered_job(w, i, "*", true)));
    step_in_parts(w);
    world_add_hosts(w, hosts);
    step_in_parts(w);
    READ(w, state_get_copy_census(&view, &census, &failure));
    assert_int_equal(census.counts[COPY_PENDING], 2 * hosts * (uint32_t)jobs);
    world_free(w);
}

static void set_census(struct world *w, const struct copy_census *census)
{
    struct buffer row = command_buffer();
    row_encode(&copy_census_table, census, &row);
    put_raw(w->f, "copies", "\1", 1, row.data, row.size);
    buffer_deinit(&row);
    w->is_too_large_to_check = true; /* the counts are made up */
}

/* Host 1 lists the line of a new watched job. Returns whether the cluster has taken it. */
static bool list_line(struct world *w, const char *name)
{
    struct job_spec spec = adopted_job(name);
    struct buffer row = command_buffer(), document = command_buffer(), command = command_buffer();
    struct line_report item = {.job = fixture_id(w->f), .host = 1, .link = 1};
    spec.rules.watched = 7;
    job_spec_encode(&spec, &row);
    buffer_appendf(&document, "{\"name\":\"%s\",\"watched\":true}", name);
    item.spec = buffer_bytes(&row);
    item.document = buffer_bytes(&document);
    host_lines_encode(&item, 1, &command);
    (void)apply_and_pass(w, &command);
    buffer_deinit(&row);
    buffer_deinit(&document);
    return copy_of(w, &item.job, 1).stage == COPY_ACTIVE;
}

static void watched_jobs_and_their_lines_have_limits(void **state)
{
    struct world *w = *state;
    set_census(w, &(struct copy_census){.watched_jobs = WATCHED_JOBS_MAX - 1});
    assert_true(list_line(w, "a"));
    assert_false(list_line(w, "b"));
    set_census(w, &(struct copy_census){.lines = WATCHED_LINES_MAX - 1});
    assert_true(list_line(w, "c"));
    assert_false(list_line(w, "d"));

    const struct row_key *key = KEY(&host_lines_table, 1);
    struct buffer row = command_buffer();
    row_encode(&host_lines_table, &(uint32_t){HOST_LINES_MAX - 1}, &row);
    put_raw(w->f, "copies", key->bytes, key->size, row.data, row.size);
    buffer_deinit(&row);
    set_census(w, &(struct copy_census){.lines = 0});
    assert_true(list_line(w, "e"));
    assert_false(list_line(w, "f"));
}

static void all_copies_and_tombstones_have_limits(void **state)
{
    struct world *w = *state;
    set_census(w, &(struct copy_census){.counts = {COPIES_MAX - 2}, .tombstones = HOST_TOMBSTONES_MAX - 1});
    const struct job_spec all = create(w, autonomous_job("a", "*", true)), adopted = create(w, adopted_job("b"));
    assert_int_equal(copies_of(w, &all.id).live, 2);
    assert_int_equal(adopt(w, &adopted, 1), STATUS_TOO_MANY);
    edit_host(w, (struct host_edit){.host = 6, .changes = HOST_REMOVES});
    edit_host(w, (struct host_edit){.host = 5, .changes = HOST_REMOVES});
    assert_false(has_tombstone(w, 6));
    assert_true(has_tombstone(w, 5));
    set_census(w, &(struct copy_census){.tombstones = HOST_TOMBSTONES_MAX - 1, .newest_tombstone = 2});
    edit_host(w, (struct host_edit){.host = 4, .changes = HOST_REMOVES});
    assert_true(has_tombstone(w, 5));
    edit_host(w, (struct host_edit){.host = 3, .changes = HOST_REMOVES});
    assert_false(has_tombstone(w, 5));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(copies_follow_tags_and_new_hosts),
        CASE(edits_and_a_drain_keep_the_copy),
        CASE(another_host_starts_after_the_last_due_time),
        CASE(times_that_the_agent_has_left_run_one_after_the_other),
        CASE(nodes_start_after_the_last_due_time_of_all_hosts),
        CASE(force_and_removal_end_a_handover),
        CASE(a_replaced_host_leaves_a_tombstone_and_gets_its_jobs_again),
        CASE(a_host_that_was_lost_all_the_time_holds_up_nothing),
        CASE(outdated_and_absurd_confirmations_do_no_harm),
        CASE(a_released_job_goes_with_its_last_copy),
        CASE(a_copy_outlives_its_job_until_the_drop),
        CASE(a_confirmation_between_a_deletion_and_its_step_keeps_the_drop),
        CASE(apply_refuses_what_an_agent_cannot_do_alone),
        CASE(an_unknown_copy_stays_until_it_is_imported_or_dropped),
        CASE(after_a_restore_a_newer_copy_stays_until_an_edit),
        CASE(an_outage_is_not_missed),
        CASE(a_host_has_a_limit_of_copies),
        CASE(the_longest_path_and_text_are_kept),
        CASE(an_old_dropped_copy_goes_with_the_next_edit),
        cmocka_unit_test(many_hosts_get_their_copies_in_steps),
        CASE(all_copies_and_tombstones_have_limits),
        CASE(watched_jobs_and_their_lines_have_limits),
    };
    return cmocka_run_group_tests_name("copies", tests, NULL, NULL);
}
