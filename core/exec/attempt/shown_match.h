/* Finds texts in a stream as its readers see it. Search, web page, messages and terminals drop escape sequences and
 * control characters, a backspace takes the character before it, and characters without a width are not drawn. Each of
 * these joins the parts of a secret. One thread at a time.
 *
 * `end` is the size of the stream so far. */
#ifndef CHRONOS_EXEC_ATTEMPT_SHOWN_MATCH_H
#define CHRONOS_EXEC_ATTEMPT_SHOWN_MATCH_H

#include "exec/attempt/text_set.h"
#include "lib/base/escape.h"

enum { SHOWN_ERASABLE_MAX = 128 }; /* bytes that backspaces can take back */

struct shown_character {
    struct text_state before;
    uint8_t bytes[4];
    uint8_t size; /* so far; 0: it is dropped */
};

struct shown_match {
    struct text_state state;
    struct shown_character last;                         /* it may turn out to be invisible or erased */
    struct shown_character earlier[SHOWN_ERASABLE_MAX];  /* a ring */
    uint32_t earlier_first, earlier_count, earlier_size; /* the size is the sum of theirs */
    enum escape_state escape;
    uint64_t sequence_end; /* the position behind the last byte of an escape sequence */
    uint64_t hidden;       /* bytes of the stream that it has dropped */
    struct buffer gaps;    /* where it has dropped them within a match */
};

/* A step that the caller has made with the same byte. In plain text, it saves the second one. */
struct text_step {
    struct text_state from, to;
    uint32_t found;
};

void shown_match_init(struct shown_match *match);
void shown_match_deinit(struct shown_match *match);
void shown_match_reset(struct shown_match *match); /* forgets the partial match */

/* Takes the last byte. Returns the size of the longest text that ends with it; 0: none. May set set->failed. */
uint32_t shown_match_step(struct shown_match *match, struct text_set *set, uint8_t byte, uint64_t end,
                          const struct text_step *known);
/* The number of shown bytes at the end that may become part of a text. */
uint32_t shown_match_open_size(const struct shown_match *match);
/* The position in the stream of the last `size` shown bytes, which are found or open. */
uint64_t shown_match_begin(const struct shown_match *match, uint32_t size, uint64_t end);

/* True: the caller need not pass `byte` and the following ones, up to the first that begins a text. Escape sequences
 * matter only within a match, and each begins anew with its ESC. No backspace takes back what is before a skip. */
static inline bool shown_match_skip(struct shown_match *match, uint8_t byte)
{
    const bool may_take_back = match->last.before.size > 0 && (byte < ' ' || byte > '~');
    if (match->state.size > 0 || match->escape != ESCAPE_NONE || may_take_back)
        return false;
    match->last = (struct shown_character){.before = match->state};
    match->earlier_count = match->earlier_size = 0;
    return true;
}

#endif
