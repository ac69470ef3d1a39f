#include "lib/crontab/job.h"

#include <stdio.h>

#include "lib/base/encoding.h"
#include "lib/base/json.h"
#include "lib/base/secret_reference.h"
#include "lib/crontab/frozen/command_name.h"
#include "lib/crontab/crontab_internal.h"

enum { WORDS_MAX = 48, SUFFIX_SIZE = 6 };

static void make_name(void (*find_words)(const char *command, struct buffer *out), const struct cron_entry *entry,
                      const struct id *id, char out[CRON_JOB_NAME_SIZE])
{
    char text[ID_TEXT_SIZE];
    struct buffer words;
    size_t size = 0;
    buffer_init(&words, CRON_ENTRY_SIZE_MAX);
    find_words(entry->command, &words);
    for (const char *at = cron_text_of(&words); *at != '\0' && size < WORDS_MAX; at++) {
        const bool is_letter = (*at | 0x20) >= 'a' && (*at | 0x20) <= 'z';
        if (is_letter || (size > 0 && *at >= '0' && *at <= '9'))
            out[size++] = (char)(*at | 0x20);
        else if (size > 0 && out[size - 1] != '-')
            out[size++] = '-';
    }
    buffer_deinit(&words);
    size -= size > 0 && out[size - 1] == '-';
    id_format(CRON_ENTRY_PREFIX, id, text);
    (void)snprintf(out + size, CRON_JOB_NAME_SIZE - size, "%s-%.*s", size == 0 ? "cron" : "", SUFFIX_SIZE,
                   text + strlen(CRON_ENTRY_PREFIX));
}

void cron_job_name(const struct cron_entry *entry, const struct id *id, char out[CRON_JOB_NAME_SIZE])
{
    make_name(command_name, entry, id, out);
}

void cron_line_name(const struct cron_entry *entry, const struct id *id, char out[CRON_JOB_NAME_SIZE])
{
    make_name(command_work_name, entry, id, out);
}

/* Cron has no references, so text that looks like one must stay literal. `key` NULL: an element of an array. */
static void write_literal(struct json_writer *w, const char *key, const char *text)
{
    struct buffer escaped;
    buffer_init(&escaped, 2 * CRON_ENTRY_SIZE_MAX);
    secret_text_escape(&escaped, text);
    if (key != NULL)
        json_key(w, key);
    json_string(w, cron_text_of(&escaped));
    if (escaped.failed != STATUS_OK)
        w->out->failed = escaped.failed;
    buffer_deinit(&escaped);
}

bool cron_command_is_plain(const char *script)
{
    return strncmp(script, "#!", 2) != 0 && string_without_mark(script) == script && strchr(script, '\r') == NULL &&
           script[strspn(script, " \t\n")] != '\0';
}

static void write_command(struct json_writer *w, const struct cron_entry *entry)
{
    const char *shell = cron_entry_variable(entry, "SHELL");
    shell = shell != NULL ? shell : "/bin/sh";
    if (strcmp(shell, "/bin/sh") == 0 && cron_command_is_plain(entry->command)) {
        write_literal(w, "command", entry->command);
        json_member_bool(w, "strict", false);
        return;
    }
    json_member_string(w, "executor", "shell");
    json_key(w, "argv");
    json_array_begin(w);
    write_literal(w, NULL, shell);
    json_string(w, "-c");
    write_literal(w, NULL, entry->command);
    json_array_end(w);
}

static void write_environment(struct json_writer *w, const struct cron_entry *entry, const char *home)
{
    struct buffer name;
    buffer_init(&name, CRON_ENTRY_SIZE_MAX);
    if (home != NULL)
        write_literal(w, "cwd", home);
    json_key(w, "env");
    json_object_begin(w);
    for (const char *one = NULL; (one = cron_entry_next_variable(entry, one)) != NULL; buffer_clear(&name)) {
        const size_t size = strcspn(one, "=");
        buffer_append(&name, one, size);
        write_literal(w, cron_text_of(&name), one + size + 1);
    }
    json_object_end(w);
    buffer_deinit(&name);
}

void cron_job_write_work(struct json_writer *w, const struct cron_entry *entry, const char *cwd)
{
    write_command(w, entry);
    if (*entry->input != '\0')
        write_literal(w, "stdin", entry->input);
    write_environment(w, entry, cwd);
}

cJSON *cron_job_document(const struct cron_entry *entry, const struct id *id, const char *name)
{
    /* Cron lets runs overlap, has no timeout, and neither catches up nor retries. */
    static const char manners[] = ",\"timeout\":\"365d\",\"concurrency\":\"allow\",\"missed_run_policy\":\"ignore\","
                                  "\"on_node_loss\":\"fail\",\"retry_policy\":{\"max_attempts\":1},"
                                  "\"autonomous\":true,\"placement\":{\"hosts\":[\"*\"],\"all\":true}";
    if (entry->kind != CRON_KIND_CRONTAB || entry->schedule_count != 1)
        return NULL;
    char text[ID_TEXT_SIZE];
    struct buffer out;
    buffer_init(&out, JOB_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&out);
    id_format(CRON_ENTRY_PREFIX, id, text);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_string(&w, "cron_entry", text);
    json_member_string(&w, "schedule", entry->schedules[0]);
    json_member_string(&w, "timezone", entry->zone);
    if (entry->vixie)
        json_member_string(&w, "day_match", "vixie");
    write_literal(&w, "user", entry->user);
    cron_job_write_work(&w, entry, cron_entry_variable(entry, "HOME"));
    buffer_append_string(&out, manners);
    json_object_end(&w);
    cJSON *document = out.failed == STATUS_OK ? cJSON_ParseWithLength(out.data, out.size) : NULL;
    buffer_deinit(&out);
    return document;
}

/* As an agent does after a stop, it runs the due times of five minutes late, and counts older ones as missed. */
bool cron_job_make_once(cJSON *document)
{
    cJSON_DeleteItemFromObjectCaseSensitive(document, "autonomous");
    cJSON_DeleteItemFromObjectCaseSensitive(cJSON_GetObjectItemCaseSensitive(document, "placement"), "all");
    cJSON_DeleteItemFromObjectCaseSensitive(document, "missed_run_policy");
    return cJSON_AddStringToObject(document, "missed_run_policy", "execute_all") != NULL &&
           cJSON_AddStringToObject(document, "catchup_window", "5m") != NULL;
}
