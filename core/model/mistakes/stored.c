/* Decides whether a mistake is new. Chronos refuses only what an author has just written: a job that was accepted
 * before, or that another scheduler runs, keeps its mistakes and gets advice. */
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_members.h"
#include "lib/base/json_get.h"
#include "model/document.h"
#include "model/mistakes/checks.h"

/* What masks_blind puts in place of a secret. */
#define BLIND_MASK "00000000"

/* import-cron gives its jobs a tag, and `migrate` writes ignore_advice. The lines and labels of chronos --jobs have no
 * mark, because the nodes of all releases must make the same job of them. But each of them has these two settings. */
static bool is_converted(const cJSON *input)
{
    if (json_get(json_get(input, "tags"), "crontab-line") != NULL)
        return true;
    return json_has_string(input, "catchup_window", "5m") && json_has_string(input, "on_node_loss", "fail");
}

/* Whether the job has the defaults that only this release gives. Such a job has passed the checks, so a mistake in its
 * export was written afterwards. One of these values alone can also come from an edit of an older job. */
static bool is_of_this_release(const cJSON *input)
{
    const bool has_new_overlaps =
        json_has_string(input, "concurrency_covers", "round") || json_has_string(input, "concurrency", "allow");
    return has_new_overlaps && json_has_string(input, "on_node_loss", "retry_policy");
}

bool mistakes_may_refuse(const struct mistakes_job *job)
{
    if (job->errors == NULL || job->defaults->keeps_mistakes)
        return false;
    if (json_get_given(job->input, "cron_entry") != NULL)
        return false;
    if (job->defaults->is_edited)
        return true;

    const bool is_imported = job->stored == NULL && job_file_is_exported(job->input) && !is_of_this_release(job->input);
    return !is_imported && !is_converted(job->input);
}

/* A caller who may not read a secret must not learn whether it has changed, so a masked text equals each other one. */
static bool has_value(const cJSON *tree, const cJSON *value, bool is_blind)
{
    if (tree == NULL)
        return false;
    if (json_equal(tree, value))
        return true;
    if (cJSON_IsString(tree))
        return is_blind && strstr(tree->valuestring, BLIND_MASK) != NULL;

    const cJSON *member;
    cJSON_ArrayForEach(member, tree)
        if (has_value(member, value, is_blind)) /* recursion as deep as the parser allows */
            return true;
    return false;
}

bool mistake_is_stored_text(const struct review *review, const char *field, const char *text)
{
    const cJSON value = {.type = cJSON_String, .valuestring = (char *)text};
    return has_value(json_get(review->job->stored, field), &value, false);
}

bool mistake_is_stored_option(const struct review *review, const char *option, const cJSON *value)
{
    const cJSON *stored = json_get(json_get(review->job->stored, "config"), option);
    return has_value(stored, value, review->job->is_blind);
}

bool mistake_is_stored_script(const struct review *review)
{
    static const char *const options[] = {"command", "argv", "entrypoint", "args"};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        const cJSON *value = json_get_given(review->config, options[i]);
        if (value != NULL && !mistake_is_stored_option(review, options[i], value))
            return false;
    }
    return true;
}
