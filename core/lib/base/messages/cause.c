/* Stores, writes and reads the cause of a message. */
#include "lib/base/messages/cause.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/messages/scramble.h"

static void copy_text(char *out, size_t capacity, const char *text)
{
    if (text == NULL)
        text = "";

    const size_t size = utf8_cut(text, strlen(text), capacity - 1);
    memmove(out, text, size); /* The text may come from the same cause. */
    out[size] = '\0';
}

void cause_init(struct message_cause *cause, const char *code, struct message_subject subject)
{
    assert(strlen(code) < sizeof cause->code);

    copy_text(cause->code, sizeof cause->code, code);
    copy_text(cause->kind, sizeof cause->kind, subject.kind);
    copy_text(cause->name, sizeof cause->name, subject.name);
    cause->advice_size = 0;
}

bool cause_is(const struct message_cause *cause, const char *code)
{
    return strcmp(cause->code, code) == 0;
}

struct message_subject cause_subject(const struct message_cause *cause)
{
    if (cause->kind[0] == '\0')
        return NO_SUBJECT;
    return SUBJECT(cause->kind, cause->name);
}

enum status error_set_cause(struct error *err, enum status status, const char *code, struct message_subject subject,
                            const char *format, ...)
{
    /* The arguments may point into *err, so everything is copied first. */
    struct message_cause cause;
    cause_init(&cause, code, subject);

    char text[2 * ERROR_MESSAGE_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);

    (void)error_set(err, status, "%s", text);
    err->cause = cause;
    return status;
}

enum status error_advise(struct error *err, const char *format, ...)
{
    char advice[ERROR_MESSAGE_SIZE] = "; ";
    va_list args;
    va_start(args, format);
    (void)vsnprintf(advice + 2, sizeof advice - 2, format, args);
    va_end(args);
    message_scramble(advice);

    const size_t used = strlen(err->message);
    copy_text(err->message + used, sizeof err->message - used, advice);
    err->cause.advice_size = (unsigned short)strlen(err->message + used);
    return err->code;
}

void subject_write(struct json_writer *w, struct message_subject subject)
{
    if (subject.kind == NULL || subject.name == NULL)
        return;

    json_key(w, "subject");
    json_object_begin(w);
    json_member_string(w, "kind", subject.kind);
    json_member_string(w, "name", subject.name);
    json_object_end(w);
}

struct message_subject subject_read(const cJSON *object)
{
    const cJSON *subject = json_get(object, "subject");
    if (subject == NULL)
        return NO_SUBJECT;
    return SUBJECT(json_get_text(subject, "kind"), json_get_text(subject, "name"));
}
