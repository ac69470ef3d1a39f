#include "node/api/monitoring/cluster_findings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "node/api/cluster/describe.h"
#include "node/api/cluster/warnings.h"
#include "node/api/hosts/copies.h"
#include "node/api/request/pause_reach.h"
#include "replication/cluster/disk_faults.h"
#include "state/problems/system.h"
#include "state/tables.h"

enum { NAMES_MAX = 10, TEXT_MAX = 64 * 1024 };

static void add_with_remark(struct finding_list *findings, struct finding finding, const char *remark)
{
    struct listed_finding *listed = finding_add(findings, &finding);
    if (listed != NULL)
        buffer_append_string(&listed->remark, remark);
}

/* --- nodes --- */

static void find_no_leader(const struct cluster_status *status, struct finding_list *findings)
{
    if (status->is_removed) {
        const struct finding removed = {.kind = status->leader_node == NULL ? FINDING_NO_LEADER : FINDING_CLUSTER,
                                        .sentence = "this node was removed, so its data is outdated; ask a member"};
        (void)finding_add(findings, &removed);
    } else if (status->leader_node == NULL) {
        const struct finding lost = {.kind = FINDING_NO_LEADER,
                                     .sentence = "this node has no leader, so it starts no job, and nothing can be "
                                                 "changed here"};
        add_with_remark(findings, lost,
                        "if the other nodes reach each other, they keep running. If not, no job starts until a "
                        "majority is back. Due times until then are not lost");
    }
}

/* Adds a finding if this node has stopped applying the changes of the leader. Returns true if its disk is the cause, so
 * that this will last. */
static bool find_outdated_state(const struct cluster *cluster, const struct cluster_status *status,
                                struct finding_list *findings)
{
    const bool follows = status->leader_node != NULL && !status->is_leader && !status->is_removed;
    if (!follows || !status->is_behind || !cluster_is_stuck(cluster))
        return false;

    const bool is_full = status->disk == DISK_CRITICAL || status->is_out_of_space;
    const bool cannot_write = is_full || cluster_disk_fault(cluster, cluster_node_id(cluster)) == DISK_FAULT_STALLED;
    char sentence[NODE_TEXT_SIZE + 128];
    (void)snprintf(sentence, sizeof sentence, "this node %s, so its data is outdated; ask node %s",
                   cannot_write ? "cannot write to its disk" : "does not keep up with the leader", status->leader_node);
    const struct finding finding = {.kind = cannot_write ? FINDING_DISK_FAULT : FINDING_CLUSTER, .sentence = sentence};
    (void)finding_add(findings, &finding);
    return cannot_write;
}

/* Whether the reader's list of problems says that the node is down. */
static bool has_problem_of_node(const struct finding_list *findings, const char *subject)
{
    struct problem problem;
    struct error ignored; /* the scan of the problems reports it */
    const enum status status = state_get_system_problem(findings->view, SYSTEM_NODE_DOWN, subject, &problem, &ignored);
    return status == STATUS_OK && !problem.is_dismissed && scope_is_all(findings->reader->scope);
}

static void find_unreachable_nodes(const struct cluster_status *status, struct finding_list *findings)
{
    uint32_t voters = 0, reachable = 0;
    for (uint32_t i = 0; i < status->member_count; i++) {
        voters += status->members[i].is_voter;
        reachable += status->members[i].is_voter && status->members[i].is_reachable;
    }

    const char *outlook = "jobs keep running";
    if (status->leader_node == NULL)
        outlook = "";
    else if (reachable <= voters / 2 + 1)
        outlook = "jobs keep running. If one more node fails, no job is started until it is back";

    for (uint32_t i = 0; i < status->member_count; i++) {
        const struct cluster_member *member = &status->members[i];
        char subject[sizeof "node " + NODE_TEXT_SIZE];
        (void)snprintf(subject, sizeof subject, "node %s", member->name);
        const bool is_missing = !member->is_reachable && !member->is_draining;
        if (is_missing && !has_problem_of_node(findings, subject))
            add_with_remark(findings, (struct finding){.kind = FINDING_NODE_UNREACHABLE, .subject = subject}, outlook);
    }
}

static enum finding_kind kind_of_cluster_warning(const char *code)
{
    static const struct {
        const char *code;
        enum finding_kind kind;
    } kinds[] = {{"node_disk_stalled", FINDING_DISK_FAULT},
                 {"node_disk_slow", FINDING_DISK_FAULT},
                 {"node_data_missing", FINDING_DISK_FAULT},
                 {"node_disk_full", FINDING_DISK_FULL}};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strcmp(code, kinds[i].code) == 0)
            return kinds[i].kind;
    return FINDING_CLUSTER;
}

