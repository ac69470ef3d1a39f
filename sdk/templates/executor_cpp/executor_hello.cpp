// A complete executor: it says hello to "name", and ends after "delay". <chronos/simple_executor.h> has the rules.
#include <stdexcept>
#include <string>

#include <chronos/simple_executor.h>

// Does the work of one run, and may block. An exception or chronos_task_fail() fails the run.
static void greet(chronos_task *task)
{
    const std::string name = chronos_task_option(task, "name");
    const std::string greeting = "Hello, " + name + "! This is run " + task->run.execution_id + ".";
    chronos_task_printf(task, "%s\n", greeting.c_str());

    if (!chronos_task_sleep(task, chronos_task_number(task, "delay"))) {
        return; // The run is cancelled.
    }
    chronos_task_set_output(task, "greeting", greeting.c_str()); // for a job with "outputs": ["greeting"]
}

// Optional: refuses a job when it is saved. Chronos has already checked the types and limits of the options.
static void validate(chronos_task *task)
{
    const std::string name = chronos_task_option(task, "name");
    if (name.find('\n') != std::string::npos) {
        throw std::invalid_argument("name: must be one line");
    }
}

// Each option has a name, a type, flags, a default, limits and help.
static const chronos_option options[] = {
    {"name", CHRONOS_OPTION_STRING, CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_VALUES_TEXT, "world", "1..64",
     "Whom to greet."},
    {"delay", CHRONOS_OPTION_DURATION, CHRONOS_OPTION_PER_JOB, "0s", "0s..1h", "How long the run takes."},
};

CHRONOS_SIMPLE_EXECUTOR(options, .id = "hello", .version = "1.0.0", .summary = "Says hello", .run = greet,
                        .validate = validate);
