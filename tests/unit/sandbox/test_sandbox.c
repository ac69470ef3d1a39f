#include "lib/sandbox/sandbox.h"

#include <string.h>

#include "lib/shell/command_uses.h"
#include "lib/sandbox/obstacles.h"
#include "../base/check.h"

static void test_access(void **state)
{
    (void)state;
    assert_int_equal(sandbox_access(NULL, "/home"), SANDBOX_HIDDEN);
    assert_int_equal(sandbox_access(NULL, "/home/anna/bin/backup"), SANDBOX_HIDDEN);
    assert_int_equal(sandbox_access(NULL, "/homes"), SANDBOX_READ_ONLY);
    assert_int_equal(sandbox_access(NULL, "/"), SANDBOX_READ_ONLY);
    assert_int_equal(sandbox_access(NULL, "/srv/backup"), SANDBOX_READ_ONLY);
    assert_int_equal(sandbox_access(NULL, "/tmp/x"), SANDBOX_OWN);
    assert_int_equal(sandbox_access(NULL, "/dev/sda"), SANDBOX_HIDDEN);
    assert_int_equal(sandbox_access(NULL, "/dev/null"), SANDBOX_WRITABLE);
    assert_int_equal(sandbox_access(NULL, "/var/lib/chronos-jobs/x"), SANDBOX_WRITABLE);
    assert_int_equal(sandbox_access(NULL, "/var/lock/x"), SANDBOX_WRITABLE);
    assert_int_equal(sandbox_access(NULL, "/run/user/1000"), SANDBOX_HIDDEN);
}

/* From the service under systemd 252, with ReadWritePaths=/srv/b "/srv/my files". */
static const char mounts[] =
    "1 0 8:1 / / ro,nosuid shared:29 master:4 - ext4 /dev/sda1 rw\n"
    "2 1 0:2 / /tmp rw,nosuid,nodev shared:32 - tmpfs tmpfs rw\n"
    "3 1 0:3 / /run rw,nosuid,nodev shared:49 - tmpfs tmpfs rw,mode=755\n"
    "4 1 0:4 / /dev ro,nosuid,noexec shared:59 - tmpfs tmpfs rw,size=4096k\n"
    "5 1 0:3 /systemd/inaccessible/dir /home ro,nosuid shared:63 - tmpfs tmpfs rw\n"
    "6 3 0:3 /systemd/propagate/chronos.service /run/systemd/incoming ro,nosuid master:11 - tmpfs tmpfs rw\n"
    "7 1 8:1 /srv/b /srv/b rw,nosuid shared:74 - ext4 /dev/sda1 rw\n"
    "8 1 8:1 /srv/my\\040files /srv/my\\040files rw,nosuid shared:74 - ext4 /dev/sda1 rw\n"
    "9 2 0:2 /systemd-private-92-chronos.service-Zw/tmp /tmp rw,nosuid shared:33 - tmpfs tmpfs rw\n"
    "10 1 11:0 / /media/cd ro - iso9660 /dev/sr0 ro\n"
    "11 1 0:5 / /proc rw - proc proc rw,hidepid=invisible\n"
    "12 1 0:6 / /srv/nfs ro - nfs4 db:/ rw\n"
    "no mount\n";

static void test_mounts(void **state)
{
    (void)state;
    struct sandbox sandbox;
    sandbox_init(&sandbox, mounts, true);
    assert_string_equal(sandbox.unit, "chronos");
    assert_int_equal(sandbox_access(&sandbox, "/srv/backup"), SANDBOX_READ_ONLY);
    assert_int_equal(sandbox_access(&sandbox, "/srv/b/x"), SANDBOX_WRITABLE);
    assert_int_equal(sandbox_access(&sandbox, "/srv/my files/x"), SANDBOX_WRITABLE);
    assert_int_equal(sandbox_access(&sandbox, "/media/cd/x"), SANDBOX_WRITABLE);
    assert_int_equal(sandbox_access(&sandbox, "/var/run/x"), SANDBOX_WRITABLE);
    assert_int_equal(sandbox_access(&sandbox, "/tmp/x"), SANDBOX_OWN);
    assert_int_equal(sandbox_access(&sandbox, "/dev/sda"), SANDBOX_HIDDEN);
    assert_true(sandbox.hides_processes);
    assert_true(sandbox_is_local(&sandbox, "/srv/b/x"));
    assert_false(sandbox_is_local(&sandbox, "/srv/nfs"));
    sandbox_deinit(&sandbox);
    sandbox_init(&sandbox, "1 0 0:1 / / ro - overlay overlay rw\n", true); /* a container */
    assert_string_equal(sandbox.unit, "");
    sandbox_deinit(&sandbox);
}

