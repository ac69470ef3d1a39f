#include "ctl/arguments/arguments.h"

#include <stdio.h>

#include "../check.h"
#include "ctl/arguments/guess.h"
#include "ctl/commands/commands.h"
#include "lib/base/buffer.h"

enum { WORDS_MAX = 32, LINE_SIZE = 512 };

/* Splits the line at "|". */
static enum status parse(const char *line, struct arguments *ret, struct error *err)
{
    static char copy[1024];
    char *words[WORDS_MAX] = {(char[]){"chronosctl"}};
    int count = 1;
    assert_true(strlen(line) < sizeof copy);
    memcpy(copy, line, strlen(line) + 1);
    for (char *rest = copy, *word; *line != '\0' && (word = strsep(&rest, "|")) != NULL;)
        words[count++] = word;
    static struct guess_memory memory;
    memory.size = 0;
    return guess_parse(&chronosctl_commands, count, words, &memory, ret, err);
}

static struct arguments parsed(const char *line)
{
    struct arguments arguments;
    struct error err;
    if (parse(line, &arguments, &err) != STATUS_OK)
        fail_msg("%s: %s", line, err.message);
    return arguments;
}

static void assert_refused(const char *line, const char *message)
{
    struct arguments arguments = {.operand_count = 77};
    struct error err = {.code = STATUS_OK};
    if (parse(line, &arguments, &err) == STATUS_OK)
        fail_msg("%s: not refused", line);
    assert_int_equal(err.code, STATUS_INVALID);
    assert_int_equal(arguments.operand_count, 77);
    assert_contains(err.message, message);
}

static void test_commands(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        const struct command *command;
    } cases[] = {
        {"job|list", &command_job_list},
        {"jobs|list", &command_job_list},
        {"run|list", &command_run_list},
        {"runs|get|exec_1", &command_run_get},
        {"execution|cancel|exec_1", &command_run_cancel},
        {"execution|replay|exec_1|--wait", &command_run_replay},
        {"exec|list", &command_run_list},
        {"executions|output|-f|exec_1", &command_run_output},
        {"version", &command_version},
        {"help|job|list", &command_help},
        {"--server|job|job|list", &command_job_list},
        {"job|--name-prefix|create|list", &command_job_list},
        {"job|--wait|trigger|x", &command_job_trigger},
        {"-o|json|job|get|x", &command_job_get},
        {"--tag|a=b|job|list", &command_job_list},
        {"host|token|create|web", &command_host_token_create},
        {"hosts|tokens|-o|json|list", &command_host_token_list},
        {"host|run|token|--|ls|-l", &command_host_run},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct arguments arguments = parsed(cases[i].line);
        assert_ptr_equal(arguments.command, cases[i].command);
        arguments_deinit(&arguments);
    }
}

static void test_flags(void **state)
{
    (void)state;
    struct arguments a = parsed("job|create|--name|x|--schedule=0 9 * * *|--schedule|@daily|-fa.yaml|-f|b.yaml|-f=c|"
                                "--disabled|"
                                "--max-attempts|3|--run-timeout|1m30s|--name|y|-ojson|--command|-x|--enabled=false");
    size_t cursor = 0;
    assert_string_equal(arguments_text(&a, "name"), "y");
    assert_string_equal(arguments_next(&a, "schedule", &cursor), "0 9 * * *");
    assert_string_equal(arguments_next(&a, "schedule", &cursor), "@daily");
    assert_null(arguments_next(&a, "schedule", &cursor));
    cursor = 0;
    assert_string_equal(arguments_next(&a, "file", &cursor), "a.yaml");
    assert_string_equal(arguments_next(&a, "file", &cursor), "b.yaml");
    assert_string_equal(arguments_next(&a, "file", &cursor), "c");
    assert_true(arguments_switch(&a, "disabled", false));
    assert_false(arguments_switch(&a, "enabled", true));
    assert_false(arguments_switch(&a, "dry-run", false));
    assert_int_equal(arguments_number(&a, "max-attempts", 0), 3);
    assert_int_equal(arguments_number(&a, "max-concurrent", 7), 7);
    assert_int_equal(arguments_duration(&a, "run-timeout", 0), 90000);
    assert_int_equal(arguments_duration(&a, "retry-interval", 5), 5);
    assert_string_equal(arguments_text(&a, "output"), "json");
    assert_string_equal(arguments_text(&a, "command"), "-x");
    assert_null(arguments_text(&a, "webhook"));
    assert_false(arguments_has(&a, "webhook"));
    assert_int_equal(a.operand_count, 0);
    arguments_deinit(&a);
}

