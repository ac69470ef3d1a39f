/* Strict commands in real shells: what stops them, what does not, and what their error says. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/sandbox/probe.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/strict.h"
#include "lib/shell/strict_failure.h"
#include "../base/check.h"

enum { TEXT_MAX = 1 << 20 };

struct ended {
    int code;
    char output[16384], error[256];
};

static char folder[] = "/tmp/chronos-strict-XXXXXX";

static void write_file(const char *name, const char *text)
{
    FILE *file = fopen(name, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

/* As the shell executor: a script with "#!" is a file. */
static struct ended start(const char *text)
{
    FILE *output = tmpfile();
    assert_non_null(output);
    const bool is_file = strncmp(text, "#!", 2) == 0;
    if (is_file)
        write_file("script", text);

    const pid_t child = fork();
    if (child == 0) {
        char path[64] = "", argument[64] = "";
        (void)signal(SIGPIPE, SIG_DFL);
        if (freopen("/dev/null", "r", stdin) == NULL || dup2(fileno(output), 1) < 0 || dup2(1, 2) < 0)
            _exit(126);
        if (!is_file)
            execl("/bin/sh", "/bin/sh", "-c", text, (char *)NULL);
        else if (sscanf(text, "#!%63s%*[ ]%63[^\n]", path, argument) == 2)
            execl(path, path, argument, "./script", (char *)NULL);
        else
            execl(path, path, "./script", (char *)NULL);
        _exit(126);
    }

    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    struct ended ended = {.code = WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status)};
    assert_true(pread(fileno(output), ended.output, sizeof ended.output - 1, 0) >= 0);
    (void)fclose(output);
    return ended;
}

/* Gives the text of a machine that has no bash, and whose /bin/sh is this one. */
static void hide_bash(struct buffer *text, const char *sh)
{
    static const char paths[] = STRICT_BASH_PATHS " /bin/sh";
    char *at = strstr(text->data, paths);
    if (at == NULL)
        return;
    memset(at, ' ', strlen(paths));
    memcpy(at, sh, strlen(sh));
}

/* `sh` NULL: the machine has bash. */
static struct ended run_with(const char *command, enum strict_reporting reporting, const char *sh)
{
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    const bool has_form = strict_write(command, reporting, &text);
    assert_int_equal(text.failed, STATUS_OK);
    if (has_form && sh != NULL)
        hide_bash(&text, sh);
    struct ended ended = start(has_form ? text.data : command);

    struct strict_notices notices = {.of_main.code = 0};
    for (;;) {
        const struct bytes notice = strict_notices_take(&notices, (struct bytes){ended.output, strlen(ended.output)});
        if (notice.size == 0)
            break;
        char *begin = ended.output + ((const char *)notice.data - ended.output);
        memmove(begin, begin + notice.size, strlen(begin + notice.size) + 1);
    }

    auto_buffer struct buffer error = {.limit = sizeof ended.error};
    const struct strict_failure failure = {command, &notices, ended.code, ended.output};
    if (ended.code > 0 && strict_failure_describe(&failure, &error))
        memcpy(ended.error, error.data, error.size);
    return ended;
}

static struct ended run(const char *command)
{
    return run_with(command, STRICT_WITH_NOTICES, NULL);
}

static int set_up(void **state)
{
    (void)state;
    if (mkdtemp(folder) == NULL || chdir(folder) != 0)
        return -1;
    write_file("dump", "#!/bin/sh\nexit ${1:-3}\n");
    write_file("log", "one\ntwo\n");
    write_file("profile",
               "false\necho \"[$UNSET]\"\nseq 99999 | head -1\ndeclare KEPT=yes 2>/dev/null || KEPT=yes\nfalse\n");
    write_file("library", "load() { ./dump; echo after; }\nstatus() { echo \"status $?\"; }\n");
    return system("chmod +x dump && ln -s \"$(command -v busybox || echo /bin/sh)\" ash");
}

static int tear_down(void **state)
{
    (void)state;
    char command[64];
    (void)snprintf(command, sizeof command, "rm -r %s", folder);
    return system(command);
}

