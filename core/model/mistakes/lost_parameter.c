#include "model/mistakes/lost_parameter.h"

#include <ctype.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/mistakes/checks.h"

enum { NAMES_JUDGED_MAX = 64 }; /* each one may need a search of the pipeline */

static enum mistakes_answer lacks_only(void *lost, const char *name)
{
    return strcmp(lost, name) == 0 ? MISTAKES_NO : MISTAKES_UNKNOWN;
}

/* Whether a new job with this script would be refused without the parameter. */
static bool needs(const cJSON *document, char *name)
{
    struct job_spec spec = {.serial = 0};
    (void)snprintf(spec.executor, sizeof spec.executor, "%s", json_get_text(document, "executor"));
    const struct mistakes_job job = {.input = document, .spec = &spec, .has_parameter = lacks_only, .arg = name};
    struct review review = {.job = &job, .config = json_get(document, "config"), .needs_proof = true};
    review_read_script(&review);

    struct mistake mistake = {.subject.limit = SCRIPT_BYTES_MAX, .fix.limit = SCRIPT_BYTES_MAX};
    const bool is_needed = review.shell.script.state == SCRIPT_VALID && finds_unknown_parameter(&review, &mistake);
    buffer_deinit(&mistake.subject);
    buffer_deinit(&mistake.fix);
    script_deinit(&review.shell.script);
    return is_needed;
}

bool lost_parameter_find(const cJSON *job, bool (*is_lost)(void *arg, const char *name), void *arg,
                         struct lost_parameter *ret)
{
    *ret = (struct lost_parameter){.is_needed = false};
    if (mistake_is_ignored(json_get(job, "ignore_advice"), "unknown_parameter") || json_get(job, "config") == NULL)
        return false;

    auto_buffer struct buffer config = {.limit = JOB_DOCUMENT_MAX};
    json_print(&config, json_get(job, "config"));
    const char *at = config.failed ? "" : config.data;
    for (int i = 0; i < NAMES_JUDGED_MAX && !ret->is_needed && (at = strstr(at, PARAMETER_PREFIX)) != NULL; i++) {
        at += strlen(PARAMETER_PREFIX);
        struct lost_parameter found = {.is_needed = false};
        for (size_t size = 0; size < VALUE_REFERENCE_NAME_MAX && (isalnum((unsigned char)*at) || *at == '_'); size++)
            found.name[size] = (char)tolower((unsigned char)*at++);
        if (found.name[0] == '\0' || !is_lost(arg, found.name))
            continue;

        found.is_needed = needs(job, found.name);
        *ret = found;
    }
    return ret->name[0] != '\0';
}
