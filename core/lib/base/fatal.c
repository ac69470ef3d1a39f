#include "lib/base/fatal.h"

#include <unistd.h>

#include "lib/base/logging.h"

_Noreturn void fatal(const char *what, const struct error *err)
{
    LOG_ERROR("fatal: stopping now", LOG_STRING("what", what), LOG_STRING("error", err != NULL ? err->message : ""));
    _exit(err != NULL && err->code == STATUS_CORRUPT ? EXIT_DATA : EXIT_DISK);
}
