/* Lines of crontabs and the jobs that do the same, with the cases that people forget in a migration. */
#include "migrate.h"

#include <stdio.h>

#include "ctl/manifest/manifest.h"
#include "lib/base/cleanup.h"

#define PATH "\"PATH\":\"/usr/bin:/bin\""

static const struct crontab_options plain = {.format = CRONTAB_USER};

/* For a user's crontab of one line: the member `name` of its job must be `expected`. */
static void assert_line(const char *line, const char *name, const char *expected)
{
    struct migration migration = migrated_crontab(line, plain);
    assert_member(&migration, 0, name, expected);
    migration_deinit(&migration);
}

static void assert_line_warned(const char *line, const char *text)
{
    struct migration migration = migrated_crontab(line, plain);
    assert_warned(&migration, 0, text);
    migration_deinit(&migration);
}

static void assert_file_warned(const char *file, const char *text)
{
    struct migration migration = migrated_crontab(file, plain);
    assert_warned(&migration, -1, text);
    migration_deinit(&migration);
}

static void assert_file_noted(const char *file, const char *text)
{
    struct migration migration = migrated_crontab(file, plain);
    assert_noted(&migration, text);
    migration_deinit(&migration);
}

static void test_manners_of_cron(void **state)
{
    const char *line = "0 21 * * * shutdown now\n";
    (void)state;
    assert_line(line, "missed_run_policy", "\"execute_one\"");
    assert_line(line, "on_node_loss", "\"fail\"");
    assert_line(line, "catchup_window", "\"1m\"");
    assert_line(line, "failover_after", "\"never\"");
    assert_line(line, "concurrency", "\"allow\"");
    assert_line(line, "timeout", "\"365d\"");
    assert_line(line, "command", "\"shutdown now\"");
    assert_line(line, "name", "\"shutdown-now\"");
}

/* Text that Chronos would read as a reference to a secret. */
static void test_expansions_of_the_shell(void **state)
{
    (void)state;
    assert_line("@daily echo ${env:-x} ${HOME} $$", "command", "\"echo ${env:-x} ${HOME} $$\"");
    assert_line("@daily echo ${env:A} $${x}", "command", "\"echo $${env:A} $$${x}\"");
    assert_line("@daily cat%${env:A}", "stdin", "\"$${env:A}\\n\"");
}

static void test_one_machine(void **state)
{
    cJSON *placement = cJSON_Parse("{\"tags\": {\"host\": \"web1\"}}");
    struct crontab_options options = {.placement = placement};
    struct migration migration = migrated_crontab("0 0 * * * a\n0 0 * * * b\n", options);
    (void)state;
    assert_member(&migration, 1, "placement", "{\"tags\":{\"host\":\"web1\"}}");
    assert_null(strstr(migration.notes.data, "--placement-tag"));
    migration_deinit(&migration);
    cJSON_Delete(placement);
    assert_file_noted("0 0 * * * a\n",
                      "if you create the jobs on a node's machine, they stay on that node; --placement-tag");
}

static void test_users(void **state)
{
    struct migration migration = migrated_crontab("2\t*\t*\t*\t*\tfilter\t/usr/bin/log\n@daily root   make all\n",
                                                  (struct crontab_options){.path = "-"});
    (void)state;
    assert_member(&migration, 0, "user", "\"filter\"");
    assert_member(&migration, 0, "command", "\"/usr/bin/log\"");
    assert_member(&migration, 1, "user", "\"root\"");
    assert_member(&migration, 1, "command", "\"make all\"");
    assert_noted(&migration, "run them: sudo chronos-setup allow-user filter root");
    migration_deinit(&migration);

    migration =
        migrated_crontab("0 0 * * * make all\n", (struct crontab_options){.path = "/var/spool/cron/crontabs/ann"});
    assert_member(&migration, 0, "user", "\"ann\"");
    migration_deinit(&migration);
    migration = migrated_crontab("0 0 * * * make all\n",
                                 (struct crontab_options){.user = "bob", .path = "/var/spool/cron/crontabs/ann"});
    assert_member(&migration, 0, "user", "\"bob\"");
    migration_deinit(&migration);
    assert_file_noted("0 0 * * * make all\n", "does not name its owner");
}

