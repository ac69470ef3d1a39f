#include "faults.h"

#include <assert.h>
#include <execinfo.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/map.h"
#include "state/check.h"
#include "state/state_internal.h"

/* Declares the original function, and begins the definition of the one that replaces it. */
#define WRAP(type, name, ...)                                                                                          \
    __typeof__(name) __real_##name, __wrap_##name;                                                                     \
    type __wrap_##name(__VA_ARGS__)
#define HERE(detail) reach((uintptr_t)__builtin_return_address(0), (uintptr_t)__builtin_frame_address(0), detail)

enum fault {
    FAULT_NONE,
    FAULT_STORE,
    FAULT_MEMORY,
    FAULT_ROW_MISSING, /* this one and the following are damage */
    FAULT_ROW_EMPTY,
    FAULT_ROW_CUT,
    FAULT_ROW_GARBLED,
    FAULT_KEY_CUT,
    FAULT_COMMAND,
};
static const char *const fault_names[] = {"no fault",  "a store error", "no memory", "a missing row",    "an empty row",
                                          "a cut row", "a garbled row", "a cut key", "a damaged command"};

enum {
    PLACES_MAX = 1 << 20,
    COMMAND_BYTES_TRIED = 256,
    OPERATIONS_TRIED = 600, /* of one call. Longer calls only repeat their places, and each trial would pay for that */
};

static struct {
    const char *name; /* of the call; NULL: none is under way, and all functions are the original ones */
    uintptr_t stack;
    uint64_t kind;      /* the type of the command; 0: the call is no apply */
    uint64_t operation; /* a hash of the newest one */
    uint16_t *tried;    /* at its place */
    uint32_t operation_count;
    enum fault fault;
    bool may_lack_memory;
    bool lacks_memory; /* until the next operation of the store, because buffers survive one failed allocation */
    bool is_complete;  /* it has reached the commit */
    uint64_t writes;   /* a hash */
    uint32_t write_count, move_count;
    void *damaged;     /* has the exact size, so that ASan sees a read behind it */
    void *callers[10]; /* of the operation with the fault */
    int caller_count;
} trial;

static void require(bool holds, const char *what, const char *name, enum status status, const struct error *err)
{
    if (holds)
        return;
    (void)fprintf(stderr, "%s (command type %u) with %s: %s; status %s: %s\n", name, (unsigned)trial.kind,
                  fault_names[trial.fault], what, status_name(status), status ? err->message : "");
    backtrace_symbols_fd(trial.callers, trial.caller_count, fileno(stderr));
    abort();
}

/* --- where to inject --- */

static uint64_t mix(uint64_t hash, uint64_t value)
{
    hash = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 29;
}

static uint64_t mix_bytes(uint64_t hash, struct bytes bytes)
{
    for (size_t i = 0; i < bytes.size; i++)
        hash = hash * 31 + ((const uint8_t *)bytes.data)[i];
    return mix(hash, bytes.size);
}

/* One bit for each fault that the place has had. */
static uint16_t *tried_at(uint64_t hash)
{
    static struct {
        uint32_t hash; /* 0: free */
        uint16_t tried;
    } places[2 * PLACES_MAX];
    static uint32_t count;
    const uint32_t rest = (uint32_t)(hash >> 32) | 1;
    uint32_t at = hash % (2 * PLACES_MAX);
    while (places[at].hash != 0 && places[at].hash != rest)
        at = (at + 1) % (2 * PLACES_MAX);
    count += places[at].hash == 0;
    assert(count <= PLACES_MAX);
    places[at].hash = rest;
    return &places[at].tried;
}

static bool is_first_time(uint16_t *tried, enum fault fault)
{
    const bool is_first = (*tried >> fault & 1) == 0;
    *tried |= (uint16_t)(1 << fault);
    return is_first;
}

/* Most operations go through a few helpers. So the caller and the depth of the stack tell them apart, and a place is an
 * operation with the one before it. Release builds have neither frame pointers nor unwind tables for a backtrace. */
