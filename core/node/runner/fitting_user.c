/* The owner of a file fits. The loop must not wait for a server, so this code reads only /etc/passwd and local file
 * systems, and follows no symbolic link. In doubt the result is root, with whom the advice works at the first try. */
#include "node/runner/fitting_user.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ANYBODY ((uid_t)-1)
enum { ROOT = 0, PASSWD_LINE_SIZE = 4096 };

struct account {
    struct passwd entry;
    char line[PASSWD_LINE_SIZE];
};

static bool next_account(FILE *accounts, struct account *ret)
{
    struct passwd *found = NULL;
    return fgetpwent_r(accounts, &ret->entry, ret->line, sizeof ret->line, &found) == 0;
}

/* The node cannot see a hidden path, but it knows whose home that path is in. */
static uid_t owner_of_hidden(FILE *accounts, const char *path)
{
    if (!sandbox_is_below(path, "/home"))
        return ROOT;

    struct account account;
    if (fseek(accounts, 0, SEEK_SET) != 0)
        return ROOT;
    while (next_account(accounts, &account)) {
        const char *home = account.entry.pw_dir;
        const bool is_personal = home != NULL && strlen(home) > strlen("/home/");
        if (is_personal && sandbox_is_below(path, home))
            return account.entry.pw_uid;
    }
    return ROOT;
}

/* Returns 0 or an errno, and the last part of the path that it could see. EREMOTE, ELOOP: it stopped before a remote
 * mount or a symbolic link. */
static int walk(const struct sandbox *sandbox, const char *path, struct stat *ret_last)
{
    char part[PASSWD_LINE_SIZE];
    *ret_last = (struct stat){.st_uid = ROOT};
    for (size_t size = 0; path[size] != '\0';) {
        size += 1 + strcspn(path + size + 1, "/");
        (void)snprintf(part, sizeof part, "%.*s", (int)size, path);
        if (!sandbox_is_local(sandbox, part))
            return EREMOTE;

        struct stat next;
        if (lstat(part, &next) != 0)
            return errno;
        if (S_ISLNK(next.st_mode))
            return ELOOP;
        *ret_last = next;
    }
    return 0;
}

/* For a file that is missing, or in a closed directory, the last visible directory counts. */
static uid_t owner_of_visible(const struct sandbox *sandbox, const struct needed_file *file)
{
    struct stat last;
    const int failure = walk(sandbox, file->path, &last);
    if (failure == ELOOP && !file->is_written)
        return ANYBODY; /* Most such links lead to programs, as /bin does. */
    if (failure == EACCES)
        return last.st_uid;
    if (failure != 0 && failure != ENOENT)
        return ROOT;

    const mode_t for_others = file->is_written ? S_IWOTH : S_IROTH;
    return (last.st_mode & for_others) != 0 ? ANYBODY : last.st_uid;
}

static uid_t owner_of_all(const struct sandbox *sandbox, const struct needs *needs, FILE *accounts)
{
    uid_t common = ANYBODY;
    for (int i = 0; i < needs->file_count && common != ROOT; i++) {
        const struct needed_file *file = &needs->files[i];
        const bool is_hidden = sandbox_access(sandbox, file->path) == SANDBOX_HIDDEN;
        const uid_t owner = is_hidden ? owner_of_hidden(accounts, file->path) : owner_of_visible(sandbox, file);
        if (owner != ANYBODY && owner != common)
            common = common == ANYBODY ? owner : ROOT;
    }

    /* No command may run as the daemon's user outside the sandbox. */
    return common == geteuid() ? ROOT : common;
}

/* The result may borrow from `account`. */
static const char *name_of(FILE *accounts, uid_t user, struct account *account)
{
    if (user == ANYBODY)
        return "";

    if (fseek(accounts, 0, SEEK_SET) != 0)
        return "root";
    while (user != ROOT && next_account(accounts, account))
        if (account->entry.pw_uid == user && strlen(account->entry.pw_name) < REMEDY_USER_SIZE)
            return account->entry.pw_name;
    return "root";
}

void fitting_user_find(const struct sandbox *sandbox, const struct needs *needs, char ret[REMEDY_USER_SIZE])
{
    (void)snprintf(ret, REMEDY_USER_SIZE, "root");
    if (needs->has_unknown)
        return;

    FILE *accounts = fopen("/etc/passwd", "re");
    if (accounts == NULL)
        return;

    struct account account;
    const uid_t owner = owner_of_all(sandbox, needs, accounts);
    (void)snprintf(ret, REMEDY_USER_SIZE, "%s", name_of(accounts, owner, &account));
    (void)fclose(accounts); /* it was only read */
}

bool fitting_user_lacks_home(const struct sandbox *sandbox, const char *user)
{
    FILE *accounts = fopen("/etc/passwd", "re");
    if (accounts == NULL)
        return false;

    struct account account;
    const char *home = NULL;
    while (home == NULL && next_account(accounts, &account))
        if (strcmp(account.entry.pw_name, user) == 0)
            home = account.entry.pw_dir;
    (void)fclose(accounts); /* it was only read */
    if (home == NULL || sandbox_access(sandbox, home) == SANDBOX_HIDDEN)
        return false;

    struct stat ignored;
    return walk(sandbox, home, &ignored) == ENOENT;
}
