/* Masks, the entries of one crontab, and their jobs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define CHECK assert_true
#include "laws.h"

static void expect_masked(const char *text, const char *expected)
{
    struct cron_masks masks;
    struct buffer out;
    cron_masks_init(&masks);
    buffer_init(&out, 4096);
    cron_mask_text(&masks, text, &out);
    assert_string_equal(out.data, expected != NULL ? expected : text);
    buffer_deinit(&out);
    cron_masks_deinit(&masks);
    check_masks(text);
}

static void usual_secrets_are_masked(void **state)
{
    static const char *const cases[][2] = {
        {"mysqldump -uroot -psecret db>x", "mysqldump -uroot -p${cron:1} db>x"},
        {"/opt/dump.sh -p'a b' -v", "/opt/dump.sh -p'${cron:1}' -v"},
        {"x --password=a --api-key b", "x --password=${cron:1} --api-key ${cron:2}"},
        {"PGPASSWORD=\"a b\" pg_dump; SSHPASS=c x", "PGPASSWORD=\"${cron:1}\" pg_dump; SSHPASS=${cron:2} x"},
        {"sh -c 'TOKEN=a run now'", "sh -c 'TOKEN=${cron:1} run now'"},
        {"psql postgres://ann:p/a@ss@db/x", "psql postgres://ann:${cron:1}@db/x"},
        {"git pull https://abc@host/x", "git pull https://${cron:1}@host/x"},
        {"curl -H 'Authorization: Bearer abc' x", "curl -H 'Authorization: Bearer ${cron:1}' x"},
        {"curl -H \"X-Api-Key: abc\" -u ann:pw", "curl -H \"X-Api-Key: ${cron:1}\" -u ann:${cron:2}"},
        {"curl 'http://h/a?token=b&c=d'", "curl 'http://h/a?token=${cron:1}&c=d'"},
        {"curl http://h/a?c=d\\&key=e", "curl http://h/a?c=d\\&key=${cron:1}"},
        {"curl -d '{\"token\":\"a\",\"b\":1}'", "curl -d '{\"token\":\"${cron:1}\",\"b\":1}'"},
        {"curl http://h/ping/0f8fad5b-d9cb-469f-a165-70867728950e/fail", "curl http://h/ping/${cron:1}/fail"},
        {"curl https://hc-ping.com/abc/def; x", "curl https://hc-ping.com/${cron:1}; x"},
        {"sshpass -p abc ssh h; redis-cli -a def save", "sshpass -p ${cron:1} ssh h; redis-cli -a ${cron:2} save"},
        {"notify ghp_16C7e42F292c6912E7710c838347Ae178B4a", "notify ${cron:1}"},
        {"DBPW=a MYSQLPWD=b OLDPWD=c lftp -u ann,d h",
         "DBPW=${cron:1} MYSQLPWD=${cron:2} OLDPWD=c lftp -u ann,${cron:3} h"},
        {"sqlplus -s scott/tiger@db @/a/b.sql; ls a/b", "sqlplus -s scott/${cron:1}@db @/a/b.sql; ls a/b"},
        {"expdp userid=scott/tiger logfile=/a/b", "expdp userid=scott/${cron:1} logfile=/a/b"},
        {"dump sqlplus scott/a@orcl; dump lftp -u bob,b h",
         "dump sqlplus scott/${cron:1}@orcl; dump lftp -u bob,${cron:2} h"},
        {"echo abc | gpg --passphrase-fd 0 f", "echo ${cron:1} | gpg --passphrase-fd 0 f"},
        {"sh -c 'echo -n \"a b\"|x --password-stdin h'", "sh -c 'echo -n \"${cron:1}\"|x --password-stdin h'"},
        {"echo $PW | sudo -S x; echo a | mail b; cat f | gpg --passphrase-fd=0"},
        {"x # ann's password: a b", "x # ann's password: ${cron:1}"},
        {"x a#token b # 2, nightly"},
        {"curl -fsSu a:b h; curl -sua:c h", "curl -fsSu a:${cron:1} h; curl -sua:${cron:2} h"},
        {"smbclient -U a%b //h/s; ncftpput -p c h", "smbclient -U a%${cron:1} //h/s; ncftpput -p ${cron:2} h"},
        {"sendEmail -xp a; influx -t b; tar -xp c", "sendEmail -xp ${cron:1}; influx -t ${cron:2}; tar -xp c"},
        {"http -a u:p h; /bin/https --auth 'u:p q' h", "http -a u:${cron:1} h; /bin/https --auth '${cron:2}' h"},
        {"xh -a t h; http -au:p; ls -a b:c", "xh -a ${cron:1} h; http -au:${cron:2}; ls -a b:c"},
        {"http -fa u:p h; http --auth=u:p", "http -fa u:${cron:1} h; http --auth=${cron:2}"},
        {"nice -n 5 rsync -avu h:/a b && x-$(date -u +%H:%M) `date -u +%H:%M`"},
        {"docker run --rm -v $(pwd):/a -u 1:2 image; docker exec --user a:b c"},
        {"docker run --rm image -u a:b", "docker run --rm image -u a:${cron:1}"},
        {"date && x /srv/rsync $(date) -u a:b", "date && x /srv/rsync $(date) -u a:${cron:1}"},
        {"echo $${cron:1}", "echo ${cron:1}"},
        {"mkdir -p /x; find /x -print | sort --key=2; ssh -p22 h"},
        {"x --password=$PW --token \"$(cat f)\" --password-file=/f https://h:8080/a@b"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_masked(cases[i][0], cases[i][1]);
}

static void names_have_no_echoed_word_or_comment(void **state)
{
    static const char *const cases[][2] = {{"/bin/echo abc | x", "echo-000000"}, {"x # abc", "x-000000"}};
    char name[CRON_JOB_NAME_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        cron_job_name(&(struct cron_entry){.command = cases[i][0]}, &(struct id){0}, name);
        assert_string_equal(name, cases[i][1]);
    }
}

static void random_files_keep_the_laws(void **state)
{
    static const char *const parts[] = {"\n* * * * * root ",
                                        "\n@reboot ",
                                        "\n0~5 1 */2 * mon ",
                                        "\nA=",
                                        "\nPASS=",
                                        "\nHOME=",
                                        "\nCRON_TZ=",
                                        "\n#",
                                        " ",
                                        "$",
                                        "${",
                                        "cron:",
                                        "env:",
                                        "file:/",
                                        "1",
                                        "A",
                                        "}",
                                        "'",
                                        "\"",
                                        "\\",
                                        "%",
                                        "-p",
                                        "mysql ",
                                        "--token",
                                        "=",
                                        ":",
                                        "http://",
                                        "@",
                                        "/",
                                        "?",
                                        "&",
                                        "\r",
                                        "\xc3\xa4",
                                        "\xff",
                                        "Bearer ",
                                        "-c ",
                                        "${cron:1}",
                                        "${env:A}"};
    (void)state;
    for (uint64_t seed = 1; seed <= 1500; seed++) {
        struct random random;
        struct buffer text;
        random_seed(&random, seed);
        buffer_init(&text, 1 << 16);
        for (uint64_t left = 1 + random_below(&random, 40); left > 0; left--)
            buffer_append_string(&text, parts[random_below(&random, sizeof parts / sizeof *parts)]);
        check_masks(text.data);
        check_table(seed % 2 ? CRON_FLAVOUR_DEBIAN : CRON_FLAVOUR_CRONIE,
                    seed % 3 ? "/var/spool/cron/ann" : "/etc/crontab", buffer_bytes(&text));
        buffer_deinit(&text);
    }
}

