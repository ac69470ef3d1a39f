#include "ctl/commands/job/view.h"

#include "ctl/client/rest.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/new_items.h"
#include "ctl/commands/job/no_node.h"
#include "ctl/commands/job/shown.h"
#include "ctl/manifest/job_match.h"
#include "ctl/terminal/result.h"
#include "ctl/terminal/sentence.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/released.h"

enum { LATER_TIMES_SHOWN = 2, PLACES_SHOWN = 3, MINUTE_MS = 60000 };

/* --- the list --- */

enum { COLUMN_GAP = 2, SCHEDULE_COLUMN = 2, SCHEDULE_WIDTH_MIN = 12, JOBS_MEASURED_MAX = 1000 };

/* How the cells of the list are shortened, so that each job has one line. */
struct list_form {
    const cJSON *overviews; /* the first jobs of the list, with their recent runs */
    const char *usual_zone; /* stands below the table instead of in each row; may be NULL */
    bool is_brief;          /* LAST RUN has only the time of a success, and only the result of another run */
    size_t schedule_width;  /* longer schedules are cut; 0: no limit */
};

static void cell_state(struct cell *cell)
{
    const struct shown_health shown = shown_health_of(json_get(cell->object, "health"));
    cell_put(cell, shown.style, shown.word);
}

static bool has_clock(const cJSON *job)
{
    return json_get_given(job, "schedule") != NULL && !json_has_string(job, "schedule", "@manually");
}

static void cell_schedule(struct cell *cell)
{
    cell_causes(cell);
    if (has_clock(cell->object))
        buffer_appendf(cell->text, " (%s)", json_get_text(cell->object, "timezone"));
}

static void cell_short_schedule(struct cell *cell)
{
    const struct list_form *form = cell->arg;
    const char *zone = json_get_text(cell->object, "timezone"), *slash = strrchr(zone, '/');
    if (form->usual_zone == NULL) {
        cell_schedule(cell);
    } else {
        cell_causes(cell);
        const bool has_city = slash != NULL && strncmp(zone, "Etc/", strlen("Etc/")) != 0;
        if (has_clock(cell->object) && strcmp(zone, form->usual_zone) != 0)
            buffer_appendf(cell->text, " (%s)", has_city ? slash + 1 : zone);
    }

    if (form->schedule_width > 0 && cell->text->size > form->schedule_width) {
        cell->text->size = utf8_cut(cell->text->data, cell->text->size, form->schedule_width - 1);
        buffer_append_string(cell->text, "…");
    }
}

static void append_last_result(const cJSON *job, struct buffer *out)
{
    const bool is_success = json_has_string(job, "last_status", "success");
    auto_json cJSON *run = cJSON_CreateObject();
    if (is_success && json_has_true(json_get(job, "health"), "declined"))
        buffer_append_string(out, "declined");
    else if (cJSON_AddStringToObject(run, "status", json_get_text(job, "last_status")) != NULL)
        buffer_append_string(out, result_label(run));
}

/* The field `last_run` is a due time, which a retry keeps. False: `recent` does not have the end of that run. */
static bool find_last_end(const cJSON *job, int64_t *ret_ms)
{
    const cJSON *run;
    cJSON_ArrayForEach(run, json_get(job, "recent")) {
        const bool is_last = json_has_string(run, "scheduled_time", json_get_text(job, "last_run")) &&
                             json_has_string(run, "status", json_get_text(job, "last_status"));
        if (!is_last)
            continue;
        if (!json_get_time(run, "started_at", ret_ms))
            return false;
        *ret_ms += json_get_int(run, "duration_ms", 0);
        return true;
    }
    return false;
}

static const cJSON *find_overview(const struct cell *cell)
{
    const struct list_form *form = cell->arg;
    const cJSON *job;
    cJSON_ArrayForEach(job, form->overviews)
        if (json_has_string(job, "id", json_get_text(cell->object, "id")))
            return cJSON_Compare(json_get(job, "last_run"), json_get(cell->object, "last_run"), true) ? job : NULL;
    return NULL;
}

