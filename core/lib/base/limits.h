/* Every limit of the core, with its reason. A limit with a config key names it. A test hits each one. At a limit the
 * caller gets a clear error; nothing grows beyond it.
 *
 * Each limit has an owner, who alone can use it up. "Owner:" holds up to the next one, or to an empty line:
 *
 *   request   the size of one input or answer, or the work for it; nothing adds up
 *   job       each job has it for itself, or each of its runs
 *   host      each host has it for itself
 *   team      tokens with a scope can use it up, so each scope has a share of it (state/resources/shares.h)
 *   cluster   only administrators and the nodes can use it up, or the oldest items make space */
#ifndef CHRONOS_LIB_BASE_LIMITS_H
#define CHRONOS_LIB_BASE_LIMITS_H

enum {
    /* JSON and YAML from users. Deeper nesting would only cost stack. Owner: request. */
    JSON_DEPTH_MAX = 32,
    JSON_MEMBERS_MAX = 4096, /* of one object in a request; the largest option of an executor takes as many */
    JSON_VALUES_MAX = 32768, /* in a request: the event loop reads and checks them within some ms */
    YAML_DEPTH_MAX = 16,
    YAML_SIZE_MAX = 1 << 20,
    YAML_NODES_MAX = 65536,   /* values of one file: bounds memory at about 10 MiB */
    CONFIG_PROBLEMS_MAX = 50, /* reported at once; the user fixes these and sees the rest */
    CONFIG_LIST_MAX = 64,     /* elements of one list: peers, plugins, executor groups */
    CONFIG_TEXT_MAX = 4095,   /* bytes of one typed value; as PATH_MAX */

    /* What all scopes use together. Owner: team. */
    SCOPE_SHARES = 10, /* a scope gets this part of a stored limit, and as much is kept for tokens for all jobs */
    SCOPE_SHARES_OF_NODE = 4,         /* and this part of a limit of one node, which requests hold only for a while */
    SHARED_DISK_BYTES_MIN = 40 << 20, /* shares of the disk are parts of its free space, or of this */
    JOBS_MAX = 1000000,
    OPEN_RUNS_SHARED_MAX = 1000000, /* the base of the shares of triggers; due times do not ask */
    COPIES_MAX = 1000000,           /* of all hosts: every member keeps a row for each */
    CALENDARS_MAX = 1000,
    VARIABLES_MAX = 10000,
    LOCKS_MAX = 1000, /* with a capacity of their own */
    NOTIFIERS_MAX = 100,
    BACKFILLS_MAX = 1000,                /* of all jobs: the leader looks at each of them in every turn */
    PAUSES_MAX = 1000,                   /* that have not ended: of administrators, and again of all others together */
    PAUSES_ASSURED = 20,                 /* each scope may have these when others have used up PAUSES_MAX, */
    PAUSES_SHARED_MAX = 3000,            /* up to this many together */
    PAUSES_ENDED_MAX = 1000,             /* with so many, each new pause displaces one that has ended */
    IDEMPOTENCY_ROWS_MAX = 1000000,      /* keys in the state */
    IDEMPOTENCY_ROWS_OF_ONE_MAX = 10000, /* keys of one principal */
    AUDIT_ROWS_MAX = 1000000,            /* beyond it the oldest ones are deleted, as with AUDIT_BYTES_MAX */
    AUDIT_BYTES_MAX = 1 << 30,           /* of their JSON; every member keeps the log, and each snapshot has it */
    OUTPUT_FOLLOWERS_MAX = 512,          /* answers that follow a run's output, of one node; beyond it OVERLOADED */
    EVENT_LISTENERS_MAX = 5000,          /* of one node; beyond it OVERLOADED */
    API_OPERATIONS_MAX = 4096,           /* requests of one node that wait for a commit or a scan */
    CHANGE_BYTES_MAX = 64 << 20,         /* of their bodies; a larger one than a share counts as a share */
    SCANS_QUEUED_MAX = 256,              /* long reads that wait for the thread pool */
    TRIALS_MAX = 4,                      /* tests of configs at once, of one node */
    JOB_IMPORTS_MAX = 4,   /* at once, of one node; each keeps its lines in memory; beyond it OVERLOADED */
    API_CHECKS_MAX = 1024, /* jobs that wait for the check of their executor; beyond it OVERLOADED */
    SEARCHES_MAX = 16,     /* that one node answers at once; beyond it OVERLOADED */