enum { FAILED_REDIRECTION = 256 }; /* stands for code_of_failed_redirection */

/* Bash and BusyBox exit with 1, and dash with 2. */
static int code_of_failed_redirection(const char *sh)
{
    return sh != NULL && start("./ash -c 'cat <missing'").code == 2 ? 2 : 1;
}

struct example {
    const char *command;
    int code;
    const char *output; /* NULL: any */
    const char *error;  /* NULL: any */
};

static void check_all(const struct example *examples, size_t count, enum strict_reporting reporting, const char *sh)
{
    int wrong = 0;
    for (const struct example *e = examples; e < examples + count; e++) {
        const struct ended ended = run_with(e->command, reporting, sh);
        const bool has_error = e->error == NULL || reporting == STRICT_SILENT || strcmp(ended.error, e->error) == 0;
        const int code = e->code == FAILED_REDIRECTION ? code_of_failed_redirection(sh) : e->code;
        if (ended.code == code && has_error && (e->output == NULL || strcmp(ended.output, e->output) == 0))
            continue;
        print_error("%s\n  gives %d, <%s> and <%s> with %s\n", e->command, ended.code, ended.output, ended.error,
                    sh != NULL ? sh : "bash");
        wrong++;
    }
    assert_int_equal(wrong, 0);
}

#define COUNT(list) (sizeof(list) / sizeof *(list))

static void check_with_bash(const struct example *examples, size_t count)
{
    check_all(examples, count, STRICT_WITH_NOTICES, NULL);
    check_all(examples, count, STRICT_SILENT, NULL);
}

/* These need nothing but pipefail, which BusyBox has. */
static void check_everywhere(const struct example *examples, size_t count)
{
    check_with_bash(examples, count);
    if (system("./ash -c 'set -o pipefail' 2>/dev/null") == 0)
        check_all(examples, count, STRICT_WITH_NOTICES, "./ash");
}

static void test_errors_stop_the_command(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"./dump", 3, "", "dump exited with 3"},
        {"PASSWORD='a b' nice ./dump 4 >out", 4, "", "dump exited with 4"},
        {"./dump | gzip >out", 3, "", "dump exited with 3"},
        {"echo a|./dump|cat", 3, "", "dump exited with 3"},
        {"cat log | ./dump", 3, "", "dump exited with 3"},
        {"./dump 7 | (cat; exit 5)", 5, "", "dump exited with 7"},
        {"./dump 7 | sh -c 'cat; exit 5'", 5, "", "dump exited with 7, and sh with 5"},
        {"echo a\n./dump | cat\necho b\n\n# note\necho c \\\n d\n", 3, "a\n",
         "line 2: dump exited with 3; the 2 lines after it did not run"},
        {"echo a\n./dump\n", 3, "a\n", "line 2: dump exited with 3"},
        {"echo stop; ./dump; echo start", 3, "stop\n", "dump exited with 3; the command after it did not run"},
        {"cd . && ./dump | cat && echo a && echo b", 3, "", "dump exited with 3; the 2 commands after it did not run"},
        {"size=$(./dump | wc -c)\necho b", 3, "", "line 1: dump exited with 3; the line after it did not run"},
        {"size=$(echo a | ./dump)", 3, "", "dump exited with 3"},
        {"size=`echo 1; ./dump`", 3, "", "dump exited with 3"},
        {"(echo a\n./dump\necho b)", 3, "a\n", "line 2: dump exited with 3"},
        {"{ ./dump; echo b; } | cat", 3, "", "dump exited with 3"},
        {"cat log | while read -r l; do ./dump; echo b; done", 3, "", "dump exited with 3"},
        {"save() {\n./dump\necho b\n}\nsave", 3, "", "line 2: dump exited with 3; the rest of the script did not run"},
        {"save() { ./dump; echo b; }\nsave | cat", 3, "", "line 1: dump exited with 3"},
        {"main() { ./dump; echo b; }; main; exit $?", 3, "", NULL},
        {"for x in a b; do\n./dump\ndone", 3, "", "line 2: dump exited with 3; the rest of the script did not run"},
        {". ./library; load | cat", 3, "", NULL},
        {"[ -e missing ] && echo a", 1, "", "test exited with 1; the command after it did not run"},
        {"echo a; exit 4", 4, "a\n", ""},
        {"./dump || exit 4\necho b", 4, "", "line 1: the script exited with 4; the line after it did not run"},
        {"./dump || true; if ./dump | cat; then echo a; fi; ! ./dump; echo b", 0, "b\n", NULL},
        {"./dump | cat || true\n./dump 4", 4, "", "line 2: dump exited with 4"},
        {"set +e; ./dump; ./dump | cat; echo $?", 0, "3\n", NULL},
        {"echo \"$(./dump; echo a)\"", 0, "a\n", NULL},
        {"./dump 0 -psecret;rest", 127, NULL, ""},
        {"./dump 141", 141, "", "dump exited with 141"},
        {"echo a | ./dump 141", 141, "", "dump exited with 141"},
    };
    check_everywhere(examples, COUNT(examples));
}

