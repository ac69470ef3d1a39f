/* Replaces the secrets of one attempt by PLUGIN_SECRET_MASK in its output and errors. Secrets that overlap get one
 * mask. If a text was cut after the first RUN_SECRET_MIN or more bytes of a secret, these get one too. It also finds a
 * secret that colours or other invisible bytes split (shown_match.h).
 *
 * Any thread. It has a lock of its own, and takes no other. The last reference frees it. */
#ifndef CHRONOS_EXEC_ATTEMPT_MASKER_H
#define CHRONOS_EXEC_ATTEMPT_MASKER_H

#include "exec/attempt/text_set.h"
#include "lib/base/error.h"

/* Each stream has its own partial match, because streams can interleave at any byte. */
enum { MASKER_STREAMS = 6 };
/* Of a secret that its invisible bytes make longer than this, only the last so many bytes are masked. */
enum { MASKER_HELD_MAX = 256 << 10 };

struct masker;

/* Takes the texts, also if it fails. *ret is NULL if there are none. Errors are those in secrets->failed. */
must_use enum status masker_new(struct text_set *secrets, struct masker **ret, struct error *err);
/* Replaces *masker, which may be NULL, by one that also masks these texts. They may be no secrets, so masker_finds
 * ignores them, and those beyond the size limit are left out. Takes the texts, also if it fails. NO_MEMORY. */
must_use enum status masker_add_guesses(struct masker **masker, struct text_set *guesses, struct error *err);
/* Appends the secrets and then the guesses, each as a u32 count and blobs. Another process can make the same masker
 * from them. Accepts NULL. */
void masker_put_texts(struct masker *masker, struct buffer *out);
struct masker *masker_ref(struct masker *masker); /* both accept NULL */
void masker_unref(struct masker *masker);

/* Appends the masked bytes. Holds back only an end that may be the beginning of a secret. Without memory it sets
 * out->failed, and all further output is lost. */
void masker_write(struct masker *masker, uint32_t stream, struct bytes data, struct buffer *out);
/* Notes that the output has passed its limit, where an executor may stop reading. All streams then end as cut. */
void masker_note_limit(struct masker *masker);
/* Appends what it has held back. `is_cut`: the writer may not have finished. */
void masker_end(struct masker *masker, uint32_t stream, bool is_cut, struct buffer *out);

/* True if the text has a whole secret that is no guess, or without memory. `masker` may be NULL. */
bool masker_finds(struct masker *masker, struct bytes text);

/* Masks a message in place, and cuts it to `capacity` with its NUL. A message may have cut a value at its end, or
 * before a quote, "..." or " (". `masker` may be NULL. */
void masker_clean(struct masker *masker, char *text, size_t capacity);

#endif
