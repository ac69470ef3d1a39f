/* chronos-plugin-check: tests whether a plugin fulfils the contract of the headers in include/chronos/. */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <poll.h>
#include <regex.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#include "call_note.h"
#include "kit.h"
#include "lib/base/process/start.h"
#include "lib/program/description.h"

enum { MAX_OVERRIDES = 32, TIMEOUT_FACTOR_MAX = 100 };

struct options {
    const char *so_path;
    const char *component_id;
    const char *directory;
    const char *cases; /* comma-separated names */
    const char *overrides[MAX_OVERRIDES + 1];
    const char *jobs[KIT_JOBS + 1];
    regex_t include;
    bool has_include;
    bool in_process;
    bool json;
    bool strict;
    bool list;
    bool bench;
    uint64_t seed;
    unsigned timeout_factor;
};

/* The result that the process of a case sends through its pipe. */
struct report {
    int32_t outcome; /* enum kit_outcome */
    char text[KIT_MESSAGE_SIZE];
};

struct totals {
    unsigned passed;
    unsigned failed;
    unsigned skipped;
    unsigned omitted;
    struct report last;         /* the last result that was printed completely */
    unsigned repeated;          /* number of later cases with the same result and reason */
    enum kit_outcome first_run; /* how KIT_FIRST_RUN ended */
};

static const struct kit_case *const SUITES[] = {
    CASES_COMMON,         CASES_EXECUTOR,           CASES_LIFE,    CASES_EXECUTOR_CANCEL, CASES_EXECUTOR_OUTPUT,
    CASES_EXECUTOR_END,   CASES_EXECUTOR_DETACH,    CASES_STORAGE, CASES_STORAGE_RANDOM,  CASES_STORAGE_FAULTS,
    CASES_STORAGE_DAMAGE, CASES_STORAGE_CHECKPOINT, CASES_PROGRAM,
};

_Noreturn void kit_fail(struct kit *kit, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(kit->message, sizeof(kit->message), format, arguments); /* a longer message is cut */
    va_end(arguments);
    kit->outcome = KIT_FAILED;
    longjmp(kit->out, 1);
}

_Noreturn void kit_skip(struct kit *kit, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(kit->message, sizeof(kit->message), format, arguments); /* a longer message is cut */
    va_end(arguments);
    kit->outcome = KIT_SKIPPED;
    longjmp(kit->out, 1);
}

_Noreturn void kit_omit(struct kit *kit)
{
    kit->outcome = KIT_OMITTED;
    longjmp(kit->out, 1);
}

void kit_note(struct kit *kit, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(kit->note, sizeof(kit->note), format, arguments); /* a longer note is cut */
    va_end(arguments);
}

static void run_case(const struct options *options, const struct kit_case *test, const char *scratch,
                     struct report *report)
{
    struct kit *kit = calloc(1, sizeof(*kit));

    *report = (struct report){.outcome = KIT_FAILED, .text = "no memory"};
    if (kit == NULL) {
        return;
    }
    kit->so_path = options->so_path;
    kit->component_id = options->component_id;
    kit->overrides = options->overrides;
    memcpy(kit->jobs, options->jobs, sizeof(kit->jobs));
    kit->patience = options->timeout_factor;
    kit->seed = options->seed;
    kit->random = options->seed;
    (void)snprintf(kit->scratch, sizeof(kit->scratch), "%s", scratch); /* make_scratch has limited the length */
    if (setjmp(kit->out) == 0) {
        if (test->kind != KIT_KIND_PROGRAM) {
            kit_load(kit);
        }
        if (test->kind > 0 && kit->component->kind != test->kind) {
            kit_omit(kit);
        }
        test->run(kit);
        report->outcome = KIT_PASSED;
        (void)snprintf(report->text, sizeof(report->text), "%s", kit->note); /* the same size */
    } else {
        report->outcome = (int32_t)kit->outcome;
        (void)snprintf(report->text, sizeof(report->text), "%s", kit->message); /* the same size */
    }
    free(kit);
}

static bool make_scratch(const struct options *options, char *path, size_t size)
{
    int length = snprintf(path, size, "%s/chronos-check-XXXXXX", options->directory);

    return length > 0 && (size_t)length < size && mkdtemp(path) != NULL;
}