static void reach(uintptr_t caller, uintptr_t stack, uint64_t detail)
{
    if (trial.name == NULL)
        return;
    if (++trial.operation_count > OPERATIONS_TRIED && trial.fault == FAULT_NONE)
        trial.name = NULL;
    const uint64_t previous = trial.operation;
    trial.operation = mix(mix(mix(1, caller - (uintptr_t)reach), trial.stack - stack), detail);
    trial.tried = tried_at(mix(mix(0, previous), trial.operation));
}

static bool injects(enum fault fault)
{
    if (trial.name == NULL || trial.fault != FAULT_NONE || !is_first_time(trial.tried, fault))
        return false;
    trial.fault = fault;
    trial.caller_count = backtrace(trial.callers, sizeof trial.callers / sizeof *trial.callers);
    return true;
}

static bool is_too_long(void)
{
    return trial.operation_count > OPERATIONS_TRIED;
}

/* --- memory --- */

static bool lacks_memory(void)
{
    trial.lacks_memory |= trial.may_lack_memory && injects(FAULT_MEMORY);
    return trial.lacks_memory;
}

WRAP(void *, malloc, size_t size)
{
    HERE(0);
    return lacks_memory() ? NULL : __real_malloc(size);
}

WRAP(void *, calloc, size_t count, size_t size)
{
    HERE(0);
    return lacks_memory() ? NULL : __real_calloc(count, size);
}

WRAP(void *, realloc, void *old, size_t size)
{
    HERE(0);
    return lacks_memory() ? NULL : __real_realloc(old, size);
}

/* These two reuse their memory, and would allocate only in the first entries. */
WRAP(void, buffer_clear, struct buffer *buffer)
{
    if (trial.name != NULL)
        buffer_deinit(buffer);
    __real_buffer_clear(buffer);
}

WRAP(struct state_change *, state_changes_add, struct state_changes *changes, enum state_change_kind kind,
     uint64_t serial)
{
    HERE(kind);
    return lacks_memory() ? NULL : __real_state_changes_add(changes, kind, serial);
}

uint64_t faults_map_seed = 1;
uint32_t faults_committed_writes, faults_committed_moves;

WRAP(void, map_init, struct map *map)
{
    __real_map_init(map);
    map->seed = faults_map_seed;
}

/* --- the store --- */

static enum status store_fault(struct error *err)
{
    trial.lacks_memory = false;
    return injects(FAULT_STORE) || (trial.name != NULL && is_too_long())
               ? error_set(err, STATUS_IO, "an injected fault")
               : STATUS_OK;
}

static struct bytes damaged_copy(struct bytes bytes, size_t size)
{
    trial.damaged = __real_malloc(size);
    memcpy(trial.damaged, bytes.data, size);
    return (struct bytes){trial.damaged, size};
}

static void damage_row(struct bytes *row)
{
    if (row->size == 0)
        return;
    if (injects(FAULT_ROW_EMPTY)) {
        *row = damaged_copy(*row, 0);
    } else if (injects(FAULT_ROW_CUT)) {
        *row = damaged_copy(*row, row->size - 1);
    } else if (injects(FAULT_ROW_GARBLED)) {
        *row = damaged_copy(*row, row->size);
        memset((char *)trial.damaged + 1, 0xff, row->size - 1); /* the first byte is the format */
    }
}

static void note_write(uint32_t table, struct bytes key, struct bytes value)
{
    trial.write_count++;
    if (trial.name != NULL)
        trial.writes = mix_bytes(mix_bytes(mix(trial.writes, table), key), value);
}

WRAP(enum status, store_get, struct store_txn *txn, uint32_t table, struct bytes key, struct bytes *ret,
     struct error *err)
{
    struct bytes row;
    HERE(table);
    enum status status = store_fault(err);
    if (!status)
        status = __real_store_get(txn, table, key, &row, err);
    if (status || injects(FAULT_ROW_MISSING))
        return status ? status : STATUS_NOT_FOUND;
    damage_row(&row);
    *ret = row;
    return STATUS_OK;
}

