/* cluster restore --check: reads a snapshot and says what is in it. Needs no server. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/progress.h"
#include "state/calls/calls.h"
#include "state/snapshot/snapshot.h"
#include "state/tables.h"

enum { LINE_MAX = 64 * 1024, DIGEST_TEXT_SIZE = 2 * SNAPSHOT_DIGEST_SIZE + 1 };

struct content {
    cJSON *jobs, *notifiers;                 /* names */
    uint32_t resources[RESOURCE_KIND_COUNT]; /* of feature level 2 */
    int64_t calls[CALL_STATUS_COUNT];
    uint32_t secrets;
    bool has_failed;
};

static void add_name(struct content *content, struct bytes key)
{
    const size_t prefix = sizeof NOTIFIER_PREFIX - 1;
    char name[JOB_NAME_TEXT_SIZE];
    if (key.size >= sizeof name)
        return; /* the reader has checked the keys */
    memcpy(name, key.data, key.size);
    name[key.size] = '\0';
    if (strcmp(name, BACKUP_JOB) == 0)
        return; /* the leader's configuration makes it again */
    bool is_notifier = strncmp(name, NOTIFIER_PREFIX, prefix) == 0;
    cJSON *item = cJSON_CreateString(name + (is_notifier ? prefix : 0));
    if (!cJSON_AddItemToArray(is_notifier ? content->notifiers : content->jobs, item)) {
        cJSON_Delete(item);
        content->has_failed = true;
    }
}

static bool is_secret(struct bytes row)
{
    struct resource_row resource;
    auto_json cJSON *variable = NULL;
    struct error ignored; /* the reader has checked the rows */
    if (row_decode(&resources_table, row, &resource, &ignored) != STATUS_OK)
        return false;
    if (json_parse(resource.document.data, resource.document.size, &variable, &ignored) != STATUS_OK)
        return false;
    return json_has_true(variable, "secret");
}

static void on_row(void *arg, enum state_table table, struct bytes key, struct bytes row)
{
    struct content *content = arg;
    enum resource_kind kind;
    char name[JOB_NAME_TEXT_SIZE];
    struct call_counts counts;
    struct row_key parsed;
    struct error ignored; /* the reader has checked the rows */
    if (table == STATE_CALLS && key_parse(&call_counts_table, key, &parsed) &&
        row_decode(&call_counts_table, row, &counts, &ignored) == STATUS_OK)
        for (int i = 0; i < CALL_STATUS_COUNT; i++)
            content->calls[i] += counts.of[i];
    if (table == STATE_NAMES)
        add_name(content, key);
    if (table != STATE_RESOURCES || !resource_key_read(key, &kind, name))
        return;
    content->resources[kind]++;
    content->secrets += kind == RESOURCE_VARIABLE && is_secret(row);
}

static bool on_read(void *arg, uint64_t bytes)
{
    progress_show(arg, bytes);
    return true;
}

static void format_bytes(const uint8_t *bytes, size_t size, char *out)
{
    for (size_t i = 0; i < size; i++)
        (void)snprintf(out + 2 * i, 3, "%02x", bytes[i]);
}

