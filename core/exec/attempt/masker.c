#include "exec/attempt/masker.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "exec/attempt/shown_match.h"
#include "lib/base/codec.h"
#include "lib/base/limits.h"
#include "lib/options/schema.h"

/* A mask takes the escape sequences within its secret, and one of them may have ended a colour. */
#define END_OF_COLOURS "\x1b[m"

/* Positions count the bytes of the stream. */
struct span {
    uint64_t begin, end;
    bool has_sequence;
};

struct stream {
    struct text_state state;  /* the match in the bytes as they are */
    struct shown_match shown; /* and in the text that readers see */
    uint64_t size, written;   /* a mask can stand for bytes that are held back, too */
    uint64_t masked;          /* the end of the last mask */
    struct buffer held;       /* the end of the bytes before this pass; it has all that are not written */
    struct buffer spans;      /* secrets that may turn out to be within a longer one; in order, without overlaps */
    size_t first;             /* bytes at the front of `spans` that are done */
};

struct masker {
    atomic_uint references;
    atomic_bool is_over_limit;
    pthread_mutex_t lock;
    struct text_set secrets; /* with the guesses */
    struct text_set guesses; /* only a list, which never changes */
    struct masker *certain;  /* if there are guesses: the masker without them; NULL: there are only guesses */
    struct stream streams[MASKER_STREAMS];
};

static void stream_init(struct stream *stream)
{
    *stream = (struct stream){.size = 0};
    buffer_init(&stream->spans, RUN_SECRETS_BYTES_MAX * sizeof(struct span));
    buffer_init(&stream->held, SIZE_MAX / 2); /* the longest secret and MASKER_HELD_MAX limit it */
    shown_match_init(&stream->shown);
}

static void stream_deinit(struct stream *stream)
{
    buffer_wipe(&stream->held);
    buffer_deinit(&stream->spans);
    shown_match_deinit(&stream->shown);
}

enum status masker_new(struct text_set *secrets, struct masker **ret, struct error *err)
{
    const enum status status = secrets->failed;
    if (status == STATUS_OK && secrets->count == 0) {
        *ret = NULL;
        return STATUS_OK;
    }
    struct masker *masker = status == STATUS_OK ? malloc(sizeof *masker) : NULL;
    if (masker == NULL) {
        text_set_deinit(secrets);
        return status == STATUS_TOO_LARGE
                   ? error_set(err, status, "the secrets have more than %d MiB in all their encodings; use fewer",
                               RUN_SECRETS_BYTES_MAX >> 20)
                   : error_no_memory(err);
    }
    text_set_seal(secrets);
    masker->secrets = *secrets;
    *secrets = masker->guesses = (struct text_set){.count = 0};
    masker->certain = NULL;
    atomic_init(&masker->references, 1);
    atomic_init(&masker->is_over_limit, false);
    (void)pthread_mutex_init(&masker->lock, NULL); /* needs no resource that could run out */
    for (size_t i = 0; i < MASKER_STREAMS; i++)
        stream_init(&masker->streams[i]);
    *ret = masker;
    return STATUS_OK;
}

static void add_texts(struct text_set *to, const struct text_set *from)
{
    for (uint32_t i = 0; i < from->count; i++)
        text_set_add(to, text_set_get(from, i));
}

enum status masker_add_guesses(struct masker **masker, struct text_set *guesses, struct error *err)
{
    if (guesses->count == 0 && guesses->failed != STATUS_NO_MEMORY)
        return STATUS_OK;

    struct text_set all = {.count = 0};
    if (*masker != NULL)
        add_texts(&all, &(*masker)->secrets);
    add_texts(&all, guesses);
    const bool lacks_memory = guesses->failed == STATUS_NO_MEMORY || all.failed == STATUS_NO_MEMORY;
    all.failed = lacks_memory ? STATUS_NO_MEMORY : STATUS_OK;

