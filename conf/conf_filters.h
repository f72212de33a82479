/* conf/conf_filters.h - the settings in `spam` for external content filters (node/delivery/content_filter.h). */
#ifndef CONF_CONF_FILTERS_H
#define CONF_CONF_FILTERS_H

#include "conf/conf_text.h"
#include "lib/net/listen.h"

struct conf_filters {
	const char *rspamd;       /* the scanning worker: "http://127.0.0.1:11333", "unix:/path"; NULL: none */
	const char *controller;   /* the controller worker, for training; NULL: none */
	bool has_controller;      /* set explicitly; else derived from the worker's URL */
	struct listener *milters; /* in calling order */
	unsigned n_milters;
	int64_t patience_ms; /* timeout per filter and message */
	bool needed;         /* defer mail while a filter is down */
};

/* Parses one of the settings "rspamd", "rspamd_controller", "milters", "filter_patience" and "filter_down".  On
 * failure, *line is the line of the invalid value. */
enum fail conf_filters_take(struct conf_filters *f, const struct conf_setting *s, struct arena *arena, unsigned *line,
			    struct failure *why);

#endif
