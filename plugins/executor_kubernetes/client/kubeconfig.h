/* Reads the text of a kubeconfig, YAML or JSON. Opens no file. [any thread] */
#ifndef EXECUTOR_KUBERNETES_KUBECONFIG_H
#define EXECUTOR_KUBERNETES_KUBECONFIG_H

#include "credentials.h"

struct kubeconfig {
    struct credentials given; /* what stands in the text itself */
    /* As written; NULL: none. */
    char *authority_file, *token_file, *certificate_file, *key_file;
};

/* `context` NULL: current-context. False: see `why`; `ret` needs no deinit then. */
bool kubeconfig_parse(const char *text, const char *context, struct kubeconfig *ret, char why[CLIENT_WHY_SIZE]);
void kubeconfig_deinit(struct kubeconfig *config);

#endif
