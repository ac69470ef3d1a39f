/* For plugins that use libcurl, which opens its descriptors without O_CLOEXEC: no executed program inherits these. */
#ifndef PLUGINS_CURL_MULTI_H
#define PLUGINS_CURL_MULTI_H

#include <sys/socket.h>

#include <curl/curl.h>

#include "new_descriptors.h"

/* libcurl 7 opens two sockets for curl_multi_wakeup. */
static inline CURLM *curl_multi_new(void)
{
    struct new_descriptors next = new_descriptors_begin();
    CURLM *multi = curl_multi_init();

    new_descriptors_end(&next);
    return multi;
}

/* libcurl would keep what it has read of a file of authorities for a day, and miss one that is added. */
static inline void curl_keep_authorities_briefly(CURL *easy)
{
#if LIBCURL_VERSION_NUM >= 0x075700
    (void)curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 3L); /* seconds; fails only without such a cache */
#else
    (void)easy;
#endif
}

/* For CURLOPT_OPENSOCKETFUNCTION. */
static inline curl_socket_t curl_open_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
    (void)arg;
    (void)purpose; /* always a connection */
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

#endif
