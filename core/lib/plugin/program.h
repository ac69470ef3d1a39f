/* Executors that are a program (docs/reference/program-executors.md). Their component has options and no code: the
 * shell executor starts each run as a command. lib/program/description.h makes them from their YAML file. */
#ifndef CHRONOS_LIB_PLUGIN_PROGRAM_H
#define CHRONOS_LIB_PLUGIN_PROGRAM_H

#include <sys/stat.h>

#include "lib/base/file.h"
#include "lib/options/schema.h"
#include "lib/plugin/program_kind.h"
#include "lib/plugin/registry.h"

enum {
    PROGRAM_WORD_SIZE = 64,
    PROGRAM_SUMMARY_SIZE = 512,
    PROGRAM_SHA256_SIZE = 65,
    PROGRAM_INPUT_MAX = 8 << 20,
    PROGRAM_EXIT_UNSURE = 75, /* of a check that cannot tell; EX_TEMPFAIL of sysexits.h */
};

/* The group of options that every program has. The shell executor gets them, and the program does not. */
#define PROGRAM_LIMITS_PREFIX "limits."
/* Every program also has this option, RUN_AS_OPTION, and does not get it either. */
extern const struct chronos_option program_run_as_option;

/* One allocation. The component is first, so a registry that owns it frees all of it. */
struct program {
    struct plugin_component component;
    char id[PROGRAM_WORD_SIZE], version[PROGRAM_WORD_SIZE], summary[PROGRAM_SUMMARY_SIZE];
    char description_path[FILE_PATH_SIZE];
    char directory[FILE_PATH_SIZE]; /* of the description */
    char path[FILE_PATH_SIZE];
    char sha256[PROGRAM_SHA256_SIZE];       /* of the file at `path`; "": any */
    char check_argument[PROGRAM_WORD_SIZE]; /* "": the program does not check its target */
    enum program_kind kind;
    bool reports_last_line; /* `error: last_line` */
    bool warns_with_output; /* only `files`: the last line of a success is its warning */
    /* On a node that offers no shell executor to jobs: the one that starts this program. Borrowed; otherwise NULL. */
    const struct plugin_component *hidden_shell;
};

/* Returns a program with empty texts and without a schema. NULL: out of memory. */
struct program *program_new(void);
void program_free(struct program *program); /* unless a registry has it; accepts NULL */
/* Returns the program of a component; NULL if the component is of another kind, or NULL. */
const struct program *program_of(const struct plugin_component *component);

/* Reads a description after the checks of plugin_load, whose arguments it takes. `ret_path` gets the absolute path. */
must_use enum status program_read_description(const char *directory, const char *file, const char *sha256,
                                              struct buffer *out, char ret_path[FILE_PATH_SIZE], struct error *err);
/* Gives the program's file the same checks. `*hashed` describes the file whose sha256 was right the last time, which
 * is not read again; start with zeros. Blocks. */
must_use enum status program_verify(const struct program *program, struct stat *hashed, struct error *err);

/* Converts the options of a node or agent (NULL: {}). INVALID if one has a reference to a secret. */
must_use enum status program_node_params(const struct program *program, const cJSON *options, struct plugin_params *ret,
                                         struct error *err);
/* Appends the JSON object for the program's standard input. It has secrets. Check out->failed. */
void program_input_write(const struct program *program, const struct plugin_params *of_node,
                         const struct chronos_run *run, struct buffer *out);

#endif
