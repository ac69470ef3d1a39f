/* The output of one attempt: a text, the number of all bytes, and a digest of the text. Of long output, the text has
 * the first and the last part, with a line "... N bytes left out ..." between them.
 *
 * The text only grows, so before the close it has only the first part. The bytes after that part are the "recent
 * output". They are addressed by their position in all of the output, and the oldest ones give way to new ones.
 *
 * Threads share a capture: the plugin's write it, the loop reads it live, the local writer stores it. The last
 * reference frees it. */
#ifndef CHRONOS_EXEC_ATTEMPT_CAPTURE_H
#define CHRONOS_EXEC_ATTEMPT_CAPTURE_H

#include <inttypes.h>
#include <stdatomic.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "state/command.h"

struct capture;

#define CAPTURE_GAP_LINE "\n... %" PRIu64 " bytes left out ...\n"
enum { CAPTURE_GAP_LINE_MAX = 48 }; /* a text may be longer than the limit by so many bytes */

/* The memory of all captures on a node, and statistics about the output of plugins. */
struct capture_budget {
    int64_t limit_bytes;
    atomic_int_least64_t kept_bytes;
    atomic_uint_least64_t total_bytes, dropped_bytes; /* counters since the start */
    atomic_int_least64_t marks;                       /* memory for marks, in marks */
};

/* Makes a capture that keeps `limit_bytes`, half from the start and half from the end of the output. If the budget
 * is used up, the last part is shorter, but at least `tail_bytes`. */
must_use enum status capture_new(struct capture_budget *budget, size_t limit_bytes, size_t tail_bytes,
                                 struct capture **ret, struct error *err);
/* Also sends all output to the log. Call it before another thread has the capture. */
void capture_echo(struct capture *capture, const char *job, const struct id *run);
struct capture *capture_ref(struct capture *capture);
void capture_unref(struct capture *capture); /* accepts NULL */

/* Adds output, written at that wall clock time (0: unknown) to `stream` (output_marks.h). TOO_LARGE: a part in the
 * middle is left out, but all bytes are counted. NOT_FOUND: the capture is closed. [any] */
must_use enum status capture_append(struct capture *capture, int64_t at_ms, int32_t stream, const void *data,
                                    size_t size);
/* Ends the output and makes the text and its digest, which takes milliseconds for long output. [any] */
void capture_close(struct capture *capture);
/* Appends at most `max` bytes of the text from `offset` on to `out`. Returns the current length of the text; before
 * the close it only has the first part. [any] */
uint64_t capture_read(struct capture *capture, uint64_t offset, size_t max, struct buffer *out);
/* Appends at most the last `max` bytes of what capture_read does not show yet. Returns the size of all output. [any] */
uint64_t capture_read_rest(struct capture *capture, size_t max, struct buffer *out);
/* For a copy of another capture: the original had `total` bytes, and `rest` is from its capture_read_rest. Adds what
 * the copy lacks of `rest`, after a "left out" line if there is a gap. Then closes the copy. */
void capture_close_copy(struct capture *capture, uint64_t total, struct bytes rest);
/* Appends at most `max` bytes of the recent output from the position `from` on, or the newest bytes if those at `from`
 * are gone. Returns the position after them. Without such bytes, it returns the size of all output. [any] */
uint64_t capture_read_recent(struct capture *capture, uint64_t from, size_t max, struct buffer *out);
/* For a copy of another capture: keeps bytes of the original's recent output, which begin at `position`. They use the
 * memory of the last part until that part arrives. [any] */
void capture_copy_recent(struct capture *capture, uint64_t position, struct bytes data);
/* As capture_read_recent, for a copy. Returns 0 if its first part is full and no recent output has arrived. [any] */
uint64_t capture_read_copied_recent(struct capture *capture, uint64_t from, size_t max, struct buffer *out);
/* Appends the encoded marks of that text, at most OUTPUT_MARKS_ENCODED_MAX bytes. [any] */
void capture_marks(struct capture *capture, struct buffer *out);

/* The text; only after the close. */
struct bytes capture_kept(const struct capture *capture);
uint64_t capture_total(const struct capture *capture);
/* Remembers the error line of a failure for the report. Without memory, it does nothing. [any] */
void capture_set_error_line(struct capture *capture, const char *line);
/* Sets the output fields of a report: together at most `replicated` bytes of head and tail, borrowed from the
 * capture. If they do not show the error line, a note with it replaces the end of the head. `stored` false: nothing
 * else can be read later, so the digest stays zero. */
void capture_report(struct capture *capture, size_t replicated, bool stored, struct run_report *report);
/* Whether the output is longer than `replicated` bytes. */
bool capture_exceeds(const struct capture *capture, size_t replicated);
/* Whether the text is UTF-8 without NUL, so that JSON can hold it unchanged. */
bool capture_is_text(const struct capture *capture);

#endif
