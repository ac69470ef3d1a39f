/* One function for each kind of problem of the cluster. */
#include "node/daemon/condition/checks.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/schedule/schedule.h"
#include "node/daemon/condition/broken_plugins.h"
#include "replication/cluster/disk_faults.h"
#include "replication/cluster/machines.h"
#include "replication/cluster/members.h"
#include "state/hosts/rows.h"
#include "state/sources/jobs_file.h"
#include "state/tables.h"

enum {
    SILENT_MS = 30 * 1000, /* the link of a frozen node can stay up */
    DRAINED_MAX_MS = 3600 * 1000,
    BACKUP_GRACE_MS = 3600 * 1000,
    RENEW_BEFORE_S = 30 * 24 * 3600,
};

static const char node_prefix[] = "node ";

/* `node` NULL: it is about the whole cluster. */
static struct finding *add(struct findings *findings, enum system_kind kind, const char *node)
{
    assert(findings->count < FINDINGS_MAX);
    struct finding *finding = &findings->items[findings->count++];
    *finding = (struct finding){
        .kind = kind, .subject = CLUSTER_SUBJECT, .command = "chronosctl cluster status", .patience = LOOKS_PER_MINUTE};
    if (node != NULL)
        (void)snprintf(finding->subject, sizeof finding->subject, "%s%.*s", node_prefix, NODE_NAME_MAX, node);
    return finding;
}

static void say(struct finding *finding, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void say(struct finding *finding, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(finding->cause, sizeof finding->cause, format, args);
    va_end(args);
}

/* A member that has never started has only zeros. */
static enum status read_node(const struct condition_facts *facts, uint32_t index, struct node_row *ret,
                             struct error *err)
{
    return row_get_or_zeros(facts->view, KEY(&nodes_table, facts->cluster->members[index].name), ret, err);
}

/* --- this node --- */

static bool needs_renewal(struct certificate_life life, int64_t now_ms)
{
    if (life.expires_s == INT64_MAX)
        return false;

    const int64_t left_s = life.expires_s - now_ms / 1000;
    return left_s <= RENEW_BEFORE_S && left_s <= (life.expires_s - life.begins_s) / 3;
}

static void check_certificates(const struct condition_facts *facts, struct findings *findings)
{
    const struct {
        struct certificate_life life;
        const char *name;
    } all[] = {{facts->link_certificate, "the certificate in cluster.raft.tls.cert_file"},
               {facts->link_ca, "the certificate of its CA in cluster.raft.tls"},
               {facts->http_certificate, "the certificate in server.http.tls.cert_file"}};
    const char *first = NULL;
    int64_t expires_s = INT64_MAX;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        if (!needs_renewal(all[i].life, facts->now_ms) || all[i].life.expires_s >= expires_s)
            continue;
        first = all[i].name;
        expires_s = all[i].life.expires_s;
    }
    if (first == NULL)
        return;

    char time[TIME_TEXT_SIZE];
    time_format(1000 * expires_s, time);
    struct finding *finding = add(findings, SYSTEM_CERTIFICATE, facts->node);
    finding->patience = LOOKS_BRIEFLY;
    say(finding, "%s is valid only until %.10s %.5s UTC; replace the file, which needs no restart", first, time,
        time + strlen("2000-01-01T"));
}

static void report_plain_port(const struct condition_facts *facts, struct findings *findings)
{
    struct finding *finding = add(findings, SYSTEM_CERTIFICATE, facts->node);
    finding->patience = 0;
    say(finding,
        "its port for other nodes has no TLS, so everybody who reaches it %s; see "
        "docs/operation/security.md#add-tls-to-a-running-cluster",
        facts->blocks_consent ? "would gain the users of chronos-setup allow-user, and their commands cannot start"
                              : "can pose as a node, and run commands without a token");
    if (facts->cluster->member_count == 1)
        (void)stpcpy(finding->command, "chronosctl node token create");
}

