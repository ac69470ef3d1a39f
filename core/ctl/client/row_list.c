/* A page is cut into the texts of its rows without a tree. The parser checks the rest of the page at once, and each row
 * when a loop reads it. */
#include "ctl/client/row_list.h"

#include <inttypes.h>
#include <stdio.h>

#include "ctl/client/rest.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/text/json_slice.h"
#include "lib/base/text/safe.h"
#include "model/files/json.h"

enum { CURSOR_SIZE = 1024 };

void row_list_deinit(struct row_list *list)
{
    cJSON_Delete(list->summary);
    spool_deinit(&list->texts);
}

/* Returns the object with the fields that `append` copies, which borrows from `room`. Returns any other value as it is,
 * and also an object if `names` is NULL. */
static struct bytes filter_fields(struct bytes object, const char *const *names, typeof(json_append_chosen) *append,
                                  struct buffer *room)
{
    struct json_items unused;
    if (names == NULL || !json_items_begin(object, '{', &unused))
        return object;

    buffer_clear(room);
    buffer_append_char(room, '{');
    append(object, names, room);
    buffer_append_char(room, '}');
    return buffer_bytes(room);
}

/* --- pages --- */

static int get_page(struct invocation *invocation, const char *path, int64_t rows, const char *cursor,
                    struct response *ret)
{
    char number[DECIMAL_TEXT_SIZE];
    (void)decimal_format((uint64_t)rows, number);

    auto_buffer struct buffer whole = {.limit = PATH_BYTES_MAX};
    buffer_append_string(&whole, path);
    query_append(&whole, "limit", number);
    if (*cursor != '\0')
        query_append(&whole, "cursor", cursor);
    if (whole.failed != STATUS_OK) {
        complain(NULL, "the filters are too long");
        return EXIT_CODE_USAGE;
    }
    return rest_call(invocation, NULL, &(struct request){.method = "GET", .path = whole.data}, ret);
}

/* Moves the rows of a page to the list, and leaves the page with an empty array. */
static void take_rows(struct buffer *page, struct row_list *list)
{
    struct json_items rows;
    if (!json_items_of_member(buffer_bytes(page), list->member, &rows))
        return;

    const size_t begin = (size_t)(rows.at - page->data) + 1;
    auto_buffer struct buffer room = {.limit = CLIENT_ANSWER_MAX};
    for (struct bytes row; json_items_next(&rows, &row); list->count++) {
        spool_add(&list->texts, filter_fields(row, list->left_out, json_append_members, &room));
        if (room.failed != STATUS_OK)
            list->texts.tail.failed = room.failed;
    }

    const size_t end = (size_t)(rows.at - page->data);
    if (end < begin)
        return; /* The array is empty. */
    memmove(page->data + begin, page->data + end, page->size - end + 1);
    page->size -= end - begin;
}

/* Adds the rows of one page to the list. *ret is the rest of the page. */
static int read_page(struct invocation *invocation, const char *path, int64_t rows, const char *cursor,
                     struct row_list *list, cJSON **ret)
{
    struct response response = {.status = 0};
    int code = get_page(invocation, path, rows, cursor, &response);
    if (code != EXIT_CODE_OK)
        return code;

    rest_replace_nul(&response.body);
    take_rows(&response.body, list);
    code = rest_parse(invocation, NULL, &response, ret);
    response_deinit(&response);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *emptied = json_get(*ret, list->member);
    if (!cJSON_IsArray(emptied) || emptied->child != NULL) {
        complain(NULL, "the response has no list of %s; is it Chronos?", list->member);
        return EXIT_CODE_REFUSED;
    }
    return list->texts.tail.failed == STATUS_OK ? EXIT_CODE_OK : complain_no_memory();
}

