/* Crontabs, timers, manifests and jobs of dkron from any source: nothing crashes, and the resulting file can be read.
 * The first byte selects the reader. */
#include <stdlib.h>

#include "check.h"
#include "ctl/manifest/manifest.h"
#include "ctl/migrate/machine/comments.h"
#include "ctl/migrate/machine/edits.h"
#include "ctl/migrate/migrate.h"
#include "ctl/migrate/systemd.h"
#include "lib/base/error.h"

static void check_file(struct migration *migration)
{
    struct manifest manifest = {.plain = KIND_JOB};
    struct buffer out;
    struct error err = {.code = STATUS_OK};
    buffer_init(&out, 64 << 20);
    CHECK(migration->failed == STATUS_OK || migration->failed == STATUS_TOO_LARGE);
    CHECK(migration_append_yaml(migration, &out, &err) == STATUS_OK);
    if (migration->count > 0) {
        CHECK(manifest_add(&manifest, out.data, out.size, "jobs.yaml", &err) == STATUS_OK);
        CHECK(manifest.count == migration->count);
    }
    manifest_deinit(&manifest);
    buffer_deinit(&out);
}

/* The markers of import-cron: writing the lines back changes no byte, and a crontab has no edit against itself. */
static void check_markers(struct bytes text)
{
    struct moved_lines lines;
    struct buffer out = {.limit = 64 << 20};
    CHECK(moved_lines_read(text, &lines));
    moved_lines_write(&lines, &out);
    CHECK(out.size == text.size && (text.size == 0 || memcmp(out.data, text.data, text.size) == 0));
    buffer_deinit(&out);

    (void)crontab_find_tool(text);
    (void)crontab_overflows_cronie(text);
    cJSON *baseline = cJSON_CreateObject();
    CHECK(baseline_add_lines(baseline, &lines));
    cJSON *edits = baseline_find_edits(baseline, &lines);
    CHECK(edits != NULL);
    const cJSON *edit;
    cJSON_ArrayForEach(edit, edits) /* the text may have an active copy of a marked line */
        CHECK(cJSON_GetObjectItem(edit, "kind")->valueint == EDIT_LINE_IS_BACK);
    cJSON_Delete(edits);
    cJSON_Delete(baseline);
    free(lines.all);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct migrate_text text;
    struct migration migration;
    struct error err;
    check_markers((struct bytes){data, size});
    if (size == 0)
        return 0;
    const bool is_document = (data[0] & 0x81) != 0 && data[0] != '#';
    if (migrate_text_decode(data + 1, size - 1, "file", is_document ? MIGRATE_DOCUMENT : MIGRATE_LINES, &text, &err) !=
        STATUS_OK)
        return 0;
    CHECK(migration_init(&migration, "file", &err) == STATUS_OK);
    if ((data[0] & 0x80) != 0)
        migrate_dkron(&migration, &text, "UTC");
    else if (data[0] == '#' && text.text.size > 0)
        migrate_systemd_text(&migration, text.text.data, &(struct systemd_options){.timezone = "UTC", .user = "root"});
    else if ((data[0] & 1) != 0)
        migrate_kubernetes(
            &migration, &text,
            &(struct kube_options){.timezone = "UTC", .form = size % 2 ? KUBE_FORM_AUTO : KUBE_FORM_POD});
    else
        migrate_crontab(
            &migration, &text,
            &(struct crontab_options){.timezone = "UTC", .format = (enum crontab_format)((data[0] >> 1) % 3)});
    check_file(&migration);
    migration_deinit(&migration);
    migrate_text_deinit(&text);
    return 0;
}