    /* Plans. Owner: request. */
    PLAN_DOCUMENTS_MAX = 100000, /* of one plan, and as many that it prunes; beyond it TOO_LARGE */
    PLAN_BODIES_MAX = 96,        /* the request of a plan may have so many times server.http.max_body_bytes */
    SOURCE_NAME_MAX = 128,       /* bytes of the source of a document, and of its revision */

    /* Jobs. Owner: job. */
    JOB_NAME_MAX = 128, /* bytes; shown in tables, metrics and logs */
    JOB_DESCRIPTION_MAX = 4096,
    JOB_DOCUMENT_MAX = 256 * 1024, /* normalised JSON of one job; must fit in a log entry */
    JOB_TAGS_MAX = 64,
    JOB_TAG_KEY_MAX = 63,
    JOB_TAG_VALUE_MAX = 255,
    JOB_SCHEDULES_MAX = 16, /* members of a schedule array */
    JOB_SCHEDULE_TEXT_MAX = 1024,
    JOB_VERSIONS_KEPT = 20,    /* older ones are deleted unless a run still uses them */
    JOB_CONCURRENT_MAX = 1000, /* upper bound of max_concurrent */
    JOB_WAITING_MAX = 1000,    /* waiting runs of one job */
    /* Owner: cluster. */
    NODE_NAME_MAX = 63, /* the limit of a DNS label */
    NODE_TAGS_MAX = 16, /* tags of a node, and tags that a job asks for */
    NODE_TAG_KEY_MAX = 63,
    /* Bytes of a tag's key or value; both are in the node's row, which every assignment reads. */
    NODE_TAG_VALUE_MAX = 63,
    NODE_ADDRESS_MAX = 127, /* host:port of a node's link, as the cluster configuration stores it */
    /* Names of removed members in the state; beyond it the oldest one is dropped. */
    REMOVED_NODES_MAX = 256,

    /* Hosts. Owner: cluster. */
    HOSTS_MAX = 50000,
    /* Owner: host. */
    HOST_NAME_BYTES_MAX = 253, /* the limit of a DNS name */
    HOST_TAGS_MAX = 32,        /* of a host, each as long as that of a node; its `for` has SCOPE_TAGS_MAX bytes */
    HOST_PATTERNS_MAX = 100,   /* in `hosts` of a job, and in a token: each is compared with every host */
    HOST_FACT_LIST_MAX = 512,  /* bytes of each list that a host reports: executors, users, units */
    /* Owner: cluster. */
    HOST_TOKENS_MAX = 1000,
    HOST_ADDRESSES_MAX = 1024,      /* bytes of the addresses at which agents reach one node */
    HOST_BATCH_MAX = 512,           /* items of one command, and host runs that one step changes */
    HOST_START_WITHIN_MS = 60000,   /* after its assignment; later an agent gives the attempt back */
    HOST_GRACE_MS = 60000,          /* after latest start and timeout; then a run without a result is given up */
    HOST_UNKNOWN_HOURS = 24,        /* the same for an unknown run without a timeout */
    HOST_LEASE_MAX_MS = 30000,      /* of a movable run; also how long agents have to leave a dead node */
    HOST_EPHEMERAL_MS = 3600000,    /* an ephemeral host is removed when it is lost for so long */
    HOSTS_LOST_TOGETHER_MS = 15000, /* hosts that are lost within it are one message */
    HOSTS_COMPARED_MAX = 512,       /* a movable run goes to the least loaded of so many hosts */
    /* Owner: job. */
    JOB_HOST_RUNS_MAX = 200000,           /* open ones of a job; beyond it further rounds wait for their hosts */
    ROLLOUT_NUMBER_MAX = 20000,           /* in `first`, `at_once` and `stop_after`; the last two take percent, too */
    ROLLOUT_WAIT_FOR_ABSENT_MS = 3600000, /* the default */
    ROLLOUT_GROUPS_MAX = 75000,           /* different outputs of one run */
    ROLLOUT_OUTPUT_BYTES_MAX = 4 << 20,   /* of these in the state; of further ones it keeps only the end: */
    ROLLOUT_OUTPUT_END_MAX = 256,
    ROLLOUT_ROUNDS_KEPT = 3,              /* newest rounds with a row for each host. Older ones keep failures, and: */
    ROLLOUT_GROUPS_KEPT = 16,             /* outputs of successes */
    ROLLOUT_OUTPUT_BYTES_KEPT = 64 << 10, /* of these and of the outputs of failures */

