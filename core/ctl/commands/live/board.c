#include "ctl/commands/live/live.h"

#include <stdio.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/newest_run.h"
#include "ctl/client/rest.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/overview.h"
#include "lib/base/json_get.h"

enum { CELL_WIDTH_MAX = 70, ROWS_LEAST = 2, TABLE_LINES = 2 /* an empty line and the head */, PATH_SIZE = 160 };
enum { PROBLEM_LINES = 5 }; /* of a usual one */

struct section {
    const struct column *columns;
    const char *nothing; /* in place of an empty table */
    const char *key;     /* the member that a row opens */
};

/* --- rows --- */

static void cell_open_status(struct cell *cell)
{
    if (json_has_string(cell->object, "status", "running"))
        cell_put(cell, CELL_BUSY, "running");
    else if (overview_is_late(cell->object, cell->invocation->now_ms))
        cell_put(cell, CELL_BAD, "late");
    else
        cell_put(cell, CELL_BUSY, "waiting");
}

static void cell_since(struct cell *cell)
{
    const bool is_running = json_has_string(cell->object, "status", "running");
    cell_put_time(cell, json_get_string(cell->object, is_running ? "started_at" : "scheduled_time"));
}

static const struct column open_columns[] = {
    {"NOW", .member = "job_name"},
    {"STATUS", .write = cell_open_status},
    {"SINCE", .write = cell_since},
    {"USUALLY", .member = "typical_ms", .write = cell_duration},
    {"ENDS", .member = "expected_at", .write = cell_time},
    {"ON", .write = cell_machine},
    {"NOTE", .write = cell_result},
    END_OF_COLUMNS,
};
static const struct column coming_columns[] = {
    {"COMING", .member = "name"},
    {"STARTS", .member = "next_run", .write = cell_time},
    {"LAST STATUS", .member = "last_status", .write = cell_status},
    {"SCHEDULE", .write = cell_causes},
    END_OF_COLUMNS,
};
static const struct column ended_columns[] = {
    {"ENDED", .member = "job_name"},
    {"STATUS", .member = "status", .write = cell_status},
    {"WHEN", .member = "completed_at", .write = cell_time},
    {"DURATION", .write = cell_elapsed},
    {"CPU", .within = "usage", .member = "cpu_ms", .write = cell_duration},
    {"MEMORY", .within = "usage", .member = "peak_memory_bytes", .write = cell_size},
    {"RESULT", .write = cell_result},
    END_OF_COLUMNS,
};

static const struct section open_runs = {open_columns, "No run is running or waiting.", "id"};
static const struct section coming = {coming_columns, "No run is coming.", "name"};
static const struct section ended = {ended_columns, "No run has ended.", "id"};

/* --- reading --- */

static bool is_shown(const cJSON *row)
{
    return !run_awaits_ping(row) &&
           (json_get_string(row, "status") != NULL || json_get_string(row, "next_run") != NULL);
}

/* Moves the rows of one page to `rows`. */
static bool read_rows(struct invocation *invocation, const char *list, const char *query, int limit, cJSON *rows)
{
    char path[PATH_SIZE];
    cJSON *answer = NULL, *row;
    (void)snprintf(path, sizeof path, "/api/v1/%s?%s&limit=%d", list, query, limit);
    const int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path}, &answer, NULL);
    while ((row = cJSON_DetachItemFromArray(json_get(answer, list), 0)) != NULL)
        if (!is_shown(row) || !cJSON_AddItemToArray(rows, row))
            cJSON_Delete(row);
    cJSON_Delete(answer);
    return code == EXIT_CODE_OK;
}

/* --- writing --- */

static void add_target(struct board *board, int line, const char *name)
{
    if (name == NULL || board->count == BOARD_TARGETS_MAX)
        return;
    board->targets[board->count].line = line;
    (void)snprintf(board->targets[board->count++].name, BOARD_NAME_SIZE, "%s", name);
}

/* The next line of `text` is a finding, which opens its run. */
static void add_finding_target(void *board, const char *run, const struct buffer *text)
{
    add_target(board, pager_count_lines(text), run);
}

