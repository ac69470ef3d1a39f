/* The name and options of the executor, for the plugin and for ../offline/. */
#ifndef EXECUTOR_SHELL_OPTIONS_H
#define EXECUTOR_SHELL_OPTIONS_H

#include "../bundled.h"

#define DEFAULT_SYSLOG "/dev/log" /* the socket of journald and of every syslogd */
#define SINCE_LEVEL_2 (PER_JOB | CHRONOS_OPTION_LEVEL_2)
/* The ABI has no flag for this level, so plugin_schema_check_level lists these options by name. */
#define SINCE_LEVEL_5 SINCE_LEVEL_2
#define MEMORY_RANGE "1MiB..1024TiB"
#define CPU_RANGE "1s..1000000h"
#define FILES_RANGE "3..1073741816"
#define PROCESSES_RANGE "1..4194304"

static const struct chronos_option shell_options[] = {
    {"command", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..131071",
     "Text for the shell, or for the interpreter that its first line (#!) names."},
    {"argv", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LIST, NULL, "1..4096",
     "Program and its arguments, started without a shell."},
    {"env", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_MAP | CHRONOS_OPTION_VALUES_TEXT, NULL, "0..1024",
     "Environment variables."},
    {"input_files", CHRONOS_OPTION_STRING,
     SINCE_LEVEL_5 | CHRONOS_OPTION_MAP | CHRONOS_OPTION_CONTENT | CHRONOS_OPTION_VALUES_TEXT, NULL, "0..64",
     "Texts that the command gets as temporary files, such as gathered arrays. The variable of each name has the path."},
    {"env_file", CHRONOS_OPTION_STRING, SINCE_LEVEL_5, NULL, "1..4095",
     "File with lines NAME=value, read where the job runs: an absolute path, or one relative to cwd. env overrides it."},
    {"env_file_secrets", CHRONOS_OPTION_STRING, SINCE_LEVEL_5 | CHRONOS_OPTION_LIST, NULL, "0..1024",
     "Further variables of env_file whose values are masked in the output."},
    {"strict", CHRONOS_OPTION_BOOL, SINCE_LEVEL_5, NULL, NULL,
     "Stop the command at its first error, even in a pipe, and at an unset variable. Default for new commands: true."},
    {"cwd", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "Working directory: an absolute path, or '~' in quotes for the user's home. Default: that home, or / on a node with no user for jobs."},
    {"umask", CHRONOS_OPTION_STRING, PER_JOB, NULL, NULL, "Octal text such as 027. Default: that of the daemon."},
    {"stdin", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_CONTENT, NULL, NULL, "Text for the standard input."},
    {"success_exit_codes", CHRONOS_OPTION_INT, PER_JOB | CHRONOS_OPTION_LIST, NULL, NULL,
     "Exit codes that mean success. Default: 0."},
    {"retry_exit_codes", CHRONOS_OPTION_INT, PER_JOB | CHRONOS_OPTION_LIST, NULL, NULL,
     "Exit codes after which retry_policy starts another attempt. Default: all."},
    {"kill_signal", CHRONOS_OPTION_ENUM, PER_JOB, "TERM", "TERM|INT|HUP|QUIT|USR1|USR2",
     "Signal that asks the programs to end at a timeout or cancel. KILL follows after scheduler.grace."},
    {"user", CHRONOS_OPTION_STRING, SINCE_LEVEL_2 | CHRONOS_OPTION_ADMINISTRATOR, NULL, "1..63",
     "User that the job runs as, by name or number."},
    {"group", CHRONOS_OPTION_STRING, SINCE_LEVEL_2, NULL, "1..63",
     "One of the user's groups, by name or number. Default: the primary group."},
    {"nice", CHRONOS_OPTION_INT, SINCE_LEVEL_2 | CHRONOS_OPTION_ADMINISTRATOR_IF_NEGATIVE, NULL, "-20..19",
     "Nice value, from -20 (highest priority) to 19 (lowest); below 0 for administrators only. Default: that of the daemon."},
    {"limits.memory", CHRONOS_OPTION_SIZE, SINCE_LEVEL_2, NULL, MEMORY_RANGE,
     "Memory limit for all programs of the run together."},
    {"limits.cpu", CHRONOS_OPTION_DURATION, SINCE_LEVEL_2, NULL, CPU_RANGE,
     "CPU time limit for all programs of the run together."},
    {"limits.open_files", CHRONOS_OPTION_INT, SINCE_LEVEL_2, NULL, FILES_RANGE,
     "Limit of open files for each program. Default: as for the daemon."},
    {"limits.processes", CHRONOS_OPTION_INT, SINCE_LEVEL_2, NULL, PROCESSES_RANGE,
     "Limit of processes and threads of the run. Default: as for the daemon."},
    {"allowed_users", CHRONOS_OPTION_STRING, CHRONOS_OPTION_LIST, NULL, "0..1024",
     "Further users that jobs may run as."},
    {"defaults.user", CHRONOS_OPTION_STRING, 0, NULL, "1..63",
     "User of jobs that do not set it; one of allowed_users."},
    {"defaults.group", CHRONOS_OPTION_STRING, 0, NULL, "1..63", "Group of jobs that name neither user nor group."},
    {"defaults.nice", CHRONOS_OPTION_INT, 0, NULL, "-20..19", "Priority of jobs that do not set it."},
    {"defaults.cwd", CHRONOS_OPTION_STRING, 0, NULL, "1..4095", "Working directory of jobs that do not set it."},
    {"defaults.umask", CHRONOS_OPTION_STRING, 0, NULL, NULL, "Umask of jobs that do not set it."},
    {"defaults.limits.memory", CHRONOS_OPTION_SIZE, 0, NULL, MEMORY_RANGE, "Memory limit of jobs that do not set it."},
    {"defaults.limits.cpu", CHRONOS_OPTION_DURATION, 0, NULL, CPU_RANGE,
     "Limit of CPU time of jobs that do not set it."},
    {"defaults.limits.open_files", CHRONOS_OPTION_INT, 0, NULL, FILES_RANGE,
     "Limit of open files of jobs that do not set it."},
    {"defaults.limits.processes", CHRONOS_OPTION_INT, 0, NULL, PROCESSES_RANGE,
     "Limit of processes of jobs that do not set it."},
    {"streams", CHRONOS_OPTION_ENUM, SINCE_LEVEL_2, NULL, "merged|separate",
     "merged (default) keeps the order in which the job writes; separate marks lines of standard error."},
    {"syslog", CHRONOS_OPTION_BOOL, SINCE_LEVEL_2, NULL, NULL,
     "Also send the output to the journal or syslog. Default: false."},
    {"defaults.streams", CHRONOS_OPTION_ENUM, 0, NULL, "merged|separate", "Value of streams for jobs without it."},
    {"defaults.syslog", CHRONOS_OPTION_BOOL, 0, NULL, NULL, "Value of syslog for jobs without it."},
    {"syslog_socket", CHRONOS_OPTION_STRING, 0, DEFAULT_SYSLOG, "1..107", "Socket of the journal or syslog."},
    {"guardian", CHRONOS_OPTION_STRING, 0, NULL, "1..4095",
     "Path of chronos-shell-guardian. Default: the file beside the plugin."},
};

#define SHELL_DESCRIPTION                                                                                              \
    .id = "shell", .summary = "Runs a command or a program on the node", .shorthand = "command",                       \
    BUNDLED_OPTIONS(shell_options)

#endif
