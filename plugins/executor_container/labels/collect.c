/* A source of jobs is a Compose service or another container. One container speaks for each source: the node's own, or
 * else the newest. The order of the sources does not depend on the engine, so equal containers give an equal file. */
#include "collect.h"

#include <stdio.h>

#include "container.h"
#include "definitions.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

struct collection {
    const struct collect_input *input;
    struct container *containers;
    size_t count;
    bool has_own;
    struct label_settings settings;
    struct report report;
    cJSON *sources;
};

/* --- the containers --- */

static const char *id_of(const struct container *container)
{
    return json_get_text(container->json, "Id");
}

/* A container that uses the network of another one also mounts that one's /etc/hostname. So if several containers have
 * the mount, the node's own is the only one of them that runs Chronos. Returns NULL if that is unclear. */
static struct container *find_own(const struct collection *c)
{
    const char *id = c->input->mounted_id;
    char mode[TARGET_NAME_SIZE];
    (void)snprintf(mode, sizeof mode, "container:%s", id);

    struct container *owner = NULL, *reader = NULL;
    size_t guest_count = 0, reader_count = 0;
    for (struct container *one = c->containers; id[0] != '\0' && one < c->containers + c->count; one++) {
        const bool is_guest = json_has_string(json_get(one->json, "HostConfig"), "NetworkMode", mode);
        if (is_guest)
            guest_count++;
        else if (strcmp(id_of(one), id) == 0)
            owner = one;
        else
            continue;

        if (container_reader(one) == READER_CHRONOS) {
            reader = one;
            reader_count++;
        }
    }

    if (guest_count == 0)
        return owner;
    return reader_count == 1 ? reader : NULL;
}

/* Sorts by source, and puts the container that speaks for a source first. Services come before other containers, whose
 * images could otherwise give a job the name of a service's job. */
static int compare_containers(const void *first, const void *second)
{
    const struct container *a = first, *b = second;
    const bool is_service = strchr(a->target, '/') != NULL;
    if (is_service != (strchr(b->target, '/') != NULL))
        return is_service ? -1 : 1;
    const int by_target = strcmp(a->target, b->target);
    if (by_target != 0)
        return by_target;
    if (a->is_own != b->is_own)
        return a->is_own ? -1 : 1;
    if (a->is_one_off != b->is_one_off)
        return a->is_one_off ? 1 : -1;
    if (a->is_only_claimed != b->is_only_claimed)
        return a->is_only_claimed ? 1 : -1;

    const int64_t a_created = json_get_int(a->json, "Created", 0), b_created = json_get_int(b->json, "Created", 0);
    if (a_created != b_created)
        return a_created > b_created ? -1 : 1;
    return strcmp(id_of(a), id_of(b));
}

static void read_containers(struct collection *c)
{
    c->containers = calloc((size_t)cJSON_GetArraySize(c->input->containers) + 1, sizeof *c->containers);
    if (c->containers == NULL)
        abort();
    const cJSON *json;
    cJSON_ArrayForEach(json, c->input->containers)
        c->containers[c->count++] = container_read(json, c->input->images);

    struct container *own = find_own(c);
    c->has_own = own != NULL;
    if (own != NULL) {
        own->is_own = true;
        own->is_one_off = false;
        c->settings.default_user = own->inherited != NULL ? definitions_default_user(own) : NULL;
    }
    qsort(c->containers, c->count, sizeof *c->containers, compare_containers);
}

static bool speaks_for_source(const struct collection *c, const struct container *container)
{
    const bool is_first = container == c->containers || strcmp(container[-1].target, container->target) != 0;
    return is_first && !container->is_one_off;
}

static void keep_images(const struct collection *c)
{
    cJSON *images = cJSON_AddObjectToObject(c->report.file, IMAGES_FIELD);
    for (const struct container *one = c->containers; one < c->containers + c->count; one++) {
        const char *id = json_get_text(one->json, "ImageID");
        if (one->inherited != NULL && json_get(images, id) == NULL)
            (void)cJSON_AddStringToObject(images, id, one->inherited);
    }
}

