#include "agent/takeover/selinux.h"

#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/base/file.h"

enum { TEXT_SIZE_MAX = 1 << 20, GROUPS_MAX = 1024 };

/* The text begins with a newline. False: it cannot be read. */
static bool read_lines(const char *root, const char *name, struct buffer *out)
{
    char path[FILE_PATH_SIZE];
    struct error ignored; /* then it may confine */
    (void)snprintf(path, sizeof path, "%s/etc/selinux/%s", root, name);
    buffer_clear(out);
    buffer_append_char(out, '\n');
    return file_read(path, out, &ignored) == STATUS_OK;
}

/* True if that is unknown. */
static bool is_in_group(const char *user, const char *name)
{
    gid_t groups[GROUPS_MAX];
    int count = GROUPS_MAX;
    const struct passwd *account = getpwnam(user);
    if (account == NULL || getgrouplist(user, account->pw_gid, groups, &count) < 0)
        return true;
    const struct group *group = getgrnam(name);
    while (group != NULL && count > 0 && groups[count - 1] != group->gr_gid)
        count--;
    return group == NULL || count > 0;
}

/* In seusers(5), the line of the user counts, then that of a group, then the default. */
static bool is_mapped_to_confined(char *text, const char *user)
{
    bool by_group = false, by_default = true;
    for (char *rest, *name = strtok_r(text, "\n", &rest); name != NULL; name = strtok_r(NULL, "\n", &rest)) {
        char *mapped = strchr(name, ':');
        if (mapped == NULL)
            continue;
        *mapped++ = '\0';
        mapped[strcspn(mapped, ":")] = '\0';
        const bool is_confined = strcmp(mapped, "unconfined_u") != 0;
        if (strcmp(name, user) == 0)
            return is_confined;
        by_group |= name[0] == '%' && is_confined && is_in_group(user, name + 1);
        by_default = strcmp(name, "__default__") == 0 ? is_confined : by_default;
    }
    return by_group || by_default;
}

bool selinux_confines(const char *root, const char *user)
{
    char path[FILE_PATH_SIZE];
    struct buffer text;
    (void)snprintf(path, sizeof path, "%s/sys/fs/selinux/enforce", root);
    if (access(path, F_OK) != 0)
        return false;
    buffer_init(&text, TEXT_SIZE_MAX);
    const bool confines =
        !read_lines(root, "config", &text) || strstr(text.data, "\nSELINUXTYPE=targeted") == NULL ||
        (user != NULL && (!read_lines(root, "targeted/seusers", &text) || is_mapped_to_confined(text.data, user)));
    buffer_deinit(&text);
    return confines;
}
