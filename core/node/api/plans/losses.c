/* Warns of valid edits of a job that silently remove a safeguard: its notifier, or the secret of its hook. */
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/resource_scope.h"
#include "node/api/plans/plan.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

static bool names_notifier(const cJSON *job, const char *name)
{
    const cJSON *one;
    cJSON_ArrayForEach(one, json_get(job, "notify")) {
        if (cJSON_IsString(one) && strcmp(one->valuestring, name) == 0)
            return true;
    }
    return false;
}

/* A job that also gains a notifier has moved on purpose. */
static enum status warn_of_notifier(const struct plan *plan, struct plan_item *item, struct state_view *view,
                                    const cJSON *old_tags, const cJSON *job, struct error *err)
{
    char lost[JOB_NAME_TEXT_SIZE] = "";
    bool gains = false;
    struct rows rows = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), err);
    enum status status = STATUS_OK;
    for (struct id id; rows_next(&rows, &id);) {
        struct job_row notifier;
        status = state_get_job(view, &id, &notifier, err);
        if (status)
            break;

        auto_json cJSON *tags = document_member_parse(notifier.document, "tags");
        if (!scope_sees(&plan_caller(plan)->scope, tags))
            continue;
        const char *name = key_text(&rows.key, 0) + strlen(NOTIFIER_PREFIX);
        const bool had = tags_include(old_tags, tags);
        const bool has = tags_include(json_get(job, "tags"), tags);
        const bool loses = had && !has && !names_notifier(job, name);
        gains |= has && !had;
        if (loses)
            (void)resource_name_read((struct bytes){name, strlen(name)}, lost);
    }
    TRY(rows_end(&rows, status));

    if (lost[0] == '\0' || gains)
        return STATUS_OK;

    item->may_lose_last_notifier = false; /* One warning is enough. */
    warnings_add_about(&item->warnings, "loses_notifier", "/tags", SUBJECT("notifier", lost),
                       "with these tags, the notifier \"%s\" does not report the job any more", lost);
    return STATUS_OK;
}

static const char *const safeguards[] = {"hook", "notify", "tags", NULL};

static bool changes_safeguard(const struct job_differences *differences)
{
    for (const char *const *name = safeguards; *name != NULL; name++) {
        if (json_get(differences->before.members, *name) != NULL || json_get(differences->after.members, *name) != NULL)
            return true;
    }
    return false;
}

enum status plan_warn_of_losses(const struct plan_step *step, struct state_view *view, struct bytes written,
                                struct error *err)
{
    if (plan_compares_texts(step) && !changes_safeguard(&step->differences))
        return STATUS_OK;

    struct plan_item *item = step->item;
    struct job_row row;
    const enum status status = state_get_job(view, &item->job, &row, err);
    if (status)
        return or_absent(status);

    auto_json cJSON *old = NULL;
    auto_json cJSON *job = NULL;
    TRY(document_parse_members(row.document, safeguards, &old, err));
    TRY(document_parse_members(written, safeguards, &job, err));

    const cJSON *old_hook = json_get(old, "hook");
    const cJSON *hook = json_get_given(job, "hook");
    const bool loses_secret =
        hook != NULL && json_get_given(old_hook, "secret") != NULL && json_get_given(hook, "secret") == NULL;
    if (loses_secret)
        warnings_add(&item->warnings, "hook_loses_secret", "/hook",
                     "without a secret, everybody who knows the URL can start the job");

    const cJSON *old_names = json_get(old, "notify"), *old_tags = json_get(old, "tags");
    const bool keeps_names = old_names == NULL || cJSON_Compare(old_names, json_get(job, "notify"), true);
    const bool keeps_tags = tags_include(json_get(job, "tags"), old_tags);
    item->may_lose_last_notifier = !keeps_names || !keeps_tags;
    if (keeps_tags)
        return STATUS_OK;
    return warn_of_notifier(step->plan, item, view, old_tags, job, err);
}
