/* Checks a valid configuration further: the files that it names, and the rules of security.strict. Reports problems
 * like those of the configuration, with file and line if known. Blocks for small files. */
#ifndef CHRONOS_NODE_DAEMON_STARTUP_CHECKS_H
#define CHRONOS_NODE_DAEMON_STARTUP_CHECKS_H

#include "lib/auth/tokens.h"
#include "lib/secrets/keyring.h"
#include "lib/tls/tls.h"
#include "node/config/config.h"

/* Reports nothing. OK and NULL: no token is needed. Free the result with tokens_free. */
must_use enum status checks_read_tokens(const struct config *config, struct tokens **ret, struct error *err);
/* Logs the flaw of the file, if it has one. */
void checks_warn_of_tokens(const struct tokens *tokens);
/* The results are borrowed from the configuration. `cert_file` NULL: no TLS. */
struct tls_files checks_tls_files(const struct config *config); /* of the node links */
struct tls_files checks_http_tls_files(const struct config *config);

/* Returns the last problem, with its text in *err. */
must_use enum status checks_security(const struct config *config, config_report report, void *arg, struct error *err);
/* True if every user of this machine can run commands as this node's user. */
bool checks_shell_is_open(const struct config *config);
/* security.strict refuses such a configuration, except on a data directory of 0.1.0, which allowed it. `is_start`: a
 * missing data directory is a new one; otherwise the file may be for another machine. */
must_use enum status checks_shell(const struct config *config, bool is_start, config_report report, void *arg,
                                  struct error *err);
must_use enum status checks_tokens(const struct config *config, config_report report, void *arg, struct tokens **ret,
                                   struct error *err);
/* Reads secrets.key_file into `keys`, if there is one. */
must_use enum status checks_secret_keys(const struct config *config, config_report report, void *arg,
                                        struct keyring *keys, struct error *err);
/* Loads the certificates as the start does. */
must_use enum status checks_tls(const struct config *config, config_report report, void *arg, struct error *err);
/* The syntax of backup.schedule. */
must_use enum status checks_backup(const struct config *config, config_report report, void *arg, struct error *err);
/* Reports what is valid here, but can fail later: a backup.directory that does not exist, or a plugin that the service
 * cannot see. */
void checks_warn(const struct config *config, config_report report, void *arg);
/* Runs every check, also after a failure, and checks the plugins with their options. Starts nothing. */
must_use enum status checks_all(const struct config *config, config_report report, void *arg, struct error *err);

#endif
