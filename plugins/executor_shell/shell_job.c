#include "shell_job.h"

#include <pwd.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <chronos/plugin_context.h>
#include <chronos/plugin_error.h>
#include <chronos/plugin_time.h>
#include <chronos/plugin_values.h>
#include <chronos/secret_reference.h>

#include "../run_params.h"
#include "command_text.h"
#include "common/guardian_protocol.h"
#include "run_as.h"

/* The kernel limits one argument or variable to this number of pages, including its NUL (MAX_ARG_STRLEN). A page has at
 * least 4 KiB. */
enum { ENTRY_PAGES_MAX = 32, PAGE_SIZE_MIN = 4096 };

/* The parameters, borrowed from the run. */
struct view {
    struct command_interpreter interpreter; /* of `command` */
    bool is_script;                         /* the command has a "#!" line, so the interpreter reads it from a file */
    bool is_strict;
    const struct chronos_param *env_file, *env_file_secret;
    const struct chronos_param *command, *cwd, *umask, *input, *kill_signal;
    const struct chronos_param *first_argument, *streams, *syslog;
    uint32_t argument_count, environment_count, input_count;
    struct exit_codes success, retry;
    int32_t umask_value;
    struct run_as as;
    char scheduled_time[64], attempt[16]; /* formatted once for both passes of the packer */
};

/* Set for every run. A job's env must not replace them, because programs use them to repeat work safely. */
static const char *const own_variables[] = {
    "CHRONOS_JOB_ID",          "CHRONOS_JOB_NAME", "CHRONOS_EXECUTION_ID", "CHRONOS_SCHEDULED_TIME", "CHRONOS_ATTEMPT",
    "CHRONOS_IDEMPOTENCY_KEY", "CHRONOS_NODE_ID",  "TRACEPARENT",          "CHRONOS_FENCING_NUMBER",
};

/* The node that runs the job resolves secret references, so their content is unknown when a job is saved. */
static bool is_unresolved(const struct chronos_param *param, bool saving)
{
    return saving && text_has_secret(param_text(param));
}

/* ---- Reading and checking ---- */

bool exit_codes_have(const struct exit_codes *codes, int code)
{
    return code >= 0 && code < EXIT_CODE_COUNT && (codes->bits[code / 8] >> (code % 8) & 1) != 0;
}

static int32_t add_exit_code(struct exit_codes *codes, const struct chronos_param *param, struct chronos_error *err)
{
    char *end;
    long code = strtol(param_text(param), &end, 10);

    if (end == param_text(param) || *end != '\0' || code < 0 || code >= EXIT_CODE_COUNT) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s: %.20s is not an exit code (0 to 255)", param->name,
                            param_text(param));
    }
    codes->bits[code / 8] |= (uint8_t)(1u << (code % 8));
    codes->given = true;
    return CHRONOS_OK;
}

/* A saved job must fit on every node, also on one with the smallest pages. */
static size_t entry_size_max(bool saving)
{
    return (size_t)ENTRY_PAGES_MAX * (saving ? PAGE_SIZE_MIN : (size_t)sysconf(_SC_PAGESIZE));
}

/* `size` includes everything that the kernel counts except the NUL. */
static int32_t check_entry(const char *name, size_t size, bool saving, struct chronos_error *err)
{
    size_t most = entry_size_max(saving) - 1;

    if (size <= most) {
        return CHRONOS_OK;
    }
    return plugin_error(
        err, CHRONOS_INVALID, 0,
        "%.80s: has %zu bytes; Linux starts no program with more than %zu in one argument or variable (NAME=value); "
        "use input_files or stdin",
        name, size, most);
}

