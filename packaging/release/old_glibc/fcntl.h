/* glibc 2.17 lacks this command of Linux 3.17. */
#include_next <fcntl.h>
#define F_GET_SEALS 1034
