#include "lib/shell/named_paths.h"

#include <stdio.h>

static bool has_file_ending(const char *text)
{
    const char *dot = strrchr(text, '.');
    return dot != NULL &&
           command_is_among(dot + 1, " cfg conf csv env gz ini jar js json log mjs php pl py rb sh sql tar "
                                     "tgz toml ts txt xml yaml yml zip ");
}

/* Most arguments that are not absolute are no paths. */
static bool is_path(const struct named_paths *found, const struct command_use *use)
{
    static const char first_is_file[] = " . source sh bash dash ash ksh zsh python python2 python3 perl php ruby node "
                                        "java Rscript find cat tar cp ln rsync ls du gzip gunzip xz unzip ";
    const char *text = use->text;
    const size_t dots = strspn(text, ".");
    if (text[0] == '/' || ((dots == 1 || dots == 2) && (text[dots] == '/' || text[dots] == '\0')))
        return true;
    /* An option, an address, a value from a secret, or a number. */
    if (text[0] == '-' || strpbrk(text, ":\xff") != NULL ||
        (!use->is_pattern && text[strspn(text, "0123456789")] == '\0'))
        return false;
    return use->kind != USE_NAMED || use->is_pattern ||
           (strpbrk(text, " \n(;") == NULL &&
            (has_file_ending(text) || (found->argument_count == 1 && command_is_among(found->program, first_is_file))));
}

static const char *take_program(struct named_paths *found, const struct command_use *use)
{
    static const char of_projects[] =
        " alembic bundle cargo composer dbt gradle make mvn npm npx pipenv pnpm poetry rails rake terraform uv yarn ";
    (void)snprintf(found->program, sizeof found->program, "%s", command_base_name(use->text));
    found->argument_count = 0;

    const bool is_relative = strchr(use->text, '/') != NULL && use->path[0] != '/';
    const bool needs_project = !found->has_moved && command_is_among(found->program, of_projects);
    return is_relative || needs_project ? use->text : NULL;
}

const char *named_paths_take(struct named_paths *found, const struct command_use *use)
{
    if (use->kind == USE_PROGRAM)
        return take_program(found, use);

    found->argument_count++;
    found->has_moved |= use->kind == USE_FOLDER;
    if (!is_path(found, use))
        return NULL;
    return use->path[0] != '\0' ? use->path : "*";
}

struct directory_search {
    struct named_paths paths;
    bool has_left, is_needed;
};

/* After `cd "$APP"`, the directory is not known, but it is not the first one either. */
static void look_at_use(void *arg, const struct command_use *use)
{
    struct directory_search *search = arg;
    search->has_left |= use->kind == USE_PROGRAM && command_is_among(search->paths.program, " cd pushd ");

    const char *path = named_paths_take(&search->paths, use);
    if (path != NULL && !search->has_left)
        search->is_needed |= use->kind == USE_PROGRAM || path[0] != '/';
}

bool command_needs_directory(const char *command)
{
    struct directory_search search = {.is_needed = false};
    command_uses_find(command, &(struct command_reader){.found = look_at_use, .arg = &search, .wants_relative = true});
    return search.is_needed;
}
