/* The kind of a SQL text: any text has one, and a statement before it never makes it simpler. */
#include <string.h>

#include "check.h"
#include "executor_sql/statement.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size), *longer = NULL;
    CHECK(text != NULL && asprintf(&longer, "SELECT 1;%s", text) > 0);
    for (int has_escapes = 0; has_escapes < 2; has_escapes++)
        CHECK(statement_read(longer, has_escapes).kind >= statement_read(text, has_escapes).kind);
    free(longer);
    free(text);
    return 0;
}
