#include "machine.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/autonomous/copies_internal.h"
#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "lib/base/zoneinfo.h"

struct simulated machine;
static struct buffer durable; /* the records at their last sync */
static jmp_buf killed;
static bool is_in_turn;
static bool is_in_keeper; /* and not in the code that simulates its surroundings */
static struct error err;

static const char *records_path(void)
{
    static char path[128];
    (void)snprintf(path, sizeof path, "%s/%s/records", machine.folder, machine.jobs != NULL ? "lines" : "copies");
    return path;
}

static void maybe_kill(void)
{
    if (is_in_turn && machine.kill_in > 0 && --machine.kill_in == 0)
        longjmp(killed, 1);
}

static bool fails(int error)
{
    if (!is_in_keeper || machine.fail_in == 0 || --machine.fail_in > 0)
        return false;
    errno = error;
    return true;
}

/* The linker sends the calls of the function through this one (--wrap). */
#define MAY_FAIL(type, name, parameters, arguments, error, failure)                                                    \
    type __real_##name parameters;                                                                                     \
    type __wrap_##name parameters;                                                                                     \
    type __wrap_##name parameters                                                                                      \
    {                                                                                                                  \
        return fails(error) ? failure : __real_##name arguments;                                                       \
    }
MAY_FAIL(void *, malloc, (size_t size), (size), ENOMEM, NULL)
MAY_FAIL(void *, calloc, (size_t count, size_t size), (count, size), ENOMEM, NULL)
MAY_FAIL(void *, realloc, (void *old, size_t size), (old, size), ENOMEM, NULL)
MAY_FAIL(ssize_t, write, (int fd, const void *data, size_t size), (fd, data, size), ENOSPC, -1)
MAY_FAIL(ssize_t, pwrite, (int fd, const void *data, size_t size, off_t at), (fd, data, size, at), ENOSPC, -1)

/* Without O_CREAT the caller passes no mode. */
int __real_openat(int folder, const char *path, int flags, ...);
static int open_or_fail(int folder, const char *path, int flags, va_list more)
{
    const mode_t mode = (flags & O_CREAT) != 0 ? va_arg(more, mode_t) : 0;
    return fails(EMFILE) ? -1 : __real_openat(folder, path, flags, mode);
}

int __wrap_openat(int folder, const char *path, int flags, ...);
int __wrap_openat(int folder, const char *path, int flags, ...)
{
    va_list more;
    va_start(more, flags);
    const int fd = open_or_fail(folder, path, flags, more);
    va_end(more);
    return fd;
}

int __wrap_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...)
{
    va_list more;
    va_start(more, flags);
    const int fd = open_or_fail(AT_FDCWD, path, flags, more);
    va_end(more);
    return fd;
}

int __wrap_fsync(int fd);
int __wrap_fsync(int fd)
{
    return fd >= 0 ? 0 : -1;
}

int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
    if (machine.copies != NULL && fd != machine.copies->records)
        return 0;
    maybe_kill();
    errno = EIO;
    if (machine.sync_fails)
        return -1;
    machine.syncs++;
    buffer_clear(&durable);
    const bool was_in_keeper = is_in_keeper;
    is_in_keeper = false;
    if (!machine.forgets_disk)
        assert_int_equal(file_read(records_path(), &durable, &err), STATUS_OK);
    is_in_keeper = was_in_keeper;
    maybe_kill();
    return 0;
}

/* --- jobs --- */

struct id job_id(uint32_t job)
{
    struct id id = {{1}};
    store_le32(id.bytes + 12, job);
    return id;
}

static uint32_t number_of(const struct id *job)
{
    return load_le32(job->bytes + 12);
}

struct job_copy job_of(uint32_t job, const char *schedule)
{
    return (struct job_copy){.spec = {.id = job_id(job),
                                      .version = 1,
                                      .enabled = true,
                                      .concurrency = CONCURRENCY_ALLOW,
                                      .catchup_limit = 100,
                                      .anchor_ms = START,
                                      .retry = {1, MINUTE, HOUR, 2000, 0},
                                      .name = "job",
                                      .executor = "shell",
                                      .timezone = "UTC",
                                      .schedule_count = 1,
                                      .schedules = {schedule}},
                             .updated_ms = machine.wall_ms,
                             .start_after_ms = machine.wall_ms,
                             .misfire_threshold_ms = 10 * SECOND,
                             .assignment = {.job_id = job_id(job), .executor = "shell"}};
}

