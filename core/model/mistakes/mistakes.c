#include "model/mistakes/mistakes.h"

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json.h"
#include "lib/base/jobs/ssh_target.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/field_errors.h"
#include "lib/shell/command_uses.h"
#include "model/mistakes/checks.h"

enum { SUBJECT_BYTES_MAX = 128, FIX_BYTES_MAX = FIELD_ERROR_FIX_SIZE - 1, MESSAGE_BYTES_MAX = 4096 };

/* Most jobs are one simple command, for which the later targets save the time of their checks. */
enum target { ANY_JOB, HTTP_JOB, SHELL_JOB, VALID_SCRIPT, SEVERAL_COMMANDS, TARGET_COUNT };

/* A check of scripts applies to the job's own machine, and to these places. */
enum {
    SSH_JOBS = 1 << SCRIPT_OF_SSH_EXECUTOR,
    CONTAINERS = 1 << SCRIPT_IN_CONTAINER | SSH_JOBS, /* these get the script and the run's variables unchanged */
    ELSEWHERE = CONTAINERS | 1 << SCRIPT_BEHIND_SSH,
};

enum severity {
    ADVISES,
    REFUSES,      /* if it has proof, and otherwise advises */
    ONLY_REFUSES, /* another part of the parser gives the warning with this code */
};

/* The message is "SUBJECT CONSEQUENCE; REMEDY `FIX`EFFECT [CODE]". */
struct check {
    const char *code; /* jobs and programs refer to it, so it never changes */
    mistake_check *finds;
    enum severity severity;
    unsigned places;
    enum target target;
    const char *field; /* NULL: the command */
    const char *consequence, *remedy;
    const char *fix; /* used if the check writes none, or one that is too long */
};

static mistake_check finds_unknown_advice;

#define CHECK_ALSO(places, code) #code, finds_##code, ADVISES, places
#define CHECK(code) #code, finds_##code, ADVISES, 0
#define REFUSE_ALSO(places, code) #code, finds_##code, REFUSES, places
#define REFUSE(code) #code, finds_##code, REFUSES, 0
#define REFUSE_ONLY(code) #code, finds_##code, ONLY_REFUSES, 0

