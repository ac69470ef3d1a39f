#include "node/daemon/drill.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/file.h"
#include "lib/base/logging.h"

static enum status make_directory(struct drill *drill, struct error *err)
{
    const char *set = getenv("TMPDIR"), *parent = set != NULL && set[0] != '\0' ? set : "/var/tmp";
    enum status status = path_join(drill->directory, sizeof drill->directory, parent, "chronos-drill-XXXXXX", err);
    if (status != STATUS_OK)
        return status;
    if (mkdtemp(drill->directory) == NULL)
        return error_set_errno(err, STATUS_IO, errno, "make a directory for the drill in %s (TMPDIR)", parent);
    (void)snprintf(drill->log_dir, sizeof drill->log_dir, "%s/log", drill->directory); /* both fit */
    (void)snprintf(drill->socket, sizeof drill->socket, "%s/api.sock", drill->directory);
    return STATUS_OK;
}

/* No plugin of others is loaded, so a backend of others is replaced. A snapshot fits every backend. */
static void choose_storage(struct drill *drill)
{
    static char lmdb[] = "lmdb";
    struct config *config = &drill->config;
    config->cluster.data_dir = drill->directory;
    config->storage.log_dir = drill->log_dir;
    config->storage.min_free_bytes = 0;
    config->plugins.load_count = 0;
    if (strcmp(config->storage.backend, "lmdb") != 0 && strcmp(config->storage.backend, "sqlite") != 0) {
        config->storage.backend = lmdb;
        config->storage.options = NULL;
    }
}

static void cut_off(struct config *config)
{
    static char standard_error[] = "stderr";
    config->executors.options = NULL; /* notifiers send through executors */
    config->cluster_raft.address = config->cluster_raft.advertise = NULL;
    config->cluster_raft.peer_count = config->cluster_raft.bootstrap_expect = 0;
    config->cluster_raft.tls_cert_file = config->cluster_raft.tls_key_file = NULL;
    config->cluster_raft.tls_ca_file = config->cluster_raft.tls_crl_file = NULL;
    config->backup.schedule = config->backup.directory = config->backup.command = NULL;
    config->agents.address = config->agents.socket = NULL;
    config->tracing.otlp_endpoint = NULL;
    config->oidc.issuer = NULL;
    config->logging.output = standard_error;
    (void)unsetenv("NOTIFY_SOCKET"); /* the service manager must not take the drill for the node that started it */
}

enum status drill_begin(struct drill *drill, const struct config *given, enum drill_access access, struct error *err)
{
    static char none[] = "";
    struct config *config = &drill->config;
    enum status status = make_directory(drill, err);
    if (status != STATUS_OK)
        return status;
    *config = *given;
    choose_storage(drill);
    cut_off(config);
    config->server.unix_socket = access != DRILL_CLOSED ? drill->socket : NULL;
    config->auth.local_administrator = true;
    if (access != DRILL_SOCKET_HTTP) {
        config->server.http_address = none;
        config->server.tls_cert_file = config->server.tls_key_file = config->server.tls_client_ca_file = NULL;
    }
    return STATUS_OK;
}

void drill_report(const struct config *config, const char *file)
{
    if (config->server.unix_socket != NULL)
        (void)printf("%s is restored. This node runs no job and sends no message.\n"
                     "Look at it in another terminal, and stop it with Ctrl-C:\n"
                     "  export CHRONOSCTL_SERVER=unix://%s\n  chronosctl job list\n",
                     file, config->server.unix_socket);
    else
        (void)puts("the backup has passed its drill");
    (void)fflush(stdout); /* the drill works without its text */
}

void drill_end(struct drill *drill)
{
    struct error err;
    if (directory_remove_tree(drill->directory, &err) != STATUS_OK)
        LOG_ERROR("the data of the drill cannot be deleted", LOG_ERROR_FIELD(&err));
}
