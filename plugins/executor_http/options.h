/* The name and options of the executor, for the plugin and for ../offline/. */
#ifndef EXECUTOR_HTTP_OPTIONS_H
#define EXECUTOR_HTTP_OPTIONS_H

#include "../bundled.h"
#include "form.h"

#define SECRET CHRONOS_OPTION_SECRET

static const struct chronos_option http_options[] = {
    {"url", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_REQUIRED | CHRONOS_OPTION_VALUES_URL, NULL, "1..8192",
     "URL with http:// or https://, without user and password."},
    {"method", CHRONOS_OPTION_ENUM, PER_JOB, "POST", "GET|POST|PUT|PATCH|DELETE|HEAD", "Request method."},
    {"headers", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_MAP | CHRONOS_OPTION_VALUES_HEADER, NULL, "0..64",
     "Request headers."},
    {"body", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_CONTENT | CHRONOS_OPTION_VALUES_BODY, NULL, NULL,
     "Request body, not with GET and HEAD. It may have placeholders such as {{.JobName}}, as url and headers may."},
    {"form", CHRONOS_OPTION_ENUM, PER_JOB | CHRONOS_OPTION_LEVEL_2, "none", FORM_CHOICES,
     "For notifiers: writes the body that this service expects. Without form and body, it is json."},
    {"routing_key", CHRONOS_OPTION_STRING, PER_JOB | SECRET | CHRONOS_OPTION_LEVEL_2, NULL, NULL,
     "Integration key for form pagerduty."},
    {"auth.type", CHRONOS_OPTION_ENUM, PER_JOB, "none", "none|basic|bearer|api_key", "How the request authenticates."},
    {"auth.username", CHRONOS_OPTION_STRING, PER_JOB, NULL, NULL, "User name for basic."},
    {"auth.password", CHRONOS_OPTION_STRING, PER_JOB | SECRET, NULL, NULL, "Password for basic."},
    {"auth.token", CHRONOS_OPTION_STRING, PER_JOB | SECRET | CHRONOS_OPTION_VALUES_HEADER, NULL, NULL,
     "Token for bearer."},
    {"auth.header", CHRONOS_OPTION_STRING, PER_JOB, "X-API-Key", "1..256", "Header that carries the key for api_key."},
    {"auth.key", CHRONOS_OPTION_STRING, PER_JOB | SECRET | CHRONOS_OPTION_VALUES_HEADER, NULL, NULL,
     "Key for api_key."},
    {"oauth.token_url", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..2048",
     "HTTPS URL that gives out access tokens. With it, the request authenticates with OAuth 2 instead of auth."},
    {"oauth.client_id", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..1024", "Id of the registered application."},
    {"oauth.client_secret", CHRONOS_OPTION_STRING, PER_JOB | SECRET, NULL, "1..8192", "Secret of that application."},
    {"oauth.scope", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..1024", "Scope to ask for."},
    {"oauth.params", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_MAP, NULL, "0..16",
     "Further fields of the request for a token, such as audience or resource."},
    {"oauth.client_auth", CHRONOS_OPTION_ENUM, PER_JOB, NULL, "body|basic",
     "Where that request has the id and the secret: in its body, or in the header Authorization. Default: body."},
    {"signing_secret", CHRONOS_OPTION_STRING, PER_JOB | SECRET | CHRONOS_OPTION_LEVEL_2, NULL, "1..1024",
     "Signs the request, so that the receiver can check who sent it. Two secrets, separated by a space, give two signatures."},
    {"success_codes", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LIST, NULL, "0..32",
     "Status codes that mean success, such as \"200\", \"3xx\" or \"400-404\". Default: 2xx."},
    {"assert.contains", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LEVEL_2 | CHRONOS_OPTION_VALUES_TEXT, NULL,
     "1..1024", "Text that the first 1 MiB of the response must contain."},
    {"assert.json", CHRONOS_OPTION_JSON, PER_JOB | CHRONOS_OPTION_MAP | CHRONOS_OPTION_LEVEL_2, NULL, "0..16",
     "JSON pointers such as /result/status, and the values that the response must have there."},
    {"timeout", CHRONOS_OPTION_DURATION, PER_JOB, NULL, "10ms..24h",
     "Timeout of one attempt, if it is shorter than the timeout of the job."},
    {"connect_timeout", CHRONOS_OPTION_DURATION, PER_JOB | CHRONOS_OPTION_LEVEL_2, "30s", "10ms..24h",
     "Timeout for name lookup, TCP and TLS together."},
    {"follow_redirects", CHRONOS_OPTION_BOOL, PER_JOB, "false", NULL,
     "Follow up to 10 redirects. Another host gets none of the job's headers and credentials."},
    {"tls.ca_file", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "PEM file with the CA certificates to trust, an absolute path. Default: those of the system."},
    {"tls.skip_verify", CHRONOS_OPTION_BOOL, PER_JOB, "false", NULL, "Accept any certificate. For tests only."},
    {"tls.client_cert", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "PEM file with the client certificate, an absolute path."},
    {"tls.client_key", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "PEM file with its key, an absolute path. Default: the file of the certificate."},
    {"max_connections", CHRONOS_OPTION_INT, 0, "256", "1..10000",
     "Maximum number of open connections of this node. Further requests wait. Notifications get extra connections."},
    {"max_connections_per_host", CHRONOS_OPTION_INT, 0, "32", "1..10000",
     "Maximum number of open connections to one host and port, at most half of max_connections."},
    {"proxy", CHRONOS_OPTION_STRING, SECRET, NULL, "0..2048",
     "URL of a proxy for all requests. Proxy variables of the environment have no effect."},
    {"no_proxy", CHRONOS_OPTION_STRING, 0, NULL, "0..4096",
     "Hosts that are reached without the proxy, separated by commas."},
    {"breaker.failures", CHRONOS_OPTION_INT, 0, "10", "0..1000000",
     "Circuit breaker: after this many failed requests in a row to one host and port, requests wait for a cooldown. 0: never."},
    {"breaker.pause", CHRONOS_OPTION_DURATION, 0, "30s", "100ms..10m",
     "Cooldown of the circuit breaker. Then one request probes the host; the waiting requests fail only if the probe fails."},
    {"deny_networks", CHRONOS_OPTION_STRING, CHRONOS_OPTION_LIST, NULL, "0..256",
     "Networks that webhooks may not reach, such as \"10.0.0.0/8\", besides link-local and metadata addresses."},
    {"allow_networks", CHRONOS_OPTION_STRING, CHRONOS_OPTION_LIST, NULL, "0..256",
     "Exceptions from denied networks. The longest matching prefix decides."},
    {"deny_engine", CHRONOS_OPTION_STRING, 0, NULL, "1..107",
     "tcp://HOST:PORT of a container engine that webhooks may never reach. A node sets it to executors.container.socket."},
};

#define HTTP_DESCRIPTION                                                                                               \
    .id = "http", .summary = "Sends an HTTP request", .shorthand = "webhook", BUNDLED_OPTIONS(http_options)

#endif
