/* The pure parts of the Kubernetes executor: rules, config, manifest and verdicts. JSON is written with ' for ". */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "client/request.h"
#include "config.h"
#include "json_build.h"
#include "manifest.h"
#include "verdict.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

enum { TEXT_SIZE = 8192, PARAMS_MAX = 8 };

static cJSON *parse(const char *format, ...) __attribute__((format(printf, 1, 2)));

static cJSON *parse(const char *format, ...)
{
    char text[TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    assert_in_range(vsnprintf(text, sizeof(text), format, arguments), 1, sizeof(text) - 1);
    va_end(arguments);
    for (char *at = text; (at = strchr(at, '\'')) != NULL;) {
        *at = '"';
    }
    cJSON *json = cJSON_Parse(text);
    assert_non_null(json);
    return json;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("\"%s\" lacks \"%s\"", text, part);
    }
}

static void assert_json(const cJSON *found, const char *expected)
{
    cJSON *wanted = parse("%s", expected);

    if (!cJSON_Compare(found, wanted, true)) {
        fail_msg("%s is not %s", cJSON_PrintUnformatted(found), expected);
    }
    cJSON_Delete(wanted);
}

/* --- rules --- */

static int32_t config_string(const struct chronos_host *host, const char *key, const char **out)
{
    const cJSON *value = json_member(host->data, key);

    if (value == NULL) {
        return CHRONOS_NOTFOUND;
    }
    *out = value->valuestring;
    return CHRONOS_OK;
}

static void keep(void *text, const char *option, const char *sentence)
{
    (void)snprintf(text, SENTENCE_SIZE, "%s: %s", option, sentence);
}

static bool load(struct rules *rules, const char *options, char problem[SENTENCE_SIZE])
{
    const struct chronos_host_ops ops = {.config_string = config_string};
    const struct chronos_host host = {.ops = &ops, .data = parse("%s", options)};
    char *teams = cJSON_PrintUnformatted(json_member(host.data, "teams"));

    assert_true(teams == NULL || json_put_text(host.data, "teams", teams));
    const bool is_valid = rules_load(rules, &host, "home", keep, problem);
    free(teams);
    cJSON_Delete(host.data);
    return is_valid;
}

static void test_rules_admit(void **state)
{
    static const char *const cases[][5] = {
        /* team, namespace, account: the namespace, or part of the refusal */
        {NULL, NULL, "default", "a"},
        {"", "b", "reports", "b"},
        {"other", "b", "default", NULL, "\"other\" is not in executors.kubernetes.teams"},
        {"web", NULL, "web", "w"},
        {NULL, "a", "reports", NULL, "\"a/reports\" is not in executors.kubernetes.service_accounts"},
        {NULL, "a", "b/reports", NULL, "service account"},
        {NULL, "w", "default", NULL, "\"w\" is not in executors.kubernetes.namespaces"},
        {NULL, "home", "default", NULL, "own namespace"},
        {NULL, "far", "default", NULL, "own namespace"},
        {"web", "a", "web", NULL, "executors.kubernetes.teams.web.namespaces"},
        {"web", "w", "default", NULL, "teams.web.service_accounts"},
        {"none", NULL, "default", NULL, "allows no namespace"},
    };
    char problem[SENTENCE_SIZE];
    struct rules rules;

    (void)state;
    assert_true(load(&rules,
                     "{'namespaces/0':'a','namespaces/1':'b','namespaces/2':'home','own_namespace':'far',"
                     "'service_accounts/0':'default','service_accounts/1':'b/reports',"
                     "'teams':{'web':{'namespaces':['w','b'],'service_accounts':['web']},'none':{}}}",
                     problem));
    assert_json(rules.all_namespaces, "['a','b','w']");
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct chronos_error err = {0};
        const char *space = rules_admit(&rules, cases[i][0], cases[i][1], cases[i][2], &err);
        assert_string_equal(space != NULL ? space : "", cases[i][3] != NULL ? cases[i][3] : "");
        assert_has(err.msg, cases[i][4] != NULL ? cases[i][4] : "");
    }
    rules_deinit(&rules);
}