struct last {
    enum cron_obstacle obstacle;
    char *job;
};

static bool keep_last(void *arg, const struct cron_line *line)
{
    struct last *last = arg;
    char name[CRON_JOB_NAME_SIZE];
    assert_false(line->is_refused);
    cron_job_name(&line->entry, &line->id, name);
    cJSON *job = cron_job_document(&line->entry, &line->id, name);
    *last = (struct last){line->obstacle, job != NULL ? cJSON_PrintUnformatted(job) : NULL};
    cJSON_Delete(job);
    return false;
}

static struct last read_one(enum cron_flavour flavour, const char *text)
{
    const struct cron_system system = {.root = "", .flavour = flavour, .zone = "Asia/Tokyo", .default_path = "/bin"};
    struct last last = {CRON_OBSTACLE_COUNT, NULL};
    assert_int_equal(
        cron_table_read(&system, "/var/spool/cron/ann", (struct bytes){text, strlen(text)}, keep_last, &last),
        STATUS_OK);
    return last;
}

static void expect_job(enum cron_flavour flavour, const char *text, const char *part)
{
    const struct last last = read_one(flavour, text);
    assert_int_equal(last.obstacle, CRON_OBSTACLE_NONE);
    if (strstr(last.job, part) == NULL)
        fail_msg("%s lacks %s", last.job, part);
    free(last.job);
}

