# What GET /api/v1/openapi.json says of each route, besides what the code has in tables: paths and roles (see routes.c), keys
# and audit actions (request/change.h), codes (lib/base/status.h), fields of jobs (model/fields.c), limits (lib/base/limits.h), and words such as the status of a run.
# The test unit.api_openapi names what is missing or wrong here.
#
# The document lists the routes in the order of this file. A route has an id, a summary, and:
#   takes       names from `parameters`, with blanks between them
#   query       parameters of this route alone
#   body        type of the body; `body?`: it may be absent
#   "200", "201" type of the answer; empty: it has no body; text with a "/": a media type
#   "503"       type that this status can have besides a problem
#   sends       names from `headers`
#   refuses     statuses besides those that status.c gives to every such route
# Generated clients read the first of several media types.
# Fields of a type: `name?` is absent in some answers or requests. `...` says which further ones it has: `any`, `none`, or those of its `executor`.
# A type is text, integer, number, boolean, time, duration, any, words with "|" between them, `only WORD`, `job field` (the
# field of a job with this name), or a name from `types`; or `list of TYPE`, `map of TYPE`, `TYPE or TYPE`, `TYPE or null`.
# Limits: `text 1..64`, `integer 0..PAGE_MAX`, `list 1..8 of text`. Behind " - " stands a description.

parameters:
  path:
    job: text - id or name of a job
    execution: RunId
    round: RunId - id of the round, or of any of its runs
    version: integer 1.. - version of the job
    backfill: BackfillId
    call: text - key of a call
    node: text - node_id of a member
    node_token: text - id of a node token
    snapshot: text - id of a snapshot
    executor: text - name of an executor
    calendar: text - name of a calendar
    lock: text - name of a lock
    pause: PauseId
    mute: MuteId
    problem: ProblemId
    notifier: text - name of a notifier
    variable: text - name of a variable
    token: text - name of a token
    team: text - name of a team
    session: text - id of a session
    host: text - name of a host
    host_token: text - name of a host token
    entry: text - id of an entry, or a prefix of that id
    key: text - the secret part of a job's ping_url or hook_url
    result: text - start, fail, log or an exit code
  query:
    consistent: boolean - true shows every change that was committed before the request
    limit: integer 1..PAGE_MAX - size of the page; default 100
    cursor: text 1.. - next_cursor of the previous page
    dry_run: boolean - true checks the request and stores nothing
    allow_past: boolean - true accepts a job without future due times, as an import does
    copy: text - the job_id of a job that a host still has after a restore; the saved job takes over that copy. Only for administrators
    stage: text - one or more values of CopyStage, separated by commas
    lagging: boolean - true lists only the hosts that have not confirmed the newest change of the job
    absent: boolean - true lists only the copies on hosts that are offline
    fields: text - return only these fields, separated by commas; even required fields are then left out
    wait: duration - wait up to this long (at most 10m) for the run to end before responding; check `status` to see whether it has ended
  header:
    If-Match: text matching ^(\*|"[0-9]+")$ - ETag of the version that the request is for
    If-None-Match: text matching ^(\*|"[0-9]+")$ - the ETag that the client already has. With PUT, only * is allowed, which creates the resource but never replaces it
    Idempotency-Key: text 1..IDEMPOTENCY_KEY_MAX matching ^[!-~]+$ - a new random text; retries of the request send the same one
    Prefer: text - return=representation makes the response list the work that the request drops, as warnings
    X-Chronos-Min-Index: integer 0.. - the response waits until this node has applied the log entry with this index
    Last-Event-ID: text - id of the last event that the client has received
    X-Chronos-Machine: text - the host name of the client; if exactly one node has it, that node becomes the home of each new command or notifier
    traceparent: text - W3C trace context of the caller, which the trace of the run links to

headers:
  ETag: text - the version, in quotes
  Location: text - path of what was created
  Idempotency-Replayed: only true - an earlier request with this key made the change
  Retry-After: integer 0.. - seconds after which a retry can succeed
  X-Chronos-Output-Total: integer 0.. - bytes that can be read so far
  X-Chronos-Output-Complete: true|false - whether the output is complete
  X-Chronos-Execution: RunId - the run that wrote the output; absent with follow=true
  X-Chronos-Next-Cursor: text - cursor of the next page; absent on the last one

