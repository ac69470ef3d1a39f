/* Small parts of the output of the commands about the inventory. */
#include "ctl/commands/cron/cron.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"
#include "lib/crontab/entry.h"

enum { HOSTS_WIDTH_MAX = 32 };

const char *cron_short_id(const char *id, char out[CRON_SHORT_ID_SIZE])
{
    const size_t prefix = strlen(CRON_ENTRY_PREFIX);
    (void)snprintf(out, CRON_SHORT_ID_SIZE, "%.8s", strlen(id) > prefix ? id + prefix : id); /* fits */
    return out;
}

const char *cron_plural(int64_t count, const char *one, const char *many)
{
    return count == 1 ? one : many;
}

enum cell_style cron_status_style(const char *status)
{
    if (strcmp(status, "adopted") == 0)
        return CELL_GOOD;
    if (strcmp(status, "adopting") == 0 || strcmp(status, "releasing") == 0)
        return CELL_BUSY;
    if (strcmp(status, "failed") == 0 || strcmp(status, "stood_down") == 0)
        return CELL_BAD;
    return strcmp(status, "blocked") == 0 ? CELL_FAINT : CELL_PLAIN;
}

void cron_say(struct invocation *invocation, enum cell_style style, const char *format, ...)
{
    struct buffer text, safe;
    va_list args;
    buffer_init(&text, OUT_BYTES_MAX);
    buffer_init(&safe, OUT_BYTES_MAX);
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);
    text_append_safe(&safe, text.data, text.size, TEXT_ONE_LINE);
    style_append(&invocation->out, style, invocation->colour, safe.data, safe.size);
    buffer_append_char(&invocation->out, '\n');
    buffer_deinit(&text);
    buffer_deinit(&safe);
}

void cron_print_indented(struct invocation *invocation, struct table *table)
{
    struct buffer text;
    buffer_init(&text, OUT_BYTES_MAX);
    table_print(table, invocation->colour, &text);
    for (size_t at = 0, size; at < text.size; at += size + 1) {
        size = strcspn(text.data + at, "\n");
        buffer_appendf(&invocation->out, "  %.*s\n", (int)size, text.data + at);
    }
    if (table->text.failed != STATUS_OK || text.failed != STATUS_OK)
        invocation->out.failed = STATUS_NO_MEMORY;
    buffer_deinit(&text);
    table_deinit(table);
}

void cron_append_place(const cJSON *object, struct buffer *out)
{
    buffer_append_string(out, json_get_text(object, "path"));
    if (json_get_int(object, "line", 0) > 0)
        buffer_appendf(out, ":%" PRId64, json_get_int(object, "line", 0));
}

void cell_cron_command(struct cell *cell)
{
    const char *input = json_get_text(cell->object, "input");
    buffer_append_string(cell->text, json_get_text(cell->object, "command"));
    if (input[0] != '\0')
        buffer_appendf(cell->text, " [input after %%: %.*s]", (int)strcspn(input, "\n"), input);
}

/* --- hosts --- */

void host_set_init(struct host_set *set)
{
    set->names = cJSON_CreateArray();
    map_init(&set->known);
}

void host_set_deinit(struct host_set *set)
{
    cJSON_Delete(set->names);
    map_deinit(&set->known);
}

void host_set_add(struct host_set *set, const char *name)
{
    if (name == NULL || map_get(&set->known, name, strlen(name)) != NULL)
        return;
    cJSON *item = cJSON_CreateStringReference(name);
    if (!cJSON_AddItemToArray(set->names, item))
        cJSON_Delete(item); /* without memory, less is shown */
    else if (map_put(&set->known, name, strlen(name), item, NULL) != STATUS_OK)
        cJSON_Delete(cJSON_DetachItemViaPointer(set->names, item));
}

void host_set_add_group(struct host_set *set, const cJSON *group)
{
    const cJSON *name;
    FOR_EACH_IN(name, group, "hosts")
        host_set_add(set, cJSON_GetStringValue(name));
}

void host_set_append(const struct host_set *set, int64_t count, size_t width, struct buffer *out)
{
    struct buffer folded;
    buffer_init(&folded, OUT_BYTES_MAX);
    if (set->known.count >= count)
        name_ranges_fold(set->names, &folded);
    if (folded.size > 0 && (width == 0 || count == 1 || folded.size <= width))
        buffer_append(out, folded.data, folded.size);
    else
        buffer_appendf(out, "%" PRId64 " %s", count, cron_plural(count, "host", "hosts"));
    buffer_deinit(&folded);
}

void cron_say_hosts_with(struct invocation *invocation, const cJSON *owners, const char *reason)
{
    const cJSON *owner, *group, *found = NULL;
    struct host_set hosts;
    struct buffer names;
    host_set_init(&hosts);
    buffer_init(&names, OUT_BYTES_MAX);
    cJSON_ArrayForEach(owner, owners)
        FOR_EACH_IN(group, owner, "groups")
            if (json_has_string(group, "reason", reason) && !json_has_string(group, "status", "blocked"))
                host_set_add_group(&hosts, found = group);
    host_set_append(&hosts, hosts.known.count, 2 * HOSTS_WIDTH_MAX, &names);
    if (found != NULL && names.size > 0)
        cron_say(invocation, CELL_BAD, "Warning: %s: %s.", names.data, json_get_text(found, "detail"));
    buffer_deinit(&names);
    host_set_deinit(&hosts);
}

static void put_set(struct cell *cell, struct host_set *set, int64_t count)
{
    host_set_append(set, count, cell->is_wide ? 0 : HOSTS_WIDTH_MAX, cell->text);
    host_set_deinit(set);
}

void cell_put_group(struct cell *cell, const cJSON *group)
{
    struct host_set set;
    host_set_init(&set);
    host_set_add_group(&set, group);
    put_set(cell, &set, json_get_int(group, "count", 0));
}

void cell_put_hosts(struct cell *cell, bool (*is_wanted)(const cJSON *group))
{
    struct host_set set;
    const cJSON *group;
    int64_t count = 0;
    host_set_init(&set);
    FOR_EACH_IN(group, cell->object, "groups") {
        if (is_wanted != NULL && !is_wanted(group))
            continue;
        host_set_add_group(&set, group);
        count += json_get_int(group, "count", 0);
    }
    put_set(cell, &set, count);
}

void cell_cron_hosts(struct cell *cell)
{
    cell_put_hosts(cell, NULL);
}
