/* The input is a request for a part of a search, an answer to one, and an output whose first line is the text to find.
 */
#include "check.h"
#include "node/search/part.h"

static enum status read_input(void *arg, uint32_t index, uint64_t offset, size_t max, struct buffer *out,
                              bool *ret_is_cut)
{
    const struct bytes *input = arg;
    *ret_is_cut = index > 0;
    if (offset < input->size)
        buffer_append(out, (const char *)input->data + offset, input->size - offset < max ? input->size - offset : max);
    return STATUS_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct search_part part;
    struct bytes input = {data, size};
    struct search_item item;
    struct buffer answer;
    for (struct reader r = reader_of(data, size); search_item_take(&r, &item);)
        CHECK(item.match.text.size < size);
    if (!search_part_decode(input, &part)) {
        part = (struct search_part){.text = {.ignores_case = size % 2 == 0}, .count = 1};
        for (; part.text.size < size && part.text.size < SEARCH_TEXT_MAX && data[part.text.size] >= ' ';
             part.text.size++)
            part.text.bytes[part.text.size] = (char)data[part.text.size];
    }
    if (part.text.size == 0)
        return 0;
    buffer_init(&answer, SEARCH_ANSWER_MAX);
    search_part_run(&part, read_input, &input, &clock_system, &answer);
    CHECK(answer.failed == STATUS_OK);
    for (struct reader r = reader_of(answer.data, answer.size); !reader_done(&r);) {
        CHECK(search_item_take(&r, &item));
        CHECK(item.match.text.size <= SEARCH_LINE_MAX + 6);
        CHECK(item.match.text.size == 0 || memchr(item.match.text.data, 0x1b, item.match.text.size) == NULL);
    }
    CHECK(item.kind == ITEM_PAUSE);
    buffer_deinit(&answer);
    return 0;
}