    struct masker *wider = NULL;
    const enum status status = masker_new(&all, &wider, err);
    if (wider == NULL) {
        text_set_deinit(guesses);
        return status;
    }
    wider->guesses = *guesses;
    *guesses = (struct text_set){.count = 0};
    wider->certain = *masker;
    *masker = wider;
    return STATUS_OK;
}

static struct masker *without_guesses(struct masker *masker)
{
    return masker != NULL && masker->guesses.count > 0 ? masker->certain : masker;
}

static void put_texts(const struct text_set *texts, struct buffer *out)
{
    put_u32(out, texts->count);
    for (uint32_t i = 0; i < texts->count; i++) {
        const struct bytes text = text_set_get(texts, i);
        put_blob(out, text.data, text.size);
    }
}

void masker_put_texts(struct masker *masker, struct buffer *out)
{
    static const struct text_set none;
    struct masker *certain = without_guesses(masker);
    if (certain != NULL) {
        (void)pthread_mutex_lock(&certain->lock);
        put_texts(&certain->secrets, out);
        (void)pthread_mutex_unlock(&certain->lock);
    } else {
        put_texts(&none, out);
    }
    put_texts(masker != NULL ? &masker->guesses : &none, out);
}

struct masker *masker_ref(struct masker *masker)
{
    if (masker != NULL)
        atomic_fetch_add(&masker->references, 1);
    return masker;
}

void masker_unref(struct masker *masker)
{
    if (masker == NULL || atomic_fetch_sub(&masker->references, 1) != 1)
        return;
    for (size_t i = 0; i < MASKER_STREAMS; i++)
        stream_deinit(&masker->streams[i]);
    text_set_deinit(&masker->secrets);
    text_set_deinit(&masker->guesses);
    masker_unref(masker->certain);
    (void)pthread_mutex_destroy(&masker->lock);
    free(masker);
}

/* --- one pass over new bytes --- */

struct pass {
    struct text_set *secrets;
    struct stream *stream;
    struct bytes held, data; /* before and from `start` */
    uint64_t start;
    struct buffer *out;
};

static struct pass pass_of(struct masker *masker, struct stream *stream, struct bytes data, struct buffer *out)
{
    return (struct pass){.secrets = &masker->secrets,
                         .stream = stream,
                         .held = buffer_bytes(&stream->held),
                         .data = data,
                         .start = stream->size,
                         .out = out};
}

static void write_plain(const struct pass *pass, uint64_t end)
{
    uint64_t at = pass->stream->written;
    if (at >= end)
        return;
    if (at < pass->start) {
        size_t size = (size_t)((end < pass->start ? end : pass->start) - at);
        buffer_append(pass->out, (const char *)pass->held.data + (pass->held.size - (pass->start - at)), size);
        at += size;
    }
    if (at < end)
        buffer_append(pass->out, (const char *)pass->data.data + (at - pass->start), (size_t)(end - at));
    pass->stream->written = end;
}

static struct span span_at(const struct stream *stream, size_t offset)
{
    struct span span;
    memcpy(&span, stream->spans.data + offset, sizeof span);
    return span;
}

/* The stream ends with a secret that begins at `begin`. */
static void add_span(const struct pass *pass, uint64_t begin)
{
    struct stream *stream = pass->stream;
    struct span span = {.begin = begin, .end = stream->size};
    for (; stream->spans.size > stream->first; stream->spans.size -= sizeof span) {
        struct span last = span_at(stream, stream->spans.size - sizeof span);
        if (last.end <= span.begin)
            break;
        span.begin = last.begin < span.begin ? last.begin : span.begin;
    }
    span.has_sequence = stream->shown.sequence_end > span.begin && stream->shown.escape == ESCAPE_NONE;
    buffer_append(&stream->spans, &span, sizeof span);
    if (stream->spans.failed != STATUS_OK)
        pass->secrets->failed = STATUS_NO_MEMORY;
}

