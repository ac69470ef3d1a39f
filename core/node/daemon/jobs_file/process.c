#include "node/daemon/jobs_file/process.h"

#include <stdio.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/process/local_socket.h"
#include "model/jobs_file/labels.h"
#include "node/daemon/jobs_file/advice.h"

/* --- the first reading --- */

/* Loads the container executor, unless the configuration has chosen for itself. */
static enum status add_container_executor(const struct config *config, struct error *err)
{
    cJSON *executors = config->executors.options;
    const bool is_chosen =
        json_get(executors, "container") != NULL || config_line_of(config, "executors.container") > 0;
    if (is_chosen)
        return STATUS_OK;
    return cJSON_AddObjectToObject(executors, "container") != NULL ? STATUS_OK : error_no_memory(err);
}

/* Makes DOCKER_HOST the executor's socket, unless the configuration names one. So labels and runs use one engine. */
static enum status take_docker_host(const struct config *config, bool has_labels, struct error *err)
{
    cJSON *options = json_get(config->executors.options, "container");
    if (!cJSON_IsObject(options) || json_get(options, "socket") != NULL)
        return STATUS_OK;

    /* Beside a job file, a value that Chronos cannot use may be meant for the commands. */
    const char *socket = NULL;
    if (jobs_labels_read_docker_host(&socket, err) != STATUS_OK)
        return has_labels ? error_wrap(err, "--jobs " JOBS_LABELS_PREFIX) : STATUS_OK;
    if (socket == NULL)
        return STATUS_OK;
    return cJSON_AddStringToObject(options, "socket", socket) != NULL ? STATUS_OK : error_no_memory(err);
}

enum status jobs_process_read(const struct config *config, const struct jobs_settings *options,
                              struct jobs_watch *watch, struct error *err)
{
    const cJSON *defaults = json_get(json_get(config->executors.options, "shell"), "defaults");
    struct jobs_settings *settings = &watch->settings;
    *settings = *options;
    settings->data_dir = config->cluster.data_dir;
    settings->has_default_user = json_get_given(defaults, "user") != NULL;
    settings->tell = jobs_advice_tell;
    if (config->jobs.has_timezone)
        (void)snprintf(settings->zone, sizeof settings->zone, "%s", config->scheduler.timezone);
    else
        jobs_settings_find_zone(settings);

    if (settings->labels != NULL) {
        TRY(add_container_executor(config, err));
        TRY(take_docker_host(config, true, err));
        TRY(label_helper_start(&watch->helper, config, settings, err));
    }

    jobs_content_read(&watch->settings, NULL, &watch->content);
    if (watch->content.mistake.code != STATUS_OK)
        return error_set(err, STATUS_INVALID, "%s", watch->content.mistake.message);

    if (watch->content.has_containers)
        TRY(add_container_executor(config, err));
    return take_docker_host(config, false, err);
}

/* --- the data directory --- */

enum status jobs_process_keep_name(const struct config *config, struct error *err)
{
    char path[FILE_PATH_SIZE];
    TRY(path_join(path, sizeof path, config->cluster.data_dir, NODE_NAME_FILE, err));
    if (access(path, F_OK) == 0)
        return STATUS_OK;
    return file_write_atomic(path, config->cluster.node_id, strlen(config->cluster.node_id), 0600, err);
}

void jobs_process_listen(const struct config *config, struct http_server *server, int port)
{
    auto_free char *directory = realpath(config->cluster.data_dir, NULL);
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s" LOCAL_SOCKET_FORMAT,
                   directory != NULL ? directory : config->cluster.data_dir, port);

    struct error err;
    if (http_server_listen_unix(server, path, &err) != STATUS_OK)
        LOG_WARN("the data directory cannot hold a socket, so chronosctl needs a token and the HTTP port",
                 LOG_ERROR_FIELD(&err),
                 LOG_HINT("or set server.http.unix_socket, and name that socket in CHRONOSCTL_SERVER"));
}
