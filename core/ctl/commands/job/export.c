/* job export: writes all jobs, with the calendars, locks, variables and notifiers, to a file that job import can read.
 * It has one job in memory at a time, and writes nothing before the whole text is ready. */
#include <string.h>
#include <sys/stat.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/export_order.h"
#include "ctl/commands/job/export_secrets.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/manifest/job_match.h"
#include "ctl/terminal/terminal.h"
#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/yaml/read.h"
#include "model/files/json.h"

enum { EXPORT_MODE = 0600 }; /* only the owner may read commands, addresses and environments */
/* Of the items in the request of job import. A node with the default max_body_bytes (1 MiB) also has space for the
 * options. */
enum { REQUEST_BYTES_MAX = (PLAN_BODIES_MAX << 20) - 4096 };

/* The URL of a ping or hook is a secret, so it stays only on request. */
static const struct secret_url {
    const char *field, *member, *flag;
} secret_urls[] = {{"ping", "ping_url", "ping-urls"}, {"hook", "hook_url", "hook-urls"}};
enum { SECRET_URL_KINDS = sizeof secret_urls / sizeof *secret_urls };

struct job_export {
    struct invocation *invocation;
    struct row_list jobs;
    const char *left_out[JOB_STRIPPED_MAX]; /* of `jobs` */
    struct export_order order;
    struct export_secrets secrets;
    bool keeps_url[SECRET_URL_KINDS];
    cJSON *document;                /* the lists of the file; that of the jobs is empty */
    size_t item_count, value_count; /* of the file, so far */
    size_t added_bytes;             /* of the request of job import, beside the texts of `jobs` */
    int code;                       /* of a job that could not be written */
};

/* --- jobs --- */

/* Ordered by age, so that a job that is renamed meanwhile does not move to another page. Each page contains everything
 * that was committed before its request, whichever node answers. */
static int read_jobs(struct job_export *export)
{
    auto_buffer struct buffer path = {.data = NULL};
    const int code = job_list_path(export->invocation, &path);
    if (code != EXIT_CODE_OK)
        return code;

    const char *kept[1 + SECRET_URL_KINDS + 1] = {"stays_on"};
    size_t kept_count = 1;
    for (size_t kind = 0; kind < SECRET_URL_KINDS; kind++)
        if (export->keeps_url[kind])
            kept[kept_count++] = secret_urls[kind].member;
    job_list_stripped(kept, export->left_out);
    export->jobs.left_out = export->left_out;

    query_append(&path, "sort", "created_at");
    query_append(&path, "consistent", "true");
    return row_list_read(export->invocation, path.data, MANIFEST_JOBS_MAX, &export->jobs);
}

static bool is_not_watched(const void *arg, const cJSON *job)
{
    (void)arg;
    return !json_has_true(job, "watched");
}

/* No import could create them. */
static int leave_out_watched(struct row_list *jobs)
{
    const int64_t before = jobs->count;
    const int code = row_list_keep(jobs, "watched", is_not_watched, NULL, 0);
    if (code == EXIT_CODE_OK)
        complain(NULL, "watched lines of cron and their settings are left out (%d); a snapshot has them",
                 (int)(before - jobs->count));
    return code;
}

static size_t url_kind_of(const cJSON *job)
{
    return json_get(job, "hook") != NULL;
}

static void report_lacking_urls(const struct job_export *export, const int lacking[SECRET_URL_KINDS])
{
    for (size_t kind = 0; kind < SECRET_URL_KINDS; kind++) {
        const char *field = secret_urls[kind].field;
        if (lacking[kind] > 0)
            complain(
                NULL,
                export->keeps_url[kind]
                    ? "the %s URL of %d job%s is not in the export, so job import creates a new one; viewers cannot read %s URLs"
                    : "the %s URL of %d job%s is not in the export, so job import creates a new one; --%s-urls keeps it",
                field, lacking[kind], lacking[kind] == 1 ? "" : "s", field);
    }
}

