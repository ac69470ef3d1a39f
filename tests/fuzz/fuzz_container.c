/* The first line is the name of an image, and a line of mountinfo. The rest is a file of logins, a helper's answer, and
 * the answer to a pull. */
#include <string.h>

#include "check.h"
#include "executor_container/login.h"
#include "executor_container/own_container.h"
#include "executor_container/pull_stream.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *image = strndup((const char *)data, size), *text = image, helper[HELPER_NAME_SIZE], masked[64];
    struct image_name name;
    struct login login = {.user = NULL};
    struct pull_stream stream = {.line = NULL};
    CHECK(image != NULL);
    image_name_parse(strsep(&text, "\n"), &name);
    char id[CONTAINER_ID_SIZE];
    if (own_container_id_in_line(image, id))
        CHECK(strspn(id, "0123456789abcdef") == CONTAINER_ID_SIZE - 1);
    if (text != NULL && (login_read_file(text, &name, &login, helper) == LOGIN_FOUND ||
                         login_read_answer(text, &login) == LOGIN_FOUND)) {
        char *header = login_header(&login, &name);
        CHECK(header != NULL && strpbrk(header, "\r\n") == NULL);
        login_mask(&login, header, text, masked, sizeof masked);
        free(header);
    }
    pull_stream_add(&stream, (const char *)data, size);
    pull_stream_end(&stream);
    pull_stream_deinit(&stream);
    login_deinit(&login);
    free(image);
    return 0;
}
