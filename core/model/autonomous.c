#include "model/autonomous.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "model/hosts.h"
#include "state/hosts/match.h"
#include "state/rows/members.h"

#define USE_RELEASE "chronosctl cron release gives its line back to cron"

static const char *entry_of(const cJSON *document)
{
    return json_get_string(document, "cron_entry");
}

bool job_has_cron_entry(const cJSON *document)
{
    return entry_of(document) != NULL;
}

/* --- autonomous --- */

static void check_placement(const struct fields *document, const struct job_rules *rules)
{
    const char *first = texts_next(rules->hosts, NULL);
    if (!job_has_hosts(document->object))
        field_refuse(document, "autonomous",
                     "needs a host whose agent runs the job: \"placement\": {\"hosts\": [\"db-1\"]}");
    else if (first != NULL && !rules->on_all_hosts && (texts_count(rules->hosts) > 1 || !host_name_is_valid(first)))
        field_refuse(document, "autonomous",
                     "only the cluster can choose among hosts; name one host, or set \"all\": true in placement");
}

static void check_needs_of_cluster(const struct fields *document, const struct job_rules *rules)
{
    const struct {
        const char *pointer, *remedy;
        bool is_used;
    } fields[] = {
        {"/locks", "use flock in the command", rules->locks.size > 0},
        {"/depends_on", "put both commands into one job", rules->depends_count > 0},
        {"/max_runs", "use end_at", rules->max_runs != 0},
        {"/after_last", "delete the job after its last report", rules->deletes_after_last != AFTER_LAST_DISABLE},
        {"/rollout/at_once", "use rollout.spread", rules->at_once + rules->at_once_percent != 0},
        {"/rollout/first", "use rollout.spread", rules->first != 0},
        {"/rollout/stop_after", "use a notifier", rules->stop_after + rules->stop_after_percent != 0},
        {"/rollout/wait_between", "use rollout.spread", rules->wait_between_ms != 0},
        {"/rollout/reboots", "use rollout.spread", rules->reboots != 0},
        {"/rollout/wait_for_absent", "use missed_run_policy", rules->wait_for_absent_ms != ROLLOUT_WAIT_FOR_ABSENT_MS},
    };
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (fields[i].is_used)
            field_errors_add(document->errors, fields[i].pointer,
                             "needs the cluster, and an autonomous job runs without it; %s, or turn off \"autonomous\"",
                             fields[i].remedy);
}

/* --- cron_entry --- */

static bool has_cron_reference(const cJSON *value)
{
    const char *text = cJSON_GetStringValue(value);
    const cJSON *member;
    for (const char *at = text; at != NULL && (at = strstr(at, "${cron:")) != NULL; at++)
        if ((at == text || at[-1] != '$') && strchr("-=+? ", at[strlen("${cron:")]) == NULL)
            return true;
    cJSON_ArrayForEach(member, value)
        if (has_cron_reference(member)) /* recursion as deep as the parser allows */
            return true;
    return false;
}

/* On a node the text is an expansion of the shell, which released versions accept. */
static void check_references(const struct fields *document, struct job_document *job)
{
    static const char text[] = "${cron:...} stands for a secret in a crontab, and only a job of chronosctl cron adopt "
                               "can read it; use ${var:NAME}, or write $${cron: for an expansion of the shell";
    if (!has_cron_reference(field_get(document, "config")))
        return;
    if (job_has_hosts(document->object))
        field_refuse(document, "config", "%s", text);
    else
        warnings_add(&job->warnings, "reference_stays_text", "/config", "%s", text);
}

/* Of `cron adopt --once`. An edit cannot change that. */
static bool runs_once(const cJSON *stored, const struct job_rules *rules)
{
    if (json_get(stored, "name") != NULL)
        return !json_has_true(stored, "autonomous");
    return !rules->is_autonomous && !rules->on_all_hosts && texts_equal(rules->hosts, texts_one("*"));
}

static void check_adopted(const struct fields *document, const char *entry, bool is_once, const struct job_spec *spec)
{
    const struct job_rules *rules = &spec->rules;
    struct id id;
    if (!id_parse("cron_", entry, strlen(entry), &id))
        field_refuse(document, "cron_entry", "must be an id from chronosctl cron list");
    else if ((rules->is_autonomous != 0) == is_once)
        field_refuse(document, "autonomous", "%s; " USE_RELEASE,
                     is_once ? "a job of cron adopt --once needs the cluster" : "an adopted job is always autonomous");
    else if (!texts_equal(rules->hosts, texts_one("*")) || (rules->on_all_hosts != 0) == is_once ||
             spec->node_tag_count > 0 || rules->hosts_for.size > 0)
        field_refuse(document, "placement",
                     "an adopted job has {\"hosts\": [\"*\"]%s}, and runs where its line was adopted; "
                     "chronosctl cron adopt and cron release change its hosts",
                     is_once ? "" : ", \"all\": true");
}

/* False: the edit is refused. */
static bool keeps_entry(const struct fields *document, const char *entry, const cJSON *stored)
{
    const char *before = entry_of(stored);
    const bool is_new = json_get(stored, "name") == NULL;
    if (is_new || (before == NULL ? entry == NULL : entry != NULL && strcmp(entry, before) == 0))
        return true;
    if (before == NULL)
        field_refuse(document, "cron_entry", "cannot be added to a job; chronosctl cron adopt makes such jobs");
    else
        field_refuse(document, "cron_entry", "must stay \"%s\", because the job is adopted; " USE_RELEASE, before);
    return false;
}

void autonomous_read(const struct fields *document, const cJSON *stored, const struct schedule *schedule,
                     struct job_document *job, struct json_writer *out)
{
    struct job_rules *rules = &job->spec.rules;
    const char *entry = field_string(document, "cron_entry", NULL);
    const uint32_t errors = document->errors->count;
    rules->is_autonomous = field_bool(document, "autonomous", false);
    if (!keeps_entry(document, entry, stored))
        return;
    if (entry != NULL)
        check_adopted(document, entry, runs_once(stored, rules), &job->spec);
    else
        check_references(document, job);
    if (document->errors->count == errors && !rules->is_autonomous && schedule != NULL && schedule_has_reboot(schedule))
        field_refuse(document, "schedule", "@reboot needs a job on hosts with autonomous: true");
    if (document->errors->count > errors || (!rules->is_autonomous && entry == NULL))
        return;
    if (field_get(document, "ping") != NULL) {
        field_refuse(document, "autonomous", "cannot be combined with \"ping\": the work runs elsewhere");
        return;
    }
    if (rules->is_autonomous) {
        check_placement(document, rules);
        if (job_has_hosts(document->object))
            check_needs_of_cluster(document, rules);
        json_member_bool(out, "autonomous", true);
    }
    if (entry != NULL) {
        rules->cron_entry = texts_one(entry);
        json_member_string(out, "cron_entry", entry);
    }
}
