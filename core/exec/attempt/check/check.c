/* The report of a check says "cannot start" as a failure that no retry can fix. Any other failure is "unknown". */
#include "exec/attempt/check/check.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <as_cron_marks.h>
#include <chronos/plugin.h>

#include "exec/attempt/attempts.h"
#include "exec/attempt/job.h"
#include "exec/attempt/output_end.h"
#include "exec/attempt/run_values.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "lib/sandbox/probe.h"
#include "state/rounds/values.h"

enum { PROBE_ARGUMENTS = 3, PROGRAM_LINES_MAX = 5 };

/* --- results --- */

static void copy_text(struct bytes text, char out[ERROR_TEXT_SIZE])
{
    out[0] = '\0';
    if (text.size > 0)
        *(char *)mempcpy(out, text.data, utf8_cut(text.data, text.size, ERROR_TEXT_SIZE - 1)) = '\0';
}

struct check_result check_result_make(enum check_verdict verdict, const char *text)
{
    struct check_result result = {.verdict = verdict};
    copy_text((struct bytes){text, strlen(text)}, result.text);
    return result;
}

struct check_result check_result_of(const struct run_report *report)
{
    const bool has_verdict = report->outcome == RUN_SUCCESS || report->outcome == RUN_FAILED;
    if (report->kind != REPORT_FINISHED || !has_verdict)
        return check_result_make(CHECK_UNANSWERED, "the check did not end in time; a mount or the target may hang");

    struct check_result result = {.verdict = CHECK_OK};
    if (report->outcome == RUN_FAILED)
        result.verdict = report->retry == CHRONOS_RETRY_NO ? CHECK_CANNOT_START : CHECK_UNKNOWN;
    result.is_rewritable = result.verdict == CHECK_UNKNOWN && report->exit_code == PROBE_EXIT_REWRITABLE;
    if (result.is_rewritable)
        result.verdict = CHECK_HAS_PROGRAMS;
    if (result.verdict == CHECK_UNKNOWN && report->exit_code == PROBE_EXIT_UNSURE)
        result.verdict = CHECK_HAS_PROGRAMS;
    if (result.verdict == CHECK_UNKNOWN && report->exit_code == PROBE_EXIT_NOT_SUPPLIED)
        result.verdict = CHECK_LACKS_PROGRAM;
    copy_text(report->error, result.text);
    return result;
}

void check_judge(struct attempt *attempt)
{
    struct run_report *report = &attempt->report;
    report->outcome = attempt->result.outcome == CHRONOS_OUTCOME_SUCCESS ? RUN_SUCCESS : RUN_FAILED;
    if (attempt->cancel != REASON_NONE)
        report->outcome = RUN_CANCELLED;
    if (report->exit_code == PROBE_EXIT_CERTAIN)
        report->retry = CHRONOS_RETRY_NO;
    if (strcmp(attempt->cause, CAUSE_OTHER_VERSION) == 0) /* a run would wait for the restart */
        report->retry = CHRONOS_RETRY_YES;
    if (attempt->capture == NULL || !attempt->is_of_shell) /* only a probe gives its reason as output */
        return;
    if (attempt->is_of_program) {
        output_end_write(attempt->capture, attempt->reports_last_line ? 1 : PROGRAM_LINES_MAX, attempt->message);
        return;
    }

    auto_buffer struct buffer output = {.limit = ERROR_TEXT_SIZE};
    (void)capture_read(attempt->capture, 0, ERROR_TEXT_SIZE, &output);
    if (output.size > 0 && output.data[output.size - 1] == '\n')
        output.size--;
    copy_text(buffer_bytes(&output), attempt->message);
}

/* --- a screening --- */

/* The names are in the order that a list of values needs. */
void check_screening_add(struct buffer *list, uint32_t index, const char *cwd, const char *command)
{
    char name[sizeof "4294967295.run"];
    (void)snprintf(name, sizeof name, "%02u.cwd", index);
    values_append(list, name, VALUE_TEXT, cwd != NULL ? cwd : "");
    (void)snprintf(name, sizeof name, "%02u.run", index);
    values_append(list, name, VALUE_TEXT, command);
}

