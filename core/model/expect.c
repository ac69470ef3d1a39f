#include "model/expect.h"

#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/jobs/job_file.h"

static void check_contradictions(const struct fields *expect)
{
    const cJSON *contains = field_get(expect, "output_contains"), *lacks = field_get(expect, "output_lacks");
    if (contains == NULL || lacks == NULL)
        return;

    const cJSON *wanted, *unwanted;
    JOB_FILE_EACH_REFERENCE(wanted, contains) {
        JOB_FILE_EACH_REFERENCE(unwanted, lacks) {
            if (strstr(wanted->valuestring, unwanted->valuestring) == NULL)
                continue;
            field_refuse(expect, "output_lacks", "no run could succeed: \"%s\" is part of a text of output_contains",
                         unwanted->valuestring);
            return;
        }
    }
}

static void check_min_duration(const struct fields *expect, int64_t timeout_ms)
{
    const int64_t ms = field_duration(expect, "min_duration", 0);
    char timeout[DURATION_TEXT_SIZE];
    if (timeout_ms > 0 && ms >= timeout_ms) {
        duration_format(timeout_ms, timeout);
        field_refuse(expect, "min_duration", "must be shorter than the job's timeout of %s", timeout);
    }
}

void expect_read(const struct fields *document, const struct job_target *to)
{
    struct fields expect;
    if (!job_group_open(document, "/expect", &expect))
        return;

    const uint32_t errors_before = document->errors->count;
    const struct job_group_start start = job_group_begin(&expect, to->out);
    const bool has_any = job_group_copy(&expect, to);
    job_group_end(&start, has_any, to->out);

    /* These checks rely on the types of the values. */
    if (document->errors->count == errors_before) {
        check_min_duration(&expect, to->spec->timeout_ms);
        check_contradictions(&expect);
    }
    if (has_any && to->spec->rules.ping_grace_ms > 0 && field_get(&expect, "min_duration") != NULL)
        field_refuse(&expect, "min_duration", "cannot be combined with \"ping\": the work runs elsewhere");
}
