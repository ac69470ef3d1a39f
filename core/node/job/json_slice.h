/* The functions are in lib/base; include that header in new files. */
#ifndef CHRONOS_NODE_JOB_JSON_SLICE_H
#define CHRONOS_NODE_JOB_JSON_SLICE_H

#include "lib/base/text/json_slice.h"

#endif