/* Adds the warnings of GET /cluster/status. */
static enum status find_cluster_warnings(const struct api *api, const struct cluster_status *status,
                                         struct finding_list *findings)
{
    struct warnings warnings = {.count = 0};
    cluster_warnings_find(api, status, findings->view, &warnings);
    if (findings->reader->pause_count > 0 && scheduler_has_watched_jobs(api->config.scheduler))
        warnings_add(&warnings, "cron_keeps_running", "", "no pause stops the watched lines of cron");

    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    struct json_writer w = json_writer_on(&text);
    json_object_begin(&w);
    warnings_write(&warnings, "", &w);
    json_object_end(&w);
    warnings_deinit(&warnings);
    if (text.failed != STATUS_OK)
        return error_no_memory(findings->err);

    auto_json cJSON *all = NULL;
    TRY(json_parse(text.data, text.size, &all, findings->err));

    const cJSON *warning;
    cJSON_ArrayForEach(warning, json_get(all, "warning_details")) {
        const struct finding finding = {.kind = kind_of_cluster_warning(json_get_text(warning, "code")),
                                        .sentence = json_get_text(warning, "message")};
        struct listed_finding *listed = finding_add(findings, &finding);
        if (listed != NULL)
            json_print(&listed->details, warning);
    }
    return STATUS_OK;
}

/* --- hosts and their copies --- */

struct first_names {
    const char *names[NAMES_MAX + 1]; /* ascending; the last place takes the one that drops out */
    uint32_t count;                   /* of all hosts */
};

static void insert_name(struct first_names *first, const char *name)
{
    uint32_t at = first->count < NAMES_MAX ? first->count : NAMES_MAX;
    for (; at > 0 && strcmp(first->names[at - 1], name) > 0; at--)
        first->names[at] = first->names[at - 1];
    first->names[at] = name;
    first->count++;
}

static void add_hosts(enum finding_kind kind, const struct first_names *first, struct finding_list *findings)
{
    if (first->count == 0)
        return;

    auto_buffer struct buffer names = {.limit = TEXT_MAX};
    for (uint32_t i = 0; i < first->count && i < NAMES_MAX; i++)
        buffer_appendf(&names, "%s%s", i > 0 ? ", " : "", first->names[i]);
    const struct finding finding = {.kind = kind,
                                    .count = first->count,
                                    .quote = names.data,
                                    .suffix = first->count > NAMES_MAX ? " and more" : ""};
    (void)finding_add(findings, &finding);
}

static void find_hosts(const struct api *api, struct finding_list *findings)
{
    struct first_names lost = {.count = 0}, paused = {.count = 0};
    const struct host_entry *host;
    for (uint32_t cursor = 0; (host = map_next(&api->indexes.hosts.entries, &cursor)) != NULL;) {
        const bool is_lost = host->state == HOST_STATE_LOST && !host->is_draining;
        const bool is_notable = is_lost || host->state == HOST_STATE_PAUSED;
        if (is_notable && scope_sees_host(findings->reader->scope, host->scopes))
            insert_name(is_lost ? &lost : &paused, host->name);
    }

    add_hosts(FINDING_LOST_HOSTS, &lost, findings);
    add_hosts(FINDING_PAUSED_HOSTS, &paused, findings);
}

static void add_count(struct finding_list *findings, enum finding_kind kind, int64_t count, const char *remark)
{
    if (count > 0)
        add_with_remark(findings, (struct finding){.kind = kind, .count = (uint32_t)count}, remark);
}

/* The counts are those of all jobs, so a smaller scope gets none. */
static void find_copies(const struct api *api, struct finding_list *findings)
{
    if (!scope_is_all(findings->reader->scope))
        return;

    struct copy_counts copies;
    copies_count(api, &copies);
    add_count(findings, FINDING_STRAY_COPIES, copies.stages[COPY_UNKNOWN] + copies.stages[COPY_NEWER],
              "the hosts keep running such copies until you import or drop them");
    add_count(findings, FINDING_FAILED_COPIES, copies.stages[COPY_FAILED] + copies.stages[COPY_STOOD_DOWN],
              "the agents do not run such copies");
    add_count(findings, FINDING_HANDOVERS, copies.handovers, "");
    add_count(findings, FINDING_LAGGING_COPIES, copies.lagging, "");
}

enum status cluster_find(const struct api *api, struct finding_list *findings, bool *ret_is_outdated)
{
    struct cluster_status status;
    cluster_status_get(api->config.cluster, &status);
    cluster_members_sort(&status);
    find_no_leader(&status, findings);

