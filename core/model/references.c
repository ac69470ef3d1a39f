#include "model/references.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/options/value_places.h"
#include "model/lineage.h"
#include "model/scope.h"
#include "model/start_when.h"
#include "state/jobs/selection.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"
#include "state/tables.h"

enum { USE_SIZE = JOB_NAME_MAX + 1 + VALUE_REFERENCE_NAME_MAX + 1 };

static const char bound_prefix[] = "${output:" JOB_ID_PREFIX;

struct binding {
    const struct referrer *job;
    struct lineage above;
    struct bytes known; /* texts: the values that the stored version uses */
    struct buffer uses;
    struct buffer needed;           /* texts: those of `uses` that have a reference without a default */
    char pointer[ERROR_FIELD_SIZE]; /* in the config */
    bool trusts_file;               /* a dry run, for which "changing" names values that a file will declare */
    bool needs_round, no_memory;
    uint32_t count; /* of different references */
};

static const cJSON *member_of(const cJSON *document, const char *key)
{
    return field_get(&(struct fields){.object = document}, key);
}

static bool has_item(const cJSON *list, const char *name)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, list) {
        const char *text = cJSON_IsObject(list) ? item->string : cJSON_GetStringValue(item);
        if (text != NULL && strcmp(text, name) == 0)
            return true;
    }
    return false;
}

bool references_is_changing(const cJSON *document, const char *job)
{
    return has_item(member_of(document, "changing"), job);
}

static void copy_text(struct bytes text, char out[USE_SIZE])
{
    assert(text.size < USE_SIZE);
    memcpy(out, text.data, text.size);
    out[text.size] = '\0';
}

/* --- one reference --- */

