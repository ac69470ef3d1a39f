/* Any bytes as the crontab of --jobs. */
#include "check.h"

#include "../unit/crontab/dialect_laws.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    (void)check_dialects((struct bytes){data, size});
    return 0;
}
