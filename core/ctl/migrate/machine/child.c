/* Runs the commands that the import is built from. Their streams are files in memory, so no pipe can fill up. */
#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ctl/migrate/machine/machine.h"
#include "lib/base/cleanup.h"
#include "lib/base/fd.h"
#include "lib/base/json.h"

enum { STREAM_COUNT = 3 };

/* Returns the arguments, which the caller frees; NULL: out of memory. */
static const char **make_arguments(const char *program, const char *const *words, const cJSON *operands)
{
    size_t count = 0;
    while (words[count] != NULL)
        count++;

    const char **arguments = (const char **)calloc(count + (size_t)cJSON_GetArraySize(operands) + 2, sizeof *arguments);
    if (arguments == NULL)
        return NULL;

    const char **next = arguments;
    *next++ = strcmp(program, CHRONOSCTL) == 0 ? "chronosctl" : program;
    while (*words != NULL)
        *next++ = *words++;

    const cJSON *operand;
    cJSON_ArrayForEach(operand, operands)
        *next++ = operand->valuestring;
    return arguments;
}

/* Returns an errno. */
static int write_input(const cJSON *input, int fd)
{
    auto_buffer struct buffer text = {.limit = OUT_BYTES_MAX};
    if (input != NULL)
        json_print(&text, input);
    if (text.failed != STATUS_OK)
        return ENOMEM;
    return fd_write_all_at(fd, buffer_bytes(&text), 0) ? 0 : errno;
}

/* Returns an errno. */
static int spawn(const char *program, const char **arguments, const int streams[STREAM_COUNT], pid_t *ret)
{
    posix_spawn_file_actions_t actions;
    int problem = posix_spawn_file_actions_init(&actions);
    if (problem != 0)
        return problem;

    for (int i = 0; i < STREAM_COUNT && problem == 0; i++)
        problem = posix_spawn_file_actions_adddup2(&actions, streams[i], i);
    if (problem == 0)
        problem = posix_spawn(ret, program, &actions, NULL, (char *const *)(uintptr_t)arguments, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    return problem;
}

static bool read_stream(int fd, struct buffer *out)
{
    if (lseek(fd, 0, SEEK_SET) != 0)
        return false;
    return fd_read_to_end(fd, out) == STATUS_OK;
}

static void collect(pid_t pid, const int streams[STREAM_COUNT], struct child *child)
{
    int state = -1;
    while (waitpid(pid, &state, 0) < 0 && errno == EINTR)
        continue;

    const bool has_output = read_stream(streams[STDOUT_FILENO], &child->output);
    (void)read_stream(streams[STDERR_FILENO], &child->errors); /* the exit code tells of a failure, too */
    if (has_output && WIFEXITED(state))
        child->code = WEXITSTATUS(state);
    child->json = cJSON_ParseWithLength(child->output.data, child->output.size);
}

struct child child_run(const char *program, const char *const *words, const cJSON *operands, const cJSON *input)
{
    struct child child = {.code = EXIT_CODE_REFUSED, .output.limit = OUT_BYTES_MAX, .errors.limit = OUT_BYTES_MAX};
    auto_free const char **arguments = make_arguments(program, words, operands);
    int problem = arguments != NULL ? 0 : ENOMEM;

    int streams[STREAM_COUNT];
    for (int i = 0; i < STREAM_COUNT; i++) {
        streams[i] = memfd_create("import-cron", MFD_CLOEXEC);
        if (streams[i] < 0)
            problem = errno;
    }

    pid_t pid = 0;
    if (problem == 0)
        problem = write_input(input, streams[STDIN_FILENO]);
    if (problem == 0)
        problem = spawn(program, arguments, streams, &pid);
    if (problem == 0)
        collect(pid, streams, &child);
    else
        buffer_appendf(&child.errors, "cannot start %s: %s\n", program, strerror(problem));

    for (int i = 0; i < STREAM_COUNT; i++)
        if (streams[i] >= 0)
            (void)close(streams[i]);
    return child;
}

int child_report(const struct child *child)
{
    if (child->errors.size > 0)
        (void)fputs(child->errors.data, stderr);
    return child->code;
}

void child_deinit(struct child *child)
{
    buffer_deinit(&child->output);
    buffer_deinit(&child->errors);
    cJSON_Delete(child->json);
}
