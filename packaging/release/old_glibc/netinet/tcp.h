/* glibc 2.17 lacks this option of Linux 3.12. */
#include_next <netinet/tcp.h>
#define TCP_NOTSENT_LOWAT 25
