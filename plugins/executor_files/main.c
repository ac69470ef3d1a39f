/* chronos-list-files: the program of the executor `files` (core/lib/program/files.h). It reads its options as any
 * program executor does, and gives the output `list`. It prints one line at most: its error, or a warning. */
#include <errno.h>
#include <locale.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/fd.h"
#include "lib/base/jobs/file_pattern.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "listing.h"

enum { INPUT_BYTES_MAX = 8 << 20 };

static enum status read_input(cJSON **ret, struct error *err)
{
    auto_buffer struct buffer input = {.limit = INPUT_BYTES_MAX};
    const enum status status = fd_read_to_end(STDIN_FILENO, &input);
    if (status != STATUS_OK || input.size == 0)
        return error_set(err, STATUS_INVALID, "only the executor files starts this program, with JSON as its input");
    return json_parse(input.data, input.size, ret, err);
}

/* A check has no file for outputs. */
static enum status give_list(struct bytes list, struct error *err)
{
    const char *path = getenv("CHRONOS_OUTPUTS");
    if (path == NULL)
        return STATUS_OK;

    FILE *file = fopen(path, "ae");
    if (file == NULL)
        return error_set_errno(err, STATUS_IO, errno, "cannot open the file for outputs");

    const bool is_written = fprintf(file, FILES_OUTPUT "=%s\n", (const char *)list.data) > 0;
    if (fclose(file) != 0 || !is_written)
        return error_set_errno(err, STATUS_IO, errno, "cannot write the list");
    return STATUS_OK;
}

static enum status list_files(struct listing *listing, struct error *err)
{
    auto_json cJSON *input = NULL;
    TRY(read_input(&input, err));
    TRY(listing_make(json_get_text(json_get(input, "options"), "pattern"), FILES_LISTED_MAX, listing, err));
    return give_list(buffer_bytes(&listing->json), err);
}

int main(void)
{
    (void)setlocale(LC_CTYPE, "C.UTF-8"); /* Without it, "?" matches one byte of a character. */

    struct listing listing = {.json = {.limit = RUN_LISTS_BYTES_MAX}, .warning = {.limit = ERROR_MESSAGE_SIZE}};
    struct error err;
    const enum status status = list_files(&listing, &err);
    if (status != STATUS_OK)
        (void)fprintf(stderr, "%s\n", err.message);
    else if (listing.warning.size > 0)
        (void)fprintf(stderr, "%s\n", listing.warning.data);

    buffer_deinit(&listing.json);
    buffer_deinit(&listing.warning);
    return status == STATUS_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
