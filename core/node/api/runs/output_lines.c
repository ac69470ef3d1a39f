/* Output as lines, for ?format=lines. A line has the time and the stream of its first byte. ?format=marks has only
 * the times and streams. */
#include "node/api/runs/output.h"

#include <chronos/host.h>
#include <string.h>

#include "exec/attempt/output_marks.h"

static const char *stream_name(uint8_t stream)
{
    return stream == CHRONOS_STREAM_STDOUT ? "stdout" : stream == CHRONOS_STREAM_STDERR ? "stderr" : NULL;
}

static void write_mark(struct json_writer *w, const struct output_mark *mark)
{
    const char *stream = mark != NULL ? stream_name(mark->stream) : NULL;
    if (stream != NULL)
        json_member_string(w, "stream", stream);
    else
        json_member_null(w, "stream");
    json_member_time(w, "at", mark != NULL ? mark->at_ms : 0);
}

void output_write_marks(const struct reading *reading, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    struct output_marks marks;
    (void)output_marks_decode(buffer_bytes(&reading->marks), &marks); /* otherwise there are none */
    json_object_begin(&w);
    json_key(&w, "marks");
    json_array_begin(&w);
    for (uint32_t i = 0; i < marks.count; i++) {
        json_object_begin(&w);
        json_member_int(&w, "offset", (int64_t)marks.items[i].offset);
        write_mark(&w, &marks.items[i]);
        json_object_end(&w);
    }
    json_array_end(&w);
    json_object_end(&w);
    output_marks_deinit(&marks);
}

static void write_line(struct json_writer *w, const struct output_mark *mark, const char *text, size_t size)
{
    json_object_begin(w);
    write_mark(w, mark);
    json_key(w, "text");
    json_string_bytes(w, text, size > 0 && text[size - 1] == '\r' ? size - 1 : size);
    json_object_end(w);
}

void output_write_lines(const struct reading *reading, struct buffer *out)
{
    const char *at = reading->out.data, *end = reading->out.size > 0 ? at + reading->out.size : at;
    struct json_writer w = json_writer_on(out);
    /* Of longer output, an answer has the first OUTPUT_MAX bytes. */
    const bool has_all = reading->out.size >= reading->total || reading->out.size >= OUTPUT_MAX;
    const bool is_end = reading->is_complete && has_all;
    uint64_t number = 0, written = 0;
    struct output_marks marks;
    uint32_t passed = 0;                                              /* marks up to the line's begin */
    (void)output_marks_decode(buffer_bytes(&reading->marks), &marks); /* otherwise the lines have none */
    json_object_begin(&w);
    json_key(&w, "lines");
    json_array_begin(&w);
    while (at < end && written < OUTPUT_LINES_MAX) {
        const char *line_end = memchr(at, '\n', (size_t)(end - at));
        if (line_end == NULL && !is_end)
            break; /* more can follow in the same line */
        line_end = line_end != NULL ? line_end : end;
        while (passed < marks.count && marks.items[passed].offset <= (uint64_t)(at - reading->out.data))
            passed++;
        if (number++ >= reading->after) {
            write_line(&w, passed > 0 ? &marks.items[passed - 1] : NULL, at, (size_t)(line_end - at));
            written++;
        }
        at = line_end < end ? line_end + 1 : end;
    }
    json_array_end(&w);
    json_member_bool(&w, "complete", is_end && at == end);
    json_object_end(&w);
    output_marks_deinit(&marks);
}
