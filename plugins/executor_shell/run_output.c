#include "run_output.h"

#include <stdlib.h>
#include <string.h>

#include <chronos/ext/draft/secrets.h>

enum { REST_MAX = 8000 /* a longer line is sent in parts */, PIECE_MAX = 16 * 1024 };

/* Text that one call passes to the host. */
struct piece {
    struct run_output *output;
    pid_t leader;
    int stream; /* of the text: 0 standard output, 1 standard error */
    size_t size;
    char text[PIECE_MAX];
};

static void piece_init(struct piece *piece, struct run_output *output, pid_t leader)
{
    piece->output = output;
    piece->leader = leader;
    piece->stream = 0;
    piece->size = 0; /* the text is written before it is read */
}

/* ---- Text with labels ---- */

static void put_out(struct piece *piece)
{
    const struct run_output *output = piece->output;
    int32_t stream = piece->stream == 1 ? CHRONOS_STREAM_STDERR : CHRONOS_STREAM_STDOUT;

    if (piece->size > 0) { /* TOOBIG: the host leaves out the middle of a long output */
        (void)output->host->ops->output(output->host, output->token, stream, piece->text, piece->size);
    }
    piece->size = 0;
}

static void turn_to(struct piece *piece, int stream)
{
    if (piece->stream != stream) {
        put_out(piece);
        piece->stream = stream;
    }
}

static void put(struct piece *piece, const char *data, size_t size)
{
    while (size > 0) {
        if (piece->size == PIECE_MAX) {
            put_out(piece);
        }
        size_t part = size < PIECE_MAX - piece->size ? size : PIECE_MAX - piece->size;
        memcpy(piece->text + piece->size, data, part);
        piece->size += part;
        data += part;
        size -= part;
    }
}

static void put_labelled(struct piece *piece, int stream, const char *line, size_t size, bool ends)
{
    struct run_output *output = piece->output;

    if (output->begun >= 0 && output->begun != stream) {
        turn_to(piece, output->begun);
        put(piece, "\n", 1);
        output->begun = -1;
    }
    turn_to(piece, stream);
    if (output->begun < 0 && stream == 1) {
        put(piece, STDERR_LABEL, strlen(STDERR_LABEL));
    }
    put(piece, line, size);
    put(piece, "\n", ends ? 1 : 0);
    output->begun = ends ? -1 : stream;
}

/* ---- Lines ---- */

/* Size of the next part of a line; a part never ends inside a character. */
static size_t part_size(const char *text, size_t size)
{
    for (size_t i = 1; size >= REST_MAX && i <= 3; i++) {
        if (((unsigned char)text[REST_MAX - i] & 0xc0) == 0xc0) {
            return REST_MAX - i;
        }
    }
    return size < REST_MAX ? size : REST_MAX;
}

/* `ends`: a newline followed, which is not part of `line`. */
static void take_line(struct piece *piece, int stream, const char *line, size_t size, bool ends)
{
    const struct run_output *output = piece->output;

    if (output->is_separate) {
        put_labelled(piece, stream, line, size, ends);
    }
    while (output->syslog != NULL && size > 0) {
        size_t part = part_size(line, size);
        syslog_writer_put(output->syslog, output->name, piece->leader, stream == 1, line, part);
        line += part;
        size -= part;
    }
}

static void take_rest(struct piece *piece, int stream, bool ends)
{
    struct line_rest *rest = &piece->output->rests[stream];
    size_t size = ends ? rest->size : part_size(rest->text, rest->size);

    take_line(piece, stream, rest->text, size, ends);
    rest->size -= size;
    memmove(rest->text, rest->text + size, rest->size);
}

