#include "rules.h"

#include <chronos/plugin_error.h>

#include "json_build.h"

static bool is_name(const char *text, const char *letters, size_t size_limit)
{
    const size_t size = strlen(text);

    return size > 0 && size < size_limit && strspn(text, letters) == size && strchr("-.", text[0]) == NULL &&
           strchr("-.", text[size - 1]) == NULL;
}

bool is_namespace_name(const char *text)
{
    return is_name(text, "abcdefghijklmnopqrstuvwxyz0123456789-", NAMESPACE_SIZE);
}

bool is_object_name(const char *text)
{
    return is_name(text, "abcdefghijklmnopqrstuvwxyz0123456789-.", OBJECT_NAME_SIZE);
}

static bool is_account_entry(const char *text)
{
    const char *slash = strchr(text, '/');
    char space[NAMESPACE_SIZE + 1];

    if (slash == NULL) {
        return is_object_name(text);
    }
    (void)snprintf(space, sizeof(space), "%.*s", (int)(slash - text), text);
    return is_namespace_name(space) && is_object_name(slash + 1);
}

/* --- loading --- */

struct loading {
    struct rules *rules;
    chronos_refuse refuse;
    void *arg;
    bool is_valid;
};

static void complain(struct loading *loading, const char *option, const char *format, ...) CHRONOS_FORMAT(3, 4);

static void complain(struct loading *loading, const char *option, const char *format, ...)
{
    char sentence[256];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof(sentence), format, arguments);
    va_end(arguments);
    loading->refuse(loading->arg, option, sentence);
    loading->is_valid = false;
}

static bool read_list(cJSON *lists, const struct chronos_host *host, const char *option)
{
    cJSON *list = cJSON_AddArrayToObject(lists, option);
    const char *text = NULL;
    char key[48];

    for (unsigned i = 0; list != NULL; i++) {
        (void)snprintf(key, sizeof(key), "%s/%u", option, i);
        if (host->ops->config_string(host, key, &text) != CHRONOS_OK) {
            return true;
        }
        list = json_append(list, cJSON_CreateString(text)) ? list : NULL;
    }
    return false;
}

static void check_namespace(struct loading *loading, const char *option, const char *name)
{
    struct rules *rules = loading->rules;

    if (!is_namespace_name(name)) {
        complain(loading, option, "\"%.80s\" is not the name of a namespace", name);
    } else if (json_find_text(rules->own, name) == NULL && json_find_text(rules->all_namespaces, name) == NULL &&
               !json_append(rules->all_namespaces, cJSON_CreateString(name))) {
        complain(loading, option, "out of memory");
    }
}

static void check_list(struct loading *loading, const char *option, const cJSON *list)
{
    const bool has_namespaces = strcmp(list->string, "namespaces") == 0;
    const cJSON *item;

    if (!json_is_text_list(list) || (!has_namespaces && strcmp(list->string, "service_accounts") != 0)) {
        complain(loading, option, "\"%.80s\": a team has the lists of names namespaces and service_accounts",
                 list->string);
        return;
    }
    cJSON_ArrayForEach(item, list) {
        if (has_namespaces) {
            check_namespace(loading, option, item->valuestring);
        } else if (!is_account_entry(item->valuestring)) {
            complain(loading, option, "\"%.80s\" is not a service account; write NAME or NAMESPACE/NAME",
                     item->valuestring);
        }
    }
}

static void load_teams(struct loading *loading, const char *text)
{
    const cJSON *team, *list;
    bool has_form = cJSON_IsObject(loading->rules->teams = cJSON_Parse(text));

    cJSON_ArrayForEach(team, loading->rules->teams) {
        has_form = has_form && cJSON_IsObject(team);
    }
    if (!has_form) {
        complain(loading, "teams", "write {TEAM: {namespaces: [...], service_accounts: [...]}}");
        return;
    }
    cJSON_ArrayForEach(team, loading->rules->teams) {
        cJSON_ArrayForEach(list, team) {
            check_list(loading, "teams", list);
        }
    }
}

static bool add_own(struct rules *rules, const char *name)
{
    return name == NULL || json_append(rules->own, cJSON_CreateString(name));
}