static bool waits_for(const struct cell *cell, const char *reason)
{
    const char *activity = shown_activity_of(cell->object);
    if (activity == NULL || strcmp(activity, "waiting") != 0)
        return false;

    const cJSON *overview = find_overview(cell), *run;
    cJSON_ArrayForEach(run, json_get(overview, "recent"))
        if (json_has_string(run, "status", "pending") && json_has_string(run, "reason", reason))
            return true;
    return false;
}

static void cell_brief_last(struct cell *cell)
{
    const cJSON *job = cell->object;
    if (shown_activity_of(job) != NULL) {
        cell_put(cell, CELL_BUSY, shown_activity_of(job));
        return;
    }

    int64_t at_ms;
    if (!json_get_time(job, "last_run", &at_ms))
        return;
    if (!json_has_string(job, "last_status", "success") || json_has_true(json_get(job, "health"), "declined")) {
        append_last_result(job, cell->text);
        return;
    }

    if (!find_last_end(find_overview(cell), &at_ms))
        buffer_append_string(cell->text, "due ");
    people_append_distance(cell->text, at_ms, cell->invocation->now_ms);
}

static void cell_last(struct cell *cell)
{
    const struct list_form *form = cell->arg;
    int64_t at_ms;
    if (form->is_brief) {
        cell_brief_last(cell);
    } else if (waits_for(cell, "retry")) {
        cell_put(cell, CELL_BUSY, "waits to retry");
    } else if (waits_for(cell, "no_node")) {
        cell_put(cell, CELL_BUSY, "waits for a node");
    } else if (shown_activity_of(cell->object) != NULL) {
        cell->style = CELL_BUSY;
        buffer_appendf(cell->text, "%s now", shown_activity_of(cell->object));
    } else if (json_get_time(cell->object, "last_run", &at_ms)) {
        append_last_result(cell->object, cell->text);
        const bool has_end = find_last_end(find_overview(cell), &at_ms);
        buffer_append_string(cell->text, has_end ? " " : ", due ");
        people_append_distance(cell->text, at_ms, cell->invocation->now_ms);
    }
}

static void cell_next(struct cell *cell)
{
    if (cJSON_IsFalse(json_get(cell->object, "enabled")))
        cell_put(cell, CELL_FAINT, "disabled");
    else
        cell_time(cell);
}

static struct layout layout_of(const struct list_form *form)
{
    static const struct column columns[] = {
        {"NAME", .member = "name"},
        {"HEALTH", .write = cell_state},
        {"SCHEDULE", .write = cell_short_schedule},
        {"LAST RUN", .write = cell_last, .if_empty = "none yet"},
        {"NEXT RUN", .member = "next_run", .write = cell_next},
        END_OF_COLUMNS,
    };
    return (struct layout){.columns = columns, .cell_width_max = 60, .arg = form};
}

/* Returns the time zone of most schedules (Boyer-Moore majority vote), or any of their zones if there is no majority.
 * It borrows from `zone`. NULL: no job has a schedule. */
static const char *find_usual_zone(struct row_list *jobs, struct buffer *zone)
{
    int lead = 0;
    const cJSON *job;
    ROW_LIST_EACH_WITH(job, jobs, FIELD_NAMES("schedule", "timezone")) {
        if (!has_clock(job))
            continue;
        if (lead == 0) {
            buffer_clear(zone);
            buffer_append_string(zone, json_get_text(job, "timezone"));
        }
        lead += zone->size > 0 && json_has_string(job, "timezone", zone->data) ? 1 : -1;
    }
    return zone->size > 0 ? zone->data : NULL;
}

