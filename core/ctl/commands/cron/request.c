/* Turns the command line of the commands about the inventory into requests. */
#include "ctl/commands/cron/cron.h"

#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/terminal.h"
#include "lib/base/json_get.h"

int cron_hosts(struct invocation *invocation, cJSON **ret)
{
    cJSON *patterns = cJSON_CreateArray();
    struct error err;
    size_t cursor = 0;
    if (patterns == NULL)
        return complain_no_memory();
    for (const char *text; (text = arguments_next(&invocation->arguments, "hosts", &cursor)) != NULL;)
        if (name_ranges_expand(text, patterns, &err) != STATUS_OK) {
            cJSON_Delete(patterns);
            return complain_usage("--hosts: %s", err.message);
        }
    *ret = patterns;
    return EXIT_CODE_OK;
}

int cron_path(struct invocation *invocation, const char *name, struct buffer *path)
{
    cJSON *patterns = NULL;
    const cJSON *pattern;
    struct buffer text;
    api_path(path, "cron", name, NULL);
    buffer_init(&text, PATH_BYTES_MAX / 4);
    int code = cron_hosts(invocation, &patterns);
    cJSON_ArrayForEach(pattern, patterns)
        buffer_appendf(&text, "%s%s", text.size > 0 ? "," : "", pattern->valuestring);
    if (text.failed != STATUS_OK)
        code = complain_usage("--hosts has too many names for a list; use a pattern, such as 'web-*'");
    else if (text.size > 0)
        query_append(path, "host", text.data);
    buffer_deinit(&text);
    cJSON_Delete(patterns);
    return code;
}

static int fill_body(struct invocation *invocation, const char *list, cJSON *body)
{
    const struct arguments *arguments = &invocation->arguments;
    cJSON *hosts = NULL;
    cJSON *named = arguments->operand_count > 0
                       ? cJSON_CreateStringArray(arguments->operands, (int)arguments->operand_count)
                       : cJSON_CreateTrue();
    if (!cJSON_AddItemToObject(body, arguments->operand_count > 0 ? list : "all", named)) {
        cJSON_Delete(named);
        return complain_no_memory();
    }
    const int code = cron_hosts(invocation, &hosts);
    if (code != EXIT_CODE_OK)
        return code;
    const bool has_hosts = hosts->child != NULL;
    if (has_hosts && cJSON_AddItemToObject(body, "hosts", hosts))
        return EXIT_CODE_OK;
    cJSON_Delete(hosts);
    if (has_hosts)
        return complain_no_memory();
    return arguments_has(arguments, "hosts") ? complain_usage("--hosts is empty") : EXIT_CODE_OK;
}

int cron_body(struct invocation *invocation, const char *list, cJSON **ret)
{
    const struct arguments *arguments = &invocation->arguments;
    if (arguments_switch(arguments, "all", false) == (arguments->operand_count > 0))
        return complain_usage("cron %s needs either %s or --all; chronosctl cron list shows them",
                              arguments->command->name, list);
    cJSON *body = cJSON_CreateObject();
    const int code = fill_body(invocation, list, body);
    if (code == EXIT_CODE_OK)
        *ret = body;
    else
        cJSON_Delete(body);
    return code;
}

int cron_post(struct invocation *invocation, const char *path, const cJSON *body, cJSON **ret)
{
    return send_job(invocation, NULL, &(struct request){.method = "POST", .path = path, .repeatable = true}, body, ret,
                    NULL);
}

int cron_map_by_id(const cJSON *answer, const char *list, struct map *out)
{
    cJSON *item;
    FOR_EACH_IN(item, answer, list) {
        const char *id = json_get_text(item, "id");
        if (map_put(out, id, strlen(id), item, NULL) != STATUS_OK)
            return complain_no_memory();
    }
    return EXIT_CODE_OK;
}

const cJSON *cron_with_id_of(const struct map *by_id, const cJSON *item)
{
    const char *id = json_get_text(item, "id");
    return map_get(by_id, id, strlen(id));
}

int cron_confirm(struct invocation *invocation, const char *question)
{
    const int code = invocation_print(invocation);
    if (code != EXIT_CODE_OK || arguments_switch(&invocation->arguments, "yes", false))
        return code;
    if (isatty(STDIN_FILENO) != 1 || invocation->format != FORMAT_TABLE)
        return complain_usage("nothing was changed: without a terminal to ask on, or with -o, add --yes");
    if (prompt_confirm("%s", question))
        return EXIT_CODE_OK;
    complain(NULL, "nothing was changed");
    return EXIT_CODE_REFUSED;
}