/* clang-format off */
static const struct check checks[] = {
    {REFUSE_ALSO(ELSEWHERE, shell_syntax), SHELL_JOB, NULL,
     "is a syntax error, at which the shell stops", "add", ""},
    {REFUSE_ALSO(ELSEWHERE, redirect_typo), VALID_SCRIPT, NULL,
     "the redirection has a typo, so it writes to a file named 1 or starts the program in the background", "write", "2>&1"},
    {REFUSE_ALSO(CONTAINERS, escaped_percent), VALID_SCRIPT, NULL,
     "only a crontab needs \\%, and here the backslash stays in the text", "write", "date '+%F'"},
    {REFUSE_ALSO(SSH_JOBS, crontab_fields), VALID_SCRIPT, NULL,
     "the command begins with a time field or a user of a crontab, which the shell runs as a program",
     "use schedule and user for those, and write", "COMMAND"},
    {REFUSE_ALSO(SSH_JOBS, url_as_command), VALID_SCRIPT, NULL,
     "is a URL, which the shell takes for a program and does not find", "write", "webhook: {url: URL, method: GET}"},
    {REFUSE_ALSO(CONTAINERS, argv_without_shell), SHELL_JOB, NULL,
     "reaches the program as an argument, because argv uses no shell", "write", "command: PROGRAM ARGUMENT ..."},

    {CHECK_ALSO(ELSEWHERE, and_hides_failure), SEVERAL_COMMANDS, NULL,
     "can fail while the script continues, because strict and set -e ignore a failure before &&", "write",
     "FIRST && SECOND || exit"},
    {CHECK_ALSO(ELSEWHERE, or_hides_failure), SEVERAL_COMMANDS, NULL,
     "can fail while the run succeeds, because the message after || succeeds", "write",
     "COMMAND || { MESSAGE; exit 1; }"},
    {CHECK_ALSO(ELSEWHERE, shell_hides_failure), VALID_SCRIPT, NULL,
     "can fail while the run succeeds, because its shell is not strict, so only the last program counts",
     "to stop at the first error, run that script in bash and begin it with", "set -eo pipefail;"},
    {CHECK_ALSO(ELSEWHERE, export_hides_failure), VALID_SCRIPT, NULL,
     "succeeds even if the command in $(...) fails, so strict and set -e do not stop the script", "write",
     "NAME=$(...); export NAME"},
    {CHECK_ALSO(ELSEWHERE, wait_hides_failure), SEVERAL_COMMANDS, NULL,
     "can fail while the run succeeds, because wait without a process id always succeeds", "wait for each process, as in",
     "FIRST & a=$!; SECOND & b=$!; wait $a || failed=$?; wait $b || failed=$?; ...; exit ${failed:-0}"},
    {CHECK_ALSO(SSH_JOBS, guard_hides_failure), SHELL_JOB, "/guarded",
     "also counts a failure of the work as a success, if the work exits with 1 and prints nothing or logs to a file",
     "set", "guarded: false"},
    {CHECK_ALSO(ELSEWHERE, background_command), VALID_SCRIPT, NULL,
     "& starts the program in the background, so the run does not wait for it and misses its failure",
     "remove the &, as in", "COMMAND"},
    {REFUSE_ALSO(ELSEWHERE, unquoted_url), VALID_SCRIPT, NULL,
     "the shell cuts the URL at & and starts the program in the background", "quote the URL, as in",
     "'https://HOST/PATH?a=1&b=2'"},

    {REFUSE_ALSO(ELSEWHERE, docker_needs_terminal), VALID_SCRIPT, NULL,
     "docker fails with -it, because a job has no terminal (TTY)", "write", "docker exec -i ..."},
    {REFUSE_ALSO(ELSEWHERE, prune_needs_force), VALID_SCRIPT, NULL,
     "prune asks for confirmation, gets none, and deletes nothing", "write", "docker system prune -f"},
    {CHECK_ALSO(SSH_JOBS, exec_outlives_timeout), VALID_SCRIPT, NULL,
     "exec leaves the program running in the container after a timeout, so a retry or the next run starts a second copy",
     "limit the time inside the container, as in", "docker exec CONTAINER timeout SECONDS COMMAND"},
    {CHECK(ssh_outlives_attempt), SHELL_JOB, NULL,
     "a timeout or a broken connection ends only the local ssh, so the command keeps running on the other machine, and a "
     "retry starts a second copy", "use the executor ssh, or lock it and limit its time there, as in", "ssh HOST flock -n LOCK_FILE COMMAND"},
    {CHECK_ALSO(ELSEWHERE, curl_ignores_status), VALID_SCRIPT, NULL,
     "curl succeeds even if the server responds with an error such as 500", "write", "curl --fail ..."},
    {CHECK_ALSO(SSH_JOBS, wget_keeps_copies), VALID_SCRIPT, NULL,
     "wget saves the response in a new file at each run", "if you only call the URL, write", "wget -O /dev/null ..."},
    {CHECK_ALSO(ELSEWHERE, asks_for_input), VALID_SCRIPT, NULL,
     "asks for input and fails, because a job has no terminal", "write", "apt-get -y ..."},
    {CHECK_ALSO(ELSEWHERE, pgrep_finds_itself), VALID_SCRIPT, NULL,
     "-f also matches the shell of this job, whose arguments contain the pattern", "begin the command with the separate line",
     "#!/bin/sh"},
    {CHECK_ALSO(ELSEWHERE, unquoted_pattern), VALID_SCRIPT, NULL,
     "the shell expands the pattern if a file in the working directory matches, and find then fails or misses files",
     "write", "-name '*.log'"},
    {CHECK(stops_own_node), VALID_SCRIPT, NULL,
     "can stop the node that runs this job, which ends the run and then repeats it",
     "set", "on_node_loss: fail"},
    {CHECK(dispatcher_skips_minute), ANY_JOB, "/concurrency",
     "one slow task makes the job miss the next minute, and schedule:run never repeats the tasks of that minute",
     "set", "concurrency: allow"},

    {REFUSE_ALSO(CONTAINERS, unknown_parameter), VALID_SCRIPT, NULL,
     "is not set, because neither this job nor one before it declares that parameter",
     "write", "$CHRONOS_PARAM_NAME"},
    {REFUSE(foreign_template), ANY_JOB, "/config",
     "is the syntax of another tool, which Chronos does not expand", "put a secret into env, and for a parameter write",
     "$CHRONOS_PARAM_NAME"},
    {REFUSE_ONLY(reference_stays_text), ANY_JOB, "/config",
     "is nearly a reference, and stays plain text", "use only letters, digits and _ in a name, as in", "${var:NAME}"},
    {REFUSE(value_not_expanded), ANY_JOB, "/params",
     "stays plain text, because a default or other value is never expanded", "", ""},
    {REFUSE(script_directory), VALID_SCRIPT, NULL,
     "does not lead to the directory of your script, because Chronos runs a copy of its text",
     "use $PWD for the directory, and set", "cwd: /path/to/directory"},
    {REFUSE_ALSO(SSH_JOBS, env_not_expanded), SHELL_JOB, "/config/env",
     "stays as it is written, because no shell expands $ or ~ in env", "remove it there, and put this before the first command:", "export NAME=\"VALUE\";"},
    {CHECK(env_reference_on_hosts), SHELL_JOB, "/config/env",
     "has ${env:...}, which on a host reads the user's login session and not the agent's environment, so the run can fail",
     "use ${var:NAME}, or a file on the host, as in", "env_file: /path/to/.env"},
    {REFUSE(webhook_not_expanded), HTTP_JOB, "/config",
     "is sent as it is written, because no shell expands it", "use a template or a variable, as in", "${var:NAME}"},

    {CHECK(every_minute), ANY_JOB, "/schedule",
     "runs every minute of each matching hour, 60 times, because the minute is *", "for one run, write", "0 2 * * *"},
    {CHECK(every_hour), ANY_JOB, "/schedule",
     "runs every hour of each matching day, 24 times, because the hour is *", "for one run, write", "0 0 1 * *"},
    {CHECK(either_day), ANY_JOB, "/schedule",
     "runs if either the day of month or the day of week matches", "to require both, write", "day_match: all"},
    {REFUSE_ONLY(use_repeating_interval), ANY_JOB, "/schedule",
     "runs every week, because a step after a day of the week counts the days within each week",
     "to count weeks, write", "R/2027-03-19T09:00/P2W"},

    {CHECK(cpu_is_time), SHELL_JOB, "/config/limits/cpu",
     "of CPU time, not a part of a core as in Kubernetes", "to leave the CPU to other programs, replace it with",
     "nice: 10"},
    {REFUSE(invalid_json), HTTP_JOB, "/config/body",
     "is sent as JSON but is not valid JSON, so the receiver cannot read it", "check its quotes and commas, as in",
     "{\"name\": \"value\"}"},
    {CHECK(unknown_advice), ANY_JOB, "/ignore_advice",
     "is not the code of a check, so it has no effect", "write a code such as", "curl_ignores_status"},
};
/* clang-format on */

