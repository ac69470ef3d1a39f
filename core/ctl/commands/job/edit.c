/* job create and job update, from flags or files. */
#include <stdio.h>
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/create.h"
#include "ctl/commands/job/flag_advice.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/open_runs.h"
#include "ctl/commands/job/times.h"
#include "ctl/commands/job/view.h"
#include "ctl/commands/locks.h"
#include "ctl/commands/selection.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

enum { BODY_MAX = 4 << 20 };

int send_job(struct invocation *invocation, const char *prefix, const struct request *like, const cJSON *job,
             cJSON **ret, char ret_etag[128])
{
    struct buffer body;
    struct request request = *like;
    int code;
    buffer_init(&body, BODY_MAX);
    json_print(&body, job);
    request.body = body.data;
    if (body.failed == STATUS_OK) {
        code = rest_json(invocation, prefix, &request, ret, ret_etag);
    } else {
        complain(prefix, "the job is larger than %d MiB", BODY_MAX >> 20);
        code = EXIT_CODE_REFUSED;
    }
    buffer_deinit(&body);
    return code;
}

/* Reports an error in the command line or in a file. */
int complain_input(const struct error *err)
{
    complain(NULL, "%s", err->message);
    return err->code == STATUS_NO_MEMORY ? EXIT_CODE_REFUSED : EXIT_CODE_USAGE;
}

int read_manifest(struct invocation *invocation, enum kind plain, bool names, struct manifest *ret)
{
    struct error err;
    return manifest_read(&invocation->arguments, plain, names, ret, &err) == STATUS_OK ? EXIT_CODE_OK
                                                                                       : complain_input(&err);
}

/* --- create --- */

static int create_from_files(struct invocation *invocation)
{
    struct manifest manifest;
    int code = read_manifest(invocation, KIND_JOB, true, &manifest);
    if (code != EXIT_CODE_OK)
        return code;
    if (manifest.count > 0 && manifest.items[0].kind != KIND_JOB) /* they come first */
        code = complain_usage(
            "%s: job create takes only jobs; job apply and job import also take calendars, locks and notifiers",
            manifest.items[0].label);
    for (size_t i = 0; i < manifest.count && code != EXIT_CODE_UNREACHABLE && code != EXIT_CODE_USAGE; i++) {
        int one = create_job(invocation, manifest.items[i].label, manifest.items[i].json, manifest.count == 1);
        code = one == EXIT_CODE_UNREACHABLE || code == EXIT_CODE_OK ? one : code;
    }
    manifest_deinit(&manifest);
    return code;
}

/* Adds the executor of a new job: {"command": {...}} or {"webhook": {...}}, or the two members by name. Takes
 * flags->config. */
static bool add_executor(cJSON *job, struct executor_flags *flags)
{
    const char *key = flags->shorthand != NULL ? flags->shorthand : "config";
    if (flags->name != NULL && cJSON_AddStringToObject(job, "executor", flags->name) == NULL)
        return false;
    if (flags->config == NULL)
        return true;
    if (!cJSON_AddItemToObject(job, key, flags->config))
        return false;
    flags->config = NULL;
    return true;
}

/* The zone of a job that exists, that the flags give, or that the server gives to new jobs. */
static int open_zone(struct invocation *invocation, const char *reference, const cJSON *job, struct when_zone *ret)
{
    const char *name = json_get_string(job, "timezone");
    cJSON *answer = NULL;
    if (name == NULL && reference != NULL)
        return job_zone_open(invocation, reference, ret);
    if (name == NULL) {
        const struct request request = {
            .method = "POST", .path = "/api/v1/schedules/validate", .body = "{\"schedule\": \"@daily\", \"count\": 0}"};
        int code = rest_json(invocation, NULL, &request, &answer, NULL);
        if (code != EXIT_CODE_OK)
            return code;
        name = json_get_string(answer, "timezone");
    }
    when_zone_open(name != NULL ? name : "UTC", ret);
    cJSON_Delete(answer);
    return EXIT_CODE_OK;
}

/* Replaces the times of --start-at and --end-at, which are local to the job, by instants; "" removes a bound.
 * `reference` NULL: the job is new. */
