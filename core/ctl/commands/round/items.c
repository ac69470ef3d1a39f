/* Shows the items of a round; see items.h. */
#include "ctl/commands/round/items.h"

#include <inttypes.h>

#include "ctl/client/listing.h"
#include "ctl/client/rest.h"
#include "ctl/commands/round/round.h"
#include "ctl/commands/round/steps.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { CELL_WIDTH_MAX = 60 };

static bool is_failure(const char *status)
{
    return strcmp(status, "failed") == 0 || strcmp(status, "timeout") == 0 || strcmp(status, "lost") == 0;
}

void items_append(const cJSON *items, struct buffer *out)
{
    const cJSON *counts = json_get(items, "counts"), *failed = json_get(items, "failed"), *one;
    const int64_t total = json_get_int(items, "total", 0);
    if (total == 0) {
        buffer_append_string(out, json_has_true(items, "only_new") ? "no new items" : "no items");
        return;
    }

    int64_t unnamed = 0;
    buffer_appendf(out, "%" PRId64 " of %" PRId64 " item%s succeeded", json_get_int(counts, "success", 0), total,
                   total == 1 ? "" : "s");
    cJSON_ArrayForEach(one, counts) {
        if (one->string == NULL || strcmp(one->string, "success") == 0)
            continue;
        if (is_failure(one->string) && cJSON_GetArraySize(failed) > 0)
            unnamed += one->valueint;
        else
            buffer_appendf(out, ", %d %s", one->valueint, one->string);
    }

    const int64_t approvals = json_get_int(items, "approvals", 0);
    if (approvals > 0)
        buffer_appendf(out, "; %" PRId64 " wait%s for approval", approvals, approvals == 1 ? "s" : "");

    cJSON_ArrayForEach(one, failed) {
        buffer_appendf(out, "%s%s", one == failed->child ? "; failed: " : ", ", json_get_text(one, "name"));
        unnamed--;
    }
    if (unnamed > 0)
        buffer_appendf(out, " and %" PRId64 " more", unnamed);
}

/* Names the first step that has failed, or else the first one that has not succeeded. */
static void cell_notable_step(struct cell *cell)
{
    const cJSON *step, *notable = NULL;
    cJSON_ArrayForEach(step, json_get(cell->object, "steps")) {
        const bool is_done =
            json_has_string(step, "status", "success") || json_has_string(step, "status", "not_planned");
        if (!is_done && (notable == NULL || (step_has_failed(step) && !step_has_failed(notable))))
            notable = step;
    }
    if (notable == NULL)
        return;

    const char *error = json_get_string(notable, "error");
    buffer_appendf(cell->text, "%s: %s", step_name(notable), error != NULL ? error : json_get_text(notable, "status"));
}

/* Makes the path of the round's items that have the values of --param. */
static void items_path(const struct invocation *invocation, const char *round, struct buffer *ret)
{
    api_path(ret, "rounds", round, "/items");
    const char *param;
    for (size_t cursor = 0; (param = arguments_next(&invocation->arguments, "param", &cursor)) != NULL;)
        query_append(ret, "param", param);
}

static int refuse_several(const char *round, const cJSON *items)
{
    enum { NAMED_MAX = 3 };
    auto_buffer struct buffer names = {.limit = 4096};
    const int count = cJSON_GetArraySize(items);
    for (int i = 0; i < count && i < NAMED_MAX; i++)
        buffer_appendf(&names, "%s%s", i > 0 ? "; " : "", json_get_text(cJSON_GetArrayItem(items, i), "name"));
    return complain_usage("%d items of round %s have these values (%s%s); give a further --param, or add --all", count,
                          round, names.failed ? "" : names.data, count > NAMED_MAX ? "; ..." : "");
}

int items_choose(struct invocation *invocation, const char *round, cJSON **ret)
{
    auto_buffer struct buffer path = {.limit = 0};
    auto_json cJSON *answer = NULL;
    items_path(invocation, round, &path);
    const int code = rest_list(invocation, path.data, "items", 0, &answer);
    if (code != EXIT_CODE_OK)
        return code;

    /* Among several, only the items that lack work count, unless the user repeats a step. */
    cJSON *items = cJSON_GetObjectItemCaseSensitive(answer, "items");
    const bool takes_successes = arguments_has(&invocation->arguments, "from");
    for (cJSON *item = items != NULL ? items->child : NULL, *next; item != NULL; item = next) {
        next = item->next;
        const bool is_done = json_has_string(item, "status", "success") && !takes_successes;
        if ((is_done || json_has_true(item, "skipped")) && items->child->next != NULL)
            cJSON_Delete(cJSON_DetachItemViaPointer(items, item));
    }

    if (cJSON_GetArraySize(items) == 0)
        return complain_usage(
            "no item of round %s has these values; to list its items: chronosctl round get %s --items", round, round);
    if (cJSON_GetArraySize(items) > 1 && !arguments_switch(&invocation->arguments, "all", false))
        return refuse_several(round, items);
    *ret = cJSON_DetachItemViaPointer(answer, items);
    return EXIT_CODE_OK;
}

int items_show(struct invocation *invocation, const char *round)
{
    static const struct column columns[] = {
        {"ID", .header_for_people = "ROUND ID", .member = "id"},
        {"JOB", .write = cell_step_name},
        {"ITEM", .member = "name"},
        {"STATUS", .member = "status", .write = cell_status},
        {"STEP", .write = cell_notable_step, .usual = "-"},
        END_OF_COLUMNS,
    };
    auto_buffer struct buffer path = {.limit = 0};
    auto_row_list struct row_list items = {.member = "items"};
    items_path(invocation, round, &path);
    query_append(&path, "steps", "true");
    int code = row_list_read(invocation, path.data, 0, &items);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, &items, "id");

    const int64_t deleted = json_get_int(items.summary, "deleted", 0);
    if (deleted == 0 || items.count > 0)
        code = listing_show_list(invocation, (struct layout){.columns = columns, .cell_width_max = CELL_WIDTH_MAX},
                                 &items);
    if (code == EXIT_CODE_OK && deleted > 0)
        buffer_appendf(&invocation->out, "Retention has deleted %" PRId64 " item%s of this round.\n", deleted,
                       deleted == 1 ? "" : "s");
    return code;
}
