/* What the inventory lacks. Equal notes of several hosts are one line. */
#include "ctl/commands/cron/cron.h"

#include <inttypes.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/host/host.h"
#include "lib/base/json_get.h"

enum { BRIEF_NOTES_MAX = 20000, BRIEF_LINES_MAX = 5, BRIEF_HOSTS_WIDTH = 60 };

static bool is_same(const cJSON *a, const cJSON *b)
{
    return json_has_string(a, "kind", json_get_text(b, "kind")) &&
           json_get_int(a, "line", 0) == json_get_int(b, "line", 0) &&
           strcmp(json_get_text(a, "path"), json_get_text(b, "path")) == 0;
}

/* Reports the first note with all that equal it, and moves them to `told`. */
static void tell_first(cJSON *notes, cJSON *told)
{
    const cJSON *first = notes->child;
    struct host_set hosts;
    struct buffer where;
    host_set_init(&hosts);
    buffer_init(&where, OUT_BYTES_MAX);
    for (cJSON *note = notes->child, *next; note != NULL; note = next) {
        next = note->next;
        if (note != first && !is_same(note, first))
            continue;
        host_set_add(&hosts, json_get_string(note, "host"));
        (void)cJSON_AddItemToArray(told, cJSON_DetachItemViaPointer(notes, note)); /* fails only for NULL */
    }
    host_set_append(&hosts, hosts.known.count, BRIEF_HOSTS_WIDTH, &where);
    if (json_get_string(first, "path") != NULL)
        buffer_appendf(&where, ": %s", json_get_string(first, "path"));
    if (json_get_int(first, "line", 0) > 0)
        buffer_appendf(&where, ":%" PRId64, json_get_int(first, "line", 0));
    complain(where.data, "%s", json_get_text(first, "detail"));
    buffer_deinit(&where);
    host_set_deinit(&hosts);
}

static int tell_briefly(cJSON *notes)
{
    cJSON *told = cJSON_CreateArray();
    if (told == NULL)
        return complain_no_memory();
    for (int i = 0; i < BRIEF_LINES_MAX && notes->child != NULL; i++)
        tell_first(notes, told);
    if (notes->child != NULL)
        complain(NULL, "chronosctl cron list --notes shows further notes");
    cJSON_Delete(told);
    return EXIT_CODE_OK;
}

static void cell_place(struct cell *cell)
{
    cron_append_place(cell->object, cell->text);
}

static int show_all(struct invocation *invocation, struct row_list *notes)
{
    static const struct column columns[] = {
        {"HOST", .member = "host"},
        {"FILE", .write = cell_place},
        {"NOTE", .member = "detail"},
        END_OF_COLUMNS,
    };
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, notes, "host");
    if (arguments_switch(&invocation->arguments, "refusals", false) && notes->count == 0) {
        complain(NULL, "no host has reported a reason to refuse the takeover");
        return EXIT_CODE_OK;
    }
    return listing_show_list(invocation, (struct layout){.columns = columns}, notes);
}

int cron_show_notes(struct invocation *invocation, bool is_brief)
{
    struct buffer path;
    cJSON *answer = NULL;
    auto_row_list struct row_list notes = {.member = "notes"};
    int code = cron_path(invocation, "notes", &path);
    if (!is_brief && arguments_switch(&invocation->arguments, "refusals", false))
        query_append(&path, "takeover", "true");
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, is_brief ? BRIEF_NOTES_MAX : 0, &notes);
    if (code == EXIT_CODE_OK && is_brief)
        code = row_list_to_json(&notes, &answer);
    if (code == EXIT_CODE_OK)
        code = is_brief ? tell_briefly(json_get(answer, "notes")) : show_all(invocation, &notes);
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}
