/* The messages between the plugin and its guardian, over one SOCK_SEQPACKET socket. Both are built
 * together, and the guardian is opened when the instance is created, so their versions are equal. Only a root
 * guardian may be newer, so READY has GUARDIAN_PROTOCOL as its token. Raise that number with each change of a message,
 * and never change the size or the first two fields of that report.
 *
 * Flow control: at most GUARDIAN_WINDOW spawns of the plugin are unanswered, so that the descriptors in flight stay
 * below every limit. The guardian may block while it sends; the plugin never does, and always reads. */
#ifndef EXECUTOR_SHELL_GUARDIAN_PROTOCOL_H
#define EXECUTOR_SHELL_GUARDIAN_PROTOCOL_H

#include <assert.h>
#include <stdint.h>

#include "../guardian/run_limits.h"

#define GUARDIAN_DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define GUARDIAN_DEFAULT_LANG "C.UTF-8"

enum {
    GUARDIAN_PROTOCOL = 1,
    GUARDIAN_FD = 3, /* the guardian's end of the socket */
    /* The directory for the cgroups of runs; if it is anything else, runs have no cgroups. */
    GUARDIAN_CGROUPS_FD = 4,
    GUARDIAN_WINDOW = 32,         /* spawns sent and not answered */
    GUARDIAN_REPORTS_MAX = 16,    /* in one message */
    GUARDIAN_SPEC_MAX = 20 << 20, /* bytes of one spec; input files have at most 16 MiB, and a job 256 KiB */
    GUARDIAN_INPUTS_MAX = 64,
    GUARDIAN_SPEC_SHORT = 8192, /* a longer spec is sent as a file */
    GUARDIAN_SPAWN_FDS_MAX = 5  /* the file of a long spec, stdout, stderr, stdin, and the file for outputs */
};

enum guardian_request_kind {
    GUARDIAN_SPAWN = 1, /* the spec follows in the same message; with the descriptors stdout, stderr[, stdin] */
    /* Send a signal to the run's process group because of a cancellation; ignored for an unknown token. */
    GUARDIAN_SIGNAL = 2,
    GUARDIAN_DRAIN = 3,       /* start a process that reads pipes (guardian/drain.c); comes with its socket */
    GUARDIAN_SPAWN_LONG = 4,  /* as SPAWN; the spec is a memory file, the first descriptor */
    GUARDIAN_SIGNAL_HUNG = 5, /* as SIGNAL; the guardian first reports the TREE */
    GUARDIAN_HOLD = 6         /* comes with a file, on which the guardian holds a read lock until it exits */
};

struct guardian_request {
    uint64_t token;
    uint32_t kind;
    uint32_t signal;
};

/* The head of a spec. NUL-terminated strings follow: the working directory ("": the user's home, or the
 * current one), the user and the group ("": the job sets none), the name of the run's cgroup, the text of a command
 * that an interpreter reads from a file ("": none; otherwise the file's path replaces the last argument), the
 * arguments, the environment. */
struct guardian_spec {
    uint32_t argument_count;
    uint32_t environment_count;
    int32_t umask; /* -1: as the guardian */
    int32_t nice;  /* GUARDIAN_NICE_KEEP: as the guardian */
    struct run_limits limits;
    uint64_t open_files;                       /* soft limit, unless `limits` has one; 0: as the guardian */
    uint64_t ignored_signals, blocked_signals; /* bit n - 1 is signal n */
    /* 1: the last descriptor is a memory file, which gets the content of $CHRONOS_OUTPUTS before EXITED. That variable
     * replaces the last one of the environment. */
    uint32_t has_outputs;
    uint16_t flags; /* enum guardian_flag */
    /* So many variables at the beginning of the environment get the path of a file that has their value. */
    uint16_t input_count;
};

/* For the root guardian; see as_cron_marks.h. */
enum guardian_flag { GUARDIAN_INHERITED = 1, GUARDIAN_NO_SESSION = 2 };

enum { GUARDIAN_NICE_KEEP = 100 };

enum guardian_report_kind {
    GUARDIAN_STARTED = 1, /* the program runs: exec has succeeded */
    GUARDIAN_REFUSED = 2, /* the program does not run; no further report for this token */
    GUARDIAN_EXITED = 3,  /* after STARTED, once */
    GUARDIAN_READY = 4,   /* the first report */
    GUARDIAN_TREE = 5     /* the report is a struct guardian_tree_piece */
};

/* The step at which a start failed. */
enum guardian_stage {
    GUARDIAN_STAGE_FORK = 1,
    GUARDIAN_STAGE_CHDIR = 2,
    GUARDIAN_STAGE_EXEC = 3,
    GUARDIAN_STAGE_CGROUP = 4, /* never in REFUSED: the program then runs without a cgroup */
    GUARDIAN_STAGE_USER = 5,   /* changing to the user */
    GUARDIAN_STAGE_LIMITS = 6,
    GUARDIAN_STAGE_USER_FIND = 7, /* ENOENT: no such user; EACCES: the user is not allowed */
    GUARDIAN_STAGE_GROUP = 8,     /* ENOENT: no such group; EACCES: the user is not in it */
    GUARDIAN_STAGE_NICE = 9,
    GUARDIAN_STAGE_COMMAND = 10,       /* writing the file for the interpreter */
    GUARDIAN_STAGE_OUTPUTS = 11,       /* also the input files */
    GUARDIAN_STAGE_CONSENT = 12,       /* EACCES: the list lacks the user; otherwise the errno of consent_list_read */
    GUARDIAN_STAGE_SESSION = 13,       /* the pipe of stdout has the reason of PAM */
    GUARDIAN_STAGE_FORBIDDEN_USER = 14 /* no list can allow the user */
};

struct guardian_report {
    uint64_t token;
    uint32_t kind;
    /* READY: the guardian; STARTED: the run's first process, whose id is also that of the process group. */
    int32_t pid;
    int32_t sys_errno;    /* REFUSED; also READY from the keeper: why there is no guardian */
    uint32_t stage;       /* REFUSED: enum guardian_stage */
    int32_t exit_code;    /* EXITED: -1 after a signal */
    int32_t term_signal;  /* EXITED: 0 after an exit */
    uint32_t signalled;   /* EXITED: 1 if a SIGNAL reached the group before its first process ended */
    int32_t cgroup_errno; /* READY: why runs have no cgroups; STARTED: why this run has none; 0: it has one */
    uint32_t limit_met;   /* EXITED: the limit (enum run_limit) that its processes reached; 0: none */
    /* EXITED: 1 if the kernel killed a process for lack of memory, but not because of the run's own limit. */
    uint32_t exhausted;
    uint64_t cpu_us, peak_memory_bytes; /* EXITED; the memory is that of its largest process */
};

/* The next part of the text that describes the processes of a run. */
enum { GUARDIAN_TREE_SIZE = 340 };
struct guardian_tree_piece {
    uint64_t token;
    uint32_t kind;
    char text[52]; /* without a NUL if it is full */
};

static_assert(sizeof(struct guardian_tree_piece) == sizeof(struct guardian_report), "a piece is sent as a report");
static_assert(sizeof(struct guardian_request) == 16, "guardian_request has no padding");
static_assert(sizeof(struct guardian_spec) == 80, "guardian_spec has no padding");
static_assert(sizeof(struct guardian_report) == 64, "guardian_report has no padding");

#endif