    /* Copies of autonomous jobs. Owner: host. */
    HOST_COPIES_MAX = 1000, /* of one host; also the autonomous jobs that name one host, with those that have `all` */
    COPY_TEXT_MAX = 255,    /* bytes of an agent's reason why a copy has failed or stands down */
    COPY_PATH_MAX = 511,    /* bytes of the path of a crontab that is adopted from */
    COPY_DROPPED_KEPT_DAYS = 30, /* a host may report on a copy at least so long after its drop */
    HOST_LINES_MAX = 4096,       /* lines of watched jobs on one host, with those that are deleted */
    /* Owner: cluster. */
    WATCHED_JOBS_MAX = 100000,   /* further lines run without a history, as beyond the next limit */
    WATCHED_LINES_MAX = 2000000, /* of all hosts */
    HOST_TOMBSTONES_MAX = 50000, /* keys of removed hosts; beyond it the oldest one is forgotten */

    /* Log entries (docs/internals/formats.md, "Log"). Owner: cluster. */
    ENTRY_SIZE_MAX = 1 << 20,
    DECISIONS_PER_ENTRY_MAX = 512,
    DECISION_ENTRY_BYTES_MAX = 128 * 1024,
    APPLY_ENTRIES_MAX = 4096,     /* entries applied in one state transaction */
    APPLY_BYTES_MAX = 512 * 1024, /* likewise, or one larger entry: the loop follows their changes in one turn */
    PROPOSALS_MAX = 16384,        /* in flight; beyond it OVERLOADED */
    PROPOSAL_BYTES_MAX = 64 << 20,
    /* Requests of one node that wait for the leader, and requests that the leader handles for others. */
    FORWARDS_MAX = 4096,
    OUTPUT_PIECE_MAX = 256 * 1024, /* bytes of a run's output in one message between nodes */
    OUTPUT_REQUESTS_MAX = 32,      /* pieces that one node has requested; all of them fit in one outbox */
    TRAILING_ENTRIES = 100000,     /* log entries kept behind the newest snapshot */
    TRAILING_BYTES = 256 << 20,
    SWEEP_DELETE_MAX = 512,     /* runs deleted by one entry */
    SWEEP_EXAMINE_MAX = 4096,   /* runs read by the same entry */
    HISTORY_SEARCH_MAX = 1000,  /* newest runs of a job among which retention keeps its newest success and failure */
    TRENDS_DAYS_MAX = 400,      /* days that trends reach back, today included */
    TREND_EDITS_MAX = 8,        /* edits of a job that trends mark on one day: the first ones and the newest */
    PROPOSE_DEADLINE_MS = 5000, /* after that the client gets 504 OUTCOME_UNKNOWN */
    /* Election timeouts without a leader before "no quorum" is reported: an election may take some. */
    NO_QUORUM_ELECTIONS = 3,

