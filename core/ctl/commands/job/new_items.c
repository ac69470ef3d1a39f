#include "ctl/commands/job/new_items.h"

#include <inttypes.h>

#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { ITEMS_SHOWN = 20 };

static void append_time(const struct invocation *invocation, const cJSON *object, const char *name, const char *words,
                        struct buffer *text)
{
    int64_t at_ms;
    if (!json_get_time(object, name, &at_ms))
        return;
    buffer_append_string(text, words);
    say_time(invocation, at_ms, NULL, text);
}

void new_items_add_to_card(const struct invocation *invocation, const cJSON *memory)
{
    if (memory == NULL)
        return;

    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    const int64_t waiting = json_get_int(memory, "waiting", 0);
    if (json_get_given(memory, "listed_at") == NULL)
        buffer_append_string(&text, "no list yet; all items of the first one are new");
    else
        buffer_appendf(&text, "%" PRId64 " %s, %" PRId64 " started", waiting, waiting == 1 ? "waits" : "wait",
                       json_get_int(memory, "started", 0));
    append_time(invocation, memory, "listed_at", "; listed ", &text);
    card_add(invocation, "new_items", CELL_PLAIN, text.data);

    int64_t shown = 0;
    const cJSON *items = json_get(memory, "items");
    for (const cJSON *item = items != NULL ? items->child : NULL; item != NULL && shown < ITEMS_SHOWN;
         item = item->next) {
        buffer_clear(&text);
        buffer_append_string(&text, json_get_text(item, "name"));
        append_time(invocation, item, "since", ": unchanged since ", &text);
        append_time(invocation, item, "changing_since", "; changing since ", &text);
        card_add(invocation, "", CELL_PLAIN, text.data);
        shown++;
    }

    if (shown == 0 || shown == waiting)
        return;
    buffer_clear(&text);
    buffer_appendf(&text, "... and %" PRId64 " more", waiting - shown);
    card_add(invocation, "", CELL_PLAIN, text.data);
}
