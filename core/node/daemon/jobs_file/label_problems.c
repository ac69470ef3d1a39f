/* The subject of such a problem is "node NODE (labels: SUBJECT)". A node without labels has no wanted problem, so it
 * ends those of its earlier starts. */
#include "node/daemon/jobs_file/label_problems.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/jobs_file/labels.h"
#include "state/state.h"
#include "state/tables.h"

#define ENGINE_SUBJECT "the engine"

struct comparison {
    const struct label_facts *facts;
    char prefix[PROBLEM_VALUES_SIZE]; /* "node NODE" */
    cJSON *wanted;                    /* suffix: cause. The walk removes those that are stored */
    struct label_change *change;
    bool has_change;
};

/* --- the wanted problems --- */

static bool has_notifier(struct state_view *view)
{
    struct error ignored; /* if the state cannot be read, the walk of the problems fails too */
    struct rows rows = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), &ignored);
    const bool is_found = rows_next_key(&rows);
    return rows_end(&rows, STATUS_OK) == STATUS_OK && is_found;
}

/* The first cause of a subject counts. */
static enum status want(cJSON *wanted, const char *subject, const char *cause, struct error *err)
{
    char suffix[PROBLEM_VALUES_SIZE], text[ERROR_MESSAGE_SIZE];
    (void)snprintf(suffix, sizeof suffix, LABELS_SUBJECT_MARK "%.*s)",
                   (int)utf8_cut(subject, strlen(subject), LABELS_SUBJECT_MAX), subject);
    (void)snprintf(text, sizeof text, "%.*s", (int)utf8_cut(cause, strlen(cause), sizeof text - 1), cause);
    if (text[0] == '\0' || json_get(wanted, suffix) != NULL)
        return STATUS_OK;
    return cJSON_AddStringToObject(wanted, suffix, text) != NULL ? STATUS_OK : error_no_memory(err);
}

static enum status want_listed(cJSON *wanted, const struct label_facts *facts, const cJSON *problem, struct error *err)
{
    const char *subject = json_get_text(problem, "subject");
    const bool has_command = json_get_string(facts->commands, subject) != NULL;
    char cause[2 * ERROR_MESSAGE_SIZE];
    (void)snprintf(cause, sizeof cause, "%s%s", json_get_text(problem, "cause"),
                   has_command ? " (correct the labels, then recreate the container)" : "");
    return want(wanted, subject, cause, err);
}

static enum status list_wanted(struct state_view *view, const struct label_facts *facts, cJSON *wanted,
                               struct error *err)
{
    if (facts->is_in_cluster)
        TRY(want(wanted, "the cluster", JOBS_LABELS_NEED_ONE_NODE, err));
    if (facts->failure != NULL) {
        struct error failure;
        (void)error_set(&failure, STATUS_IO, "the labels cannot be read, so the present jobs stay: %s", facts->failure);
        TRY(want(wanted, ENGINE_SUBJECT, failure.message, err));
    }
    if (!facts->has_problems)
        return STATUS_OK;

    int count = 0;
    const cJSON *problem;
    cJSON_ArrayForEach(problem, facts->problems) {
        if (json_has_true(problem, "needs_notifier") && has_notifier(view))
            continue;
        if (++count <= LABEL_PROBLEMS_MAX)
            TRY(want_listed(wanted, facts, problem, err));
    }
    if (count <= LABEL_PROBLEMS_MAX)
        return STATUS_OK;

    char cause[ERROR_MESSAGE_SIZE];
    (void)snprintf(cause, sizeof cause, "the labels have %d more problems", count - LABEL_PROBLEMS_MAX);
    return want(wanted, "more problems", cause, err);
}

/* --- the comparison --- */

static void set_change(struct comparison *c, const char *suffix, const char *cause)
{
    c->has_change = true;
    (void)snprintf(c->change->suffix, sizeof c->change->suffix, "%s", suffix);
    (void)error_set(&c->change->cause, STATUS_INVALID, "%s", cause);

    char subject[PROBLEM_VALUES_SIZE];
    const char *inside = suffix + strlen(LABELS_SUBJECT_MARK);
    (void)snprintf(subject, sizeof subject, "%.*s", (int)(strlen(inside) - strlen(")")), inside);
    c->change->command = json_get_string(c->facts->commands, subject);
}

static bool compare_stored(void *arg, const struct problem *stored)
{
    struct comparison *c = arg;
    const bool is_of_file = system_kind_of(stored->key.serial) == SYSTEM_JOBS_FILE;
    if (!is_of_file || strncmp(stored->values, c->prefix, strlen(c->prefix)) != 0)
        return true;
    const char *suffix = stored->values + strlen(c->prefix);
    if (strncmp(suffix, LABELS_SUBJECT_MARK, strlen(LABELS_SUBJECT_MARK)) != 0)
        return true;

    const char *cause = json_get_text(c->wanted, suffix);
    const bool is_of_engine = strcmp(suffix, LABELS_SUBJECT_MARK ENGINE_SUBJECT ")") == 0;
    const bool may_end = is_of_engine ? !c->facts->is_failing : c->facts->has_problems;
    const bool differs = strcmp(cause, stored->failed.error) != 0;
    if (differs && (cause[0] != '\0' || may_end))
        set_change(c, suffix, cause);

    cJSON_DeleteItemFromObjectCaseSensitive(c->wanted, suffix);
    return !c->has_change;
}

enum status label_problems_find_change(struct state_view *view, const struct label_facts *facts,
                                       struct label_change *ret, struct error *err)
{
    auto_json cJSON *wanted = cJSON_CreateObject();
    if (wanted == NULL)
        return error_no_memory(err);
    TRY(list_wanted(view, facts, wanted, err));

    struct comparison c = {.facts = facts, .wanted = wanted, .change = ret};
    (void)snprintf(c.prefix, sizeof c.prefix, "node %s", facts->node);
    TRY(state_walk_system_problems(view, compare_stored, &c, err));

    if (!c.has_change && wanted->child != NULL)
        set_change(&c, wanted->child->string, wanted->child->valuestring);
    return c.has_change ? STATUS_OK : STATUS_NOT_FOUND;
}
