#include "ctl/migrate/kube_internal.h"

#include <stdio.h>
#include <string.h>

#include "ctl/migrate/migrate.h"
#include "ctl/migrate/source.h"
#include "ctl/terminal/show.h"
#include "lib/base/json_get.h"

/* As in docs/operation/kubernetes.md; tests/integration/cron/test_migrate_kubernetes.py compares them. */
static const char rules[] = "rules:\n"
                            "  - {apiGroups: [batch], resources: [jobs], verbs: [create, get, list, patch, delete]}\n"
                            "  - {apiGroups: [\"\"], resources: [pods], verbs: [list, watch, patch, create]}\n"
                            "  - {apiGroups: [\"\"], resources: [pods/log], verbs: [get]}\n"
                            "  - {apiGroups: [\"\"], resources: [secrets], verbs: [create]}\n"
                            "  - {apiGroups: [\"\"], resources: [events], verbs: [list]}\n";

bool kube_is_name(const char *text, size_t size, bool may_have_dots)
{
    const char *allowed = &".-abcdefghijklmnopqrstuvwxyz0123456789"[!may_have_dots];
    return size > 0 && size <= (may_have_dots ? KUBE_NAME_MAX : KUBE_NAMESPACE_MAX) && strspn(text, allowed) >= size &&
           strchr(".-", text[0]) == NULL && strchr(".-", text[size - 1]) == NULL;
}

const char *kube_service_account(const cJSON *pod)
{
    const char *name = json_get_string(pod, "serviceAccountName"), *old = json_get_string(pod, "serviceAccount");
    return name != NULL && *name != '\0' ? name : old != NULL && *old != '\0' ? old : "default";
}

/* NULL: the job runs no pod. */
static const cJSON *config_of(const struct migrated_job *job)
{
    return json_has_string(job->json, "executor", "kubernetes") ? source_peek(job->json, "config") : NULL;
}

/* The names have valid characters, so the quotes need no escapes. */
static void add_once(struct object_index *seen, const char *space, const char *name, struct buffer *list)
{
    char text[KUBE_NAMESPACE_MAX + KUBE_NAME_MAX + 2];
    (void)snprintf(text, sizeof text, "%s%s%s", space != NULL ? space : "", space != NULL ? "/" : "", name);
    if (object_index_get(seen, text) == NULL && object_index_put(seen, text, cJSON_CreateNull()))
        buffer_appendf(list, "%s\"%s\"", list->size > 0 ? ", " : "", text);
}

void kube_needs_note(struct migration *migration)
{
    struct object_index seen[2] = {{.object = cJSON_CreateObject()}, {.object = cJSON_CreateObject()}};
    struct buffer spaces, accounts;
    buffer_init(&spaces, MIGRATED_BYTES_MAX);
    buffer_init(&accounts, MIGRATED_BYTES_MAX);
    for (size_t i = 0; i < migration->count; i++) {
        const cJSON *config = config_of(&migration->jobs[i]);
        const char *space = json_get_string(config, "namespace");
        if (space != NULL)
            add_once(&seen[0], NULL, space, &spaces);
        if (config != NULL)
            add_once(&seen[1], space, kube_service_account(source_peek(source_peek(config, "pod_template"), "spec")),
                     &accounts);
    }
    if (accounts.size > 0) {
        migration_note(
            migration,
            "the jobs with the executor kubernetes need the package chronos-executor-kubernetes, and in the "
            "configuration of each node: executors: {kubernetes: {namespaces: [%s], service_accounts: [%s]}}",
            spaces.size > 0 ? spaces.data : "NAMESPACE", accounts.data);
        migration_note(migration, "Chronos must not run in one of these namespaces, and needs a Role in each: "
                                  "--rights NAMESPACE/ACCOUNT prints them for its service account");
        migration_note(migration, "an attempt fails if its pod has not started after start_timeout (default 10m); "
                                  "Kubernetes waits without a limit");
    }
    for (size_t i = 0; i < 2; i++) {
        cJSON_Delete(seen[i].object);
        object_index_deinit(&seen[i]);
    }
    buffer_deinit(&spaces);
    buffer_deinit(&accounts);
}

static void append_role(struct buffer *out, const char *space, const char *account)
{
    static const char head[] = "---\napiVersion: rbac.authorization.k8s.io/v1\nkind: Role";
    const int own_size = (int)strcspn(account, "/");
    buffer_appendf(out, "%s\nmetadata: {name: chronos-jobs, namespace: \"%s\"}\n%s", head, space, rules);
    buffer_appendf(out,
                   "%sBinding\nmetadata: {name: chronos-jobs, namespace: \"%s\"}\n"
                   "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: chronos-jobs}\n"
                   "subjects: [{kind: ServiceAccount, namespace: \"%.*s\", name: \"%s\"}]\n",
                   head, space, own_size, account, account + own_size + 1);
}

enum status migrate_kubernetes_rights(const struct migration *migration, const char *account, struct buffer *out,
                                      struct error *err)
{
    struct object_index seen = {.object = cJSON_CreateObject()};
    const size_t own_size = strcspn(account, "/");
    enum status status = STATUS_OK;
    for (size_t i = 0; i < migration->count && status == STATUS_OK; i++) {
        const cJSON *config = config_of(&migration->jobs[i]);
        const char *space = json_get_string(config, "namespace"),
                   *job = json_get_string(migration->jobs[i].json, "name");
        if (config == NULL)
            continue;
        if (space == NULL)
            status = error_set(err, STATUS_INVALID, "%s has no namespace; give --namespace", job);
        else if (strlen(space) == own_size && strncmp(space, account, own_size) == 0)
            status = error_set(err, STATUS_INVALID, "%s is in %s, the namespace of Chronos, where no job can run", job,
                               space);
        else if (object_index_get(&seen, space) == NULL && object_index_put(&seen, space, cJSON_CreateNull()))
            append_role(out, space, account);
    }
    if (status == STATUS_OK && seen.count == 0)
        status = error_set(err, STATUS_INVALID, "no job has the executor kubernetes; --form pod gives it to all");
    cJSON_Delete(seen.object);
    object_index_deinit(&seen);
    return status;
}
