/* The results of the hosts of a rollout, in groups. The server groups a limited number of short outputs; this file adds
 * the other hosts. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "ctl/terminal/output.h"
#include "lib/base/json_get.h"

enum {
    BRIEF_READS = 20,       /* outputs of single hosts */
    BRIEF_GROUPS = 10,      /* of successes, and as many of other results */
    BRIEF_NAMES_SIZE = 400, /* bytes of folded names */
    SPLIT_HOSTS_MAX = 1000, /* of a group with a shortened output, whose hosts are then read one by one */
    SHORT_READ_SIZE = 4096, /* bytes of one output, if the extent is brief or the budget is used up */
    LONG_READ_SIZE = 4 << 20,
    READ_BUDGET = 64 << 20, /* bytes of all long reads */
    UNREACHABLE_MAX = 3,    /* reads that fail, after which no more are tried */
};

static bool is_success(const cJSON *group)
{
    return strcmp(json_get_text(group, "status"), "success") == 0;
}

/* --- hosts that are in no group --- */

struct reading {
    struct invocation *invocation;
    const char *id;
    cJSON *groups;
    cJSON *shortened; /* groups of the server whose hosts are read one by one */
    int64_t reads_left, bytes_left;
    unsigned failed_reads;
};

/* A JSON string can hold neither NUL nor invalid UTF-8; both become U+FFFD, as in the server's answers. */
static cJSON *make_output(const struct buffer *bytes)
{
    struct buffer text;
    buffer_init(&text, 4 * bytes->size + 4);
    for (size_t at = 0, size; at<bytes->size; at += size> 0 ? size : 1) {
        size = bytes->data[at] != '\0' ? utf8_sequence_size(bytes->data + at, bytes->size - at) : 0;
        buffer_append(&text, size > 0 ? bytes->data + at : "\xef\xbf\xbd", size > 0 ? size : 3);
    }
    cJSON *output = text.failed == STATUS_OK ? cJSON_CreateString(text.size > 0 ? text.data : "") : NULL;
    buffer_deinit(&text);
    return output;
}

/* NULL: it was not read. *ret_is_whole: it is all that the node has. */
static cJSON *read_output(struct reading *reading, const char *host, bool *ret_is_whole)
{
    struct buffer path;
    struct response response = {.status = 0};
    struct error ignored; /* the group names the command that tells it */
    cJSON *output = NULL;
    *ret_is_whole = false;
    if (reading->reads_left-- <= 0 || reading->failed_reads >= UNREACHABLE_MAX)
        return NULL;
    api_path(&path, "executions", reading->id, "/output");
    query_append(&path, "host", host);
    buffer_appendf(&path, "&limit=%d", reading->bytes_left > 0 ? LONG_READ_SIZE : SHORT_READ_SIZE);
    const struct request request = {.method = "GET", .path = path.data};
    const bool is_answered = client_call(reading->invocation->client, &request, &response, &ignored) == STATUS_OK;
    reading->failed_reads += !is_answered || response.status >= 500;
    reading->bytes_left -= (int64_t)response.body.size;
    if (is_answered && response.status == 200 && (output = make_output(&response.body)) != NULL)
        *ret_is_whole = response.output_total <= (int64_t)response.body.size;
    response_deinit(&response);
    buffer_deinit(&path);
    return output;
}

/* The beginning and the end of this host's output, as the state has them; NULL: it has none. */
static const char *find_shortened(const struct reading *reading, const cJSON *row)
{
    const cJSON *group;
    cJSON_ArrayForEach(group, reading->shortened)
        if (json_get_int(group, "group", -1) == json_get_int(row, "output_group", -2))
            return json_get_string(group, "output");
    return NULL;
}

/* cJSON accepts NULL; without memory, less is shown. */
static void add_output(struct reading *reading, const cJSON *row, cJSON *group)
{
    bool is_whole;
    cJSON *output = read_output(reading, json_get_text(row, "host"), &is_whole);
    const char *shortened = is_whole && output->valuestring[0] != '\0' ? NULL : find_shortened(reading, row);
    if (shortened != NULL) {
        cJSON_Delete(output);
        output = cJSON_CreateString(shortened);
    }
    if (!cJSON_AddItemToObject(group, "output", output))
        cJSON_Delete(output);
    (void)cJSON_AddBoolToObject(group, "output_truncated", !is_whole || shortened != NULL);
}

