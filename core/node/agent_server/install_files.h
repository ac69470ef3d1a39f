/* The files with which a bare host installs the agent: install.sh and the agent's archives, in
 * agents.install_directory. Other files of that folder stay private. Any thread; the functions block. */
#ifndef CHRONOS_NODE_AGENT_SERVER_INSTALL_FILES_H
#define CHRONOS_NODE_AGENT_SERVER_INSTALL_FILES_H

#include <stdint.h>

#include "lib/base/error.h"

#define INSTALL_PATH "/install" /* of the files on the agents' port */
#define INSTALL_SCRIPT "install.sh"
enum { INSTALL_NAME_SIZE = 96, INSTALL_ARCHIVES_SIZE = 512, INSTALL_DIGEST_TEXT_SIZE = 65 };

/* Opens a regular file, and follows no symbolic link. NOT_FOUND also for each other name; IO: see `err`. */
must_use enum status install_file_open(const char *directory, const char *name, int *ret_fd, uint64_t *ret_size,
                                       struct error *err);

struct install_files {
    char sha256[INSTALL_DIGEST_TEXT_SIZE]; /* of the script, which has the checksums of the archives */
    char archives[INSTALL_ARCHIVES_SIZE];  /* those that the script names and the folder has, with commas */
};
/* Fails unless the folder has the script and one of its archives; `err` says what to do. */
must_use enum status install_files_read(const char *directory, struct install_files *ret, struct error *err);

#endif
