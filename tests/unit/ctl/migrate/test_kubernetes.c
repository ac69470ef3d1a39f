/* CronJobs and the jobs that do the same. */
#include "migrate.h"

#include <stdio.h>

/* A CronJob with `spec` beside its schedule and `container` in its container; the function indents both. */
static struct migration cron_job(const char *schedule, const char *spec, const char *job, const char *container)
{
    char text[4096];
    (void)snprintf(
        text, sizeof text,
        "apiVersion: batch/v1\nkind: CronJob\nmetadata: {name: web}\nspec:\n  schedule: %s\n%s  jobTemplate:\n    "
        "spec:\n%s"
        "      template:\n        spec:\n          containers:\n          - name: web\n            image: web:1\n%s",
        schedule, spec, job, container);
    return migrated_manifests(text);
}

static void assert_job(struct migration migration, const char *name, const char *expected)
{
    assert_member(&migration, 0, name, expected);
    migration_deinit(&migration);
}

#define RUN "            command: [run]\n"

static void test_defaults(void **state)
{
    struct migration migration = cron_job("'0 3 * * *'", "", "", RUN);
    (void)state;
    assert_member(&migration, 0, "name", "\"web\"");
    assert_member(&migration, 0, "schedule", "\"0 3 * * *\"");
    assert_member(&migration, 0, "timezone", "\"UTC\"");
    assert_member(&migration, 0, "concurrency", "\"allow\"");
    assert_member(&migration, 0, "timeout", "\"365d\"");
    assert_member(&migration, 0, "dst_gap", "\"skip\"");
    assert_member(&migration, 0, "dst_overlap", "\"both\"");
    assert_member(&migration, 0, "missed_run_policy", "\"execute_one\"");
    assert_member(&migration, 0, "retry_policy",
                  "{\"max_attempts\":7,\"initial_interval\":\"10s\",\"max_interval\":\"6m\"}");
    assert_member(&migration, 0, "argv", "[\"run\"]");
    assert_member(&migration, 0, "enabled", "");
    assert_noted(&migration, "need the programs of the images");
    assert_contains(migration.jobs[0].comments.data, "# image: web:1");
    assert_noted(&migration, "without timeZone Kubernetes uses the clock of its control plane");
    migration_deinit(&migration);
}

static void test_spec(void **state)
{
    (void)state;
    assert_job(cron_job("'0 3 * * *'", "  timeZone: Asia/Jerusalem\n", "", RUN), "timezone", "\"Asia/Jerusalem\"");
    assert_job(cron_job("'CRON_TZ=Asia/Tokyo 0 3 * * *'", "", "", RUN), "timezone", "\"Asia/Tokyo\"");
    assert_job(cron_job("'CRON_TZ=Asia/Tokyo 0 3 * * *'", "", "", RUN), "schedule", "\"0 3 * * *\"");
    assert_job(cron_job("'0 3 */2 * 1'", "", "", RUN), "day_match", "\"any\"");
    assert_job(cron_job("'0 3 */2 * *'", "", "", RUN), "day_match", "");
    assert_job(cron_job("'0 3 * * *'", "  suspend: true\n", "", RUN), "enabled", "false");
    assert_job(cron_job("'0 3 * * *'", "  suspend: false\n", "", RUN), "enabled", "");
    assert_job(cron_job("'0 3 * * *'", "  concurrencyPolicy: Forbid\n", "", RUN), "concurrency", "\"forbid\"");
    assert_job(cron_job("'0 3 * * *'", "  concurrencyPolicy: Replace\n", "", RUN), "concurrency", "\"replace\"");
    assert_job(cron_job("'0 3 * * *'", "  startingDeadlineSeconds: 3600\n", "", RUN), "catchup_window", "\"1h\"");
    assert_job(cron_job("'0 3 * * *'", "  startingDeadlineSeconds: 5\n", "", RUN), "catchup_window", "\"10s\"");
    assert_job(cron_job("'0 3 * * *'", "", "      activeDeadlineSeconds: 90\n", RUN), "timeout", "\"1m30s\"");
    assert_job(cron_job("'0 3 * * *'", "", "      backoffLimit: 0\n", RUN), "retry_policy", "{\"max_attempts\":1}");
    /* Limited to the maximum of a job. */
    assert_job(cron_job("'0 3 * * *'", "  startingDeadlineSeconds: 2147483647\n", "", RUN), "catchup_window",
               "\"3650d\"");
    assert_job(cron_job("'0 3 * * *'", "", "      activeDeadlineSeconds: 9223372036854775807\n", RUN), "timeout",
               "\"365d\"");
    assert_job(cron_job("'0 3 * * *'", "", "      backoffLimit: 2147483647\n", RUN), "retry_policy",
               "{\"max_attempts\":100,\"initial_interval\":\"10s\",\"max_interval\":\"6m\"}");
    assert_job(cron_job("'0 3 * * *'", "", "", RUN "            workingDir: /srv\n"), "cwd", "\"/srv\"");
    struct migration migration = cron_job("'0 3 * * *'", "  concurrencyPolicy: Forbid\n", "      completions: 3\n",
                                          RUN "            resources: {limits: {cpu: 1}}\n");
    assert_warned(&migration, 0, "under Forbid Kubernetes starts a run that it held back");
    assert_warned(&migration, 0, "Kubernetes runs several pods");
    assert_warned(&migration, 0, "left out of the container: resources");
    migration_deinit(&migration);
}

