/* What the text and the Markdown of a plan share. */
#include <inttypes.h>
#include <string.h>

#include "ctl/plan/plan.h"
#include "ctl/terminal/differences.h"
#include "lib/base/json_get.h"

enum { VALUE_BYTES_MAX = 8 << 20 };

bool plan_effect_is_warning(const cJSON *effect)
{
    return json_has_string(effect, "level", "warning");
}

static void append_count(struct buffer *out, size_t begin, int64_t count, const char *one, const char *several)
{
    if (count > 0)
        buffer_appendf(out, "%s%" PRId64 " %s", out->size > begin ? ", " : "", count, count == 1 ? one : several);
}

void plan_append_summary(const struct plan *plan, struct buffer *out)
{
    const bool is_done = json_get(json_get(plan->json, "summary"), "done") != NULL && plan->stopped == NULL;
    const char *created = is_done ? "created" : "to create", *updated = is_done ? "updated" : "to update",
               *deleted = is_done ? "deleted" : "to delete";
    const size_t begin = out->size;
    append_count(out, begin, plan_count(plan, "refuse"), "with an error", "with errors");
    append_count(out, begin, plan_count(plan, "create"), created, created);
    append_count(out, begin, plan_count(plan, "update"), updated, updated);
    append_count(out, begin, plan_count(plan, "delete"), deleted, deleted);
    if (out->size == begin)
        buffer_append_string(out, "no changes");
    append_count(out, begin, plan_count(plan, "unchanged"), "unchanged", "unchanged");
    append_count(out, begin, plan_count(plan, "warnings"), "warning", "warnings");
}

void plan_append_gaps(const struct plan *plan, struct buffer *out)
{
    const int64_t left_out = json_get_int(plan->json, "effects_left_out", 0);
    if (json_has_true(plan->json, "is_cut"))
        buffer_append_string(out, "The plan is too large to show all fields.\n");
    if (left_out > 0)
        buffer_appendf(out, "The plan is too large to examine the effects of %" PRId64 " of its changes.\n", left_out);
}

/* --- fields --- */

bool plan_take_line(struct bytes *rest, struct bytes *ret)
{
    if (rest->size == 0)
        return false;
    const char *text = rest->data, *end = memchr(text, '\n', rest->size);
    const size_t taken = end != NULL ? (size_t)(end - text) + 1 : rest->size;
    *ret = (struct bytes){text, taken - (end != NULL)};
    *rest = (struct bytes){text + taken, rest->size - taken};
    return true;
}

static struct bytes write_value(const cJSON *value, struct buffer *out)
{
    buffer_init(out, VALUE_BYTES_MAX);
    if (value == NULL || cJSON_IsNull(value))
        return (struct bytes){NULL, 0};
    if (cJSON_IsString(value) && value->valuestring[0] == '\0')
        buffer_append_string(out, "\"\"");
    difference_append_value(out, value);
    return out->failed ? (struct bytes){"...", 3} : buffer_bytes(out);
}

static bool has_lines(struct bytes text)
{
    return text.size > 0 && memchr(text.data, '\n', text.size) != NULL;
}

void plan_field_init(struct plan_field *field, const cJSON *change)
{
    const cJSON *from = json_get(change, "from"), *to = json_get(change, "to");
    *field = (struct plan_field){.name = difference_field(change), .is_secret = cJSON_Compare(from, to, true)};
    field->from = write_value(from, &field->from_text);
    field->to = write_value(to, &field->to_text);
    field->has_lines = has_lines(field->from) || has_lines(field->to);
    buffer_init(&field->lines, (size_t)8 * VALUE_BYTES_MAX);
    if (field->has_lines)
        plan_diff_lines(field->from, field->to, &field->lines);
}

void plan_field_deinit(struct plan_field *field)
{
    buffer_deinit(&field->from_text);
    buffer_deinit(&field->to_text);
    buffer_deinit(&field->lines);
}
