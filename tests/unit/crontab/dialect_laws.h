/* What holds for any text as the crontab of --jobs: each document is JSON with a name of its own. If the text needs no
 * dialect, then each dialect that accepts it runs the same commands with the same variables. */
#ifndef CHRONOS_TESTS_DIALECT_LAWS_H
#define CHRONOS_TESTS_DIALECT_LAWS_H

#include "../../fuzz/check.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/crontab/standalone/jobs.h"

struct collected {
    struct crontab_jobs jobs;
    cJSON *documents; /* by name */
};

static inline enum status collect(struct crontab_jobs *jobs, const char *list, struct bytes text, struct error *err)
{
    (void)err;
    cJSON *documents = ((struct collected *)jobs)->documents, *document = cJSON_ParseWithLength(text.data, text.size);
    const char *name = json_get_text(document, "name");
    CHECK(name[0] != '\0' && json_get(documents, name) == NULL);
    cJSON_DeleteItemFromObjectCaseSensitive(document, "schedule");
    cJSON_DeleteItemFromObjectCaseSensitive(document, "concurrency");
    if (jobs->dialect == CRON_DIALECT_BUSYBOX && json_get(document, "user") == NULL) {
        CHECK(strcmp(list, "jobs") != 0 || json_get(document, "cwd") != NULL);
        cJSON_DeleteItemFromObjectCaseSensitive(document, "cwd");
    }
    CHECK(cJSON_AddItemToObject(documents, name, document));
    return STATUS_OK;
}

static inline void check_warning(struct crontab_jobs *jobs, const char *message)
{
    CHECK(jobs->line > 0 && message[0] != '\0');
}

static inline enum cron_user find_user(const char *name)
{
    if (strcmp(name, "root") == 0)
        return CRON_USER_OWN;
    return strcmp(name, "www") == 0 ? CRON_USER_OTHER : CRON_USER_UNKNOWN;
}

static inline bool has_program(const char *name, const char *path)
{
    (void)path;
    return strcmp(name, "date") == 0;
}

/* NULL: the text is refused. */
static inline cJSON *read_dialect(enum cron_dialect dialect, struct bytes text)
{
    auto_json cJSON *names = cJSON_CreateObject();
    struct collected collected = {{.dialect = dialect,
                                   .zone = "UTC",
                                   .names = names,
                                   .add = collect,
                                   .warn = check_warning,
                                   .origin = {.owner = "root", .is_of_busybox = true},
                                   .find_user = find_user,
                                   .has_program = has_program},
                                  cJSON_CreateObject()};
    struct error err;
    if (crontab_jobs_read(&collected.jobs, text, &err) == STATUS_OK)
        return collected.documents;
    check_warning(&collected.jobs, err.message);
    cJSON_Delete(collected.documents);
    return NULL;
}

/* Returns whether cron does the same too. It may not, because it has other rules for odd quotes and further fields. */
static inline bool check_dialects(struct bytes text)
{
    auto_json cJSON *unnamed = read_dialect(CRON_DIALECT_UNNAMED, text);
    auto_json cJSON *supercronic = read_dialect(CRON_DIALECT_SUPERCRONIC, text);
    auto_json cJSON *cron = read_dialect(CRON_DIALECT_CRON, text);
    auto_json cJSON *busybox = read_dialect(CRON_DIALECT_BUSYBOX, text);
    if (unnamed == NULL)
        return true;
    CHECK(supercronic == NULL || cJSON_Compare(unnamed, supercronic, true));
    CHECK(busybox == NULL || cJSON_Compare(unnamed, busybox, true));
    return cron == NULL || cJSON_Compare(unnamed, cron, true);
}

#endif
