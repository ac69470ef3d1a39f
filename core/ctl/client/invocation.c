#include "ctl/client/invocation.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ctl/terminal/card.h"
#include "model/files/json.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"

enum { HELD_PIECE_BYTES = 64 << 10 };

int invocation_report_spool(enum status failure)
{
    if (failure == STATUS_OK)
        return EXIT_CODE_OK;
    if (failure == STATUS_IO)
        complain(NULL, "cannot read a temporary file: %s; TMPDIR chooses its directory", strerror(errno));
    else
        complain(NULL, "the output does not fit into memory; a filter or --limit makes it shorter");
    return EXIT_CODE_REFUSED;
}

/* Writes and clears `text`, which ends with a whole character. */
static int print_text(const struct invocation *invocation, struct buffer *text)
{
    if (invocation->out_is_terminal)
        style_make_safe(text, invocation->colour && invocation->format == FORMAT_TABLE);
    int code = EXIT_CODE_OK;
    if (text->failed != STATUS_OK) {
        code = invocation_report_spool(text->failed);
    } else if ((text->size > 0 && fwrite(text->data, 1, text->size, stdout) != text->size) || fflush(stdout) != 0) {
        complain(NULL, "cannot write the output: %s", strerror(errno));
        code = EXIT_CODE_REFUSED;
    }
    buffer_clear(text);
    return code;
}

int invocation_print_spool(struct invocation *invocation, const struct spool *text)
{
    auto_spool_reader struct spool_reader reader = {.spool = text};
    auto_buffer struct buffer copy = {.limit = OUT_BYTES_MAX};
    for (struct bytes piece; spool_read(&reader, &piece);) {
        buffer_append(&copy, piece.data, piece.size);
        const int code = print_text(invocation, &copy);
        if (code != EXIT_CODE_OK)
            return code;
    }
    return invocation_report_spool(reader.failed);
}

int invocation_print(struct invocation *invocation)
{
    if (invocation->is_captured)
        return EXIT_CODE_OK;

    int code = invocation_report_spool(invocation->out.failed);
    if (code == EXIT_CODE_OK)
        code = invocation_print_spool(invocation, &invocation->held);
    if (code == EXIT_CODE_OK)
        code = print_text(invocation, &invocation->out);
    spool_deinit(&invocation->held);
    buffer_clear(&invocation->out);
    return code;
}

void invocation_hold(struct invocation *invocation)
{
    struct buffer *out = &invocation->out;
    const bool is_worth_it = out->size >= HELD_PIECE_BYTES && out->failed == STATUS_OK;
    if (!is_worth_it || invocation->is_captured)
        return;

    spool_add(&invocation->held, buffer_bytes(out));
    buffer_clear(out);
}

struct spool invocation_take(struct invocation *invocation)
{
    struct spool text = invocation->held;
    spool_add(&text, buffer_bytes(&invocation->out));
    if (invocation->out.failed != STATUS_OK)
        text.tail.failed = invocation->out.failed;

    invocation->held = (struct spool){.file_size = 0};
    buffer_clear(&invocation->out);
    return text;
}

int invocation_discard_if_failed(struct invocation *invocation, int code)
{
    if (code != EXIT_CODE_OK) {
        spool_deinit(&invocation->held);
        buffer_clear(&invocation->out);
    }
    return code;
}

static int show_document(struct invocation *invocation, const cJSON *value, const struct json_stream *stream)
{
    struct error err;
    if (invocation->format == FORMAT_JSON)
        show_json_stream(value, stream, &invocation->out);
    else if (json_stream_to_yaml(value, stream, &invocation->out, &err) != STATUS_OK)
        return complain_error(NULL, &err);
    return EXIT_CODE_OK;
}

int invocation_show(struct invocation *invocation, const cJSON *value)
{
    return show_document(invocation, value, NULL);
}

struct holding_stream {
    struct invocation *invocation;
    const struct json_stream *stream;
};

static const cJSON *hold_and_read_next(void *arg)
{
    const struct holding_stream *holding = arg;
    invocation_hold(holding->invocation);
    return holding->stream->next(holding->stream->arg);
}

int invocation_show_stream(struct invocation *invocation, const cJSON *value, const struct json_stream *stream)
{
    struct holding_stream holding = {invocation, stream};
    return show_document(invocation, value, &(struct json_stream){stream->array, hold_and_read_next, &holding});
}

static void hold_rows(void *invocation)
{
    invocation_hold(invocation);
}

int invocation_table(struct invocation *invocation, struct table *table)
{
    table->after_row = hold_rows;
    table->after_row_arg = invocation;
    if (invocation->for_people)
        table_print_fitted(table, people_width(), invocation->colour, &invocation->out);
    else
        table_print(table, invocation->colour, &invocation->out);
    if (invocation->for_people && table->cell_count == 0)
        say_line(invocation, "(none)");
    table_deinit(table);
    return say_if_outdated(invocation);
}