static void test_unset_variables(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"echo \"exports/$CUSTOMR\"", 1, NULL,
         "the variable CUSTOMR is not set; set it, or write ${CUSTOMR:-} if it may be empty"},
        {"echo a\nls \"${DIR}/\" | cat\necho b", 1, NULL,
         "line 2: the variable DIR is not set; set it, or write ${DIR:-} if it may be empty; the line after it did not run"},
        {"grep \"$PATTERN\" log | wc -l >out", 1, NULL, NULL},
        {"echo \"[${CUSTOMR:-}]\"", 0, "[]\n", NULL},
        {"echo \"[$CHRONOS_LAST_SUCCESS_TIME$CHRONOS_EVENT_ERROR]\"; printenv CHRONOS_EVENT_ERROR || echo none", 0,
         "[]\nnone\n", NULL},
        {"echo \"${CHRONOS_FAILED_STEP-none}\"", 0, "none\n", NULL},
        {"echo 'tool.sh: line 7: KEY: unbound variable'; ./dump", 3, NULL, "dump exited with 3"},
    };
    check_with_bash(examples, COUNT(examples));
}

static void test_closed_pipes(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"seq 999999 | sort -n | head -1", 0, "1\n", NULL},
        {"yes |\n  head -1", 0, "y\n", NULL},
        {"yes | grep -q y || echo again", 0, "", NULL},
        {"if ! yes | grep -q y; then echo again; fi", 0, "", NULL},
        {"while :; do echo y; done | head -1", 0, "y\n", NULL},
        {"{ yes | cat; } | head -1", 0, "y\n", NULL},
        {"key=$(yes | head -c 3); echo \"$key\"", 0, "y\ny\n", NULL},
        {"key=`yes | head -1`; echo $key", 0, "y\n", NULL},
        {"key=$(yes ')' | cut -d'(' -f1 | head -1); echo \"$key\"", 0, ")\n", NULL},
        {"n=$(( $(yes 1 | head -1) + 1 )); m=${NONE:-$(yes | head -1)}; echo $n$m", 0, "2y\n", NULL},
        {"cat <<END | head -1\n$(yes | head -1; echo b) it's\nEND", 0, "y\n", NULL},
        {"first() { yes | head -1; }; first", 0, "y\n", NULL},
    };
    check_everywhere(examples, COUNT(examples));
}