static void test_wrong_rules(void **state)
{
    static const char *const cases[][2] = {{"{'namespaces/0':'a/b'}", "namespaces: \"a/b\""},
                                           {"{'service_accounts/0':'a/b/c'}", "NAMESPACE/NAME"},
                                           {"{'own_namespace':'A'}", "own_namespace"},
                                           {"{'teams':[{}]}", "teams: write"},
                                           {"{'teams':{'a':['b']}}", "teams: write"},
                                           {"{'teams':{'a':{'namespace':['b']}}}", "\"namespace\""},
                                           {"{'teams':{'a':{'namespaces':[1]}}}", "lists of names"}};

    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        char problem[SENTENCE_SIZE] = "";
        struct rules rules;
        assert_false(load(&rules, cases[i][0], problem));
        assert_has(problem, cases[i][1]);
        rules_deinit(&rules);
    }
}

/* --- config and manifest --- */

struct given {
    struct chronos_run run;
    struct chronos_param params[PARAMS_MAX];
    cJSON *config;
};

static void add_param(struct given *given, const char *name, const char *key, const cJSON *value)
{
    const bool is_json = strstr("command args resources pod_template", name) != NULL;
    const char *text = is_json ? cJSON_PrintUnformatted(value) : strdup(value->valuestring);

    given->params[given->run.n_params++] =
        (struct chronos_param){.name = name,
                               .key = key,
                               .type = is_json ? CHRONOS_OPTION_JSON : CHRONOS_OPTION_STRING,
                               .value = {.data = text, .size = strlen(text)}};
}

static void given_init(struct given *given, const char *config)
{
    const cJSON *option, *variable;

    given->config = parse("%s", config);
    given->run = (struct chronos_run){.struct_size = sizeof(given->run),
                                      .attempt = 2,
                                      .job_name = "_Nightly report.",
                                      .execution_id = "exec_1",
                                      .idempotency_key = "k",
                                      .cluster_id = "c1",
                                      .timeout_ns = 1500000000,
                                      .params = given->params};
    cJSON_ArrayForEach(option, given->config) {
        if (strcmp(option->string, "env") != 0 && strcmp(option->string, "labels") != 0) {
            add_param(given, option->string, NULL, option);
            continue;
        }
        cJSON_ArrayForEach(variable, option) {
            add_param(given, option->string, variable->string, variable);
        }
    }
}

static void given_deinit(struct given *given)
{
    for (uint32_t i = 0; i < given->run.n_params; i++) {
        free((void *)(uintptr_t)given->params[i].value.data);
    }
    cJSON_Delete(given->config);
}

/* Returns the Kubernetes Job. */
static cJSON *build_with(const struct given *given, struct manifest *manifest, const struct manifest_options *options)
{
    struct chronos_error err = {0};
    cJSON *template = config_template(&given->run, "65534", &err);

    assert_string_equal(err.msg, "");
    assert_true(manifest_init(manifest, &given->run, template, options));
    cJSON_Delete(template);
    return cJSON_Parse(manifest->job);
}

static cJSON *build(const struct given *given, struct manifest *manifest)
{
    return build_with(given, manifest, &(struct manifest_options){.has_queue = false});
}

