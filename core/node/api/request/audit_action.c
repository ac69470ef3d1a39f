#include "node/api/request/audit_action.h"

#include <stdio.h>
#include <string.h>

#include "node/api/request/change.h"
#include "node/api/request/route.h"
#include "lib/base/messages/cause.h"

/* The types of routes declare all others. */
static const char *const of_no_route[] = {"host.join",     "session.create", "session.update",
                                          "source.deploy", "source.disown",  "source.take"};

enum { ACTIONS_MAX = 2 * ROUTES_MAX + sizeof of_no_route / sizeof *of_no_route, NOUN_SIZE = 32 };

struct action_words {
    size_t count;
    const char *words[2 * ACTIONS_MAX + 1]; /* each action and its first part */
    char nouns[ACTIONS_MAX][NOUN_SIZE];
};

static void add_action(struct action_words *all, const char *action)
{
    if (action == NULL)
        return;
    char *noun = all->nouns[all->count / 2];
    (void)snprintf(noun, NOUN_SIZE, "%.*s", (int)strcspn(action, "."), action); /* fits */
    all->words[all->count++] = noun;
    all->words[all->count++] = action;
}

enum status audit_action_check(const struct api *api, const char *text, struct error *err)
{
    struct action_words all = {.count = 0};
    for (size_t i = 0; i < api->route_count; i++) {
        const struct change_type *type = change_type_of(&api->routes[i]);
        if (type == NULL)
            continue;
        add_action(&all, type->action);
        add_action(&all, type->new_action);
    }
    for (size_t i = 0; i < sizeof of_no_route / sizeof *of_no_route; i++)
        add_action(&all, of_no_route[i]);
    for (size_t i = 0; i < all.count; i++)
        if (strcmp(all.words[i], text) == 0)
            return STATUS_OK;
    const char *near = nearest_word(text, all.words);
    if (near != NULL)
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "action"),
                               "query parameter action: there is no \"%s\"; did you mean \"%s\"?", text, near);
    return error_set_cause(
        err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "action"),
        "query parameter action: there is no \"%s\"; write job.update, say, or job for all changes of jobs", text);
}
