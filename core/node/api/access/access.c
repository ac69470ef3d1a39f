#include "node/api/access/access.h"

#include <stdlib.h>

#include "node/api/access/access_internal.h"
#include "node/api/access/provider_calls.h"

bool access_open(struct api *api)
{
    api->access = calloc(1, sizeof *api->access);
    if (api->access == NULL)
        return false;
    api->access->users_since_ms = cluster_wall_ms(api->config.cluster);
    api->access->passwords.tail = &api->access->passwords.waiting;
    return true;
}

void access_users_changed(struct api *api)
{
    api->access->users_since_ms = cluster_wall_ms(api->config.cluster);
    session_table_reopen(&api->indexes.sessions);
    sessions_end_refused(api);
}

void access_close(struct api *api)
{
    provider_calls_close(api);
}

void access_free(struct api *api)
{
    provider_calls_free(api);
    free(api->access);
}
