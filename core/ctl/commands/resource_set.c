/* lock and notifier set, and what calendar_set.c shares with them. */
#include "ctl/commands/resource_set.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/resources.h"
#include "ctl/manifest/job_match.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/options/forms.h"
#include "ctl/client/resolve.h"
#include "ctl/commands/notifier/mail_flags.h"
#include "ctl/commands/notifier/test.h"

enum { MORE_SIZE = 128 };

/* --- from files --- */

static int store_item(struct invocation *invocation, const struct manifest_item *item, const char *name)
{
    char etag[128];
    cJSON *present, *document;
    int code = resource_find(invocation, item->kind, name, &present, etag);
    cJSON_Delete(present);
    if (code != EXIT_CODE_OK)
        return code;
    document = cJSON_Duplicate(item->json, true);
    if (document == NULL)
        return complain_no_memory();
    cJSON_DeleteItemFromObjectCaseSensitive(document, "name"); /* the path has it */
    code = resource_store(invocation, item->kind, name, etag, document, NULL);
    cJSON_Delete(document);
    return code;
}

int resource_store_manifest(struct invocation *invocation, enum kind kind, struct manifest *manifest)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *name = arguments->operand_count > 0 ? arguments->operands[0] : NULL;
    int code = EXIT_CODE_OK;
    if (kind != KIND_NOTIFIER && resource_has_scope_flags(arguments))
        code = complain_usage("-f replaces the whole %s: write its tags into the file", kinds[kind].noun);
    else if (kind == KIND_CALENDAR &&
             (arguments_switch(arguments, "add", false) || arguments_has(arguments, "timezone")))
        code = complain_usage("-f replaces the whole calendar: write days and time zone into the file");
    else if (name != NULL && manifest->count != 1)
        code = complain_usage("the file holds %zu %s; without a name, %s set -f stores all of them", manifest->count,
                              kinds[kind].list, kinds[kind].noun);
    for (size_t i = 0; i < manifest->count && code == EXIT_CODE_OK; i++)
        if (manifest->items[i].kind != kind)
            code = complain_usage("%s: this is not a %s; job apply -f takes files with several kinds",
                                  manifest->items[i].label, kinds[kind].noun);
    for (size_t i = 0; i < manifest->count && code != EXIT_CODE_UNREACHABLE && code != EXIT_CODE_USAGE; i++) {
        const struct manifest_item *item = &manifest->items[i];
        int one = store_item(invocation, item, name != NULL ? name : json_get_string(item->json, "name"));
        code = one == EXIT_CODE_UNREACHABLE || code == EXIT_CODE_OK ? one : code;
    }
    manifest_deinit(manifest);
    return code;
}

int resource_set_from_files(struct invocation *invocation, enum kind kind)
{
    struct manifest manifest;
    int code = read_manifest(invocation, kind, invocation->arguments.operand_count == 0, &manifest);
    return code == EXIT_CODE_OK ? resource_store_manifest(invocation, kind, &manifest) : code;
}

/* --- from the command line --- */

int resource_get_document(struct invocation *invocation, enum kind kind, cJSON **ret, char etag[128])
{
    const char *name = invocation->arguments.operands[0];
    int code = resource_find(invocation, kind, name, ret, etag);
    if (code != EXIT_CODE_OK)
        return code;
    if (*ret == NULL)
        *ret = cJSON_CreateObject();
    job_strip(*ret);
    cJSON_DeleteItemFromObjectCaseSensitive(*ret, "name");
    if (*ret == NULL)
        return complain_no_memory();
    code = kind != KIND_NOTIFIER ? resource_put_scope(&invocation->arguments, *ret) : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        cJSON_Delete(*ret);
    return code;
}

int resource_check_operands(const struct invocation *invocation, enum kind kind, const char *example)
{
    if (invocation->arguments.operand_count > 0)
        return EXIT_CODE_OK;
    return complain_usage("%s set needs a name, as in `chronosctl %s set %s`; or -f FILE", kinds[kind].noun,
                          kinds[kind].noun, example);
}