void send_message(const struct protocol_message *message)
{
    is_in_keeper = true;
    (void)copies_take(machine.copies, message);
    is_in_keeper = false;
}

void send_job(const struct job_copy *copy)
{
    struct buffer encoded;
    buffer_init(&encoded, JOB_COPY_MAX);
    job_copy_encode(copy, &encoded);
    send_message(&(struct protocol_message){
        .type = PROTOCOL_JOB,
        .order = {.job = copy->spec.id, .stamp = copy->spec.version, .copy = buffer_bytes(&encoded)}});
    buffer_deinit(&encoded);
}

void send_order(enum protocol_type type, uint32_t job)
{
    send_message(&(struct protocol_message){.type = type, .order = {.job = job_id(job)}});
    turn();
}

/* --- the host --- */

static int64_t wall_ms(void *arg)
{
    return ((struct simulated *)arg)->wall_ms;
}

static int64_t boot_ms(void *arg)
{
    return ((struct simulated *)arg)->boot_ms;
}

static bool is_paused(void *arg)
{
    return ((struct simulated *)arg)->is_paused;
}

static uint32_t places(void *arg)
{
    return ((struct simulated *)arg)->places;
}

static uint32_t assigned(void *arg, const char *job)
{
    (void)job;
    return ((struct simulated *)arg)->assigned;
}

static bool runs_other_work(void *arg, const char *job)
{
    (void)arg;
    (void)job;
    return false;
}

static void replace_assigned(void *arg, const char *job)
{
    (void)job;
    ((struct simulated *)arg)->assigned = 0;
}

static int64_t crontab_changed_ms(void *arg, const struct id *job)
{
    (void)job;
    return ((struct simulated *)arg)->crontab_changed_ms;
}

static bool shares_output(void *arg, const char *user)
{
    (void)user;
    return ((struct simulated *)arg)->shares_output;
}

static bool can_send(void *arg)
{
    return ((struct simulated *)arg)->is_linked;
}

static enum status load_zone(void *arg, const char *name, struct buffer *out, struct error *failure)
{
    (void)arg;
    return zoneinfo_load(NULL, machine.zone != NULL ? machine.zone : name, out, failure);
}

static uint64_t stamp_zone(void *arg, const char *name)
{
    (void)arg;
    return zoneinfo_stamp(NULL, machine.zone != NULL ? machine.zone : name);
}

static enum status launch(void *arg, struct supervisor_slot slot, const struct run_assignment *assignment,
                          int *ret_watch, struct error *failure)
{
    (void)arg;
    maybe_kill();
    if (fails(EAGAIN))
        return error_set_errno(failure, STATUS_IO, errno, "start the supervisor");
    is_in_keeper = false;
    assert_true(machine.started_count < NOTED_MAX);
    struct started *started = &machine.started[machine.started_count++];
    struct command_run *run = &machine.running[machine.running_count++];
    *started = (struct started){number_of(&assignment->job_id), assignment->attempt, assignment->scheduled_ms,
                                machine.wall_ms, assignment->trigger};
    assert_int_equal(slot_open(slot, &run->files, failure), STATUS_OK);
    run->end_boot_ms = machine.boot_ms + machine.duration_ms;
    run->report =
        (struct run_report){.execution = assignment->execution,
                            .attempt = assignment->attempt,
                            .kind = REPORT_STARTED,
                            .started_ms = machine.wall_ms,
                            .output_head = {"out", 3},
                            .cause = machine.cause,
                            .outcome = machine.outcome_of != NULL ? machine.outcome_of(started) : RUN_SUCCESS};
    assert_true(slot_write_report(&run->files, &run->report, false));
    assert_int_equal(ftruncate(run->files.output, (off_t)machine.output_bytes), 0);
    if (machine.running_count > machine.most_running)
        machine.most_running = machine.running_count;
    maybe_kill();
    *ret_watch = supervisor_watch(slot);
    is_in_keeper = true;
    return STATUS_OK;
}

static void end_commands(void)
{
    for (uint32_t i = machine.running_count; i-- > 0;) {
        struct command_run *run = &machine.running[i];
        uint64_t kind, reason;
        if (slot_read_order(&run->files, &kind, &reason)) {
            run->report.outcome = RUN_CANCELLED;
            run->report.reason = (enum reason)reason;
        } else if (run->end_boot_ms > machine.boot_ms) {
            continue;
        }
        run->report.kind = REPORT_FINISHED;
        assert_true(slot_write_report(&run->files, &run->report, machine.output_bytes > 0));
        slot_close(&run->files);
        *run = machine.running[--machine.running_count];
    }
}

