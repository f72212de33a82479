/* mailbox/users/reference_places.h - where references are stored (references.h).  For the files that implement that. */
#ifndef MAILBOX_USERS_REFERENCE_PLACES_H
#define MAILBOX_USERS_REFERENCE_PLACES_H

#include "mailbox/users/references.h"

enum reference_form {
	NAMES_ADDRESS,
	NAMES_KEY,
	NAMES_RECORD, /* it is in the user's own record, and has an address that leads to the user */
};

struct reference_place {
	enum directory_table table;
	const char *key;
	enum reference_form form;
	enum user_fate ends_at;
	unsigned word;    /* of the value, at which the name begins */
	bool is_last;     /* the name is the rest of the value, and may have spaces */
	bool is_encoded;  /* the name is percent-encoded */
	bool stays_ended; /* (R2) */
	bool is_handover; /* it gives the user mail or duties (R5) */
};

extern const struct reference_place reference_places[REFERENCE_KINDS];

/* Lends the name as it is stored, a part of the line's value. */
struct view reference_stored_name(const struct reference *ref);
/* Returns the address without its detail, and in the primary domain unless the alias domain has it itself. */
struct view reference_plain_address(const struct directory *d, struct view address, struct arena *arena);
/* Lends the user whom an address names, or NULL.  `stamp` is that of an alias's target, or zeros. */
const struct record *reference_address_user(const struct directory *d, struct view address, struct stamp stamp);

#endif
