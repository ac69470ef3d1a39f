#include "exec/attempt/capture.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "exec/attempt/jobs_file/echo.h"
#include "exec/attempt/output_marks.h"
#include "lib/base/cleanup.h"
#include "lib/base/text/error_line.h"

enum { DIGEST_SIZE = sizeof((struct run_report *)0)->output_digest };

/* Captures with many marks share this number; beyond it, each keeps few. */
enum { MARKS_TOTAL_MAX = 1 << 20, MARKS_FEW = 64 };

enum { GAP_LINE_MAX = CAPTURE_GAP_LINE_MAX }; /* of CAPTURE_GAP_LINE with the longest number */

struct capture {
    atomic_uint references;
    struct capture_budget *budget;
    pthread_mutex_t lock; /* for all fields below; while holding it, take only that of the echo */
    struct echo *echo;    /* NULL: none */
    struct buffer kept;   /* before the close: the first part, and after `capacity` is reached a ring behind it */
    size_t capacity, first_max, least_last;
    bool is_full;            /* a part was overwritten */
    size_t first_size, next; /* then: start of the ring, and the position of the next byte */
    size_t last_size;        /* after the close: length of the part after the "left out" line */
    uint64_t total;
    size_t digested;
    EVP_MD_CTX *digesting; /* NULL: closed */
    uint8_t digest[DIGEST_SIZE];
    struct output_marks marks; /* with offsets in all of the output */
    struct capture *recent;    /* of an open copy: a ring without a first part, under this lock. NULL: none */
    char *error_line;          /* NULL: none */
    struct buffer noted_head;  /* the head of the report, if it has a note with that line */
};

static EVP_MD *fetched;

static void fetch_sha256(void)
{
    fetched = EVP_MD_fetch(NULL, "SHA256", NULL);
}

/* With EVP_sha256(), OpenSSL would look the algorithm up for each run. */
static const EVP_MD *sha256(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, fetch_sha256);
    return fetched != NULL ? fetched : EVP_sha256();
}

enum status capture_new(struct capture_budget *budget, size_t limit_bytes, size_t tail_bytes, struct capture **ret,
                        struct error *err)
{
    struct capture *capture = calloc(1, sizeof *capture);
    if (capture != NULL)
        capture->digesting = EVP_MD_CTX_new();
    if (capture == NULL || capture->digesting == NULL || EVP_DigestInit_ex(capture->digesting, sha256(), NULL) != 1) {
        if (capture != NULL)
            EVP_MD_CTX_free(capture->digesting);
        free(capture);
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run's output");
    }
    atomic_init(&capture->references, 1);
    capture->budget = budget;
    capture->capacity = limit_bytes > 0 ? limit_bytes + GAP_LINE_MAX : 0;
    capture->first_max = limit_bytes / 2;
    capture->least_last = tail_bytes;
    (void)pthread_mutex_init(&capture->lock, NULL); /* glibc needs no resource that could run out */
    buffer_init(&capture->kept, capture->capacity);
    *ret = capture;
    return STATUS_OK;
}

void capture_echo(struct capture *capture, const char *job, const struct id *run)
{
    capture->echo = echo_new(job, run);
}

struct capture *capture_ref(struct capture *capture)
{
    atomic_fetch_add(&capture->references, 1);
    return capture;
}

void capture_unref(struct capture *capture)
{
    if (capture == NULL || atomic_fetch_sub(&capture->references, 1) != 1)
        return;
    atomic_fetch_sub(&capture->budget->kept_bytes, (int64_t)capture->kept.size);
    atomic_fetch_sub(&capture->budget->marks, (int64_t)capture->marks.capacity);
    capture_unref(capture->recent);
    EVP_MD_CTX_free(capture->digesting);
    echo_free(capture->echo);
    output_marks_deinit(&capture->marks);
    buffer_deinit(&capture->kept);
    free(capture->error_line);
    buffer_deinit(&capture->noted_head);
    (void)pthread_mutex_destroy(&capture->lock);
    free(capture);
}

/* --- adding output --- */

static bool reserve(struct capture_budget *budget, size_t size)
{
    int64_t before = atomic_fetch_add(&budget->kept_bytes, (int64_t)size);
    if (before + (int64_t)size <= budget->limit_bytes)
        return true;
    atomic_fetch_sub(&budget->kept_bytes, (int64_t)size);
    return false;
}

