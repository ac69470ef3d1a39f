/* A screening only chooses the jobs for a closer look. So a group can cause no false warning, and a key must only
 * contain everything that could hide a fault. */
#include "node/api/preflight/groups.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "lib/shell/command_uses.h"
#include "state/consent/consent.h"
#include "state/jobs/selection.h"

enum { COMMAND_BYTES_MAX = 4096, GROUP_BYTES_MAX = 16 * 1024 };

/* --- one job --- */

static bool has_command(const struct job *job)
{
    return strcmp(job->executor, "shell") == 0;
}

/* Only the first job of a group has its references and templates resolved. */
static bool is_final_text(const char *text)
{
    const bool has_marks = strstr(text, "{{") != NULL || strstr(text, "$${") != NULL;
    return !has_marks && !secret_text_has_reference(text);
}

/* False: a screening cannot take the command. */
static bool write_command(const struct job *job, struct buffer *out)
{
    const cJSON *arguments = json_get(job->config, "argv"), *argument;
    buffer_append_string(out, json_get_text(job->config, "command"));
    cJSON_ArrayForEach(argument, arguments) {
        if (!cJSON_IsString(argument) || strcmp(argument->valuestring, "-c") == 0)
            return false;
        command_append_quoted(out, argument->valuestring);
        buffer_append_char(out, ' ');
    }

    const bool is_whole = out->size > 0 && !out->failed;
    return is_whole && is_final_text(out->data);
}

/* The directory, if a screening can enter it for this job; otherwise NULL. */
static const char *own_directory(const struct job *job)
{
    const char *cwd = json_get_text(job->config, "cwd");
    const bool is_only_for_command = has_command(job) && json_get(job->config, "env_file") == NULL;
    const bool is_known = cwd[0] == '/' && is_final_text(cwd);
    return is_only_for_command && is_known ? cwd : NULL;
}

static void write_references(const cJSON *value, struct buffer *out)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, value)
        write_references(member, out);
    if (!cJSON_IsString(value))
        return;

    for (const char *at = strstr(value->valuestring, "${"); at != NULL; at = strstr(at + 1, "${"))
        buffer_append(out, at, secret_reference_size(at));
}

static void write_options(const struct job *job, struct buffer *out)
{
    const cJSON *option;
    cJSON_ArrayForEach(option, job->config) {
        buffer_append_string(out, option->string);
        if (command_is_among(option->string, " command argv stdin env url headers body "))
            write_references(option, out);
        else if (strcmp(option->string, "cwd") != 0 || own_directory(job) == NULL)
            json_print(out, option);
    }

    cJSON_ArrayForEach(option, json_get(job->config, "env")) {
        if (option->string == NULL || !command_is_among(option->string, " PATH HOME BASH_ENV CDPATH "))
            continue;
        buffer_append_string(out, option->string);
        json_print(out, option);
    }
}

uint64_t check_group_key(const struct api *api, const struct checked_job *checked, struct bytes document)
{
    const struct job *job = checked->job;
    auto_buffer struct buffer command = {.limit = COMMAND_BYTES_MAX};
    if (checked->spec.rules.cron_entry.size > 0) /* only its agent has the whole line */
        return 0;
    if (has_command(job) && !write_command(job, &command))
        return 0;

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    const struct team *team = teams_find(&api->indexes.teams, job->name, job->tags);
    const struct bytes placement = document_member(document, "placement");
    put_string(&text, job->executor);
    put_string(&text, team != NULL ? team->name : "");
    put_blob(&text, placement.data, placement.size);
    put_blob(&text, job->skip_exit_codes.data, job->skip_exit_codes.size);
    put_u8(&text, job_must_leave_sandbox(&checked->spec, cluster_node_id(api->config.cluster)));
    put_u8(&text, job->is_guarded || job->observes_guards);
    put_u32(&text, check_job_flags(&checked->spec, job));
    if (job->variables.size > 0 && job->tags != NULL)
        json_print(&text, job->tags);
    write_options(job, &text);
    return text.failed ? 0 : hash64(0, text.data, text.size);
}

/* --- groups --- */

void check_group_deinit(struct check_group *group)
{
    checked_job_deinit(&group->first);
    *group = (struct check_group){.key = 0};
}

/* Without memory, the list lacks commands until the next pass. */
static void add_member(struct check_group *group, const struct checked_job *checked)
{
    auto_buffer struct buffer command = {.limit = COMMAND_BYTES_MAX};
    struct group_members *members = &group->members;
    members->have_commands = has_command(checked->job);
    if (members->have_commands && write_command(checked->job, &command))
        check_screening_add(&group->first.screened, members->count, own_directory(checked->job), command.data);
    members->command_hashes[members->count] = checked->command_hash;
    members->serials[members->count++] = checked->spec.serial;
}

static struct check_group take(struct check_group *place)
{
    struct check_group group = *place;
    *place = (struct check_group){.key = 0};
    if (group.members.count == 1 || group.first.screened.failed) {
        group.members.count = 0;
        buffer_clear(&group.first.screened);
    }
    return group;
}

/* `key` 0 finds an empty group. */
static struct check_group *find(struct check_groups *groups, uint64_t key)
{
    for (uint32_t i = 0; i < CHECK_GROUPS_MAX; i++)
        if (groups->items[i].key == key)
            return &groups->items[i];
    return NULL;
}

/* A screening runs as the user of its first job. An editor could make two keys collide, so the key cannot decide that.
 */
static bool have_same_user(const struct check_group *a, const struct check_group *b)
{
    const char *user = json_get_text(a->first.job->config, "user");
    return strcmp(a->team, b->team) == 0 && strcmp(user, json_get_text(b->first.job->config, "user")) == 0;
}

void check_groups_add(struct check_groups *groups, struct check_group *group)
{
    struct check_group *place = find(groups, group->key);
    if (place != NULL && !have_same_user(place, group))
        return;
    if (place != NULL) {
        add_member(place, &group->first);
        check_group_deinit(group);
        if (place->members.count == CHECK_SCREENED_MAX || place->first.screened.size > GROUP_BYTES_MAX)
            *group = take(place);
        return;
    }

    place = find(groups, 0);
    if (place == NULL)
        place = &groups->items[groups->evictions++ % CHECK_GROUPS_MAX];
    const struct check_group evicted = take(place);
    *place = *group;
    add_member(place, &place->first);
    *group = evicted;
}

bool check_groups_take(struct check_groups *groups, struct check_group *ret)
{
    for (uint32_t i = 0; i < CHECK_GROUPS_MAX; i++) {
        if (groups->items[i].key != 0) {
            *ret = take(&groups->items[i]);
            return true;
        }
    }
    return false;
}

uint64_t check_group_suspects(const struct group_members *members, const struct check_result *result)
{
    if (members->have_commands)
        return check_screening_suspects(result);
    return result->verdict == CHECK_CANNOT_START ? UINT64_MAX : 0;
}