/* Reads a few fields of each job, to find their order, and to say what the export leaves out. */
static int order_jobs(struct job_export *export)
{
    static const char *const fields[] = {"name", "watched", "depends_on", "ping", "ping_url", "hook", "hook_url", NULL};
    int lacking[SECRET_URL_KINDS] = {0};
    bool has_watched = false;
    cJSON *job;
    ROW_LIST_EACH_WITH(job, &export->jobs, fields) {
        if (json_has_true(job, "watched")) {
            has_watched = true;
            continue;
        }

        const size_t kind = url_kind_of(job);
        const bool has_url = export->keeps_url[kind] && json_get(job, secret_urls[kind].member) != NULL;
        lacking[kind] += !has_url && json_get(job, secret_urls[kind].field) != NULL;

        const int code = export_order_add(&export->order, job);
        if (code != EXIT_CODE_OK)
            return code;
    }

    const int code = has_watched ? leave_out_watched(&export->jobs) : export->jobs.code;
    if (code != EXIT_CODE_OK)
        return code;
    if (row_list_cursor(&export->jobs) != NULL) {
        complain(NULL,
                 "more than %d jobs, which is what job import reads at once; export in parts: --name-prefix, --tag",
                 MANIFEST_JOBS_MAX);
        return EXIT_CODE_REFUSED;
    }

    report_lacking_urls(export, lacking);
    return export_order_sort(&export->order);
}

/* Gives the job the form of the file, where the home and the URL come last. False: out of memory. */
static bool prepare_job(cJSON *job)
{
    const char *const last[] = {"stays_on", secret_urls[url_kind_of(job)].member};

    /* A field keeps its name, so this allocates nothing. These functions ignore NULL. */
    for (size_t i = 0; i < sizeof last / sizeof *last; i++)
        (void)cJSON_AddItemToArray(job, cJSON_DetachItemViaPointer(job, json_get(job, last[i])));
    return job_file_sort_depends(job);
}

/* --- calendars, locks, variables and notifiers --- */

/* Removes each NAME from `unused` for which a text of `value` has ${var:NAME}. False: out of memory. */
static bool cross_out_variables(const cJSON *value, struct map *unused)
{
    static const char opening[] = "${var:";
    auto_buffer struct buffer json = {.limit = OUT_BYTES_MAX};
    json_print(&json, value);
    if (json.failed != STATUS_OK)
        return false;

    for (const char *name = json.data; (name = strstr(name, opening)) != NULL;) {
        name += strlen(opening);
        (void)map_remove(unused, name, strcspn(name, "}"));
    }
    return true;
}

/* Removes the names from `unused` that the jobs have. Notifiers name variables, too. */
static int cross_out_used(struct job_export *export, enum kind kind, struct map *unused)
{
    cJSON *job;
    if (kind == KIND_VARIABLE) {
        if (!cross_out_variables(export->document, unused))
            return complain_no_memory();
        ROW_LIST_EACH(job, &export->jobs) {
            if (!cross_out_variables(job, unused))
                return complain_no_memory();
        }
        return export->jobs.code;
    }

    const cJSON *field, *name;
    ROW_LIST_EACH_WITH(job, &export->jobs, kinds[kind].job_fields)
        cJSON_ArrayForEach(field, job)
            cJSON_ArrayForEach(name, field)
                if (cJSON_IsString(name))
                    (void)map_remove(unused, name->valuestring, strlen(name->valuestring));
    return export->jobs.code;
}

static int delete_unused(struct job_export *export, enum kind kind, cJSON *list)
{
    struct map unused;
    cJSON *item;
    bool is_whole = true;
    map_init(&unused);
    cJSON_ArrayForEach(item, list) {
        const char *name = json_get_string(item, "name");
        if (name != NULL)
            is_whole &= map_put(&unused, name, strlen(name), item, NULL) == STATUS_OK;
    }

    const int code = is_whole ? cross_out_used(export, kind, &unused) : complain_no_memory();
    for (uint32_t cursor = 0; (item = map_next(&unused, &cursor)) != NULL;)
        cJSON_Delete(cJSON_DetachItemViaPointer(list, item));
    map_deinit(&unused);
    return code;
}