static void test_filters(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"grep three log | wc -l", 0, "0\n", NULL},
        {"LC_ALL=C nice grep three log | cat", 0, "", NULL},
        {"echo one | diff - log | wc -l >out", 0, "", NULL},
        {"echo noise | grep -v noise", 0, "", NULL},
        {"grep -Ev 'one|two' log", 0, "", NULL},
        {"n=$(grep -c three log); echo $n", 0, "0\n", NULL},
        {"./dump 1 | grep -v noise", 1, "", "dump exited with 1"},
        {"grep -s three missing | cat", 2, "", "grep exited with 2"},
        {"grep three log", 1, "", "grep exited with 1"},
        {"cat log | grep -e -v", 1, "", NULL},
        {"grep -q three log | cat", 1, "", NULL},
        {"grep -qv -e one -e two log", 1, "", NULL},
        {"echo one | cmp -s - log | cat", 1, "", NULL},
        {"echo one | diff - log >out", 1, "", NULL},
        {"grep -c three log || echo none", 0, "0\nnone\n", NULL},
        {"if n=$(grep -c three log); then echo some; fi", 0, "", NULL},
        {"others() { grep -v -e one -e two log; }; others; if others; then echo some; fi", 0, "", NULL},
        {"grep -c three log; echo $?", 0, "0\n1\n", NULL},
        {"grep -v one log >missing/out", FAILED_REDIRECTION, NULL, NULL},
        {"grep one <missing | cat", FAILED_REDIRECTION, NULL, NULL},
    };
    check_everywhere(examples, COUNT(examples));
}

static void test_handled_status(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"./dump\nif [ $? -ne 0 ]; then echo handled; fi", 0, "handled\n", NULL},
        {"f() { ./dump | cat; echo uploaded; }; f; code=$?; exit $code", 3, "", NULL},
        {"g() { ./dump | cat; echo uploaded; }; f() { true; g; }; f; code=$?; exit $code", 3, "", NULL},
        {"f() { x=1; ./dump | cat; }; f; echo $? $x; ./dump | cat; echo late", 3, "3 1\n", NULL},
        {"f() { true; return 4; }; f; echo $?; f; echo late", 4, "4\n", NULL},
        {"f() ( ./dump | cat; echo uploaded ); f; echo $?", 0, "3\n", NULL},
        {"./dump | cat; code=$?; echo cleanup; exit $code", 3, "cleanup\n", NULL},
        {"true && ./dump; case $? in 3) echo three;; esac", 0, "three\n", NULL},
        {"./dump; echo $?; ./dump 4; echo b", 4, "3\n", "dump exited with 4; the command after it did not run"},
        {"(./dump; echo b); echo $?", 0, "3\n", NULL},
        {"out=$(./dump; echo b); echo $?", 0, "3\n", NULL},
        {"set +e; (set -e; ./dump; echo b); echo $?; ./dump; echo c", 0, "3\nc\n", NULL},
        {"{ ./dump 0; ./dump; } >out; echo $?", 0, "3\n", NULL},
        {"{ ./dump; echo b; }; echo $?", 3, "", NULL},
        {"if true; then ./dump; fi; echo $?", 0, "3\n", NULL},
        {"try() { return 2; }; try; echo $?", 0, "2\n", NULL},
        {"check() { echo $?; }; ./dump; check", 0, "3\n", NULL},
        {". ./library; ./dump || status", 0, "status 3\n", NULL},
        {"./dump || echo $? | cat", 0, "3\n", NULL},
        {"./dump; trap 'echo $?' EXIT", 3, "", NULL},
        {"./dump; echo '$?' \"\\$?\" $(true; echo $?)", 3, "", NULL},
    };
    check_everywhere(examples, COUNT(examples));

    static const struct example of_bash[] = {
        {"./dump | grep x | cat; echo ${PIPESTATUS[@]}", 0, "3 1 0\n", NULL},
        {"true | true\nif [ ${PIPESTATUS[1]} = 0 ]; then echo a; fi", 0, "a\n", NULL},
        {"./dump | cat || echo ${PIPESTATUS[@]}", 0, "3 0\n", NULL},
        {"./dump; if (( $? )); then echo a; fi", 0, "a\n", NULL},
    };
    check_with_bash(of_bash, COUNT(of_bash));
}