static void test_wrong_configs(void **state)
{
    static const char *const cases[][2] = {
        {"{}", "needs an image or a pod_template"},
        {"{'image':'a','pod_template':{}}", "image: not possible together"},
        {"{'image':'a','container':'b'}", "container: "},
        {"{'image':'a','command':['sleep',1]}", "numbers in quotes"},
        {"{'image':'a','command':[]}", "command: "},
        {"{'image':'a','args':'b'}", "args: write a list"},
        {"{'image':'a','command':'echo ${var:A}'}", "command: references"},
        {"{'image':'a','resources':{'memory':'1Gi'}}", "resources: "},
        {"{'image':'a','command':'echo','args':['b']}", "write command as a list"},
        {"{'image':'x y'}", "image: \"x y\""},
        {"{'image':'https://a/b'}", "image: "},
        {"{'image':'a/Report:1'}", "image: "},
        {"{'image':'a','resources':{'limits':{'memory':'1GB'}}}", "limits.memory: \"1GB\""},
        {"{'image':'a','resources':{'requests':{'memory':'512m'}}}", "requests.memory: \"512m\" counts"},
        {"{'pod_template':{'spec':{'containers':[{'name':'a','resources':{'limits':{'cpu':'x'}}}]}}}",
         "container a: resources: limits.cpu"},
        {"{'image':'a','namespace':'a/../b'}", "namespace: "},
        {"{'image':'a','service_account':'A'}", "service_account: "},
        {"{'image':'a','user':'2147483648'}", "user: "},
        {"{'image':'a','labels':{'chronos.dev/run':'a'}}", "is set by Chronos"},
        {"{'image':'a','labels':{'app.kubernetes.io/managed-by':'Helm'}}", "is set by Chronos"},
        {"{'image':'a','labels':{'a/b/c':'d'}}", "is no name of a label"},
        {"{'image':'a','labels':{'a':'b c'}}", "labels: \"a\" needs a value"},
        {"{'image':'a','env':{'A B':'c'}}", "env: \"A B\""},
        {"{'pod_template':{'containers':[{'name':'a'}]}}", "pod_template: write"},
        {"{'pod_template':{'spec':{'containers':[1]}}}", "needs a name"},
        {"{'pod_template':{'spec':{'containers':[{'name':'a','env':{}}]}}}", "is a list"},
        {"{'pod_template':{'metadata':1,'spec':{'containers':[{'name':'a'}]}}}", "are objects"},
        {"{'pod_template':{'spec':{'containers':[{'name':'a'}]}},'container':'b'}", "no container \"b\""},
    };

    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct chronos_error err = {0};
        struct given given;
        given_init(&given, cases[i][0]);
        assert_null(config_template(&given.run, "65534", &err));
        assert_int_equal(err.code, CHRONOS_INVALID);
        assert_has(err.msg, cases[i][1]);
        given_deinit(&given);
    }
}

static void test_secrets_stand_only_in_env(void **state)
{
    struct chronos_error err = {0};
    struct given given;

    (void)state;
    given_init(&given, "{'image':'a','env':{'A':'b'}}");
    given.run.holds_secret = (const uint8_t[]){0, 1};
    assert_int_equal(config_check_secrets(&given.run, &err), CHRONOS_OK);
    given.run.holds_secret = (const uint8_t[]){1, 0};
    assert_int_equal(config_check_secrets(&given.run, &err), CHRONOS_INVALID);
    assert_has(err.msg, "image: a secret");
    given_deinit(&given);
}

static void test_short_form(void **state)
{
    const struct chronos_kv parameter = {{"day", 3}, {"$(A)", 4}};
    struct manifest manifest;
    struct given given;

    (void)state;
    given_init(
        &given,
        "{'image':'Host:5000/a/b_c:V1@sha256:0f','resources':{'limits':{'cpu':2,'memory':'1288490188800m'},"
        "'requests':{'cpu':'.5','memory':'1Gi','a/b':'1e3'}},'command':'echo $(date) $$ $A','env':{'A':'hunter2'}}");
    given.run.parameters = given.run.outputs = &parameter;
    given.run.n_parameters = given.run.n_outputs = 1;
    cJSON *job = build(&given, &manifest);
    const cJSON *container = json_at(job, "spec.template.spec.containers")->child, *env = json_member(container, "env");
    assert_json(json_member(container, "command"), "['/bin/sh','-c','echo $$(date) $$$ $A']");
    assert_json(json_at(container, "securityContext.runAsUser"), "65534");
    assert_json(json_at(container, "securityContext.runAsGroup"), "65534");
    assert_json(json_at(job, "spec.activeDeadlineSeconds"), "2");
    assert_json(json_at(job, "spec.suspend"), "true");
    assert_json(
        json_at(job, "spec.template.metadata.labels"),
        "{'chronos.dev/cluster':'c1','chronos.dev/job':'Nightly-report','chronos.dev/run':'exec_1','chronos.dev/attempt':'2'}");
    assert_string_equal(json_text_at(json_find(env, "name", "CHRONOS_PARAM_DAY"), "value"), "$$(A)");
    assert_string_equal(json_text_at(json_find(env, "name", "CHRONOS_OUTPUTS"), "value"), "/dev/termination-log");
    assert_string_equal(json_text_at(json_find(env, "name", "A"), "valueFrom.secretKeyRef.name"), manifest.name);
    assert_null(strstr(manifest.job, "hunter2"));
    assert_json(json_member(manifest.secret, "stringData"), "{'A':'hunter2'}");
    cJSON_Delete(job);
    manifest_deinit(&manifest);
    given_deinit(&given);
}