static int place_bounds(struct invocation *invocation, const char *reference, cJSON *job)
{
    static const char *const members[] = {"start_at", "end_at"};
    struct when_zone zone = {.table = NULL};
    int code = EXIT_CODE_OK;
    for (int i = 0; i < 2 && code == EXIT_CODE_OK; i++) {
        const char *text = json_get_string(job, members[i]);
        char exact[TIME_TEXT_SIZE];
        struct when when;
        struct error err;
        if (text == NULL)
            continue;
        if (zone.table == NULL)
            code = open_zone(invocation, reference, job, &zone);
        if (code != EXIT_CODE_OK)
            break;
        if (*text != '\0' && when_parse(text, zone.zone, invocation->now_ms, WHEN_FUTURE, &when, &err) != STATUS_OK) {
            code = complain_usage("--%s: %s", i == 0 ? "start-at" : "end-at", err.message);
            break;
        }
        if (*text != '\0')
            time_format(when.at_ms, exact);
        cJSON *value = *text != '\0' ? cJSON_CreateString(exact) : cJSON_CreateNull();
        if (value == NULL || !cJSON_ReplaceItemInObjectCaseSensitive(job, members[i], value)) {
            cJSON_Delete(value);
            code = complain_no_memory();
        }
    }
    when_zone_close(&zone);
    return code;
}

/* Replaces "@at tomorrow 03:00", which is local to the job, by an instant. The server refuses what stays unclear. */
static int place_at(struct invocation *invocation, const char *reference, const cJSON *job, cJSON *schedule)
{
    static const char macro[] = "@at ";
    char exact[sizeof macro + TIME_TEXT_SIZE];
    struct when_zone zone;
    struct when when;
    struct error ignored;
    if (!cJSON_IsString(schedule) || strncmp(schedule->valuestring, macro, strlen(macro)) != 0)
        return EXIT_CODE_OK;
    const char *text = schedule->valuestring + strlen(macro);
    if (time_parse(text, strlen(text), &when.at_ms, &ignored) == STATUS_OK)
        return EXIT_CODE_OK;
    if (strcmp(text, "now") == 0)
        warn_user(NULL, "\"now\" has passed when the node gets the job; write --schedule '@at in 1m'");
    int code = open_zone(invocation, reference, job, &zone);
    if (code != EXIT_CODE_OK)
        return code;
    if (when_parse(text, zone.zone, invocation->now_ms, WHEN_FUTURE, &when, &ignored) == STATUS_OK) {
        time_format(when.at_ms, stpcpy(exact, macro));
        code = cJSON_SetValuestring(schedule, exact) != NULL ? EXIT_CODE_OK : complain_no_memory();
    }
    when_zone_close(&zone);
    return code;
}

static int place_times(struct invocation *invocation, const char *reference, cJSON *job)
{
    cJSON *schedule = json_get(job, "schedule"), *one;
    int code = place_at(invocation, reference, job, schedule);
    cJSON_ArrayForEach(one, schedule)
        if (code == EXIT_CODE_OK)
            code = place_at(invocation, reference, job, one);
    return code == EXIT_CODE_OK ? place_bounds(invocation, reference, job) : code;
}

static bool has_hook_flag(const struct arguments *arguments)
{
    for (size_t i = 0; i < arguments->given_count; i++)
        if (strncmp(arguments->given[i].flag->name, "hook", strlen("hook")) == 0)
            return true;
    return false;
}

/* Checks the fields that every job needs, because the server's message would name fields and not flags. */
static int check_complete(const struct arguments *arguments)
{
    const char *missing = NULL;
    if (!arguments_has(arguments, "name"))
        missing = "--name";
    else if (!arguments_has(arguments, "schedule") && !arguments_has(arguments, "depends-on") &&
             !arguments_has(arguments, "ping-every") && !has_hook_flag(arguments))
        missing = "--schedule, such as \"0 9 * * 1-5\", \"@every 5m\" or \"@manually\"";
    else if (!arguments_has(arguments, "command") && !arguments_has(arguments, "webhook") &&
             !arguments_has(arguments, "executor") && !arguments_has(arguments, "ping") &&
             !arguments_has(arguments, "ping-every"))
        missing = "--command, --webhook or --executor";
    return missing == NULL ? EXIT_CODE_OK : complain_usage("job create needs %s", missing);
}

