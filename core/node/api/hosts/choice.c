/* The hosts that a trigger chooses among those of its job. The messages name no host that the caller has not named. */
#include "node/api/hosts/hosts.h"

#include "lib/base/cleanup.h"
#include "lib/base/loop/budget.h"
#include "state/copies/read.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/rows/members.h"
#include "state/tables.h"

struct choice {
    struct bytes patterns;
    bool has_match[HOST_PATTERNS_MAX];
    bool has_host;
};

/* An adopted job matches each host, but only those with a copy have it. */
static enum status is_host_of_job(struct state_view *view, const struct job_spec *spec, const struct host_row *host,
                                  bool *ret, struct error *err)
{
    struct copy_row copy;
    *ret = host_matches(host, spec);
    if (!*ret || spec->rules.cron_entry.size == 0)
        return STATUS_OK;
    const enum status status = state_get_copy(view, &spec->id, host->serial, &copy, err);
    *ret = status == STATUS_OK && copy_takes_triggers(&copy);
    return or_absent(status);
}

static void add_host(struct choice *choice, const char *name)
{
    bool *has_match = choice->has_match;
    for (const char *pattern = NULL; (pattern = texts_next(choice->patterns, pattern)) != NULL; has_match++)
        *has_match = *has_match || host_pattern_matches(pattern, name);
    choice->has_host = choice->has_host || host_patterns_match(choice->patterns, name);
}

/* With a misspelled "!web-3", the run would go to the very host that it should spare. */
static enum status judge(const struct choice *choice, struct error *err)
{
    const bool *has_match = choice->has_match;
    for (const char *pattern = NULL; (pattern = texts_next(choice->patterns, pattern)) != NULL; has_match++)
        if (!*has_match)
            return error_set_field(err, STATUS_INVALID, "/hosts", "\"%s\" matches none of the hosts of the job",
                                   pattern);
    return choice->has_host ? STATUS_OK
                            : error_set_field(err, STATUS_INVALID, "/hosts", "leaves out all hosts of the job");
}

enum status hosts_check_choice(struct state_view *view, const struct job_spec *spec, struct bytes patterns,
                               struct error *err)
{
    struct choice choice = {.patterns = patterns};
    if (!job_runs_on_hosts(&spec->rules))
        return error_set_field(err, STATUS_INVALID, "/hosts", "needs a job that runs on hosts; this one runs on nodes");
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_row host;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &host)) {
        bool is_of_job = false;
        status = budget_is_spent() ? budget_refusal(err) : is_host_of_job(view, spec, &host, &is_of_job, err);
        if (is_of_job)
            add_host(&choice, host.name);
    }
    status = rows_end(&rows, status);
    return status ? status : judge(&choice, err);
}

enum status hosts_check_old_choice(struct state_view *view, const struct id *run, struct error *err)
{
    struct execution_row old;
    TRY(state_get_execution(view, run, &old, err));
    if (old.only_hosts.size == 0)
        return STATUS_OK;
    auto_buffer struct buffer patterns = {.limit = ENTRY_SIZE_MAX};
    buffer_append(&patterns, old.only_hosts.data, old.only_hosts.size);
    if (patterns.failed)
        return error_no_memory(err);

    struct job_spec spec;
    TRY(state_get_spec(view, old.serial, &spec, err));
    if (!job_runs_on_hosts(&spec.rules))
        return STATUS_OK;

    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_row host;
    enum status status = STATUS_OK;
    bool has_host = false;
    while (!status && !has_host && rows_next(&rows, &host)) {
        if (budget_is_spent())
            status = budget_refusal(err);
        else if (host_patterns_match(buffer_bytes(&patterns), host.name))
            status = is_host_of_job(view, &spec, &host, &has_host, err);
    }
    TRY(rows_end(&rows, status));
    if (has_host)
        return STATUS_OK;
    return error_set(err, STATUS_CONFLICT, "the job has none of the hosts of this run any more; trigger it instead");
}