static void test_variables_of_a_template(void **state)
{
    struct manifest manifest;
    struct given given;

    (void)state;
    given_init(&given, "{'container':'b','env':{'A':'new'},'pod_template':{'spec':{'containers':["
                       "{'name':'a','env':[{'name':'A','value':'old'}]},"
                       "{'name':'b','env':[{'name':'A','value':'old'},{'name':'CHRONOS_ATTEMPT','value':'$(A)'}]}]}}}");
    cJSON *job = build(&given, &manifest);
    const cJSON *first = json_at(job, "spec.template.spec.containers")->child, *env = json_member(first->next, "env");
    assert_json(manifest.containers, "['b']");
    assert_json(json_find(json_member(first, "env"), "name", "A"), "{'name':'A','value':'old'}");
    assert_int_equal(cJSON_GetArraySize(env), cJSON_GetArraySize(json_member(first, "env")));
    assert_string_equal(json_text_at(env->child, "valueFrom.secretKeyRef.key"), "A");
    assert_json(json_find(env, "name", "CHRONOS_ATTEMPT"), "{'name':'CHRONOS_ATTEMPT','value':'$(A)'}");
    cJSON_Delete(job);
    manifest_deinit(&manifest);
    given_deinit(&given);
}

static void test_labels_and_a_queue(void **state)
{
    struct manifest_options options = {.labels = {.defaults = parse("{'a':'node','b':'node','" LABEL_OF_KUEUE "':'q'}"),
                                                  .fixed = parse("{'c':'node'}")}};
    struct chronos_error err = {0};
    struct manifest manifest;
    struct given given;

    (void)state;
    given_init(&given, "{'labels':{'b':'job','c':'job'},'pod_template':{'spec':{'containers':[{'name':'a'}]}}}");
    assert_false(labels_admit(&options.labels, &given.run, &err));
    assert_has(err.msg, "\"c\" is \"node\" in executors.kubernetes.fixed_labels");
    cJSON *job = build_with(&given, &manifest, &options);
    assert_string_equal(json_text_at(job, "metadata.labels.a"), "node");
    assert_string_equal(json_text_at(job, "metadata.labels.b"), "job");
    assert_string_equal(json_text_at(job, "metadata.labels.c"), "node");
    assert_null(json_at(job, "spec.template.metadata.labels.a"));
    assert_true(has_gate(json_at(job, "spec.template")));
    char *patch = manifest_resume(&(struct handle){.uid = "u", .is_queued = true}, 0);
    assert_null(strstr(patch, "\"suspend\""));
    free(patch);
    cJSON_Delete(job);
    manifest_deinit(&manifest);
    given_deinit(&given);
    node_labels_deinit(&options.labels);
}

static void test_names(void **state)
{
    struct manifest manifests[5];
    struct given given;

    (void)state;
    given_init(&given, "{'image':'a'}");
    given.run.job_name = "A_very_long_name_of_a_job_that_no_label_of_Kubernetes_can_hold_as_a_whole";
    given.run.attempt = UINT32_MAX;
    for (size_t i = 0; i < COUNT(manifests); i++) {
        given.run.node_id = i == 1 ? "other" : "one";
        given.run.idempotency_key = i == 2 ? "k:node" : "k";
        given.run.fencing_number = i == 3;
        given.run.execution_id = i == 4 ? "exec_2" : "exec_1";
        cJSON_Delete(build(&given, &manifests[i]));
        assert_true(is_namespace_name(manifests[i].name));
        assert_int_equal(strcmp(manifests[i].name, manifests[0].name) == 0, i < 2);
    }
    for (size_t i = 0; i < COUNT(manifests); i++) {
        manifest_deinit(&manifests[i]);
    }
    given_deinit(&given);
}

