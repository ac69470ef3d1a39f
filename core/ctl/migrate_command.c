#include "ctl/migrate_command.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "ctl/sandbox.h"

enum { NAME_WORDS = 2, WORD_MAX = 32, SHOWN_PATH_SIZE = 256 };

static bool is_one_of(const char *word, size_t size, const char *const *list)
{
    for (; *list != NULL; list++)
        if (strlen(*list) == size && memcmp(*list, word, size) == 0)
            return true;
    return false;
}

/* --- the name --- */

struct word {
    const char *at;
    size_t size;
    bool ends_command; /* followed by ; & | or a line end */
};

static bool ends_word(const char *begin, const char *at)
{
    return strchr(" \t;&|()\n<>", *at) != NULL && !(*at == '(' && at > begin && at[-1] == '$');
}

/* The end of the word that begins at `begin`; quotes and $(...) belong to it. */
static const char *word_end(const char *begin)
{
    const char *at = begin;
    char quote = '\0';
    for (int depth = 0; *at != '\0' && (quote != '\0' || depth > 0 || !ends_word(begin, at)); at++) {
        if (quote != '\0')
            quote = *at == quote ? '\0' : quote;
        else if (*at == '"' || *at == '\'')
            quote = *at;
        else if (*at == '(' || *at == ')')
            depth += *at == '(' ? 1 : -1;
    }
    return at;
}

/* Gets the next word; false at the end. Skips redirections with their targets: "2>&1", ">> log". */
static bool next_word(const char **at, struct word *ret)
{
    bool redirection;
    do {
        *at += strspn(*at, " \t;&|(){}\n");
        redirection = **at == '<' || **at == '>';
        *at += redirection ? strspn(*at, "<>&| \t") : 0;
        ret->at = *at;
        *at = word_end(*at);
        ret->size = (size_t)(*at - ret->at);
        redirection = redirection || ((**at == '>' || **at == '<') && strspn(ret->at, "0123456789") == ret->size);
    } while (redirection && **at != '\0');
    const char *next = *at + strspn(*at, " \t");
    ret->ends_command = *next == '\0' || strchr(";&|\n)", *next) != NULL;
    return ret->size > 0 && !redirection;
}

/* The last part of a path, without quotes and without the extension of a script. */
static struct word base_of(struct word word)
{
    static const char *const endings[] = {".sh", ".bash", ".pl", ".py", ".php", ".rb", ".js", ".exe", NULL};
    while (word.size > 0 && strchr("\"'", word.at[0]) != NULL) {
        word.at++;
        word.size--;
    }
    while (word.size > 0 && strchr("\"'/", word.at[word.size - 1]) != NULL)
        word.size--;
    for (size_t i = word.size; i-- > 0;)
        if (word.at[i] == '/') {
            word.size -= i + 1;
            word.at += i + 1;
            break;
        }
    for (const char *const *ending = endings; *ending != NULL; ending++) {
        size_t size = strlen(*ending);
        if (word.size > size && memcmp(word.at + word.size - size, *ending, size) == 0)
            word.size -= size;
    }
    return word;
}

static bool is_assignment(struct word word)
{
    const char *equals = memchr(word.at, '=', word.size);
    return equals != NULL && equals > word.at && memchr(word.at, '/', (size_t)(equals - word.at)) == NULL &&
           word.at[0] != '-';
}

/* True if the word, or a script in it ('sleep int(rand(60))'), only prepares the actual command. */
static bool is_opener(struct word word)
{
    static const char *const openers[] = {"cd",    "test",    "[",    "[[", "source", ".",     "export", "sleep", "set",
                                          "umask", "command", "exit", "if", "true",   "mkdir", "touch",  NULL};
    const char *blank = memchr(word.at, ' ', word.size);
    return is_one_of(word.at, blank != NULL ? (size_t)(blank - word.at) : word.size, openers);
}