/* --- sources --- */

/* Adds the jobs that a source had in the previous file, and returns its new object. */
static cJSON *keep_jobs(struct collection *c, const cJSON *source)
{
    cJSON *copy = cJSON_CreateObject(), *kept = cJSON_AddArrayToObject(copy, "jobs");
    if (cJSON_IsObject(json_get(source, "readings")))
        (void)cJSON_AddItemToObject(copy, "readings", cJSON_Duplicate(json_get(source, "readings"), true));

    const cJSON *names = json_get(source, "jobs"), *jobs = json_get(c->input->previous, "jobs"), *name, *job;
    cJSON_ArrayForEach(name, names) {
        cJSON_ArrayForEach(job, jobs) {
            if (!cJSON_IsString(name) || !json_has_string(job, "name", name->valuestring))
                continue;

            struct error err;
            if (report_job(&c->report, cJSON_Duplicate(job, true), &err) == STATUS_OK)
                (void)cJSON_AddItemToArray(kept, cJSON_Duplicate(name, false));
            else if (err.code != STATUS_CONFLICT)
                report_problem(&c->report, name->valuestring, "the job %s does not run: %s", name->valuestring,
                               err.message);
        }
    }
    return copy;
}

/* Reports the jobs of a container, and gives them and its problems the command that applies corrected labels. Outside
 * of Compose, that command is unknown, so it shows the labels. Returns the object of the source. */
static cJSON *report_labels(struct collection *c, const struct container *container)
{
    const int earlier_count = cJSON_GetArraySize(c->report.problems);
    cJSON *source = definitions_report(container, &c->settings, &c->report);

    char command[2 * TARGET_NAME_SIZE];
    const char *slash = strchr(container->target, '/');
    if (slash != NULL)
        (void)snprintf(command, sizeof command, "docker compose up --detach --no-deps %s", slash + 1);
    else
        (void)snprintf(command, sizeof command, "docker inspect --format '{{json .Config.Labels}}' %s",
                       container->target);

    const cJSON *one;
    cJSON_ArrayForEach(one, json_get(source, "jobs"))
        report_command(&c->report, one->valuestring, command);
    for (one = cJSON_GetArrayItem(c->report.problems, earlier_count); one != NULL; one = one->next)
        if (!json_has_true(one, "needs_notifier"))
            report_command(&c->report, json_get_text(one, "subject"), command);
    return source;
}

static void add_source(struct collection *c, const struct container *container)
{
    if (!container_has_scheduler_labels(container->json))
        return;

    cJSON *source;
    if (container->inherited != NULL) {
        source = report_labels(c, container);
    } else {
        char subject[TARGET_NAME_SIZE + sizeof "image of "];
        (void)snprintf(subject, sizeof subject, "image of %s", container->target);
        report_problem(&c->report, subject,
                       "the engine lacks the image of %s, so its labels are not trusted, and its earlier jobs stay; "
                       "create the container again",
                       container_name(container));
        source = keep_jobs(c, json_get(json_get(c->input->previous, "sources"), container->target));
    }
    if (json_get(source, "jobs")->child == NULL) {
        cJSON_Delete(source);
        return;
    }

    (void)cJSON_AddItemToObject(c->sources, container->target, source);
    if (container->is_own)
        (void)cJSON_AddTrueToObject(source, "is_own");
}

/* Returns whether the executor finds a container for this value of `exec` or `start`. */
static bool has_target(const struct collection *c, const struct container *own, const char *name)
{
    char service[2 * TARGET_NAME_SIZE];
    (void)snprintf(service, sizeof service, "%.*s/%s", target_project_size(own->target), own->target, name);

    for (const struct container *one = c->containers; one < c->containers + c->count; one++) {
        const bool is_named = strcmp(container_name(one), name) == 0 || strncmp(id_of(one), name, strlen(name)) == 0;
        const bool is_service = strcmp(one->target, name) == 0 || strcmp(one->target, service) == 0;
        if (is_named || (is_service && !one->is_one_off))
            return true;
    }
    return false;
}

