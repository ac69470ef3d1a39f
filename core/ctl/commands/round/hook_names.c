#include "ctl/commands/round/hook_names.h"

#include <stdio.h>
#include <string.h>

#include "ctl/commands/host/copies.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/rows/record.h"

enum { WORDS_SIZE = sizeof "the hook of " + JOB_NAME_MAX };

static bool is_any_of(const char *key, const char *const *keys)
{
    for (; key != NULL && *keys != NULL; keys++) {
        if (strcmp(key, *keys) == 0)
            return true;
    }
    return false;
}

/* `known` has the words for each hook that was looked up before. */
static void rewrite_principal(struct invocation *invocation, cJSON *known, cJSON *principal)
{
    if (!cJSON_IsString(principal) || !principal_is_hook(principal->valuestring))
        return;

    if (json_get(known, principal->valuestring) == NULL) {
        auto_json cJSON *job = copies_peek_at_job(invocation, principal->valuestring + strlen(HOOK_PRINCIPAL));
        char words[WORDS_SIZE] = "a hook";
        if (json_get_string(job, "name") != NULL)
            (void)snprintf(words, sizeof words, "the hook of %s", json_get_string(job, "name"));
        (void)cJSON_AddStringToObject(known, principal->valuestring, words);
    }

    const char *words = json_get_string(known, principal->valuestring);
    if (words != NULL)
        (void)cJSON_SetValuestring(principal, words); /* without memory the id stays */
}

/* Goes only into the members that Chronos writes, so that a user's value stays as it is. */
static void rewrite_members(struct invocation *invocation, cJSON *known, cJSON *parent)
{
    static const char *const principals[] = {"principal", "triggered_by", "given_by", "requested_by", NULL};
    static const char *const containers[] = {"approvals", "approval", "inputs", "entries", "requested_by", NULL};

    cJSON *member;
    cJSON_ArrayForEach(member, parent) {
        const char *key = cJSON_IsArray(parent) ? parent->string : member->string;
        if (is_any_of(key, principals))
            rewrite_principal(invocation, known, member);
        if (is_any_of(key, containers))
            rewrite_members(invocation, known, member);
    }
}

void hook_names_edit(void *hook_names, cJSON *row)
{
    struct hook_names *names = hook_names;
    if (!names->invocation->for_people)
        return;

    if (names->known == NULL)
        names->known = cJSON_CreateObject();
    rewrite_members(names->invocation, names->known, row);
}

void hook_names_insert(struct invocation *invocation, cJSON *response)
{
    struct hook_names names = {.invocation = invocation};
    hook_names_edit(&names, response);
    cJSON_Delete(names.known);
}
