#include "run_user.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../common/guardian_protocol.h"

static bool is_allowed(const struct run_users *users, const struct jobs_user *user)
{
    static struct jobs_user other; /* static because it is large; only one thread uses it */

    if (users->allowed == NULL || (users->own != NULL && users->own->uid == user->uid)) {
        return true;
    }
    for (char *const *name = users->allowed; *name != NULL; name++) {
        if (strcmp(*name, user->name) == 0 || (jobs_user_read(&other, *name) == 0 && other.uid == user->uid)) {
            return true;
        }
    }
    return false;
}

static int read_own(const struct run_users *users, struct jobs_user *ret)
{
    char number[16];

    if (users->own != NULL) {
        *ret = *users->own;
        return 0;
    }
    (void)snprintf(number, sizeof(number), "%u", (unsigned)geteuid());
    return jobs_user_read(ret, number);
}

int run_user_add_group(struct jobs_user *user, gid_t gid)
{
    for (int i = 0; i < user->group_count; i++) {
        if (user->groups[i] == gid) {
            return 0;
        }
    }
    if (user->group_count == JOBS_GROUPS_MAX) {
        return E2BIG;
    }

    user->groups[user->group_count++] = gid;
    return 0;
}

/* `numbers` has spaces between them. 0, or an errno. */
static int add_groups(struct jobs_user *user, const char *numbers)
{
    for (;;) {
        char *end = NULL;
        const unsigned long gid = strtoul(numbers, &end, 10);
        if (end == numbers) {
            return 0;
        }

        const int failed = run_user_add_group(user, (gid_t)gid);
        if (failed != 0) {
            return failed;
        }
        numbers = end;
    }
}

int run_user_find(const struct run_users *users, const char *user, const char *group, struct jobs_user *ret,
                  int *ret_stage)
{
    *ret_stage = GUARDIAN_STAGE_USER_FIND;
    int failed = user[0] != '\0' ? jobs_user_read(ret, user) : read_own(users, ret);
    if (failed == 0 && user[0] != '\0' && !is_allowed(users, ret)) {
        failed = EACCES;
    }
    if (failed == 0 && group[0] != '\0') {
        *ret_stage = GUARDIAN_STAGE_GROUP;
        failed = jobs_user_take_group(ret, group);
    }
    if (failed == 0 && users->session_groups != NULL) {
        *ret_stage = GUARDIAN_STAGE_USER;
        failed = add_groups(ret, users->session_groups);
    }
    return failed;
}

static bool has_variable(char **envp, const char *name)
{
    size_t size = strlen(name);

    for (; *envp != NULL; envp++) {
        if (strncmp(*envp, name, size) == 0 && (*envp)[size] == '=') {
            return true;
        }
    }
    return false;
}

char **run_user_environment(const struct jobs_user *user, char **envp)
{
    const struct {
        const char *name, *value;
    } own[] = {{"HOME", user->home}, {"USER", user->name}, {"LOGNAME", user->name}};
    size_t count = 0, added = 0;

    while (envp[count] != NULL) {
        count++;
    }
    char **list = calloc(count + sizeof(own) / sizeof(own[0]) + 1, sizeof(*list));
    for (size_t i = 0; list != NULL && i < sizeof(own) / sizeof(own[0]); i++) {
        if (!has_variable(envp, own[i].name) && asprintf(&list[added++], "%s=%s", own[i].name, own[i].value) < 0) {
            return NULL;
        }
    }
    if (list != NULL) {
        memcpy(list + added, envp, count * sizeof(*list));
    }
    return list;
}
