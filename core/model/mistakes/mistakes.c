#include "model/mistakes/mistakes.h"

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/mistakes/checks.h"

enum { SUBJECT_BYTES_MAX = 128, FIX_BYTES_MAX = 240 };

/* Most jobs are one simple command, for which the later targets save the time of their checks. */
enum target { ANY_JOB, HTTP_JOB, SHELL_JOB, VALID_SCRIPT, SEVERAL_COMMANDS, TARGET_COUNT };

/* The message is "SUBJECT CONSEQUENCE; REMEDY `FIX`EFFECT [CODE]". */
struct check {
    const char *code; /* jobs and programs refer to it, so it never changes */
    mistake_check *finds;
    enum target target;
    const char *field; /* NULL: the command */
    const char *consequence, *remedy;
    const char *fix; /* used if the check writes none, or one that is too long */
};

static mistake_check finds_unknown_advice;

#define CHECK(code) #code, finds_##code

/* clang-format off */
static const struct check checks[] = {
    {CHECK(shell_syntax), SHELL_JOB, NULL,
     "is a syntax error, at which the shell stops", "add", ""},
    {CHECK(bash_redirect), VALID_SCRIPT, NULL,
     "&> needs bash, and /bin/sh of Debian and Ubuntu starts the program in the background instead, so the run always "
     "succeeds", "write", "COMMAND >> FILE 2>&1"},
    {CHECK(bash_syntax), VALID_SCRIPT, NULL,
     "needs bash, and does not work in /bin/sh of Debian and Ubuntu", "begin the command with the separate line", "#!/bin/bash"},
    {CHECK(redirect_typo), VALID_SCRIPT, NULL,
     "the redirection has a typo, so it writes to a file named 1 or starts the program in the background", "write", "2>&1"},
    {CHECK(escaped_percent), VALID_SCRIPT, NULL,
     "only a crontab needs \\%, and here the backslash stays in the text", "write", "date '+%F'"},
    {CHECK(crontab_fields), VALID_SCRIPT, NULL,
     "the command begins with a time field or a user of a crontab, which the shell runs as a program",
     "use schedule and user for those, and write", "COMMAND"},
    {CHECK(url_as_command), VALID_SCRIPT, NULL,
     "is a URL, which the shell takes for a program and does not find", "write", "webhook: {url: URL, method: GET}"},
    {CHECK(argv_without_shell), SHELL_JOB, NULL,
     "reaches the program as an argument, because argv uses no shell", "write", "command: PROGRAM ARGUMENT ..."},

    {CHECK(pipe_hides_failure), SEVERAL_COMMANDS, NULL,
     "can fail while the run succeeds, because only the last program of a pipe counts", "set", "strict: true"},
    {CHECK(line_hides_failure), SEVERAL_COMMANDS, NULL,
     "can fail while the run succeeds, because only the last command counts",
     "end the script with `exit ${failed:-$?}`, and write each command that must succeed as", "COMMAND || failed=$?"},
    {CHECK(and_hides_failure), SEVERAL_COMMANDS, NULL,
     "can fail while the script continues, because strict and set -e ignore a failure before &&", "write",
     "FIRST && SECOND || exit"},
    {CHECK(or_hides_failure), SEVERAL_COMMANDS, NULL,
     "can fail while the run succeeds, because the message after || succeeds", "write",
     "COMMAND || { MESSAGE; exit 1; }"},
    {CHECK(shell_hides_failure), VALID_SCRIPT, NULL,
     "can fail while the run succeeds, because -c starts another shell, in which only the last program counts even with "
     "strict", "use bash with pipefail, as in", "bash -o pipefail -c '...'"},
    {CHECK(export_hides_failure), VALID_SCRIPT, NULL,
     "succeeds even if the command in $(...) fails, so strict and set -e do not stop the script", "write",
     "NAME=$(...); export NAME"},
    {CHECK(wait_hides_failure), SEVERAL_COMMANDS, NULL,
     "can fail while the run succeeds, because wait without a process id always succeeds", "wait for each process, as in",
     "FIRST & a=$!; SECOND & b=$!; wait $a || failed=$?; wait $b || failed=$?; ...; exit ${failed:-0}"},
    {CHECK(guard_hides_failure), SHELL_JOB, "/guarded",
     "also counts a failure of the work as a success, if the work exits with 1 and prints nothing or logs to a file",
     "set", "guarded: false"},
    {CHECK(filter_fails_run), SEVERAL_COMMANDS, NULL,
     "grep -v fails if it prints no line, so a good run can fail", "write", "COMMAND | { grep ... || [ $? = 1 ]; }"},
    {CHECK(unchecked_cd), SEVERAL_COMMANDS, NULL,
     "runs in the wrong directory if cd fails", "write", "cd DIRECTORY || exit"},
    {CHECK(words_after_cd), VALID_SCRIPT, NULL,
     "takes one directory, so the words after it never run, and the run can succeed without its work",
     "if > in YAML has joined two lines, use | instead; quote a directory that has spaces; otherwise write",
     "cd DIRECTORY && COMMAND"},
    {CHECK(background_command), VALID_SCRIPT, NULL,
     "& starts the program in the background, so the run does not wait for it and misses its failure",
     "remove the &, as in", "COMMAND"},
    {CHECK(unquoted_url), VALID_SCRIPT, NULL,
     "the shell cuts the URL at & and starts the program in the background", "quote the URL, as in",
     "'https://HOST/PATH?a=1&b=2'"},

    {CHECK(docker_needs_terminal), VALID_SCRIPT, NULL,
     "docker fails with -it, because a job has no terminal (TTY)", "write", "docker exec -i ..."},
    {CHECK(prune_needs_force), VALID_SCRIPT, NULL,
     "prune asks for confirmation, gets none, and deletes nothing", "write", "docker system prune -f"},
    {CHECK(exec_outlives_timeout), VALID_SCRIPT, NULL,
     "exec leaves the program running in the container after a timeout, so a retry or the next run starts a second copy",
     "limit the time inside the container, as in", "docker exec CONTAINER timeout SECONDS COMMAND"},
    {CHECK(curl_ignores_status), VALID_SCRIPT, NULL,
     "curl succeeds even if the server responds with an error such as 500", "write", "curl --fail ..."},
    {CHECK(wget_keeps_copies), VALID_SCRIPT, NULL,
     "wget saves the response in a new file at each run", "if you only call the URL, write", "wget -O /dev/null ..."},
    {CHECK(asks_for_input), VALID_SCRIPT, NULL,
     "asks for input and fails, because a job has no terminal", "write", "apt-get -y ..."},
    {CHECK(pgrep_finds_itself), VALID_SCRIPT, NULL,
     "-f also matches the shell of this job, whose arguments contain the pattern", "begin the command with the separate line",
     "#!/bin/sh"},
    {CHECK(unquoted_pattern), VALID_SCRIPT, NULL,
     "the shell expands the pattern if a file in the working directory matches, and find then fails or misses files",
     "write", "-name '*.log'"},
    {CHECK(stops_own_node), VALID_SCRIPT, NULL,
     "can stop the node that runs this job, which ends the run and then repeats it, up to four times",
     "run the job on an agent with hosts, or set", "on_node_loss: fail"},
    {CHECK(dispatcher_skips_minute), ANY_JOB, "/concurrency",
     "one slow task makes the job miss the next minute, and schedule:run never repeats the tasks of that minute",
     "set", "concurrency: allow"},

    {CHECK(unset_variable), VALID_SCRIPT, NULL,
     "is empty, because a job does not inherit the environment of the node, the agent or your shell",
     "set it in env_file or in env, as in", "env: {NAME: VALUE}"},
    {CHECK(unknown_variable), VALID_SCRIPT, NULL,
     "is empty, because Chronos sets no variable of that name", "write a name such as", "$CHRONOS_SCHEDULED_DATE"},
    {CHECK(script_directory), VALID_SCRIPT, NULL,
     "does not lead to the directory of your script, because Chronos runs a copy of its text",
     "use $PWD for the directory, and set", "cwd: /path/to/directory"},
    {CHECK(env_not_expanded), SHELL_JOB, "/config/env",
     "stays as it is written, because no shell expands $ or ~ in env", "remove it there, and put this before the first command:", "export NAME=\"VALUE\";"},
    {CHECK(env_reference_on_hosts), SHELL_JOB, "/config/env",
     "has ${env:...}, which on a host reads the user's login session and not the agent's environment, so the run can fail",
     "use ${var:NAME}, or a file on the host, as in", "env_file: /path/to/.env"},
    {CHECK(webhook_not_expanded), HTTP_JOB, "/config",
     "is sent as it is written, because no shell expands it", "use a template or a variable, as in", "${var:NAME}"},

    {CHECK(every_minute), ANY_JOB, "/schedule",
     "runs every minute of each matching hour, 60 times, because the minute is *", "for one run, write", "0 2 * * *"},
    {CHECK(every_hour), ANY_JOB, "/schedule",
     "runs every hour of each matching day, 24 times, because the hour is *", "for one run, write", "0 0 1 * *"},
    {CHECK(either_day), ANY_JOB, "/schedule",
     "runs if either the day of month or the day of week matches", "to require both, write", "day_match: all"},

    {CHECK(cpu_is_time), SHELL_JOB, "/config/limits/cpu",
     "of CPU time, not a part of a core as in Kubernetes", "to leave the CPU to other programs, replace it with",
     "nice: 10"},
    {CHECK(backoff_capped), ANY_JOB, "/retry_policy/multiplier",
     "has no effect, because max_interval limits each delay to initial_interval", "set", "max_interval: 1h"},
    {CHECK(timeout_before_grace), ANY_JOB, "/ping/grace",
     "applies after a ping to /start, so the run can fail within its grace period", "set", "timeout: 6h"},
    {CHECK(form_as_text), HTTP_JOB, "/config/body",
     "looks like a form but is sent as text/plain, so the receiver finds no fields", "set",
     "headers: {Content-Type: application/x-www-form-urlencoded}"},
    {CHECK(invalid_json), HTTP_JOB, "/config/body",
     "is sent as JSON but is not valid JSON, so the receiver cannot read it", "check its quotes and commas, as in",
     "{\"name\": \"value\"}"},
    {CHECK(unknown_advice), ANY_JOB, "/ignore_advice",
     "is not the code of a check, so it has no effect", "write a code such as", "pipe_hides_failure"},
};
/* clang-format on */

