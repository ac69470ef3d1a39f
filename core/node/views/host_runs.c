#include "node/views/host_runs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "node/views/result_description.h"
#include "node/views/run_json.h"
#include "state/hosts/match.h"
#include "state/jobs/selection.h"
#include "state/runs/usage.h"
#include "state/runs/warning.h"
#include "state/tables.h"
#include "state/watched/kept_output.h"

const char *const host_class_names[HOST_CLASS_COUNT + 1] = {"pending", "running", "success",   "failed",
                                                            "unknown", "skipped", "cancelled", NULL};

unsigned host_class_of(unsigned host_status)
{
    for (unsigned i = 0; i < HOST_CLASS_COUNT; i++)
        if (strcmp(host_class_names[i], host_status_name(host_status)) == 0)
            return i;
    return HOST_CLASS_FAILED;
}

char host_class_letter(unsigned host_class)
{
    return "prsfukc"[host_class];
}

enum status hosts_parent_read(struct state_view *view, const struct id *execution, struct hosts_parent *ret,
                              struct error *err)
{
    struct open_run open;
    struct execution_row ended;
    enum status status = state_get_open(view, execution, &open, err);
    if (status == STATUS_OK) {
        *ret = (struct hosts_parent){.serial = open.serial, .scheduled_ms = open.scheduled_ms};
        memcpy(ret->job_name, open.job_name, sizeof ret->job_name);
    } else if (status == STATUS_NOT_FOUND &&
               (status = state_get_execution(view, execution, &ended, err)) == STATUS_OK) {
        const struct bytes name = document_member_text(ended.json, "job_name");
        *ret = (struct hosts_parent){.serial = ended.serial, .scheduled_ms = ended.scheduled_ms};
        if (name.size > 0 && name.size < sizeof ret->job_name)
            memcpy(ret->job_name, name.data, name.size);
    }
    return status == STATUS_NOT_FOUND ? execution_missing(execution, err) : status;
}

void host_run_name(struct state_view *view, uint32_t host, char name[HOST_NAME_TEXT_SIZE])
{
    struct host_row row;
    struct error ignored; /* the serial stands for it */
    if (name[0] != '\0')
        return;
    if (state_get_host(view, host, &row, &ignored) == STATUS_OK)
        memcpy(name, row.name, sizeof row.name);
    else
        (void)snprintf(name, HOST_NAME_TEXT_SIZE, "#%u", host);
}

struct search {
    const char *name;
    struct host_run *found;
    bool is_found;
};

static bool compare_name(void *arg, const struct host_run *run)
{
    struct search *search = arg;
    search->is_found = run->name[0] != '\0' && strcmp(run->name, search->name) == 0;
    if (search->is_found)
        *search->found = *run;
    return !search->is_found;
}

enum status host_run_find(struct state_view *view, const struct id *execution, const char *name, struct host_run *ret,
                          struct error *err)
{
    struct search search = {name, ret, false};
    struct host_row host;
    enum status status = host_name_is_valid(name) ? state_find_host(view, name, &host, err) : STATUS_NOT_FOUND;
    if (status == STATUS_OK)
        status = state_get_host_run(view, execution, host.serial, ret, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    status = state_walk_host_runs(view, execution, 0, compare_name, &search, err);
    if (search.is_found || (status != STATUS_OK && status != STATUS_NOT_FOUND))
        return status;
    return error_set(err, STATUS_NOT_FOUND, "the run has no host \"%s\"", name);
}

static void member_number(struct json_writer *w, const char *key, int64_t value)
{
    if (value >= 0)
        json_member_int(w, key, value);
    else
        json_member_null(w, key);
}

void host_run_json(const struct host_run *run, const struct hosts_parent *parent, struct json_writer *w)
{
    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &run->execution, id);
    const size_t begin = w->out->size;
    json_object_begin(w);
    json_member_string(w, "host", run->name);
    json_member_string(w, "execution", id);
    json_member_string(w, "job_name", parent->job_name);
    json_member_time(w, "scheduled_time", parent->scheduled_ms);
    json_member_string(w, "status", host_status_name(host_run_status(run)));
    json_member_string(w, "reason", run->reason != REASON_NONE ? reason_name(run->reason) : NULL);
    json_member_int(w, "attempts", run->attempt);
    json_member_string(w, "node_id", run->node[0] != '\0' ? run->node : NULL);
    json_member_time(w, "started_at", run->started_ms);
    json_member_time(w, "completed_at", run->completed_ms);
    member_number(w, "duration_ms", run->is_packed ? -1 : run->duration_ms);
    member_number(w, "exit_code", run->is_packed ? -1 : run->exit_code);
    cause_write(w, run->facts.cause, run->error);
    usage_write(w, &run->facts.usage);
    if (run->facts.has_output_bytes)
        json_member_int(w, "output_bytes", run->facts.output_bytes);
    json_member_string(w, "error", run->error[0] != '\0' && !cause_is_warning(run->facts.cause) ? run->error : NULL);
    member_number(w, "output_group", (int64_t)run->group - 1);
    json_object_end(w);
    result_description_add(w->out, begin);
}

void output_group_text(const struct output_group *group, struct buffer *out)
{
    const int64_t left_out = group->output_bytes - (int64_t)(group->head.size + group->tail.size);
    buffer_append(out, group->head.data, group->head.size);
    if (group->is_truncated)
        buffer_appendf(out, "\n... %lld bytes left out ...\n", (long long)(left_out > 0 ? left_out : 0));
    buffer_append(out, group->tail.data, group->tail.size);
}

enum status hosts_read_failed_output(struct state_view *view, const struct id *execution, char **ret, struct error *err)
{
    enum { GROUPS_READ_MAX = 100 };
    struct rows rows = rows_of(view, KEY(&output_groups_table, execution), err);
    struct output_group group;
    enum status status = STATUS_OK;
    bool has_output = false;
    for (uint32_t i = 0; i < GROUPS_READ_MAX && !has_output && !status && rows_next(&rows, &group); i++) {
        const struct bytes text = group.tail.size > 0 ? group.tail : group.head;
        if (text.size == 0 || !run_status_is_failure((enum run_status)group.status))
            continue;
        has_output = !output_is_kept(text);
        auto_buffer struct buffer whole = {.limit = ENTRY_SIZE_MAX};
        output_group_text(&group, &whole);
        free(*ret);
        *ret = whole.failed ? NULL : strndup(whole.data, whole.size);
        status = *ret != NULL ? STATUS_OK : error_no_memory(err);
    }
    return rows_end(&rows, status);
}
