/* Messages between the node and the process of a plugin. Both sides check everything that they read.
 *
 * A frame is a u32 with the size of the rest, a u8 with the kind, and the fields of the kind, little-endian. A text is
 * a u32 length, the bytes and a NUL, so that the reader can use it in place; the length WIRE_MISSING stands for NULL.
 *
 * A request is answered by one WIRE_RETURNED of the same kind. The process makes one call at a time of validate() and
 * review(), and beside it one of all others. */
#ifndef CHRONOS_EXEC_ISOLATION_WIRE_H
#define CHRONOS_EXEC_ISOLATION_WIRE_H

#include "lib/base/codec.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/process/start.h"
#include "lib/plugin/instance.h"

/* Raise it with each change of the messages, or of enum status: after an upgrade, an old node can meet a new program.
 */
enum { WIRE_VERSION = 5, WIRE_HEAD_SIZE = 5, WIRE_MISSING = 0xffffffff };

enum wire_kind {
    /* To the process. */
    WIRE_DESCRIBE = 1, /* wire_file: answered by a WIRE_COMPONENT for each, then WIRE_RETURNED with an enum status */
    WIRE_CHECK,        /* wire_instance: answered by WIRE_REFUSALs, then WIRE_RETURNED with an enum status */
    WIRE_CREATE,       /* wire_instance: WIRE_RETURNED with an enum status */
    WIRE_DESTROY,
    WIRE_START,     /* wire_run */
    WIRE_CANCEL,    /* u64 token, u32 reason, u64 grace_ms */
    WIRE_DRAIN,     /* u64 grace_ms */
    WIRE_VALIDATE,  /* wire_run */
    WIRE_REVIEW,    /* wire_run */
    WIRE_LOG_LEVEL, /* u8; without an answer */
    WIRE_ATTACH,    /* u32 version, blob handle, wire_run */
    WIRE_COMMITTED, /* u64 token */
    WIRE_DETACH,    /* u64 token */
    WIRE_RELEASE,   /* u32 version, blob handle */
    WIRE_REQUESTS_END,
    /* From the process. */
    WIRE_RETURNED = 64, /* u8 kind of the request, then wire_return */
    WIRE_COMPONENT,     /* wire_component */
    WIRE_REFUSAL,       /* text option, text sentence */
    WIRE_COMPLETE,      /* u64 token, then wire_result */
    WIRE_OUTPUT,        /* u64 token, u32 stream, and the bytes up to the end */
    WIRE_LOG,           /* a line for the log */
    WIRE_FAILED,        /* wire_return: the plugin has called fail() */
    WIRE_DEFER,         /* u64 token, bool: it waits, or has begun */
    WIRE_COMMIT,        /* u64 token, u32 version, blob handle */
    WIRE_WAITS,         /* u64 token, text */
    WIRE_EVENTS_END,
};
/* Flags of the return of WIRE_CREATE. A node ignores those that it does not know, so a new one keeps WIRE_VERSION. */
enum { WIRE_HAS_REVIEW = 1, WIRE_HAS_DETACH = 2, WIRE_CHECKS_TARGET = 4 };
const char *wire_function(enum wire_kind kind); /* "start"; NULL: the request calls no function of the plugin */

/* --- frames --- */

/* Begins a frame in `out`, which it empties; wire_end completes it. False: it is too large, or there is no memory. */
void wire_begin(struct buffer *out, enum wire_kind kind);
must_use bool wire_end(struct buffer *out);

/* Writes the head of a frame with `size` more bytes. */
void wire_head(uint8_t out[WIRE_HEAD_SIZE], enum wire_kind kind, size_t size);