/* A secret without a value keeps the stored one, and its key means nothing to another cluster. */
static void declare_secret(cJSON *variable)
{
    if (!json_has_true(variable, "secret"))
        return;
    cJSON_DeleteItemFromObjectCaseSensitive(variable, "value");
    cJSON_DeleteItemFromObjectCaseSensitive(variable, "key");
    cJSON_DeleteItemFromObjectCaseSensitive(variable, "unset");
    cJSON_DeleteItemFromObjectCaseSensitive(variable, "value_version");
}

static bool is_filtered(const struct arguments *arguments)
{
    static const char *const filters[] = {"tag", "enabled", "disabled", "name-prefix", "executor", "source"};
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++)
        if (arguments_has(arguments, filters[i]))
            return true;
    return false;
}

/* Adds the list of this kind to the document, unless it is empty. With a filter, it has only what the jobs name. */
static int add_kind(struct job_export *export, enum kind kind)
{
    auto_buffer struct buffer path = {.data = NULL};
    auto_json cJSON *answer = NULL;
    api_path(&path, kinds[kind].list, NULL, NULL);
    query_append(&path, "consistent", "true");
    int code = rest_list(export->invocation, path.data, kinds[kind].list, 0, &answer);
    if (code != EXIT_CODE_OK)
        return code;

    cJSON *list = json_get(answer, kinds[kind].list);
    for (cJSON *item = list->child, *next; item != NULL; item = next) {
        next = item->next;
        const bool is_stored =
            kind != KIND_LOCK || json_get_int(item, "version", 0) > 0; /* or only runs name the lock */
        job_strip(item);
        if (kind == KIND_VARIABLE)
            declare_secret(item);
        if (!is_stored)
            cJSON_Delete(cJSON_DetachItemViaPointer(list, item));
    }

    if (list->child != NULL && is_filtered(&export->invocation->arguments))
        code = delete_unused(export, kind, list);
    if (list->child != NULL) /* The list keeps its name, so this allocates nothing. */
        (void)cJSON_AddItemToArray(export->document, cJSON_DetachItemViaPointer(answer, list));
    return code;
}

/* Variables come last, because notifiers name them, too. */
static int make_document(struct job_export *export)
{
    export->document = cJSON_CreateObject();
    if (export->document == NULL)
        return complain_no_memory();

    int code = EXIT_CODE_OK;
    for (enum kind kind = KIND_CALENDAR; kind < KIND_JOB && code == EXIT_CODE_OK; kind++)
        if (kind != KIND_VARIABLE)
            code = add_kind(export, kind);
    if (code == EXIT_CODE_OK)
        code = add_kind(export, KIND_VARIABLE);
    if (code != EXIT_CODE_OK)
        return code;
    return cJSON_AddArrayToObject(export->document, "jobs") != NULL ? EXIT_CODE_OK : complain_no_memory();
}

/* --- the limits of job import, because an export that cannot be imported is useless --- */

static int count_item(struct job_export *export, enum kind kind, const cJSON *item)
{
    enum { ITEM_DEPTH = 2 }; /* the document and a list */
    const struct json_weight weight = json_weight_of(item);
    export->item_count++;
    export->value_count += weight.values;

    /* The list has the text of each job, but export_secrets_add may have added a field. */
    const cJSON *added = kind == KIND_JOB ? json_get(item, "held") : item;
    if (added != NULL) {
        auto_buffer struct buffer text = {.limit = OUT_BYTES_MAX};
        json_print(&text, added);
        if (text.failed != STATUS_OK)
            return complain_no_memory();
        export->added_bytes += text.size + strlen(",\"held\":");
    }

    const bool is_json = export->invocation->format == FORMAT_JSON;
    const size_t depth = ITEM_DEPTH + weight.depth;
    const bool fits_json =
        depth <= JSON_DEPTH_MAX && weight.members <= JSON_MEMBERS_MAX && weight.values <= MANIFEST_ITEM_VALUES_MAX;
    if (fits_json && (is_json || depth <= YAML_DEPTH_MAX))
        return EXIT_CODE_OK;

    const char *name = json_get_text(item, "name");
    if (fits_json)
        complain(NULL, "%s \"%s\" is nested deeper than job import reads in YAML; use -o json", kinds[kind].noun, name);
    else
        complain(NULL, "%s \"%s\" is larger or nested deeper than job import reads; a snapshot has it",
                 kinds[kind].noun, name);
    return EXIT_CODE_REFUSED;
}