static void test_sourced_files(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {". ./profile; echo $KEPT", 0, "[]\n1\nyes\n", NULL},
        {"[ -f profile ] && . \"$PWD\"/prof* >out; ./dump | cat; echo b", 3, "", NULL},
        {". ./profile >out || echo failed", 0, "failed\n", NULL},
        {"if true; then . ./profile; fi >out; load() { . ./profile; }; load >out; echo b", 0, "b\n", NULL},
        {"cd . && . ./profile >out", 1, "", NULL},
        {"if true; then . ./profile; else :; fi >out", 1, "", NULL},
        {". ./profile >out; exit $?", 1, "", NULL},
        {". ./profile | cat >out; echo b", 1, "", NULL},
    };
    check_everywhere(examples, COUNT(examples));

    static const struct example of_bash[] = {
        {". ./missing; echo b", 1, "/bin/sh: line 1: ./missing: No such file or directory\n", NULL},
        {"source profile >out; echo $UNSET", 1, NULL, NULL},
        {". \"$NOWHERE/profile\"", 1, NULL, NULL},
        {"source <(echo 'false; A=1'); echo $A", 0, "1\n", NULL},
    };
    check_with_bash(of_bash, COUNT(of_bash));
}

static void test_the_script_notices_nothing(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"echo $0 $LINENO\necho $LINENO | cat", 0, "/bin/sh 1\n2\n", NULL},
        {"#!/bin/sh\necho $0 $LINENO ${BASH_VERSION:+bash}", 0, "./script 2 bash\n", NULL},
        {"#!/usr/bin/env bash\n./dump | cat\necho b", 3, "",
         "line 2: dump exited with 3; the line after it did not run"},
        {"#!/bin/bash\necho 'a\\nb'", 0, "a\\nb\n", NULL},
        {"#!/bin/bash", 0, "", NULL},
        {"size=$(./dump; echo 1)", 3, "", "dump exited with 3"},
        {"./dump &>>out", 3, "", "dump exited with 3"},
        {"echo {a,b}", 0, "a b\n", NULL},
        {"mkdir -p made && cd $_ && basename $PWD", 0, "made\n", NULL},
        {"trap 'echo start $?' EXIT\n./dump\necho b", 3, "start 3\n",
         "line 2: dump exited with 3; the line after it did not run"},
        {"undo() { echo undo; }\ntrap undo EXIT INT\ntrap - EXIT\n./dump", 3, "", "line 4: dump exited with 3"},
        {"tell() { echo told; exit 9; }\nset -E; trap tell ERR\nyes | head -1\n./dump", 9, "y\ntold\n",
         "line 4: dump exited with 3"},
        {"exec >out 2>&1\n./dump | cat", 3, "", "line 2: dump exited with 3"},
        {"{ ./dump; } >out 2>&1", 3, "", "dump exited with 3"},
        {"./dump |& cat >out; cat out", 3, "", NULL},
        {"set -x; true | true", 0, "+ true\n+ true\n", NULL},
        {"set -x; true; ./dump", 3, "+ true\n+ ./dump\n", "dump exited with 3"},
        {"sleep 9 & jobs -p | wc -l; kill $!", 0, "1\n", NULL},
        {"first() { echo a | cat; }; export -f first; bash -c first", 0, "a\n", NULL},
        {"shopt -s lastpipe; echo a | while read -r l; do x=$l; done; echo $x", 0, "a\n", NULL},
        {"text=$(<log); echo $text", 0, "one two\n", NULL},
        {"list=($(yes | head -2)); echo ${#list[@]}", 0, "2\n", NULL},
    };
    check_with_bash(examples, COUNT(examples));

    const char *echo = "true; echo 'a\\nb'";
    assert_string_equal(run(echo).output, start(echo).output);
}

static void test_unread_text_stays_strict(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"x=$(case a in a) echo a;; esac)\n./dump | cat\necho b", 3, "",
         "line 2: a command exited with 3; the rest of the script did not run"},
        {"eval './dump | cat'; echo b", 3, "", NULL},
        {"eval 'yes | head -1'", 141, "y\n", NULL},
    };
    check_with_bash(examples, COUNT(examples));

    /* The longest command that a job can have. */
    auto_buffer struct buffer command = {.limit = TEXT_MAX};
    buffer_appendf(&command, "./dump | cat; echo b #%0*d", 131071 - 22, 0);
    assert_int_equal(run(command.data).code, 3);
}