/* After a restart, the problem stays open until the disk has room again. */
static void check_output(const struct condition_facts *facts, struct findings *findings)
{
    if (facts->output_pressure == OUTPUT_HAS_ROOM)
        return;

    struct finding *finding = add(findings, SYSTEM_NODE_OUTPUT, facts->node);
    finding->patience = 0;
    if (facts->output_pressure == OUTPUT_GIVES_WAY)
        say(finding,
            "its disk is close to storage.min_free, so it deletes the oldest output of runs before output.retention; free some space, or let the jobs print less");
}

/* Only the node that is called can end the problem, so the subject names it too. */
#define SEEN_BY " (seen by %.*s)"

static bool is_seen_by(const char *subject, const char *node)
{
    char suffix[sizeof SEEN_BY + NODE_NAME_MAX];
    (void)snprintf(suffix, sizeof suffix, SEEN_BY, NODE_NAME_MAX, node);
    return strstr(subject, suffix) != NULL;
}

/* The caller cannot prove its name, and a new member may have that name by now. */
static void check_returned(const struct condition_facts *facts, struct findings *findings)
{
    const char *host = cluster_returned_host(facts->links);
    if (host == NULL)
        return;

    struct finding *finding = add(findings, SYSTEM_NODE_RETURNED, NULL);
    (void)snprintf(finding->subject, sizeof finding->subject, "machine %.64s" SEEN_BY, host, NODE_NAME_MAX,
                   facts->node);
    finding->patience = LOOKS_BRIEFLY;
    say(finding,
        "a node from before the restore runs at %s, and its key is revoked; stop and empty the old nodes, or run the line of `chronosctl node token create` on them",
        host);
}

/* --- members --- */

static bool is_down(const struct cluster_member *member)
{
    return !member->is_reachable || member->last_contact_ms > SILENT_MS;
}

/* Appends as many names as the cause can hold. */
static void name_moving_jobs(const struct condition_facts *facts, const char *node, struct finding *finding)
{
    enum { NAMES_MAX = 64 };
    static const char opening[] = "; these jobs move to other nodes:";
    uint64_t serials[NAMES_MAX];
    const uint32_t count = scheduler_moving_jobs(facts->scheduler, node, serials, NAMES_MAX);
    char *end = finding->cause + strlen(finding->cause);
    const char *limit = finding->cause + sizeof finding->cause - sizeof " and 4294967295 more";
    if (count == 0 || limit - end < (ptrdiff_t)sizeof opening)
        return;

    end = stpcpy(end, opening);
    uint32_t named = 0;
    for (; named < count && named < NAMES_MAX; named++) {
        struct job_spec job;
        struct error ignored; /* the job is only counted */
        if (state_get_spec(facts->view, serials[named], &job, &ignored) != STATUS_OK)
            break;
        if (limit - end < (ptrdiff_t)(strlen(", ") + strlen(job.name)))
            break;
        end = stpcpy(stpcpy(end, named == 0 ? " " : ", "), job.name);
    }
    if (named < count)
        (void)snprintf(end, sizeof " and 4294967295 more", " and %u more", count - named);
}

/* A drained node is expected to be down for a while. */
static void check_presence(const struct condition_facts *facts, const struct cluster_member *member,
                           const struct node_row *row, struct findings *findings)
{
    const bool is_in_maintenance = row->drained_ms != 0 && facts->now_ms - row->drained_ms < DRAINED_MAX_MS;
    if (is_down(member)) {
        struct finding *down = add(findings, SYSTEM_NODE_DOWN, member->name);
        if (!is_in_maintenance) {
            say(down,
                "the leader cannot reach it at %s, and runs that only this node can take wait for it; start it, replace it with `chronosctl node token create --replace %s`, or remove it with `chronosctl node delete %s`",
                member->address, member->name, member->name);
            name_moving_jobs(facts, member->name, down);
        }
    }
    if (row->drained_ms == 0 || is_in_maintenance)
        return;

    struct finding *drained = add(findings, SYSTEM_NODE_DRAINED, member->name);
    (void)snprintf(drained->command, sizeof drained->command, "chronosctl node drain %s --undo", row->name);
    if (!is_down(member))
        say(drained, "it has been drained for more than an hour, and gets no runs");
}

