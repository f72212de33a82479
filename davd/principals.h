/* davd/principals.h - users as principals (RFC 3744 2).  A user sees those of the own domain. */
#ifndef DAVD_PRINCIPALS_H
#define DAVD_PRINCIPALS_H

#include "davd/properties.h"

/* For the table of properties. */
enum fail principal_put_name(struct dav_item *item);
enum fail principal_put_type(struct dav_item *item);
enum fail principal_put_record_type(struct dav_item *item);
enum fail principal_put_addresses(struct dav_item *item);
enum fail principal_put_email(struct dav_item *item);
/* Only the user's own principal has these. */
enum fail principal_put_calendar_home(struct dav_item *item);
enum fail principal_put_contacts_home(struct dav_item *item);
enum fail principal_put_inbox(struct dav_item *item);
enum fail principal_put_outbox(struct dav_item *item);
enum fail principal_put_directory(struct dav_item *item);

/* For the table of reports (RFC 3744 9.4, 9.5). */
enum fail principal_report_search(struct dav_call *call, struct dav_target *t);
enum fail principal_report_searchable(struct dav_call *call, struct dav_target *t);
/* The search by words with which Apple's clients complete guests and rooms. */
enum fail principal_report_words(struct dav_call *call, struct dav_target *t);

#endif
