/* Serves the files of the web page. */
#ifndef CHRONOS_NODE_API_WEB_PAGE_H
#define CHRONOS_NODE_API_WEB_PAGE_H

#include "node/api/request/context.h"

/* True: the request was for the web page, and an answer was sent. */
must_use bool web_page_answer(struct api *api, const struct http_request *request);

#endif