static void test_handles(void **state)
{
    static const char *const wrong[] = {"", "a", "a b", "a b ", "a b c d", "a/.. b c", " b c"};
    char text[HANDLE_TEXT_SIZE], longest[LABEL_SIZE] = "";
    struct handle handle, read;

    (void)state;
    memset(longest, 'a', sizeof(longest) - 1);
    assert_true(handle_set(&handle, longest, longest, longest));
    assert_int_equal(handle_write(&handle, text), HANDLE_VERSION);
    assert_true(handle_read(&read, HANDLE_VERSION, &(struct chronos_bytes){text, strlen(text)}));
    assert_memory_equal(&read, &handle, sizeof(handle));
    assert_false(handle_read(&read, HANDLE_VERSION + 1, &(struct chronos_bytes){text, strlen(text)}));
    handle.is_queued = true;
    memcpy(handle.pod, longest, sizeof(handle.pod));
    assert_int_equal(handle_write(&handle, text), HANDLE_VERSION_QUEUED);
    assert_true(handle_read(&read, HANDLE_VERSION_QUEUED, &(struct chronos_bytes){text, strlen(text)}));
    assert_memory_equal(&read, &handle, sizeof(handle));
    for (size_t i = 0; i < COUNT(wrong); i++) {
        assert_false(handle_read(&read, HANDLE_VERSION, &(struct chronos_bytes){wrong[i], strlen(wrong[i])}));
    }
}

/* --- verdicts --- */

#define STATE(name, state) "{'name':'" name "','state':{" state "}}"
#define MAIN(state) "'containerStatuses':[" STATE("main", state) "]"
#define INIT(name, state) "'initContainerStatuses':[" STATE(name, state) "],"
#define EXIT(code, reason)                                                                                             \
    "'terminated':{'exitCode':" #code ",'reason':'" reason "','finishedAt':'2026-01-01T00:01:00Z'}"
#define RUNS "'running':{}"
#define WAITS(reason) "'waiting':{'reason':'" reason "'}"
#define DELETED(time) "'deletionTimestamp':'2026-01-01T00:" time "Z','deletionGracePeriodSeconds':30"
#define DISRUPTED(reason)                                                                                              \
    "'conditions':[{'type':'DisruptionTarget','status':'True','reason':'" reason                                       \
    "','lastTransitionTime':'2026-01-01T00:00:59Z'}],"

static cJSON *pod_new(const char *metadata, const char *phase, const char *status)
{
    return parse(
        "{'metadata':{%s},'spec':{'nodeName':'n','containers':[{'name':'main'}],'initContainers':[{'name':'init'},"
        "{'name':'side','restartPolicy':'Always'}]},'status':{'startTime':'t','phase':'%s',%s}}",
        metadata, phase, status);
}

static void test_pods(void **state)
{
    enum { OK = CHRONOS_OUTCOME_SUCCESS, FAILED = CHRONOS_OUTCOME_FAILED, LOST = CHRONOS_OUTCOME_LOST };
    static const struct {
        const char *metadata, *phase, *status;
        enum pod_state state;
        int32_t outcome;
        const char *cause, *text;
    } cases[] = {
        {"", "Pending", "'conditions':[{'type':'PodScheduled','status':'False','message':'full'}]", POD_WAITING, 0, "",
         "takes the pod: full"},
        {"", "Pending", INIT("init", WAITS("ErrImagePull")) MAIN(WAITS("PodInitializing")), POD_WAITING, 0, "",
         "cannot be pulled"},
        {"", "Pending", INIT("side", RUNS) MAIN(WAITS("CreateContainerConfigError")), POD_WAITING, 0, "",
         "starting: Create"},
        {"", "Pending", INIT("init", RUNS) MAIN(WAITS("PodInitializing")), POD_RUNNING, 0, "", ""},
        {"", "Running", MAIN(RUNS), POD_RUNNING, 0, "", ""},
        {"", "Running", INIT("side", EXIT(143, "Error")) MAIN(EXIT(0, "Completed")), POD_ENDED, OK, "", ""},
        {"", "Running", MAIN(EXIT(7, "Error")), POD_RUNNING, FAILED, "", "exit code 7"},
        {"", "Failed", MAIN(EXIT(7, "Error")), POD_ENDED, FAILED, "", "exit code 7"},
        {"", "Failed", MAIN(EXIT(137, "OOMKilled")), POD_ENDED, FAILED, "out_of_memory", "memory limit"},
        {"", "Failed", MAIN(EXIT(128, "StartError")), POD_ENDED, FAILED, "start_failed", "could not start"},
        {"", "Failed", INIT("init", EXIT(3, "Error")) MAIN(WAITS("PodInitializing")), POD_ENDED, FAILED, "init_failed",
         "\"init\""},
        {"", "Failed", "'reason':'Evicted'," MAIN(EXIT(137, "Error")), POD_ENDED, FAILED, "evicted", "Evicted"},
        {"", "Failed", MAIN(EXIT(137, "ContainerStatusUnknown")), POD_ENDED, LOST, "node_lost", "lost its container"},
        {"", "Failed", DISRUPTED("DeletionByPodGC") MAIN(RUNS), POD_ENDED, LOST, "node_lost", "PodGC"},
        {DELETED("01:29"), "Running", MAIN(RUNS), POD_DELETING, FAILED, "pod_deleted", ""},
        {DELETED("01:29"), "Succeeded", MAIN(EXIT(0, "Completed")), POD_ENDED, FAILED, "pod_deleted", ""},
        {DELETED("01:31"), "Succeeded", MAIN(EXIT(0, "Completed")), POD_ENDED, OK, "", ""},
        {DELETED("01:29"), "Succeeded", DISRUPTED("PreemptionByScheduler") MAIN(EXIT(0, "")), POD_ENDED, FAILED,
         "evicted", "Preemption"},
        {DELETED("01:29"), "Failed", DISRUPTED("DeletionByTaintManager") MAIN(EXIT(143, "")), POD_ENDED, FAILED,
         "evicted", ""},
        {DELETED("01:29"), "Running", DISRUPTED("DeletionByTaintManager") MAIN(RUNS), POD_DELETING, LOST, "node_lost",
         ""},
    };
    cJSON *containers = parse("['main']");

    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        cJSON *pod = pod_new(cases[i].metadata, cases[i].phase, cases[i].status);
        struct pod_view view;
        pod_judge(pod, containers, &view);
        if (view.state != cases[i].state || view.verdict.outcome != cases[i].outcome) {
            fail_msg("case %zu: state %d, outcome %d: %s", i, view.state, view.verdict.outcome, view.verdict.message);
        }
        assert_string_equal(view.verdict.cause != NULL ? view.verdict.cause : "", cases[i].cause);
        assert_has(view.verdict.message, cases[i].text);
        cJSON_Delete(pod);
    }
    cJSON_Delete(containers);
}

