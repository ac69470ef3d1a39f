#include "lib/base/error.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/buffer.h"
#include "lib/base/messages/scramble.h"

static const char ellipsis[] = "...";

/* Copies `text` into a field of `size` bytes; a longer text ends in "...". */
static void copy_cut(char *out, size_t size, const char *text, size_t text_size)
{
    if (text_size < size) {
        memcpy(out, text, text_size);
        out[text_size] = '\0';
        return;
    }
    size_t kept = utf8_cut(text, text_size, size - sizeof ellipsis);
    memcpy(out, text, kept);
    memcpy(out + kept, ellipsis, sizeof ellipsis);
}

/* The text is formatted outside of *err, because an argument may point into it. The size is one byte more than a
 * message, so that copy_cut notices a longer text. */
enum { SCRATCH_SIZE = ERROR_MESSAGE_SIZE + 2 };

static size_t format_scratch(char scratch[SCRATCH_SIZE], const char *format, va_list args)
    __attribute__((format(printf, 2, 0)));
static size_t format_scratch(char scratch[SCRATCH_SIZE], const char *format, va_list args)
{
    int length = vsnprintf(scratch, SCRATCH_SIZE, format, args);
    if (length < 0) {
        scratch[0] = '\0';
        return 0;
    }
    return length < SCRATCH_SIZE ? (size_t)length : SCRATCH_SIZE - 1;
}

static enum status set(struct error *err, enum status code, const char *field, const char *text, size_t size)
{
    assert(err && code != STATUS_OK);
    char kept_field[ERROR_FIELD_SIZE];
    copy_cut(kept_field, sizeof kept_field, field, strlen(field));
    err->code = code;
    err->sys_errno = 0;
    err->cause.code[0] = '\0';
    err->cause.kind[0] = '\0';
    err->cause.name[0] = '\0';
    err->cause.advice_size = 0;
    err->names_row = false;
    memcpy(err->field, kept_field, sizeof kept_field);
    copy_cut(err->message, sizeof err->message, text, size);
    message_scramble(err->message);
    return code;
}

enum status error_set(struct error *err, enum status code, const char *format, ...)
{
    char scratch[SCRATCH_SIZE];
    va_list args;
    va_start(args, format);
    size_t size = format_scratch(scratch, format, args);
    va_end(args);
    return set(err, code, "", scratch, size);
}

enum status error_set_field(struct error *err, enum status code, const char *field, const char *format, ...)
{
    char scratch[SCRATCH_SIZE];
    va_list args;
    va_start(args, format);
    size_t size = format_scratch(scratch, format, args);
    va_end(args);
    return set(err, code, field, scratch, size);
}

enum status error_set_errno(struct error *err, enum status code, int sys_errno, const char *format, ...)
{
    char scratch[SCRATCH_SIZE], whole[SCRATCH_SIZE + 160];
    va_list args;
    va_start(args, format);
    (void)format_scratch(scratch, format, args);
    va_end(args);
    int size = snprintf(whole, sizeof whole, "%s: %s", scratch, strerror(sys_errno));
    (void)set(err, code, "", whole, size < (int)sizeof whole ? (size_t)size : sizeof whole - 1);
    err->sys_errno = sys_errno;
    return code;
}

enum status error_no_memory(struct error *err)
{
    return error_set(err, STATUS_NO_MEMORY, "out of memory");
}

enum status error_wrap(struct error *err, const char *format, ...)
{
    assert(err);
    char scratch[SCRATCH_SIZE], whole[SCRATCH_SIZE + ERROR_MESSAGE_SIZE + 2];
    va_list args;
    va_start(args, format);
    (void)format_scratch(scratch, format, args);
    va_end(args);
    int size = snprintf(whole, sizeof whole, "%s: %s", scratch, err->message);
    copy_cut(err->message, sizeof err->message, whole, (size_t)size);
    if (size >= ERROR_MESSAGE_SIZE)
        err->cause.advice_size = 0; /* the advice is cut */
    message_scramble(err->message);
    return err->code;
}
