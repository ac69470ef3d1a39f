#include "node/api/plans/parameters.h"

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/cause.h"
#include "model/lineage.h"
#include "model/mistakes/lost_parameter.h"

struct search {
    const cJSON *params;         /* the job's own */
    struct lineage before, then; /* the jobs above it */
};

static bool is_lost(void *arg, const char *name)
{
    struct search *s = arg;
    if (cJSON_GetObjectItem(s->params, name) != NULL) /* in any case of letters */
        return false;
    return !lineage_declares(&s->then, name) && s->then.status == STATUS_OK && lineage_declares(&s->before, name);
}

static enum status check_job(struct plan_step *step, struct state_view *view, const cJSON *job, struct error *err)
{
    struct plan_item *item = step->item;
    struct state_view stored;
    TRY(state_view_begin(cluster_state(step->plan->api->config.cluster), &stored, err));

    struct search s = {.params = json_get(job, "params")};
    lineage_init(&s.before, &stored, &parents_table);
    lineage_init(&s.then, view, &parents_table);
    lineage_add_links(&s.before, item->stored.serial);
    if (item->action == ACTION_UPDATE && !step->is_passed)
        lineage_add_depends(&s.then, buffer_bytes(&step->part.depends));
    else
        lineage_add_links(&s.then, item->stored.serial);

    struct lost_parameter lost;
    const bool is_found = lost_parameter_find(job, is_lost, &s, &lost);
    lineage_deinit(&s.before);
    lineage_deinit(&s.then);
    state_view_end(&stored);

    if (is_found && lost.is_needed)
        return error_set_cause(err, STATUS_INVALID, "value_in_use", SUBJECT("job", item->name),
                               "its command reads the parameter \"%s\", which no job before it declares; "
                               "change the command too, or keep the parameter",
                               lost.name);
    if (is_found)
        warnings_add(&item->warnings, "parameter_missing", "/config",
                     "names the variable of the parameter \"%s\", which no job before it declares", lost.name);
    return STATUS_OK;
}

enum status plan_check_parameters(struct plan_step *step, struct state_view *view, struct bytes answer,
                                  struct error *err)
{
    /* The dry run of an unchanged job has no document in its answer. */
    struct job_row row = {.document = answer};
    if (step->item->action != ACTION_UPDATE)
        TRY(or_absent(state_get_job(view, &step->item->job, &row, err)));

    const struct bytes text = row.document;
    if (text.size == 0 || memmem(text.data, text.size, PARAMETER_PREFIX, strlen(PARAMETER_PREFIX)) == NULL)
        return STATUS_OK;

    auto_json cJSON *job = NULL;
    TRY(json_parse(text.data, text.size, &job, err));
    return check_job(step, view, job, err);
}
