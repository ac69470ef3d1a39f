/* Puts parts of a script into advice. Advice ends up in CI logs and pull requests, so it must not show a secret. */
#include <ctype.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/crontab/masks.h"
#include "model/mistakes/checks.h"

/* The search for secrets runs for each mistake, so it has a lower limit than the checks. */
enum { SEARCHED_BYTES_MAX = 4096 };

bool mistake_may_show(const char *text)
{
    /* Any part of a URL can be a key. */
    if (strlen(text) > SEARCHED_BYTES_MAX || strstr(text, "://") != NULL)
        return false;

    auto_buffer struct buffer masked = {.limit = SEARCHED_BYTES_MAX + 1};
    struct cron_masks masks;
    cron_masks_init(&masks);
    cron_mask_text(&masks, text, &masked);
    cron_masks_deinit(&masks);
    return masked.failed == STATUS_OK && masked.size > 0 && strcmp(masked.data, text) == 0;
}

void mistake_fix_line(const struct review *review, const char *begin, const char *end, const char *replacement,
                      struct mistake *out)
{
    const char *text = review->shell.script.text;
    out->at = begin;
    if (replacement == NULL || !mistake_may_show(text))
        return;

    /* Cron has removed escapes and the input from such a line, so a copy of the text would mean something else. */
    const bool differs_from_line =
        strchr(text, '%') != NULL || strstr(text, "\\\\") != NULL || json_get(review->config, "stdin") != NULL;
    if (review->job->source == MISTAKES_IN_ESCAPED_CRONTAB && differs_from_line)
        return;

    const char *line = begin;
    while (line > text && line[-1] != '\n')
        line--;
    while (line < begin && isblank((unsigned char)*line))
        line++;

    buffer_append(&out->fix, line, (size_t)(begin - line));
    buffer_append_string(&out->fix, replacement);
    buffer_append(&out->fix, end, strcspn(end, "\r\n"));

    if (!review->shell.is_argv && memchr(begin, '\n', (size_t)(end - begin)) == NULL) {
        out->fix_line = 1;
        for (const char *at = text; at < line; at++)
            out->fix_line += *at == '\n';
    }

    /* The correction can make a secret recognizable, as when it joins the parts of a URL. */
    if (out->fix.size > 0 && !mistake_may_show(out->fix.data))
        buffer_clear(&out->fix);
}

void mistake_only_explain(const char *remedy, struct mistake *out)
{
    out->remedy = remedy;
    out->has_no_fix = true;
}

/* A password with an unquoted ; or | in it is split, and its rest looks like a program. */
static bool stands_alone(const struct script *script, const struct script_command *command)
{
    const char *begin = command->program->begin;
    return begin == script->text || isspace((unsigned char)begin[-1]);
}

static const char *shown_name(const struct review *review, const struct script_command *command)
{
    const char *end = command->name;
    while (isalnum((unsigned char)*end) || (*end != '\0' && strchr("._-", *end) != NULL))
        end++;

    const bool is_plain = *end == '\0' && end > command->name && stands_alone(&review->shell.script, command);
    return is_plain ? command->name : "a program";
}

void mistake_name_command(const struct review *review, const struct script_command *command, struct mistake *out)
{
    out->at = command->first->begin;
    buffer_append_string(&out->subject, shown_name(review, command));
}

void mistake_name_skipped(const struct review *review, const struct script_command *command, struct mistake *out)
{
    enum { NAMES_MAX = 3 };
    const struct script *script = &review->shell.script;
    buffer_append_string(&out->effect, "; a failure then skips the rest, even a cleanup");

    int count = 0;
    for (command = script_next(script, command); command != NULL && count <= NAMES_MAX;
         command = script_next(script, command)) {
        if (command->name[0] == '\0')
            continue;
        buffer_append_string(&out->effect, count == 0 ? ": " : ", ");
        buffer_append_string(&out->effect, count == NAMES_MAX ? "..." : shown_name(review, command));
        count++;
    }
}
