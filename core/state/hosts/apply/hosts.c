/* HOST_JOIN, HOST_PRESENCE, HOST_EDIT: the rows of hosts. */
#include "lib/base/json.h"
#include "state/audit/apply_internal.h"
#include "state/copies/apply/copies.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/local.h"
#include "state/problems/apply/problems_internal.h"
#include "state/runs/apply/runs_internal.h"

enum status load_host(struct apply *a, uint32_t serial, struct host_row *ret)
{
    return apply_get(a, KEY(&hosts_table, serial), ret);
}

static void count_host(struct host_census *census, const struct host_row *host, int64_t step)
{
    if (host == NULL)
        return;
    census->hosts += step;
    census->lost += host->is_up ? 0 : step;
    if (host->serial > census->newest)
        census->newest = host->serial;
}

static enum status index_host(struct apply *a, const struct host_row *host, bool adds)
{
    const struct row_key *name = KEY(&host_names_table, host->name), *key = KEY(&host_keys_table, host->public_key);
    enum status status = adds ? apply_put(a, name, &host->serial) : apply_drop(a, name);
    if (status)
        return status;
    return adds ? apply_put(a, key, &host->serial) : apply_drop(a, key);
}

static void set_survey(struct host_census *census, int64_t stamp_ms)
{
    if (census->survey_ms == 0 || census->survey_ms > stamp_ms)
        census->survey_ms = stamp_ms;
}

enum status survey_by(struct apply *a, int64_t stamp_ms)
{
    struct host_census census;
    enum status status = load_census(a, &census);
    set_survey(&census, stamp_ms);
    return status ? status : save_census(a, &census);
}

/* Of a host that is not up. One that has never had a link is not lost. */
static bool may_be_in_problem(const struct apply *a, const struct host_row *host)
{
    return has_rule(a, RULE_PROBLEMS) && host->link != 0;
}

static enum status recount(struct apply *a, const struct host_row *before, const struct host_row *after)
{
    struct host_census census;
    enum status status = load_census(a, &census);
    const struct host_census stored = census;
    const bool is_lost = after != NULL && !after->is_up;
    count_host(&census, before, -1);
    count_host(&census, after, 1);
    if (before != NULL ? (before->is_up ? is_lost : census.told_ms != 0 || may_be_in_problem(a, before))
                       : after->is_ephemeral != 0)
        set_survey(&census, a->now_ms + HOSTS_LOST_TOGETHER_MS);
    return status || memcmp(&stored, &census, sizeof census) == 0 ? status : save_census(a, &census);
}

/* Writes the row, its indexes and the census. `after` NULL: deletes the row. */
static enum status store_host(struct apply *a, const struct host_row *before, const struct host_row *after)
{
    const uint32_t serial = after != NULL ? after->serial : before->serial;
    const bool keeps_key =
        before != NULL && after != NULL && memcmp(before->public_key, after->public_key, HOST_KEY_SIZE) == 0;
    enum status status = before != NULL && !keeps_key ? index_host(a, before, false) : STATUS_OK;
    if (!status && after != NULL && !keeps_key)
        status = index_host(a, after, true);
    if (status)
        return status;
    status = after != NULL ? apply_put(a, KEY(&hosts_table, serial), after) : apply_drop(a, KEY(&hosts_table, serial));
    if (status)
        return status;
    struct state_change *change = apply_add_change(a, CHANGE_HOST, 0, after != NULL ? apply_written(a) : NO_BYTES);
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->host = serial;
    return recount(a, before, after);
}

enum status write_host(struct apply *a, const struct host_row *before, const struct host_row *after)
{
    TRY(store_host(a, before, after));
    TRY(copies_follow_host(a, before, after));

    const bool is_edited = before != NULL && after->version != before->version;
    if (is_edited && has_rule(a, RULE_PROBLEMS))
        TRY(problems_follow_hosts(a, &after->serial, 1));
    return ask_for_visit(a, after->serial, 0);
}

enum status host_delete_rows(struct apply *a, const struct host_row *host)
{
    return store_host(a, host, NULL);
}

static enum status remove_host(struct apply *a, const struct host_row *host, bool is_single)
{
    TRY(react_to_host_deletion(a, host, is_single));
    return ask_for_visit(a, host->serial, 0);
}

enum status remove_hosts(struct apply *a, const uint32_t *serials, uint32_t count)
{
    const bool are_together = has_rule(a, RULE_HOSTS_LEAVE_TOGETHER) && count > 1;
    for (uint32_t i = 0; i < count; i++) {
        struct host_row host;
        TRY(load_host(a, serials[i], &host));
        TRY(remove_host(a, &host, !are_together));
    }
    return are_together ? problems_follow_hosts(a, serials, count) : STATUS_OK;
}

