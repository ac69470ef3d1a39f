#include "ctl/migrate_dkron.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/secret_reference.h"
#include "ctl/json_size.h"
#include "ctl/migrate_dkron_text.h"
#include "ctl/object_index.h"
#include "ctl/show.h"

enum {
    TEXT_MAX = MIGRATE_TEXT_MAX,
    REMARKS_MAX = 1 << 20,
    ATTEMPTS_LIMIT = 100,
    HTTP_SECONDS = 30,
    YEAR_SECONDS = 365 * 86400
};
static const int64_t timeout_max_ms = YEAR_SECONDS * INT64_C(1000);

/* A job of the file, and the job of Chronos that it became. */
struct entry {
    const cJSON *from;
    struct entry *parent;
    struct entry *waiting; /* the dependent that is converted after this one */
    const char *old_name;
    const char *name;     /* of the new job; NULL: it has not been converted, or was left out */
    const char *stranger; /* a parent that is not in the file */
    bool names_parent, is_entered;
};

struct conversion {
    struct migration *migration;
    const char *timezone;
    struct entry *entries;
    int count, without_zone;
};

struct one {
    struct conversion *all;
    struct entry *entry;
    const cJSON *from, *config;
    struct dkron_schedule schedule;
    struct buffer remarks; /* each after a newline */
    const char *refused;   /* why it is left out */
};

/* "" and null count as absent. */
static const char *text_of(const cJSON *object, const char *name)
{
    const char *text = member_string(object, name);
    return text != NULL && *text != '\0' ? text : NULL;
}