static bool has_ended_attempt(const cJSON *row)
{
    const char *status = json_get_text(row, "status");
    return json_get_int(row, "attempts", 1) > 0 && strcmp(status, "pending") != 0 && strcmp(status, "running") != 0 &&
           strcmp(status, "unknown") != 0 && strcmp(status, "skipped") != 0;
}

static bool add_single(struct reading *reading, const cJSON *row)
{
    static const char *const copied[] = {"status", "reason", "exit_code", "error"};
    cJSON *group = cJSON_CreateObject();
    if (!cJSON_AddItemToArray(reading->groups, group) || cJSON_AddNumberToObject(group, "count", 1) == NULL ||
        !cJSON_AddItemToArray(cJSON_AddArrayToObject(group, "hosts"), cJSON_CreateString(json_get_text(row, "host"))))
        return false;
    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++)
        (void)cJSON_AddItemToObject(group, copied[i], cJSON_Duplicate(json_get(row, copied[i]), true)); /* or NULL */
    if (has_ended_attempt(row))
        add_output(reading, row, group);
    return true;
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static size_t count_hosts(const cJSON *groups)
{
    const cJSON *group;
    size_t count = 0;
    cJSON_ArrayForEach(group, groups)
        count += (size_t)cJSON_GetArraySize(json_get(group, "hosts"));
    return count;
}

/* Failures first, because the reads may not suffice for all. */
static int add_rows(struct reading *reading, const cJSON *rows)
{
    const char **grouped = calloc(count_hosts(reading->groups) + 1, sizeof *grouped);
    const cJSON *group, *item;
    size_t count = 0;
    bool is_done = grouped != NULL;
    cJSON_ArrayForEach(group, reading->groups)
        cJSON_ArrayForEach(item, json_get(group, "hosts"))
            if (is_done && cJSON_IsString(item))
                grouped[count++] = item->valuestring;
    if (is_done)
        qsort(grouped, count, sizeof *grouped, compare_texts);
    for (int successes = 0; successes <= 1; successes++)
        cJSON_ArrayForEach(item, rows) {
            const char *host = json_get_text(item, "host");
            if (is_done && is_success(item) == (successes == 1) &&
                bsearch(&host, grouped, count, sizeof *grouped, compare_texts) == NULL)
                is_done = add_single(reading, item);
        }
    free(grouped);
    return is_done ? EXIT_CODE_OK : complain_no_memory();
}

static int add_other_hosts(struct reading *reading, const cJSON *counts)
{
    struct buffer path;
    const cJSON *group;
    cJSON *answer = NULL;
    int64_t successes = 0;
    if ((int64_t)count_hosts(reading->groups) >= json_get_int(counts, "total", 0))
        return EXIT_CODE_OK;
    cJSON_ArrayForEach(group, reading->groups)
        successes += is_success(group) ? cJSON_GetArraySize(json_get(group, "hosts")) : 0;
    api_path(&path, "executions", reading->id, "/hosts");
    if (successes >= json_get_int(counts, "success", 0) && json_get_int(counts, "pending", 0) == 0 &&
        json_get_int(counts, "running", 0) == 0)
        query_append(&path, "status", "failed,unknown,skipped,cancelled");
    int code = rest_list(reading->invocation, path.data, "hosts", 0, &answer);
    if (code == EXIT_CODE_OK)
        code = add_rows(reading, json_get(answer, "hosts"));
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}

/* --- merging and sorting --- */

static int compare_results(const void *left, const void *right)
{
    static const char *const texts[] = {"status", "reason", "error", "output"};
    const cJSON *a = *(cJSON *const *)left, *b = *(cJSON *const *)right;
    const int64_t code_a = json_get_int(a, "exit_code", -1), code_b = json_get_int(b, "exit_code", -1);
    int order = (code_a > code_b) - (code_a < code_b);
    for (size_t i = 0; i < sizeof texts / sizeof *texts && order == 0; i++)
        order = strcmp(json_get_text(a, texts[i]), json_get_text(b, texts[i]));
    return order != 0 ? order : json_has_true(a, "output_truncated") - json_has_true(b, "output_truncated");
}

