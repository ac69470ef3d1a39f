/* Checks for dispatchers: programs with schedules of their own, such as Laravel's `artisan schedule:run`. Each call
 * runs the tasks of the present minute, so a call that is skipped or late loses them. Programs that catch up, such as
 * wp-cron.php, need no advice. */
#include "lib/base/json_get.h"
#include "model/mistakes/checks.h"

/* Whether this part of a text has the subcommand of a dispatcher as a whole word. */
static bool names_dispatcher(const char *begin, const char *end)
{
    static const char word[] = "schedule:run";
    const size_t size = strlen(word);
    for (const char *at = begin; (at = memmem(at, (size_t)(end - at), word, size)) != NULL; at += size) {
        const bool begins_word = at == begin || strchr(" \t'\"", at[-1]) != NULL;
        const bool ends_word = at + size == end || strchr(" \t\n'\";&|>)", at[size]) != NULL;
        if (begins_word && ends_word)
            return true;
    }
    return false;
}

/* With flock, the author has forbidden overlap on purpose. A program in the background does not hold its run. */
static bool script_waits_for_dispatcher(const struct script *script)
{
    if (script->state != SCRIPT_VALID || strstr(script->text, "flock") != NULL)
        return false;

    SCRIPT_EACH_COMMAND(command, script) {
        const bool only_mentions = script_command_is(command, " echo printf grep pgrep pkill logger ");
        if (only_mentions || script_find_ampersand(command) != NULL)
            continue;
        if (names_dispatcher(command->first->begin, command->end->begin))
            return true;
    }
    return false;
}

/* For the lists of arguments that the executors for commands, containers and Kubernetes have. */
static bool list_has_dispatcher(const cJSON *list)
{
    const cJSON *word;
    cJSON_ArrayForEach(word, list) {
        const char *text = cJSON_IsString(word) ? word->valuestring : "";
        if (strstr(text, "flock") != NULL)
            return false;
        if (names_dispatcher(text, text + strlen(text)))
            return true;
    }
    return false;
}

static bool runs_dispatcher(const struct review *review)
{
    if (review->shell.script.text != NULL)
        return script_waits_for_dispatcher(&review->shell.script);

    static const char *const lists[] = {"argv", "command", "args"};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (list_has_dispatcher(json_get(review->config, lists[i])))
            return true;
    return false;
}

bool finds_dispatcher_skips_minute(const struct review *review, struct mistake *out)
{
    /* The spec of a crontab line has only its executor. */
    const bool may_overlap = review->shell.is_line ? json_has_string(review->job->input, "concurrency", "allow")
                                                   : review->job->spec->concurrency == CONCURRENCY_ALLOW;
    if (may_overlap || !runs_dispatcher(review) || !mistake_is_due_each_minute(review))
        return false;

    if (review->job->spec->concurrency == CONCURRENCY_REPLACE)
        out->consequence = "replace cancels a slow task of schedule:run when the next minute begins";
    if (review->shell.is_line) {
        out->remedy = "to let runs overlap, start Chronos with";
        out->general_fix = "--dialect cron";
    }
    return true;
}
