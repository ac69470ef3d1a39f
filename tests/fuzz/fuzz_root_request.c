/* What the root guardian parses. Each string of an accepted spec lies within the request, and the list of users allows
 * the same as a second, simpler reader. */
#include <string.h>

#include "as_cron/consent_list.h"
#include "check.h"
#include "executor_shell/guardian/run_spec.h"

static void check_string(const struct run_spec *spec, size_t size, const char *text)
{
    CHECK(text >= spec->text + sizeof(spec->head));
    CHECK(text + strlen(text) < spec->text + size);
}

static void check_strings(const struct run_spec *spec, size_t size, char *const *list, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        check_string(spec, size, list[i]);
    CHECK(list[count] == NULL);
}

static void check_spec(const uint8_t *data, size_t size)
{
    struct run_spec spec = {0};
    if (run_spec_copy(&spec, (const char *)data, size) == 0) {
        const char *const texts[] = {spec.cwd, spec.user, spec.group, spec.cgroup, spec.command};
        for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
            check_string(&spec, size, texts[i]);
        CHECK(spec.head.argument_count > 0);
        check_strings(&spec, size, spec.argv, spec.head.argument_count);
        check_strings(&spec, size, spec.envp, spec.head.environment_count);

        const bool is_allowed = consent_list_allows("# root\nwww-data\n\n", spec.user, false);
        CHECK(is_allowed == (strcmp(spec.user, "www-data") == 0));
    }
    run_spec_free(&spec);
}

static bool is_line_of(char *line, const char *user, bool is_inherited)
{
    line[strcspn(line, "#")] = '\0';
    const char *name = strtok(line, " \t\r");
    if (name == NULL || strcmp(name, user) != 0)
        return false;

    const char *word = strtok(NULL, " \t\r");
    if (word == NULL)
        return !is_inherited;
    return strcmp(word, "inherited") == 0 && strtok(NULL, " \t\r") == NULL;
}

static void check_list(const uint8_t *data, size_t size, const char *user, bool is_inherited)
{
    char *text = strndup((const char *)data, size);
    CHECK(text != NULL);
    CHECK(!consent_list_allows(text, "", false));
    CHECK(!consent_list_allows(text, "root", true));
    const bool is_allowed = consent_list_allows(text, user, is_inherited);

    bool has_line = false;
    char *rest = strncmp(text, "\xef\xbb\xbf", 3) == 0 ? text + 3 : text;
    while (rest != NULL)
        has_line |= is_line_of(strsep(&rest, "\n"), user, is_inherited);
    CHECK(is_allowed == has_line);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_spec(data, size);
    check_list(data, size, "www-data", false);
    check_list(data, size, "anna", true);
    return 0;
}