bool host_lists_fit(struct bytes tags, struct bytes scopes)
{
    return texts_count(tags) <= HOST_TAGS_MAX && tags.size <= (size_t)HOST_TAGS_MAX * NODE_TAG_TEXT_SIZE &&
           scopes.size <= SCOPE_TAGS_MAX;
}

static enum status apply_items(struct apply *a, enum status (*apply_item)(struct apply *a))
{
    enum status status = STATUS_OK;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed && !status; i++)
        status = apply_item(a);
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}

/* --- HOST_JOIN --- */

static enum status use_token(struct apply *a, const uint8_t digest[HOST_DIGEST_SIZE], struct host_token *ret)
{
    const struct row_key *key = KEY(&host_tokens_table, digest);
    TRY(apply_get(a, key, ret));
    ret->used++;
    return ret->replaces != 0 ? apply_drop(a, key) : apply_put(a, key, ret);
}

/* One entry has many joins, so each writes its own row. */
static enum status audit_join(struct apply *a, const struct host_join *join, const struct host_token *token)
{
    static const char action[] = "host.join";
    const struct command_origin before = a->origin;
    struct buffer texts;
    buffer_init(&texts, AUDIT_CHANGE_MAX);
    struct json_writer w = json_writer_on(&texts);
    json_object_begin(&w);
    json_member_string(&w, "type", "host");
    json_member_string(&w, "name", join->name);
    json_object_end(&w);
    const size_t split = texts.size;
    w = json_writer_on(&texts);
    json_object_begin(&w);
    json_member_string(&w, "token", token->name[0] != '\0' ? token->name : NULL);
    json_member_bool(&w, "replaces", token->replaces != 0);
    json_object_end(&w);
    enum status status = texts.failed ? apply_buffer_failed(a, &texts, "a row of audit") : STATUS_OK;
    if (!status) {
        memcpy(a->origin.address, join->address, sizeof a->origin.address);
        a->origin.audit = (struct audit_entry){.action = {action, sizeof action - 1},
                                               .target = {texts.data, split},
                                               .after = {texts.data + split, texts.size - split},
                                               .node = {join->node, strlen(join->node)}};
        status = write_audit(a);
    }
    a->origin = before;
    buffer_deinit(&texts);
    return status;
}

static enum status add_host(struct apply *a, const struct host_join *join)
{
    struct host_token token = {.uses = 0};
    struct host_census census;
    struct host_row before, host = {.since_ms = a->wall_ms, .joined_ms = a->wall_ms};
    enum status status = load_census(a, &census);
    if (!status && !join->is_local)
        status = use_token(a, join->token, &token);
    else if (!status)
        status = state_find_replaced_agent(&a->view, join, a->level, &token.replaces, a->err);
    if (!status && token.replaces != 0)
        status = load_host(a, (uint32_t)token.replaces, &before);
    if (status)
        return status;
    if (token.replaces != 0) {
        host = before;
    } else {
        host.serial = (uint32_t)census.newest + 1;
        host.tags = token.tags;
        host.scopes = token.scopes;
        host.is_ephemeral = token.is_ephemeral;
        memcpy(host.name, join->name, sizeof host.name);
        memcpy(host.token, token.name, sizeof host.token);
    }
    host.version++;
    host.awaits_replacement = 0;
    host.clone_boots = NO_BYTES;
    memcpy(host.public_key, join->public_key, sizeof host.public_key);
    memcpy(host.machine, join->machine, sizeof host.machine);
    status = write_host(a, token.replaces != 0 ? &before : NULL, &host);
    return status ? status : audit_join(a, join, &token);
}

static enum status join_one(struct apply *a)
{
    struct host_join join;
    enum join_verdict verdict;
    take_host_join(&a->body, &join);
    if (a->body.failed)
        return STATUS_OK;
    enum status status = state_judge_join(&a->view, &join, a->wall_ms, a->level, &verdict, a->err);
    if (status || verdict == JOIN_POSSIBLE)
        return status ? status : add_host(a, &join);
    if (verdict != JOIN_DONE)
        apply_void_item(a, STATUS_CONFLICT);
    return STATUS_OK;
}

enum status apply_host_join(struct apply *a)
{
    return apply_items(a, join_one);
}

/* --- HOST_PRESENCE --- */

