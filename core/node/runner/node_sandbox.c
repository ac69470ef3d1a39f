#include "node/runner/node_sandbox.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <consent_names.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/released.h"
#include "lib/plugin/program.h"
#include "lib/sandbox/probe.h"
#include "lib/shell/command_uses.h"
#include "node/runner/consent/consent.h"
#include "node/runner/fitting_user.h"
#include "node/runner/runner_internal.h"
#include "state/nodes/match.h"
#include "state/tables.h"

enum { FRESH_MS = 1000 }; /* mounts of the machine may come and go in the sandbox, too */

struct node_sandbox {
    struct runner *runner;
    const struct clock *clock;
    struct sandbox sandbox;
    uint64_t read_ns;
    cJSON *defaults;              /* the executor's option; NULL: none */
    cJSON *homes;                 /* of its allowed_users, by the name in that list */
    char *jobs_user;              /* of a job that names none; NULL: not known */
    char host[HOST_NAME_MAX + 1]; /* "": not known */
};

static void read_host_name(struct node_sandbox *node)
{
    if (gethostname(node->host, sizeof node->host) != 0)
        node->host[0] = '\0';
    node->host[strcspn(node->host, ".")] = '\0';
}

static void read_mounts(struct node_sandbox *node)
{
    struct buffer text;
    struct error ignored; /* without its mounts, the node says nothing about a sandbox */
    buffer_init(&text, SANDBOX_MOUNTS_BYTES_MAX);
    bool is_read = file_read("/proc/self/mountinfo", &text, &ignored) == STATUS_OK && text.size > 0;
    sandbox_deinit(&node->sandbox);
    sandbox_init(&node->sandbox, is_read ? text.data : "", prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1);
    node->read_ns = clock_read_monotonic_ns(node->clock);
    buffer_deinit(&text);
}

static const struct sandbox *present(struct node_sandbox *node)
{
    if (node == NULL)
        return NULL;
    if (clock_read_monotonic_ns(node->clock) - node->read_ns > (uint64_t)FRESH_MS * NS_PER_MS) {
        read_mounts(node);
        read_host_name(node);
    }
    return node->sandbox.unit[0] != '\0' ? &node->sandbox : NULL;
}

/* Now, because a lookup may ask a server. */
static void read_homes(struct node_sandbox *node, const cJSON *options)
{
    const cJSON *user;
    node->homes = cJSON_CreateObject();
    cJSON_ArrayForEach(user, json_get(options, "allowed_users")) {
        struct passwd entry, *found = NULL;
        char memory[4096];
        if (cJSON_IsString(user) && getpwnam_r(user->valuestring, &entry, memory, sizeof memory, &found) == 0 &&
            found != NULL)
            (void)cJSON_AddStringToObject(node->homes, user->valuestring, entry.pw_dir); /* else one warning less */
    }
}

/* The launcher of the executor shell sets this variable. Without it, jobs run as the node's user. */
static char *read_jobs_user(void)
{
    struct passwd entry, *found = NULL;
    char memory[4096];
    const char *name = getenv("JOBS_USER");
    if (name != NULL && name[0] != '\0')
        return strdup(name);
    return getpwuid_r(geteuid(), &entry, memory, sizeof memory, &found) == 0 && found != NULL ? strdup(entry.pw_name)
                                                                                              : NULL;
}

struct node_sandbox *node_sandbox_new(struct runner *runner, const struct runner_config *config)
{
    bool has_commands = false;
    const cJSON *options = NULL; /* of the shell executor */
    for (uint32_t i = 0; i < config->executor_count; i++) {
        const bool is_shell = executor_runs_commands(config->executors[i]);
        has_commands |= is_shell || program_of(config->executors[i]) != NULL;
        if (is_shell && options == NULL && config->executor_options != NULL)
            options = config->executor_options[i];
    }