enum { CHECK_COUNT = sizeof checks / sizeof *checks };

/* --- ignore_advice --- */

static bool is_ignored(const cJSON *ignored, const char *code)
{
    const cJSON *item;
    JOB_FILE_EACH_REFERENCE(item, ignored) {
        if (cJSON_IsString(item) && strcmp(item->valuestring, code) == 0)
            return true;
    }
    return false;
}

static bool is_code(const char *text)
{
    for (size_t i = 0; i < CHECK_COUNT; i++)
        if (strcmp(checks[i].code, text) == 0)
            return true;

    if (strcmp(text, "cleanup_skipped") == 0) /* released versions had this check */
        return true;

    /* model/effects/values.c gives this advice, because it knows the values and the other jobs. */
    return strcmp(text, "value_not_expanded") == 0 || strcmp(text, "output_may_be_missing") == 0;
}

/* Also removes the advice that other parts of the parser have given. Without memory, the list stays as it is. */
static void remove_ignored(const cJSON *ignored, struct warnings *warnings)
{
    if (ignored == NULL || warnings->advice_count == 0)
        return;

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    buffer_append_string(&text, "{}");
    warnings_append(warnings, &text);
    auto_json cJSON *all = cJSON_ParseWithLength(text.data, text.size);
    if (all == NULL)
        return;

    warnings_deinit(warnings);
    for (struct warning_reader reader = warnings_of(all); warnings_next(&reader);)
        if (!reader.warning.is_advice || !is_ignored(ignored, reader.warning.code))
            warnings_copy(warnings, &reader);
}

