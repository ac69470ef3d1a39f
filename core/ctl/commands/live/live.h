/* Commands that stay open and follow the cluster: `top` and --watch. */
#ifndef CHRONOS_CTL_COMMANDS_LIVE_LIVE_H
#define CHRONOS_CTL_COMMANDS_LIVE_LIVE_H

#include <sys/types.h>

#include "ctl/client/invocation.h"
#include "ctl/terminal/screen.h"

/* --- changes.c --- */

/* Says when to read again: a second after the last time if the server has sent an event, and otherwise after five. A
 * child process follows the events. */

enum { CHANGES_WINDOW_S = 10 };

struct changes {
    int fd; /* a letter for each event; -1: none, so only the time counts */
    pid_t child;
    int64_t starts[CHANGES_WINDOW_S]; /* of runs, by second */
    int64_t second, begun_s, read_ms;
    bool has_changed;
};

/* Call it before the first request: the child has connections of its own. */
void changes_start(struct changes *changes, struct invocation *invocation);
void changes_stop(const struct changes *changes);
void changes_mark_read(struct changes *changes); /* call it before reading */
/* True: it is time to read again. False: a key came, the screen has a new size, or a signal ends the program.
 * `is_moving`: the view changes without events, such as the output of a run. */
bool changes_wait(struct changes *changes, bool is_moving, enum screen_key *ret_key);
double changes_starts_per_second(const struct changes *changes); /* below 0: unknown */

/* --- pager.c --- */

/* Shows a part of a text between a first and a last line of its own. */

enum { PAGER_NO_MARK = -1 };

struct pager {
    struct buffer text; /* lines that are safe for a terminal, with the colours of ctl/terminal/table.h */
    int top, left;      /* the first line and column that are shown */
    int marked;         /* the line that is highlighted and kept in view; PAGER_NO_MARK */
    bool follows_end;   /* until the user scrolls up */
};

void pager_init(struct pager *pager); /* release it with buffer_deinit on `text` */
int pager_height(void);               /* lines of the text that fit */
int pager_count_lines(const struct buffer *text);
/* The lines by which a key moves; 0 for other keys. */
int pager_step(enum screen_key key);
void pager_scroll(struct pager *pager, enum screen_key key);
void pager_draw(struct pager *pager, const struct invocation *invocation, const char *title, const char *keys);

/* --- watch.c --- */

/* Replaces `text` by what `run` prints, and appends its messages to `messages`, which may be `text`. Returns the exit
 * code of `run`. */
int watch_capture(struct invocation *invocation, int (*run)(struct invocation *invocation), struct buffer *text,
                  struct buffer *messages);
/* Runs the command of the invocation again and again. Refuses commands that change something. */
int watch_run(struct invocation *invocation);

/* --- board.c --- */

/* The first screen of `top`: the status, and the runs that are open, come next, or have ended. */

enum { BOARD_ROWS_MAX = 100 /* of each table */, BOARD_TARGETS_MAX = 6 * BOARD_ROWS_MAX, BOARD_NAME_SIZE = 132 };

struct board {
    double starts_per_second; /* below 0: ask the server */
    bool shows_all;           /* otherwise as many rows as fit */
    int count;
    struct board_target {
        int line;
        char name[BOARD_NAME_SIZE]; /* the id of a run, or the name of a job */
    } targets[BOARD_TARGETS_MAX];
};

/* Replaces `text` and the targets. Errors are part of the text. */
void board_read(struct board *board, struct invocation *invocation, struct buffer *text);

#endif