/* A node that receives a snapshot or replays its log may send no heartbeats. */
static void check_progress(const struct condition_facts *facts, const struct cluster_member *member,
                           struct findings *findings)
{
    if (member->has_report && !member->is_behind)
        return;

    struct finding *finding = add(findings, SYSTEM_NODE_BEHIND, member->name);
    const bool lags = member->is_behind || member->match_index < facts->cluster->commit_index;
    const bool has_disk_problem = member->has_report && member->disk == DISK_CRITICAL; /* that problem says more */
    if (!lags || is_down(member) || has_disk_problem)
        return;

    if (cluster_disk_fault(facts->links, member->name) == DISK_FAULT_STALLED)
        say(finding, "its disk does not respond, so it gets no runs; check that disk and the kernel's log (dmesg)");
    else
        say(finding, "it does not keep up with the leader, and gets no runs; check its disk, its network and its log");
}

static void check_disk(const struct cluster_member *member, struct findings *findings)
{
    if (member->has_report && member->disk == DISK_OK && !member->lacks_inodes)
        return;

    struct finding *finding = add(findings, SYSTEM_NODE_DISK, member->name);
    finding->patience = LOOKS_BRIEFLY;
    if (!member->has_report)
        return;

    if (member->disk == DISK_OK)
        say(finding,
            "its disk has few free inodes (df -i); delete files there, because without inodes it loses output, "
            "cannot restart, and stops starting runs");
    else if (member->disk == DISK_CRITICAL)
        say(finding, "its disk is full or nearly full, so it starts no runs; %s" FULL_DISK_ADVICE,
            member->lacks_inodes ? "the disk has few free inodes (df -i); " : "");
    else if (member->lacks_inodes)
        say(finding, "its disk is nearly full, and has few free inodes (df -i); " FULL_DISK_ADVICE);
    else
        say(finding,
            "its disk has less free space than storage.min_free; below a quarter of that, it starts no runs; " FULL_DISK_ADVICE);
}

static void check_clock(const struct condition_facts *facts, const struct cluster_member *member,
                        struct findings *findings)
{
    if (member->is_clock_known && llabs(member->clock_ahead_ms) <= facts->clock_tolerance_ms)
        return;

    char tolerance[DURATION_TEXT_SIZE];
    duration_format(facts->clock_tolerance_ms, tolerance);
    struct finding *finding = add(findings, SYSTEM_NODE_CLOCK, member->name);
    if (member->is_clock_known)
        say(finding, "its clock is more than %s %s the leader's; check NTP on both nodes", tolerance,
            member->clock_ahead_ms > 0 ? "ahead of" : "behind");
}

static void check_clone(const struct condition_facts *facts, const char *name, struct findings *findings)
{
    const char *host = cluster_clone_of(facts->links, name);
    if (host == NULL)
        return;

    const bool has_tokens = tls_context_is_pinned(cluster_tls(facts->links));
    struct finding *finding = add(findings, SYSTEM_NODE_CLONE, name);
    finding->patience = LOOKS_BRIEFLY;
    say(finding,
        "the machine %s has a copy of its data, and is refused; stop the node there, or make it a new member: %s", host,
        has_tokens ? "run the line of `chronosctl node token create` there"
                   : "empty its data directory, and give it another node_id");
}

static enum status check_flapping(const struct condition_facts *facts, uint32_t index, struct findings *findings,
                                  struct error *err)
{
    const struct cluster_member *member = &facts->cluster->members[index];
    struct node_row row;
    TRY(read_node(facts, index, &row, err));

    /* A node announces the capacity 0 before an orderly stop. A node without a leader may itself be cut off. */
    const bool is_planned = row.drained_ms != 0 || (row.name[0] != '\0' && row.capacity == 0);
    const bool has_failed = is_down(member) && !is_planned && facts->cluster->is_ready;
    if (!outages_note(facts->outages, index, member->name, has_failed))
        return STATUS_OK;