static bool finds_unknown_advice(const struct review *review, struct mistake *out)
{
    const cJSON *ignored = json_get(review->job->input, "ignore_advice"), *item;
    JOB_FILE_EACH_REFERENCE(item, ignored) {
        if (!cJSON_IsString(item) || is_code(item->valuestring))
            continue;

        const char *codes[CHECK_COUNT + 1] = {NULL};
        for (size_t i = 0; i < CHECK_COUNT; i++)
            codes[i] = checks[i].code;
        const char *meant = nearest_word(item->valuestring, codes);
        if (meant != NULL)
            buffer_append_string(&out->fix, meant);
        buffer_append_string(&out->subject, item->valuestring);
        return true;
    }
    return false;
}

/* --- running the checks --- */

/* Appends nothing for a script of one line. */
static void append_line_number(const char *text, const char *at, struct buffer *out)
{
    const char *newline = strchr(text, '\n');
    if (newline == NULL || newline[1] == '\0')
        return;

    unsigned line = 1;
    for (; text < at; text++)
        line += text[0] == '\n' && text[1] != '\0';
    buffer_appendf(out, "line %u: ", line);
}

bool mistakes_fits_log(const char *text)
{
    return strpbrk(text, "\"\\\t\n") == NULL;
}

bool mistake_has_own_fix(const struct review *review, const struct mistake *mistake)
{
    if (mistake->fix.size == 0 || mistake->fix.failed != STATUS_OK)
        return false;
    return !review->shell.is_line || mistakes_fits_log(mistake->fix.data); /* only the log shows advice for a crontab */
}