static const char *first_host(const cJSON *group)
{
    const char *name = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(group, "hosts"), 0));
    return name != NULL ? name : "";
}

static int compare_places(const void *left, const void *right)
{
    const cJSON *a = *(cJSON *const *)left, *b = *(cJSON *const *)right;
    const int64_t count_a = json_get_int(a, "count", 0), count_b = json_get_int(b, "count", 0);
    if (is_success(a) != is_success(b))
        return is_success(a) ? -1 : 1;
    return count_a != count_b ? (count_a > count_b ? -1 : 1) : strverscmp(first_host(a), first_host(b));
}

/* Frees `from`. */
static void merge(cJSON *into, cJSON *from)
{
    cJSON *hosts = json_get(from, "hosts");
    while (cJSON_IsArray(json_get(into, "hosts")) && hosts != NULL && hosts->child != NULL)
        (void)cJSON_AddItemToArray(json_get(into, "hosts"), cJSON_DetachItemViaPointer(hosts, hosts->child));
    (void)cJSON_SetNumberValue(json_get(into, "count"),
                               (double)(json_get_int(into, "count", 0) + json_get_int(from, "count", 0)));
    cJSON_Delete(from);
}

static int merge_and_sort(cJSON *groups)
{
    cJSON **list = calloc((size_t)cJSON_GetArraySize(groups) + 1, sizeof(cJSON *));
    size_t count = 0, kept = 0;
    if (list == NULL)
        return complain_no_memory();
    while (groups->child != NULL)
        list[count++] = cJSON_DetachItemViaPointer(groups, groups->child);
    qsort(list, count, sizeof(cJSON *), compare_results);
    for (size_t i = 0; i < count; i++) {
        if (kept > 0 && compare_results(&list[kept - 1], &list[i]) == 0)
            merge(list[kept - 1], list[i]);
        else
            list[kept++] = list[i];
    }
    qsort(list, kept, sizeof(cJSON *), compare_places);
    for (size_t i = 0; i < kept; i++) {
        cJSON_DeleteItemFromObjectCaseSensitive(list[i], "group"); /* the server's number */
        (void)cJSON_AddItemToArray(groups, list[i]);               /* allocates nothing */
    }
    free(list);
    return EXIT_CODE_OK;
}

/* Outputs that differ only in their omitted middle would look equal. */
static void take_shortened(struct reading *reading)
{
    cJSON *groups = reading->groups;
    reading->shortened = cJSON_CreateArray();
    for (cJSON *group = groups->child, *next; group != NULL && reading->shortened != NULL; group = next) {
        next = group->next;
        if (json_has_true(group, "output_truncated") && json_get_int(group, "count", 0) <= SPLIT_HOSTS_MAX)
            (void)cJSON_AddItemToArray(reading->shortened, cJSON_DetachItemViaPointer(groups, group));
    }
}

int outputs_read(struct invocation *invocation, const cJSON *run, enum outputs_extent extent, cJSON **ret)
{
    struct reading reading = {.invocation = invocation,
                              .id = json_get_text(run, "id"),
                              .reads_left = extent == OUTPUTS_WHOLE ? INT64_MAX : BRIEF_READS,
                              .bytes_left = extent == OUTPUTS_WHOLE ? READ_BUDGET : 0};
    cJSON *answer = NULL;
    int code = host_call(invocation, "GET", "executions", reading.id, "/outputs?hosts=100000", NULL, &answer);
    reading.groups = cJSON_DetachItemFromObjectCaseSensitive(answer, "outputs");
    cJSON_Delete(answer);
    if (code == EXIT_CODE_OK && !cJSON_IsArray(reading.groups)) {
        complain(NULL, "the answer has no outputs; is it Chronos?");
        code = EXIT_CODE_REFUSED;
    }
    if (code == EXIT_CODE_OK && extent == OUTPUTS_WHOLE)
        take_shortened(&reading);
    if (code == EXIT_CODE_OK)
        code = add_other_hosts(&reading, rollout_counts(run));
    if (code == EXIT_CODE_OK)
        code = merge_and_sort(reading.groups);
    if (code == EXIT_CODE_OK)
        *ret = reading.groups;
    else
        cJSON_Delete(reading.groups);
    cJSON_Delete(reading.shortened);
    return code;
}