    struct finding *finding = add(findings, SYSTEM_NODE_FLAPPING, member->name);
    finding->patience = 0;
    say(finding, "it has failed and returned several times within minutes; check its log, its memory and its network");
    return STATUS_OK;
}

/* The name of a key that `other` has and `row` lacks; NULL: there is none. It splits `other->keys`. */
static const char *find_missing_key(const struct node_row *row, struct node_row *other)
{
    char *rest = NULL;
    for (const char *key = strtok_r(other->keys, " ", &rest); key != NULL; key = strtok_r(NULL, " ", &rest))
        if (strstr(row->keys, key) == NULL)
            return key;
    return NULL;
}

/* One problem stands for all differences, because nobody can tell which node has the right keys. */
static enum status check_keys(const struct condition_facts *facts, struct findings *findings, struct error *err)
{
    const struct cluster_member *members = facts->cluster->members;
    const uint32_t count = facts->cluster->member_count;
    bool is_unknown = false;
    for (uint32_t pair = 0; pair < count * count; pair++) {
        struct node_row row, other;
        TRY(read_node(facts, pair % count, &row, err));
        TRY(read_node(facts, pair / count, &other, err));
        const char *key = find_missing_key(&row, &other);
        if (key == NULL || row.session == 0)
            continue;
        if (is_down(&members[pair % count])) { /* it may get the key when it returns */
            is_unknown = true;
            continue;
        }

        say(add(findings, SYSTEM_SECRETS_KEY, NULL),
            "node %s lacks the key %.16s of node %s, so it cannot run jobs whose secrets have that key; give all nodes the same secrets.key_file",
            row.name, key, other.name);
        return STATUS_OK;
    }

    if (is_unknown)
        (void)add(findings, SYSTEM_SECRETS_KEY, NULL);
    return STATUS_OK;
}

static enum status check_member(const struct condition_facts *facts, uint32_t index, struct findings *findings,
                                struct error *err)
{
    const struct cluster_member *member = &facts->cluster->members[index];
    struct node_row row;
    TRY(read_node(facts, index, &row, err));

    check_presence(facts, member, &row, findings);
    check_progress(facts, member, findings);
    check_disk(member, findings);
    check_clock(facts, member, findings);
    return STATUS_OK;
}

/* --- the cluster --- */

static bool levels_differ(const struct cluster_member *a, const struct cluster_member *b)
{
    return a->feature_level != 0 && b->feature_level != 0 && a->feature_level != b->feature_level;
}

static enum status check_versions(const struct condition_facts *facts, struct findings *findings, struct error *err)
{
    const struct cluster_member *members = facts->cluster->members;
    for (uint32_t i = 1; i < facts->cluster->member_count; i++) {
        struct node_row before, row;
        TRY(read_node(facts, i - 1, &before, err));
        TRY(read_node(facts, i, &row, err));
        const bool versions_differ =
            before.session != 0 && row.session != 0 && strcmp(before.version, row.version) != 0;
        if (!versions_differ && !levels_differ(&members[i - 1], &members[i]))
            continue;

        struct finding *finding = add(findings, SYSTEM_UPGRADE, NULL);
        finding->patience = LOOKS_PER_HOUR;
        say(finding, "node %s (%s) and node %s (%s) have run different versions for an hour; upgrade all nodes",
            members[i - 1].name, before.version, members[i].name, row.version);
        break;
    }
    return STATUS_OK;
}

/* An agent that joined through the socket of its own node ends with that machine anyway. */
static enum status has_remote_host(struct state_view *view, bool *ret, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_row host;
    *ret = false;
    while (!*ret && rows_next(&rows, &host))
        *ret = host.token[0] != '\0';
    return rows_end(&rows, STATUS_OK);
}