WRAP(enum status, store_cursor_open, struct store_txn *txn, uint32_t table, struct store_cursor *ret, struct error *err)
{
    HERE(table);
    return store_fault(err) ? STATUS_IO : __real_store_cursor_open(txn, table, ret, err);
}

WRAP(enum status, store_cursor_move, struct store_cursor *cursor, int32_t op, struct bytes seek, struct bytes *ret_key,
     struct bytes *ret_value, struct error *err)
{
    HERE(cursor->table);
    if (store_fault(err))
        return STATUS_IO;
    trial.move_count += trial.name != NULL;
    const enum status status = __real_store_cursor_move(cursor, op, seek, ret_key, ret_value, err);
    if (status)
        return status;
    damage_row(ret_value);
    if (ret_key->size > 1 && injects(FAULT_KEY_CUT))
        *ret_key = damaged_copy(*ret_key, ret_key->size - 1);
    return STATUS_OK;
}

WRAP(enum status, store_put, struct store_txn *txn, uint32_t table, struct bytes key, struct bytes value,
     uint32_t flags, struct error *err)
{
    HERE(table);
    note_write(table, key, value);
    return store_fault(err) ? STATUS_IO : __real_store_put(txn, table, key, value, flags, err);
}

WRAP(enum status, store_delete, struct store_txn *txn, uint32_t table, struct bytes key, struct error *err)
{
    HERE(table);
    note_write(table, key, key);
    return store_fault(err) ? STATUS_IO : __real_store_delete(txn, table, key, err);
}

WRAP(enum status, store_delete_range, struct store_txn *txn, uint32_t table, struct bytes from, struct bytes to,
     uint64_t max, uint64_t *ret_count, struct error *err)
{
    HERE(table);
    note_write(table, from, to);
    return store_fault(err) ? STATUS_IO : __real_store_delete_range(txn, table, from, to, max, ret_count, err);
}

WRAP(enum status, store_commit, struct store_txn *txn, struct error *err)
{
    if (trial.name == NULL || trial.fault == FAULT_NONE) {
        trial.name = NULL;
        faults_committed_writes = trial.write_count;
        faults_committed_moves = trial.move_count;
        return __real_store_commit(txn, err);
    }
    trial.is_complete = true;
    store_abort(txn);
    return error_set(err, STATUS_CANCELLED, "a trial is not committed");
}

/* --- trials --- */

struct call {
    const char *name;
    bool may_lack_memory;
    uint64_t kind;
    enum status (*run)(void *arg, struct error *err);
    void *arg;
};

/* True: it had no fault, so it was the real call. */
static bool run_trial(const struct call *call, enum fault given, enum status *ret, struct error *err)
{
    memset(&trial, 0, sizeof trial);
    trial.name = call->name;
    trial.kind = trial.operation = call->kind;
    trial.stack = (uintptr_t)__builtin_frame_address(0);
    trial.may_lack_memory = call->may_lack_memory;
    trial.fault = given;
    *err = (struct error){.code = STATUS_INTERNAL}; /* shows if the call returns a code that it has not set */
    const enum status status = *ret = call->run(call->arg, err);
    trial.name = NULL;
    trial.lacks_memory = false;
    free(trial.damaged);
    if (trial.fault == FAULT_NONE)
        return true;
    if (is_too_long()) { /* store_fault has ended it */
        trial.is_complete = false;
        return false;
    }
    trial.is_complete |= status == STATUS_OK;
    const bool fits = trial.fault == FAULT_STORE    ? status == STATUS_IO
                      : trial.fault == FAULT_MEMORY ? status == STATUS_NO_MEMORY
                                                    : status == STATUS_CORRUPT || status == STATUS_NOT_IMPLEMENTED;
    require(trial.is_complete || (fits && err->message[0] != '\0'), "the error is wrong", call->name, status, err);
    return false;
}