static void report_reference(const struct binding *b, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void report_reference(const struct binding *b, const char *format, ...)
{
    char message[ERROR_MESSAGE_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(message, sizeof message, format, args);
    va_end(args);
    if (b->job->report != NULL)
        b->job->report(b->job->arg, b->pointer, message);
}

/* False: it was there already. */
static bool add_use(struct binding *b, const char *use)
{
    if (b->count > JOB_VALUE_USES_MAX || texts_have(texts_of(&b->uses), use))
        return false;
    if (++b->count > JOB_VALUE_USES_MAX)
        report_reference(b, "a job can refer to %d parameters and outputs", JOB_VALUE_USES_MAX);
    texts_add(&b->uses, use);
    return true;
}

static bool files_may_declare(const struct binding *b, const char *job, const char *name)
{
    const struct job_files *files = b->job->defaults->files;
    return files != NULL && files->may_declare(files->arg, job, name);
}

/* `job` NULL: a parameter. */
static bool is_in_file(const struct binding *b, const char *job, const char *name)
{
    char text[sizeof "output:." + 2 * USE_SIZE];
    if (job != NULL)
        (void)snprintf(text, sizeof text, "output:%s.%s", job, name);
    else
        (void)snprintf(text, sizeof text, "param:%s", name);
    return (b->trusts_file && references_is_changing(b->job->document, text)) || files_may_declare(b, job, name);
}

static void check_param(struct binding *b, const char *name)
{
    if (!add_use(b, name) || has_item(member_of(b->job->document, "params"), name))
        return;
    b->needs_round = true;
    if (!is_in_file(b, NULL, name) && !lineage_declares(&b->above, name))
        report_reference(
            b,
            "neither this job nor one before it declares the parameter \"%s\"; for plain text, write $${param:", name);
}

/* Outputs of a job outside of the caller's scope are not theirs to read, unless the job uses them already. */
static bool may_use(struct binding *b, uint64_t serial, const char *use)
{
    const struct scope *scope = b->job->defaults->scope;
    return scope == NULL || texts_have(b->known, use) || scope_has_job(b->above.view, serial, scope);
}

static void warn_if_optional(struct binding *b, const struct job_spec *source, const char *name)
{
    char written[sizeof "\"?\"" + USE_SIZE], pointer[sizeof "/config" + ERROR_FIELD_SIZE];
    struct job_row row;
    struct error ignored; /* then there is no warning */
    if (b->job->warnings == NULL || state_get_job(b->above.view, &source->id, &row, &ignored) != STATUS_OK)
        return;
    const struct bytes declared = document_member(row.document, "outputs");
    (void)snprintf(written, sizeof written, "\"%s?\"", name);
    (void)snprintf(pointer, sizeof pointer, "/config%s", b->pointer);
    if (declared.size > 0 && memmem(declared.data, declared.size, written, strlen(written)) != NULL)
        warnings_add(b->job->warnings, "output_may_be_missing", pointer,
                     "the output %s.%s is optional, and without it this job fails; write ${output:%s.%s:-DEFAULT}",
                     source->name, name, source->name, name);
}

/* Replaces `use`, "JOB.NAME", by the form with the id. */
static void bind_output(struct binding *b, const struct value_reference *reference, char use[USE_SIZE])
{
    char job[USE_SIZE], name[USE_SIZE], bound[ID_TEXT_SIZE + USE_SIZE];
    struct job_spec spec;
    copy_text(reference->job, job);
    copy_text(reference->name, name);
    bool is_above = lineage_find(&b->above, reference->job, &spec);
    const bool is_declared = is_above && texts_have(spec.rules.outputs, name);
    if (is_above) {
        id_format(JOB_ID_PREFIX, &spec.id, bound);
        (void)stpcpy(stpcpy(bound + strlen(bound), "."), name);
        is_above = may_use(b, spec.serial, bound);
    }
    if (is_above)
        copy_text((struct bytes){bound, strlen(bound)}, use);
    if (reference->fallback.data == NULL && !texts_have(texts_of(&b->needed), use)) {
        b->needs_round = true;
        texts_add(&b->needed, use);
        if (is_above && is_declared)
            warn_if_optional(b, &spec, name);
    }
    const bool is_first_job = start_when_is_both(b->job->document);
    if (!add_use(b, use) || (!is_first_job && is_in_file(b, is_above ? spec.name : job, name)))
        return;
    if (is_first_job)
        report_reference(b, "a job with start_when: both begins its own round, so it gets no outputs of \"%s\"", job);
    else if (!is_above && (b->trusts_file || b->job->defaults->files != NULL)) /* the state lacks the parents */
        report_reference(b, "no job \"%s\" before this one declares an output \"%s\"", job, name);
    else if (!is_above)
        report_reference(
            b, "no job \"%s\" runs before this one; add it to depends_on, or for plain text write $${output:", job);
    else if (!is_declared)
        report_reference(b, "the job \"%s\" declares no output \"%s\"", spec.name, name);
}

/* --- the config --- */

static void bind_text(struct binding *b, cJSON *value)
{
    struct bytes rest = {value->valuestring, strlen(value->valuestring)};
    struct value_reference reference;
    struct buffer bound;
    char use[USE_SIZE];
    buffer_init(&bound, 8 * JOB_DOCUMENT_MAX);
    for (const char *at = rest.data; b->count <= JOB_VALUE_USES_MAX && value_reference_next(&rest, &reference);
         at = rest.data) {
        copy_text(reference.key, use);
        if (reference.job.size > 0)
            bind_output(b, &reference, use);
        else
            check_param(b, use);
        buffer_append(&bound, at, (size_t)((const char *)reference.key.data - at));
        buffer_append_string(&bound, use);
        at = (const char *)reference.key.data + reference.key.size;
        buffer_append(&bound, at, (size_t)((const char *)rest.data - at));
    }
    buffer_append_string(&bound, rest.data);
    if (bound.failed == STATUS_TOO_LARGE)
        report_reference(b, "is too large");
    else
        b->no_memory |= bound.failed != STATUS_OK || cJSON_SetValuestring(value, bound.data) == NULL;
    buffer_deinit(&bound);
}

/* The parser limits the depth. */
static void bind_tree(struct binding *b, cJSON *value)
{
    const size_t size = strlen(b->pointer);
    char index[DECIMAL_TEXT_SIZE];
    uint64_t count = 0;
    cJSON *member;
    if (cJSON_IsString(value) && value_reference_is_in((struct bytes){value->valuestring, strlen(value->valuestring)}))
        bind_text(b, value);
    cJSON_ArrayForEach(member, value) {
        (void)decimal_format(count++, index);
        pointer_append(b->pointer, sizeof b->pointer, member->string != NULL ? member->string : index);
        bind_tree(b, member);
        b->pointer[size] = '\0';
    }
}

static void warn(void *arg, const char *field, const char *message)
{
    const struct binding *b = arg;
    char pointer[sizeof "/config" + ERROR_FIELD_SIZE];
    (void)snprintf(pointer, sizeof pointer, "/config%s", field);
    if (b->job->warnings != NULL)
        warnings_add(b->job->warnings, "unsafe_reference", pointer, "%s", message);
}

static void report_place(void *arg, const char *field, const char *message)
{
    const struct binding *b = arg;
    b->job->report(b->job->arg, field, message);
}

static bool has_any(const cJSON *declared)
{
    return cJSON_IsString(declared) || (declared != NULL && declared->child != NULL);
}

/* A job that had references keeps them, so that an edit of depends_on cannot turn them into text unnoticed. */
static bool is_live(struct binding *b)
{
    return b->known.size > 0 || b->trusts_file || start_when_is_both(b->job->document) ||
           has_any(member_of(b->job->document, "params")) || has_any(member_of(b->job->document, "outputs")) ||
           lineage_declares(&b->above, NULL) || files_may_declare(b, NULL, NULL);
}

static void bind_config(struct binding *b, cJSON *config)
{
    struct error err;
    if (is_live(b)) {
        bind_tree(b, config);
        if (b->job->report != NULL && b->job->schema != NULL)
            (void)plugin_schema_check_places(b->job->schema, config, report_place, warn, b); /* it reports them */
    } else {
        warn(b, "",
             "${param:...} and ${output:...} stay plain text, because neither this job nor one before it "
             "declares params or outputs");
    }
    if (b->needs_round && b->job->has_schedule)
        warn(b, "", "uses values of the jobs before this one, so runs by its own schedule will fail");
    if (b->above.status != STATUS_OK && lineage_error(&b->above, &err) != STATUS_OK)
        report_reference(b, "%s", err.message);
}

static bool list_optional(const struct binding *b, struct buffer *out)
{
    buffer_init(out, JOB_DOCUMENT_MAX);
    for (const char *use = NULL; (use = texts_next(texts_of(&b->uses), use)) != NULL;)
        if (strchr(use, '.') != NULL && !texts_have(texts_of(&b->needed), use))
            texts_add(out, use);
    return out->failed == STATUS_OK && b->needed.failed == STATUS_OK;
}

bool references_bind(const struct referrer *job, cJSON *config)
{
    const struct job_defaults *defaults = job->defaults;
    struct binding b = {.job = job,
                        .trusts_file = defaults->is_dry_run && has_any(member_of(job->document, "changing"))};
    struct state_view view = {.state = NULL};
    struct job_spec stored;
    struct error ignored;
    if (defaults->state != NULL && state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return false;
    buffer_init(&b.uses, JOB_DOCUMENT_MAX);
    buffer_init(&b.needed, JOB_DOCUMENT_MAX);
    lineage_init(&b.above, &view, &parents_table);
    if (defaults->state != NULL) {
        if (defaults->job != NULL && state_get_spec_by_id(&view, defaults->job, &stored, &ignored) == STATUS_OK)
            b.known = stored.rules.value_uses;
        if (!start_when_is_both(job->document))
            lineage_add_depends(&b.above, job->depends);
    }
    bind_config(&b, config);
    const bool done =
        !b.no_memory && b.uses.failed == STATUS_OK && (job->uses == NULL || list_optional(&b, job->optional_uses));
    lineage_deinit(&b.above);
    state_view_end(&view);
    buffer_deinit(&b.needed);
    if (job->uses != NULL)
        *job->uses = b.uses;
    else
        buffer_deinit(&b.uses);
    return done;
}

/* --- warnings --- */

void references_warn_of_required(const struct job_defaults *defaults, const cJSON *input, struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    struct state_view view;
    struct lineage above;
    struct error ignored; /* then there is no warning */
    struct value value;
    if (rules->param_names.size == 0 || rules->fans_out || job->depends.size == 0 ||
        member_of(input, "changing") != NULL || defaults->state == NULL ||
        state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return;
    lineage_init(&above, &view, &parents_table);
    lineage_add_depends(&above, buffer_bytes(&job->depends));
    for (const char *name = NULL; (name = texts_next(rules->param_names, name)) != NULL;) {
        char pointer[ERROR_FIELD_SIZE] = "/params";
        pointer_append(pointer, sizeof pointer, name);
        if (values_find(rules->params, name, &value) || lineage_declares(&above, name))
            continue;
        warnings_add(&job->warnings, "parameter_missing", pointer,
                     "has no default, and no job before this one declares it, so runs after those jobs will fail");
        break;
    }
    lineage_deinit(&above);
    state_view_end(&view);
}

enum mistakes_answer references_find_parameter(const struct job_defaults *defaults, const cJSON *input,
                                               const struct job_document *job, const char *name)
{
    if (value_names_have(job->spec.rules.param_names, name))
        return MISTAKES_YES;
    if (defaults->files != NULL)
        return defaults->files->may_declare(defaults->files->arg, NULL, name) ? MISTAKES_UNKNOWN : MISTAKES_NO;
    if (member_of(input, "changing") != NULL || defaults->state == NULL)
        return MISTAKES_UNKNOWN;
    if (job->depends.size == 0)
        return MISTAKES_NO;

    struct state_view view;
    struct error ignored; /* then there is no advice */
    if (state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return MISTAKES_UNKNOWN;

    struct lineage above;
    lineage_init(&above, &view, &parents_table);
    lineage_add_depends(&above, buffer_bytes(&job->depends));
    enum mistakes_answer answer = lineage_declares(&above, name) ? MISTAKES_YES : MISTAKES_NO;
    if (above.status != STATUS_OK)
        answer = MISTAKES_UNKNOWN;
    lineage_deinit(&above);
    state_view_end(&view);
    return answer;
}

/* "${param:-x}" and "${outputs[0]}" are expansions of a shell. */
bool references_has_typo(const char *text)
{
    const char *end = text + strlen(text);
    struct value_reference reference;
    for (const char *at = text; (at = strstr(at, "${")) != NULL; at += 2) {
        const char *behind = strncmp(at, "${param", 7) == 0 ? at + 7 : strncmp(at, "${output", 8) == 0 ? at + 8 : "";
        behind += *behind == 's';
        if ((*behind != ':' && *behind != '.') || (behind[1] | 0x20) < 'a' || (behind[1] | 0x20) > 'z' ||
            (at > text && at[-1] == '$'))
            continue;
        if (!value_reference_next(&(struct bytes){at, (size_t)(end - at)}, &reference) || reference.whole.data != at)
            return true;
    }
    return false;
}

void references_warn_of_typos(const cJSON *config, struct warnings *warnings)
{
    const cJSON *member;
    if (cJSON_IsString(config) && references_has_typo(config->valuestring))
        warnings_add(warnings, "reference_stays_text", "/config",
                     "has text that is nearly a reference, and stays as it is; write ${param:NAME} or "
                     "${output:JOB.NAME}; only an output has a default, without }, $, quotes and backslashes");
    cJSON_ArrayForEach(member, config)
        references_warn_of_typos(member, warnings);
}

/* --- names for people --- */

static struct bytes name_of(struct state_view *view, struct bytes job)
{
    struct job_row row;
    struct error ignored; /* the id stays */
    struct id id;
    return id_parse(JOB_ID_PREFIX, job.data, job.size, &id) && state_get_job(view, &id, &row, &ignored) == STATUS_OK
               ? document_member_text(row.document, "name")
               : job;
}

void references_show_names(struct state_view *view, struct buffer *json, size_t begin)
{
    if (json->failed != STATUS_OK || json->size <= begin ||
        memmem(json->data + begin, json->size - begin, bound_prefix, sizeof bound_prefix - 1) == NULL)
        return;
    char *text = strndup(json->data + begin, json->size - begin);
    if (text == NULL) {
        json->failed = STATUS_NO_MEMORY;
        return;
    }
    const char *copied = text;
    struct value_reference reference;
    json->size = begin;
    for (struct bytes rest = {text, strlen(text)}; value_reference_next(&rest, &reference);) {
        const struct bytes job = reference.job, name = name_of(view, job);
        buffer_append(json, copied, (size_t)((const char *)job.data - copied));
        buffer_append(json, name.data, name.size);
        copied = (const char *)job.data + job.size;
    }
    buffer_append_string(json, copied);
    free(text);
}
