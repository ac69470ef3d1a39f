#include "agent/supervisor/slot.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/supervisor/cgroup.h"
#include "agent/supervisor/recent.h"
#include "exec/attempt/run_values.h"
#include "exec/supervisor/report_record.h"
#include "lib/base/codec.h"
#include "lib/base/file.h"
#include "state/sets/long_values.h"

enum { NAME_SIZE = 32, RESULT_AT = 512, RECORD_HEADER_SIZE = 8, ORDER_SIZE = 16 };
static_assert(2 * RESULT_AT + RUN_ERROR_MAX + SUPERVISOR_REPORT_OUTPUT_MAX <= SUPERVISOR_RESULT_SIZE, "a result fits");

static void name_file(struct supervisor_slot slot, const char *kind, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "%u.%s", (unsigned)slot.number, kind);
}

static int open_file(struct supervisor_slot slot, const char *kind, int flags)
{
    char name[NAME_SIZE];
    name_file(slot, kind, name);
    return openat(slot.folder, name, flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
}

static void close_file(int fd)
{
    if (fd >= 0)
        (void)close(fd);
}

static enum status fail(struct supervisor_slot slot, int cause, struct error *err)
{
    return error_set_errno(err, cause == ENOSPC || cause == EDQUOT ? STATUS_NO_SPACE : STATUS_IO, cause,
                           "cannot use the files of slot %u", (unsigned)slot.number);
}

/* --- making and clearing --- */

/* Writes real blocks: filling those of fallocate() can need space for metadata. Returns an errno. */
static int preallocate(int fd)
{
    static const char zeros[SUPERVISOR_RESULT_SIZE];
    struct stat facts;
    if (fstat(fd, &facts) != 0)
        return errno;
    if (facts.st_size >= SUPERVISOR_RESULT_SIZE)
        return 0;
    file_disable_copy_on_write(fd);
    ssize_t written = pwrite(fd, zeros, sizeof zeros, 0);
    return written < 0 ? errno : written < (ssize_t)sizeof zeros ? ENOSPC : 0;
}

enum status supervisor_slot_prepare(struct supervisor_slot slot, struct error *err)
{
    char name[NAME_SIZE];
    name_file(slot, "control", name);
    if (mkfifoat(slot.folder, name, 0600) != 0 && errno != EEXIST)
        return fail(slot, errno, err);
    int fd = open_file(slot, "output", O_WRONLY | O_CREAT);
    if (fd < 0)
        return fail(slot, errno, err);
    close_file(fd);
    fd = open_file(slot, "result", O_WRONLY | O_CREAT);
    const int cause = fd < 0 ? errno : preallocate(fd);
    close_file(fd);
    return cause == 0 ? STATUS_OK : fail(slot, cause, err);
}

void supervisor_slot_clear(struct supervisor_slot slot)
{
    close_file(open_file(slot, "output", O_WRONLY | O_TRUNC));
    close_file(open_file(slot, "recent", O_WRONLY | O_TRUNC));

    struct stat facts;
    const int result = open_file(slot, "result", O_WRONLY);
    if (result >= 0 && fstat(result, &facts) == 0 && facts.st_size > SUPERVISOR_RESULT_MAX)
        (void)!ftruncate(result, SUPERVISOR_RESULT_MAX); /* otherwise the long values only take space */
    close_file(result);
}

/* --- the control FIFO --- */

int supervisor_watch(struct supervisor_slot slot)
{
    return open_file(slot, "control", O_WRONLY);
}

/* Also true if this process cannot tell: an attempt that counts as ended may be repeated. */
static bool is_alive(struct supervisor_slot slot)
{
    const int fd = supervisor_watch(slot);
    const bool has_ended = fd < 0 && (errno == ENXIO || errno == ENOENT);
    close_file(fd);
    return !has_ended;
}

static void send_order(int watch, enum slot_order kind, uint64_t value)
{
    uint8_t order[ORDER_SIZE];
    store_le64(order, kind);
    store_le64(order + 8, value);
    const ssize_t written = write(watch, order, sizeof order);
    (void)written; /* the supervisor has ended, or is stopped with thousands of orders unread */
}

void supervisor_extend(int watch, int64_t until_ms)
{
    send_order(watch, SLOT_EXTEND, (uint64_t)until_ms);
}

void supervisor_cancel(int watch, enum reason reason)
{
    send_order(watch, SLOT_CANCEL, reason);
}

bool slot_read_order(const struct slot_files *files, uint64_t *ret_kind, uint64_t *ret_value)
{
    uint8_t order[ORDER_SIZE];
    if (read(files->control, order, sizeof order) != (ssize_t)sizeof order)
        return false;
    *ret_kind = load_le64(order);
    *ret_value = load_le64(order + 8);
    return true;
}

/* --- the supervisor's side --- */

void slot_close(const struct slot_files *files)
{
    close_file(files->result);
    close_file(files->output);
    close_file(files->control);
    close_file(files->recent);
}

static void forget_earlier_attempt(const struct slot_files *files)
{
    static const char zeros[RESULT_AT + RECORD_HEADER_SIZE];
    uint64_t kind, value;
    while (slot_read_order(files, &kind, &value))
        continue;
    const ssize_t written = pwrite(files->result, zeros, sizeof zeros, 0);
    (void)written; /* a record also names its attempt */
}

/* A disk that is too full for this file must not prevent the attempt. */
static int open_recent(struct supervisor_slot slot)
{
    const int fd = open_file(slot, "recent", O_WRONLY | O_CREAT | O_TRUNC);
    return fd >= 0 ? fd : open("/dev/null", O_WRONLY | O_CLOEXEC);
}

enum status slot_open(struct supervisor_slot slot, struct slot_files *ret, struct error *err)
{
    struct slot_files files = {-1, -1, -1, -1};
    if (is_alive(slot))
        return error_set(err, STATUS_BUSY, "slot %u has a supervisor", (unsigned)slot.number);
    /* With O_RDWR, the FIFO has no end while no keeper runs. */
    if ((files.result = open_file(slot, "result", O_WRONLY)) < 0 ||
        (files.output = open_file(slot, "output", O_WRONLY | O_TRUNC)) < 0 ||
        (files.control = open_file(slot, "control", O_RDWR)) < 0 || (files.recent = open_recent(slot)) < 0) {
        const int cause = errno;
        slot_close(&files);
        return fail(slot, cause, err);
    }
    forget_earlier_attempt(&files);
    *ret = files;
    return STATUS_OK;
}

bool slot_reserve_outputs(const struct slot_files *files)
{
    const char zeros[SUPERVISOR_RESULT_MAX - SUPERVISOR_RESULT_SIZE] = {0};
    return pwrite(files->result, zeros, sizeof zeros, SUPERVISOR_RESULT_SIZE) == (ssize_t)sizeof zeros;
}

/* They have a record of their own behind the result, because the keeper reads that often. If the disk has no space for
 * them, supervisor_read_long_values notices it. */
static void write_long_values(const struct slot_files *files, struct bytes values)
{
    uint8_t header[RECORD_HEADER_SIZE];
    store_le32(header, (uint32_t)values.size);
    store_le32(header + 4, crc32c(0, values.data, values.size));
    (void)!pwrite(files->result, header, sizeof header, SUPERVISOR_RESULT_MAX);
    (void)!pwrite(files->result, values.data, values.size, SUPERVISOR_RESULT_MAX + RECORD_HEADER_SIZE);
}

bool slot_write_report(const struct slot_files *files, const struct run_report *report, bool needs_store)
{
    struct run_report short_report = *report;
    short_report.long_values = (struct bytes){NULL, 0};
    if (report->long_values.size > 0)
        write_long_values(files, report->long_values);

    const bool is_result = report->kind == REPORT_FINISHED;
    struct buffer record;
    buffer_init(&record, is_result ? SUPERVISOR_RESULT_MAX - RESULT_AT : RESULT_AT);
    put_u64(&record, 0);
    report_record_put(&short_report, needs_store, &record);
    bool is_written = record.failed == STATUS_OK;
    if (is_written) {
        const size_t size = record.size - RECORD_HEADER_SIZE;
        store_le32(record.data, (uint32_t)size);
        store_le32(record.data + 4, crc32c(0, record.data + RECORD_HEADER_SIZE, size));
        is_written = pwrite(files->result, record.data, record.size, is_result ? RESULT_AT : 0) == (ssize_t)record.size;
    }
    buffer_deinit(&record);
    return is_written && (!is_result || fdatasync(files->result) == 0);
}

/* --- the keeper's side --- */

/* Replaces state->report, if the slot has a whole record of this kind for its attempt. */
static bool take_report(struct supervisor_state *state, enum report_kind kind)
{
    const size_t at = kind == REPORT_FINISHED ? RESULT_AT : 0;
    struct reader header = reader_of(state->memory + at, sizeof state->memory - at);
    const uint32_t size = take_u32(&header);
    const uint32_t checksum = take_u32(&header);
    if (size > (size_t)(header.end - header.at) || crc32c(0, header.at, size) != checksum)
        return false;
    struct reader r = reader_of(header.at, size);
    struct run_report report = {.kind = kind};
    bool needs_store;
    if (!report_record_take(&r, &report, &needs_store) || report.attempt != state->report.attempt ||
        memcmp(&report.execution, &state->report.execution, sizeof report.execution) != 0)
        return false;
    state->report = report;
    state->needs_store = needs_store;
    return true;
}

static void read_files(struct supervisor_slot slot, struct supervisor_state *state)
{
    char name[NAME_SIZE];
    struct stat facts;
    const int fd = open_file(slot, "result", O_RDONLY);
    if (fd < 0 || pread(fd, state->memory, sizeof state->memory, 0) < 0)
        memset(state->memory, 0, sizeof state->memory);
    close_file(fd);
    name_file(slot, "output", name);
    state->output_size = fstatat(slot.folder, name, &facts, 0) == 0 ? (uint64_t)facts.st_size : 0;
}

void supervisor_look(struct supervisor_slot slot, const struct id *execution, uint32_t attempt,
                     struct supervisor_state *ret)
{
    static const char vanished[] = "the supervisor of the run was killed, or the host has restarted";
    const bool lives = is_alive(slot); /* first: it may write its result and end at any time */
    *ret = (struct supervisor_state){
        .report = {.execution = *execution, .attempt = attempt, .outcome = RUN_FAILED, .exit_code = -1}};
    read_files(slot, ret);
    const bool has_started = take_report(ret, REPORT_STARTED);
    if (lives) {
        ret->stage = has_started ? SUPERVISOR_RUNNING : SUPERVISOR_STARTING;
    } else if (take_report(ret, REPORT_FINISHED)) {
        ret->stage = SUPERVISOR_FINISHED;
    } else {
        cgroup_end_dead_runs(getenv("CHRONOS_RUNS_CGROUP"), slot.number);
        ret->stage = SUPERVISOR_VANISHED;
        ret->report.kind = REPORT_FINISHED;
        ret->report.outcome = RUN_LOST;
        ret->report.reason = REASON_EXECUTOR_FAILED;
        ret->report.error = (struct bytes){vanished, sizeof vanished - 1};
        ret->needs_store = has_started && ret->output_size > 0; /* otherwise it may be that of another job */
    }
}

static bool has_stub(struct bytes outputs)
{
    struct long_value ignored;
    for (struct value output = {.name = NULL}; values_next(outputs, &output);)
        if (long_value_parse_stub(0, output.text, &ignored))
            return true;
    return false;
}

/* False: the slot has no whole record. */
static bool read_long_values(int fd, struct buffer *memory)
{
    uint8_t header[RECORD_HEADER_SIZE];
    if (pread(fd, header, sizeof header, SUPERVISOR_RESULT_MAX) != (ssize_t)sizeof header)
        return false;

    const uint32_t size = load_le32(header);
    void *space = buffer_reserve(memory, size);
    if (space == NULL || pread(fd, space, size, SUPERVISOR_RESULT_MAX + RECORD_HEADER_SIZE) != (ssize_t)size)
        return false;
    buffer_commit(memory, size);
    return crc32c(0, space, size) == load_le32(header + 4);
}

void supervisor_read_long_values(struct supervisor_slot slot, struct run_report *report, struct buffer *memory)
{
    static const char lost[] = "the host could not keep the list of this run; check its free disk space";
    if (!has_stub(report->outputs))
        return;

    buffer_init(memory, RUN_LONG_VALUES_MAX);
    const int fd = open_file(slot, "result", O_RDONLY);
    const bool is_whole = fd >= 0 && read_long_values(fd, memory);
    close_file(fd);
    if (is_whole) {
        report->long_values = buffer_bytes(memory);
        return;
    }

    report->outputs = (struct bytes){NULL, 0};
    if (report->outcome != RUN_SUCCESS)
        return;
    report->outcome = RUN_FAILED;
    report->error = (struct bytes){lost, sizeof lost - 1};
    report->cause = (struct bytes){NULL, 0};
    report->warning = (struct reported_warning){.kind = 0};
}

enum status supervisor_read_output(struct supervisor_slot slot, uint64_t offset, size_t max, struct buffer *out,
                                   struct error *err)
{
    void *space = buffer_reserve(out, max);
    if (space == NULL)
        return error_set(err, out->failed, "cannot buffer the output of a run");
    const int fd = open_file(slot, "output", O_RDONLY);
    const ssize_t size = fd >= 0 ? pread(fd, space, max, (off_t)offset) : -1;
    const int cause = errno;
    close_file(fd);
    buffer_commit(out, size > 0 ? (size_t)size : 0);
    return size >= 0 ? STATUS_OK : fail(slot, cause, err);
}

uint64_t supervisor_read_recent(struct supervisor_slot slot, const struct id *execution, uint32_t attempt,
                                uint64_t from, size_t max, struct buffer *out)
{
    const int fd = open_file(slot, "recent", O_RDONLY);
    if (fd < 0)
        return from;

    const uint64_t end = recent_file_read(fd, execution, attempt, from, max, out);
    close_file(fd);
    return end;
}
