/* The requests for mutes (state/health/mutes.h). */
#include "state/health/mutes.h"

#include "lib/base/cleanup.h"
#include "model/scope.h"
#include "model/tags.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/api/resources/resource.h"
#include "node/views/mutes.h"
#include "state/hosts/match.h"

#define DURATION_MAX_MS (INT64_C(366) * 24 * 3600 * 1000)

/* --- a new mute --- */

static void write_terms(const struct change *change, struct json_writer *w)
{
    const struct fields *body = &change->body;
    const int64_t until_ms = field_time(body, "until");
    if (until_ms <= change->now_ms || until_ms - change->now_ms > DURATION_MAX_MS)
        field_refuse(body, "until", "must be a time within the next 366 days");
    json_member_time(w, "until", until_ms);

    const char *comment = field_string(body, "comment", "");
    if (comment[strspn(comment, " \t\r\n")] == '\0' || strlen(comment) > PROBLEM_COMMENT_MAX)
        field_refuse(body, "comment", "must say in 1 to %d bytes why nobody needs the messages", PROBLEM_COMMENT_MAX);
    json_member_string(w, "comment", comment);

    const struct pause_owner owner = {change->caller->scope, change->caller->role == ROLE_ADMINISTRATOR, ""};
    json_key(w, "owner");
    pause_owner_write(&owner, w);
}

static void write_tags(const struct change *change, struct json_writer *w)
{
    const struct fields *body = &change->body;
    struct scope tags = {.tags_size = 0};
    tags_read(body, w);

    const bool names_one = field_get(body, "job") != NULL || field_get(body, "host") != NULL;
    if (!scope_read(change->json, &tags))
        field_refuse(body, "tags", "must be texts with at most %d bytes together", SCOPE_TAGS_MAX);
    else if (scope_is_all(&tags) && !names_one)
        field_refuse(body, "job", "is missing; a mute needs a job, tags or a host");
    else if (mute_tags_exclude(&tags, &change->caller->scope))
        field_refuse(body, "tags", "no job in the scope of your token can have these tags");
}

static void write_host(const struct change *change, struct state_view *view, struct json_writer *w)
{
    const char *host = field_string(&change->body, "host", NULL);
    json_member_string(w, "host", host);
    if (host == NULL)
        return;

    const bool is_valid = strlen(host) <= HOST_NAME_BYTES_MAX && host_pattern_is_valid(host);
    if (!is_valid || host_pattern_excludes(host))
        field_refuse(&change->body, "host", "must be the name of a host, or a pattern such as web-*");
    else if (!mute_has_host(view, host, &change->caller->scope, NULL))
        field_refuse(&change->body, "host", "there is no host \"%s\"", host);
}

/* The id counts, so that the mute follows a rename. */
static enum status write_job(const struct change *change, struct state_view *view, struct json_writer *w,
                             struct error *err)
{
    const char *job = field_string(&change->body, "job", NULL);
    if (job == NULL) {
        json_member_null(w, "job_id");
        return STATUS_OK;
    }

    struct id id;
    TRY(scope_lookup(view, (struct bytes){job, strlen(job)}, &change->caller->scope, &id, err));

    char text[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &id, text);
    json_member_string(w, "job_id", text);

    struct job_spec spec;
    TRY(state_get_spec_by_id(view, &id, &spec, err));
    json_member_string(w, "job", spec.name);
    return STATUS_OK;
}

static enum status write_mute(struct resource_edit *edit, struct state_view *view, struct error *err)
{
    static const char *const known[] = {"job", "tags", "host", "until", "comment", NULL}, *const none[] = {NULL};
    struct change *change = &edit->change;
    fields_check_known(&change->body, known, none);

    const struct id id = scheduler_new_id(change->api->config.scheduler, change->now_ms);
    id_format(MUTE_ID_PREFIX, &id, edit->name);

    struct json_writer w = json_writer_on(&edit->written);
    json_object_begin(&w);
    json_member_string(&w, "id", edit->name);
    write_terms(change, &w);
    write_tags(change, &w);
    write_host(change, view, &w);
    TRY(write_job(change, view, &w, err));
    json_object_end(&w);
    if (change->body.errors->count > 0)
        return STATUS_INVALID;

