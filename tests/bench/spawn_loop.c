/* Runs a program again and again, as fast as posix_spawn can: what a node that runs jobs is compared with.
 *
 *   spawn_loop AT_A_TIME RUNS PROGRAM [ARGUMENT...]
 *
 * The program inherits the environment. Prints the line "BENCH {...}" with the number of runs, the time of the first
 * start since 1970, the duration, and the processor time of this process and its children. */
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { US_PER_S = 1000000 };

static long now_us(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return now.tv_sec * US_PER_S + now.tv_nsec / 1000;
}

static long processor_us(int who)
{
    struct rusage used;
    (void)getrusage(who, &used);
    return (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * US_PER_S + used.ru_utime.tv_usec + used.ru_stime.tv_usec;
}

int main(int argc, char **argv)
{
    if (argc < 4)
        return 2;
    long at_a_time = atol(argv[1]), wanted = atol(argv[2]), begin_us = now_us();
    long running = 0, runs = 0, failed = 0;
    while (runs < wanted) {
        if (running < at_a_time && runs + running < wanted) {
            pid_t pid;
            if (posix_spawn(&pid, argv[3], NULL, NULL, argv + 3, environ) != 0)
                return 1;
            running++;
            continue;
        }
        int status;
        if (wait(&status) > 0) {
            running--;
            runs++;
            failed += status != 0;
        }
    }
    printf("BENCH {\"runs\": %ld, \"failed\": %ld, \"begin_us\": %ld, \"microseconds\": %ld, \"processor_us\": %ld}\n",
           runs, failed, begin_us, now_us() - begin_us, processor_us(RUSAGE_SELF) + processor_us(RUSAGE_CHILDREN));
    return 0;
}
