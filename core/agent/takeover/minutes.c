/* The file has u64 number, i64 after, jumped and until, and a u32 CRC-32C of these; at TAKEN_AT, u64 taken; at
 * REPEATS_AT, i64 begin and end. A stand-in outlives upgrades of the agent, so this format and the answer never change.
 */
#include "agent/takeover/minutes.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "agent/sockets.h"
#include "lib/base/codec.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"
#include "lib/base/time_order.h"
#include "lib/schedule/walk.h"

#define MINUTES_FILE MINUTES_FOLDER "/minutes"

enum {
    RETRY_MS = 200,
    LOOK_MS = 1000, /* no wait follows a step of the wall clock */
    PATIENCE_MIN_MS = 2000,
    /* After a longer jump of the clock, cron leaves out the minutes between for lines without a fixed time, and after
     * the second for all. */
    JUMP_MS = 5 * HANDOVER_MINUTE_MS,
    CORRECTION_MS = 180 * HANDOVER_MINUTE_MS,
    CHECKSUM_AT = 32,
    TAKEN_AT = 40,
    REPEATS_AT = 48,
    FILE_SIZE = 64,
};

/* --- decisions --- */

struct stand_in stand_in_begin(int64_t wall_ms)
{
    return (struct stand_in){.given = {.after_ms = minute_of(wall_ms), .until_ms = minute_of(wall_ms)}};
}

static void give(struct stand_in *stand_in, int64_t minute_ms)
{
    struct minutes *given = &stand_in->given;
    if (minute_ms - given->until_ms > JUMP_MS)
        given->jumped_ms = minute_ms - HANDOVER_MINUTE_MS;
    if (minute_ms - given->until_ms > CORRECTION_MS)
        given->after_ms = given->jumped_ms;
    *stand_in =
        (struct stand_in){.given = {given->after_ms, given->jumped_ms, minute_ms}, .passed_ms = stand_in->passed_ms};
}

static void step_back(struct stand_in *stand_in, int64_t minute_ms)
{
    struct minutes *given = &stand_in->given;
    const int64_t passed_ms = later(stand_in->passed_ms, given->until_ms);
    stand_in->passed_ms = clock_step_is_small(passed_ms - minute_ms) ? passed_ms : 0;
    *given = (struct minutes){earlier(given->after_ms, minute_ms), earlier(given->jumped_ms, minute_ms), minute_ms};
}

static enum stand_in_step decide(struct stand_in *stand_in, int64_t wall_ms, int64_t boot_ms)
{
    struct minutes *given = &stand_in->given;
    const int64_t minute_ms = minute_of(wall_ms), second_ms = wall_ms - minute_ms;
    if (minute_ms < given->until_ms)
        step_back(stand_in, minute_ms);
    const bool has_begun = minute_ms > given->until_ms;
    if (stand_in->answer == ANSWER_NO)
        return STAND_IN_LEAVE;
    if (stand_in->answer == ANSWER_YES && has_begun) {
        give(stand_in, minute_ms);
        return STAND_IN_GIVE;
    }
    if (stand_in->answer == ANSWER_YES || (!has_begun && second_ms < MINUTES_ASK_MS)) {
        stand_in->leave_boot_ms = stand_in->answer == ANSWER_YES ? stand_in->leave_boot_ms : 0;
        return STAND_IN_WAIT;
    }
    if (stand_in->leave_boot_ms == 0) {
        const int64_t patience_ms = earlier(MINUTES_LEAVE_MS - second_ms, MINUTES_LEAVE_MS - MINUTES_ASK_MS);
        stand_in->leave_boot_ms = boot_ms + (patience_ms > PATIENCE_MIN_MS ? patience_ms : PATIENCE_MIN_MS);
    } else if (boot_ms >= stand_in->leave_boot_ms) {
        return STAND_IN_LEAVE;
    }
    return stand_in->answer == ANSWER_NONE ? STAND_IN_ASK : STAND_IN_WAIT;
}

enum stand_in_step stand_in_next(struct stand_in *stand_in, int64_t wall_ms, int64_t boot_ms)
{
    const enum stand_in_step step = decide(stand_in, wall_ms, boot_ms);
    const bool must_stay = wall_ms < stand_in->passed_ms || cron_would_repeat(&stand_in->repeats, wall_ms);
    if (step != STAND_IN_LEAVE || !must_stay)
        return step;
    stand_in->answer = ANSWER_YES;
    stand_in->is_bound = true;
    return decide(stand_in, wall_ms, boot_ms);
}

