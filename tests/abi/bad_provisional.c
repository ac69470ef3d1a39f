/* Built from the headers before ABI 1.0. */
#define BAD_FEATURES (CHRONOS_FEATURE_PROVISIONAL | UINT64_C(1) << 32)
#include "bad_plugin.h"