static void test_operands(void **state)
{
    (void)state;
    struct arguments a = parsed("job|delete|a|--cancel|b|--|--c|-");
    assert_int_equal(a.operand_count, 4);
    assert_string_equal(a.operands[0], "a");
    assert_string_equal(a.operands[1], "b");
    assert_string_equal(a.operands[2], "--c");
    assert_string_equal(a.operands[3], "-");
    assert_true(arguments_has(&a, "cancel"));
    arguments_deinit(&a);
}

/* Splits `line` as a shell does, from the word chronosctl to the next pipe, redirection or "&&", and parses that. */
static struct arguments parsed_as_shell(const char *line)
{
    static char copy[LINE_SIZE];
    char *words[WORDS_MAX], *out = copy;
    struct arguments arguments;
    struct error err;
    int count = 0;
    for (const char *at = line; strchr("|<>&)\n", *at) == NULL; at += strspn(at, " ")) {
        words[count++] = out;
        for (char quote = 0; quote != 0 || strchr(" )\n", *at) == NULL; at++)
            if (quote != 0 ? *at == quote : *at == '"' || *at == '\'')
                quote = quote != 0 ? 0 : *at;
            else
                *out++ = *at;
        *out++ = '\0';
    }
    if (arguments_parse(&chronosctl_commands, count, words, &arguments, &err) != STATUS_OK)
        fail_msg("%s: %s", line, err.message);
    return arguments;
}

static void test_examples(void **state)
{
    (void)state;
    const struct command_set *set = &chronosctl_commands;
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        bool shows_command = false;
        for (const char *at = command->examples; at != NULL && (at = strstr(at, "chronosctl ")) != NULL; at++) {
            struct arguments a = parsed_as_shell(at);
            shows_command |= a.command == command;
            arguments_deinit(&a);
        }
        if (!shows_command)
            fail_msg("%s has no example", command->summary);
    }
}

/* A flag is a switch with all commands or with none, and takes a time, a duration or a job with all or none. */
static void test_one_meaning(void **state)
{
    (void)state;
    static const char *const values[] = {"TIME", "DURATION", "JOB", "KEY=VALUE", "JSON", "HOST", "PREFIX"};
    const struct command_set *set = &chronosctl_commands;
    for (size_t i = 0; i < set->command_count; i++)
        for (const struct flag *flag = set->commands[i]->flags; flag != NULL && flag->name != NULL; flag++)
            for (size_t k = 0; k < i; k++) {
                const struct flag *other = arguments_flag(set->commands[k], flag->name);
                bool differs = other != NULL && (flag->value == NULL) != (other->value == NULL);
                for (size_t v = 0;
                     other != NULL && !differs && flag->value != NULL && v < sizeof values / sizeof *values; v++)
                    differs = (strcmp(flag->value, values[v]) == 0) != (strcmp(other->value, values[v]) == 0);
                if (differs)
                    fail_msg("--%s has two meanings: \"%s\" and \"%s\"", flag->name, flag->help, other->help);
            }
}