static int check_totals(const struct job_export *export, uint64_t bytes)
{
    const size_t values = export->value_count + 1 + (size_t)cJSON_GetArraySize(export->document);
    size_t values_max = YAML_FILE_NODES_MAX;
    if (export->invocation->format == FORMAT_JSON)
        values_max = MANIFEST_JSON_VALUES_MAX;

    const uint64_t request_bytes =
        export->jobs.texts.record_bytes + export->added_bytes + export->item_count; /* commas */
    const bool fits_file = bytes <= YAML_FILE_SIZE_MAX && values <= values_max;
    const bool fits_plan = export->item_count <= MANIFEST_JOBS_MAX && request_bytes <= REQUEST_BYTES_MAX;
    if (fits_file && fits_plan)
        return EXIT_CODE_OK;
    complain(NULL,
             "the jobs are more than job import reads at once (%d items, %zu values, %d MiB in the file, %d MiB as "
             "compact JSON); export in parts: --name-prefix, --tag",
             MANIFEST_JOBS_MAX, values_max, YAML_FILE_SIZE_MAX >> 20, PLAN_BODIES_MAX);
    return EXIT_CODE_REFUSED;
}

/* --- the text --- */

static int examine_item(struct job_export *export, enum kind kind, cJSON *item)
{
    if (kind >= KIND_VARIABLE)
        export_secrets_add(&export->secrets, kind, item);
    return count_item(export, kind, item);
}

static const cJSON *next_job(void *arg)
{
    struct job_export *export = arg;
    cJSON *job = export_order_next(&export->order);
    if (job == NULL)
        export->code = export->jobs.code;
    else if (!prepare_job(job))
        export->code = complain_no_memory();
    else
        export->code = examine_item(export, KIND_JOB, job);
    return export->code == EXIT_CODE_OK ? job : NULL;
}

/* Appends the export without its comment to the output. */
static int append_items(struct job_export *export)
{
    cJSON *item;
    for (enum kind kind = KIND_CALENDAR; kind < KIND_JOB; kind++) {
        cJSON_ArrayForEach(item, json_get(export->document, kinds[kind].list)) {
            const int code = examine_item(export, kind, item);
            if (code != EXIT_CODE_OK)
                return code;
        }
    }

    const struct json_stream jobs = {.array = json_get(export->document, "jobs"), .next = next_job, .arg = export};
    const int code = invocation_show_stream(export->invocation, export->document, &jobs);
    if (code != EXIT_CODE_OK || export->code != EXIT_CODE_OK)
        return EXIT_CODE_REFUSED;

    const bool has_several_kinds = json_get(export->document, kinds[KIND_NOTIFIER].list) != NULL ||
                                   json_get(export->document, kinds[KIND_VARIABLE].list) != NULL;
    return export_secrets_report(&export->secrets, has_several_kinds ? "item" : "job");
}

/* --- the file --- */

static int add_to_draft(struct file_draft *draft, const struct spool *text)
{
    auto_spool_reader struct spool_reader reader = {.spool = text};
    struct error err;
    for (struct bytes piece; spool_read(&reader, &piece);) {
        if (file_draft_write(draft, piece.data, piece.size, &err) != STATUS_OK) {
            complain(NULL, "%s", err.message);
            return EXIT_CODE_REFUSED;
        }
    }
    return invocation_report_spool(reader.failed);
}

static int write_file(const char *path, const struct spool *comment, const struct spool *items, int job_count)
{
    struct stat facts;
    if (lstat(path, &facts) == 0 && !S_ISREG(facts.st_mode)) {
        complain(NULL, "%s is not a regular file; leave -f out and redirect the output", path);
        return EXIT_CODE_REFUSED;
    }

    struct file_draft draft;
    int code = target_open(path, &draft);
    if (code != EXIT_CODE_OK)
        return code;

    code = add_to_draft(&draft, comment);
    if (code == EXIT_CODE_OK)
        code = add_to_draft(&draft, items);
    if (code != EXIT_CODE_OK) {
        file_draft_discard(&draft);
        return code;
    }

    struct error err;
    if (file_draft_publish(&draft, EXPORT_MODE, &err) != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return EXIT_CODE_REFUSED;
    }
    complain(NULL, "%d job%s written to %s", job_count, job_count == 1 ? "" : "s", path);
    return EXIT_CODE_OK;
}