routes:
  # --- the node ---
  GET /health:
    id: getHealth
    summary: Whether this node and its cluster can run jobs
    "200": Health
    "503": Health
  GET /live:
    id: getLive
    summary: Whether the process responds
    "200": Live
  GET /ready:
    id: getReady
    summary: Check whether this node can take requests
    "200": Ready
  GET /version:
    id: getVersion
    summary: Version of the program
    "200": Version
  GET /metrics:
    id: getMetrics
    summary: Metrics for Prometheus
    "200": text/plain
    refuses: 404

  # --- reports of jobs that run elsewhere ---
  GET /ping/{key}:
    id: ping
    summary: Report that a job succeeded
    query:
      rid: text - an id of your choice, which must be the same in all pings of one run
    "200": text/plain
  POST /ping/{key}:
    id: pingWithOutput
    summary: Report that a job succeeded; the body is its output
    body?: application/octet-stream - of any type
    query:
      rid: text - an id of your choice, which must be the same in all pings of one run
    "200": text/plain
  PUT /ping/{key}:
    id: pingByPut
    summary: The same as POST
    body?: application/octet-stream - of any type
    query:
      rid: text - an id of your choice, which must be the same in all pings of one run
    "200": text/plain
  GET /ping/{key}/{result}:
    id: pingResult
    summary: Report that a job has started, succeeded or failed
    query:
      rid: text - an id of your choice, which must be the same in all pings of one run
    "200": text/plain
  POST /ping/{key}/{result}:
    id: pingResultWithOutput
    summary: Report the start or the result of a job. Send the job's output as the request body
    body?: application/octet-stream - of any type
    query:
      rid: text - an id of your choice, which must be the same in all pings of one run
    "200": text/plain
  PUT /ping/{key}/{result}:
    id: pingResultByPut
    summary: The same as POST
    body?: application/octet-stream - of any type
    query:
      rid: text - an id of your choice, which must be the same in all pings of one run
    "200": text/plain

  # --- events of other services ---
  POST /hook/{key}:
    id: deliverEvent
    summary: Queue a run of the job that has this hook_url. If the job ignores the request, for example because of its filter, the status is 200 instead of 202
    body?: application/octet-stream - it must be JSON or a form if the hook uses JSON pointers; a form may have the JSON in its field `payload`
    "202": AddedCalls
    "200": IgnoredEvent
    sends: Idempotency-Replayed
    refuses: 401 409 422 504

  # --- the cluster ---
  GET /api/v1/cluster/status:
    id: getClusterStatus
    summary: Read the status of the cluster, as seen by the node that receives the request
    "200": ClusterStatus
  POST /api/v1/cluster/join:
    id: addNode
    summary: Add a running node to the cluster. If the node is already a member, the request updates its address and cancels any pending removal
    body: NewNode
    "200": Members
    refuses: 404 409
  GET /api/v1/node-tokens:
    id: listNodeTokens
    summary: List the node tokens
    "200": NodeTokens
  POST /api/v1/node-tokens:
    id: createNodeToken
    summary: Create a token with which nodes join. If the cluster is a single node, that node begins to listen for other nodes
    body: NewNodeToken
    "201": NodeToken
    refuses: 409
  DELETE /api/v1/node-tokens/{node_token}:
    id: deleteNodeToken
    summary: Delete a node token
    "204":
  POST /api/v1/node/join:
    id: joinCluster
    summary: Add this node to a cluster, using a join token from that cluster. The node must have no jobs
    body: NodeJoin
    "200": JoinedNode - it is already a member
    "202": JoinedNode
    refuses: 409
  GET /api/v1/cluster/keys:
    id: getClusterKeys
    summary: List the public keys with which the nodes identify each other. The response also lists the names of the secret variables
    "200": ClusterKeys
  POST /api/v1/cluster/nodes/{node}/rotate-key:
    id: rotateNodeKey
    summary: Begin to replace the key with which a node identifies itself to the other nodes
    "204":
    refuses: 409
  POST /api/v1/cluster/secrets-key/rotate:
    id: rotateSecretsKey
    summary: Generate a new key for secrets. Existing secrets stay encrypted with the old key until you store them again
    "204":
    refuses: 409
  POST /api/v1/cluster/transfer-leadership:
    id: transferLeadership
    summary: Transfer leadership to another node
    body?: NextLeader
    "200": Members
    refuses: 404 409
  GET /api/v1/cluster/snapshots:
    id: listSnapshots
    summary: List the snapshots of this node, newest first
    takes: limit cursor
    "200": SnapshotPage
  POST /api/v1/cluster/snapshots:
    id: createSnapshot
    summary: Write a snapshot on this node. A node without a leader adds a warning, and a removed node refuses
    query:
      allow_removed: boolean - takes the old data of a node that was removed from its cluster
    "201": Snapshot
    refuses: 409
  GET /api/v1/cluster/snapshots/{snapshot}:
    id: downloadSnapshot
    summary: Download a snapshot. The file contains every secret that is written directly into a job
    "200": application/octet-stream
  POST /api/v1/cluster/snapshot:
    id: createSnapshotOld
    summary: The same as `POST /api/v1/cluster/snapshots`
    query:
      allow_removed: boolean - takes the old data of a node that was removed from its cluster
    "201": Snapshot
    refuses: 409
  GET /api/v1/cluster/settings:
    id: listSettings
    summary: List the settings in force on this node, and where they come from
    "200": Settings
  DELETE /api/v1/cluster/settings/{node}:
    id: forgetSettings
    summary: Remove the cluster-wide settings that came from the configuration file of a dead or replaced node
    "204":
  GET /api/v1/cluster/failover:
    id: getFailover
    summary: List the jobs and notifiers that may stop working if another node has to take them over
    query:
      node: text - leaves out the jobs and notifiers that depend on a different node
    "200": Failover
  GET /api/v1/cluster/nodes:
    id: listNodes
    summary: List the nodes, with their tags and executors
    takes: limit cursor
    "200": NodePage
  PATCH /api/v1/cluster/nodes/{node}:
    id: patchNode
    summary: Drain a node, so that it gets no new runs during maintenance, or put it back into service
    takes: dry_run
    body: NodePatch
    "204":
    "200": DroppedWork - of a dry run
  POST /api/v1/cluster/nodes/{node}/crontabs:
    id: reportCrontab
    summary: Open, change or end the problem of an imported crontab. The check that `chronos-setup import-cron` installs calls this
    body: CrontabReport
    "200": CrontabReported
  DELETE /api/v1/cluster/nodes/{node}:
    id: removeNode
    summary: Remove a node from the cluster
    "202": LeavingNode - it leaves when its runs have ended
    "204":
    refuses: 409
  GET /api/v1/debug:
    id: getDebug
    summary: Show this node's configuration, log and metrics. The response contains no secrets
    "200": Debug
  GET /api/v1/openapi.json:
    id: getOpenapi
    summary: This document
    "200": map of any

  # --- jobs ---
  GET /api/v1/jobs:
    id: listJobs
    summary: List the jobs
    takes: limit cursor fields
    query:
      name: text - names that begin with this text
      q: text - text in the name or description, in any letter case
      watched: boolean - true selects the crontab lines that the cluster only watches; an export never includes them
      enabled: boolean
      executor: text - name of the executor
      tag: list 0..8 of text - a tag as KEY=VALUE; repeatable, and all must match
      tag.KEY: map 0..8 of text - another form of tag, such as tag.team=backend
      source: text - only jobs that this source manages
      last_status: text - status of the newest ended run, or several separated by commas; success, failed, timeout, cancelled or lost
      node: text - name or node_id of the node that had the newest run
      alerts_nobody: boolean - true selects the enabled jobs whose failure would reach no notifier, and false the others
      in_command: boolean - true lets q match the command of shell jobs and the unmasked part of the URL of webhooks, too; not for anonymous readers
      sort: name|created_at|last_run|next_run|attention - created_at is oldest first, last_run newest first, next_run soonest first; attention has the jobs of state=shown_attention, and then the others by name; default name, or last_run with last_status or node
      health: text - one or more of HealthState, separated by commas
      state: all|attention|running|disabled|shown_attention|shown_running - attention sorts the jobs with the most failures first. The last two select by `health.shown` instead. You cannot combine attention or running with `sort`
      overview: boolean - true adds recent, typical_ms, placement_description, schedule_description, attention and pipeline; you cannot combine it with `fields`
    "200": JobPage
  POST /api/v1/jobs:
    id: createJob
    summary: Create a job
    takes: dry_run allow_past copy X-Chronos-Machine
    body: NewJob
    "200": Job - with dry_run
    "201": Job
    sends: ETag Location
    refuses: 409
  GET /api/v1/jobs:export:
    id: exportJobs
    summary: Export the jobs, oldest first, with one line of JSON for each job
    query:
      name: text - names that begin with this text
      q: text - text in the name or description, in any letter case
      watched: boolean - true selects the crontab lines that the cluster only watches; an export never includes them
      enabled: boolean
      executor: text - name of the executor
      tag: list 0..8 of text - a tag as KEY=VALUE; repeatable, and all must match
      tag.KEY: map 0..8 of text - another form of tag, such as tag.team=backend
      source: text - only jobs that this source manages
      last_status: text - status of the newest ended run, or several separated by commas; success, failed, timeout, cancelled or lost
      node: text - name or node_id of the node that had the newest run
    "200": application/x-ndjson
  POST /api/v1/jobs:import:
    id: importJobs
    summary: Import jobs from an export file; the response has one line of JSON with the result for each job
    takes: dry_run
    query:
      on_conflict: fail|skip|replace - what to do with a job that exists; default fail
      allow_past: boolean - false refuses times that have passed; default true
      show: boolean - true adds the job to each line
    body: application/x-ndjson
    "200": application/x-ndjson
  POST /api/v1/plans:
    id: makePlan
    summary: Validate definitions of jobs and resources, and show what applying them would change. Nothing is stored
    takes: X-Chronos-Machine
    body: PlanRequest
    "200": Plan
    refuses: 409
  POST /api/v1/plans:apply:
    id: applyPlan
    summary: Validate definitions of jobs and resources, and store them if all are valid. If the request fails halfway, the error response shows which changes were stored
    takes: X-Chronos-Machine
    body: PlanRequest
    "200": Plan
    refuses: 404 409 412 504
  GET /api/v1/drift:
    id: listDrift
    summary: List the jobs and resources that someone has edited or deleted since they were last deployed from their files
    "200": DriftList
  GET /api/v1/sources:
    id: listSources
    summary: List each source (a named set of job files) with its last complete deployment
    "200": SourceList
  GET /api/v1/jobs/{job}:
    id: getJob
    summary: Read a job
    takes: fields If-None-Match
    query:
      overview: boolean - true adds recent, typical_ms, placement_description, schedule_description and attention
    "200": Job
    sends: ETag
  PUT /api/v1/jobs/{job}:
    id: putJob
    summary: Replace a job, or create it with `upsert=true`
    takes: dry_run allow_past copy If-Match If-None-Match X-Chronos-Machine
    query:
      upsert: boolean - true creates the job if no job has the name in the path. The body cannot have another name
    body: NewJob
    "200": Job
    "201": Job
    sends: ETag Location
    refuses: 409
  PATCH /api/v1/jobs/{job}:
    id: patchJob
    summary: Change some fields of a job (JSON merge patch)
    takes: dry_run If-Match
    body: JobPatch
    "200": Job
    sends: ETag
    refuses: 409
  DELETE /api/v1/jobs/{job}:
    id: deleteJob
    summary: Delete a job
    takes: dry_run If-Match Prefer
    query:
      cancel: boolean - true also cancels the runs in progress
      keep_cron_line: boolean - true leaves the crontab line of an adopted job commented out, so that cron does not run it again
    "204":
    "200": DroppedWork - only with dry_run or the header Prefer
    refuses: 409
  POST /api/v1/jobs/{job}/trigger:
    id: triggerJob
    summary: Trigger a run of a job
    takes: wait If-Match traceparent
    body?: Trigger
    "202": StartedRun
    sends: Location
    refuses: 409
  POST /api/v1/jobs/{job}/retry:
    id: retryJob
    summary: Repeat the failed or missed work of a job
    takes: dry_run
    body?: Retry
    "200": RetryPlan
    refuses: 409
  POST /api/v1/jobs/{job}/enable:
    id: enableJob
    summary: Enable a job
    takes: If-Match
    "200": Job
    sends: ETag
  POST /api/v1/jobs/{job}/disable:
    id: disableJob
    summary: Disable a job
    takes: If-Match
    "200": Job
    sends: ETag
  POST /api/v1/jobs/{job}/pause:
    id: pauseJob
    summary: Pause a job
    takes: dry_run
    body?: JobPause
    "200": Pause - with dry_run, or if the job has its own pause without an end already
    "201": Pause
    sends: ETag Location
    refuses: 409
  POST /api/v1/jobs/{job}/resume:
    id: resumeJob
    summary: Take a job out of each active pause that names it. The status is 409 if the job stays paused or is disabled
    "200": Job
    sends: ETag
    refuses: 409
  POST /api/v1/jobs/{job}/allow-sandbox:
    id: allowSandbox
    summary: Let a job that has run outside the sandbox run inside it again, on nodes that do not allow its user
    "204":
    refuses: 422
  POST /api/v1/jobs/{job}/renew-ping-url:
    id: renewPingUrl
    summary: Give a job another ping_url; the old one stops working
    takes: If-Match
    "200": Job
    sends: ETag
  POST /api/v1/jobs/{job}/renew-hook-url:
    id: renewHookUrl
    summary: Give a job another hook_url; the old one stops working
    takes: If-Match
    "200": Job
    sends: ETag
  GET /api/v1/jobs/{job}/upcoming:
    id: listUpcoming
    summary: List the next due times of a job, even if it is disabled
    query:
      count: integer 1..UPCOMING_COUNT_MAX - default 10
      from: time - list the due times after this time; default now
    "200": Upcoming
  GET /api/v1/jobs/{job}/params:
    id: getJobParams
    summary: List the parameters and other inputs that you can set when you trigger a job
    "200": TakenValues
  GET /api/v1/jobs/{job}/file:
    id: getJobFile
    summary: Show a job in the format of a job file, and list the fields that differ from the defaults
    "200": JobForms
  POST /api/v1/jobs:check:
    id: checkJob
    summary: Check whether a job could start on each node or host that may run it, without saving the job
    takes: X-Chronos-Machine
    query:
      job: text - the saved job that it would replace; by default the one with its name
      incomplete: boolean - true means that earlier jobs of the pipeline are not included, so a missing file gives the result `unknown`
    body: NewJob
    "200": JobCheck
    refuses: 404 409
  POST /api/v1/jobs:try:
    id: tryJob
    summary: Run an unsaved job once
    takes: dry_run X-Chronos-Machine
    query:
      job: text - the saved job that it would replace; by default the one with its name
      "on": text - the host or node
      all: boolean - if the job runs on all hosts or nodes, true runs the trial on all of them too
      param.KEY: map 0..64 of text - the value of a parameter, such as param.region=us
      output.KEY: map 0..64 of text - an output of an earlier step, such as output.dump.file=/srv/a.csv
    body: NewJob
    "200": TrialPreview - with dry_run
    "202": StartedRun
    sends: Location
    refuses: 404 409
  POST /api/v1/jobs:format:
    id: formatJob
    summary: Format an unsaved job as you would write it in a file, without validating it
    body: JobDraft
    "200": JobForms
  POST /api/v1/files:read:
    id: readFile
    summary: Convert the text of a job file to JSON, without validating the jobs
    body: FileText
    "200": FileItems
  POST /api/v1/lines:read:
    id: readLines
    summary: Convert tags, sets or the entries of a calendar, as people type them for `chronosctl`, to the fields of a document
    body: TypedLines
    "200": ReadLines
  POST /api/v1/crontabs:convert:
    id: convertCrontab
    summary: Convert the text of a crontab to jobs, without validating or storing them
    body: CrontabText
    "200": ConvertedCrontab
  GET /api/v1/job-fields:
    id: listJobFields
    summary: List the fields that a job can have. Each entry gives the field's type, allowed values, default, label and help text
    "200": JobFieldList
  GET /api/v1/jobs/{job}/missed:
    id: listMissed
    summary: List the times at which the job was due but did not run, newest first
    takes: limit cursor
    "200": MissedPage
  GET /api/v1/jobs/{job}/trends:
    id: getJobTrends
    summary: Read daily statistics on a job's results, durations and start delays
    query:
      since: text - the first day (UTC), such as 2027-01-01, or a time on it; default 29 days before until
      until: text - the last day; default today
    "200": Trends
  GET /api/v1/jobs/{job}/attention:
    id: getJobAttention
    summary: Find out whether a job needs attention, and why
    "200": JobAttention
  GET /api/v1/jobs/{job}/explain:
    id: explainJob
    summary: Show whether a job was due at a given time, and whether it ran. If the job did not run, the response says why
    query:
      at!: text - a time with an offset, or a local time of the job such as 2026-12-23T02:00
      host: text - the response is about this host
    "200": Explanation
  GET /api/v1/jobs/{job}/versions:
    id: listVersions
    summary: List the versions of a job, newest first, and show what changed in each version
    "200": VersionPage
  GET /api/v1/jobs/{job}/versions/{version}:
    id: getJobVersion
    summary: Read a version of a job
    "200": Job
  POST /api/v1/jobs/{job}/rollback/{version}:
    id: rollbackJob
    summary: Roll a job back, by saving a copy of an old version as the newest version
    takes: dry_run If-Match
    "200": Job
    sends: ETag
    refuses: 409
  POST /api/v1/jobs/{job}/backfill:
    id: backfillJob
    summary: Run a job for the due times of a past period (a backfill)
    takes: dry_run
    body: NewBackfill
    "200": BackfillPreview or Backfill - with dry_run, or if no time is left
    "202": Backfill
    refuses: 409
  GET /api/v1/jobs/{job}/backfills:
    id: listBackfills
    summary: List the backfills of a job that are active, or that were stopped when a backup was restored
    "200": BackfillPage
  GET /api/v1/jobs/{job}/backfills/{backfill}:
    id: getBackfill
    summary: Read an active backfill
    "200": Backfill
  DELETE /api/v1/jobs/{job}/backfills/{backfill}:
    id: endBackfill
    summary: Stop a backfill. Runs in progress continue
    takes: Prefer
    "204":
    "200": DroppedWork - only with the header Prefer
  POST /api/v1/jobs/{job}/calls:
    id: addCalls
    summary: Queue one-off runs (calls) of a job. A new call replaces a waiting call that has the same key. The request stores all calls or none
    body: NewCall or NewCalls
    "202": AddedCalls
    refuses: 409
  GET /api/v1/jobs/{job}/calls:
    id: listCalls
    summary: List the queued runs (calls) of a job. Waiting calls are sorted by their group, and then by their due time. Failed calls are sorted by the key that identifies each call
    takes: limit cursor
    query:
      status: waiting|running|failed - default waiting
      group: text
    "200": CallPage
  GET /api/v1/jobs/{job}/calls/{call}:
    id: getCall
    summary: Read a queued run (call) by its key. If several calls share that key, the response has the call that is waiting to start
    "200": Call
  DELETE /api/v1/jobs/{job}/calls/{call}:
    id: deleteCall
    summary: Delete a queued run (call) by its key. A call that is already running continues, but is not retried if it fails
    takes: Prefer
    "204":
    "200": DroppedWork - only with the header Prefer
    refuses: 409
  POST /api/v1/jobs/{job}/calls/repeat:
    id: repeatCalls
    summary: Run failed calls again
    body?: FailedCalls
    "200": CallCount
  POST /api/v1/jobs/{job}/calls/drop:
    id: dropCalls
    summary: Delete failed calls
    takes: Prefer
    body?: FailedCalls
    "200": CallCount
  GET /api/v1/jobs/{job}/executions:
    id: listJobRuns
    summary: List the runs of a job, newest first
    takes: limit cursor
    query:
      status: text - a RunStatus, or several separated by commas
      trigger: RunTrigger
      job: text - not needed here, because the path names the job
      since: time - only runs whose scheduled_time is at or after this time
      until: time - only runs whose scheduled_time is before this time
      reason: Reason
      round: RunId - only the runs of this round (pipeline run)
      call: text - key of a call
      unusual: boolean - true lists only unusual runs
      node: text - name or node_id of the node that had the newest attempt
      tag: list 0..8 of text - a current tag of the job as KEY=VALUE; repeatable, and all must match
      tag.KEY: map 0..8 of text - another form of tag, such as tag.team=backend
      param: list 0..8 of text - a parameter of the run as NAME=VALUE, or a VALUE of any parameter; repeatable, and all must match
      params_column: boolean - true adds the column `params` to CSV
      overview: boolean - true adds typical_ms and result_description; not for CSV
    "200": RunPage text/csv
    sends: X-Chronos-Next-Cursor
  GET /api/v1/jobs/{job}/executions/{execution}:
    id: getJobRun
    summary: Read a run
    takes: wait
    query:
      overview: boolean - true adds typical_ms and result_description
    "200": Run
  GET /api/v1/jobs/{job}/executions/{execution}/output:
    id: getJobRunOutput
    summary: Output of a run
    query:
      host: text - name of a host of the run
      attempt: integer 1.. - default the newest
      offset: integer 0.. - bytes to skip
      limit: integer 1..4194304 - bytes; default 1 MiB
      follow: boolean - true streams the output until the run has ended
      format: text|lines|marks|recent - `lines` returns the output as JSON lines with timestamps; `marks` returns only the timestamps and streams; `recent` returns the newest bytes of a long output while the job runs
      after: integer 0.. - lines to skip, with format=lines
    "200": text/plain application/octet-stream OutputLines
    sends: X-Chronos-Output-Total X-Chronos-Output-Complete
  GET /api/v1/jobs/{job}/logs:
    id: getJobLogs
    summary: Output of the job's newest run, except runs that were skipped or have not started yet
    query:
      host: text - name of a host of the run
      attempt: integer 1.. - default the newest
      offset: integer 0.. - bytes to skip
      limit: integer 1..4194304 - bytes; default 1 MiB
      follow: boolean - true streams the output until the run has ended
      format: text|lines|marks|recent - `lines` returns the output as JSON lines with timestamps; `marks` returns only the timestamps and streams; `recent` returns the newest bytes of a long output while the job runs
      after: integer 0.. - lines to skip, with format=lines
    "200": text/plain application/octet-stream OutputLines
    sends: X-Chronos-Output-Total X-Chronos-Output-Complete X-Chronos-Execution
  POST /api/v1/jobs/{job}/executions/{execution}/cancel:
    id: cancelJobRun
    summary: Cancel a run. You can also cancel a run whose result on a host is `unknown` because the host went offline
    takes: Prefer
    "202": StartedRun

  # --- runs ---
  GET /api/v1/executions:
    id: listRuns
    summary: List the runs of all jobs, newest first
    takes: limit cursor
    query:
      status: text - a RunStatus, or several separated by commas
      trigger: RunTrigger
      job: text - id or name
      since: time - only runs whose scheduled_time is at or after this time
      until: time - only runs whose scheduled_time is before this time
      reason: Reason
      round: RunId - only the runs of this round (pipeline run)
      call: text - key of a call
      unusual: boolean - true lists only unusual runs
      node: text - name or node_id of the node that had the newest attempt
      tag: list 0..8 of text - a current tag of the job as KEY=VALUE; repeatable, and all must match
      tag.KEY: map 0..8 of text - another form of tag, such as tag.team=backend
      param: list 0..8 of text - a parameter of the run as NAME=VALUE, or a VALUE of any parameter; repeatable, and all must match
      params_column: boolean - true adds the column `params` to CSV
      overview: boolean - true adds typical_ms and result_description; not for CSV
    "200": RunPage text/csv
    sends: X-Chronos-Next-Cursor
    refuses: 404
  GET /api/v1/search:
    id: searchOutput
    summary: Search for text in the output and error messages of runs. The search begins with the newest run. The response is a stream of server-sent events. Each event reports a match (SearchMatch), the progress (SearchProgress) or the end of the search (SearchEnd)
    query:
      q!: text 1..SEARCH_TEXT_MAX - plain text
      ignore_case: boolean - true ignores the case of Latin, Greek and Cyrillic letters
      since: time - only runs whose scheduled_time is at or after this time
      until: time - only runs whose scheduled_time is before this time
      job: text - id or name
      tag: list of text - a current tag of the job as KEY=VALUE; repeatable, and all must match
      tag.KEY: map of text - another form of tag, such as tag.team=backend
      param: list 0..8 of text - a parameter of the run as NAME=VALUE, or a VALUE of any parameter; repeatable, and all must match
      node: text
      host: text - names or patterns, separated by commas
      status: text - one or more statuses, separated by commas
      limit: integer 1..SEARCH_MATCHES_MAX - matches; default 200
      per_output: integer 1..SEARCH_MATCHES_MAX - the maximum number of matches in the output of one attempt
    "200": text/event-stream
    refuses: 404
  GET /api/v1/executions/{execution}:
    id: getRun
    summary: Read a run
    takes: wait
    query:
      overview: boolean - true adds typical_ms and result_description
    "200": Run
  GET /api/v1/executions/{execution}/output:
    id: getRunOutput
    summary: Output of a run
    query:
      host: text - name of a host of the run
      attempt: integer 1.. - default the newest
      offset: integer 0.. - bytes to skip
      limit: integer 1..4194304 - bytes; default 1 MiB
      follow: boolean - true streams the output until the run has ended
      format: text|lines|marks|recent - `lines` returns the output as JSON lines with timestamps; `marks` returns only the timestamps and streams; `recent` returns the newest bytes of a long output while the job runs
      after: integer 0.. - lines to skip, with format=lines
    "200": text/plain application/octet-stream OutputLines
    sends: X-Chronos-Output-Total X-Chronos-Output-Complete
  POST /api/v1/executions/{execution}/cancel:
    id: cancelRun
    summary: Cancel a run
    takes: Prefer
    "202": StartedRun
  GET /api/v1/approvals:
    id: listApprovals
    summary: List the runs that wait for approval, oldest first. A job that runs on all nodes needs only one approval for all of them, so it appears as one item
    takes: limit cursor
    query:
      job: text - id or name
      tag: list 0..8 of text - a current tag of the job as KEY=VALUE; repeatable, and all must match
      tag.KEY: map 0..8 of text - another form of tag, such as tag.team=backend
    "200": ApprovalPage
    refuses: 404
  POST /api/v1/executions/{execution}/approve:
    id: approveRun
    summary: Approve a waiting run. The job can require a higher role than operator, with its field `approval.role`
    takes: dry_run
    body?: Decision
    "200": StartedRun or DroppedWork - a dry run returns only the warnings
    refuses: 409
  POST /api/v1/executions/{execution}/refuse:
    id: refuseRun
    summary: Refuse a waiting run. The job can require a higher role than operator, with its field `approval.role`
    body?: Decision
    "200": Run
    refuses: 409
  POST /api/v1/executions/{execution}/replay:
    id: replayRun
    summary: Replay a run that has ended
    takes: dry_run traceparent
    body?: Replay
    "200": ReplayPreview - with dry_run
    "202": StartedRun
    sends: Location

  # --- rounds ---
  GET /api/v1/rounds:
    id: listRounds
    summary: List the pipeline runs (rounds), newest first. Items are left out; their parent round stands for them
    takes: limit cursor
    query:
      job: text - name or id of a job; lists the rounds that include this job, and its runs outside any pipeline
      status: text - a RoundStatus, or several separated by commas
      tag: list 0..8 of text - only rounds in which some job has this tag, as KEY=VALUE; repeatable, and all must match
      tag.KEY: map 0..8 of text - another form of tag, such as tag.team=backend
      steps: boolean - true adds the first 1,000 steps that each round has reached
    "200": RoundPage
    refuses: 404
  GET /api/v1/rounds/{round}:
    id: getRound
    summary: Read a pipeline run with the graph of its steps
    "200": Round
  GET /api/v1/rounds/{round}/items:
    id: listRoundItems
    summary: List the items of a pipeline run, in the order of their lists. For an item, it lists those of its parent round
    takes: limit cursor
    query:
      job: text - name or id of a job; only the items for which this job runs
      status: text - a RoundStatus, or several separated by commas; running includes pending
      param: list 0..8 of text - only items with this parameter, as NAME=VALUE, or with this value in any parameter; repeatable, and all must match
      steps: boolean - true adds the steps that each item has reached
    "200": ItemPage
  POST /api/v1/rounds/{round}/cancel:
    id: cancelRound
    summary: Cancel the unfinished steps of a round (pipeline run). Cleanup steps (those with the condition `always`) still run. To stop them too, send the request again
    "200": CancelledRound
  POST /api/v1/rounds/{round}/resume:
    id: resumeRound
    summary: Repeat chosen steps of a pipeline run, and all steps that depend on them
    takes: dry_run
    body?: Resume
    "200": ResumePreview - with dry_run
    "202": ResumedRound
  POST /api/v1/rounds/{round}/skip:
    id: skipItem
    summary: Leave out an item that has ended without a success. Its problems close, its later steps do not run, and the steps that gather see it as `skipped`. A resume of the item takes it back
    body: Skip
    "200": Round
    refuses: 409
  POST /api/v1/rounds/{round}/retry:
    id: retryRound
    summary: Repeat the steps of a pipeline run that have not succeeded
    takes: dry_run
    body?: Retry
    "200": RetryPlan
    refuses: 409
  GET /api/v1/pipelines:
    id: listPipelines
    summary: List the pipelines, by name
    takes: limit cursor
    query:
      q: text - part of the name of a step
      problems: boolean - true lists only those with an open problem
    "200": PipelinePage
  GET /api/v1/pipelines/{job}:
    id: getPipelineSummary
    summary: Read the pipeline that this job belongs to, with its latest rounds (pipeline runs) and its problems
    "200": PipelineSummary
  GET /api/v1/jobs/{job}/pipeline:
    id: getPipeline
    summary: Read the dependency graph of the pipeline that this job belongs to
    "200": Pipeline
  GET /api/v1/jobs/{job}/grid:
    id: getJobGrid
    summary: Read the rounds of the job's latest due times, with a row for each of its sets or items
    query:
      columns: integer 1..30 - default 14. The grid has fewer columns beyond 5,000 rounds or 30,000 items
      rows: integer 1..1000 - default 50
      q: text - only rows with this text in a value; case does not count
      round: RunId - adds the row of this round, even beyond `rows`
      steps: boolean - true gives each round a column with its first 1,000 steps, and leaves out the rows
    "200": RoundGrid

  # --- hosts ---
  GET /api/v1/hosts:
    id: listHosts
    summary: List the hosts, by name
    takes: limit cursor
    query:
      name: text - names or patterns, separated by commas
      tag: list of text - a tag as KEY=VALUE; repeatable, and all must match
      tag.KEY: map of text - another form of tag, such as tag.team=backend
      status: up|lost|draining|paused|away
      token: text - name of the host token
    "200": HostPage
  GET /api/v1/hosts/{host}:
    id: getHost
    summary: Read a host
    "200": Host
    sends: ETag
  PATCH /api/v1/hosts/{host}:
    id: patchHost
    summary: Drain a host, so that it gets no new runs. An administrator can also change the host's tags, and which team's jobs may run on the host
    takes: dry_run If-Match
    body: HostPatch
    "200": Host
    sends: ETag
    refuses: 409
  DELETE /api/v1/hosts/{host}:
    id: removeHost
    summary: Remove a host
    takes: dry_run If-Match Prefer
    "204":
    "200": DroppedWork - only with dry_run or the header Prefer
  POST /api/v1/hosts/{host}/replace:
    id: replaceHost
    summary: Create a token with which another machine takes over the name of this host
    takes: dry_run
    body?: HostReplacement
    "200": HostToken - with dry_run
    "201": HostToken
    refuses: 409
  GET /api/v1/hosts/{host}/runs:
    id: listRunsOfHost
    summary: List the runs on a host, newest first
    takes: limit cursor
    query:
      job: text - id or name
      status: text - one or more field names of RoundCounts, such as failed, separated by commas
    "200": HostHistory
  GET /api/v1/jobs/{job}/hosts:
    id: listCopiesOfJob
    summary: List the hosts whose agents schedule this job by themselves (an autonomous job)
    takes: limit cursor stage lagging absent
    "200": CopyPage
  GET /api/v1/jobs/{job}/hosts/{host}:
    id: getCopy
    summary: Show which version of the job a host has stored, and the results that the host has reported
    "200": Copy
  POST /api/v1/jobs/{job}/handover:
    id: forceHandover
    summary: Move a job to its new hosts at once, without waiting for the old hosts to stop scheduling it. The job may then run twice for one due time
    body: ForcedHandover
    "200": CopyOrder
    refuses: 409
  GET /api/v1/host-jobs:
    id: listCopies
    summary: List the jobs that agents schedule by themselves (autonomous jobs), with their hosts
    takes: limit cursor stage lagging absent
    query:
      host: text - name of a host
    "200": CopyPage
    refuses: 404
  POST /api/v1/host-jobs/import:
    id: importCopy
    summary: Recover a job that is missing from a restored backup, but that a host still runs. First send the request with `dry_run=true`, which fetches the job from the host. Then repeat the request without that parameter
    takes: dry_run
    body: CopyImport
    "200": Job
    refuses: 404 409
  POST /api/v1/host-jobs/drop:
    id: dropCopy
    summary: After a restore, reset a job on its hosts to the version in the backup. If the job is not in the backup, the hosts stop running it
    body: CopyDrop
    "200": CopyOrder
    refuses: 404 409
  GET /api/v1/host-tokens:
    id: listHostTokens
    summary: List the host tokens
    takes: limit cursor
    "200": HostTokenPage
  POST /api/v1/host-tokens:
    id: createHostToken
    summary: Create a token with which hosts join. Only this response shows the token, so save it
    takes: dry_run
    body: NewHostToken
    "200": HostToken - with dry_run
    "201": HostToken
    refuses: 409
  GET /api/v1/host-tokens/{host_token}:
    id: getHostToken
    summary: Read a host token
    "200": HostToken
  DELETE /api/v1/host-tokens/{host_token}:
    id: deleteHostToken
    summary: Revoke a host token
    takes: dry_run
    query:
      remove_hosts: boolean - true also removes the hosts that joined with it
    "200": RevokedHostToken
  GET /api/v1/host-installer:
    id: getHostInstaller
    summary: Get a shell command that installs the agent on a machine and adds that machine to the cluster as a host. It reads the host token from standard input
    "200": HostInstaller
  GET /api/v1/host-key:
    id: getHostKey
    summary: Read the public key by which agents recognize the cluster
    "200": HostKey
  POST /api/v1/host-key/rotate:
    id: rotateHostKey
    summary: Replace the key by which agents recognize the cluster. Repeating the request without an idempotency key replaces the key again
    body?: HostKeyRotation
    "200": HostKey
    refuses: 409
  GET /api/v1/executions/{execution}/hosts:
    id: listHostsOfRun
    summary: List the hosts of a run, with the result on each host
    takes: limit cursor
    query:
      name: text - names or patterns, separated by commas
      status: text - one or more field names of RoundCounts, such as failed, separated by commas
    "200": HostRunPage text/csv
    sends: X-Chronos-Next-Cursor
  GET /api/v1/executions/{execution}/grid:
    id: getGrid
    summary: List all hosts of a run, with one letter for the status of each
    query:
      names: boolean - default true
    "200": Grid
  GET /api/v1/executions/{execution}/outputs:
    id: listOutputs
    summary: List the output that a run produced on each host. Hosts with identical output are grouped together
    query:
      hosts: integer 0.. - how many host names to list for each group; default 20
    "200": OutputGroups
  POST /api/v1/executions/{execution}/pause:
    id: pauseRollout
    summary: Pause a run on many hosts (a rollout), so that no further host starts the job
    "200": Run
    refuses: 409
  POST /api/v1/executions/{execution}/resume:
    id: resumeRollout
    summary: Continue a paused rollout
    "200": Run
    refuses: 409
  POST /api/v1/executions/{execution}/hosts/{host}/give-up:
    id: giveUpHost
    summary: Stop waiting for the result of a lost host, so that the run can continue without that host
    "200": Run
    refuses: 409
  # --- cron ---
  GET /api/v1/cron/entries:
    id: listCronEntries
    summary: List the crontab lines and timers of all hosts, sorted by kind and command. Identical lines form one entry
    takes: limit cursor
    query:
      host: text - names or patterns, separated by commas
      user: text
      kind: crontab|timer|anacron|script
      search: text - part of the command
      adoptable: boolean - true lists only the entries that at least one host can adopt
      failing: boolean - true lists only the watched lines whose last run did not succeed on some host
      reason: text - only entries that have one of these reasons on some host, separated by commas
    "200": CronEntryPage
  GET /api/v1/cron/entries/{entry}:
    id: getCronEntry
    summary: Read one crontab line or timer, with all hosts that have it
    "200": CronEntry
    refuses: 409
  GET /api/v1/cron/notes:
    id: listCronNotes
    summary: List where Chronos could not collect crontab lines. Each entry names a file or a host, and gives the reason
    takes: limit cursor
    query:
      host: text - names or patterns, separated by commas
      takeover: boolean - only the hosts whose agent would refuse to replace cron (takeover_refused), or does not say (takeover_unknown)
    "200": CronNotePage
  GET /api/v1/cron/jobs:
    id: listCronJobs
    summary: List the jobs that were adopted from crontab lines, with their hosts
    query:
      host: text - names or patterns, separated by commas
    "200": CronJobs
  POST /api/v1/cron/adopt:
    id: adoptCron
    summary: Turn crontab lines into jobs that the agents schedule. The hosts apply the change within a minute
    takes: dry_run
    body: Adoption
    "200": AdoptionPlan - as it is after the request
    refuses: 404 409
  POST /api/v1/cron/release:
    id: releaseCron
    summary: Turn jobs that came from a crontab back into crontab lines
    takes: dry_run
    body: Release
    "200": CronJobs - as they were before the request
    refuses: 404 409

  # --- calendars, locks, pauses, notifiers ---
  GET /api/v1/calendars:
    id: listCalendars
    summary: List the calendars
    takes: limit cursor
    "200": CalendarPage
  GET /api/v1/calendars/{calendar}:
    id: getCalendar
    summary: Read a calendar
    takes: If-None-Match
    "200": Calendar
    sends: ETag
  PUT /api/v1/calendars/{calendar}:
    id: putCalendar
    summary: Create or replace a calendar
    takes: dry_run If-Match If-None-Match
    body: NewCalendar
    "200": Calendar
    "201": Calendar
    sends: ETag Location
    refuses: 409
  DELETE /api/v1/calendars/{calendar}:
    id: deleteCalendar
    summary: Delete a calendar. This fails while a job uses the calendar
    takes: dry_run If-Match
    "204":
    "200": DroppedWork - of a dry run
    refuses: 409
  GET /api/v1/locks:
    id: listLocks
    summary: List the locks that are defined or in use
    takes: limit cursor
    "200": LockPage
  GET /api/v1/locks/{lock}:
    id: getLock
    summary: Read a lock
    takes: If-None-Match
    "200": Lock
    sends: ETag
  PUT /api/v1/locks/{lock}:
    id: putLock
    summary: Create or replace a lock
    takes: dry_run If-Match If-None-Match
    body: NewLock
    "200": Lock
    "201": Lock
    sends: ETag Location
    refuses: 409
  DELETE /api/v1/locks/{lock}:
    id: deleteLock
    summary: Delete a lock. Jobs that still use the lock's name run one at a time. If a lock has tags, you can delete it only when no job uses it
    takes: dry_run If-Match
    "204":
    "200": DroppedWork - of a dry run
    refuses: 409
  GET /api/v1/pauses:
    id: listPauses
    summary: List the pauses, including up to 1,000 that ended in the last 7 days
    takes: limit cursor
    "200": PausePage
  POST /api/v1/pauses:
    id: createPause
    summary: Pause jobs
    takes: dry_run
    body: NewPause
    "200": Pause - with dry_run
    "201": Pause
    sends: ETag Location
  GET /api/v1/pauses/{pause}:
    id: getPause
    summary: Read a pause
    takes: If-None-Match
    "200": Pause
    sends: ETag
  DELETE /api/v1/pauses/{pause}:
    id: endPause
    summary: End a pause
    takes: If-Match
    "204":
  DELETE /api/v1/pauses/{pause}/jobs/{job}:
    id: takeJobOutOfPause
    summary: Remove a job from the pause's list of jobs, so that the job resumes. If you remove the last job, the pause ends
    "204":
  GET /api/v1/mutes:
    id: listMutes
    summary: List the mutes
    takes: limit cursor
    "200": MutePage
  POST /api/v1/mutes:
    id: createMute
    summary: Mute the alerts about a job, a tag or a host for a period
    takes: dry_run
    body: NewMute
    "200": Mute - with dry_run
    "201": Mute
    sends: ETag Location
    refuses: 404
  GET /api/v1/mutes/{mute}:
    id: getMute
    summary: Read a mute
    takes: If-None-Match
    "200": Mute
    sends: ETag
  DELETE /api/v1/mutes/{mute}:
    id: deleteMute
    summary: End a mute
    takes: If-Match
    "204":
  GET /api/v1/jobs/{job}/mutes:
    id: listJobMutes
    summary: List the mutes that silence the alerts of a job
    "200": JobMutes
  GET /api/v1/notifiers:
    id: listNotifiers
    summary: List the notifiers
    takes: limit cursor
    "200": NotifierPage
  GET /api/v1/notifiers/{notifier}:
    id: getNotifier
    summary: Read a notifier
    takes: If-None-Match
    "200": Notifier
    sends: ETag
  PUT /api/v1/notifiers/{notifier}:
    id: putNotifier
    summary: Create or replace a notifier
    takes: dry_run If-Match If-None-Match X-Chronos-Machine
    body: NewNotifier
    "200": Notifier
    "201": Notifier
    sends: ETag Location
    refuses: 409
  DELETE /api/v1/notifiers/{notifier}:
    id: deleteNotifier
    summary: Delete a notifier. This fails while a job uses the notifier
    takes: dry_run If-Match Prefer
    "204":
    "200": DroppedWork - only with dry_run or the header Prefer
    refuses: 409
  POST /api/v1/notifiers/{notifier}/test:
    id: testNotifier
    summary: Send a test notification
    query:
      all_nodes: boolean - true sends one from each running node that the notifier may use, without retries
    "202": StartedRun
  GET /api/v1/notifiers/{notifier}/executions:
    id: listMessages
    summary: List the notifications of a notifier, newest first
    takes: limit cursor
    query:
      status: text - a RunStatus, or several separated by commas
      trigger: RunTrigger
      job: text - not used
      since: time - only runs whose scheduled_time is at or after this time
      until: time - only runs whose scheduled_time is before this time
      reason: Reason
      round: RunId - only the runs of this round (pipeline run)
      call: text - key of a call
      unusual: boolean - true lists only unusual runs
      node: text - name or node_id of the node that had the newest attempt
      tag: list 0..8 of text - not used
      tag.KEY: map 0..8 of text - another form of tag, such as tag.team=backend
      param: list 0..8 of text - a parameter of the run as NAME=VALUE, or a VALUE of any parameter; repeatable, and all must match
      params_column: boolean - true adds the column `params` to CSV
      overview: boolean - true adds typical_ms and result_description; not for CSV
    "200": RunPage text/csv
    sends: X-Chronos-Next-Cursor

  # --- variables, teams, tokens ---
  GET /api/v1/variables:
    id: listVariables
    summary: List the variables that jobs share
    takes: limit cursor
    "200": VariablePage
  GET /api/v1/variables/{variable}:
    id: getVariable
    summary: Read a variable; the value of a secret is masked
    takes: If-None-Match
    "200": Variable
    sends: ETag
  PUT /api/v1/variables/{variable}:
    id: putVariable
    summary: Create a variable or give it another value
    takes: dry_run If-Match If-None-Match
    body: NewVariable
    "200": Variable
    "201": Variable
    sends: ETag Location
    refuses: 409
  DELETE /api/v1/variables/{variable}:
    id: deleteVariable
    summary: Delete a variable. This fails while a job uses the variable
    takes: dry_run If-Match
    "204":
    "200": DroppedWork - of a dry run
    refuses: 409
  GET /api/v1/teams:
    id: listTeams
    summary: List the teams
    takes: limit cursor
    "200": TeamPage
  GET /api/v1/teams/{team}:
    id: getTeam
    summary: Read a team
    takes: If-None-Match
    "200": Team
    sends: ETag
  PUT /api/v1/teams/{team}:
    id: putTeam
    summary: Create or replace a team
    takes: dry_run If-Match If-None-Match
    body: NewTeam
    "200": Team
    "201": Team
    sends: ETag Location
  DELETE /api/v1/teams/{team}:
    id: deleteTeam
    summary: Delete a team. Its jobs remain, but the team's limits, system user and choice of nodes stop applying to them
    takes: dry_run If-Match
    "204":
    "200": DroppedWork - of a dry run
  GET /api/v1/tokens:
    id: listTokens
    summary: List the tokens that were made over the API
    takes: limit cursor
    "200": TokenPage
  POST /api/v1/tokens:
    id: createToken
    summary: Create a token. Only this response shows the token, so save it
    takes: dry_run
    body: NewToken
    "200": Token - with dry_run
    "201": Token
    sends: ETag Location
    refuses: 409
  GET /api/v1/tokens/{token}:
    id: getToken
    summary: Read a token
    takes: If-None-Match
    "200": Token
    sends: ETag
  POST /api/v1/tokens/{token}/renew:
    id: renewToken
    summary: Give a token a new secret, with the same role, scope and lifetime. Only this response shows the secret, so save it
    body?: TokenRenewal
    "200": Token
    sends: ETag
    refuses: 409
  DELETE /api/v1/tokens/{token}:
    id: deleteToken
    summary: Revoke a token
    takes: If-Match
    "204":

  # --- sessions ---
  POST /api/v1/session:
    id: signIn
    summary: Sign in with a name and password, or with a one-time code. You get a code from single sign-on, or from the sign-in link that a new node writes to its log
    body: SignIn
    "201": Session
  GET /api/v1/session:
    id: getSession
    summary: Get the name, role and scope of the token or person that sends this request
    "200": Session
  PATCH /api/v1/session:
    id: chooseGrant
    summary: Choose the grant with which the caller's session works, if the person has several
    body: GrantChoice
    "204":
    refuses: 409
  DELETE /api/v1/session:
    id: signOut
    summary: End the caller's session
    "204":
    refuses: 409
  GET /api/v1/sessions:
    id: listSessions
    summary: List all sessions
    takes: limit cursor
    "200": StoredSessionPage
  DELETE /api/v1/sessions/{session}:
    id: endSession
    summary: End any session
    takes: If-Match
    "204":
  GET /api/v1/session/oidc:
    id: signInWithProvider
    summary: Redirect the browser to the identity provider
    "303":
    sends: Location
    refuses: 404 422
  GET /api/v1/session/oidc/callback:
    id: returnFromProvider
    summary: Finish single sign-on. The identity provider sends the browser to this route, which redirects to the Chronos web page
    query:
      code: text - the authorization code from the provider
      state: text - the value that identifies this sign-in
      error: text - why the provider refuses
      error_description: text - the same in the provider's words
    "303":
    sends: Location
    refuses: 404 409 422
  GET /api/v1/session/proxy:
    id: signInThroughProxy
    summary: Sign in the person whom an authenticating proxy names in its headers, and redirect the browser to the Chronos web page. No other route reads these headers
    "303":
    sends: Location
    refuses: 404 409

  # --- schedules, executors, audit log, events ---
  POST /api/v1/schedules/validate:
    id: validateSchedule
    summary: Explain a schedule
    body: ScheduleQuestion
    "200": ScheduleAnswer
  GET /api/v1/times:
    id: readTime
    summary: Convert a text such as `yesterday 02:00` into a timestamp
    query:
      text: text - such as 18:00, yesterday 02:00 or in 2 hours, up to 63 bytes; default now
      timezone: text - the time zone for a text without an offset; default UTC
      future: boolean - true reads 18:00 as the next 18:00 and 2h as two hours from now; by default both mean the past
      from: time - the time that counts as now for a relative text; default now
    "200": ReadTime
  GET /api/v1/executors:
    id: listExecutors
    summary: The executors of this node
    query:
      cluster: boolean - true adds those of other nodes, and `description`
    takes: limit cursor
    "200": ExecutorPage
  GET /api/v1/executors/{executor}:
    id: getExecutor
    summary: Read an executor, with the options that a job can set for it
    query:
      cluster: boolean - true also finds the executor of another node
    "200": Executor
  POST /api/v1/executors/{executor}/test:
    id: testExecutor
    summary: Test an executor by running it once on this node with the given options, without creating a job
    body: ExecutorTest
    "200": ExecutorTestResult
  POST /api/v1/executors/{executor}/release:
    id: releaseExecutor
    summary: Let jobs use an executor again after Chronos has quarantined (blocked) it for repeated crashes
    "204":
  GET /api/v1/audit:
    id: listAudit
    summary: List the entries of the audit log, newest first. The log records the changes that API clients made
    takes: limit cursor
    query:
      since: time
      until: time - exclusive
      principal: text - name of a token
      job: text - name or id of a job; lists the changes of the job and its runs. For a deleted job, give its last name
      action: text - an action, or its first part such as job; other words get status 400
      order: asc|desc - asc begins with the oldest
    "200": AuditPage application/x-ndjson
    sends: X-Chronos-Next-Cursor
  GET /api/v1/events:
    id: listenToEvents
    summary: Stream changes as server-sent events. The data of each event is a JSON object of the type JobEvent, RunEvent, RoundEvent, ClusterEvent, HostEvent, ResetEvent or MergedEvent
    takes: Last-Event-ID
    query:
      topic: text - job, run, round, cluster or host; several separated by commas; default job, run and cluster
      job: text - name or id
      tag: list of text - a tag as KEY=VALUE; repeatable, and all must match
      tag.KEY: map of text - another form of tag, such as tag.team=backend
      every: duration - combine the events of each topic into one MergedEvent per interval of this length (1s to 1m), or into several if very much has changed
    "200": text/event-stream
    refuses: 404

  # --- problems ---
  GET /api/v1/problems:
    id: listProblems
    summary: List the open problems, the worst first
    takes: limit cursor
    query:
      job: text - only the problems of this job, including the problem of an earlier job that blocks it
      without_jobs: boolean - true lists only the problems of the cluster, of hosts and of notifiers
    "200": ProblemList
    refuses: 404
  GET /api/v1/problems/{problem}:
    id: getProblem
    summary: An open problem
    "200": OpenProblem
  POST /api/v1/problems/{problem}/retry:
    id: retryProblem
    summary: Repeat the failed or missed runs that this problem reports
    takes: dry_run
    body?: Retry
    "200": RetryPlan
    refuses: 409
  POST /api/v1/problems/{problem}/dismiss:
    id: dismissProblem
    summary: Close a problem without fixing it
    body: Dismissal
    "200": Dismissed

  # --- overview ---
  GET /api/v1/attention:
    id: listAttention
    summary: List all problems, warnings and notes, and get one verdict about them
    query:
      limit: integer 1..PAGE_MAX - the most findings of each kind; default 100
    "200": AttentionList
  GET /api/v1/timeline:
    id: getTimeline
    summary: Get a histogram of past and upcoming runs, by due time. Skipped runs count as `missed`, and waiting runs as `due`. The histogram leaves out cancelled runs, and times that a pause or calendar excludes
    query:
      from!: time - at most 7 days ago
      until!: time - at most 7 days ahead
      step_ms!: integer 60000..86400000 - the length of an interval, in whole minutes; the period may have at most 1000 intervals
    "200": Timeline
  GET /api/v1/forecast:
    id: getForecast
    summary: Predict when and where jobs will run, which runs will compete for a lock, and which deadlines will be missed
    query:
      from: time - the start of the forecast, at most 2 days ago; the part before now is empty. The default is the start of the current interval
      until: time - at most 366 days ahead; default is a day after from
      step_ms: integer 60000..3600000 - the length of an interval, in whole minutes that divide an hour; default one hour. There can be at most 10,000 intervals
      limit: integer 1..10000 - the maximum length of each list; default 100
      host: text - names or patterns, separated by commas; only what can run on one of these hosts
      team: text - only the jobs of this team, or else those with this value of the tag team
      pipeline: text - id or name of a job; only the steps of its pipeline
      job: text - id or name; only this job
    "200": Forecast
    refuses: 404 422

