/* glibc 2.17 lacks the names for the features of arm64. */
#include_next <sys/auxv.h>
#ifdef __aarch64__
#include <asm/hwcap.h>
#endif