/* 0.9.0 accepted these names. Each is either a guess that runs the right command, or its error names what to write. */
static void test_names_of_0_9_lead_to_the_right_ones(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"call|add|a", "call create"},
        {"call|repeat|a", "call retry"},
        {"call|drop|a", "call delete --failed"},
        {"cluster|nodes", "node list"},
        {"cluster|transfer|a", "transfer-leadership"},
        {"host|edit|a", "host update"},
        {"host|remove|a", "host delete"},
        {"host|token|revoke|a", "\"delete\""},
        {"cluster|remove|a", "node delete"},
        {"pause|set|a", "pause create"},
        {"pipeline|run|a", "pipeline trigger"},
        {"pipeline|unpause|a", "pipeline resume"},
        {"problem|retry|a", "retry"},
        {"round|resume|a", "round retry"},
        {"session|end|a", "\"delete\""},
        {"token|revoke|a", "\"delete\""},
        {"--timeout|5s|job|list", "--request-timeout"},
        {"job|list|--name|3", "--name-prefix"},
        {"job|list|--status|3", "--last-status"},
        {"job|create|a|--timeout|1h", "--run-timeout"},
        {"job|create|a|--retries|3", "--max-attempts"},
        {"job|create|a|--for|3", "--scope"},
        {"job|update|a|--timeout|1h", "--run-timeout"},
        {"job|update|a|--retries|3", "--max-attempts"},
        {"job|update|a|--for|3", "--scope"},
        {"job|update|a|--remove-for|3", "--remove-scope"},
        {"job|export|--name|3", "--name-prefix"},
        {"job|trigger|a|--round", "--wait-dependents"},
        {"job|upcoming|a|--from|3", "--since"},
        {"job|backfill|a|--from|3", "--since"},
        {"job|backfill|a|--to|3", "--until"},
        {"job|validate-schedule|a|--from|3", "--since"},
        {"run|replay|a|--round", "--wait-dependents"},
        {"pipeline|pause|a|--from|3", "--since"},
        {"pipeline|pause|a|--reason|3", "--comment"},
        {"pipeline|backfill|a|--from|3", "--since"},
        {"pipeline|backfill|a|--to|3", "--until"},
        {"host|run|a|--for|3", "--scope"},
        {"host|update|a|--for|3", "--scope"},
        {"host|token|create|a|--for|3", "--scope"},
        {"host|token|delete|a|--remove-hosts", "--delete-hosts"},
        {"cron|list|--failing", "--failed"},
        {"cron|adopt|a|--wait|1h", "--wait-timeout"},
        {"cron|release|a|--wait|1h", "--wait-timeout"},
        {"pause|create|a|--from|3", "--since"},
        {"pause|create|a|--reason|3", "--comment"},
        {"plugin|check|a|--job|3", "--config"},
        {"migrate|suspend|a|--wait|1h", "--wait-timeout"},
        {"forecast|--from|3", "--since"},
        {"forecast|--host|3", "--hosts"},
        {"search|a|--host|3", "--hosts"},
    };
    assert_int_equal(sizeof cases / sizeof *cases, 51);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *line = cases[i][0], *right = cases[i][1];
        struct arguments a;
        struct error err;
        if (parse(line, &a, &err) != STATUS_OK) {
            const char *advice = strchr(err.message, ';');
            const bool is_advice = advice != NULL && (strstr(advice, "did you mean") || strstr(advice, "; use "));
            if (!is_advice || strstr(advice, right) == NULL)
                fail_msg("%s: %s", line, err.message);
            continue;
        }

        char words[LINE_SIZE];
        const char *group = a.command->group;
        (void)snprintf(words, sizeof words, "%s%s%s", group ? group : "", group ? " " : "", a.command->name);
        if (right[0] == '-' ? !arguments_has(&a, right + 2) : strcmp(words, right) != 0)
            fail_msg("%s: runs %s, and not %s", line, words, right);
        arguments_deinit(&a);
    }

    assert_refused("job|list|--timeout|5s", "did you mean --request-timeout?");
    assert_refused("job|create|a|--retries|1", "also counts the first attempt");
    assert_refused("job|update|a|--retries=1", "also counts the first attempt");
}