static void test_schedules(void **state)
{
    static const struct {
        const char *schedule, *expected;
    } cases[] = {
        {"'*/1 * * * *'", "\"* * * * *\""},
        {"'0 0 */1 * 1'", "\"0 0 * * 1\""}, /* a star with a step of 1 counts as a star */
        {"'0 0 */2 * 1'", "\"0 0 */2 * 1\""},
        {"'0 0 ? * MON-FRI'", "\"0 0 * * MON-FRI\""},
        {"'5/20 * * * *'", "\"5/20 * * * *\""},
        {"'*/90 * * * *'", "\"0 * * * *\""},
        {"'0 3 1,,2 * *'", "\"0 3 1,2 * *\""},
        {"'@daily'", "\"@daily\""},
        {"'@every 90m'", "\"@every 90m\""},
    };
    static const char *const refused[] = {
        "'0 0 * * 7'", "'0 0 * * * *'", "'0 22-4 * * *'",         "'0 0 30 2 *'", "'@reboot'",
        "'@every 1d'", "'0 , * * *'",   "{{ .Values.schedule }}", "''",           "'{{ .Values.schedule }}'"};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_job(cron_job(cases[i].schedule, "", "", RUN), "schedule", cases[i].expected);
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        struct migration migration = cron_job(refused[i], "", "", RUN);
        assert_int_equal(migration.count, 0);
        assert_int_equal(migration.left_out, 1);
        assert_warned(&migration, -1, "left out: web: ");
        migration_deinit(&migration);
    }
}

static void test_command(void **state)
{
    (void)state;
    assert_job(
        cron_job("'@daily'", "", "",
                 "            command: [python, manage.py]\n            args: [\"a b\", \"it's\", '$HOME', '']\n"),
        "argv", "[\"python\",\"manage.py\",\"a b\",\"it's\",\"$HOME\",\"\"]");
    assert_job(cron_job("'@daily'", "", "",
                        "            command: [/bin/sh, -c]\n            args: ['a && b $$HOME $(date)']\n"),
               "command", "\"a && b $HOME $(date)\"");
    assert_job(cron_job("'@daily'", "", "", "            command: [/bin/bash, -c, 'source x']\n"), "argv",
               "[\"/bin/bash\",\"-c\",\"source x\"]");
    assert_job(cron_job("'@daily'", "", "", "            args: [x]\n"), "enabled", "false");
    assert_job(cron_job("'@daily'", "", "", ""), "enabled", "false");
    struct migration migration = cron_job("'@daily'", "", "", "            args: [x]\n");
    assert_warned(&migration, 0, "the manifest does not say what the image web:1 runs");
    migration_deinit(&migration);
}

static void test_environment(void **state)
{
    static const char container[] =
        "            command: [run, '--db=$(URL)', '$(date)', '$$(URL)']\n            env:\n"
        "            - {name: HOST, value: db}\n"
        "            - {name: PASS, valueFrom: {secretKeyRef: {name: web, key: pass}}}\n"
        "            - {name: MODE, valueFrom: {configMapKeyRef: {name: web, key: mode}}}\n"
        "            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}\n"
        "            - {name: URL, value: 'pg://$(PASS)@$(HOST)/$(LATER)$$'}\n"
        "            - {name: LATER, value: '08'}\n"
        "            envFrom: [{secretRef: {name: more}}]\n";
    struct migration migration = cron_job("'@daily'", "", "", container);
    (void)state;
    assert_member(&migration, 0, "env",
                  "{\"HOST\":\"db\",\"PASS\":\"${file:/etc/chronos/secrets/web/pass}\",\"MODE\":\"${file:/etc/chronos/"
                  "secrets/_configmaps/web/mode}\","
                  "\"URL\":\"pg://${file:/etc/chronos/secrets/web/pass}@db/$(LATER)$\",\"LATER\":\"08\"}");
    assert_member(&migration, 0, "command", "\"exec run --db=\\\"$URL\\\" '$(date)' '$(URL)'\"");
    assert_warned(&migration, 0, "PASS comes from the secret web");
    assert_warned(&migration, 0, "POD is left out");
    assert_warned(&migration, 0, "the variables of the secret more are not in the manifest");
    migration_deinit(&migration);
}

