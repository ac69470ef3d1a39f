#include "state/health/subscriptions.h"

#include "state/rows/members.h"
#include "state/state_internal.h"

static const struct member_field subscription_fields[] = {
    INT(1, subscription, wants_success),
    INT(2, subscription, reports_from_ms),
};

const struct row_table subscriptions_table = {
    .name = "subscriptions",
    .store = STATE_COPIES,
    .key = {KEY_KIND(191), KEY_U64},
    ROW_FIELDS(subscription, subscription_fields),
    .limit = {LIMIT_OWNER, "its notifier", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

enum status notifier_find_job(struct state_view *view, const char *name, struct bytes tags, uint64_t serial,
                              struct error *err)
{
    struct job_spec job;
    TRY(state_get_spec(view, serial, &job, err));
    if (tags.size == 0 || texts_have(job.rules.notify, name + strlen(NOTIFIER_PREFIX)))
        return STATUS_OK;
    return state_find_selected(view, serial, (struct bytes){NULL, 0}, tags, err);
}

void notifier_scope_of(const struct job_spec *notifier, struct scope *ret)
{
    *ret = (struct scope){.tags_size = 0};
    for (const char *tag = NULL; (tag = texts_next(notifier->rules.tells_of, tag)) != NULL;) {
        const size_t size = strlen(tag) + 1;
        if (size > sizeof ret->tags - ret->tags_size)
            continue;
        memcpy(ret->tags + ret->tags_size, tag, size);
        ret->tags_size += (uint32_t)size;
    }
}
