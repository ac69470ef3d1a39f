#include "node/api/request/subrequest.h"

enum { FIRST_SLOT = 1 << 30 /* behind all slots of the server */ };

bool subrequest_expect(struct subrequests *subrequests, subrequest_answered answered, void *arg, struct http_token *ret)
{
    uint32_t at = subrequests->newest;
    if (subrequests->used == SUBREQUESTS_MAX)
        return false;
    while (subrequests->askers[at].answered != NULL)
        at = (at + 1) % SUBREQUESTS_MAX;
    subrequests->newest = at;
    struct subrequest_asker *asker = &subrequests->askers[at];
    *asker = (struct subrequest_asker){answered, arg, asker->generation + 1, false, NULL};
    *ret = (struct http_token){FIRST_SLOT + at, asker->generation};
    subrequests->used++;
    return true;
}

bool subrequest_has(struct http_token token)
{
    return token.slot >= FIRST_SLOT;
}

/* NULL: nobody waits for this answer any more. */
static struct subrequest_asker *asker_of(struct subrequests *subrequests, struct http_token token)
{
    struct subrequest_asker *asker = &subrequests->askers[token.slot - FIRST_SLOT];
    return asker->answered != NULL && asker->generation == token.generation ? asker : NULL;
}

void subrequest_set_brief(struct subrequests *subrequests, struct http_token token)
{
    asker_of(subrequests, token)->is_brief = true;
}

bool subrequest_is_brief(struct subrequests *subrequests, struct http_token token)
{
    const struct subrequest_asker *asker = subrequest_has(token) ? asker_of(subrequests, token) : NULL;
    return asker != NULL && asker->is_brief;
}

void subrequest_set_part(struct subrequests *subrequests, struct http_token token, struct plan_part *part)
{
    asker_of(subrequests, token)->part = part;
}

struct plan_part *subrequest_part(struct subrequests *subrequests, struct http_token token)
{
    const struct subrequest_asker *asker = subrequest_has(token) ? asker_of(subrequests, token) : NULL;
    return asker != NULL ? asker->part : NULL;
}

void subrequest_forget(struct subrequests *subrequests, struct http_token token)
{
    struct subrequest_asker *asker = asker_of(subrequests, token);
    if (asker == NULL)
        return;
    asker->answered = NULL;
    subrequests->used--;
}

void subrequest_answer(struct subrequests *subrequests, struct http_token token, const struct http_response *response)
{
    const struct subrequest_asker *asker = asker_of(subrequests, token);
    if (asker == NULL)
        return;
    const struct subrequest_asker found = *asker;
    subrequest_forget(subrequests, token);
    found.answered(found.arg, response);
}
