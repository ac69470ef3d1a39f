/* job import --on-conflict rename. Converted jobs are named after their programs, so a name does not identify them.
 * A job of the file is the same as a stored job if both do the same work on the same machine, and each stored job
 * counts only once.
 *
 * This file only chooses names. The import then refuses each conflict, so it replaces nothing even after a race. */
#include <stdio.h>

#include "ctl/client/rest.h"
#include "ctl/commands/job/import.h"
#include "ctl/plan/plan.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/shell/command_uses.h"

enum { SUFFIX_SIZE = 12, COMMAND_BYTES_MAX = 64 * 1024, HOMES_ASKED_MAX = 16 };

/* A job of the files or of the cluster. */
struct named {
    const cJSON *document; /* as the server shows it; NULL: it has refused the job */
    const char *name;
    const char *home;         /* its node; "": any, or unknown; NULL: the server was not asked yet */
    uint64_t command_hash;    /* saves most comparisons */
    const struct named *twin; /* on the other side */
};

struct naming {
    struct import *import;
    struct named *imported, *stored; /* the first has one for each item of the manifest */
    size_t stored_count;
    struct map taken; /* the names of the stored jobs */
    cJSON *homes;     /* owns the homes of the stored jobs */
    int code;         /* of the first request that has failed */
};

/* From the surest to the weakest. The last one leads to a refusal, because the job may have been edited. */
enum likeness { SAME_NAME_AND_SCHEDULE, SAME_SCHEDULE, SIMILAR_NAME, LIKENESS_COUNT };

/* A new name would lead a job that names another job to the wrong one. */
static bool can_rename(const struct manifest *manifest)
{
    for (size_t i = 0; i < manifest->count; i++) {
        const cJSON *parents = json_get(manifest->items[i].json, "depends_on");
        if (cJSON_IsString(parents) || cJSON_GetArraySize(parents) > 0)
            return false;
    }
    return true;
}

/* --- earlier imports --- */

static struct named make_named(const cJSON *document)
{
    const char *command = json_get_text(json_get(document, "config"), "command");
    return (struct named){.document = document,
                          .name = json_get_text(document, "name"),
                          .command_hash = hash64(0, command, strlen(command))};
}

static bool have_same(const struct named *a, const struct named *b, const char *field)
{
    const cJSON *one = json_get(a->document, field), *other = json_get(b->document, field);
    return one == other || cJSON_Compare(one, other, true);
}

/* A list of jobs does not have their homes. */
static void ask_for_home(struct naming *naming, struct named *stored)
{
    auto_buffer struct buffer path = {.limit = PATH_BYTES_MAX};
    api_path(&path, "jobs", json_get_text(stored->document, "id"), "?overview=true");
    if (path.failed) {
        naming->code = complain_no_memory();
        return;
    }

    auto_json cJSON *job = NULL;
    const struct request request = {.method = "GET", .path = path.data, .repeatable = true};
    naming->code = rest_json(naming->import->invocation, NULL, &request, &job, NULL);
    stored->home = json_get_text(job, "home");
    (void)cJSON_AddItemToArray(naming->homes, cJSON_DetachItemFromObjectCaseSensitive(job, "home")); /* if any */
}

static bool share_machine(struct naming *naming, const struct named *job, struct named *stored)
{
    if (job->home[0] == '\0')
        return true;
    if (stored->home == NULL && naming->code == EXIT_CODE_OK)
        ask_for_home(naming, stored);
    if (stored->home == NULL)
        return false; /* the import ends with naming->code */
    return stored->home[0] == '\0' || strcmp(job->home, stored->home) == 0;
}

/* A tag such as crontab=web-1 tells equal lines apart, even if one machine imports the crontabs of several. */
static bool share_tags_and_placement(const struct named *a, const struct named *b)
{
    const cJSON *tag;
    cJSON_ArrayForEach(tag, json_get(a->document, "tags")) {
        const cJSON *other = json_get(json_get(b->document, "tags"), tag->string);
        if (other != NULL && !cJSON_Compare(tag, other, true))
            return false;
    }
    return have_same(a, b, "placement");
}

static bool do_same_work(const struct named *a, const struct named *b)
{
    if (a->command_hash != b->command_hash)
        return false;
    return share_tags_and_placement(a, b) && have_same(a, b, "config");
}

static bool has_similar_name(const struct named *job, const struct named *stored)
{
    const size_t size = strlen(job->name);
    return strncmp(job->name, stored->name, size) == 0 && strchr("-", stored->name[size]) != NULL;
}

static bool are_alike(const struct named *job, const struct named *stored, enum likeness likeness)
{
    if (stored->twin != NULL || !do_same_work(job, stored))
        return false;
    if (likeness == SAME_NAME_AND_SCHEDULE)
        return strcmp(job->name, stored->name) == 0 && have_same(job, stored, "schedule");
    if (likeness == SAME_SCHEDULE) /* a job that reports by ping has no work to compare */
        return json_get(job->document, "ping") == NULL && have_same(job, stored, "schedule");
    return has_similar_name(job, stored);
}

