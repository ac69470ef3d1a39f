#include "lib/program/files.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/program/description.h"

static const char description[] =
    "id: " FILES_EXECUTOR "\n"
    "summary: Lists the files of a directory\n"
    "version: \"" CHRONOS_VERSION "\"\n"
    "program: chronos-list-files\n"
    "check: --check\n"
    "error: last_line\n"
    "options:\n"
    "  pattern:\n"
    "    required: true\n"
    "    limits: 1..4096\n"
    "    values: text\n"
    "    help: Absolute path with wildcards in its last part, such as /srv/incoming/*.csv.\n";

enum status files_program_new(const char *plugin_directory, struct program **ret, struct error *err)
{
    /* The check of a program follows no symbolic link. Without the directory, that check says what is missing. */
    auto_free char *resolved = realpath(plugin_directory, NULL);
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/" FILES_PLUGIN, resolved != NULL ? resolved : "");

    struct program *program = NULL;
    TRY(program_parse(path, (struct bytes){description, strlen(description)}, &program, err));
    program->component.shorthand = FILES_EXECUTOR;
    program->component.plugin_name = FILES_PLUGIN;
    program->warns_with_output = true;
    *ret = program;
    return STATUS_OK;
}
