#include "lib/transport/source_address.h"

#include <netinet/in.h>
#include <sys/socket.h>

/* After <netinet/in.h>, because both define the same structures. */
#include <linux/in6.h>

void source_address_prefer_stable(int fd)
{
    const int preference = IPV6_PREFER_SRC_PUBLIC;
    (void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &preference, sizeof preference); /* fails for IPv4 */
}