enum { CHECK_COUNT = sizeof checks / sizeof *checks };

/* --- ignore_advice --- */

bool mistake_is_ignored(const cJSON *ignored, const char *code)
{
    const cJSON *item;
    JOB_FILE_EACH_REFERENCE(item, ignored) {
        if (!cJSON_IsString(item))
            continue;
        const char *name = item->valuestring;
        const bool is_former = strcmp(name, "pipe_hides_failure") == 0 || strcmp(name, "line_hides_failure") == 0;
        if (strcmp(is_former ? "shell_hides_failure" : name, code) == 0)
            return true;
    }
    return false;
}

static bool is_code(const char *text)
{
    for (size_t i = 0; i < CHECK_COUNT; i++)
        if (strcmp(checks[i].code, text) == 0)
            return true;

    static const char *const others[] = {
        /* Other parts of the parser give this advice, because they know the zone, the calendars or the other jobs. */
        "cleanup_may_not_run", "month_without_run", "output_may_be_missing", "zone_sign_reversed",
        /* Released versions had these checks, so stored jobs name them. */
        "backoff_capped", "bash_redirect", "bash_syntax", "cleanup_skipped", "filter_fails_run", "form_as_text",
        "line_hides_failure", "parameter_by_name", "pipe_hides_failure", "timeout_before_grace", "unchecked_cd",
        "unknown_variable", "unset_variable", "words_after_cd"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strcmp(others[i], text) == 0)
            return true;
    return false;
}

