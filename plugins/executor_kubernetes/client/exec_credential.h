/* ExecCredential: what a credential plugin is told, and what it answers. Pure. [any thread] */
#ifndef EXECUTOR_KUBERNETES_EXEC_CREDENTIAL_H
#define EXECUTOR_KUBERNETES_EXEC_CREDENTIAL_H

#include <stdint.h>

#include "credentials.h"

/* Adds `info`, the value of KUBERNETES_EXEC_INFO, to `credentials->exec`. False: out of memory. */
bool exec_credential_add_info(struct credentials *credentials);

/* Sets token, certificate and key of `ret`, which needs a deinit in every case. `*ret_expiry_ms` is since 1970; 0:
 * none. False: `why` continues a sentence about the plugin, and quotes nothing of the output. */
bool exec_credential_read(const char *output, const char *api_version, struct credentials *ret, int64_t *ret_expiry_ms,
                          char why[CLIENT_WHY_SIZE]);

#endif
