#include "exec/attempt/output_stream.h"

#include <chronos/host.h>

#include "exec/attempt/capture.h"
#include "exec/attempt/output_marks.h"
#include "lib/base/codec.h"

enum { TIME_AT = 4, STREAM_AT = 12, STREAM_MAX = CHRONOS_STREAM_STDOUT | CHRONOS_STREAM_STDERR };

/* --- writing --- */

/* Without memory there are none, and the text has no times. */
static void read_marks(struct capture *capture, struct output_marks *ret)
{
    struct buffer encoded;
    buffer_init(&encoded, OUTPUT_MARKS_ENCODED_MAX);
    capture_marks(capture, &encoded);
    if (encoded.failed != STATUS_OK || !output_marks_decode(buffer_bytes(&encoded), ret))
        *ret = (struct output_marks){.count = 0};
    buffer_deinit(&encoded);
}

void output_stream_write(struct capture *capture, uint64_t *offset, size_t max, struct buffer *out)
{
    struct output_marks marks = {.count = 0};
    struct output_mark mark = {.offset = 0};
    uint64_t end = capture_read(capture, *offset, 0, out);
    if (end <= *offset)
        return;
    end = end - *offset > max ? *offset + max : end;
    read_marks(capture, &marks);
    for (uint32_t next = 0; *offset < end;) {
        while (next < marks.count && marks.items[next].offset <= *offset)
            mark = marks.items[next++];
        const uint64_t to = next < marks.count && marks.items[next].offset < end ? marks.items[next].offset : end;
        put_u32(out, (uint32_t)(to - *offset));
        put_i64(out, mark.at_ms);
        put_u8(out, mark.stream);
        (void)capture_read(capture, *offset, (size_t)(to - *offset), out);
        *offset = to;
    }
    output_marks_deinit(&marks);
}

/* --- reading --- */

static bool begin_record(struct output_stream_reader *reader, uint64_t text_max)
{
    static const uint64_t time_max_ms = UINT64_C(253402300799999); /* the year 9999 */
    reader->left = load_le32(reader->header);
    reader->text_size += reader->left;
    reader->header_size = 0;
    return reader->left > 0 && reader->text_size <= text_max && load_le64(reader->header + TIME_AT) <= time_max_ms &&
           reader->header[STREAM_AT] <= STREAM_MAX;
}

bool output_stream_take(struct output_stream_reader *reader, struct bytes *data, uint64_t text_max,
                        struct output_stream_text *ret)
{
    const uint8_t *bytes = data->data;
    size_t at = 0;
    while (reader->left == 0 && at < data->size) {
        reader->header[reader->header_size++] = bytes[at++];
        if (reader->header_size == OUTPUT_STREAM_HEADER_SIZE && !begin_record(reader, text_max))
            return false;
    }
    const size_t size = data->size - at < reader->left ? data->size - at : reader->left;
    *ret = (struct output_stream_text){
        {bytes + at, size}, (int64_t)load_le64(reader->header + TIME_AT), reader->header[STREAM_AT]};
    reader->left -= (uint32_t)size;
    *data = (struct bytes){bytes + at + size, data->size - at - size};
    return true;
}

enum status output_stream_read(struct output_stream_reader *reader, struct bytes data, uint64_t text_max,
                               struct capture *capture, struct error *err)
{
    for (struct output_stream_text one; data.size > 0;) {
        if (!output_stream_take(reader, &data, text_max, &one))
            return error_set(err, STATUS_INVALID, "the output of a run is damaged or too long");
        const enum status status = one.text.size > 0
                                       ? capture_append(capture, one.at_ms, one.stream, one.text.data, one.text.size)
                                       : STATUS_OK;
        (void)status; /* the text says what is left out */
    }
    return STATUS_OK;
}
