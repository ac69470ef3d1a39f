/* A table says which keys each kind of job has. A key that the table lacks is reported, so none is dropped silently. */
#include "model/ofelia/job.h"

#include <stdio.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/shell/command_uses.h"
#include "model/ofelia/schedule.h"
#include "model/ofelia/words.h"

#define COMMON_KEYS " schedule command no-overlap timeout max-attempts "

enum { ATTEMPTS_DIGITS_MAX = 6 };

enum work { WORK_EXEC, WORK_START, WORK_IMAGE, WORK_LOCAL };

static const struct {
    const char *applied; /* besides COMMON_KEYS */
    const char *unused;  /* these do not change the work in ofelia either */
} keys_of[] = {
    [WORK_EXEC] = {" container user environment env-file working-dir ", " tty "},
    [WORK_START] = {" container ", " command image user environment env-file volume volumes-from network hostname "
                                   "entrypoint working-dir pull delete tty "},
    [WORK_IMAGE] = {" image container user environment env-file volume volumes-from network hostname entrypoint "
                    "working-dir pull ",
                    " delete tty "},
    [WORK_LOCAL] = {" dir working-dir environment env-file ", " "},
};

/* --- values --- */

const char *ofelia_value(const cJSON *keys, const char *key)
{
    const cJSON *value = json_get(keys, key);
    if (cJSON_IsArray(value))
        value = cJSON_GetArrayItem(value, cJSON_GetArraySize(value) - 1);
    return cJSON_IsString(value) ? value->valuestring : "";
}

bool ofelia_read_bool(const char *text, bool *ret)
{
    static const char *const words[][2] = {{"false", "true"}, {"0", "1"}, {"f", "t"}, {"no", "yes"}, {"off", "on"}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        *ret = strcasecmp(text, words[i][1]) == 0;
        if (*ret || strcasecmp(text, words[i][0]) == 0)
            return true;
    }
    return false;
}

/* A missing key is false. */
static enum status read_switch(const cJSON *keys, const char *key, bool *ret, struct error *err)
{
    const char *text = ofelia_value(keys, key);
    *ret = false;
    if (text[0] == '\0' || ofelia_read_bool(text, ret))
        return STATUS_OK;
    return error_set(err, STATUS_INVALID, "%s: write true or false", key);
}

/* Reads all values of a key as an array of texts. A label has one value, or a JSON list. */
static enum status read_list(const cJSON *keys, const char *key, cJSON **ret, struct error *err)
{
    const cJSON *value = json_get(keys, key), *item;
    const char *text = ofelia_value(keys, key);
    if (cJSON_IsArray(value))
        *ret = cJSON_Duplicate(value, true);
    else if (text[strspn(text, " \t\r\n")] != '[')
        *ret = cJSON_CreateStringArray(&text, text[0] != '\0' ? 1 : 0);
    else if (json_parse(text, strlen(text), ret, err) != STATUS_OK)
        return error_set(err, STATUS_INVALID, "%s: this is no valid JSON list; write [\"FIRST\", \"SECOND\"]", key);
    if (*ret == NULL)
        return error_no_memory(err);

    cJSON_ArrayForEach(item, *ret)
        if (!cJSON_IsString(item))
            return error_set(err, STATUS_INVALID, "%s: put each element of the list into double quotes", key);
    return STATUS_OK;
}

/* Writes a text so that no part of it is a reference to a secret, a variable, a parameter or an output. */
static void write_literal(struct json_writer *w, const char *text)
{
    auto_buffer struct buffer escaped = {.limit = JOB_DOCUMENT_MAX};
    for (const char *at = text; *at != '\0'; at++) {
        if (at[0] == '$' && at[1] == '{')
            buffer_append_char(&escaped, '$');
        buffer_append_char(&escaped, *at);
    }

    json_string(w, escaped.size > 0 ? escaped.data : "");
    if (escaped.failed)
        w->out->failed = escaped.failed;
}

/* Writes nothing for an empty text. */
static void write_option(struct json_writer *w, const char *option, const char *text)
{
    if (text[0] == '\0')
        return;
    json_key(w, option);
    write_literal(w, text);
}