    struct node_sandbox *node = has_commands ? calloc(1, sizeof *node) : NULL;
    if (node == NULL)
        return NULL;
    node->runner = runner;
    node->clock = config->clock;
    read_mounts(node);
    if (node->sandbox.unit[0] == '\0') {
        node_sandbox_free(node);
        return NULL;
    }
    node->defaults = cJSON_Duplicate(json_get(options, "defaults"), true);
    read_homes(node, options);
    read_host_name(node);
    node->jobs_user = read_jobs_user();
    return node;
}

void node_sandbox_free(struct node_sandbox *node)
{
    if (node == NULL)
        return;
    sandbox_deinit(&node->sandbox);
    cJSON_Delete(node->defaults);
    cJSON_Delete(node->homes);
    free(node->jobs_user);
    free(node);
}

const struct sandbox *runner_sandbox(const struct runner *runner)
{
    return present(runner->sandbox);
}

/* --- the remedy --- */

/* The job that a message is about. */
struct subject {
    const char *job; /* NULL: it is not stored */
    struct job_user user;
    bool is_on_all_nodes, has_cwd;
    bool is_denied;      /* file permissions block its user, and the sandbox does not */
    const cJSON *config; /* has its command */
    bool is_step;
    char parent_user[REMEDY_USER_SIZE]; /* the first one that a parent names; "": none */
};

/* The runner knows the default only in a service that can let commands out. */
static const char *default_user(const struct node_sandbox *node)
{
    const char *user = json_get_string(node->defaults, "user");
    if (user == NULL)
        user = node->jobs_user;
    return user != NULL ? user : "";
}

static bool is_jobs_user(const struct node_sandbox *node, const char *user)
{
    return node->jobs_user != NULL && strcmp(user, node->jobs_user) == 0;
}

struct file_search {
    bool takes_words; /* the arguments of the current program are mostly no files */
    bool is_found;
};

static void note_lasting_file(void *arg, const struct command_use *use)
{
    static const char *const common[] = {"/tmp", "/var/tmp", "/dev/null", "/bin", "/usr/bin", "/usr/sbin"};
    struct file_search *search = arg;
    if (use->kind == USE_PROGRAM)
        search->takes_words =
            command_is_among(command_base_name(use->path), " echo printf date mail mailx sendmail ping ");

    const bool may_be_word = use->kind == USE_PROGRAM || (use->kind == USE_NAMED && search->takes_words);
    bool is_common = may_be_word && strchr(use->text, '/') == NULL;
    for (size_t i = 0; i < sizeof common / sizeof *common; i++)
        is_common |= sandbox_is_below(use->path, common[i]);
    search->is_found |= !is_common;
}

/* Another account lacks the home and the files of the jobs' user, which any script may need. */
static bool fits_any_user(const struct subject *subject)
{
    auto_buffer struct buffer command = {.limit = JOB_DOCUMENT_MAX};
    command_of_config(subject->config, &command);
    if (command.size == 0 || subject->has_cwd)
        return false;

    struct file_search search = {0};
    const struct command_reader reader = {
        .home = "/home", .cwd = "/home", .found = note_lasting_file, .arg = &search, .wants_relative = true};
    command_uses_find(command.data, &reader);
    return !search.is_found;
}

/* `owner` is from fitting_user_find. */
static const char *propose_user(const struct node_sandbox *node, const struct subject *subject,
                                const struct obstacles *obstacles, const char *owner)
{
    const char *user = subject->user.name;
    const bool has_other_owner = owner[0] != '\0' && strcmp(owner, user) != 0;
    if (obstacles->needs.has_root)
        return "root";
    if (subject->is_denied)
        return has_other_owner ? owner : "root";

    /* Somebody chose this user, perhaps for rights that no file shows, such as a role in a database. */
    if (!is_jobs_user(node, user))
        return user;
    if (has_other_owner)
        return owner;

    /* A step needs the same /tmp as its parent, so it cannot leave the sandbox alone. */
    const bool shares_tmp = subject->is_step && obstacles->of[OBSTACLE_OWN].is_found;
    if (shares_tmp && subject->parent_user[0] != '\0')
        return subject->parent_user;

    /* A consent for the jobs' user covers all jobs without a user, so it is the last choice. */
    const bool may_leave_alone = !shares_tmp && owner[0] == '\0';
    if (may_leave_alone && fits_any_user(subject))
        return "nobody";

    /* The daemon's own user never leaves the sandbox. chronos-setup says how to get a separate one. */
    return consent_jobs_user(getenv("JOBS_USER"));
}

