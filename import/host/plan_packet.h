/* import/host/plan_packet.h - passes a settled plan, or omissions, from the confined process that has read the files.
 *
 * That process may have been taken over, so a packet counts only if it has all that applying a plan relies on. */
#ifndef IMPORT_HOST_PLAN_PACKET_H
#define IMPORT_HOST_PLAN_PACKET_H

#include "import/host/plan.h"
#include "lib/base/packet.h"

void host_plan_put(struct host_plan *p, struct buf *out);
/* Fills an empty plan.  If the reader is marked afterwards, the plan must not be applied. */
void host_plan_take(struct host_plan *p, struct packet_reader *r);

/* The same for one place with mail; `m` is zeros before it is taken. */
void host_mail_put(struct host_plan *p, const struct host_mail *m, struct buf *out);
void host_mail_take(struct host_plan *p, struct host_mail *m, struct packet_reader *r);

/* The same for the omissions alone, which are appended to those of the plan. */
void host_omissions_put(struct host_plan *p, struct buf *out);
void host_omissions_take(struct host_plan *p, struct packet_reader *r);

#endif