/* Sets a member; takes `value`. */
static bool put(cJSON *object, const char *name, cJSON *value)
{
    cJSON_DeleteItemFromObjectCaseSensitive(object, name);
    if (value != NULL && cJSON_AddItemToObject(object, name, value))
        return true;
    cJSON_Delete(value);
    return false;
}

/* --- locks --- */

static int run_lock_set(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *operand = arguments->operand_count > 1 ? arguments->operands[1] : NULL;
    char etag[128], more[MORE_SIZE];
    cJSON *lock;
    int64_t capacity = arguments_number(arguments, "capacity", 1);
    int size = 0;
    if (arguments_has(arguments, "file"))
        return operand == NULL && !arguments_has(arguments, "capacity")
                   ? resource_set_from_files(invocation, KIND_LOCK)
                   : complain_usage("-f and a capacity exclude each other: write it into the file");
    int code = resource_check_operands(invocation, KIND_LOCK, "database 3");
    if (code == EXIT_CODE_OK && operand != NULL &&
        (sscanf(operand, "%9" SCNd64 "%n", &capacity, &size) != 1 || operand[size] != '\0' ||
         arguments_has(arguments, "capacity")))
        code = complain_usage("lock set takes one capacity, a whole number such as 3; what is \"%s\"?", operand);
    if (code == EXIT_CODE_OK)
        code = resource_get_document(invocation, KIND_LOCK, &lock, etag);
    if (code != EXIT_CODE_OK)
        return code;
    if (operand == NULL && !arguments_has(arguments, "capacity") && resource_has_scope_flags(arguments))
        capacity = json_get_int(lock, "capacity", 1);
    (void)snprintf(more, sizeof more, "capacity %" PRId64, capacity);
    code = put(lock, "capacity", cJSON_CreateNumber((double)capacity))
               ? resource_store(invocation, KIND_LOCK, arguments->operands[0], etag, lock, more)
               : complain_no_memory();
    cJSON_Delete(lock);
    return code;
}

/* --- notifiers --- */

/* Appends the events of each use of the flag, as in --on failed,missed --on recovered. False: out of memory. */
static bool append_events(const struct arguments *arguments, const char *flag, cJSON *events)
{
    size_t cursor = 0;
    const char *text;
    while ((text = arguments_next(arguments, flag, &cursor)) != NULL)
        while (*text != '\0') {
            char event[64];
            size_t size = strcspn(text, ",");
            (void)snprintf(event, sizeof event, "%.*s", (int)size, text);
            if (!cJSON_AddItemToArray(events, cJSON_CreateString(event)))
                return false;
            text += size + (text[size] == ',');
        }
    return true;
}

static bool put_events(const struct arguments *arguments, cJSON *notifier)
{
    if (arguments_has(arguments, "on") && !put(notifier, "on", cJSON_CreateArray()))
        return false;

    cJSON *events = json_get(notifier, "on");
    if (!append_events(arguments, "on", events))
        return false;
    return append_events(arguments, "add-on", events);
}

/* Sets *ret to the form whose flag was given; NULL: none. */
static int find_form(const struct arguments *arguments, const struct notifier_form **ret)
{
    const bool other = arguments_has(arguments, "webhook") || arguments_has(arguments, "command") ||
                       arguments_has(arguments, "executor");
    const char *second = NULL;
    *ret = NULL;
    for (size_t i = 0; i < notifier_form_count && second == NULL; i++) {
        if (!arguments_has(arguments, notifier_forms[i].name))
            continue;
        second = *ret != NULL || other ? notifier_forms[i].name : NULL;
        *ret = &notifier_forms[i];
    }
    if (second == NULL && (*ret != NULL || other))
        second = mail_flags_first(arguments);
    if (second != NULL)
        return complain_usage("--%s and another destination exclude each other: create a second notifier", second);
    return EXIT_CODE_OK;
}

/* Commas separate addresses, as in cron's MAILTO. */
static bool add_addresses(const char *text, cJSON *list)
{
    for (;;) {
        const size_t size = strcspn(text, ",");
        char *address = strndup(text, size);
        if (address == NULL)
            return false;

        const bool is_added = cJSON_AddItemToArray(list, cJSON_CreateString(address));
        free(address);
        if (!is_added || text[size] == '\0')
            return is_added;
        text += size + 1;
        text += strspn(text, " ");
    }
}