static void the_job_does_what_cron_does(void **state)
{
    static const char zoned[] = "CRON_TZ=UTC\n0 1 */2 * 1 a\\\\b \\%d%x%y\n";
    (void)state;
    expect_job(CRON_FLAVOUR_DEBIAN, zoned,
               "\"schedule\":\"0 1 */2 * 1\",\"timezone\":\"Asia/Tokyo\",\"day_match\":\"vixie\",\"user\":\"ann\","
               "\"command\":\"a\\\\b %d\",\"strict\":false,\"stdin\":\"x\\ny\\n\"");
    expect_job(CRON_FLAVOUR_CRONIE, zoned, "\"timezone\":\"UTC\"");
    expect_job(CRON_FLAVOUR_CRONIE, zoned, "\"command\":\"a\\\\\\\\b %d\"");
    expect_job(CRON_FLAVOUR_DEBIAN, "A = 'x '\n@daily x\n", "\"A\":\"x\"");
    expect_job(CRON_FLAVOUR_CRONIE, "A = 'x '\n@daily x\n", "\"A\":\"x \"");
    expect_job(CRON_FLAVOUR_DEBIAN, "SHELL=/bin/bash\nHOME=/srv\nLOGNAME=x\nDB_PASS=a\n@reboot echo ${env:A}\n",
               "\"argv\":[\"/bin/bash\",\"-c\",\"echo $${env:A}\"],\"cwd\":\"/srv\",\"env\":{\"DB_PASS\":"
               "\"${cron:DB_PASS}\",\"HOME\":\"/srv\",\"PATH\":\"/bin\",\"SHELL\":\"/bin/bash\"}");
    expect_job(CRON_FLAVOUR_DEBIAN, "@daily x 2>&1\r\n", "\"argv\":[\"/bin/sh\",\"-c\",\"x 2>&1\\r\"]");
    expect_job(CRON_FLAVOUR_DEBIAN, "@daily /opt/Back_up.sh\n", "\"name\":\"back-up-");
}

static void a_password_goes_on_behind_a_percent_sign(void **state)
{
    (void)state;
    expect_job(CRON_FLAVOUR_DEBIAN, "@daily smbclient -U a%b //h/s\n", "\"stdin\":\"${cron:1} //h/s\\n\"");
}

static void guards_are_recognised(void **state)
{
    static const char *const guarded[] = {"[ -e a ] && b",          "test -x a && b",
                                          "/usr/bin/flock -xn a b", "a 2>&1 | grep -v b >c 2>&1 # d | e",
                                          "( [[ a ]] && b )",       "a | LC_ALL=C grep b;"};
    static const char *const plain[] = {
        "",           "/opt/test",      "flock a b -n", "flock -n -E 0 a b", "flock -n -w 5 -E0 a b",
        "grep a | b", "a 'b | grep c'", "a # | grep b", "a & &> b"};
    (void)state;
    for (size_t i = 0; i < sizeof guarded / sizeof *guarded; i++)
        assert_true(cron_command_is_guarded(guarded[i]));
    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++)
        assert_false(cron_command_is_guarded(plain[i]));
}

static void a_line_that_redirects_its_errors_has_no_guard(void **state)
{
    static const char *const hidden[] = {"flock -n l a >>log 2>&1",      "[ -x a ] && a 2>/dev/null",
                                         "test -x a && a &>b # c | d",   "flock -n l -c 'a 2>&1' >b",
                                         "[ a ] && { b; c; } >& d",      "a 2>b && grep c d",
                                         "[ a ] && b 2>>c || d | logger"};
    static const char *const guarded[] = {"flock -n l a >/dev/null", "flock -n l a 2>&1 | logger",
                                          "[ a ] 2>/dev/null && b",  "[ a ] && b 2>&1",
                                          "a >log 2>&1; grep b log", "[ a ] && echo b2 >&2"};
    (void)state;
    for (size_t i = 0; i < sizeof hidden / sizeof *hidden; i++)
        assert_true(cron_command_hides_errors(hidden[i]) && !cron_command_is_guarded(hidden[i]));
    for (size_t i = 0; i < sizeof guarded / sizeof *guarded; i++)
        assert_true(cron_command_is_guarded(guarded[i]) && !cron_command_hides_errors(guarded[i]));
    assert_false(cron_command_hides_errors("a 2>b"));
}

