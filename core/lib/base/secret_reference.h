/* References to secrets and variables inside a text. Only these forms are references, so that a shell gets its own
 * expansions ("${env:-x}") as they are written:
 *
 *   ${env:NAME}    letters, digits and _, no digit first
 *   ${var:NAME}    likewise
 *   ${file:/path}  no control character, no "}" and no "${" in the path
 *
 * "$${" is a literal "${". Pure; the time is linear in the size of the text. */
#ifndef CHRONOS_LIB_BASE_SECRET_REFERENCE_H
#define CHRONOS_LIB_BASE_SECRET_REFERENCE_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/base/buffer.h"

struct secret_piece {
    enum { SECRET_LITERAL, SECRET_REFERENCE, SECRET_END } kind;
    const char *text; /* LITERAL: bytes to copy; REFERENCE: the name or path, at most PLUGIN_REFERENCE_MAX bytes */
    size_t size;
    char reference[8]; /* "env", "var" or "file" */
};

/* Returns the next piece of `*at`, which is NUL-terminated, and moves `*at` past it. */
struct secret_piece secret_next(const char **at);
/* Size of the reference at the beginning of the text; 0 if it does not begin with one. */
size_t secret_reference_size(const char *text);
bool secret_text_has_reference(const char *text);
/* Appends the text, escaped so that none of it is a reference. */
void secret_text_escape(struct buffer *out, const char *text);
/* Whether a variable can have this name: one that ${var:NAME} can have, of at most JOB_NAME_MAX bytes. */
bool variable_name_is_valid(const char *name);
/* True if the text has "${env:", "${var:" or "${file:", or one of these with a wrong letter or two swapped ones, and a
 * name after it, but is not a valid reference. A shell's own expansions, such as "${env:-x}", do not count. */
bool secret_text_has_near_miss(const char *text);
/* True for what looks like a reference to another store, such as "${vault:x}" or "${kv:app/db}", and not like an
 * expansion of a shell. */
bool secret_text_names_other_store(const char *text);
/* Size of a reference to a known other store at the beginning of the text, such as "${vault:app/db}"; 0: there is none.
 * It is plain text, and a mask would look as if a secret had replaced it. "${secret:...}" may contain the secret
 * itself, and does not count. */
size_t secret_other_store_size(const char *text);
/* True if the text has a reference to a variable. */
bool secret_text_has_variable(const char *text);
/* True if the text consists of references only; only then may it be shown. */
bool secret_text_is_reference(const char *text);

#endif
