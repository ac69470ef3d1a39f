/* The URLs of an identity provider: secrets are sent to them, so they need HTTPS. */
#ifndef CHRONOS_LIB_AUTH_PROVIDER_URL_H
#define CHRONOS_LIB_AUTH_PROVIDER_URL_H

#include <stdbool.h>

enum { PROVIDER_URL_MAX = 1024, PROVIDER_TEXT_MAX = 512 };

/* NULL, or what is wrong. A URL has a host, no user, no fragment, and only visible ASCII. http:// is for loopback
 * addresses and localhost, or with `allows_http` for all hosts. */
const char *provider_url_check(const char *url, bool allows_http);

#endif