/* Does a user follow the schedule? */
static void test_user_column(void **state)
{
    static const struct {
        const char *text, *path, *user;
        enum crontab_format format;
    } cases[] = {
        /* One line cannot contain a user. */
        {"* * * * * env A=1 $RUN x\n0 0 * * * root /x\n", "-", "", CRONTAB_GUESS},
        {"0 0 * * * root /x\n", "-", "\"root\"", CRONTAB_GUESS},
        {"0 0 * * * filter /x\n", "/etc/cron.d/gw", "\"filter\"", CRONTAB_GUESS},
        {"0 0 * * * filter /x\n", "/srv/etc/cron.d/gw", "\"filter\"", CRONTAB_GUESS}, /* the path of a backup */
        {"0 0 * * * filter /x\n", "etc/crontab", "\"filter\"", CRONTAB_GUESS},
        {"0 0 * * * daemon /x\n", "-", "\"daemon\"", CRONTAB_GUESS}, /* a user on this machine, and no program */
        {"0 0 * * * daemon /x\n", "/var/spool/cron/crontabs/ann", "\"ann\"", CRONTAB_GUESS},
        {"0 0 * * * daemon /x\n0 0 * * * /y\n", "-", "", CRONTAB_GUESS},
        {"0 0 * * * cat /x\n", "-", "", CRONTAB_GUESS}, /* a program, and no user on this machine */
        {"0 0 * * * filter /x\n", "-", "\"filter\"", CRONTAB_SYSTEM},
        {"0 0 * * * root /x\n", "-", "", CRONTAB_USER},
        {"0 0 * * * make\n", "/etc/crontab", "", CRONTAB_GUESS}, /* a copy without the column of users */
        {"0 0 * * * nginx -s reload\n", "/etc/crontab", "", CRONTAB_GUESS},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct migration migration =
            migrated_crontab(cases[i].text, (struct crontab_options){.path = cases[i].path, .format = cases[i].format});
        assert_member(&migration, 0, "user", cases[i].user);
        migration_deinit(&migration);
    }
    assert_line_warned("0 0 * * * daemon /x\n", "\"daemon\" is a user of this machine, not a program");
}

/* Neither the lines nor the path decide: no job is better than one with a user's name as its command. */
static void test_no_guess(void **state)
{
    static const char *const texts[] = {"A=1\n0 0 * * * nosuch /x\n",
                                        "PATH=/\n0 0 * * * daemon /x\n0 0 * * * cat /x\n"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct migration migration = migrated_crontab(texts[i], (struct crontab_options){.path = "-"});
        assert_int_equal(migration.count, 0);
        assert_int_equal(migration.left_out, 1);
        assert_contains(migration.warnings.data, "file:2: warning: ");
        assert_warned(&migration, -1, "may be the user or the program of this line: say --format system");
        migration_deinit(&migration);
    }
    struct migration migration = migrated_crontab(texts[0], (struct crontab_options){.path = "-", .user = "ann"});
    assert_member(&migration, 0, "command", "\"nosuch /x\"");
    migration_deinit(&migration);
}

static void test_root(void **state)
{
    struct migration migration =
        migrated_crontab("0 0 * * * root /x\n0 0 * * * daemon /y\n", (struct crontab_options){.path = "/etc/crontab"});
    (void)state;
    assert_noted(&migration, "allow-user root");
    assert_null(strstr(migration.jobs[1].comments.data, "capabilities"));
    migration_deinit(&migration);
}

static void test_anacrontab(void **state)
{
    struct migration migration = migrated_crontab("SHELL=/bin/sh\nLOGNAME=root\n\n# These replace cron's entries\n"
                                                  "1\t5\tcron.daily\trun-parts --report /etc/cron.daily\n"
                                                  "@monthly\t15\tcron.monthly\trun-parts --report /etc/cron.monthly\n",
                                                  (struct crontab_options){.path = "/etc/anacrontab"});
    (void)state;
    assert_int_equal(migration.count, 0);
    assert_int_equal(migration.left_out, 1);
    assert_warned(&migration, -1, "this is an anacrontab");
    migration_deinit(&migration);
    assert_line("@monthly 15 cron.monthly x\n0 5 * * * y\n", "command", "\"15 cron.monthly x\"");
}

