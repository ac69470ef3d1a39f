#include "run_spec.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

void run_spec_free(struct run_spec *spec)
{
    free(spec->text);
    free(spec->argv);
    free(spec->envp);
}

/* Returns the string at *at, or NULL, and moves *at behind it. */
static char *take_string(char **at, const char *end)
{
    char *text = *at, *stop = memchr(text, '\0', (size_t)(end - text));

    *at = stop == NULL ? text : stop + 1;
    return stop == NULL ? NULL : text;
}

static char **take_strings(char **at, const char *end, uint32_t count)
{
    char **list = calloc((size_t)count + 1, sizeof(*list));

    for (uint32_t i = 0; list != NULL && i < count; i++) {
        list[i] = take_string(at, end);
        if (list[i] == NULL) {
            free(list);
            errno = EINVAL;
            return NULL;
        }
    }
    return list;
}

/* 0, or an errno. */
static int spec_parse(struct run_spec *spec, size_t size)
{
    struct guardian_spec *head = &spec->head;
    char *at = spec->text + sizeof(*head), *end = spec->text + size;

    if (size < sizeof(*head)) {
        return EINVAL;
    }
    memcpy(head, spec->text, sizeof(*head));
    if (head->argument_count == 0 || head->argument_count > size || head->environment_count > size) {
        return EINVAL;
    }
    if (head->input_count > GUARDIAN_INPUTS_MAX || head->input_count > head->environment_count) {
        return EINVAL;
    }
    spec->cwd = take_string(&at, end);
    spec->user = take_string(&at, end);
    spec->group = take_string(&at, end);
    spec->cgroup = take_string(&at, end);
    spec->command = take_string(&at, end);
    if (spec->cwd == NULL || spec->user == NULL || spec->group == NULL || spec->cgroup == NULL ||
        spec->command == NULL) {
        return EINVAL;
    }
    spec->argv = take_strings(&at, end, head->argument_count);
    spec->envp = spec->argv == NULL ? NULL : take_strings(&at, end, head->environment_count);
    return spec->envp == NULL ? errno : 0;
}

int run_spec_copy(struct run_spec *spec, const char *text, size_t size)
{
    spec->text = malloc(size + 1); /* never 0 bytes */
    if (spec->text == NULL) {
        return ENOMEM;
    }
    memcpy(spec->text, text, size);
    return spec_parse(spec, size);
}

int run_spec_read(struct run_spec *spec, int fd)
{
    struct stat status;

    if (fstat(fd, &status) != 0) {
        return errno;
    }
    if (status.st_size <= 0 || status.st_size > GUARDIAN_SPEC_MAX) {
        return E2BIG;
    }
    size_t size = (size_t)status.st_size;
    spec->text = malloc(size);
    if (spec->text == NULL) {
        return ENOMEM;
    }
    ssize_t got = pread(fd, spec->text, size, 0);
    if (got < 0 || (size_t)got != size) {
        return got < 0 ? errno : EIO;
    }
    return spec_parse(spec, size);
}
