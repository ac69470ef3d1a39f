#include "node/views/mutes.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "model/scope.h"
#include "state/hosts/match.h"
#include "state/rows/members.h"
#include "state/tables.h"

static struct bytes tags_of(const struct scope *scope)
{
    return (struct bytes){scope->tags, scope->tags_size};
}

bool mute_tags_exclude(const struct scope *tags, const struct scope *scope)
{
    for (const char *tag = NULL; (tag = texts_next(tags_of(tags), tag)) != NULL;)
        for (const char *own = NULL; (own = texts_next(tags_of(scope), own)) != NULL;)
            if (strncmp(tag, own, strcspn(tag, "=") + 1) == 0 && strcmp(tag, own) != 0)
                return true;
    return false;
}

static bool runs_job(struct state_view *view, const struct host_row *host, const struct job_spec *job)
{
    if (!job->rules.watched)
        return host_matches(host, job);

    bool has_result = false;
    struct error ignored;
    const enum status status =
        row_exists(view, KEY(&host_health_table, job->serial, host->serial), &has_result, &ignored);
    return status == STATUS_OK && has_result;
}

bool mute_has_host(struct state_view *view, const char *pattern, const struct scope *scope, const struct job_spec *job)
{
    struct error ignored; /* the list of hosts reports it */
    struct rows rows = rows_of(view, KEY(&hosts_table), &ignored);
    struct host_row host;
    bool is_found = false;
    while (!is_found && rows_next(&rows, &host)) {
        const bool is_visible = scope_is_all(scope) || host_serves_scope(host.scopes, tags_of(scope));
        if (is_visible && host_pattern_matches(pattern, host.name))
            is_found = job == NULL || runs_job(view, &host, job);
    }
    return rows_end(&rows, STATUS_OK) == STATUS_OK && is_found;
}

bool mute_is_visible(struct state_view *view, const struct mute *mute, const struct scope *scope)
{
    const bool is_own = !scope_is_all(scope) && scope_is_within(&mute->owner.scope, scope);
    if (scope_sees_all(scope) || is_own)
        return true;

    if (!id_is_zero(&mute->job)) {
        struct job_row job;
        struct error ignored;
        const enum status status = state_get_job(view, &mute->job, &job, &ignored);
        return status == STATUS_OK && scope_has_job(view, job.serial, scope);
    }
    if (!scopes_are_nested(&mute->owner.scope, scope) || mute_tags_exclude(&mute->tags, scope))
        return false;
    return mute->host[0] == '\0' || mute_has_host(view, mute->host, scope, NULL);
}

void mute_subject(struct state_view *view, const struct mute *mute, char out[MUTE_SUBJECT_SIZE])
{
    auto_buffer struct buffer text = {.limit = MUTE_SUBJECT_SIZE};
    char tags[SCOPE_TEXT_SIZE];
    if (!id_is_zero(&mute->job)) {
        struct job_spec job;
        struct error ignored;
        const enum status status = state_get_spec_by_id(view, &mute->job, &job, &ignored);
        buffer_appendf(&text, ", job %s", status == STATUS_OK ? job.name : "(deleted)");
    }
    if (!scope_is_all(&mute->tags))
        buffer_appendf(&text, ", %s", scope_text(&mute->tags, tags));
    if (mute->host[0] != '\0')
        buffer_appendf(&text, ", host %s", mute->host);
    if (id_is_zero(&mute->job) && !scope_is_within(&mute->tags, &mute->owner.scope))
        buffer_appendf(&text, ", within %s", scope_text(&mute->owner.scope, tags));

    (void)snprintf(out, MUTE_SUBJECT_SIZE, "%s", text.size > 0 ? text.data + strlen(", ") : "");
}

static void write_brief(struct state_view *view, const struct mute *mute, struct json_writer *w)
{
    char subject[MUTE_SUBJECT_SIZE];
    mute_subject(view, mute, subject);

    json_object_begin(w);
    json_member_string(w, "id", mute->id);
    json_member_string(w, "subject", subject);
    json_member_time(w, "until", mute->until_ms);
    json_member_string(w, "comment", mute->comment);
    json_object_end(w);
}

enum status mutes_write_of_job(struct state_view *view, uint64_t serial, int64_t now_ms, struct json_writer *w,
                               struct error *err)
{
    static const struct scope all_hosts;
    auto_mutes struct mutes all = {.count = 0};
    TRY(mutes_load(view, now_ms, &all, err));

    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));

    struct job_mutes own;
    mutes_select(&all, view, serial, now_ms, &own);
    json_key(w, "mutes");
    json_array_begin(w);
    for (uint32_t i = 0; i < own.count; i++)
        if (own.items[i]->host[0] == '\0' || mute_has_host(view, own.items[i]->host, &all_hosts, &spec))
            write_brief(view, own.items[i], w);
    json_array_end(w);
    return STATUS_OK;
}
