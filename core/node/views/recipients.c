/* Tags are compared by their hashes, because a scan compares each job with up to NOTIFIERS_MAX notifiers. */
#include "node/views/recipients.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "node/views/messages/senders.h"
#include "node/views/notifier_health.h"
#include "state/jobs/selection.h"
#include "state/resources/team.h"
#include "state/rows/members.h"
#include "state/tables.h"

static uint64_t hash_tag(struct bytes key, const char *value)
{
    return hash64(hash64(0, key.data, key.size), value, strlen(value));
}

static uint64_t filter_of(const uint64_t *hashes, uint32_t count)
{
    uint64_t filter = 0;
    for (uint32_t i = 0; i < count; i++)
        filter |= UINT64_C(1) << hashes[i] % 64 | UINT64_C(1) << hashes[i] / 64 % 64;
    return filter;
}

/* --- the notifiers --- */

uint64_t recipient_filter(const struct recipient *notifier)
{
    return filter_of(notifier->tags, notifier->tag_count);
}

static void take_spec(const struct job_spec *notifier, const struct team *team, struct recipient *ret)
{
    (void)stpcpy(ret->name, notifier->name + strlen(NOTIFIER_PREFIX));
    (void)stpcpy(ret->team, team != NULL ? team->name : "");
    ret->serial = notifier->serial;
    ret->events = notifier_events(&notifier->rules);

    ret->tag_count = 0;
    const char *tag = texts_next(notifier->rules.tells_of, NULL);
    for (; tag != NULL && ret->tag_count < JOB_TAGS_MAX; tag = texts_next(notifier->rules.tells_of, tag)) {
        const size_t size = strcspn(tag, "=");
        ret->tags[ret->tag_count++] = hash_tag((struct bytes){tag, size}, tag + size + (tag[size] == '='));
    }
}

enum status recipient_of_spec(struct state_view *view, const struct job_spec *notifier, const struct team *team,
                              struct recipient *ret, struct error *err)
{
    take_spec(notifier, team, ret);
    return senders_team_has_node(view, team, &ret->can_send, err);
}

struct loading {
    struct state_view *view;
    enum recipients_basis basis;
    struct teams teams;
    struct error *err;

    /* Most notifiers have the same executor and team as the one before them, and so the same nodes. */
    char executor[EXECUTOR_TEXT_SIZE];
    const struct team *team;
    struct permitted_nodes nodes;
};

static void loading_deinit(struct loading *loading)
{
    teams_deinit(&loading->teams);
}

static enum status load_recipient(struct loading *loading, const struct id *id, struct recipient *ret)
{
    struct job_spec notifier;
    TRY(state_get_spec_by_id(loading->view, id, &notifier, loading->err));
    const struct team *team = teams_of_job(&loading->teams, loading->view, notifier.serial);
    if (loading->basis == RECIPIENTS_AS_CONFIGURED)
        return recipient_of_spec(loading->view, &notifier, team, ret, loading->err);

    if (team != loading->team || strcmp(notifier.executor, loading->executor) != 0) {
        TRY(permitted_nodes_find(loading->view, notifier.executor, team, &loading->nodes, loading->err));
        (void)stpcpy(loading->executor, notifier.executor);
        loading->team = team;
    }

    take_spec(&notifier, team, ret);
    return notifier_can_send(loading->view, &notifier, &loading->nodes, &ret->can_send, loading->err);
}

enum status recipients_load(struct state_view *view, enum recipients_basis basis, struct recipients *ret,
                            struct error *err)
{
    __attribute__((cleanup(loading_deinit))) struct loading loading = {.view = view, .basis = basis, .err = err};
    TRY(teams_load(&loading.teams, view, err));

    ret->count = 0;
    struct rows rows = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), err);
    enum status status = STATUS_OK;
    for (struct id id; status == STATUS_OK && ret->count < NOTIFIERS_MAX && rows_next(&rows, &id);)
        status = load_recipient(&loading, &id, &ret->items[ret->count++]);
    return rows_end(&rows, status);
}