static bool continues_character(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

/* The end of the first part, after a whole character, so that the text stays valid with a line inserted there. It
 * only grows. */
static size_t first_end(const struct capture *capture)
{
    const struct buffer *kept = &capture->kept;
    size_t end = capture->first_max;
    if (capture->is_full)
        return capture->first_size;
    if (kept->size <= end)
        return kept->size;
    while (end < kept->size && end < capture->first_max + 3 && continues_character(kept->data[end]))
        end++;
    return end;
}

/* The budget is used up: keeps what there is, and a short last part beyond the budget. */
static void shrink(struct capture *capture)
{
    size_t size = capture->kept.size;
    if (size < capture->first_max)
        capture->first_max = size;
    size_t least = capture->first_max + capture->least_last + GAP_LINE_MAX;
    if (least < capture->capacity)
        capture->capacity = size > least ? size : least;
}

static size_t room_for(const struct capture *capture, size_t size)
{
    size_t room = capture->capacity - capture->kept.size;
    return size < room ? size : room;
}

/* Returns the number of bytes that fit. */
static size_t keep(struct capture *capture, const void *data, size_t size)
{
    size_t taken = room_for(capture, size);
    if (taken == 0)
        return 0;
    if (!reserve(capture->budget, taken)) {
        shrink(capture);
        taken = room_for(capture, size);
        atomic_fetch_add(&capture->budget->kept_bytes, (int64_t)taken);
    }
    buffer_append(&capture->kept, data, taken);
    if (capture->kept.failed != STATUS_OK) {
        capture->kept.failed = STATUS_OK; /* nothing was added, and the earlier bytes are still valid */
        atomic_fetch_sub(&capture->budget->kept_bytes, (int64_t)taken);
        capture->capacity = capture->kept.size;
        return 0;
    }
    return taken;
}

static void overwrite(struct capture *capture, const char *data, size_t size)
{
    if (!capture->is_full) {
        capture->first_size = capture->next = first_end(capture);
        capture->is_full = true;
    }
    size_t ring = capture->kept.size - capture->first_size;
    if (size > ring) {
        data += size - ring;
        size = ring;
    }
    while (size > 0) {
        size_t part = capture->kept.size - capture->next;
        part = size < part ? size : part;
        memcpy(capture->kept.data + capture->next, data, part);
        capture->next += part;
        if (capture->next == capture->kept.size)
            capture->next = capture->first_size;
        data += part;
        size -= part;
    }
}

/* Digests the first part as it arrives, and the rest at the close, because the ring may still change. */
static void digest_up_to(struct capture *capture, size_t end)
{
    if (end > capture->digested) /* fails only without a digest set */
        (void)EVP_DigestUpdate(capture->digesting, capture->kept.data + capture->digested, end - capture->digested);
    capture->digested = end > capture->digested ? end : capture->digested;
}

static void add_mark(struct capture *capture, int64_t at_ms, int32_t stream)
{
    struct output_marks *marks = &capture->marks;
    const struct output_mark mark = {.offset = capture->total, .at_ms = at_ms, .stream = (uint8_t)stream};
    uint32_t before = marks->capacity;
    uint32_t max = atomic_load(&capture->budget->marks) < MARKS_TOTAL_MAX ? OUTPUT_MARKS_MAX : MARKS_FEW;
    if (marks->count >= max && capture->is_full)
        output_marks_forget(marks, capture->first_size, capture->total - (capture->kept.size - capture->first_size));
    output_marks_add(marks, &mark, max);
    atomic_fetch_add(&capture->budget->marks, (int64_t)(marks->capacity - before));
}

static void drop_recent(struct capture *capture)
{
    capture_unref(capture->recent);
    capture->recent = NULL;
}

static size_t add(struct capture *capture, const char *data, size_t size)
{
    size_t kept = keep(capture, data, size);
    capture->total += size;
    digest_up_to(capture, capture->kept.size < capture->first_max ? capture->kept.size : capture->first_max);
    if (kept < size)
        overwrite(capture, data + kept, size - kept);
    return kept;
}

enum status capture_append(struct capture *capture, int64_t at_ms, int32_t stream, const void *data, size_t size)
{
    if (size == 0)
        return STATUS_OK;
    (void)pthread_mutex_lock(&capture->lock);
    bool open = capture->digesting != NULL;
    if (open)
        add_mark(capture, at_ms, stream);
    if (capture->echo != NULL)
        echo_write(capture->echo, stream, (struct bytes){data, size});
    if (capture->kept.size + size > capture->first_max)
        drop_recent(capture); /* The last part arrives, and needs the memory. */
    size_t kept = open ? add(capture, data, size) : 0;
    (void)pthread_mutex_unlock(&capture->lock);
    if (!open)
        return STATUS_NOT_FOUND;
    atomic_fetch_add(&capture->budget->total_bytes, size);
    atomic_fetch_add(&capture->budget->dropped_bytes, size - kept);
    return kept == size ? STATUS_OK : STATUS_TOO_LARGE;
}

/* --- closing --- */

static void reverse(char *from, char *to)
{
    while (from < to) {
        char byte = *from;
        *from++ = *--to;
        *to = byte;
    }
}

/* Joins the "left out" line and the ring to one text. The line replaces the oldest bytes of the ring. */
static void join_parts(struct capture *capture)
{
    size_t size = capture->kept.size - capture->first_size, cut = GAP_LINE_MAX;
    if (size < GAP_LINE_MAX) { /* there was no memory */
        capture->kept.size = capture->first_size;
        atomic_fetch_sub(&capture->budget->kept_bytes, (int64_t)size);
        return;
    }
    char line[GAP_LINE_MAX + 1], *ring = capture->kept.data + capture->first_size, *end = ring + size;
    reverse(ring, capture->kept.data + capture->next);
    reverse(capture->kept.data + capture->next, end);
    reverse(ring, end);
    while (cut < size && cut < GAP_LINE_MAX + 3 && continues_character(ring[cut]))
        cut++;
    capture->last_size = size - cut;
    size_t length = (size_t)snprintf(line, sizeof line, CAPTURE_GAP_LINE,
                                     capture->total - capture->first_size - capture->last_size);
    memcpy(ring, line, length);
    memmove(ring + length, ring + cut, capture->last_size);
    capture->kept.size -= cut - length;
    atomic_fetch_sub(&capture->budget->kept_bytes, (int64_t)(cut - length));
    atomic_fetch_add(&capture->budget->dropped_bytes, cut);
}

void capture_close(struct capture *capture)
{
    (void)pthread_mutex_lock(&capture->lock);
    if (capture->digesting != NULL) {
        drop_recent(capture);
        if (capture->is_full)
            join_parts(capture);
        digest_up_to(capture, capture->kept.size);
        if (capture->kept.size > 0)
            (void)EVP_DigestFinal_ex(capture->digesting, capture->digest, NULL); /* fails only without a digest set */
        EVP_MD_CTX_free(capture->digesting);
        capture->digesting = NULL;
        echo_free(capture->echo);
        capture->echo = NULL;
    }
    (void)pthread_mutex_unlock(&capture->lock);
}

/* --- reading --- */

uint64_t capture_read(struct capture *capture, uint64_t offset, size_t max, struct buffer *out)
{
    (void)pthread_mutex_lock(&capture->lock);
    uint64_t kept = capture->digesting == NULL ? capture->kept.size : first_end(capture);
    if (offset < kept) {
        size_t left = (size_t)(kept - offset);
        buffer_append(out, capture->kept.data + offset, left < max ? left : max);
    }
    (void)pthread_mutex_unlock(&capture->lock);
    return kept;
}

/* The number of bytes that the capture keeps, but that its text does not have yet. */
static size_t hidden_size(const struct capture *capture)
{
    return capture->digesting != NULL ? capture->kept.size - first_end(capture) : 0;
}

/* Appends `size` hidden bytes, the first of which is `distance` bytes before the end of the output. */
static void read_hidden(const struct capture *capture, size_t distance, size_t size, struct buffer *out)
{
    const struct buffer *kept = &capture->kept;
    if (size == 0)
        return;
    if (!capture->is_full) {
        buffer_append(out, kept->data + kept->size - distance, size);
        return;
    }

    /* The oldest byte of the ring is at `next`, and the bytes before it are the newest. */
    const size_t newer = capture->next - capture->first_size;
    if (distance > newer) {
        const size_t older = distance - newer < size ? distance - newer : size;
        buffer_append(out, kept->data + kept->size - (distance - newer), older);
        size -= older;
        distance = newer;
    }
    buffer_append(out, kept->data + capture->next - distance, size);
}

uint64_t capture_read_rest(struct capture *capture, size_t max, struct buffer *out)
{
    (void)pthread_mutex_lock(&capture->lock);
    const size_t hidden = hidden_size(capture);
    const size_t size = hidden < max ? hidden : max;
    read_hidden(capture, size, size, out);

    const uint64_t total = capture->total;
    (void)pthread_mutex_unlock(&capture->lock);
    return total;
}

/* --- recent output --- */

/* As capture_read_recent; `from` is not within the first part. */
static uint64_t read_recent(const struct capture *capture, uint64_t from, size_t max, struct buffer *out)
{
    const size_t hidden = hidden_size(capture);
    if (from >= capture->total)
        return capture->total;

    size_t distance = hidden < max ? hidden : max;
    if (capture->total - from <= hidden)
        distance = (size_t)(capture->total - from);

    const size_t size = distance < max ? distance : max;
    read_hidden(capture, distance, size, out);
    return capture->total - distance + size;
}

static uint64_t after_first_part(const struct capture *capture, uint64_t position)
{
    const size_t first = first_end(capture);
    return position > first ? position : first;
}

uint64_t capture_read_recent(struct capture *capture, uint64_t from, size_t max, struct buffer *out)
{
    (void)pthread_mutex_lock(&capture->lock);
    const uint64_t end = read_recent(capture, after_first_part(capture, from), max, out);
    (void)pthread_mutex_unlock(&capture->lock);
    return end;
}

/* Replaces the ring of a copy by an empty one that begins at `position`. Without memory, the copy has none. */
static void restart_recent(struct capture *capture, uint64_t position)
{
    struct error ignored; /* the last part arrives all the same */
    const size_t size = capture->capacity - capture->first_max;
    drop_recent(capture);
    if (capture_new(capture->budget, size, capture->least_last, &capture->recent, &ignored) != STATUS_OK)
        return;

    capture->recent->capacity = size;
    capture->recent->first_max = 0;
    capture->recent->total = position;
}

void capture_copy_recent(struct capture *capture, uint64_t position, struct bytes data)
{
    (void)pthread_mutex_lock(&capture->lock);
    const bool has_room = capture->digesting != NULL && capture->capacity > capture->first_max;
    const bool continues = capture->recent != NULL && capture->recent->total == position;
    if (has_room && !continues)
        restart_recent(capture, position);
    if (capture->recent != NULL)
        (void)add(capture->recent, data.data, data.size);
    (void)pthread_mutex_unlock(&capture->lock);
}

uint64_t capture_read_copied_recent(struct capture *capture, uint64_t from, size_t max, struct buffer *out)
{
    (void)pthread_mutex_lock(&capture->lock);
    uint64_t end = capture->total;
    if (capture->recent != NULL)
        end = read_recent(capture->recent, after_first_part(capture, from), max, out);
    else if (capture->digesting != NULL && capture->kept.size >= capture->first_max)
        end = 0;
    (void)pthread_mutex_unlock(&capture->lock);
    return end;
}

/* --- the end of a copy --- */

static void append_rest(struct capture *capture, uint64_t lacking, struct bytes rest)
{
    /* The line takes the place of the oldest bytes if both do not fit. */
    const size_t room = room_for(capture, SIZE_MAX);
    if (lacking <= rest.size && lacking <= room) {
        (void)!capture_append(capture, 0, 0, (const char *)rest.data + rest.size - lacking, (size_t)lacking);
        return;
    }
    if (room < GAP_LINE_MAX)
        return;

    char line[GAP_LINE_MAX + 1];
    rest = utf8_last(rest, room - GAP_LINE_MAX);
    while (rest.size > 0 && continues_character(*(const char *)rest.data))
        rest = (struct bytes){(const char *)rest.data + 1, rest.size - 1};
    const int length = snprintf(line, sizeof line, CAPTURE_GAP_LINE, lacking - rest.size);
    (void)!capture_append(capture, 0, 0, line, (size_t)length); /* both fit */
    (void)!capture_append(capture, 0, 0, rest.data, rest.size);
}

void capture_close_copy(struct capture *capture, uint64_t total, struct bytes rest)
{
    if (total > capture->total && rest.size > 0)
        append_rest(capture, total - capture->total, rest);

    if (total > capture->total && !capture->is_full) {
        atomic_fetch_add(&capture->budget->total_bytes, total - capture->total);
        atomic_fetch_add(&capture->budget->dropped_bytes, total - capture->total);
        capture->total = total;
    }
    capture_close(capture);
}

/* The part behind the "left out" line. */
static void put_last_marks(const struct capture *capture, struct buffer *out)
{
    const struct output_marks *marks = &capture->marks;
    uint64_t from = capture->total - capture->last_size, in_text = capture->kept.size - capture->last_size;
    output_marks_encode_one(&(struct output_mark){.offset = capture->first_size}, out); /* the line itself */
    for (uint32_t i = 0; i < marks->count; i++) {
        struct output_mark mark = marks->items[i];
        if (i + 1 < marks->count && marks->items[i + 1].offset <= from)
            continue;
        mark.offset = in_text + (mark.offset > from ? mark.offset - from : 0);
        output_marks_encode_one(&mark, out);
    }
}

void capture_marks(struct capture *capture, struct buffer *out)
{
    const struct output_marks *marks = &capture->marks;
    (void)pthread_mutex_lock(&capture->lock);
    bool is_closed = capture->digesting == NULL;
    size_t first = is_closed && !capture->is_full ? capture->kept.size : first_end(capture);
    output_marks_encode_format(out);
    for (uint32_t i = 0; i < marks->count && marks->items[i].offset < first; i++)
        output_marks_encode_one(&marks->items[i], out);
    if (is_closed && capture->is_full && capture->last_size > 0)
        put_last_marks(capture, out);
    (void)pthread_mutex_unlock(&capture->lock);
}

struct bytes capture_kept(const struct capture *capture)
{
    return buffer_bytes(&capture->kept);
}

uint64_t capture_total(const struct capture *capture)
{
    return capture->total;
}

bool capture_exceeds(const struct capture *capture, size_t replicated)
{
    return capture->total > replicated || capture->is_full;
}

bool capture_is_text(const struct capture *capture)
{
    const struct buffer *kept = &capture->kept;
    return kept->size == 0 ||
           (utf8_valid(kept->data, kept->size, NULL) && memchr(kept->data, '\0', kept->size) == NULL);
}

/* The last bytes, starting at a whole character. */
static struct bytes last_bytes(const char *data, size_t size, size_t max)
{
    size_t skip = size > max ? size - max : 0;
    for (int i = 0; i < 3 && skip > 0 && skip < size && continues_character(data[skip]); i++)
        skip++;
    return (struct bytes){data + skip, size - skip};
}

void capture_set_error_line(struct capture *capture, const char *line)
{
    (void)pthread_mutex_lock(&capture->lock);
    free(capture->error_line);
    capture->error_line = strdup(line);
    (void)pthread_mutex_unlock(&capture->lock);
}

/* The masks may have held back the end of the output when the line was found, so the report can have more of it. */
static bool shows_error_line(const struct run_report *report, const char *line)
{
    auto_buffer struct buffer ends = {.limit = report->output_head.size + GAP_LINE_MAX + report->output_tail.size};
    buffer_append(&ends, report->output_head.data, report->output_head.size);
    buffer_appendf(&ends, CAPTURE_GAP_LINE, UINT64_C(0));
    buffer_append(&ends, report->output_tail.data, report->output_tail.size);

    char found[ERROR_LINE_SIZE];
    error_line_find(buffer_bytes(&ends), found);
    return strncmp(found, line, strlen(line)) == 0;
}

static void note_error_line(struct capture *capture, size_t head_max, struct run_report *report)
{
    const size_t note_size = strlen("\n" ERROR_NOTE_BEGIN "]") + strlen(capture->error_line);
    if (note_size > head_max || shows_error_line(report, capture->error_line))
        return;

    const struct bytes head = report->output_head;
    struct buffer *noted = &capture->noted_head;
    buffer_deinit(noted);
    buffer_init(noted, head_max);
    buffer_append(noted, head.data, utf8_cut(head.data, head.size, head_max - note_size));
    buffer_appendf(noted, "\n" ERROR_NOTE_BEGIN "%s]", capture->error_line);
    if (!noted->failed)
        report->output_head = buffer_bytes(noted);
}

void capture_report(struct capture *capture, size_t replicated, bool stored, struct run_report *report)
{
    struct bytes kept = buffer_bytes(&capture->kept);
    report->output_bytes = capture->total;
    report->output_truncated = capture_exceeds(capture, replicated);
    if (!report->output_truncated) {
        report->output_head = kept;
    } else {
        size_t half = replicated / 2, first = capture->is_full ? capture->first_size : kept.size;
        size_t last = capture->is_full ? capture->last_size : kept.size;
        report->output_head = (struct bytes){kept.data, first > half ? utf8_cut(kept.data, kept.size, half) : first};
        if (last > 0) /* without memory nothing is kept, and the data is NULL */
            report->output_tail = last_bytes((const char *)kept.data + kept.size - last, last, replicated - half);
        if (capture->error_line != NULL)
            note_error_line(capture, half, report);
    }
    if (stored || !report->output_truncated)
        memcpy(report->output_digest, capture->digest, DIGEST_SIZE);
}
