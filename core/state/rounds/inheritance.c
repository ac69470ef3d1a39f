#include "state/rounds/inheritance.h"

#include "lib/base/json_get.h"
#include "state/rounds/conditions.h"

/* Once each value has a declaration in another team, the search for one in the own team ends after so many links. */
enum { FOREIGN_SEARCH_MAX = 256 };

/* --- scopes --- */

void inheritance_scope(const struct teams *teams, const char *job_name, const cJSON *tags, struct scope *ret)
{
    const struct team *team = teams_find(teams, job_name, tags);
    const char *tag = json_get_string(tags, "team");
    *ret = team != NULL ? team->scope : (struct scope){.tags_size = 0};
    if (tag != NULL && !scope_add_tag(ret, "team", tag))
        return; /* the team has so many tags that they decide alone */
}

enum status state_get_inheritance(struct state_view *view, uint64_t serial, struct scope *ret, struct error *err)
{
    struct teams teams = {.items = NULL};
    struct job_label job;
    *ret = (struct scope){.tags_size = 0};
    enum status status = state_read_label(view, serial, &job, err);
    if (!status && !(status = teams_load(&teams, view, err)))
        inheritance_scope(&teams, job.name, job.tags, ret);
    teams_deinit(&teams);
    job_label_deinit(&job);
    return or_absent(status);
}

enum status state_is_inherited(struct state_view *view, const struct scope *scope, uint64_t serial, bool *ret,
                               struct error *err)
{
    struct job_label job;
    *ret = scope_is_all(scope);
    if (*ret)
        return STATUS_OK;
    const enum status status = state_read_label(view, serial, &job, err);
    *ret = !status && scope_matches(scope, job.name, job.tags);
    job_label_deinit(&job);
    return or_absent(status);
}

bool rules_name_param(const struct job_rules *rules, const char *name)
{
    return value_names_have(rules->param_names, name) || value_names_have(rules->value_uses, name);
}

/* --- values --- */

struct splitting {
    struct state_view *view;
    struct scope scope;
    struct buffer values;
    struct buffer origins; /* an enum origin for each value */
    struct error *err;
};
enum origin { ORIGIN_UNKNOWN, ORIGIN_FOREIGN, ORIGIN_OWN };

static bool has_origin(const struct splitting *s, enum origin origin)
{
    return memchr(s->origins.data, origin, s->origins.size) != NULL;
}

static void replace_origin(struct splitting *s, enum origin old, enum origin new)
{
    for (size_t i = 0; i < s->origins.size; i++)
        if (s->origins.data[i] == (char)old)
            s->origins.data[i] = (char)new;
}

/* A declaration in the own team outweighs those in others. */
static enum status look_at_job(struct splitting *s, uint64_t serial)
{
    struct job_spec spec;
    bool is_own = false;
    size_t index = 0;
    enum status status = state_get_spec(s->view, serial, &spec, s->err);
    if (status || spec.rules.param_names.size == 0 ||
        (status = state_is_inherited(s->view, &s->scope, serial, &is_own, s->err)))
        return or_absent(status);
    for (struct value value = {.name = NULL}; values_next(buffer_bytes(&s->values), &value); index++)
        if (s->origins.data[index] != ORIGIN_OWN && value_names_have(spec.rules.param_names, value.name))
            s->origins.data[index] = is_own ? ORIGIN_OWN : ORIGIN_FOREIGN;
    return STATUS_OK;
}

static enum status look_above(struct splitting *s, uint64_t serial)
{
    struct link_walk walk;
    enum status status = STATUS_OK;
    link_walk_init(&walk, s->view, &parents_table, serial, s->err);
    for (uint32_t links = 0;
         !status && (has_origin(s, ORIGIN_UNKNOWN) || (has_origin(s, ORIGIN_FOREIGN) && links < FOREIGN_SEARCH_MAX)) &&
         link_walk_next(&walk);
         links++)
        status = walk.is_new ? look_at_job(s, walk.to) : STATUS_OK;
    return link_walk_end(&walk, status);
}

/* A value without a declaration belongs to the first job. */
static enum status find_origins(struct splitting *s, uint64_t serial, uint64_t first)
{
    struct job_spec spec = {.serial = 0};
    bool is_first_own = true;
    enum status status = or_absent(state_get_spec(s->view, serial, &spec, s->err));
    for (struct value value = {.name = NULL}; !status && values_next(buffer_bytes(&s->values), &value);)
        buffer_append_char(&s->origins, rules_name_param(&spec.rules, value.name) ? ORIGIN_OWN : ORIGIN_UNKNOWN);
    if (status || s->origins.failed)
        return status ? status : error_no_memory(s->err);
    if (s->origins.size == 0 || !has_origin(s, ORIGIN_UNKNOWN) ||
        (status = state_get_inheritance(s->view, serial, &s->scope, s->err)) || scope_is_all(&s->scope))
        return status;
    if (first != 0 && (status = look_at_job(s, first)))
        return status;
    if (has_origin(s, ORIGIN_UNKNOWN) || has_origin(s, ORIGIN_FOREIGN))
        status = look_above(s, serial);
    if (!status && first != 0 && has_origin(s, ORIGIN_UNKNOWN))
        status = state_is_inherited(s->view, &s->scope, first, &is_first_own, s->err);
    if (!is_first_own)
        replace_origin(s, ORIGIN_UNKNOWN, ORIGIN_FOREIGN);
    return status;
}

enum status params_split_init(struct params_split *ret, struct state_view *view, uint64_t serial, uint64_t first,
                              struct bytes params, struct error *err)
{
    struct splitting s = {.view = view, .err = err};
    size_t index = 0;
    buffer_init(&ret->kept, ENTRY_SIZE_MAX);
    buffer_init(&ret->withheld, ENTRY_SIZE_MAX);
    if (params.size == 0)
        return STATUS_OK;
    buffer_init(&s.values, ENTRY_SIZE_MAX);
    buffer_init(&s.origins, ENTRY_SIZE_MAX);
    buffer_append(&s.values, params.data, params.size);
    enum status status = s.values.failed ? error_no_memory(err) : find_origins(&s, serial, first);
    for (struct value value = {.name = NULL}; !status && values_next(buffer_bytes(&s.values), &value); index++) {
        const struct bytes one = value_as_list(&value);
        buffer_append(s.origins.data[index] == ORIGIN_FOREIGN ? &ret->withheld : &ret->kept, one.data, one.size);
    }
    buffer_deinit(&s.values);
    buffer_deinit(&s.origins);
    return !status && (ret->kept.failed || ret->withheld.failed) ? error_no_memory(err) : status;
}

void params_split_deinit(struct params_split *split)
{
    buffer_deinit(&split->kept);
    buffer_deinit(&split->withheld);
}

enum status params_describe_for(struct state_view *view, uint64_t serial, struct bytes params, bool only_distinct,
                                char *ret, size_t size, struct error *err)
{
    struct params_split split;
    const enum status status = params_split_init(&split, view, serial, 0, params, err);
    values_describe(status ? (struct bytes){NULL, 0} : buffer_bytes(&split.kept), only_distinct, ret, size);
    params_split_deinit(&split);
    return status;
}