/* Takes the lists of `content`. NULL: out of memory. */
static cJSON *describe(const char *path, const struct snapshot_info *info, const struct snapshot_summary *summary,
                       struct content *content)
{
    char cluster[2 * sizeof info->cluster_id.bytes + 1], digest[DIGEST_TEXT_SIZE], time[TIME_TEXT_SIZE], member[64];
    cJSON *answer = cJSON_CreateObject();
    format_bytes(info->cluster_id.bytes, sizeof info->cluster_id.bytes, cluster);
    format_bytes(summary->digest, sizeof summary->digest, digest);
    time_format(info->created_ms, time);
    bool done = cJSON_AddStringToObject(answer, "file", path) != NULL &&
                cJSON_AddNumberToObject(answer, "size_bytes", (double)summary->size) != NULL &&
                cJSON_AddStringToObject(answer, "sha256", digest) != NULL &&
                cJSON_AddStringToObject(answer, "created_at", time) != NULL &&
                cJSON_AddStringToObject(answer, "node_id", info->node) != NULL &&
                cJSON_AddStringToObject(answer, "version", info->version) != NULL &&
                cJSON_AddStringToObject(answer, "cluster_id", cluster) != NULL &&
                cJSON_AddNumberToObject(answer, "index", (double)info->last.index) != NULL &&
                cJSON_AddNumberToObject(answer, "ended_runs", (double)summary->table_rows[STATE_EXECUTIONS]) != NULL &&
                cJSON_AddNumberToObject(answer, "open_runs", (double)summary->table_rows[STATE_OPEN]) != NULL &&
                cJSON_AddNumberToObject(answer, "waiting_calls", (double)content->calls[CALL_WAITING]) != NULL &&
                cJSON_AddNumberToObject(answer, "failed_calls", (double)content->calls[CALL_FAILED]) != NULL;
    time_format(summary->last_stamp_ms, time);
    if (done && summary->last_stamp_ms != 0)
        done = cJSON_AddStringToObject(answer, "last_entry_at", time) != NULL;
    for (int kind = 0; kind < RESOURCE_KIND_COUNT && done; kind++) {
        if (kind == RESOURCE_NOTIFIER)
            continue; /* they are jobs */
        (void)snprintf(member, sizeof member, "%ss", resource_kind_name((enum resource_kind)kind));
        done = cJSON_AddNumberToObject(answer, member, content->resources[kind]) != NULL;
    }
    done = done && cJSON_AddNumberToObject(answer, "secrets", content->secrets) != NULL;
    done = done && cJSON_AddItemToObject(answer, "notifiers", content->notifiers);
    content->notifiers = done ? NULL : content->notifiers;
    done = done && cJSON_AddItemToObject(answer, "jobs", content->jobs);
    content->jobs = done ? NULL : content->jobs;
    if (done)
        return answer;
    cJSON_Delete(answer);
    return NULL;
}

/* --- text --- */

