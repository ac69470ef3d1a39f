/* The entry of `chronos-setup import-cron`. That script has checked the caller and the node, and holds the lock. */
#include "ctl/commands/commands.h"
#include "ctl/migrate/machine/machine.h"

static int import_or_undo(struct machine *machine, bool is_undo)
{
    int code = machine_find_node(machine);
    if (code == EXIT_CODE_OK)
        code = machine_read_jobs(machine);
    if (code != EXIT_CODE_OK && is_undo)
        complain(NULL, "nothing has changed, because the undo must delete the jobs. If the node will never run again, "
                       "remove the word \"#moved:...\" from each line of the crontabs");
    if (code == EXIT_CODE_OK)
        code = crontabs_read(machine);
    if (code != EXIT_CODE_OK)
        return code;
    return is_undo ? machine_undo(machine) : machine_import(machine);
}

static int run_import_cron(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    struct machine machine = {.invocation = invocation, .setup = arguments->operands[0]};
    int code = EXIT_CODE_OK;
    if (arguments_switch(arguments, "check", false))
        code = watch_check(&machine);
    else if (arguments_switch(arguments, "end-check", false))
        code = watch_end(&machine);
    else
        code = import_or_undo(&machine, arguments_switch(arguments, "undo", false));

    crontabs_free(&machine);
    map_deinit(&machine.jobs_by_key);
    cJSON_Delete(machine.job_list);
    cJSON_Delete(machine.other_host_names);
    return code;
}

static const struct flag import_cron_flags[] = {
    {"undo", 0, FLAG_SWITCH, NULL, "give the lines back to cron, and delete their jobs"},
    {"check", 0, FLAG_SWITCH, NULL, "only report the edits of imported crontabs; for chronos-crontabs.service"},
    {"end-check", 0, FLAG_SWITCH, NULL, "only end that check and its problems; for the removal of the node"},
    {"yes", 'y', FLAG_SWITCH, NULL, "do not ask"},
    END_OF_FLAGS,
};

const struct command command_import_cron = {
    .name = "import-cron",
    .operands = "PATH-OF-CHRONOS-SETUP",
    .operands_min = 1,
    .operands_max = 1,
    .flags = import_cron_flags,
    .run = run_import_cron,
    .summary = "Move the lines of this machine's crontabs into jobs",
    .examples = "sudo chronos-setup import-cron\n",
};