/* For `env` and `input_files`. */
static int32_t check_variable_name(const struct chronos_param *param, struct chronos_error *err)
{
    const char *name = param->key;

    if (name == NULL || name[0] == '\0' || strchr(name, '=') != NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s: \"%.64s\" cannot be the name of a variable", param->name,
                            name == NULL ? "" : name);
    }
    for (size_t i = 0; i < sizeof(own_variables) / sizeof(own_variables[0]); i++) {
        if (strcmp(name, own_variables[i]) == 0) {
            return plugin_error(err, CHRONOS_INVALID, 0, "%s: %s is set by Chronos and cannot be given", param->name,
                                name);
        }
    }
    return CHRONOS_OK;
}

static int32_t check_variable(const struct chronos_param *param, bool saving, struct chronos_error *err)
{
    const char *name = param->key;
    char entry[80];

    if (check_variable_name(param, err) != CHRONOS_OK) {
        return CHRONOS_INVALID;
    }
    (void)snprintf(entry, sizeof(entry), "env/%.72s", name);
    return check_entry(entry, strlen(name) + 1 + (size_t)param->value.size, saving, err);
}

static int32_t check_argument(const struct chronos_param *param, uint32_t index, bool saving, struct chronos_error *err)
{
    char entry[24];

    (void)snprintf(entry, sizeof(entry), "argv/%u", (unsigned)index);
    return check_entry(entry, (size_t)param->value.size, saving, err);
}

/* A stored job with an invalid "#!" line continues to run in /bin/sh, for which the line is a comment. */
static int32_t read_command(struct view *view, const struct chronos_param *param, bool saving,
                            struct chronos_error *err)
{
    struct command_interpreter found;

    view->command = param;
    if (!command_interpreter_find(param_text(param), &found)) {
        return CHRONOS_OK;
    }
    if (found.path[0] == '/') {
        view->interpreter = found;
        view->is_script = true;
        return CHRONOS_OK;
    }
    if (!saving) {
        return CHRONOS_OK;
    }
    return plugin_error(
        err, CHRONOS_INVALID, 0,
        "command: \"#!\" in the first line needs the absolute path of an interpreter, as #!/bin/bash or "
        "#!/usr/bin/env python3");
}

static int32_t read_umask(struct view *view, const struct chronos_param *param, bool saving, struct chronos_error *err)
{
    const char *text = param_text(param);
    size_t digits = strspn(text, "01234567");

    view->umask = param;
    if (is_unresolved(param, saving)) {
        return CHRONOS_OK;
    }
    if (digits == 0 || digits > 4 || text[digits] != '\0' || strtol(text, NULL, 8) > 0777) {
        return plugin_error(err, CHRONOS_INVALID, 0, "umask: \"%.20s\" is not octal text between 0 and 0777", text);
    }
    view->umask_value = (int32_t)strtol(text, NULL, 8);
    return CHRONOS_OK;
}

static bool is_home(const struct chronos_param *cwd)
{
    return strcmp(param_text(cwd), "~") == 0;
}

static int32_t read_cwd(struct view *view, const struct chronos_param *param, bool saving, struct chronos_error *err)
{
    view->cwd = param;
    if (param_text(param)[0] != '/' && !is_home(param) && !is_unresolved(param, saving)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "cwd: \"%.80s\" is not an absolute path", param_text(param));
    }
    return CHRONOS_OK;
}

/* Every user who may list processes can read their arguments: secrets belong in the environment. */
static int32_t check_no_secret(const struct chronos_param *param, bool saving, struct chronos_error *err)
{
    if (!saving || !text_has_secret(param_text(param))) {
        return CHRONOS_OK;
    }
    return plugin_error(err, CHRONOS_INVALID, 0,
                        "%s: a secret here would be visible in the process list; put it into env, as {\"TOKEN\": "
                        "\"${var:NAME}\"}, and use $TOKEN; the text itself is written $${...}",
                        param->name);
}

