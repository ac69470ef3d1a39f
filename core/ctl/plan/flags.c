/* Turns --source, --revision, --prune and --tag into options of the request. */
#include <stdlib.h>
#include <string.h>

#include "ctl/plan/plan.h"
#include "ctl/manifest/manifest.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "model/typed/pairs.h"

static bool has_tags(const cJSON *job, const cJSON *tags)
{
    const cJSON *tag;
    bool has_all = true;
    cJSON_ArrayForEach(tag, tags) {
        cJSON *value = cJSON_Duplicate(json_get(json_get(job, "tags"), tag->string), false); /* it may be a number */
        has_all = has_all && value != NULL && scalar_make_text(value) && cJSON_Compare(value, tag, true);
        cJSON_Delete(value);
    }
    return has_all;
}

/* A mistyped tag, or the files of another team, would delete every job with the tag. */
static int check_files(const struct plan *plan, const cJSON *tags)
{
    size_t jobs = 0, tagged = 0;
    for (size_t i = 0; i < plan->manifest->count; i++) {
        const struct manifest_item *item = &plan->manifest->items[i];
        jobs += item->kind == KIND_JOB;
        tagged += item->kind == KIND_JOB && has_tags(item->json, tags);
    }
    if (jobs == 0)
        return complain_usage("--prune would delete every job with this tag, because the files have no job");
    if (tagged == 0)
        return complain_usage("--prune would delete every job with this tag, because no job in the files has it; is "
                              "--tag %s right? job delete deletes single jobs",
                              arguments_text(&plan->invocation->arguments, "tag"));
    return EXIT_CODE_OK;
}

static int read_tags(struct plan *plan)
{
    cJSON *tags = cJSON_AddObjectToObject(plan->request, "prune_tags");
    size_t cursor = 0;
    for (const char *tag; (tag = arguments_next(&plan->invocation->arguments, "tag", &cursor)) != NULL;) {
        struct pair pair = {.value = NULL};
        struct error err;
        if (pair_split(tag, '=', &pair, &err) != STATUS_OK)
            return complain_usage("--tag %s: write --tag key=value", tag);
        if (pair_add(tags, &pair, &err) != STATUS_OK)
            return complain_usage("--tag: %s", err.message);
    }
    return check_files(plan, tags);
}

int plan_read_flags(struct plan *plan)
{
    const struct arguments *arguments = &plan->invocation->arguments;
    const char *source = arguments_text(arguments, "source"), *revision = arguments_text(arguments, "revision");
    const bool prunes = arguments_switch(arguments, "prune", false), has_tag = arguments_has(arguments, "tag");
    if (revision != NULL && source == NULL)
        return complain_usage("--revision has no meaning without --source");
    if (has_tag && !prunes)
        return complain_usage("--tag has no meaning without --prune");
    if (prunes && !has_tag && source == NULL)
        return complain_usage(
            "--prune needs --tag KEY=VALUE or --source NAME: it deletes only what has this tag or source");
    int code = source != NULL ? plan_set(plan, "source", cJSON_CreateString(source)) : EXIT_CODE_OK;
    if (code == EXIT_CODE_OK && revision != NULL)
        code = plan_set(plan, "revision", cJSON_CreateString(revision));
    if (code == EXIT_CODE_OK && prunes)
        code = plan_set(plan, "prune", cJSON_CreateTrue());
    return code == EXIT_CODE_OK && has_tag ? read_tags(plan) : code;
}

int plan_check_directories(const struct plan *plan)
{
    if (manifest_last_empty_directory() == NULL || plan_count(plan, "delete") == 0)
        return EXIT_CODE_OK;
    complain(
        manifest_last_empty_directory(),
        "the directory is empty, and --prune would delete what it may have had; check out its files, or remove the directory");
    return EXIT_CODE_REFUSED;
}
