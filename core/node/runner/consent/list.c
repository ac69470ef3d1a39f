/* Follows root's list of allowed users, and announces each change. The root guardian reads the list again for each
 * run, so an outdated copy here cannot keep a revoked consent alive. */
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>

#include <as_cron_marks.h>
#include <consent_list.h>

#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/runner/consent/consent.h"

enum { POLL_MS = 1000 };

/* --- reading --- */

static const char *describe_failure(int failure)
{
    if (failure == EPERM)
        return "it must be a regular file, and only root may write to it and its directory";
    return uv_strerror(-failure);
}

static void add_if_allowed(const char *list, const char *name, enum user_sign sign, char users[NODE_USERS_SIZE])
{
    if (!node_users_have(users, sign, name) && consent_list_allows(list, name, sign == USER_INHERITED))
        node_users_add(users, sign, name);
}

/* Only consent_list_allows knows the grammar, so it judges the first word of each line. */
static void add_listed(const char *list, char users[NODE_USERS_SIZE])
{
    const char *line = string_without_mark(list);
    for (; *line != '\0' && !node_users_have(users, USERS_INCOMPLETE, ""); line += strcspn(line, "\n")) {
        char name[JOB_USER_SIZE];
        line += strspn(line, " \t\r\n");
        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(line, " \t\r\n#"), line);
        add_if_allowed(list, name, USER_NAMED, users);
        add_if_allowed(list, name, USER_INHERITED, users);
    }
}

static bool is_same_list(const char *a, const char *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    return strcmp(a, b) == 0;
}

/* True: it has changed. */
static bool read_list(struct consent *consent)
{
    char *list = NULL;
    int failure = consent_list_read(consent->path, &list);
    if (failure == ENOENT)
        failure = 0;
    const bool is_same = failure == consent->failure && is_same_list(list, consent->list);
    free(consent->list);
    consent->list = list;
    consent->failure = failure;
    if (is_same)
        return false;

    memcpy(consent->users, consent->configured, sizeof consent->users);
    if (list != NULL)
        add_listed(list, consent->users);
    if (failure != 0) {
        node_users_add(consent->users, USERS_UNREADABLE, "");
        LOG_ERROR("the list of allowed users cannot be used, so no command leaves the sandbox",
                  LOG_STRING("path", consent->path), LOG_STRING("reason", describe_failure(failure)));
    }
    return true;
}

static void follow_list(struct consent *consent)
{
    if (!read_list(consent))
        return;

    consent->runner->announce_wanted = true;
    attempts_wake(&consent->runner->attempts); /* the loop announces */
}

/* --- questions --- */

bool runner_takes_consent(const struct runner *runner)
{
    return runner != NULL && runner->consent != NULL;
}

bool runner_has_consent(const struct runner *runner)
{
    return runner_takes_consent(runner) && node_users_have_consent(runner->consent->users);
}

struct job_user runner_job_user(const struct runner *runner, const char *own, const struct team *team)
{
    struct job_user user = {.name = own, .is_inherited = own == NULL};
    if (own == NULL)
        user.name = team != NULL ? team->user : "";
    if (!runner_takes_consent(runner))
        return user;

    /* Most jobs have no user, and most nodes no list. Their runs rely on the watch, and make no system call. */
    struct consent *consent = runner->consent;
    const bool has_list = consent->list != NULL || consent->failure != 0;
    const bool is_watched = uv_is_active((uv_handle_t *)&consent->watch);
    const bool is_plain = user.name[0] == '\0' && !has_list;
    if (!is_plain || !is_watched)
        follow_list(consent);

    if (user.is_inherited && user.name[0] == '\0')
        user.name = consent->default_user;
    user.is_outside = consent_list_allows(consent->list, user.name, user.is_inherited);
    return user;
}

enum status runner_check_consent_works(const struct runner *runner, struct error *err)
{
    if (!runner_takes_consent(runner))
        return STATUS_OK;