static int32_t read_param(struct view *view, const struct chronos_param *param, bool saving, struct chronos_error *err)
{
    if (param_is_run_variable(param)) {
        return CHRONOS_OK;
    }
    if (!param_is(param, "stdin") && param_check_text(param, err) != CHRONOS_OK) {
        return CHRONOS_INVALID;
    }
    if (param_is(param, "command")) {
        int32_t status = read_command(view, param, saving, err);
        return status == CHRONOS_OK ? check_no_secret(param, saving, err) : status;
    } else if (param_is(param, "argv")) {
        int32_t status = check_argument(param, view->argument_count, saving, err);
        view->first_argument = view->argument_count++ == 0 ? param : view->first_argument;
        return status == CHRONOS_OK ? check_no_secret(param, saving, err) : status;
    } else if (param_is(param, "env")) {
        view->environment_count++;
        return check_variable(param, saving, err);
    } else if (param_is(param, "input_files")) {
        view->input_count++;
        return check_variable_name(param, err);
    } else if (param_is(param, "cwd")) {
        return read_cwd(view, param, saving, err);
    } else if (param_is(param, "umask")) {
        return read_umask(view, param, saving, err);
    } else if (param_is(param, "stdin")) {
        view->input = param;
    } else if (param_is(param, "success_exit_codes")) {
        return add_exit_code(&view->success, param, err);
    } else if (param_is(param, "retry_exit_codes")) {
        return add_exit_code(&view->retry, param, err);
    } else if (param_is(param, "kill_signal")) {
        view->kill_signal = param;
    } else if (param_is(param, "streams")) {
        view->streams = param;
    } else if (param_is(param, "syslog")) {
        view->syslog = param;
    } else if (param_is(param, "strict")) {
        view->is_strict = strcmp(param_text(param), "true") == 0;
    } else if (param_is(param, "env_file")) {
        view->env_file = param;
    } else if (param_is(param, "env_file_secrets")) {
        view->env_file_secret = param;
    } else {
        (void)run_as_take(&view->as, param); /* other parameters do not matter here */
    }
    return CHRONOS_OK;
}

static int32_t check_whole(const struct view *view, struct chronos_error *err)
{
    if (view->command == NULL && view->argument_count == 0) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "give \"command\" (text for /bin/sh) or \"argv\" (a list, no shell)");
    }
    if (view->command != NULL && view->argument_count > 0) {
        return plugin_error(err, CHRONOS_INVALID, 0, "give \"command\" or \"argv\", not both");
    }
    if (view->command != NULL && param_text(view->command)[strspn(param_text(view->command), " \t\r\n")] == '\0') {
        return plugin_error(err, CHRONOS_INVALID, 0, "command: is empty");
    }
    if (view->first_argument != NULL && param_text(view->first_argument)[0] == '\0') {
        return plugin_error(err, CHRONOS_INVALID, 0, "argv: the first element names the program and is empty");
    }
    for (int code = 0; view->retry.given && code < EXIT_CODE_COUNT; code++) {
        bool success = view->success.given ? exit_codes_have(&view->success, code) : code == 0;
        if (success && exit_codes_have(&view->retry, code)) {
            return plugin_error(err, CHRONOS_INVALID, 0, "retry_exit_codes: %d counts as success", code);
        }
    }
    return CHRONOS_OK;
}

static int32_t check_env_file(const struct view *view, const struct chronos_run *run, bool saving,
                              struct chronos_error *err)
{
    if (view->env_file == NULL && view->env_file_secret != NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "env_file_secrets: needs env_file");
    }
    if (view->env_file == NULL) {
        return CHRONOS_OK;
    }

    /* The node or agent replaces the option by the variables of the file, unless it is older than this plugin. */
    if (!saving) {
        return plugin_error(err, CHRONOS_INVALID, 0, "env_file: restart the agent to complete its upgrade");
    }

    const char *path = param_text(view->env_file);
    const bool is_relative = path[0] != '/' && !is_unresolved(view->env_file, saving);
    const struct chronos_param *cwd = run_param(run, "cwd");
    const bool can_follow_cwd = cwd != NULL && !is_home(cwd) && path[0] != '~' && path[0] != '$';
    if (is_relative && !can_follow_cwd) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "env_file: \"%.80s\" must be an absolute path, or relative to the job's cwd", path);
    }
    return CHRONOS_OK;
}

