/* Replaces the short ids of a command line by whole ones, before the command sees them.
 *
 * A job with the same name always wins, and a word that matches nothing stays, so released command lines keep their
 * meaning. */
#include <stdio.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/terminal/people.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

static bool lacks_job(struct invocation *invocation, const char *name)
{
    auto_buffer struct buffer path = {.data = NULL};
    api_path(&path, "jobs", name, "?fields=id");

    struct response response = {.status = 0};
    struct error ignored; /* The command's own request reports it. */
    const enum status status =
        client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &ignored);
    const bool is_missing = status == STATUS_OK && response.status == 404;
    response_deinit(&response);
    return is_missing;
}

/* Adds the ids that end in `word` to `found`. */
static int search(struct invocation *invocation, const char *collection, int64_t limit, const char *word, cJSON *found)
{
    auto_buffer struct buffer path = {.data = NULL};
    auto_json cJSON *list = NULL;
    api_path(&path, collection, NULL, NULL);
    const int code = rest_list(invocation, path.data, collection, limit, &list);

    const cJSON *row;
    cJSON_ArrayForEach(row, json_get(list, collection)) {
        const char *id = json_get_text(row, "id");
        if (strcmp(people_short_id(id), word) != 0)
            continue;
        if (!cJSON_AddItemToArray(found, cJSON_CreateString(id)))
            return complain_no_memory();
    }
    return code;
}

/* `kinds` is the text that the help has for the word, such as "RUN|JOB". */
static int expand(struct invocation *invocation, const char *kinds, const char **word, cJSON *kept)
{
    const bool takes_run = strstr(kinds, "RUN") != NULL || strstr(kinds, "ROUND") != NULL;
    const bool takes_pause = strstr(kinds, "PAUSE") != NULL;
    const bool takes_id = takes_run || takes_pause;
    if (!takes_id || !people_may_be_short_id(*word))
        return EXIT_CODE_OK;
    if (!lacks_job(invocation, *word))
        return EXIT_CODE_OK;

    cJSON *found = cJSON_AddArrayToObject(kept, *word);
    if (found == NULL)
        return complain_no_memory();

    /* Most ids are recent, and the whole history takes long to read. */
    const char *collection = takes_run ? "executions" : "pauses";
    int code = search(invocation, collection, LIST_PAGE, *word, found);
    if (code == EXIT_CODE_OK && found->child == NULL)
        code = search(invocation, collection, RESOLVE_ROWS_MAX, *word, found);
    if (code != EXIT_CODE_OK || found->child == NULL)
        return code;

    if (found->child->next != NULL) {
        complain(NULL, "\"%s\" is the end of several ids, such as %s and %s; give the whole id", *word,
                 found->child->valuestring, found->child->next->valuestring);
        return EXIT_CODE_REFUSED;
    }
    *word = found->child->valuestring;
    return EXIT_CODE_OK;
}

int resolve_short_ids(struct invocation *invocation, cJSON *kept)
{
    struct arguments *arguments = &invocation->arguments;
    const char *kinds = strcmp(arguments->command->name, "logs") == 0 ? "RUN" : arguments->command->operands;
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < arguments->operand_count && code == EXIT_CODE_OK; i++) {
        code = expand(invocation, kinds, &arguments->operands[i], kept);
        if (strchr(kinds, ' ') != NULL)
            break; /* In "RUN HOST...", the others are no ids. */
    }

    for (size_t i = 0; i < arguments->given_count && code == EXIT_CODE_OK; i++) {
        struct given_flag *given = &arguments->given[i];
        if (strcmp(given->flag->name, "round") == 0 && given->value != NULL)
            code = expand(invocation, "ROUND", &given->value, kept);
    }
    return code;
}