static void test_too_many_mounts(void **state)
{
    (void)state;
    struct sandbox sandbox;
    struct buffer text;
    buffer_init(&text, 4 * SANDBOX_MOUNTS_BYTES_MAX);
    buffer_append_string(&text, mounts);
    for (int i = 0; i < SANDBOX_MOUNTS_BYTES_MAX / 200; i++)
        buffer_appendf(&text, "1 0 0:1 / /%0200d rw - tmpfs tmpfs rw\n", i);
    sandbox_init(&sandbox, text.data, true);
    assert_string_equal(sandbox.unit, "");
    sandbox_deinit(&sandbox);
    buffer_deinit(&text);
}

struct example {
    const char *text, *said; /* NULL: nothing */
};

static void assert_said(struct example example, bool is_output, bool has_no_new_privileges)
{
    struct sandbox sandbox;
    struct obstacles obstacles = {0};
    struct buffer out;
    buffer_init(&out, 4096);
    sandbox_init(&sandbox, mounts, has_no_new_privileges);
    if (is_output)
        obstacles_in_output(&sandbox, (struct bytes){example.text, strlen(example.text)}, &obstacles);
    else
        obstacles_in_command(&sandbox, example.text, "/home/ann", NULL, &obstacles);
    for (int kind = 0; kind < OBSTACLE_KINDS; kind++)
        if (obstacles.of[kind].is_found)
            obstacle_describe(&sandbox, (enum obstacle_kind)kind, &obstacles, &out);
    for (int i = 0; i < obstacles.needs.file_count && out.size > 0; i++)
        buffer_appendf(&out, " [%s]", obstacles.needs.files[i].path);
    if (out.size > 0 && (obstacles.needs.has_root || obstacles.needs.has_unknown))
        buffer_append_string(&out, " [root]");
    if (example.said == NULL ? out.size > 0 : out.size == 0 || strstr(out.data, example.said) == NULL)
        fail_msg("%s: \"%s\"", example.text, out.size > 0 ? out.data : "");
    sandbox_deinit(&sandbox);
    buffer_deinit(&out);
}

static void test_jobs_that_need_root(void **state)
{
    (void)state;
    static const char *const need_root[] = {
        "tar czf /var/backups/etc.tgz /etc",
        "nice tar -C /etc -cf e.tar .",
        "tar czf e.tgz -C / etc",
        "cd / && tar cz etc",
        "rsync -a /etc/ web:copy",
        "restic -r /srv/b backup /etc",
        "borg create ::a /",
        "cp -a /root /srv/b",
        "sudo tar cz /etc",
        "certbot renew",
        "find /tmp -name 'sess_*' -delete",
    };
    static const char *const others[] = {
        "tar cz -C /etc passwd", "cd / && tar cz -C $DIR etc", "tar cz --exclude /etc /opt",
        "cp /etc/*.conf .",      "rsync -a web:/etc .",        "ls /etc; df /",
    };
    for (size_t i = 0; i < sizeof need_root / sizeof *need_root; i++)
        assert_said((struct example){need_root[i], "[root]"}, false, true);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        assert_said((struct example){others[i], NULL}, false, true);
}

