/* Contexts: clusters that have a name in ~/.config/chronos/config.yaml. A context stands for the flags --server,
 * --token-file, --ca-file and --cert-file. */
#ifndef CHRONOS_CTL_CLIENT_CONTEXT_H
#define CHRONOS_CTL_CLIENT_CONTEXT_H

#include "ctl/arguments/arguments.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

enum { CONTEXT_NAME_SIZE = 128, CONTEXT_URL_SIZE = 512, CONTEXT_SERVERS_SIZE = 8192, CONTEXT_FILE_MAX = 1 << 20 };
enum { CONTEXT_TOKEN_FILE, CONTEXT_CA_FILE, CONTEXT_CERT_FILE, CONTEXT_FILES };

struct context {
    char name[CONTEXT_NAME_SIZE];              /* "": none */
    char servers[CONTEXT_SERVERS_SIZE];        /* as for --server */
    char files[CONTEXT_FILES][FILE_PATH_SIZE]; /* "": none */
    char left_out[CONTEXT_NAME_SIZE]; /* the context of `context use`, if the command goes to another cluster; or "" */
    char foreign[CONTEXT_URL_SIZE];   /* then: the first server of the command that this context lacks */
};

/* Finds the context of --context, else that of `context use`, and gives its values to the flags that are missing, so
 * `context` must live as long as the arguments. The context of `context use` is left out if --server or
 * $CHRONOSCTL_SERVER name a server that it does not have. Other variables override it, too. INVALID and NOT_FOUND
 * with a message. */
must_use enum status context_take(const struct command_set *set, struct arguments *arguments, struct context *context,
                                  struct error *err);
/* True if the context has each server of the list, which is written as for --server. */
bool context_has_servers(const struct context *context, const char *list);

/* The path of a file in ~/.config/chronos, or of the folder with a slash if `name` is "". */
must_use enum status context_path(const char *name, char out[FILE_PATH_SIZE], struct error *err);

#endif
