/* pages/elsewhere.h - the other nodes that have all mail, as browsers know them.
 *
 * When its node does not answer, a page goes on with another one.  That is another origin: the person's cookie does not
 * go there.  So the page shows a token of the session (web_person.h), and the node tells the browser that such a page
 * may ask (CORS, https://fetch.spec.whatwg.org/#http-cors-protocol).  Pages of all other hosts hear nothing of it. */
#ifndef PAGES_ELSEWHERE_H
#define PAGES_ELSEWHERE_H

#include <jansson.h>

#include "pages/pages.h"

/* ["https://south.example.org:8443/"]: at the port that we have, too. */
json_t *elsewhere_list(struct node *n, const struct directory *dir);

/* Does the request come from a page of such a node?  Then the browser gives the answer to that page. */
bool elsewhere_admit(struct http_exchange *x);
/* Answers the browser's question whether a page may ask.  False: it was another request, and is not answered. */
bool elsewhere_answer_browser(struct http_exchange *x);

/* Lets the page that is the answer speak to those nodes, too. */
void elsewhere_open_page(struct http_exchange *x);

#endif
