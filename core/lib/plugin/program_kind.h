/* Whether an executor is a program, and where it may run. */
#ifndef CHRONOS_LIB_PLUGIN_PROGRAM_KIND_H
#define CHRONOS_LIB_PLUGIN_PROGRAM_KIND_H

/* On disk and in descriptions. If nodes disagree, the greatest value counts. */
enum program_kind {
    PROGRAM_NONE,
    PROGRAM_ANYWHERE, /* its description says `local_files: false` */
    PROGRAM_LOCAL,
};

#endif
