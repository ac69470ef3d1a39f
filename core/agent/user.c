#include "agent/user.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "agent/text.h"

enum { NOBODY = 65534 };

void user_name_read(char *out, size_t out_size)
{
    const struct passwd *user = getpwuid(geteuid());
    if (user != NULL)
        text_copy(out, out_size, user->pw_name);
    else
        (void)snprintf(out, out_size, "%u", (unsigned)geteuid());
}

enum status privileges_drop(struct error *err)
{
    if (geteuid() == 0) {
        const struct passwd *user = getpwnam(AGENT_NETWORK_USER);
        bool is_known = user != NULL && user->pw_uid != 0;
        uid_t uid = is_known ? user->pw_uid : NOBODY;
        gid_t gid = is_known ? user->pw_gid : NOBODY;
        if (setgroups(0, NULL) != 0 || setresgid(gid, gid, gid) != 0 || setresuid(uid, uid, uid) != 0)
            return error_set_errno(err, STATUS_FORBIDDEN, errno,
                                   "the network process must not be root; start the agent as another user, or allow "
                                   "it to become user %u",
                                   (unsigned)uid);
    }
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return error_set_errno(err, STATUS_FORBIDDEN, errno, "set no_new_privs");
    return STATUS_OK;
}
