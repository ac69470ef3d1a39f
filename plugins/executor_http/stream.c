/* libcurl reports a GOAWAY only to the transfer that happens to read it, so that transfer informs the others. */
#include "stream.h"

#include "stream_event.h"

/* Identifies the connection that libcurl uses for the handle at this moment, by its TLS session. NULL: it has none. */
static const void *current_connection(CURL *easy)
{
    const struct curl_tlssessioninfo *session = NULL;
    (void)curl_easy_getinfo(easy, CURLINFO_TLS_SSL_PTR, &session);
    return session != NULL ? session->internals : NULL;
}

static void note_goaway(struct stream *reader, int64_t last_id)
{
    const void *connection = current_connection(reader->easy);
    if (connection == NULL)
        return;

    reader->goaway_connection = connection;
    reader->goaway_last_id = last_id;
    for (struct line_item *item = reader->watched->first; item != NULL; item = item->behind) {
        struct stream *stream = (struct stream *)item;
        /* A new connection can have the address of one that has just broken. */
        const bool is_on_it = stream->connection == connection && current_connection(stream->easy) == connection;
        if (is_on_it && stream->id > last_id)
            stream->is_unprocessed = true;
    }
}

static void note_opened(struct stream *stream, int64_t id)
{
    stream->id = id;
    stream->connection = current_connection(stream->easy);
    const bool follows_goaway = stream->connection != NULL && stream->connection == stream->goaway_connection;
    if (follows_goaway && id > stream->goaway_last_id)
        stream->is_unprocessed = true;

    /* Before 8.19, Curl_retry_request reports a refusal on a reused connection as a dead connection. This option turns
     * that branch off, and has no other effect on HTTP. A libcurl without RTSP lacks the option. */
    (void)curl_easy_setopt(stream->easy, CURLOPT_RTSP_REQUEST, (long)CURL_RTSPREQ_RECEIVE);
}

void stream_leave_connection(struct stream *stream)
{
    stream->connection = NULL;
    stream->goaway_connection = NULL;
}

static int on_trace(CURL *easy, curl_infotype type, char *data, size_t size, void *arg)
{
    struct stream *stream = arg;
    (void)easy;
    if (type != CURLINFO_TEXT || stream->watched == NULL)
        return 0;

    int64_t id = 0;
    switch (stream_event_parse(data, size, &id)) {
    case STREAM_OPENED:
        note_opened(stream, id);
        break;
    case STREAM_GOAWAY:
        note_goaway(stream, id);
        break;
    case STREAM_REFUSED:
        stream->is_unprocessed = true;
        break;
    case STREAM_NEEDS_HTTP_1_1:
        stream->is_unprocessed = true;
        stream->needs_http_1_1 = true;
        break;
    case STREAM_ABANDONED:
        stream_leave_connection(stream);
        break;
    case STREAM_NO_EVENT:
        break;
    }
    return 0;
}

void stream_watch(struct stream *stream, struct line *watched, CURL *easy)
{
    *stream = (struct stream){.watched = watched, .easy = easy};
    line_append(watched, &stream->item);

    (void)curl_easy_setopt(easy, CURLOPT_DEBUGFUNCTION, on_trace);
    (void)curl_easy_setopt(easy, CURLOPT_DEBUGDATA, stream);
    (void)curl_easy_setopt(easy, CURLOPT_VERBOSE, 1L); /* calls on_trace, and prints nothing */
}

void stream_unwatch(struct stream *stream)
{
    if (stream->watched != NULL)
        line_remove(stream->watched, &stream->item);
    stream->watched = NULL;
}
