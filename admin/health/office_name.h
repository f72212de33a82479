/* admin/health/office_name.h - the entry that an office's router needs, and whether it is in effect (docs/office.md).
 *
 * While the office's Internet connection is down, its clients cannot resolve `client_host`, and could not reach its
 * public address.  So the router has to answer for that name itself, with the office server's private address.  An
 * "office server" is one with `serves no` whose IMAP port is at a private IPv4 address.  An entry is this JSON object:
 *
 *     name        `client_host`
 *     address     to be entered for it
 *     dnsmasq     the lines that make the entry there
 *     state       "right"; "missing"; "partial": some lookups still go to the Internet; "wrong": the name has another
 *                 private address; "unknown": the first check has not ended
 *     found       the address that should not be there, or null
 *     certified   the server has a trusted certificate for the name */
#ifndef ADMIN_HEALTH_OFFICE_NAME_H
#define ADMIN_HEALTH_OFFICE_NAME_H

#include "admin/health/health.h"

struct office_watch;

/* Adds the job that checks the entry. */
struct office_watch *office_watch_start(struct node_host *host);
/* Frees the watch.  Call it after scheduler_stop. */
void office_watch_destroy(struct office_watch **w);

/* Has the entry checked now, and waits a second at most for the result.  Does nothing unless this is an office server.
 */
void office_name_recheck(struct node_host *host);
/* Adds this server's entry to its report (services/system/node_report.h), if it is an office server. */
void office_name_add_to_report(const struct health *h, json_t *report);
/* Returns the entries of this server, and then of the connected ones, each with `node` and `self` added. */
json_t *office_name_entries(const struct health *h);
/* Prints a line for each of them. */
void office_name_print(struct command_ctx *ctx, const struct health *h);

#endif
