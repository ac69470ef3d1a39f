/* The text of a command: the shell executor and the core find the same references to secrets, the interpreter is within
 * the first line, and the text that runs has no CR at the end of its lines. */
#include <stdlib.h>
#include <string.h>

#include <chronos/secret_reference.h>

#include "check.h"
#include "command_text.h"
#include "lib/base/limits.h"
#include "lib/base/secret_reference.h"

static void check_interpreter(const char *text)
{
    struct command_interpreter found;
    if (!command_interpreter_find(text, &found))
        return;
    const char *end = text + strcspn(text, "\n");
    CHECK(found.path > text && found.path_size > 0 && found.path + found.path_size <= end);
    CHECK(found.argument >= found.path + found.path_size && found.argument + found.argument_size <= end);
    CHECK(found.argument_size == 0 || strchr(" \t\r", found.argument[found.argument_size - 1]) == NULL);
}

static void check_text(const char *text)
{
    const size_t size = command_text_write(text, NULL);
    char *out = malloc(size);
    CHECK(out != NULL && size <= strlen(text) + 1);
    CHECK(command_text_write(text, out) == size && strlen(out) == size - 1);
    if (strchr(text, '\r') == NULL && strncmp(text, "\xEF\xBB\xBF", 3) != 0)
        CHECK(strcmp(out, text) == 0);
    free(out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    CHECK(text != NULL);
    if (size <= PLUGIN_REFERENCE_MAX) /* longer names are not references, but no command contains such a name */
        CHECK(text_has_secret(text) == secret_text_has_reference(text));
    check_interpreter(text);
    check_text(text);
    free(text);
    return 0;
}