static bool has_option(const struct chronos_run *run, const char *name)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], name)) {
            return true;
        }
    }
    return false;
}

/* The default group applies only together with the default user. */
static bool takes_default(const struct chronos_run *run, const char *name)
{
    const bool has_user = has_option(run, "user") || has_option(run, RUN_AS_ALLOWED_USER);

    return !has_option(run, name) && (strcmp(name, "group") != 0 || !has_user);
}

/* A name that comes from a secret is known only when the job runs. */
static void drop_unresolved(struct run_as *as)
{
    if (as->user != NULL && text_has_secret(as->user)) {
        as->user = as->group = NULL;
    }
    if (as->group != NULL && text_has_secret(as->group)) {
        as->group = NULL;
    }
}

static int32_t view_init(struct view *view, const struct shell_node *node, const struct chronos_run *run, bool saving,
                         struct chronos_error *err)
{
    int32_t status = CHRONOS_OK;

    *view = (struct view){.interpreter = {.path = "/bin/sh", .path_size = strlen("/bin/sh")}, .umask_value = -1};
    run_as_init(&view->as);
    for (uint32_t i = 0; i < node->default_count && status == CHRONOS_OK; i++) {
        if (takes_default(run, node->defaults[i].name)) {
            status = read_param(view, &node->defaults[i], saving, err);
        }
    }
    view->as.is_user_default = view->as.user != NULL;
    for (uint32_t i = 0; i < run->n_params && status == CHRONOS_OK; i++) {
        status = read_param(view, &run->params[i], saving, err);
    }
    if (view->as.cron_user != NULL) {
        view->as.user = view->as.cron_user;
    }
    if (saving) {
        drop_unresolved(&view->as);
    }
    if (status == CHRONOS_OK) {
        status = check_whole(view, err);
    }
    if (status == CHRONOS_OK) {
        status = check_env_file(view, run, saving, err);
    }
    return status == CHRONOS_OK && node->rules != NULL ? run_as_check(node->rules, &view->as, err) : status;
}

int32_t shell_job_check(const struct shell_node *node, const struct chronos_run *run, struct chronos_error *err)
{
    struct view view;

    return view_init(&view, node, run, true, err);
}

/* ---- The user ---- */

void shell_user_init(struct shell_user *user, uid_t uid)
{
    struct passwd entry, *found = NULL;
    char memory[4096];

    (void)snprintf(user->home, sizeof(user->home), "/");
    (void)snprintf(user->name, sizeof(user->name), "%u", (unsigned)uid);
    if (getpwuid_r(uid, &entry, memory, sizeof(memory), &found) != 0 || found == NULL) {
        return; /* in a container, /etc/passwd may lack the user */
    }
    if (strlen(entry.pw_dir) > 0 && strlen(entry.pw_dir) < sizeof(user->home)) {
        (void)snprintf(user->home, sizeof(user->home), "%s", entry.pw_dir);
    }
    if (strlen(entry.pw_name) > 0 && strlen(entry.pw_name) < sizeof(user->name)) {
        (void)snprintf(user->name, sizeof(user->name), "%s", entry.pw_name);
    }
}

/* ---- Packing ---- */

/* If `at` is NULL it only counts, so that a first pass gives the size and a second one writes the bytes. */
struct packer {
    char *at;
    size_t size;
    uint32_t strings;
};

static void pack_bytes(struct packer *packer, const void *data, size_t size)
{
    if (packer->at != NULL) {
        memcpy(packer->at + packer->size, data, size);
    }
    packer->size += size;
}

static void pack_string(struct packer *packer, const char *text)
{
    pack_bytes(packer, text, strlen(text) + 1);
    packer->strings++;
}