bool rules_load(struct rules *rules, const struct chronos_host *host, const char *pod_namespace, chronos_refuse refuse,
                void *arg)
{
    struct loading loading = {.rules = rules, .refuse = refuse, .arg = arg, .is_valid = true};
    const char *own = NULL, *teams = NULL;
    const cJSON *list;

    *rules = (struct rules){
        .common = cJSON_CreateObject(), .own = cJSON_CreateArray(), .all_namespaces = cJSON_CreateArray()};
    if (host->ops->config_string(host, "own_namespace", &own) == CHRONOS_OK && !is_namespace_name(own)) {
        complain(&loading, "own_namespace", "\"%.80s\" is not the name of a namespace", own);
    }
    if (!add_own(rules, pod_namespace) || !add_own(rules, own) || !read_list(rules->common, host, "namespaces") ||
        !read_list(rules->common, host, "service_accounts")) {
        complain(&loading, "namespaces", "out of memory");
        return false;
    }
    cJSON_ArrayForEach(list, rules->common) {
        check_list(&loading, list->string, list);
    }
    if (host->ops->config_string(host, "teams", &teams) == CHRONOS_OK) {
        load_teams(&loading, teams);
    }
    return loading.is_valid;
}

void rules_deinit(struct rules *rules)
{
    cJSON_Delete(rules->common);
    cJSON_Delete(rules->teams);
    cJSON_Delete(rules->own);
    cJSON_Delete(rules->all_namespaces);
    *rules = (struct rules){0};
}

static void find_gap(const cJSON *lists, const char *team, void (*found)(const void *, const char *), const void *arg)
{
    static const char *const names[] = {"namespaces", "service_accounts"};
    char key[128];

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (cJSON_GetArraySize(json_member(lists, names[i])) == 0) {
            (void)snprintf(key, sizeof(key), "%s%.64s%s%s", team[0] != '\0' ? "teams." : "", team,
                           team[0] != '\0' ? "." : "", names[i]);
            found(arg, key);
        }
    }
}

void rules_find_gaps(const struct rules *rules, void (*found)(const void *arg, const char *key), const void *arg)
{
    const cJSON *team;

    if (cJSON_GetArraySize(rules->teams) == 0 || cJSON_GetArraySize(json_member(rules->common, "namespaces")) > 0) {
        find_gap(rules->common, "", found, arg);
    }
    cJSON_ArrayForEach(team, rules->teams) {
        find_gap(team, team->string, found, arg);
    }
}

/* --- deciding --- */

static bool has_account(const cJSON *accounts, const char *space, const char *account)
{
    char both[NAMESPACE_SIZE + OBJECT_NAME_SIZE];

    (void)snprintf(both, sizeof(both), "%s/%s", space, account);
    return is_object_name(account) &&
           (json_find_text(accounts, account) != NULL || json_find_text(accounts, both) != NULL);
}

const char *rules_admit(const struct rules *rules, const char *team, const char *wanted, const char *account,
                        struct chronos_error *err)
{
    const cJSON *of_team = team != NULL ? json_member(rules->teams, team) : NULL;
    const cJSON *lists = of_team != NULL ? of_team : rules->common;
    const cJSON *spaces = json_member(lists, "namespaces");
    char key[128];

    if (team != NULL && team[0] != '\0' && of_team == NULL && cJSON_GetArraySize(rules->teams) > 0) { /* a typo? */
        (void)plugin_error(err, CHRONOS_INVALID, 0,
                           "the team \"%.64s\" is not in executors.kubernetes.teams; add it, or correct its name there",
                           team);
        return NULL;
    }
    (void)snprintf(key, sizeof(key), "executors.kubernetes%s%.64s", of_team != NULL ? ".teams." : "",
                   of_team != NULL ? team : "");
    wanted = wanted != NULL ? wanted : cJSON_GetStringValue(cJSON_GetArrayItem(spaces, 0));
    const char *space = wanted != NULL ? json_find_text(spaces, wanted) : NULL;
    if (wanted == NULL) {
        (void)plugin_error(err, CHRONOS_INVALID, 0, "this node allows no namespace; add one to %s.namespaces", key);
    } else if (json_find_text(rules->own, wanted) != NULL) {
        (void)plugin_error(err, CHRONOS_INVALID, 0, "\"%s\" is Chronos's own namespace; jobs never run there", wanted);
    } else if (space == NULL) {
        (void)plugin_error(err, CHRONOS_INVALID, 0, "the namespace \"%s\" is not in %s.namespaces", wanted, key);
    } else if (!has_account(json_member(lists, "service_accounts"), space, account)) {
        (void)plugin_error(err, CHRONOS_INVALID, 0, "the service account \"%s/%s\" is not in %s.service_accounts",
                           space, account, key);
    } else {
        return space;
    }
    return NULL;
}