static void report(const struct review *review, const struct check *check, const struct mistake *mistake,
                   struct warnings *warnings)
{
    struct warning warning = {.code = check->code, .field = check->field, .fix = check->fix, .is_advice = true};
    if (check->field == NULL)
        warning.field = review->shell.is_argv ? "/config/argv" : "/config/command";
    if (mistake->general_fix != NULL)
        warning.fix = mistake->general_fix;
    if (mistake_has_own_fix(review, mistake)) {
        warning.fix = mistake->fix.data;
        warning.fix_line = mistake->fix_line;
    }

    auto_buffer struct buffer front = {.limit = (size_t)2 * SUBJECT_BYTES_MAX};
    if (mistake->at != NULL)
        append_line_number(review->shell.script.text, mistake->at, &front);
    if (mistake->subject.size > 0)
        buffer_appendf(&front, "%s ", mistake->subject.data);

    const char *consequence = mistake->consequence != NULL ? mistake->consequence : check->consequence;
    const char *remedy = mistake->remedy != NULL ? mistake->remedy : check->remedy;
    if (mistake->has_no_fix) {
        warning.fix = NULL;
        warnings_put(warnings, &warning, "%s%s; %s [%s]", front.size > 0 ? front.data : "", consequence, remedy,
                     check->code);
        return;
    }
    warnings_put(warnings, &warning, "%s%s; %s `%s`%s [%s]", front.size > 0 ? front.data : "", consequence, remedy,
                 warning.fix, mistake->effect.size > 0 ? mistake->effect.data : "", check->code);
}

void mistakes_warn(const struct mistakes_job *job, struct warnings *warnings)
{
    struct review review = {.job = job, .config = json_get(job->input, "config")};
    bool applies[TARGET_COUNT] = {[ANY_JOB] = true,
                                  [HTTP_JOB] = strcmp(job->spec->executor, "http") == 0,
                                  [SHELL_JOB] = strcmp(job->spec->executor, "shell") == 0};
    if (applies[SHELL_JOB])
        job_shell_read(review.config, &review.shell);
    review.shell.is_line = job->source != MISTAKES_IN_JOB;
    applies[VALID_SCRIPT] = review.shell.script.state == SCRIPT_VALID;
    applies[SEVERAL_COMMANDS] = applies[VALID_SCRIPT] && review.shell.script.command_count > 1;

    for (const struct check *check = checks; check < checks + CHECK_COUNT; check++) {
        if (!applies[check->target])
            continue;

        struct mistake mistake = {
            .subject.limit = SUBJECT_BYTES_MAX, .fix.limit = FIX_BYTES_MAX, .effect.limit = FIX_BYTES_MAX};
        if (check->finds(&review, &mistake))
            report(&review, check, &mistake, warnings);
        if (mistake.subject.data == NULL && mistake.fix.data == NULL && mistake.effect.data == NULL)
            continue;
        buffer_deinit(&mistake.subject);
        buffer_deinit(&mistake.fix);
        buffer_deinit(&mistake.effect);
    }
    script_deinit(&review.shell.script);

    remove_ignored(json_get(job->input, "ignore_advice"), warnings);
}