const struct recipient *recipients_find(const struct recipients *recipients, const char *name)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, recipients->count, strcmp(recipients->items[at].name, name) >= 0);
    const bool is_found = at < recipients->count && strcmp(recipients->items[at].name, name) == 0;
    return is_found ? &recipients->items[at] : NULL;
}

struct recipient_set recipients_sending(const struct recipients *recipients, int64_t events)
{
    struct recipient_set set = {{0}};
    for (uint32_t i = 0; i < recipients->count; i++)
        if (recipients->items[i].can_send && (recipients->items[i].events & events) != 0)
            recipient_set_add(&set, i);
    return set;
}

bool recipients_choose_all(const struct recipients *recipients, struct recipient_set set)
{
    for (uint32_t i = 0; i < recipients->count; i++)
        if (recipient_set_has(set, i) && recipients->items[i].tag_count == 0)
            return true;
    return false;
}

/* --- a job --- */

struct job_tags {
    uint32_t count;
    uint64_t hashes[JOB_TAGS_MAX];
};

static void read_tags(struct bytes document, struct job_tags *ret)
{
    auto_json cJSON *tags = document_member_parse(document, "tags");
    ret->count = 0;

    const cJSON *tag;
    cJSON_ArrayForEach(tag, tags)
        if (cJSON_IsString(tag) && ret->count < JOB_TAGS_MAX)
            ret->hashes[ret->count++] = hash_tag((struct bytes){tag->string, strlen(tag->string)}, tag->valuestring);
}

static bool has_tags_of(const struct job_tags *job, const struct recipient *notifier)
{
    for (uint32_t wanted = 0; wanted < notifier->tag_count; wanted++) {
        uint32_t at = 0;
        while (at < job->count && job->hashes[at] != notifier->tags[wanted])
            at++;
        if (at == job->count)
            return false;
    }
    return true;
}

bool job_needs_no_notifier(const struct job_rules *job, struct bytes document)
{
    if (job->hosts.size == 0)
        return false;

    auto_json cJSON *tags = document_member_parse(document, "tags");
    return json_has_string(tags, "chronosctl", "host-run");
}

struct recipient_set recipients_choosing_with_filter(const struct recipients *recipients, const struct job_rules *job,
                                                     struct bytes document, uint64_t *ret_filter)
{
    struct job_tags tags;
    read_tags(document, &tags);
    *ret_filter = job->notify.size > 0 ? UINT64_MAX : filter_of(tags.hashes, tags.count);
    const bool tags_count = !job_needs_no_notifier(job, document);

    struct recipient_set set = {{0}};
    for (uint32_t i = 0; i < recipients->count; i++) {
        const struct recipient *notifier = &recipients->items[i];
        const bool is_named = job->notify.size > 0 && texts_have(job->notify, notifier->name);
        if (is_named || (tags_count && has_tags_of(&tags, notifier)))
            recipient_set_add(&set, i);
    }
    return set;
}

struct recipient_set recipients_choosing(const struct recipients *recipients, const struct job_rules *job,
                                         struct bytes document)
{
    uint64_t unused;
    return recipients_choosing_with_filter(recipients, job, document, &unused);
}

struct recipient_set recipients_of_failure(const struct recipients *recipients, const struct job_rules *job,
                                           struct bytes document)
{
    return recipient_set_common(recipients_choosing(recipients, job, document),
                                recipients_sending(recipients, TROUBLE_FAILED));
}

bool recipients_leave_out(const struct recipients *recipients, const struct job_spec *job, struct bytes document)
{
    if (!job->enabled)
        return false;

    /* Without any sender, `status` takes the number of enabled jobs, and reads none of them. */
    if (recipient_set_is_empty(recipients_sending(recipients, TROUBLE_FAILED)))
        return true;
    if (job_needs_no_notifier(&job->rules, document))
        return false;
    return recipient_set_is_empty(recipients_of_failure(recipients, &job->rules, document));
}