/* Waits until the case's process has ended or its time is over. */
static bool wait_for_end(pid_t child, int pipe_fd, struct report *report, unsigned seconds)
{
    int64_t deadline = monotonic_ms() + (int64_t)seconds * 1000;
    struct pollfd ready = {.fd = pipe_fd, .events = POLLIN};
    int64_t left = (int64_t)seconds * 1000;

    while (left > 0) {
        int n = poll(&ready, 1, (int)left);

        if (n > 0) {
            /* After a crash the pipe closes without a report. */
            if (read(pipe_fd, report, sizeof(*report)) != (ssize_t)sizeof(*report)) {
                report->outcome = -1;
            }
            return true;
        }
        if (n < 0 && errno != EINTR) {
            break;
        }
        left = deadline - monotonic_ms();
    }
    (void)kill(-child, SIGKILL); /* fails if the process has ended already */
    return false;
}

/* Writes " during start()" if a function of the plugin was running. */
static const char *during_call(char text[64])
{
    const char *call = call_note_get();

    (void)snprintf(text, 64, "%s%s", call[0] != '\0' ? " during " : "", call); /* always fits */
    return text;
}

static void judge_end(pid_t child, struct report *report)
{
    char during[64];
    int status = 0;

    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    (void)kill(-child, SIGKILL); /* kills processes that a broken plugin has left */
    if (WIFSIGNALED(status)) {
        report->outcome = KIT_FAILED;
        (void)snprintf(report->text, sizeof(report->text), "died of signal %d (%s)%s", WTERMSIG(status),
                       strsignal(WTERMSIG(status)), during_call(during)); /* always fits */
    } else if (report->outcome == -1 || WEXITSTATUS(status) != 0) {
        report->outcome = KIT_FAILED;
        (void)snprintf(report->text, sizeof(report->text), "the process ended with exit code %d%s", WEXITSTATUS(status),
                       during_call(during)); /* always fits */
    }
}

static void run_in_child(const struct options *options, const struct kit_case *test, const char *scratch,
                         struct report *report)
{
    unsigned seconds = test->timeout_seconds * options->timeout_factor;
    char during[64];
    int ends[2];
    pid_t child;

    *report = (struct report){.outcome = KIT_FAILED, .text = "cannot start a process"};
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    call_note_set("");
    (void)fflush(NULL); /* otherwise buffered output could appear twice */
    child = fork();
    if (child < 0) {
        (void)close(ends[0]);
        (void)close(ends[1]); /* both ends are unused */
        return;
    }
    if (child == 0) {
        (void)close(ends[0]); /* the parent's end */
        (void)setpgid(0, 0);  /* so that a timeout also ends child processes */
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        run_case(options, test, scratch, report);
        _exit(write(ends[1], report, sizeof(*report)) == (ssize_t)sizeof(*report) ? 0 : 1);
    }
    (void)setpgid(child, child); /* parent and child both call it, because either may run first */
    (void)close(ends[1]);        /* the child's end */
    if (wait_for_end(child, ends[0], report, seconds)) {
        judge_end(child, report);
    } else {
        judge_end(child, report);
        report->outcome = KIT_FAILED;
        (void)snprintf(report->text, sizeof(report->text), "not done after %u s%s", seconds,
                       during_call(during)); /* always fits */
    }
    (void)close(ends[0]); /* opened read-only */
}

static bool is_listed(const char *list, const char *name)
{
    size_t size = strlen(name);

    for (const char *at = list; (at = strstr(at, name)) != NULL; at += size) {
        if ((at == list || at[-1] == ',') && (at[size] == ',' || at[size] == '\0')) {
            return true;
        }
    }
    return false;
}

static bool is_wanted(const struct options *options, const struct kit_case *test)
{
    if (options->cases != NULL && !is_listed(options->cases, test->name)) {
        return false;
    }
    return !options->has_include || regexec(&options->include, test->name, 0, NULL, 0) == 0;
}

static void print_json_text(const char *text)
{
    (void)putchar('"');
    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;

        if (byte == '"' || byte == '\\') {
            (void)printf("\\%c", byte);
        } else if (byte < 0x20) {
            (void)printf("\\u%04x", byte);
        } else {
            (void)putchar(byte);
        }
    }
    (void)putchar('"');
}

/* An option with its value as one word of the shell. */
static void print_option(const char *name, const char *value)
{
    (void)printf(" %s '", name);
    for (; *value != '\0'; value++) {
        if (*value == '\'') {
            (void)printf("'\\''");
        } else {
            (void)putchar(*value);
        }
    }
    (void)putchar('\'');
}

