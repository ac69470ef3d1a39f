/* Complete reads and writes. The linker replaces read and write: they move 3 bytes, and each second call is
 * interrupted.
 */
#include <errno.h>
#include <sys/mman.h>

#include "check.h"
#include "lib/base/fd.h"

ssize_t __real_read(int fd, void *out, size_t size);
ssize_t __wrap_read(int fd, void *out, size_t size);
ssize_t __real_write(int fd, const void *data, size_t size);
ssize_t __wrap_write(int fd, const void *data, size_t size);

static bool is_interrupted(void)
{
    static unsigned calls;
    errno = EINTR;
    return calls++ % 2 == 0;
}

ssize_t __wrap_read(int fd, void *out, size_t size)
{
    return is_interrupted() ? -1 : __real_read(fd, out, size < 3 ? size : 3);
}

ssize_t __wrap_write(int fd, const void *data, size_t size)
{
    return is_interrupted() ? -1 : __real_write(fd, data, size < 3 ? size : 3);
}

static int open_digits(void)
{
    const int fd = memfd_create("digits", MFD_CLOEXEC);
    assert_true(fd_write_all(fd, (struct bytes){"0123456789", 10}));
    assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
    return fd;
}

static void test_only_the_end_gives_fewer_bytes(void **state)
{
    const int fd = open_digits();
    char text[8];
    (void)state;
    assert_int_equal(fd_read_full(fd, text, 8), 8);
    assert_memory_equal(text, "01234567", 8);
    assert_true(fd_write_all_at(fd, (struct bytes){"ab", 2}, 5));
    assert_int_equal(fd_read_full_at(fd, text, 8, 4), 6);
    assert_memory_equal(text, "4ab789", 6);
    assert_int_equal(fd_read_full(fd, text, 8), 2);
    assert_int_equal(fd_read_full_at(fd, text, 8, UINT64_MAX), -1);
    assert_false(fd_write_all_at(fd, (struct bytes){"ab", 2}, UINT64_MAX));
    assert_int_equal(close(fd), 0);
}

static void test_limit_of_the_buffer(void **state)
{
    (void)state;
    for (size_t limit = 9; limit <= 11; limit++) {
        const int fd = open_digits();
        struct buffer text;
        buffer_init(&text, limit);
        assert_int_equal(fd_read_to_end(fd, &text), limit < 10 ? STATUS_TOO_LARGE : STATUS_OK);
        assert_string_equal(text.data, limit < 10 ? "012345678" : "0123456789");
        buffer_deinit(&text);
        assert_int_equal(close(fd), 0);
    }
}

static void test_errors_keep_errno(void **state)
{
    struct buffer text;
    (void)state;
    buffer_init(&text, 10);
    assert_int_equal(fd_read_to_end(-1, &text), STATUS_IO);
    assert_int_equal(errno, EBADF);
    assert_false(fd_write_all(-1, (struct bytes){"a", 1}));
    assert_int_equal(errno, EBADF);
    buffer_deinit(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_the_end_gives_fewer_bytes),
                                       cmocka_unit_test(test_limit_of_the_buffer),
                                       cmocka_unit_test(test_errors_keep_errno)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
