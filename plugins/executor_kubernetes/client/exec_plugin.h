/* Runs the credential plugin of a kubeconfig (`exec`). The contract is that of client.authentication.k8s.io. Thread:
 * see client.h; it never waits for the program. */
#ifndef EXECUTOR_KUBERNETES_EXEC_PLUGIN_H
#define EXECUTOR_KUBERNETES_EXEC_PLUGIN_H

#include <sys/types.h>

#include "client.h"

#define EXEC_SEARCH_PATH "/usr/local/bin:/usr/bin:/bin:/snap/bin"

enum { EXEC_OUTPUT_MAX = 256 << 10, EXEC_ERRORS_KEPT = 2048 }; /* bytes */

/* [any thread] Makes the command of `exec` (see struct credentials) an absolute path: a bare name is looked for in
 * EXEC_SEARCH_PATH. False: there is no such program, or a job could change it or the kubeconfig. */
bool exec_plugin_locate(cJSON *exec, const char *kubeconfig, char why[CLIENT_WHY_SIZE]);

/* The caller's memory, zeroed before the first use. */
struct exec_plugin {
    const cJSON *exec; /* NULL: it does not run */
    struct client *client;
    void (*on_end)(struct client *client, char *output, const char *why);
    pid_t pid;
    int output_fd, errors_fd;
    char *output;
    size_t output_size;
    char errors[EXEC_ERRORS_KEPT]; /* the newest */
    const char *killed_for;        /* NULL: it was not */
    int64_t deadline_ms;
    struct timer timer;
};

/* Borrows `exec` until the end. on_end gets either the standard output, which it must wipe, or why there is none.
 * False: see `why`; no callback follows. */
bool exec_plugin_start(struct client *client, struct exec_plugin *plugin, const cJSON *exec,
                       void (*on_end)(struct client *client, char *output, const char *why), char why[CLIENT_WHY_SIZE]);
void exec_plugin_stop(struct exec_plugin *plugin); /* kills it; no callback follows. Also if it does not run. */

#endif
