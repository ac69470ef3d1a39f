/* glibc 2.17 declares these obsolete functions, and Chronos has its own of the same names. */
#define encrypt obsolete_encrypt
#define revoke obsolete_revoke
#include_next <unistd.h>
#undef encrypt
#undef revoke