/* --- text --- */

/* "web-[1-3] (3 hosts): failed, exit code 1" */
static void write_heading(const cJSON *group, enum outputs_extent extent, struct buffer *out)
{
    const char *reason = json_get_string(group, "reason"), *error = json_get_string(group, "error");
    name_ranges_fold(json_get(group, "hosts"), out);
    if (extent == OUTPUTS_BRIEF && out->size > BRIEF_NAMES_SIZE) {
        out->size = BRIEF_NAMES_SIZE;
        buffer_append_string(out, "...");
    }
    if (json_get_int(group, "count", 0) > 1)
        buffer_appendf(out, " (%" PRId64 " hosts)", json_get_int(group, "count", 0));
    buffer_appendf(out, ": %s", json_get_text(group, "status"));
    if (reason != NULL)
        buffer_appendf(out, " (%s)", reason);
    if (error != NULL && error[0] != '\0')
        append_run_error(error, json_get_text(group, "status"), out);
    else if (json_get_int(group, "exit_code", 0) > 0)
        buffer_appendf(out, ", exit code %" PRId64, json_get_int(group, "exit_code", 0));
}

/* The indent keeps a host from writing the heading of another one. */
static void append_indented(struct buffer *out, const char *text, bool colour)
{
    while (*text != '\0') {
        const size_t size = strcspn(text, "\n");
        buffer_append_string(out, size > 0 ? "  " : "");
        output_append(out, text, size, colour);
        buffer_append_char(out, '\n');
        text += size + (text[size] == '\n');
    }
}

static void append_group(struct invocation *invocation, const char *id, const cJSON *group, enum outputs_extent extent)
{
    struct buffer heading, safe, *out = &invocation->out;
    buffer_init(&heading, OUT_BYTES_MAX);
    buffer_init(&safe, OUT_BYTES_MAX);
    write_heading(group, extent, &heading);
    text_append_safe(&safe, heading.data, heading.size, TEXT_ONE_LINE);
    style_append(out, show_status_style(json_get_string(group, "status")), invocation->colour, safe.data, safe.size);
    buffer_append_char(out, '\n');
    append_indented(out, json_get_text(group, "output"), invocation->colour);
    if (json_has_true(group, "output_truncated")) {
        buffer_appendf(out, "(%s; see chronosctl run output %s --host ",
                       json_get_string(group, "output") != NULL ? "the output is shortened" : "the output was not read",
                       id);
        text_append_safe(out, first_host(group), strlen(first_host(group)), TEXT_ONE_LINE);
        buffer_append_string(out, ")\n");
    }
    buffer_deinit(&safe);
    buffer_deinit(&heading);
}

void outputs_append(struct invocation *invocation, const cJSON *run, const cJSON *groups, enum outputs_extent extent)
{
    const cJSON *group;
    int64_t shown[2] = {0, 0}, left_out = 0;
    cJSON_ArrayForEach(group, groups) {
        if (extent == OUTPUTS_BRIEF && shown[is_success(group)]++ >= BRIEF_GROUPS)
            left_out += json_get_int(group, "count", 0);
        else
            append_group(invocation, json_get_text(run, "id"), group, extent);
    }
    if (left_out > 0)
        buffer_appendf(&invocation->out, "(%" PRId64 " more %s; see chronosctl run output %s)\n", left_out,
                       left_out == 1 ? "host" : "hosts", json_get_text(run, "id"));
}

int outputs_show(struct invocation *invocation, const cJSON *run, enum outputs_extent extent)
{
    cJSON *groups = NULL;
    const int code = outputs_read(invocation, run, extent, &groups);
    if (code == EXIT_CODE_OK)
        outputs_append(invocation, run, groups, extent);
    cJSON_Delete(groups);
    return code;
}
