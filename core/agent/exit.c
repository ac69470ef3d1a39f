#include "agent/exit.h"

#include <stdarg.h>
#include <stdio.h>

#include "agent/text.h"
#include "lib/base/error.h"

int complain(int code, const char *format, ...)
{
    char text[2 * ERROR_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    text_make_printable(text);
    (void)fprintf(stderr, "chronos agent: %s\n", text);
    return code;
}
