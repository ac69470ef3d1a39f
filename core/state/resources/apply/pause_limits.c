/* Whether there is space for a new pause, from feature level 3 on. No owner can use up the pauses of another one, and
 * pauses that have ended make space by themselves. */
#include <string.h>

#include "state/jobs/selection.h"
#include "state/resources/apply/pauses.h"
#include "state/resources/pause.h"
#include "state/resources/team.h"

struct ended {
    uint32_t count;
    int64_t oldest_ms;
    struct row_key oldest;
};

struct census {
    struct bytes text; /* the owner of the new pause */
    struct pause_owner owner;
    struct team team; /* all zero: none */
    /* Pauses that have not ended. `shared`: those that no administrator made. */
    uint32_t own, shared, of_team;
    struct ended ended, own_ended;
};

static void count_ended(struct ended *ended, const struct row_key *key, int64_t until_ms)
{
    if (ended->count++ > 0 && ended->oldest_ms <= until_ms)
        return;
    ended->oldest_ms = until_ms;
    ended->oldest = *key;
}

static enum status read_owner(struct apply *a, struct bytes text, struct pause_owner *ret)
{
    return pause_owner_read(text, ret) ? STATUS_OK
                                       : error_set(a->err, STATUS_CORRUPT, "the owner of a pause cannot be read");
}

static enum status count_pause(struct apply *a, struct census *census, const struct row_key *key,
                               struct resource_row pause)
{
    const struct bytes text = document_member(pause.document, "owner");
    const bool is_own = text.size == census->text.size && memcmp(text.data, census->text.data, text.size) == 0;
    const int64_t until_ms = pause_time(pause.document, "until", INT64_MAX);
    if (until_ms <= a->wall_ms) {
        count_ended(&census->ended, key, until_ms);
        if (is_own)
            count_ended(&census->own_ended, key, until_ms);
        return STATUS_OK;
    }
    struct pause_owner other;
    enum status status = is_own ? STATUS_OK : read_owner(a, text, &other);
    if (status)
        return status;
    const struct pause_owner *owner = is_own ? &census->owner : &other;
    census->own += is_own;
    census->shared += !owner->is_administrator;
    census->of_team += scope_is_within(&owner->scope, &census->team.scope);
    return STATUS_OK;
}

static enum status count_pauses(struct apply *a, struct census *census)
{
    struct rows rows = apply_rows(a, KEY(&resources_table, RESOURCE_PAUSE));
    struct resource_row pause;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &pause))
        status = count_pause(a, census, &rows.key, pause);
    return rows_end(&rows, status);
}

static enum status load_team(struct apply *a, struct census *census)
{
    const struct row_key *key = KEY(&resources_table, RESOURCE_TEAM, census->owner.team);
    struct resource_row team;
    cJSON *document = NULL;
    enum status status = apply_get(a, key, &team);
    if (status)
        return or_absent(status);
    if (json_parse(team.document.data, team.document.size, &document, a->err))
        return key_wrap_error(key, a->err);
    if (!team_read(document, &census->team))
        census->team.max_pauses = 0; /* as in struct teams, a damaged one does not count */
    cJSON_Delete(document);
    return STATUS_OK;
}

/* A pause without an owner is the cluster's own. */
static bool has_space(const struct census *census)
{
    if (census->owner.is_administrator || census->text.size == 0)
        return census->own < PAUSES_MAX;
    if (census->team.max_pauses > 0 && census->of_team >= census->team.max_pauses)
        return false;
    return census->shared < (census->own < PAUSES_ASSURED ? PAUSES_SHARED_MAX : PAUSES_MAX);
}

/* Somebody who pauses often displaces his own old pauses. */
static enum status displace_ended(struct apply *a, const struct census *census)
{
    const struct ended *ended = census->own_ended.count >= PAUSES_ASSURED ? &census->own_ended : &census->ended;
    return apply_delete_published(a, CHANGE_RESOURCE, &ended->oldest);
}

enum status pauses_make_space(struct apply *a, struct bytes document, bool *ret_fits)
{
    struct census census = {.text = document_member(document, "owner")};
    if (!pause_owner_read(census.text, &census.owner))
        return apply_malformed(a);
    enum status status = census.owner.team[0] != '\0' ? load_team(a, &census) : STATUS_OK;
    if (!status)
        status = count_pauses(a, &census);
    if (status)
        return status;
    *ret_fits = has_space(&census) || pause_is_taken_out(a, document); /* Such a pause has ended. */
    return *ret_fits && census.ended.count >= PAUSES_ENDED_MAX ? displace_ended(a, &census) : STATUS_OK;
}