/* Returns the width to which the schedules must be cut in this form, or 0 if the table fits the terminal. */
static size_t measure_cut(const struct invocation *invocation, struct row_list *jobs, const struct list_form *form)
{
    struct listing listing;
    listing_init(&listing, invocation, layout_of(form));
    auto_row_walk struct row_walk walk = {.list = jobs};
    for (int i = 0; i < JOBS_MEASURED_MAX && row_walk_next(&walk) != NULL; i++)
        listing_add(&listing, walk.row);

    const size_t schedules = listing.table.widths[SCHEDULE_COLUMN];
    size_t others = 0;
    for (size_t column = 0; column < listing.table.column_count; column++)
        if (column != SCHEDULE_COLUMN)
            others += listing.table.widths[column] + COLUMN_GAP;
    table_deinit(&listing.table);

    const size_t width = people_width();
    if (others + schedules <= width)
        return 0;
    return others + SCHEDULE_WIDTH_MIN < width ? width - others : SCHEDULE_WIDTH_MIN;
}

/* Shortens the form step by step, until the table fits. The form borrows from `zone`. */
static void choose_form(const struct invocation *invocation, struct row_list *jobs, struct list_form *form,
                        struct buffer *zone)
{
    if (measure_cut(invocation, jobs, form) == 0)
        return;

    form->usual_zone = find_usual_zone(jobs, zone);
    if (measure_cut(invocation, jobs, form) == 0)
        return;

    form->is_brief = true;
    form->schedule_width = measure_cut(invocation, jobs, form);
}

int job_view_list(struct invocation *invocation, struct row_list *jobs, const char *path)
{
    auto_buffer struct buffer query = {.limit = CELL_TEXT_MAX};
    buffer_append_string(&query, path);
    query_append(&query, "overview", "true");
    query_append(&query, "limit", "200"); /* An overview is costly, so further jobs show their due time. */
    if (query.failed != STATUS_OK)
        return complain_no_memory();

    auto_json cJSON *page = rest_try(invocation, &(struct request){.method = "GET", .path = query.data});
    struct list_form form = {.overviews = json_get(page, "jobs")};
    auto_buffer struct buffer zone = {.limit = CELL_TEXT_MAX};
    choose_form(invocation, jobs, &form, &zone);
    const int code = listing_show_list(invocation, layout_of(&form), jobs);
    if (code != EXIT_CODE_OK)
        return code;

    if (form.usual_zone != NULL)
        say_line(invocation, "Schedules are in %s unless they name a time zone%s.", form.usual_zone,
                 form.schedule_width > 0 ? " or are cut" : "");
    if (form.schedule_width > 0)
        say_line(invocation, "For whole schedules, add --wide.");
    return code;
}

/* --- lines of a card --- */

/* The label says "Runs", and the card names the time zone elsewhere. A sentence in another form stays whole. */
static void add_place(const struct invocation *invocation, const char *sentence)
{
    const struct bytes place = released_summary_place(sentence);
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    buffer_append(&text, place.data, place.size);
    card_add(invocation, "runs", CELL_PLAIN, text.size > 0 ? text.data : sentence);
}

/* For a job whose runs must not overlap. */
static void add_limits(const struct invocation *invocation, const cJSON *job)
{
    const char *timeout = json_get_text(job, "timeout");
    const bool has_timeout = strpbrk(timeout, "123456789") != NULL;
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    if (has_timeout)
        buffer_appendf(&text, "a run is stopped after %s", timeout);
    else
        buffer_append_string(&text, "none");
    card_add(invocation, "timeout", CELL_PLAIN, text.data);

    if (json_has_true(json_get(job, "hook"), "in_order") && !has_clock(job)) {
        card_add(invocation, "overlap", CELL_PLAIN, "an event waits if the previous run is still going");
        return;
    }
    if (cJSON_GetArraySize(json_get(job, "depends_on")) == 0 || json_has_string(job, "start_when", "both")) {
        card_add(invocation, "overlap", CELL_PLAIN, "a new run is skipped if the previous run is still going");
        return;
    }
    card_add(invocation, "overlap", CELL_PLAIN, "a new run waits if the previous run is still going,");
    card_add(invocation, "", CELL_PLAIN,
             has_clock(job) ? "but it is skipped if you or the schedule started it"
                            : "but it is skipped if you started it by hand");
}