static const cJSON *member(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

static void remark(struct one *one, bool condition, const char *sentence)
{
    if (condition)
        buffer_appendf(&one->remarks, "\n%s", sentence);
}

static bool is_one_of(const char *text, const char *const *words)
{
    while (*words != NULL && strcmp(*words, text) != 0)
        words++;
    return *words != NULL;
}

/* Text that Chronos could read as a reference to a secret stays text. */
static cJSON *literal_of(const char *text)
{
    struct buffer escaped;
    buffer_init(&escaped, 2 * TEXT_MAX);
    secret_text_escape(&escaped, text);
    cJSON *literal = cJSON_CreateString(escaped.data != NULL ? escaped.data : "");
    buffer_deinit(&escaped);
    return literal;
}

static void add_text(cJSON *to, const char *name, const char *text)
{
    cJSON *literal = literal_of(text);
    if (!cJSON_AddItemToObject(to, name, literal))
        cJSON_Delete(literal);
}

/* Counts values that dkron has within one text. False: the migration has failed. */
static bool spend_values(struct one *one, size_t count)
{
    return migration_spend(one->all->migration, MIGRATE_READ_VALUES, count);
}

static void add_duration(cJSON *to, const char *name, int64_t ms)
{
    char text[DURATION_TEXT_SIZE];
    duration_format(ms < 100 ? 100 : ms < timeout_max_ms ? ms : timeout_max_ms, text);
    (void)cJSON_AddStringToObject(to, name, text);
}

static void remark_unknown(struct one *one, const char *const *known)
{
    const cJSON *option;
    cJSON_ArrayForEach(option, one->config)
        if (!is_one_of(option->string, known) && cJSON_IsString(option) && *option->valuestring != '\0')
            buffer_appendf(&one->remarks, "\nleft out: %s of executor_config", option->string);
}

/* --- executor shell --- */

/* Ignores quotes, so it is never too small. */
static size_t count_words(const char *text)
{
    static const char blanks[] = " \t\r\n";
    size_t count = 0;
    for (; *(text += strspn(text, blanks)) != '\0'; text += strcspn(text, blanks))
        count++;
    return count;
}

static void add_command(struct one *one, cJSON *json)
{
    const char *command = text_of(one->config, "command"), *shell = text_of(one->config, "shell"), *rest = "";
    static const char *const yes[] = {"1", "t", "T", "TRUE", "true", "True", NULL};
    if (command == NULL) {
        one->refused = "it has no command";
    } else if (shell != NULL && is_one_of(shell, yes)) {
        add_text(json, "command", command);
    } else if (spend_values(one, count_words(command))) {
        cJSON *words = command_words(command, &rest);
        one->refused = words == NULL ? "dkron cannot split its command into words" : NULL;
        (void)cJSON_AddStringToObject(json, "executor", "shell");
        (void)cJSON_AddItemToObject(json, "argv", words);
    }
    if (*rest != '\0')
        buffer_appendf(&one->remarks,
                       "\ndkron starts no shell for this command and drops \"%.60s\" at its end: write `command` "
                       "instead of `argv` if you want it",
                       rest);
}

/* "A=1,B=2" */
static void add_environment(struct one *one, cJSON *json)
{
    const char *at = text_of(one->config, "env");
    struct object_index env = {.object = at != NULL ? cJSON_AddObjectToObject(json, "env") : NULL};
    while (at != NULL && *at != '\0' && spend_values(one, 1)) {
        size_t size = strcspn(at, ",");
        char *name = strndup(at, size), *equals = name != NULL ? strchr(name, '=') : NULL;
        if (equals != NULL && equals != name) {
            *equals = '\0';
            (void)object_index_put(&env, name, literal_of(equals + 1));
        } else if (size > 0) {
            buffer_appendf(&one->remarks, "\nleft out: \"%.*s\" of env, which has no \"=\"", (int)size, at);
        }
        free(name);
        at += size + (at[size] == ',');
    }
    object_index_deinit(&env);
}

static void add_stdin(struct one *one, cJSON *json)
{
    const char *payload = text_of(one->config, "payload");
    struct buffer text;
    if (payload == NULL)
        return;
    buffer_init(&text, TEXT_MAX);
    if (base64_text(payload, &text))
        add_text(json, "stdin", text.data != NULL ? text.data : "");
    else
        remark(one, true, "left out: payload, which is no text in base64");
    buffer_deinit(&text);
}

static void add_user(struct one *one, cJSON *json)
{
    const char *user = text_of(one->config, "su");
    if (user == NULL)
        return;
    size_t size = strcspn(user, ":");
    char *name = strndup(user, size);
    (void)cJSON_AddStringToObject(json, "user", name != NULL ? name : "");
    if (user[size] == ':' && user[size + 1] != '\0')
        (void)cJSON_AddStringToObject(json, "group", user + size + 1);
    free(name);
}

static void add_shell(struct one *one, cJSON *json)
{
    static const char *const known[] = {"shell", "command", "env", "cwd", "timeout", "payload", "su", NULL};
    const char *timeout = text_of(one->config, "timeout"), *folder = text_of(one->config, "cwd");
    int64_t ms = timeout_max_ms;
    add_command(one, json);
    add_environment(one, json);
    add_stdin(one, json);
    add_user(one, json);
    if (folder != NULL && *folder == '/')
        add_text(json, "cwd", folder);
    remark(one, folder != NULL && *folder != '/', "left out: cwd, which is no absolute path");
    if (timeout != NULL && !go_duration_read(timeout, &ms))
        one->refused = "dkron refuses its timeout";
    add_duration(json, "timeout", ms == 0 ? timeout_max_ms : ms);
    remark_unknown(one, known);
}

/* --- executor http --- */

/* A JSON list in a text: "[\"Content-Type: text/plain\"]" */
static void add_headers(struct one *one, cJSON *webhook)
{
    const char *text = text_of(one->config, "headers");
    struct error err;
    cJSON *list = NULL;
    struct object_index headers = {.object = NULL};
    const cJSON *item;
    if (text == NULL || !spend_values(one, json_size_of_text(text, strlen(text)).values))
        return;
    bool is_list = json_parse(text, strlen(text), &list, &err) == STATUS_OK && cJSON_IsArray(list);
    if (!is_list) {
        remark(one, true, "left out: headers, which dkron cannot read either");
        cJSON_Delete(list);
        return;
    }
    cJSON_ArrayForEach(item, list) {
        const char *header = cJSON_IsString(item) ? item->valuestring : "", *colon = strchr(header, ':');
        char *name = colon != NULL ? strndup(header, (size_t)(colon - header)) : NULL;
        if (name != NULL && *name != '\0') {
            headers.object = headers.object != NULL ? headers.object : cJSON_AddObjectToObject(webhook, "headers");
            (void)object_index_put(&headers, name, literal_of(colon + 1 + strspn(colon + 1, " \t")));
        }
        free(name);
    }
    object_index_deinit(&headers);
    cJSON_Delete(list);
}

static void add_codes(struct one *one, cJSON *webhook)
{
    const char *at = text_of(one->config, "expectCode");
    remark(one, at == NULL, "dkron takes every answer for a success; Chronos only 2xx, or success_codes");
    cJSON *codes = at != NULL ? cJSON_AddArrayToObject(webhook, "success_codes") : NULL;
    while (at != NULL && *at != '\0' && spend_values(one, 1)) {
        char code[4] = "";
        size_t size = strspn(at, "0123456789");
        if (size == 3) {
            memcpy(code, at, size);
            (void)cJSON_AddItemToArray(codes, cJSON_CreateString(code));
        }
        at += size;
        at += strcspn(at, "0123456789");
    }
    if (codes != NULL && cJSON_GetArraySize(codes) == 0)
        cJSON_DeleteItemFromObjectCaseSensitive(webhook, "success_codes");
}

static void add_tls(struct one *one, cJSON *webhook)
{
    static const char *const names[][2] = {
        {"tlsRootCAsFile", "ca_file"}, {"tlsCertificateFile", "client_cert"}, {"tlsCertificateKeyFile", "client_key"}};
    const char *skip = text_of(one->config, "tlsNoVerifyPeer");
    cJSON *tls = cJSON_CreateObject();
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (text_of(one->config, names[i][0]) != NULL)
            add_text(tls, names[i][1], text_of(one->config, names[i][0]));
    if (skip != NULL && strcmp(skip, "true") == 0)
        (void)cJSON_AddTrueToObject(tls, "skip_verify");
    if (tls != NULL && tls->child != NULL)
        (void)cJSON_AddItemToObject(webhook, "tls", tls);
    else
        cJSON_Delete(tls);
}

static void add_http(struct one *one, cJSON *json)
{
    static const char *const known[] = {"method",
                                        "url",
                                        "headers",
                                        "body",
                                        "timeout",
                                        "expectCode",
                                        "debug",
                                        "tlsNoVerifyPeer",
                                        "tlsRootCAsFile",
                                        "tlsCertificateFile",
                                        "tlsCertificateKeyFile",
                                        NULL};
    const char *url = text_of(one->config, "url"), *method = text_of(one->config, "method"),
               *body = text_of(one->config, "body"), *timeout = text_of(one->config, "timeout");
    cJSON *webhook = cJSON_AddObjectToObject(json, "webhook");
    long seconds = timeout != NULL ? strtol(timeout, NULL, 10) : HTTP_SECONDS;
    one->refused = url == NULL ? "it has no url" : method == NULL ? "it has no method" : NULL;
    if (one->refused != NULL)
        return;
    add_text(webhook, "url", url);
    (void)cJSON_AddStringToObject(webhook, "method", method);
    add_headers(one, webhook);
    bool takes_body = strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0;
    if (body != NULL && takes_body)
        add_text(webhook, "body", body);
    remark(one, body != NULL && !takes_body, "left out: body, which a GET or HEAD has none of");
    add_codes(one, webhook);
    add_tls(one, webhook);
    add_duration(json, "timeout", seconds > 0 && seconds < YEAR_SECONDS ? seconds * INT64_C(1000) : timeout_max_ms);
    remark_unknown(one, known);
}

/* --- the job's own fields --- */

static void add_schedule(struct one *one, cJSON *json)
{
    const char *zone = text_of(one->from, "timezone"), *prefix = one->schedule.timezone.data;
    bool has_prefix = prefix != NULL && *prefix != '\0';
    (void)cJSON_AddStringToObject(json, "schedule", one->schedule.schedule.data);
    (void)cJSON_AddStringToObject(json, "timezone", has_prefix ? prefix : zone != NULL ? zone : one->all->timezone);
    one->all->without_zone += !has_prefix && zone == NULL;
    (void)cJSON_AddStringToObject(json, "dst_gap", "skip");
    (void)cJSON_AddStringToObject(json, "dst_overlap", "both");
    if (one->schedule.fields.has_reading && one->schedule.fields.reading.either_day)
        (void)cJSON_AddStringToObject(json, "day_match", "any");
    remark(one, one->schedule.is_spread, "\"~\" is H in Chronos, which chooses another value than dkron");
}

/* {"role": "web:2"}: on two nodes with role=web. Without a number: on all of them. */
static void add_placement(struct one *one, cJSON *json)
{
    const cJSON *tag;
    long least = 0;
    cJSON *placement = cJSON_CreateObject(), *tags = NULL;
    cJSON_ArrayForEach(tag, member(one->from, "tags")) {
        const char *value = cJSON_IsString(tag) ? tag->valuestring : "", *colon = strrchr(value, ':');
        long count = colon != NULL ? strtol(colon + 1, NULL, 10) : 0;
        char *text = count > 0 ? strndup(value, (size_t)(colon - value)) : strdup(value);
        least = count > 0 && (least == 0 || count < least) ? count : least;
        tags = tags != NULL ? tags : cJSON_AddObjectToObject(placement, "tags");
        (void)cJSON_AddStringToObject(tags, tag->string, text != NULL ? text : "");
        free(text);
    }
    if (least == 0)
        (void)cJSON_AddTrueToObject(placement, "all");
    if (least > 1)
        buffer_appendf(&one->remarks, "\ndkron runs it on %ld nodes at once, Chronos on one of them", least);
    remark(one, least == 0, "as in dkron, every node runs it; remove `all` from `placement` if one is enough");
    remark(one, tags != NULL, "the nodes need these tags: cluster.tags in their configuration");
    if (placement != NULL && placement->child != NULL)
        (void)cJSON_AddItemToObject(json, "placement", placement);
    else
        cJSON_Delete(placement);
}

static void add_retries(const struct one *one, cJSON *json)
{
    const cJSON *retries = member(one->from, "retries");
    double attempts = cJSON_IsNumber(retries) && retries->valuedouble > 0 ? retries->valuedouble + 1 : 1;
    cJSON *policy = cJSON_AddObjectToObject(json, "retry_policy");
    (void)cJSON_AddNumberToObject(policy, "max_attempts", attempts < ATTEMPTS_LIMIT ? attempts : ATTEMPTS_LIMIT);
    if (attempts > 1) { /* dkron repeats at once */
        (void)cJSON_AddStringToObject(policy, "initial_interval", "1s");
        (void)cJSON_AddStringToObject(policy, "max_interval", "1s");
    }
}

static void add_policies(struct one *one, cJSON *json)
{
    const char *concurrency = text_of(one->from, "concurrency");
    bool forbids = concurrency != NULL && strcmp(concurrency, "forbid") == 0;
    (void)cJSON_AddStringToObject(json, "concurrency", forbids ? "forbid" : "allow");
    (void)cJSON_AddStringToObject(json, "missed_run_policy", "ignore");
    add_retries(one, json);
    if (cJSON_IsTrue(member(one->from, "disabled")))
        (void)cJSON_AddFalseToObject(json, "enabled");
}

/* The year 1 is Go's time that was never set. */
static void add_time(const struct one *one, const char *name, cJSON *json, const char *as)
{
    const char *time = text_of(one->from, name);
    if (time != NULL && strncmp(time, "0001-", 5) != 0)
        (void)cJSON_AddStringToObject(json, as, time);
}

static void add_bounds(struct one *one, cJSON *json)
{
    add_time(one, "starts_at", json, "start_at");
    add_time(one, "expires_at", json, "end_at");
    if (!cJSON_IsTrue(member(one->from, "ephemeral")))
        return;
    (void)cJSON_AddNumberToObject(json, "max_runs", 1);
    (void)cJSON_AddStringToObject(json, "after_last", "delete");
    remark(one, true, "dkron deletes it after its first success, Chronos after its first run");
}

static void add_labels(struct one *one, cJSON *json)
{
    const char *title = text_of(one->from, "displayname"), *owner = text_of(one->from, "owner"),
               *mail = text_of(one->from, "owner_email");
    const cJSON *label;
    cJSON *tags = cJSON_CreateObject();
    if (title != NULL)
        (void)cJSON_AddStringToObject(json, "description", title);
    cJSON_ArrayForEach(label, member(one->from, "metadata"))
        if (cJSON_IsString(label))
            (void)cJSON_AddStringToObject(tags, label->string, label->valuestring);
    if (owner != NULL && member(tags, "owner") == NULL)
        (void)cJSON_AddStringToObject(tags, "owner", owner);
    if (tags != NULL && tags->child != NULL)
        (void)cJSON_AddItemToObject(json, "tags", tags);
    else
        cJSON_Delete(tags);
    if (mail != NULL)
        buffer_appendf(&one->remarks,
                       "\nfor mail to %s make a notifier with the executor smtp, and name it in `notify`", mail);
}

/* Chronos keeps the output with each execution; the processor syslog has its own option. */
static void add_processors(struct one *one, cJSON *json, bool is_shell)
{
    const cJSON *processor;
    cJSON_ArrayForEach(processor, member(one->from, "processors")) {
        if (strcmp(processor->string, "syslog") == 0 && is_shell)
            (void)cJSON_AddTrueToObject(json, "syslog");
        else
            buffer_appendf(&one->remarks,
                           "\nleft out: the processor %s; `chronosctl execution output` shows what the job wrote",
                           processor->string);
    }
}

static void add_parent(struct one *one, cJSON *json)
{
    const struct entry *parent = one->entry->parent;
    if (parent != NULL && parent->name != NULL) {
        cJSON *list = cJSON_AddArrayToObject(json, "depends_on");
        (void)cJSON_AddItemToArray(list, cJSON_CreateString(parent->name));
    } else if (parent != NULL || one->entry->stranger != NULL) {
        buffer_appendf(&one->remarks, "\nleft out: its parent %.128s, which is not among these jobs",
                       parent != NULL ? parent->old_name : one->entry->stranger);
    }
}

/* --- one job --- */

static cJSON *make_job(struct one *one)
{
    const char *executor = text_of(one->from, "executor");
    bool is_shell = executor != NULL && strcmp(executor, "shell") == 0;
    cJSON *json = cJSON_CreateObject();
    add_schedule(one, json);
    if (is_shell)
        add_shell(one, json);
    else if (executor != NULL && strcmp(executor, "http") == 0)
        add_http(one, json);
    else
        one->refused = "Chronos has no such executor";
    add_policies(one, json);
    add_bounds(one, json);
    add_placement(one, json);
    add_labels(one, json);
    add_processors(one, json, is_shell);
    add_parent(one, json);
    return json;
}

static void leave_out(const struct one *one, const char *why)
{
    const char *name = text_of(one->from, "name");
    migration_warn(one->all->migration, NULL, 0, "left out: %s: %s", name != NULL ? name : "a job without a name", why);
    one->all->migration->left_out++;
}

static void add_job(struct one *one)
{
    struct migration *migration = one->all->migration;
    struct schedule *schedule;
    struct error err;
    const char *name = text_of(one->from, "name");
    cJSON *json = make_job(one);
    if (one->refused == NULL && migration_schedule(migration, json, &schedule, &err) != STATUS_OK)
        one->refused = err.message;
    else if (one->refused == NULL)
        schedule_free(schedule);
    if (one->refused != NULL) {
        leave_out(one, one->refused);
        cJSON_Delete(json);
        return;
    }
    struct migrated_job *job = migration_add(migration, json, name != NULL ? name : "job", name != NULL ? name : "");
    if (job == NULL)
        return;
    job->reading = one->schedule.fields.reading;
    job->has_reading = one->schedule.fields.has_reading;
    one->entry->name = member_string(job->json, "name");
    migration_warn_lines(migration, job, 0, &one->remarks);
}

static void convert(struct conversion *all, struct entry *entry)
{
    struct one one = {
        .all = all, .entry = entry, .from = entry->from, .config = member(entry->from, "executor_config")};
    const char *schedule = text_of(one.from, "schedule");
    char why[128];
    buffer_init(&one.remarks, REMARKS_MAX);
    if (!dkron_schedule_read(schedule != NULL ? schedule : "@manually", &one.schedule)) {
        (void)snprintf(why, sizeof why, "dkron refuses the %s of \"%.60s\"", one.schedule.fields.refused, schedule);
        leave_out(&one, why);
    } else if (one.schedule.fields.has_reading && !cron_reading_ever_starts(&one.schedule.fields.reading)) {
        leave_out(&one, "its schedule never comes");
    } else {
        add_job(&one);
    }
    dkron_schedule_deinit(&one.schedule);
    buffer_deinit(&one.remarks);
}

/* --- all jobs: a parent stands before its dependents, so that `job apply` finds it --- */

static void link_jobs(struct conversion *all, struct map *by_name)
{
    for (int i = 0; i < all->count; i++) {
        struct entry *entry = &all->entries[i];
        const char *parent = text_of(entry->from, "parent_job");
        const cJSON *child;
        if (parent != NULL)
            entry->parent = map_get(by_name, parent, strlen(parent));
        entry->stranger = entry->parent == NULL ? parent : NULL;
        /* Old versions name only the dependents. */
        cJSON_ArrayForEach(child, member(entry->from, "dependent_jobs")) {
            struct entry *other =
                cJSON_IsString(child) ? map_get(by_name, child->valuestring, strlen(child->valuestring)) : NULL;
            if (other != NULL && other != entry && !other->names_parent)
                other->parent = entry;
        }
    }
}

static void convert_with_parents(struct conversion *all, struct entry *entry)
{
    struct entry *first = NULL;
    for (; entry != NULL && !entry->is_entered; entry = entry->parent) { /* of a cycle: any one is the first */
        entry->is_entered = true;
        entry->waiting = first;
        first = entry;
    }
    for (; first != NULL && all->migration->failed == STATUS_OK; first = first->waiting)
        convert(all, first);
}

static void convert_all(struct conversion *all, const cJSON *list)
{
    struct map by_name;
    const cJSON *from;
    map_init(&by_name);
    cJSON_ArrayForEach(from, list) {
        struct entry *entry = &all->entries[all->count++];
        const char *name = text_of(from, "name");
        *entry = (struct entry){.from = from, .old_name = name, .names_parent = text_of(from, "parent_job") != NULL};
        if (name != NULL && map_put(&by_name, name, strlen(name), entry, NULL) != STATUS_OK)
            all->migration->failed = STATUS_NO_MEMORY;
    }
    link_jobs(all, &by_name);
    for (int i = 0; i < all->count && all->migration->failed == STATUS_OK; i++)
        convert_with_parents(all, &all->entries[i]);
    map_deinit(&by_name);
}

void migrate_dkron(struct migration *migration, const struct migrate_text *text, const char *timezone)
{
    struct conversion all = {.migration = migration, .timezone = timezone};
    struct error err;
    cJSON *json = NULL, *list = NULL;
    if (!migration_spend(migration, MIGRATE_READ_VALUES, json_size_of_text(text->text.data, text->text.size).values))
        return;
    if (json_parse(text->text.data != NULL ? text->text.data : "", text->text.size, &json, &err) != STATUS_OK) {
        migration_warn(migration, NULL, 0, "left out: %s", err.message);
        migration->left_out++;
        return;
    }
    if (cJSON_IsObject(json)) { /* one job, as /v1/jobs/NAME returns it */
        list = cJSON_CreateArray();
        (void)cJSON_AddItemToArray(list, json);
    } else {
        list = json;
    }
    all.entries = calloc((size_t)cJSON_GetArraySize(list) + 1, sizeof *all.entries);
    if (all.entries == NULL)
        migration->failed = STATUS_NO_MEMORY;
    else
        convert_all(&all, cJSON_IsArray(list) ? list : NULL);
    if (all.without_zone > 0)
        migration_note(
            migration,
            "%d job%s no timezone and use%s that of dkron's machine, taken as %s; --timezone ZONE sets another one",
            all.without_zone, all.without_zone == 1 ? " has" : "s have", all.without_zone == 1 ? "s" : "", timezone);
    free(all.entries);
    cJSON_Delete(list);
}