types:
  Problem:
    type: text
    title: text
    status: integer 400..599
    detail?: text - text for people to read
    code: Code
    cause?: text - a stable code that is more specific than `code`
    subject?: Subject
    suggestion?: text - an existing name that is similar to the subject's
    errors?: list 1..20 of FieldError
    needs?: force|include_lost|all - the field that you must set in the retry request to override this conflict
    sign_in?: list of token|password|oidc|proxy - ways to sign in, with status 401
    plan?: Plan - the plan of an apply that was refused or has stopped
    request_id: text
  FieldError:
    field: text - JSON pointer of the field
    message: text
    cause?: text - a stable code
    subject?: Subject
    advice?: boolean - true if the job is refused for a classic mistake; its `cause` in `ignore_advice` lets the job through
    fix?: text - the corrected text
    fix_line?: integer 1.. - fix replaces this line of the command, after its indentation
  Subject:
    kind: text - such as job, host or variable
    name: text
  Warning:
    code: text - stable; later versions add codes
    message: text - text for people to read
    field?: text - JSON pointer of the field
    subject?: Subject
    fix?: text - the corrected text
    advice?: boolean - true if this is advice about a classic mistake; the summary of a plan does not count advice
    fix_line?: integer 1.. - fix replaces this line of the command, after its indentation

  # --- the node ---
  Health:
    status: healthy|unhealthy - `unhealthy` after ten seconds without a leader, with a critical disk, and on a removed node
    leader: boolean
    leader_address?: text or null - the address of the leader, if another node is the leader
    node_id: text
    disk: ok|low|critical
    removed: boolean - this node was removed from the cluster
    quorum: boolean - it has a leader that accepts changes
  Live:
    live: boolean
  Ready:
    ready: boolean
  Version:
    version: text
    plugin_abi_major: integer
    plugin_abi_minor: integer
    compiler: text
  Debug:
    node_id: text
    version: text
    compiler: text
    time: time
    started_at: time or null
    configuration: map of any
    log: list of text - the newest lines
    metrics: text

  # --- the cluster ---
  Member:
    id: text - the same as node_id
    node_id: text
    address: text
    state: Leader|Follower|Learner|Draining|Unreachable
    voter: boolean
    reachable: boolean - this node has a link to it, and it has not been silent for 30 s
    draining: boolean - it leaves the cluster when its runs have ended
    feature_level: integer or null - the newest feature level that the node supports
    match_index?: integer - only on the leader; the newest log entry that the node has stored
    version?: text or null
  Node:
    id: text - the same as node_id
    node_id: text
    address: text
    state: Leader|Follower|Learner|Draining|Unreachable
    voter: boolean
    reachable: boolean - this node has a link to it, and it has not been silent for 30 s
    draining: boolean - it leaves the cluster when its runs have ended
    feature_level: integer or null - the newest feature level that the node supports
    match_index?: integer - only on the leader; the newest log entry that the node has stored
    version: text or null
    tags: map of text
    executors: list of text
    capacity: integer - the maximum number of concurrent runs; 0 while the node shuts down
    since: time or null - its last start
    drained_at: time or null - when the node was drained for maintenance; a drained node gets no new runs
    hostname?: text or null - the host name of its machine
    last_contact_ms: integer or null - the time since the responding node last heard from this node; null if it has not since it started
    running: integer - its current runs
    http_address: text or null - URL of its API for other machines; null if it is unknown or only local
  NodePatch:
    drained: boolean
  CrontabReport:
    crontab: text 1..160 - its name, such as `crontab of ann`
    cause?: text 0..512 - what differs from the crontab as it was imported; without it, the problem ends
    command?: text 0..255 - a command that helps
    job?: text - id or name of a job that the difference concerns; notifiers with that job's tags report the problem, too
    has_grown?: boolean - the report has a further difference; if it changes an open problem, the notifiers report that again
  CrontabReported:
    dismissed: boolean - whether somebody has dismissed the problem
  LeavingNode:
    like: Node
  NodePage:
    nodes: list of Node
    next_cursor: text or null
  Members:
    leader_id: text or null
    leader_address: text or null
    nodes: list of Member
  ClusterStatus:
    node_id: text - the node that responds
    is_leader: boolean
    leader_id: text or null
    leader_address: text or null - empty if the leader has no cluster.raft.address
    nodes: list of Member - empty if the node belongs to no cluster
    peers: list of Member - the same as nodes
    feature_level: integer - the level in use
    removed: boolean - this node was removed from the cluster
    term: integer
    commit_index: integer
    applied_index: integer
    leader_contact_ms: integer
    pauses: list 0..10 of PauseInForce - the active pauses. For a token with a scope, the list can be incomplete, because the node checks at most 500 job names in the pauses of other scopes
    has_backup_job?: boolean - backup.schedule has made the job chronos:backup
    hosts?: HostCounts - absent without hosts
    copies?: CopyCounts
    warnings: list of text - text for people to read
    warning_details?: list of Warning
  PauseInForce:
    id: PauseId
    all_jobs: boolean
    until: time or null
  NewNode:
    node_id: text 1..NODE_NAME_MAX
    address: text 3..NODE_ADDRESS_MAX matching :[0-9]+$ - the host:port at which the node listens for other nodes
  NextLeader:
    node_id?: text 0..NODE_NAME_MAX - default any
  Snapshot:
    id: text
    node_id: text
    index: integer
    term: integer
    created_at: time
    size_bytes: integer
    file: text
    warnings?: list of text - only after a write, if the node may lack changes of the cluster
    warning_details?: list of Warning
  SnapshotPage:
    snapshots: list of Snapshot
    next_cursor: text or null

  # --- jobs ---
  JobId: text matching ^job_[0-9a-z]{26}$
  Job:
    table: answer
    secrets_differ?: boolean - in a dry run; true if only masked values would change
    recent_skips?: RecentSkips - with overview=true, for one job, if some of its newest 50 runs were skipped
    summary?: list of text - with overview=true, for one job; its place, user, time zone, timeout, overlap policy and notifiers, for people to read
    alerts_nobody?: boolean - with `summary`, if no notifier that can send reports the failures of the job
    items_summary?: text - the sentence of `summary` that says whether the job runs for each item of a list
    new_items?: NewItems - with overview=true, for one job with `only_new`
    sandbox_summary?: text - a further sentence of the summary, if the command runs in the sandbox of a node
    zone_summary?: text - a further sentence of the summary, if the job has the default time zone and the clock of this node shows another time
    recent?: list 0..20 of RecentRun - newest first; only with overview=true, like the next four fields
    typical_ms?: integer or null - the usual duration of the job
    placement_description?: text - where it runs, for people, such as "each host except vault-1"
    home?: text - with overview, in a cluster; the node on which its commands stay
    schedule_description?: text
    pipeline?: PipelineName - the job's pipeline; only in lists, and only if the job is part of a pipeline
    attention?: Attention or null - without next_run
  NewJob:
    table: request
    ...: executor
  JobPatch:
    table: patch
    command?: text or map of any or null
    webhook?: text or map of any or null
    ...: any
  RetryPolicy:
    table: /retry_policy
    ...: none
  Ping:
    table: /ping
    ...: none
  Placement:
    hosts?: text or list of text - names or patterns; the job runs on hosts instead of nodes
    tags?: map 0..NODE_TAGS_MAX of text - tags that the node or host must have
    all?: boolean - true runs the job on each of them
    spread?: boolean - true gives each run to the least loaded of the nodes
    node?: text - the only node that runs the job; runs wait while it is down or drained
    for?: map of text - only hosts that are reserved for these tags, such as team=backend; by default the tags that the token is limited to
    ...: none
  Rollout:
    table: /rollout
    ...: none
  OnlyNew:
    table: /only_new
    ...: none
  NewItems:
    items: list 0..100 of WaitingItem - the waiting items that have changed last
    started: integer - the number of items in the last list that have started
    waiting: integer - the number of items that wait to settle, or for an open round with the same parameters
    listed_at: time or null - when the last list was made
  WaitingItem:
    name: text - its parameters, for people
    since: time - it has been listed unchanged since then
    changing_since?: time - earlier versions of it have waited since then
  ApprovalRule:
    table: /approval
    ...: none
  CallLimits:
    table: /calls
    ...: none
  Hook:
    secret?: text matching ^\$\{var:[A-Za-z_][A-Za-z0-9_]*\}$ - the variable with the secret of the HMAC
    filter?: map 0..HOOK_FILTER_MAX of any - headers and JSON pointers, each with its allowed value or a list of them; under `not`, the excluded ones
    params?: map 0..JOB_PARAMS_MAX of text 1..HOOK_TEXT_MAX - the JSON pointer or header of each parameter, or `body`
    key?: text 1..HOOK_TEXT_MAX - the key of the call, or the JSON pointer or header that contains the key; the default is the sender's delivery id
    in_order?: boolean - events run one at a time
    ...: none
  JobDraft:
    ...: any
  JobForms:
    file: map of any - the job as in a file, with a short form such as `command`, and without read-only and empty fields; secrets stay masked
    yaml: text - `file` as YAML
    short_yaml: text - the same without the fields that equal the defaults of this node
    non_default: list of text - JSON pointers to the fields that differ from those defaults
  FileText:
    name?: text 0..255 - the file name, for error messages; the extensions .json, .ndjson and .jsonl select that format
    text: text - YAML, JSON or NDJSON of at most 131,072 values; aliases may expand it to 4 MiB
    ...: none
  FileItems:
    items: list of FileItem
    warnings?: list of text
    warning_details?: list of Warning
  FileItem:
    list: jobs|calendars|locks|variables|notifiers|teams
    name: text or null
    line?: integer
    document: map of any - as the file has it
    json: text - `document` as JSON text, which keeps a number such as 1.10 as it was written
    job?: map of any - a job with `executor` and `config` in place of a shorthand
  CrontabText:
    text: text - at most 256 KiB, and 1,000 lines with a job, a reason or a warning
    user_column?: boolean - true if a user follows the schedule in each line; by default the text decides
    user?: text 0..63 - the user of the jobs if the lines have no user column
    timezone?: text - that of the crontab's machine; default scheduler.timezone
    ...: none
  ConvertedCrontab:
    user_column?: boolean - absent if neither the request nor the text says it. The jobs then assume false, so ask again before you store them
    lines: list of ConvertedLine - without comments, and without variables that have no warning
  ConvertedLine:
    line: integer
    warnings: list of text
    reason?: text - why the line has no job, or why its job could do other work than the line
    job?: map of any - with `executor` and `config`, a name that is free, and the prefix and tags of the caller's scope
    exists_as?: text - the name of a stored job that has the same schedule and work, apart from secrets
    description?: text - the schedule in words
    next?: list of time
  JobFieldList:
    fields: list of JobField
  JobField:
    name: text
    pointer: text - its place in a job, such as /retry_policy/max_attempts
    type: text - text, boolean, integer, number, duration, time, choice, names, list, map or other
    label: text
    help: text - Markdown
    hint?: text
    choices?: list of text
    choice_labels?: list of text
    min?: any
    max?: any - for a list or map, the number of entries
    default?: any - the default, according to the configuration of this node
    read_only: boolean
    clone: boolean - a copy of the job keeps the field
    feature_level: integer
  Expectations:
    table: /expect
    ...: none
  Param:
    type?: text|number|boolean|date|json - default text
    min?: number or text
    max?: number or text
    pattern?: text - a regular expression that the whole value must match
    choices?: list 1..PARAM_CHOICES_MAX of any
    default?: any
    description?: text
    distinct?: boolean - false means that a success with any value makes up for a failure with another value, as for a version number; default true
    ...: none
  TakenParam:
    like: Param
    job?: text or null - the job that it is inherited from
  TakenValues:
    each?: list of map of any - the job's sets of parameter values
    params: map of TakenParam
    outputs: list of text - JOB.NAME of each output that the config refers to
    list_job?: text - if the job runs for each item of a list, the job that gives the list. A trigger of that job runs all items
  Parent: text or ParentRule
  ParentRule:
    job: text - name or id
    on?: success|failed|any|always|not_failed - the result of that job after which this job runs
    ...: none
  JobPage:
    jobs: list of Job
    counts?: JobCounts - only with overview=true, like tags
    tags?: list 0..1000 of text - the tags of all jobs, as KEY=VALUE
    next_cursor: text or null
  Trigger:
    params?: map of any - values of parameters; a string is converted to the declared type. For a job with `each`, the values select the sets to run
    outputs?: map of any - outputs of earlier jobs, by JOB.NAME
    config?: map of any - changes to the job's config for this run, as a merge patch
    hosts?: text or list 1..HOST_PATTERNS_MAX of text - names and patterns; only these of the job's hosts get the run
    force?: boolean - true ignores concurrency
    on_full_disk?: boolean - true starts the run even if a disk is nearly full, and only on the job's home; one such run at a time
    dependents?: boolean - false starts no dependent jobs after this run
  Upcoming:
    job_id: JobId
    job_name: text
    enabled: boolean
    timezone: text
    upcoming: list of time
    upcoming_local: list of time
    at_boot?: boolean - the schedule has @reboot
    after_run?: duration - the delay of an @after schedule. `upcoming` then has at most one time, and is empty while the job is disabled or has an open run
    excluded?: list of Excluded - the first `count` due times that a calendar or a pause excludes. If the exclusion has no end, only its first due time is listed
    moved?: list of Moved - the times in `upcoming` that `on_excluded` has moved
  Moved:
    time: time - the due time
    from: time - the time that the schedule has
    calendar?: text - the calendar that excludes that time
  Excluded:
    time: time
    reason: calendar|paused
    calendar?: text
  Trends:
    since: text - the first day
    until: text - the last day
    days: list of TrendDay - the days that have runs, oldest first
    edits: list of TrendEdit
    change: TrendChange or null - the newest lasting change of the duration
  TrendDay:
    day: text
    runs: integer
    results: map of integer - runs by status
    duration_ms?: TrendValues - of successes
    late_ms?: TrendValues
    output_bytes?: TrendValues - of successes
    cpu_ms?: TrendValues - of successes
    peak_memory_bytes?: TrendValues
    unusual: integer
  TrendValues:
    min?: integer
    median?: integer
    max?: integer
  TrendEdit:
    at: time
    version: integer
  TrendChange:
    since: text - a day
    from_ms: integer
    to_ms: integer
  MissedPage:
    missed: list of Missed
    next_cursor: text or null
  Missed:
    first: time
    last: time
    count: integer
    at_least: boolean - true if there were too many due times to count, so that the count is a lower bound
    reason: Reason
    detail: text
    decided_at: time or null
  Explanation:
    job_id: JobId
    job_name: text
    timezone: text
    answers: list of ExplainedTime
  ExplainedTime:
    time: time or null
    time_local: time or null
    result: ExplainResult
    reason: Reason or NotDue or null
    detail: text or null
    execution: RunId or null
    executions?: list of RunId - all runs of that time, if there are several
    before: time or null - the previous due time
    before_local: time or null
    after: time or null - the next due time
    after_local: time or null
  VersionPage:
    versions: list of JobVersion
    next_cursor: text or null
  JobVersion:
    version: integer
    updated_at: time
    updated_by: text or null
    revision?: text - of the deployment that made this version
    changes: list of Change or null - null if retention has deleted the previous version
  Change:
    field: text - JSON pointer
    from: any
    to: any

  # --- plans ---
  PlanRequest:
    jobs?: list of NewJob
    calendars?: list of map of any - each a NewCalendar with its name
    locks?: list of map of any - each a NewLock with its name
    variables?: list of map of any - each a NewVariable with its name
    notifiers?: list of map of any - each a NewNotifier with its name
    teams?: list of map of any - each a NewTeam with its name
    source?: text 1..SOURCE_NAME_MAX - the name of the source that manages the documents, such as a repository
    revision?: text 1..SOURCE_NAME_MAX - the revision of the source, such as a commit
    disown?: boolean - true ends the management by a source
    prune?: boolean - true deletes the documents of the source, or the jobs with prune_tags, that are not in the request
    prune_tags?: map 1..JOB_TAGS_MAX of text
    on_conflict?: replace|skip|fail - what to do with a document that exists and differs; default replace
    allow_past?: boolean - true accepts jobs without future due times
    recheck?: boolean - true checks unchanged documents, too, as if they were new
    show?: changes|all|documents - `all` also lists unchanged documents, and `documents` also includes their content; default `changes`
    stamps?: list of text - the `stamps` of an earlier plan; the request is refused if it would change anything that this plan did not show
  Plan:
    summary: PlanSummary
    secrets_compared: boolean - false for a token that may not edit
    is_cut?: boolean - fields of some entries are left out, because the response would be too large
    effects_left_out?: integer - changes whose effects were not examined, because there are too many
    refused: list of PlanEntry
    changes: list of PlanEntry - in the order of the writes
    unchanged: list of PlanEntry - by default only those with a warning or a secret that was not compared
    stamps?: list of text - identifies the versions that the plan was made for; absent in the response to an apply
  PlanSummary:
    create: integer
    update: integer
    delete: integer
    unchanged: integer
    skip: integer
    refuse: integer
    warnings: integer - the number of warnings about the changes and their effects
    done?: integer - changes that an apply has made
  PlanKind: job|calendar|lock|variable|notifier|team
  PlanEntry:
    kind: PlanKind
    name: text
    action: create|update|delete|unchanged|skip|refuse
    index?: integer - position in its list of the request; absent if it is pruned
    previous_name?: text - the job is renamed
    id?: JobId
    changes?: list of Change - a secret that changes has the same mask on both sides. An apply of 100 documents or more may leave it empty for new jobs
    effects?: list of Effect
    result?: done|not_done|failed|unknown - only in the response to an apply
    secrets_differ?: boolean
    home?: text - in a cluster, the node on which a new command will run
    home_if_new?: text - with recheck, for a job that exists; the node of X-Chronos-Machine, if a new job like it would run there
    undoes_drift?: boolean - true if the change only restores the document as it was last deployed; its warnings then do not count
    secrets_not_compared?: boolean
    new_ping_url?: boolean - the job gets a ping URL
    new_hook_url?: boolean - the job gets a hook URL
    needs_administrator?: boolean - true if only an administrator may apply this change; only in plans for viewers and operators
    warnings?: list of text - the warnings that this change causes
    warning_details?: list of Warning
    standing_warnings?: list of text - the warnings that the document has even without the change; the summary does not count them
    standing_warning_details?: list of Warning
    next_run?: time
    ping_url?: text
    hook_url?: text
    problem?: map of any - a Problem
    document?: map of any - as its own route shows it
  ManagedBy:
    source: text
    revision: text or null
    edited_at: time or null - the time of the last edit that did not come from the source; the next apply clears it
    edited_by: text or null
  Source:
    name: text
    revision: text or null
    deployed_at: time
    deployed_by: text or null
    scope: text or null - the scope of the tokens that deploy this source, in words
  SourceList:
    sources: list of Source - the first 1000
    count: integer
  Drift:
    kind: PlanKind
    name: text
    change?: edited|deleted|taken
    source: text
    revision: text or null
    edited_at: time
    edited_by: text or null
  DriftList:
    drift: list of Drift - the first 1000
    count: integer

  # --- backfills ---
  BackfillId: text matching ^backfill_[0-9a-z]{26}$
  NewBackfill:
    params?: map of any - values of parameters for each run. For a job with `each`, the values select the sets to run
    from: time
    to: time - the range includes both ends
    parallel?: integer 1..BACKFILL_PARALLEL_MAX - runs at the same time; default 1
    include_done?: boolean - true also repeats due times that have a successful or running run, or whose result retention has deleted
    dependents?: boolean - false starts no dependent jobs after these runs
  Backfill:
    id: BackfillId or null - null if there is no due time to run
    from?: time
    to?: time
    parallel?: integer
    created_at?: time
    total?: integer - runs
    active?: integer
    ended?: integer
    failed?: integer - runs that ended without success
    params?: map of any
    first_due_time?: time - that gets a run; only in the response that starts the backfill
    last_due_time?: time - likewise
    failed_rounds?: list of RunId - as in BackfillPreview; only in the response that starts the backfill
    warnings?: list of text - as in BackfillPreview; only in the response that starts the backfill
    warning_details?: list of Warning
    stopped?: BackfillStop - it starts no more runs
  BackfillStop:
    reason: Reason
    at: time
    continue_from: time or null - the `from` for a new backfill of the remaining due times, some of which the old cluster may have run; null if none remain
    dependents: boolean - as in the request
  BackfillPage:
    backfills: list of Backfill
    next_cursor: text or null
  BackfillPreview:
    slots: list of time
    total: integer
    left_out: integer
    failed_rounds?: list of RunId - up to 50 rounds that the backfill leaves out because this job succeeded, although a later step failed
    warnings?: list of text - names the joins that will not run, and the due times that another backfill will run. For a join, it names the due times for which a parent has no result
    warning_details?: list of Warning

  # --- calls ---
  NewCall:
    key?: text 1..CALL_KEY_MAX - by default, Chronos generates a key
    group?: text 1..CALL_GROUP_MAX
    at?: time - default now
    delay?: duration - run after this delay; an alternative to `at`
    params?: map of any
  NewCalls:
    calls: list 1..CALLS_PER_REQUEST_MAX of NewCall
  IgnoredEvent:
    ignored: text - why the event makes no call
    challenge?: text - echoes the challenge of a url_verification request from Slack
  AddedCalls:
    keys: list of text
    repeated?: text - only from a hook, if it has already received an event with this delivery id
    replaced?: integer - the number of calls that replaced a call with the same key; absent with Idempotency-Replayed
    due_at?: time - the due time of the earliest call; absent with Idempotency-Replayed
    warnings?: list of text - times in the past, dependent jobs that do not run, and fields that do not apply to calls
    warning_details?: list of Warning
  Call:
    key: text
    group: text or null
    at: time
    params: map of any
    status: waiting|running|failed
    idempotency_key: text
    execution_id: RunId or null - its newest run, until retention deletes it
    error: text or null
    attempts: integer
  CallPage:
    calls: list of Call
    next_cursor: text or null
  FailedCalls:
    keys?: list 1..CALLS_PER_REQUEST_MAX of text - default all
    group?: text
  DroppedWork:
    warnings?: list of text
    warning_details?: list of Warning
    affected_jobs?: list of AffectedJobs - only in a dry run
  AffectedJobs:
    effect: stops|loses_alerts|paused|needs_machine|may_fail|skips_machine|moves|runs_alone|leaves_team - the guide to clients explains each
    count: integer - without the jobs that the caller may not see
    jobs: list of text - up to 100 of their names
  CallCount:
    count: integer
    warnings?: list of text
    warning_details?: list of Warning
  CallCounts:
    waiting: integer
    running: integer
    failed: integer
  RunCall:
    key: text
    group: text or null

  # --- runs ---
  RunId: text matching ^exec_[0-9a-z]{26}$
  Run:
    id: RunId
    job_id: JobId
    job_name: text
    job_version: integer
    scheduled_time: time - the due time
    trigger: RunTrigger
    status: RunStatus
    reason: Reason or null
    node_id: text or null - the node of the newest attempt, or the node that the run waits for
    started_at: time or null
    completed_at: time or null
    duration_ms: integer or null
    next_attempt_at?: time or null - while the run waits for its next attempt, or for the end of excluded hours
    moved_from?: time - the time from which `on_excluded` has moved the due time
    detached?: boolean - true while no node watches the attempt
    stopping?: boolean - true once the open run was asked to end
    awaited_node?: text - the node that is down, drained or removed, and for which the run waits
    waits_until?: time or null - with awaited_node, when the run moves or is left out; null if no other node can take it
    waiting_for?: text - why the run waits for its node, why the attempt waits in its executor, or why no node can take over a detached attempt
    cause?: text - the `cause` of the newest attempt that has ended
    output_lost?: boolean - true if some output of that attempt was lost
    usage?: Usage - the CPU time and memory that this attempt used
    attempts: list 0..ATTEMPTS_KEPT of Attempt - the first attempt and the newest attempts
    exit_code?: integer or null
    status_code?: integer or null - the HTTP status that a webhook received
    output: text or null - beginning and end, at most output.replicated_bytes
    output_truncated: boolean
    output_bytes: integer or null
    error: text or null
    warning?: text - a warning about a successful run, for example about a line in $CHRONOS_OUTPUTS
    late_result?: text - says how a lost attempt ended, if its node reported that after the end of the run
    late_success?: boolean - whether the attempt in late_result succeeded
    late_outputs?: map of any - the outputs of that success, which a resume of the round passes on
    unusual?: text - says how a successful run differs from the job's history, such as "succeeded in 2 s, usually 50 min"
    round?: RunId - the id of the run that began its round; very old runs may lack it
    only_hosts?: list of text - the `hosts` of its trigger
    waits_for?: LockWait - while the run waits for a lock
    waits_behind?: RunId - the earlier run of the job, or the step of an earlier round, that it waits for
    parents?: list of RunId - runs that started this one
    fencing_number?: integer - the fencing token of the newest attempt, if it got locks; it is greater than that of each earlier holder
    absent_nodes?: list of AbsentNode - the node from which the run has moved, or the nodes that placement all has left out
    placement_note?: text - the same for people, such as "ran on chronos-2, because chronos-1 was down"
    typical_ms?: integer or null - with overview=true; usual duration of the job
    result_description?: ResultDescription - with overview=true
    last_error?: text or null - with overview=true in a list, if the status is `failed`; as in a Problem
    attempt_descriptions?: list of ResultDescription - with overview=true on one run; in the order of `attempts`
    has_overrides?: boolean - with overview=true on one run; true if its trigger changed `config`
    warning_lines?: list of text - with overview=true on one run with a warning; the first five lines of `output` that have an error word
    expected_at?: time - the expected end of an open run, based on its usual duration
    deadline?: Deadline - the deadline of its job, or else that of the first job of its round
    context?: any - events of a notification
    approval?: RunApproval
    config?: map of any - the config that will run, including the trigger's overrides, with secrets masked. Only for a single run that needs approval, and in the list of approvals
    changed_options?: list of text - the options in which the current version of the job differs from `config`; only together with `config`
    variables?: map of text - the values of the variables that the run gets, up to 4 KiB each, with secrets masked; only together with `config`, while the run is open
    params?: map of any
    outputs?: map of any - the named values that the run passes to later jobs; they may be incomplete after a failure. The printed text is in `output`
    call?: RunCall - the call that started the run, if `trigger` is call
    idempotency_key?: text - the idempotency key of that call; a replay of the run has it too
    host?: text or null - the host, if the job runs on one host
    hosts?: RoundCounts - the number of hosts by result, if the job runs on all its hosts
  ResultDescription:
    text: text - the result for people, such as "waits for approval"; the wording can change, so programs use `status` and `reason`
    label: text - the part of `text` that names the status, such as "timed out"
    detail: text - the rest of `text`, which can be empty
    verb: text - stands between the job's name and `text` in a sentence, such as "was"; can be empty
  Attempt:
    attempt: integer
    node_id: text or null
    started_at: time or null
    completed_at: time or null
    outcome: RunStatus or null - null while the attempt runs
    exit_code?: integer or null
    status_code?: integer or null
    cause?: text - `expectation` if a rule of `expect` failed, or the executor's name for the failure, such as out_of_memory
    output_lost?: boolean - true if the executor could not get all output
    usage?: Usage
    output_bytes?: integer - the size of everything that the attempt printed
    error: text or null
    warning?: text
  Usage:
    cpu_ms?: integer - user and system time
    peak_memory_bytes?: integer
  StartedRun:
    like: Run
    sets?: integer - the number of parameter sets (`each`) that were started, if there are several
    executions?: list of RunId - all runs that were started, ordered by parameter set; with placement all, one for each node
    untested_nodes?: list of text - in a test of a notifier on all nodes, the nodes that got no run because they are down
    left_out_nodes?: list of LeftOutNode - in such a test, the nodes that may not send for the notifier
    warnings?: list of text - text for people to read
    warning_details?: list of Warning
  LeftOutNode:
    node_id: text
    reason: text - for people to read, such as that the node lacks the executor
  RunApproval:
    state: waiting|approved|refused|timed_out|withdrawn - withdrawn if the run ended without a decision
    role: Role - the weakest role that may approve or refuse
    others_only: boolean
    triggered_by: text or null - the first of requested_by
    requested_by: list of text - the people who triggered, retried or replayed the round, or supplied a value; with others_only they cannot approve
    expires_at: time or null
    by: text or null - who decided
    at: time or null
    comment: text or null
    revision?: integer - present if an edit has moved the run to other hosts; the approval must then include this number
    inputs?: list of RunInput - the values that the run gets; an ended run keeps the first 32 KiB
  RunInput:
    kind: param|output|config|placement|variable - config is an option that the trigger has replaced
    name: text
    job: text or null - the job that declares the input; null for a variable, and for a parameter of another team
    given_by: text or null - who supplied the value; null if the job has always had it, or if another job produced it
    value?: any - the value. For options and variables, see `config` and `variables` of the run instead. An ended run keeps values of up to 1 KiB
  Decision:
    comment?: text 0..APPROVAL_COMMENT_MAX
    revision?: integer - `approval.revision` of the run as you have read it; a refusal needs none
  WaitingRun:
    like: Run
    can_approve: boolean - true if the caller may approve the run
    can_refuse: boolean
    has_own_config: boolean - its trigger has replaced options of the job
    has_old_version: boolean - the job has changed since the run was created; `config` is what will run
  ApprovalPage:
    approvals: list of WaitingRun
    next_cursor: text or null
  RunPage:
    executions: list of Run
    next_cursor: text or null
    complete_since?: time - the list is complete only from this time on, because retention has deleted earlier runs
  OutputLines:
    lines?: list of OutputLine - with format=lines
    complete?: boolean - the output is complete
    marks?: list of OutputMark - with format=marks, by offset
  OutputMark:
    offset: integer - the position of the first byte; the mark applies to all bytes up to the next mark
    stream: text or null - stdout or stderr; null if unknown
    at: time or null
  OutputLine:
    stream: text or null - stdout or stderr; null if unknown
    at: time or null - when the line began
    text: text
  Replay:
    hosts?: only failed - only on the hosts that did not succeed
    force?: boolean - true replays the run even if `concurrency` forbids it, or if a retry has already done its work
    dependents?: boolean - false starts no dependent jobs after this run
  ReplayPreview:
    warnings?: list of text
    warning_details?: list of Warning
    only_hosts?: list of text
    params?: map of any
    job_id: JobId
    job_name: text
    job_version: integer
    scheduled_time: time - the due time
    executor: text
    config: map of any

  # --- rounds ---
  RoundStatus: pending|running|success|failed|cancelled|skipped
  StepStatus: waiting|not_planned|pending|running|success|failed|timeout|cancelled|lost|skipped
  Round:
    id: RunId
    job_id: JobId or null - the id of the round's first job
    job_name: text or null
    status: RoundStatus
    reason: only approval or null - a step waits for approval, even if only in one item
    trigger: RunTrigger
    triggered_by: text or null
    scheduled_time: time
    started_at: time or null
    completed_at: time or null
    duration_ms: integer or null
    params?: map of any
    correction?: Correction - a retry has given other values to some steps
    counts: StepCounts
    items?: ItemCounts - of all its steps with `each`, by RoundStatus; running includes pending
    item?: ItemOfRound - the round is an item of another round
    resumes: integer
    lost_parts: boolean - true if retention has deleted some runs of the round
    expected_at?: time - the expected end of an open round, based on the usual durations
    deadline?: Deadline - the most urgent deadline of its steps
    can_resume?: boolean - true if the round has steps that `resume` would repeat by default; not in lists
    resume_command?: text - with `can_resume`, the command that helps if a resume without `from` would be refused because of a list or the outputs of its items
    steps?: list of Step - parents come first
    is_truncated?: boolean - steps, edges or outputs are left out
  Correction:
    before?: map of any
    after: map of any
    by: text or null
    comment: text
  Deadline:
    at: time
    state: on_time|at_risk|missed|met
    expected_at: time or null
    completed_at: time or null - when the job and all steps that depend on it had succeeded
    job_name: text or null
  StepCounts: map of integer - steps, by StepStatus
  ItemCounts:
    total: integer - the number of items; retention may have deleted some
    counts: map of integer
  ItemName:
    index: integer - the position in its list, from 0
    name: text - its values, for people, such as customer=acme; `item 4` if the token may see none of them
  ItemOfRound:
    like: ItemName
    parent: RunId - the parent round
    skipped?: boolean - true if a person has left the item out
    can_skip?: boolean - true if `skip` can leave it out now
  StepItems:
    like: ItemCounts
    failed: list 0..10 of FailedItem - the first items in which the step has failed
    only_new?: boolean - true if the round has only the new items of the list
    approvals?: integer - the number of pending items in which the step waits for approval
    to_approve?: list 1..10 of RunId - the first of these runs
  FailedItem:
    like: ItemName
    round: RunId - the round of the item
    status: StepStatus
    execution_id?: RunId
    error?: text
    can_skip?: boolean - true if `skip` can leave it out now
  Item:
    like: ItemName
    id: RunId - the round of the item
    job_id: JobId or null - the job with `each`
    job_name: text or null
    params?: map of any - the values from the list
    status: RoundStatus
    skipped?: boolean - true if a person has left the item out
    started_at: time or null - the earliest start of a run that has ended
    completed_at: time or null
    steps?: list of Step
  ItemPage:
    round: RunId - the parent round
    deleted?: integer - the number of its items that retention has deleted
    items: list of Item
    next_cursor: text or null
  RoundPage:
    rounds: list of Round
    next_cursor: text or null
  StepJob:
    job_id: JobId or null - null if the job is deleted or outside the scope
    job_name: text or null - null outside the scope
    parents?: list of integer - indexes into steps; absent in lists
    conditions?: map of text - the `on` condition for each parent, by the parent's index; the default, success, is left out
    other_parents?: integer - the number of parents outside this graph
    needs_approval?: boolean
    per_item?: boolean - true if the job runs once for each item of a list
    gathers?: boolean - true if the job has `gather`
  Step:
    like: StepJob
    deadline?: Deadline
    status: StepStatus
    reason: Reason or null
    execution_id?: RunId
    started_at?: time
    completed_at?: time
    duration_ms?: integer
    attempts?: integer
    outputs?: map of any
    error?: text
    warning?: text - the warning of its successful run
    earlier_execution_id?: RunId - the step's earlier run, if a retry of the round has since left the step out
    superseded_by?: RunId - the newer round whose result the step waits for, or has taken
    result_description?: ResultDescription
    marked_done?: boolean
    items?: StepItems - of a step that runs for each item, by StepStatus; such a step has no run of its own
    invalid_list_from?: text - the job that gave this step a list that is still invalid; resume from that job to get a new list
    is_critical?: boolean - true if the step is on the critical path, which determined the total time
  Pipeline:
    steps: list of PipelineStep - parents come first
    is_truncated: boolean
  PipelineStep:
    like: StepJob
    enabled?: boolean
    last_status?: RunStatus or null
    health?: HealthState - only in a PipelineSummary
    shown?: ShownState - only in a PipelineSummary; the state to show to people
  PipelineName:
    name: text - the name of the oldest job without parents. If the token's scope has no such job, the name of the oldest step in the scope
    step_count: integer
  PipelineSummary:
    like: PipelineName
    first_jobs: list 0..100 of text - the steps of the scope that have no parents
    hidden_steps: integer - the number of steps outside the token's scope
    paused_steps: integer
    disabled_steps: integer
    steps: list of PipelineStep - parents come first; a list has the first 20
    is_truncated: boolean - steps or edges are left out
    problem_count: integer - the number of problems of all steps in the token's scope
    problems: list 0..10 of OpenProblem - the worst first; in a list of pipelines, only the worst problem
    recent: list 0..10 of DueRounds - the latest due time first
    approvals?: integer - the number of runs of its steps that wait for approval, in any round or item
    to_approve?: list 1..10 of RunId - the first of these runs
    next_run: time or null - the earliest next due time of a step
  DueRounds:
    counts: map of integer - the rounds of one due time, by RoundStatus; running includes pending. A backfill or replay replaces the earlier round with the same parameters
    round: Round - the worst of them
  RoundGrid:
    columns: list 0..30 of GridColumn - the latest due time first
    has_older: boolean - true if earlier due times are left out
    complete_since?: time - retention has deleted runs of the job that were due before this time
    rows: list of GridRow - by their latest round, the worst first; rows that are not current come last
    total: integer - the number of all rows
    matches: integer - the number of rows that `q` selects
    current: integer - the number of current sets or items
    failed: integer - the number of current rows whose latest round has failed
    parameter: text or null - the name of the only parameter that the rows have
    only_new?: boolean - true if each round has only the new items of its list; then all rows are current
  GridColumn:
    scheduled_time: time
    round?: Round - absent if the time got no round, and for sets, which have a round each
    missed?: Reason - why the time got no run when it was due
    is_complete: boolean - false if retention may have deleted some of its sets or items
  GridRow:
    name: text - its values, for people; `item 4` if the token may see none of them
    params?: map of any
    is_current: boolean - false if the set or item was removed from the job or from the latest list
    cells: list 1..30 of GridCell - its rounds, the latest first
  GridCell:
    column: integer - an index into columns
    id: RunId - the round
    status: RoundStatus
    reason?: only approval - a step waits for approval
    skipped?: boolean - true if a person has left the item out
  PipelinePage:
    pipelines: list of PipelineSummary
    next_cursor: text or null
  Resume:
    from?: list of text - jobs to repeat; default all failed and cancelled steps
    all_items?: boolean - true repeats the per-item jobs of `from` in all items; default only in those without a success
    include_lost?: boolean - true also repeats steps whose result is unknown, which may have been done; `from` needs no such field
    mark_done?: list of StepMark
    outputs?: map of any - missing outputs of steps that are not repeated, by JOB.NAME
    comment?: text - for the audit log
  Skip:
    comment: text - why the item is left out, for the audit log and the notifiers
  StepMark:
    job: text
    outputs?: map of any
  CancelledRound:
    like: Round
    warnings?: list of text - the cleanup steps that still run
    warning_details?: list of Warning
  ResumedRound:
    like: Round
    plan: list of text - what runs, for people
    plan_details?: list of Warning - a code for each line of `plan`, such as `repeats_manual_run` or `uses_new_version`
    warnings: list of text
    warning_details?: list of Warning
  Retry:
    force?: boolean - true retries even if the job has succeeded for a later due time
    include_lost?: boolean - true also retries work whose result is unknown, which may have been done
    all?: boolean - true retries all problems of the job
    params?: map of any - corrected values of parameters; a success with them closes the problem
    comment?: text - for the audit log, at most 400 bytes; required with `params`
  RetryPlan:
    job_name: text or null
    plan: list of text - what runs, for people
    plan_details?: list of Warning - a code for each line of `plan`, such as `repeats_manual_run` or `uses_new_version`
    warnings: list of text - includes the work that the retry leaves out
    warning_details?: list of Warning
    round: RunId or null - the round, if `rounds` has exactly one
    rounds: list of RunId - the rounds that are retried, and the new rounds; a dry run does not list new rounds
    executions: list of RunId - the runs that begin new rounds
    calls: integer - failed calls that are repeated
    call_keys: list of text - the first 1000
  ResumePreview:
    plan: list of text - what would run, for people
    plan_details?: list of Warning - a code for each line of `plan`, such as `repeats_manual_run` or `uses_new_version`
    warnings: list of text
    warning_details?: list of Warning
    steps: list of ResumedStep
    is_truncated: boolean
  ResumedStep:
    like: StepJob
    action: run|mark_done|follow|keep|items
    items?: integer - with the action items, the number of items that repeat the step
    changed: boolean - the job was edited since its run
    only_missing?: boolean - true if the step runs only on the hosts or nodes where it has not succeeded
    has_newer_success?: boolean - the job has succeeded for a later time
    missing_outputs?: list of text - each JOB.NAME that the step needs and the round will lack

  # --- hosts ---
  Host:
    name: text
    status: up|lost|draining|paused|away
    since: time or null - when the host was lost, or else when it joined or came back
    node_id: text or null - the node that the host is connected to
    tags: map of text
    for: map of text - the team whose jobs may run on the host, as tags such as team=backend
    draining: boolean
    paused: boolean - true after `chronos agent pause` on the host
    ephemeral: boolean
    awaits_replacement: boolean
    token: text or null - name of its host token
    joined_at: time or null
    clock_skew_ms: integer - how far its clock is ahead of the cluster's; 0 if under 2 s, or if its agent does not report it
    system: text - this and the next five fields are what the agent reports
    architecture: text
    version: text
    feature_level: integer
    executors: list of text
    users: list of text
    units: list of text - the services that jobs may start
    key: text
    running?: integer - open runs; not in lists
    autonomous_jobs?: integer - not in lists
    watched_lines?: integer - the number of crontab lines that its agent runs in place of cron
    warnings?: list of text - only in the response to a drain
    warning_details?: list of Warning
    affected_jobs?: list of AffectedJobs - only in a dry run
  HostCounts:
    all: integer
    up: integer
    lost: integer
    draining: integer
    paused: integer
    away: integer
  HostPage:
    hosts: list of Host
    counts: HostCounts - counts the hosts that match all filters except `status`
    next_cursor: text or null
  HostPatch:
    tags?: map of any or null - a merge patch
    for?: map of text or null - the team whose jobs may run on the host, as tags such as team=backend; with null, only administrators may use the host
    draining?: boolean
  HostReplacement:
    expires_in?: duration - default 1h
  CopyStage: pending|active|dropping|dropped|stood_down|failed|unknown|newer
  CopyCounts:
    all: integer
    lagging: integer
    stages: map of integer - by CopyStage
    handovers?: integer - the number of jobs that wait for their old hosts to give them up; only in the overview
  Handover:
    count: integer - hosts that have not given up their copies
    hosts: list of text - at most 10
  Copy:
    job_id: JobId
    job_name: text or null
    host: text
    host_status: up|lost|draining|paused|away
    stage: CopyStage
    lags: boolean - the host has not confirmed the newest change
    since: time or null - when the copy reached this stage
    version: integer - the version of the job on the host; 0 if the host has confirmed no version
    adopted: boolean
    last_reported: time or null - the newest due time with a result
    detail: text or null - why the copy has the stage failed or stood_down
    timezone?: text - the new zone of the host, which an adopted job follows there
    ranges?: list of ReportedRange - newest first; not in lists
  ReportedRange:
    first: time
    last: time
    count: integer
    failed: integer
    skipped: integer
    status: RunStatus or null - null for mixed results
    reason: Reason or null
  CopyOrder:
    job_id: JobId
    hosts: integer - the number of hosts that the request affects
  CopyPage:
    copies: list of Copy
    next_cursor: text or null
  ForcedHandover:
    force: boolean - must be true
  CopyImport:
    job: JobId
    host: text
    name?: text - a new name for the job, if its own name is taken
  CopyDrop:
    job: JobId
    host: text
    keep_cron_line?: boolean
  NewHostToken:
    name: text 1..TOKEN_NAME_MAX
    names?: text - pattern for the names of hosts; default *
    tags?: map of text - the tags that the joining hosts get
    for?: map of text - the team whose jobs may run on the new hosts, as tags such as team=backend
    uses?: integer 1.. - default 1
    expires_in?: duration - default 1h
    ephemeral?: boolean - true removes its hosts an hour after they are lost
  HostToken:
    name: text
    names: text
    tags: map of text
    for: map of text
    uses_left: integer
    ephemeral: boolean
    expires_at: time or null
    created_at: time or null
    created_by: text or null
    state: valid|used|expired
    hosts: integer - the number of hosts that joined with the token
    token?: text - the secret, only in the response that creates it
    command?: text - likewise
    warnings?: list of text - if the token replaces a host, warnings about that host's adopted crontab lines
    warning_details?: list of Warning
    affected_jobs?: list of AffectedJobs - only in a dry run
  HostTokenPage:
    host_tokens: list of HostToken
    next_cursor: text or null
  CronResult:
    status: text - the result on the host, such as success, failed or missed. If a guard kept the command from starting, it is declined, left_to_anacron or left_to_timer
    scheduled_time: time
    execution: text or null - null if that time has no run
  CronHosts:
    status: adoptable|blocked|watched|adopting|adopted|releasing|failed|stood_down - you can adopt a line that is adoptable, failed or stood_down
    last_result?: CronResult - the last result of a watched line. All hosts of the group have this status; the other fields describe the first host
    reason: text or null - a word, such as timer, package, edited or host_away
    detail: text or null
    remedy: text or null
    path: text or null
    line: integer - the line number; 0 if it differs between the hosts
    count: integer
    hosts: list of text - the host names; at most 32 in lists, and for entries that an adoption leaves out
  CronJob:
    id: JobId or null - null until it is created
    name: text
    error?: text - why it was not created
    guarded?: boolean - true if the new job counts exit code 1 without output as a success
    observe_guards?: boolean - true if the new job does so only when a guard causes that code
    hides_errors?: boolean - true if the new job has neither setting because its line redirects standard error
    once?: boolean - it runs on one of its hosts, and needs the cluster
    deleted?: boolean - the release deletes it
    enabled?: boolean - whether the job is enabled; only in the response to a release
    dependents?: text - the jobs that depend on this job; they prevent its deletion, and will not run after the release
    groups?: list of CronHosts
  CronTwin:
    from: text - id of a similar entry that more hosts have
    hosts: integer
    in: list of schedule|user|command|environment|timezone|cron
  CronEntry:
    id: text
    kind: crontab|timer|anacron|script
    cron: debian|cronie or null
    schedule: text - as written
    schedule_description: text - empty if it has no fixed times
    timezone: text
    next: list of time
    user: text
    command: text - with masks for secrets
    input: text
    env: map of text
    job: CronJob or null
    watched_job?: text - name of the job that has its results on hosts whose agent replaces cron
    differs?: CronTwin - how the entry differs from a more common entry; only in lists
    count: integer - of hosts
    groups: list of CronHosts
  CronEntryPage:
    entries: list of CronEntry
    next_cursor: text or null
  CronNote:
    host: text
    kind: text - such as unreadable, huge, link, cron_stopped or no_inventory
    path: text or null
    line: integer
    detail: text
  CronNotePage:
    notes: list of CronNote
    next_cursor: text or null
  Adoption:
    entries?: list of text - ids of entries, or prefixes of them
    all?: boolean - true adopts all entries; an alternative to `entries`
    hosts?: list of text - names or patterns; default all
    user?: text
    search?: text
    force?: boolean - also on hosts whose cron is not running
    once?: boolean - true runs each job on only one of its hosts at each due time; it needs `entries`
    digest?: text - the digest that the dry run returned; required without dry_run
  AdoptionPlan:
    entries: list of CronEntry
    more: boolean - further entries need another request
    digest: text
  Release:
    jobs?: list of text - ids or names
    all?: boolean - true releases all adopted jobs; an alternative to `jobs`
    hosts?: list of text - names or patterns; default all
  CronJobs:
    jobs: list of CronJob
  RevokedHostToken:
    removed_hosts: integer
    hosts: integer - that stay
    warnings?: list of text
    warning_details?: list of Warning
    affected_jobs?: list of AffectedJobs - only in a dry run
  HostInstaller:
    command: text or null - null if no node serves the agent
    reason: text or null - why no node serves the agent, and what to do
    archives: list of text - names of the files that these nodes serve
  Settings:
    node_id: text
    settings: list of Setting
  Setting:
    key: text
    value: text or null - secrets and the options of plugins are not shown
    belongs_to: cluster|machine
    source: default|file|environment|former_file - environment includes the command line
    node_id: text or null - whose file or environment it is
  AbsentNode:
    node_id: text
    reason: down|drained|removed|no_executor|no_key|unready
  Notice:
    kind: moved|repeated|late_result
    job_name: text
    execution_id: RunId
    time: time
    text: text - such as "ran on chronos-2, because chronos-1 was down"
  Failover:
    obstacles: list of FailoverObstacle - the first 100, and all those of notifiers
    total: integer
    moves: list of FailoverMove - the first 100 jobs that move if their home stays down or drained
    total_moves: integer
    undecided: list of FailoverChoice - the first 100 jobs that run outside the sandbox, and fail over only because they were stored before feature level 8
    total_undecided: integer
    nodes: integer - the number of nodes
    complete: boolean - false means that the cluster has too many jobs or hosts to read them all
  FailoverMove:
    name: text
    node_id: text - its home
    failover_after: duration - how long its scheduled runs wait for the node
  KeptHome:
    node: text
    hostname?: text - of its machine; an import prefers it to the name of the node
  FailoverChoice:
    name: text
    command: text - keeps the job at its home
  FailoverObstacle:
    kind: job|notifier
    name: text
    node_id: text or null - the node on which it depends
    reason: cannot_start|pinned|loopback|local_command|spread|untested|local_agent|stays
    waits: boolean - true if its runs wait for the machine of that node, and go to no other
    summary: text
  NewNodeToken:
    uses?: integer 1..15 - by default enough for three nodes, at least 1
    expires_in?: duration - from 1s to 24h; default 1h
    address?: text - HOST or HOST:PORT, where new nodes reach a single node
    replaces?: text - a node that is down; the first node that joins gets its jobs and tags. Delete the old node yourself
    ...: none
  NodeToken:
    id: text
    state: valid|used|expired
    uses_left: integer
    expires_at: time
    created_by: text or null
    address?: text - the address of the node that created the token; only in the response that creates it
    token?: text - the secret, only in the response that creates it
    command?: text - the line for the new machine, with the secret
    warnings?: list of text
    warning_details?: list of Warning
  NodeTokens:
    node_tokens: list of NodeToken
  NodeJoin:
    token: text
    node_id?: text - by default the node's own, with the next free number
    address?: text - HOST or HOST:PORT, where the other nodes reach this one
    ...: none
  JoinedNode:
    node_id: text
    address: text
    restarts: boolean
    warnings?: list of text
    warning_details?: list of Warning
  NodeKey:
    node_id: text
    public_key: text - Ed25519, in hexadecimal digits
    rotating: boolean
    valid_until: time or null - when the key expires; null for a node that is a member of the cluster
    tokens: list of text - names of the API tokens that were copied from its auth.tokens_file
  ClusterKeys:
    nodes: list of NodeKey - empty if the links between nodes have no TLS, or use your own CA
    secrets_key: text or null - name of the key that encrypts
    secrets_key_file: text or null - the path of the key file on this node
    secrets_key_generated: boolean - false if this node has a secrets.key_file
    secrets: list of text - names of the secret variables
  HostKeyRotation:
    seal?: boolean - true encrypts this and later host keys with the key for secrets, even if Chronos has generated that key
    ...: none
  HostKey:
    digest: text or null
    created_at: time or null
    previous: text or null
    addresses: list of text - the addresses at which agents reach the nodes
  RoundCounts:
    total: integer
    pending: integer
    running: integer
    success: integer
    failed: integer
    unknown: integer - the host is lost
    skipped: integer
    cancelled: integer
    paused: boolean
    stopped: boolean - true if failures have stopped the rollout, because of `first` or stop_after
  HostRun:
    host: text
    execution: RunId
    job_name: text
    scheduled_time: time
    status: RunStatus or only unknown
    reason: Reason or null
    attempts: integer
    node_id: text or null - the node that stores the output
    started_at: time or null
    completed_at: time or null
    duration_ms: integer or null
    exit_code: integer or null
    cause?: text
    warning?: text
    usage?: Usage
    output_bytes?: integer
    error: text or null
    output_group: integer or null
    result_description?: ResultDescription
  HostRunPage:
    hosts: list of HostRun
    next_cursor: text or null
  HostHistory:
    runs: list of HostRun
    next_cursor: text or null
  Grid:
    states: text - p pending, r running, s success, f failed, u unknown, k skipped, c cancelled
    names?: list of text
    hosts: RoundCounts
    halted_by?: text - no further host starts for this reason, such as disabled, job_deleted or user
  OutputGroup:
    group: integer
    count: integer
    hosts: list of text
    status: RunStatus
    exit_code: integer or null
    error: text or null
    output: text
    output_truncated: boolean
    result_description?: ResultDescription
  OutputGroups:
    outputs: list of OutputGroup - largest first
    ungrouped: integer - the number of hosts that are not listed because there are too many groups

  # --- calendars, locks, pauses, notifiers ---
  NewCalendar:
    timezone?: text 1.. - the time zone of `days` and `weekly`; the default is the time zone of each job
    days?: list 0..CALENDAR_DAYS_MAX of text matching ^([0-9]{4}-)?[0-9]{2}-[0-9]{2}(/([0-9]{4}-)?[0-9]{2}-[0-9]{2})?$ - 2027-12-24, 12-25 (each year), or a range of either with "/"
    weekly?: list 0..CALENDAR_WEEKLY_MAX of Weekly
    periods?: list 0..CALENDAR_PERIODS_MAX of Period
    dismissed_end?: text - a date such as 2027-12-24. The calendar gets no warning that it runs out on that date
    tags?: map 0..JOB_TAGS_MAX of text - only jobs with these tags may use it. By default it keeps its tags, and a new resource gets the tags of the token
  Calendar:
    name: text
    timezone: text or null
    days: list of text
    weekly: list of Weekly
    periods: list of Period
    dismissed_end?: text
    last_date?: text - the date on which it runs out; absent if no entry has a year
    tags?: map of text - absent if it is shared
    version?: integer
    created_at?: time
    updated_at?: time
    updated_by?: text or null
    managed_by?: ManagedBy
    warnings?: list of text - only in the response to a change
    warning_details?: list of Warning
  Weekly:
    days?: text - such as MON-FRI; default every day
    from: text matching ^([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9])?$
    to: text matching ^([01][0-9]|2[0-4]):[0-5][0-9](:[0-5][0-9])?$ - if it is earlier than `from`, it means the next day
    ...: none
  Period:
    from: time
    to: time - exclusive
    ...: none
  CalendarPage:
    calendars: list of Calendar
    next_cursor: text or null
  NewLock:
    capacity?: integer 1..LOCK_CAPACITY_MAX - runs that hold it at once; default 1
    tags?: map 0..JOB_TAGS_MAX of text - only jobs with these tags may use it. By default it keeps its tags, and a new resource gets the tags of the token
  Lock:
    name: text
    capacity: integer
    tags?: map of text - absent if it is shared
    holders?: list of RunId
    waiters?: list of RunId - the oldest first
    other_holders?: integer - runs outside of the scope of the token that hold it; absent if there are none
    version?: integer
    created_at?: time or null
    updated_at?: time or null
    updated_by?: text or null
    managed_by?: ManagedBy
    warnings?: list of text - only in the response to a change
    warning_details?: list of Warning
  LockPage:
    locks: list of Lock
    next_cursor: text or null
  PauseId: text matching ^pause_[0-9a-z]{26}$
  NewPause:
    jobs?: list 1..PAUSE_JOBS_MAX of text - names; without jobs and tags, all jobs
    tags?: map 1..JOB_TAGS_MAX of text - tags that a job must have
    from?: time - default at once
    until?: time - default without end
    duration?: duration - in place of until; it counts from the start, and is at most 3650d
    reason?: text 0..PAUSE_REASON_MAX
  JobPause:
    from?: time - default at once
    until?: time - default without end
    duration?: duration - in place of until; it counts from the start, and is at most 3650d
    reason?: text 0..PAUSE_REASON_MAX
  Pause:
    id: PauseId
    jobs?: list of text or null
    tags?: map of text or null
    from?: time
    until?: time or null
    reason?: text
    owner?: PauseOwner - the scope of its creator; the pause covers no job outside that scope
    taken_from?: PauseId - the job was taken out of that pause, and this ended pause records its time there
    state?: planned|active|ended
    warnings?: list of text
    warning_details?: list of Warning
    version?: integer
    created_at?: time
    updated_at?: time
    updated_by?: text or null
    affected_jobs?: list of AffectedJobs - only in a dry run
  PauseOwner:
    is_administrator: boolean
    team: text or null
    name_prefix: text
    tags: map of text
  PausePage:
    pauses: list of Pause
    next_cursor: text or null
  MuteId: text matching ^mute_[0-9a-z]{26}$
  NewMute:
    job?: text - name or id of a job. A mute needs a job, tags or a host; if it has several of them, all must match
    tags?: map 0..JOB_TAGS_MAX of text - tags that a job must have
    host?: text - a name, or a pattern such as web-*
    until: time - within 366 days
    comment: text 1..400
  Mute:
    id: MuteId
    subject?: text - what it covers, for people
    job_id?: JobId or null
    job?: text - the name that the job had when it was muted
    tags?: map of text
    host?: text or null
    until?: time
    comment?: text
    owner?: PauseOwner - its creator; the mute covers no job outside that scope
    state?: active|ended - ended mutes are deleted when the next mute is created
    version?: integer
    created_at?: time
    updated_at?: time
    updated_by?: text or null
  MutePage:
    mutes: list of Mute
    next_cursor: text or null
  JobMutes:
    mutes: list of Mute - with id, subject, until and comment
  NewNotifier:
    description?: text 0..JOB_DESCRIPTION_MAX
    on?: list 1.. of NotifierEvent - the events to send; by default all except blocked, unusual, success and report. For PagerDuty, the default also lacks approval, early_warning and warning. `recommended` is stored as the default events
    tags?: map 0..JOB_TAGS_MAX of text - report only the jobs with these tags; by default all jobs in the token's scope
    executor?: text - http, smtp, shell or another plugin
    config?: map of any - options of the executor
    repeat?: boolean - true notifies of each failure, not only the first in a row
    group_wait?: duration - events within this time form one notification; default 10s
    output?: boolean - true adds the last lines of output to failures
    skip_empty?: boolean - true sends `success` only for runs with output
    notify_after_failures?: integer 1..1000 - sends `failed` only after so many failures in a row
    notify_after?: duration - sends a problem only when it has lasted so long
    report?: daily|weekly - also sends a report; a weekly one on Mondays
    report_at?: text matching ^([01][0-9]|2[0-3]):[0-5][0-9]$ - time of day of the report; default 08:00
    timezone?: text - of report_at
    ...: executor
  Notifier:
    name: text
    description: text
    on: list of NotifierEvent
    tags: map of text
    executor: text
    config: map of any
    repeat: boolean
    group_wait: duration
    output?: boolean
    skip_empty?: boolean
    notify_after_failures?: integer 1..1000 - sends `failed` only after so many failures in a row
    notify_after?: duration - sends a problem only when it has lasted so long
    report?: daily|weekly - also sends a report; a weekly one on Mondays
    report_at?: text matching ^([01][0-9]|2[0-3]):[0-5][0-9]$ - time of day of the report; default 08:00
    timezone?: text - of report_at
    health?: JobHealth
    warnings?: list of text - only in the response to a change
    warning_details?: list of Warning
    version?: integer
    created_at?: time
    updated_at?: time
    updated_by?: text or null
    managed_by?: ManagedBy
  NotifierPage:
    notifiers: list of Notifier
    next_cursor: text or null

  # --- variables ---
  NewVariable:
    value?: text - at most 64 KiB; required unless secret is true. Without it, or with "********", a secret keeps its value
    secret?: boolean - by default an existing variable keeps this setting, and a new variable is secret if its name suggests that
    secret_by_name?: boolean - as in a response or an export; with it, `secret` stays a guess from the name
    tags?: map 0..JOB_TAGS_MAX of text - only jobs with these tags may use it. By default it keeps its tags, and a new resource gets the tags of the token
  Variable:
    name: text
    value: text - "********" for a secret
    secret: boolean
    secret_by_name?: boolean - it is secret only because of its name, so it is masked but never fails a run
    key?: text - name of the key that has encrypted the secret; absent if the value is not encrypted
    unset?: boolean - the secret is declared, and has no value yet
    value_version?: integer - the version that set the secret, if later versions have changed only its key or tags
    warnings?: list of text - only in the response to a change
    warning_details?: list of Warning
    tags?: map of text - absent if it is shared
    version?: integer
    created_at?: time
    updated_at?: time
    updated_by?: text or null
    managed_by?: ManagedBy
  VariablePage:
    variables: list of Variable
    next_cursor: text or null

  # --- sessions, tokens, audit log ---
  SignIn:
    name?: text 1..PASSWORD_MAX - the name of a person in auth.users
    password?: text 1..PASSWORD_MAX
    code?: text 1..PASSWORD_MAX - instead of name and password
  GrantChoice:
    grant: text - one of the session's `grants`
  Session:
    name: text or null - null without a token
    role: Role
    tags: map of text - the role is only for jobs with these tags
    name_prefix: text - the role is only for jobs whose names have this prefix
    grant?: text - the role and its scope in words, if an identity provider or a proxy has named the person
    grants?: list of text - all grants of that person, the strongest first
    is_session: boolean - false for other tokens
    expires_at: time or null
    sign_in: list of token|password|oidc|proxy - ways to sign in
    token?: text - the secret, only in the response to the sign-in
  StoredSession:
    id: text - SHA-256 of the token
    name: text - the name of the person
    kind: password|oidc|proxy|code|first - `first` comes from the link of auth.first_sign_in; `code` is a sign-in code that must be exchanged for a session within a minute
    account?: map of any - claims from the identity provider or the proxy
    state: valid|expired
    expires_at: time
    last_used_at: time or null - lags by up to 5 minutes
    version: integer
    created_at: time
    updated_at: time
    updated_by: text or null
  StoredSessionPage:
    sessions: list of StoredSession
    next_cursor: text or null
  NewTeam:
    description?: text 0..JOB_DESCRIPTION_MAX
    tags?: map of text - the tags that select the team's jobs. Without `tags` and name_prefix, the team has the jobs with the tag team=NAME
    name_prefix?: text 0..JOB_NAME_MAX - the prefix of the names of the team's jobs
    max_jobs?: integer 1..JOBS_MAX or null
    max_running?: integer 1..JOBS_MAX or null - runs at once in the whole cluster
    max_pauses?: integer 1..PAUSES_MAX or null - the maximum number of current and future pauses
    min_interval?: duration or null - the shortest allowed time between two due times of a job
    user?: text 1..63 or null - system user of its commands
    node_tags?: map of text - its runs go only to nodes with these tags
    shares?: map of integer - the team's quotas, in place of the defaults; a quota in bytes may be a size such as 100MiB
  Team:
    name: text
    description: text
    tags: map of text
    name_prefix: text
    max_jobs: integer or null
    max_running: integer or null
    max_pauses: integer or null
    min_interval: duration or null
    user: text or null
    node_tags: map of text
    shares?: map of integer
    warnings?: list of text - only in the response to a change
    warning_details?: list of Warning
    version?: integer
    created_at?: time
    updated_at?: time
    updated_by?: text or null
    managed_by?: ManagedBy
  TeamPage:
    teams: list of Team
    next_cursor: text or null
  NewToken:
    name: text 1..TOKEN_NAME_MAX - who uses the token
    role: Role - readonly and read-only also mean viewer
    tags?: map of text - the role is only for jobs with these tags
    name_prefix?: text 0..JOB_NAME_MAX - the role is only for jobs whose names have this prefix
    expires_in?: duration - 1m to 3650d; default no end
  TokenRenewal:
    overlap?: duration - how long the old secret stays valid, at most 365d and never beyond its own end; default 0s
  Token:
    name: text
    role: Role
    tags: map of text
    name_prefix: text
    created_by: text or null
    expires_at: time or null
    last_used_at: time or null - updated at most once an hour
    withdrawn_at: time or null - when it was revoked
    needs_renewal?: boolean - true from 14 days before the end of a used token with a lifetime of at least 30 days
    renewed_at?: time - of the newest renewal
    overlap_until?: time or null - the end of the secret that this renewal has replaced; null if it ended at once
    state?: valid|expired|withdrawn
    version?: integer
    created_at?: time
    updated_at?: time
    updated_by?: text or null
    token?: text - the secret, only in the response that creates or renews it
    warnings?: list of text - only in the response that creates or renews it
    warning_details?: list of Warning
  TokenPage:
    tokens: list of Token
    next_cursor: text or null
  AuditPage:
    entries: list of AuditEntry
    next_cursor: text or null
  AuditEntry:
    id: integer
    at: time
    principal: text or null - name of the token
    address: text or null - the address of the client, or unix for the Unix socket
    request_id: text or null
    node_id: text or null - the node that took the request
    action: text - such as job.update
    target: AuditTarget or null
    before: map of any or null - the old values of the fields that changed
    after: map of any or null
    grant?: text - the role and scope with which a person of an identity provider or a proxy has made the change
    previous: text or null - SHA-256 of the previous entry
  AuditTarget:
    type: text
    id?: text
    name?: text
    job_id?: JobId
    job_name?: text

  # --- schedules, executors ---
  ScheduleQuestion:
    schedule: job field
    timezone?: job field
    dst_gap?: job field
    dst_overlap?: job field
    day_match?: job field
    start_at?: job field
    end_at?: job field
    exclude?: job field
    only?: job field
    on_excluded?: job field
    count?: integer 0..UPCOMING_COUNT_MAX - default 5
    from?: time - default the current time
    job?: text - use the values that H has in the schedule of this job
  ScheduleAnswer:
    valid: boolean
    description: text
    timezone: text
    next: list of time
    next_local: list of time
    warnings: list of text
    warning_details?: list of Warning
  Executor:
    name: text
    summary: text or null
    shorthand: text or null - the job field that selects this executor, such as command
    plugin: text
    version: text or null
    abi: text - version of the plugin interface
    isolation: in_process|process
    health: ok|wedged|failed|quarantined|elsewhere - wedged means that a call into the plugin does not return; elsewhere, that only other nodes have it
    description?: map of any - its options as the plugin declares them, for `chronosctl validate`
    error: text or null - why it has failed
    config?: ExecutorConfig
  ExecutorTest:
    config?: map of any - as in a job
    timeout?: duration - at most 1m; default 30s
  ExecutorTestResult:
    status: RunStatus
    reason: Reason or null
    node_id: text
    started_at: time or null
    duration_ms: integer
    exit_code?: integer or null
    status_code?: integer or null - the HTTP status that a webhook received
    output: text - beginning and end
    output_truncated: boolean
    output_bytes: integer
    error: text or null
    result_description?: ResultDescription
  TypedLines:
    kind: tags|sets|calendar
    lines: list of text - each is like a value of `--tag` or `--each`, or an operand of `chronosctl calendar set`
    timezone?: text - the time zone of a calendar's periods; default UTC
  ReadLines:
    tags?: map of text
    each?: job field
    days?: list of text
    weekly?: list of Weekly
    periods?: list of Period
  ReadTime:
    time: time
  ExecutorPage:
    executors: list of Executor
    next_cursor: text or null
  ExecutorConfig:
    options: list of ExecutorOption
  ExecutorOption:
    name: text
    type: text
    required: boolean
    secret: boolean - answers mask it
    deprecated: boolean
    list: boolean
    map: boolean
    content: boolean - answers mask the secrets in it
    default: any
    limits: text or null
    help: text or null
    label?: text - for forms
    choices?: list of text - the values of the type enum

  # --- overview ---
  Quarantine:
    since: time or null
    executor: text or null
    version: text or null - the version of the executor's plugin
    function: text or null - the function that crashed; null if a thread of the plugin crashed
    nodes: list of text - the node of each crash
    detail: text - these facts as a sentence
  ProblemId: text matching ^prob_[0-9a-z]{26}$
  OpenProblem:
    id: ProblemId
    kind: work|times|calls|backfill|rest|held|slow|silent|stopped|deadline|hosts_lost|order|clock|clone|cron_lines|agent_settings|cron_daemon|failing_lines|hook|notifier|node_down|node_behind|node_disk|node_clock|certificate|secrets_key|backup|upgrade|agent_failover|node_drained|source|restore|jobs_file|node_output|setting|node_clone|node_flapping|node_returned|token|crontab|plugin
    health: HealthState or null - the health that this problem gives its job
    job_id: JobId or null
    job_name: text or null
    notifier?: text - the name of the notifier, if the kind is notifier
    job_state: disabled|paused or null
    subject: text - job, due time, values and hosts
    cause: text
    since: time or null - the first due time that is missing, or the start of a condition
    scheduled_time: time or null - the newest due time
    count: integer - the number of affected due times, calls, slow runs or hosts
    hosts: list of text - the first few affected hosts
    host_count: integer
    nodes: list of text - the nodes on which the job has not succeeded, under placement all
    params: map of any - the parameter values that distinguish this work from other runs of the job
    output: text - the last lines
    last_error: text or null - if the run has the status `failed`, its error if it has a `cause` or is of an SQL job, and otherwise the error line of its output, which is the exception of a traceback, or else the last line with an error word, or else the last line
    execution: RunId or null - the newest run
    changes?: text - what has changed since the last success, a line for each
    first_execution: RunId or null
    round: RunId or null
    parent_round?: RunId - the parent round, if `round` is an item
    can_skip?: boolean - true if `round` is an item that `skip` can leave out now
    blocks: list 0..100 of text - names of the jobs that it blocks
    command: text - that helps
    can_retry: boolean
    at_risk?: boolean - true for a deadline that is not missed yet
    mute?: MuteId - the mute that withholds the messages about this problem
    muted_until?: time
    alert?: Alert
    missed_runs?: MissedRuns - if the whole cause is that runs did not start
    advice?: text - for a job that waits for its home, lines that say how to go on; an indented line is a command
    retry_refusal?: text - why a retry would be refused now, or would repeat finished work
    opened_at: time or null
    edited_at?: time - the job was edited then, and has not succeeded since
    due_times?: list 0..100 of DueTimes - the missing due times, if the kind is `times`
    link: text - a path of the web page
  DueTimes:
    from: time
    to: time
    count: integer - the due times in this span that are missing
  MissedRuns:
    count: integer
    reason: text - the `reason` of the newest of these runs, such as `no_node`
  ProblemList:
    problems: list of OpenProblem
    total: integer
    next_cursor: text or null
  Dismissal:
    comment: text 1..400 - why; for the audit log and the message
    scheduled_time?: time - dismisses only this due time, if the kind of the problem is `times`
  Dismissed:
    problem: ProblemId
    job_name: text or null
    remaining: integer - the number of other open problems of the job
  Attention:
    job_id: JobId
    job_name: text
    executor: text
    typical_ms: integer or null - the usual duration, as for deadlines
    kind: failing|missed|slow|quarantined|held|blocked|silent - the job's health, or quarantined
    health: JobHealth
    since: time or null - the first failure in a row, the first missed time, or the start of a slow run
    count: integer - runs that failed in a row, or missed times
    execution: any - the Run that shows the trouble, without its output; or null
    last_error: text or null - the run's error if the run has a `cause` or is of an SQL job, and otherwise the error line of its output, which is the exception of a traceback, or else the last line with an error word, or else the last line
    running_again: RunId or null
    changed_before: JobVersion or null - a change within a day before the first failure
    detail?: no_node|no_leader - why a due time was missed; no_node means that its run was skipped, and that run has the exact reason
    quarantined?: Quarantine - only for a quarantined job
    placement?: any|spread|leader|all or Placement
    next_run?: time or null
  JobCounts:
    all: integer
    attention: integer
    running: integer - jobs, not runs
    paused: integer - jobs that are not enabled
    health: HealthCounts
    shown?: ShownCounts
  RecentRun:
    id: RunId
    status: RunStatus
    reason: Reason or null
    scheduled_time: time - the due time
    started_at: time or null
    duration_ms: integer or null
    result_description?: ResultDescription - only of the newest run
  JobCheck:
    result: ok|cannot_start|unknown - the worst result of the places that are not `avoided`; `cannot_start` even if no node or host matches
    stays_on?: text - the home of a job that never fails over
    counts: map of integer - the number of nodes or hosts with each result
    places: list 0..60 of CheckedPlace - at most 20 with each result
  CheckedPlace:
    kind: node|host
    name: text
    result: ok|cannot_start|unknown
    message?: text - the cause, and the fix
    avoided?: boolean - runs do not go to this node, because the job stays on another one, or only others allow its user
    rewritable?: boolean - the command runs outside the sandbox, and the jobs' user can rewrite its program or script
  TrialPreview:
    summary: text - where and how the trial would run
    runs: integer - on how many machines
    on?: text - the chosen host or node; pass it to the request that starts the trial
    has_all: boolean - the job is for all hosts or nodes
    needs: list of text - the query parameters that the trial lacks, such as output.dump.file
  EarlyWarning:
    job_id: JobId
    job_name: text
    host?: text
    node_id?: text
    calendar?: text - the calendar that runs out, instead of a machine. The list names it once, with one of its jobs in the token's scope
    ended?: boolean - that calendar leaves the job no due time
    since: time
    scheduled_time: time or null - the next due time
    cause: text
    summary: text
    alert?: Alert
  Alert:
    state: delivered|due|waiting|muted|paused|failing|no_notifier - the first of these that holds for any notifier
    summary: text
    no_notifier_exists?: boolean - the cluster has no notifier at all
    notifier?: text - its name, if the token may see it
    until?: time - the end of the wait or the mute
    failures?: integer - so many failures in a row end the wait
  RunWarning:
    job_id: JobId
    job_name: text
    execution_id: RunId - the newest run with the warning
    host?: text
    node_id?: text
    about?: text - the parameters of that run
    since: time - the end of the first run in a row with a warning
    completed_at: time
    warning: text
    warning_kind: text - such as output or traceback; later versions may add kinds
    warning_id: text - a value for `accepted_warnings` of the job
    others?: integer - further warnings of the job, on other machines or for other sets
  Verdict:
    severity: problem|warning|note|ok - that of the worst finding; `chronosctl status --check` fails for problem
    headline: text - text for people to read
  Finding:
    kind: text - such as problem, approval or cannot_start; later versions may add kinds
    severity: problem|warning|note
    text: text - a sentence for people to read
    subject?: text - the first words of `text`, which say what it is about
    time?: time
    time_label?: text - what happens at `time`, such as asked or due
    remark?: text - further facts for people to read
    advice?: text - what to do in a terminal
    link?: text - a view of the web page, such as #/jobs/backup
    job_name?: text
    execution_id?: RunId
    details?: any - the item of GET /problems, GET /drift or a view of this list; a warning of GET /cluster/status; or the `id` of a pause
    more?: MoreFindings - in the last finding of a kind, if the list leaves out others
  MoreFindings:
    text: text - such as "and 12 more"
    advice?: text
    link?: text
  ProblemTotal:
    total: integer
  AttentionList:
    verdict: Verdict
    findings: list of Finding - by kind, the most serious first
    early_warnings?: list of EarlyWarning - a view of the kinds cannot_start, ended and calendar_ends, with an item for each machine
    run_warnings?: list of RunWarning - a view of the kind run_warning
    notices?: list of Notice - a view of the kind notice, with each job's newest move, repeated start and late result in the last 36 hours, the newest first
    outdated?: boolean - this node cannot write to its disk, so the counts are old, and the list has only findings about the cluster
    worst: ProblemTotal - only for chronosctl 0.9.0; use counts.problems
    counts: AttentionCounts
  OpenRuns:
    running: integer - runs that a node runs or is about to start
    waiting: integer - all other runs that have not ended
    reason?: Reason - the most frequent reason of the waiting runs
    with_reason?: integer - the number of runs that wait for that reason
    detached?: integer - the number of running runs that no node watches
    waiting_in_executor?: integer - the number of other running runs that have a waiting_for
  AttentionCounts:
    jobs: integer
    enabled: integer
    running: integer - the number of running and waiting runs, except those that wait for an earlier run of their job
    open_runs?: OpenRuns - while runs wait
    hosts?: HostCounts
    copies?: CopyCounts
    attention: integer
    problems: integer - the number of open problems
    alerts_nobody?: integer - the enabled jobs whose failure would reach no notifier, if there are any; a mute or a pause does not count
    health: HealthCounts
    shown?: ShownCounts
  ShownCounts:
    attention: integer - jobs whose shown state needs attention
    cannot_start: integer - jobs with this shown state
    ended?: integer - likewise
    at_risk?: integer - jobs whose shown state has `at_risk`
    running?: integer - in the list of jobs, those whose activity is running
  ShownState:
    state: text - a HealthState, or ended, cannot_start, late, warning, skipping, running, waiting, unusual, cancelled, no_runs or parent_disabled, or untested for a notifier; later versions may add states
    reason: text - text for people to read; it can be empty
    tone: good|busy|neutral|warning|bad - chooses the colour
    at_risk?: boolean - true if the state is `late`, but no deadline is missed yet
    needs_attention?: boolean
    activity?: running|waiting - while the job has open runs; waiting if all of them only wait
    problems?: integer - the number of problems of a job whose health is ok
  HealthCounts: map of integer - jobs, by HealthState
  RecentSkips:
    skipped: integer
    runs: integer - how many were counted
    reason: Reason - the most frequent reason for the skips
    text: text - text for people to read
  JobHealth:
    state: HealthState
    reason: text - text for people to read; empty for ok
    since: time or null
    execution: RunId or null - the run to look at
    nodes?: list of text - the nodes on which the job failed, under placement all
    parent?: text - for a blocked job, the upstream job that blocks it
    declined?: boolean - true if a guard has declined the newest run of this watched line
    pause?: PauseId
    shown?: ShownState - in a job or a notifier, the state to show to people
  Join:
    round: RunId or null - null if the join collects results from several rounds
    has: list of JoinedEnd - at most 100
    waits_for: list of text - at most 100 names
    params?: map of any - the parameter values for which the join waits, unless they are the defaults
  JoinedEnd:
    job: text
    status: RunStatus
    scheduled_time: time or null
    execution: RunId or null
  LockWait:
    lock: text
    holders: list of LockHolder
  LockHolder:
    job: text
    execution: RunId
  JobAttention:
    attention: Attention or null
    typical_ms: integer or null
    findings: list of Finding - its early warnings, and the warnings of its newest successes
    early_warnings?: list 1..10 of EarlyWarning - where the job cannot start
    run_warnings?: list 1..100 of RunWarning - the warnings of its newest successes
  Timeline:
    from: time
    until: time
    step_ms: integer
    buckets: list 1..1000 of TimelineBucket
  TimelineBucket:
    start: time
    success: integer
    running: integer
    failed: integer
    missed: integer
    due: integer
  Forecast:
    from: time
    until: time
    step_ms: integer
    totals: ForecastTotals
    checked_until: time or null - conflicts of frequent jobs were checked only up to this time
    quietest_hour: QuietestHour or null - the earliest hour with the least work; each start counts as one minute of work
    conflicts: list of ForecastConflict - one for each job and kind, deadlines first
    frequent: list of FrequentRuns - jobs that are due more than 48 times a day; runs does not list them
    runs: list of ForecastRun - sorted by start; includes runs that begin before the period and last into it
    steps: list 1..10000 of ForecastStep
  ForecastCounts:
    runs: integer 0.. - that start
    busy_ms: integer 0.. - the time that all runs take together, by their usual durations
    skipped: integer 0.. - runs that concurrency skips or replaces
    lock_waits: integer 0..
    missed_deadlines: integer 0..
  ForecastStep:
    like: ForecastCounts
    start: time
    frequent_runs?: integer 0.. - the part of runs that belongs to frequent jobs
    frequent_busy_ms?: integer 0.. - their part of busy_ms
  ForecastTotals:
    like: ForecastCounts
    jobs: integer 0.. - jobs and lines that have runs
    unknown_durations: integer 0.. - the number of these jobs and lines without a usual duration; they count as taking no time
    lines_without_times: integer 0.. - entries of the inventory that are left out, such as those of anacron
    listable_runs: integer 0.. - the length that `runs` would have without `limit`; the next two fields say the same for their lists
    frequent: integer 0..
    conflicts: integer 0..
  QuietestHour:
    start: time
    runs: integer 0..
    busy_ms: integer 0..
  ForecastConflict:
    kind: deadline|lock|overlap|alert_delay
    job_name: text
    at: time - the first missed deadline or skipped run, or the longest wait
    count: integer 1..
    text: text - describes the conflict; show it after the name of the job
  ForecastSubject:
    kind: job|crontab|timer|anacron|script - only administrators without a scope get other kinds than job
    id: text - the id of the job, or of the entry in the inventory of cron
    name: text - the name of the job, or the command of the entry
    place: text - where it runs, for people
  FrequentRuns:
    like: ForecastSubject
    runs: integer 1..
    estimate: boolean - true if the number is estimated from a sample
    typical_ms: integer or null
  ForecastRun:
    like: ForecastSubject
    due: time - the due time of its round
    start: time
    end: time or null - the expected end, based on the usual duration
    sets: integer 1.. - the number of runs that this item represents; above 1 for a job with `each` and its dependent jobs
    after: text or null - for a dependent job, the job that begins its round
    waits_for_lock: text or null
    misses_deadline: boolean
    needs_approval: boolean - it starts only once a person approves it
  Effect:
    kind: runs|never|steps|items|calendar|overlap|timeout|lock|deadline|alert_delay|clock_change|hosts|rollout|more
    level: info|warning
    estimate: boolean - true if the effect is estimated from usual durations
    text: text - whole sentences

  # --- events ---
  SearchMatch:
    type: only match
    execution_id: RunId
    job_id: text
    job_name: text
    params?: map of any - the parameters of the run, unless they exceed 16 KiB
    node: text or null
    host: text or null
    attempt: integer 0..
    status: text
    time: time - scheduled_time
    in_error?: boolean - true if the line is in the error, not in the output
    line: integer 1..
    text: text
    match_start: integer 0.. - the position of the match in `text`, in Unicode code points
    match_length: integer 0..
  SearchProgress:
    type: only progress
    runs: integer 0..
    outputs: integer 0..
    bytes: integer 0..
    matches: integer 0..
    time: time or null
  SearchEnd:
    type: only end
    runs: integer 0..
    outputs: integer 0..
    bytes: integer 0..
    matches: integer 0..
    gaps: list of SearchGap - what was not searched
    complete_since?: time - the search is complete only from this time on, because retention has deleted earlier runs
    complete: boolean
  SearchGap:
    reason: limit|per_output|retention|deleted|cut|on_host|error|node_away
    node: text or null
    outputs: integer 0..
    message: text
  JobEvent:
    topic: only job
    change: created|changed|deleted
    id: JobId
    name: text or null
    version: integer
  RunEvent:
    topic: only run
    like: Run
  RoundEvent:
    topic: only round
    id: RunId
    job_id: JobId or null
    status: RoundStatus
  ClusterEvent:
    topic: only cluster
    leader_id: text or null
    term: integer
    nodes: list of Member
    pauses: list of PauseInForce
  HostEvent:
    topic: only host
    like: HostCounts
    copies?: CopyCounts
  ResetEvent:
    topic: only reset
  MergedEvent:
    topic: job|run|round|cluster
    ids: list of text

