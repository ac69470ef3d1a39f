/* The changes that `ping` and `hook` make to the job itself: the key of its URL (PING_KEY), and the anchor of
 * `ping.every`. */

#include "state/jobs/apply/jobs_internal.h"
#include "state/ping/apply/ping_internal.h"
#include "state/rows/members.h"

static enum status is_linked(struct apply *a, const char *text, bool *ret)
{
    return apply_exists(a, KEY(&ping_keys_table, text), ret);
}

/* The senders of pings must not start runs, so a job that changes between `ping` and `hook` gets a new key. */
static bool keeps_key(const struct job_spec *before, const struct job_spec *after)
{
    return before != NULL && before->rules.ping_key.size > 0 && before->rules.has_hook == after->rules.has_hook;
}

static bool has_url(const struct job_spec *spec)
{
    return spec->rules.ping_grace_ms != 0 || spec->rules.has_hook;
}

enum status is_ping_key_taken(struct apply *a, const struct job_spec *before, const struct job_spec *after, bool *ret)
{
    struct bytes key = after->rules.ping_key;
    *ret = false;
    if (key.size == 0 || key.size > PING_KEY_MAX + 1 || !has_rule(a, RULE_PING_HISTORY) || keeps_key(before, after))
        return STATUS_OK;
    return is_linked(a, key.data, ret);
}

/* The mark never moves back, so that no due time is decided twice. */
void begin_period(const struct apply *a, struct job_spec *spec, struct job_marks *marks)
{
    spec->anchor_ms = a->wall_ms;
    if (marks->mark_ms < a->wall_ms)
        marks->mark_ms = a->wall_ms;
}

void settle_ping(const struct apply *a, const struct job_spec *before, struct job_spec *after, struct job_marks *marks)
{
    if (!has_url(after) || !has_rule(a, RULE_PING_HISTORY))
        return;
    if (keeps_key(before, after)) /* the edit may have been built before a renewal */
        after->rules.ping_key = before->rules.ping_key;
    if (after->rules.ping_every_ms > 0 && after->enabled && (!before->enabled || before->rules.ping_every_ms == 0))
        begin_period(a, after, marks);
}

static enum status save_job(struct apply *a, const struct job_spec *spec, const struct job_marks *marks)
{
    enum status status = save_spec(a, spec);
    if (!status)
        status = store_marks(a, spec->serial, marks);
    return status ? status : publish_job(a, spec, marks);
}

enum status restart_period(struct apply *a, uint64_t serial, struct job_marks *marks)
{
    struct job_spec spec;
    enum status status = need_spec(a, serial, &spec); /* anew: the end of the run may have disabled the job */
    if (status || !spec.enabled)
        return status;
    begin_period(a, &spec, marks);
    return save_job(a, &spec, marks);
}

static enum status replace_key(struct apply *a, struct job_spec *spec, const char *key)
{
    struct job_marks marks;
    enum status status = link_ping_key(a, spec->rules.ping_key, spec->serial, false);
    spec->rules.ping_key = texts_one(key);
    if (!status)
        status = link_ping_key(a, spec->rules.ping_key, spec->serial, true);
    if (!status)
        status = need_marks(a, spec->serial, &marks);
    return status ? status : save_job(a, spec, &marks);
}

enum status apply_ping_key(struct apply *a)
{
    struct ping_key command = take_ping_key(&a->body);
    struct job_spec spec;
    bool is_taken;
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = load_spec(a, command.serial, &spec);
    if (status == STATUS_NOT_FOUND || (!status && !has_url(&spec)))
        return apply_refuse(a, STATUS_NOT_FOUND);
    if (status)
        return status;
    a->result->id = spec.id;
    a->result->version = spec.version;
    if (spec.version != command.expected_version)
        return apply_refuse(a, STATUS_VERSION_MISMATCH);
    status = is_linked(a, command.key, &is_taken);
    if (status)
        return status;
    return is_taken ? apply_refuse(a, STATUS_CONFLICT) : replace_key(a, &spec, command.key);
}
