/* jmapd/filter.h - evaluates Email/query filters (RFC 8621 4.4.1).  Internal to jmapd/.
 *
 * A filter is parsed once into a query (search/query.h), and evaluated for many Emails.  The search index
 * (search/index.h) rules out Emails that cannot contain a text; the others are read. */
#ifndef JMAPD_FILTER_H
#define JMAPD_FILTER_H

#include "jmapd/email.h"

struct filter;

/* Parses a filter for the current state of c->mails.  A NULL `json` matches all Emails.  NULL: the call has failed. */
struct filter *filter_create(struct call *c, const json_t *json);
void filter_destroy(struct filter **f);
/* True if the filter needs only mailbox metadata, and no message text. */
bool filter_is_metadata_only(const struct filter *f);
/* True if the result for an Email depends on other Emails in its thread. */
bool filter_depends_on_thread(const struct filter *f);
/* True if a condition needed something that this thin node lacks, or that cannot be read. */
bool filter_is_incomplete(const struct filter *f);
/* Returns a superset of the matching Emails: *n copies in the order of email_index.by_date.  The caller frees the
 * array. NULL: there may be too many candidates to list. */
const struct mail_copy **filter_narrow(struct filter *f, size_t *n);
/* True if the Email matches.  Fails the call if that cannot be determined. */
bool filter_matches(struct filter *f, const struct email *e);

#endif