static void test_obstacles(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"tar czf /var/backups/www.tgz /var/www", "[/var/backups"},
        {"cd /var/backups && tar czf a.tgz /var/www", "[/var/backups/a.tgz]"},
        {"cd /srv/app && curl -o page https://example.org", "write to /srv/app/page"},
        {"touch /srv/x", "[/srv/x]"},
        {"echo x >/etc/motd", "/etc/motd"},
        {"x >'/srv/a;b/log'", "[/srv/a;b/log]"},
        {"logrotate /etc/logrotate.conf", "logrotate mostly needs the rights of root"},
        {"certbot renew", "certbot mostly"},
        {"docker exec db touch /tmp/x", "docker mostly"},
        {"/bin/systemctl reload nginx", "systemctl mostly"},
        {"nice -n 19 tar -C /opt -c -f \"/var/backups/e-$(date +%F).tar\" .", "[/var/backups"},
        {"tar --create --file=/var/backups/e.tar /etc", "write to /var/backups/e.tar"},
        {"cd /srv/app && ./run >log/../out 2>&1", "write to /srv/app/out"},
        {"rsync -a /opt/ /srv/copy/", "[/srv/copy"},
        {"find /var/log/app -name '*.gz' -mtime +7 -delete", "[/var/log/app"},
        {"dd if=/dev/zero of=/srv/x", "write to /srv/x"},
        {"x &>'/srv/a b/log'", "[/srv/a b/log]"},
        {"#!/usr/bin/env bash\ntrue\nif x; then sudo -u pg y; fi", "sudo needs rights"},
        {"flock -n /tmp/lock -c 'sudo x'", "sudo needs rights"},
        {"'sh' '-c' 'df | mail -s disk root'", "mail calls sendmail"},
        {"\"$HOME/bin/x\"", "hides ~/bin/x from its jobs"},
        {"#!/home/ann/venv/bin/python\nprint(1)", "hides /home/ann/venv/bin/python"},
        {"PATH=/bin:/home/ann/bin x", "hides /home/ann/bin"},
        {"ssh -i /home/ann/key web ls", "hides /home/ann/key"},
        {"date >/tmp/now", "have a /tmp of their own"},
    };
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        assert_said(examples[i], false, true);
    assert_said((struct example){"sudo x | mail root", NULL}, false, false);
}

static void test_ordinary_commands(void **state)
{
    (void)state;
    static const char *const commands[] = {
        "tar czf /srv/b/etc.tgz /etc/nginx /var/www >/dev/null 2>&1",
        "tar xzf /var/backups/x.tgz",
        "cd /srv && tar czf - . && tar cf web:a.tar . && wget -O - x && az --output json",
        "tar czf - --exclude /home --exclude=/tmp /opt | ssh web 'cat >/var/backups/x'",
        "echo 'run sudo in /home/ann > /etc/x' # sudo > /etc/x",
        "grep sudo /var/log/auth.log; awk '/home/ {print $1 > 3}' /etc/passwd",
        "ssh web sudo rm /home/x; kubectl exec db touch /tmp/x; rsync -a /opt web:/home/x",
        "curl -o /dev/null https://example.org/home/mail?to=/tmp/x",
        "cp /etc/passwd /srv/b; cp -t /srv/b /etc/a /etc/b; cp /etc/passwd .; cp /etc/hosts \"$TO\"",
        "t=$(mktemp /tmp/x.XXXXXX); x >$t; x >\"$DIR/home/x\"; x >/srv/$NAME/log",
        "x >/tmp/dump && upload /tmp/dump; rm -f /tmp/dump",
        "cd /tmp && flock /tmp/lock php /var/www/cron.php mail",
        "cat <<-'END' >/srv/b/x\n\tsudo x >/etc/x\n\tEND\ntrue",
        "#!/usr/bin/python3\nmail = 1 > /etc/x\n",
        "case $1 in\nmail) x ;; esac; mail=1; x >/dev/tcp/db/5432 >&2",
        "find / -path /home -prune -o -print",
        "",
        "'",
        "\"\\",
        "$(",
        "x >",
        "<<",
        "`",
        "cd",
        "#!",
        "~",
    };
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++)
        assert_said((struct example){commands[i], NULL}, false, true);
}

static void test_long_commands(void **state)
{
    (void)state;
    struct buffer text;
    buffer_init(&text, 1 << 20);
    buffer_appendf(&text, "x >/srv/long/%0*d", COMMAND_WORD_SIZE, 0);
    assert_said((struct example){text.data, "[/srv/long"}, false, true);
    buffer_clear(&text);
    for (int i = 0; i < COMMAND_WORDS_MAX; i++)
        buffer_append_string(&text, "x ");
    buffer_append_string(&text, ">/etc/x");
    assert_said((struct example){text.data, NULL}, false, true);
    buffer_deinit(&text);
}