static void find_remedy(const struct node_sandbox *node, const struct subject *subject, struct obstacles *obstacles)
{
    char owner[REMEDY_USER_SIZE];
    fitting_user_find(&node->sandbox, &obstacles->needs, owner);
    const char *user = propose_user(node, subject, obstacles, owner);
    const bool is_kept = strcmp(user, subject->user.name) == 0;
    const bool is_owner_known = owner[0] != '\0' && !obstacles->needs.has_unknown;

    struct remedy *remedy = &obstacles->remedy;
    *remedy = (struct remedy){.job = subject->job, .jobs_user = getenv("JOBS_USER")};
    (void)snprintf(remedy->user, sizeof remedy->user, "%s", user);
    if (runner_takes_consent(node->runner))
        remedy->machine = subject->is_on_all_nodes ? "each node" : node->host;
    remedy->is_named = is_kept && !subject->user.is_inherited;
    remedy->is_jobs_user = is_kept && is_jobs_user(node, user);
    remedy->needs_cwd = !subject->has_cwd && fitting_user_lacks_home(&node->sandbox, user);
    remedy->lacks_permission = is_owner_known && strcmp(user, owner) != 0 && strcmp(user, "root") != 0;

    const bool may_skip_consent = !subject->is_on_all_nodes && !remedy->is_jobs_user;
    remedy->is_allowed = may_skip_consent && runner_job_user(node->runner, user, NULL).is_outside;
}

/* --- before a run --- */

static bool has_tags(const struct runner *runner, const struct job_spec *spec)
{
    if (spec_named_node(spec) != NULL)
        return strcmp(spec_named_node(spec), runner->node_id) == 0;

    const struct runner_config *config = &runner->config;
    uint32_t found = 0;
    for (uint32_t i = 0; i < spec->node_tag_count; i++)
        for (uint32_t k = 0; k < config->tag_count; k++)
            found += strcmp(spec->node_tags[i], config->tags[k]) == 0;
    return found == spec->node_tag_count;
}

static const char *option_of(const struct node_sandbox *node, const cJSON *config, const char *name)
{
    return json_get_string(config, name) != NULL ? json_get_string(config, name)
                                                 : json_get_string(node->defaults, name);
}

/* NULL: the home of the job's user. */
static const char *directory_of(const struct node_sandbox *node, const cJSON *config)
{
    const char *cwd = option_of(node, config, "cwd");
    return cwd != NULL && strcmp(cwd, "~") == 0 ? NULL : cwd;
}

/* NULL: none. If the teams cannot be read, the warnings are those of a job without a team. */
static const struct team *team_of(struct runner *runner, const char *job, const cJSON *tags)
{
    struct error ignored;
    if (runner->cluster == NULL)
        return NULL;
    if (runner_load_teams(runner, &ignored) != STATUS_OK)
        return NULL;
    return teams_find(&runner->teams, job, tags);
}

static bool has_any(const struct obstacles *obstacles)
{
    for (int kind = 0; kind < OBSTACLE_KINDS; kind++)
        if (obstacles->of[kind].is_found)
            return true;
    return false;
}

