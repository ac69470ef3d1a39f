/* What must hold for the result of any labels or ini file. For the property tests and the fuzz targets. */
#ifndef CHRONOS_TESTS_LABEL_LAWS_H
#define CHRONOS_TESTS_LABEL_LAWS_H

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "lib/base/value_reference.h"

/* Returns whether a text in or below the value reads a secret, a variable, a parameter or an output. */
static inline bool has_reference(const cJSON *value)
{
    if (cJSON_IsString(value))
        return secret_text_has_reference(value->valuestring) ||
               value_reference_is_in((struct bytes){value->valuestring, strlen(value->valuestring)});
    for (const cJSON *child = value != NULL ? value->child : NULL; child != NULL; child = child->next)
        if (has_reference(child))
            return true;
    return false;
}

static inline bool work_has_reference(const cJSON *job)
{
    return has_reference(json_get(job, "container")) || has_reference(json_get(job, "argv")) ||
           has_reference(json_get(job, "env")) || has_reference(json_get(job, "cwd")) ||
           has_reference(json_get(job, "env_file"));
}

static inline const char *broken_law_of_job(const cJSON *job, const char *source, bool is_own)
{
    if (job == NULL)
        return "each job of a source exists";
    if (work_has_reference(job))
        return "no job has a reference";
    if (!is_own && !json_has_string(json_get(job, "container"), "exec", source))
        return "a job of another container executes only there";
    if (!is_own && json_get(json_get(job, "container"), "env_file") != NULL)
        return "a job of another container reads no file of the node";
    return NULL;
}

/* Returns the law that a result of labels_collect breaks, or NULL. */
static inline const char *broken_law_of_labels(const cJSON *file)
{
    auto_buffer struct buffer text = {.limit = (size_t)16 << 20};
    auto_json cJSON *again = NULL;
    struct error err;
    json_print(&text, file);
    if (text.failed || json_parse(text.data, text.size, &again, &err) != STATUS_OK)
        return "the node can read the file";

    const cJSON *jobs = json_get(file, "jobs"), *sources = json_get(file, "sources"), *source, *name;
    int count = 0;
    cJSON_ArrayForEach(source, sources) {
        cJSON_ArrayForEach(name, json_get(source, "jobs")) {
            const cJSON *job = jobs->child;
            while (job != NULL && !json_has_string(job, "name", name->valuestring))
                job = job->next;
            const char *law = broken_law_of_job(job, source->string, json_has_true(source, "is_own"));
            if (law != NULL)
                return law;
            count++;
        }
    }
    return count == cJSON_GetArraySize(jobs) ? NULL : "each job has one source";
}

#endif