static void test_without_pipefail(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"./dump; echo b", 3, "", "dump exited with 3; the command after it did not run"},
        {"yes | head -1; echo noise | grep -v noise; . ./profile >out; ./dump; echo $?", 0, "y\n3\n", NULL},
        {"echo a\necho $UNSET", 2, NULL,
         "line 2: the variable UNSET is not set; set it, or write ${UNSET:-} if it may be empty"},
    };
    if (access("/bin/dash", X_OK) == 0)
        check_all(examples, COUNT(examples), STRICT_WITH_NOTICES, "/bin/dash");
}

static void test_a_check_names_the_missing_bash(void **state)
{
    (void)state;
    auto_buffer struct buffer probe = {.limit = PROBE_BYTES_MAX};
    probe_write(&(struct probe_subject){.command = "true | cat", .is_strict = true}, &probe);
    assert_null(strstr(start(probe.data).output, "install bash"));

    memset(strstr(probe.data, STRICT_BASH_PATHS), 'x', strlen(STRICT_BASH_PATHS));
    const bool lacks_pipefail = system("set -o pipefail 2>/dev/null") != 0;
    assert_int_equal(strstr(start(probe.data).output, "install bash") != NULL, lacks_pipefail);
}

static void test_other_shells(void **state)
{
    (void)state;
    static const char *const shells[] = {"/bin/zsh", "/bin/ksh"};
    for (size_t i = 0; i < COUNT(shells); i++) {
        if (access(shells[i], X_OK) != 0)
            continue;
        char command[256];
        (void)snprintf(command, sizeof command,
                       "#!%s\n./dump 141 | echo y\ngrep three log | grep -v x\n./dump; echo $?\n. ./profile >out 2>&1\n"
                       "./dump 4 | cat\necho b",
                       shells[i]);
        check_with_bash(&(struct example){command, 4, "y\n3\n", NULL}, 1);
    }
}

static void test_commands_that_stay(void **state)
{
    (void)state;
    static const char *const commands[] = {
        "/usr/local/bin/backup --all >>/var/log/backup.log 2>&1\n",
        "# nightly\nTZ=UTC psql -c 'select $1; vacuum' shop",
        "curl -fsS -d '{\"a\":1,\"b\":2}' 'https://example.org/?a=1&b=2'",
        "find ~/tmp -name '*.tmp' -exec rm {} +",
        "echo done",
        "exit 3",
        "#!/usr/bin/env python3\nprint(1 | 2)",
        "#!/usr/bin/env -S -u bash perl -w\nprint $x;",
    };
    for (size_t i = 0; i < COUNT(commands); i++) {
        auto_buffer struct buffer text = {.limit = TEXT_MAX};
        if (strict_write(commands[i], STRICT_WITH_NOTICES, &text))
            fail_msg("%s", commands[i]);
    }
    assert_false(strict_applies("#!/usr/bin/python3\n"));
    assert_true(strict_applies("\xef\xbb\xbf#!/usr/bin/env -S TZ=UTC bash -u\r\n"));
}

/* --- generated scripts --- */

struct maker {
    uint64_t random;
    int depth, functions;
    int failing; /* counts down to the program that fails; negative: none does */
    bool has_failure;
    struct buffer *out;
};

static unsigned pick(struct maker *m, unsigned count)
{
    m->random = m->random * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)(m->random >> 33) % count;
}

static void make_list(struct maker *m);
static void make_pipeline(struct maker *m, bool is_tested);

/* In a form, @L is a list, @P a pipeline and @T a pipeline as a condition. */
static void make_form(struct maker *m, const char *form)
{
    /* To bash, "((" begins arithmetic. */
    if (*form == '(' && m->out->size > 0 && m->out->data[m->out->size - 1] == '(')
        buffer_append_char(m->out, ' ');

    for (; *form != '\0'; form++) {
        if (*form != '@')
            buffer_append_char(m->out, *form);
        else if (*++form == 'L')
            make_list(m);
        else
            make_pipeline(m, *form == 'T');
    }
}