static void pack_variable(struct packer *packer, const char *name, const char *value)
{
    pack_bytes(packer, name, strlen(name));
    pack_bytes(packer, "=", 1);
    pack_string(packer, value);
}

static bool job_sets(const struct chronos_run *run, const char *name)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        const bool is_variable = param_is(&run->params[i], "env") || param_is(&run->params[i], "input_files");
        if (is_variable && strcmp(run->params[i].key, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_input_file(const struct chronos_run *run, const char *name)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], "input_files") && strcmp(run->params[i].key, name) == 0) {
            return true;
        }
    }
    return false;
}

static void pack_default(struct packer *packer, const struct chronos_run *run, const char *name, const char *value)
{
    if (!job_sets(run, name)) { /* programs would read a duplicate name differently */
        pack_variable(packer, name, value);
    }
}

/* The variables of a notification, such as CHRONOS_EVENT. */
static void pack_events(struct packer *packer, const struct chronos_run *run)
{
    static const struct {
        const char *variable, *key;
    } variables[] = {
        {"CHRONOS_EVENT", "event"},
        {"CHRONOS_EVENT_JOB", "job"},
        {"CHRONOS_EVENT_STATUS", "status"},
        {"CHRONOS_EVENT_ERROR", "error"},
        {"CHRONOS_EVENT_REASON", "reason"},
        {"CHRONOS_EVENT_EXECUTION", "execution"},
        {"CHRONOS_EVENT_ATTEMPTS", "attempts"},
        {"CHRONOS_EVENT_COUNT", "count"},
        {"CHRONOS_EVENT_TIME", "at"},
        {"CHRONOS_EVENT_SUBJECT", "subject"},
        {"CHRONOS_EVENT_TEXT", "text"},
        {"CHRONOS_EVENT_TOTAL", "total"},
        {"CHRONOS_EVENT_URL", "url"},
        {"CHRONOS_EVENT_OUTPUT", "output"},
        {"CHRONOS_EVENT_JSON", "json"},
    };

    for (size_t i = 0; i < sizeof(variables) / sizeof(variables[0]); i++) {
        const char *value = plugin_context_get(run, variables[i].key);
        /* The kernel would refuse the whole command for one variable that is too long. */
        if (value != NULL && strlen(variables[i].variable) + strlen(value) + 2 <= ENTRY_PAGES_MAX * PAGE_SIZE_MIN) {
            pack_default(packer, run, variables[i].variable, value);
        }
    }
}

/* The guardian expects the variable for outputs at the end. */
static void pack_values(struct packer *packer, const struct chronos_run *run)
{
    char name[PLUGIN_PARAMETER_VARIABLE_SIZE];

    for (uint64_t i = 0; i < plugin_parameter_count(run); i++) {
        pack_default(packer, run, plugin_parameter_variable(&run->parameters[i], name), run->parameters[i].value.data);
    }
    if (plugin_output_count(run) > 0) {
        pack_variable(packer, OUTPUTS_VARIABLE, "");
    }
}

