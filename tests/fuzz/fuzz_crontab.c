/* Any bytes as a crontab, as a text to mask, and as the inventory of a host. */
#include <string.h>

#include "check.h"

#include "../unit/crontab/laws.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes bytes = {data, size};
    char *text = strndup((const char *)data, size);
    CHECK(text != NULL);
    check_masks(text);
    free(text);
    check_table(CRON_FLAVOUR_DEBIAN, "/etc/crontab", bytes);
    check_table(CRON_FLAVOUR_CRONIE, "/var/spool/cron/ann", bytes);
    struct cron_inventory_reader reader = cron_inventory_reader_of(bytes);
    for (struct cron_item item; cron_inventory_next(&reader, &item);) {
        char name[CRON_JOB_NAME_SIZE];
        const struct id id = cron_entry_id(item.entry_bytes);
        cron_job_name(&item.entry, &id, name);
        cJSON_Delete(cron_job_document(&item.entry, &id, name));
    }
    return 0;
}
