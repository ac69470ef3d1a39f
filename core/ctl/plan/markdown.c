/* A plan as a comment on a pull request. Texts come from files that nobody has reviewed yet, so none may become markup.
 */
#include <stdio.h>
#include <string.h>

#include "ctl/plan/plan.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

enum {
    COMMENT_BYTES_MAX = 60000, /* GitHub refuses a comment of more than 65,536 characters */
    ENTRY_BYTES_MAX = 8000,    /* of its fields */
    PIECE_BYTES_MAX = 64 << 20,
    LISTED_MAX = 10,      /* names of documents with secrets */
    SAID_BYTES_MAX = 200, /* of one warning beside the plan */
};

static const char error_mark[] = "\xe2\x9d\x8c ", warning_mark[] = "\xe2\x9a\xa0\xef\xb8\x8f ";

/* The comment after "@" keeps it from notifying a user of that name. */
static void append_prose(struct buffer *out, const char *text)
{
    struct buffer safe;
    buffer_init(&safe, PIECE_BYTES_MAX);
    text_append_safe(&safe, text, strlen(text), TEXT_ONE_LINE);
    for (size_t i = 0; i < safe.size; i++) {
        if (strchr("\\`*_[]<>|&~#$", safe.data[i]) != NULL)
            buffer_append_char(out, '\\');
        buffer_append_char(out, safe.data[i]);
        if (safe.data[i] == '@')
            buffer_append_string(out, "<!-- -->");
    }
    buffer_deinit(&safe);
}

static void append_item(struct buffer *out, const char *mark, const char *field, const char *text)
{
    buffer_appendf(out, "- %s", mark);
    if (field[0] != '\0') {
        append_prose(out, field + (field[0] == '/'));
        buffer_append_string(out, ": ");
    }
    append_prose(out, text);
    buffer_append_char(out, '\n');
}

/* --- fields. Each line begins with a sign, so none can close the block --- */

static void append_code(struct buffer *out, const char *sign, const char *name, struct bytes text)
{
    buffer_append_string(out, sign);
    text_append_safe(out, name, strlen(name), TEXT_ONE_LINE);
    buffer_append_string(out, name[0] != '\0' && text.size > 0 ? ": " : "");
    text_append_safe(out, text.data, utf8_cut(text.data, text.size, ENTRY_BYTES_MAX / 8), TEXT_ONE_LINE);
    buffer_append_string(out, text.size > ENTRY_BYTES_MAX / 8 ? " ...\n" : "\n");
}

/* A long text gets half of the space that is left, so that it hides no other field. */
static void append_lines(struct buffer *out, const struct plan_field *field, size_t end)
{
    const size_t own_end = out->size + (end - out->size) / 2;
    struct bytes rest = buffer_bytes(&field->lines);
    append_code(out, "# ", field->name, (struct bytes){"", 0});
    for (struct bytes line; out->size < own_end && plan_take_line(&rest, &line);)
        append_code(out, "", "", line);
    if (rest.size > 0)
        buffer_append_string(out, "# ... chronosctl job diff shows all lines\n");
}

static void append_fields(struct buffer *out, const cJSON *changes)
{
    static const char secret[] = "another value of a secret";
    const size_t end = out->size + ENTRY_BYTES_MAX;
    if (cJSON_GetArraySize(changes) == 0)
        return;
    buffer_append_string(out, "```diff\n");
    for (const cJSON *change = changes->child; change != NULL && out->size < end; change = change->next) {
        struct plan_field field;
        plan_field_init(&field, change);
        if (field.is_secret) {
            append_code(out, "! ", field.name, (struct bytes){secret, sizeof secret - 1});
        } else if (field.has_lines) {
            append_lines(out, &field, end);
        } else {
            if (field.from.data != NULL)
                append_code(out, "- ", field.name, field.from);
            if (field.to.data != NULL)
                append_code(out, "+ ", field.name, field.to);
        }
        plan_field_deinit(&field);
    }
    buffer_append_string(out, out->size < end ? "```\n\n" : "# ...\n```\n\n");
}

/* --- one document --- */

static const char *verb_of(const struct plan_entry *entry)
{
    return plan_entry_is(entry, "create")                   ? "Create"
           : plan_entry_is(entry, "delete")                 ? "Delete"
           : plan_entry_is(entry, "refuse")                 ? "Error in"
           : !plan_entry_is(entry, "update")                ? "Unchanged"
           : json_get(entry->json, "previous_name") != NULL ? "Rename to"
                                                            : "Update";
}

static void append_heading(struct buffer *out, const struct plan *plan, const struct plan_entry *entry)
{
    const char *result = json_get_string(entry->json, "result");
    buffer_appendf(out, "#### %s %s **", verb_of(entry), kinds[entry->kind].noun);
    append_prose(out, json_get_text(entry->json, "name"));
    buffer_append_string(out, "**");
    if (plan->stopped != NULL && result != NULL)
        buffer_appendf(out, " (%s)", strcmp(result, "not_done") == 0 ? "not done" : result);
    if (entry->item != NULL) {
        buffer_append_string(out, " <sub>");
        append_prose(out, entry->item->file);
        buffer_append_string(out, "</sub>");
    }
    buffer_append_string(out, "\n\n");
}