/* Kubernetes has no secret references in text, but the references of the job must work. */
static void test_literal_references(void **state)
{
    static const char container[] =
        "            command: [run]\n            env:\n"
        "            - {name: A, value: '${env:X} ${HOME} $${file:/x}'}\n"
        "            - {name: B, value: '$(A)'}\n"
        "            - {name: C, value: '{env:X}'}\n            - {name: D, value: '$$$(C)'}\n"
        "            - {name: P, valueFrom: {secretKeyRef: {name: web, key: p}}}\n"
        "            - {name: U, value: 'db://$(P)@${env:X}'}\n";
    (void)state;
    assert_job(cron_job("'@daily'", "", "", container), "env",
               "{\"A\":\"$${env:X} ${HOME} $${file:/x}\",\"B\":\"$${env:X} ${HOME} $${file:/x}\",\"C\":\"{env:X}\","
               "\"D\":\"$${env:X}\",\"P\":\"${file:/etc/chronos/secrets/web/p}\","
               "\"U\":\"db://${file:/etc/chronos/secrets/web/p}@$${env:X}\"}");
}

static void test_containers(void **state)
{
    const char *more = RUN
        "          - name: proxy\n            image: proxy:1\n          initContainers:\n          - name: migrate\n";
    struct migration migration = cron_job("'@daily'", "", "", more);
    (void)state;
    assert_member(&migration, 0, "argv", "[\"run\"]");
    assert_warned(&migration, 0, "the container proxy runs beside this one");
    assert_warned(&migration, 0, "the container migrate runs before this one");
    migration_deinit(&migration);
}

#define SMALL(name, space)                                                                                             \
    "kind: CronJob\nmetadata: {name: " name ", namespace: " space                                                      \
    "}\nspec: {schedule: '@daily', jobTemplate: {spec: {template: {spec: {containers: "                                \
    "[{command: [x]}]}}}}}\n"

static void test_files(void **state)
{
    struct migration migration =
        migrated_manifests("# a chart\n---\nkind: Secret\n---\n" SMALL("a", "x") "---\n" SMALL("a", "y") "--- # end\n");
    (void)state;
    assert_member(&migration, 0, "name", "\"a\"");
    assert_member(&migration, 1, "name", "\"y-a\"");
    assert_warned(&migration, -1, "ignored 1 resource other than CronJobs");
    assert_contains(migration.warnings.data, "file:9: y-a: ");
    migration_deinit(&migration);

    migration = migrated_manifests("kind: List\nitems:\n- kind: Service\n- {kind: CronJob, metadata: {name: b}, spec: "
                                   "{schedule: '@daily', jobTemplate: "
                                   "{spec: {template: {spec: {containers: [{command: [x]}]}}}}}}\n");
    assert_member(&migration, 0, "name", "\"b\"");
    migration_deinit(&migration);

    /* Anchors and merge keys. */
    migration = migrated_manifests(
        "kind: CronJob\nmetadata: &m {name: c, labels: {app: web, mode: '0644'}}\nstatus: &base {schedule: '@daily', suspend: "
        "true}\n"
        "spec: {<<: *base, suspend: false, jobTemplate: {spec: {template: {spec: {containers: [{command: [x]}]}}}}}\n");
    assert_member(&migration, 0, "schedule", "\"@daily\"");
    assert_member(&migration, 0, "enabled", "");
    assert_member(&migration, 0, "tags", "{\"app\":\"web\",\"mode\":\"0644\"}");
    migration_deinit(&migration);
}

/* Members that are added to each part of a CronJob, each with a comma behind it. */
struct parts {
    const char *top, *metadata, *spec, *job, *pod, *container;
    const char *command; /* NULL: [run] */
};

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static struct migration with(struct parts parts)
{
    char text[4096];
    (void)snprintf(text, sizeof text,
                   "{%s kind: CronJob, metadata: {%s name: web}, spec: {%s schedule: '0 3 * * *', timeZone: UTC, "
                   "jobTemplate: {spec: {%s template: {spec: {%s containers: [{command: %s, %s name: web}]}}}}}}",
                   or_empty(parts.top), or_empty(parts.metadata), or_empty(parts.spec), or_empty(parts.job),
                   or_empty(parts.pod), parts.command != NULL ? parts.command : "[run]", or_empty(parts.container));
    return migrated_manifests(text);
}

struct warning_case {
    struct parts parts;
    const char *warning;
};

static void assert_cases(const struct warning_case *cases, size_t count, const char *enabled)
{
    for (size_t i = 0; i < count; i++) {
        struct migration migration = with(cases[i].parts);
        assert_int_equal(migration.count, 1);
        assert_warned(&migration, 0, cases[i].warning);
        assert_member(&migration, 0, "enabled", enabled);
        migration_deinit(&migration);
    }
}

#define SECRET(name) "{name: " name ", valueFrom: {secretKeyRef: {name: db, key: url}}}"