static enum status run_trials(const struct call *call, struct error *err)
{
    enum status status;
    enum fault survived = FAULT_NONE;
    uint64_t writes = 0;
    while (!run_trial(call, FAULT_NONE, &status, err)) {
        if (!trial.is_complete || trial.fault >= FAULT_ROW_MISSING)
            continue;
        require(!survived || trial.writes == writes, "no error, but other writes", call->name, STATUS_OK, err);
        survived = trial.fault;
        writes = trial.writes;
    }
    trial.fault = survived;
    require(!survived || status || is_too_long() || trial.writes == writes, "no error, but other writes", call->name,
            status, err);
    return status;
}

enum status faults_try(const char *name, bool may_lack_memory, enum status (*call)(void *arg, struct error *err),
                       void *arg, struct error *err)
{
    return run_trials(&(struct call){.name = name, .may_lack_memory = may_lack_memory, .run = call, .arg = arg}, err);
}

/* --- state_apply --- */

struct applying {
    struct state *state;
    const struct state_entry *entries;
    uint32_t count;
    struct apply_result *results;
    struct state_changes *changes;
};

__typeof__(state_apply) __real_state_apply;

static enum status apply(void *arg, struct error *err)
{
    const struct applying *a = arg;
    const uint64_t index = state_applied(a->state).index;
    const uint32_t change_count = a->changes->count;
    const enum status status = __real_state_apply(a->state, a->entries, a->count, a->results, a->changes, err);
    require(!status || (state_applied(a->state).index == index && a->changes->count == change_count),
            "the position or the changes have moved", "state_apply", status, err);
    return status;
}

/* The command ends at each byte, has 0xff there, and has one byte too many. */
static void damage_command(struct call call, struct applying applying, struct error *err)
{
    const struct state_entry whole = applying.entries[0];
    struct state_entry entry = whole;
    enum status status;
    applying.entries = &entry;
    applying.count = 1;
    call.arg = &applying;
    const uint64_t kind = mix(call.kind, command_format_of(whole.command));
    for (size_t at = 1; at <= whole.command.size && at < COMMAND_BYTES_TRIED; at++) {
        const bool is_end = at == whole.command.size;
        if (!is_first_time(tried_at(mix(kind, is_end ? 0 : at)), FAULT_COMMAND))
            continue;
        for (int is_cut = 0; is_cut <= !is_end; is_cut++) {
            const size_t size = is_cut ? at : whole.command.size + is_end;
            uint8_t *bytes = malloc(size);
            memcpy(bytes, whole.command.data, size - is_end);
            if (!is_cut)
                bytes[at] = 0xff;
            entry.command = (struct bytes){bytes, size};
            (void)run_trial(&call, FAULT_COMMAND, &status, err);
            free(bytes);
        }
    }
}

WRAP(enum status, state_apply, struct state *state, const struct state_entry *entries, uint32_t count,
     struct apply_result *results, struct state_changes *changes, struct error *err)
{
    struct applying applying = {state, entries, count, results, changes};
    struct call call = {.name = "state_apply", .may_lack_memory = true, .run = apply, .arg = &applying};
    if (count == 0 || entries[0].command.size < COMMAND_HEADER_SIZE)
        return apply(&applying, err);
    call.kind = command_type_of(entries[0].command);
    damage_command(call, applying, err);
    return run_trials(&call, err);
}

/* --- state_check --- */

struct checking {
    const struct state *state;
    struct state_contents contents;
};

__typeof__(state_check) __real_state_check;

static void ignore_problem(void *arg, const char *problem)
{
    (void)arg;
    (void)problem;
}

static enum status check(void *arg, struct error *err)
{
    struct checking *c = arg;
    const enum status status = __real_state_check(c->state, ignore_problem, NULL, &c->contents, err);
    require(status || trial.fault != FAULT_STORE, "it ignores the error", "state_check", status, err);
    return status;
}

WRAP(enum status, state_check, const struct state *state, state_problem report, void *arg, struct state_contents *ret,
     struct error *err)
{
    struct checking checking = {.state = state};
    if (faults_try("state_check", true, check, &checking, err) || checking.contents.problems > 0)
        return __real_state_check(state, report, arg, ret, err);
    *ret = checking.contents;
    return STATUS_OK;
}
