/* What an entry or an adopted job is on each host. */
#include "node/api/cron/cron_internal.h"

#include <stdlib.h>
#include <string.h>

#include "state/hosts/match.h"
#include "state/rows/members.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"

static const char *const status_words[] = {"adoptable", "failed",    "stood_down", "adopting",
                                           "adopted",   "releasing", "blocked",    "watched"};

/* --- hosts --- */

enum status cron_keep_host(struct cron_request *r, const struct host_row *row, struct cron_host **ret)
{
    *ret = map_get(&r->hosts, &row->serial, sizeof row->serial);
    if (*ret != NULL)
        return STATUS_OK;

    struct cron_host *host = malloc(sizeof *host);
    if (host == NULL)
        return error_no_memory(r->err);
    *host = (struct cron_host){.serial = row->serial,
                               .name = cron_keep_text(&r->host_names, row->name),
                               .copies = -1,
                               .is_selected = r->selects_other_hosts,
                               .is_away = !row->is_up || row->is_away,
                               .awaits_replacement = row->awaits_replacement != 0};
    if (map_put(&r->hosts, &host->serial, sizeof host->serial, host, NULL) != STATUS_OK) {
        free(host);
        return error_no_memory(r->err);
    }
    *ret = host;
    return STATUS_OK;
}

/* Returns the host, and reads it at its first use. *ret NULL: it is removed. */
static enum status find_host(struct cron_request *r, uint32_t serial, struct cron_host **ret)
{
    *ret = map_get(&r->hosts, &serial, sizeof serial);
    if (*ret != NULL)
        return STATUS_OK;

    struct host_row row;
    const enum status status = state_get_host(r->view, serial, &row, r->err);
    if (status != STATUS_OK)
        return or_none(status);
    return cron_keep_host(r, &row, ret);
}

static enum status keep_all_hosts(struct cron_request *r)
{
    if (r->has_all_hosts)
        return STATUS_OK;
    r->has_all_hosts = true;

    struct rows rows = rows_of(r->view, KEY(&hosts_table), r->err);
    struct cron_host *host;
    enum status status = STATUS_OK;
    for (struct host_row row; status == STATUS_OK && rows_next_borrowed(&rows, &row);)
        status = cron_keep_host(r, &row, &host);
    return rows_end(&rows, status);
}

/* NOT_FOUND: there is no such host. */
static enum status select_named_host(struct cron_request *r, const char *name)
{
    struct host_row row;
    struct cron_host *host;
    TRY(state_find_host(r->view, name, &row, r->err));
    TRY(cron_keep_host(r, &row, &host));
    host->is_selected = true;
    return STATUS_OK;
}

/* NOT_FOUND: no host matches. */
static enum status select_matching_hosts(struct cron_request *r, const char *pattern)
{
    TRY(keep_all_hosts(r));

    enum status status = STATUS_NOT_FOUND;
    struct cron_host *host;
    for (uint32_t cursor = 0; (host = map_next(&r->hosts, &cursor)) != NULL;) {
        if (!host_pattern_matches(pattern, cron_text_at(&r->host_names, host->name)))
            continue;
        host->is_selected = !host_pattern_excludes(pattern);
        status = STATUS_OK;
    }
    return status;
}

static enum status select_hosts(struct cron_request *r, const char *pattern)
{
    const enum status status = (host_name_is_valid(pattern) ? select_named_host : select_matching_hosts)(r, pattern);
    if (status == STATUS_NOT_FOUND && r->route->list != NULL && !r->has_ordered)
        return error_set_cause(r->err, status, "no_host_matches", SUBJECT("host", pattern), "no host matches \"%s\"",
                               pattern);
    return or_none(status);
}

/* As host_patterns_match, for a list that may name each host. */
enum status cron_select_hosts(struct cron_request *r)
{
    const struct bytes patterns = texts_of(&r->patterns);
    r->selects_other_hosts = true;
    for (const char *at = NULL; (at = texts_next(patterns, at)) != NULL;) {
        if (host_pattern_excludes(at))
            continue;
        r->selects_other_hosts = false;
        TRY(select_hosts(r, at));
    }