static void test_what_disables_a_job(void **state)
{
    static const struct warning_case cases[] = {
        {{.top = "apiVersion: batch.volcano.sh/v1alpha1,"}, "apiVersion is \"batch.volcano.sh/v1alpha1\""},
        {{.top = "new: 1,"}, "disabled: the command may depend on what is left out: new"},
        {{.metadata = "deletionTimestamp: x,"}, "left out: metadata.deletionTimestamp"},
        {{.metadata = "labels: {a: 1},"}, "metadata.labels.a is 1, which is not text"},
        {{.spec = "suspended: true,"}, "left out: spec.suspended"},
        {{.spec = "suspend: 'true',"}, "spec.suspend is \"true\", which is not true or false"},
        {{.spec = "suspend: tRue,"}, "which is not true or false"},
        {{.spec = "concurrencyPolicy: forbid,"}, "concurrencyPolicy is \"forbid\", which is not an allowed value"},
        {{.spec = "startingDeadlineSeconds: -1,"}, "is -1, which is not an allowed value"},
        {{.job = "activeDeadlineSeconds: 20m,"}, "activeDeadlineSeconds of the Job is \"20m\", which is not a number"},
        {{.job = "activeDeadlineSeconds: 0,"}, "each Job fails at once"},
        {{.job = "backoffLimit: 1.5,"}, "is 1.5, which is not an allowed value"},
        {{.job = "parallelism: 0,"}, "Kubernetes runs no pod"},
        {{.job = "parallelism: 2,"}, "Kubernetes runs several pods"},
        {{.job = "completionMode: Indexed,"}, "of the Job: completionMode"},
        {{.job = "suspend: true,"}, "each Job is suspended"},
        {{.pod = "restartPolicy: Always,"}, "restartPolicy of the pod is \"Always\""},
        {{.pod = "securityContext: {runAsUser: 0},"}, "of the pod: securityContext.runAsUser"},
        {{.pod = "initContainers: [{name: a}],"}, "disabled: the container a runs before"},
        {{.pod = "initContainers: {name: a},"}, "is an object, which is not a list"},
        {{.container = "volumeMounts: [{name: a}],"}, "of the container: volumeMounts"},
        {{.container = "args: x,"}, "args of the container is \"x\", which is not a list"},
        {{.container = "args: [.inf],"}, "is .inf, which is not text"},
        {{.container = "args: [5],"}, "args.0 of the container is 5, which is not text"},
        {{.container = "args: [\"a\\0b\"],"}, "is binary data"},
        {{.container = "args: [!!binary aGk=],"}, "is binary data"},
        {{.container = "args: [{{ .Values.x }}],"}, "is a template"},
        {{.container = "<<: x,"}, "a merge (<<) of something other than objects"},
        {{.container = "'<<': {args: [x]},"}, "of the container: <<"},
        {{.container = "workingDir: srv,"}, "\"srv\" is not an absolute path"},
        {{.container = "env: [A=b],"}, "env.0 of the container is \"A=b\", which is not an object"},
        {{.container = "env: [{name: A, values: b}],"}, "of the container: env.0.values"},
        {{.container = "env: [{name: A, value: b, valueFrom: {a: b}}],"}, "of the container: env.0.valueFrom"},
        {{.container = "env: [{name: A, valueFrom: {resourceFieldRef: {resource: x}}}],"}, "disabled: A is left out"},
        {{.container = "env: [{name: A, valueFrom: {secretKeyRef: {name: '..', key: x}}}],"}, "A is left out"},
        {{.container = "env: [{name: TRACEPARENT}, {value: x}],"}, "or number: \"TRACEPARENT\", \"\""},
        {{.container = "env: [" SECRET("A") ", {name: B, value: '$$$(A)'}],"}, "B has \"$\" before a reference"},
        {{.container = "envFrom: [{configMapRef: {name: a}}],"}, "disabled: the variables of the config map a"},
        {{.container = "envFrom: [{other: {name: a}}],"}, "of the container: envFrom.0"},
        {{.container = "env: [" SECRET("a.b") "], args: [$(a.b)],"}, "drops or changes the variable a.b"},
        {{.container = "env: [" SECRET("A") ", {name: IFS}], args: [$(A)],"}, "drops or changes the variable IFS"},
        {{.command = "[psql, $(DB_SERVICE_HOST)]"}, "may replace $(DB_SERVICE_HOST)"},
        {{.command = "[sh, -ec, 'rm -rf ${APP_HOME}/tmp']"}, "the command reads $APP_HOME"},
        {{.command = "[bin/run]"}, "set `cwd`"},
        {{.command = "[sh, -c, 'find . -delete']"}, "set `cwd`"},
        {{.command = "[sh, -c, 'rm -rf cache tmp']"}, "set `cwd`"},
        {{.command = "[python3, manage.py, x]"}, "set `cwd`"},
        {{.command = "[python3, -u, -m, app]"}, "set `cwd`"},
        {{.command = "[node, dist/cron]"}, "set `cwd`"},
        {{.command = "[php, artisan, x]"}, "set `cwd`"},
        {{.command = "[find, cache, -mtime, '+7', -print]"}, "\"cache\" depends on the working directory"},
        {{.command = "[bash, -c, '. /app/env; a $X']"}, "reads $X"},
        {{.command = "[npm, run, x]"}, "set `cwd`"},
        {{.command = "[sh, -c, 'echo x > out.txt']"}, "set `cwd`"},
        {{.command = "[psql, -f, a.sql]"}, "set `cwd`"},
        {{.command = "[bash, -euo, pipefail, -c, '(cd /a; b); rm *']"}, "set `cwd`"},
        {{.command = "[curl, 'http://api.prod.svc.cluster.local']"}, "address inside the Kubernetes"},
        {{.command = "[curl, 'http://api:80/x']"}, "address inside the Kubernetes"},
        {{.command = "[psql, -h, db.prod.svc]"}, "address inside the Kubernetes"},
        {{.command = "[kubectl, get, pods]"}, "service account"},
        {{.command = "[sh, -c, 'rm -rf /tmp/* /var/cache/app']"}, "writes or deletes in the container"},
        {{.command = "[sh, -c, 'cd /; rm -r tmp']"}, "writes or deletes in the container"},
        {{.command = "[sh, -c, 'rm -rf \"$D\"/*']", .container = "env: [{name: D}],"}, "writes or deletes"},
        {{.command = "[sh, -c, 'rm -rf ~/.cache']", .container = "env: [{name: HOME}],"}, "writes or deletes"},
        {{.command = "[sh, -c, 'cd $1; rm x']", .container = "workingDir: /srv,"}, "writes or deletes"},
        {{.command = "[rm, $(A)]", .container = "workingDir: /srv, env: [" SECRET("A") "],"}, "writes or deletes"},
        {{.command = "[sh, -c, 'find /var/log -exec rm {} +']"}, "writes or deletes"},
        {{.command = "[find, /a, -exec, sh, -c, 'rm /a/b', ';']"}, "writes or deletes"},
        {{.command = "[sh, -c, 'ls /a | xargs rm -f']"}, "writes or deletes"},
        {{.command = "[sh, -c, 'ls /a | xargs -I {} /bin/rm {}']"}, "writes or deletes"},
        {{.command = "[sh, -c, 'x=$(kubectl get pods)']"}, "service account"},
        {{.command = "[sh, -c, 'echo `rm /a`']"}, "writes or deletes"},
        {{.command = "[sh, -c, 'a $(b $(c $(d x)))']"}, "too long or too nested"},
        {{.command = "[sh, -c, 'PATH=$PATH:/app/bin report']"}, "reads $PATH"},
        {{.command = "[sh, -c, 'ls ~/a']"}, "reads $HOME"},
        {{.command = "[find, /tmp, -delete]"}, "writes or deletes in the container"},
        {{.command = "[sh, -c, \"bash -c 'a $X'\"]"}, "reads $X"},
        {{.command = "[sh, -c, \"a <<E\\n'$X'\\nE\"]"}, "reads $X"},
        {{.container = "env: [{name: DB, value: 'postgres://a:b@db/x'}],"}, "DB has an address inside"},
        {{.command = "['']"}, "the command is empty"},
    };
    (void)state;
    assert_cases(cases, sizeof cases / sizeof *cases, "false");
}

