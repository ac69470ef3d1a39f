/* The file through which a supervisor passes recent output to the keeper. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "agent/supervisor/recent.h"
#include "lib/base/cleanup.h"

enum { LIMIT = 1000, RING_SIZE = LIMIT / 2, HEADER_SIZE = 56, FILE_MAX = 64 + RING_SIZE, WRITE_MAX = 1500 };

struct slot {
    struct capture_budget budget;
    struct capture *capture;
    struct recent_file file;
    int fd;
};

static const struct id run = {{7}};

static void open_slot(struct slot *slot)
{
    struct error err;
    *slot = (struct slot){.budget.limit_bytes = LIMIT + LIMIT,
                          .file = {.execution = run, .attempt = 1, .ring_size = RING_SIZE},
                          .fd = memfd_create("recent", MFD_CLOEXEC)};
    assert_int_equal(capture_new(&slot->budget, LIMIT, 0, &slot->capture, &err), STATUS_OK);
}

static void close_slot(struct slot *slot)
{
    capture_unref(slot->capture);
    assert_int_equal(close(slot->fd), 0);
}

static char byte_at(uint64_t position)
{
    return (char)('!' + position * 2654435761U / 7 % 90);
}

static void print(struct slot *slot, size_t size)
{
    char data[WRITE_MAX];
    for (size_t i = 0; i < size; i++)
        data[i] = byte_at(capture_total(slot->capture) + i);
    assert_int_not_equal(capture_append(slot->capture, 0, 0, data, size), STATUS_NOT_FOUND);

    /* The ring of a capture is a little larger than that of the file. */
    recent_file_write(slot->fd, &slot->file, slot->capture);
    recent_file_write(slot->fd, &slot->file, slot->capture);
}

static size_t readable(const struct slot *slot, const struct id *execution, uint32_t attempt)
{
    auto_buffer struct buffer piece = {.limit = LIMIT};
    (void)recent_file_read(slot->fd, execution, attempt, 0, piece.limit, &piece);
    return piece.size;
}

/* In odd seeds the job can be faster than the keeper. In the others, the keeper must miss no byte. */
static void test_the_keeper_reads_up_to_the_newest_byte(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 200; seed++) {
        unsigned random = seed;
        struct slot slot;
        open_slot(&slot);
        for (uint64_t seen = RING_SIZE; capture_total(slot.capture) < 6000;) {
            print(&slot, 1 + (size_t)rand_r(&random) % (seed % 2 == 1 ? WRITE_MAX : RING_SIZE));
            assert_true(lseek(slot.fd, 0, SEEK_END) <= FILE_MAX);

            while (seen < capture_total(slot.capture)) {
                auto_buffer struct buffer piece = {.limit = 1 + (size_t)rand_r(&random) % 700};
                const uint64_t end = recent_file_read(slot.fd, &run, 1, seen, piece.limit, &piece);
                assert_true(piece.size > 0 && end - piece.size >= seen);
                assert_true(seed % 2 == 1 || end - piece.size == seen);
                for (size_t i = 0; i < piece.size; i++)
                    assert_int_equal(piece.data[i], byte_at(end - piece.size + i));
                seen = end;
            }
        }
        close_slot(&slot);
    }
}

static void test_a_foreign_or_damaged_file_gives_nothing(void **state)
{
    (void)state;
    struct slot slot;
    open_slot(&slot);
    print(&slot, RING_SIZE + 100);
    assert_int_equal(readable(&slot, &run, 1), 100);
    assert_int_equal(readable(&slot, &run, 2), 0);
    assert_int_equal(readable(&slot, &(struct id){{8}}, 1), 0);

    for (off_t at = 0; at < HEADER_SIZE; at++) {
        char byte = 0;
        assert_int_equal(pread(slot.fd, &byte, 1, at), 1);
        assert_int_equal(pwrite(slot.fd, &(char){(char)(byte ^ 1)}, 1, at), 1);
        assert_int_equal(readable(&slot, &run, 1), 0);
        assert_int_equal(pwrite(slot.fd, &byte, 1, at), 1);
    }

    recent_file_clear(slot.fd, &slot.file);
    assert_int_equal(lseek(slot.fd, 0, SEEK_END), 0);
    assert_int_equal(readable(&slot, &run, 1), 0);
    close_slot(&slot);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_keeper_reads_up_to_the_newest_byte),
        cmocka_unit_test(test_a_foreign_or_damaged_file_gives_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
