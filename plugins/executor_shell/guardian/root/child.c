/* A child of the root guardian between fork and exec. Of the request, the steps as root use only the names of the user
 * and the group, the flags, and the descriptors that root_admit has checked. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <pam_session.h>

#include <chronos/child_process.h>

#include "../command_file.h"
#include "root.h"
#include "session_holder.h"

enum { FIRST_KEPT_FD = GUARDIAN_CGROUPS_FD + 1, KEPT_MAX = 4 }; /* the exec pipe, stdout, stderr and stdin */

/* ---- As root ---- */

/* The session holder never calls exec, so it would keep the guardian's socket and the files of other runs open.
 * `start` then points into `kept`. */
static void close_inherited(struct run_start *start, int kept[KEPT_MAX])
{
    const int count = 1 + (int)start->fd_count;
    kept[0] = start->exec_fd;
    memcpy(kept + 1, start->fds, start->fd_count * sizeof(*kept));

    for (int i = 0; i < count; i++) {
        kept[i] = fcntl(kept[i], F_DUPFD_CLOEXEC, FIRST_KEPT_FD + count);
        if (kept[i] < 0) {
            run_child_fail(start, GUARDIAN_STAGE_FORK, errno);
        }
    }
    for (int i = 0; i < count; i++) {
        kept[i] = dup3(kept[i], FIRST_KEPT_FD + i, O_CLOEXEC); /* both numbers are valid, so it cannot fail */
    }

    (void)close(GUARDIAN_FD);
    child_close_from(FIRST_KEPT_FD + count, CHILD_CLOSE_NOW);
    start->exec_fd = kept[0];
    start->fds = kept + 1;
}

static void find_user(const struct run_spec *spec, const struct run_start *start, struct jobs_user *ret)
{
    int failed = jobs_user_read(ret, spec->user);
    if (failed != 0) {
        run_child_fail(start, GUARDIAN_STAGE_USER_FIND, failed);
    }

    /* A command of the daemon's user could connect to the socket, and so obtain each allowed user. */
    const bool is_daemon = ret->uid == start->users->root->daemon_uid;
    const bool inherits_root = ret->uid == 0 && (spec->head.flags & GUARDIAN_INHERITED) != 0;
    if (is_daemon || inherits_root) {
        run_child_fail(start, GUARDIAN_STAGE_FORBIDDEN_USER, EPERM);
    }

    if (spec->group[0] == '\0') {
        return;
    }
    failed = jobs_user_take_group(ret, spec->group);
    if (failed != 0) {
        run_child_fail(start, GUARDIAN_STAGE_GROUP, failed);
    }
}

/* The guardian has made the file, in a directory that only root can change. `path` may be NULL. */
static void give_file(const char *path, const struct jobs_user *user, const struct run_start *start, int stage)
{
    if (path == NULL) {
        return;
    }
    if (lchown(path, user->uid, user->gid) != 0) {
        run_child_fail(start, stage, errno);
    }
}

static bool uses_pam(const struct root_rules *rules, const struct run_spec *spec)
{
    return strcmp(spec->user, rules->jobs_user) != 0;
}

bool root_opens_session(const struct root_rules *rules, const struct run_spec *spec)
{
    return uses_pam(rules, spec) && (spec->head.flags & GUARDIAN_NO_SESSION) == 0;
}

static void open_session(const struct run_spec *spec, const struct jobs_user *user, struct run_start *start)
{
    const enum session_depth depth = root_opens_session(start->users->root, spec) ? SESSION_FULL : SESSION_ACCOUNT_ONLY;
    char why[PAM_SESSION_WHY_SIZE];
    const int failed = pam_session_open(ROOT_PAM_SERVICE, user->name, depth, why);
    if (failed != 0) {
        const ssize_t written = write(start->fds[0], why, strlen(why));
        (void)written; /* the plugin then has only the errno */
        run_child_fail(start, GUARDIAN_STAGE_SESSION, failed);
    }

    if (depth == SESSION_FULL) {
        session_holder_fork(start);
    }
}

static void add_groups_of_pam(struct jobs_user *user, const struct run_start *start)
{
    const gid_t *groups = NULL;
    const size_t count = pam_session_groups(&groups);

    for (size_t i = 0; i < count; i++) {
        const int failed = run_user_add_group(user, groups[i]);
        if (failed != 0) {
            run_child_fail(start, GUARDIAN_STAGE_USER, failed);
        }
    }
}

/* ---- As the user ---- */

/* The job's variables override those of PAM, which override the defaults. 0, or an errno. */
static int make_environment(struct run_spec *spec, const struct jobs_user *user)
{
    const char *const defaults[][2] = {{"PATH", GUARDIAN_DEFAULT_PATH},
                                       {"LANG", GUARDIAN_DEFAULT_LANG},
                                       {"HOME", user->home},
                                       {"USER", user->name},
                                       {"LOGNAME", user->name}};

    for (size_t i = 0; i < sizeof(defaults) / sizeof(defaults[0]); i++) {
        if (setenv(defaults[i][0], defaults[i][1], 0) != 0) {
            return errno;
        }
    }
    for (char **variable = spec->envp; *variable != NULL; variable++) {
        if (putenv(*variable) != 0) {
            return errno;
        }
    }

    spec->envp = environ;
    return 0;
}

static _Noreturn void run_as_user(struct run_spec *spec, const struct jobs_user *user, struct run_start *start)
{
    (void)prctl(PR_SET_DUMPABLE, 0); /* the memory has remains of other requests */

    int failed = make_environment(spec, user);
    if (failed != 0) {
        run_child_fail(start, GUARDIAN_STAGE_FORK, failed);
    }

    if (spec->script != NULL) {
        failed = command_file_fill(spec->script, spec->command);
    }
    if (failed != 0) {
        run_child_fail(start, GUARDIAN_STAGE_COMMAND, failed);
    }

    run_child_set_limits(spec, start);
    start->umask = umask(0); /* that of PAM */
    run_child_exec(spec, user, start);
}

void root_child_main(struct run_spec *spec, const struct run_start *given)
{
    static struct jobs_user user;
    const struct root_rules *rules = given->users->root;
    struct run_start start = *given;
    int kept[KEPT_MAX];

    (void)setpgid(0, 0); /* parent and child both call it, because either may run first */
    close_inherited(&start, kept);
    (void)setrlimit(RLIMIT_NOFILE, &rules->open_files);
    (void)umask(start.umask);

    find_user(spec, &start, &user);
    give_file(spec->script, &user, &start, GUARDIAN_STAGE_COMMAND);
    give_file(spec->outputs, &user, &start, GUARDIAN_STAGE_OUTPUTS);
    for (uint32_t i = 0; i < spec->inputs.count; i++) {
        give_file(spec->inputs.items[i].path, &user, &start, GUARDIAN_STAGE_OUTPUTS);
    }
    if (uses_pam(rules, spec)) {
        open_session(spec, &user, &start);
        add_groups_of_pam(&user, &start);
    }

    run_child_become_user(&start, &user);
    run_as_user(spec, &user, &start);
}