    for (const char *at = NULL; (at = texts_next(patterns, at)) != NULL;)
        if (host_pattern_excludes(at))
            TRY(select_hosts(r, at));
    return STATUS_OK;
}

void cron_free_hosts(struct cron_request *r)
{
    struct cron_host *host;
    for (uint32_t cursor = 0; (host = map_next(&r->hosts, &cursor)) != NULL;)
        free(host);
    map_deinit(&r->hosts);
    r->has_all_hosts = false;
}

/* --- the status of a line --- */

static void explain(struct line *line, const char *reason, const char *detail, const char *remedy)
{
    line->reason = reason;
    line->detail = detail;
    line->remedy = remedy;
}

static const char *remedy_for(enum cron_obstacle obstacle)
{
    switch (obstacle) {
    case CRON_OBSTACLE_TIMER:
        return "chronosctl migrate systemd turns a timer into a job";
    case CRON_OBSTACLE_ANACRON:
        return "to adopt one, replace it by a line with a time and a user in a file of your own in /etc/cron.d";
    case CRON_OBSTACLE_SCRIPT:
        return "to adopt one, move the script to /usr/local/sbin, and call it from a new line in /etc/cron.d";
    case CRON_OBSTACLE_PACKAGE:
        return "to adopt one, move the line and the variables above it to a file of your own in /etc/cron.d";
    case CRON_OBSTACLE_DUPLICATE:
        return "delete one of the lines, or make them differ";
    case CRON_OBSTACLE_USER_NOT_ALLOWED:
        return "add the user to \"users\" in the host's agent.yaml, or set allow_crontab_users: true; then restart the agent";
    case CRON_OBSTACLE_HOST_NOT_ALLOWED:
        return "add that line to the host's agent.yaml, and restart the agent";
    case CRON_OBSTACLE_NO_CRON:
        return NULL;
    default:
        return "change that on the host";
    }
}

static void take_copy(struct cron_request *r, const struct copy_row *copy, struct line *line)
{
    if (copy->stage == COPY_FAILED || copy->stage == COPY_STOOD_DOWN) {
        line->status = copy->stage == COPY_FAILED ? LINE_FAILED : LINE_STOOD_DOWN;
        line->text = cron_keep_text(&r->line_texts, copy->text);
        line->remedy =
            copy->has_left
                ? "the job continues if the marked line returns within 30 days; chronosctl cron release ends it now"
            : copy->stage == COPY_STOOD_DOWN && r->is_job_once
                ? "delete the line that has no marker, or adopt it again with chronosctl cron adopt"
                : "chronosctl cron adopt tries again, and cron release leaves it to cron";
    } else if (copy->stage == COPY_ACTIVE && line->host->awaits_replacement) {
        line->status = LINE_ADOPTING;
        explain(line, "host_replaced",
                "the job waits for a machine to join as this host; the old one may have given the line back to cron",
                "join with the token of chronosctl host replace");
    } else if (copy->stage == COPY_PENDING || copy->stage == COPY_DROPPING) {
        line->status = copy->stage == COPY_PENDING ? LINE_ADOPTING : LINE_RELEASING;
        if (line->host->is_away)
            explain(line, "host_away", "the host is away", "it gets the order when it is back");
        else if (line->status == LINE_RELEASING)
            line->detail = "the host has not finished the release yet";
    } else {
        line->status = LINE_ADOPTED;
        if (copy->stage != COPY_ACTIVE)
            explain(line, "unknown", "the cluster does not know the host's job", "see chronosctl host jobs --unknown");
    }
}

/* Of several places, the one with a marker counts. NOT_FOUND: this version cannot read them. */
static enum status read_place(struct cron_request *r, uint32_t host, struct cron_place *ret)
{
    struct bytes places;
    const enum status status = state_get_entry_places(r->view, host, &r->entry_id, &places, r->err);
    if (status != STATUS_OK)
        return status;
    struct reader blobs = reader_of(places.data, places.size);
    struct cron_place other;
    if (!cron_place_decode(take_blob(&blobs), ret))
        return STATUS_NOT_FOUND;
    while (id_is_zero(&ret->job) && blobs.at < blobs.end && cron_place_decode(take_blob(&blobs), &other))
        if (!id_is_zero(&other.job))
            *ret = other;
    return STATUS_OK;
}