/* The comment comes first, but it depends on all items. `path` NULL: standard output. */
static int write_document(struct job_export *export, const char *path)
{
    struct invocation *invocation = export->invocation;
    const int job_count = (int)export->jobs.count;
    int code = append_items(export);
    auto_spool struct spool items = invocation_take(invocation);
    if (code != EXIT_CODE_OK)
        return code;

    if (export->item_count == 0)
        complain(NULL, "there are no jobs to export");
    else if (invocation->format == FORMAT_YAML)
        export_secrets_append_comment(&export->secrets, job_count, invocation);
    auto_spool struct spool comment = invocation_take(invocation);

    code = invocation_report_spool(items.tail.failed);
    if (code == EXIT_CODE_OK)
        code = check_totals(export, comment.record_bytes + items.record_bytes);
    if (code != EXIT_CODE_OK)
        return code;
    if (path != NULL)
        return write_file(path, &comment, &items, job_count);

    code = invocation_print_spool(invocation, &comment);
    if (code != EXIT_CODE_OK)
        return code;
    return invocation_print_spool(invocation, &items);
}

static int run_job_export(struct invocation *invocation)
{
    if (invocation->format == FORMAT_NAME)
        return complain_usage("job export writes whole jobs: -o yaml (the default) or -o json");
    const char *path = arguments_text(&invocation->arguments, "file");
    const char *extension = path != NULL ? strrchr(path, '.') : NULL;
    if (invocation->format == FORMAT_TABLE)
        invocation->format = extension != NULL && strcmp(extension, ".json") == 0 ? FORMAT_JSON : FORMAT_YAML;
    if (path != NULL && strcmp(path, "-") == 0)
        path = NULL;

    struct job_export export = {.invocation = invocation, .jobs = {.member = "jobs"}};
    export.secrets.is_json = invocation->format == FORMAT_JSON;
    for (size_t kind = 0; kind < SECRET_URL_KINDS; kind++)
        export.keeps_url[kind] = arguments_switch(&invocation->arguments, secret_urls[kind].flag, false);
    export_order_init(&export.order, &export.jobs);

    int code = read_jobs(&export);
    if (code == EXIT_CODE_OK)
        code = order_jobs(&export);
    if (code == EXIT_CODE_OK)
        code = make_document(&export);
    if (code == EXIT_CODE_OK)
        code = write_document(&export, path);

    cJSON_Delete(export.document);
    export_secrets_deinit(&export.secrets);
    export_order_deinit(&export.order);
    row_list_deinit(&export.jobs);
    return code;
}

/* --- flags and help --- */

static const struct flag export_flags[] = {
    {"file", 'f', FLAG_TEXT, "FILE", "file to write (default: standard output)"},
    {"ping-urls", 0, FLAG_SWITCH, NULL, "include the secret ping URLs, so that they still work after an import"},
    {"hook-urls", 0, FLAG_SWITCH, NULL, "include the secret hook URLs, so that they still work after an import"},
    JOB_FILTER_FLAGS,
    END_OF_FLAGS,
};

const struct command command_job_export = {
    .group = "job",
    .name = "export",
    .operands = "[-f FILE]",
    .flags = export_flags,
    .run = run_job_export,
    .summary = "Write jobs to a file for job import",
    .examples = "chronosctl job export -f jobs-backup.yaml\n"
                "chronosctl job export --tag team=backend -o json > backend.json\n",
    .details =
        "The format is YAML, or JSON with -o json or -f NAME.json.\n"
        "The server masks secrets: the file and standard error list them; fill\n"
        "them in before an import. The file also has calendars, locks, variables and notifiers; with a filter, only those that\n"
        "the jobs use. Exports need a leader; without one, use job list -o yaml.\n",
};
