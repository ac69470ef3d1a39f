/* top: the board, and the runs, jobs and output that its keys open. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/client/newest_run.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/live/live.h"
#include "lib/base/clock.h"
#include "lib/base/system_clock.h"

#define KEYS                                                                                                           \
    "  Up, Down, k, j    select a row, or scroll; also Page Up, Page Down, Home and End\n"                             \
    "  Left, Right       scroll long lines\n"                                                                          \
    "  Enter             open the run or the job\n"                                                                    \
    "  l                 follow its output, from the last 5,000 lines\n"                                               \
    "  r                 draw its round\n"                                                                             \
    "  a                 show up to 100 rows of each kind, or only those that fit\n"                                   \
    "  Esc, Backspace    go back\n"                                                                                    \
    "  q                 quit\n"

enum view { VIEW_BOARD, VIEW_DETAILS, VIEW_OUTPUT, VIEW_ROUND, VIEW_HELP };

struct top {
    struct invocation *invocation;
    struct changes changes;
    struct board board;
    struct pager list, page; /* of the board, and of any other view */
    enum view view;
    int selected;                     /* among the targets of the board */
    bool has_moved;                   /* the selection then stays with its run or job */
    char name[BOARD_NAME_SIZE];       /* of what is selected; "": nothing */
    char title[BOARD_NAME_SIZE + 32]; /* of the page */
};

static void select_target(struct top *top, int index)
{
    const int count = top->board.count;
    top->selected = index >= count ? count - 1 : index;
    top->selected = top->selected < 0 ? 0 : top->selected;
    top->list.marked = count > 0 ? top->board.targets[top->selected].line : PAGER_NO_MARK;
    (void)snprintf(top->name, sizeof top->name, "%s", count > 0 ? top->board.targets[top->selected].name : "");
}

/* Rows come and go. Of several with the selected name, it takes the nearest. */
static int find_selected(const struct top *top)
{
    int found = -1;
    for (int i = 0; i < top->board.count && top->has_moved; i++)
        if (strcmp(top->board.targets[i].name, top->name) == 0 &&
            (found < 0 || abs(i - top->selected) < abs(found - top->selected)))
            found = i;
    return found >= 0 ? found : top->selected;
}

/* A view is the output of another command. */
static void read_page(struct top *top)
{
    struct invocation *invocation = top->invocation;
    const struct arguments own = invocation->arguments;
    const struct command *command = top->view == VIEW_OUTPUT  ? &command_run_output
                                    : top->view == VIEW_ROUND ? &command_round_get
                                    : run_is_id(top->name)    ? &command_run_get
                                                              : &command_job_get;
    struct given_flag tail = {arguments_flag(command, "tail"), "5000"};
    const char *operand = top->name;
    invocation->arguments = (struct arguments){
        .command = command, .given = &tail, .given_count = tail.flag != NULL, .operands = &operand, .operand_count = 1};
    (void)snprintf(top->title, sizeof top->title, "%s %s %s", command->group, command->name, top->name);
    (void)watch_capture(invocation, command->run, &top->page.text, &top->page.text); /* the page has the error */
    if (top->page.text.size == 0)
        buffer_append_string(&top->page.text, "There is no output.\n");
    style_make_safe(&top->page.text, invocation->colour);
    invocation->arguments = own;
}

static void read_view(struct top *top)
{
    changes_mark_read(&top->changes);
    top->invocation->now_ms = clock_wall_ms();
    if (top->view == VIEW_HELP) {
        buffer_clear(&top->page.text);
        buffer_append_string(&top->page.text, "\n" KEYS);
        (void)snprintf(top->title, sizeof top->title, "keys");
    } else if (top->view != VIEW_BOARD) {
        read_page(top);
    } else {
        top->board.starts_per_second = changes_starts_per_second(&top->changes);
        board_read(&top->board, top->invocation, &top->list.text);
        style_make_safe(&top->list.text, top->invocation->colour);
        select_target(top, find_selected(top));
    }
}

static enum view view_of_key(const struct top *top, enum screen_key key)
{
    if (key == SCREEN_KEY_BACK || (key == '?' && top->view == VIEW_HELP))
        return VIEW_BOARD;
    if (key == '?')
        return VIEW_HELP;
    if (top->name[0] == '\0')
        return top->view;
    return key == SCREEN_KEY_ENTER ? VIEW_DETAILS : key == 'l' ? VIEW_OUTPUT : key == 'r' ? VIEW_ROUND : top->view;
}

/* True: the view must be read again. */
static bool take_key(struct top *top, enum screen_key key)
{
    const enum view view = view_of_key(top, key);
    if (view != top->view) {
        top->view = view;
        top->page.top = top->page.left = 0;
        top->page.follows_end = view == VIEW_OUTPUT;
        return true;
    }
    if (view != VIEW_BOARD) {
        pager_scroll(&top->page, key);
    } else if (pager_step(key) != 0 && top->board.count > 0) {
        top->has_moved = true;
        select_target(top, top->selected + pager_step(key));
        top->list.top = top->selected == 0 ? 0 : top->list.top;
    } else if (key == 'a') {
        top->board.shows_all = !top->board.shows_all;
        return true;
    } else {
        pager_scroll(&top->list, key);
    }
    return view == VIEW_BOARD && screen_has_new_size(); /* another number of rows fits */
}

static void show(struct top *top)
{
    enum screen_key key = SCREEN_KEY_NONE;
    for (bool is_due = true; key != 'q' && key != 'Q' && !screen_is_over();) {
        if (is_due)
            read_view(top);
        if (top->view == VIEW_BOARD)
            pager_draw(&top->list, top->invocation, "", "arrows select  Enter open  l output  r round  ? keys  q quit");
        else
            pager_draw(&top->page, top->invocation, top->title, "Esc back  Enter details  l output  r round  q quit");
        is_due = changes_wait(&top->changes, top->view == VIEW_OUTPUT, &key);
        is_due = take_key(top, key) || is_due;
    }
}

static int run_top(struct invocation *invocation)
{
    static struct top top; /* too large for the stack */
    if (!invocation->out_is_terminal || invocation->format != FORMAT_TABLE)
        return command_status.run(invocation);
    top.invocation = invocation;
    pager_init(&top.list);
    pager_init(&top.page);
    changes_start(&top.changes, invocation);
    (void)screen_open(); /* without keys, Ctrl-C ends it */
    show(&top);
    screen_close();
    changes_stop(&top.changes);
    buffer_deinit(&top.list.text);
    buffer_deinit(&top.page.text);
    return EXIT_CODE_OK;
}

const struct command command_top = {
    .name = "top",
    .operands = "",
    .run = run_top,
    .summary = "Show the status and the running, coming and ended runs live",
    .examples = "chronosctl top\n",
    .details = "The keys open a run, its output and its round. Without a terminal it prints the same as status, once.\n"
               "\n"
               "Keys:\n" KEYS,
};
