/* The executor `files`: a program that is part of Chronos, and whose description is built in. A command could do the
 * same, so each node and host that offers the shell executor offers this one too. */
#ifndef CHRONOS_LIB_PROGRAM_FILES_H
#define CHRONOS_LIB_PROGRAM_FILES_H

#include "lib/base/jobs/file_pattern.h"
#include "lib/plugin/program.h"

/* Describes the program in this directory of plugins; each run checks the file. Give the result to
 * plugin_registry_add or program_free. Blocks. */
must_use enum status files_program_new(const char *plugin_directory, struct program **ret, struct error *err);

#endif
