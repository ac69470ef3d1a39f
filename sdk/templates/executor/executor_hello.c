/* A complete executor: it says hello to "name", and ends after "delay". <chronos/simple_executor.h> has the rules. */
#include <stdio.h>
#include <string.h>

#include <chronos/simple_executor.h>

/* Does the work of one run, and may block. The run succeeds unless the function calls chronos_task_fail(). */
static void greet(struct chronos_task *task)
{
    char greeting[256];
    snprintf(greeting, sizeof(greeting), "Hello, %s! This is run %s.", chronos_task_option(task, "name"),
             task->run.execution_id);
    chronos_task_printf(task, "%s\n", greeting);

    if (!chronos_task_sleep(task, chronos_task_number(task, "delay"))) {
        return; /* The run is cancelled. */
    }
    chronos_task_set_output(task, "greeting", greeting); /* for a job with "outputs": ["greeting"] */
}

/* Optional: refuses a job when it is saved. Chronos has already checked the types and limits of the options. */
static void validate(struct chronos_task *task)
{
    if (strchr(chronos_task_option(task, "name"), '\n') != NULL) {
        chronos_task_fail(task, "name: must be one line");
    }
}

static const struct chronos_option options[] = {
    {.name = "name",
     .type = CHRONOS_OPTION_STRING,
     .flags = CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_VALUES_TEXT,
     .def = "world",
     .limits = "1..64",
     .help = "Whom to greet."},
    {.name = "delay",
     .type = CHRONOS_OPTION_DURATION,
     .flags = CHRONOS_OPTION_PER_JOB,
     .def = "0s",
     .limits = "0s..1h",
     .help = "How long the run takes."},
};

CHRONOS_SIMPLE_EXECUTOR(options, .id = "hello", .version = "1.0.0", .summary = "Says hello", .run = greet,
                        .validate = validate);
