#include "state/rounds/late_success.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/jobs/selection.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"

enum status state_find_late_success(struct state_view *view, uint64_t serial, const struct id *execution,
                                    const char *nodes, struct error *err)
{
    struct job_spec spec;
    struct execution_row run;
    TRY(state_get_spec(view, serial, &spec, err));
    TRY(state_get_execution(view, execution, &run, err));
    if (!texts_equal(document_member(run.json, "late_success"), (struct bytes){"true", strlen("true")}))
        return STATUS_NOT_FOUND;

    char node[NODE_TEXT_SIZE], only_node[NODE_TEXT_SIZE + 1];
    ended_node(&run, node);
    (void)snprintf(only_node, sizeof only_node, "%s ", node);
    const bool others_may_lack_work = spec.placement == PLACEMENT_ALL && strcmp(nodes, only_node) != 0;
    return others_may_lack_work ? STATUS_NOT_FOUND : STATUS_OK;
}

/* A value that is no text keeps its stored form, so that a large number stays exact. */
static enum status add_output(struct bytes stored, const char *name, struct buffer *outputs, struct error *err)
{
    const struct bytes json = document_member(stored, name);
    struct value given;
    if (json.size == 0 || values_find(buffer_bytes(outputs), name, &given))
        return STATUS_OK;

    auto_json cJSON *value = document_member_parse(stored, name);
    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    buffer_append(&text, json.data, json.size);
    if (value == NULL || text.failed)
        return error_no_memory(err);

    if (cJSON_IsString(value))
        values_add(outputs, name, VALUE_TEXT, value->valuestring);
    else
        values_add(outputs, name, VALUE_JSON, text.data);
    return outputs->failed ? error_set(err, outputs->failed, "the outputs of a late success do not fit") : STATUS_OK;
}

enum status state_find_late_success_of_step(struct state_view *view, uint64_t serial, const struct step_row *step,
                                            struct buffer *outputs, struct error *err)
{
    if (step->end.status != RUN_LOST || step->open > 0 || step->is_waiting)
        return STATUS_NOT_FOUND;
    TRY(state_find_late_success(view, serial, &step->execution, step->nodes, err));
    if (outputs == NULL)
        return STATUS_OK;

    struct job_spec spec;
    struct execution_row run;
    TRY(state_get_spec(view, serial, &spec, err));
    TRY(state_get_execution(view, &step->execution, &run, err));
    const struct bytes stored = document_member(run.json, "late_outputs");
    for (const char *name = NULL; stored.size > 0 && (name = texts_next(spec.rules.outputs, name)) != NULL;)
        TRY(add_output(stored, name, outputs, err));
    return STATUS_OK;
}
