/* The executor "blocking", which uses each function of simple_executor.h. The option "do" chooses what a run does. */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <chronos/plugin_values.h>
#include <chronos/simple_executor.h>

static void show_values(struct chronos_task *task)
{
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, NULL, &blocked);
    chronos_task_printf(task, "blocked=%d flag=%d region=%s password=%s", sigismember(&blocked, SIGTERM),
                        (int)chronos_task_number(task, "flag"), chronos_task_option(task, "region"),
                        chronos_task_option(task, "password"));
    chronos_task_printf(task, " parameter=%s", plugin_parameter_get(&task->run, "p"));
    for (uint32_t i = 0; chronos_task_option_at(task, "keys", i) != NULL; i++) {
        chronos_task_printf(task, " key=%s", chronos_task_option_at(task, "keys", i));
    }
    chronos_task_printf(task, " %2000s", "end");
    chronos_task_set_output(task, "count", "1");
    chronos_task_set_output(task, "count", "2");
}

/* Waits in the way that `how` names. */
static void wait_for_cancel(struct chronos_task *task, const char *how)
{
    chronos_task_printf(task, "waiting\n");
    if (strcmp(how, "ask") == 0) {
        while (!chronos_task_is_cancelled(task)) {
            (void)poll(NULL, 0, 5);
        }
    } else if (strcmp(how, "poll") == 0) {
        struct pollfd cancel = {chronos_task_cancel_fd(task), POLLIN, 0};
        (void)poll(&cancel, 1, -1);
    } else if (strcmp(how, "sleep") == 0) {
        (void)chronos_task_sleep(task, INT64_MAX);
    } else {
        while (access(chronos_task_option(task, "gate"), F_OK) != 0) {
            (void)poll(NULL, 0, 5);
        }
    }
}

static void run(struct chronos_task *task)
{
    const char *action = chronos_task_option(task, "do");
    if (strcmp(action, "values") == 0) {
        show_values(task);
    } else if (strcmp(action, "tell") == 0) {
        chronos_task_printf(task, "told: %s", chronos_task_message(task, "subject"));
    } else if (strcmp(action, "fail") == 0) {
        task->result.retry = CHRONOS_RETRY_NO;
        chronos_task_fail(task, "the server refused %s", chronos_task_option(task, "password"));
        chronos_task_fail(task, "a consequence");
    } else if (strcmp(action, "misspell") == 0) {
        chronos_task_printf(task, "%s", chronos_task_option(task, "pasword"));
    } else if (strcmp(action, "nothing") == 0) {
        (void)chronos_task_sleep(task, 1);
    } else {
        wait_for_cancel(task, action);
    }
}

static void check(struct chronos_task *task)
{
    const char *password = chronos_task_option(task, "password");
    chronos_task_printf(task, "logging in\n");
    if (chronos_task_number(task, "flag") != 0) {
        task->result.retry = CHRONOS_RETRY_YES;
        chronos_task_fail(task, "the server is busy");
    } else if (strcmp(password, "right-password") != 0) {
        chronos_task_fail(task, "the server refused %s", password);
    }
}

static void validate(struct chronos_task *task)
{
    if (strcmp(chronos_task_option(task, "gate"), "crash") == 0) {
        abort();
    }
    if (chronos_task_option(task, "gate")[0] != '/') {
        chronos_task_fail(task, "gate: must be an absolute path");
    }
}

static const struct chronos_option options[] = {
    {"do", CHRONOS_OPTION_ENUM, CHRONOS_OPTION_PER_JOB, "nothing",
     "nothing|values|tell|fail|misspell|ask|poll|sleep|ignore", "What a run does."},
    {"password", CHRONOS_OPTION_STRING, CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_SECRET, "none", NULL, "A secret."},
    {"keys", CHRONOS_OPTION_STRING, CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_LIST | CHRONOS_OPTION_VALUES_TEXT, NULL,
     NULL, "A list."},
    {"flag", CHRONOS_OPTION_BOOL, CHRONOS_OPTION_PER_JOB, NULL, NULL, "Makes the check unsure."},
    {"gate", CHRONOS_OPTION_STRING, CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_VALUES_NEVER, "/", NULL,
     "The file that ends a run which ignores its cancellation."},
#ifdef NEEDS_REGION
    {"region", CHRONOS_OPTION_STRING, CHRONOS_OPTION_REQUIRED, NULL, NULL, "An option of the node."},
#else
    {"region", CHRONOS_OPTION_STRING, 0, "north", NULL, "An option of the node."},
#endif
};

CHRONOS_SIMPLE_EXECUTOR(options, .id = "blocking", .summary = "Does what it is told", .shorthand = "act", .run = run,
                        .check = check, .validate = validate);
