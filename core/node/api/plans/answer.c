/* Writes the answer of a plan. */
#include <stdio.h>
#include <string.h>

#include "lib/base/encoding.h"
#include "lib/base/jobs/job_file.h"
#include "node/api/plans/plan.h"
#include "node/api/request/problem.h"

static const char *const action_words[ACTION_COUNT] = {
    [ACTION_CREATE] = "create",       [ACTION_UPDATE] = "update", [ACTION_DELETE] = "delete",
    [ACTION_UNCHANGED] = "unchanged", [ACTION_SKIP] = "skip",     [ACTION_REFUSE] = "refuse"};
static const char *const result_words[] = {
    [RESULT_NOT_DONE] = "not_done", [RESULT_DONE] = "done", [RESULT_FAILED] = "failed", [RESULT_UNKNOWN] = "unknown"};

static void write_text(struct json_writer *w, const char *key, const char *json)
{
    if (json == NULL)
        return;
    json_key(w, key);
    json_raw(w, json, strlen(json));
}

static void write_flag(struct json_writer *w, const char *key, bool is_set)
{
    if (is_set)
        json_member_bool(w, key, true);
}

static void write_warnings(struct json_writer *w, const char *prefix, const struct warnings *warnings)
{
    if (!warnings_empty(warnings))
        warnings_write(warnings, prefix, w);
}

static void write_item(struct json_writer *w, const struct plan *plan, const struct plan_item *item)
{
    char id[ID_TEXT_SIZE];
    json_object_begin(w);
    json_member_string(w, "kind", plan_kinds[item->kind].noun);
    json_member_string(w, "name", item->name);
    json_member_string(w, "action", action_words[item->action]);
    if (item->text.size > 0)
        json_member_int(w, "index", item->index);
    if (item->is_renamed)
        json_member_string(w, "previous_name", item->previous_name);
    id_format(JOB_ID_PREFIX, &item->job, id);
    if (item->kind == PLAN_JOB && !id_is_zero(&item->job))
        json_member_string(w, "id", id);
    if (plan_item_is_change(item)) {
        write_text(w, "changes", item->fields != NULL ? item->fields : "[]");
        json_key(w, "effects");
        if (item->edit != 0)
            forecast_effects_write(plan->edits, item->edit, w);
        else
            json_raw(w, "[]", 2);
        if (plan->applies)
            json_member_string(w, "result", result_words[item->result]);
    }
    if (item->action == ACTION_CREATE && item->home[0] != '\0')
        json_member_string(w, "home", item->home);
    else if (item->stored.version > 0 && item->home[0] != '\0')
        json_member_string(w, "home_if_new", item->home);
    write_flag(w, "undoes_drift", item->restores);
    write_flag(w, "secrets_differ", item->has_other_secret);
    write_flag(w, "secrets_not_compared", item->has_uncompared_secret);
    write_flag(w, "new_ping_url", item->gets_ping_url && item->action != ACTION_REFUSE);
    write_flag(w, "new_hook_url", item->gets_hook_url && item->action != ACTION_REFUSE);
    write_flag(
        w, "needs_administrator",
        (item->is_denied_to_editors || (item->kind == PLAN_TEAM && plan->set.is_blind)) && plan_item_is_change(item));
    write_warnings(w, "", &item->warnings);
    write_warnings(w, "standing_", &item->standing);
    if (item->next_ms != 0)
        json_member_time(w, "next_run", item->next_ms);
    if (item->ping_url != NULL)
        write_text(w, job_file_url_member(item->ping_url), item->ping_url);
    write_text(w, "problem", item->problem);
    write_text(w, "document", item->document);
    json_object_end(w);
}

static bool is_refused(const struct plan *plan, const struct plan_item *item)
{
    (void)plan;
    return item->action == ACTION_REFUSE;
}

static bool is_change(const struct plan *plan, const struct plan_item *item)
{
    (void)plan;
    return plan_item_is_change(item);
}

static bool is_shown_unchanged(const struct plan *plan, const struct plan_item *item)
{
    return (item->action == ACTION_UNCHANGED || item->action == ACTION_SKIP) && item->text.size > 0 &&
           (plan->show != SHOW_CHANGES || !warnings_empty(&item->warnings) || !warnings_empty(&item->standing) ||
            item->has_uncompared_secret);
}

static void write_list(struct json_writer *w, const struct plan *plan, const char *key,
                       bool (*is_listed)(const struct plan *plan, const struct plan_item *item))
{
    json_key(w, key);
    json_array_begin(w);
    for (uint32_t i = 0; i < plan->count; i++)
        if (is_listed(plan, plan->items[i]))
            write_item(w, plan, plan->items[i]);
    json_array_end(w);
}

/* A document that looks unchanged gets no stamp, so the saved plan cannot overwrite a secret that was not compared. */
static void write_stamps(struct json_writer *w, const struct plan *plan)
{
    json_key(w, "stamps");
    json_array_begin(w);
    for (uint32_t i = 0; i < plan->count; i++) {
        uint8_t bytes[8];
        char text[2 * sizeof bytes + 1];
        if (!plan_item_is_change(plan->items[i]))
            continue;
        store_le64(bytes, plan_stamp(plan->items[i]));
        hex_format(bytes, sizeof bytes, text);
        json_string(w, text);
    }
    json_array_end(w);
}

static uint32_t count_done(const struct plan *plan)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->count; i++)
        count += plan->items[i]->result == RESULT_DONE;
    return count;
}

static void write_plan(const struct plan *plan, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    int64_t warnings = 0;
    for (uint32_t i = 0; i < plan->count; i++)
        warnings += plan_item_is_change(plan->items[i]) ? plan_count_warnings(plan, plan->items[i]) : 0;
    json_object_begin(&w);
    json_key(&w, "summary");
    json_object_begin(&w);
    for (enum plan_action action = ACTION_CREATE; action < ACTION_COUNT; action++)
        json_member_int(&w, action_words[action], plan->counts[action]);
    json_member_int(&w, "warnings", warnings);
    if (plan->applies)
        json_member_int(&w, "done", count_done(plan));
    json_object_end(&w);
    json_member_bool(&w, "secrets_compared", !plan->set.is_blind);
    write_flag(&w, "is_cut", plan->is_cut);
    if (plan->edits != NULL && forecast_effects_left_out(plan->edits) + plan->edits_left_out > 0)
        json_member_int(&w, "effects_left_out", forecast_effects_left_out(plan->edits) + plan->edits_left_out);
    write_list(&w, plan, "refused", is_refused);
    write_list(&w, plan, "changes", is_change);
    write_list(&w, plan, "unchanged", is_shown_unchanged);
    if (!plan->applies)
        write_stamps(&w, plan);
    json_object_end(&w);
}

void plan_write_answer(struct plan *plan)
{
    const uint32_t changes = plan->counts[ACTION_CREATE] + plan->counts[ACTION_UPDATE] + plan->counts[ACTION_DELETE];
    const enum status code = plan->error.code;
    char detail[ERROR_MESSAGE_SIZE + 128];
    struct buffer *out = &plan->answer;
    if (code == STATUS_OK) {
        write_plan(plan, out);
        return;
    }
    (void)snprintf(detail, sizeof detail, "stopped after %u of %u changes: %s; apply it again to finish",
                   count_done(plan), changes, plan->error.message);
    problem_write(out, code, status_http(code), plan->has_written ? detail : plan->error.message,
                  plan->operation->request_id, NULL);
    if (out->failed)
        return;
    out->size--; /* the closing brace */
    buffer_append_string(out, ",\"plan\":");
    write_plan(plan, out);
    buffer_append_char(out, '}');
}
