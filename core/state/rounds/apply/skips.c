/* skip_exit_codes. */
#include "state/rounds/apply/pipelines.h"

bool report_skips_rest(const struct job_rules *rules, struct run_report *report)
{
    const struct bytes codes = rules->skip_exit_codes;
    if (report->outcome == RUN_SUCCESS && report->reason == REASON_SKIPS_REST)
        return true; /* by the version of the job that has run */
    if (codes.size == 0 || report->exit_code <= 0 || report->exit_code > UINT8_MAX ||
        (report->outcome != RUN_FAILED && report->outcome != RUN_SUCCESS) ||
        memchr(codes.data, report->exit_code, codes.size) == NULL)
        return false;
    report->outcome = RUN_SUCCESS;
    report->reason = REASON_SKIPS_REST;
    report->error.size = 0;
    return true;
}
