/* sendmail/options.h - the command line of `sendmail` (docs/man/posthorn-sendmail.8). */
#ifndef SENDMAIL_OPTIONS_H
#define SENDMAIL_OPTIONS_H

#include "sendmail/input.h"

enum sendmail_mode {
	SENDMAIL_SEND,
	SENDMAIL_SMTP,
	SENDMAIL_LIST,
	SENDMAIL_NEWALIASES,
	SENDMAIL_RUN_QUEUE,
	SENDMAIL_HELP
};

struct sendmail_options {
	enum sendmail_mode mode;
	enum input_dots dots;
	bool reads_recipients; /* -t */
	const char *conf_path;
	const char *sender; /* the last -f, or NULL */
};

/* Parses the arguments after the program's name.  `o` holds the defaults.  The empty `m` gets the envelope, and borrows
 * from `argv`.  Fails for any usage error. */
enum fail sendmail_options_parse(int argc, const char *const *argv, struct sendmail_options *o, struct drop_mail *m,
				 struct failure *why);

#endif