static void test_guesses(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"list", "job list"},
        {"-s|x|jobs|-a|--json", "job list --server=x --output=json"},
        {"get|cronjobs|-l|a=b", "job list --tag=a=b"},
        {"crontab|-l", "job list"},
        {"list-timers|--all|--no-pager", "job list"},
        {"describe|cronjob/backup", "job get backup"},
        {"status|backup", "job get backup"},
        {"logs|-u|backup|--lines=5", "job logs backup --tail=5"},
        {"logs|exec_01k5", "run output exec_01k5"},
        {"runs|backup", "run list --job=backup"},
        {"runs|--failed", "run list --status=failed,timeout,lost"},
        {"history|backup|--since|1h", "run list --since=1h --job=backup"},
        {"ps|-a", "run list"},
        {"job|ps|--all", "run list"},
        {"get|all|-A", "job list"},
        {"job|get|all", "job get all"},
        {"get|envs", "variable list"},
        {"list|--url|x", "job list --search=x"},
        {"disable|timer|a", "job disable a"},
        {"ps", "run list --status=running"},
        {"run|backup", "job trigger backup"},
        {"run|job|backup", "job trigger backup"},
        {"trigger|migrate", "job trigger migrate"},
        {"job|kill|backup", "run cancel backup"},
        {"pause|backup|--duration|1h", "job pause backup --for=1h"},
        {"rm|job|backup", "job delete backup"},
        {"export", "job export"},
        {"show|logs|backup", "job logs backup"},
        {"status|maintenance", "job get maintenance"},
        {"apply|jobs/nightly", "job apply jobs/nightly"},
        {"add|a|--every|5m|--cmd|true|--tz=UTC", "job create a --schedule=@every 5m --command=true --timezone=UTC"},
        {"host|tokens|ls", "host token list"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct arguments a = parsed(cases[i][0]);
        struct buffer line = {.limit = LINE_SIZE};
        buffer_appendf(&line, "%s %s", a.command->group, a.command->name);
        for (size_t k = 0; k < a.operand_count; k++)
            buffer_appendf(&line, " %s", a.operands[k]);
        for (size_t k = 0; k < a.given_count; k++)
            buffer_appendf(&line, " --%s=%s", a.given[k].flag->name, a.given[k].value);
        assert_string_equal(line.data, cases[i][1]);
        buffer_deinit(&line);
        arguments_deinit(&a);
    }
}

/* Each line of three of these words gets a command or an error, and only the word "run" starts a job. */
static void test_guesses_start_nothing_by_accident(void **state)
{
    (void)state;
    static const char *const words[] = {"",     "-",    "--",   "-s",    "-u",    "--every", "-a",      "job",
                                        "runs", "exec", "job/", "job/a", "start", "status",  "crontab", "a"};
    enum { COUNT = sizeof words / sizeof *words };
    for (int i = 0; i < COUNT * COUNT * COUNT; i++) {
        char line[LINE_SIZE];
        struct arguments a = {.command = NULL};
        struct error err;
        (void)snprintf(line, sizeof line, "%s|%s|%s", words[i % COUNT], words[i / COUNT % COUNT],
                       words[i / COUNT / COUNT]);
        const enum status status = parse(line, &a, &err);
        if ((status != STATUS_OK && status != STATUS_INVALID) || a.command == &command_job_trigger)
            fail_msg("%s", line);
        arguments_deinit(&a);
    }
}

