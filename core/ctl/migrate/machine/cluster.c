/* What the cluster knows of this machine: its node, and the jobs of its lines. */
#include <stdio.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/migrate/machine/machine.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

static int get(struct invocation *invocation, const char *path, cJSON **ret)
{
    return rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path}, ret, NULL);
}

int machine_find_node(struct machine *machine)
{
    auto_json cJSON *status = NULL;
    auto_json cJSON *list = NULL;
    int code = get(machine->invocation, "/api/v1/cluster/status", &status);
    if (code == EXIT_CODE_OK)
        code = get(machine->invocation, "/api/v1/cluster/nodes", &list);
    if (code != EXIT_CODE_OK)
        return code;

    /* If several machines have this host name, the node that responds is the local one. */
    (void)gethostname(machine->host_name, sizeof machine->host_name - 1); /* or it stays empty, and matches no node */
    cJSON_Delete(machine->other_host_names);
    machine->other_host_names = cJSON_CreateArray();
    const cJSON *node, *nodes = json_get(list, "nodes");
    cJSON_ArrayForEach(node, nodes) {
        const char *name = json_get_text(node, "node_id"), *host_name = json_get_text(node, "hostname");
        if (strcmp(host_name, machine->host_name) != 0) {
            if (!cJSON_AddItemToArray(machine->other_host_names, cJSON_CreateString(host_name)))
                return complain_no_memory();
            continue;
        }

        if (machine->node[0] == '\0' || json_has_string(status, "node_id", name))
            (void)snprintf(machine->node, sizeof machine->node, "%s", name);
    }
    machine->has_other_nodes = cJSON_GetArraySize(nodes) > 1;
    if (machine->node[0] != '\0')
        return EXIT_CODE_OK;

    complain(NULL,
             "the cluster at %s has no node on this machine, %s. If you have renamed the machine, run `sudo systemctl "
             "restart chronos`; otherwise set CHRONOSCTL_SERVER to the address of its node",
             client_server(machine->invocation->client), machine->host_name);
    return EXIT_CODE_REFUSED;
}

int machine_check_leader(const struct machine *machine)
{
    auto_json cJSON *ignored = NULL;
    return get(machine->invocation, "/api/v1/jobs?consistent=true&limit=1", &ignored);
}

int machine_read_jobs(struct machine *machine)
{
    map_deinit(&machine->jobs_by_key);
    map_init(&machine->jobs_by_key);
    cJSON_Delete(machine->job_list);
    machine->job_list = NULL;

    const int code = rest_list(machine->invocation, "/api/v1/jobs?consistent=true", "jobs", 0, &machine->job_list);
    if (code != EXIT_CODE_OK)
        return code;

    cJSON *job;
    cJSON_ArrayForEach(job, json_get(machine->job_list, "jobs")) {
        const char *key = json_get_text(json_get(job, "tags"), LINE_TAG);
        if (key[0] == '\0')
            continue;

        /* A crontab that was copied from another node has the markers of that node's jobs. */
        if (list_has(machine->other_host_names, json_get_text(json_get(job, "tags"), MACHINE_TAG)))
            continue;

        /* `job clone` copies the tags, so the line belongs to the oldest job. Ids begin with their time. */
        const cJSON *other = map_get(&machine->jobs_by_key, key, strlen(key));
        if (other != NULL && strcmp(json_get_text(other, "id"), json_get_text(job, "id")) < 0)
            continue;
        if (map_put(&machine->jobs_by_key, key, strlen(key), job, NULL) != STATUS_OK)
            return complain_no_memory();
    }
    return EXIT_CODE_OK;
}

const cJSON *machine_job_of(const struct machine *machine, const struct moved_line *line)
{
    return map_get(&machine->jobs_by_key, line->key, strlen(line->key));
}

bool machine_has_imported_job(const struct machine *machine, bool of_other_machine)
{
    const cJSON *job;
    cJSON_ArrayForEach(job, json_get(machine->job_list, "jobs")) {
        const cJSON *tags = json_get(job, "tags");
        const bool is_other = !json_has_string(tags, MACHINE_TAG, machine->host_name);
        if (json_get(tags, LINE_TAG) != NULL && is_other == of_other_machine)
            return true;
    }
    return false;
}

int machine_delete_jobs(const cJSON *jobs)
{
    if (cJSON_GetArraySize(jobs) == 0)
        return EXIT_CODE_OK;

    auto_child struct child deletion = child_run(CHRONOSCTL, (const char *[]){"job", "delete", NULL}, jobs, NULL);
    return child_report(&deletion);
}
