#include "model/notifier_scope.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "model/resource_scope.h"
#include "model/resource_users.h"
#include "state/resources/team.h"
#include "state/tables.h"

enum { PREFIX_SIZE = sizeof NOTIFIER_PREFIX - 1 };

enum status notifier_get(struct state_view *view, const char *name, struct id *ret_id, struct job_row *ret,
                         struct error *err)
{
    char full[PREFIX_SIZE + JOB_NAME_TEXT_SIZE];
    int size = snprintf(full, sizeof full, NOTIFIER_PREFIX "%.*s", JOB_NAME_MAX, name);
    enum status status = state_find_job(view, full, (size_t)size, ret_id, err);
    return status == STATUS_OK ? state_get_job(view, ret_id, ret, err) : status;
}

bool notifier_is_of_team(struct state_view *view, const cJSON *document)
{
    struct teams teams = {.items = NULL};
    struct error ignored; /* the API reports damaged teams; until then the stricter rule holds */
    if (cJSON_HasObjectItem(document, NOTIFIER_OF_TEAM))
        return true;
    const bool is_of_team = teams_load(&teams, view, &ignored) != STATUS_OK ||
                            teams_find(&teams, NOTIFIER_PREFIX, resource_tags(document)) != NULL;
    teams_deinit(&teams);
    return is_of_team;
}

bool untagged_notifier_uses(struct state_view *view, const char *variable)
{
    struct error ignored; /* the list of notifiers reports it */
    struct rows rows = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), &ignored);
    struct job_spec spec;
    struct job_row row;
    struct id id;
    bool uses = false;
    while (!uses && rows_next_key(&rows))
        uses = notifier_get(view, key_text(&rows.key, 0) + PREFIX_SIZE, &id, &row, &ignored) != STATUS_OK ||
               state_get_spec(view, row.serial, &spec, &ignored) != STATUS_OK ||
               (spec.rules.tells_of.size == 0 && texts_have(spec.rules.variables, variable));
    return rows_end(&rows, STATUS_OK) != STATUS_OK || uses;
}

bool variable_is_for_notifiers(const cJSON *tags)
{
    return cJSON_GetArraySize(tags) == 1 && json_has_string(tags, "for", "notifiers");
}

/* The loop calls this, so it looks at few jobs. */
static bool users_have_tags(struct state_view *view, const char *name, struct bytes tags)
{
    struct resource_users users;
    struct error ignored; /* whoever needs the rows reports their damage */
    bool have = resource_users_find(view, RESOURCE_NOTIFIER, name, NOTIFIER_USERS_CHECKED_MAX + 1, &users, &ignored) ==
                    STATUS_OK &&
                users.count <= NOTIFIER_USERS_CHECKED_MAX;
    for (uint32_t i = 0; i < users.count && have; i++)
        have = state_selects_job(view, users.serials[i], (struct bytes){NULL, 0}, tags);
    resource_users_deinit(&users);
    return have;
}

bool scope_has_notifier(struct state_view *view, uint64_t serial, const struct scope *scope)
{
    struct job_spec spec;
    struct job_row row;
    struct scope own;
    struct error ignored; /* as above */
    cJSON *document = NULL;
    if (state_get_spec(view, serial, &spec, &ignored) != STATUS_OK ||
        strncmp(spec.name, NOTIFIER_PREFIX, PREFIX_SIZE) != 0 ||
        state_get_job(view, &spec.id, &row, &ignored) != STATUS_OK ||
        json_parse(row.document.data, row.document.size, &document, &ignored) != STATUS_OK)
        return false;
    const bool has = scope_owns(scope, resource_tags(document)) &&
                     (cJSON_HasObjectItem(document, NOTIFIER_OF_TEAM) ||
                      (scope_read(document, &own) &&
                       users_have_tags(view, spec.name + PREFIX_SIZE, (struct bytes){own.tags, own.tags_size})));
    cJSON_Delete(document);
    return has;
}
