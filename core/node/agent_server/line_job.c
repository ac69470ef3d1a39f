/* The watched job of a line. It passes the checks of any job, so that a person can edit its settings later. */
#include <string.h>

#include "lib/crontab/job.h"
#include "node/agent_server/server_internal.h"

/* Such a line calls anacron, or leaves its work to it. */
static const char of_anacron[] = "The result is that of this line alone. What anacron starts has no result.";

static cJSON *make_input(struct bytes encoded)
{
    const struct id id = cron_entry_id(encoded);
    char name[CRON_JOB_NAME_SIZE];
    struct cron_entry entry;
    if (!cron_entry_decode(encoded, &entry))
        return NULL;
    cron_line_name(&entry, &id, name);
    cJSON *input = cron_job_document(&entry, &id, name);
    if (cJSON_AddFalseToObject(input, "guarded") != NULL &&
        cJSON_AddStringToObject(input, "description", strstr(entry.command, "anacron") != NULL ? of_anacron : "") !=
            NULL)
        return input;
    cJSON_Delete(input);
    return NULL;
}

enum status line_job_make(const struct agent_server *server, struct bytes entry, struct buffer *spec,
                          struct buffer *document, struct error *err)
{
    const struct cluster *cluster = server->config.cluster;
    const struct id id = cron_entry_id(entry);
    struct job_defaults defaults = server->config.lines;
    struct field_errors errors;
    struct job_document job;
    enum status code;
    cJSON *input = make_input(entry);
    if (input == NULL)
        return error_no_memory(err);
    defaults.is_of_line = true;
    defaults.job = &id;
    defaults.feature_level = cluster_feature_level(cluster);
    defaults.now_ms = cluster_wall_ms(cluster);
    const bool is_valid = job_document_parse(input, NULL, &defaults, &job, &code, &errors);
    if (is_valid) {
        job.spec.id = id;
        job_spec_encode(&job.spec, spec);
        buffer_append(document, job.text.data, job.text.size);
        job_document_deinit(&job);
    }
    cJSON_Delete(input);
    if (!is_valid)
        return error_set(err, STATUS_INVALID, "%s: %s", errors.items[0].field, errors.items[0].message);
    return spec->failed || document->failed ? error_no_memory(err) : STATUS_OK;
}