static void test_containers_that_decide(void **state)
{
    cJSON *pod = parse(
        "{'spec':{'nodeName':'n','containers':[{},{},{}]},'status':{'phase':'Running','containerStatuses':[%s,%s,%s]}}",
        STATE("a", EXIT(0, "")), STATE("b", EXIT(5, "")), STATE("c", RUNS));
    cJSON *lists = parse("[['a'],['a','b'],['a','b','c']]");
    struct pod_view view;

    (void)state;
    pod_judge(pod, cJSON_GetArrayItem(lists, 0), &view);
    assert_true(view.state == POD_ENDED && view.verdict.outcome == CHRONOS_OUTCOME_SUCCESS);
    pod_judge(pod, cJSON_GetArrayItem(lists, 1), &view);
    assert_true(view.state == POD_ENDED && view.verdict.exit_code == 5);
    assert_string_equal(view.failed_container, "b");
    pod_judge(pod, cJSON_GetArrayItem(lists, 2), &view);
    assert_int_equal(view.state, POD_RUNNING);
    cJSON_Delete(lists);
    cJSON_Delete(pod);
}

static bool takes_outputs(const char *containers, int size)
{
    const struct chronos_kv declared = {{"a", 1}, {"", 0}};
    const struct chronos_run run = {.struct_size = sizeof(run), .outputs = &declared, .n_outputs = 1};
    cJSON *pod = parse("{'spec':{'containers':[%s]},'status':{" MAIN("'terminated':{'message':'a=%0*d'}") "}}",
                       containers, size - 2, 0);
    struct verdict verdict = {.outcome = CHRONOS_OUTCOME_SUCCESS};
    struct run_outputs outputs;

    assert_true(run_outputs_init(&outputs, &run));
    pod_read_outputs(pod, "main", &outputs, &verdict);
    assert_true(verdict_is(&verdict, "bad_outputs") || outputs.items[0].size == (size_t)size - 2);
    run_outputs_deinit(&outputs);
    cJSON_Delete(pod);
    return verdict.outcome == CHRONOS_OUTCOME_SUCCESS;
}

static void test_limits_of_outputs(void **state)
{
    (void)state;
    assert_true(takes_outputs("{}", TERMINATION_MESSAGE_MAX - 1));
    assert_false(takes_outputs("{}", TERMINATION_MESSAGE_MAX));
    assert_true(takes_outputs("{},{},{},{}", POD_TERMINATION_MESSAGES_MAX / 4 - 1));
    assert_false(takes_outputs("{},{},{},{}", POD_TERMINATION_MESSAGES_MAX / 4));
}