static enum status check_agent_failover(const struct condition_facts *facts, struct findings *findings,
                                        struct error *err)
{
    const char *listener = NULL;
    for (uint32_t i = 0; i < facts->cluster->member_count; i++) {
        const char *name = facts->cluster->members[i].name;
        bool listens = false;
        TRY(row_exists(facts->view, KEY(&node_addresses_table, name), &listens, err));
        if (listens && listener != NULL)
            return STATUS_OK;
        if (listens)
            listener = name;
    }
    if (listener != NULL && facts->cluster->member_count == 1)
        return STATUS_OK;

    bool has_hosts = false;
    TRY(has_remote_host(facts->view, &has_hosts, err));
    if (has_hosts && listener == NULL)
        say(add(findings, SYSTEM_AGENT_FAILOVER, NULL),
            "no node accepts agents, so no host can connect; set agents.address on each node, and restart it");
    else if (has_hosts)
        say(add(findings, SYSTEM_AGENT_FAILOVER, NULL),
            "only node %s accepts agents, so all hosts are lost if it stops; set agents.address on the other nodes while it runs",
            listener);
    return STATUS_OK;
}

/* The first due time after the newest success, and how long it may take. NOT_FOUND: there is none. */
static enum status find_backup_due(const struct condition_facts *facts, const struct job_row *job, int64_t *ret_due_ms,
                                   int64_t *ret_grace_ms, struct error *err)
{
    struct job_marks marks;
    struct job_spec spec;
    TRY(state_get_marks(facts->view, job->serial, &marks, err));
    TRY(state_get_spec(facts->view, job->serial, &spec, err));

    struct schedule *schedule = NULL;
    TRY(scheduler_compile(facts->scheduler, &spec, &schedule, err));
    const bool has_next =
        schedule_next(schedule, marks.success_ms > job->updated_ms ? marks.success_ms : job->updated_ms, ret_due_ms);
    schedule_free(schedule);

    *ret_grace_ms = BACKUP_GRACE_MS;
    if (marks.active == 0)
        return has_next ? STATUS_OK : STATUS_NOT_FOUND;

    struct open_run run;
    const enum status status = state_get_open(facts->view, &marks.newest, &run, err);
    TRY(or_absent(status));
    if (status == STATUS_NOT_FOUND || run.started_ms != 0) /* due times behind a long backup are skipped */
        *ret_grace_ms += spec.timeout_ms;
    return has_next ? STATUS_OK : STATUS_NOT_FOUND;
}

/* NOT_FOUND: the cluster has no scheduled backups. */
static enum status check_backup(const struct condition_facts *facts, struct findings *findings, struct error *err)
{
    struct id id;
    struct job_row job;
    struct health_row health;
    TRY(state_find_job(facts->view, BACKUP_JOB, strlen(BACKUP_JOB), &id, err));
    TRY(state_get_job(facts->view, &id, &job, err));
    TRY(state_get_health(facts->view, job.serial, &health, err));
    if (health.troubles != 0) { /* the problem of the job says more */
        (void)add(findings, SYSTEM_BACKUP, NULL);
        return STATUS_OK;
    }

    int64_t due_ms = 0, grace_ms = 0;
    TRY(find_backup_due(facts, &job, &due_ms, &grace_ms, err));
    if (facts->now_ms - due_ms <= grace_ms)
        return STATUS_OK;

    char time[TIME_TEXT_SIZE];
    time_format(due_ms, time);
    struct finding *finding = add(findings, SYSTEM_BACKUP, NULL);
    (void)stpcpy(finding->command, "chronosctl job trigger " BACKUP_JOB);
    say(finding, "no backup has succeeded since one was due at %.10s %.5s UTC", time, time + strlen("2000-01-01T"));
    return STATUS_OK;
}

enum status condition_check(const struct condition_facts *facts, struct findings *ret, struct error *err)
{
    ret->count = 0;
    if (!facts->blocks_consent)
        check_certificates(facts, ret);
    if (ret->count == 0 && (facts->blocks_consent || facts->bypasses_tokens)) /* both have the same kind and subject */
        report_plain_port(facts, ret);
    check_output(facts, ret);
    check_returned(facts, ret);
    for (uint32_t i = 0; i < facts->cluster->member_count; i++) {
        check_clone(facts, facts->cluster->members[i].name, ret);
        TRY(check_flapping(facts, i, ret, err));
    }
    TRY(check_versions(facts, ret, err));
    if (!facts->cluster->is_leader)
        return STATUS_OK;