static int create_from_flags(struct invocation *invocation)
{
    struct executor_flags executor;
    struct error err;
    cJSON *job;
    int code = check_complete(&invocation->arguments);
    if (code != EXIT_CODE_OK)
        return code;
    if (job_flags_document(&invocation->arguments, false, &job, &err) != STATUS_OK)
        return complain_input(&err);
    if (job_flags_executor(&invocation->arguments, &executor, &err) != STATUS_OK) {
        cJSON_Delete(job);
        return complain_input(&err);
    }
    code = place_times(invocation, NULL, job);
    if (code == EXIT_CODE_OK && add_executor(job, &executor)) {
        code = create_job(invocation, NULL, job, true);
    } else if (code == EXIT_CODE_OK)
        code = complain_no_memory();
    executor_flags_deinit(&executor);
    cJSON_Delete(job);
    return code;
}

/* Flags that set a field of a job; -f excludes them. */
static const char *first_job_flag(const struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    for (size_t i = 0; i < arguments->given_count; i++) {
        const struct flag *flag = arguments->given[i].flag, *global = invocation->set->global_flags;
        while (global->name != NULL && global != flag)
            global++;
        if (global->name == NULL && strcmp(flag->name, "file") != 0 && strcmp(flag->name, "dry-run") != 0 &&
            strcmp(flag->name, "force") != 0)
            return flag->name;
    }
    return NULL;
}

static int run_job_create(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    const char *flag = first_job_flag(invocation);
    if (arguments_has(arguments, "file"))
        arguments_take_operands(arguments, "file");
    else if (arguments->operand_count == 1 && flag != NULL && !arguments_has(arguments, "name"))
        arguments_take_operands(arguments, "name");
    else if (arguments->operand_count > 0)
        return complain_usage("unexpected argument \"%s\": write --name for the name of a job, or -f for a file",
                              arguments->operands[arguments->operand_count > 1 && !arguments_has(arguments, "name")]);
    if (!arguments_has(arguments, "file"))
        return flag != NULL ? create_from_flags(invocation)
                            : complain_usage("job create needs --name, --schedule and --command, --webhook or "
                                             "--executor; or -f FILE; see chronosctl job create --help");
    if (flag != NULL)
        return complain_usage("--%s and -f exclude each other: write it into the file", flag);
    return create_from_files(invocation);
}

/* --- update --- */

/* Finds the executor that has this shorthand. */
static int find_shorthand(struct invocation *invocation, const char *shorthand, char *out, size_t out_size)
{
    cJSON *answer;
    const cJSON *executor;
    int code =
        rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/executors"}, &answer, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    out[0] = '\0';
    cJSON_ArrayForEach(executor, json_get(answer, "executors")) {
        const char *own = json_get_string(executor, "shorthand"), *name = json_get_string(executor, "name");
        if (own != NULL && name != NULL && strcmp(own, shorthand) == 0)
            (void)snprintf(out, out_size, "%s", name);
    }
    cJSON_Delete(answer);
    if (out[0] != '\0')
        return EXIT_CODE_OK;
    complain(NULL, "the server has no executor for --%s", shorthand);
    return EXIT_CODE_REFUSED;
}

/* A patch merges its config with the old one (RFC 7396). For another executor the old members must go: null removes
 * one. */
static bool drop_old_config(cJSON *config, const cJSON *job)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, json_get(job, "config"))
        if (json_get(config, member->string) == NULL && cJSON_AddNullToObject(config, member->string) == NULL)
            return false;
    return true;
}

static int patch_executor(struct invocation *invocation, const char *path, cJSON *patch, struct executor_flags *flags)
{
    auto_json cJSON *job = NULL;
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path}, &job, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    executor_flags_keep_ssh(flags, job);

    char name[256];
    const char *wanted = flags->name;
    if (flags->shorthand != NULL) {
        code = find_shorthand(invocation, flags->shorthand, name, sizeof name);
        if (code != EXIT_CODE_OK)
            return code;
        wanted = name;
    }

    const char *present = json_get_string(job, "executor");
    bool other = present == NULL || strcmp(present, wanted) != 0;
    bool done = flags->config != NULL || (flags->config = cJSON_CreateObject()) != NULL;
    if (done && other)
        done = drop_old_config(flags->config, job);
    flags->shorthand = NULL;
    flags->name = wanted;
    done = done && add_executor(patch, flags);
    if (done)
        return EXIT_CODE_OK;
    return complain_no_memory();
}