/* Any user can copy a marker into a crontab of their own. The agent follows the job's own line into a renamed file. */
static bool is_of_other_file(const struct cron_request *r, const struct copy_row *copy, const struct cron_place *place)
{
    const bool is_followed = copy->stage == COPY_ACTIVE && id_compare(&place->job, &r->job) == 0;
    return !is_followed && copy->source.path[0] != '\0' && strcmp(copy->source.path, place->path) != 0;
}

/* The host runs a job for the line, and a restore has lost that. */
static void take_unknown(const struct cron_request *r, const struct copy_row *copy, bool is_marked, struct line *line)
{
    if (!is_marked || !copy->is_adopted || id_compare(&copy->job, &r->job) != 0 ||
        copy->held.updated_ms > r->job_updated_ms) {
        cron_block_line(
            line, "unknown", "a job that the cluster has lost in a restore holds the line",
            "chronosctl host import keeps that job; or host drop gives the line back to cron, and then cron adopt takes it");
        return;
    }
    line->status = LINE_ADOPTABLE;
    explain(line, "unknown",
            "the host runs the job, but the cluster does not know that, so no change of the job reaches it",
            "chronosctl cron adopt or host import attaches the host to the job");
}

/* An adoption would stop a line that cron runs. Lists go on showing why an earlier one has failed. */
static void judge_disabled(const struct cron_request *r, struct line *line)
{
    const bool is_retry = line->status <= LINE_STOOD_DOWN && r->route->adopts;
    if (line->reason == NULL && (line->status == LINE_ADOPTABLE || is_retry))
        cron_block_line(line, "disabled", "the job of the line is disabled, so the line would stop running",
                        "chronosctl job enable, and then adopt the line");
}

/* Of a job that runs once. */
static enum status explain_last_host(struct cron_request *r, const struct id *job, struct line *line)
{
    struct job_copies all;
    if (line->status != LINE_ADOPTING || line->reason != NULL)
        return STATUS_OK;
    const enum status status = state_get_job_copies(r->view, job, &all, r->err);
    if (status == STATUS_OK && all.last_host == line->host->serial && !all.is_last_ordered) {
        line->reason = "last_host";
        line->detail = "cron runs the line here until all other hosts have marked theirs";
    }
    return status;
}

/* The owner of a host that replaces cron, or has done so lately, needs no advice on adoption in a list. */
static bool is_left_to_cron(struct cron_request *r, const struct cron_host *host, enum cron_obstacle obstacle)
{
    struct error ignored; /* the obstacle is shown */
    const bool is_of_adoption =
        obstacle == CRON_OBSTACLE_HOST_NOT_ALLOWED || obstacle == CRON_OBSTACLE_USER_NOT_ALLOWED;
    return is_of_adoption && !r->route->adopts && r->entry.kind == CRON_KIND_CRONTAB &&
           row_find(r->view, KEY(&host_lines_table, host->serial), &ignored) == STATUS_OK;
}

