/* The checks of the table in mistakes.c, and what they share. Internal to this directory. */
#ifndef CHRONOS_MODEL_MISTAKES_CHECKS_H
#define CHRONOS_MODEL_MISTAKES_CHECKS_H

#include "lib/base/buffer.h"
#include "model/mistakes/mistakes.h"
#include "lib/shell/script.h"

/* Advice does not repeat such a timeout in a command, because no run should reach it. */
enum { LONG_TIMEOUT_MS = 7 * 24 * 3600 * 1000 };

/* Only on the job's own machine are the shell, the programs and the environment known. */
enum script_place { SCRIPT_IS_LOCAL, SCRIPT_IN_CONTAINER, SCRIPT_BEHIND_SSH, SCRIPT_OF_SSH_EXECUTOR };

/* How a shell will run the script of the job. */
struct job_shell {
    struct script script; /* SCRIPT_UNREAD also if the job has no script for sh or bash */
    bool is_bash;
    bool is_argv; /* the job has `argv: [sh, -c, SCRIPT]`, so it cannot use `strict` or "#!" */
    bool is_line; /* it is in a crontab, which has neither of them */
    bool is_file; /* the script has "#!", so it is no argument of the shell */
    bool has_errexit, has_pipefail;
    bool is_elaborate; /* see mistake_is_elaborate */
    enum script_place place;
    bool has_terminal; /* behind `ssh -tt` */
};
/* Free ret->script with script_deinit. */
void job_shell_read(const cJSON *config, struct job_shell *ret);
/* The same for a container that runs `sh -c SCRIPT`. `program` is the option that comes before `args`. */
void job_shell_read_container(const cJSON *config, const char *program, struct job_shell *ret);
/* The same for the command of the executor `ssh`, which is strict by default. */
void job_shell_read_remote(const cJSON *config, struct job_shell *ret);
/* Adds a script to a shell whose options are known. The shell borrows the text. */
void job_shell_read_text(const char *text, struct job_shell *shell);

struct review {
    const struct mistakes_job *job;
    const cJSON *config;
    struct job_shell shell;
    const struct warnings *warnings; /* that the parser has given so far */
    /* The finding refuses the job. So the check must skip each form that a correct job can have, and each value that
     * the stored job has. */
    bool needs_proof;
};
/* Fills in `shell`. Free its script with script_deinit. */
void review_read_script(struct review *review);

/* A check may fill in each member. For the others, the row of the table applies. */
struct mistake {
    const char *at; /* in the script */
    char field[ERROR_FIELD_SIZE];
    struct buffer subject; /* the words before the consequence; only names and syntax, never values */
    const char *consequence, *remedy;
    struct buffer fix;
    struct buffer effect;    /* what the fix changes besides the exit code; the message has it after the fix */
    uint32_t fix_line;       /* the line of the command that `fix` replaces; 0: none */
    const char *general_fix; /* used if `fix` is empty or too long */
    bool has_no_fix;         /* no correction is safe, so the remedy is a whole sentence */
};

/* The scripts that a job gives to ssh, each as one argument. Their reviews have no config. */
enum { REMOTE_SCRIPTS_MAX = 4 };
struct remote_scripts {
    size_t count;
    struct remote_script {
        struct review review;
        char *text;
        const char *at; /* in the local script; NULL: it is in argv */
        char quote;     /* around it in the local script; '\0': it is in argv */
    } items[REMOTE_SCRIPTS_MAX];
};
void remote_scripts_read(const struct review *local, struct remote_scripts *ret);
void remote_scripts_deinit(struct remote_scripts *scripts);
/* Turns a mistake in that script into one of the job. `remedy` and `fix` are the texts that the advice would have. */
void remote_script_adapt_advice(const struct remote_script *script, const char *remedy, const char *fix,
                                struct mistake *out);

/* Sets the fix to the line of the script, with `replacement` in place of the text from `begin` to `end`. Sets none if
 * the script may contain a secret, or if `replacement` is NULL. */
void mistake_fix_line(const struct review *review, const char *begin, const char *end, const char *replacement,
                      struct mistake *out);
