#include "lib/oidc/claims.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/buffer.h"
#include "lib/base/json_get.h"

/* Members can have dots in their names, too: "resource_access.my.app.roles". */
const cJSON *claim_find(const cJSON *claims, const char *name)
{
    if (!cJSON_IsObject(claims))
        return NULL;
    const cJSON *found = json_get(claims, name);
    for (const cJSON *member = claims->child; member != NULL && found == NULL; member = member->next) {
        size_t size = strlen(member->string);
        if (strncmp(name, member->string, size) == 0 && name[size] == '.')
            found = claim_find(member, name + size + 1);
    }
    return found;
}

/* Amazon Cognito sends "true" as a text. */
const char *claim_verified_email(const cJSON *claims)
{
    const cJSON *email = claim_find(claims, "email"), *verified = claim_find(claims, "email_verified");
    bool is_verified =
        cJSON_IsTrue(verified) || (cJSON_IsString(verified) && strcmp(verified->valuestring, "true") == 0);
    return is_verified && cJSON_IsString(email) ? email->valuestring : NULL;
}

static const cJSON *claim(const cJSON *claims, const cJSON *more, const char *name)
{
    const cJSON *value = claim_find(claims, name);
    return value != NULL ? value : claim_find(more, name);
}

/* Address and verification come from one document: the other one may speak of another address. */
static bool add_email(cJSON *account, const cJSON *claims, const cJSON *more)
{
    const char *email = claim_verified_email(claims);
    if (email == NULL)
        email = claim_verified_email(more);
    return email == NULL || cJSON_AddStringToObject(account, "email", email) != NULL;
}

/* Entra ID refers to its own API above 200 groups (OpenID Connect Core 1.0, 5.6.2), or sends `hasgroups`. */
static bool omits_groups(const cJSON *claims, const char *groups_claim)
{
    return claim_find(claim_find(claims, "_claim_names"), groups_claim) != NULL ||
           cJSON_IsTrue(claim_find(claims, "hasgroups"));
}

static void write_name(const cJSON *claims, const cJSON *more, char out[TOKEN_NAME_MAX + 1])
{
    static const char *const names[] = {"preferred_username", "email", "sub"}, prefix[] = "oidc:";
    const char *text = "";
    for (size_t i = 0; i < sizeof names / sizeof names[0] && text[0] == '\0'; i++) {
        const cJSON *value = claim(claims, more, names[i]);
        text = cJSON_IsString(value) ? value->valuestring : "";
    }
    size_t size = utf8_cut(text, strlen(text), TOKEN_NAME_MAX - (sizeof prefix - 1));
    (void)snprintf(out, TOKEN_NAME_MAX + 1, "%s%.*s", prefix, (int)size, text);
    for (char *at = out; *at != '\0'; at++)
        if ((unsigned char)*at < ' ' || *at == 0x7f)
            *at = '_';
}

/* Some providers send a single group as a text. Zitadel sends an object, whose keys are the groups. */
static cJSON *copy_groups(const cJSON *value)
{
    cJSON *groups = cJSON_CreateArray();
    bool is_copied = groups != NULL;
    if (is_copied && cJSON_IsString(value))
        is_copied = cJSON_AddItemToArray(groups, cJSON_CreateString(value->valuestring));

    const cJSON *one;
    cJSON_ArrayForEach(one, value) {
        const char *name = cJSON_IsObject(value) ? one->string : cJSON_GetStringValue(one);
        const bool is_member = name != NULL && !cJSON_IsFalse(one) && !cJSON_IsNull(one);
        if (is_copied && is_member)
            is_copied = cJSON_AddItemToArray(groups, cJSON_CreateString(name));
    }

    if (is_copied)
        return groups;
    cJSON_Delete(groups);
    return NULL;
}

bool identity_of(const cJSON *claims, const cJSON *more, const char *groups_claim, struct identity *ret)
{
    const cJSON *subject = json_get(claims, "sub");
    cJSON *account = cJSON_CreateObject(), *groups = copy_groups(claim(claims, more, groups_claim));
    bool is_made = account != NULL && groups != NULL && cJSON_IsString(subject) &&
                   cJSON_AddStringToObject(account, "subject", subject->valuestring) != NULL;
    if (!is_made || !cJSON_AddItemToObject(account, "groups", groups)) {
        cJSON_Delete(groups);
        cJSON_Delete(account);
        return false;
    }
    if (!add_email(account, claims, more)) {
        cJSON_Delete(account);
        return false;
    }
    write_name(claims, more, ret->name);
    ret->omits_groups = omits_groups(claims, groups_claim);
    ret->account = account;
    return true;
}