/* `job`: the answer to the change. */
static int force_handover(struct invocation *invocation, const char *reference, cJSON *job)
{
    cJSON *answer = NULL;
    const char *id = json_get_string(job, "id");
    const int code = copies_force_handover(invocation, id != NULL ? id : reference, &answer);
    if (json_get_int(answer, "hosts", 0) > 0)
        complain(NULL, "the job does not wait for its old hosts; until they are back, a due time may run twice");
    cJSON_DeleteItemFromObjectCaseSensitive(job, "handover");
    cJSON_Delete(answer);
    return code;
}

/* The patch gets whole lists, so it must be sent with the ETag: another change in between would be lost. */
static int patch_items(struct invocation *invocation, const char *path, cJSON *patch, char ret_etag[128])
{
    struct error err;
    cJSON *job = NULL;
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path}, &job, ret_etag);
    if (code == EXIT_CODE_OK && job_flags_items(&invocation->arguments, job, patch, &err) != STATUS_OK)
        code = complain_input(&err);
    if (code == EXIT_CODE_OK && patch->child == NULL)
        code = show_job_done(invocation, job, "is unchanged");
    cJSON_Delete(job);
    return code;
}

static int send_patch(struct invocation *invocation, const char *reference, cJSON *patch,
                      struct executor_flags *executor)
{
    struct buffer path;
    char etag[128] = "";
    cJSON *answer = NULL;
    bool dry_run = arguments_switch(&invocation->arguments, "dry-run", false);
    int code = EXIT_CODE_OK;
    api_path(&path, "jobs", reference, NULL);
    if (executor->name != NULL || executor->shorthand != NULL)
        code = patch_executor(invocation, path.data, patch, executor);
    else if (!add_executor(patch, executor))
        code = EXIT_CODE_REFUSED;
    const bool has_items = job_flags_have_items(&invocation->arguments);
    if (code == EXIT_CODE_OK && has_items)
        code = patch_items(invocation, path.data, patch, etag);
    const bool is_unchanged = has_items && patch->child == NULL;
    if (code == EXIT_CODE_OK && dry_run)
        query_append(&path, "dry_run", "true");
    const struct request request = {.method = "PATCH", .path = path.data, .if_match = etag[0] != '\0' ? etag : NULL};
    if (code == EXIT_CODE_OK && !is_unchanged)
        code = send_job(invocation, NULL, &request, patch, &answer, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK || is_unchanged)
        return code;
    const bool has_several = invocation->arguments.operand_count > 1;
    const char *prefix = has_several ? json_get_string(answer, "name") : NULL;
    show_warnings_as_flags(prefix, answer);
    warn_of_user_flag(invocation, prefix, answer);
    job_flags_hint_at_items(&invocation->arguments, answer);
    locks_warn_of_typos(invocation, answer);
    if (!dry_run && arguments_switch(&invocation->arguments, "force", false))
        code = force_handover(invocation, reference, answer);
    const char *what = dry_run ? "is valid and would be updated" : "updated";
    auto_json cJSON *overview = NULL; /* its summary names the last due time */
    const bool sets_end = !dry_run && json_get_string(patch, "end_at") != NULL;
    if (sets_end && invocation->format == FORMAT_TABLE)
        overview = rest_peek(invocation, "jobs", json_get_text(answer, "name"), "?overview=true&consistent=true");
    if (code == EXIT_CODE_OK && (json_get(patch, "schedule") != NULL || overview != NULL))
        code = show_job_with_schedule(invocation, answer, what, overview);
    else if (code == EXIT_CODE_OK)
        code = show_job_done(invocation, answer, what);
    if (arguments_has(&invocation->arguments, "command") || arguments_has(&invocation->arguments, "user"))
        job_view_check_start(invocation, answer);
    if (cJSON_HasObjectItem(answer, "handover"))
        complain(
            NULL,
            "the job starts again when its old hosts have given it up and, unless it allows overlaps, their runs have ended; job update --force does not wait");
    if (!dry_run)
        open_runs_tell_of_change(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* For a job on hosts, --placement all must mean all of its hosts, and not all nodes. */
static int ask_for_hosts(struct invocation *invocation, const char *reference, bool *ret_has_hosts)
{
    struct buffer path;
    cJSON *job = NULL;
    api_path(&path, "jobs", reference, NULL);
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &job, NULL);
    *ret_has_hosts = job_hosts(job) != NULL;
    cJSON_Delete(job);
    buffer_deinit(&path);
    return code;
}

enum use_of_tags { TAGS_ARE_ADDED, TAGS_SELECT };

static int update_from_flags(struct invocation *invocation, const char *reference, enum use_of_tags use_of_tags)
{
    struct executor_flags executor;
    struct error err;
    cJSON *patch;
    bool has_hosts = false;
    int code = job_flags_have_placement(&invocation->arguments) ? ask_for_hosts(invocation, reference, &has_hosts)
                                                                : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;
    if (job_flags_document(&invocation->arguments, has_hosts, &patch, &err) != STATUS_OK)
        return complain_input(&err);
    if (use_of_tags == TAGS_SELECT)
        cJSON_DeleteItemFromObjectCaseSensitive(patch, "tags");
    if (job_flags_executor(&invocation->arguments, &executor, &err) != STATUS_OK) {
        cJSON_Delete(patch);
        return complain_input(&err);
    }
    code = place_times(invocation, reference, patch);
    if (code == EXIT_CODE_OK)
        code = send_patch(invocation, reference, patch, &executor);
    executor_flags_deinit(&executor);
    cJSON_Delete(patch);
    return code;
}

/* The file contains only the changes, not the whole job. */
static int update_from_file(struct invocation *invocation, const char *reference)
{
    struct executor_flags none = {.config = NULL};
    struct manifest manifest;
    int code = read_manifest(invocation, KIND_JOB, false, &manifest);
    if (code != EXIT_CODE_OK)
        return code;
    code = EXIT_CODE_USAGE;
    cJSON *patch = manifest.count == 1 ? cJSON_Duplicate(manifest.items[0].json, true) : NULL;
    if (patch != NULL)
        code = send_patch(invocation, reference, patch, &none);
    else
        complain(NULL, "job update takes one file with the fields to change in one job");
    cJSON_Delete(patch);
    manifest_deinit(&manifest);
    return code;
}

static int force_alone(struct invocation *invocation, const char *reference)
{
    cJSON *job = NULL;
    if (arguments_switch(&invocation->arguments, "dry-run", false))
        return complain_usage("--force alone has no dry run; chronosctl job get shows a pending handover");
    int code = force_handover(invocation, reference, NULL);
    if (code == EXIT_CODE_OK)
        code = host_call(invocation, "GET", "jobs", reference, NULL, NULL, &job);
    if (code == EXIT_CODE_OK)
        code = show_job_done(invocation, job, "waits for no handover");
    cJSON_Delete(job);
    return code;
}

/* Updates each job, also after a failure, and returns the exit code of the first failure. */
static int update_selected(struct invocation *invocation)
{
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < invocation->arguments.operand_count && code != EXIT_CODE_UNREACHABLE; i++) {
        const int one = update_from_flags(invocation, invocation->arguments.operands[i], TAGS_SELECT);
        if (one != EXIT_CODE_OK && one != EXIT_CODE_UNREACHABLE)
            complain(NULL, "job \"%s\" was not updated", invocation->arguments.operands[i]);
        if (code == EXIT_CODE_OK || one == EXIT_CODE_UNREACHABLE)
            code = one;
    }
    return code;
}

