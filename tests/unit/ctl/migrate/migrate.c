#include "migrate.h"

#include "lib/base/json.h"

static struct migration begin(const char *text, enum migrate_form form, struct migrate_text *ret_text)
{
    struct migration migration;
    struct error err;
    if (migration_init(&migration, "file", &err) != STATUS_OK ||
        migrate_text_decode(text, strlen(text), "file", form, ret_text, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    return migration;
}

struct migration migrated_crontab(const char *text, struct crontab_options options)
{
    struct migrate_text decoded;
    struct migration migration = begin(text, MIGRATE_LINES, &decoded);
    options.timezone = options.timezone != NULL ? options.timezone : "UTC";
    migrate_crontab(&migration, &decoded, &options);
    migrate_text_deinit(&decoded);
    assert_int_equal(migration.failed, STATUS_OK);
    return migration;
}

struct migration migrated_manifests(const char *text)
{
    return migrated_manifests_with(text, (struct kube_options){.form = KUBE_FORM_COMMAND});
}

struct migration migrated_manifests_with(const char *text, struct kube_options options)
{
    struct migrate_text decoded;
    struct migration migration = begin(text, MIGRATE_DOCUMENT, &decoded);
    options.timezone = "UTC";
    migrate_kubernetes(&migration, &decoded, &options);
    migrate_text_deinit(&decoded);
    assert_int_equal(migration.failed, STATUS_OK);
    return migration;
}

struct migration migrated_dkron(const char *text)
{
    struct migrate_text decoded;
    struct migration migration = begin(text, MIGRATE_DOCUMENT, &decoded);
    migrate_dkron(&migration, &decoded, "Europe/Berlin");
    migrate_text_deinit(&decoded);
    assert_int_equal(migration.failed, STATUS_OK);
    return migration;
}

void assert_member(const struct migration *migration, size_t job, const char *name, const char *expected)
{
    struct buffer text;
    buffer_init(&text, 1 << 20);
    if (job >= migration->count)
        fail_msg("there are %zu jobs: %s", migration->count, migration->warnings.data);
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(migration->jobs[job].json, name);
    if (value != NULL)
        json_print(&text, value);
    if (strcmp(text.data != NULL ? text.data : "", expected) != 0)
        fail_msg("%s of job %zu is %s, not %s", name, job, text.data, expected);
    buffer_deinit(&text);
}

void assert_warned(const struct migration *migration, int job, const char *text)
{
    const struct buffer *comments = job < 0 ? &migration->head : &migration->jobs[job].comments;
    assert_contains(migration->warnings.data != NULL ? migration->warnings.data : "", text);
    assert_contains(comments->data != NULL ? comments->data : "", text);
}

void assert_noted(const struct migration *migration, const char *text)
{
    assert_contains(migration->notes.data != NULL ? migration->notes.data : "", text);
    assert_contains(migration->head.data != NULL ? migration->head.data : "", text);
}

void assert_not_warned(const struct migration *migration, const char *text)
{
    if (migration->warnings.data != NULL && strstr(migration->warnings.data, text) != NULL)
        fail_msg("\"%s\" holds \"%s\"", migration->warnings.data, text);
}
