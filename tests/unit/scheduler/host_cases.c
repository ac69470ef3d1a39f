#include "host_cases.h"
#include "state/health/rows.h"

int setup(void **state)
{
    struct world *w = *state = world_new("lmdb", NULL, 1000);
    world_add_hosts(w, 6);
    return 0;
}

int teardown(void **state)
{
    world_free(*state);
    return 0;
}

void end_on(struct world *w, uint32_t host, enum run_status outcome)
{
    assert_int_equal(world_report(w, sent_to(w, host), 1, REPORT_FINISHED, outcome, "out"), STATUS_OK);
    world_pass(w, 0);
}

void set_presence(struct world *w, uint32_t host, enum presence_kind kind)
{
    assert_int_equal(world_presence(w, host, kind), STATUS_OK);
    world_pass(w, 0);
}

void assert_member(struct world *w, const struct id *run, const char *key, const char *expected)
{
    cJSON *json = text_of(w->f, run);
    assert_non_null(cJSON_GetStringValue(cJSON_GetObjectItem(json, key)));
    assert_string_equal(cJSON_GetStringValue(cJSON_GetObjectItem(json, key)), expected);
    cJSON_Delete(json);
}

int hosts_of(struct world *w, const struct id *run, const char *status)
{
    cJSON *json = text_of(w->f, run);
    const int count = cJSON_GetObjectItem(cJSON_GetObjectItem(json, "hosts"), status)->valueint;
    cJSON_Delete(json);
    return count;
}

int64_t troubles_of(struct world *w, uint64_t job)
{
    struct state_view view;
    struct health_row health;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_get_health(&view, job, &health, &failure));
    state_view_end(&view);
    return health.troubles;
}

enum join_verdict join(struct world *w, struct host_join item)
{
    struct buffer command = command_buffer();
    struct state_view view;
    enum join_verdict verdict;
    host_join_encode(&item, 1, &command);
    const enum status status = world_apply(w, &command).status;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_judge_join(&view, &item, w->f->now_ms, state_feature_level(w->f->state), &verdict, &failure));
    state_view_end(&view);
    assert_int_equal(status == STATUS_OK, verdict == JOIN_DONE);
    return verdict;
}

enum status add_token(struct world *w, struct host_token token)
{
    struct buffer command = command_buffer();
    host_token_add_encode(&token, &command);
    return world_apply(w, &command).status;
}

void edit(struct world *w, uint64_t job, uint32_t version, struct job_spec spec)
{
    struct buffer command = command_buffer();
    spec.id = w->jobs[job].id;
    job_put_encode(
        &(struct job_put){
            .id = spec.id, .expected_version = version, .spec = spec, .document = {"{\"name\":\"x\"}", 12}},
        &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    world_pass(w, 0);
}