    /* Snapshots. Writing or reading one takes a few blocks of memory. Owner: cluster. */
    SNAPSHOTS_KEPT_MAX = 100, /* cluster.raft.retain_snapshots */
    /* Rows that are compressed, checked and loaded together; the last row may exceed it. */
    SNAPSHOT_BLOCK_BYTES = 1 << 20,
    SNAPSHOT_HEADER_MAX = 8192,
    CHECK_PROBLEMS_MAX = 100, /* that `chronos store check` shows; more do not help the reader */
    SNAPSHOT_CONF_MAX = 4096, /* bytes of an encoded cluster configuration; the largest has 3,315 */

    /* Schedules. Owner: job. */
    SCHEDULE_YEARS_MAX = 8,        /* a schedule without a run in so many years is refused */
    WALK_INSTANTS_PER_TURN = 1000, /* due times of one job that one turn of the event loop evaluates */
    /* Of one search for a due time that calendars allow: some milliseconds. 16 schedules that a calendar refuses on
     * each day of SCHEDULE_YEARS_MAX take half of it. */
    DUE_TIME_SEARCH_STEPS_MAX = 100000,
    UPCOMING_STEPS_MAX = 2000000, /* of one request for upcoming times, which works in slices */
    /* If a job's mark is this far in the future, a clock was wrong: an explicit edit resets it. */
    MARK_AHEAD_MENDED_MS = 300000,
    GAP_COUNT_MAX = 100000, /* a longer gap is reported as "at least" this number */
    CATCHUP_LIMIT_MAX = 10000,
    UPCOMING_COUNT_MAX = 1000,
    SCHEDULE_EVERY_MS_MIN = 1000,
    SCHEDULE_EVERY_DAYS_MAX = 3653, /* ten years: the longest interval of @every */
    ZONE_FILE_MAX = 1 << 20,        /* bytes of one TZif file; the largest real one has under 4 KiB */
    ZONE_TRANSITIONS_MAX = 2048,    /* in one file; the largest real one has 310 */

    /* Calendars. Owner: request. */
    CALENDAR_DAYS_MAX = 10000,
    CALENDAR_WEEKLY_MAX = 64,
    CALENDAR_PERIODS_MAX = 1000,
    ICALENDAR_EVENTS_MAX = 20000,       /* in one file that chronosctl reads */
    ICALENDAR_OCCURRENCES_MAX = 100000, /* of all its events, with duplicates */
    ICALENDAR_YEARS = 10,               /* after this one, for which its rules are expanded */
    ICALENDAR_SECONDS_MAX = 2,          /* of processor time to read the whole file */
    JOB_CALENDARS_MAX = 8,              /* that one job names in `exclude`, and in `only` */

