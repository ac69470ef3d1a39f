#include "agent/takeover/output_users.h"

#include <pwd.h>
#include <stdio.h>

#include "agent/text.h"
#include "exec/agent_protocol/token.h"
#include "lib/base/file.h"
#include "lib/base/nearest.h"
#include "lib/crontab/system.h"

enum { DISTANCE_MAX = 2 };

/* Only among the local users: a directory on the network may have very many. "": none is near. */
static void find_nearest(const char *root, const char *name, char out[ALLOWED_NAME_SIZE])
{
    char path[FILE_PATH_SIZE];
    size_t least = DISTANCE_MAX + 1;
    out[0] = '\0';
    (void)snprintf(path, sizeof path, "%s/etc/passwd", root);
    FILE *list = fopen(path, "re");
    if (list == NULL)
        return;
    for (const struct passwd *user; (user = fgetpwent(list)) != NULL;) {
        const size_t distance = edit_distance(name, strlen(name), user->pw_name, strlen(user->pw_name));
        if (distance < least) {
            least = distance;
            (void)snprintf(out, ALLOWED_NAME_SIZE, "%s", user->pw_name);
        }
    }
    (void)fclose(list);
    text_make_printable(out);
}

void output_users_warn(const struct settings *settings)
{
    const struct cron_system system = {.root = settings->cron_root};
    char name[ALLOWED_NAME_SIZE], near[ALLOWED_NAME_SIZE];
    for (const char *at = settings->cron_output; protocol_list_next(&at, name, sizeof name);) {
        if (cron_system_has_user(&system, name, NULL))
            continue;
        find_nearest(system.root, name, near);
        (void)fprintf(stderr, "chronos agent: warning: cron_output: this host has no user \"%s\"", name);
        if (near[0] != '\0')
            (void)fprintf(stderr, "; did you mean \"%s\"?", near);
        (void)fputc('\n', stderr);
    }
}
