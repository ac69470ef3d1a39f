/* Counts messages that are equal for many items of a file, so that only the first ones are printed. One thread. */
#ifndef CHRONOS_CTL_TERMINAL_REPEATS_H
#define CHRONOS_CTL_TERMINAL_REPEATS_H

#include "lib/base/buffer.h"

enum { REPEATS_SHOWN = 5 };

void repeats_begin(void);
/* `text` is a message without the name of its item. True: do not print it. Always false before repeats_begin. */
bool repeats_hide(struct bytes text);
/* Prints each message that was hidden once, with its count. */
void repeats_end(void);

#endif