static void append_line(struct invocation *invocation, const char *label, const struct buffer *text)
{
    buffer_appendf(&invocation->out, "%-10s ", label);
    text_append_safe(&invocation->out, text->data != NULL ? text->data : "", text->size, TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
}

static void show_text(struct invocation *invocation, const cJSON *answer)
{
    static const char *const others[] = {"variables", "calendars", "locks", "pauses", "tokens"};
    char size[DURATION_TEXT_SIZE];
    struct buffer line;
    buffer_init(&line, LINE_MAX);
    size_round(json_get_int(answer, "size_bytes", 0), size);
    buffer_appendf(&line, "%s, %s", json_get_string(answer, "file"), size);
    append_line(invocation, "file", &line);
    buffer_clear(&line);
    append_exact_time(invocation, json_get_string(answer, "created_at"), &line);
    buffer_appendf(&line, " by node %s, Chronos %s", json_get_string(answer, "node_id"),
                   json_get_string(answer, "version"));
    append_line(invocation, "made", &line);
    buffer_clear(&line);
    const char *last_entry = json_get_string(answer, "last_entry_at");
    if (last_entry != NULL) {
        append_exact_time(invocation, last_entry, &line);
        append_line(invocation, "last entry", &line);
        buffer_clear(&line);
    }
    buffer_append_string(&line, json_get_string(answer, "cluster_id"));
    append_line(invocation, "cluster", &line);
    buffer_clear(&line);
    buffer_appendf(&line, "%d; -o name lists them", cJSON_GetArraySize(json_get(answer, "jobs")));
    append_line(invocation, "jobs", &line);
    buffer_clear(&line);
    buffer_appendf(&line, "%" PRId64 " ended, %" PRId64 " running", json_get_int(answer, "ended_runs", 0),
                   json_get_int(answer, "open_runs", 0));
    append_line(invocation, "runs", &line);
    buffer_clear(&line);
    const int64_t waiting = json_get_int(answer, "waiting_calls", 0), failed = json_get_int(answer, "failed_calls", 0);
    buffer_appendf(&line, "%" PRId64 " waiting, %" PRId64 " failed", waiting, failed);
    if (waiting + failed > 0)
        append_line(invocation, "calls", &line);
    buffer_clear(&line);
    buffer_appendf(&line, "notifiers %d", cJSON_GetArraySize(json_get(answer, "notifiers")));
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        buffer_appendf(&line, ", %s %" PRId64, others[i], json_get_int(answer, others[i], 0));
    append_line(invocation, "also", &line);
    buffer_clear(&line);
    const int64_t secrets = json_get_int(answer, "secrets", 0);
    buffer_appendf(&line,
                   "%" PRId64
                   "; a restore needs their key: save keys/secrets.key of a data directory, or your secrets.key_file",
                   secrets);
    if (secrets > 0)
        append_line(invocation, "secrets", &line);
    buffer_append_string(&invocation->out, "no problems found\n");
    buffer_deinit(&line);
}

static int show(struct invocation *invocation, const cJSON *answer)
{
    const cJSON *job;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    if (invocation->format == FORMAT_TABLE)
        show_text(invocation, answer);
    else
        cJSON_ArrayForEach(job, json_get(answer, "jobs"))
            buffer_appendf(&invocation->out, "%s\n", job->valuestring);
    return EXIT_CODE_OK;
}

/* --- the command --- */

static int check(struct invocation *invocation, const char *path)
{
    struct content content = {.jobs = cJSON_CreateArray(), .notifiers = cJSON_CreateArray()};
    struct snapshot_info info;
    struct snapshot_summary summary;
    struct progress progress;
    struct stat file = {.st_size = 0};
    struct error err;
    const struct snapshot_rows rows = {on_row, &content};
    const struct snapshot_watch watch = {on_read, &progress};
    cJSON *answer = NULL;
    int code = EXIT_CODE_REFUSED;
    (void)stat(path, &file); /* the reader reports a missing file */
    progress_init(&progress, "reading", (uint64_t)file.st_size, PROGRESS_BYTES);
    enum status status = snapshot_walk(path, &rows, &watch, &info, &summary, &err);
    progress_clear(&progress);
    if (status != STATUS_OK)
        complain(NULL, "%s", err.message);
    else if (content.has_failed || (answer = describe(path, &info, &summary, &content)) == NULL)
        (void)complain_no_memory();
    else
        code = show(invocation, answer);
    cJSON_Delete(answer);
    cJSON_Delete(content.jobs);
    cJSON_Delete(content.notifiers);
    return code;
}

static int run_cluster_restore(struct invocation *invocation)
{
    const char *path = invocation->arguments.operands[0];
    if (!arguments_switch(&invocation->arguments, "check", false))
        return complain_usage("a cluster is restored without chronosctl: stop all nodes, and start one with `chronos "
                              "--restore-snapshot %s`; with --check this command says what is in the file",
                              path);
    return check(invocation, path);
}

/* --- flags and help --- */

static const struct flag restore_flags[] = {
    {"check", 0, FLAG_SWITCH, NULL, "read the whole file, and change nothing"},
    END_OF_FLAGS,
};

const struct command command_cluster_restore = {
    .group = "cluster",
    .name = "restore",
    .operands = "FILE",
    .operands_min = 1,
    .operands_max = 1,
    .flags = restore_flags,
    .run = run_cluster_restore,
    .is_local = true,
    .summary = "Check a snapshot, and show its contents",
    .examples = "chronosctl cluster restore --check /backup/chronos.snapshot\n"
                "chronosctl cluster restore --check /backup/chronos.snapshot -o name\n",
    .details =
        "It needs no server. To restore a cluster, stop all nodes, and start one with chronos --restore-snapshot FILE.\n",
};
