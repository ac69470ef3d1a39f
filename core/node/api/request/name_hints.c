#include "node/api/request/name_hints.h"

#include <stdio.h>
#include <string.h>

#include "lib/auth/caller.h"
#include "lib/base/json.h"
#include "lib/base/nearest.h"
#include "node/index/host_table.h"
#include "model/notifier_scope.h"
#include "model/resource_scope.h"
#include "model/scope.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/tables.h"

enum {
    NEIGHBOURS_MAX = 500, /* names before and after the wrong one, in the order of keys: this holds the loop */
    WORD_MIN = 3,         /* shorter words are similar to most others */
    TEXT_SIZE = 1024,
};

struct search {
    struct state_view *view;
    const struct scope *scope;
    enum { OF_JOBS, OF_HOSTS, OF_RESOURCES } among;
    enum resource_kind kind;
    char word[NEAREST_WORD_MAX + 1], best[NEAREST_WORD_MAX + 1];
};

static bool choose_table(struct search *s, const char *noun, struct row_key *ret_prefix)
{
    static const enum resource_kind kinds[] = {RESOURCE_CALENDAR, RESOURCE_LOCK, RESOURCE_NOTIFIER, RESOURCE_VARIABLE,
                                               RESOURCE_TEAM};
    if (strcmp(noun, "job") == 0 || strcmp(noun, "host") == 0) {
        s->among = noun[0] == 'j' ? OF_JOBS : OF_HOSTS;
        *ret_prefix = *KEY(s->among == OF_JOBS ? &names_table : &host_names_table);
        return true;
    }
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (strcmp(noun, resource_kind_name(kinds[i])) != 0)
            continue;
        s->among = OF_RESOURCES;
        s->kind = kinds[i];
        *ret_prefix =
            s->kind == RESOURCE_NOTIFIER ? *KEY(&names_table, NOTIFIER_PREFIX) : *KEY(&resources_table, s->kind);
        return s->kind != RESOURCE_TEAM || scope_is_all(s->scope);
    }
    return false;
}

static bool exists_for_caller(const struct search *s, const char *name)
{
    struct error ignored; /* then there is no hint */
    struct id id;
    struct job_row notifier;
    struct host_row host;
    struct resource_row resource;
    if (s->among == OF_JOBS)
        return !job_name_is_hidden(name) &&
               scope_lookup(s->view, (struct bytes){name, strlen(name)}, s->scope, &id, &ignored) == STATUS_OK;
    if (s->among == OF_HOSTS)
        return state_find_host(s->view, name, &host, &ignored) == STATUS_OK && scope_sees_host(s->scope, host.scopes);
    if (scope_is_all(s->scope))
        return true;
    if (s->kind == RESOURCE_NOTIFIER)
        return notifier_get(s->view, name, &id, &notifier, &ignored) == STATUS_OK &&
               scope_sees_resource(s->view, notifier.document, s->scope);
    return state_get_resource(s->view, s->kind, name, &resource, &ignored) == STATUS_OK &&
           scope_sees_resource(s->view, resource.document, s->scope);
}

/* Keeps the most similar name in `best`. */
static enum status compare_rows(struct search *s, struct rows rows, size_t prefix_size)
{
    char name[NEAREST_WORD_MAX + 1];
    for (int i = 0; i < NEIGHBOURS_MAX && rows_next_key(&rows); i++) {
        const struct bytes key = key_bytes(&rows.key);
        if (key.size - prefix_size > NEAREST_WORD_MAX)
            continue;
        (void)snprintf(name, sizeof name, "%.*s", (int)(key.size - prefix_size), (const char *)key.data + prefix_size);
        const char *const with_best[] = {s->best, name, NULL};
        if (nearest_word(s->word, with_best + (s->best[0] == '\0')) == name && strcmp(name, s->word) != 0 &&
            exists_for_caller(s, name))
            memcpy(s->best, name, sizeof name);
    }
    return rows_end(&rows, STATUS_OK);
}

static bool find_similar(struct search *s, const struct message_cause *cause)
{
    const size_t size = strlen(cause->name);
    if (size < WORD_MIN || size > NEAREST_WORD_MAX)
        return false;
    memcpy(s->word, cause->name, size + 1);

    struct row_key prefix;
    if (!choose_table(s, cause->kind, &prefix))
        return false;

    /* A pattern, or a host that exists but does not fit, is no typing error. */
    const bool is_of_placement = cause_is(cause, "no_host_matches");
    if (is_of_placement && (!host_name_is_valid(s->word) || exists_for_caller(s, s->word)))
        return false;

    struct error ignored; /* then there is no hint */
    const struct row_key from = key_extended(&prefix, (struct bytes){s->word, size});
    if (compare_rows(s, rows_from(s->view, &prefix, &from, &ignored), prefix.size) != STATUS_OK)
        return false;
    if (compare_rows(s, rows_backward(s->view, &prefix, &from, &ignored), prefix.size) != STATUS_OK)
        return false;
    return s->best[0] != '\0';
}

static void suggest(struct state_view *view, const struct scope *scope, struct hinted_message *message)
{
    struct search s = {.view = view, .scope = scope};
    if (!find_similar(&s, message->cause))
        return;
    memcpy(message->suggestion, s.best, sizeof s.best);

    /* The hint replaces the advice to list all names. */
    const size_t size = strlen(message->text);
    const size_t kept = size > message->cause->advice_size ? size - message->cause->advice_size : size;
    if (kept + strlen(s.best) + sizeof "; did you mean \"\"?" <= message->capacity)
        (void)snprintf(message->text + kept, message->capacity - kept, "; did you mean \"%s\"?", s.best);
}

static void name_job(struct state_view *view, const struct scope *scope, const char *quote, char *message, size_t size)
{
    const struct bytes text = {quote + 1, strcspn(quote + 1, "\"")};
    char named[TEXT_SIZE];
    struct error ignored; /* then the id stays */
    struct job_spec spec;
    struct id id;
    if (scope_lookup(view, text, scope, &id, &ignored) != STATUS_OK ||
        state_get_spec_by_id(view, &id, &spec, &ignored) != STATUS_OK)
        return;
    const int length =
        snprintf(named, sizeof named, "%.*s\"%s%s", (int)(quote - message), message, spec.name, quote + 1 + text.size);
    if (length > 0 && (size_t)length < size && (size_t)length < sizeof named)
        memcpy(message, named, (size_t)length + 1);
}

const struct scope *name_hints_scope(const struct caller *caller)
{
    return caller->role == ROLE_NONE || principal_is_hook(caller->name) ? NULL : &caller->scope;
}

static bool is_about_missing_name(const struct message_cause *cause)
{
    if (cause == NULL)
        return false;
    return cause_is(cause, "not_found") || cause_is(cause, "reference_missing") || cause_is(cause, "no_host_matches");
}

void name_hints_add(const struct state *state, const struct scope *scope, struct hinted_message *message)
{
    const bool is_missing = is_about_missing_name(message->cause);
    const char *quoted_id = strstr(message->text, "\"" JOB_ID_PREFIX);
    if (!is_missing && quoted_id == NULL)
        return;

    struct state_view view;
    struct error ignored; /* then there is no hint */
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return;

    if (is_missing)
        suggest(&view, scope, message);
    else
        name_job(&view, scope, quoted_id, message->text, message->capacity);
    state_view_end(&view);
}