static bool put_addresses(const struct arguments *arguments, cJSON *config)
{
    size_t cursor = 0;
    const char *address;
    cJSON *list = cJSON_CreateArray();
    if (list == NULL)
        return false;
    while ((address = arguments_next(arguments, "email", &cursor)) != NULL)
        if (!add_addresses(address, list)) {
            cJSON_Delete(list);
            return false;
        }
    return put(config, "to", list);
}

static bool put_form(const struct arguments *arguments, const struct notifier_form *form, cJSON *config)
{
    return put(config, "form", cJSON_CreateString(form->name)) &&
           put(config, form->member, cJSON_CreateString(arguments_text(arguments, form->name))) &&
           (json_get(config, "url") != NULL || put(config, "url", cJSON_CreateString(form->url)));
}

/* The config that the flags change: that of the notifier if it has this executor already. */
static cJSON *take_config(cJSON *notifier, const char *executor)
{
    const bool same = executor != NULL && json_has_string(notifier, "executor", executor);
    return same ? cJSON_DetachItemFromObjectCaseSensitive(notifier, "config") : cJSON_CreateObject();
}

/* Returns `config`; NULL: out of memory, and it is freed. A null removes an option. */
static cJSON *merge_config(cJSON *config, cJSON *given)
{
    for (cJSON *member = given != NULL ? given->child : NULL, *next; member != NULL; member = next) {
        next = member->next;
        (void)cJSON_DetachItemViaPointer(given, member); /* `member` itself */
        cJSON_DeleteItemFromObjectCaseSensitive(config, member->string);
        if (cJSON_IsNull(member)) {
            cJSON_Delete(member);
        } else if (config == NULL || !cJSON_AddItemToObject(config, member->string, member)) {
            cJSON_Delete(member);
            cJSON_Delete(config);
            return NULL;
        }
    }
    return config;
}

static bool is_option_among(const cJSON *options, const char *name)
{
    const cJSON *option;
    cJSON_ArrayForEach(option, options) {
        const char *path = json_get_text(option, "name"); /* such as "tls.ca_file" */
        if (strcspn(path, ".") == strlen(name) && strncmp(path, name, strlen(name)) == 0)
            return true;
    }
    return false;
}

/* Removes the stored options that a new version of the executor has dropped, because the node would refuse them. */
static void drop_unknown_options(struct invocation *invocation, const char *executor, cJSON *config)
{
    if (cJSON_GetArraySize(config) == 0)
        return;

    auto_json cJSON *described = rest_peek(invocation, "executors", executor, NULL);
    const cJSON *options = json_get(json_get(described, "config"), "options");
    if (!cJSON_IsArray(options))
        return;

    for (cJSON *member = config->child, *next; member != NULL; member = next) {
        next = member->next;
        if (is_option_among(options, member->string))
            continue;
        inform("leaving out the option \"%s\", which the executor %s does not have", member->string, executor);
        cJSON_Delete(cJSON_DetachItemViaPointer(config, member));
    }
}

