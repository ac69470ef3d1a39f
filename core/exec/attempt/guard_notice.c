#include "exec/attempt/guard_notice.h"

#include <stdlib.h>
#include <string.h>

#include "lib/shell/guard_script.h"

enum { ARGUMENT_BYTES_MAX = 127 * 1024 }; /* Linux starts no program with a longer argument */

/* Returns `command`, or the end of `argv: [SHELL, -c, SCRIPT]`; or NULL. An agent puts env before an adopted line. */
static const struct chronos_param *find_script(const struct chronos_run *run, const char **ret_shell)
{
    const struct chronos_param *first = NULL, *shell = NULL, *option = NULL, *script = NULL;
    *ret_shell = "sh";
    for (uint32_t i = 0; i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];
        if (strcmp(param->name, "command") == 0)
            return param;
        if (strcmp(param->name, "argv") != 0)
            continue;

        if (first == NULL)
            first = param;
        shell = option;
        option = script;
        script = param;
    }

    if (shell == NULL || strcmp(option->value.data, "-c") != 0)
        return NULL;
    if (first != shell && strcmp(first->value.data, "/usr/bin/env") != 0)
        return NULL;
    *ret_shell = shell->value.data;
    return script;
}

bool observed_run_init(struct observed_run *ret, const struct chronos_run *run)
{
    const char *shell;
    const struct chronos_param *script = find_script(run, &shell);
    if (script == NULL)
        return false;

    buffer_init(&ret->script, ARGUMENT_BYTES_MAX);
    const bool has_notices = guard_script_write_notices(script->value.data, shell, &ret->script);
    if (!has_notices || ret->script.failed != STATUS_OK)
        return false;

    ret->params = calloc(run->n_params, sizeof *ret->params);
    if (ret->params == NULL)
        return false;
    memcpy(ret->params, run->params, run->n_params * sizeof *ret->params);
    ret->params[script - run->params].value = (struct chronos_bytes){ret->script.data, ret->script.size};

    ret->run = *run;
    ret->run.params = ret->params;
    ret->run.n_inserted = 0; /* These places have moved, and the shell executor does not read them. */
    return true;
}

void observed_run_deinit(struct observed_run *observed)
{
    if (observed->script.data != NULL)
        explicit_bzero(observed->script.data, observed->script.size); /* it may contain secrets */
    buffer_deinit(&observed->script);
    free(observed->params);
}

size_t guard_notice_size(struct bytes output)
{
    /* The executor adds the label if the job keeps its streams apart. */
    static const char *const forms[] = {"stderr: " GUARD_NOTICE "\n", GUARD_NOTICE "\n"};
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const size_t size = strlen(forms[i]);
        if (output.size >= size && memcmp((const char *)output.data + output.size - size, forms[i], size) == 0)
            return size;
    }
    return 0;
}