static enum status presence_fits(struct apply *a, const struct host_presence *item, const struct host_row *host,
                                 bool *ret)
{
    struct placement_node node = {.session = (uint64_t)item->session};
    memcpy(node.name, item->node, sizeof node.name);
    if (item->kind != PRESENCE_UP) {
        *ret = host->is_up && host->link == item->link;
        return STATUS_OK;
    }
    const bool has_key = !host->awaits_replacement && memcmp(host->public_key, item->public_key, HOST_KEY_SIZE) == 0;
    *ret = has_key && !host_has_clone_boot(host, &item->incarnation);
    return *ret ? node_is_current(a, &node, ret) : STATUS_OK;
}

static void take_presence(const struct apply *a, const struct host_presence *item, struct host_row *host)
{
    const bool is_up = item->kind != PRESENCE_LOST;
    if (item->kind == PRESENCE_AWAY) {
        host->is_away = 1;
        if (host->sent_until_ms < item->sent_until_ms)
            host->sent_until_ms = item->sent_until_ms;
        return;
    }
    if (host->is_up != is_up)
        host->since_ms = a->wall_ms;
    host->is_up = is_up;
    if (is_up)
        host->facts = item->facts;
    if (item->kind != PRESENCE_UP)
        return;
    if (host->link != host->cut_off_link)
        host->cut_off_ms = host->cut_off_link = 0;
    host->is_away = 0;
    host->sent_until_ms = a->now_ms; /* by earlier links */
    host->link = item->link;
    host->session = item->session;
    host->grace_ms = item->grace_ms;
    host->incarnation = item->incarnation;
    memcpy(host->node, item->node, sizeof host->node);
    memcpy(host->address, item->address, sizeof host->address);
}

enum { CLONE_BOOTS_SIZE = HOST_CLONE_BOOTS_MAX * INCARNATION_BOOT_SIZE };

/* Appends a boot to the host's clones, and drops the oldest if the list is full. The row then borrows `storage`. */
static void add_clone_boot(struct host_row *host, struct bytes boot, uint8_t storage[CLONE_BOOTS_SIZE])
{
    if (boot.size != INCARNATION_BOOT_SIZE || host_has_clone_boot(host, boot.data))
        return;

    const struct bytes old = host->clone_boots;
    const size_t kept = old.size < CLONE_BOOTS_SIZE - boot.size ? old.size : CLONE_BOOTS_SIZE - boot.size;
    if (kept > 0)
        memcpy(storage, (const uint8_t *)old.data + old.size - kept, kept);
    memcpy(storage + kept, boot.data, boot.size);
    host->clone_boots = (struct bytes){storage, kept + boot.size};
}

static enum status presence_one(struct apply *a)
{
    struct host_presence item;
    struct host_row before;
    bool fits = false;
    take_host_presence(&a->body, &item);
    if (a->body.failed)
        return STATUS_OK;
    enum status status = load_host(a, (uint32_t)item.host, &before);
    status = status ? or_absent(status) : presence_fits(a, &item, &before, &fits);
    if (status || !fits) {
        apply_void_item(a, STATUS_STALE);
        return status;
    }
    struct host_row host = before;
    uint8_t clone_boots[CLONE_BOOTS_SIZE];
    take_presence(a, &item, &host);
    add_clone_boot(&host, item.clone_boot, clone_boots);
    TRY(write_host(a, &before, &host));
    return host_release_unsent(a, (uint32_t)item.host, item.unsent);
}

enum status apply_host_presence(struct apply *a)
{
    return apply_items(a, presence_one);
}

/* --- HOST_EDIT --- */

enum status apply_host_edit(struct apply *a)
{
    struct host_edit edit;
    struct host_row before;
    take_host_edit(&a->body, &edit);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = load_host(a, (uint32_t)edit.host, &before);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    a->result->version = (uint32_t)before.version;
    if (edit.expected_version != 0 && edit.expected_version != before.version)
        return apply_refuse(a, STATUS_VERSION_MISMATCH);
    if (!host_lists_fit(edit.tags, edit.scopes))
        return apply_refuse(a, STATUS_TOO_LARGE);
    struct host_row host = before;
    a->result->version = (uint32_t)++host.version;
    if (edit.changes & HOST_SETS_TAGS)
        host.tags = edit.tags;
    if (edit.changes & HOST_SETS_SCOPES)
        host.scopes = edit.scopes;
    if (edit.changes & HOST_SETS_DRAINING)
        host.is_draining = edit.is_draining != 0;
    if (host.is_draining && !before.is_draining && has_rule(a, RULE_DRAINED_HOSTS))
        host.drained_ms = a->wall_ms;
    return edit.changes & HOST_REMOVES ? remove_host(a, &before, true) : write_host(a, &before, &host);
}