/* `user` NULL: the guardian knows the user of the run, and adds HOME, USER and LOGNAME. */
static void pack_environment(struct packer *packer, const struct view *view, const struct shell_user *user,
                             const struct chronos_run *run)
{
    char fencing[FENCING_TEXT_SIZE];

    for (uint32_t i = 0; i < run->n_params && view->input_count > 0; i++) {
        if (param_is(&run->params[i], "input_files")) { /* the guardian expects these first */
            pack_variable(packer, run->params[i].key, param_text(&run->params[i]));
        }
    }

    const bool yields_to_pam = view->as.cron_user != NULL; /* the root guardian adds what PAM does not set */
    if (!yields_to_pam) {
        pack_default(packer, run, "PATH", GUARDIAN_DEFAULT_PATH);
    }
    if (user != NULL) {
        pack_default(packer, run, "HOME", user->home);
        pack_default(packer, run, "USER", user->name);
        pack_default(packer, run, "LOGNAME", user->name);
    }
    pack_default(packer, run, "SHELL", "/bin/sh");
    if (!yields_to_pam) {
        pack_default(packer, run, "LANG", GUARDIAN_DEFAULT_LANG);
    }
    pack_variable(packer, "CHRONOS_JOB_ID", run->job_id);
    pack_variable(packer, "CHRONOS_JOB_NAME", run->job_name);
    pack_variable(packer, "CHRONOS_EXECUTION_ID", run->execution_id);
    pack_variable(packer, "CHRONOS_SCHEDULED_TIME", view->scheduled_time);
    pack_variable(packer, "CHRONOS_ATTEMPT", view->attempt);
    pack_variable(packer, "CHRONOS_IDEMPOTENCY_KEY", run->idempotency_key);
    pack_variable(packer, "CHRONOS_NODE_ID", run->node_id);
    if (run->traceparent != NULL && run->traceparent[0] != '\0') {
        pack_variable(packer, "TRACEPARENT", run->traceparent);
    }
    if (run_fencing_text(run, fencing)[0] != '\0') {
        pack_variable(packer, "CHRONOS_FENCING_NUMBER", fencing);
    }
    pack_events(packer, run);
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], "env") && (view->input_count == 0 || !is_input_file(run, run->params[i].key)) &&
            (plugin_output_count(run) == 0 || strcmp(run->params[i].key, OUTPUTS_VARIABLE) != 0)) {
            pack_variable(packer, run->params[i].key, param_text(&run->params[i]));
        } else if (param_is_run_variable(&run->params[i])) {
            pack_default(packer, run, run->params[i].key, param_text(&run->params[i]));
        }
    }
    pack_values(packer, run);
}

static void pack_command_text(struct packer *packer, const struct view *view)
{
    const char *text = param_text(view->command);

    packer->size += command_text_write(text, packer->at == NULL ? NULL : packer->at + packer->size);
    packer->strings++;
}

static void pack_part(struct packer *packer, const char *text, size_t size)
{
    pack_bytes(packer, text, size);
    pack_string(packer, "");
}

static void pack_arguments(struct packer *packer, const struct view *view, const struct chronos_run *run)
{
    if (view->is_script) {
        pack_part(packer, view->interpreter.path, view->interpreter.path_size);
        if (view->interpreter.argument_size > 0) {
            pack_part(packer, view->interpreter.argument, view->interpreter.argument_size);
        }
        pack_string(packer, ""); /* replaced by the path of the file */
        return;
    }
    if (view->command != NULL) {
        pack_part(packer, view->interpreter.path, view->interpreter.path_size);
        pack_string(packer, "-c");
        pack_command_text(packer, view);
        return;
    }
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], "argv")) {
            pack_string(packer, param_text(&run->params[i]));
        }
    }
}

static int signal_number(const struct chronos_param *param)
{
    static const struct {
        const char *name;
        int number;
    } signals[] = {{"TERM", SIGTERM}, {"INT", SIGINT},   {"HUP", SIGHUP},
                   {"QUIT", SIGQUIT}, {"USR1", SIGUSR1}, {"USR2", SIGUSR2}};

    for (size_t i = 0; param != NULL && i < sizeof(signals) / sizeof(signals[0]); i++) {
        if (strcmp(param_text(param), signals[i].name) == 0) {
            return signals[i].number;
        }
    }
    return SIGTERM;
}

static struct guardian_spec make_head(const struct view *view, const struct chronos_process_start *start)
{
    struct guardian_spec head = {
        .umask = view->umask_value, .nice = view->as.nice, .limits = view->as.limits, .flags = view->as.cron_flags};

