/* The executor `ssh`: a program that is part of Chronos, and whose description is built in. */
#ifndef CHRONOS_LIB_PROGRAM_SSH_H
#define CHRONOS_LIB_PROGRAM_SSH_H

#include "lib/base/jobs/ssh_target.h"
#include "lib/plugin/program.h"

/* As program_parse_bundled. */
must_use enum status ssh_program_new(const char *plugin_directory, struct program **ret, struct error *err);

#endif
