#include "lib/shell/unset.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/map.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/variables.h"

enum { NAME_SIZE = 128 };

struct search {
    const struct script_origin *origin;
    struct map set; /* the names that the script has set so far; it owns them */
    struct buffer *out;
    enum unset result;
};

bool shell_sets_variable(const char *name, size_t size)
{
    char text[NAME_SIZE];
    (void)snprintf(text, sizeof text, "%.*s", (int)size, name);
    return strncmp(text, "BASH", strlen("BASH")) == 0 ||
           command_is_among(text,
                            " _ EPOCHREALTIME EPOCHSECONDS EUID FUNCNAME GROUPS IFS LINENO OLDPWD OPTARG OPTERR "
                            "OPTIND OSTYPE PIPESTATUS PPID PS1 PS2 PS4 PWD RANDOM REPLY SECONDS SHELLOPTS SHLVL UID ");
}

static bool is_set(const struct search *search, const char *name, size_t size)
{
    if (shell_sets_variable(name, size) || map_get(&search->set, name, size) != NULL)
        return true;

    char text[NAME_SIZE] = "";
    memcpy(text, name, size < sizeof text ? size : 0);
    return search->origin->sets(search->origin->arg, text);
}

static enum status remember(struct search *search, const char *name, size_t size)
{
    char *copy = strndup(name, size);
    if (copy == NULL)
        return STATUS_NO_MEMORY;

    const enum status status = map_put(&search->set, copy, size, copy, NULL);
    if (status != STATUS_OK)
        free(copy);
    return status;
}

/* Stops at the first variable from outside. */
static bool visit_variable(void *arg, enum variable_use use, const char *name, size_t size)
{
    struct search *search = arg;
    if (use == VARIABLES_LOADED)
        return search->origin->lacks_loaded_files;
    if (use == VARIABLES_UNREAD) {
        search->result = UNSET_UNREAD;
        return false;
    }
    if (is_set(search, name, size))
        return true;
    if (use == VARIABLE_SET) {
        search->out->failed = remember(search, name, size);
        return search->out->failed == STATUS_OK;
    }

    buffer_append(search->out, name, size);
    search->result = UNSET_FOUND;
    return false;
}

enum unset script_find_unset(const char *script, const struct script_origin *origin, struct buffer *out)
{
    struct search search = {.origin = origin, .out = out};
    map_init(&search.set);
    script_visit_variables(script, visit_variable, &search);

    uint32_t cursor = 0;
    for (char *name = map_next(&search.set, &cursor); name != NULL; name = map_next(&search.set, &cursor))
        free(name);
    map_deinit(&search.set);
    return search.result;
}