/* --- the node --- */

static void hear(struct heard heard)
{
    assert_true(machine.heard_count < NOTED_MAX);
    machine.heard[machine.heard_count++] = heard;
    if (machine.heard_count - machine.acknowledged > machine.most_unacknowledged)
        machine.most_unacknowledged = machine.heard_count - machine.acknowledged;
}

static void receive(void *arg, enum protocol_type type, const void *body)
{
    const struct protocol_report *a = body;
    const struct protocol_range *r = body;
    (void)arg;
    if (type == PROTOCOL_COPY)
        machine.told = *(const struct protocol_copy *)body;
    if (type == PROTOCOL_PIECE)
        machine.piece = *(const struct protocol_piece *)body;
    if (type == PROTOCOL_OUTPUT)
        machine.output_received += ((const struct protocol_output *)body)->data.size;
    if (type == PROTOCOL_RANGE)
        hear((struct heard){number_of(&r->job),
                            0,
                            r->first_ms,
                            r->last_ms,
                            r->after_ms,
                            r->count,
                            r->failed,
                            r->skipped,
                            0,
                            r->outcome,
                            r->reason,
                            true,
                            r->has_more,
                            false,
                            {r->job, r->number}});
    if (type == PROTOCOL_REPORT && a->report.kind == REPORT_FINISHED)
        hear((struct heard){number_of(&a->job),
                            a->report.attempt,
                            a->due_ms,
                            a->due_ms,
                            a->after_ms,
                            a->retry_at_ms == 0,
                            0,
                            0,
                            a->stream_bytes,
                            a->report.outcome,
                            a->report.reason,
                            a->is_backlog,
                            a->has_more,
                            a->report.output_head.size > 0,
                            {a->report.execution, a->report.attempt}});
}

static bool acknowledge(void)
{
    const bool has_any = machine.is_linked && !machine.withholds_acks && machine.acknowledged < machine.heard_count;
    while (has_any && machine.acknowledged < machine.heard_count)
        send_message(
            &(struct protocol_message){.type = PROTOCOL_ACK, .ack = machine.heard[machine.acknowledged++].name});
    return has_any;
}

const struct heard *heard_of(uint32_t job, int64_t due_ms)
{
    for (const struct heard *heard = machine.heard; heard < machine.heard + machine.heard_count; heard++)
        if (heard->job == job && heard->count > 0 && heard->first_ms <= due_ms && due_ms <= heard->last_ms)
            return heard;
    return NULL;
}

uint32_t starts_of(uint32_t job, int64_t due_ms)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < machine.started_count; i++)
        count += machine.started[i].job == job && machine.started[i].due_ms == due_ms;
    return count;
}

void set_link(bool is_up)
{
    machine.is_linked = is_up;
    machine.acknowledged = machine.heard_count;
    (is_up ? copies_relink : copies_unlink)(machine.copies);
    if (machine.jobs != NULL && is_up) {
        copies_relink(machine.jobs);
        (void)copies_work(machine.jobs);
    }
}

/* --- the keeper --- */

static void open_copies(void)
{
    const struct copies_host host = {.arg = &machine,
                                     .data_dir = machine.folder,
                                     .runs_dir = machine.folder,
                                     .boot_id = {machine.boot},
                                     .start_boot_ms = machine.start_boot_ms,
                                     .zones = {.load = load_zone, .stamp = stamp_zone},
                                     .wall_ms = wall_ms,
                                     .boot_ms = boot_ms,
                                     .is_paused = is_paused,
                                     .places = places,
                                     .assigned = assigned,
                                     .runs_other_work = runs_other_work,
                                     .replace_assigned = replace_assigned,
                                     .crontab_changed_ms = crontab_changed_ms,
                                     .launch = launch,
                                     .shares_output = shares_output,
                                     .can_send = can_send,
                                     .send = receive};
    const uint32_t fail_in = machine.fail_in;
    is_in_keeper = true;
    enum status status = machine.jobs != NULL ? lines_open(&host, machine.jobs, &machine.copies, &err)
                                              : copies_open(&host, &machine.copies, &err);
    is_in_keeper = false;
    if (status != STATUS_OK && fail_in > 0 && machine.fail_in == 0) /* the service manager starts the agent again */
        status = copies_open(&host, &machine.copies, &err);
    assert_int_equal(status, STATUS_OK);
    set_link(machine.is_linked);
}