    /* Rules of jobs. Owner: job. */
    JOB_LOCKS_MAX = 8,
    JOB_NOTIFIERS_MAX = 8,
    JOB_VARIABLES_MAX = 100, /* that one job names */
    JOB_PARAMS_MAX = 64,
    JOB_OUTPUTS_MAX = 64,
    RUN_PARAMS_BYTES_MAX = 64 * 1024, /* as a list of values: names and texts, and 3 bytes for each */
    RUN_OUTPUTS_BYTES_MAX = 16 * 1024,
    RUN_LISTS_BYTES_MAX = 4 << 20,   /* of the outputs of a run from which steps take their items, together */
    RUN_INPUTS_BYTES_MAX = 16 << 20, /* of the gathered arrays and the lists that one run refers to, together */
    COLLECTED_BYTES_MAX = 4 << 20,   /* of the outputs that a join or a replay takes from other rounds */
    RESUME_STEPS_MAX = 50000,
    RESUME_MARKS_MAX = 32,    /* steps that one resume marks as done */
    JOB_VALUE_USES_MAX = 256, /* different parameters and outputs that the config of one job refers to */
    PARAM_CHOICES_MAX = 256,
    PARAM_PATTERN_MAX = 256, /* bytes */
    /* Owner: cluster. */
    SECRET_KEYS_MAX = 8, /* in secrets.key_file; two are enough for key rotation */
    LOCK_CAPACITY_MAX = 1000,
    /* If more jobs name a notifier that no such editor has changed, its messages are in no scope. */
    NOTIFIER_USERS_CHECKED_MAX = 100,
    TEAM_DUE_TIMES_CHECKED = 200, /* of a schedule, for min_interval */
    TEAMS_MAX = 256,              /* the team of a job is found by comparing it with each */
    PAUSE_NAMES_CHECKED = 500,    /* for the pauses in one status of the cluster, with a token for some jobs */
    PAUSE_SLICE_JOBS = 1000,      /* whose max_silence the scheduler compares with the pauses in one turn */
    PAUSE_SLICE_RUNS = 1000,      /* open runs that the scheduler compares with the pauses in one turn */
    PAUSE_HOPS_MAX = 32,          /* pauses in a row that the search for a next run skips; then it skips all */
    /* Owner: request. */
    PAUSE_JOBS_MAX = 1000, /* names in one pause */
    PAUSE_REASON_MAX = 1024,
    PAUSE_KEPT_DAYS = 7, /* after its end: due times that are decided late still obey it */
    /* Owner: job. */
    DEPENDS_ON_MAX = 10000,      /* jobs that one waits for */
    DEPENDS_INLINE_MAX = 256,    /* of them that the event loop looks up itself; the thread pool takes longer lists */
    LINKS_FOLLOWED_MAX = 100000, /* by the search for a cycle */
    BACKFILL_DUE_TIMES_MAX = 100000,
    BACKFILL_PARALLEL_MAX = 100,
    CALL_KEY_MAX = 128, /* bytes, as the next two */
    CALL_GROUP_MAX = 64,
    CALL_PARAMS_MAX = 16 * 1024,
    CALLS_PER_REQUEST_MAX = 1000,
    CALLS_PER_JOB_MAX = 100000000, /* waiting and failed ones */
    CALL_LOSSES_MAX = 5,           /* lost runs after which a call has failed */

    /* Hooks. Owner: job. */
    HOOK_BODY_MAX = 3 << 20, /* also if server.http.max_body_bytes is larger */
    HOOK_FILTER_MAX = 16,    /* entries, and values of each */
    HOOK_TEXT_MAX = 256,     /* bytes of a pointer, the name of a header, or a value of the filter */
    HOOK_DELIVERIES_MAX = 100000,
    HOOK_DELIVERY_KEPT_HOURS = 72,
    HOOK_CLOCK_SKEW_S = 300,      /* of a signed timestamp */
    EVENTS_LISTED_MAX = 100,      /* in one message; level 2 counts the rest */
    ALERT_RETRY_MS = 3600 * 1000, /* after a message was given up */
    HOLD_AFTER_MS = 300 * 1000,   /* a job is held when all its nodes are lost for so long */
    HOLDS_PER_ENTRY_MAX = 64,
    PUBLIC_URL_MAX = 255,
    MESSAGE_OUTPUT_LINES = 10, /* of a failed run in a message */
    MESSAGE_OUTPUT_MAX = 1000, /* bytes of these lines */
    MUTES_MAX = 256,           /* that have not ended */

    /* Warnings about the sandbox. Owner: job. */
    COMMAND_WORDS_MAX = 1000,           /* of a command that are read */
    COMMAND_WORD_SIZE = 256,            /* a longer word counts as cut */
    SANDBOX_MOUNTS_BYTES_MAX = 1 << 20, /* of /proc/self/mountinfo */
    SANDBOX_LOOKUPS_MAX = 100,          /* paths of one job or one output that are looked up in the mounts */
    SANDBOX_OUTPUT_LINES = 10,          /* at the end of the output of a failed run that are read */
    SANDBOX_OUTPUT_BYTES = 4096,        /* of these lines */