/* Each problem follows an empty line. It opens the run that shows the problem, or else its job. */
static void add_problem_targets(struct board *board, const cJSON *problems, const struct buffer *text)
{
    const cJSON *problem = cJSON_GetArrayItem(problems, 0);
    int line = 0;
    for (const char *at = text->data, *end; problem != NULL && at != NULL && (end = strchr(at, '\n')) != NULL;
         at = end + 1, line++) {
        const char *run = json_get_string(problem, "execution");
        if (end != at)
            continue;
        add_target(board, line + 1, run != NULL ? run : json_get_string(problem, "job_name"));
        problem = problem->next;
    }
}

/* Shows at most `room` lines below the head. */
static void append_section(struct board *board, struct invocation *invocation, const struct section *section,
                           const cJSON *rows, int room, struct buffer *text)
{
    const int count = cJSON_GetArraySize(rows), first = pager_count_lines(text) + TABLE_LINES;
    const bool tells_rest = section == &open_runs && count > room;
    struct listing listing;
    int shown = 0;
    buffer_append_char(text, '\n');
    if (count == 0) {
        buffer_appendf(text, "%s\n", section->nothing);
        return;
    }
    listing_init(&listing, invocation, (struct layout){.columns = section->columns, .cell_width_max = CELL_WIDTH_MAX});
    for (const cJSON *row = rows->child; row != NULL && shown < room - tells_rest; row = row->next) {
        listing_add(&listing, row);
        add_target(board, first + shown++, json_get_string(row, section->key));
    }
    table_print(&listing.table, invocation->colour, text);
    table_deinit(&listing.table);
    if (tells_rest)
        buffer_append_string(text, "and more; press a\n");
}

/* The rows that a table gets if it may take `part` of `parts` of the free lines, with `tables` still to come. */
static int room_for(const struct board *board, const struct buffer *text, int tables, int part, int parts)
{
    const int room = (pager_height() - pager_count_lines(text) - tables * TABLE_LINES) * part / parts;
    return board->shows_all || room > BOARD_ROWS_MAX ? BOARD_ROWS_MAX : room > ROWS_LEAST ? room : ROWS_LEAST;
}

static void append_tables(struct board *board, struct invocation *invocation, struct buffer *text)
{
    cJSON *open = cJSON_CreateArray(), *jobs = cJSON_CreateArray(), *runs = cJSON_CreateArray();
    bool is_read = read_rows(invocation, "executions", "status=running&overview=true", BOARD_ROWS_MAX, open) &&
                   read_rows(invocation, "executions", "status=pending&overview=true", BOARD_ROWS_MAX, open);
    int room = board->shows_all ? 2 * BOARD_ROWS_MAX : room_for(board, text, 3, 1, 2);
    if (is_read)
        append_section(board, invocation, &open_runs, open, room, text);
    room = room_for(board, text, 2, 1, 2);
    if ((is_read = is_read && read_rows(invocation, "jobs", "sort=next_run", room, jobs)))
        append_section(board, invocation, &coming, jobs, room, text);
    room = room_for(board, text, 1, 1, 1);
    if (is_read && read_rows(invocation, "executions", "status=success,failed,timeout,cancelled,lost", room, runs))
        append_section(board, invocation, &ended, runs, room, text);
    cJSON_Delete(open);
    cJSON_Delete(jobs);
    cJSON_Delete(runs);
}

void board_read(struct board *board, struct invocation *invocation, struct buffer *text)
{
    const int problems = pager_height() / (3 * PROBLEM_LINES) + 1;
    char message[OVERVIEW_MESSAGE_SIZE] = "";
    struct overview overview;
    board->count = 0;
    buffer_clear(text);
    if (overview_read(invocation, board->shows_all || problems > BOARD_ROWS_MAX ? BOARD_ROWS_MAX : problems, &overview,
                      message) != EXIT_CODE_OK) {
        buffer_appendf(text, "%s\n", message);
        return;
    }
    if (board->starts_per_second >= 0)
        overview.starts_per_second = board->starts_per_second;
    overview.on_run = add_finding_target;
    overview.on_run_arg = board;
    overview_append(invocation, &overview, text);
    add_problem_targets(board, json_get(overview.problems, "problems"), text);
    overview_deinit(&overview);
    complain_into(text);
    append_tables(board, invocation, text);
    complain_into(NULL);
}
