/* Says why ssh has ended before the wrapper was ready. */
#ifndef EXECUTOR_SSH_LOGIN_H
#define EXECUTOR_SSH_LOGIN_H

#include "client.h"

/* Sets *err from the exit code of ssh and what it has printed. Returns INVALID if no retry can help. With `shows_key`,
 * it connects again to name a host key that differs. */
enum status login_explain(const struct target *target, int exit_code, const char *errors, bool shows_key,
                          struct error *err);

#endif