/* No further secret begins before this position, unless it is longer than MASKER_HELD_MAX with its colours. */
static uint64_t certain_end(const struct stream *stream)
{
    const uint64_t plain = stream->size - stream->state.size;
    uint64_t shown = shown_match_begin(&stream->shown, shown_match_open_size(&stream->shown), stream->size);
    if (stream->size - shown > MASKER_HELD_MAX)
        shown = stream->size - MASKER_HELD_MAX;
    return shown < plain ? shown : plain;
}

static void write_certain(const struct pass *pass)
{
    struct stream *stream = pass->stream;
    const uint64_t certain = certain_end(stream);
    if (pass->secrets->failed != STATUS_OK) {
        pass->out->failed = pass->secrets->failed;
        return;
    }
    for (; stream->first < stream->spans.size; stream->first += sizeof(struct span)) {
        struct span span = span_at(stream, stream->first);
        if (span.begin > certain)
            break;
        write_plain(pass, span.begin);
        if (span.begin >= stream->masked) /* otherwise it overlaps the last mask */
            buffer_append_string(pass->out, span.has_sequence ? PLUGIN_SECRET_MASK END_OF_COLOURS : PLUGIN_SECRET_MASK);
        stream->written = stream->masked = span.end;
    }
    write_plain(pass, certain);
    if (stream->first > stream->spans.size / 2) {
        buffer_consume(&stream->spans, stream->first);
        stream->first = 0;
    }
}

/* Takes the byte that the stream has just grown by. */
static void step(const struct pass *pass, uint8_t byte)
{
    struct stream *stream = pass->stream;
    struct text_step plain = {.from = stream->state};
    plain.found = text_set_step(pass->secrets, &stream->state, byte);
    plain.to = stream->state;
    const uint32_t shown = shown_match_step(&stream->shown, pass->secrets, byte, stream->size, &plain);
    if (plain.found > 0)
        add_span(pass, stream->size - plain.found);
    if (shown > 0)
        add_span(pass, shown_match_begin(&stream->shown, shown, stream->size));
    if (plain.found > 0 || shown > 0)
        write_certain(pass);
}

/* No backspace takes back the bytes from `at` up to this position, not even one in the next pass. *ret_until: the
 * result holds for each `at` up to there. */
static size_t find_calm_end(const struct pass *pass, size_t at, size_t *ret_until)
{
    const char *data = pass->data.data, *backspace = memchr(data + at, '\b', pass->data.size - at);
    *ret_until = backspace != NULL ? (size_t)(backspace - data) : pass->data.size;
    return *ret_until > SHOWN_ERASABLE_MAX ? *ret_until - SHOWN_ERASABLE_MAX : 0;
}

/* Takes the bytes of the pass before `end`. */
static void scan(const struct pass *pass, size_t end)
{
    struct stream *stream = pass->stream;
    const uint8_t *data = pass->data.data;
    const bool *begins = pass->secrets->begins;
    for (size_t at = (size_t)(stream->size - pass->start), calm_end = 0, until = 0; at < end;) {
        if (at >= until)
            calm_end = find_calm_end(pass, at, &until);
        if (at < calm_end && stream->state.size == 0 && !begins[data[at]] &&
            shown_match_skip(&stream->shown, data[at])) {
            const size_t stop = calm_end < end ? calm_end : end;
            while (at < stop && !begins[data[at]])
                at++;
            continue;
        }
        stream->size = pass->start + at + 1;
        step(pass, data[at++]);
    }
    stream->size = pass->start + end;
    write_certain(pass);
}

/* Keeps the bytes that are not written for the next pass. */
static void hold_rest(const struct pass *pass)
{
    struct stream *stream = pass->stream;
    const size_t rest = (size_t)(stream->size - stream->written);
    const size_t added = rest < pass->data.size ? rest : pass->data.size, kept = rest - added;
    if (pass->secrets->failed != STATUS_OK)
        return;
    if (kept < stream->held.size - kept)
        buffer_consume(&stream->held, stream->held.size - kept);
    if (added > 0)
        buffer_append(&stream->held, (const char *)pass->data.data + (pass->data.size - added), added);
    if (stream->held.failed != STATUS_OK)
        pass->out->failed = pass->secrets->failed = STATUS_NO_MEMORY;
}

