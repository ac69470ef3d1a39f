/* The name and options of the executor, for the plugin and for ../offline/. */
#ifndef EXECUTOR_CONTAINER_OPTIONS_H
#define EXECUTOR_CONTAINER_OPTIONS_H

#include "../bundled.h"

static const struct chronos_option container_options[] = {
    {"socket", CHRONOS_OPTION_STRING, 0, NULL, "1..107",
     "Socket of the engine, or tcp://HOST:PORT of a socket proxy. Default: /run/podman/podman.sock, or /var/run/docker.sock if only that exists."},
    {"auth_file", CHRONOS_OPTION_STRING, 0, NULL, "1..4095",
     "File with logins for registries. Default: those that docker login and podman login write for the node's user."},
    {"image", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..512", "The image, such as docker.io/library/alpine:3."},
    {"args", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LIST, NULL, "1..1000",
     "Arguments, instead of the image's own."},
    {"entrypoint", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LIST, NULL, "1..100",
     "The program, instead of the image's own."},
    {"environment", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_MAP | CHRONOS_OPTION_VALUES_TEXT, NULL, "1..1000",
     "Variables."},
    {"user", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..256", "User in the container. Default: that of the image."},
    {"directory", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095", "Working directory in the container."},
    {"network", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..256",
     "A network of the engine, host, or none. Default: the engine's own."},
    {"memory", CHRONOS_OPTION_SIZE, PER_JOB, NULL, "6MiB..1TiB", "Memory limit of the container."},
    {"cpus", CHRONOS_OPTION_NUMBER, PER_JOB, NULL, "0.01..1024", "CPU limit of the container, in processors."},
    {"volumes", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LIST | CHRONOS_OPTION_ADMINISTRATOR, NULL, "1..100",
     "Directories of the node or named volumes: /srv/data:/data, or data:/data:ro to read only."},
    {"pull", CHRONOS_OPTION_ENUM, PER_JOB, "missing", "missing|always|never|newer",
     "When the engine pulls the image from its registry. newer tries it before each run, and else takes the local image."},
    {"exec", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_ADMINISTRATOR | CHRONOS_OPTION_VALUES_NEVER, NULL,
     "1..256", "Instead of an image: a running container or Compose's PROJECT/SERVICE, which executes args."},
    {"start", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_ADMINISTRATOR | CHRONOS_OPTION_VALUES_NEVER, NULL,
     "1..256", "Instead of an image: a stopped container or Compose's PROJECT/SERVICE, which the run starts."},
    {"hostname", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..253", "Host name of the container. Default: a random one."},
    {"volumes_from", CHRONOS_OPTION_STRING,
     PER_JOB | CHRONOS_OPTION_LIST | CHRONOS_OPTION_ADMINISTRATOR | CHRONOS_OPTION_VALUES_NEVER, NULL, "1..100",
     "Containers or Compose's PROJECT/SERVICE whose volumes the container gets: db, or db:ro to read only."},
    {"env_file", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_VALUES_NEVER, NULL, "1..4095",
     "Absolute path of a file on the node with lines NAME=value. environment overrides it."},
};

#define CONTAINER_DESCRIPTION                                                                                          \
    .id = "container", .summary = "Runs a container with Podman or Docker", .shorthand = "container",                  \
    BUNDLED_OPTIONS(container_options)

#endif
