/* Random commands: lib/shell names the same programs that dash and bash start, and the probe misses none of them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/sandbox/probe.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/script.h"
#include "lib/shell/shell_options.h"
#include "../base/check.h"

#define PICK(array) ((array)[(size_t)lrand48() % (sizeof(array) / sizeof *(array))])

enum { PROGRAMS = 8, TEXT_SIZE = 4096, COMMANDS = 3 };

/* The stand-ins are ./p0 to ./p7. */
static unsigned bit_of(const char *path)
{
    const char *name = command_base_name(path);
    const bool is_stand_in = name[0] == 'p' && strlen(name) == 2;
    return is_stand_in ? 1U << (name[1] - '0') : 0;
}

static int run(const char *shell, const char *text)
{
    const pid_t child = fork();
    if (child == 0) {
        if (freopen("/dev/null", "w", stdout) != NULL)
            execl(shell, shell, "-c", text, NULL);
        _exit(EXIT_FAILURE);
    }

    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    return WEXITSTATUS(status);
}

static unsigned started_by(const char *shell, const char *text)
{
    assert_int_equal(run(shell, text), 0);

    unsigned started = 0;
    for (char mark[] = "p0.ran"; mark[1] < '0' + PROGRAMS; mark[1]++)
        if (unlink(mark) == 0)
            started |= 1U << (mark[1] - '0');
    return started;
}

/* p7 appears only where it is no program. */
static void write_command(struct buffer *out)
{
    static const char *const fronts[] = {"", "", "A=./p7 ", "2>/dev/null ", "command "};
    static const char *const wrappers[] = {"",
                                           "",
                                           "nice -n 5 ",
                                           "nice -10 ",
                                           "env A=p7 ",
                                           "timeout -s KILL 1h ",
                                           "timeout --kill-after=1h 1h ",
                                           "stdbuf -oL -e 0 ",
                                           "flock -sw 9 ./p7 ",
                                           "/usr/bin/env -- ",
                                           "setsid -w "};
    static const char *const rests[] = {"", " ./p7", " -c ./p7", " 'a; ./p7'", " \"| ./p7\"", " \\; ./p7", " <p7 2>&1"};
    static const char *const joints[] = {"; ", " && ", " | ", "\n", " # ; ./p7\n", " &&\n", " <<E\n./p7\nE\n"};

    static const char *const groups[][2] = {{"", ""}, {"", ""}, {"( ", " )"}, {"{ ", "; }"}};

    for (int i = 0; i < COMMANDS; i++) {
        const char *const *group = PICK(groups);
        buffer_append_string(out, i > 0 ? PICK(joints) : "");
        buffer_append_string(out, group[0]);
        buffer_append_string(out, PICK(fronts));
        buffer_append_string(out, PICK(wrappers));
        buffer_append_string(out, PICK(wrappers));
        buffer_appendf(out, "./p%ld", lrand48() % (PROGRAMS - 1));
        buffer_append_string(out, PICK(rests));
        buffer_append_string(out, group[1]);
    }
}

static void add_use(void *arg, const struct command_use *use)
{
    if (use->kind == USE_PROGRAM)
        *(unsigned *)arg |= bit_of(use->path);
}

static void check_probe(const char *text, unsigned started)
{
    auto_buffer struct buffer probe = {.limit = PROBE_BYTES_MAX};
    probe_write(&(struct probe_subject){.command = text}, &probe);
    if (run("/bin/sh", probe.data) != 0)
        fail_msg("a false finding in: %s", text);

    const char name[] = {'p', (char)('0' + __builtin_ctz(started)), '\0'};
    assert_int_equal(rename(name, "away"), 0);
    const int code = run("/bin/sh", probe.data);
    assert_int_equal(rename("away", name), 0);
    if (code != PROBE_EXIT_CERTAIN && code != PROBE_EXIT_NOT_SUPPLIED)
        fail_msg("the probe misses %s in: %s", name, text);
}

static void check_command(const char *text)
{
    unsigned parsed = 0, used = 0;
    __attribute__((cleanup(script_deinit))) struct script script;
    script_read(text, &script);
    SCRIPT_EACH_COMMAND(command, &script) {
        parsed |= bit_of(command->name);
    }
    command_uses_find(text, &(struct command_reader){.found = add_use, .arg = &used});

    const unsigned by_sh = started_by("/bin/sh", text), by_bash = started_by("/bin/bash", text);
    const bool do_all_agree = parsed == by_sh && parsed == by_bash && parsed == used;
    if (!do_all_agree)
        fail_msg("grammar %x, uses %x, sh %x, bash %x: %s", parsed, used, by_sh, by_bash, text);
    check_probe(text, parsed);
}

static void check_shell_options(void)
{
    static const char *const options[] = {"", "-e ", "+e ", "-uo pipefail ", "+o pipefail ", "-o errexit ", "-af "};
    auto_buffer struct buffer text = {.limit = TEXT_SIZE};
    buffer_append_string(&text, "bash ");
    for (int i = 0; i < COMMANDS; i++)
        buffer_append_string(&text, PICK(options));
    buffer_append_string(&text, "-c 'false | true || exit 2; false; true'");

    struct command_words words = {.at = text.data + strlen("bash"), .end = text.data + text.size};
    struct shell_options read = {.has_ended = false};
    struct command_word word;
    do
        command_words_next(&words, &word);
    while (shell_options_take(&read, word.text) == SHELL_OPTION);
    assert_ptr_equal(words.at, words.end);
    if (run("/bin/sh", text.data) != (read.has_pipefail ? 2 : read.has_errexit))
        fail_msg("bash has other options in: %s", text.data);
}

static long setting(const char *name, long fallback)
{
    const char *given = getenv(name);
    return given != NULL ? strtol(given, NULL, 10) : fallback;
}

static void the_reader_agrees_with_the_shells(void **state)
{
    (void)state;
    const char *base = getenv("TMPDIR"); /* /tmp may have noexec */
    char directory[256];
    (void)snprintf(directory, sizeof directory, "%s/chronos-reader-XXXXXX", base != NULL ? base : "/tmp");
    assert_non_null(mkdtemp(directory));
    assert_int_equal(chdir(directory), 0);
    assert_int_equal(
        run("/bin/sh", "for i in 0 1 2 3 4 5 6 7; do printf '#!/bin/sh\\n: >$0.ran\\n' >p$i; done; chmod +x p?"), 0);

    const long first = setting("CHRONOS_TEST_SEED", 1);
    print_message("CHRONOS_TEST_SEED=%ld\n", first);
    for (long seed = first; seed < first + setting("CHRONOS_TEST_SEEDS", 60); seed++) {
        auto_buffer struct buffer text = {.limit = TEXT_SIZE};
        srand48(seed);
        write_command(&text);
        check_command(text.data);
        check_shell_options();
    }

    assert_int_equal(run("/bin/sh", "rm p?"), 0);
    assert_int_equal(rmdir(directory), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_reader_agrees_with_the_shells)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
