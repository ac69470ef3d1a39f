/* variable set and rotate. A secret comes from standard input or a file, never from the command line, which other users
 * of the machine can read. */
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/node_keys.h"
#include "ctl/commands/resources.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/messages/warnings.h"
#include "lib/options/secret_name.h"

enum { READ_MAX = PLUGIN_SECRET_MAX + 2 }; /* with the end of its line */
static const char mask[] = "********";

/* --- the value --- */

/* Reads a line, without echo for a secret. */
static bool ask_terminal(const char *name, bool is_secret, char line[READ_MAX + 1])
{
    struct termios before, hidden;
    bool hides = is_secret && tcgetattr(STDIN_FILENO, &before) == 0;
    (void)fprintf(stderr, "value of %s: ", name);
    if (hides) {
        hidden = before;
        hidden.c_lflag &= ~(tcflag_t)ECHO;
        hides = tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden) == 0;
    }
    bool done = fgets(line, READ_MAX + 1, stdin) != NULL;
    if (hides) {
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &before); /* nothing else can be done */
        (void)fputc('\n', stderr);
    }
    return done;
}

static int read_value(const char *name, const char *path, bool is_secret, struct buffer *out)
{
    static char line[READ_MAX + 1];
    const char *label = path != NULL ? path : "standard input";
    struct error err;
    if (path == NULL && isatty(STDIN_FILENO)) {
        if (!ask_terminal(name, is_secret, line))
            return complain_usage("variable set needs a value");
        buffer_append_string(out, line);
        explicit_bzero(line, sizeof line);
    } else if (file_read(path == NULL || strcmp(path, "-") == 0 ? "/dev/stdin" : path, out, &err) != STATUS_OK) {
        if (err.code == STATUS_TOO_LARGE)
            return complain_usage("%s has more than %d KiB, which is the limit for a value", label,
                                  PLUGIN_SECRET_MAX / 1024);
        return complain_error(NULL, &err);
    }
    if (out->size == 0)
        return complain_usage("%s is empty; give an empty line for an empty value", label);
    const struct bytes text = text_without_mark(out->data, out->size); /* editors of Windows write this mark */
    memmove(out->data, text.data, text.size);
    out->size = text.size;
    if (out->size > 0 && out->data[out->size - 1] == '\n') /* editors and echo add it */
        out->size -= out->size > 1 && out->data[out->size - 2] == '\r' ? 2 : 1;
    buffer_append_string(out, ""); /* terminates it */
    if (out->size > 0 && (memchr(out->data, '\0', out->size) != NULL || !utf8_valid(out->data, out->size, NULL)))
        return complain_usage("%s is not UTF-8 text; encode binary data, for example with base64", label);
    return EXIT_CODE_OK;
}

/* Without flags for them, the server keeps the tags, and decides whether the variable is secret. */
static int store(struct invocation *invocation, const char *name, const char *etag, const char *value)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool is_set = strcmp(arguments->command->name, "set") == 0;
    const bool says_secret = is_set && arguments_has(arguments, "secret");
    cJSON *document = cJSON_CreateObject();
    int code = EXIT_CODE_REFUSED;
    if (cJSON_AddStringToObject(document, "value", value) == NULL ||
        (says_secret &&
         cJSON_AddBoolToObject(document, "secret", arguments_switch(arguments, "secret", false)) == NULL))
        (void)complain_no_memory();
    else
        code = is_set ? resource_put_scope(arguments, document) : EXIT_CODE_OK;
    if (code == EXIT_CODE_OK)
        code = resource_store(invocation, KIND_VARIABLE, name, etag, document, NULL);
    cJSON_Delete(document);
    return code;
}

/* The server shows the mask for a secret, and takes it for the stored value. */
static int keep_value(struct invocation *invocation, const char *name, const char *etag, const cJSON *present)
{
    const char *value = json_get_string(present, "value");
    if (value != NULL)
        return store(invocation, name, etag, value);
    complain(NULL, "there is no variable \"%s\" whose value could be kept", name);
    return EXIT_CODE_NOT_FOUND;
}

static int run_variable_set(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *name = arguments->operands[0], *value = arguments->operand_count > 1 ? arguments->operands[1] : NULL;
    const char *path = arguments_text(arguments, "from-file");
    char etag[128];
    cJSON *present;
    struct buffer text;
    const bool keeps_value = arguments_switch(arguments, "keep-value", false);
    if (value != NULL && path != NULL)
        return complain_usage("a value and --from-file exclude each other");
    if (keeps_value && (value != NULL || path != NULL))
        return complain_usage("a value and --keep-value exclude each other");
    int code = resource_find(invocation, KIND_VARIABLE, name, &present, etag);
    if (code != EXIT_CODE_OK)
        return code;
    /* A name is only a guess, so such a value is still taken from the command line. */
    const bool is_masked = present != NULL ? json_has_true(present, "secret") : secret_name(name, strlen(name));
    const bool is_by_name = present == NULL || json_has_true(present, "secret_by_name");
    const bool hides_input = arguments_switch(arguments, "secret", is_masked);
    const bool is_secret = arguments_switch(arguments, "secret", is_masked && !is_by_name);
    if (keeps_value)
        code = keep_value(invocation, name, etag, present);
    cJSON_Delete(present);
    if (keeps_value)
        return code;
    if (value != NULL && is_secret)
        return complain_usage(
            "%s is a secret, and other users can read the command line; leave the value out and give it "
            "on standard input, or name a file with --from-file",
            name);
    buffer_init(&text, READ_MAX);
    if (value == NULL)
        code = read_value(name, path, hides_input, &text);
    if (code == EXIT_CODE_OK)
        code = store(invocation, name, etag, value != NULL ? value : text.data != NULL ? text.data : "");
    if (text.data != NULL)
        explicit_bzero(text.data, text.size);
    buffer_deinit(&text);
    return code;
}

