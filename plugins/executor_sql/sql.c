/* The SQL executor's interface to the host. */
#include <string.h>

#include "../bundled.h"
#include "sql_job.h"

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

#define PER_JOB CHRONOS_OPTION_PER_JOB

static const struct chronos_option sql_options[] = {
    {"statement", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_REQUIRED | CHRONOS_OPTION_CONTENT, NULL, "1..131071",
     "What to run. Several statements, separated by semicolons, form one transaction."},
    {"url", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_REQUIRED, NULL, "1..4096",
     "The database: postgresql://USER@HOST/NAME, with settings such as ?sslmode=verify-full."},
    {"password", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_SECRET, NULL, "1..4096", "Password of that user."},
    {"parameters", CHRONOS_OPTION_STRING,
     PER_JOB | CHRONOS_OPTION_LIST | CHRONOS_OPTION_CONTENT | CHRONOS_OPTION_VALUES_DATA, NULL, "1..100",
     "Values of $1, $2 and so on. The text then has one statement."},
    {"connect_timeout", CHRONOS_OPTION_DURATION, PER_JOB, "10s", "1s..5m", "Timeout for connecting to each address."},
};

static const struct chronos_component sql_component = {
    .struct_size = sizeof(sql_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    .id = "sql",
    .summary = "Runs a statement on a PostgreSQL database",
    .shorthand = "sql",
    .options = sql_options,
    .n_options = sizeof(sql_options) / sizeof(sql_options[0]),
    .option_stride = sizeof(sql_options[0]),
    .ops = &sql_ops,
    .create = sql_create,
    .destroy = run_threads_free,
    .get_extension = sql_get_extension,
};

BUNDLED_PLUGIN("executor_sql", &sql_component, "compiler " __VERSION__)