/* ofelia runs in the root directory, so a relative path begins there. Writes nothing for an empty path. */
static void write_path(struct json_writer *w, const char *option, const char *path)
{
    auto_buffer struct buffer absolute = {.limit = JOB_DOCUMENT_MAX};
    if (path[0] == '\0')
        return;

    buffer_appendf(&absolute, "%s%s", path[0] == '/' ? "" : "/", path);
    if (absolute.failed)
        w->out->failed = absolute.failed;
    else
        write_option(w, option, absolute.data);
}

/* --- keys --- */

bool ofelia_is_report_key(const char *key)
{
    return command_is_among(key, " smtp-host smtp-port smtp-user smtp-password smtp-tls-skip-verify email-to "
                                 "email-from mail-only-on-error slack-webhook slack-only-on-error save-folder "
                                 "save-only-on-error ");
}

static enum status find_work(const struct ofelia_job *job, enum work *ret, struct error *err)
{
    if (strcmp(job->type, "job-exec") == 0)
        *ret = WORK_EXEC;
    else if (strcmp(job->type, "job-local") == 0)
        *ret = WORK_LOCAL;
    else if (strcmp(job->type, "job-run") == 0)
        *ret = ofelia_value(job->keys, "container")[0] != '\0' ? WORK_START : WORK_IMAGE;
    else if (strcmp(job->type, "job-service-run") == 0)
        return error_set(err, STATUS_INVALID, "Chronos runs no Swarm services; use job-run");
    else
        return error_set(err, STATUS_INVALID, "its type is unknown; write job-exec, job-run or job-local");
    return STATUS_OK;
}

static enum status check_key(const struct ofelia_job *job, enum work work, const char *key, struct error *err)
{
    bool is_on = true;
    if (strcmp(key, "privileged") == 0)
        TRY(read_switch(job->keys, key, &is_on, err));
    if (!is_on)
        return STATUS_OK;
    if (command_is_among(key, " privileged env-from "))
        return error_set(err, STATUS_INVALID,
                         "%s is not supported; create a container that has it, and start that with job-run", key);

    const bool is_applied = command_is_among(key, COMMON_KEYS) || command_is_among(key, keys_of[work].applied);
    if (command_is_among(key, keys_of[work].unused))
        buffer_appendf(job->notes, "\n%s has no effect%s", key,
                       work == WORK_START ? ", because the job starts an existing container" : "");
    else if (strcmp(key, "save-folder") == 0)
        buffer_append_string(job->notes, "\nsave-folder has no effect; Chronos keeps the output with each run");
    else if (!is_applied && !ofelia_is_report_key(key))
        buffer_appendf(job->ignored, "\nChronos does not know the key \"%.*s\" for this job",
                       (int)utf8_cut(key, strcspn(key, "\n"), JOB_NAME_MAX), key);
    return STATUS_OK;
}

/* --- the work --- */

static void write_words(struct json_writer *w, const char *option, const struct buffer *words)
{
    json_key(w, option);
    json_array_begin(w);
    for (size_t at = 0; at < words->size; at += strlen(words->data + at) + 1)
        write_literal(w, words->data + at);
    json_array_end(w);
}

static enum status write_entrypoint(const struct ofelia_job *job, struct json_writer *w, struct error *err)
{
    auto_buffer struct buffer words = {.limit = JOB_DOCUMENT_MAX};
    if (json_get(job->keys, "entrypoint") == NULL)
        return STATUS_OK;
    if (ofelia_split_command(ofelia_value(job->keys, "entrypoint"), &words, err) != STATUS_OK)
        return error_wrap(err, "entrypoint");

    if (words.size == 0) /* For the engine, one empty word removes the entrypoint of the image. */
        buffer_append_char(&words, '\0');
    write_words(w, "entrypoint", &words);
    return STATUS_OK;
}

static enum status write_command(const struct ofelia_job *job, struct json_writer *w, const char *option,
                                 bool is_required, struct error *err)
{
    const char *command = ofelia_value(job->keys, "command");
    auto_buffer struct buffer words = {.limit = JOB_DOCUMENT_MAX};
    if (ofelia_split_command(command, &words, err) != STATUS_OK)
        return error_wrap(err, "command");
    if (words.size == 0)
        return is_required ? error_set(err, STATUS_INVALID, "command is missing") : STATUS_OK;

    if (strpbrk(command, "$;*") != NULL && strpbrk(command, "'\"\\") == NULL)
        buffer_append_string(job->notes, "\nthe command gets no shell, so $, ; and * are plain text");
    write_words(w, option, &words);
    return STATUS_OK;
}