static void write_screening(struct probe_subject subject, struct bytes list, struct buffer *out)
{
    struct value value = {.name = NULL};
    subject.shell = NULL;
    probe_begin_screening(out);
    for (unsigned index = 0; index < CHECK_SCREENED_MAX && values_next(list, &value); index++) {
        subject.cwd = value.text[0] != '\0' ? value.text : NULL;
        if (!values_next(list, &value))
            return;
        subject.command = value.text;
        probe_add_to_screening(&subject, index, out);
    }
}

uint64_t check_screening_suspects(const struct check_result *result)
{
    const bool has_list = result->verdict == CHECK_OK || result->verdict == CHECK_HAS_PROGRAMS;
    if (!has_list || strlen(result->text) == sizeof result->text - 1)
        return UINT64_MAX;

    uint64_t suspects = 0;
    for (const char *at = result->text + strspn(result->text, " "); *at != '\0'; at += strspn(at, " ")) {
        char *end;
        const unsigned long index = strtoul(at, &end, 10);
        if (end == at || index >= CHECK_SCREENED_MAX)
            return UINT64_MAX; /* the mask of a secret has replaced a number */
        suspects |= UINT64_C(1) << index;
        at = end;
    }
    return suspects;
}

/* --- the probe of a command --- */

static void accept_exit_code(struct probe_subject *subject, long code)
{
    enum { EXIT_SYNTAX = 2, EXIT_OF_FLOCK = 69, EXIT_CANNOT_RUN = 126, EXIT_NOT_FOUND = 127 };
    const bool is_no_start = code == EXIT_CANNOT_RUN || code == EXIT_NOT_FOUND;
    subject->accepts_no_start |= is_no_start || code == EXIT_OF_FLOCK;
    subject->accepts_errors |= is_no_start;
    subject->accepts_errors |= code == EXIT_FAILURE || code == EXIT_SYNTAX;
}

bool check_faults_are_accepted(struct bytes skip_exit_codes)
{
    struct probe_subject subject = {.command = NULL};
    for (size_t i = 0; i < skip_exit_codes.size; i++)
        accept_exit_code(&subject, ((const uint8_t *)skip_exit_codes.data)[i]);
    return subject.accepts_no_start;
}

/* `text` gets the arguments as a command. */
static void read_arguments(const struct chronos_run *run, struct probe_subject *subject, struct buffer *text)
{
    const char *first[PROBE_ARGUMENTS] = {"", "", ""};
    uint32_t count = 0;
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (strcmp(run->params[i].name, "argv") != 0)
            continue;
        if (count < PROBE_ARGUMENTS)
            first[count++] = run->params[i].value.data;
        command_append_quoted(text, run->params[i].value.data);
        buffer_append_char(text, ' ');
    }

    subject->command = text->size > 0 ? text->data : "";
    const bool is_inline = strcmp(first[1], "-c") == 0 && first[2][0] != '-';
    if (is_inline && strstr(first[0], "${") == NULL) {
        subject->shell = first[0];
        subject->command = first[2];
    }
}

/* Returns whether the probe keeps the parameter. A variable such as LD_PRELOAD would execute something of the job. */
static bool read_param(const struct chronos_param *param, struct probe_subject *subject)
{
    const char *value = param->value.data;
    if (strcmp(param->name, "command") == 0)
        subject->command = value;
    if (strcmp(param->name, "strict") == 0)
        subject->is_strict = strcmp(value, "true") == 0;
    if (strcmp(param->name, "success_exit_codes") == 0)
        accept_exit_code(subject, strtol(value, NULL, 10));

    if (strcmp(param->name, "env") == 0) {
        subject->files_may_appear |= command_is_among(param->key, " BASH_ENV CDPATH ");
        return command_is_among(param->key, " PATH HOME ");
    }
    if (strcmp(param->name, "cwd") == 0 && subject->files_may_appear && strcmp(value, "~") != 0) {
        subject->cwd = value;
        return false;
    }
    return command_is_among(param->name,
                            " user group cwd nice " AS_CRON_NAMED " " AS_CRON_INHERITED " " AS_CRON_NO_SESSION " ");
}