    /* Runs. Owner: job. */
    ATTEMPTS_MAX = 100,
    TAKEOVERS_MAX = 3,
    ATTEMPTS_KEPT = 10,          /* attempts in the history of one run; the middle ones are dropped */
    APPROVAL_COMMENT_MAX = 1000, /* bytes */
    RUN_ERROR_MAX = 512,         /* bytes of a run's error message */
    RUN_HANDLE_MAX = 1024,       /* bytes of the handle of an attempt */
    RUN_WAITING_FOR_MAX = 512,   /* bytes of the sentence that says why an attempt waits */
    RUN_CAUSE_MAX = 32,          /* bytes of the cause of an attempt's end */
    EXPECT_TEXTS_MAX = 16,       /* texts in each list of `expect` */
    EXPECT_TEXT_MAX = 256,       /* bytes of one of them */
    /* Bytes of the shortest secret that is masked in output, and of all secrets of a run with their encodings. */
    RUN_SECRET_MIN = 6,
    RUN_SECRETS_BYTES_MAX = 32 << 20,
    REPLICATED_OUTPUT_MAX = 64 * 1024,
    /* Jobs that crash the plugin of their executor: a single crash may be an accident. */
    JOB_STRIKES_MAX = 2, /* within STRIKE_HOURS; then the job is quarantined */
    STRIKE_HOURS = 24,
    PLUGIN_JOBS_MAX = 3,         /* quarantined jobs of one version of a plugin; then that version is, too */
    PING_OUTPUT_MAX = 10 * 1024, /* kept of the beginning, and of the end, of what comes with the pings of a run */
    CAPTURED_OUTPUT_MAX = 64 << 20,
    /* Owner: cluster. */
    RUN_QUEUE_MAX = 65536,       /* commands waiting for one dispatcher */
    RUN_DEFERRED_MAX = 32768,    /* attempts of one node that wait for a connection and take no place */
    INTERNAL_RUNS_MAX = 16,      /* runs at once of one notifier, or of the backups, on one node; they take no place */
    PLACES_SHARED_MIN = 8,       /* with fewer places, one job may take them all */
    TEAM_LOOKUPS_PER_TURN = 512, /* jobs whose team the scheduler finds in one turn of the loop */
    RUN_ATTEMPTS_MAX = 65536,    /* attempts that one node holds; it hands further ones back */
    CAPTURED_TOTAL_MAX = 256 << 20, /* output of all attempts in memory; beyond it each keeps only a short end */
    JOB_CACHE_BYTES_MAX = 8 << 20,  /* jobs whose options a node keeps parsed, by the size of their documents */

    /* The event loop (lib/base/turn.h). A longer turn, in processor time, is a stall: runs start noticeably late.
     * Owner: cluster. */
    LOOP_STALL_MS = 100,
    LOOP_SLICE_MS = 5,             /* long work yields to the loop after so much processor time */
    LOOP_STALL_LOG_MS = 10 * 1000, /* between two log lines about stalls */

