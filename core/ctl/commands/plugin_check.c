/* plugin check: executes chronos-plugin-check, which belongs to the development package. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/invocation.h"
#include "ctl/commands/commands.h"
#include "lib/base/file.h"

static const char program[] = "chronos-plugin-check";

/* These have the same names in both programs. */
static const char *const texts[] = {"--component", "--include", "--seed"};
static const char *const lists[][2] = {{"config", "--job"}, {"option", "--option"}}; /* ours, and the checker's */

enum { WORDS_EXTRA = 16 };

struct words {
    const char **items; /* NULL-terminated, borrowed */
    size_t count;
};

static void add(struct words *words, const char *name, const char *value)
{
    words->items[words->count++] = name;
    if (value != NULL)
        words->items[words->count++] = value;
}

static void fill(struct words *words, const struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *value;
    add(words, program, NULL);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if ((value = arguments_text(arguments, texts[i] + 2)) != NULL)
            add(words, texts[i], value);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        for (size_t cursor = 0; (value = arguments_next(arguments, lists[i][0], &cursor)) != NULL;)
            add(words, lists[i][1], value);
    if (arguments_switch(arguments, "strict", false))
        add(words, "--strict", NULL);
    if (invocation->format == FORMAT_JSON)
        add(words, "--json", NULL);
    add(words, "--", arguments->operands[0]);
}

/* Runs the checker beside this program, which has the same version, or else that of $PATH. Returns only on failure. */
static void become(const char **words)
{
    char path[FILE_PATH_SIZE];
    ssize_t size = readlink("/proc/self/exe", path, sizeof path - sizeof program);
    char *const *arguments = (char *const *)(uintptr_t)words;
    if (size > 0) {
        path[size] = '\0';
        char *slash = strrchr(path, '/');
        memcpy(slash + 1, program, sizeof program);
        (void)execv(path, arguments);
    }
    (void)execvp(program, arguments);
}

static int run_plugin_check(struct invocation *invocation)
{
    struct words words = {.items = calloc(2 * invocation->arguments.given_count + WORDS_EXTRA, sizeof *words.items)};
    if (words.items == NULL)
        return complain_no_memory();
    fill(&words, invocation);
    become(words.items);
    if (errno == ENOENT)
        complain(NULL,
                 "chronos-plugin-check is not installed; install the package chronos-dev (chronos-devel for rpm)");
    else
        complain(program, "%s", strerror(errno));
    free(words.items);
    return EXIT_CODE_REFUSED;
}

static const struct flag plugin_check_flags[] = {
    {"config", 0, FLAG_LIST, "JSON",
     "job config that succeeds; a second one must write a line and run until cancelled"},
    {"option", 0, FLAG_LIST, "KEY=VALUE", "configuration of the plugin on the node; repeatable"},
    {"component", 0, FLAG_TEXT, "ID", "executor or storage backend to check (default: the first one)"},
    {"include", 0, FLAG_TEXT, "REGEX", "only the cases whose names match"},
    {"seed", 0, FLAG_TEXT, "N", "random seed, to repeat an earlier check"},
    {"strict", 0, FLAG_SWITCH, NULL, "a case that is skipped counts as failed"},
    END_OF_FLAGS,
};

const struct command command_plugin_check = {
    .group = "plugin",
    .name = "check",
    .operands = "FILE",
    .operands_min = 1,
    .operands_max = 1,
    .flags = plugin_check_flags,
    .run = run_plugin_check,
    .summary = "Test your own plugin against the plugin contract",
    .examples =
        "chronosctl plugin check ./storage_mine.so\n"
        "chronosctl plugin check ./executor_mine.so --config '{\"name\": \"reader\"}' --config '{\"delay\": \"1h\"}'\n",
    .details =
        "It needs no server, but it needs the package chronos-dev. An executor runs the configs of --config some\n"
        "hundred times, so name a test server in them. The exit code is 1 if a case failed.\n",
};