static void test_percent(void **state)
{
    (void)state;
    assert_line("0 0 * * * mail -s x ann%Hello,%%you\\%\n", "command", "\"mail -s x ann\"");
    assert_line("0 0 * * * mail -s x ann%Hello,%%you\\%\n", "stdin", "\"Hello,\\n\\nyou%\\n\"");
    assert_line("0 0 * * * date +\\%F\n", "command", "\"date +%F\"");
    assert_line("0 0 * * * date +\\%F\n", "stdin", "");
    assert_line("0 0 * * * cat %\n", "stdin", "");
    assert_line("0 0 * * * cat%a%%\\\n", "stdin", "\"a\\n\\n\\\\\""); /* no line end after a backslash */
    assert_line("=x\n0 0 * * * y\n", "env", "{" PATH "}");
    assert_line_warned("0 0 * * * tar cf $(date +%F).tar .\n", "cron ends the command at the first %");
    assert_line("0 0 * * * sed 's/\\\\./\\t/'\n", "command", "\"sed 's/\\\\./\\\\t/'\"");
    assert_line_warned("0 0 * * * sed 's/\\\\./x/'\n", "turns \"\\\\\" into \"\\\"");
}

/* If the input ends with empty lines, the YAML document must end but not the file. */
static void test_jobs_behind_input(void **state)
{
    struct migration migration = migrated_crontab("0 0 * * * mail%Hello%%%\n0 1 * * * b\n", plain);
    struct manifest manifest = {.plain = KIND_JOB};
    struct buffer out;
    struct error err;
    (void)state;
    buffer_init(&out, 1 << 20);
    assert_int_equal(migration_append_yaml(&migration, &out, &err), STATUS_OK);
    if (manifest_add(&manifest, out.data, out.size, "file", &err) != STATUS_OK)
        fail_msg("%s", err.message);
    assert_int_equal(manifest.count, 2);
    assert_string_equal(cJSON_GetObjectItem(manifest.items[0].json, "stdin")->valuestring, "Hello\n\n\n");
    manifest_deinit(&manifest);
    migration_deinit(&migration);
    buffer_deinit(&out);
}

static void test_shell(void **state)
{
    (void)state;
    assert_line("SHELL=/bin/bash\n0 0 * * * source x &>>y\n", "argv", "[\"/bin/bash\",\"-c\",\"source x &>>y\"]");
    assert_line("SHELL=/bin/bash\n0 0 * * * source x &>>y\n", "env", "{" PATH ",\"SHELL\":\"/bin/bash\"}");
    assert_line("SHELL=/bin/sh\n0 0 * * * x\n", "command", "\"x\"");
    assert_line("SHELL=/bin/sh\n0 0 * * * x\n", "env", "{" PATH "}");
    assert_line("0 0 * * * #!/sbin/reboot\n", "argv", "[\"/bin/sh\",\"-c\",\"#!/sbin/reboot\"]"); /* a comment */
    assert_line("0 0 * * * %x\n", "argv", "[\"/bin/sh\",\"-c\",\"\"]");
}

static void test_home(void **state)
{
    (void)state;
    assert_line("HOME=/srv/app\n0 0 * * * make -f ./Makefile\n", "cwd", "\"/srv/app\"");
    assert_line("HOME=/srv/app\n0 0 * * * x\n", "env", "{\"HOME\":\"/srv/app\"," PATH "}");
    assert_line("HOME=/${env:A}\n0 0 * * * x\n", "cwd", "\"/$${env:A}\"");
    assert_line("0 0 * * * x\n", "cwd", "\"~\"");
}

static void test_variables_of_cron(void **state)
{
    (void)state;
    assert_line("PATH=/opt\n0 0 * * * x\n", "env", "{\"PATH\":\"/opt\"}");
    assert_file_noted("0 0 * * * x\n", "nothing from PAM or /etc/environment; their PATH is that of Debian's cron");
    assert_line("LOGNAME=x\nMAILFROM=a\n0 0 * * * x\n", "env", "{\"MAILFROM\":\"a\"," PATH "}");
    assert_file_warned("LOGNAME=x\n0 0 * * * x\n", "left out: LOGNAME");
    assert_file_warned("CONTENT_TYPE=a\n0 0 * * * x\n", "CONTENT_TYPE only affects the programs");
    assert_file_warned("CONTENT_TRANSFER_ENCODING=a\n0 0 * * * x\n", "ENCODING only affects the programs");
    assert_file_warned("RANDOM_DELAY=5\n0 0 * * * x\n", "without the RANDOM_DELAY");
    assert_file_warned("=x\n0 0 * * * x\n", "a variable without a name");
}