    if (start != NULL && view->as.cron_user == NULL) {
        head.umask = head.umask < 0 ? (int32_t)start->umask : head.umask;
        head.open_files = start->open_files;

        /* A shell starts a daemon in the background with SIGINT ignored, and a timeout must still end the run. */
        const uint64_t kill_bit = UINT64_C(1) << (signal_number(view->kill_signal) - 1);
        head.ignored_signals = start->ignored_signals & ~kill_bit;
        head.blocked_signals = start->blocked_signals & ~kill_bit;
    }
    return head;
}

/* With "", the guardian chooses: the home of a user to which it changes, or else "/". */
static const char *directory_of(const struct view *view, const struct shell_node *node, bool is_own)
{
    if (view->cwd == NULL) {
        return "";
    }
    if (!is_home(view->cwd)) {
        return param_text(view->cwd);
    }
    return is_own && strcmp(node->user.home, "/nonexistent") != 0 ? node->user.home : "";
}

static size_t pack_spec(char *out, const struct view *view, const struct shell_node *node,
                        const struct chronos_run *run)
{
    struct guardian_spec head = make_head(view, node->start);
    bool is_own = view->as.user == NULL && view->as.group == NULL;
    struct packer packer = {.at = out, .size = sizeof(head)};

    pack_string(&packer, directory_of(view, node, is_own));
    pack_string(&packer, view->as.user == NULL ? "" : view->as.user);
    pack_string(&packer, view->as.group == NULL ? "" : view->as.group);
    pack_bytes(&packer, run->execution_id, strlen(run->execution_id));
    pack_bytes(&packer, "-", 1);
    pack_string(&packer, view->attempt);
    if (view->is_script) {
        pack_command_text(&packer, view);
    } else {
        pack_string(&packer, "");
    }
    uint32_t before = packer.strings;
    pack_arguments(&packer, view, run);
    head.argument_count = packer.strings - before;
    before = packer.strings;
    pack_environment(&packer, view, is_own ? &node->user : NULL, run);
    head.environment_count = packer.strings - before;
    head.input_count = (uint16_t)view->input_count;
    head.has_outputs = plugin_output_count(run) > 0;
    if (out != NULL) {
        memcpy(out, &head, sizeof(head));
    }
    return packer.size;
}

/* Unless the job has an input, the command of a notifier reads the text of its message, which can be too long for a
 * variable. A memory file needs no path in the sandbox, other users cannot open it, and a crash leaves nothing. */
static struct chronos_bytes find_input(const struct view *view, const struct chronos_run *run)
{
    if (view->input != NULL) {
        return view->input->value;
    }

    const char *text = plugin_context_get(run, "whole_text");
    if (text == NULL) {
        text = plugin_context_get(run, "text");
    }
    return (struct chronos_bytes){text, text != NULL ? strlen(text) : 0};
}

static int32_t copy_input(struct shell_job *job, struct chronos_bytes input, struct chronos_error *err)
{
    if (input.data == NULL) {
        return CHRONOS_OK;
    }
    job->stdin_size = (size_t)input.size;
    job->stdin_text = malloc(job->stdin_size + 1);
    if (job->stdin_text == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for the standard input");
    }
    memcpy(job->stdin_text, input.data, job->stdin_size);
    return CHRONOS_OK;
}

static void name_program(struct shell_job *job, const struct view *view)
{
    const char *name = view->interpreter.path;
    size_t size = view->interpreter.path_size;

    if (view->command == NULL) {
        name = param_text(view->first_argument);
        size = strlen(name);
    }
    size = size < sizeof(job->program) ? size : sizeof(job->program) - 1;
    memcpy(job->program, name, size);
    job->program[size] = '\0';
}

/* Whether the run is that of a program executor, and its input has 80 % of the core's PROGRAM_INPUT_MAX or more. */
static bool has_long_program_input(const struct view *view, const struct chronos_run *run)
{
    enum { PROGRAM_INPUT_MAX = 8 << 20 };
    if (view->input == NULL || view->input->value.size < (uint64_t)PROGRAM_INPUT_MAX / 5 * 4) {
        return false;
    }

    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], "$program")) {
            return true;
        }
    }
    return false;
}