static void make_command(struct maker *m, bool is_tested, bool is_piped)
{
    static const char *const simple[] = {
        "echo 'a  b' \"$v\" $LINENO",
        "echo \"$0 ${v:-x}\" \\\n '|' \\; # ) '\n:",
        "seq 3",
        "printf '%s\\n' \"$(echo a | tr a b)\" `echo c | cat`",
        "echo $(( $(seq 2 | wc -l) + 1 ))",
        "grep o log",
        "grep -c o log",
        "grep -v one <log",
        "diff log log",
        "cat <<< \"$v\"",
        "echo $v >>effects",
        "v=$(seq 4 | tail -1)$v",
        "V=1 printenv V",
        ". ./setting",
        "[[ -n $v && ( a < b ) ]]",
        "(( 1 + 1 ))",
        "cat <(echo a | cat)",
    };
    static const char *const compound[] = {
        "{ @L; }",
        "(@L\n)",
        "if @T; then @L; else @L; fi",
        "if ! @T\nthen @L\nelif @T; then @L\nfi",
        "for i in 1 $(echo 2 | cat); do @L; done",
        "until @T; do @L; done",
        "case $v in (x|y) ;; *) @L;; esac",
        "{ w=$( @L\n); echo \"$w\"; }",
        "{ @L; } >>effects 2>&1",
        "{ cat <<END\n$(echo a | cat) ' $v\nEND\n}",
        "{ @T; echo $?; }",
        "{ @T\necho ${PIPESTATUS[*]}; }",
        "{ echo a b >/dev/null; echo $_; }",
        "{ @T & wait $!; }",
        "{ @T && @P; }",
        "{ @T ||\n@P; }",
    };

    const unsigned kind = pick(m, 10);
    if (!is_tested && m->depth == 0 && m->failing-- == 0) {
        buffer_append_string(m->out, "./dump");
        m->has_failure = true;
    } else if (kind < 3 && m->depth < 3) {
        m->depth++;
        make_form(m, compound[pick(m, COUNT(compound))]);
        m->depth--;
    } else if (kind == 3 && m->functions > 0) {
        buffer_appendf(m->out, "f%u", pick(m, (unsigned)m->functions));
    } else {
        const char *text = simple[pick(m, COUNT(simple))];
        buffer_appendf(m->out, strchr(text, '\n') != NULL || (is_piped && text[0] == '.') ? "{ %s; }" : "%s", text);
    }
}

static void make_pipeline(struct maker *m, bool is_tested)
{
    /* Each of these reads all of its input. */
    static const char *const readers[] = {" | cat",
                                          "|sort",
                                          " |\n tr a-z A-Z",
                                          " 2>&1 | cat",
                                          " |& cat",
                                          " | while read -r l; do echo \"<$l>\"; done",
                                          " | (cat; echo end)"};
    unsigned count = pick(m, 5);
    count = count > 2 ? count - 2 : 0;
    make_command(m, is_tested, count > 0);
    while (count-- > 0)
        buffer_append_string(m->out, readers[pick(m, COUNT(readers))]);
}

static void make_list(struct maker *m)
{
    make_pipeline(m, false);
    for (unsigned count = pick(m, 3); count > 0; count--) {
        buffer_append_string(m->out, pick(m, 2) == 0 ? "; " : "\n");
        make_pipeline(m, false);
    }
}

static void make_script(struct maker *m)
{
    buffer_append_string(m->out, "#!/bin/bash\nv=1\n");
    if (pick(m, 3) == 0)
        buffer_append_string(m->out, "trap 'echo \"end $?\"' EXIT\n");
    m->depth = 2;
    for (int count = (int)pick(m, 3); m->functions < count; m->functions++) {
        buffer_appendf(m->out, pick(m, 2) == 0 ? "f%d() { " : "function f%d\n{\n", m->functions);
        make_form(m, "@L; }\n");
    }
    m->depth = 0;
    make_form(m, "@L\n@L\n");
}

