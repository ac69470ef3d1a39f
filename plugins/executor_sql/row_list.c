/* Writes the rows of a result as JSON; see row_list.h. */
#include "row_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "columns.h"

bool row_list_is_wanted(const struct run_outputs *outputs)
{
    return outputs->count > 0 && strcmp(outputs->items[0].source, "/rows") == 0;
}

static bool is_full(const struct row_list *list)
{
    return list->size > CHRONOS_LIST_MAX || list->is_lost;
}

static bool make_room(struct row_list *list)
{
    if (list->size < list->room) {
        return true;
    }

    const size_t room = list->room == 0 ? CHRONOS_OUTPUTS_MAX : 2 * list->room;
    char *longer = realloc(list->json, room);
    list->is_lost = longer == NULL;
    if (longer != NULL) {
        list->json = longer;
        list->room = room;
    }
    return longer != NULL;
}

static void append(struct row_list *list, const char *text)
{
    for (; *text != '\0' && !is_full(list) && make_room(list); text++) {
        list->json[list->size++] = *text;
    }
}

/* Uses the short escapes where JSON has them, because the node searches outputs for secrets in that form. */
static void append_string(struct row_list *list, const char *text)
{
    static const char special[] = "\"\\\b\f\n\r\t", letters[] = "\"\\bfnrt";

    append(list, "\"");
    for (; *text != '\0' && !is_full(list); text++) {
        const char *found = strchr(special, *text);
        char escaped[sizeof("\\u0000")] = {*text};
        if (found != NULL) {
            (void)snprintf(escaped, sizeof(escaped), "\\%c", letters[found - special]);
        } else if ((unsigned char)*text < ' ') {
            (void)snprintf(escaped, sizeof(escaped), "\\u%04x", (unsigned char)*text);
        }
        append(list, escaped);
    }
    append(list, "\"");
}

static void append_row(struct row_list *list, const PGresult *result, int row)
{
    append(list, list->size > 1 ? ",{" : "{");
    for (int column = 0; column < PQnfields(result); column++) {
        append(list, column > 0 ? "," : "");
        append_string(list, PQfname(result, column));
        append(list, ":");

        const char *value = PQgetvalue(result, row, column);
        if (PQgetisnull(result, row, column)) {
            append(list, "null");
        } else if (PQftype(result, column) == TYPE_BOOLEAN) {
            append(list, value[0] == 't' ? "true" : "false");
        } else {
            append_string(list, value);
        }
    }
    append(list, "}");
}

void row_list_add(struct row_list *list, struct run_outputs *outputs, const PGresult *result)
{
    if (list->size == 0) {
        append(list, "[");
    }
    for (int row = 0; row < PQntuples(result) && !is_full(list); row++) {
        append_row(list, result, row);
    }
    if (PQresultStatus(result) != PGRES_TUPLES_OK) {
        return;
    }

    append(list, "]");
    for (size_t i = 0; i < outputs->count; i++) {
        const char *name = outputs->items[i].name;
        run_outputs_set(outputs, name, strlen(name), list->is_lost ? NULL : list->json, list->size);
    }
    list->size = 0;
}