static void test_refused(void **state)
{
    (void)state;
    assert_refused("", "a command is missing");
    assert_refused("job", "job needs a command");
    assert_refused("jbo|list", "unknown command \"jbo\"; did you mean \"job\"?");
    assert_refused("job|lst", "unknown command \"lst\"; did you mean \"list\"?");
    assert_refused("job|frobnicate", "unknown command \"frobnicate\"; see chronosctl job --help");
    assert_refused("versoin", "did you mean \"version\"?");
    assert_refused("rm|nightly", "did you mean \"job delete JOB\"?");
    assert_refused("delete|timer|nightly", "did you mean \"job delete\"?");
    assert_refused("env|set|A=b", "job update JOB --env 'A=b'");
    assert_refused("get|env|nightly", "\"job get nightly\"");
    assert_refused("add|alert|nightly|--command|true", "did you mean \"notifier set\"?");
    assert_refused("set|namespace|a", "did you mean \"team set\"?");
    assert_refused("add|holiday|nightly|12-25", "did you mean \"calendar set\"?");
    assert_refused("set|mutex|nightly|1", "did you mean \"lock set\"?");
    assert_refused("create|configmap|a|b=c", "did you mean \"variable set\"?");
    assert_refused("disable|alerts|nightly", "mute create");
    assert_refused("pause|notifications|nightly", "mute create");
    assert_refused("job|update|a|--suspend", "--enabled=false");
    assert_refused("resume", "job resume needs JOB");
    assert_refused("job|start|nightly", "did you mean \"job trigger JOB\"");
    assert_refused("stop|nightly", "did you mean \"run cancel JOB\"");
    assert_refused("restart|job|nightly", "and then \"job trigger JOB\"");
    assert_refused("run|delete", "see chronosctl run --help");
    assert_refused("pause|all", "pause create --all");
    assert_refused("pause", "pause needs a command");
    assert_refused("logs|a|--since|1h", "run list JOB --since");
    assert_refused("job|create|--backoff-limit|3", "did you mean --max-attempts?");
    assert_refused("job|create|--every", "did you mean --schedule?");
    assert_refused("listen", "see chronosctl --help");
    assert_refused("run|lst", "did you mean \"list\"?");
    assert_refused("job|pause", "job pause needs JOB");
    assert_refused("host|token", "host token needs a command: create, list, delete");
    assert_refused("host|key|renew", "unknown command \"renew\"; host key has: get, rotate");
    assert_refused("host|token|create", "host token create needs NAME");
    assert_refused("host|run|web-1|ls|-l", "unknown flag -l; write -- before the command");
    assert_refused("host|add|web-1", "did you mean \"host token create\"?");
    assert_refused("token|rename", "see chronosctl token --help");
    assert_refused("job|list|--tga|x", "unknown flag --tga; did you mean --tag?");
    assert_refused("job|list|--sever=x", "unknown flag --sever; did you mean --server?");
    assert_refused("job|list|--frobnicate", "unknown flag --frobnicate; see chronosctl job list --help");
    assert_refused("job|list|-z", "unknown flag -z");
    assert_refused("--frobnicate", "unknown flag --frobnicate");
    assert_refused("job|list|--name-prefix", "--name-prefix needs a value: --name-prefix PREFIX");
    assert_refused("job|create|--name|--schedule|x",
                   "--name needs a value (if it is \"--schedule\", write --name=--schedule)");
    assert_refused("job|create|--max-attempts|0", "\"0\" is not a number from 1");
    assert_refused("job|create|--max-attempts|3x", "\"3x\" is not a number");
    assert_refused("job|create|--max-attempts=", "is not a number");
    assert_refused("job|create|--max-attempts|9999999999", "is not a number");
    assert_refused("job|create|--warn-after|fast", "--warn-after: ");
    assert_refused("job|create|--retry-jitter|.5", "\".5\" is not a number such as");
    assert_refused("job|create|--retry-jitter|1.5.5", "is not a number such as");
    assert_refused("job|delete|x|--cancel=maybe", "=true or =false");
    assert_refused("job|get", "job get needs JOB: chronosctl job get JOB");
    assert_refused("job|get|a|b", "unexpected argument \"b\"; usage: chronosctl job get JOB");
    assert_refused("job|list|x", "unexpected argument \"x\"; usage: chronosctl job list");
    assert_refused("job|export|jobs.yaml", "unexpected argument \"jobs.yaml\"; usage: chronosctl job export [-f FILE]");
    assert_refused("cluster|snapshot|-f|", "--file needs the name of a file");
    assert_refused("job|apply|--file=", "--file needs the name of a file");
    assert_refused("-f|x|job|apply", "-f has different meanings");
}

