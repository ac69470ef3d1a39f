#include "lib/crontab/work.h"

#include "lib/base/json_get.h"
#include "lib/crontab/crontab_internal.h"

/* Any order of the pairs gives the same sum. */
static void add_pair(struct id *sum, const char *name, const char *text)
{
    struct id parts[2], both;
    cron_hash((struct bytes){name, strlen(name)}, parts[0].bytes);
    cron_hash((struct bytes){text, strlen(text)}, parts[1].bytes);
    cron_hash((struct bytes){parts, sizeof parts}, both.bytes);
    for (size_t i = 0; i < sizeof sum->bytes; i++)
        sum->bytes[i] += both.bytes[i];
}

struct id cron_entry_wording(const struct cron_entry *entry, const char *default_path)
{
    struct id sum = {{0}};
    add_pair(&sum, "schedule", entry->written);
    add_pair(&sum, "user", entry->user);
    add_pair(&sum, "command", entry->command);
    add_pair(&sum, "input", entry->input);
    for (const char *one = NULL; (one = cron_entry_next_variable(entry, one)) != NULL;)
        if (strncmp(one, "PATH=", strlen("PATH=")) != 0 || strcmp(one + strlen("PATH="), default_path) != 0)
            add_pair(&sum, "variable", one);
    return sum;
}

static const char *text_of(const cJSON *value)
{
    return cJSON_IsString(value) ? value->valuestring : "";
}

struct id cron_job_work(const cJSON *job)
{
    static const char *const names[] = {"schedule", "user", "command", "argv", "stdin", "env", "cwd"};
    struct id sum = {{0}};
    for (size_t i = 0; job != NULL && i < sizeof names / sizeof *names; i++) {
        const cJSON *own = json_get(job, names[i]), *part;
        const cJSON *member = own != NULL ? own : json_get(json_get(job, "config"), names[i]);
        const char *before = names[i];
        add_pair(&sum, names[i], text_of(member));
        cJSON_ArrayForEach(part, member) {
            add_pair(&sum, part->string != NULL ? part->string : before, text_of(part));
            before = text_of(part);
        }
    }
    return sum;
}
