/* Chronos plugin ABI, version 1: versions, status codes, and the value types that all other headers use.
 *
 * The ABI is frozen and only grows. A plugin loads into every host of the same major version whose minor version is at
 * least the plugin's host_minor_min, and into hosts of the next major version for two years. One file can have the entry
 * functions of both. docs/abi-symbols.md tells which minor version added a member.
 *
 * Rules for every header here:
 * - Clean C99 and C++11. Fixed-width integers only. Enumerators name the values; fields have the plain type int32_t or
 *   uint32_t.
 * - Every struct begins with struct_size, except the frozen value types (chronos_bytes, chronos_kv) and handles. The
 *   side that provides a struct sets it, also if the other side fills the struct. Read members that were added later
 *   only after CHRONOS_HAS. Zero always means the old behaviour.
 * - No call transfers ownership. Arguments are borrowed until the call returns; storage results until the next write or
 *   the end of the transaction; configuration values and the host table until destroy; descriptors until the process
 *   ends.
 * - A changed meaning is a new member or a new revision of an extension ("/2"). The slot of a retired function stays as
 *   reserved_N and is NULL. An extension never grows.
 * - Text is UTF-8. `const char *` is NUL-terminated.
 * - Thread tags: [setup] [executor] [writer] [readers] [pool] [loop] [any], explained in plugin.h. */
#ifndef CHRONOS_ABI_H
#define CHRONOS_ABI_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CHRONOS_ABI_MAJOR 1
#define CHRONOS_ABI_MINOR 0
/* The last revision of the headers before ABI 1.0, see CHRONOS_FEATURE_PROVISIONAL. */
#define CHRONOS_ABI_REVISION 4u

#define CHRONOS_PLUGIN_MAGIC 0x43485250u /* "CHRP" */

/* True if the other side's struct is long enough to contain `member`. */
#define CHRONOS_HAS(pointer, type, member)                                                                             \
    ((pointer)->struct_size >= offsetof(type, member) + sizeof(((const type *)0)->member))

/* Marks the plugin's one entry function as exported. */
#if defined(__GNUC__)
#define CHRONOS_EXPORT __attribute__((visibility("default")))
#else
#define CHRONOS_EXPORT
#endif

/* Status codes. 0 is success. Numbers are never reused. Treat an unknown negative code as INTERNAL. */
enum chronos_status {
    CHRONOS_OK = 0,
    CHRONOS_INVALID = -1, /* an argument or data violates a rule */
    CHRONOS_NOMEM = -2,
    CHRONOS_NOTFOUND = -3, /* a normal result and no error: chronos_error stays unchanged */
    CHRONOS_EXISTS = -4,
    CHRONOS_BUSY = -5, /* a limit is reached; try later */
    CHRONOS_IO = -6,
    CHRONOS_NOSPACE = -7, /* nothing was changed, and the instance stays usable */
    CHRONOS_CORRUPT = -8, /* final; never repair data silently */
    CHRONOS_UNSUPPORTED = -9,
    CHRONOS_TOOBIG = -10,
    CHRONOS_CANCELLED = -11,
    CHRONOS_TIMEOUT = -12,
    CHRONOS_DENIED = -13,
    CHRONOS_SHUTDOWN = -14,
    CHRONOS_MISUSE = -15, /* the caller violated the contract */
    CHRONOS_INTERNAL = -16
};

/* A borrowed range of bytes. Frozen for the whole major version. `data` may be NULL only if size is 0. */
struct chronos_bytes {
    const void *data;
    uint64_t size;
};

struct chronos_kv {
    struct chronos_bytes key;
    struct chronos_bytes value;
};

enum chronos_error_flags {
    CHRONOS_ERROR_RETRYABLE = 1 /* the same call may succeed later */
};

/* Why a call failed. The caller provides it, never NULL, and sets struct_size. The callee writes the other members, and
 * only on failure. `msg` is always NUL-terminated: one sentence that says what happened, where, and what to do. */
struct chronos_error {
    uint32_t struct_size;
    int32_t code;      /* enum chronos_status */
    int32_t sys_errno; /* 0: no system call failed */
    uint32_t flags;    /* enum chronos_error_flags */
    char msg[240];
};

#ifdef __cplusplus
}
#endif

#endif
