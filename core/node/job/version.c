#include "node/job/version.h"

enum { VERSION_DIGITS_MAX = 9 };

enum status job_version_parse(struct bytes text, uint32_t *ret, struct error *err)
{
    const char *digits = text.data;
    uint32_t number = 0;
    bool is_number = text.size > 0 && text.size <= VERSION_DIGITS_MAX;
    for (size_t i = 0; is_number && i < text.size; i++) {
        is_number = digits[i] >= '0' && digits[i] <= '9';
        number = number * 10 + (uint32_t)(digits[i] - '0');
    }
    if (!is_number)
        return error_set(err, STATUS_NOT_FOUND, "a version is a number, such as 3");
    *ret = number;
    return STATUS_OK;
}

enum status job_version_get(struct state_view *view, const struct id *job, uint32_t version, struct job_row *ret,
                            struct error *err)
{
    enum status status = state_get_job(view, job, ret, err);
    uint32_t newest = status == STATUS_OK ? ret->version : 0;
    if (status == STATUS_OK && version != newest)
        status = state_get_version_row(view, ret->serial, version, ret, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    return error_set(err, STATUS_NOT_FOUND,
                     "the job has no version %u: it is at version %u, and the cluster keeps the %d before", version,
                     newest, JOB_VERSIONS_KEPT);
}

enum status job_version_read(struct state_view *view, uint64_t serial, uint32_t version, cJSON **ret, struct error *err)
{
    struct job_row job;
    TRY(state_get_version(view, serial, version, &job, err));
    return json_parse(job.document.data, job.document.size, ret, err);
}
