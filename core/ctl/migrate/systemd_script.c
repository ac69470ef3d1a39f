/* The shell script of a converted service, and the functions with which it reads variables as systemd does. */
#include "ctl/migrate/shell.h"
#include "ctl/migrate/systemd_internal.h"

/* Follows parse_env_file of systemd. The values pass through no argument of a program, which other users could read. */
static const char readenv[] =
    "readenv() { # as EnvironmentFile= does\n"
    "  eval \"$(command -p awk -v Q=\\' '\n"
    "    function take(c) { c = substr($0, 1, 1); $0 = substr($0, 2); return c }\n"
    "    function put() { gsub(Q, Q \"\\\"\" Q \"\\\"\" Q, value); if (name ~ /^[A-Za-z_][A-Za-z0-9_]*$/) print \"export \" name \"=\" Q value Q }\n"
    "    { sub(/\\r$/, \"\") }\n"
    "    !more && !/^[ \\t]*[^#; \\t][^=]*=/ { next }\n"
    "    !more { name = $0; gsub(/^[ \\t]+|[ \\t]*=.*/, \"\", name); sub(/^[^=]*=/, \"\"); value = blanks = bare = \"\" }\n"
    "    { for (more = 0; (c = take()) != \"\";)\n"
    "        if (c == quote) quote = \"\"\n"
    "        else if (c == \"\\\\\" && quote != Q) {\n"
    "          more = (c = take()) == \"\"; bare = quote == \"\"\n"
    "          value = value blanks (bare || c ~ /^[\"\\\\`$]?$/ ? c : \"\\\\\" c); blanks = \"\"\n"
    "        } else if (quote != \"\") value = value c\n"
    "        else if (c ~ /[ \\t]/) blanks = bare ? blanks c : \"\"\n"
    "        else if (!bare && (c == Q || c == \"\\\"\")) quote = c\n"
    "        else { value = value blanks c; blanks = \"\"; bare = 1 }\n"
    "      if (!more && quote != \"\") { more = 1; value = value \"\\n\" }\n"
    "      if (!more) put() }\n"
    "    END { if (more) put() }' <\"$1\" || echo exit 1)\"\n"
    "}\n";

/* Prints the words in quotes, for `eval`. */
static const char splitenv[] =
    "splitenv() { # splits a variable as $NAME in ExecStart= does\n"
    "  command -p awk -v Q=\\' -v name=\"$1\" 'BEGIN {\n"
    "    for (i = 1; (c = substr(ENVIRON[name], i, 1)) != \"\"; i++)\n"
    "      if (quote == \"\" ? c == Q || c == \"\\\"\" : c == quote) { quote = quote == \"\" ? c : \"\"; printf Q Q }\n"
    "      else if (quote == \"\" && c ~ /[ \\t\\r\\n]/) printf \" \"\n"
    "      else { if (c == \"\\\\\") c = substr(ENVIRON[name], ++i, 1); printf \"%s\", c == Q ? \"\\\\\" Q : Q c Q } }' ||\n"
    "    echo '${awk?has failed}'\n"
    "}\n";

void script_quote(struct buffer *out, const char *text, size_t size)
{
    const bool is_plain = size > 0 && strspn(text, NAME_LETTERS "/.,:=+@%-") >= size;
    buffer_append_string(out, is_plain ? "" : "'");
    for (size_t i = 0; i < size; i++)
        buffer_append(out, text[i] == '\'' ? "'\\''" : text + i, text[i] == '\'' ? 4 : 1);
    buffer_append_string(out, is_plain ? "" : "'");
}

void script_say_unmet(struct buffer *out, const char *condition)
{
    buffer_append_string(out, "printf '%s is not met\\n' ");
    script_quote(out, condition, strlen(condition));
    buffer_append_string(out, " >&2");
}

void script_finish(struct service *s)
{
    const char *lines = s->script.size > 0 ? s->script.data + 1 : "";
    const bool has_lines = strchr(lines, '\n') != NULL;
    struct buffer whole;
    buffer_init(&whole, SCRIPT_MAX);
    if (has_lines || s->splits_in_shell)
        buffer_appendf(&whole, "set -%s%s\n", has_lines ? "e" : "", s->splits_in_shell ? "f" : "");
    buffer_append_string(&whole, s->reads_files ? readenv : "");
    buffer_append_string(&whole, s->splits_as_systemd ? splitenv : "");
    buffer_append_string(&whole, lines);
    if (s->script.failed == STATUS_OK && whole.failed == STATUS_OK && utf8_valid(whole.data, whole.size, NULL))
        (void)shell_add_script(s->job, "/bin/sh", text_of(&whole));
    else
        (void)cJSON_AddStringToObject(s->job, "command", ""); /* migration_fit names it */
    if (s->skips)
        (void)cJSON_AddItemToObject(s->job, "skip_exit_codes", cJSON_CreateIntArray((int[]){SCRIPT_SKIP_CODE}, 1));
    buffer_deinit(&whole);
}
