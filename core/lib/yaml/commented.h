/* Finds the cause of a usual mistake in a file of examples: a key is no longer a comment, but its parent still is. */
#ifndef CHRONOS_LIB_YAML_COMMENTED_H
#define CHRONOS_LIB_YAML_COMMENTED_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/buffer.h"

enum { COMMENTED_ADVICE_SIZE = 200 };

/* If the indentation puts this line (from 1) below a line such as "#shell:", writes what to do and returns true. */
bool yaml_explain_commented_parent(struct bytes text, uint32_t line, char out[COMMENTED_ADVICE_SIZE]);

#endif