static void print_command(const struct options *options, const struct kit_case *test)
{
    (void)printf("      again: chronos-plugin-check --seed %llu --cases %s", (unsigned long long)options->seed,
                 test->name);
    if (options->component_id != NULL) {
        print_option("--component", options->component_id);
    }
    for (const char *const *option = options->overrides; *option != NULL; option++) {
        print_option("--option", *option);
    }
    for (const char *const *job = options->jobs; *job != NULL; job++) {
        print_option("--job", *job);
    }
    (void)printf(" %s\n", options->so_path);
}

static void print_result(const struct options *options, const struct kit_case *test, const struct report *report,
                         int64_t ms, bool first)
{
    static const char *const WORDS[] = {[KIT_PASSED] = "pass", [KIT_FAILED] = "FAIL", [KIT_SKIPPED] = "skip"};
    static const char *const JSON_WORDS[] = {
        [KIT_PASSED] = "passed", [KIT_FAILED] = "failed", [KIT_SKIPPED] = "skipped"};

    if (options->json) {
        (void)printf("%s\n    {\"name\": \"%s\", \"result\": \"%s\", \"ms\": %lld, \"message\": ", first ? "" : ",",
                     test->name, JSON_WORDS[report->outcome], (long long)ms);
        print_json_text(report->text);
        (void)printf("}");
        return;
    }
    (void)printf("%s  %-32s %6lld ms  %s\n", WORDS[report->outcome], test->name, (long long)ms, report->text);
    if (report->outcome == KIT_FAILED) {
        print_command(options, test);
    }
    (void)fflush(stdout); /* lets a reader see each line at once */
}

/* Prints the line for results that were not printed one by one. */
static void print_repeated(struct totals *totals)
{
    if (totals->repeated > 0) {
        (void)printf("      the same for %u more\n", totals->repeated);
    }
    totals->repeated = 0;
}

/* Prints a common cause only once, such as a plugin of another kind or a file that is no plugin. */
static bool is_repeated(const struct options *options, const struct report *report, struct totals *totals)
{
    bool same = !options->json && report->outcome != KIT_PASSED && report->outcome == totals->last.outcome &&
                strcmp(report->text, totals->last.text) == 0;

    totals->repeated += same;
    if (!same) {
        print_repeated(totals);
    }
    totals->last = *report;
    return same;
}

static void run_one(const struct options *options, const struct kit_case *test, struct totals *totals)
{
    char scratch[KIT_PATH_SIZE / 2];
    struct report report = {.outcome = KIT_FAILED};
    int64_t start = monotonic_ms();
    bool first = totals->passed + totals->failed + totals->skipped == 0;

    if (program_is_description(options->so_path) != (test->kind == KIT_KIND_PROGRAM)) {
        totals->omitted++;
        return;
    }
    if (!make_scratch(options, scratch, sizeof(scratch))) {
        (void)snprintf(report.text, sizeof(report.text), "cannot make a directory in %s: %s", options->directory,
                       strerror(errno)); /* a longer message is cut */
    } else {
        if (options->in_process) {
            run_case(options, test, scratch, &report);
        } else {
            run_in_child(options, test, scratch, &report);
        }
        remove_tree(scratch);
    }
    if (strcmp(test->name, KIT_FIRST_RUN) == 0) {
        totals->first_run = (enum kit_outcome)report.outcome;
    }
    if (report.outcome == KIT_OMITTED) {
        totals->omitted++;
        return;
    }
    if (!is_repeated(options, &report, totals)) {
        print_result(options, test, &report, monotonic_ms() - start, first);
    }
    totals->passed += report.outcome == KIT_PASSED;
    totals->failed += report.outcome == KIT_FAILED;
    totals->skipped += report.outcome == KIT_SKIPPED;
}

/* True for a case that would only repeat how KIT_FIRST_RUN ended. */
static bool is_pointless(const struct totals *totals, const struct kit_case *test)
{
    return totals->first_run == KIT_FAILED || (totals->first_run == KIT_SKIPPED && test->kind == CHRONOS_KIND_EXECUTOR);
}

