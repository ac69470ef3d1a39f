#include "node/daemon/jobs_file/process.h"

#include <stdio.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/process/local_socket.h"
#include "node/daemon/jobs_file/advice.h"

/* --- the first reading --- */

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

    if (settings->labels != NULL)
        TRY(label_helper_start(&watch->helper, config, settings, err));
    jobs_content_read(&watch->settings, NULL, &watch->content);
    if (watch->content.mistake.code != STATUS_OK)
        return error_set(err, STATUS_INVALID, "%s", watch->content.mistake.message);

    cJSON *executors = config->executors.options;
    const bool is_chosen =
        json_get(executors, "container") != NULL || config_line_of(config, "executors.container") > 0;
    if (is_chosen || !watch->content.has_containers)
        return STATUS_OK;
    if (cJSON_AddObjectToObject(executors, "container") == NULL)
        return error_no_memory(err);
    return STATUS_OK;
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