/* Returns whether a later element of the list sets the same variable. `size` includes the equals sign. */
static bool is_set_again(const cJSON *variable, size_t size)
{
    for (const cJSON *later = variable->next; later != NULL; later = later->next)
        if (strncmp(later->valuestring, variable->valuestring, size) == 0)
            return true;
    return false;
}

static enum status write_environment(const struct ofelia_job *job, struct json_writer *w, const char *option,
                                     struct error *err)
{
    enum { ENVIRONMENT_MAX = 1000 };
    auto_json cJSON *list = NULL;
    TRY(read_list(job->keys, "environment", &list, err));
    if (list->child == NULL)
        return STATUS_OK;
    if (cJSON_GetArraySize(list) > ENVIRONMENT_MAX)
        return error_set(err, STATUS_INVALID, "environment: it has more than %d variables", ENVIRONMENT_MAX);

    json_key(w, option);
    json_object_begin(w);
    const cJSON *variable;
    cJSON_ArrayForEach(variable, list) {
        const size_t size = strcspn(variable->valuestring, "=$ ");
        if (size == 0 || variable->valuestring[size] != '=')
            return error_set(err, STATUS_INVALID, "environment: write each variable as NAME=VALUE");
        if (is_set_again(variable, size + 1))
            continue;

        auto_free char *name = strndup(variable->valuestring, size);
        if (name == NULL)
            return error_no_memory(err);
        json_key(w, name);
        write_literal(w, variable->valuestring + size + 1);
    }
    json_object_end(w);
    return STATUS_OK;
}

static enum status write_env_file(const struct ofelia_job *job, struct json_writer *w, struct error *err)
{
    auto_json cJSON *list = NULL;
    TRY(read_list(job->keys, "env-file", &list, err));
    if (cJSON_GetArraySize(list) > 1)
        return error_set(err, STATUS_INVALID, "env-file: a job reads one file; join the files");

    if (list->child != NULL)
        write_path(w, "env_file", list->child->valuestring);
    return STATUS_OK;
}

static enum status write_list(const struct ofelia_job *job, const char *key, struct json_writer *w, const char *option,
                              struct error *err)
{
    auto_json cJSON *list = NULL;
    TRY(read_list(job->keys, key, &list, err));
    if (list->child == NULL)
        return STATUS_OK;

    json_key(w, option);
    json_array_begin(w);
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
        write_literal(w, item->valuestring);
    json_array_end(w);
    return STATUS_OK;
}

static enum status write_image(const struct ofelia_job *job, struct json_writer *w, struct error *err)
{
    const char *image = ofelia_value(job->keys, "image");
    if (image[0] == '\0')
        return error_set(err, STATUS_INVALID, "job-run needs image or container");
    write_option(w, "image", image);
    write_option(w, "network", ofelia_value(job->keys, "network"));
    write_option(w, "hostname", ofelia_value(job->keys, "hostname"));
    TRY(write_entrypoint(job, w, err));

    bool pulls = false;
    TRY(read_switch(job->keys, "pull", &pulls, err));
    if (pulls || ofelia_value(job->keys, "pull")[0] == '\0')
        json_member_string(w, "pull", "newer");

    TRY(write_list(job, "volume", w, "volumes", err));
    return write_list(job, "volumes-from", w, "volumes_from", err);
}

/* The default is 0, because the name root needs an /etc/passwd. "default" is the fork's word for the container's user.
 */
static void write_user(const struct ofelia_job *job, struct json_writer *w)
{
    const char *user = ofelia_value(job->keys, "user");
    if (user[0] == '\0' && job->default_user != NULL)
        user = job->default_user;

    if (strcmp(user, "default") != 0)
        write_option(w, "user", user[0] != '\0' ? user : "0");
}

static enum status write_container(const struct ofelia_job *job, enum work work, struct json_writer *w,
                                   struct error *err)
{
    const char *named = ofelia_value(job->keys, "container");
    const char *container = named[0] != '\0' ? named : job->container;
    if (work == WORK_START) {
        write_option(w, "start", named);
        return STATUS_OK;
    }

