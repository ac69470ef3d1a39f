/* host run: creates a temporary job, triggers it, prints the results, and deletes the job. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/show.h"
#include "lib/base/id.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "state/hosts/match.h"
#include "lib/base/messages/warnings.h"

enum { COMMAND_BYTES_MAX = 1 << 20, LINE_BYTES_MAX = 1024, PROGRAM_BYTES_MAX = 20 };

static volatile sig_atomic_t caught; /* the signal that ends the command */

static void on_signal(int number)
{
    caught = number;
}

/* A second signal of a kind ends the program at once. A signal that the caller ignores, as nohup does, stays so. */
static void catch_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
    const struct sigaction own = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    struct sigaction before;
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (sigaction(numbers[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN)
            (void)sigaction(numbers[i], &own, NULL); /* fails only for an invalid number */
}

/* --- the job --- */

static void append_quoted(struct buffer *out, const char *word)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=/.,:@%";
    if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
        buffer_append_string(out, word);
        return;
    }
    buffer_append_char(out, '\'');
    for (; *word != '\0'; word++)
        buffer_append(out, *word == '\'' ? "'\\''" : word, *word == '\'' ? 4 : 1);
    buffer_append_char(out, '\'');
}

/* One word is a line for the shell. Several words reach the program as they are. */
static int add_command(const struct arguments *arguments, size_t first, cJSON *job)
{
    struct executor_flags flags;
    struct buffer line;
    struct error err;
    if (job_flags_executor(arguments, &flags, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    buffer_init(&line, COMMAND_BYTES_MAX);
    for (size_t i = first; i < arguments->operand_count; i++) {
        buffer_append_string(&line, i > first ? " " : "");
        if (first + 1 == arguments->operand_count)
            buffer_append_string(&line, arguments->operands[i]);
        else
            append_quoted(&line, arguments->operands[i]);
    }
    cJSON *config = flags.config != NULL ? flags.config : cJSON_CreateObject();
    int code = EXIT_CODE_OK;
    if (!cJSON_AddItemToObject(job, "command", config)) {
        cJSON_Delete(config);
        code = complain_no_memory();
    } else if (line.failed != STATUS_OK || line.size == 0 || !utf8_valid(line.data, line.size, NULL)) {
        code = complain_usage("the command is empty, longer than 1 MiB, or not UTF-8");
    } else if (cJSON_AddStringToObject(config, "command", line.data) == NULL) {
        code = complain_no_memory();
    }
    buffer_deinit(&line);
    return code;
}

static int add_placement(const struct arguments *arguments, size_t count, cJSON *job)
{
    cJSON *patterns = NULL, *placement = cJSON_AddObjectToObject(job, "placement"), *rollout = json_get(job, "rollout");
    struct error err;
    const int code = host_patterns(arguments->operands, count, &patterns);
    if (code != EXIT_CODE_OK)
        return code;
    if (cJSON_GetArraySize(patterns) > HOST_PATTERNS_MAX) {
        cJSON_Delete(patterns);
        return complain_usage("these are more than %d names; use a pattern such as 'web-*', or --tag",
                              HOST_PATTERNS_MAX);
    }
    if (!cJSON_AddItemToObject(placement, "hosts", patterns)) {
        cJSON_Delete(patterns);
        return complain_no_memory();
    }
    if (job_flags_tags(arguments, placement, &err) != STATUS_OK ||
        job_flags_pairs(arguments, "scope", placement, "for", &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    rollout = rollout != NULL ? rollout : cJSON_AddObjectToObject(job, "rollout");
    if (cJSON_AddTrueToObject(placement, "all") == NULL ||
        (json_get(rollout, "wait_for_absent") == NULL &&
         cJSON_AddStringToObject(rollout, "wait_for_absent", "0s") == NULL))
        return complain_no_memory();
    return EXIT_CODE_OK;
}

/* The program at the beginning of the command, so that lists of runs hint at it. Empty if the first word is anything
 * else, such as a variable with a secret. */
static struct bytes program_of(const char *line)
{
    const char *end = line + strspn(line, "abcdefghijklmnopqrstuvwxyz0123456789_-./"), *begin = end;
    while (begin > line && begin[-1] != '/')
        begin--;
    const size_t size = (size_t)(end - begin);
    return (struct bytes){begin, (*end == '\0' || *end == ' ') && size <= PROGRAM_BYTES_MAX ? size : 0};
}

/* Name and tags put the job into the caller's scope, which `session` describes. */
static int add_identity(const cJSON *session, cJSON *job)
{
    const char *prefix = json_get_string(session, "name_prefix");
    const struct bytes program = program_of(json_get_string(json_get(job, "command"), "command"));
    char name[2 * JOB_NAME_MAX];
    uint64_t random;
    random_bytes_secure(&random, sizeof random);
    (void)snprintf(name, sizeof name, "%.*shost-run-%.*s%s%012" PRIx64, JOB_NAME_MAX, prefix != NULL ? prefix : "",
                   (int)program.size, (const char *)program.data, program.size > 0 ? "-" : "", random >> 16);
    cJSON *tags = cJSON_IsObject(json_get(session, "tags")) ? cJSON_Duplicate(json_get(session, "tags"), true)
                                                            : cJSON_CreateObject();
    if (!cJSON_AddItemToObject(job, "tags", tags)) {
        cJSON_Delete(tags);
        return complain_no_memory();
    }
    if (cJSON_AddStringToObject(tags, "chronosctl", "host-run") == NULL ||
        cJSON_AddStringToObject(job, "name", name) == NULL ||
        cJSON_AddStringToObject(job, "schedule", "@manually") == NULL ||
        cJSON_AddFalseToObject(job, "enabled") == NULL ||
        cJSON_AddStringToObject(job, "description", "Temporary job of chronosctl host run") == NULL)
        return complain_no_memory();
    return EXIT_CODE_OK;
}

static int add_ignored_advice(const struct arguments *arguments, cJSON *job)
{
    if (!arguments_has(arguments, "ignore-advice"))
        return EXIT_CODE_OK;

    cJSON *codes = cJSON_AddArrayToObject(job, "ignore_advice");
    size_t cursor = 0;
    for (const char *code; (code = arguments_next(arguments, "ignore-advice", &cursor)) != NULL;)
        if (codes == NULL || !cJSON_AddItemToArray(codes, cJSON_CreateString(code)))
            return complain_no_memory();
    return EXIT_CODE_OK;
}

static int make_job(struct invocation *invocation, cJSON *job)
{
    const struct arguments *arguments = &invocation->arguments;
    const size_t pattern_count =
        arguments->operand_count - (arguments->literal_count > 0 ? arguments->literal_count : 1);
    cJSON *session = NULL;
    struct error err;
    if (pattern_count == 0 || (arguments->literal_count == 0 && pattern_count > 1))
        return complain_usage("write -- between the hosts and the command: chronosctl host run 'web-*' -- df -h");
    if (job_flags_values(arguments, job, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    int code = add_command(arguments, pattern_count, job);
    if (code == EXIT_CODE_OK)
        code = add_placement(arguments, pattern_count, job);
    if (code == EXIT_CODE_OK)
        code = add_ignored_advice(arguments, job);
    if (code == EXIT_CODE_OK)
        code = host_call(invocation, "GET", "session", NULL, NULL, NULL, &session);
    if (code == EXIT_CODE_OK)
        code = add_identity(session, job);
    cJSON_Delete(session);
    return code;
}

/* --- the results --- */

static bool has_match(const cJSON *groups, const char *pattern)
{
    const cJSON *group, *name;
    cJSON_ArrayForEach(group, groups)
        cJSON_ArrayForEach(name, json_get(group, "hosts"))
            if (cJSON_IsString(name) && host_pattern_matches(pattern, name->valuestring))
                return true;
    return false;
}

/* Says what went wrong. A name that is no host must not pass as a success of the others. */
static int judge(const cJSON *job, const cJSON *run, const cJSON *groups)
{
    const cJSON *placement = json_get(job, "placement"), *counts = rollout_counts(run), *pattern;
    const int64_t total = json_get_int(counts, "total", 0);
    const bool has_tags = json_get(placement, "tags") != NULL;
    int code = EXIT_CODE_OK;
    struct buffer line;
    cJSON_ArrayForEach(pattern, json_get(placement, "hosts")) {
        if ((has_tags && total > 0) || has_match(groups, pattern->valuestring) ||
            (total > 0 && host_pattern_excludes(pattern->valuestring)))
            continue;
        complain(NULL, "no host matches \"%s\"%s; chronosctl host list shows all", pattern->valuestring,
                 has_tags ? " and the tags" : "");
        code = EXIT_CODE_NOT_FOUND;
    }
    if (json_get_int(counts, "success", 0) == total)
        return code;
    buffer_init(&line, LINE_BYTES_MAX);
    rollout_append_counts(counts, &line);
    complain(NULL, "%s", line.size > 0 ? line.data : "");
    buffer_deinit(&line);
    return EXIT_CODE_RUN_FAILED;
}

static int show_results(struct invocation *invocation, cJSON *run, cJSON *groups)
{
    const cJSON *group;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return cJSON_AddItemReferenceToObject(run, "outputs", groups) ? invocation_show(invocation, run)
                                                                      : complain_no_memory();
    if (invocation->format == FORMAT_TABLE)
        outputs_append(invocation, run, groups, OUTPUTS_WHOLE);
    cJSON_ArrayForEach(group, groups) {
        const char *status = json_get_string(group, "status");
        if (invocation->format == FORMAT_NAME && status != NULL && strcmp(status, "success") == 0)
            host_append_names(invocation, json_get(group, "hosts"), NULL);
    }
    return EXIT_CODE_OK;
}

/* --- the steps --- */

/* *ret is the run at its end, or at the signal. */
static int trigger_and_wait(struct invocation *invocation, const char *name, cJSON **ret)
{
    cJSON *run = NULL;
    int code = host_call(invocation, "POST", "jobs", name, "/trigger", NULL, &run);
    if (code == EXIT_CODE_OK && (is_terminal(run) || json_get_string(run, "id") == NULL)) {
        *ret = run;
        return EXIT_CODE_OK;
    }
    if (code == EXIT_CODE_OK)
        code = rollout_wait(invocation, json_get_string(run, "id"), &caught, ret);
    cJSON_Delete(run);
    return code;
}

static int delete_job(struct invocation *invocation, const char *name)
{
    const int code = host_call(invocation, "DELETE", "jobs", name, "?cancel=true", NULL, NULL);
    if (code == EXIT_CODE_OK || code == EXIT_CODE_NOT_FOUND)
        return EXIT_CODE_OK;
    complain(NULL, "the temporary job is left, and may still run; delete it: chronosctl job delete %s --cancel", name);
    return code;
}

/* Deletes the job before it prints, because a pager can hold the output for any time. The runs outlive their job. */
static int run_job(struct invocation *invocation, const cJSON *job)
{
    const char *name = json_get_string(job, "name");
    cJSON *run = NULL, *groups = NULL;
    int code = caught == 0 ? trigger_and_wait(invocation, name, &run) : EXIT_CODE_REFUSED;
    const int deleted = delete_job(invocation, name);
    if (code == EXIT_CODE_OK && caught != 0 && deleted == EXIT_CODE_OK && !is_terminal(run))
        complain(NULL, "interrupted; the open runs are being cancelled");
    if (code == EXIT_CODE_OK)
        code = outputs_read(invocation, run, caught != 0 ? OUTPUTS_BRIEF : OUTPUTS_WHOLE, &groups);
    if (code == EXIT_CODE_OK)
        code = show_results(invocation, run, groups);
    if (code == EXIT_CODE_OK)
        code = invocation_print(invocation);
    if (code == EXIT_CODE_OK)
        code = judge(job, run, groups);
    cJSON_Delete(run);
    cJSON_Delete(groups);
    return code != EXIT_CODE_OK ? code : deleted;
}

/* With a misspelled name, the command runs nowhere. */
static int check_names(struct invocation *invocation, const cJSON *job, const cJSON *created)
{
    for (struct warning_reader r = warnings_of(created); warnings_next(&r);) {
        if (strcmp(r.warning.code, "no_host_matches") != 0)
            continue;
        complain(NULL, "nothing was run: %s", r.message);
        (void)delete_job(invocation, json_get_string(job, "name")); /* it reports its error */
        return EXIT_CODE_NOT_FOUND;
    }
    return EXIT_CODE_OK;
}

static int run_host_run(struct invocation *invocation)
{
    cJSON *job = cJSON_CreateObject(), *created = NULL;
    int code = job != NULL ? make_job(invocation, job) : complain_no_memory();
    if (code == EXIT_CODE_OK) {
        catch_signals();
        code = host_call(invocation, "POST", "jobs", NULL, NULL, job, &created);
    }
    if (code == EXIT_CODE_OK)
        code = check_names(invocation, job, created);
    cJSON_Delete(created);
    if (code == EXIT_CODE_OK)
        code = run_job(invocation, job);
    cJSON_Delete(job);
    if (caught != 0)
        (void)raise(caught); /* so that a loop in a shell ends too */
    return code;
}

/* --- flags and help --- */

static const struct flag host_run_flags[] = {
    HOST_TAG_FLAG,
    {"scope", 0, FLAG_LIST, "KEY=VALUE",
     "only hosts that are reserved for this scope; repeatable (default: that of your token)"},
    {"user", 0, FLAG_TEXT, "USER", "user that the command runs as; each host must allow it"},
    {"env", 0, FLAG_LIST, "KEY=VALUE", "environment variable of the command; repeatable"},
    {"cwd", 0, FLAG_TEXT, "DIRECTORY", "working directory of the command (default: the user's home)"},
    {"run-timeout", 0, FLAG_DURATION, "DURATION",
     "timeout on each host (default: scheduler.execution_timeout, or else 1d)"},
    {"at-once", 0, FLAG_TEXT, "N",
     "number or percentage of hosts that run the command at the same time (default: all)"},
    {"first", 0, FLAG_TEXT, "N", "canary hosts, which must succeed before the others start"},
    {"stop-after", 0, FLAG_TEXT, "N", "number or percentage of failed hosts after which no further one starts"},
    {"wait-for-absent", 0, FLAG_DURATION, "DURATION", "how long to wait for hosts that are offline (default 0s)"},
    {"wait-between", 0, FLAG_DURATION, "DURATION", "delay between the end of one host and the start of the next"},
    {"reboots", 0, FLAG_SWITCH, NULL, "the command reboots the host; the run succeeds when the host is back"},
    {"ignore-advice", 0, FLAG_LIST, "CODE", "run the command despite this mistake; repeatable"},
    END_OF_FLAGS,
};

const struct command command_host_run = {
    .group = "host",
    .name = "run",
    .operands = "HOSTS... -- COMMAND...",
    .operands_min = 2,
    .operands_max = ARGUMENTS_MAX,
    .flags = host_run_flags,
    .sections =
        (const struct flag_section[]){
            {"Where", "tag"}, {"What to run", "user"}, {"Rolling over many hosts", "at-once"}, {NULL, NULL}},
    .run = run_host_run,
    .summary = "Run a command once on hosts, and print equal outputs together",
    .examples = "chronosctl host run 'web-*' -- uptime\n"
                "chronosctl host run '*' --tag role=db -- 'df -h / | tail -1'\n"
                "chronosctl host run 'web-*' --user root --at-once 10% --stop-after 1 -- systemctl restart nginx\n",
    .details =
        "A single argument after -- runs in a shell; several are run as a program and its arguments. The exit code is 4\n"
        "unless each host succeeds; -o name lists those that did. Ctrl-C cancels the command. It uses a temporary job, whose\n"
        "run stays in the history.\n",
};