static enum status add_line(struct cron_request *r, struct cron_host *host)
{
    struct line line = {.host = host, .request = r};
    struct cron_place place;
    struct copy_row copy;
    enum status status = read_place(r, host->serial, &place);
    if (status != STATUS_OK)
        return or_none(status);
    const bool is_marked = !id_is_zero(&place.job);
    const struct id *job = is_marked ? &place.job : &r->job;
    line.path = cron_keep_text(&r->line_texts, place.path);
    line.number = place.line;
    memcpy(line.digest, place.file_digest, sizeof line.digest);
    if (!is_marked && !cron_obstacle_is_ignored(place.obstacle) &&
        (status = cron_take_watched(r, &line)) != STATUS_NOT_FOUND) {
        buffer_append(&r->lines, &line, sizeof line);
        return status;
    }
    status = id_is_zero(job) ? STATUS_NOT_FOUND : state_get_copy(r->view, job, host->serial, &copy, r->err);
    place.path = cron_text_at(&r->line_texts, line.path); /* its row was valid only until the next read */
    if (status == STATUS_OK && copy.stage != COPY_DROPPED && !(is_marked && is_of_other_file(r, &copy, &place))) {
        take_copy(r, &copy, &line);
        r->marked_job = *job;
        line.is_stopped = copy.stage == COPY_ACTIVE && r->is_job_disabled && id_compare(job, &r->job) == 0;
        if (copy.stage == COPY_UNKNOWN)
            take_unknown(r, &copy, is_marked, &line);
        if (is_marked && copy.stage == COPY_ACTIVE && copy.zone[0] == '\0')
            status = cron_judge_edits(r, job, &line);
    } else if (is_marked) {
        cron_block_line(&line, "comment", "the line is a comment, and no job runs in its place",
                        "chronos agent release --all on the host restores it");
    } else if (is_left_to_cron(r, host, place.obstacle)) {
        const bool is_at_boot = strcmp(r->entry.written, "@reboot") == 0;
        cron_block_line(&line, "with_cron",
                        is_at_boot ? "the real cron runs it at each boot, so it has no job" : "the real cron runs it",
                        is_at_boot ? NULL : "chronos agent replace-cron on the host watches it");
    } else if (place.obstacle != CRON_OBSTACLE_NONE) {
        cron_block_line(&line, cron_obstacle_word(place.obstacle), cron_obstacle_text(place.obstacle),
                        remedy_for(place.obstacle));
    } else if (r->entry.kind != CRON_KIND_CRONTAB || r->entry.schedule_count != 1) {
        cron_block_line(&line, "inexact", "no job has the same schedule", NULL);
    }
    if (r->is_job_disabled)
        judge_disabled(r, &line);
    if (or_none(status) == STATUS_OK)
        status = cron_judge_stopped(r, &line);
    if (status == STATUS_OK)
        status = explain_last_host(r, job, &line);
    buffer_append(&r->lines, &line, sizeof line);
    return or_none(status);
}

static void clear_lines(struct cron_request *r)
{
    r->lines.size = r->line_texts.size = 0; /* a failure stays */
}

static enum status load_job(struct cron_request *r)
{
    char id[ID_TEXT_SIZE];
    struct job_row row;
    struct job_spec spec;
    id_format(CRON_ENTRY_PREFIX, &r->entry_id, id);
    enum status status = state_find_adopted_job(r->view, id, &r->job, r->err);
    if (status == STATUS_OK)
        status = state_get_job(r->view, &r->job, &row, r->err);
    r->is_job_disabled = status == STATUS_OK && !row.enabled;
    r->job_updated_ms = status == STATUS_OK ? row.updated_ms : 0;
    if (status == STATUS_OK)
        status = state_get_spec(r->view, row.serial, &spec, r->err);
    r->is_job_once = status == STATUS_OK && job_runs_once(&spec.rules);
    return or_none(status);
}

enum status cron_lines_of_entry(struct cron_request *r)
{
    uint32_t serial = 0;
    clear_lines(r);
    r->job = r->marked_job = r->compared_job = (struct id){{0}};
    enum status status = load_job(r);
    if (status == STATUS_OK)
        status = cron_load_watched_job(r);
    while (status == STATUS_OK &&
           (status = state_next_host_of_entry(r->view, &r->entry_id, &serial, r->err)) == STATUS_OK) {
        struct cron_host *host;
        TRY(find_host(r, serial, &host));
        if (host != NULL && host->is_selected)
            status = add_line(r, host);
    }
    return or_none(status);
}

enum status cron_lines_of_job(struct cron_request *r, const struct id *job, char ret_name[JOB_NAME_TEXT_SIZE],
                              bool *ret_is_all)
{
    struct copy_row copy = {.host = 0};
    enum status status;
    clear_lines(r);
    *ret_is_all = true;
    while ((status = state_next_copy_of_job(r->view, job, copy.host, &copy, r->err)) == STATUS_OK) {
        struct line line = {.number = (uint32_t)copy.source.line, .request = r};
        TRY(find_host(r, copy.host, &line.host));
        if (line.host == NULL || copy.stage == COPY_DROPPED)
            continue;
        *ret_is_all = *ret_is_all && (line.host->is_selected || copy.stage == COPY_DROPPING);
        if (!line.host->is_selected)
            continue;
        if (ret_name[0] == '\0')
            memcpy(ret_name, copy.name, sizeof copy.name);
        line.path = cron_keep_text(&r->line_texts, copy.source.path);
        take_copy(r, &copy, &line);
        status = r->route->list != NULL ? cron_warn_of_stopped(r, &line) : explain_last_host(r, job, &line);
        if (status != STATUS_OK)
            return status;
        buffer_append(&r->lines, &line, sizeof line);
    }
    return or_none(status);
}

