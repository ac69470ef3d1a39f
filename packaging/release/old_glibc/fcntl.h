/* glibc 2.17 lacks these commands of Linux 3.15 and 3.17. */
#include_next <fcntl.h>
#define F_OFD_SETLK 37
#define F_GET_SEALS 1034