    if (work == WORK_IMAGE)
        TRY(write_image(job, w, err));
    else if (container != NULL)
        write_option(w, "exec", container);
    else
        return error_set(err, STATUS_INVALID, "container is missing");

    TRY(write_command(job, w, "args", work == WORK_EXEC, err));
    write_user(job, w);
    write_option(w, "directory", ofelia_value(job->keys, "working-dir"));
    TRY(write_env_file(job, w, err));
    return write_environment(job, w, "environment", err);
}

static enum status write_local(const struct ofelia_job *job, struct json_writer *w, struct error *err)
{
    const char *directory = ofelia_value(job->keys, "dir"), *other = ofelia_value(job->keys, "working-dir");
    if (directory[0] != '\0' && other[0] != '\0')
        return error_set(err, STATUS_INVALID, "write dir or working-dir, but not both");
    if (directory[0] == '\0')
        directory = other[0] != '\0' ? other : "/";

    json_member_string(w, "executor", "shell");
    TRY(write_command(job, w, "argv", true, err));
    write_path(w, "cwd", directory);
    TRY(write_env_file(job, w, err));
    return write_environment(job, w, "env", err);
}

static enum status write_work(const struct ofelia_job *job, enum work work, struct json_writer *w, struct error *err)
{
    if (work == WORK_LOCAL)
        return write_local(job, w, err);

    json_key(w, "container");
    json_object_begin(w);
    TRY(write_container(job, work, w, err));
    json_object_end(w);
    return STATUS_OK;
}

/* --- the job --- */

static enum status write_schedule(const struct ofelia_job *job, struct json_writer *w, struct error *err)
{
    struct ofelia_schedule schedule;
    if (ofelia_convert_schedule(ofelia_value(job->keys, "schedule"), &schedule, err) != STATUS_OK)
        return error_wrap(err, "schedule");
    if (schedule.text[0] == '\0')
        return error_set(err, STATUS_INVALID, "schedule is missing");

    json_member_string(w, "schedule", schedule.text);
    if (schedule.needs_both_days)
        json_member_string(w, "day_match", "vixie");
    json_member_string(w, "timezone", schedule.zone[0] != '\0' ? schedule.zone : job->zone);
    return STATUS_OK;
}

/* The defaults are those of crontab lines: ofelia has no retries, and the window covers the restart of a container. */
static enum status write_policies(const struct ofelia_job *job, struct json_writer *w, struct error *err)
{
    const char *timeout = ofelia_value(job->keys, "timeout"), *attempts = ofelia_value(job->keys, "max-attempts");
    if (strlen(attempts) > ATTEMPTS_DIGITS_MAX || attempts[strspn(attempts, "0123456789")] != '\0')
        return error_set(err, STATUS_INVALID, "max-attempts: write a number, such as 3");
    bool forbids_overlap = false;
    TRY(read_switch(job->keys, "no-overlap", &forbids_overlap, err));

    json_member_string(w, "concurrency", forbids_overlap ? "forbid" : "allow");
    json_member_string(w, "timeout", timeout[0] != '\0' ? timeout : "365d");
    json_member_string(w, "on_node_loss", "fail");
    json_member_string(w, "missed_run_policy", "execute_one");
    json_member_string(w, "catchup_window", "5m");
    json_key(w, "retry_policy");
    json_object_begin(w);
    json_member_int(w, "max_attempts", attempts[0] != '\0' ? strtol(attempts, NULL, 10) : 1);
    json_object_end(w);
    return STATUS_OK;
}

enum status ofelia_translate(const struct ofelia_job *job, cJSON **ret, struct error *err)
{
    enum work work = WORK_EXEC;
    TRY(find_work(job, &work, err));
    const cJSON *key;
    cJSON_ArrayForEach(key, job->keys)
        TRY(check_key(job, work, key->string, err));

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    struct json_writer w = json_writer_on(&text);
    json_object_begin(&w);
    TRY(write_schedule(job, &w, err));
    TRY(write_work(job, work, &w, err));
    TRY(write_policies(job, &w, err));
    json_object_end(&w);

    if (text.failed == STATUS_TOO_LARGE)
        return error_set(err, STATUS_INVALID, "the job has more than %d KiB", JOB_DOCUMENT_MAX >> 10);
    if (text.failed)
        return error_no_memory(err);
    return json_parse(text.data, text.size, ret, err);
}
