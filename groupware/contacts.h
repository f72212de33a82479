/* groupware/contacts.h - tells whether a sender is among a user's contacts. */
#ifndef GROUPWARE_CONTACTS_H
#define GROUPWARE_CONTACTS_H

#include "groupware/groupware.h"

/* True if a card in one of the user's own address books has the address.  Asks a holder if need be.  False also if that
 * cannot be found out now, as for a sealed user who is not logged in.  Blocks. */
bool contacts_include(struct node_host *host, struct view user, struct view address);

/* Begins to answer other nodes' questions.  Does not block. */
void contacts_serve(struct node_host *host);

#endif