/* The first sentence is about the place, the second one about limits, and the last one about alerts. */
static void add_summary(const struct invocation *invocation, const cJSON *overview)
{
    const cJSON *summary = json_get(overview, "summary"), *sentence;
    card_add(invocation, "local_time", CELL_PLAIN, json_get_string(overview, "zone_summary"));
    cJSON_ArrayForEach(sentence, summary) {
        if (!cJSON_IsString(sentence))
            continue;
        const char *words = sentence->valuestring;
        const bool is_of_ping = json_get_given(overview, "ping") != NULL;
        const bool is_about_limits = !is_of_ping && sentence == summary->child->next && sentence->next != NULL;
        if (is_about_limits && json_has_string(overview, "concurrency", "forbid"))
            add_limits(invocation, overview);
        else if (sentence == summary->child && is_of_ping)
            card_add(invocation, "runs", CELL_PLAIN, "outside Chronos; your script must call the ping URL at each run");
        else if (sentence == summary->child)
            add_place(invocation, words);
        else if (json_has_string(overview, "items_summary", words))
            card_add(invocation, "items", CELL_PLAIN, words);
        else if (sentence->next == NULL && json_has_true(overview, "alerts_nobody"))
            card_add(invocation, "alerts", CELL_PLAIN, "none; to set them up, see chronosctl notifier set --help");
        else
            card_add(invocation, sentence->next == NULL ? "alerts" : "", CELL_PLAIN, words);
    }
    new_items_add_to_card(invocation, json_get(overview, "new_items"));
    card_add(invocation, "sandbox", CELL_PLAIN, json_get_string(overview, "sandbox_summary"));
}

static void add_last(const struct invocation *invocation, const cJSON *job)
{
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    int64_t at_ms;
    if (!json_get_time(job, "last_run", &at_ms))
        return;

    append_last_result(job, &text);
    const bool has_end = find_last_end(job, &at_ms);
    buffer_append_string(&text, has_end ? " " : "; due ");
    say_time(invocation, at_ms, NULL, &text);
    card_add(invocation, "last_run", CELL_PLAIN, text.data);
}

/* `upcoming` may be NULL. */
static void add_next(const struct invocation *invocation, const cJSON *job, const cJSON *upcoming)
{
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    int64_t next_ms = INT64_MAX, at_ms;
    if (json_get_time(job, "next_run", &next_ms))
        say_time(invocation, next_ms, NULL, &text);

    const cJSON *time;
    int shown = 0;
    cJSON_ArrayForEach(time, json_get(upcoming, "upcoming")) {
        if (!show_read_time(cJSON_GetStringValue(time), &at_ms))
            continue;
        if (at_ms <= next_ms || shown == LATER_TIMES_SHOWN)
            continue;
        if (at_ms - next_ms < MINUTE_MS)
            break; /* The times would look alike. */
        buffer_append_string(&text, shown++ == 0 ? "; then " : ", ");
        if (invocation->for_people)
            people_append_clock(&text, at_ms, invocation->now_ms, invocation->card->zone.zone);
        else
            buffer_append_string(&text, time->valuestring);
    }

    const char *delay = json_get_string(upcoming, "after_run");
    if (delay != NULL)
        buffer_appendf(&text, "%s%s after the end of each run", text.size > 0 ? "; then " : "", delay);
    card_add(invocation, "next_run", CELL_PLAIN, text.data);
}

static void add_left_out(const struct invocation *invocation, const cJSON *excluded)
{
    const cJSON *first = cJSON_GetArrayItem(excluded, 0);
    int64_t at_ms;
    if (!json_get_time(first, "time", &at_ms))
        return;

    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    say_time(invocation, at_ms, NULL, &text);
    if (json_get_string(first, "calendar") != NULL)
        buffer_appendf(&text, " (calendar %s)", json_get_text(first, "calendar"));
    else
        buffer_append_string(&text, " (paused)");
    if (first->next != NULL)
        buffer_append_string(&text, ", and later times");
    card_add(invocation, "will_skip", CELL_PLAIN, text.data);
}