static void test_jobs(void **state)
{
    static const struct {
        const char *metadata, *condition;
        enum job_state state;
    } cases[] = {
        {"'uid':'other'", "", JOB_MISSING},
        {"'uid':'u','labels':{'" LABEL_SUSPENDED "':'true'}", "", JOB_SUSPENDED},
        {"'uid':'u'", "'type':'Complete','status':'False'", JOB_ACTIVE},
        {"'uid':'u'", "'type':'Complete','status':'True'", JOB_COMPLETE},
        {"'uid':'u'", "'type':'Failed','status':'True'", JOB_FAILED},
        {"'uid':'u'", "'type':'FailureTarget','status':'True','reason':'DeadlineExceeded'", JOB_EXPIRED},
        {"'uid':'u'," DELETED("01:00"), "", JOB_DELETING},
    };

    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        cJSON *job = parse("{'metadata':{%s},'status':{'conditions':[{%s}]}}", cases[i].metadata, cases[i].condition);
        assert_int_equal(job_judge(job, "u"), cases[i].state);
        cJSON_Delete(job);
    }
    assert_int_equal(job_judge(NULL, "u"), JOB_MISSING);
}

static void test_refusals_of_openshift(void **state)
{
    static const char event[] =
        "Error creating: pods \"a-\" is forbidden: unable to validate against any security context constraint: "
        "[provider \"anyuid\": Forbidden: not usable by user or serviceaccount, provider restricted-v2: "
        ".containers[0].runAsUser: Invalid value: 65534: must be in the ranges: [1000680000, 1000689999], provider x]";
    char sentence[SENTENCE_SIZE];

    (void)state;
    assert_true(refusal_is_final(event));
    refusal_explain("pod", event, sentence);
    assert_has(sentence, "default_user to \"image\"");
    assert_has(sentence, "65534: must be in the ranges: [1000680000, 1000689999]");
    assert_true(strlen(sentence) < sizeof(((struct chronos_error *)0)->msg));
}

static void test_pod_security_says_what_to_do(void **state)
{
#define REFUSAL "pods \"job-e4192fd924a1519f-0\" is forbidden: violates PodSecurity \"restricted:latest\": "
#define RULES                                                                                                          \
    "unrestricted capabilities (container \"main\" must set securityContext.capabilities.drop=[\"ALL\"]), runAsNonRoot != true (pod or container \"main\" must set securityContext.runAsNonRoot=true), "
    static const char *const cases[][2] = {
        {REFUSAL RULES "runAsUser=0 (container \"main\" must not set runAsUser=0)", "set user, or runAsUser"},
        {REFUSAL
         "allowPrivilegeEscalation != false (container \"main\" must set securityContext.allowPrivilegeEscalation=false), " RULES
         "seccompProfile (pod or container \"main\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")",
         "must set runAsNonRoot=true, must set seccompProfile.type to \"RuntimeDefault\" or \"Localhost\""},
        {REFUSAL "host namespaces (hostPID=true)", "violates PodSecurity \"restricted:latest\": hostPID=true"},
        {REFUSAL "other words", "other words"},
    };
    char sentence[SENTENCE_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        refusal_explain("pod", cases[i][0], sentence);
        assert_has(sentence, cases[i][1]);
        assert_true(strlen(sentence) < sizeof(((struct chronos_error *)0)->msg));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rules_admit),
                                       cmocka_unit_test(test_pod_security_says_what_to_do),
                                       cmocka_unit_test(test_wrong_rules),
                                       cmocka_unit_test(test_wrong_configs),
                                       cmocka_unit_test(test_secrets_stand_only_in_env),
                                       cmocka_unit_test(test_short_form),
                                       cmocka_unit_test(test_variables_of_a_template),
                                       cmocka_unit_test(test_labels_and_a_queue),
                                       cmocka_unit_test(test_refusals_of_openshift),
                                       cmocka_unit_test(test_names),
                                       cmocka_unit_test(test_handles),
                                       cmocka_unit_test(test_pods),
                                       cmocka_unit_test(test_containers_that_decide),
                                       cmocka_unit_test(test_limits_of_outputs),
                                       cmocka_unit_test(test_jobs)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
