/* The directory of a line's marks, and what the marks mean. The line's user owns the directory, so this process only
 * uses its descriptor, and follows no link in it. */
#include "agent/supervisor/guards.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/sockets.h"
#include "lib/shell/guard_script.h"
#include "lib/base/cleanup.h"
#include "state/watched/decline.h"

static struct {
    struct guard_plan plan;
    char path[64];
    int directory;   /* -1: none */
    cJSON *original; /* the script without marks */
} observed = {.directory = -1};

static enum guard_shell find_shell(const char *path)
{
    auto_free char *real = realpath(path, NULL);
    if (real == NULL)
        return GUARD_SHELL_OTHER;

    const char *name = strrchr(real, '/');
    if (strcmp(name, "/bash") == 0)
        return GUARD_SHELL_BASH;
    return strcmp(name, "/dash") == 0 ? GUARD_SHELL_POSIX : GUARD_SHELL_OTHER;
}

/* /run/lock comes first, because other lines may clean /tmp or fill its disk. */
static bool make_directory(const struct account *account)
{
    struct stat parent = {.st_mode = 0};
    (void)stat("/run/lock", &parent);
    const bool is_usable = (parent.st_mode & S_IXOTH) != 0 && access("/run/lock", W_OK) == 0;
    (void)snprintf(observed.path, sizeof observed.path, "%s/chronos-XXXXXX", is_usable ? "/run/lock" : "/tmp");
    if (mkdtemp(observed.path) == NULL)
        return false;

    observed.directory = open(observed.path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (observed.directory < 0)
        return false;
    if (fchmod(observed.directory, 0700) != 0)
        return false;
    return fchown(observed.directory, account->uid, (gid_t)-1) == 0;
}

void guards_observe(cJSON *argv, const struct account *account, void (*resolve)(const char *text, struct buffer *out))
{
    if (cJSON_GetArraySize(argv) != 3)
        return;
    const char *script = cJSON_GetArrayItem(argv, 2)->valuestring;
    const enum guard_shell shell = find_shell(argv->child->valuestring);

    auto_buffer struct buffer plain = {.limit = RUN_ASSIGNMENT_MAX};
    auto_buffer struct buffer wanted = {.limit = RUN_ASSIGNMENT_MAX};
    resolve(script, &plain);
    if (plain.size == 0 || plain.failed != STATUS_OK)
        return;
    observed.plan = guard_script_write(plain.data, shell, "", &wanted);
    if (!observed.plan.has_marks)
        return;
    if (!make_directory(account))
        return;

    /* The config must keep its references, but a secret behind one may hold quotes or operators. */
    auto_buffer struct buffer marked = {.limit = RUN_ASSIGNMENT_MAX};
    buffer_clear(&wanted);
    (void)guard_script_write(plain.data, shell, observed.path, &wanted);
    (void)guard_script_write(script, shell, observed.path, &marked);
    if (wanted.failed != STATUS_OK || marked.failed != STATUS_OK)
        return;
    buffer_clear(&plain);
    resolve(marked.data, &plain);
    if (plain.size != wanted.size || memcmp(plain.data, wanted.data, plain.size) != 0)
        return;

    if (!cJSON_AddItemToArray(argv, cJSON_CreateString(marked.data)))
        return;
    cJSON_Delete(observed.original);
    observed.original = cJSON_DetachItemFromArray(argv, 2);
}

static bool take_mark(const char *name)
{
    if (observed.directory < 0)
        return false;
    return unlinkat(observed.directory, name, 0) == 0;
}

void guards_judge(struct run_report *report)
{
    const bool has_test_declined = take_mark(MARK_DECLINED), has_grep_started = take_mark(MARK_GREP);
    const bool has_asked_for_lock = take_mark(MARK_LOCKING), has_got_lock = take_mark(MARK_LOCKED);
    if (observed.directory >= 0)
        (void)rmdir(observed.path);
    fd_close(&observed.directory);

    const bool has_ended_by_itself = report->outcome == RUN_SUCCESS || report->outcome == RUN_FAILED;
    if (!has_ended_by_itself || report->term_signal != 0)
        return;

    /* Flock has other codes for its own errors, such as a lock file that it cannot create. */
    const bool is_conflict = report->exit_code == 0 || report->exit_code == observed.plan.conflict_code;
    const bool is_declined = has_test_declined || (has_asked_for_lock && !has_got_lock && is_conflict);
    const bool is_silent_miss = report->exit_code == 1 && report->output_bytes == 0;
    const bool has_found_nothing = is_silent_miss && (has_grep_started || observed.plan.always_greps);
    if (!is_declined && !has_found_nothing)
        return;

    report->outcome = RUN_SUCCESS;
    report->reason = REASON_SKIPS_REST;
    report->error.size = 0;
    report->cause = (struct bytes){WATCHED_CAUSE_DECLINED, is_declined ? strlen(WATCHED_CAUSE_DECLINED) : 0};
}