static void test_commands_that_could_differ(void **state)
{
    static const char *const cases[][2] = {
        {"SHELL=bash\n@daily x\n", "disabled: SHELL is not a path"},
        {"SHELL=\"\"\n@daily x\n", "disabled: SHELL is not a path"},
        {"HOME=app\n@daily x\n", "disabled: the working directory"},
        {"TRACEPARENT=1\n@daily x\n", "\"TRACEPARENT\""},
        {"@daily x 2>&1\r\n", "disabled: cron's command may end with a CR"},
        {"@daily -n x\n", "disabled: the command begins with \"-\""},
        {"@daily rm -r /srv/$USER\n", "disabled: the command reads $USER"},
        {"@daily echo \"it's ${#A}'\"\n", "reads $A,"},
        {"@daily echo $A; A=1\n", "reads $A,"},
        {"@daily /bin/up --env A=$A\n", "reads $A,"},
        {"@daily up A=1; echo $A\n", "reads $A,"},
        {"@daily A=$(echo $A) x\n", "reads $A,"},
        {"@daily read a; find . $b\n", "reads $b,"},
    };
    static const char *const same[] = {
        "A=1\n@daily echo $A ${HOME} $LOGNAME $PATH $PWD $RANDOM $1 $$x $? \\$B $(date) # $C\n",
        "@daily d=$(date); for f in *; do read a b; echo $d $f $b; done | awk '{print $NF}'\n",
        "@daily A=1 B=\"$A b\"; export C=1 D=2; if x; then E=$(F=1; echo $F); fi; ls ~ $B $C $D $E\n",
        "@daily sh -c 'A=1; echo $A'; echo \"$(B=1; echo $B)\"\n",
        "@daily cd /srv && . ./env && echo $A\n",
        "# caf\xe9\n@daily x\n",
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_line(cases[i][0], "enabled", "false");
        assert_line_warned(cases[i][0], cases[i][1]);
    }
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        assert_line(same[i], "enabled", "");
}

static void test_no_break_spaces(void **state)
{
    const char *line = "0\u00a09\u00a0*\u00a0*\u00a0*\u00a0echo hello\n@daily b\n";
    (void)state;
    assert_line(line, "schedule", "\"0 9 * * *\"");
    assert_line(line, "command", "\"echo hello\"");
    assert_line(line, "enabled", "false");
    assert_line_warned(line, "a no-break space (U+00A0) before the command");
    assert_line("@daily ls\u00a0-l\n", "command", "\"ls\u00a0-l\"");
    assert_line_warned("@daily ls\u00a0-l\n", "does not split words at the no-break space");
    assert_file_warned("A=\u00a0x\n@daily x\n", "a no-break space (U+00A0) is part of this variable");
    struct migration migration =
        migrated_crontab("@daily ann\u00a0x\n@daily bob y\n", (struct crontab_options){.format = CRONTAB_SYSTEM});
    assert_member(&migration, 0, "user", "\"ann\"");
    assert_member(&migration, 1, "enabled", "");
    assert_int_equal(migration.left_out, 0);
    migration_deinit(&migration);
}

static void test_variables(void **state)
{
    struct migration migration = migrated_crontab(
        "0 0 * * * a\nA=1\n'B' = \" x \"  \nC='\"y\"'\n0 0 * * * b\nA = 2 # two \n0 0 * * * c\n", plain);
    (void)state;
    assert_member(&migration, 0, "env", "{" PATH "}");
    assert_member(&migration, 1, "env", "{\"A\":\"1\",\"B\":\" x\",\"C\":\"y\"," PATH "}");
    assert_member(&migration, 2, "env", "{\"A\":\"2 # two\",\"B\":\" x\",\"C\":\"y\"," PATH "}");
    assert_warned(&migration, -1, "the comment after A is part of its value");
    migration_deinit(&migration);
    assert_line("P=/srv\nQ=$P/bin\n0 0 * * * x\n", "env", "{\"P\":\"/srv\"," PATH ",\"Q\":\"$P/bin\"}");
    assert_line("A=${env:B} ${C} $${D}\n0 0 * * * x\n", "env",
                "{\"A\":\"$${env:B} ${C} $$${D}\"," PATH "}"); /* not references to secrets */
    assert_file_warned("P=/srv\nQ=$P/bin\n0 0 * * * x\n", "cron does not expand the \"$\" in the value of Q");
    assert_file_warned("A=\n0 0 * * * x\n", "Debian's cron ignores a whole file for this line");
    assert_file_warned("MAILTO=\n0 0 * * * x\n", "an empty value needs quotes, MAILTO=\"\"");
}