/* --- groups --- */

static const char *detail_of(const struct line *line)
{
    return line->detail != NULL ? line->detail : cron_text_at(&line->request->line_texts, line->text);
}

static int compare_groups(const struct line *a, const struct line *b)
{
    const struct buffer *texts = &a->request->line_texts;
    int order = a->status != b->status ? (int)a->status - (int)b->status : strcmp(detail_of(a), detail_of(b));
    if (order == 0)
        order = strcmp(a->result != NULL ? a->result : "", b->result != NULL ? b->result : "");
    return order != 0 ? order : strcmp(cron_text_at(texts, a->path), cron_text_at(texts, b->path));
}

static const char *name_of(const struct line *line)
{
    return cron_text_at(&line->request->host_names, line->host->name);
}

static int by_group(const void *a, const void *b)
{
    const int order = compare_groups(a, b);
    return order != 0 ? order : strcmp(name_of(a), name_of(b));
}

static void write_text(struct json_writer *w, const char *key, const char *text)
{
    json_member_string(w, key, text[0] != '\0' ? text : NULL);
}

/* Returns the line after the group. */
static const struct line *write_group(struct cron_request *r, const struct line *first, const struct line *end,
                                      size_t names_max)
{
    struct json_writer *w = &r->w;
    const struct line *line = first;
    uint32_t number = first->number;
    json_object_begin(w);
    json_member_string(w, "status", status_words[first->status]);
    json_member_string(w, "reason", first->reason);
    write_text(w, "detail", detail_of(first));
    json_member_string(w, "remedy", first->remedy);
    write_text(w, "path", cron_text_at(&r->line_texts, first->path));
    json_key(w, "hosts");
    json_array_begin(w);
    for (; line < end && compare_groups(first, line) == 0; line++) {
        if ((size_t)(line - first) < names_max)
            json_string(w, name_of(line));
        number = line->number == number ? number : 0;
    }
    json_array_end(w);
    json_member_int(w, "count", line - first);
    json_member_int(w, "line", number);
    if (first->result != NULL)
        cron_write_result(r, first);
    json_object_end(w);
    return line;
}

void cron_write_groups(struct cron_request *r, size_t names_max)
{
    const size_t count = ITEM_COUNT(r->lines, struct line);
    json_key(&r->w, "groups");
    json_array_begin(&r->w);
    if (count > 0) {
        qsort(r->lines.data, count, sizeof(struct line), by_group);
        for (const struct line *line = ITEMS(r->lines, struct line), *end = line + count; line < end;)
            line = write_group(r, line, end, names_max);
    }
    json_array_end(&r->w);
}

void cron_add_orders(struct cron_request *r, struct cron_order order, enum line_status last)
{
    const size_t count = ITEM_COUNT(r->lines, struct line);
    struct ordered_line ordered = {.path = 0};
    for (size_t i = 0; i < count; i++) {
        const struct line *line = &ITEMS(r->lines, struct line)[i];
        const char *path = cron_text_at(&r->line_texts, line->path);
        if (line->status <= last) {
            if (order.count++ == 0)
                order.first = (uint32_t)ITEM_COUNT(r->order_lines, struct ordered_line);
            if (strcmp(path, cron_text_at(&r->order_texts, ordered.path)) != 0)
                ordered.path = cron_keep_text(&r->order_texts, path);
            ordered.host = line->host->serial;
            ordered.name = line->host->name;
            ordered.number = line->number;
            memcpy(ordered.digest, line->digest, sizeof ordered.digest);
            buffer_append(&r->order_lines, &ordered, sizeof ordered);
        }
        if (order.count == HOST_BATCH_MAX || (order.count > 0 && i + 1 == count)) {
            buffer_append(&r->orders, &order, sizeof order);
            order.count = 0;
        }
    }
}
