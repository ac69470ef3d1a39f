#include "lib/program/files.h"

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
    TRY(program_parse_bundled(plugin_directory, FILES_PLUGIN, description, ret, err));
    (*ret)->warns_with_output = true;
    return STATUS_OK;
}
