/* The SQL executor's interface to the host. */
#include <string.h>

#include "../bundled.h"
#include "sql_job.h"
#include "options.h"

static const struct run_kind kind = {
    .name = "SQL", .copy = sql_job_new, .work = transactions_run, .release = sql_job_free};

static int32_t sql_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    (void)self; /* the check needs no instance */
    return sql_job_check(run, err);
}

static int32_t sql_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    return run_threads_new(&kind, host, self, err);
}

/* validate() only scans the parameters. */
static const void *sql_get_extension(void *self, const char *id)
{
    static const struct chronos_quick_validate quick = {.struct_size = sizeof(quick)};

    (void)self; /* all instances have the same one */
    return strcmp(id, CHRONOS_QUICK_VALIDATE) == 0 ? &quick : NULL;
}

static const struct chronos_executor_ops sql_ops = {
    .struct_size = sizeof(sql_ops),
    .validate = sql_validate,
    .start = run_threads_start,
    .cancel = run_threads_cancel,
};

static const struct chronos_component sql_component = {
    .struct_size = sizeof(sql_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    SQL_DESCRIPTION,
    .ops = &sql_ops,
    .create = sql_create,
    .destroy = run_threads_free,
    .get_extension = sql_get_extension,
};

BUNDLED_PLUGIN("executor_sql", &sql_component, "compiler " __VERSION__)
