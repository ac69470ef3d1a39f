/* The list lives until the process ends. The reader's limits on files, and on warnings for each file, limit its size.
 */
#include "ctl/manifest/file_warnings.h"

#include <stdbool.h>

#include "ctl/terminal/problem.h"
#include "lib/base/cleanup.h"

enum { PLACE_BYTES_MAX = 1 << 16 };

static cJSON *list;
static bool is_quiet;

static void print(const struct file_warning *warning)
{
    auto_buffer struct buffer place = {.limit = PLACE_BYTES_MAX};
    buffer_append_string(&place, warning->file);
    if (warning->line != 0)
        buffer_appendf(&place, ":%u:%u", warning->line, warning->column);
    warn_user(place.data, "%s", warning->message);
}

static bool keep(const struct file_warning *warning)
{
    if (list == NULL)
        list = cJSON_CreateArray();
    if (list == NULL)
        return false;

    cJSON *item = cJSON_CreateObject();
    if (!cJSON_AddItemToArray(list, item))
        return false;

    (void)cJSON_AddStringToObject(item, "code", warning->code);
    (void)cJSON_AddStringToObject(item, "file", warning->file);
    if (warning->line > 0) {
        (void)cJSON_AddNumberToObject(item, "line", warning->line);
        (void)cJSON_AddNumberToObject(item, "column", warning->column);
    }
    return cJSON_AddStringToObject(item, "message", warning->message) != NULL;
}

void file_warnings_add(const struct file_warning *warning)
{
    const bool is_kept = keep(warning);
    if (!is_quiet || !is_kept)
        print(warning);
}

void file_warnings_keep_quiet(void)
{
    is_quiet = true;
}

const cJSON *file_warnings_list(void)
{
    return list;
}