    /* HTTP: what one client can make the server store. Owner: request. */
    HTTP_HEADER_BYTES_MAX = 16 * 1024,
    HTTP_HEADERS_MAX = 100,
    HTTP_TARGET_MAX = 8 * 1024,
    HTTP_CONTENT_LENGTH_DIGITS_MAX = 18,
    HTTP_CHUNK_SIZE_MAX = 1 << 28,
    HTTP_CUT_BODY_MAX = 1 << 28, /* of a body whose middle the server discards */
    HTTP_CHUNK_EXTENSION_MAX = 256,
    HTTP_TRAILER_MAX = 4096,
    HTTP_OUTPUT_QUEUE_MAX = 256 * 1024,
    HTTP_PATH_SEGMENTS_MAX = 12, /* in the path of a route */
    HTTP_PIPELINE_MAX = 16 * 1024,
    /* Bytes of a response that the kernel takes before it can send them. It would take megabytes for each client. */
    HTTP_KERNEL_UNSENT_MAX = 128 * 1024,
    HTTP_TURN_MS = 2,        /* for requests in one turn of the loop, which also starts jobs; others wait in a queue */
    HTTP_WAIT_MAX_MS = 2000, /* that a request waits in this queue; beyond it OVERLOADED */
    /* Bytes per second; each second's worth that arrives extends the deadline of the body. */
    HTTP_BODY_RATE_MIN = 16 * 1024,
    /* How long the server reads and drops input after its last response; otherwise a TCP reset could destroy the
     * response. */
    HTTP_DRAIN_MS = 1000,
    HTTP_HANDSHAKE_MS = 10 * 1000, /* for the TLS handshake of a client */
    HTTP_COMPRESS_MIN = 1024,      /* bytes; a smaller response fits one packet either way */
    /* Of response bodies that wait for their compression; beyond it they are sent as they are. */
    HTTP_COMPRESSING_MAX = 32 << 20,
    HTTP_STREAM_PIECE_MAX = 256 * 1024, /* bytes of one chunk of a response in pieces */
    /* Owner: cluster. */
    /* Memory of responses that clients have not read yet; beyond it the server closes the slowest connections. */
    HTTP_OUTPUT_TOTAL_MAX = 64 << 20,
    HTTP_FILES_MAX = 16,          /* file downloads at once: each takes a descriptor and two pieces of memory */
    HTTP_REFUSED_MAX = 64,        /* connections that get a 503 at once; further ones are closed without a response */
    METRICS_JOBS_MAX = 100000,    /* with metrics of their own */
    TRACE_SPANS_MAX = 10000,      /* that wait for the collector; beyond it the oldest ones are dropped */
    EVENTS_KEPT_MAX = 10000,      /* events that a node keeps for listeners that reconnect */
    EVENTS_BYTES_MAX = 32 << 20,  /* memory of these events; beyond it a node keeps fewer */
    EVENT_UNSENT_MAX = 64 * 1024, /* bytes that wait for one listener; beyond it the connection is closed */
    /* Owner: request. */
    IMPORT_NAMELESS_MAX = 10000, /* failed lines without a name; then the import ends: it is no list of jobs */
    PAGE_DEFAULT = 100,
    PAGE_MAX = 1000,
    SCAN_ROWS_MAX = 10000, /* rows that one page may read for a filter without an index */
    /* Owner: cluster. */
    TOKENS_MAX = 1000,            /* in auth.tokens_file; each request is compared with all of them */
    TOKENS_FILE_MAX = 256 * 1024, /* bytes of auth.tokens_file: TOKENS_MAX of the longest lines, and comments */
    WRONG_TOKENS_MAX = 10,        /* from one address in a minute; then it waits */
    LIMITED_CLIENTS_MAX = 16384,  /* tokens and addresses whose requests are counted */
    ISSUED_TOKENS_MAX = 10000,    /* made over the API, those that ended within a day included */
    SCOPE_TAGS_MAX = 512,       /* bytes of a scope's tags, as "key=value" with a NUL: each waiting request has them */
    TOKEN_NAME_MAX = 63,        /* as NODE_NAME_MAX */
    USERS_MAX = 1000,           /* in auth.users */
    GROUP_NAME_MAX = 255,       /* bytes of a group in auth.oidc.roles */
    PASSWORD_MAX = 511,         /* bytes; libxcrypt's limit */
    PASSWORDS_AT_ONCE_MAX = 2,  /* that a node checks; libuv's pool has four threads, and lists need some */
    PASSWORDS_WAITING_MAX = 64, /* beyond it OVERLOADED */
    SIGN_IN_BODY_MAX = 4096,    /* bytes of an unauthenticated request */
    PROVIDER_ANSWER_MAX = 256 * 1024, /* bytes of one answer of the identity provider */
    PROVIDER_KEYS_MAX = 100,          /* that are tried for one signature */
    ID_TOKEN_MAX = 64 * 1024,
    PROVIDER_CALLS_MAX = 32, /* sign-ins that wait for it; beyond it OVERLOADED */
    SESSIONS_MAX = 10000,
    SESSIONS_OF_ONE_MAX = 100, /* of one person; the next one ends the one that was unused longest */
    TOKEN_MIN = 32,            /* bytes of a token: a shorter one could be guessed */
    TOKEN_MAX = 512,
    IDEMPOTENCY_KEY_MAX = 255,   /* bytes of an Idempotency-Key */
    IDEMPOTENCY_KEPT_HOURS = 24, /* hours of log time since the request that brought the key */
    /* Expired keys that each new key deletes: more than one, so that their number falls. */
    IDEMPOTENCY_EXPIRE_MAX = 8,
    /* Owner: request. */
    AUDIT_VALUE_MAX = 4096,       /* bytes of one changed member; of a larger one the log has size and hash */
    AUDIT_CHANGE_MAX = 64 * 1024, /* bytes of all of them; beyond it the log has size and hash of all */

