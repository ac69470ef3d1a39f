/* A plan for a terminal. */
#include <string.h>

#include "ctl/plan/plan.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

enum { PIECE_BYTES_MAX = 64 << 20 };

static const char indent[] = "    ";

static void append_bytes(const struct plan *plan, enum cell_style style, struct bytes text)
{
    struct buffer safe;
    buffer_init(&safe, PIECE_BYTES_MAX);
    text_append_safe(&safe, text.data, text.size, TEXT_ONE_LINE);
    style_append(&plan->invocation->out, style, plan->invocation->colour, safe.size > 0 ? safe.data : "", safe.size);
    buffer_deinit(&safe);
}

static void append(const struct plan *plan, enum cell_style style, const char *text)
{
    append_bytes(plan, style, (struct bytes){text, strlen(text)});
}

static void append_line(const struct plan *plan, enum cell_style style, const char *first, const char *text)
{
    buffer_append_string(&plan->invocation->out, indent);
    append(plan, style, first);
    append(plan, style, text);
    buffer_append_char(&plan->invocation->out, '\n');
}

/* --- one document --- */

static void append_lines(const struct plan *plan, struct bytes text)
{
    for (struct bytes line; plan_take_line(&text, &line);) {
        buffer_appendf(&plan->invocation->out, "%s  ", indent);
        const char sign = *(const char *)line.data;
        append_bytes(plan, sign == '-' ? CELL_BAD : sign == '+' ? CELL_GOOD : CELL_FAINT, line);
        buffer_append_char(&plan->invocation->out, '\n');
    }
}

static void append_value(const struct plan *plan, enum cell_style style, struct bytes value)
{
    if (value.data != NULL)
        append_bytes(plan, style, value);
    else
        append(plan, CELL_FAINT, "(none)");
}

static void append_field(const struct plan *plan, const cJSON *change, bool is_new)
{
    struct buffer *out = &plan->invocation->out;
    struct plan_field field;
    plan_field_init(&field, change);
    buffer_append_string(out, indent);
    append(plan, CELL_PLAIN, field.name);
    if (field.is_secret) {
        buffer_append_string(out, ": another value of a secret\n");
    } else if (field.has_lines) {
        buffer_append_string(out, ":\n");
        append_lines(plan, buffer_bytes(&field.lines));
    } else {
        buffer_append_string(out, ": ");
        if (!is_new) {
            append_value(plan, CELL_BAD, field.from);
            append(plan, CELL_FAINT, "  ->  ");
        }
        append_value(plan, CELL_GOOD, field.to);
        buffer_append_char(out, '\n');
    }
    plan_field_deinit(&field);
}

static void append_heading(const struct plan *plan, const struct plan_entry *entry)
{
    struct buffer *out = &plan->invocation->out;
    const bool is_new = plan_entry_is(entry, "create"), is_gone = plan_entry_is(entry, "delete");
    struct buffer heading;
    buffer_init(&heading, PIECE_BYTES_MAX);
    buffer_appendf(&heading, "%c %s \"%s\"",
                   is_new    ? '+'
                   : is_gone ? '-'
                             : '~',
                   kinds[entry->kind].noun, json_get_text(entry->json, "name"));
    append_bytes(plan, is_new ? CELL_GOOD : is_gone ? CELL_BAD : CELL_BUSY, buffer_bytes(&heading));
    append(plan, CELL_FAINT, is_new ? " would be created" : is_gone ? " would be deleted" : " would be updated");
    if (json_get(entry->json, "previous_name") != NULL)
        append(plan, CELL_FAINT, ", and keeps its history");
    buffer_append_char(out, '\n');
    buffer_deinit(&heading);
}

static void append_entry(const struct plan *plan, const struct plan_entry *entry)
{
    const cJSON *changes = json_get(entry->json, "changes"), *one;
    append_heading(plan, entry);
    cJSON_ArrayForEach(one, changes)
        append_field(plan, one, plan_entry_is(entry, "create"));
    if (json_has_true(entry->json, "secrets_differ") && cJSON_GetArraySize(changes) == 0)
        append_line(plan, CELL_PLAIN, "", "another value of a secret");
    cJSON_ArrayForEach(one, json_get(entry->json, "effects")) {
        const bool is_warning = plan_effect_is_warning(one);
        append_line(plan, is_warning ? CELL_WARNING : CELL_BUSY, is_warning ? "! " : "> ", json_get_text(one, "text"));
    }
    cJSON_ArrayForEach(one, json_get(entry->json, "warnings"))
        if (cJSON_IsString(one))
            append_line(plan, CELL_WARNING, "! ", one->valuestring);
    cJSON_ArrayForEach(one, json_get(entry->json, "standing_warnings"))
        if (cJSON_IsString(one))
            append_line(plan, CELL_BUSY, "> As before: ", one->valuestring);
    if (json_has_true(entry->json, "needs_administrator"))
        append_line(plan, CELL_BUSY, "> ", PLAN_NEEDS_ADMINISTRATOR);
    buffer_append_char(&plan->invocation->out, '\n');
}

/* --- the whole --- */

void plan_append_text(const struct plan *plan)
{
    struct buffer *out = &plan->invocation->out;
    if (plan_count_changes(plan) == 0)
        return;
    for (size_t i = 0; i < plan->count; i++)
        if (plan_entry_is_change(&plan->entries[i]))
            append_entry(plan, &plan->entries[i]);
    buffer_append_string(out, "Plan: ");
    plan_append_summary(plan, out);
    buffer_append_string(out, json_has_true(plan->json, "secrets_compared") ? ".\n" : "; secrets not compared.\n");
    plan_append_gaps(plan, out);
}
