/* Runs the same probe as a node does (lib/sandbox/probe.h). */
#include "ctl/validate/local_start.h"

#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "lib/options/line_user.h"
#include "lib/sandbox/probe.h"
#include "lib/shell/command_uses.h"

/* Returns the process, or -1. The environment is empty, because a variable such as ENV could execute something. */
static pid_t spawn_shell(const struct buffer *script, int output)
{
    posix_spawn_file_actions_t files;
    if (posix_spawn_file_actions_init(&files) != 0)
        return -1;

    char name[] = "sh", option[] = "-c";
    pid_t pid = -1;
    int failed = posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    failed |= posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    if (failed == 0)
        failed =
            posix_spawn(&pid, "/bin/sh", &files, NULL, (char *[]){name, option, script->data, NULL}, (char *[]){NULL});
    (void)posix_spawn_file_actions_destroy(&files);
    return failed == 0 ? pid : -1;
}

static void read_first_line(int input, char ret[ERROR_MESSAGE_SIZE])
{
    size_t size = 0;
    for (ssize_t count; (count = read(input, ret + size, ERROR_MESSAGE_SIZE - 1 - size)) > 0;)
        size += (size_t)count;
    ret[size] = '\0';
    ret[utf8_cut(ret, strcspn(ret, "\n"), ERROR_MESSAGE_SIZE - 2)] = '\0';
}

static bool run_probe(const struct buffer *script, char ret[ERROR_MESSAGE_SIZE])
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;

    const pid_t pid = spawn_shell(script, ends[1]);
    (void)close(ends[1]);
    read_first_line(ends[0], ret);
    (void)close(ends[0]);
    if (pid < 0)
        return false;

    int status = 0;
    (void)waitpid(pid, &status, 0); /* after a failure, the status stays 0 */
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
    return code == PROBE_EXIT_CERTAIN || code == PROBE_EXIT_NOT_SUPPLIED;
}

static void write_variable(const cJSON *env, const char *name, const char *inherited, struct buffer *out)
{
    const char *value = json_get_string(env, name);
    if (value == NULL)
        value = inherited;
    if (value == NULL)
        return;

    buffer_appendf(out, "%s=", name);
    command_append_quoted(out, value);
    buffer_append_char(out, '\n');
}

static void write_surroundings(const cJSON *job, const cJSON *options, struct buffer *out)
{
    const struct passwd *own = getpwuid(geteuid());
    write_variable(NULL, "USER", own != NULL ? own->pw_name : "of this process", out);

    const char *user = line_user_of(json_get(job, "tags"), options);
    const struct passwd *other = user != NULL ? getpwnam(user) : NULL;
    write_variable(json_get(options, "env"), "PATH", getenv("PATH"), out);
    write_variable(json_get(options, "env"), "HOME", other != NULL ? other->pw_dir : getenv("HOME"), out);
    if (other != NULL)
        buffer_append_string(out, "cd || cd /\n");
}

/* `text` gets the arguments as a command. */
static void read_arguments(const cJSON *arguments, struct probe_subject *subject, struct buffer *text)
{
    const char *second = cJSON_GetStringValue(cJSON_GetArrayItem(arguments, 1));
    if (second != NULL && strcmp(second, "-c") == 0) {
        subject->shell = cJSON_GetStringValue(cJSON_GetArrayItem(arguments, 0));
        subject->command = cJSON_GetStringValue(cJSON_GetArrayItem(arguments, 2));
        return;
    }

    const cJSON *argument;
    cJSON_ArrayForEach(argument, arguments) {
        command_append_quoted(text, cJSON_IsString(argument) ? argument->valuestring : "");
        buffer_append_char(text, ' ');
    }
    subject->command = text->failed ? NULL : text->data;
}

bool local_start_finds_fault(const cJSON *job, char ret[ERROR_MESSAGE_SIZE])
{
    const cJSON *options = json_get(job, "config") != NULL ? json_get(job, "config") : job;
    const bool is_exempt = cJSON_IsFalse(json_get(job, "preflight")) || cJSON_IsFalse(json_get(job, "enabled"));
    if (is_exempt || json_get(options, "env_file") != NULL) /* that file may set PATH */
        return false;

    char home[PATH_MAX];
    auto_buffer struct buffer arguments = {.limit = PROBE_BYTES_MAX};
    struct probe_subject subject = {.command = json_get_string(options, "command"),
                                    .cwd = json_get_string(options, "cwd"),
                                    .is_strict = json_has_true(options, "strict"),
                                    .files_may_appear = json_get(job, "depends_on") != NULL,
                                    .is_early = true};
    if (json_has_string(options, "cwd", "~")) {
        const char *name = json_get_string(options, "user");
        const struct passwd *user = name != NULL ? getpwnam(name) : getpwuid(geteuid());
        if (user == NULL)
            return false;
        (void)snprintf(home, sizeof home, "%s", user->pw_dir);
        subject.cwd = home;
    }
    if (subject.command == NULL)
        read_arguments(json_get(options, "argv"), &subject, &arguments);
    if (subject.command == NULL)
        return false;

    auto_buffer struct buffer script = {.limit = PROBE_BYTES_MAX};
    write_surroundings(job, options, &script);
    probe_write(&subject, &script);
    if (script.failed || secret_text_has_reference(script.data)) /* only a node knows the value */
        return false;
    return run_probe(&script, ret);
}