/* `all`: counts preparing words too. */
static void append_name(const char *command, bool all, struct buffer *out)
{
    static const char *const wrappers[] = {"sudo", "nice", "ionice", "env",    "flock",   "timeout", "bash",
                                           "sh",   "zsh",  "dash",   "python", "python2", "python3", "perl",
                                           "php",  "ruby", "node",   "exec",   "nohup",   "time",    "chronic",
                                           "then", "eval", "setsid", "manage", "java",    "root",    NULL};
    struct word word;
    int taken = 0;
    bool passing = false; /* skipping the rest of a preparing command */
    while (taken < NAME_WORDS && next_word(&command, &word)) {
        struct word base = base_of(word);
        bool plain = base.size > 0 && memchr(base.at, '$', base.size) == NULL &&
                     strchr(taken > 0 ? "-<`#\"'" : "-<`#!0123456789", word.at[0]) == NULL;
        if (!passing && !all && taken == 0 && is_opener(base))
            passing = true;
        else if (!passing && plain && !is_assignment(word) && (taken > 0 || !is_one_of(base.at, base.size, wrappers))) {
            buffer_appendf(out, "%s%.*s", taken > 0 ? "-" : "", (int)(base.size < WORD_MAX ? base.size : WORD_MAX),
                           base.at);
            taken++;
        }
        if (word.ends_command && taken > 0)
            break;
        passing = passing && !word.ends_command;
    }
}

void command_name(const char *command, struct buffer *out)
{
    append_name(command, false, out);
    if (out->size == 0)
        append_name(command, true, out);
}

/* --- the sandbox --- */

static bool is_path_character(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           (c != '\0' && strchr("_./-~+@", c) != NULL);
}

static bool names_word(const char *command, const char *word)
{
    size_t size = strlen(word);
    for (const char *at = command; (at = strstr(at, word)) != NULL; at += size)
        if ((at == command || at[-1] == '/' || !is_path_character(at[-1])) && !is_path_character(at[size]))
            return true;
    return false;
}

/* True if one of the line's commands begins with the program. "mail" alone may also be a directory or a part of a
 * name. */
static bool begins_with_program(const char *command, const char *program)
{
    size_t size = strlen(program);
    for (const char *at = command; (at = strstr(at, program)) != NULL; at += size) {
        const char *begin = at;
        if (is_path_character(at[size]) || (at > command && at[-1] != '/' && is_path_character(at[-1])))
            continue;
        while (begin > command && is_path_character(begin[-1]))
            begin--;
        while (begin > command && strchr(" \t", begin[-1]) != NULL)
            begin--;
        if (begin == command || strchr("|;&({`\n", begin[-1]) != NULL)
            return true;
    }
    return false;
}

struct path {
    char text[SHOWN_PATH_SIZE]; /* the absolute path */
    const char *at;             /* its position in the command */
    size_t size;
};

/* Gets the next absolute path; reads "~ann" as a directory in /home. False at the end. */
static bool next_path(const char *command, bool is_list, const char *home, const char **at, struct path *ret)
{
    for (; **at != '\0'; (*at)++) {
        char before = *at > command ? (*at)[-1] : ' ';
        bool tilde = **at == '~' && strchr(" \t=\"", before) != NULL;
        if (!tilde && (**at != '/' || is_path_character(before) || (*at)[1] == '/' || before == '}' ||
                       (before == ':' && *at - command > 1 && is_path_character((*at)[-2]) && !is_list)))
            continue;
        size_t size = 0;
        while (is_path_character((*at)[size]))
            size++;
        const char *front = !tilde ? "" : size == 1 || (*at)[1] == '/' ? home : "/home/";
        (void)snprintf(ret->text, sizeof ret->text, "%.*s%.*s", SHOWN_PATH_SIZE - 1, front, (int)(size - tilde),
                       *at + tilde);
        ret->at = *at;
        ret->size = size;
        *at += size;
        return true;
    }
    return false;
}

/* True if ">" or "tee" comes before `path`. Writes by other programs cannot be recognised. */
static bool is_written(const char *command, const char *path)
{
    while (path > command && strchr(" \t\"'", path[-1]) != NULL)
        path--;
    if (path - command >= 2 && memcmp(path - 2, "-a", 2) == 0)
        for (path -= 2; path > command && path[-1] == ' ';)
            path--;
    return path > command && (path[-1] == '>' || (path - command >= 3 && memcmp(path - 3, "tee", 3) == 0));
}