static void find_twin(struct naming *naming, struct named *job, enum likeness likeness)
{
    for (size_t i = 0; i < naming->stored_count && job->twin == NULL; i++) {
        if (!are_alike(job, &naming->stored[i], likeness) || !share_machine(naming, job, &naming->stored[i]))
            continue;
        job->twin = &naming->stored[i];
        naming->stored[i].twin = job;
    }
}

/* An edited command looks the same as a line of another crontab, so only the user can decide. */
static void warn_of_earlier_version(struct naming *naming, const struct named *job, const char *label)
{
    const char *user = json_get_text(json_get(job->document, "config"), "user");
    for (struct named *stored = naming->stored; stored < naming->stored + naming->stored_count; stored++) {
        if (stored->twin != NULL || !has_similar_name(job, stored))
            continue;

        const bool has_user = strcmp(user, json_get_text(json_get(stored->document, "config"), "user")) == 0;
        const bool is_alike = has_user && have_same(job, stored, "schedule") && share_tags_and_placement(job, stored);
        if (!is_alike || !share_machine(naming, job, stored))
            continue;

        warn_user(
            label,
            "the job \"%s\" stays, with the same user and schedule; if it is an earlier version of this job, run `chronosctl job delete %s`",
            stored->name, stored->name);
        return;
    }
}

/* --- new names --- */

/* The old name stays in the manifest's memory, because its index of names still has it as a key. */
static enum status set_name(struct manifest *manifest, struct manifest_item *item, const char *name)
{
    char label[MANIFEST_LABEL_SIZE + JOB_NAME_MAX + SUFFIX_SIZE];
    (void)snprintf(label, sizeof label, "%s as \"%s\"", item->label, name);
    char *copy = strdup(label);
    if (copy == NULL)
        return STATUS_NO_MEMORY;
    free(item->label);
    item->label = copy;

    (void)cJSON_AddItemToArray(manifest->files, cJSON_DetachItemFromObjectCaseSensitive(item->json, "name"));
    const cJSON *added = cJSON_AddStringToObject(item->json, "name", name);
    if (added == NULL)
        return STATUS_NO_MEMORY;
    return map_put(&manifest->names[KIND_JOB], added->valuestring, strlen(name), item, NULL);
}

static bool has_name(const struct map *names, const char *name)
{
    return map_get(names, name, strlen(name)) != NULL;
}

/* Version 0.8.0 gave a crontab line other settings for outages. Nobody has edited such a job, so it keeps them. */
static enum status keep_settings_of_0_8(cJSON *job, const cJSON *stored)
{
    const bool has_new =
        json_has_string(job, "missed_run_policy", "execute_one") && json_has_string(job, "catchup_window", "1m");
    const bool has_old =
        json_has_string(stored, "missed_run_policy", "ignore") && json_has_string(stored, "catchup_window", "1h");
    if (!has_new || !has_old || !json_has_string(job, "on_node_loss", "fail"))
        return STATUS_OK;

    if (!cJSON_ReplaceItemInObjectCaseSensitive(job, "missed_run_policy", cJSON_CreateString("ignore")))
        return STATUS_NO_MEMORY;
    if (!cJSON_ReplaceItemInObjectCaseSensitive(job, "catchup_window", cJSON_CreateString("1h")))
        return STATUS_NO_MEMORY;
    return STATUS_OK;
}

static enum status name_job(struct naming *naming, size_t index)
{
    struct manifest *manifest = &naming->import->manifest;
    const struct named *job = &naming->imported[index];
    naming->import->items[index].is_known = job->twin != NULL;
    naming->import->items[index].knows_machine = job->home[0] != '\0';
    if (job->twin == NULL)
        warn_of_earlier_version(naming, job, manifest->items[index].label);
    else
        TRY(keep_settings_of_0_8(manifest->items[index].json, job->twin->document));
    if (job->twin != NULL && strcmp(job->name, job->twin->name) != 0)
        return set_name(manifest, &manifest->items[index], job->twin->name);
    if (job->twin != NULL || !has_name(&naming->taken, job->name))
        return STATUS_OK;

    char name[JOB_NAME_MAX + 1];
    unsigned number = 2;
    do
        (void)snprintf(name, sizeof name, "%.*s-%u", JOB_NAME_MAX - SUFFIX_SIZE, job->name, number++);
    while (has_name(&naming->taken, name) || has_name(&manifest->names[KIND_JOB], name));
    return set_name(manifest, &manifest->items[index], name);
}