static int run_all(const struct options *options)
{
    struct totals totals = {0};
    int64_t start = monotonic_ms();

    if (options->json) {
        (void)printf("{\"plugin\": ");
        print_json_text(options->so_path);
        (void)printf(", \"seed\": %llu, \"cases\": [", (unsigned long long)options->seed);
    } else {
        (void)printf("chronos-plugin-check %s, seed %llu\n", options->so_path, (unsigned long long)options->seed);
    }
    for (size_t i = 0; i < sizeof(SUITES) / sizeof(SUITES[0]); i++) {
        for (const struct kit_case *test = SUITES[i]; test->name != NULL; test++) {
            if (is_wanted(options, test) && !is_pointless(&totals, test)) {
                run_one(options, test, &totals);
            }
        }
    }
    print_repeated(&totals);
    if (!options->json && (totals.first_run == KIT_FAILED || totals.first_run == KIT_SKIPPED)) {
        (void)printf("      the other cases of executors need a run that succeeds\n");
    }
    if (options->json) {
        (void)printf("\n  ],\n  \"passed\": %u, \"failed\": %u, \"skipped\": %u, \"ms\": %lld}\n", totals.passed,
                     totals.failed, totals.skipped, (long long)(monotonic_ms() - start));
    } else {
        (void)printf("%u passed, %u failed, %u skipped in %.1f s\n", totals.passed, totals.failed, totals.skipped,
                     (double)(monotonic_ms() - start) / 1000);
    }
    if (totals.passed + totals.skipped + totals.failed == 0) {
        (void)fprintf(
            stderr, "chronos-plugin-check: %s\n",
            totals.omitted > 0 ? "these cases are not for this plugin" : "no case has such a name (--list shows them)");
        return 2;
    }
    return totals.failed > 0 || (options->strict && totals.skipped > 0) ? 1 : 0;
}

static int list_cases(void)
{
    for (size_t i = 0; i < sizeof(SUITES) / sizeof(SUITES[0]); i++) {
        for (const struct kit_case *test = SUITES[i]; test->name != NULL; test++) {
            (void)printf("%-32s %s\n", test->name, test->summary);
        }
    }
    return 0;
}

static int run_bench(const struct options *options)
{
    const struct kit_case bench = {.name = "bench", .run = bench_run, .kind = CHRONOS_KIND_STORAGE};
    struct report report;
    char scratch[KIT_PATH_SIZE / 2];

    if (!make_scratch(options, scratch, sizeof(scratch))) {
        (void)fprintf(stderr, "chronos-plugin-check: cannot make a directory in %s: %s\n", options->directory,
                      strerror(errno));
        return 1;
    }
    run_case(options, &bench, scratch, &report);
    remove_tree(scratch);
    if (report.outcome != KIT_PASSED) {
        (void)fprintf(stderr, "chronos-plugin-check: %s\n", report.text);
    }
    return report.outcome == KIT_PASSED ? 0 : 1;
}

/* The templates are installed with this program. */
static void print_templates(FILE *to)
{
    static const char name[] = "/share/chronos/templates";
    char path[PATH_MAX];
    ssize_t size = readlink("/proc/self/exe", path, sizeof(path) - sizeof(name));
    char *slash;

    path[size > 0 ? size : 0] = '\0';
    for (int i = 0; i < 2 && (slash = strrchr(path, '/')) != NULL; i++) {
        *slash = '\0';
    }
    (void)strcat(path, name);
    if (access(path, F_OK) == 0) {
        (void)fprintf(to, "\nTemplates for your own plugins: %s\n", path);
    }
}

static void usage(FILE *to)
{
    (void)fprintf(to,
                  "Usage: chronos-plugin-check [options] PLUGIN.so|DESCRIPTION.yaml\n"
                  "Checks that a plugin keeps the contract of the Chronos plugin ABI. Each case runs in its own\n"
                  "process.\n"
                  "\n"
                  "  --include REGEX     only the cases whose name matches (POSIX extended)\n"
                  "  --cases LIST        only these cases, separated by commas\n"
                  "  --list              print the cases\n"
                  "  --component ID      the component to check (default: the first one)\n"
                  "  --option KEY=VALUE  configuration of the component (may be repeated)\n"
                  "  --job JSON          executors: the config of a job that succeeds within seconds (default: {});\n"
                  "                      given again: of one that writes a line, then runs until it is cancelled\n"
                  "  --seed N            seed of the random cases (default: random, printed)\n"
                  "  --dir DIRECTORY     where scratch directories are made (default: $TMPDIR or /tmp)\n"
                  "  --in-process        run the cases in this process, for debuggers\n"
                  "  --timeout-factor N  multiply every case's time-out (slow machines, sanitizers)\n"
                  "  --strict            a skipped case is a failure\n"
                  "  --json              one JSON document instead of the table\n"
                  "  --bench             measure instead of checking: JSON lines\n"
                  "\n"
                  "Exit code: 0 no case failed, 1 some did, 2 wrong usage.\n");
    print_templates(to);
}