/* Only a value that the run has got can grow. */
static void find_long_variable(struct shell_job *job, const struct chronos_run *run)
{
    const bool has_values = run->struct_size >= offsetof(struct chronos_run, group) && run->n_inserted > 0;
    for (uint32_t i = 0; i < run->n_params && has_values; i++) {
        if (param_is(&run->params[i], "env") && run->params[i].value.size >= entry_size_max(false) / 5 * 4) {
            (void)snprintf(job->long_variable, sizeof(job->long_variable), "%s", run->params[i].key);
        }
    }
}

int32_t shell_job_init(struct shell_job *job, const struct shell_node *node, const struct chronos_run *run,
                       struct chronos_error *err)
{
    struct view view;
    struct shell_job made = {0};
    int32_t status = view_init(&view, node, run, false, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    /* The node or agent rewrites the command and removes the option, unless it is older than this plugin. */
    if (view.is_strict) {
        return plugin_error(err, CHRONOS_INVALID, 0, "strict: restart the agent to complete its upgrade");
    }
    plugin_format_time(run->scheduled_unix_ns, view.scheduled_time, sizeof(view.scheduled_time));
    (void)snprintf(view.attempt, sizeof(view.attempt), "%u", (unsigned)run->attempt);
    made.success = view.success;
    made.retry = view.retry;
    made.is_as_cron = view.as.cron_user != NULL;
    made.kill_signal = signal_number(view.kill_signal);
    name_program(&made, &view);
    find_long_variable(&made, run);
    made.has_long_input = has_long_program_input(&view, run);
    made.is_separate = view.streams != NULL && strcmp(param_text(view.streams), "separate") == 0;
    made.to_syslog = view.syslog != NULL && strcmp(param_text(view.syslog), "true") == 0;
    (void)snprintf(made.name, sizeof(made.name), "%s", run->job_name);
    (void)snprintf(made.user, sizeof(made.user), "%s", view.as.user == NULL ? "" : view.as.user);
    (void)snprintf(made.group, sizeof(made.group), "%s", view.as.group == NULL ? "" : view.as.group);
    (void)snprintf(made.home, sizeof(made.home), "%s", run_as_home(node->rules, &view.as));
    made.spec_size = pack_spec(NULL, &view, node, run);
    if (made.spec_size > GUARDIAN_SPEC_MAX) {
        return plugin_error(err, CHRONOS_TOOBIG, 0, "command, argv, env and input_files are together above %d bytes",
                            (int)GUARDIAN_SPEC_MAX);
    }
    made.spec = malloc(made.spec_size);
    if (made.spec == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for the command");
    }
    (void)pack_spec(made.spec, &view, node, run);
    status = run_outputs_init(&made.outputs, run)
                 ? copy_input(&made, find_input(&view, run), err)
                 : plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for the command");
    if (status != CHRONOS_OK) {
        shell_job_deinit(&made);
        return status;
    }
    *job = made;
    return CHRONOS_OK;
}

void shell_job_deinit(struct shell_job *job)
{
    free(job->spec);
    free(job->stdin_text);
    run_outputs_deinit(&job->outputs);
    *job = (struct shell_job){0};
}

/* ---- Results ---- */

bool shell_job_exit_is_success(const struct shell_job *job, int exit_code)
{
    return job->success.given ? exit_codes_have(&job->success, exit_code) : exit_code == 0;
}

int32_t shell_job_retry(const struct shell_job *job, int exit_code)
{
    if (!job->retry.given) {
        return CHRONOS_RETRY_BY_OUTCOME;
    }
    return exit_codes_have(&job->retry, exit_code) ? CHRONOS_RETRY_YES : CHRONOS_RETRY_NO;
}
