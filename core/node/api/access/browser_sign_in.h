/* What the sign-ins with an identity provider and with a proxy share. The browser leaves the web page for them, and
 * returns to it with a one-time code for POST /session. Each refusal says why, to the person and in the log. */
#ifndef CHRONOS_NODE_API_ACCESS_BROWSER_SIGN_IN_H
#define CHRONOS_NODE_API_ACCESS_BROWSER_SIGN_IN_H

#include "lib/oidc/flow.h"
#include "node/api/request/operation.h"

struct browser_sign_in {
    const char *root; /* the address of the web page, relative to the request, because a proxy may add a path */
    bool wants_html;  /* a person reads the response; otherwise a refusal is a problem document */
    char code[FLOW_TEXT_SIZE];
};
struct browser_sign_in browser_sign_in_of(const struct http_request *request);

/* Stores a code for the person with the name, account and mark in `person`, and puts it into browser->code. Then `step`
 * gets the outcome. */
must_use enum status browser_sign_in_propose(struct operation *operation, struct browser_sign_in *browser,
                                             const struct session *person, operation_step step, struct error *err);
/* Appends the header Location with the code, without its line end. */
void browser_sign_in_append_location(const struct browser_sign_in *browser, struct buffer *headers);
/* Responds with 303, and ends the operation. Takes `headers`, whose last line has no line end. */
void browser_sign_in_redirect(struct operation *operation, struct buffer *headers);

/* Logs and sends the refusal, and ends the operation. The log names operation->origin.principal. */
void browser_sign_in_refuse(struct operation *operation, const struct browser_sign_in *browser,
                            const struct error *err);
/* The same for a request without an operation. With `wait_ns` above 0, the refusal is a 429 that asks for this wait. */
void browser_sign_in_refuse_request(struct api *api, const struct http_request *request, uint64_t wait_ns,
                                    const struct error *err);

#endif