static enum status name_jobs(struct naming *naming, const struct plan *plan, const cJSON *stored)
{
    const struct manifest *manifest = &naming->import->manifest;
    const cJSON *document;
    cJSON_ArrayForEach(document, stored) {
        struct named *job = &naming->stored[naming->stored_count++];
        *job = make_named(document);
        TRY(map_put(&naming->taken, job->name, strlen(job->name), job, NULL));
    }
    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++) {
        if (entry->item == NULL || entry->kind != KIND_JOB)
            continue;
        struct named *job = &naming->imported[entry->item - manifest->items];
        *job = make_named(json_get(entry->json, "document"));
        job->home = json_get_text(entry->json, plan_entry_is(entry, "create") ? "home" : "home_if_new");
        if (plan->is_restore)
            job->home = "";
    }

    for (enum likeness likeness = 0; likeness < LIKENESS_COUNT; likeness++)
        for (size_t i = 0; i < manifest->count; i++)
            if (naming->imported[i].document != NULL)
                find_twin(naming, &naming->imported[i], likeness);
    for (size_t i = 0; i < manifest->count; i++)
        if (naming->imported[i].document != NULL)
            TRY(name_job(naming, i));
    return STATUS_OK;
}

/* --- requests --- */

/* A plan shows the jobs of the files in the same form as the stored ones. */
static int ask_for_documents(struct import *import, struct plan *plan)
{
    int code = plan_init(plan, import->invocation, &import->manifest);
    if (code != EXIT_CODE_OK)
        return code;

    plan->is_restore = plan_has_only_exported_jobs(plan);
    code = plan_set(plan, "show", cJSON_CreateString("documents"));
    if (code == EXIT_CODE_OK)
        code = plan_set(plan, "recheck", cJSON_CreateTrue());
    if (code == EXIT_CODE_OK)
        code = plan_set(plan, "allow_past", cJSON_CreateTrue());
    if (code == EXIT_CODE_OK)
        code = plan_send(plan, false);

    for (size_t i = 0; code == EXIT_CODE_OK && i < plan->count; i++) {
        const struct plan_entry *entry = &plan->entries[i];
        const bool is_accepted = entry->item != NULL && entry->kind == KIND_JOB && !plan_entry_is(entry, "refuse");
        if (is_accepted && json_get(entry->json, "document") == NULL)
            return complain_usage("the files are too large for --on-conflict rename; import them in parts");
    }
    return code;
}

int import_choose_names(struct import *import)
{
    if (import->manifest.count == 0 || !can_rename(&import->manifest))
        return EXIT_CODE_OK;

    auto_json cJSON *list = NULL;
    __attribute__((cleanup(plan_deinit))) struct plan plan = {.count = 0};
    int code = ask_for_documents(import, &plan);
    if (code == EXIT_CODE_OK)
        code = rest_list(import->invocation, "/api/v1/jobs?consistent=true", "jobs", 0, &list);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *stored = json_get(list, "jobs");
    auto_free struct named *all = calloc(import->manifest.count + (size_t)cJSON_GetArraySize(stored), sizeof *all);
    auto_json cJSON *homes = cJSON_CreateArray();
    if (all == NULL || homes == NULL)
        return complain_no_memory();

    struct naming naming = {.import = import, .imported = all, .stored = all + import->manifest.count, .homes = homes};
    map_init(&naming.taken);
    const enum status status = name_jobs(&naming, &plan, stored);
    map_deinit(&naming.taken);
    return status == STATUS_OK ? naming.code : complain_no_memory();
}

void import_tell_of_homes(const struct import *import)
{
    size_t asked = 0;
    for (size_t i = 0; i < import->manifest.count && asked < HOMES_ASKED_MAX; i++) {
        const struct manifest_item *item = &import->manifest.items[i];
        const bool is_unchanged_job = item->kind == KIND_JOB && import->items[i].fate == FATE_UNCHANGED;
        if (!is_unchanged_job || import->items[i].knows_machine)
            continue;

        asked++;
        const char *name = json_get_text(item->json, "name");
        auto_json cJSON *job = rest_peek(import->invocation, "jobs", name, "?overview=true");
        const char *home = json_get_string(job, "home");
        if (home == NULL)
            continue;

        complain(
            NULL,
            "unchanged jobs stay where they are: \"%s\" runs on the node %s; if another machine needs these jobs too, %s",
            name, home,
            import->renames ? "give them other names and placement: {node: NAME} in the file"
                            : "import them there with --on-conflict rename");
        return;
    }
}

void import_advise_rename(const struct import *import)
{
    static const char *const kept[] = {"server", "context", "ca-file", "cert-file", "token-file", "file"};
    const struct arguments *arguments = &import->invocation->arguments;
    if (!can_rename(&import->manifest))
        return;

    auto_buffer struct buffer flags = {.limit = COMMAND_BYTES_MAX};
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        size_t cursor = 0;
        for (const char *value = arguments_next(arguments, kept[i], &cursor); value != NULL;
             value = arguments_next(arguments, kept[i], &cursor)) {
            buffer_appendf(&flags, " --%s ", kept[i]);
            command_append_quoted(&flags, value);
        }
    }
    if (import->left_out != NULL)
        buffer_append_string(&flags, " --skip-missing-secrets");
    complain(NULL, "if these are different jobs with equal names, %s `chronosctl job import --on-conflict rename%s`",
             import->manifest.input != NULL ? "pipe the same input into" : "run",
             flags.failed ? " -f FILE" : flags.data);
}