/* --- one job --- */

static void add_reason(struct invocation *invocation, const cJSON *health, const char *reason)
{
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    const bool is_waiting = json_has_string(json_get(health, "shown"), "state", "waiting");
    const bool is_stopped = json_has_string(health, "state", "held") || json_has_string(health, "state", "paused");
    if (is_waiting || is_stopped) /* Other reasons can quote the job. */
        reason = sentence_reword(invocation, reason, sentence_zone_of(NULL), &room);

    auto_json cJSON *pause = NULL;
    if (json_get_string(health, "pause") != NULL)
        pause = rest_peek(invocation, "pauses", json_get_text(health, "pause"), NULL);
    if (cJSON_GetArraySize(json_get(pause, "jobs")) > 0 &&
        json_has_string(json_get(health, "shown"), "state", "paused"))
        reason = "a user has paused the job";
    if (*reason != '\0')
        card_add(invocation, is_waiting ? "waits" : "reason", CELL_PLAIN, reason);
    if (pause == NULL)
        return;
    buffer_clear(&room);
    int64_t until_ms;
    if (json_get_time(pause, "until", &until_ms))
        say_time(invocation, until_ms, NULL, &room);
    card_add(invocation, "pause_ends", CELL_PLAIN, room.size > 0 ? room.data : "when somebody ends it");
}

void job_view_begin(struct invocation *invocation, struct card *card, const cJSON *job)
{
    const struct shown_health shown = shown_health_of(json_get(job, "health"));
    auto_buffer struct buffer name = {.limit = CELL_TEXT_MAX};
    buffer_appendf(&name, "%s: ", json_get_text(job, "name"));
    say_state(invocation, name.size > 0 ? name.data : "", shown.style, shown.word, NULL);

    card_begin(invocation, card, job_file_zone(job));
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    const cJSON *health = json_get(job, "health");
    const char *reason = shown.reason;
    if (json_has_string(health, "state", "held")) {
        const struct needed_node node = no_node_find(invocation, json_get_string(job, "name"));
        if (node.is_unknown)
            reason = no_node_describe(node, &room);
    }
    add_reason(invocation, health, reason);
}

static void add_next_attempt(struct invocation *invocation, const cJSON *job)
{
    if (!json_has_string(json_get(job, "open_runs"), "reason", "retry"))
        return;

    auto_json cJSON *page = rest_peek(invocation, "jobs", json_get_text(job, "id"), "/executions?status=pending");
    int64_t first_ms = INT64_MAX, at_ms;
    const cJSON *run;
    cJSON_ArrayForEach(run, json_get(page, "executions"))
        if (json_get_time(run, "next_attempt_at", &at_ms) && at_ms < first_ms)
            first_ms = at_ms;
    if (first_ms == INT64_MAX)
        return;

    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    say_time(invocation, first_ms, NULL, &text);
    card_add(invocation, "retry_at", CELL_PLAIN, text.data);
}

void job_view_add_overview(struct invocation *invocation, const cJSON *job, const cJSON *overview)
{
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    cell_schedule(&(struct cell){.invocation = invocation, .object = job, .text = &text});
    card_add(invocation, "schedule", CELL_PLAIN, text.data);
    invocation->card->has_named_zone = has_clock(job);

    auto_json cJSON *upcoming = NULL;
    if (json_has_true(job, "enabled"))
        upcoming = rest_peek(invocation, "jobs", json_get_text(job, "id"), "/upcoming?count=5");
    add_last(invocation, overview != NULL ? overview : job);
    add_next_attempt(invocation, job);
    add_next(invocation, job, upcoming);
    add_left_out(invocation, json_get(upcoming, "excluded"));
    add_summary(invocation, overview);
}