const struct sandbox *runner_find_obstacles(const struct runner *runner, const struct job_spec *spec, const cJSON *tags,
                                            const cJSON *config, struct obstacles *obstacles)
{
    struct node_sandbox *node = runner->sandbox;
    const struct sandbox *sandbox = present(node);
    struct buffer command;
    const bool may_run_here = sandbox != NULL && instance_find(runner, "shell") != NULL;
    if (!may_run_here || !has_tags(runner, spec))
        return NULL;

    struct subject subject = {.job = spec->name, .is_on_all_nodes = spec->placement == PLACEMENT_ALL, .config = config};
    subject.is_step = spec->rules.depends_count > 0;
    memcpy(subject.parent_user, obstacles->remedy.user, sizeof subject.parent_user); /* the caller's proposal */
    subject.user = runner_job_user(runner, json_get_string(config, "user"), team_of(node->runner, spec->name, tags));
    if (subject.user.name[0] == '\0')
        subject.user.name = default_user(node);

    if (subject.user.is_outside)
        return sandbox; /* The command has no obstacles, but the node reads its env_file in the sandbox. */

    /* A job whose user this node refuses runs elsewhere, or gets the remedy with that refusal. */
    const char *user = subject.user.name, *cwd = directory_of(node, config);
    if (!sandbox_has_user(runner, user))
        return NULL;

    const char *home = json_get_string(node->homes, user);
    const cJSON *env = json_get(config, "env"), *variable;
    subject.has_cwd = cwd != NULL;
    if (cwd == NULL)
        cwd = home;
    else if (strstr(cwd, "${") != NULL) /* a reference, which only the run resolves */
        cwd = NULL;
    obstacles_in_folder(sandbox, cwd, obstacles);
    buffer_init(&command, JOB_DOCUMENT_MAX);
    command_of_config(config, &command);
    if (command.size > 0)
        obstacles_in_command(sandbox, command.data,
                             json_get_string(env, "HOME") != NULL ? json_get_string(env, "HOME") : home, cwd,
                             obstacles);
    buffer_deinit(&command);
    cJSON_ArrayForEach(variable, env)
        if (cJSON_IsString(variable))
            obstacles_in_variable(sandbox, variable->valuestring, obstacles);

    obstacles->of[OBSTACLE_ROOT_FILES].is_found &= strcmp(user, "root") != 0;
    if (has_any(obstacles))
        find_remedy(node, &subject, obstacles);
    return sandbox;
}

/* --- after a run --- */

/* An error that is followed by much other output did not end the run. */
static struct bytes last_lines(struct bytes output)
{
    struct bytes end = utf8_last(output, SANDBOX_OUTPUT_BYTES);
    const char *text = end.data;
    size_t at = end.size;
    for (int lines = 0; at > 0 && (text[at - 1] != '\n' || ++lines <= SANDBOX_OUTPUT_LINES);)
        at--;
    return (struct bytes){text + at, end.size - at};
}

cJSON *node_sandbox_command(const cJSON *config)
{
    struct buffer text;
    cJSON *kept = cJSON_CreateObject();
    buffer_init(&text, JOB_DOCUMENT_MAX);
    command_of_config(config, &text);
    const char *const members[][2] = {{"command", text.size > 0 ? text.data : NULL},
                                      {"user", json_get_string(config, "user")},
                                      {"cwd", json_get_string(config, "cwd")}};
    for (size_t i = 0; kept != NULL && i < sizeof members / sizeof *members; i++) {
        if (members[i][1] != NULL && cJSON_AddStringToObject(kept, members[i][0], members[i][1]) == NULL) {
            cJSON_Delete(kept);
            kept = NULL;
        }
    }
    buffer_deinit(&text);
    return kept;
}

/* The error reaches notifiers that may not get the output. */
static void conceal(const struct sandbox *sandbox, const char *command, const char *error, struct obstacles *obstacles)
{
    struct buffer known;
    buffer_init(&known, JOB_DOCUMENT_MAX);
    buffer_appendf(&known, "%s\n%s", error, command != NULL ? command : "");
    obstacles_conceal(sandbox, known.size > 0 ? known.data : "", obstacles);
    buffer_deinit(&known);
}