static int keep_summary(cJSON *last_page, const char *cursor, struct row_list *list)
{
    static const char *const kept[] = {"complete_since", "deleted"};
    cJSON_Delete(list->summary);
    list->summary = cJSON_CreateObject();
    if (list->summary == NULL)
        return complain_no_memory();

    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) /* A field keeps its name, so this allocates nothing. */
        (void)cJSON_AddItemToArray(list->summary, cJSON_DetachItemFromObjectCaseSensitive(last_page, kept[i]));

    const cJSON *added = *cursor != '\0' ? cJSON_AddStringToObject(list->summary, "next_cursor", cursor)
                                         : cJSON_AddNullToObject(list->summary, "next_cursor");
    return added != NULL ? EXIT_CODE_OK : complain_no_memory();
}

int row_list_read(struct invocation *invocation, const char *path, int64_t limit, struct row_list *list)
{
    const int64_t end = limit > 0 && limit < INT64_MAX - list->count ? list->count + limit : INT64_MAX;
    char cursor[CURSOR_SIZE] = "";
    for (;;) {
        auto_json cJSON *page = NULL;
        const int64_t left = end - list->count;
        const int code = read_page(invocation, path, left < LIST_PAGE ? left : LIST_PAGE, cursor, list, &page);
        if (code != EXIT_CODE_OK)
            return code;

        const char *next = json_get_string(page, "next_cursor");
        if (next == NULL)
            return keep_summary(page, "", list);
        if (strcmp(next, cursor) == 0 || strlen(next) >= sizeof cursor) {
            complain(NULL, "the server's cursor does not advance; the list ends after %" PRId64 " rows", list->count);
            return EXIT_CODE_REFUSED;
        }
        if (list->count >= end)
            return keep_summary(page, next, list);
        (void)snprintf(cursor, sizeof cursor, "%s", next); /* fits */
    }
}

void row_list_add(struct row_list *list, const cJSON *row)
{
    auto_buffer struct buffer text = {.limit = CLIENT_ANSWER_MAX};
    json_print(&text, row);
    spool_add(&list->texts, buffer_bytes(&text));
    if (text.failed != STATUS_OK)
        list->texts.tail.failed = text.failed;
    list->count++;
}

const char *row_list_cursor(const struct row_list *list)
{
    return json_get_string(list->summary, "next_cursor");
}

/* --- loops --- */

void row_walk_deinit(struct row_walk *walk)
{
    cJSON_Delete(walk->row);
    spool_reader_deinit(&walk->reader);
    buffer_deinit(&walk->chosen);
}

cJSON *row_walk_take(struct row_walk *walk)
{
    cJSON *row = walk->row;
    walk->row = NULL;
    return row;
}

void row_walk_seek(struct row_walk *walk, uint64_t position)
{
    walk->reader.position = position;
}

static int parse_row(struct row_walk *walk, struct bytes text)
{
    walk->chosen.limit = CLIENT_ANSWER_MAX;
    text = filter_fields(text, walk->fields, json_append_chosen, &walk->chosen);
    if (walk->chosen.failed != STATUS_OK)
        return complain_no_memory();

    struct error err;
    const enum status status = json_parse(text.data, text.size, &walk->row, &err);
    if (status == STATUS_NO_MEMORY)
        return complain_no_memory();
    if (status != STATUS_OK) {
        complain(NULL, "the list of %s has a row that is not JSON (%s); is the server Chronos?", walk->list->member,
                 err.message);
        return EXIT_CODE_REFUSED;
    }
    return EXIT_CODE_OK;
}

/* As row_walk_next. *ret_text is the whole row as the server has sent it. */
static cJSON *read_row(struct row_walk *walk, struct bytes *ret_text)
{
    struct row_list *list = walk->list;
    cJSON_Delete(walk->row);
    walk->row = NULL;
    if (list->code != EXIT_CODE_OK)
        return NULL;

    walk->reader.spool = &list->texts;
    walk->position = walk->reader.position;
    if (spool_read(&walk->reader, ret_text))
        list->code = parse_row(walk, *ret_text);
    else
        list->code = invocation_report_spool(walk->reader.failed);
    return walk->row;
}

