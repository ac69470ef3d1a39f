/* Reads the YAML file that describes an executor which is a program (docs/reference/program-executors.md). */
#ifndef CHRONOS_LIB_PROGRAM_DESCRIPTION_H
#define CHRONOS_LIB_PROGRAM_DESCRIPTION_H

#include "lib/plugin/program.h"

enum { PROGRAM_DESCRIPTION_MAX = 256 << 10 };

bool program_is_description(const char *file); /* by its name, which ends in .yaml or .yml */

/* Converts the text of the file at the absolute `path`. No I/O. An error begins with the path and the line. */
must_use enum status program_parse(const char *path, struct bytes text, struct program **ret, struct error *err);
/* Converts the built-in description of a program of Chronos in this directory of plugins; each run checks the file. Its
 * id is also its shorthand. `plugin` is a literal. Give the result to plugin_registry_add or program_free. Blocks. */
must_use enum status program_parse_bundled(const char *directory, const char *plugin, const char *description,
                                           struct program **ret, struct error *err);
/* Reads a description, and checks it and its program as plugin_load checks a file. It takes the same arguments, and
 * runs no code of the program. Give the result to plugin_registry_add or program_free. Blocks. */
must_use enum status program_load(const char *directory, const char *file, const char *sha256, struct program **ret,
                                  struct error *err);

#endif