static void look_at_command(const struct sandbox *sandbox, const cJSON *command, struct obstacles *written)
{
    const char *text = json_get_string(command, "command"), *cwd = json_get_string(command, "cwd");
    if (text != NULL)
        obstacles_in_command(sandbox, text, NULL, cwd != NULL && strstr(cwd, "${") == NULL ? cwd : NULL, written);
}

/* Takes the probe's finding without its advice on permissions, if the sandbox is what denies the access. */
static void look_at_finding(const struct obstacles *written, struct bytes output, struct attempt *attempt,
                            struct obstacles *found)
{
    const char *denial = output.size > 2 ? memchr(output.data, '\0', output.size - 2) : NULL;
    if (denial == NULL)
        return;
    const enum obstacle_kind kind = denial[1] == PROBE_CANNOT_ENTER ? OBSTACLE_HIDDEN : OBSTACLE_READ_ONLY;
    if (!written->of[kind].is_found)
        return;

    const char *fact = denial + 2, *newline = (const char *)output.data + output.size - 1;
    const size_t size = utf8_cut(fact, (size_t)(newline - fact), sizeof attempt->message - 1);
    *(char *)mempcpy(attempt->message, fact, size) = '\0';
    found->of[kind] = written->of[kind];
}

static void look_at_attempt(const struct sandbox *sandbox, struct attempt *attempt, struct bytes lines,
                            struct obstacles *found)
{
    struct obstacles written = {0};
    look_at_command(sandbox, attempt->command, &written);

    /* The proposed user must also fit the parts of the command that the run has not reached. */
    *found = written;
    found->lookups = 0;
    memset(found->of, 0, sizeof found->of);
    obstacles_in_output(sandbox, (struct bytes){attempt->message, strlen(attempt->message)}, found);
    obstacles_in_output(sandbox, lines, found);
    if (attempt->outside_user[0] != '\0') {
        memset(found->of, 0, sizeof found->of);
        return;
    }

    conceal(sandbox, json_get_string(attempt->command, "command"), attempt->message, found);
    if (attempt->check != 0)
        look_at_finding(&written, lines, attempt, found);

    /* A backup may fail at its target before it reads a file, and tar -v buries its errors in other output. */
    if (!json_has_string(attempt->command, "user", "root"))
        found->of[OBSTACLE_ROOT_FILES] = written.of[OBSTACLE_ROOT_FILES];

    /* The output may name a relative path. */
    struct obstacle *read_only = &found->of[OBSTACLE_READ_ONLY];
    const bool lacks_folder = read_only->is_found && read_only->folder[0] == '\0';
    if (lacks_folder && written.of[OBSTACLE_READ_ONLY].is_found)
        *read_only = written.of[OBSTACLE_READ_ONLY];
}

static enum status find_parents(const struct runner *runner, const struct id *job, struct subject *subject,
                                struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_row row;
    TRY(state_view_begin(cluster_state(runner->cluster), &view, err));
    TRY(state_get_job(&view, job, &row, err));

    uint64_t serial = 0;
    for (int i = 0; i < DEPENDS_INLINE_MAX && subject->parent_user[0] == '\0'; i++) {
        struct rows rows =
            rows_after(&view, KEY(&parents_table, row.serial), KEY(&parents_table, row.serial, serial), err);
        TRY(rows_first_key(&rows));
        serial = key_number(&rows.key, 1);

        struct job_spec parent;
        TRY(state_get_spec(&view, serial, &parent, err));
        subject->is_step = true;
        (void)snprintf(subject->parent_user, sizeof subject->parent_user, "%s", parent.rules.user);
    }
    return STATUS_OK;
}

/* Returns the overrides of a command. Those of a program are only its data, so it gets the user of its team instead. */
static cJSON *overrides_with_user(const struct attempt *attempt)
{
    if (!attempt->is_of_program)
        return cJSON_ParseWithLength(attempt->overrides, attempt->overrides_size);

    const char *users = attempt->team_users.data;
    if (users == NULL || json_get(attempt->command, "user") != NULL)
        return NULL;

    char user[JOB_USER_SIZE];
    (void)snprintf(user, sizeof user, "%.*s", (int)strcspn(users, "\n"), users);
    cJSON *overrides = cJSON_CreateObject();
    (void)cJSON_AddStringToObject(overrides, "user", user); /* without memory, the hint names the default user */
    return overrides;
}