static void close_copies(void)
{
    copies_close(machine.copies);
    machine.copies = NULL;
}

void sleep_for(int64_t ms)
{
    machine.wall_ms += ms;
    machine.boot_ms += ms;
}

void restart(int64_t down_ms)
{
    struct copies *dead = machine.copies;
    sleep_for(down_ms);
    end_commands();
    machine.copies = NULL;
    copies_close(dead);
    open_copies();
}

/* Each sector that was written since the last sync may be on the disk, or not. */
static void lose_writes(struct random *random)
{
    enum { SECTOR = 512 };
    const int fd = open(records_path(), O_WRONLY);
    for (size_t at = 0; at < durable.size; at += SECTOR)
        if (at % RECORD_SIZE < 16 * SECTOR && (random == NULL || random_below(random, 4) == 0))
            assert_int_equal(pwrite(fd, durable.data + at, SECTOR, (off_t)at), SECTOR);
    assert_int_equal(close(fd), 0);
}

void reboot(int64_t down_ms, struct random *random)
{
    close_copies();
    while (machine.running_count > 0)
        slot_close(&machine.running[--machine.running_count].files);
    lose_writes(random);
    machine.wall_ms += down_ms;
    machine.boot_ms = machine.start_boot_ms + 20 * SECOND;
    machine.boot++;
    open_copies();
}

/* False: the keeper was killed, and runs again. */
static bool work(int64_t *ret_next_ms)
{
    static struct pollfd fds[COPIES_RUNNING_MAX];
    end_commands();
    const uint32_t count = copies_pollfds(machine.copies, fds);
    assert_true(poll(fds, count, 0) >= 0);
    if (setjmp(killed) != 0) {
        is_in_turn = is_in_keeper = false;
        restart(0);
        return false;
    }
    is_in_turn = is_in_keeper = true;
    copies_handle(machine.copies, fds, count);
    *ret_next_ms = copies_work(machine.copies);
    is_in_turn = is_in_keeper = false;
    return true;
}

/* The time until a command ends or a copy has something to do. The keeper itself looks each second. */
static int64_t idle_ms(void)
{
    int64_t wait_ms = MINUTE;
    for (uint32_t i = 0; i < machine.running_count; i++)
        wait_ms = time_min(wait_ms, machine.running[i].end_boot_ms - machine.boot_ms);
    for (uint32_t i = 0; i < machine.copies->count; i++) {
        const struct copy *copy = machine.copies->items[i];
        if (copy->next_ms > machine.wall_ms)
            wait_ms = time_min(wait_ms, copy->next_ms - machine.wall_ms);
        for (uint32_t k = 0; k < copy->run_count; k++)
            if (copy->runs[k].at_ms > machine.wall_ms)
                wait_ms = time_min(wait_ms, copy->runs[k].at_ms - machine.wall_ms);
    }
    return wait_ms;
}

void turn(void)
{
    int64_t next_ms = 0;
    for (uint32_t turns = 0; !work(&next_ms) || acknowledge() || next_ms <= machine.boot_ms || idle_ms() <= 0; turns++)
        assert_true(turns < 10000);
}

void pass(int64_t ms)
{
    for (turn(); ms > 0; turn()) {
        const int64_t step_ms = time_min(ms, idle_ms());
        sleep_for(step_ms);
        ms -= step_ms;
    }
}

int machine_set_up(void **state)
{
    (void)state;
    memset(&machine, 0, sizeof machine);
    machine.wall_ms = START;
    machine.boot_ms = DAY;
    machine.places = 256;
    machine.is_linked = true;
    (void)snprintf(machine.folder, sizeof machine.folder, "%s/chronos-copies-XXXXXX",
                   access("/dev/shm", W_OK) == 0 && disk_free_bytes("/dev/shm") > 512 << 20 ? "/dev/shm" : "/tmp");
    assert_non_null(mkdtemp(machine.folder));
    log_setup(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, STDERR_FILENO);
    buffer_init(&durable, 1 << 20);
    open_copies();
    return 0;
}

int machine_set_up_lines(void **state)
{
    (void)machine_set_up(state);
    machine.jobs = machine.copies;
    open_copies();
    return 0;
}

int machine_tear_down(void **state)
{
    (void)state;
    close_copies();
    copies_close(machine.jobs);
    while (machine.running_count > 0)
        slot_close(&machine.running[--machine.running_count].files);
    buffer_deinit(&durable);
    return directory_remove_tree(machine.folder, &err);
}