static void test_secrets(void **state)
{
    (void)state;
    assert_file_warned("DB_PASSWORD=hush\n0 0 * * * x\n", "DB_PASSWORD looks like a secret");
    assert_file_warned("SECRET=hush\n0 0 * * * x\n", "SECRET looks like a secret");
    assert_file_warned("DB=postgres://me:hush@db/x\n0 0 * * * x\n", "DB looks like a secret");
    assert_line_warned("0 0 * * * PGPASSWORD=hush pg_dump x\n", "the secret after PGPASSWORD");
    assert_line_warned("0 0 * * * curl https://me:hush@example.org/\n", "the secret after https://:");
    assert_line("@daily curl https://bob:hush@example:80\n", "name", "\"curl-example\"");
    assert_line("@daily curl -u bob:hush https://example/hush\n", "name", "\"curl-example\"");
    assert_line("@daily curl https://bob:hu/sh@example\n", "name", "\"curl\"");
    assert_line("@daily login -p hush bob:hush\n", "name", "\"login\"");
    struct migration refused =
        migrated_crontab("61 5 * * * A=hush x\n0 5 * * A=hush x\nexport A=hush\n@daily x\n", plain);
    assert_warned(&refused, -1, ": 61 5 * * *");
    assert_not_warned(&refused, "hush");
    migration_deinit(&refused);
    struct migration migration =
        migrated_crontab("PWD=/srv\n0 0 * * * mysql --password=$P; cd $PWD; x --password-file=/a\n", plain);
    assert_not_warned(&migration, "secret");
    migration_deinit(&migration);
}

static void test_time_zones(void **state)
{
    const char *text = "0 0 * * * a\nCRON_TZ=Asia/Tokyo\n0 0 * * * b\nCRON_TZ=\"Europe/Paris\"\n0 0 * * * "
                       "c\nCRON_TZ=Mars/Base\n0 0 * * * d\n";
    struct migration migration =
        migrated_crontab(text, (struct crontab_options){.format = CRONTAB_USER, .timezone = "Europe/Berlin"});
    (void)state;
    assert_member(&migration, 0, "timezone", "\"Europe/Berlin\"");
    assert_member(&migration, 1, "timezone", "\"Asia/Tokyo\"");
    assert_member(&migration, 2, "timezone", "\"Europe/Paris\"");
    assert_member(&migration, 3, "timezone", "\"Europe/Berlin\"");
    assert_member(&migration, 1, "env", "{\"CRON_TZ\":\"Asia/Tokyo\"," PATH "}");
    assert_warned(&migration, -1, "Debian's cron ignores it");
    assert_warned(&migration, -1, "Mars/Base is not a known time zone");
    migration_deinit(&migration);
    assert_line("TZ=Asia/Tokyo\n0 0 * * * x\n", "timezone", "\"UTC\"");
    assert_line("TZ=Asia/Tokyo\n0 0 * * * x\n", "env", "{" PATH ",\"TZ\":\"Asia/Tokyo\"}");
    assert_file_warned("TZ=Asia/Tokyo\n0 0 * * * x\n", "TZ only affects the programs");
}

static void test_sixth_star(void **state)
{
    const char *line = "* 1 * * * * /home/pi/update\n";
    (void)state;
    assert_line(line, "schedule", "\"* 1 * * *\"");
    assert_line(line, "command", "\"* /home/pi/update\"");
    assert_line(line, "enabled", "false");
    assert_line_warned(line, "the sixth field is part of the command");
    assert_file_warned(line, "Debian's cron ignores a whole file for this line");
}