static bool is_listed(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

bool job_view_covers(const char *member, bool is_wide)
{
    static const char *const shown[] = {"name",     "schedule",    "health", "last_run",
                                        "next_run", "last_status", "config", NULL};
    static const char *const only_wide[] = {"timezone", "version", "updated_at", "updated_by", NULL};
    return is_listed(member, shown) || (!is_wide && is_listed(member, only_wide));
}

/* --- changes --- */

void job_view_change(struct invocation *invocation, const cJSON *job, const char *what, const char *schedule,
                     const cJSON *overview, enum shown_urls shown)
{
    const char *name = json_get_text(job, "name"), *url = job_file_url(job);
    const bool is_verb = strchr(what, ' ') == NULL; /* "Created backup", but "Job backup is unchanged" */
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    buffer_appendf(&text, " %s", name);
    if (!is_verb)
        buffer_appendf(&text, " %s", what);
    if (schedule != NULL && strncmp(json_get_text(job, "schedule"), "@at ", strlen("@at ")) == 0)
        schedule = "once"; /* The node's words have the time in UTC, and the next line has it in the job's zone. */
    if (schedule != NULL && job_file_zone(job) != NULL)
        buffer_appendf(&text, ": %s (%s)", schedule, job_file_zone(job));
    say_state(invocation, "", CELL_PLAIN, is_verb ? what : "job", text.data);

    struct card card;
    card_begin(invocation, &card, job_file_zone(job));
    card.has_named_zone = schedule != NULL;
    if (overview != NULL && cJSON_GetArraySize(json_get(job, "depends_on")) > 0) {
        buffer_clear(&text);
        cell_causes(&(struct cell){.invocation = invocation, .object = job, .text = &text});
        card_add(invocation, "starts", CELL_PLAIN, text.data);
    }
    add_next(invocation, job, NULL);
    add_summary(invocation, overview);
    if (url != NULL) {
        buffer_clear(&text);
        secret_url_append(invocation, name, url, shown, &text);
        card_add(invocation, json_get(job, "hook_url") != NULL ? "hook URL" : "ping URL", CELL_PLAIN, text.data);
    }
    card_end(invocation);
}

bool job_has_user_on_nodes(const cJSON *job)
{
    return json_get(json_get(job, "config"), "user") != NULL && job_hosts(job) == NULL;
}

void job_view_check_start(struct invocation *invocation, const cJSON *job)
{
    /* The checks of other executors connect to the job's target, which the user has not asked for. */
    const bool is_saved = !arguments_switch(&invocation->arguments, "dry-run", false);
    /* Only the check finds a missing home or an unsafe script of an allowed user, so scripts get it for these jobs. */
    const bool has_reader = complain_is_for_people() || job_has_user_on_nodes(job);
    const bool is_wanted = has_reader && is_saved && json_has_string(job, "executor", "shell");
    if (!is_wanted)
        return;

    /* The check can take seconds, so the confirmation comes first. */
    if (invocation_print(invocation) != EXIT_CODE_OK)
        return;

    auto_json cJSON *document = cJSON_Duplicate(job, true);
    if (document == NULL)
        return;
    job_strip(document);
    auto_buffer struct buffer body = {.limit = OUT_BYTES_MAX};
    json_print(&body, document);
    const struct request request = {.method = "POST", .path = "/api/v1/jobs:check", .body = body.data};
    auto_json cJSON *check = rest_try(invocation, &request);

    const char *name = json_get_text(job, "name");
    const cJSON *place;
    int count = 0;
    cJSON_ArrayForEach(place, json_get(check, "places")) {
        if (json_has_true(place, "rewritable"))
            warn_user(NULL, "%s is unsafe on %s: %s", name, json_get_text(place, "name"),
                      json_get_text(place, "message"));
        if (!json_has_string(place, "result", "cannot_start") || json_has_true(place, "avoided"))
            continue;
        if (count++ < PLACES_SHOWN)
            warn_user(NULL, "%s cannot start on %s: %s", name, json_get_text(place, "name"),
                      json_get_text(place, "message"));
    }
    if (count > PLACES_SHOWN)
        warn_user(NULL, "it cannot start on further machines; see chronosctl job check %s", name);
}