    *ret_is_outdated = find_outdated_state(api->config.cluster, &status, findings);
    if (!*ret_is_outdated) {
        find_hosts(api, findings);
        find_copies(api, findings);
    }

    struct state_view view;
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, findings->err));
    findings->view = &view;
    find_unreachable_nodes(&status, findings);
    const enum status found = find_cluster_warnings(api, &status, findings);
    findings->view = NULL;
    state_view_end(&view);
    return found;
}

/* --- pauses --- */

/* Appends "backup, report", "all jobs with team=data" or "all jobs". */
static void append_paused_jobs(const cJSON *pause, struct buffer *out)
{
    const cJSON *jobs = json_get_given(pause, "jobs"), *item;
    int count = 0;
    cJSON_ArrayForEach(item, jobs)
        if (cJSON_IsString(item) && count++ < NAMES_MAX)
            buffer_appendf(out, "%s%s", count > 1 ? ", " : "", item->valuestring);
    if (count > NAMES_MAX)
        buffer_appendf(out, " and %d more", count - NAMES_MAX);
    if (count == 0)
        buffer_append_string(out, jobs == NULL ? "all jobs" : "deleted jobs");

    const cJSON *tags = json_get(pause, "tags");
    cJSON_ArrayForEach(item, tags)
        if (cJSON_IsString(item))
            buffer_appendf(out, "%s%s=%s", item == tags->child ? " with " : ", ", item->string, item->valuestring);
}

static enum status add_pause(const cJSON *pause, struct finding_list *findings)
{
    auto_buffer struct buffer subject = {.limit = TEXT_MAX};
    append_paused_jobs(pause, &subject);

    /* A pause holds no job outside of the scope of its author. */
    struct scope owner = {.tags_size = 0};
    if (!scope_read(json_get(pause, "owner"), &owner))
        return STATUS_OK;
    const cJSON *jobs = json_get_given(pause, "jobs");
    const bool chooses_all = jobs == NULL && cJSON_GetArraySize(json_get(pause, "tags")) == 0;
    const bool is_of_all = chooses_all && scope_is_within(findings->reader->scope, &owner);
    char text[SCOPE_TEXT_SIZE];
    if (chooses_all && !is_of_all)
        buffer_appendf(&subject, " within %s", scope_text(&owner, text));

    auto_buffer struct buffer words = {.limit = TEXT_MAX};
    buffer_appendf(&words, "%s paused until ", cJSON_GetArraySize(jobs) == 1 ? "is" : "are");
    const char *until = json_get_string(pause, "until"); /* in UTC, which each client turns into its reader's time */
    if (until != NULL)
        buffer_appendf(&words, "%.10s %.5s UTC", until, until + strlen("2027-01-31T"));
    else
        buffer_append_string(&words, "somebody resumes");
    if (subject.failed != STATUS_OK || words.failed != STATUS_OK)
        return error_no_memory(findings->err);

    const char *reason = json_get_text(pause, "reason");
    const struct finding finding = {.kind = is_of_all ? FINDING_ALL_PAUSED : FINDING_PAUSE,
                                    .job_name = cJSON_GetStringValue(cJSON_GetArrayItem(jobs, 0)),
                                    .subject = subject.data,
                                    .words = words.data,
                                    .quote = reason[0] != '\0' ? reason : NULL};
    struct listed_finding *listed = finding_add(findings, &finding);
    if (listed == NULL)
        return STATUS_OK;

    const char *id = json_get_text(pause, "id");
    buffer_appendf(&listed->advice, "to resume: chronosctl pause delete %s", id);
    buffer_append_string(&listed->link, "#/settings/pauses");
    buffer_appendf(&listed->details, "{\"id\":\"%s\"}", id); /* an id needs no escapes */
    return STATUS_OK;
}

static enum status add_if_in_force(struct bytes document, struct finding_list *findings)
{
    const int64_t now_ms = findings->reader->now_ms;
    if (pause_time(document, "from", 0) > now_ms || pause_time(document, "until", INT64_MAX) <= now_ms)
        return STATUS_OK;

    auto_json cJSON *pause = NULL;
    TRY(json_parse(document.data, document.size, &pause, findings->err));
    if (pause_reach_of_document(findings->view, findings->reader->scope, document) == PAUSE_OUTSIDE)
        return STATUS_OK;
    return add_pause(pause, findings);
}

enum status pauses_find(struct finding_list *findings)
{
    if (findings->reader->pause_count == 0)
        return STATUS_OK;

    struct rows rows = rows_of(findings->view, KEY(&resources_table, RESOURCE_PAUSE), findings->err);
    struct resource_row pause;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &pause))
        status = add_if_in_force(pause.document, findings);
    return rows_end(&rows, status);
}
