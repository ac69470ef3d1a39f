/* Where the API server is, and how the node logs in: the pod's service account, or a kubeconfig. */
#ifndef EXECUTOR_KUBERNETES_CREDENTIALS_H
#define EXECUTOR_KUBERNETES_CREDENTIALS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cjson/cJSON.h>

#define SERVICE_ACCOUNT_FOLDER "/var/run/secrets/kubernetes.io/serviceaccount"

enum {
    CLIENT_WHY_SIZE = 600,           /* of each explanation that this folder writes */
    CREDENTIALS_FILE_MAX = 1 << 20,  /* bytes of a kubeconfig, and of each file that it names */
    CREDENTIALS_TOKEN_MAX = 16 << 10 /* bytes */
};

struct credentials_source {
    const char *kubeconfig;  /* path; NULL: the pod's service account */
    const char *context;     /* NULL: current-context */
    const char *folder;      /* of the service account; NULL: SERVICE_ACCOUNT_FOLDER */
    int64_t exec_timeout_ms; /* of the credential plugin */
};

/* All members are owned, and NULL if absent. */
struct credentials {
    char *server;    /* https://HOST[:PORT][/PATH], without a slash at the end */
    char *authority; /* PEM; NULL: the system's authorities */
    char *token;
    char *certificate, *key; /* PEM; both or neither */
    char *proxy;             /* proxy-url */
    char *server_name;       /* tls-server-name */
    char *context_namespace; /* of the kubeconfig's context */
    /* The credential plugin, only without token and certificate: {"command", "args": [...], "env": {NAME: VALUE},
     * "apiVersion", "provideClusterInfo", "info"} */
    cJSON *exec;
};

/* [any thread] Reads the files; uses no network and runs no plugin. False: `why` says what to change, and holds no
 * secret.
 * `*ret_is_fault`, which may be NULL, is then false if only a file is missing, which may come later. */
bool credentials_load(const struct credentials_source *source, struct credentials *ret, char why[CLIENT_WHY_SIZE],
                      bool *ret_is_fault);
bool credentials_trim_token(char *token);                 /* false: the rest cannot stand in a header */
void credentials_deinit(struct credentials *credentials); /* wipes the secrets */

/* [any thread] The namespace of the pod that this process runs in, also if it uses a kubeconfig. `folder` as above.
 * The caller frees it. NULL: not in a pod. */
char *credentials_own_namespace(const char *folder);

#endif