    for (uint32_t i = 0; i < facts->cluster->member_count; i++)
        TRY(check_member(facts, i, ret, err));
    TRY(check_keys(facts, ret, err));
    TRY(check_agent_failover(facts, ret, err));
    return or_absent(check_backup(facts, ret, err));
}

static bool is_about(const char *subject, const char *node)
{
    return strncmp(subject, node_prefix, strlen(node_prefix)) == 0 && strcmp(subject + strlen(node_prefix), node) == 0;
}

/* Such a node ends its own problem. */
static bool has_jobs_file(const struct condition_facts *facts, const char *whole_subject)
{
    char subject[FINDING_SUBJECT_SIZE];
    (void)snprintf(subject, sizeof subject, "%s", whole_subject);
    char *suffix = strstr(subject, " ("); /* as in "node cedar (@reboot)" */
    if (suffix != NULL)
        *suffix = '\0';

    for (uint32_t i = 0; i < facts->cluster->member_count; i++) {
        const char *name = facts->cluster->members[i].name;
        struct node_row node;
        struct error ignored; /* the node has not announced itself yet */
        if (is_about(subject, name))
            return state_get_node(facts->view, name, &node, &ignored) != STATUS_OK || jobs_file_is_on(&node);
    }
    return false;
}

/* The unit on such a node's machine ends the problem of its crontab. */
static bool is_crontab_of_member(const struct condition_facts *facts, const char *subject)
{
    const char *node = strrchr(subject, ' ');
    for (uint32_t i = 0; i < facts->cluster->member_count && node != NULL; i++)
        if (strcmp(node + 1, facts->cluster->members[i].name) == 0)
            return true;
    return false;
}

/* A node sees neither its clone nor its outages, so the first follower that is up judges the leader. */
static bool is_witness(const struct condition_facts *facts, const char *subject)
{
    const struct cluster_status *cluster = facts->cluster;
    const bool is_about_leader = cluster->leader_node != NULL && is_about(subject, cluster->leader_node);
    for (uint32_t i = 0; i < cluster->member_count && is_about_leader; i++)
        if (!cluster->members[i].is_leader && cluster->members[i].is_reachable)
            return strcmp(cluster->members[i].name, facts->node) == 0;
    return cluster->is_leader;
}

bool condition_is_judged(const struct condition_facts *facts, enum system_kind kind, const char *subject)
{
    if (kind == SYSTEM_NODE_CLONE || kind == SYSTEM_NODE_FLAPPING)
        return is_witness(facts, subject);
    for (uint32_t i = 0; i < facts->cluster->member_count && kind == SYSTEM_NODE_RETURNED; i++)
        if (is_seen_by(subject, facts->cluster->members[i].name))
            return is_seen_by(subject, facts->node);
    const bool is_judged_by_node = kind == SYSTEM_CERTIFICATE || kind == SYSTEM_NODE_OUTPUT;
    for (uint32_t i = 0; i < facts->cluster->member_count && is_judged_by_node; i++)
        if (is_about(subject, facts->cluster->members[i].name))
            return is_about(subject, facts->node);
    if (kind == SYSTEM_JOBS_FILE)
        return facts->cluster->is_leader && !has_jobs_file(facts, subject);
    if (kind == SYSTEM_PLUGIN)
        return broken_plugin_is_judged(facts, subject);
    if (kind == SYSTEM_CRONTAB)
        return facts->cluster->is_leader && !is_crontab_of_member(facts, subject);
    const bool has_other_reporter = kind == SYSTEM_SOURCE || kind == SYSTEM_RESTORE;
    return facts->cluster->is_leader && !has_other_reporter;
}