void stand_in_hear(struct stand_in *stand_in, enum stand_in_answer answer, int64_t wall_ms)
{
    const int64_t passed_ms = wall_ms - stand_in->given.until_ms;
    if (stand_in->is_bound ||
        (answer == ANSWER_NONE && stand_in->answer == ANSWER_YES && passed_ms >= MINUTES_FINAL_MS))
        return;
    const bool is_urgent = passed_ms >= MINUTES_LEAVE_MS && passed_ms < HANDOVER_MINUTE_MS;
    stand_in->answer = answer == ANSWER_NONE && is_urgent ? ANSWER_NO : answer;
}

int64_t stand_in_wait_ms(const struct stand_in *stand_in, int64_t wall_ms)
{
    if (stand_in->answer == ANSWER_NO ||
        (stand_in->answer == ANSWER_YES && minute_of(wall_ms) > stand_in->given.until_ms))
        return 0;
    return stand_in->answer != ANSWER_YES && stand_in->leave_boot_ms != 0 ? RETRY_MS : LOOK_MS - wall_ms % LOOK_MS;
}

/* --- the file --- */

static struct flock lock_of(enum minutes_role role)
{
    return (struct flock){.l_type = F_WRLCK, .l_start = role, .l_len = 1};
}

enum status minutes_open(enum minutes_role role, int *ret_fd, struct error *err)
{
    struct flock lock = lock_of(role);
    if (directory_make(MINUTES_FOLDER, 0700, err) != STATUS_OK)
        return err->code;
    int fd = open(MINUTES_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    const int cause = fd < 0 ? errno : posix_fallocate(fd, 0, FILE_SIZE);
    if (cause == 0 && fcntl(fd, F_SETLK, &lock) == 0) {
        *ret_fd = fd;
        return STATUS_OK;
    }
    fd_close(&fd);
    return cause != 0 ? error_set_errno(err, STATUS_IO, cause, "write " MINUTES_FILE)
                      : error_set(err, STATUS_BUSY, "another process uses " MINUTES_FILE);
}

pid_t minutes_stand_in(int fd)
{
    struct flock lock = lock_of(MINUTES_STAND_IN);
    return fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK ? lock.l_pid : 0;
}

pid_t minutes_find_stand_in(void)
{
    int fd = open(MINUTES_FILE, O_RDONLY | O_CLOEXEC);
    const pid_t pid = minutes_stand_in(fd);
    fd_close(&fd);
    return pid;
}

bool minutes_read(int fd, struct minutes_record *ret)
{
    uint8_t file[REPEATS_AT];
    if (fd_read_full_at(fd, file, sizeof file, 0) != sizeof file)
        return false;
    *ret = (struct minutes_record){
        load_le64(file),
        load_le64(file + TAKEN_AT),
        {(int64_t)load_le64(file + 8), (int64_t)load_le64(file + 16), (int64_t)load_le64(file + 24)}};
    return ret->number == 0 || load_le32(file + CHECKSUM_AT) == crc32c(0, file, CHECKSUM_AT);
}

bool minutes_write(int fd, const struct minutes *minutes)
{
    uint8_t file[CHECKSUM_AT + 4];
    if (fd_read_full_at(fd, file, sizeof file, 0) != sizeof file)
        return false;
    store_le64(file, load_le64(file) + 1);
    store_le64(file + 8, (uint64_t)minutes->after_ms);
    store_le64(file + 16, (uint64_t)minutes->jumped_ms);
    store_le64(file + 24, (uint64_t)minutes->until_ms);
    store_le32(file + CHECKSUM_AT, crc32c(0, file, CHECKSUM_AT));
    return fd_write_all_at(fd, (struct bytes){file, sizeof file}, 0);
}

bool minutes_take(int fd, uint64_t number)
{
    uint8_t bytes[8];
    store_le64(bytes, number);
    return fd_write_all_at(fd, (struct bytes){bytes, sizeof bytes}, TAKEN_AT);
}

bool minutes_write_repeats(int fd, struct second_pass repeats)
{
    uint8_t bytes[FILE_SIZE - REPEATS_AT];
    store_le64(bytes, (uint64_t)repeats.begin_ms);
    store_le64(bytes + 8, (uint64_t)repeats.end_ms);
    return fd_write_all_at(fd, (struct bytes){bytes, sizeof bytes}, REPEATS_AT);
}

struct second_pass minutes_read_repeats(int fd)
{
    uint8_t bytes[FILE_SIZE - REPEATS_AT];
    if (fd_read_full_at(fd, bytes, sizeof bytes, REPEATS_AT) != sizeof bytes)
        return (struct second_pass){0, 0};
    return (struct second_pass){(int64_t)load_le64(bytes), (int64_t)load_le64(bytes + 8)};
}

struct second_pass minutes_find_repeats(void)
{
    int fd = open(MINUTES_FILE, O_RDONLY | O_CLOEXEC);
    const struct second_pass repeats =
        minutes_stand_in(fd) != 0 ? minutes_read_repeats(fd) : (struct second_pass){0, 0};
    fd_close(&fd);
    return repeats;
}
