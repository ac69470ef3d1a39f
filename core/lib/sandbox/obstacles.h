/* Finds what works under cron but not in a sandbox, and describes it. Pure. */
#ifndef CHRONOS_LIB_SANDBOX_OBSTACLES_H
#define CHRONOS_LIB_SANDBOX_OBSTACLES_H

#include "lib/base/limits.h"
#include "lib/sandbox/remedy.h"
#include "lib/sandbox/sandbox.h"

/* Each message of a node about its sandbox has these words. */
#define SANDBOX_WORDS "the sandbox of "

enum obstacle_kind {
    OBSTACLE_READ_ONLY = SANDBOX_READ_ONLY,
    OBSTACLE_OWN = SANDBOX_OWN,
    OBSTACLE_HIDDEN = SANDBOX_HIDDEN,
    OBSTACLE_PRIVILEGES,
    OBSTACLE_MAIL,
    OBSTACLE_ADMINISTRATION, /* some uses of the program work, so its sentence lacks SANDBOX_WORDS */
    OBSTACLE_ROOT_FILES,     /* a copy of a folder such as /etc; it works if it excludes enough files */
    OBSTACLE_KINDS
};

struct obstacle {
    bool is_found;
    char shown[COMMAND_WORD_SIZE];  /* the path or program as the user wrote it */
    char folder[COMMAND_WORD_SIZE]; /* the directory of that path; "": not known */
};

enum { NEEDED_FILES_MAX = 16 };

/* What the job's user must be allowed to do, even outside the sandbox. */
struct needs {
    struct needed_file {
        char path[COMMAND_WORD_SIZE];
        bool is_written;
    } files[NEEDED_FILES_MAX];
    int file_count;
    bool has_unknown; /* there are further needs, which only root is sure to meet */
    bool has_root;    /* the command administers the machine */
};

/* The first obstacle of each kind. */
struct obstacles {
    struct obstacle of[OBSTACLE_KINDS];
    struct needs needs;
    /* From the command, for error messages without an absolute path; "": not known. */
    char directory[COMMAND_WORD_SIZE], database[COMMAND_WORD_SIZE];
    struct remedy remedy; /* the node sets it, from `needs` */
    bool is_denied;       /* the output has "Permission denied" */
    bool is_file_denied;  /* and that is not about a login with ssh */
    int lookups;          /* after SANDBOX_LOOKUPS_MAX, further paths are ignored */
};

/* These add to `obstacles`. `home` and `cwd` may be NULL. */
void obstacles_in_command(const struct sandbox *sandbox, const char *command, const char *home, const char *cwd,
                          struct obstacles *obstacles);
void obstacles_in_folder(const struct sandbox *sandbox, const char *cwd, struct obstacles *obstacles);
void obstacles_in_variable(const struct sandbox *sandbox, const char *value, struct obstacles *obstacles);
/* Reads the error messages of programs in English. */
void obstacles_in_output(const struct sandbox *sandbox, struct bytes output, struct obstacles *obstacles);
/* Replaces each path that the text `known` lacks by its folder, its mount point or a phrase. The output may be secret.
 */
void obstacles_conceal(const struct sandbox *sandbox, const char *known, struct obstacles *obstacles);

/* Appends one sentence. */
void obstacle_describe(const struct sandbox *sandbox, enum obstacle_kind kind, const struct obstacles *obstacles,
                       struct buffer *out);

#endif