static bool is_global_flag(const struct invocation *invocation, const struct flag *flag)
{
    for (const struct flag *global = invocation->set->global_flags; global->name != NULL; global++)
        if (global == flag)
            return true;
    return false;
}

/* Without a job, --tag selects. That takes only the flags about the machine, because with any other flag a forgotten
 * name would give many jobs the same schedule or command. */
static int update_by_tags(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    size_t changes = 0, others = 0;
    for (size_t i = 0; i < arguments->given_count; i++) {
        const struct flag *flag = arguments->given[i].flag;
        const bool is_about_node = strcmp(flag->name, "failover-after") == 0 || strcmp(flag->name, "node") == 0;
        const bool is_no_change = strcmp(flag->name, "tag") == 0 || strcmp(flag->name, "dry-run") == 0;
        const bool is_about_outage =
            strcmp(flag->name, "catchup-window") == 0 || strcmp(flag->name, "missed-run-policy") == 0;
        if (is_about_node || is_about_outage)
            changes++;
        else if (!is_no_change && !is_global_flag(invocation, flag))
            others++;
    }

    const bool selects = arguments_has(arguments, "tag") && changes > 0;
    if (!selects || others > 0)
        return complain_usage("job update needs JOB; --tag selects jobs only for --failover-after, --catchup-window, "
                              "--missed-run-policy and --node");
    return selection_run(invocation, SELECT_JOBS, update_selected);
}