static bool parse_number(const char *text, uint64_t *ret_number)
{
    char *end;

    errno = 0;
    *ret_number = strtoull(text, &end, 0);
    return errno == 0 && end != text && *end == '\0' && text[0] != '-';
}

static bool add_override(struct options *options, const char *text)
{
    size_t count = 0;

    while (options->overrides[count] != NULL) {
        count++;
    }
    if (count == MAX_OVERRIDES || strchr(text, '=') == NULL) {
        return false;
    }
    options->overrides[count] = text;
    return true;
}

static bool add_job(struct options *options, const char *text)
{
    size_t count = 0;

    while (options->jobs[count] != NULL) {
        count++;
    }
    if (count == KIT_JOBS) {
        return false;
    }
    options->jobs[count] = text;
    return true;
}

static bool take_option(struct options *options, int option, const char *argument)
{
    uint64_t number = 0;

    switch (option) {
    case 'i':
        options->has_include = regcomp(&options->include, argument, REG_EXTENDED | REG_NOSUB) == 0;
        return options->has_include;
    case 'c':
        options->cases = argument;
        return true;
    case 'l':
        options->list = true;
        return true;
    case 'k':
        options->component_id = argument;
        return true;
    case 'o':
        return add_override(options, argument);
    case 'J':
        return add_job(options, argument);
    case 's':
        return parse_number(argument, &options->seed);
    case 'd':
        options->directory = argument;
        return true;
    case 'p':
        options->in_process = true;
        return true;
    case 't':
        options->timeout_factor = 1;
        if (!parse_number(argument, &number) || number < 1 || number > TIMEOUT_FACTOR_MAX) {
            return false;
        }
        options->timeout_factor = (unsigned)number;
        return true;
    case 'x':
        options->strict = true;
        return true;
    case 'j':
        options->json = true;
        return true;
    case 'b':
        options->bench = true;
        return true;
    default:
        return false;
    }
}

/* 0: continue; otherwise the exit code plus one. */
static int parse_arguments(struct options *options, int argc, char **argv)
{
    static const struct option LONG[] = {
        {"include", required_argument, NULL, 'i'},
        {"cases", required_argument, NULL, 'c'},
        {"list", no_argument, NULL, 'l'},
        {"component", required_argument, NULL, 'k'},
        {"option", required_argument, NULL, 'o'},
        {"job", required_argument, NULL, 'J'},
        {"seed", required_argument, NULL, 's'},
        {"dir", required_argument, NULL, 'd'},
        {"in-process", no_argument, NULL, 'p'},
        {"timeout-factor", required_argument, NULL, 't'},
        {"strict", no_argument, NULL, 'x'},
        {"json", no_argument, NULL, 'j'},
        {"bench", no_argument, NULL, 'b'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    int option;

    while ((option = getopt_long(argc, argv, "", LONG, NULL)) != -1) {
        if (option == 'h') {
            usage(stdout);
            return 1;
        }
        if (!take_option(options, option, optarg)) {
            if (option != '?') {
                (void)fprintf(stderr, "chronos-plugin-check: \"%s\" is not a valid argument\n", optarg);
            }
            usage(stderr);
            return 3;
        }
    }
    if (!options->list && optind != argc - 1) {
        usage(stderr);
        return 3;
    }
    options->so_path = argv[optind];
    return 0;
}

int main(int argc, char **argv)
{
    struct options options = {.directory = getenv("TMPDIR"), .timeout_factor = 1};
    char *resolved = NULL;
    int code;

    if (options.directory == NULL || options.directory[0] == '\0') {
        options.directory = "/tmp";
    }
    if (getrandom(&options.seed, sizeof(options.seed), 0) != (ssize_t)sizeof(options.seed)) {
        options.seed = (uint64_t)monotonic_ms(); /* any value will do, because it is printed */
    }
    options.seed &= 0xffffffffu; /* a short seed is easier to copy */
    code = parse_arguments(&options, argc, argv);
    if (code != 0) {
        return code - 1;
    }
    if (options.list) {
        return list_cases();
    }
    resolved = realpath(options.so_path, NULL); /* dlopen would search a plain file name in other directories */
    if (resolved == NULL) {
        (void)fprintf(stderr, "chronos-plugin-check: %s: %s\n", options.so_path, strerror(errno));
        return 2;
    }
    options.so_path = resolved;
    process_start_record(); /* programs of plugins begin with these values */
    call_note_init();
    code = options.bench ? run_bench(&options) : run_all(&options);
    if (options.has_include) {
        regfree(&options.include);
    }
    free(resolved);
    return code;
}