/* Also removes the advice that other parts of the parser have given. Without memory, the list stays as it is. */
static void remove_ignored(const cJSON *ignored, struct warnings *warnings)
{
    if (ignored == NULL || warnings_empty(warnings))
        return;

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    buffer_append_string(&text, "{}");
    warnings_append(warnings, &text);
    auto_json cJSON *all = cJSON_ParseWithLength(text.data, text.size);
    if (all == NULL)
        return;

    warnings_deinit(warnings);
    for (struct warning_reader reader = warnings_of(all); warnings_next(&reader);)
        if (!is_code(reader.warning.code) || !mistake_is_ignored(ignored, reader.warning.code))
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

static const char *field_of_script(const struct review *review)
{
    if (review->shell.place == SCRIPT_IN_CONTAINER)
        return json_get(review->config, "args") != NULL ? "/config/args" : "/config";
    return review->shell.is_argv ? "/config/argv" : "/config/command";
}

static const char *fix_of(const struct review *review, const struct check *check, const struct mistake *mistake)
{
    if (mistake_has_own_fix(review, mistake))
        return mistake->fix.data;
    return mistake->general_fix != NULL ? mistake->general_fix : check->fix;
}

static const char *remedy_of(const struct check *check, const struct mistake *mistake)
{
    return mistake->remedy != NULL ? mistake->remedy : check->remedy;
}

static const char *field_of(const struct review *review, const struct check *check, const struct mistake *mistake)
{
    if (mistake->field[0] != '\0')
        return mistake->field;
    return check->field != NULL ? check->field : field_of_script(review);
}

/* Writes the message without its code. `is_remote`: the mistake is in a script that the job gives to ssh. */
static void describe(const struct review *review, const struct check *check, const struct mistake *mistake,
                     bool is_remote, const char *fix, struct buffer *out)
{
    if (mistake->at != NULL)
        append_line_number(review->shell.script.text, mistake->at, out);
    if (is_remote)
        buffer_append_string(out, "in the remote command of ssh, ");
    if (mistake->subject.size > 0)
        buffer_appendf(out, "%s ", mistake->subject.data);

    const char *consequence = mistake->consequence != NULL ? mistake->consequence : check->consequence;
    buffer_appendf(out, "%s; %s", consequence, remedy_of(check, mistake));
    if (!mistake->has_no_fix)
        buffer_appendf(out, " `%s`%s", fix, mistake->effect.size > 0 ? mistake->effect.data : "");
}

static void advise(const struct review *review, const struct check *check, const struct mistake *mistake,
                   bool is_remote, struct warnings *warnings)
{
    const struct warning warning = {.code = check->code,
                                    .field = field_of(review, check, mistake),
                                    .fix = mistake->has_no_fix ? NULL : fix_of(review, check, mistake),
                                    .fix_line = mistake_has_own_fix(review, mistake) ? mistake->fix_line : 0,
                                    .is_advice = true};

    auto_buffer struct buffer message = {.limit = MESSAGE_BYTES_MAX};
    describe(review, check, mistake, is_remote, warning.fix, &message);
    if (message.failed == STATUS_OK)
        warnings_put(warnings, &warning, "%s [%s]", message.data, check->code);
}

static void refuse(const struct review *review, const struct check *check, const struct mistake *mistake)
{
    struct field_errors *errors = review->job->errors;
    const char *fix = mistake->has_no_fix ? NULL : fix_of(review, check, mistake);

    /* The message of an error is short. If it has no space for the corrected line, it shows the general form. */
    const char *shown[] = {fix, mistake->general_fix != NULL ? mistake->general_fix : check->fix};
    auto_buffer struct buffer message = {.limit = MESSAGE_BYTES_MAX};
    for (size_t i = 0; i < sizeof shown / sizeof *shown; i++) {
        buffer_clear(&message);
        describe(review, check, mistake, false, shown[i], &message);
        buffer_appendf(&message, "; or set ignore_advice: [%s]", check->code);
        if (message.size < sizeof errors->items[0].message)
            break;
    }

    field_errors_add(errors, field_of(review, check, mistake), "%s", message.failed ? check->code : message.data);
    field_errors_set_cause(errors, check->code, NO_SUBJECT);
    field_errors_set_advice(errors, fix, mistake_has_own_fix(review, mistake) ? mistake->fix_line : 0);
}

/* Sets which targets the review has. */
static void find_targets(const struct review *review, bool ret[TARGET_COUNT])
{
    const char *executor = review->job->spec->executor;
    ret[ANY_JOB] = true;
    ret[HTTP_JOB] = strcmp(executor, "http") == 0;
    ret[SHELL_JOB] = strcmp(executor, "shell") == 0 || review->shell.place != SCRIPT_IS_LOCAL;
    ret[VALID_SCRIPT] = review->shell.script.state == SCRIPT_VALID;
    ret[SEVERAL_COMMANDS] = ret[VALID_SCRIPT] && review->shell.script.command_count > 1;
}

static bool knows_place(const struct check *check, enum script_place place)
{
    return place == SCRIPT_IS_LOCAL || check->target < SHELL_JOB || (check->places & 1U << place) != 0;
}

/* Runs the check on the job, or on `remote` if that is not NULL. Returns whether it has found its mistake. */
static bool run_check(const struct review *review, const struct remote_script *remote, const struct check *check,
                      struct warnings *warnings)
{
    struct mistake mistake = {
        .subject.limit = SUBJECT_BYTES_MAX, .fix.limit = FIX_BYTES_MAX, .effect.limit = FIX_BYTES_MAX};
    const bool is_found = check->finds(remote != NULL ? &remote->review : review, &mistake);
    if (is_found && remote != NULL)
        remote_script_adapt_advice(remote, remedy_of(check, &mistake), fix_of(review, check, &mistake), &mistake);
    if (is_found && review->needs_proof)
        refuse(review, check, &mistake);
    else if (is_found)
        advise(review, check, &mistake, remote != NULL, warnings);

    const bool has_memory = mistake.subject.data != NULL || mistake.fix.data != NULL || mistake.effect.data != NULL;
    if (has_memory) {
        buffer_deinit(&mistake.subject);
        buffer_deinit(&mistake.fix);
        buffer_deinit(&mistake.effect);
    }
    return is_found;
}

/* Reports the first of these scripts that has the mistake. */
static void check_remote_scripts(const struct review *review, const struct remote_scripts *scripts,
                                 const struct check *check, struct warnings *warnings)
{
    for (size_t i = 0; i < scripts->count; i++) {
        bool has_target[TARGET_COUNT];
        find_targets(&scripts->items[i].review, has_target);
        if (has_target[check->target] && run_check(review, &scripts->items[i], check, warnings))
            return;
    }
}

/* Refuses the job if the check can prove a mistake that is new. A script behind ssh never gives proof, because its
 * shell and its programs are unknown. */
static void try_to_refuse(const struct review *review, const struct check *check)
{
    const bool is_of_script = check->field == NULL;
    if (!mistakes_may_refuse(review->job) || (is_of_script && mistake_is_stored_script(review)))
        return;
    if (mistake_is_ignored(json_get(review->job->input, "ignore_advice"), check->code))
        return;

    struct review strict = *review;
    strict.needs_proof = true;
    (void)run_check(&strict, NULL, check, NULL);
}

void review_read_script(struct review *review)
{
    const char *executor = review->job->spec->executor;
    if (strcmp(executor, "shell") == 0)
        job_shell_read(review->config, &review->shell);
    else if (strcmp(executor, "container") == 0)
        job_shell_read_container(review->config, "entrypoint", &review->shell);
    else if (strcmp(executor, "kubernetes") == 0)
        job_shell_read_container(review->config, "command", &review->shell);
    else if (strcmp(executor, SSH_EXECUTOR) == 0)
        job_shell_read_remote(review->config, &review->shell);
    review->shell.is_line = review->job->source != MISTAKES_IN_JOB;
}

void mistakes_warn(const struct mistakes_job *job, struct warnings *warnings)
{
    struct review review = {.job = job, .config = json_get(job->input, "config"), .warnings = warnings};
    review_read_script(&review);
    bool has_target[TARGET_COUNT];
    find_targets(&review, has_target);

    struct remote_scripts remote;
    remote.count = 0;
    if (has_target[SHELL_JOB])
        remote_scripts_read(&review, &remote);

    for (const struct check *check = checks; check < checks + CHECK_COUNT; check++) {
        const bool applies = has_target[check->target] && knows_place(check, review.shell.place);
        const bool is_found = applies && check->severity != ONLY_REFUSES && run_check(&review, NULL, check, warnings);
        if (check->severity == ONLY_REFUSES || (is_found && check->severity == REFUSES))
            try_to_refuse(&review, check);
        if (remote.count > 0 && !is_found && (check->places & 1U << SCRIPT_BEHIND_SSH) != 0)
            check_remote_scripts(&review, &remote, check, warnings);
    }
    remote_scripts_deinit(&remote);
    script_deinit(&review.shell.script);

    remove_ignored(json_get(job->input, "ignore_advice"), warnings);
}