static void mask_cut(const struct pass *pass)
{
    const struct stream *stream = pass->stream;
    if (stream->state.size >= RUN_SECRET_MIN)
        add_span(pass, stream->size - stream->state.size);
    if (stream->shown.state.size >= RUN_SECRET_MIN)
        add_span(pass, shown_match_begin(&stream->shown, stream->shown.state.size, stream->size));
}

static void finish(const struct pass *pass, bool is_cut)
{
    if (is_cut)
        mask_cut(pass);
    pass->stream->state = (struct text_state){0, 0};
    shown_match_reset(&pass->stream->shown);
    write_certain(pass);
}

/* --- output and messages --- */

void masker_write(struct masker *masker, uint32_t stream, struct bytes data, struct buffer *out)
{
    assert(stream < MASKER_STREAMS);
    (void)pthread_mutex_lock(&masker->lock);
    const struct pass pass = pass_of(masker, &masker->streams[stream], data, out);
    scan(&pass, data.size);
    hold_rest(&pass);
    (void)pthread_mutex_unlock(&masker->lock);
}

void masker_note_limit(struct masker *masker)
{
    atomic_store(&masker->is_over_limit, true);
}

void masker_end(struct masker *masker, uint32_t stream, bool is_cut, struct buffer *out)
{
    assert(stream < MASKER_STREAMS);
    (void)pthread_mutex_lock(&masker->lock);
    const struct pass pass = pass_of(masker, &masker->streams[stream], (struct bytes){"", 0}, out);
    finish(&pass, is_cut || atomic_load(&masker->is_over_limit));
    (void)pthread_mutex_unlock(&masker->lock);
}

static bool may_follow_cut(const char *text)
{
    return text[0] == '"' || text[0] == '\'' || strncmp(text, "...", 3) == 0 || strncmp(text, " (", 2) == 0;
}

static void mask_message(struct masker *masker, const char *text, struct buffer *out)
{
    struct stream stream;
    stream_init(&stream);
    (void)pthread_mutex_lock(&masker->lock);
    const struct pass pass = pass_of(masker, &stream, (struct bytes){text, strlen(text)}, out);
    for (size_t at = 0; at < pass.data.size; at++) {
        if (!may_follow_cut(text + at))
            continue;
        scan(&pass, at);
        mask_cut(&pass);
    }
    scan(&pass, pass.data.size);
    finish(&pass, true);
    (void)pthread_mutex_unlock(&masker->lock);
    stream_deinit(&stream);
}

void masker_clean(struct masker *masker, char *text, size_t capacity)
{
    struct buffer out;
    if (masker == NULL || text[0] == '\0')
        return;
    buffer_init(&out, capacity * sizeof PLUGIN_SECRET_MASK);
    mask_message(masker, text, &out);
    const char *masked = out.failed == STATUS_OK ? out.data : PLUGIN_SECRET_MASK;
    size_t size = utf8_cut(masked, strlen(masked), capacity - 1);
    memset(text, 0, capacity);
    memcpy(text, masked, size);
    buffer_deinit(&out);
}

bool masker_finds(struct masker *masker, struct bytes text)
{
    struct stream stream;
    struct buffer out;
    masker = without_guesses(masker);
    if (masker == NULL)
        return false;
    stream_init(&stream);
    buffer_init(&out, SIZE_MAX / 2); /* the size of the text limits it */
    (void)pthread_mutex_lock(&masker->lock);
    const struct pass pass = pass_of(masker, &stream, text, &out);
    scan(&pass, text.size);
    finish(&pass, false);
    (void)pthread_mutex_unlock(&masker->lock);
    const bool is_found = stream.masked > 0 || out.failed != STATUS_OK;
    buffer_deinit(&out);
    stream_deinit(&stream);
    return is_found;
}