static void test_schedules(void **state)
{
    static const struct {
        const char *line, *schedule, *day_match, *warning;
    } cases[] = {
        {"0 12 * * mon-thu x", "0 12 * * mon-thu", "", NULL},
        {"0\t 0 1,15  * 5 x", "0 0 1,15 * 5", "", NULL}, /* a match of either day is enough, in cron and in the job */
        {"0 0 1-7 * */7 x", "0 0 1-7 * */7", "\"vixie\"", NULL},
        {"0 0 */2 * 1 x", "0 0 */2 * 1", "\"vixie\"", NULL},
        {"0 0 */1 * 1 x", "0 0 * * 1", "", NULL},
        {"0 0 */100,1-7 * TUE x", "0 0 */31,1-7 * TUE", "\"vixie\"", "is larger than its range"},
        {"0 0 */85 * * x", "0 0 */31 * *", "", "\"*/85\" is larger"},
        {"*/90 * * * * x", "*/60 * * * *", "", "minute: the step of"},
        {"0 1,22-4 * * * x", "0 1 * * *", "", "hour: \"22-4\" begins after its end"},
        {"0 8-18/2 * * * x", "0 8-18/2 * * *", "", NULL},
        {"5-59/20 2 * * * x", "5,25,45 2 * * *", "", NULL}, /* cron runs these later if the clock skips them */
        {"0;30 4 * * * x", "0 4 * * *", "", "minute: cron ignores \";30\""},
        {"@daily x", "@daily", "", NULL},
        {"@midnight\tx", "@midnight", "", NULL},
        {"5/20 * * * * x", "5/20 * * * *", "", "Debian's cron refuses the minute"},
        {"0 9 * * monday#2 x", NULL, "", NULL},
        {"0 9 * * MON#2 x", "0 9 * * MON", "", "cron ignores \"#2\""}, /* every Monday */
        {"0 9 * * 5L x", "0 9 * * 5L", "", "Debian's cron refuses the day-of-week"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char expected[64], line[64];
        struct migration migration;
        (void)snprintf(line, sizeof line, "%s\n", cases[i].line);
        migration = migrated_crontab(line, plain);
        if (cases[i].schedule == NULL) {
            assert_int_equal(migration.count, 0);
            assert_int_equal(migration.left_out, 1);
        } else {
            (void)snprintf(expected, sizeof expected, "\"%s\"", cases[i].schedule);
            assert_member(&migration, 0, "schedule", expected);
            assert_member(&migration, 0, "day_match", cases[i].day_match);
        }
        if (cases[i].warning != NULL)
            assert_warned(&migration, 0, cases[i].warning);
        migration_deinit(&migration);
    }
}

static void test_never(void **state)
{
    (void)state;
    assert_line("0 10 * * sat-sun x\n", "enabled", "false");
    assert_line("0 10 * * sat-sun x\n", "schedule", "\"0 10 * * sat-sun\"");
    assert_line_warned("0 10 * * sat-sun x\n", "cron never starts this line");
    assert_line("0 22-4 * * * x\n", "enabled", "false");
    assert_line("0 0 31-1 * 1 x\n", "schedule", "\"0 0 * * 1\"");
    assert_line("0 0 31-1 * 1 x\n", "enabled", "");
    assert_line("0 0 30 2 * x\n", "schedule", "\"@manually\""); /* a node refuses a schedule that never runs */
    assert_line("0 22-4 30 2 * x\n", "schedule", "\"@manually\"");
    assert_line("0 0 30 2 ? x\n", "schedule", "\"@manually\"");
    assert_line_warned("0 0 30 2 * x\n", "cron never starts this line");
}

static void test_reboot(void **state)
{
    (void)state;
    assert_line("@reboot  x\n", "schedule", "\"@manually\"");
    assert_line_warned("@reboot x\n", "cron runs this when the machine starts");
    struct migration migration = migrated_crontab("@fortnightly x\n0 0 * * * y\n", plain);
    assert_int_equal(migration.count, 1);
    assert_int_equal(migration.left_out, 1);
    assert_warned(&migration, -1, "left out, as \"@fortnightly\"");
    migration_deinit(&migration);
}

/* Syntax of other crons, and common mistakes. */
static void test_other_typing(void **state)
{
    (void)state;
    assert_line("-*/15 * * * * x\n", "schedule", "\"*/15 * * * *\"");
    assert_file_warned("-*/15 * * * * x\n", "stops cronie from logging");
    assert_line("@Daily x\n", "schedule", "\"@Daily\"");
    assert_line("0 0 12 * * ? x\n", "enabled", "false");
    assert_line_warned("0 0 * * * x \\\n   && y\n", "does not continue the line");
    struct migration migration =
        migrated_crontab("0 0 * * * root x y\n", (struct crontab_options){.path = "/etc/cron.d/backup.sh"});
    assert_warned(&migration, -1, "ignores files in /etc/cron.d");
    migration_deinit(&migration);
}

static void test_names(void **state)
{
    const char *text =
        "0 0 * * * /usr/bin/mail_log.pl 2>&1 >/dev/null\n1 0 * * * cd /srv && git pull\n2 0 * * * mail_log\n2 0 * * * "
        "mail_log\n"
        "3 0 * * * FOO=1 $RUN\n4 0 * * * [ -x /a ] && /a/job_x.sh y z\n5 0 * * * python3 /srv/job_x.py\n";
    struct migration migration = migrated_crontab(text, plain);
    struct buffer once, again;
    struct error err;
    (void)state;
    assert_member(&migration, 0, "name", "\"mail_log\"");
    assert_member(&migration, 1, "name", "\"git-pull\"");
    assert_member(&migration, 4, "name", "\"command\"");
    assert_member(&migration, 5, "name", "\"_job_x-y\"");
    for (size_t i = 0; i < migration.count; i++)
        for (size_t k = 0; k < i; k++)
            assert_string_not_equal(cJSON_GetObjectItem(migration.jobs[i].json, "name")->valuestring,
                                    cJSON_GetObjectItem(migration.jobs[k].json, "name")->valuestring);
    buffer_init(&once, 1 << 20);
    buffer_init(&again, 1 << 20);
    assert_int_equal(migration_append_yaml(&migration, &once, &err), STATUS_OK);
    migration_deinit(&migration);
    migration = migrated_crontab(text, plain);
    assert_int_equal(migration_append_yaml(&migration, &again, &err), STATUS_OK);
    assert_string_equal(once.data, again.data);
    buffer_deinit(&once);
    buffer_deinit(&again);
    migration_deinit(&migration);
}

/* The name comes from the actual command, not from preparing ones. */
static void test_name_behind_preparations(void **state)
{
    (void)state;
    assert_line("0 */12 * * * test -x /usr/bin/certbot -a \\! -d /run/systemd/system && perl -e 'sleep "
                "int(rand(43200))' && certbot -q renew\n",
                "name", "\"certbot\"");
    assert_line("0 0 * * * [ -e /x ] && touch /etc/banner && reboot\n", "name", "\"reboot\"");
    assert_line("0 0 * * * touch /srv/alive\n", "name", "\"touch-alive\"");
}

static void test_mail(void **state)
{
    (void)state;
    assert_file_warned("MAILTO=ann@example.org\n0 0 * * * x\n",
                       "chronosctl notifier set mail-ann --tag mailto=ann@example.org --email ann@example.org");
    assert_file_warned(
        "MAILTO=root\n0 0 * * * x\n",
        "--tag mailto=root --email root@localhost --smtp smtp://localhost --tls none --sender root@localhost");
    struct migration installed = migrated_crontab("MAILTO=ann,bob@example.org\n0 0 * * * x\n",
                                                  (struct crontab_options){.mail_domain = "shop.example"});
    assert_warned(
        &installed, -1,
        "--email ann@shop.example,bob@example.org --smtp smtp://localhost --tls none --sender root@shop.example ");
    migration_deinit(&installed);
    assert_file_warned("MAILTO=ann\n0 0 * * * x\n", " --on recommended,success --skip-empty --last-lines");
    assert_file_warned("MAILTO=ann\nMAILFROM=cron@example.org\n0 0 * * * x\n", "--sender cron@example.org ");
    assert_file_warned("MAILTO=ann, bob@example.org\n0 0 * * * x\n",
                       "--tag 'mailto=ann, bob@example.org' --email ann@localhost,bob@example.org ");
    assert_file_warned("MAILTO='a b'\n0 0 * * * x\n", "--tag mailto=ADDRESS");
    assert_line("MAILTO=ann@example.org\n0 0 * * * x\n", "tags", "{\"mailto\":\"ann@example.org\"}");
    assert_file_noted("0 0 * * * x\n", "Chronos mails no output");
    struct migration migration = migrated_crontab("MAILTO=\"\"\n0 0 * * * x\n0 0 * * * y\n", plain);
    assert_not_warned(&migration, "notifier");
    assert_null(strstr(migration.notes.data, "mails no output"));
    assert_member(&migration, 0, "tags", "");
    assert_member(&migration, 1, "env", "{\"MAILTO\":\"\"," PATH "}");
    migration_deinit(&migration);
}

static void test_sandbox(void **state)
{
    (void)state;
    assert_file_noted("0 0 * * * cat /home/pi/x\n", "in its sandbox; add --user NAME");

    struct crontab_options options = plain;
    options.user = "pi;id";
    struct migration migration = migrated_crontab("0 0 * * * ~/x >/var/log/x\n0 1 * * * df | mail pi\n", options);
    assert_noted(&migration, "sudo chronos-setup allow-user 'pi;id'\n");
    assert_not_warned(&migration, "service");
    migration_deinit(&migration);
}

static void test_comments(void **state)
{
    struct migration migration =
        migrated_crontab("# old\n\n#\t the   reports\n# of\x1b[31m ann\n0 0 * * * x\n1 0 * * * y # not now\n", plain);
    (void)state;
    assert_string_equal(migration.jobs[0].comments.data, "# the reports\n# of\\x1b[31m ann\n# 0 0 * * * x\n");
    assert_string_equal(migration.jobs[1].comments.data, "# 1 0 * * * y # not now\n");
    assert_member(&migration, 1, "command", "\"y # not now\"");
    migration_deinit(&migration);
}

static bool keep_exact_job(void *jobs, struct converted_line *line)
{
    if (line->job != NULL && line->obstacle == CRON_OBSTACLE_NONE && line->doubts.size == 0)
        assert_true(cJSON_AddItemToArray(jobs, cJSON_Duplicate(line->job, true)));
    return true;
}

/* As import-cron converts it. `expected` NULL: the line stays with cron. */
static void assert_imported(enum cron_flavour flavour, const char *text, const char *name, const char *expected)
{
    auto_json cJSON *jobs = cJSON_CreateArray();
    const struct cron_system system = {.flavour = flavour, .zone = "UTC", .default_path = "/usr/bin:/bin"};
    const struct cron_conversion conversion = {.system = &system, .owner = "ann", .visit = keep_exact_job, .arg = jobs};
    assert_int_equal(cron_convert(&conversion, (struct bytes){text, strlen(text)}), STATUS_OK);
    assert_int_equal(cJSON_GetArraySize(jobs), expected != NULL);
    if (expected == NULL)
        return;

    auto_free char *found = cJSON_PrintUnformatted(cJSON_GetObjectItem(jobs->child, name));
    assert_string_equal(found, expected);
}

static void test_the_cron_of_the_machine_decides(void **state)
{
    (void)state;
    assert_imported(CRON_FLAVOUR_DEBIAN, "CRON_TZ=Asia/Tokyo\n@daily x\n", "timezone", "\"UTC\"");
    assert_imported(CRON_FLAVOUR_CRONIE, "CRON_TZ=Asia/Tokyo\n@daily x\n", "timezone", "\"Asia/Tokyo\"");
    assert_imported(CRON_FLAVOUR_DEBIAN, "@daily x a\\\\b\n", "command", "\"x a\\\\b\"");
    assert_imported(CRON_FLAVOUR_CRONIE, "@daily x a\\\\b\n", "command", "\"x a\\\\\\\\b\"");
    assert_imported(CRON_FLAVOUR_CRONIE, "A=\"x \"\n@daily x\n", "env", "{\"A\":\"x \"," PATH "}");
    assert_imported(CRON_FLAVOUR_DEBIAN, "@daily x $FROM_PAM\n", "env", "{" PATH "}");
    assert_imported(CRON_FLAVOUR_DEBIAN, "@daily x /srv/$USER\n", "env", "{" PATH ",\"USER\":\"\"}");
    assert_imported(CRON_FLAVOUR_CRONIE, "@daily x /srv/$USER\n", "env", "{" PATH "}");
    assert_imported(CRON_FLAVOUR_DEBIAN, "@daily x a\r\n", "", NULL);
    assert_imported(CRON_FLAVOUR_DEBIAN, "0 9 * * 5L x\n", "", NULL);
    assert_imported(CRON_FLAVOUR_CRONIE, "0~30 9 * * * x\n", "", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_manners_of_cron),
        cmocka_unit_test(test_expansions_of_the_shell),
        cmocka_unit_test(test_one_machine),
        cmocka_unit_test(test_users),
        cmocka_unit_test(test_user_column),
        cmocka_unit_test(test_no_guess),
        cmocka_unit_test(test_root),
        cmocka_unit_test(test_anacrontab),
        cmocka_unit_test(test_percent),
        cmocka_unit_test(test_jobs_behind_input),
        cmocka_unit_test(test_shell),
        cmocka_unit_test(test_home),
        cmocka_unit_test(test_variables),
        cmocka_unit_test(test_variables_of_cron),
        cmocka_unit_test(test_commands_that_could_differ),
        cmocka_unit_test(test_no_break_spaces),
        cmocka_unit_test(test_secrets),
        cmocka_unit_test(test_time_zones),
        cmocka_unit_test(test_sixth_star),
        cmocka_unit_test(test_schedules),
        cmocka_unit_test(test_never),
        cmocka_unit_test(test_reboot),
        cmocka_unit_test(test_other_typing),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_name_behind_preparations),
        cmocka_unit_test(test_mail),
        cmocka_unit_test(test_sandbox),
        cmocka_unit_test(test_comments),
        cmocka_unit_test(test_the_cron_of_the_machine_decides),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
