/* The command line of `chronos agent`. */
#ifndef CHRONOS_AGENT_ARGUMENTS_H
#define CHRONOS_AGENT_ARGUMENTS_H

#include "agent/settings.h"
#include "exec/agent_protocol/token.h"

enum agent_command {
    AGENT_HELP,
    AGENT_VERSION,
    AGENT_JOIN,
    AGENT_RUN,
    AGENT_STATUS,
    AGENT_PAUSE,
    AGENT_RESUME,
    AGENT_RELEASE,
    AGENT_RELOAD,
    AGENT_RUN_LINE,
    AGENT_OUTPUT,
    AGENT_REPLACE_CRON
};

struct agent_arguments {
    enum agent_command command;
    const char *data_dir, *name, *socket, *line;                 /* borrowed; NULL: not given */
    char token[PROTOCOL_TOKEN_TEXT_SIZE], proxy[PROXY_URL_SIZE]; /* "": not given */
    struct allowed users, executors;
    bool is_local, is_json, no_start, allow_adopt, allow_crontab_users, is_all, replaces_cron, is_undo,
        shares_cron_output;
};

extern const char agent_usage[];

/* Overwrites the token and the proxy in `argv`, so that ps(1) does not show them. Messages never quote a token. */
must_use enum status agent_arguments_parse(int argc, char **argv, struct agent_arguments *ret, struct error *err);

#endif