bool mistake_has_own_fix(const struct review *review, const struct mistake *mistake); /* that the message can show */
void mistake_only_explain(const char *remedy, struct mistake *out);
/* Sets the place, and the program as the subject. */
void mistake_name_command(const struct review *review, const struct script_command *command, struct mistake *out);
/* For a fix that stops the script after this command: sets the effect, with the names of the later programs. */
void mistake_name_skipped(const struct review *review, const struct script_command *command, struct mistake *out);
bool mistake_may_show(const char *text); /* false: it may contain a secret */

/* Whether the user would want to know of a failure of this command. That is not so for echo or grep. */
bool mistake_is_work(const struct script_command *command);
/* Whether the script is long, loads other files or parses arguments. An unknown name in it is often a helper function.
 */
bool mistake_is_elaborate(const struct script *script);
/* As mistake_is_work, but an elaborate script has only well-known programs and script files as its work. */
bool mistake_matters(const struct review *review, const struct script_command *command);
bool mistake_is_script_file(const struct script_command *command);

/* Returns a command whose failure a later one hides, in a pipe or in another line; or NULL. */
const struct script_command *mistake_find_hidden(const struct review *review, const char *observed_pipe);
/* With observe_guards, a failure before a last grep fails the run or gives it a warning, so that pipeline needs no
 * advice. Returns its beginning in the script, or NULL. */
const char *mistake_find_observed_pipe(const struct review *review);

/* Whether "2&1" begins at this token, which is a typo and not meant to start a program in the background. */
bool mistake_lacks_arrow(const struct script_token *token);

/* Whether the whole word stands between one pair of quotes. */
bool mistake_is_quoted(const struct script_token *token);

/* Whether one of the job's schedules is due in each minute of an hour. */
bool mistake_is_due_each_minute(const struct review *review);

bool mistake_is_ignored(const cJSON *ignored, const char *code); /* `ignored` is the job's ignore_advice */
/* False for a job whose mistakes were accepted before: an export, a rollback, or a line of a crontab. */
bool mistakes_may_refuse(const struct mistakes_job *job);
/* Whether the stored job has this text somewhere in that field, this value in that option, or the same script. */
bool mistake_is_stored_text(const struct review *review, const char *field, const char *text);
bool mistake_is_stored_option(const struct review *review, const char *option, const cJSON *value);
bool mistake_is_stored_script(const struct review *review);

/* Whether the name, such as BORG_PASSCOMMAND, says that a shell or a template engine will read the value. */
bool mistake_names_code(const char *name);
/* Whether the command may give the values of its variables to a shell, as eval and ssh do. */
bool mistake_evaluates_values(const struct review *review);
/* Returns the first form of a shell that gives a value of the run, such as $(date) or $CHRONOS_JOB_NAME; or NULL. */
const char *mistake_find_run_value(const char *text);
/* What a webhook or an e-mail has in place of that form. NULL: nothing. */
const char *mistake_placeholder_for(const char *run_value);

/* True if the job has the mistake. */
typedef bool mistake_check(const struct review *review, struct mistake *out);

/* syntax.c */
mistake_check finds_shell_syntax, finds_redirect_typo, finds_escaped_percent, finds_crontab_fields,
    finds_url_as_command, finds_argv_without_shell;
/* failures.c */
mistake_check finds_and_hides_failure, finds_or_hides_failure, finds_background_command, finds_unquoted_url;
/* beyond_strict.c */
mistake_check finds_shell_hides_failure, finds_export_hides_failure, finds_wait_hides_failure,
    finds_guard_hides_failure;
/* programs.c */
mistake_check finds_docker_needs_terminal, finds_prune_needs_force, finds_exec_outlives_timeout,
    finds_curl_ignores_status, finds_asks_for_input, finds_pgrep_finds_itself, finds_unquoted_pattern,
    finds_stops_own_node, finds_wget_keeps_copies;
/* dispatchers.c */
mistake_check finds_dispatcher_skips_minute;
/* environment.c */
mistake_check finds_script_directory, finds_env_not_expanded, finds_env_reference_on_hosts, finds_webhook_not_expanded;
/* parameters.c */
mistake_check finds_unknown_parameter;
/* texts.c */
mistake_check finds_foreign_template, finds_reference_stays_text, finds_value_not_expanded;
/* ssh.c */
mistake_check finds_ssh_outlives_attempt;
/* schedules.c */
mistake_check finds_every_minute, finds_every_hour, finds_either_day, finds_use_repeating_interval;
/* settings.c */
mistake_check finds_cpu_is_time, finds_invalid_json;

#endif
