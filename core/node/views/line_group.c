/* Reads line_groups_table; state/problems/apply/line_groups.c writes it. */
#include "node/views/line_group.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/messages/released.h"
#include "model/scope.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/tables.h"
#include "state/watched/watched.h"

bool line_group_hides(struct state_view *view, const struct scope *scope, const struct problem *problem)
{
    if (problem->line_group == 0 || problem->troubles != TROUBLE_FAILED)
        return false;

    struct error ignored; /* the problem is listed */
    struct rows rows = rows_of(view, KEY(&line_groups_table, problem->line_group), &ignored);
    uint64_t shown = 0;
    while (shown == 0 && rows_next_key(&rows)) {
        const uint64_t speaker = key_number(&rows.key, 1), member = key_number(&rows.key, 2);
        const enum status found =
            row_find(view, KEY(&line_groups_table, problem->line_group, speaker, speaker), &ignored);
        if (found == STATUS_OK && scope_has_job(view, speaker, scope))
            shown = speaker;
        else if (scope_has_job(view, member, scope))
            shown = member;
    }
    if (rows_end(&rows, STATUS_OK) != STATUS_OK)
        return false;
    return shown != 0 && shown != problem->key.serial;
}

/* Appends their serials. As in the problem of one job, a missed time counts too. */
static enum status list_failed_hosts(struct state_view *view, uint64_t job, struct buffer *out, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&host_health_table, job), err);
    while (rows_next_key(&rows)) {
        const uint32_t host = (uint32_t)key_number(&rows.key, 1);
        struct line_result result;
        const enum status status = state_get_line_result(view, job, host, &result, err);
        if (or_absent(status))
            return rows_end(&rows, status);
        if (status == STATUS_OK && result.status != RUN_SUCCESS)
            buffer_append(out, &host, sizeof host);
    }
    return rows_end(&rows, out->failed ? error_no_memory(err) : STATUS_OK);
}

static int by_serial(const void *a, const void *b)
{
    const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

/* A host can have the command in several lines. */
static enum status name_hosts(struct state_view *view, uint32_t *serials, size_t count, struct problem *problem,
                              struct error *err)
{
    struct host_names names = {.count = 0};
    qsort(serials, count, sizeof *serials, by_serial);
    problem->host_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && serials[i] == serials[i - 1])
            continue;
        problem->host_count++;
        if (names.is_full)
            continue;

        struct host_row host;
        const enum status status = state_get_host(view, serials[i], &host, err);
        TRY(or_absent(status));
        if (status == STATUS_OK)
            host_names_add(&names, host.name);
    }
    memcpy(problem->hosts, names.text, sizeof names.text);
    return STATUS_OK;
}

void line_group_recount(const char *text, int64_t host_count, struct buffer *out)
{
    const struct bytes words = released_find_failed_hosts(text);
    const char *begin = words.data;
    buffer_append(out, text, (size_t)(begin - text));
    if (words.size > 0)
        buffer_appendf(out, "%d hosts failed, including %s", (int)host_count, begin + words.size);
}

static enum status recount_error(struct problem *problem, struct error *err)
{
    auto_buffer struct buffer text = {.limit = 2 * sizeof problem->failed.error};
    line_group_recount(problem->failed.error, problem->host_count, &text);
    if (text.failed)
        return error_no_memory(err);
    if (text.size == 0)
        return STATUS_OK;

    const size_t size = utf8_cut(text.data, text.size, sizeof problem->failed.error - 1);
    memcpy(problem->failed.error, text.data, size);
    problem->failed.error[size] = '\0';
    return STATUS_OK;
}

enum status line_group_merge(struct state_view *view, const struct scope *scope, struct problem *problem,
                             struct error *err)
{
    enum { SERIALS_BYTES_MAX = 64 << 20 };
    if (problem->line_group == 0)
        return STATUS_OK;

    auto_buffer struct buffer hosts = {.limit = SERIALS_BYTES_MAX};
    struct rows rows = rows_of(view, KEY(&line_groups_table, problem->line_group), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const uint64_t member = key_number(&rows.key, 2);
        if (member != problem->key.serial && scope_has_job(view, member, scope))
            status = list_failed_hosts(view, member, &hosts, err);
    }
    TRY(rows_end(&rows, status));
    if (hosts.size == 0)
        return STATUS_OK;

    TRY(list_failed_hosts(view, problem->key.serial, &hosts, err));
    const int64_t own_count = problem->host_count;
    TRY(name_hosts(view, (void *)hosts.data, hosts.size / sizeof(uint32_t), problem, err));
    if (problem->host_count <= own_count)
        return STATUS_OK;
    return recount_error(problem, err);
}
