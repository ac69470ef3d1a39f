/* A job that Chronos cannot run is left out, and a job with a key that it does not know is disabled. Both get a
 * warning. */
#include "ctl/migrate/ofelia.h"

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/ofelia/ini.h"
#include "model/ofelia/job.h"

static unsigned line_of(const cJSON *section)
{
    return (unsigned)json_get_int(section, "line", 0);
}

static void advise_notifiers(struct migration *migration, const cJSON *section)
{
    for (enum ofelia_channel channel = 0; channel < OFELIA_CHANNELS; channel++) {
        auto_buffer struct buffer advice = {.limit = MIGRATE_FILE_MAX};
        if (ofelia_advise_notifier(json_get(section, "keys"), channel, &advice) && !advice.failed)
            migration_warn(migration, NULL, line_of(section), "%s", advice.data);
    }
}

static void report_global_keys(struct migration *migration, const cJSON *section)
{
    const cJSON *key;
    cJSON_ArrayForEach(key, json_get(section, "keys"))
        if (!ofelia_is_report_key(key->string) || strcmp(key->string, "save-folder") == 0)
            migration_warn(migration, NULL, line_of(section), "%s has no effect in Chronos", key->string);
}

static enum status translate(struct migration *migration, const struct ofelia_job *from, cJSON **ret, struct error *err)
{
    TRY(ofelia_translate(from, ret, err));

    struct schedule *schedule = NULL;
    if (migration_schedule(migration, *ret, &schedule, err) != STATUS_OK)
        return error_wrap(err, "schedule");
    schedule_free(schedule);
    return STATUS_OK;
}

static void convert_job(struct migration *migration, const cJSON *section, const char *zone)
{
    auto_buffer struct buffer remarks = {.limit = MIGRATE_FILE_MAX};
    auto_buffer struct buffer ignored = {.limit = MIGRATE_FILE_MAX};
    const cJSON *note;
    cJSON_ArrayForEach(note, json_get(section, "notes"))
        buffer_appendf(&remarks, "\n%s", note->valuestring);

    const char *name = json_get_text(section, "name");
    const struct ofelia_job from = {.type = json_get_text(section, "type"),
                                    .keys = json_get(section, "keys"),
                                    .zone = zone,
                                    .notes = &remarks,
                                    .ignored = &ignored};
    cJSON *json = NULL;
    struct error err;
    if (translate(migration, &from, &json, &err) != STATUS_OK) {
        cJSON_ArrayForEach(note, json_get(section, "notes"))
            migration_warn(migration, NULL, line_of(section), "%s", note->valuestring);
        for (char *rest = ignored.size > 0 ? ignored.data + 1 : NULL; rest != NULL;)
            migration_warn(migration, NULL, line_of(section), "%s", strsep(&rest, "\n"));
        migration_warn(migration, NULL, line_of(section), "left out: %s \"%s\": %s", from.type, name, err.message);
        migration->left_out++;
        cJSON_Delete(json);
        return;
    }

    struct migrated_job *job = migration_add(migration, json, name, from.type);
    if (job == NULL)
        return;
    if (strcmp(json_get_text(json, "name"), name) != 0)
        buffer_appendf(&remarks, "\nits name in ofelia is %.*s", (int)strcspn(name, "\n"), name);
    for (char *rest = ignored.size > 0 ? ignored.data + 1 : NULL; rest != NULL;)
        buffer_appendf(&remarks, MIGRATE_DISABLED "%s", strsep(&rest, "\n"));
    migration_warn_lines(migration, job, line_of(section), &remarks);
    migration_fit(migration, job, line_of(section));
}

void migrate_ofelia(struct migration *migration, const struct migrate_text *text, const char *zone)
{
    auto_json cJSON *sections = NULL;
    struct error err;
    const char *content = text->text.size > 0 ? text->text.data : "";
    if (ofelia_ini_read(content, &sections, &err) != STATUS_OK) {
        migration_warn(migration, NULL, 0, "left out: %s", err.message);
        if (strstr(content, "services:") != NULL)
            migration_warn(migration, NULL, 0,
                           "a Compose file needs no conversion, because `chronos --jobs docker:` reads its labels");
        migration->left_out++;
        return;
    }

    for (const cJSON *one = sections->child; one != NULL && migration->failed == STATUS_OK; one = one->next) {
        if (json_has_string(one, "type", "global"))
            report_global_keys(migration, one);
        else
            convert_job(migration, one, zone);
        advise_notifiers(migration, one);
    }
}