static struct chronos_param make_param(const char *name, const char *value)
{
    return (struct chronos_param){.name = name, .type = CHRONOS_OPTION_STRING, .value = {value, strlen(value)}};
}

bool check_lacks_shell(const struct chronos_run *run)
{
    for (uint32_t i = 0; i < run->n_params; i++)
        if (strcmp(run->params[i].name, "argv") == 0)
            return access("/bin/sh", F_OK) != 0;
    return false;
}

/* Returns the jobs' user if a person checks a command that runs outside the sandbox as another user; otherwise NULL. */
static const char *find_lesser_user(const struct attempt *attempt)
{
    const char *jobs_user = getenv("JOBS_USER");
    const bool is_wanted = (attempt->check & CHECK_EXPLICIT) != 0 && attempt->outside_user[0] != '\0';
    if (!is_wanted || jobs_user == NULL)
        return NULL;
    return strcmp(jobs_user, attempt->outside_user) != 0 ? jobs_user : NULL;
}

bool check_probe_give(struct check_probe *probe, const struct attempt *attempt, struct chronos_run *run)
{
    probe->params = calloc((size_t)run->n_params + PROBE_ARGUMENTS + 1, sizeof *probe->params);
    if (probe->params == NULL)
        return false;

    const struct run_values values = run_values_of(buffer_bytes(&attempt->values));
    struct probe_subject subject = {.files_may_appear = (attempt->check & CHECK_FILES_MAY_APPEAR) != 0,
                                    .wants_script_time = (attempt->check & CHECK_SCRIPT_TIME) != 0,
                                    .is_early = (attempt->check & CHECK_EXPLICIT) == 0,
                                    .remark = probe->remark,
                                    .lesser_user = find_lesser_user(attempt),
                                    .env_file = json_get_string(attempt->job->config, "env_file"),
                                    .accepts_errors = values.is_guarded};
    for (size_t i = 0; i < values.skip_exit_codes.size; i++)
        accept_exit_code(&subject, ((const uint8_t *)values.skip_exit_codes.data)[i]);

    uint32_t count = 0;
    for (uint32_t i = 0; i < run->n_params; i++)
        if (read_param(&run->params[i], &subject))
            probe->params[count++] = run->params[i];
    auto_buffer struct buffer arguments = {.limit = PROBE_BYTES_MAX};
    if (subject.command == NULL)
        read_arguments(run, &subject, &arguments);

    buffer_init(&probe->script, PROBE_BYTES_MAX);
    if (values.used.size > 0)
        write_screening(subject, values.used, &probe->script);
    else
        probe_write(&subject, &probe->script);

    /* The screening of an older agent ends with 0, and does not prove that the other commands have their programs. */
    if (values.used.size > 0)
        buffer_appendf(&probe->script, "printf ' '; exit %d\n", PROBE_EXIT_UNSURE);
    if (arguments.failed || probe->script.failed)
        return false;

    if (subject.cwd != NULL)
        probe->params[count++] = make_param("cwd", "/");
    probe->params[count++] = make_param("syslog", "false");
    probe->params[count++] = make_param("argv", "/bin/sh");
    probe->params[count++] = make_param("argv", "-c");
    probe->params[count++] = make_param("argv", probe->script.data);
    run->params = probe->params;
    run->n_params = count;
    run->n_inserted = 0;
    run->holds_secret = NULL;
    return true;
}

void check_probe_deinit(struct check_probe *probe)
{
    buffer_deinit(&probe->script);
    free(probe->params);
}
