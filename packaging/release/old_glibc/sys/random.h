/* glibc 2.17 lacks this header. missing.h has getrandom(). */