/* Warns of each job so far whose container is missing. That is no problem yet, because Compose may be about to create
 * the container, and a run without it sends an alert. */
static void note_missing_targets(struct collection *c, const struct container *own)
{
    const cJSON *job;
    cJSON_ArrayForEach(job, c->report.jobs) {
        const cJSON *options = json_get(job, "container");
        const char *name = json_get_string(options, json_get(options, "exec") != NULL ? "exec" : "start");
        if (name != NULL && !has_target(c, own, name))
            report_note(&c->report, "%s: its runs fail while there is no container or Compose service %s",
                        json_get_text(job, "name"), name);
    }
}

/* The node's own container comes first, so that no other one takes the names of its jobs. */
static void add_sources(struct collection *c)
{
    const struct container *end = c->containers + c->count;
    for (const struct container *one = c->containers; one < end; one++) {
        if (!one->is_own)
            continue;
        add_source(c, one);
        note_missing_targets(c, one);
    }

    bool has_match = false;
    for (const struct container *one = c->containers; one < end; one++) {
        if (!container_matches(one, c->input->filter))
            continue;
        has_match = true;
        if (!one->is_own && speaks_for_source(c, one))
            add_source(c, one);
    }

    if (!has_match && c->input->filter[0] != '\0')
        report_problem(&c->report, "the filter", "no container matches the filter %s", c->input->filter);
}

/* A container that was a source by its name may have become the replica of a service. */
static bool exists(const struct collection *c, const char *target)
{
    for (const struct container *one = c->containers; one < c->containers + c->count; one++)
        if (!one->is_one_off && (strcmp(one->target, target) == 0 || strcmp(container_name(one), target) == 0))
            return true;
    return false;
}

/* A removed container may come back, so its runs fail for an hour. A job may have no run in that hour, so a problem
 * reports its end. */
static void add_removed_source(struct collection *c, const cJSON *previous)
{
    /* A new container of the node may have another name. Its earlier jobs need no container, and would run twice. */
    if (json_has_true(previous, "is_own") || exists(c, previous->string))
        return;

    const int64_t removed_ms = json_get_int(previous, "removed_ms", c->input->now_ms);
    const int64_t age_ms = c->input->now_ms - removed_ms;
    if (age_ms >= REMOVED_KEEPS_PROBLEM_MS)
        return;

    const bool keeps_jobs = age_ms < REMOVED_KEEPS_JOBS_MS && json_get(previous, "jobs") != NULL;
    cJSON *source = keeps_jobs ? keep_jobs(c, previous) : cJSON_CreateObject();
    (void)cJSON_AddNumberToObject(source, "removed_ms", (double)removed_ms);
    (void)cJSON_AddItemToObject(c->sources, previous->string, source);
    if (keeps_jobs)
        return;

    char subject[TARGET_NAME_SIZE + sizeof "removal of "];
    (void)snprintf(subject, sizeof subject, "removal of %s", previous->string);
    report_problem(&c->report, subject,
                   "the container %s was removed, so its jobs do not run; create it again, or dismiss this problem",
                   previous->string);
}

/* --- schedules with five fields --- */

/* Each project has one problem, which shows its first such job. The log shows all. The problem stays while a removed
 * container keeps its jobs, so that a dismissal outlasts `compose down`. */
