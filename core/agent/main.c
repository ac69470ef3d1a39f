#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "agent/cron/release.h"
#include "agent/exit.h"
#include "agent/join.h"
#include "agent/keeper.h"
#include "agent/status.h"
#include "agent/takeover/by_hand.h"
#include "agent/takeover/command.h"
#include "agent/takeover/errands.h"
#include "agent/takeover/stand_in.h"
#include "lib/base/process/start.h"

/* Otherwise the journal could get the number of standard error. */
static void open_standard_files(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) != fd)
            _exit(AGENT_EXIT_FAILED);
}

static int run_command(const struct agent_arguments *arguments)
{
    struct paths paths;
    struct error err;
    if (paths_init(arguments->data_dir, &paths, &err) != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);
    if (arguments->command == AGENT_JOIN)
        return join_main(&paths, arguments);
    if (arguments->command == AGENT_RUN)
        return keeper_main(&paths);
    if (arguments->command == AGENT_STATUS)
        return status_main(&paths, arguments->is_json);
    if (arguments->command == AGENT_RELOAD)
        return reload_main(&paths);
    if (arguments->command == AGENT_RELEASE)
        return release_main(&paths);
    if (arguments->command == AGENT_REPLACE_CRON)
        return arguments->is_undo ? replace_cron_undo_main(&paths) : replace_cron_main(&paths, false);
    if (arguments->command == AGENT_RUN_LINE)
        return run_line_main(&paths, arguments->line);
    if (arguments->command == AGENT_OUTPUT)
        return line_output_main(&paths, arguments->line);
    return pause_main(&paths, arguments->command == AGENT_PAUSE);
}

int main(int argc, char **argv)
{
    struct agent_arguments arguments;
    struct error err;
    process_start_record();
    open_standard_files();
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL);
    if (argc == 2 && strcmp(argv[1], "network") == 0)
        return network_main();
    if (argc == 2 && strcmp(argv[1], SUPERVISOR_ROLE) == 0)
        supervisor_main();
    if (argc == 2 && strcmp(argv[1], SURVEY_ROLE) == 0)
        errands_survey_main();
    if (argc == 3 && strcmp(argv[1], "stand-in") == 0)
        return stand_in_main(argv);
    /* In the agent's archive, bin/chronos is this program. */
    const int skipped = argc > 1 && strcmp(argv[1], "agent") == 0;
    if (agent_arguments_parse(argc - skipped, argv + skipped, &arguments, &err) != STATUS_OK)
        return complain(AGENT_EXIT_USAGE, "%s", err.message);
    if (arguments.command != AGENT_HELP && arguments.command != AGENT_VERSION)
        return run_command(&arguments);
    (void)fputs(arguments.command == AGENT_HELP ? agent_usage : "chronos-agent " CHRONOS_VERSION "\n", stdout);
    return AGENT_EXIT_OK;
}
