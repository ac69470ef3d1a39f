#include "state/retention/excess.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/map.h"
#include "state/hosts/read.h"
#include "state/retention/own.h"
#include "state/rounds/inheritance.h"
#include "state/tables.h"

enum {
    RUNS_PER_STEP = 256,
    OWNERS_MAX = 4096, /* further ones are not counted */
    JOBS_REMEMBERED = 4096,
};

struct owner {
    struct scope scope; /* the key */
    int64_t given, bytes;
};

struct excess_search {
    struct id from;
    struct map owners;
    struct {
        uint64_t serial;
        struct owner *owner;
    } jobs[JOBS_REMEMBERED];
};

/* The field is the prefix with its NUL, and the tags. */
void sweep_add_owner(struct buffer *command, const struct scope *owner)
{
    char value[sizeof *owner];
    char *tags = stpcpy(value, owner->name_prefix) + 1;
    memcpy(tags, owner->tags, owner->tags_size);
    command_add_field(command, COMMAND_FIELD_OWNER, (struct bytes){value, (size_t)(tags - value) + owner->tags_size});
}

bool sweep_owner_is(struct bytes field, const struct scope *scope)
{
    const size_t size = strlen(scope->name_prefix) + 1;
    return field.size == size + scope->tags_size && memcmp(field.data, scope->name_prefix, size) == 0 &&
           memcmp((const char *)field.data + size, scope->tags, scope->tags_size) == 0;
}

/* No team has this tag, because it lacks a value. */
static void scope_of_single_job(const char *name, struct scope *ret)
{
    static const char tag[] = "retention";
    *ret = (struct scope){.tags_size = sizeof tag};
    (void)snprintf(ret->name_prefix, sizeof ret->name_prefix, "%s", name);
    memcpy(ret->tags, tag, sizeof tag);
}

enum status history_owner_find(struct state_view *view, const struct teams *teams, uint64_t serial,
                               bool has_own_retention, struct history_owner *ret, struct error *err)
{
    struct job_label job;
    struct scope scope;
    const enum status status = or_absent(state_read_last_label(view, serial, &job, err));
    if (status)
        return status;
    memset(ret, 0, sizeof *ret);
    ret->team = job.is_watched ? NULL : teams_find(teams, job.name, job.tags);
    if (ret->team != NULL) /* its jobs cannot divide it with tags */
        scope = ret->team->scope;
    else if (has_own_retention)
        scope_of_single_job(job.name, &scope);
    else
        inheritance_scope(teams, job.name, job.tags, &scope);
    strcpy(ret->scope.name_prefix, scope.name_prefix);
    memcpy(ret->scope.tags, scope.tags, ret->scope.tags_size = scope.tags_size);
    job_label_deinit(&job);
    return STATUS_OK;
}

struct excess_search *excess_search_new(void)
{
    struct excess_search *search = calloc(1, sizeof *search);
    if (search != NULL)
        map_init(&search->owners);
    return search;
}

void excess_search_free(struct excess_search *search)
{
    uint32_t cursor = 0;
    if (search == NULL)
        return;
    for (struct owner *owner; (owner = map_next(&search->owners, &cursor)) != NULL;)
        free(owner);
    map_deinit(&search->owners);
    free(search);
}

/* NULL: it cannot be read, or there is no space for it. */
static struct owner *find_owner(struct excess_search *search, struct state_view *view, const struct teams *teams,
                                uint64_t serial)
{
    struct history_owner found;
    struct error ignored; /* its runs are then not counted */
    struct own_retention own;
    if (own_retention_find(view, serial, &own, &ignored))
        return NULL;
    if (history_owner_find(view, teams, serial, own.ms > 0, &found, &ignored))
        return NULL;
    struct owner *owner = map_get(&search->owners, &found.scope, sizeof found.scope);
    if (owner != NULL || search->owners.count == OWNERS_MAX || (owner = calloc(1, sizeof *owner)) == NULL)
        return owner;
    memcpy(&owner->scope, &found.scope, sizeof found.scope);
    owner->given = found.team != NULL ? found.team->shares[SHARE_HISTORY_BYTES] : 0;
    if (map_put(&search->owners, &owner->scope, sizeof owner->scope, owner, NULL) == STATUS_OK)
        return owner;
    free(owner);
    return NULL;
}

static void count_run(struct excess_search *search, struct state_view *view, const struct teams *teams, uint64_t serial,
                      int64_t bytes)
{
    const size_t at = serial % JOBS_REMEMBERED;
    if (search->jobs[at].serial != serial) {
        search->jobs[at].serial = serial;
        search->jobs[at].owner = find_owner(search, view, teams, serial);
    }
    if (search->jobs[at].owner != NULL)
        search->jobs[at].owner->bytes += bytes;
}

/* What executions_bytes counts for the round that the run has begun, and for its hosts. */
static int64_t bytes_beside(struct state_view *view, const struct id *run)
{
    struct round_row round;
    struct rollout_row rollout;
    struct error ignored; /* most runs have neither */
    return (state_get_round(view, run, &round, &ignored) == STATUS_OK ? round.charged_bytes : 0) +
           (state_get_rollout(view, run, &rollout, &ignored) == STATUS_OK ? (int64_t)rollout_history_bytes(&rollout)
                                                                          : 0);
}

static enum status choose(const struct excess_search *search, int64_t total, int64_t limit, struct history_excess *ret)
{
    uint32_t cursor = 0;
    int64_t most = 0;
    for (const struct owner *owner; search->owners.count > 1 && (owner = map_next(&search->owners, &cursor)) != NULL;) {
        const int64_t excess = owner->bytes - (owner->given > 0 ? owner->given : limit / SCOPE_SHARES);
        if (excess <= most)
            continue;
        most = excess;
        *ret = (struct history_excess){owner->scope, (uint64_t)(total - excess > limit ? total - excess : limit)};
    }
    return most > 0 ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status excess_search_step(struct excess_search *search, struct state_view *view, const struct teams *teams,
                               uint64_t max_bytes, struct history_excess *ret, struct error *err)
{
    struct rows rows = rows_from(view, KEY(&executions_table), KEY(&executions_table, &search->from), err);
    struct execution_row run;
    for (uint32_t count = 0; rows_next_key(&rows); count++) {
        search->from = key_id(&rows.key, 0);
        if (count == RUNS_PER_STEP)
            return rows_end(&rows, STATUS_BUSY);
        const int64_t size = (int64_t)(sizeof search->from + rows.bytes.size);
        if (row_decode_at(&rows.key, rows.bytes, &run, err)) /* without its shared parameters */
            return rows_end(&rows, err->code);
        count_run(search, view, teams, run.serial, size + bytes_beside(view, &search->from));
    }
    const enum status status = rows_end(&rows, STATUS_OK);
    return status ? status : choose(search, (int64_t)state_executions_bytes(view), (int64_t)max_bytes, ret);
}