/* Appends the lines of the file "effects". They are sorted, because the stages of a pipe append to it in any order. */
static struct ended with_effects(struct ended ended)
{
    const struct ended effects = start("#!/bin/bash\ntouch effects && LC_ALL=C sort effects\n");
    assert_int_equal(effects.code, 0);

    const size_t size = strlen(ended.output);
    (void)snprintf(ended.output + size, sizeof ended.output - size, "%s", effects.output);
    (void)unlink("effects");
    return ended;
}

static long number_of(const char *variable, long otherwise)
{
    return getenv(variable) != NULL ? strtol(getenv(variable), NULL, 10) : otherwise;
}

/* If each program succeeds, a script has the output and the effects of plain bash. If one fails, so does the script. */
static void test_generated_scripts(void **state)
{
    (void)state;
    write_file("setting", "v=s$v\n");
    const long first = number_of("CHRONOS_TEST_SEED", 1);
    for (long seed = first; seed < first + number_of("CHRONOS_TEST_SEEDS", 60); seed++) {
        auto_buffer struct buffer script = {.limit = TEXT_MAX}, broken = {.limit = TEXT_MAX};
        make_script(&(struct maker){.random = (uint64_t)seed, .failing = -1, .out = &script});
        const struct ended plain = with_effects(start(script.data));
        const struct ended strict = with_effects(run(script.data));
        const bool is_same = plain.code == 0 && strict.code == 0 && strcmp(plain.output, strict.output) == 0;
        if (!is_same) {
            printf("%s\ngives %d and <%s>, but in bash %d and <%s>\n", script.data, strict.code, strict.output,
                   plain.code, plain.output);
            fail_msg("CHRONOS_TEST_SEED=%ld", seed);
        }

        struct maker maker = {.random = (uint64_t)seed, .failing = (int)(seed % 3), .out = &broken};
        make_script(&maker);
        const struct ended failed = with_effects(run(broken.data));
        if (maker.has_failure && (failed.code != 3 || strstr(failed.error, ": dump exited with 3") == NULL))
            fail_msg("CHRONOS_TEST_SEED=%ld gives %d and <%s>: %s", seed, failed.code, failed.error, broken.data);
    }
}

static void test_the_form_for_bash_is_the_script_that_sh_would_give_it(void **state)
{
    (void)state;
    const char *command = "./dump | cat; echo 'it goes on'";
    auto_buffer struct buffer script = {.limit = TEXT_MAX}, form = {.limit = TEXT_MAX}, end = {.limit = TEXT_MAX};
    assert_int_equal(strict_write_for_bash(command, STRICT_WITH_NOTICES, &script), STRICT_FORM_FOR_BASH);
    assert_true(strict_write(command, STRICT_WITH_NOTICES, &form));

    buffer_append_string(&end, " -c ");
    command_append_quoted(&end, script.data);
    buffer_append_string(&end, " \"$0\"");
    assert_string_equal(strstr(form.data, " -c "), end.data);

    assert_int_equal(strict_write_for_bash("./dump 0", STRICT_SILENT, &script), STRICT_FORM_NONE);
    assert_int_equal(strict_write_for_bash("#!/usr/bin/python3\npass", STRICT_SILENT, &script), STRICT_FORM_NONE);
    assert_int_equal(strict_write_for_bash("#!/bin/sh\n./dump; true", STRICT_SILENT, &script), STRICT_FORM_COMMAND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_errors_stop_the_command),
        cmocka_unit_test(test_unset_variables),
        cmocka_unit_test(test_closed_pipes),
        cmocka_unit_test(test_filters),
        cmocka_unit_test(test_handled_status),
        cmocka_unit_test(test_sourced_files),
        cmocka_unit_test(test_the_script_notices_nothing),
        cmocka_unit_test(test_unread_text_stays_strict),
        cmocka_unit_test(test_without_pipefail),
        cmocka_unit_test(test_a_check_names_the_missing_bash),
        cmocka_unit_test(test_other_shells),
        cmocka_unit_test(test_commands_that_stay),
        cmocka_unit_test(test_generated_scripts),
        cmocka_unit_test(test_the_form_for_bash_is_the_script_that_sh_would_give_it),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
