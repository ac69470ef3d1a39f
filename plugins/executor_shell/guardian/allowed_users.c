#include "allowed_users.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../common/capabilities.h"
#include "loader_variables.h"

static _Noreturn void ask(char *const *command, int output)
{
    static char option[] = "--print", key[] = "executors.shell.allowed_users";
    size_t count = 0;

    while (command[count] != NULL) {
        count++;
    }
    char **argv = calloc(count + 3, sizeof(*argv));
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (argv == NULL || null < 0 || dup2(output, STDOUT_FILENO) < 0 || dup2(null, STDERR_FILENO) < 0 ||
        capabilities_clear() != 0) {
        _exit(1);
    }
    (void)loader_variables_restore(); /* the launcher reports a failure */
    memcpy(argv, command, count * sizeof(*argv));
    argv[count] = option;
    argv[count + 1] = key;
    (void)execv(argv[0], argv); /* returns only if it fails */
    _exit(1);
}

/* Each line is one name. Reads `file` to its end. */
static char **read_lines(FILE *file)
{
    char **names = calloc(1, sizeof(*names)), *line = NULL;
    size_t count = 0, size = 0;

    while (names != NULL && getline(&line, &size, file) > 0) {
        char **grown = realloc(names, (count + 2) * sizeof(*names));
        if (grown == NULL) {
            return NULL;
        }
        names = grown;
        line[strcspn(line, "\n")] = '\0';
        names[count++] = line;
        names[count] = line = NULL;
        size = 0;
    }
    free(line);
    return names;
}

char **allowed_users_ask(char *const *command)
{
    int ends[2], status = 0;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return NULL;
    }
    pid_t pid = fork();
    if (pid == 0) {
        ask(command, ends[1]);
    }
    (void)close(ends[1]);
    FILE *file = pid < 0 ? NULL : fdopen(ends[0], "r");
    char **names = file == NULL ? NULL : read_lines(file);
    int saved = errno;
    (void)(file != NULL ? fclose(file) : close(ends[0]));
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (names != NULL && status != 0) {
        names[0] = NULL;
    }
    errno = saved;
    return names;
}