    const struct consent *consent = runner->consent;
    if (consent->failure != 0)
        return error_set(err, STATUS_INVALID, "the node %s cannot use its list of allowed users, %.120s: %s",
                         runner->node_id, consent->path, describe_failure(consent->failure));
    return STATUS_OK;
}

/* --- opening and closing --- */

static void on_event(uv_fs_event_t *watch, const char *name, int events, int status)
{
    (void)name; /* the mode of the directory counts, too */
    (void)events;
    (void)status;
    follow_list(watch->data);
}

static void on_timer(uv_timer_t *timer)
{
    follow_list(timer->data);
}

static void watch_list(struct consent *consent, uv_loop_t *loop)
{
    (void)uv_fs_event_init(loop, &consent->watch); /* these cannot fail */
    (void)uv_timer_init(loop, &consent->timer);
    consent->watch.data = consent->timer.data = consent;
    consent->open_handles = 2;
    uv_unref((uv_handle_t *)&consent->watch);
    uv_unref((uv_handle_t *)&consent->timer);

    char path[FILE_PATH_SIZE];
    memcpy(path, consent->path, sizeof path);
    if (uv_fs_event_start(&consent->watch, on_event, dirname(path), 0) != 0)
        timer_start(&consent->timer, on_timer, POLL_MS, POLL_MS);
}

/* The shell executor chooses in the same order; its launcher sets JOBS_USER. */
static void read_options(struct consent *consent, const cJSON *options)
{
    const char *jobs_user = getenv("JOBS_USER");
    const char *default_user = json_get_string(json_get(options, "defaults"), "user");
    if (default_user == NULL)
        default_user = jobs_user;
    if (default_user != NULL)
        (void)snprintf(consent->default_user, sizeof consent->default_user, "%s", default_user);

    node_users_add(consent->configured, USER_DEFAULT, consent->default_user);
    if (jobs_user != NULL)
        node_users_add(consent->configured, USER_IN_SANDBOX, jobs_user);
    const cJSON *user;
    cJSON_ArrayForEach(user, json_get(options, "allowed_users"))
        if (cJSON_IsString(user))
            node_users_add(consent->configured, USER_IN_SANDBOX, user->valuestring);
    memcpy(consent->users, consent->configured, sizeof consent->users);
}

enum status consent_open(struct runner *runner, const struct runner_config *config, struct error *err)
{
    const char *path = getenv(AS_CRON_LIST_VARIABLE);
    if (path == NULL || path[0] == '\0')
        return STATUS_OK;
    const struct instance *shell = instance_of_shell(runner);
    if (shell == NULL || dispatcher_component(shell->dispatcher)->isolated != NULL)
        return STATUS_OK;

    struct consent *consent = calloc(1, sizeof *consent);
    if (consent == NULL)
        return error_no_memory(err);
    consent->runner = runner;
    (void)snprintf(consent->path, sizeof consent->path, "%s", path);
    buffer_init(&consent->waiting, ENTRY_SIZE_MAX / 4); /* the command has an id for each token */
    buffer_init(&consent->proposed, ENTRY_SIZE_MAX / 4);
    runner->consent = consent;

    read_options(consent, dispatcher_config(shell->dispatcher)->options);
    watch_list(consent, config->loop);
    (void)read_list(consent); /* the first announcement is still to come */
    return STATUS_OK;
}

static void on_closed(uv_handle_t *handle)
{
    struct consent *consent = handle->data;
    if (--consent->open_handles > 0)
        return;

    buffer_deinit(&consent->proposed);
    buffer_deinit(&consent->waiting);
    free(consent->list);
    free(consent);
}

void consent_close(struct runner *runner)
{
    if (runner->consent == NULL)
        return;

    uv_close((uv_handle_t *)&runner->consent->watch, on_closed);
    uv_close((uv_handle_t *)&runner->consent->timer, on_closed);
    runner->consent = NULL;
}