/* The user of a team is among the overrides. The result borrows from them. */
static struct subject subject_of(const struct node_sandbox *node, const struct attempt *attempt, const cJSON *overrides)
{
    const char *own = json_get_string(attempt->command, "user");
    struct subject subject = {.user = {.name = json_get_string(overrides, "user"), .is_inherited = own == NULL},
                              .is_on_all_nodes = attempt->pinned,
                              .config = attempt->command};
    if (subject.user.name == NULL)
        subject.user.name = own != NULL ? own : default_user(node);
    subject.has_cwd = attempt->is_of_program || directory_of(node, attempt->command) != NULL;
    if (attempt->tried == NULL)
        subject.job = attempt->job_name;
    return subject;
}

/* Appends the most likely cause after "; ". True: the remedy applies. */
static bool describe_cause(const struct sandbox *sandbox, const struct obstacles *obstacles, const char *user,
                           struct buffer *text)
{
    /* A file that is missing in /tmp may as well have another cause. */
    static const enum obstacle_kind order[] = {OBSTACLE_ROOT_FILES, OBSTACLE_PRIVILEGES, OBSTACLE_MAIL,
                                               OBSTACLE_HIDDEN,     OBSTACLE_READ_ONLY,  OBSTACLE_OWN};
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        if (!obstacles->of[order[i]].is_found)
            continue;
        buffer_append_string(text, text->size > 0 ? "; " : "");
        obstacle_describe(sandbox, order[i], obstacles, text);
        return true;
    }

    if (obstacles->is_denied)
        buffer_appendf(text, "; permission was denied, and the job ran as user %s", user);
    return obstacles->is_file_denied;
}

/* A command that is cut could do harm, so a long message gets a shorter form. */
static void append_fitting_remedy(struct remedy *remedy, struct buffer *text)
{
    const size_t before = text->size;
    remedy_append(remedy, text);
    if (text->size < ERROR_TEXT_SIZE)
        return;

    text->size = before;
    remedy->job = NULL;
    remedy_append(remedy, text);
    if (text->size < ERROR_TEXT_SIZE)
        return;

    text->size = before;
    remedy->machine = NULL;
    remedy_append(remedy, text);
}

/* `lead` takes the place of an empty message. */
static void explain(const struct node_sandbox *node, struct attempt *attempt, const char *lead, struct bytes lines)
{
    struct obstacles obstacles;
    look_at_attempt(&node->sandbox, attempt, lines, &obstacles);

    auto_json cJSON *overrides = overrides_with_user(attempt);
    struct subject subject = subject_of(node, attempt, overrides);
    subject.is_denied = !has_any(&obstacles);
    const bool knows_user = attempt->command != NULL; /* it is lost in a restart */
    obstacles.is_denied &= knows_user;
    obstacles.is_file_denied &= knows_user;

    struct error ignored; /* mostly, no parent names a user */
    const bool needs_parents = obstacles.of[OBSTACLE_OWN].is_found && node->runner->cluster != NULL;
    if (needs_parents && find_parents(node->runner, &attempt->job_id, &subject, &ignored) != STATUS_OK)
        subject.parent_user[0] = '\0';

    auto_buffer struct buffer text = {.limit = (size_t)8 * ERROR_TEXT_SIZE};
    buffer_append_string(&text, attempt->message[0] != '\0' ? attempt->message : lead);
    const bool has_remedy = describe_cause(&node->sandbox, &obstacles, subject.user.name, &text);
    if (has_remedy && strcmp(attempt->outside_user, "root") != 0) {
        if (knows_user)
            find_remedy(node, &subject, &obstacles);
        obstacles.remedy.is_of_program = attempt->is_of_program;
        obstacles.remedy.has_left_sandbox = attempt->outside_user[0] != '\0';
        append_fitting_remedy(&obstacles.remedy, &text);
    }
    if (text.size > 0 && text.failed == STATUS_OK)
        verdict_set_error(attempt, text.data);
}

