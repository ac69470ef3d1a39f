#include "exec/attempt/shown_match.h"

#include "lib/base/array.h"
#include "lib/base/text/safe.h"

enum { CONTROL_SEQUENCE = 0x9b /* as ESC [ */ };

/* Bytes are dropped before the shown byte number `shown`. Gaps are in order. */
struct gap {
    uint64_t shown;
    uint64_t hidden; /* of the stream before it */
};

void shown_match_init(struct shown_match *match)
{
    *match = (struct shown_match){.hidden = 0};
    buffer_init(&match->gaps, SIZE_MAX / 2); /* the longest text limits it */
}

void shown_match_deinit(struct shown_match *match)
{
    buffer_deinit(&match->gaps);
    explicit_bzero(match, sizeof *match);
}

void shown_match_reset(struct shown_match *match)
{
    shown_match_deinit(match);
    shown_match_init(match);
}

/* --- positions --- */

static uint32_t gap_count(const struct shown_match *match)
{
    return (uint32_t)(match->gaps.size / sizeof(struct gap));
}

static struct gap gap_at(const struct shown_match *match, uint32_t index)
{
    struct gap gap;
    memcpy(&gap, match->gaps.data + index * sizeof gap, sizeof gap);
    return gap;
}

/* The index of the first gap behind that shown byte. */
static uint32_t gap_behind(const struct shown_match *match, uint64_t shown)
{
    uint32_t index;
    BINARY_SEARCH(index, 0, gap_count(match), gap_at(match, index).shown > shown);
    return index;
}

uint64_t shown_match_begin(const struct shown_match *match, uint32_t size, uint64_t end)
{
    const uint64_t shown = end - match->hidden - size;
    const uint32_t index = size > 0 ? gap_behind(match, shown) : gap_count(match);
    return shown + (index < gap_count(match) ? gap_at(match, index).hidden : match->hidden);
}

/* Drops the last `size` bytes that count as shown, where `state` does not have them. */
static void hide(struct shown_match *match, struct text_set *set, uint32_t size, uint64_t end)
{
    const uint64_t shown = end - match->hidden - size;
    const struct shown_character *oldest =
        match->earlier_count > 0 ? &match->earlier[match->earlier_first] : &match->last;
    const uint32_t erasable = oldest->before.size + match->earlier_size + match->last.size;
    const uint32_t open = match->state.size > erasable ? match->state.size : erasable;
    if (open == 0) {
        match->gaps.size = 0;
        match->hidden += size;
        return;
    }
    const uint32_t later = gap_behind(match, shown - 1), outdated = gap_behind(match, shown - open);
    const struct gap gap = {shown, later < gap_count(match) ? gap_at(match, later).hidden : match->hidden};
    match->gaps.size = later * sizeof gap;
    if (outdated > later / 2)
        buffer_consume(&match->gaps, outdated * sizeof gap);
    buffer_append(&match->gaps, &gap, sizeof gap);
    match->hidden += size;
    if (match->gaps.failed != STATUS_OK)
        set->failed = STATUS_NO_MEMORY;
}

/* --- characters --- */

/* The number of bytes of a character that begins with this one. */
static uint32_t size_by_first(uint8_t byte)
{
    return byte < 0xc2 || byte > 0xf4 ? 1 : byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
}

static bool is_incomplete(const struct shown_match *match)
{
    return match->last.size > 0 && match->last.size < size_by_first(match->last.bytes[0]);
}

static bool is_invisible(uint32_t code)
{
    const bool has_no_width = code == 0xad || (code >= 0x200b && code <= 0x200d) || code == 0x2060 || code == 0xfeff;
    return has_no_width || (text_is_unsafe(code) && code != '\n' && code != '\t');
}

static void begin_character(struct shown_match *match)
{
    if (match->earlier_count == SHOWN_ERASABLE_MAX) {
        match->earlier_size -= match->earlier[match->earlier_first].size;
        match->earlier_first = (match->earlier_first + 1) % SHOWN_ERASABLE_MAX;
        match->earlier_count--;
    }
    match->earlier[(match->earlier_first + match->earlier_count++) % SHOWN_ERASABLE_MAX] = match->last;
    match->earlier_size += match->last.size;
    match->last = (struct shown_character){.before = match->state};
}

/* After take_back: the next backspace takes the character before. */
static void step_back(struct shown_match *match)
{
    if (match->earlier_count == 0)
        return;
    match->last = match->earlier[(match->earlier_first + --match->earlier_count) % SHOWN_ERASABLE_MAX];
    match->earlier_size -= match->last.size;
}

/* Drops the last character, and `more` bytes behind it. */
static void take_back(struct shown_match *match, struct text_set *set, uint32_t more, uint64_t end)
{
    const uint32_t size = match->last.size + more;
    match->state = match->last.before;
    match->last.size = 0;
    hide(match, set, size, end);
}

uint32_t shown_match_open_size(const struct shown_match *match)
{
    /* Programs underline a character with "_" and a backspace before it. */
    const bool may_vanish = is_incomplete(match) || (match->last.size == 1 && match->last.bytes[0] == '_');
    return may_vanish && match->last.before.size > 0 ? match->last.before.size + match->last.size : match->state.size;
}

static uint32_t take_shown(struct shown_match *match, struct text_set *set, uint8_t byte, const struct text_step *known)
{
    if ((byte & 0xc0) != 0x80 || !is_incomplete(match))
        begin_character(match);
    match->last.bytes[match->last.size++] = byte;
    if (match->state.size != known->from.size || match->state.index != known->from.index)
        return text_set_step(set, &match->state, byte);
    match->state = known->to;
    return known->found;
}

uint32_t shown_match_step(struct shown_match *match, struct text_set *set, uint8_t byte, uint64_t end,
                          const struct text_step *known)
{
    if (match->escape == ESCAPE_NONE && byte >= ' ' && byte <= '~')
        return take_shown(match, set, byte, known);
    if (escape_take(&match->escape, byte)) {
        match->sequence_end = end;
        hide(match, set, 1, end);
    } else if (byte == '\b') {
        take_back(match, set, 1, end);
        step_back(match);
    } else if (byte < 0x80 && is_invisible(byte)) {
        hide(match, set, 1, end);
    } else {
        const uint32_t found = take_shown(match, set, byte, known);
        const uint32_t code =
            is_incomplete(match) || match->last.size == 1 ? ' ' : text_code(match->last.bytes, match->last.size);
        if (!is_invisible(code))
            return found;
        take_back(match, set, 0, end);
        if (code < 0xa0) /* the page drops C1 before it erases */
            step_back(match);
        match->escape = code == CONTROL_SEQUENCE ? ESCAPE_CONTROL : ESCAPE_NONE;
    }
    return 0;
}
