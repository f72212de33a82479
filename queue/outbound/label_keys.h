/* queue/outbound/label_keys.h - the keys of sender labels (mailbox/seal/sender_label.h), which exist only while mail
 * can be late (late_mail.h).
 *
 * (K1) Each node makes its own keys, and sends them to the full nodes ahead of its mail (replicate/gossip.h).  Nodes
 *      keep them in a file (label_key_file.h), outside the store.  So backups get none, whatever the cluster's format,
 *      and a limited node has only its own.
 * (K2) A key labels mail for a week.  It is removed a week after that, once all full nodes have been in step for ten
 *      minutes and no purge is stalled: by then, late mail has been returned.  However old a key is, a node keeps it
 *      for an hour after its arrival, since its mail follows.
 * (K3) Labelling waits for nothing, and a crash loses no key: the first one is stored at startup, and each stays in use
 *      until the next one is stored.  Only a node that cannot use the file from its start labels with an unstored key.
 * (K4) Nothing is labelled without another full node. */
#ifndef QUEUE_OUTBOUND_LABEL_KEYS_H
#define QUEUE_OUTBOUND_LABEL_KEYS_H

#include "lib/age/age.h"
#include "replicate/cluster/host.h"

struct label_keys;

/* Reads the keys, and adds the job that renews, stores and removes them.  Blocks. */
struct label_keys *label_keys_start(struct node_host *host);
/* Returns the key for new mail.  False: (K4).  Any thread; does not block. */
bool label_keys_current(struct label_keys *k, struct age_key *out);
/* Tells why the keys could not be updated for a minute or more; else FAIL_NONE.  Does not block. */
void label_keys_status(struct label_keys *k, struct failure *out);
/* Call it once the scheduler has stopped, and no thread uses `k`. */
void label_keys_destroy(struct label_keys **k);

/* Returns the Unix time before which no mail can have arrived late, since this node has heard from all others later.
 * Blocks. */
int64_t label_keys_needed_since(struct node_host *host);
/* Reads a key.  FAIL_LATER: it may still arrive.  FAIL_NOTFOUND: it will not.  Blocks. */
enum fail label_keys_find(struct node_host *host, struct view name, struct age_key *out, struct failure *why);

#endif