# Types of the fields that model/fields.c describes in words.
job_fields:
  name: text 1..JOB_NAME_MAX matching ^(?!job_|exec_)[A-Za-z0-9_][A-Za-z0-9._-]*$
  previous_name?: text 1..JOB_NAME_MAX
  description?: text 0..JOB_DESCRIPTION_MAX
  schedule?: text 1..JOB_SCHEDULE_TEXT_MAX or list 1..JOB_SCHEDULES_MAX of text 1..JOB_SCHEDULE_TEXT_MAX
  timezone?: text 1..
  executor?: text 1..
  config?: map of any
  retry_policy?: RetryPolicy
  tags?: map 0..JOB_TAGS_MAX of text
  placement?: any|spread|leader|all or Placement
  depends_on?: list 0..DEPENDS_ON_MAX of Parent
  ping?: Ping
  rollout?: Rollout
  cron_entry?: text 1..
  deadline?: text matching ^(([01]?[0-9]|2[0-3]):[0-5][0-9]|([0-9]+(ms|[dhms]))+)$
  params?: map 0..JOB_PARAMS_MAX of Param
  each?: list 1..1000 of any or text
  outputs?: list 0..JOB_OUTPUTS_MAX of text or map 0..JOB_OUTPUTS_MAX of text
  skip_exit_codes?: list of integer 1..255
  only_new?: boolean or OnlyNew
  approval?: boolean or ApprovalRule
  calls?: CallLimits
  hook?: boolean or Hook
  expect?: Expectations
  changing?: list of text
  group_rate?: text matching ^[1-9][0-9]*/([0-9]*[dhms])+$