static int put_executor(struct invocation *invocation, cJSON *notifier)
{
    const struct arguments *arguments = &invocation->arguments;
    struct executor_flags flags;
    struct error err;
    const struct notifier_form *form;
    int code = find_form(arguments, &form);
    if (code != EXIT_CODE_OK)
        return code;
    if (job_flags_executor(arguments, &flags, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    executor_flags_keep_ssh(&flags, notifier);
    const bool is_smtp = mail_flags_first(arguments) != NULL;
    const char *shorthand = form != NULL ? "webhook" : flags.shorthand;
    const char *executor = is_smtp ? "smtp" : flags.name;
    if (shorthand == NULL && executor == NULL && flags.config == NULL)
        return EXIT_CODE_OK;
    if (shorthand == NULL && executor == NULL) /* --config alone */
        executor = json_get_string(notifier, "executor");
    cJSON *config = take_config(notifier, executor), *name = NULL;
    if (shorthand == NULL && flags.config != NULL)
        drop_unknown_options(invocation, executor, config);
    if (is_smtp)
        code = mail_flags_put(arguments, config);
    config = merge_config(config, flags.config);
    executor_flags_deinit(&flags);
    bool done = config != NULL && (form == NULL || put_form(arguments, form, config)) &&
                (!arguments_has(arguments, "email") || put_addresses(arguments, config));
    if (done && is_smtp && code == EXIT_CODE_OK)
        code = mail_flags_check(config);
    if (code != EXIT_CODE_OK) {
        cJSON_Delete(config);
        return code;
    }
    if (done && shorthand == NULL && executor != NULL)
        done = (name = cJSON_CreateString(executor)) != NULL;
    cJSON_DeleteItemFromObjectCaseSensitive(notifier, "executor"); /* `executor` may be its text */
    cJSON_DeleteItemFromObjectCaseSensitive(notifier, "config");
    if (!done) {
        cJSON_Delete(config);
        return complain_no_memory();
    }
    done = name == NULL || put(notifier, "executor", name);
    return put(notifier, shorthand != NULL ? shorthand : "config", config) && done ? EXIT_CODE_OK
                                                                                   : complain_no_memory();
}

/* "0s" and "none" remove a field. */
static bool put_threshold_and_report(const struct arguments *arguments, cJSON *notifier)
{
    static const char *const texts[][2] = {
        {"notify-after", "notify_after"}, {"report", "report"}, {"report-at", "report_at"}, {"timezone", "timezone"}};
    bool done = true;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (arguments_has(arguments, texts[i][0]))
            done &= put(notifier, texts[i][1], cJSON_CreateString(arguments_text(arguments, texts[i][0])));

    const int64_t failures = arguments_number(arguments, "notify-after-failures", -1);
    if (failures > 0)
        done &= put(notifier, "notify_after_failures", cJSON_CreateNumber((double)failures));
    if (failures == 0)
        cJSON_DeleteItemFromObjectCaseSensitive(notifier, "notify_after_failures");
    if (arguments_duration(arguments, "notify-after", -1) == 0)
        cJSON_DeleteItemFromObjectCaseSensitive(notifier, "notify_after");
    if (json_has_string(notifier, "report", "none"))
        for (size_t i = 1; i < sizeof texts / sizeof *texts; i++)
            cJSON_DeleteItemFromObjectCaseSensitive(notifier, texts[i][1]);
    return done;
}

static int put_notifier_flags(struct invocation *invocation, cJSON *notifier)
{
    const struct arguments *arguments = &invocation->arguments;
    struct error err;
    const bool has_events = arguments_has(arguments, "on") || cJSON_IsArray(json_get(notifier, "on"));
    if (arguments_has(arguments, "add-on") && !has_events)
        return complain_usage("--add-on changes an existing notifier; check its name, or create it with --on");

    bool done = put_events(arguments, notifier);
    done &= put_threshold_and_report(arguments, notifier);
    if (done && arguments_has(arguments, "repeat"))
        done = put(notifier, "repeat", cJSON_CreateBool(arguments_switch(arguments, "repeat", true)));
    if (done && arguments_has(arguments, "skip-empty"))
        done = put(notifier, "skip_empty", cJSON_CreateBool(arguments_switch(arguments, "skip-empty", true)));
    if (done && arguments_has(arguments, "last-lines"))
        done = put(notifier, "output", cJSON_CreateBool(arguments_switch(arguments, "last-lines", true)));
    if (done && arguments_has(arguments, "group-wait"))
        done = put(notifier, "group_wait", cJSON_CreateString(arguments_text(arguments, "group-wait")));
    if (done && arguments_has(arguments, "description"))
        done = put(notifier, "description", cJSON_CreateString(arguments_text(arguments, "description")));
    if (!done)
        return complain_no_memory();
    if (job_flags_tags(arguments, notifier, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    return put_executor(invocation, notifier);
}

static bool can_send(const cJSON *notifier)
{
    static const char *const members[] = {"executor", "webhook", "command"};
    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        if (json_get(notifier, members[i]) != NULL)
            return true;
    return false;
}

static int complain_of_no_destination(void)
{
    struct buffer forms;
    buffer_init(&forms, OUT_BYTES_MAX);
    for (size_t i = 0; i < notifier_form_count; i++)
        buffer_appendf(&forms, "--%s, ", notifier_forms[i].name);
    int code = complain_usage("a new notifier needs a destination: %s--email, --webhook, --command or --executor",
                              forms.data != NULL ? forms.data : "");
    buffer_deinit(&forms);
    return code;
}

/* Adds the notifier to `notify` of the job, unless it is there. */
static int add_to_job(struct invocation *invocation, const char *text, const char *notifier)
{
    char reference[REFERENCE_SIZE], etag[128];
    cJSON *job = NULL, *patch = cJSON_CreateObject(), *changed = NULL, *names = cJSON_AddArrayToObject(patch, "notify");
    const cJSON *name;
    struct buffer path;
    int code = names != NULL ? resolve_job(invocation, text, reference) : complain_no_memory();
    api_path(&path, "jobs", code == EXIT_CODE_OK ? reference : NULL, NULL);
    if (code == EXIT_CODE_OK)
        code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &job, etag);
    bool is_there = false, is_whole = true;
    cJSON_ArrayForEach(name, json_get(job, "notify")) {
        is_there = is_there || (cJSON_IsString(name) && strcmp(name->valuestring, notifier) == 0);
        is_whole = is_whole && cJSON_AddItemToArray(names, cJSON_Duplicate(name, true));
    }
    if (code == EXIT_CODE_OK && !is_there)
        code =
            is_whole && cJSON_AddItemToArray(names, cJSON_CreateString(notifier))
                ? send_job(invocation, NULL, &(struct request){.method = "PATCH", .path = path.data, .if_match = etag},
                           patch, &changed, NULL)
                : complain_no_memory();
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "job \"%s\" uses notifier \"%s\"\n", reference, notifier);
    buffer_deinit(&path);
    cJSON_Delete(changed);
    cJSON_Delete(patch);
    cJSON_Delete(job);
    return code;
}

/* Without tags it would cover all jobs. The server gives it the tags of a token that has some. */
static int limit_to_named_jobs(struct invocation *invocation, cJSON *notifier)
{
    cJSON *caller = NULL;
    int code =
        rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/session"}, &caller, NULL);
    if (code == EXIT_CODE_OK && cJSON_GetArraySize(json_get(caller, "tags")) == 0) {
        cJSON *tags = cJSON_CreateObject();
        const bool is_whole = cJSON_AddStringToObject(tags, "notify", invocation->arguments.operands[0]) != NULL;
        code = put(notifier, "tags", tags) && is_whole ? EXIT_CODE_OK : complain_no_memory();
    }
    cJSON_Delete(caller);
    return code;
}

static int set_notifier(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    char etag[128];
    cJSON *notifier;
    if (arguments_has(arguments, "file"))
        return resource_set_from_files(invocation, KIND_NOTIFIER);
    int code = resource_check_operands(invocation, KIND_NOTIFIER, "ops --on failed --slack URL");
    if (code == EXIT_CODE_OK)
        code = resource_get_document(invocation, KIND_NOTIFIER, &notifier, etag);
    if (code != EXIT_CODE_OK)
        return code;
    code = put_notifier_flags(invocation, notifier);
    if (code == EXIT_CODE_OK && *etag == '\0' && !can_send(notifier))
        code = complain_of_no_destination();
    if (code == EXIT_CODE_OK && *etag == '\0' && arguments_has(arguments, "job") && !arguments_has(arguments, "tag"))
        code = limit_to_named_jobs(invocation, notifier);
    if (code == EXIT_CODE_OK)
        code = resource_store(invocation, KIND_NOTIFIER, arguments->operands[0], etag, notifier, NULL);
    cJSON_Delete(notifier);
    return code;
}

static int run_notifier_set(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool tests = arguments_switch(arguments, "test", false);
    size_t cursor = 0;
    if ((tests || arguments_has(arguments, "job")) &&
        (arguments_has(arguments, "file") || arguments_has(arguments, "dry-run")))
        return complain_usage("--job and --test cannot be combined with -f or --dry-run");
    int code = set_notifier(invocation);
    for (const char *job; code == EXIT_CODE_OK && (job = arguments_next(arguments, "job", &cursor)) != NULL;)
        code = add_to_job(invocation, job, arguments->operands[0]);
    return code == EXIT_CODE_OK && tests ? notifier_test_any_node(invocation, true) : code;
}

/* --- flags and help --- */

const struct command command_lock_list = {
    .group = "lock",
    .name = "list",
    .operands = "",
    .flags = wide_flags,
    .run = run_resource_list,
    .summary = "List locks, their jobs, and the runs that hold them or wait",
    .examples = "chronosctl lock list\n",
    .details = "A lock that was never set has capacity 1. With -o, such a lock is listed only while runs use it.\n",
};

const struct command command_lock_get = {
    .group = "lock",
    .name = "get",
    .operands = "LOCK",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_resource_get,
    .summary = "Show a lock",
    .examples = "chronosctl lock get database\n",
};

static const struct flag lock_flags[] = {
    {"capacity", 0, FLAG_NUMBER, "N", "another way to give CAPACITY"},
    SCOPE_FLAGS,
    DOCUMENTS_FLAG,
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_lock_set = {
    .group = "lock",
    .name = "set",
    .operands = "LOCK [CAPACITY]",
    .operands_max = 2,
    .flags = lock_flags,
    .run = run_lock_set,
    .summary = "Set how many runs may hold a lock: 1 is a mutex, more a semaphore",
    .examples = "chronosctl lock set database 3\n",
    .details = "Jobs name the lock in locks. Without this command, one run holds it at a time.\n",
};

const struct command command_lock_delete = {
    .group = "lock",
    .name = "delete",
    .operands = "LOCK...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_resource_delete,
    .summary = "Delete locks",
    .examples = "chronosctl lock delete database\n",
    .details =
        "Jobs that name a deleted lock still share it, one run at a time. A lock with tags is not deleted while jobs name it.\n",
};

const struct command command_notifier_list = {
    .group = "notifier",
    .name = "list",
    .operands = "",
    .flags = wide_flags,
    .run = run_resource_list,
    .summary = "List notifiers",
    .examples = "chronosctl notifier list\n",
};

const struct command command_notifier_get = {
    .group = "notifier",
    .name = "get",
    .operands = "NOTIFIER",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_resource_get,
    .summary = "Show a notifier and its newest notifications",
    .examples = "chronosctl notifier get ops\n",
};

static const struct flag flags_before_forms[] = {
    {"on", 0, FLAG_LIST, "EVENT[,EVENT...]", "events to send (default: all but blocked, unusual, success and report)"},
    {"add-on", 0, FLAG_LIST, "EVENT[,EVENT...]", "send these events too, and keep the others"},
    JOB_TAG_FLAG,
    {"notify-after-failures", 0, FLAG_NUMBER, "N", "notify only after N failures in a row; 0 removes it"},
    {"notify-after", 0, FLAG_DURATION, "DURATION", "notify only when a problem has lasted this long; 0s removes it"},
    {"report", 0, FLAG_TEXT, "PERIOD", "also send a report: daily, weekly (on Mondays) or none"},
    {"report-at", 0, FLAG_TEXT, "HH:MM", "time of the report (default 08:00)"},
    {"timezone", 0, FLAG_TEXT, "ZONE", "time zone of the report"},
};
static const struct flag flags_after_forms[] = {
    {"email", 0, FLAG_LIST, "ADDRESS", "recipient of e-mail; repeatable"},
    {"smtp", 0, FLAG_TEXT, "URL", "mail server: smtp://[USER@]HOST[:PORT] with STARTTLS, or smtps://... with TLS"},
    {"sender", 0, FLAG_TEXT, "ADDRESS", "sender of e-mail"},
    {"password", 0, FLAG_TEXT, "REFERENCE", "password of the mail server's user: '${var:NAME}' or '${file:/path}'"},
    {"tls", 0, FLAG_TEXT, "MODE", "none turns STARTTLS off, as for smtp://localhost"},
    {"webhook", 0, FLAG_TEXT, "URL", "URL that gets the events as JSON"},
    {"method", 0, FLAG_TEXT, "METHOD", "HTTP method of the webhook (default POST)"},
    {"header", 0, FLAG_LIST, "'NAME: VALUE'", "HTTP header of the webhook; repeatable"},
    {"body", 0, FLAG_TEXT, "TEXT", "request body of the webhook, with placeholders such as {{.Event}}"},
    {"command", 0, FLAG_TEXT, "CMD", "command for the shell, with variables such as $CHRONOS_EVENT"},
    {"executor", 0, FLAG_TEXT, "NAME", "another executor, with its options in --config"},
    {"config", 0, FLAG_TEXT, "JSON", "options of the executor to change, as an object; null removes one"},
    {"description", 0, FLAG_TEXT, "TEXT", "text for people"},
    {"repeat", 0, FLAG_SWITCH, NULL, "notify of each failure, not only the first one in a row"},
    {"last-lines", 0, FLAG_SWITCH, NULL, "add the last lines of output to the message about a failure or a warning"},
    {"skip-empty", 0, FLAG_SWITCH, NULL, "send the event success only for a run that has output"},
    {"group-wait", 0, FLAG_DURATION, "DURATION", "combine the events within this time into one message (default 10s)"},
    {"job", 'j', FLAG_LIST, "JOB",
     "report this job; a new notifier then reports no other jobs, unless you add --tag; repeatable"},
    {"test", 0, FLAG_SWITCH, NULL, "then send a test notification; exit code 4 if its first attempt fails"},
    DOCUMENTS_FLAG,
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

enum {
    BEFORE_COUNT = sizeof flags_before_forms / sizeof *flags_before_forms,
    AFTER_COUNT = sizeof flags_after_forms / sizeof *flags_after_forms,
};
static struct flag notifier_flags[BEFORE_COUNT + NOTIFIER_FORMS_MAX + AFTER_COUNT];

/* Runs before main, so that the constant row of the command can point to notifier_flags. */
__attribute__((constructor)) static void fill_notifier_flags(void)
{
    struct flag *out = notifier_flags + BEFORE_COUNT;
    memcpy(notifier_flags, flags_before_forms, sizeof flags_before_forms);
    for (const struct notifier_form *form = notifier_forms; form < notifier_forms + notifier_form_count; form++)
        *out++ = (struct flag){form->name, 0, FLAG_TEXT, form->flag_value, form->flag_help};
    memcpy(out, flags_after_forms, sizeof flags_after_forms);
}

const struct command command_notifier_set = {
    .group = "notifier",
    .name = "set",
    .operands = "NOTIFIER",
    .operands_max = 1,
    .flags = notifier_flags,
    .sections =
        (const struct flag_section[]){
            {"Which events", "on"}, {"Where to send them", "slack"}, {"Other flags", "description"}, {NULL, NULL}},
    .run = run_notifier_set,
    .summary = "Create a notifier, or change the given fields",
    .examples =
        "chronosctl notifier set ops --on failed,missed --slack https://hooks.slack.com/services/...\n"
        "chronosctl notifier set mail --email ops@example.com --smtp smtp://mail.example.com --sender cron@example.com\n"
        "chronosctl notifier set backend --tag team=backend --command 'notify-team \"$CHRONOS_EVENT\"'\n"
        "chronosctl notifier set chat --job backup --slack '${file:/etc/chronos/secrets/slack}' --test\n",
    .details =
        "Events: failed, recovered, missed, running_too_long, silent, held, approval, deadline_at_risk, deadline_missed,\n"
        "blocked, early_warning, warning, unusual, success and report. The word recommended means the default events.\n"
        "By default, PagerDuty gets no approval, early_warning and warning, because nothing resolves those.\n",
};

static const struct flag delete_flags[] = {
    {"yes", 'y', FLAG_SWITCH, NULL, "accepted as in job delete; this command never asks"},
    END_OF_FLAGS,
};

const struct command command_notifier_delete = {
    .group = "notifier",
    .name = "delete",
    .operands = "NOTIFIER...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .flags = delete_flags,
    .run = run_resource_delete,
    .summary = "Delete notifiers, with their unsent notifications",
    .examples = "chronosctl notifier delete ops\n",
};
