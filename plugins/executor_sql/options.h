/* The name and options of the executor, for the plugin and for ../offline/. */
#ifndef EXECUTOR_SQL_OPTIONS_H
#define EXECUTOR_SQL_OPTIONS_H

#include "../bundled.h"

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

#define SQL_DESCRIPTION                                                                                                \
    .id = "sql", .summary = "Runs a statement on a PostgreSQL database", .shorthand = "sql",                           \
    BUNDLED_OPTIONS(sql_options)

#endif