/* Stores data without a newline; returns how many of the `size` bytes it took. */
static size_t keep_rest(struct piece *piece, int stream, const char *data, size_t size)
{
    struct line_rest *rest = &piece->output->rests[stream];

    if (rest->text == NULL) {
        rest->text = malloc(REST_MAX);
    }
    if (rest->text == NULL) {
        take_line(piece, stream, data, size, false);
        return size;
    }
    if (rest->size == REST_MAX) {
        take_rest(piece, stream, false);
    }
    size_t part = size < REST_MAX - rest->size ? size : REST_MAX - rest->size;
    memcpy(rest->text + rest->size, data, part);
    rest->size += part;
    return part;
}

static void take_lines(struct piece *piece, int stream, const char *data, size_t size)
{
    const struct line_rest *rest = &piece->output->rests[stream];

    while (size > 0) {
        const char *newline = memchr(data, '\n', size);
        size_t length = newline == NULL ? size : (size_t)(newline - data);
        if (newline != NULL && rest->size == 0) {
            take_line(piece, stream, data, length, true);
        } else if (newline == data) {
            take_rest(piece, stream, true);
        } else {
            length = keep_rest(piece, stream, data, length);
            newline = NULL; /* the next iteration handles the newline */
        }
        length += newline == NULL ? 0 : 1;
        data += length;
        size -= length;
    }
}

/* ---- Secrets ---- */

static bool has_lines(const struct run_output *output)
{
    return output->is_separate || output->syslog != NULL;
}

static void pass_on(struct piece *piece, int32_t stream, const char *data, size_t size)
{
    const struct run_output *output = piece->output;

    if (!output->is_separate && size > 0) { /* TOOBIG: the host leaves out the middle of a long output */
        (void)output->host->ops->output(output->host, output->token, CHRONOS_STREAM_STDOUT | CHRONOS_STREAM_STDERR,
                                        data, size);
    }
    if (has_lines(output)) {
        take_lines(piece, stream == CHRONOS_STREAM_STDERR ? 1 : 0, data, size);
    }
}

/* The host does not see syslog, and would not find a secret with a label in it. `data` NULL ends the stream. */
static void pass_masked(struct piece *piece, int32_t stream, const struct chronos_bytes *data)
{
    const struct run_output *output = piece->output;
    const struct chronos_host *host = output->host;
    const struct chronos_secrets *secrets = has_lines(output) ? host->ops->get_extension(host, CHRONOS_SECRETS) : NULL;
    void *masked = NULL;
    uint64_t size = 0;
    int32_t code =
        secrets != NULL ? secrets->mask(host, output->token, stream, data, &masked, &size) : CHRONOS_NOTFOUND;

    if (code == CHRONOS_OK) {
        pass_on(piece, stream & ~CHRONOS_STREAM_WHOLE, masked, (size_t)size);
        host->ops->release(host, masked);
    } else if (code == CHRONOS_NOTFOUND && data != NULL) {
        pass_on(piece, stream, data->data, (size_t)data->size);
    }
}

/* ---- Calls of the supervisor ---- */

void run_output_write(struct run_output *output, int32_t stream, pid_t leader, const char *data, size_t size)
{
    struct piece piece;

    piece_init(&piece, output, leader);
    pass_masked(&piece, stream == CHRONOS_STREAM_STDERR ? stream : CHRONOS_STREAM_STDOUT,
                &(struct chronos_bytes){data, size});
    put_out(&piece);
}

void run_output_end(struct run_output *output, pid_t leader, bool is_whole)
{
    const int32_t whole = is_whole ? CHRONOS_STREAM_WHOLE : 0;
    struct piece piece;

    piece_init(&piece, output, leader);
    pass_masked(&piece, CHRONOS_STREAM_STDOUT | whole, NULL);
    pass_masked(&piece, CHRONOS_STREAM_STDERR | whole, NULL);
    for (int stream = 0; stream < 2; stream++) {
        while (output->rests[stream].size > 0) {
            take_rest(&piece, stream, false);
        }
    }
    put_out(&piece);
}

void run_output_deinit(struct run_output *output)
{
    free(output->rests[0].text);
    free(output->rests[1].text);
    *output = (struct run_output){0};
}