/* The daemon reads env_file and ${file:...} before the command starts, so no other user for the job would help. True:
 * the error is about such a file. */
static bool explain_file_of_config(const struct sandbox *sandbox, struct attempt *attempt)
{
    if (attempt->unread_file == NULL || attempt->unread_file[0] != '/')
        return false;

    const enum sandbox_access access = sandbox_access(sandbox, attempt->unread_file);
    const bool is_unseen = access == SANDBOX_HIDDEN || access == SANDBOX_OWN;
    if (!is_unseen && attempt->unread_errno != EACCES)
        return true;

    const size_t size = strlen(attempt->message);
    (void)snprintf(attempt->message + size, sizeof attempt->message - size,
                   "; the node reads this file as its own user in its sandbox, whichever user the job has; "
                   "let the command read it, or use a copy in /etc/chronos/secrets that the group chronos can read");
    return true;
}

/* A priority is no reason to make a job root's. True: the error is about the priority. */
static bool explain_priority(struct attempt *attempt)
{
    if (attempt->outside_user[0] == '\0' || !released_denies_priority(attempt->message))
        return false;

    const size_t size = strlen(attempt->message);
    (void)snprintf(attempt->message + size, sizeof attempt->message - size,
                   "; the limits of the user %s do not allow this priority; give the job \"nice: 0\"",
                   attempt->outside_user);
    return true;
}

/* A command that the node finds after a restart may have left the sandbox, if root has allowed anybody. */
static bool knows_place(const struct node_sandbox *node, const struct attempt *attempt)
{
    const struct consent *consent = node->runner->consent;
    const bool has_list = consent != NULL && consent->list != NULL;
    return !attempt->is_remote && (!attempt->is_found || !has_list);
}

void node_sandbox_explain(struct node_sandbox *node, struct attempt *attempt, struct bytes output)
{
    const struct sandbox *sandbox = present(node);
    if (sandbox == NULL || !knows_place(node, attempt))
        return;
    if (explain_priority(attempt))
        return;
    if (!explain_file_of_config(sandbox, attempt))
        explain(node, attempt, "", output.size > 0 ? last_lines(output) : output);
}

/* The first line with these words, and some output after it. Empty: there is none. */
static struct bytes lines_from(struct bytes output, const char *words)
{
    const char *text = output.data;
    const char *found = memmem(text, output.size, words, strlen(words));
    if (found == NULL)
        return (struct bytes){NULL, 0};

    const char *newline = memrchr(text, '\n', (size_t)(found - text));
    const char *begin = newline != NULL ? newline + 1 : text;
    const size_t rest = output.size - (size_t)(begin - text);
    return (struct bytes){begin, rest < SANDBOX_OUTPUT_BYTES ? rest : SANDBOX_OUTPUT_BYTES};
}

bool node_sandbox_hint(struct node_sandbox *node, struct attempt *attempt, struct bytes output)
{
    static const char *const errors[] = {"Read-only file system", "Permission denied"};
    if (output.size == 0)
        return false;

    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        const struct bytes lines = lines_from(output, errors[i]);
        if (lines.size == 0)
            continue;

        char lead[ERROR_TEXT_SIZE];
        (void)snprintf(lead, sizeof lead, "the command printed \"%s\", but continued", errors[i]);
        const bool is_inside = attempt->outside_user[0] == '\0' && present(node) != NULL;
        if (is_inside && knows_place(node, attempt))
            explain(node, attempt, lead, lines);
        else if (attempt->message[0] == '\0')
            verdict_set_error(attempt, lead);
        return true;
    }
    return false;
}