/* --- another key --- */

/* The server would accept the value again without encrypting it, so a dry run asks first. */
static int check_encryption(struct invocation *invocation, const char *name)
{
    static const char body[] = "{\"value\":\"********\"}";
    auto_buffer struct buffer path;
    api_path(&path, kinds[KIND_VARIABLE].list, name, "?dry_run=true");
    auto_json cJSON *answer = rest_try(invocation, &(struct request){.method = "PUT", .path = path.data, .body = body});

    for (struct warning_reader reader = warnings_of(answer); warnings_next(&reader);)
        if (strcmp(reader.warning.code, "secret_not_encrypted") == 0) {
            complain(name, "%s", reader.text);
            return EXIT_CODE_REFUSED;
        }
    return EXIT_CODE_OK;
}

/* The server encrypts the value anew when it gets the mask. */
static int rotate_one(struct invocation *invocation, const char *name)
{
    char etag[128];
    cJSON *present;
    int code = resource_find(invocation, KIND_VARIABLE, name, &present, etag);
    if (code == EXIT_CODE_OK && json_get(present, "key") == NULL)
        code = check_encryption(invocation, name);
    if (code == EXIT_CODE_OK && json_has_true(present, "secret")) /* else somebody has just changed it */
        code = store(invocation, name, etag, mask);
    cJSON_Delete(present);
    return code;
}

static int run_variable_rotate(struct invocation *invocation)
{
    struct buffer path;
    cJSON *answer;
    const cJSON *variable;
    const struct arguments *arguments = &invocation->arguments;
    if (arguments_switch(arguments, "new-key", false) && !arguments_switch(arguments, "dry-run", false)) {
        const int made = node_keys_rotate_secrets(invocation);
        if (made != EXIT_CODE_OK)
            return made;
    }
    api_path(&path, kinds[KIND_VARIABLE].list, NULL, NULL);
    int code = rest_list(invocation, path.data, kinds[KIND_VARIABLE].list, 0, &answer);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON_ArrayForEach(variable, json_get(answer, kinds[KIND_VARIABLE].list)) {
        const char *name = json_get_string(variable, "name");
        int one = name != NULL && json_has_true(variable, "secret") ? rotate_one(invocation, name) : EXIT_CODE_OK;
        code = code == EXIT_CODE_OK ? one : code;
        if (one == EXIT_CODE_UNREACHABLE)
            break;
    }
    cJSON_Delete(answer);
    return code;
}

/* --- flags and help --- */

const struct command command_variable_list = {
    .group = "variable",
    .name = "list",
    .operands = "",
    .flags = wide_flags,
    .run = run_resource_list,
    .summary = "List variables",
    .examples = "chronosctl variable list\n",
};

const struct command command_variable_get = {
    .group = "variable",
    .name = "get",
    .operands = "VARIABLE",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_resource_get,
    .summary = "Show a variable",
    .examples = "chronosctl variable get DB_HOST\n",
    .details = "The value of a secret is shown as ********.\n",
};

static const struct flag variable_flags[] = {
    {"secret", 0, FLAG_SWITCH, NULL,
     "encrypt the value and never show it (default: unchanged, or by its name); =false shows it"},
    {"from-file", 0, FLAG_TEXT, "FILE", "file with the value; a final newline is removed"},
    {"keep-value", 0, FLAG_SWITCH, NULL, "keep the value, and change only the other settings"},
    SCOPE_FLAGS,
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_variable_set = {
    .group = "variable",
    .name = "set",
    .operands = "VARIABLE [VALUE]",
    .operands_min = 1,
    .operands_max = 2,
    .flags = variable_flags,
    .run = run_variable_set,
    .summary = "Create a variable, or change its value",
    .examples = "chronosctl variable set DB_HOST db.example.org\n"
                "chronosctl variable set DB_PASSWORD --secret < password.txt\n"
                "chronosctl variable set DB_PASSWORD --keep-value --tag team=backend\n"
                "chronosctl job update nightly --env 'PGPASSWORD=${var:DB_PASSWORD}'\n",
    .details =
        "The next attempt of each run gets the new value. Without VALUE and --from-file, the value comes from\n"
        "standard input. A new variable with a name such as DB_PASSWORD is a secret even without --secret. With\n"
        "--secret, the value is never taken from the command line, which other users can read. Chronos generates\n"
        "the encryption key when you store the first secret.\n",
};

const struct command command_variable_delete = {
    .group = "variable",
    .name = "delete",
    .operands = "VARIABLE...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .run = run_resource_delete,
    .summary = "Delete variables that no job uses",
    .examples = "chronosctl variable delete DB_HOST\n",
};

static const struct flag variable_rotate_flags[] = {
    {"new-key", 0, FLAG_SWITCH, NULL, "first generate a new key; not with secrets.key_file"},
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_variable_rotate = {
    .group = "variable",
    .name = "rotate",
    .operands = "",
    .flags = variable_rotate_flags,
    .run = run_variable_rotate,
    .summary = "Encrypt all secrets with the newest key",
    .examples = "chronosctl variable rotate\n",
    .details = "Afterwards no secret needs an older key, and none is unencrypted.\n",
};
