/* /sessions: administrators list and end the sessions of everybody. The id of a session is the digest of its token. */
#include <string.h>

#include "node/api/request/route.h"
#include "node/api/request/users.h"
#include "node/api/resources/resource.h"

static enum status get_session(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_SESSION, name, &ret->row, err);
}

static enum status build_end(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                             struct error *err)
{
    (void)view;
    (void)err;
    resource_put_written(edit, RESOURCE_SESSION, present);
    return STATUS_OK;
}

/* Without the digest of the secret, the chosen scope, and the time that the row adds itself. */
static enum status show_session(const struct api *api, struct bytes document, enum plugin_reader reader,
                                struct buffer *out, struct error *err)
{
    cJSON *json = NULL;
    (void)api;
    (void)reader; /* only administrators read sessions */
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored session");
    cJSON_DeleteItemFromObjectCaseSensitive(json, "mark");
    cJSON_DeleteItemFromObjectCaseSensitive(json, "choice");
    cJSON_DeleteItemFromObjectCaseSensitive(json, "created_at");
    json_print(out, json);
    cJSON_Delete(json);
    return STATUS_OK;
}

static enum status add_state(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                             const struct resource_reader *reader, struct error *err)
{
    struct session session = {.account = NULL};
    (void)view;
    enum status status = session_read(document, &session, err);
    if (status != STATUS_OK)
        return status;
    json_member_string(w, "id", name);
    json_member_string(w, "state", session_is_over(&session, reader->now_ms) ? "expired" : "valid");
    cJSON_Delete(session.account);
    return STATUS_OK;
}

static const struct resource_type sessions = {.noun = "session",
                                              .list = "sessions",
                                              .cursor = 'S',
                                              .kind = RESOURCE_SESSION,
                                              .most = SESSIONS_MAX,
                                              .get = get_session,
                                              .build = build_end,
                                              .show = show_session,
                                              .add = add_state};

const struct route session_list_routes[] = {
    {METHOD_GET, "/api/v1/sessions", resource_list, ROLE_ADMINISTRATOR, &sessions},
    {METHOD_DELETE, "/api/v1/sessions/:session", change_handle, ROLE_ADMINISTRATOR,
     RESOURCE_DELETE_TYPE(&sessions, "session")},
    {.pattern = NULL},
};