static void test_output(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"tar (child): /var/backups/e.tgz: Cannot open: Read-only file system\n", "[/var/backups"},
        {"/bin/sh: 1: cannot create /srv/x/log: Read-only file system", "[/srv/x"},
        {"x: //etc/cron.d/x: Read-only file system", "to /etc/cron.d/x"},
        {"x: /./etc/cron.d/x: Read-only file system", "to /etc/cron.d/x"},
        {"x: /srv//x/./: Read-only file system", "[/srv/x"},
        {"OSError: [Errno 30] Read-only file system: '/srv/x/log'", "[/srv/x"},
        {"/bin/sh: 1: cannot create log: Read-only file system", "most folders [root]"},
        {"sudo: The \"no new privileges\" flag is set, which prevents sudo from running as root.", "sudo needs rights"},
        {"postdrop: warning: mail_queue_enter: create file maildrop/1.2: Read-only file system", "sendmail needs"},
        {"1x-1z Failed to create directory \"/var/spool/exim4/input\": Read-only file system", "sendmail needs"},
        {"/bin/sh: 1: /home/ann/x: Permission denied", "hides /home/ann/x"},
        {"cat: /tmp/x: No such file or directory", "a /tmp of their own"},
        {"/bin/sh: 1: ping: Operation not permitted", "ping needs rights"},
        {"Error: stepping, attempt to write a readonly database (8)", "write to most folders"},
        {"Fatal: open /srv/restic/locks/1: read-only file system", "[/srv/restic/locks/1]"},
        {"touch: cannot touch '/media/cd/x': Read-only file system", NULL},
        {"cat: /etc/shadow: Permission denied\n/bin/sh: 1: sudo: not found", NULL},
        {"/tmp/script: line 3: x: No such file or directory", NULL},
        {"rsync: web:/home/x: Permission denied\nreading /home/x", NULL},
    };
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        assert_said(examples[i], true, true);
}

static void test_lookups_of_one_job(void **state)
{
    (void)state;
    struct sandbox sandbox;
    sandbox_init(&sandbox, mounts, true);
    for (int before = SANDBOX_LOOKUPS_MAX - 1; before <= SANDBOX_LOOKUPS_MAX; before++) {
        struct obstacles obstacles = {0};
        obstacles_in_command(&sandbox, "x /a:/b", NULL, NULL, &obstacles);
        for (int i = 2; i < before; i++)
            obstacles_in_variable(&sandbox, "/a", &obstacles);
        struct obstacles of_command = obstacles;
        obstacles_in_variable(&sandbox, "/home/ann", &obstacles);
        obstacles_in_command(&sandbox, "x /home/ann", NULL, NULL, &of_command);
        assert_int_equal(obstacles.of[OBSTACLE_HIDDEN].is_found, before < SANDBOX_LOOKUPS_MAX);
        assert_int_equal(of_command.of[OBSTACLE_HIDDEN].is_found, before < SANDBOX_LOOKUPS_MAX);
    }
    sandbox_deinit(&sandbox);
}

