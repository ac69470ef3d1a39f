#include "ctl/migrate/kubectl.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/buffer.h"
#include "lib/base/fd.h"

enum { MESSAGE_SIZE = 400 };

/* Returns an errno. */
static int start(const char *context, const char *const *words, int out, int messages, pid_t *ret)
{
    const char *argv[KUBECTL_WORDS_MAX + 6] = {"kubectl"};
    size_t count = 1;
    posix_spawn_file_actions_t actions;
    while (*words != NULL && count <= KUBECTL_WORDS_MAX)
        argv[count++] = *words++;
    argv[count++] = "--output=json";
    argv[count++] = context != NULL ? "--context" : NULL;
    argv[count] = context;
    int problem = posix_spawn_file_actions_init(&actions);
    if (problem != 0)
        return problem;
    if ((problem = posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO)) == 0 &&
        (problem = posix_spawn_file_actions_adddup2(&actions, messages, STDERR_FILENO)) == 0)
        problem = posix_spawnp(ret, argv[0], &actions, NULL, (char *const *)(uintptr_t)argv, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    return problem;
}

/* kubectl gives the cause last, after its warnings. */
static enum status fail_with_last_line(int messages, struct error *err)
{
    char text[MESSAGE_SIZE];
    const off_t end = lseek(messages, 0, SEEK_END);
    ssize_t size = pread(messages, text, sizeof text - 1, end >= MESSAGE_SIZE ? end - MESSAGE_SIZE + 1 : 0);
    while (size > 0 && text[size - 1] == '\n')
        size--;
    text[size > 0 ? size : 0] = '\0';
    const char *line = strrchr(text, '\n');
    return error_set(err, STATUS_IO, "kubectl: %s",
                     size <= 0      ? "failed without a message"
                     : line != NULL ? line + 1
                                    : text);
}

static enum status run(const char *context, const char *const *words, int messages, struct buffer *out,
                       struct error *err)
{
    int ends[2], state = -1;
    pid_t child = 0;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return error_set_errno(err, STATUS_IO, errno, "start kubectl");
    const int problem = start(context, words, ends[1], messages, &child);
    (void)close(ends[1]);
    const enum status status = problem == 0 ? fd_read_to_end(ends[0], out) : STATUS_OK;
    (void)close(ends[0]);
    if (problem != 0)
        return error_set_errno(err, STATUS_IO, problem, "start kubectl, which must be in PATH");
    while (waitpid(child, &state, 0) < 0 && errno == EINTR)
        continue;
    if (status == STATUS_IO)
        return error_set(err, status, "cannot read the answer of kubectl");
    if (status != STATUS_OK)
        return error_set(err, status, "the answer of kubectl is too large; give --namespace");
    return state == 0 ? STATUS_OK : fail_with_last_line(messages, err);
}

enum status kubectl_call(const char *context, const char *const *words, cJSON **ret, struct error *err)
{
    struct buffer out;
    const int messages = memfd_create("kubectl", MFD_CLOEXEC);
    if (messages < 0)
        return error_set_errno(err, STATUS_IO, errno, "start kubectl");
    buffer_init(&out, KUBECTL_ANSWER_MAX);
    enum status status = run(context, words, messages, &out, err);
    if (status == STATUS_OK && ret != NULL) {
        /* Not json_parse: a zero byte in the template of one CronJob must not hide all others. */
        cJSON *answer = cJSON_ParseWithLength(out.data, out.size);
        if (answer == NULL)
            status = error_set(err, STATUS_MALFORMED, "the answer of kubectl is not JSON");
        else
            *ret = answer;
    }
    buffer_deinit(&out);
    (void)close(messages);
    return status;
}
