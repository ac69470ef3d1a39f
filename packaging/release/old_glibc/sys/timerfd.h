/* glibc 2.17 lacks this flag of Linux 3.0. */
#include_next <sys/timerfd.h>
#define TFD_TIMER_CANCEL_ON_SET (1 << 1)