static void test_words_behind_the_limit(void **state)
{
    char container[2200] = "            command: [sh, -c, 'echo";
    size_t size = strlen(container);
    (void)state;
    for (int i = 0; i < 1000; i++, size += 2)
        memcpy(container + size, " a", 2);
    (void)snprintf(container + size, sizeof container - size, "; rm /a']\n");
    assert_job(cron_job("'0 3 * * *'", "", "", container), "enabled", "false");
}

static void test_what_is_only_named(void **state)
{
    static const struct warning_case cases[] = {
        {{.metadata = "annotations: {a: b},"}, "left out: metadata.annotations.a"},
        {{.metadata = "labels: {'a b': c},"}, "cannot have these tags: \"a b\""},
        {{.spec = "failedJobsHistoryLimit: 5,"}, "left out: spec.failedJobsHistoryLimit"},
        {{.spec = "startingDeadlineSeconds: 0,"}, "startingDeadlineSeconds is below 10"},
        {{.job = "ttlSecondsAfterFinished: 0,"}, "left out of the Job: ttlSecondsAfterFinished"},
        {{.job = "backoffLimit: 100,"}, "backoffLimit is above 99"},
        {{.job = "activeDeadlineSeconds: 60,"}, "limits all attempts together"},
        {{.pod = "activeDeadlineSeconds: 2147483647,"}, "above 365d, the most that timeout can be"},
        {{.pod = "terminationGracePeriodSeconds: 300, volumes: [{name: a}],"},
         ": terminationGracePeriodSeconds, volumes"},
        {{.container = "securityContext: {privileged: false},"}, "of the container: securityContext.privileged"},
        {{.container = "env: [{name: A, valueFrom: {secretKeyRef: {name: a, key: b, optional: true}}}],"},
         "the file is not optional"},
    };
    (void)state;
    assert_cases(cases, sizeof cases / sizeof *cases, "");
}

