#include "conf/conf_filters.h"

#include "conf/conf.h"

#include "lib/base/banned.h"

#define PATIENCE_MAX_S 120 /* ours: with MILTER_TIMES, the SMTP client's timeout (RFC 5321 4.5.3.2.6) */

/* The default ports of rspamd's workers. */
#define WORKER_PORT     ":11333"
#define CONTROLLER_PORT ":11334"

/* Returns the controller's default URL for a worker; NULL if it cannot be derived. */
static const char *controller_beside(const char *worker, struct arena *arena)
{
	struct view url = view_str(worker);
	struct buf text;

	while (url.len > 0 && url.at[url.len - 1] == '/')
		url.len--;
	if (url.len < strlen(WORKER_PORT) ||
	    !view_equal(view_from(url, url.len - strlen(WORKER_PORT)), VIEW(WORKER_PORT)))
		return NULL;
	buf_init(&text, SIZE_MAX);
	buf_put(&text, view_sub(url, 0, url.len - strlen(WORKER_PORT)));
	buf_puts(&text, CONTROLLER_PORT);
	worker = arena_str(arena, buf_view(&text));
	buf_finish(&text);
	return worker;
}

static enum fail check_server(const char *key, const char *text, struct failure *why)
{
	static const struct view begins[] = { VIEW("http://"), VIEW("https://"), VIEW("unix:/") };

	for (size_t i = 0; i < sizeof(begins) / sizeof(begins[0]); i++)
		if (view_starts(view_str(text), begins[i]) && strlen(text) > begins[i].len)
			return FAIL_NONE;
	return fail_with(why, FAIL_REFUSED, "%s must be like \"http://127.0.0.1:11333\" or \"unix:/path\", not '%s'",
			 key, text);
}

static enum fail take_milters(struct conf_filters *f, const struct conf_setting *s, struct arena *arena, unsigned *line,
			      struct failure *why)
{
	struct listener *all = arena_alloc(arena, (s->n + 1) * sizeof(all[0]));

	for (unsigned i = 0; i < s->n; i++) {
		const char *text = s->values[i].text;

		*line = s->values[i].line;
		if (!conf_address(text, &all[i]) ||
		    (all[i].address.ss_family == AF_UNIX && !view_starts(view_str(text), VIEW("unix:/"))))
			return fail_with(why, FAIL_REFUSED,
					 "'%s' is not a milter address: give \"unix:/path\" or \"127.0.0.1:PORT\"",
					 text);
		all[i].text = text;
	}
	f->milters = all;
	f->n_milters = s->n;
	return FAIL_NONE;
}

static enum fail take_patience(struct conf_filters *f, const char *text, struct failure *why)
{
	struct view number = view_str(text);
	uint64_t n;

	if (number.len > 1 && number.at[number.len - 1] == 's')
		number = view_trim(view_sub(number, 0, number.len - 1));
	if (!view_decimal(number, PATIENCE_MAX_S, &n) || n == 0)
		return fail_with(why, FAIL_REFUSED,
				 "filter_patience must be a number of seconds from 1 to %u, not '%s'", PATIENCE_MAX_S,
				 text);
	f->patience_ms = (int64_t)n * 1000;
	return FAIL_NONE;
}

static enum fail take_down(struct conf_filters *f, const char *text, struct failure *why)
{
	bool needed = view_equal_nocase(view_str(text), VIEW("defer"));

	if (!needed && !view_equal_nocase(view_str(text), VIEW("accept")))
		return fail_with(why, FAIL_REFUSED, "filter_down must be accept or defer, not '%s'", text);
	f->needed = needed;
	return FAIL_NONE;
}

enum fail conf_filters_take(struct conf_filters *f, const struct conf_setting *s, struct arena *arena, unsigned *line,
			    struct failure *why)
{
	struct view key = view_str(s->key);
	const char *text = s->n > 0 ? s->values[0].text : "";
	bool controller = view_equal_nocase(key, VIEW("rspamd_controller"));

	if (s->adds)
		return fail_with(why, FAIL_REFUSED, "%s takes =, not +=", s->key);
	if (view_equal_nocase(key, VIEW("milters")))
		return take_milters(f, s, arena, line, why);
	if (s->n != 1 && !(controller && s->n == 0))
		return fail_with(why, FAIL_REFUSED, "%s takes one value", s->key);
	if (view_equal_nocase(key, VIEW("filter_patience")))
		return take_patience(f, text, why);
	if (view_equal_nocase(key, VIEW("filter_down")))
		return take_down(f, text, why);
	if (!controller && conf_text_is_off(s)) {
		f->rspamd = NULL;
		f->controller = f->has_controller ? f->controller : NULL;
		return FAIL_NONE;
	}
	if (s->n > 0 && check_server(s->key, text, why) != FAIL_NONE)
		return FAIL_REFUSED;
	if (controller) {
		f->controller = s->n > 0 ? text : NULL;
		f->has_controller = true;
		return FAIL_NONE;
	}
	f->rspamd = text;
	if (!f->has_controller)
		f->controller = controller_beside(text, arena);
	return FAIL_NONE;
}
