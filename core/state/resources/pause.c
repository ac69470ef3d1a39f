#include "state/resources/pause.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"

static void write_tags(const struct scope *scope, struct json_writer *w)
{
    char key[SCOPE_TAGS_MAX];
    json_key(w, "tags");
    json_object_begin(w);
    for (const char *tag = NULL; (tag = texts_next((struct bytes){scope->tags, scope->tags_size}, tag)) != NULL;) {
        const size_t size = strcspn(tag, "=");
        (void)snprintf(key, sizeof key, "%.*s", (int)size, tag); /* fits */
        json_member_string(w, key, tag + size + 1);
    }
    json_object_end(w);
}

void pause_owner_write(const struct pause_owner *owner, struct json_writer *w)
{
    json_object_begin(w);
    json_member_bool(w, "is_administrator", owner->is_administrator);
    json_member_string(w, "team", owner->team[0] != '\0' ? owner->team : NULL);
    json_member_string(w, "name_prefix", owner->scope.name_prefix);
    write_tags(&owner->scope, w);
    json_object_end(w);
}

bool pause_owner_read(struct bytes text, struct pause_owner *ret)
{
    struct pause_owner owner = {.is_administrator = false};
    cJSON *json = text.size > 0 ? cJSON_ParseWithLength(text.data, text.size) : NULL;
    const char *team = json_get_string(json, "team");
    const bool is_read = text.size == 0 || (json != NULL && scope_read(json, &owner.scope));
    owner.is_administrator = json_has_true(json, "is_administrator");
    (void)snprintf(owner.team, sizeof owner.team, "%s", team != NULL ? team : ""); /* a name fits */
    cJSON_Delete(json);
    if (is_read)
        *ret = owner;
    return is_read;
}

int64_t pause_time(struct bytes document, const char *key, int64_t fallback_ms)
{
    const struct bytes text = document_member_text(document, key);
    struct error ignored; /* the API has checked the document */
    int64_t ms;
    return text.size > 0 && time_parse(text.data, text.size, &ms, &ignored) == STATUS_OK ? ms : fallback_ms;
}