static void test_remedy(void **state)
{
    (void)state;
    static const struct {
        struct remedy remedy;
        const char *end;
    } examples[] = {
        {{"ann", "db", .job = "a"},
         "run on db: sudo chronos-setup allow-user ann && sudo chronosctl job update a --user ann"},
        {{"ann", "db", "a", .is_allowed = true}, "run on db: sudo chronosctl job update a --user ann"},
        {{"ann", "db", "a", .is_named = true}, "run on db: sudo chronos-setup allow-user ann"},
        {{"ann", "db", "a", .is_jobs_user = true},
         "gives each editor the account ann, run on db: sudo chronos-setup allow-user ann"},
        {{"ann", "db", "a", .is_named = true, .jobs_user = "ann"},
         "gives each editor the account ann, run on db: sudo chronos-setup allow-user ann"},
        {{"chronos-jobs", "db", "a", .is_named = true, .jobs_user = "ann"},
         "as chronos-jobs outside the sandbox, run on db: sudo chronos-setup allow-user chronos-jobs"},
        {{"ann", "db", "notifier:a", .needs_cwd = true}, "notifier set a --config '{\"cwd\":\"/\",\"user\":\"ann\"}'"},
        {{"ann", "db", .job = "a:trial-1"}, "\"user: ann\", and run on db: sudo chronos-setup allow-user ann"},
        {{"ann", "db", .is_allowed = true}, "\"user: ann\", which db allows"},
        {{"a;id", "db", .job = "a"}, "security.md"},
        {{"--inherited", "db", .job = "a"}, "security.md"},
        {{"ann", .job = "a"}, "security.md"},
    };
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        struct buffer out = {.limit = 4096};
        remedy_append(&examples[i].remedy, &out);
        assert_true(out.size >= strlen(examples[i].end));
        assert_string_equal(out.data + out.size - strlen(examples[i].end), examples[i].end);
        buffer_deinit(&out);
    }
}

static void test_paths_of_the_output_are_concealed(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"cat: /home/ann/secret: Permission denied", "hides /home from its jobs"},
        {"cat: /tmp/secret: No such file or directory", "a /tmp of their own"},
        {"x: /srv/secret/log: Read-only file system", "a folder that the output names"},
        {"x: /sys/secret/a: Read-only file system", "a folder that the output names"},
        {"x: /var/backups/secret.tgz: Read-only file system", "to /var/backups"},
        {"sh: /home/ann/work: Permission denied", "hides /home/ann/work from"},
    };
    struct sandbox sandbox;
    sandbox_init(&sandbox, mounts, true);
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        struct obstacles obstacles = {0};
        struct buffer out;
        buffer_init(&out, 4096);
        obstacles_in_output(&sandbox, (struct bytes){examples[i].text, strlen(examples[i].text)}, &obstacles);
        obstacles_conceal(&sandbox, "/home/ann/work >/var/backups/$NAME", &obstacles);
        for (int kind = 0; kind < OBSTACLE_KINDS; kind++)
            if (obstacles.of[kind].is_found)
                obstacle_describe(&sandbox, (enum obstacle_kind)kind, &obstacles, &out);
        if (out.size == 0 || strstr(out.data, examples[i].said) == NULL || strstr(out.data, "secret") != NULL)
            fail_msg("%s: \"%s\"", examples[i].text, out.size > 0 ? out.data : "");
        buffer_deinit(&out);
    }
    sandbox_deinit(&sandbox);
}

static void add_needed(void *arg, const struct command_use *use)
{
    if (use->is_needed && use->kind != USE_NAMED)
        buffer_appendf(arg, "%s ", use->path);
}

static void test_needed_at_start(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {"cd /a && ./b | gzip >c && ./d && e >f", "cd /a /a/b gzip /a/c e "},
        {"test -x /a && /a", "test "},
        {". /etc/profile; a", ". "},
        {"PATH=/a b", ""},
        {"a || b", "a "},
        {"f() { a; }; f", ""},
        {"#!/bin/bash\ntimeout 5 a", "/bin/bash timeout a "},
        {"timeout -s KILL 5 a", "timeout a "},
        {"timeout --new KILL 5 a", "timeout "},
        {"sudo -u ann a", "sudo "},
    };
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        struct buffer out;
        buffer_init(&out, 4096);
        command_uses_find(examples[i].text, &(struct command_reader){.found = add_needed, .arg = &out});
        assert_string_equal(out.size > 0 ? out.data : "", examples[i].said);
        buffer_deinit(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_access),
        cmocka_unit_test(test_remedy),
        cmocka_unit_test(test_mounts),
        cmocka_unit_test(test_too_many_mounts),
        cmocka_unit_test(test_obstacles),
        cmocka_unit_test(test_jobs_that_need_root),
        cmocka_unit_test(test_ordinary_commands),
        cmocka_unit_test(test_long_commands),
        cmocka_unit_test(test_output),
        cmocka_unit_test(test_needed_at_start),
        cmocka_unit_test(test_lookups_of_one_job),
        cmocka_unit_test(test_paths_of_the_output_are_concealed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