void command_append_sandbox(const char *command, const char *home, struct buffer *out)
{
    static const char *const programs[] = {"sudo", "su", "shutdown", "reboot", "poweroff", "halt", "sendmail", NULL};
    static const char *const mailers[] = {"mail", "mailx", "mutt", NULL}; /* these programs call sendmail */
    static const struct {
        const char *before, *after;
    } sentences[] = {
        [SANDBOX_READ_ONLY] = {"the packaged service does not let its jobs write to ", ""},
        [SANDBOX_OWN] = {"jobs of the packaged service have a ", " of their own, which other programs do not see"},
        [SANDBOX_HIDDEN] = {"the packaged service hides ", " from its jobs"},
    };
    struct path path;
    bool said[SANDBOX_HIDDEN + 1] = {false};
    /* PATH=/a:/b is a list, but in a command "host:/path" is on another machine. */
    const bool is_list = strchr(command, ' ') == NULL;
    for (const char *at = command; next_path(command, is_list, home, &at, &path);) {
        enum sandbox_access access = sandbox_access(path.text);
        if (said[access] || access == SANDBOX_WRITABLE ||
            (access == SANDBOX_READ_ONLY && !is_written(command, path.at)))
            continue;
        said[access] = true;
        if (access == SANDBOX_OWN) { /* /var/tmp and /tmp */
            path.at = path.text;
            path.size = strncmp(path.text, "/var", 4) == 0 ? 8 : 4;
        }
        buffer_appendf(out, "\n%s%s%.*s%s", sandbox_is_opened(path.text) ? "without run-as.conf, " : "",
                       sentences[access].before, (int)path.size, path.at, sentences[access].after);
    }
    for (const char *const *program = programs; *program != NULL; program++)
        if (names_word(command, *program))
            buffer_appendf(out, "\n%s needs rights that no job of the packaged service has", *program);
    for (const char *const *mailer = mailers; *mailer != NULL; mailer++)
        if (begins_with_program(command, *mailer))
            buffer_appendf(
                out, "\n%s calls sendmail, which mostly needs rights that no job of the packaged service has", *mailer);
}

/* --- secrets --- */

static bool has_secret_name(const char *name, size_t size)
{
    static const char *const parts[] = {"PASS",    "PWD",    "SECRET",     "TOKEN",       "CREDENTIAL",
                                        "API_KEY", "APIKEY", "ACCESS_KEY", "PRIVATE_KEY", NULL};
    bool folder = (size == 3 && memcmp(name, "PWD", 3) == 0) || (size == 6 && memcmp(name, "OLDPWD", 6) == 0);
    for (const char *const *part = parts; *part != NULL && !folder; part++)
        for (size_t i = 0, length = strlen(*part); i + length <= size; i++)
            if (strncasecmp(name + i, *part, length) == 0)
                return true;
    return false;
}

/* The position of the user in scheme://user:password@host, or NULL. */
static const char *find_login(const char *text)
{
    while ((text = strstr(text, "://")) != NULL) {
        text += 3;
        size_t size = strcspn(text, "/ \t\"'");
        const char *at = memchr(text, '@', size), *colon = memchr(text, ':', size);
        if (at != NULL && colon != NULL && colon < at)
            return text;
    }
    return NULL;
}

bool command_is_secret(const char *name, const char *value)
{
    return *value != '\0' && *value != '$' && (has_secret_name(name, strlen(name)) || find_login(value) != NULL);
}

const char *command_find_secret(const char *command, size_t *ret_size)
{
    const char *login = find_login(command);
    if (login != NULL) {
        *ret_size = strcspn(login, ":");
        return login;
    }
    for (const char *at = command; (at = strchr(at, '=')) != NULL; at++) {
        const char *begin = at;
        while (begin > command && is_path_character(begin[-1]) && begin[-1] != '/')
            begin--;
        if (has_secret_name(begin, (size_t)(at - begin)) && at[1] != '$' && strncmp(at + 1, "\"$", 2) != 0 &&
            strchr(" \t/", at[1]) == NULL) {
            *ret_size = (size_t)(at - begin);
            return begin;
        }
    }
    return NULL;
}