    /* Search in output. Owner: request. */
    SEARCH_TEXT_MAX = 256, /* bytes of the text to find */
    SEARCH_MATCHES_DEFAULT = 200,
    SEARCH_MATCHES_MAX = 100000, /* of one search */
    SEARCH_LINE_MAX = 400,       /* bytes of a line that a match shows */

    /* Node links: what a peer or an unknown client can make a node store. Owner: cluster. */
    TRANSPORT_HELLO_MAX = 4096,    /* bytes of a frame before the sender has identified itself */
    TRANSPORT_FRAME_MAX = 4 << 20, /* bytes of any other frame */
    /* Bytes that wait for sending on one link; beyond it messages are dropped, which Raft tolerates. */
    TRANSPORT_OUTBOX_MAX = 16 << 20,
    TRANSPORT_LINKS_MAX = 256,
    /* Accepted links during their handshake, or from nodes that are no members; beyond it the oldest is closed. */
    TRANSPORT_KNOCKING_MAX = 64,
    TRANSPORT_PEERS_MAX = 64,

    /* Plugins (chronos/plugin.h). Owner: cluster. */
    PLUGIN_COMPONENTS_MAX = 64,        /* of one plugin */
    PLUGIN_OPTIONS_MAX = 256,          /* of one component */
    PLUGIN_OPTION_NAME_MAX = 127,      /* bytes, dots included */
    PLUGIN_TEXT_MAX = 4096,            /* any string of a descriptor */
    PLUGIN_PROBLEMS_MAX = 50,          /* reported for one config; more do not help the reader */
    PLUGIN_ELEMENTS_MAX = 1024,        /* of a list or map in a config, unless its option sets a lower limit */
    PLUGIN_MAP_KEY_MAX = 256,          /* bytes */
    PLUGIN_STRUCT_SIZE_MAX = 65536,    /* of any table that a plugin returns; a larger size means garbage */
    PLUGIN_SECRET_MAX = 64 * 1024,     /* bytes of one secret */
    PLUGIN_REFERENCE_MAX = 1024,       /* bytes of the name or path in a secret reference */
    PLUGIN_PARAMS_BYTES_MAX = 4 << 20, /* parameters of one job with their secrets */
    PLUGIN_FILLED_BYTES_MAX = PLUGIN_PARAMS_BYTES_MAX + RUN_INPUTS_BYTES_MAX, /* and with the values of a run */
    LOG_TAIL_MAX = 256 * 1024, /* bytes of the own log that a node keeps in memory for GET /debug */
    /* Log lines of one instance, so that a plugin in a loop does not fill the disk. */
    PLUGIN_LOG_PER_SECOND = 100,
    PLUGIN_LOG_BURST = 200,
    PLUGIN_LOG_LINE_MAX = 1024, /* bytes of one line */
    /* Bytes of one message between the node and the process of a plugin: a run with the largest parameters and context.
     */
    PLUGIN_FRAME_MAX = 32 << 20,
    PLUGIN_UNSENT_MAX = 1 << 20, /* output of one run that waits in the process of its plugin; then output() waits */
    STORE_KEY_MIN = 511,         /* smallest key limit that a backend may have (LMDB's default) */
    STORE_VALUE_MIN = 1 << 20,   /* smallest value limit that a backend may have: a log entry must fit */
    STORE_TABLES_MIN = 32,
};

#endif