# Those that only answers have, or that have another form there.
job_answers:
  name: text # chronos:backup has a name that others cannot have
  id: JobId
  version: integer
  disabled_reason: DisabledReason
  quarantined: Quarantine
  created_at: time
  updated_at: time
  updated_by: text or null
  managed_by: ManagedBy
  next_run: time or null
  last_run: time or null
  last_status: RunStatus or null
  running: integer
  open_runs: OpenRuns
  call_counts: CallCounts
  ping_url: text
  stays_on: KeptHome
  hook_url: text
  round_timezone: text
  held: text
  health: JobHealth
  join: list of Join
  copies: CopyCounts
  handover: Handover
  former_job: text
  next_job: text
  warnings: list of text
  warning_details: list of Warning

# JSON Schemas (draft 7) that a value of the type must match too. They repeat checks of model/ for editors and validators of requests;
# tests/openapi/wrong_documents.py finds what they lack.
rules:
  NewJob:
    - anyOf: [{required: [schedule]}, {required: [depends_on]}, &hook {required: [hook], properties: {hook: {not: {const: false}}}}, {required: [ping], properties: {ping: {required: [every]}}}]
    - properties:
        schedule: &schedule_text
          pattern: '^\s*(@[A-Za-z]+(\s.*)?|[Rr][0-9]*/\S+/[Pp]\S+|([0-9*?A-Za-z#(),/-]+\s+){4,5}[0-9*?A-Za-z#(),/-]+)\s*$'
          not:
            type: string
            anyOf:
              - pattern: '^\s*@(?!(yearly|annually|monthly|weekly|daily|midnight|hourly|manually)\s*$|(every|after|at)\s+\S|reboot(\s|$))[a-z]+'
              - pattern: '^(?!\s*@)(.*[\s,(-])?0*([6-9][0-9]|[1-9][0-9]{2})\S*(\s+\S+){4,5}\s*$' # minute or second
              - pattern: '^(?!\s*@).*[\s,(-]0*(2[4-9]|[3-9][0-9]|[1-9][0-9]{2})\S*(\s+\S+){3}\s*$' # hour
              - pattern: '^(?!\s*@).*[\s,(-]0*(3[2-9]|[4-9][0-9]|[1-9][0-9]{2})\S*(\s+\S+){2}\s*$' # day
              - pattern: '^(?!\s*@).*[\s,(-]0*(1[3-9]|[2-9][0-9]|[1-9][0-9]{2})\S*\s+\S+\s*$' # month
              - pattern: '^(?!\s*@).*\s.*[\s,(-]0*([89]|[1-9][0-9])\S*\s*$' # day of week
              - pattern: '^(?!\s*[@Rr])(.*[\s,])?([,-]|\S*[,/-](\s|$)|\S*,,|\S*/0+([\s,]|$)|[0-9]+-[0-9]+-|[A-Za-z]{5})' # a broken item
              - pattern: '#([06-9]|[0-9]{2,}\b)|^\s*[Rr]0+/|^\s*@(every|after|reboot)\s+[0-9]*[^0-9\sPpdhms.]'
              - pattern: '^\s*@(every|after)\s+[^0-9\sPp]|^\s*@at\s+(?![0-9]{4}-)\S'
        timezone: &zone {pattern: '^[A-Za-z][A-Za-z0-9_+-]*(/[A-Za-z0-9_+-]+)*$'}
        tags: &tags {propertyNames: &tag_key {pattern: '^[A-Za-z0-9._/-]{1,63}$'}, maxProperties: 64, additionalProperties: {maxLength: 255, pattern: '^[^\x00-\x1f\x7f]*$'}}
        params: {propertyNames: &value_name {pattern: '^[A-Za-z_][A-Za-z0-9_]{0,63}$'}}
        each: {items: {propertyNames: *value_name}}
        outputs: {pattern: &output_name '^[A-Za-z_][A-Za-z0-9_]{0,63}\??$', items: &output {pattern: *output_name}, uniqueItems: true, propertyNames: *output, additionalProperties: {type: string, pattern: '^(/([^~]|~[01])*)?$'}}
        exclude: &names {pattern: &name '^[A-Za-z0-9._-]{1,128}$', items: {pattern: *name}, uniqueItems: true}
        only: *names
        locks: *names
        notify: *names
        depends_on: {uniqueItems: true}
        placement: {properties: {tags: &node_tags {propertyNames: *tag_key, maxProperties: 16, additionalProperties: {maxLength: 63, pattern: '^[^\x00-\x1f\x7f]*$'}}}}
        cron_entry: {pattern: '^cron_(?!0+$)[0-7][0-9a-hjkmnp-tv-z]{25}$'}
        hook:
          properties:
            filter:
              propertyNames: &hook_source {pattern: '^((/([^~/]|~[01])*)+|[A-Za-z0-9_]*-[A-Za-z0-9_-]*)$'}
              additionalProperties: {pattern: &star_at_end '^[^*]*\*?$', minItems: 1, maxItems: 16, items: {pattern: *star_at_end}, required: [not], maxProperties: 1}
            params: {additionalProperties: {anyOf: [*hook_source, {const: body}]}}
    - properties: {schedule: {items: *schedule_text}}
    - if: {required: [schedule], properties: {schedule: &has_after {anyOf: [&after {type: string, pattern: '^\s*@after\s'}, {type: array, contains: *after}]}}}
      then: {not: {required: [ping]}, properties: {autonomous: {not: {const: true}}, missed_run_policy: {not: {const: execute_all}}}}
    - properties: {schedule: {not: {type: array, minItems: 2, contains: *after}}}
    - if: {required: [depends_match], properties: {depends_match: {const: any}}}
      then: {properties: {depends_on: {items: {properties: {"on": {not: {const: always}}}}}}}
    - &one_command
      if: {anyOf: [{required: [command]}, {required: [executor], properties: {executor: {const: shell}}}]}
      then:
        oneOf:
          - {required: [command], properties: {command: {required: [command]}}}
          - {required: [command], properties: {command: {type: object, required: [argv]}}}
          - {required: [config], properties: {config: {required: [command]}}}
          - {required: [config], properties: {config: {required: [argv]}}}
          - {required: [argv]}
    - if: {required: [ping]}
      then:
        propertyNames: {not: {enum: [executor, config, placement, locks, retry_policy, each]}}
        properties:
          expect: {propertyNames: {not: {const: min_duration}}}
          params: {maxProperties: 0}
          outputs: &empty {type: [object, array], maxItems: 0, maxProperties: 0}
          skip_exit_codes: *empty
          guarded: {const: false}
          observe_guards: {const: false}
          approval: {const: false}
          one_round_at_a_time: {const: false}
          calls: &no_calls {properties: {dependents: {const: false}, group_max_concurrent: {maximum: 0}, group_rate: {not: {type: string}}}}
    - if: {required: [approval], properties: {approval: {not: {const: false}}}}
      then: {properties: {calls: *no_calls}}
    - if: {anyOf: [{required: [sql]}, {required: [mqtt]}, {required: [executor], properties: {executor: {enum: [sql, mqtt]}}}]}
      then: {properties: {skip_exit_codes: *empty, guarded: {const: false}, observe_guards: {const: false}}}
    - if: {anyOf: [{required: [mqtt]}, {required: [executor], properties: {executor: {const: mqtt}}}]}
      then: {properties: {outputs: *empty}}
    - if:
        required: [tags, placement]
        properties: {tags: {required: [chronosctl], properties: {chronosctl: {const: host-run}}}, placement: {type: object, required: [hosts]}}
      then: {properties: {name: {pattern: host-run-}, schedule: {enum: ["@manually", ["@manually"]]}}}
    - if: *hook
      then:
        not: {required: [ping]}
        properties:
          approval: {const: false}
          autonomous: {const: false}
          placement: {not: {const: all}, properties: {all: {const: false}}}
    - if: {anyOf: [{required: [unit]}, {required: [executor], properties: {executor: {const: systemd}}}]}
      then:
        propertyNames: {not: {enum: [each, outputs]}}
        properties:
          config: {properties: &unit {unit: {pattern: &unit_name '^(?!-)[^\s/*?,$]*[^\s/*?,$@]\.service$'}}}
          unit: {pattern: *unit_name, properties: *unit}
    - if: {required: [schedule], not: {required: [each]}, properties: {schedule: {type: string, pattern: '^\s*([^@\s]|@(every|hourly|daily|weekly|monthly|yearly))'}}}
      then: {properties: {params: {additionalProperties: {required: [default], not: {type: "null"}}}}}
    - if: {required: [ping], properties: {ping: {required: [every]}}}
      then: {propertyNames: {not: {enum: [start_at, max_runs]}}, properties: {schedule: {type: string, pattern: '^\s*@[Ee]'}}}
    - if: {required: [one_round_at_a_time], properties: {one_round_at_a_time: {const: true}}}
      then: {properties: {depends_on: {type: array, maxItems: 0}}}
    - if:
        anyOf:
          - {required: [rollout], properties: {rollout: {minProperties: 1}}}
          - &autonomous {required: [autonomous], properties: {autonomous: {const: true}}}
          - {required: [unit]}
          - {required: [executor], properties: {executor: {const: systemd}}}
      then: {required: [placement], properties: {placement: {type: object, required: [hosts]}}}
    - if: {required: [rollout], properties: {rollout: {not: {propertyNames: {const: wait_for_absent}}}}}
      then: {properties: {placement: {required: [all], properties: {all: {const: true}}}}}
    - if: *autonomous
      then:
        propertyNames: {not: {enum: [ping, each, max_runs]}}
        properties:
          placement: {anyOf: [&on_all {required: [all], properties: {all: {const: true}}}, {properties: {hosts: {maxItems: 1, pattern: &one_host '^[^*?!]*$', items: {pattern: *one_host}}}}]}
          calls: *no_calls
          locks: &none {type: array, maxItems: 0}
          depends_on: *none
          outputs: *none
          approval: {const: false}
          every_run_counts: {const: false}
          one_round_at_a_time: {const: false}
          after_last: {const: disable}
          rollout: {propertyNames: {not: {enum: [at_once, stop_after, first, wait_between, wait_for_absent]}}, properties: {reboots: {const: false}}}
      else: {properties: {schedule: {not: &reboot {type: string, pattern: '^\s*@reboot'}, items: {not: *reboot}}}}
    - if: {required: [placement], properties: {placement: {anyOf: [{const: all}, {type: object, required: [all], properties: {all: {const: true}}}]}}}
      then: {properties: {outputs: *empty, calls: *no_calls}}
    - if: {required: [cron_entry]}
      then:
        required: [placement]
        properties:
          placement: {type: object, required: [hosts], properties: {hosts: {enum: ["*", ["*"]]}, tags: *empty, for: *empty}}
          schedule: {not: *has_after}
        if: *autonomous
        then: {properties: {placement: *on_all}}
        else: {properties: {placement: {not: *on_all}}} # of cron adopt --once
    - if: {anyOf: [{required: [kubernetes]}, {required: [executor], properties: {executor: {const: kubernetes}}}]}
      then: {properties: {placement: {propertyNames: {not: {const: hosts}}}}}
    - if: {anyOf: [{required: [ssh]}, {required: [executor], properties: {executor: {const: ssh}}}]}
      then: {properties: {placement: {propertyNames: {not: {const: hosts}}}, outputs: *empty, observe_guards: {const: false}}}
    - if: {anyOf: [{required: [webhook]}, {required: [executor], properties: {executor: {const: http}}}]}
      then: {properties: {outputs: {type: [object, array], maxItems: 0}, skip_exit_codes: *none, guarded: {const: false}, observe_guards: {const: false}}}
      else:
        if: {anyOf: [{required: [sql]}, {required: [executor], properties: {executor: {const: sql}}}]}
        then: {properties: {outputs: {additionalProperties: {const: /rows}}}}
        else: {properties: {outputs: {maxProperties: 0}}}
  Placement:
    - properties:
        hosts: {pattern: &host_pattern '^!?[A-Za-z0-9*?][A-Za-z0-9._*?-]{0,252}$', minItems: 1, maxItems: 100, items: {pattern: *host_pattern}}
        for: *tags
    - {if: {required: [for]}, then: {required: [hosts]}}
    - if: {required: [node]}
      then: {propertyNames: {not: {const: hosts}}, properties: {all: {const: false}, spread: {const: false}, node: {pattern: '^[A-Za-z0-9._-]{1,63}$'}}}
    - if: {required: [spread], properties: {spread: {const: true}}}
      then: {propertyNames: {not: {const: hosts}}, properties: {all: {const: false}}}
  Param:
    - if: {anyOf: [{required: [min]}, {required: [max]}]}
      then: {required: [type], properties: {type: {enum: [number, date]}}}
    - if: {required: [choices]}
      then: {properties: {type: {enum: [text, number, date]}}}
  Weekly:
    - properties: {to: {not: {type: string, pattern: '^24:.*[1-9]'}}}
  NewNotifier:
    - properties: {tags: *tags, executor: {not: {const: systemd}}, name: {maxLength: 119}, unit: {not: {}}}
    - *one_command
  NewCalendar:
    - properties: {tags: *tags, timezone: *zone, days: {items: {not: {type: string, pattern: '(^|[/-])(00|1[3-9]|[2-9][0-9])-|-(00|3[2-9]|[4-9][0-9])(/|$)'}}}}
  NewLock:
    - properties: {tags: *tags}
  NewVariable:
    - properties: {tags: *tags}
  NewTeam:
    - properties: {tags: *tags, node_tags: *node_tags, name_prefix: {pattern: '^[A-Za-z0-9._-]*$'}, user: {pattern: '^[A-Za-z0-9._@$\\-]+$'}}

