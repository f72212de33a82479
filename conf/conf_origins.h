/* conf/conf_origins.h - `http { origins }`: the web origins whose scripts may use JMAP (RFC 6454,
 * node/http/cors.h). */
#ifndef CONF_CONF_ORIGINS_H
#define CONF_CONF_ORIGINS_H

#include "conf/conf_text.h"
#include "lib/base/buf.h"

struct conf_origins {
	struct view *at; /* as browsers send them in Origin; or "*" */
	unsigned n;
};

/* Appends the origin as browsers send it: "HTTPS://App.example.org:443/" becomes "https://app.example.org".
 * FAIL_REFUSED: `text` is neither an origin nor "*". */
enum fail conf_origin_read(struct view text, struct buf *out, struct failure *why);
/* Parses the setting.  On failure, *line is the line of the invalid value. */
enum fail conf_origins_take(struct conf_origins *c, const struct conf_setting *s, struct arena *arena, unsigned *line,
			    struct failure *why);
/* True if the value of an Origin header field is an allowed origin. */
bool conf_origins_allow(const struct conf_origins *c, struct view origin);

#endif
