#include "node/search/part.h"

#include "lib/base/clock.h"

enum {
    WINDOW_SIZE = 256 * 1024,         /* stays in the processor's cache for all passes */
    SPARE_SIZE = 2 * SEARCH_LINE_MAX, /* for a match, an end and a pause */
};

/* --- messages --- */

static void put_position(struct buffer *out, const struct search_position *position)
{
    put_u64(out, position->offset);
    put_u32(out, position->newlines);
    put_u32(out, position->found);
    put_u32(out, position->found_line);
}

static void take_position(struct reader *r, struct search_position *ret)
{
    ret->offset = take_u64(r);
    ret->newlines = take_u32(r);
    ret->found = take_u32(r);
    ret->found_line = take_u32(r);
}

void search_part_encode(const struct search_part *part, struct buffer *out)
{
    put_u8(out, SEARCH_PART_MARK);
    put_string(out, part->text.bytes);
    put_u8(out, part->text.ignores_case);
    put_u32(out, part->text.per_output);
    put_position(out, &part->position);
    put_u32(out, part->count);
    for (uint32_t i = 0; i < part->count; i++) {
        buffer_append(out, &part->outputs[i].id, sizeof(struct id));
        put_u32(out, part->outputs[i].attempt);
    }
}

bool search_part_decode(struct bytes request, struct search_part *ret)
{
    struct reader r = reader_of(request.data, request.size);
    const uint8_t mark = take_u8(&r);
    ret->text.bytes[0] = '\0';
    take_string(&r, ret->text.bytes, sizeof ret->text.bytes);
    ret->text.size = (uint32_t)strlen(ret->text.bytes);
    ret->text.ignores_case = take_u8(&r) != 0;
    ret->text.per_output = take_u32(&r);
    take_position(&r, &ret->position);
    ret->count = take_u32(&r);
    if (mark != SEARCH_PART_MARK || ret->text.size == 0 || ret->count > SEARCH_PART_OUTPUTS_MAX)
        return false;
    for (uint32_t i = 0; i < ret->count; i++) {
        take_raw(&r, &ret->outputs[i].id, sizeof(struct id));
        ret->outputs[i].attempt = take_u32(&r);
    }
    return reader_done(&r);
}

static bool has_space(const struct buffer *out)
{
    return out->failed == STATUS_OK && out->size + SPARE_SIZE <= out->limit;
}

bool search_item_put_match(void *out, const struct search_match *match)
{
    if (!has_space(out))
        return false;
    put_u8(out, ITEM_MATCH);
    put_u32(out, match->line);
    put_u16(out, match->start);
    put_u16(out, match->length);
    put_blob(out, match->text.data, match->text.size);
    return true;
}

void search_item_put_end(struct buffer *out, uint8_t flags, uint64_t bytes)
{
    put_u8(out, ITEM_END);
    put_u8(out, flags);
    put_u64(out, bytes);
}

bool search_item_take(struct reader *r, struct search_item *ret)
{
    const uint8_t kind = take_u8(r);
    *ret = (struct search_item){.kind = (enum search_item_kind)kind};
    if (kind == ITEM_MATCH) {
        ret->match.line = take_u32(r);
        ret->match.start = take_u16(r);
        ret->match.length = take_u16(r);
        ret->match.text = take_blob(r);
    } else if (kind == ITEM_END) {
        ret->flags = take_u8(r);
        ret->position.offset = take_u64(r);
    } else {
        take_position(r, &ret->position);
    }
    return !r->failed && kind >= ITEM_MATCH && kind <= ITEM_PAUSE;
}

/* --- the work --- */

/* True: the output has ended, with these flags. */
static bool search_next_window(const struct search_part *part, struct buffer *window, enum status status,
                               struct search_position *position, struct buffer *answer, uint8_t *flags)
{
    const bool is_last = window->size < WINDOW_SIZE;
    if (status != STATUS_OK) {
        *flags = status == STATUS_NOT_FOUND ? END_IS_MISSING : END_HAS_FAILED;
        return true;
    }
    if (window->size == 0)
        return true;
    const enum search_window_end end =
        search_window(&part->text, window->data, window->size, is_last, position, search_item_put_match, answer);
    *flags |= end == WINDOW_TOO_MANY ? END_HAS_MORE : 0;
    return end == WINDOW_TOO_MANY || (end == WINDOW_DONE && is_last);
}

void search_part_run(const struct search_part *part, search_read read, void *arg, const struct clock *clock,
                     struct buffer *answer)
{
    const uint64_t until_ns = clock_read_monotonic_ns(clock) + SEARCH_SLICE_NS;
    struct search_position position = part->position;
    struct buffer window;
    buffer_init(&window, WINDOW_SIZE);
    for (uint32_t index = 0; index < part->count && has_space(answer);) {
        bool is_cut = false;
        buffer_clear(&window);
        const enum status status = read(arg, index, position.offset, WINDOW_SIZE, &window, &is_cut);
        uint8_t flags = is_cut ? END_IS_CUT : 0;
        if (search_next_window(part, &window, status, &position, answer, &flags)) {
            search_item_put_end(answer, flags, position.offset);
            position = (struct search_position){.offset = 0};
            index++;
        }
        if (clock_read_monotonic_ns(clock) >= until_ns)
            break;
    }
    put_u8(answer, ITEM_PAUSE);
    put_position(answer, &position);
    buffer_deinit(&window);
}
