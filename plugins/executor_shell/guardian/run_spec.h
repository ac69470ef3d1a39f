/* Reads the spec that the plugin writes for each run (struct guardian_spec). */
#ifndef EXECUTOR_SHELL_RUN_SPEC_H
#define EXECUTOR_SHELL_RUN_SPEC_H

#include <stddef.h>

#include "../common/guardian_protocol.h"
#include "input_files.h"

struct run_spec {
    char *text; /* memory of the strings */
    const char *cwd, *user, *group, *cgroup, *command;
    const char *outputs;       /* path of $CHRONOS_OUTPUTS; NULL: none */
    const char *script;        /* path of the file for `command`; NULL: none */
    struct input_files inputs; /* borrowed */
    char generated_name[32];   /* a root guardian points `cgroup` to it */
    char **argv, **envp;
    struct guardian_spec head;
    unsigned limits_held; /* applied by the run's cgroup to all processes together */
};

/* `spec` is zeroed. Both return 0 or an errno; free the spec in every case. */
int run_spec_copy(struct run_spec *spec, const char *text, size_t size);
int run_spec_read(struct run_spec *spec, int fd);
void run_spec_free(struct run_spec *spec);

#endif
