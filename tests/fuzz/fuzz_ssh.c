/* The parsers of the executor `ssh`: host keys, the stream of the target, and the result line. The last two must give
 * the same result however the input is split. */
#include <limits.h>

#include "check.h"
#include "exec/attempt/program_result.h"
#include "executor_ssh/stream.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/ssh_target.h"

static void check_host_keys(const char *text)
{
    struct ssh_host_key key;
    while (ssh_host_key_next(&text, &key)) {
        if (key.is_valid) /* Nothing else may reach the file of known hosts. */
            CHECK(strcspn(key.type.data, " \t\r\n") == key.type.size &&
                  strcspn(key.key.data, " \t\r\n") == key.key.size);
        CHECK(key.is_valid || !ssh_host_key_names(&key, "db1"));
        while (key.hosts.size > 0)
            (void)ssh_hosts_take(&key.hosts);
    }
}

/* Appends the output, and a note for each marker. The input arrives in pieces of `step` bytes. */
static void read_stream(const uint8_t *data, size_t size, size_t step, struct buffer *out)
{
    for (size_t handled = 0, arrived = 0; handled < size;) {
        const struct bytes input = {data + handled, arrived - handled};
        const struct piece piece = stream_first_piece(input, MARK_START "ssh 1 ", arrived == size);
        CHECK(piece.size <= input.size && piece.size <= PIPE_BUF);
        CHECK((piece.size == 0) == (piece.kind == PIECE_INCOMPLETE));
        if (piece.kind == PIECE_INCOMPLETE) {
            CHECK(arrived < size);
            arrived = size - arrived > step ? arrived + step : size;
        } else if (piece.kind == PIECE_OUTPUT) {
            buffer_append(out, input.data, piece.size);
        } else {
            buffer_appendf(out, "<%d %d>", (int)piece.kind, piece.exit_code);
        }
        handled += piece.size;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    auto_free char *text = strndup((const char *)data, size);
    if (text != NULL)
        check_host_keys(text);

    auto_buffer struct buffer whole = {.limit = SIZE_MAX / 2}, split = {.limit = SIZE_MAX / 2};
    read_stream(data, size, size, &whole);
    read_stream(data, size, 1 + data[0] % 7, &split);
    CHECK(whole.size == split.size && memcmp(whole.data, split.data, whole.size) == 0);

    struct last_line at_once = {.size = 0}, by_byte = {.size = 0};
    last_line_read(&at_once, (struct bytes){data, size});
    for (size_t i = 0; i < size; i++)
        last_line_read(&by_byte, (struct bytes){data + i, 1});
    CHECK(at_once.size == by_byte.size && memcmp(at_once.start, by_byte.start, sizeof at_once.start) == 0);
    return 0;
}
