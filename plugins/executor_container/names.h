/* The names that the executor and the program in labels/ share. */
#ifndef EXECUTOR_CONTAINER_NAMES_H
#define EXECUTOR_CONTAINER_NAMES_H

#define DOCKER_SOCKET "/var/run/docker.sock"

/* Labels that Compose sets. */
#define COMPOSE_PROJECT "com.docker.compose.project"
#define COMPOSE_SERVICE "com.docker.compose.service"
#define COMPOSE_NUMBER "com.docker.compose.container-number"
#define COMPOSE_ONE_OFF "com.docker.compose.oneoff" /* "True" for a container of `compose run` */
#define COMPOSE_VOLUME "com.docker.compose.volume"

/* Labels that the executor puts on the containers that it creates. */
#define OWNER_LABEL "chronos.owner" /* see owner.h */
#define JOB_LABEL "chronos.job"
#define RUN_LABEL "chronos.execution"

enum { TARGET_NAME_SIZE = 257 }; /* for a value of `exec` or `start` */

#endif