    change_use(change, SHARE_MUTES, 1);
    return STATUS_OK;
}

/* --- the type --- */

/* The caller sees the mute, so a job that the mute names is in the caller's scope. */
static enum status check_end(const struct scope *scope, struct bytes document, struct error *err)
{
    struct mute mute;
    if (!mute_read(document, &mute))
        return error_no_memory(err);

    const bool is_within = scope_is_within(&mute.owner.scope, scope) || scope_is_within(&mute.tags, scope);
    if (is_within || !id_is_zero(&mute.job))
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN, "the mute also concerns jobs outside of the scope of your token");
}

static enum status build_mute(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                              struct error *err)
{
    if (edit->action == RESOURCE_CREATE)
        TRY(write_mute(edit, view, err));
    else
        TRY(check_end(&edit->change.caller->scope, present->row.document, err));

    resource_put_written(edit, RESOURCE_MUTE, present);
    return STATUS_OK;
}

static enum status get_mute(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_MUTE, name, &ret->row, err);
}

static bool exists_for(struct state_view *view, struct bytes document, const struct scope *scope)
{
    struct mute mute;
    return mute_read(document, &mute) && mute_is_visible(view, &mute, scope);
}

static enum status add_state(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                             const struct resource_reader *reader, struct error *err)
{
    (void)name;
    struct mute mute;
    if (!mute_read(document, &mute))
        return error_no_memory(err);

    char subject[MUTE_SUBJECT_SIZE];
    mute_subject(view, &mute, subject);
    json_member_string(w, "subject", subject);
    json_member_string(w, "state", mute.until_ms > reader->now_ms ? "active" : "ended");
    return STATUS_OK;
}

static const struct resource_type mutes = {.noun = "mute",
                                           .list = "mutes",
                                           .id_prefix = MUTE_ID_PREFIX,
                                           .cursor = 'M',
                                           .kind = RESOURCE_MUTE,
                                           .most = MUTES_MAX,
                                           .get = get_mute,
                                           .build = build_mute,
                                           .add = add_state,
                                           .exists_for = exists_for};

/* --- GET /jobs/{job}/mutes --- */

struct job_query {
    struct scope scope;
    int64_t now_ms;
    char job[JOB_NAME_TEXT_SIZE]; /* "": the name is too long */
};

static enum status read_of_job(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct job_query *query = data;
    struct id id;
    struct job_row job;
    TRY(scope_lookup(view, (struct bytes){query->job, strlen(query->job)}, &query->scope, &id, err));
    TRY(state_get_job(view, &id, &job, err));

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    TRY(mutes_write_of_job(view, job.serial, query->now_ms, &w, err));
    json_object_end(&w);
    return STATUS_OK;
}

static void handle_of_job(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    struct error err;
    if (query_check(request, known, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }

    struct job_query *query = calloc(1, sizeof *query);
    if (query == NULL) {
        (void)error_no_memory(&err);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    query->scope = api->caller.scope;
    query->now_ms = cluster_wall_ms(api->config.cluster);
    (void)resource_name_read(match->params[0], query->job);
    scan_start(api, request, read_of_job, query, free);
}

static const struct change_type creation = {RESOURCE_STEPS(&mutes, "mute", RESOURCE_CREATE), RESOURCE_DOCUMENT,
                                            .action = "mute.create", .http_status = 201};

const struct route mute_routes[] = {
    {METHOD_GET, "/api/v1/mutes", resource_list, ROLE_VIEWER, &mutes},
    {METHOD_POST, "/api/v1/mutes", change_handle, ROLE_OPERATOR, &creation},
    {METHOD_GET, "/api/v1/mutes/:mute", resource_get, ROLE_VIEWER, &mutes},
    {METHOD_DELETE, "/api/v1/mutes/:mute", change_handle, ROLE_OPERATOR, RESOURCE_DELETE_TYPE(&mutes, "mute")},
    {METHOD_GET, "/api/v1/jobs/:job/mutes", handle_of_job, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