static int run_job_update(struct invocation *invocation)
{
    if (invocation->arguments.operand_count == 0)
        return update_by_tags(invocation);

    char reference[REFERENCE_SIZE];
    const char *flag = first_job_flag(invocation);
    bool file = arguments_has(&invocation->arguments, "file");
    if (flag == NULL && !file && !arguments_switch(&invocation->arguments, "force", false))
        return complain_usage("job update needs a field to change: --schedule, --command, ...; see chronosctl job "
                              "update --help");
    if (flag != NULL && file)
        return complain_usage("--%s and -f exclude each other: write it into the file", flag);
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code != EXIT_CODE_OK)
        return code;
    if (flag == NULL && !file)
        return force_alone(invocation, reference);
    return file ? update_from_file(invocation, reference) : update_from_flags(invocation, reference, TAGS_ARE_ADDED);
}

/* --- flags and help --- */

const struct command command_job_create = {
    .group = "job",
    .name = "create",
    .operands = "NAME or -f FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = job_flags,
    .sections = job_flag_sections,
    .run = run_job_create,
    .summary = "Create a job from flags, or the jobs of files",
    .examples =
        "chronosctl job create --name nightly --schedule '0 4 * * *' --timezone Europe/Berlin --command 'make report'\n"
        "chronosctl job create dump --schedule @daily --command 'pg_dump shop | gzip > shop.gz'\n"
        "chronosctl job create --name ping --schedule '@every 30s' --webhook https://example.com/ping --method POST\n"
        "chronosctl job create trim --schedule @weekly --command 'fstrim -a' --hosts 'web-*' --placement all\n"
        "chronosctl job create -f jobs.yaml --dry-run\n",
    .details =
        "A file holds one job, a list of jobs, or \"jobs:\" with a list. YAML files may have several documents:\n"
        "  name: nightly\n"
        "  schedule: \"0 2 * * *\"\n"
        "  command: make report\n",
};

const struct command command_job_update = {
    .group = "job",
    .name = "update",
    .operands = "JOB",
    .operands_max = 1,
    .flags = job_update_flags,
    .sections = job_flag_sections,
    .run = run_job_update,
    .summary = "Change the given fields of a job",
    .examples = "chronosctl job update nightly --schedule '30 2 * * *'\n"
                "chronosctl job update nightly --run-timeout 10m --max-attempts 3 --dry-run\n"
                "chronosctl job update nightly --add-notify chat --remove-lock database --remove-tag team\n"
                "chronosctl job update --tag crontab=web-1 --missed-run-policy execute_one --catchup-window 1m\n",
    .details =
        "All other fields stay as they are. --tag, --placement-tag, --host-tag, --env and --header add to the current values.\n"
        "--notify, --lock, --depends-on and the other lists are replaced as a whole, and the command prints what it removed.\n"
        "--add-FLAG and --remove-FLAG change one item.\n"
        "Without JOB, --tag selects the jobs; then only --failover-after, --catchup-window, --missed-run-policy and --node are allowed.\n"
        "If --command, --webhook or --executor change the executor, the options of the old one are deleted.\n",
};
