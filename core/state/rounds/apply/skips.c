/* skip_exit_codes. */
#include "state/policy/exit_code.h"
#include "state/rounds/apply/rounds_internal.h"

bool report_skips_rest(const struct job_rules *rules, struct run_report *report)
{
    if (report->outcome == RUN_SUCCESS && report->reason == REASON_SKIPS_REST)
        return true; /* by the version of the job that has run */

    const struct exit_code_rules exit_rules = {.skip_exit_codes = rules->skip_exit_codes};
    return policy_judge_exit_code(&exit_rules, report->output_bytes > 0, report);
}