# Values for the examples: of a type or field with this name. Other values follow from the type.
examples:
  Problem: {type: about:blank, title: A value is not valid, status: 422, detail: "schedule: minute: 61 is out of range 0-59", code: INVALID,
    errors: [{field: /schedule, message: "minute: 61 is out of range 0-59"}], request_id: req_01m83ng1rd8z9ny7jtd79w4bbd}
  NewJob: {name: report, schedule: "0 9 * * 1-5", timezone: Europe/Berlin, command: make -C /srv/report}
  JobCheck: {result: ok, counts: {ok: 1, cannot_start: 0, unknown: 0}, places: [{kind: host, name: web-1, result: ok}]}
  JobPatch: {timeout: 10m}
  PlanRequest: {jobs: [{name: report, schedule: "0 9 * * 1-5", command: make -C /srv/report}], source: infra, revision: 4f2a9c1}
  Plan: {summary: {create: 0, update: 1, delete: 0, unchanged: 0, skip: 0, refuse: 0, warnings: 0}, secrets_compared: true, refused: [],
    changes: [{kind: job, name: report, action: update, index: 0, changes: [{field: /timeout, from: 5m, to: 10m}], effects: []}], unchanged: []}
  Job: {id: job_01m83nfykj065bdd188gn904xm, name: report, description: "", timeout: 5m, concurrency: forbid, tags: {team: web},
    schedule: "0 9 * * 1-5", timezone: Europe/Berlin, enabled: true, version: 1,
    executor: shell, config: {command: make -C /srv/report}, next_run: "2026-12-24T08:00:00.000Z"}
  Trigger: {force: true}
  CrontabText: {text: "30 2 * * * /usr/local/bin/backup", timezone: Europe/Berlin}
  HostPatch: {draining: true}
  NewHostToken: {name: web, names: "web-*", tags: {role: web}, uses: 50}
  host: web-1
  host_token: web
  entry: 3f09c2a1
  Adoption: {all: true}
  Release: {all: true}
  ForcedHandover: {force: true}
  Replay: {force: true}
  Decision: {comment: totals match}
  Resume: {from: [report]}
  Skip: {comment: billed by hand}
  NewBackfill: {from: "2026-12-01T00:00:00Z", to: "2026-12-02T00:00:00Z"}
  NewCalendar: {timezone: Europe/Berlin, days: ["12-25", "12-26"]}
  NewLock: {capacity: 2}
  NewCall: {key: trial-4711, delay: 72h}
  FailedCalls: {group: acme}
  NewMute: {job: report, until: "2027-01-04T08:00:00Z", comment: the vendor is down}
  MuteId: mute_01m83ng0j3c155rprp6sy45kcd
  report_at: "08:00"
  JobPause: {reason: maintenance}
  NewPause: {tags: {team: backend}, reason: maintenance}
  NewNotifier: {"on": [failed], webhook: "https://chat.example.com/hook"}
  NewVariable: {value: db.example.com}
  TokenRenewal: {overlap: 1h}
  NewToken: {name: ci, role: editor, expires_in: 90d}
  TypedLines: {kind: tags, lines: [team=backend]}
  ScheduleQuestion: {schedule: "30 2 * * 1-5", timezone: Europe/Berlin, count: 1}
  Run: {id: exec_01m83ng0j3c155rprp6sy45kcd, job_id: job_01m83nfykj065bdd188gn904xm, job_name: hello, job_version: 1,
    scheduled_time: "2026-12-24T08:00:00.000Z", trigger: schedule, status: success, reason: null, node_id: chronos-1,
    started_at: "2026-12-24T08:00:00.009Z", completed_at: "2026-12-24T08:00:00.012Z", duration_ms: 3, attempts: [{attempt: 1,
    node_id: chronos-1, started_at: "2026-12-24T08:00:00.009Z", completed_at: "2026-12-24T08:00:00.012Z", outcome: success, exit_code: 0,
    error: null}], exit_code: 0, output: "hi\n", output_truncated: false, output_bytes: 3, error: null}
  Change: {field: /timeout, from: 5m, to: 10m}
  Executor: {name: shell, summary: Runs commands, shorthand: command, plugin: executor_shell, version: 0.10.0, abi: "1.1",
    isolation: in_process, health: ok, error: null}
  ExecutorTest: {config: {command: echo hi}}
  ExecutorTestResult: {status: success, reason: null, node_id: chronos-1, started_at: "2026-12-24T08:00:00.009Z", duration_ms: 3, exit_code: 0,
    output: "hi\n", output_truncated: false, output_bytes: 3, error: null}
  ExecutorOption: {name: umask, type: string, required: false, secret: false, deprecated: false, list: false, map: false, content: false,
    default: null, limits: null, help: Octal text such as 027.}
  Reason: paused
  NewNode: {node_id: chronos-4, address: "10.0.0.4:7000"}
  NextLeader: {node_id: chronos-2}
  Code: INVALID
  Role: editor
  RunStatus: success
  RunTrigger: schedule
  JobId: job_01m83nfykj065bdd188gn904xm
  RunId: exec_01m83ng0j3c155rprp6sy45kcd
  BackfillId: backfill_01m83ng0j3c155rprp6sy45kcd
  PauseId: pause_01m83ng0j3c155rprp6sy45kcd
  ProblemId: prob_01m83ng0j3c155rprp6sy45kcd
  job: report
  job_name: report
  from: "22:00"
  to: "06:00"
  node: chronos-2
  node_id: chronos-1
  leader_id: chronos-1
  id: chronos-1
  snapshot: snapshot-1234
  call: trial-4711
  executor: shell
  calendar: holidays
  lock: database
  notifier: team
  variable: DB_HOST
  token: ci
  key: 01m83ng0j3c155rprp6sy45kcd
  result: start
  at: "2026-12-23T02:00"
  fields: name,tags
  timezone: Europe/Berlin
  action: job.update
  If-Match: '"1"'
  ETag: '"1"'
  tags: {team: backend}
  tag.KEY: {tag.team: backend}
  version: 0.10.0
  compiler: 12.2.0
  address: 10.0.0.1:7000
  leader_address: 10.0.0.1:7000
  removed: false
  draining: false
  at_least: false
  error: null
  detail: A pause covers the job.
  name: report
  updated_by: ana
  created_by: ana
  principal: ana
  grant: editor of team=web
  grants: editor of team=web
  name_prefix: etl-
  withdrawn_at: null
  next_cursor: bmV4dA
  cursor: bmV4dA
  executors: shell
  days: 12-25
  summary: Runs commands
  file: /var/lib/chronos/snapshots/snapshot-1234
  request_id: req_01m83ng1rd8z9ny7jtd79w4bbd
  type: job
  previous: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
  description: at 09:00, Monday to Friday
  ids: job_01m83nfykj065bdd188gn904xm
