/* The hosts that a forecast compares with jobs, and the words for a placement. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "node/forecast/forecast_internal.h"
#include "node/index/host_table.h"
#include "state/homes/homes.h"
#include "state/hosts/match.h"
#include "state/tables.h"
#include "state/words/placement.h"

static struct bytes copy_to(char *at, struct bytes texts)
{
    if (texts.size > 0)
        memcpy(at, texts.data, texts.size);
    return (struct bytes){at, texts.size};
}

static bool add_host(struct forecast_hosts *hosts, const struct host_row *row)
{
    const size_t size = strlen(row->name) + 1;
    char *name = ARRAY_RESERVE(&hosts->items, &hosts->capacity, hosts->count + 1)
                     ? malloc(size + row->tags.size + row->scopes.size)
                     : NULL;
    if (name != NULL)
        hosts->items[hosts->count++] =
            (struct forecast_host){row->serial, strcpy(name, row->name), copy_to(name + size, row->tags),
                                   copy_to(name + size + row->tags.size, row->scopes)};
    return name != NULL;
}

enum status forecast_hosts_load(struct forecast_hosts *ret, struct forecast_model *m, struct bytes patterns)
{
    struct rows rows = rows_of(m->view, KEY(&hosts_table), m->err);
    *ret = (struct forecast_hosts){.count = 0};
    for (struct host_row row; rows_next(&rows, &row);)
        if (scope_sees_host(m->asker->scope, row.scopes) &&
            (patterns.size == 0 || host_patterns_match(patterns, row.name)) && !add_host(ret, &row))
            return rows_end(&rows, error_no_memory(m->err));
    return rows_end(&rows, STATUS_OK);
}

void forecast_hosts_deinit(struct forecast_hosts *hosts)
{
    for (uint32_t i = 0; i < hosts->count; i++)
        free(hosts->items[i].name);
    free(hosts->items);
}

bool forecast_host_runs(struct forecast_model *m, const struct forecast_host *host, const struct job_spec *spec)
{
    enum { BYTES_PER_WORK = 16 };
    static _Thread_local struct host_row row;
    if (spec->rules.hosts.size == 0)
        return false;
    strcpy(row.name, host->name);
    row.tags = host->tags;
    row.scopes = host->scopes;
    m->work += 1 + spec->rules.hosts.size / BYTES_PER_WORK;
    return host_matches(&row, spec);
}

enum status forecast_place_of(const struct forecast_model *m, const struct job_spec *spec, char out[PLACE_SIZE])
{
    enum { WORDS_BYTES_MAX = 8192 };
    struct job_home home;
    TRY(state_get_used_home(m->view, spec, &home, m->err));

    auto_buffer struct buffer words = {.limit = WORDS_BYTES_MAX};
    placement_describe(spec, home.node, PLACEMENT_IN_BRIEF, &words);
    (void)snprintf(out, PLACE_SIZE, "%s", words.size > 0 ? words.data : "");
    return STATUS_OK;
}