static void append_entry(struct buffer *out, const struct plan *plan, const struct plan_entry *entry)
{
    const cJSON *problem = json_get(entry->json, "problem"), *changes = json_get(entry->json, "changes"), *one;
    append_heading(out, plan, entry);
    append_fields(out, changes);
    const size_t begin = out->size;
    if (json_has_true(entry->json, "secrets_differ") && cJSON_GetArraySize(changes) == 0)
        append_item(out, "", "", "Another value of a secret.");
    cJSON_ArrayForEach(one, json_get(problem, "errors"))
        append_item(out, error_mark, json_get_text(one, "field"), json_get_text(one, "message"));
    if (problem != NULL && json_get(problem, "errors") == NULL)
        append_item(out, error_mark, "", json_get_text(problem, "detail"));
    cJSON_ArrayForEach(one, json_get(entry->json, "effects"))
        append_item(out, plan_effect_is_warning(one) ? warning_mark : "", "", json_get_text(one, "text"));
    cJSON_ArrayForEach(one, json_get(entry->json, "warnings"))
        if (cJSON_IsString(one))
            append_item(out, warning_mark, "", one->valuestring);
    cJSON_ArrayForEach(one, json_get(entry->json, "standing_warnings"))
        if (cJSON_IsString(one))
            append_item(out, "As before: ", "", one->valuestring);
    if (json_has_true(entry->json, "undoes_drift"))
        append_item(out, "", "", "Its file has not changed, so this only undoes drift.");
    if (json_has_true(entry->json, "needs_administrator"))
        append_item(out, "", "", PLAN_NEEDS_ADMINISTRATOR);
    if (out->size > begin)
        buffer_append_char(out, '\n');
}

/* --- the whole: the most important documents come first, because a long plan is cut --- */

enum weight { WEIGHT_ERROR, WEIGHT_WARNING, WEIGHT_DELETION, WEIGHT_CHANGE, WEIGHT_NOTE, WEIGHT_NONE };

static enum weight weight_of(const struct plan_entry *entry)
{
    bool warns = json_get(entry->json, "warnings") != NULL;
    const cJSON *effect;
    cJSON_ArrayForEach(effect, json_get(entry->json, "effects"))
        warns = warns || plan_effect_is_warning(effect);
    if (plan_entry_is(entry, "refuse") || json_get(entry->json, "problem") != NULL)
        return WEIGHT_ERROR;
    if (!plan_entry_is_change(entry))
        return warns || json_get(entry->json, "standing_warnings") != NULL ? WEIGHT_NOTE : WEIGHT_NONE;
    return warns ? WEIGHT_WARNING : plan_entry_is(entry, "delete") ? WEIGHT_DELETION : WEIGHT_CHANGE;
}

static void append_uncompared(struct buffer *out, const struct plan *plan)
{
    size_t count = 0;
    buffer_append_string(out, "<sub>Secrets not compared, because this token may only read.");
    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++) {
        if (!json_has_true(entry->json, "secrets_not_compared") || count++ >= LISTED_MAX)
            continue;
        buffer_appendf(out, "%s%s ", count == 1 ? " An apply may overwrite those of: " : ", ", kinds[entry->kind].noun);
        append_prose(out, json_get_text(entry->json, "name"));
    }
    if (count > LISTED_MAX)
        buffer_appendf(out, " and %zu more", count - LISTED_MAX);
    buffer_append_string(out, count > 0 ? ".</sub>\n" : "</sub>\n");
}

void plan_append_markdown(const struct plan *plan)
{
    struct buffer *out = &plan->invocation->out, entry;
    size_t left_out = 0;
    buffer_append_string(out, "### Chronos: ");
    plan_append_summary(plan, out);
    buffer_append_string(out, "\n\n");
    if (plan->stopped != NULL) {
        append_prose(out, plan->stopped);
        buffer_append_string(out, "\n\n");
    }
    buffer_init(&entry, COMMENT_BYTES_MAX);
    for (enum weight weight = 0; weight < WEIGHT_NONE; weight++)
        for (size_t i = 0; i < plan->count; i++) {
            if (weight_of(&plan->entries[i]) != weight)
                continue;
            buffer_clear(&entry);
            if (left_out == 0)
                append_entry(&entry, plan, &plan->entries[i]);
            if (left_out > 0 || entry.failed || out->size + entry.size > COMMENT_BYTES_MAX)
                left_out++;
            else
                buffer_append(out, entry.data, entry.size);
        }
    buffer_deinit(&entry);
    if (left_out > 0)
        buffer_appendf(out, "And %zu more, which `chronosctl job diff` shows.\n\n", left_out);
    plan_append_gaps(plan, out);
    if (!json_has_true(plan->json, "secrets_compared"))
        append_uncompared(out, plan);
}

/* --- messages before the plan --- */

void plan_append_said(struct buffer *out, struct complaints *said, bool are_errors)
{
    if (said->count > 0)
        buffer_append_char(out, '\n');
    for (struct complaint *line = said->items; line < said->items + said->count; line++) {
        if (!are_errors)
            line->text[utf8_cut(line->text, strlen(line->text), SAID_BYTES_MAX)] = '\0';
        append_item(out, are_errors && !line->is_warning ? error_mark : warning_mark, "", line->text);
    }
    said->count = 0;
}

void plan_listen(const struct invocation *invocation, struct complaints *said)
{
    said->count = 0;
    if (invocation->format == FORMAT_MARKDOWN)
        complain_record(said);
}

int plan_stop_listening(struct invocation *invocation, struct complaints *said, int code)
{
    if (invocation->format != FORMAT_MARKDOWN)
        return code;
    complain_record(NULL);
    if (code == EXIT_CODE_OK)
        return code;
    buffer_append_string(&invocation->out, "### Chronos: no plan, because of an error\n");
    plan_append_said(&invocation->out, said, true);
    (void)invocation_print(invocation); /* the first error is the exit code */
    return code;
}