static void other_secrets_give_the_same_job(void **state)
{
    const struct last a = read_one(CRON_FLAVOUR_DEBIAN, "TOKEN=a\n0 1 * * * mysql -pa\n");
    const struct last b = read_one(CRON_FLAVOUR_DEBIAN, "# x\nTOKEN = 'bb'\n0  1 * * *\tmysql -pbb\n");
    (void)state;
    assert_string_equal(a.job, b.job);
    free(a.job);
    free(b.job);
}

static void inexact_lines_have_a_reason(void **state)
{
    static const struct {
        const char *text;
        enum cron_obstacle obstacle;
    } cases[] = {
        {"@daily \xff\n", CRON_OBSTACLE_BYTES},        {"A=\xff\n@daily x\n", CRON_OBSTACLE_BYTES},
        {"0~30 * * * * x\n", CRON_OBSTACLE_RANDOM},    {"RANDOM_DELAY=5\n@daily x\n", CRON_OBSTACLE_RANDOM},
        {"@daily -n x\n", CRON_OBSTACLE_OPTION},       {"SHELL=bash\n@daily x\n", CRON_OBSTACLE_VARIABLE},
        {"0 0 30 2 * x\n", CRON_OBSTACLE_NEVER},       {"CRON_TZ=No/Where\n@daily x\n", CRON_OBSTACLE_ZONE},
        {"0 22-2 * * * x\n", CRON_OBSTACLE_DIALECT},   {"@daily x", CRON_OBSTACLE_NO_NEWLINE},
        {"@daily x ' # \xff'\n", CRON_OBSTACLE_BYTES}, {"# \xff\r\n@daily x # \xff\n", CRON_OBSTACLE_NONE},
    };
    char huge[2 * CRON_ENTRY_SIZE_MAX] = "@daily ";
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct last last = read_one(CRON_FLAVOUR_CRONIE, cases[i].text);
        assert_int_equal(last.obstacle, cases[i].obstacle);
        free(last.job);
    }
    for (size_t size = CRON_ENTRY_SIZE_MAX - 10; size < sizeof huge - 8; size += 8000) {
        memset(huge + 7, 'x', size);
        huge[7 + size] = '\n';
        const struct last last = read_one(CRON_FLAVOUR_CRONIE, huge);
        assert_int_equal(last.obstacle, CRON_OBSTACLE_SIZE);
        free(last.job);
        check_table(CRON_FLAVOUR_CRONIE, "/var/spool/cron/ann", (struct bytes){huge, strlen(huge)});
    }
}

static bool sum_variables(void *arg, const struct cron_line *line)
{
    *(size_t *)arg += line->entry.environment.size;
    assert_true(line->entry.environment.size > 0 || line->obstacle == CRON_OBSTACLE_SIZE);
    return true;
}

static void repeated_variables_have_a_limit(void **state)
{
    const struct cron_system system = {.root = "", .flavour = CRON_FLAVOUR_CRONIE, .zone = "UTC"};
    struct buffer text;
    size_t sum = 0;
    (void)state;
    buffer_init(&text, 1 << 20);
    buffer_appendf(&text, "A=%016000d\n", 0);
    for (int i = 0; i < 2000; i++)
        buffer_append_string(&text, "@daily x\n");
    assert_int_equal(cron_table_read(&system, "/var/spool/cron/ann", buffer_bytes(&text), sum_variables, &sum),
                     STATUS_OK);
    assert_in_range(sum, CRON_INVENTORY_SIZE_MAX, CRON_INVENTORY_SIZE_MAX + 2 * CRON_ENTRY_SIZE_MAX);
    buffer_deinit(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(usual_secrets_are_masked),
        cmocka_unit_test(names_have_no_echoed_word_or_comment),
        cmocka_unit_test(random_files_keep_the_laws),
        cmocka_unit_test(the_job_does_what_cron_does),
        cmocka_unit_test(other_secrets_give_the_same_job),
        cmocka_unit_test(inexact_lines_have_a_reason),
        cmocka_unit_test(repeated_variables_have_a_limit),
        cmocka_unit_test(guards_are_recognised),
        cmocka_unit_test(a_line_that_redirects_its_errors_has_no_guard),
        cmocka_unit_test(a_password_goes_on_behind_a_percent_sign),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