static void report_readings(struct collection *c)
{
    auto_json cJSON *projects = cJSON_CreateObject(); /* subject: an array with a sentence for each job */
    const cJSON *source, *reading;
    cJSON_ArrayForEach(source, c->sources) {
        char subject[TARGET_NAME_SIZE + sizeof "schedules of "];
        (void)snprintf(subject, sizeof subject, "schedules of %.*s", target_project_size(source->string),
                       source->string);

        cJSON_ArrayForEach(reading, json_get(source, "readings")) {
            char sentence[ERROR_MESSAGE_SIZE];
            (void)snprintf(sentence, sizeof sentence, "%s %s", reading->string, json_get_text(reading, "text"));
            report_note(&c->report, "five fields: %s", sentence);
            if (json_get(projects, subject) == NULL)
                (void)cJSON_AddArrayToObject(projects, subject);
            (void)cJSON_AddItemToArray(json_get(projects, subject), cJSON_CreateString(sentence));
        }
    }

    const cJSON *project;
    cJSON_ArrayForEach(project, projects) {
        char others[ERROR_MESSAGE_SIZE / 4] = "";
        if (project->child->next != NULL)
            (void)snprintf(others, sizeof others, "; the log shows all %d such jobs", cJSON_GetArraySize(project));
        report_problem(&c->report, project->string,
                       "five fields are ambiguous: %s%s; write the six fields that you mean, or dismiss this problem",
                       project->child->valuestring, others);
    }
}

/* --- other schedulers --- */

static bool has_label_of_ofelia(const struct container *container)
{
    const cJSON *label;
    cJSON_ArrayForEach(label, container->labels)
        if (strncmp(label->string, "ofelia.", strlen("ofelia.")) == 0)
            return true;
    return false;
}

/* Returns a source whose jobs the other scheduler runs too, or NULL. Its command line has its filter. */
static const char *find_shared_source(const struct collection *c, const struct container *scheduler,
                                      enum label_reader reader)
{
    for (const struct container *one = c->containers; one < c->containers + c->count; one++) {
        const bool is_readable = reader == READER_OFELIA ? has_label_of_ofelia(one) : true;
        const bool has_jobs = speaks_for_source(c, one) && json_get(c->sources, one->target) != NULL;
        if (is_readable && has_jobs && container_matches(one, json_get_text(scheduler->json, "Command")))
            return one->target;
    }
    return NULL;
}

/* The node may also run on the host, or beside another engine. So only a container that may be its own is a problem. */
static void report_unknown_own(struct collection *c)
{
    for (const struct container *one = c->containers; one < c->containers + c->count; one++) {
        const bool is_mounted = c->input->mounted_id[0] != '\0' && strcmp(id_of(one), c->input->mounted_id) == 0;
        const bool has_labels = container_has_scheduler_labels(one->json) && container_matches(one, c->input->filter);
        if (is_mounted || (has_labels && container_reader(one) == READER_CHRONOS)) {
            report_problem(&c->report, "the container of Chronos",
                           "this node cannot tell whether it runs in %s, so it does not trust the labels there; give "
                           "the container of Chronos a network of its own, and do not mount /etc/hostname",
                           container_name(one));
            return;
        }
    }
}

static void report_other_schedulers(struct collection *c)
{
    for (const struct container *one = c->containers; one < c->containers + c->count; one++) {
        const enum label_reader reader = one->is_own ? READER_NONE : container_reader(one);
        if (reader == READER_NONE)
            continue;
        const char *shared = find_shared_source(c, one, reader);
        if (shared == NULL)
            continue;

        char subject[TARGET_NAME_SIZE + sizeof "scheduler "];
        (void)snprintf(subject, sizeof subject, "scheduler %s", container_name(one));
        report_problem(&c->report, subject,
                       "%s runs in the container %s and reads the labels of %s too, so jobs may run twice; remove that "
                       "container, or give both schedulers a filter",
                       reader == READER_OFELIA ? "ofelia" : "another Chronos", container_name(one), shared);
    }
}

cJSON *labels_collect(const struct collect_input *input)
{
    struct collection c = {
        .input = input, .settings = {.zone = input->zone, .filter = input->filter}, .report = report_new()};
    c.sources = cJSON_AddObjectToObject(c.report.file, "sources");

    read_containers(&c);
    keep_images(&c);
    add_sources(&c);
    if (!c.has_own)
        report_unknown_own(&c);
    report_other_schedulers(&c);

    const cJSON *sources = json_get(input->previous, "sources");
    for (const cJSON *source = cJSON_IsObject(sources) ? sources->child : NULL; source != NULL; source = source->next)
        add_removed_source(&c, source);
    report_readings(&c);

    free(c.containers);
    return c.report.file;
}