struct wire_frame {
    enum wire_kind kind;
    struct reader body;
};
/* What has arrived. */
struct wire_stream {
    struct buffer in;
    size_t taken; /* bytes of `in` that were handled */
};
void wire_stream_init(struct wire_stream *stream);
void wire_stream_init_up_to(struct wire_stream *stream, size_t frame_max); /* in place of PLUGIN_FRAME_MAX */
void wire_stream_deinit(struct wire_stream *stream);
/* Reads once, without waiting if `flags` is MSG_DONTWAIT. Returns the number of bytes; 0: the other side has closed the
 * socket; -1: nothing is there; -2: an error. Frames that were taken before are gone. */
int wire_receive(struct wire_stream *stream, int socket, int flags);
/* The next frame; valid until wire_receive. False: no whole frame has arrived, or its size is invalid (*ret_broken). */
must_use bool wire_next(struct wire_stream *stream, struct wire_frame *ret, bool *ret_broken);

/* --- fields --- */

void wire_put_text(struct buffer *out, const char *text); /* accepts NULL */
/* NULL: the text is missing, or the reader has failed. */
const char *wire_take_text(struct reader *body);
const char *wire_need_text(struct reader *body); /* a missing text is an error; never NULL */

struct wire_return {
    int32_t code;
    int32_t sys_errno;
    uint32_t flags;
    const char *message;
};
void wire_put_return(struct buffer *out, const struct wire_return *given);
struct wire_return wire_take_return(struct reader *body);

/* Takes a count of elements that have at least `size_min` bytes each; otherwise the reader fails. */
uint32_t wire_take_count(struct reader *body, size_t size_min);

void wire_put_params(struct buffer *out, const struct chronos_param *items, uint32_t count);
/* The texts are borrowed from the frame; `memory` stays NULL. False: invalid, or no memory. */
must_use bool wire_take_params(struct reader *body, struct plugin_params *ret);

struct wire_run {
    struct chronos_run run; /* borrows from the frame */
    struct plugin_params params;
    struct chronos_kv *context, *parameters, *outputs;
};
void wire_put_run(struct buffer *out, const struct chronos_run *run);
must_use bool wire_take_run(struct reader *body, struct wire_run *ret);
void wire_run_deinit(struct wire_run *run); /* accepts a zeroed one */

void wire_put_result(struct buffer *out, const struct chronos_result *result);
/* Borrows from the frame. Call wire_result_deinit, also if the reader has failed. */
struct chronos_result wire_take_result(struct reader *body);
void wire_result_deinit(const struct chronos_result *result);

/* The file of a plugin, as for plugin_load. */
struct wire_file {
    const char *directory, *path, *sha256; /* NULL: none */
};
void wire_put_file(struct buffer *out, const struct wire_file *file);
struct wire_file wire_take_file(struct reader *body); /* fails for another WIRE_VERSION */

/* An instance of a component. The parameters follow. */
struct wire_instance {
    struct wire_file file;
    int32_t kind;
    const char *id, *label;
    uint32_t checksum; /* of the component's description, so that a changed file is noticed; 0: any */
    struct process_start process_start;
    enum log_level log_level;
};
void wire_put_instance(struct buffer *out, const struct wire_instance *instance);
struct wire_instance wire_take_instance(struct reader *body);

enum { WIRE_HAS_VALIDATE = 1, WIRE_HAS_DRAIN = 2, WIRE_HAS_CHECK = 4 };
/* A component without functions; `flags` says which it has. The texts of its options are borrowed. */
struct wire_component {
    struct plugin_component component; /* `schema` is NULL */
    uint32_t flags, option_count;
    struct chronos_option options[PLUGIN_OPTIONS_MAX];
};
void wire_put_component(struct buffer *out, const struct plugin_component *component);
must_use bool wire_take_component(struct reader *body, struct wire_component *ret);

void wire_put_log(struct buffer *out, enum log_level level, const struct log_field *fields);
enum { WIRE_LOG_FIELDS_MAX = 16 };
/* `ret` gets the fields, and a last one without a key. */
must_use bool wire_take_log(struct reader *body, enum log_level *ret_level,
                            struct log_field ret[WIRE_LOG_FIELDS_MAX + 1]);

#endif
