/* Full-screen output that a command redraws. */
#ifndef CHRONOS_CTL_TERMINAL_SCREEN_H
#define CHRONOS_CTL_TERMINAL_SCREEN_H

#include <stdbool.h>

#include "lib/base/buffer.h"

/* Other keys have the code of their character. */
enum screen_key {
    SCREEN_KEY_NONE = 0,
    SCREEN_KEY_UP = 256,
    SCREEN_KEY_DOWN,
    SCREEN_KEY_RIGHT,
    SCREEN_KEY_LEFT,
    SCREEN_KEY_PAGE_UP,
    SCREEN_KEY_PAGE_DOWN,
    SCREEN_KEY_HOME,
    SCREEN_KEY_END,
    SCREEN_KEY_ENTER,
    SCREEN_KEY_BACK, /* Esc or Backspace */
};

/* Shows an empty screen and reads keys at once. False: standard input is no terminal; then no keys come. */
bool screen_open(void);
void screen_close(void);        /* restores the previous screen */
bool screen_is_over(void);      /* a signal asks the program to quit */
bool screen_has_new_size(void); /* since the last screen_draw */
/* Replaces everything, cut to the size that the terminal has now. `text` has lines, perhaps with colours. */
void screen_draw(const struct buffer *text);
void screen_measure(unsigned *ret_rows, unsigned *ret_columns);
unsigned screen_known_columns(void); /* from $COLUMNS, or else from the terminal; 0: unknown */
/* Appends `columns` columns of a line, from column `left`, with all its colours, and with spaces for tabs. */
void screen_append_cut(struct buffer *out, struct bytes line, unsigned left, unsigned columns);
/* Waits for a key, for `other` (-1: none) to become readable, for a new size, or for that time. */
void screen_wait_key(int other, int timeout_ms, enum screen_key *ret_key);

#endif
