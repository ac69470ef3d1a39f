/* The namespaces and service accounts that a node allows. Constant after rules_load(), so any thread may read them. */
#ifndef EXECUTOR_KUBERNETES_RULES_H
#define EXECUTOR_KUBERNETES_RULES_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include <chronos/plugin.h>

enum { NAMESPACE_SIZE = 64, OBJECT_NAME_SIZE = 254 }; /* Kubernetes' limits, and a NUL */

struct rules {
    cJSON *common;         /* {"namespaces": [...], "service_accounts": [...]} */
    cJSON *teams;          /* the same for each team; NULL: none */
    cJSON *own;            /* namespaces of Chronos */
    cJSON *all_namespaces; /* of all lists, each once, without those of Chronos */
};

/* Calls `refuse` for each wrong option, and then returns false. `pod_namespace`: that of this process, or NULL. Call
 * rules_deinit in every case. */
bool rules_load(struct rules *rules, const struct chronos_host *host, const char *pod_namespace, chronos_refuse refuse,
                void *arg);
void rules_deinit(struct rules *rules);
/* Names each empty list, such as "teams.web.namespaces". A node only for teams needs no general lists. */
void rules_find_gaps(const struct rules *rules, void (*found)(const void *arg, const char *key), const void *arg);

/* `team` NULL or "": none. If some teams have lists, the others are refused. Returns the namespace for a job that asks
 * for `wanted` (NULL: any), borrowed from the rules. NULL: `err` says what is not allowed. */
const char *rules_admit(const struct rules *rules, const char *team, const char *wanted, const char *account,
                        struct chronos_error *err);

bool is_namespace_name(const char *text); /* also the form of a container's name */
bool is_object_name(const char *text);

#endif