cJSON *row_walk_next(struct row_walk *walk)
{
    struct bytes text;
    cJSON *row = read_row(walk, &text);
    const bool is_whole = row != NULL && walk->fields == NULL;
    if (is_whole && walk->list->edit != NULL)
        walk->list->edit(walk->list->edit_arg, row);
    return row;
}

bool row_list_has_field(struct row_list *list, const char *name)
{
    const cJSON *row;
    ROW_LIST_EACH_WITH(row, list, FIELD_NAMES(name))
        if (json_get(row, name) != NULL)
            return true;
    return false;
}

int row_list_keep(struct row_list *list, const char *field, bool (*is_kept)(const void *arg, const cJSON *row),
                  const void *arg, int64_t limit)
{
    auto_row_walk struct row_walk walk = {.list = list, .fields = FIELD_NAMES(field)};
    struct spool kept = {.file_size = 0};
    struct bytes text;
    list->count = 0;
    while (limit == 0 || list->count < limit) {
        const cJSON *row = read_row(&walk, &text);
        if (row == NULL)
            break;
        if (!is_kept(arg, row))
            continue;
        spool_add(&kept, text);
        list->count++;
    }

    spool_deinit(&list->texts);
    list->texts = kept;
    return list->code;
}

/* --- the whole list --- */

/* Returns the response with an empty array in place of the rows. NULL: out of memory. */
static cJSON *response_without_rows(const struct row_list *list)
{
    cJSON *response = cJSON_CreateObject();
    bool is_whole = cJSON_AddArrayToObject(response, list->member) != NULL;
    const cJSON *field;
    cJSON_ArrayForEach(field, list->summary)
        if (is_whole)
            is_whole = cJSON_AddItemToArray(response, cJSON_Duplicate(field, true)); /* with its name */
    if (is_whole)
        return response;

    cJSON_Delete(response);
    return NULL;
}

int row_list_to_json(struct row_list *list, cJSON **ret)
{
    cJSON *response = response_without_rows(list);
    if (response == NULL)
        return complain_no_memory();

    auto_row_walk struct row_walk walk = {.list = list};
    while (row_walk_next(&walk) != NULL)
        (void)cJSON_AddItemToArray(response->child, row_walk_take(&walk)); /* allocates nothing */

    if (list->code == EXIT_CODE_OK)
        *ret = response;
    else
        cJSON_Delete(response);
    return list->code;
}

int rest_list(struct invocation *invocation, const char *path, const char *member, int64_t limit, cJSON **ret)
{
    auto_row_list struct row_list list = {.member = member};
    const int code = row_list_read(invocation, path, limit, &list);
    if (code != EXIT_CODE_OK)
        return code;
    return row_list_to_json(&list, ret);
}

static void print_names(struct invocation *invocation, struct row_list *list, const char *field)
{
    const cJSON *row;
    ROW_LIST_EACH_WITH(row, list, FIELD_NAMES(field, "id")) {
        const char *name = json_get_string(row, field);
        if (name == NULL)
            name = json_get_string(row, "id");
        if (name == NULL)
            continue;
        text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
        invocation_hold(invocation);
    }
}

static const cJSON *next_row(void *walk)
{
    return row_walk_next(walk);
}

static int print_document(struct invocation *invocation, struct row_list *list)
{
    auto_json cJSON *response = response_without_rows(list);
    if (response == NULL)
        return complain_no_memory();

    auto_row_walk struct row_walk walk = {.list = list};
    const struct json_stream rows = {.array = response->child, .next = next_row, .arg = &walk};
    return invocation_show_stream(invocation, response, &rows);
}

int row_list_print(struct invocation *invocation, struct row_list *list, const char *name)
{
    int code = EXIT_CODE_OK;
    if (invocation->format == FORMAT_NAME)
        print_names(invocation, list, name);
    else
        code = print_document(invocation, list);
    return invocation_discard_if_failed(invocation, code != EXIT_CODE_OK ? code : list->code);
}