static void test_help(void **state)
{
    (void)state;
    static const char *const lines[] = {
        "-h", "--help", "job|-h", "job|list|--help", "-h|job|list", "job|get|-h", "job|create|--name|x|-h"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct arguments a = parsed(lines[i]);
        assert_true(a.wants_help);
        arguments_deinit(&a);
    }
    struct arguments a = parsed("--version");
    assert_true(a.wants_version);
    assert_null(a.command);
    arguments_deinit(&a);
}

/* Returns the number of lines. Those of examples and files may be long. */
static int assert_narrow(const char *text)
{
    int count = 0;
    for (const char *line = text, *end; (end = strchr(line, '\n')) != NULL; line = end + 1, count++)
        if (end - line > 80 && (line[0] != ' ' || line[2] == ' ' || line[2] == '-'))
            fail_msg("too long: %.*s", (int)(end - line), line);
    return count;
}

static bool has_word(const char *text, const char *word)
{
    for (const char *at = text; (at = strstr(at, word)) != NULL; at++)
        if (at[-1] == ' ' && strchr(" \n", at[strlen(word)]) != NULL)
            return true;
    return false;
}

static void test_help_text(void **state)
{
    const struct command_set *set = &chronosctl_commands;
    struct buffer top, all, one;
    (void)state;
    buffer_init(&top, 1 << 20);
    buffer_init(&all, 1 << 20);
    help_program(set, &top);
    help_all(set, &all);
    assert_in_range(assert_narrow(top.data), 1, 24);
    for (size_t i = 0; i < set->command_count; i++) {
        const struct command *command = set->commands[i];
        if (!has_word(top.data, command->group != NULL ? command->group : command->name))
            fail_msg("%s needs a heading in ctl/commands.c", command->name);
        assert_contains(all.data, command->name);
        buffer_init(&one, 1 << 20);
        help_command(set, command, &one);
        assert_true(strstr(one.data, "\nExamples:\n") < strstr(one.data, "\nFlags"));
        for (const struct flag *flag = command->flags; flag != NULL && flag->name != NULL; flag++) {
            assert_contains(one.data, flag->name);
            assert_true((flag->value == NULL) == (flag->kind == FLAG_SWITCH));
        }
        for (const struct flag_section *part = command->sections; part != NULL && part->title != NULL; part++)
            if (command != &command_job_create || part[1].title != NULL) /* the last is that of job update */
                assert_contains(one.data, part->title);
        (void)assert_narrow(strchr(one.data, '\n') + 1);
        buffer_deinit(&one);
    }
    buffer_deinit(&top);
    buffer_deinit(&all);
}

static void test_help_for(void **state)
{
    static const char *const job_list[] = {"jobs", "list"}, *const unknown[] = {"job", "lst"},
                             *const version[] = {"version"};
    struct buffer out;
    struct error err;
    (void)state;
    buffer_init(&out, 1 << 20);
    assert_int_equal(help_for(&chronosctl_commands, job_list, 2, &out, &err), STATUS_OK);
    assert_contains(out.data, "Usage: chronosctl job list");
    buffer_clear(&out);
    assert_int_equal(help_for(&chronosctl_commands, job_list, 1, &out, &err), STATUS_OK);
    assert_contains(out.data, "Usage: chronosctl job COMMAND");
    buffer_clear(&out);
    assert_int_equal(help_for(&chronosctl_commands, version, 1, &out, &err), STATUS_OK);
    assert_contains(out.data, "Usage: chronosctl version\n");
    assert_int_equal(help_for(&chronosctl_commands, unknown, 2, &out, &err), STATUS_INVALID);
    assert_contains(err.message, "did you mean \"list\"?");
    buffer_deinit(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_commands),  cmocka_unit_test(test_flags),
        cmocka_unit_test(test_operands),  cmocka_unit_test(test_refused),
        cmocka_unit_test(test_guesses),   cmocka_unit_test(test_guesses_start_nothing_by_accident),
        cmocka_unit_test(test_help),      cmocka_unit_test(test_names_of_0_9_lead_to_the_right_ones),
        cmocka_unit_test(test_help_text), cmocka_unit_test(test_help_for),
        cmocka_unit_test(test_examples),  cmocka_unit_test(test_one_meaning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