/* The first has the defaults of `kubectl get -o yaml`. */
static void test_what_gets_no_warning(void **state)
{
    static const struct parts cases[] = {
        {.top = "apiVersion: batch/v1, status: {lastScheduleTime: x},",
         .metadata = "annotations: {kubectl.kubernetes.io/last-applied-configuration: x}, creationTimestamp: x, "
                     "generation: 1, namespace: default, resourceVersion: '70', uid: x, managedFields: [{manager: x}],",
         .spec = "concurrencyPolicy: Allow, failedJobsHistoryLimit: 1, successfulJobsHistoryLimit: 3, suspend: false,",
         .pod = "dnsPolicy: ClusterFirst, restartPolicy: Never, schedulerName: default-scheduler, securityContext: {}, "
                "terminationGracePeriodSeconds: 30,",
         .container = "imagePullPolicy: Always, resources: {}, terminationMessagePath: /dev/termination-log, "
                      "terminationMessagePolicy: File,"},
        {.job = "completions: 1, parallelism: 1,", .container = "volumeMounts: [], env: , resources: {limits: {}},"},
        {.command = "[sh, -c, 'cd /srv; for f in *; do echo $f $A $1 $RANDOM; done']",
         .container = "env: [{name: A}],"},
        {.metadata = "annotations: {meta.helm.sh/release-name: a},"},
        {.command = "[sh, -c, \"df | awk '{print $NF}' >/dev/null\"]"},
        {.command = "[sh, -c, 'd=$(date +%F); echo $d $((2 * 3)) a.svc.b; wget -O - https://a.example']"},
        {.command = "[psql, -c, 'SELECT * FROM t']"},
        {.command = "[python3, /app/manage.py, x, 'https://a.example/b.json', 's3://b/c']"},
        {.command = "[sh, -c, 'cd /app && npm run x; find /a -mtime +7 -type f']"},
        {.command = "[./run, $HOME]", .container = "workingDir: /srv,"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct migration migration = with(cases[i]);
        assert_string_equal(migration.warnings.size > 0 ? migration.warnings.data : "", "");
        assert_member(&migration, 0, "enabled", "");
        migration_deinit(&migration);
    }
}

/* An API server reads these values alike: tests/kubernetes/check_migrate.py. */
static void test_yaml_of_kubernetes(void **state)
{
    static const char *const suspended[] = {"suspend: True,", "suspend: yes,", "suspend: ON,", "suspend: y,",
                                            "suspend: !!bool 'yes',"};
    static const char *const eight[] = {"backoffLimit: 010,",  "backoffLimit: 08,",  "backoffLimit: 0x8,",
                                        "backoffLimit: 0o10,", "backoffLimit: +8_,", "backoffLimit: 0.8e1,"};
    (void)state;
    for (size_t i = 0; i < sizeof suspended / sizeof *suspended; i++) {
        struct migration migration = with((struct parts){.spec = suspended[i]});
        assert_not_warned(&migration, "suspend");
        assert_job(migration, "enabled", "false");
    }
    assert_job(with((struct parts){.spec = "suspend: Off,"}), "enabled", "");
    for (size_t i = 0; i < sizeof eight / sizeof *eight; i++)
        assert_job(with((struct parts){.job = eight[i]}), "retry_policy",
                   "{\"max_attempts\":9,\"initial_interval\":\"10s\",\"max_interval\":\"6m\"}");
    struct migration migration =
        with((struct parts){.command = "[&a a, &a !!str 5, *a, null, 2027-01-01, 1:30, -, -e]"});
    assert_member(&migration, 0, "enabled", "");
    assert_job(migration, "argv", "[\"a\",\"5\",\"5\",\"\",\"2027-01-01\",\"1:30\",\"-\",\"-e\"]");
    assert_job(with((struct parts){.command = "[\"\\ud83d\\udc69\", \"\\\\ud83d\"]"}), "argv",
               "[\"\xf0\x9f\x91\xa9\",\"\\\\ud83d\"]");
    assert_job(with((struct parts){.command = "[sleep, 010]"}), "argv", "[\"sleep\",\"010\"]");
    assert_job(with((struct parts){.container = "<<: [{command: [b]}, {command: [c]}],"}), "argv", "[\"b\"]");
}

static void test_expansion(void **state)
{
    char command[512], expected[512];
    (void)state;
    (void)snprintf(command, sizeof command, "[sh, -ec, 'old=$(%0300d); rm -rf /backups/$old']", 0);
    (void)snprintf(expected, sizeof expected, "[\"sh\",\"-ec\",\"old=$(%0300d); rm -rf /backups/$old\"]", 0);
    assert_job(with((struct parts){.command = command}), "argv", expected);
    assert_job(with((struct parts){.command = "[sh, -c, \"echo '$(DB)' $(my.var)\"]",
                                   .container = "env: [{name: DB, value: a}, {name: my.var, value: b}],"}),
               "command", "\"echo 'a' b\"");
    assert_job(with((struct parts){.command = "[sh, -c, 'echo $(DB) x']", .container = "env: [" SECRET("DB") "],"}),
               "command", "\"exec sh -c 'echo '\\\"$DB\\\"' x'\"");
    assert_job(
        with((struct parts){.metadata = "namespace: staging,",
                            .container = "env: [" SECRET("A") ", {name: B, valueFrom: {fieldRef: {apiVersion: v1, "
                                                              "fieldPath: metadata.namespace}}}],"}),
        "env", "{\"A\":\"${file:/etc/chronos/secrets/staging/db/url}\",\"B\":\"staging\"}");
    assert_job(with((struct parts){.container = "workingDir: '/$(A)/${env:A}', env: [{name: A}],"}), "cwd",
               "\"/$(A)/$${env:A}\"");
    assert_job(with((struct parts){.job = "activeDeadlineSeconds: 60,", .pod = "activeDeadlineSeconds: 30,"}),
               "timeout", "\"30s\"");
    assert_job(cron_job("'TZ=Asia/Tokyo 0 3 * * *'", "  timeZone: UTC\n", "", RUN), "timezone", "\"Asia/Tokyo\"");
}

static void test_no_yaml(void **state)
{
    struct migration migration =
        migrated_manifests("kind: CronJob\nspec:\n  schedule: */15 * * * *\n---\n" SMALL("a", "x"));
    (void)state;
    assert_int_equal(migration.count, 1);
    assert_int_equal(migration.left_out, 1);
    assert_warned(&migration, -1, "a value that begins with \"*\" needs quotes");
    assert_contains(migration.warnings.data, "file:3: ");
    migration_deinit(&migration);

    migration = migrated_manifests("kind: CronJob\nspec:\n  schedule: {{ .Values.schedule }}\n  {{- if .x }}\n");
    assert_warned(&migration, -1, "this is a template: render it first");
    migration_deinit(&migration);

    migration = migrated_manifests("{\"kind\": \"Service\"}\n{\"kind\": \"CronJob\"}\n");
    assert_int_equal(migration.left_out, 1);
    migration_deinit(&migration);

    migration = migrated_manifests("kind: CronJob\nkind: Job\n");
    assert_warned(&migration, -1, "kind is repeated in the same object; the last one counts");
    migration_deinit(&migration);

    migration = migrated_manifests("a: &a [x, x, x, x, x, x, x, x, x, x]\nb: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a, "
                                   "*a]\nc: &c [*b, *b, *b, *b, *b, *b, *b, *b, "
                                   "*b, *b]\nd: &d [*c, *c, *c, *c, *c, *c, *c, *c, *c, *c]\ne: &e [*d, *d, *d, *d, "
                                   "*d, *d, *d, *d, *d, *d]\nf: [*e, *e, *e, "
                                   "*e]\n");
    assert_warned(&migration, -1, "it has more than");
    migration_deinit(&migration);
}

/* --- the form that keeps the pod --- */

static struct migration pod_job(const char *metadata, const char *job, const char *pod, const char *container,
                                struct kube_options options)
{
    char text[4096];
    (void)snprintf(
        text, sizeof text,
        "{kind: CronJob, metadata: {%s name: web}, spec: {schedule: '0 3 * * *', timeZone: UTC, jobTemplate: "
        "{spec: {%s template: {metadata: {creationTimestamp: null}, spec: {%s containers: [{%s name: a, image: i}]}}}}}}",
        metadata, job, pod, container);
    return migrated_manifests_with(text, options);
}

static const struct kube_options in_batch = {.space = "batch"};

static void test_form(void **state)
{
    (void)state;
    assert_job(pod_job("", "", "", "args: [a],", in_batch), "executor", "\"kubernetes\"");
    assert_job(pod_job("", "", "", "command: [],", in_batch), "executor", "\"kubernetes\"");
    assert_job(pod_job("", "", "", "command: [a],", in_batch), "executor", "\"shell\"");
    assert_job(pod_job("", "", "", "command: [a],", (struct kube_options){.form = KUBE_FORM_POD}), "executor",
               "\"kubernetes\"");
    assert_job(pod_job("", "", "", "", (struct kube_options){.form = KUBE_FORM_COMMAND}), "enabled", "false");
}

static void test_whole_template(void **state)
{
    struct migration migration =
        pod_job("namespace: own, uid: u,", "backoffLimit: 2, activeDeadlineSeconds: 90,",
                "activeDeadlineSeconds: 30, serviceAccountName: sa, hostPID: no, new: {mode: 0644, emptyDir: {}},", "",
                in_batch);
    (void)state;
    assert_member(
        &migration, 0, "config",
        "{\"namespace\":\"own\",\"pod_template\":{\"spec\":{\"activeDeadlineSeconds\":30,\"serviceAccountName\":"
        "\"sa\",\"hostPID\":false,\"new\":{\"mode\":420,\"emptyDir\":{}},\"containers\":[{\"name\":\"a\",\"image\":\"i\"}]}}}");
    assert_member(&migration, 0, "timeout", "\"1m30s\"");
    assert_member(&migration, 0, "tags", "{\"kubernetes-cronjob\":\"own/web\",\"kubernetes-uid\":\"u\"}");
    assert_member(&migration, 0, "enabled", "");
    assert_noted(&migration, "{namespaces: [\"own\"], service_accounts: [\"own/sa\"]}");
    assert_not_warned(&migration, "left out");
    migration_deinit(&migration);
}

static struct migration labelled_job(const char *labels)
{
    char text[1024];
    (void)snprintf(text, sizeof text,
                   "{kind: CronJob, metadata: {name: web}, spec: {schedule: '0 3 * * *', timeZone: UTC, jobTemplate: "
                   "{metadata: {labels: {%s}}, spec: {template: {spec: {containers: [{name: a, image: i}]}}}}}}",
                   labels);
    return migrated_manifests_with(text, in_batch);
}

static void test_labels_of_the_job(void **state)
{
    struct migration migration =
        labelled_job("kueue.x-k8s.io/queue-name: q, a: '', app.kubernetes.io/managed-by: Helm");
    (void)state;
    assert_member(&migration, 0, "config",
                  "{\"namespace\":\"batch\",\"labels\":{\"kueue.x-k8s.io/queue-name\":\"q\",\"a\":\"\"},"
                  "\"pod_template\":{\"spec\":{\"containers\":[{\"name\":\"a\",\"image\":\"i\"}]}}}");
    assert_not_warned(&migration, "left out");
    assert_job(migration, "enabled", "");
    assert_job(labelled_job("chronos.dev/run: a"), "enabled", "");
    assert_job(labelled_job("a: '${var:A}'"), "enabled", "false");
    assert_job(labelled_job("a: 1"), "enabled", "false");
}

static void test_what_a_pod_job_names(void **state)
{
    static const struct {
        const char *job, *pod, *container, *warning, *enabled;
    } cases[] = {
        {"", "restartPolicy: OnFailure,", "", "each retry has a new pod", ""},
        {"podFailurePolicy: {rules: [x]},", "", "", "left out of the Job: podFailurePolicy", ""},
        {"", "restartPolicy: Always,", "", "restartPolicy of the pod is \"Always\"", "false"},
        {"completions: 2,", "", "", "Kubernetes runs several pods (completions, parallelism), Chronos one pod",
         "false"},
        {"managedBy: x,", "", "", "of the Job: managedBy", "false"},
        {"", "", "args: [5],", "spec.containers.0.args.0 of the pod template is not text", "false"},
        {"", "", "args: [{{ .Values.x }}],", "is left out: it is a template", "false"},
        {"", "", "args: ['********'],", "stands for a stored secret", "false"},
        {"", "priority: .inf,", "", "spec.priority of the pod template is left out: it is .inf", "false"},
        {"", "", "workingDir: '/${env:A}',", "workingDir of the pod template has text such as", "false"},
        {"", "", "args: ['$(echo ${var:A})'],", "args.0 of the pod template has text such as", "false"},
        {"", "nodeSelector: {'${var:A}': b},", "", "refuses a reference in a name", "false"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct migration migration = pod_job("", cases[i].job, cases[i].pod, cases[i].container, in_batch);
        assert_warned(&migration, 0, cases[i].warning);
        assert_job(migration, "enabled", cases[i].enabled);
    }
}

static void test_what_cannot_be_a_pod_job(void **state)
{
    static const char *const pods[] = {"a: [[[[[[[[[[[]]]]]]]]]]],", "serviceAccountName: A B,",
                                       "initContainers: [{image: i}],", "initContainers: [{name: b, env: x}],"};
    (void)state;
    assert_job(pod_job("", "", "a: [[[[[[[[[[]]]]]]]]]],", "", in_batch), "enabled", "");
    for (size_t i = 0; i < sizeof pods / sizeof *pods; i++) {
        struct migration migration = pod_job("", "", pods[i], "", in_batch);
        assert_int_equal(migration.count, 0);
        assert_int_equal(migration.left_out, 1);
        migration_deinit(&migration);
    }
}

static void test_start_at(void **state)
{
    const struct kube_options options = {.start_at = "2030-01-01T00:00:00Z"};
    (void)state;
    assert_job(pod_job("", "", "", "", options), "start_at", "\"2030-01-01T00:00:00Z\"");
    assert_job(pod_job("annotations: {chronos.dev/suspended-for: job_1},", "", "", "", options), "start_at", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_spec),
        cmocka_unit_test(test_schedules),
        cmocka_unit_test(test_command),
        cmocka_unit_test(test_environment),
        cmocka_unit_test(test_literal_references),
        cmocka_unit_test(test_containers),
        cmocka_unit_test(test_files),
        cmocka_unit_test(test_no_yaml),
        cmocka_unit_test(test_what_disables_a_job),
        cmocka_unit_test(test_words_behind_the_limit),
        cmocka_unit_test(test_what_is_only_named),
        cmocka_unit_test(test_what_gets_no_warning),
        cmocka_unit_test(test_yaml_of_kubernetes),
        cmocka_unit_test(test_expansion),
        cmocka_unit_test(test_form),
        cmocka_unit_test(test_whole_template),
        cmocka_unit_test(test_labels_of_the_job),
        cmocka_unit_test(test_what_a_pod_job_names),
        cmocka_unit_test(test_what_cannot_be_a_pod_job),
        cmocka_unit_test(test_start_at),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
