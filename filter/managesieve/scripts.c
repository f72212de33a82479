/* filter/managesieve/scripts.c - the script management commands (RFC 5804 2.5 to 2.12). */
#include "filter/managesieve/session.h"
#include "filter/sieve/sieve.h"

#include "lib/base/banned.h"

static struct home *home(struct sieved_session *s)
{
	return s->host->home(s->host);
}

/* Reads all scripts into `all`, which the caller must finish even on failure. */
static enum fail read_all(struct sieved_session *s, struct table_records *all, struct failure *why)
{
	*all = (struct table_records){ 0 };
	return home_read_scripts(home(s), s->host->source(s->host), all, why);
}

static bool has(const struct table_records *all, struct view name)
{
	for (size_t i = 0; i < all->n; i++)
		if (view_equal(all->at[i]->name, name))
			return true;
	return false;
}

static enum fail refuse_unknown(struct view name, struct failure *why)
{
	return fail_with(why, FAIL_NOTFOUND, "there is no script \"%.*s\"", VIEW_FMT(view_head(name, 100)));
}

static bool is_active(struct sieved_session *s, struct view name)
{
	return name.len > 0 && view_equal(home_active_script(home(s)), name);
}

static void add_op(struct sieved_session *s, struct op *op)
{
	s->ops[s->n_ops++] = op;
}

/* Quota failures have their own response codes (RFC 5804 1.3). */
static enum sieved_run answer_room(struct sieved_session *s, enum fail f, struct view text, const struct failure *why,
				   struct buf *out)
{
	if (f == FAIL_FULL)
		return sieved_no(out, "QUOTA/MAXSCRIPTS", why->text);
	if (f == FAIL_REFUSED && text.len > SIEVE_SCRIPT_MAX)
		return sieved_no(out, "QUOTA/MAXSIZE", why->text);
	return sieved_fail(s, f, why, out);
}

/* Checks that a script of text.len bytes may be stored; text.at may be NULL. */
static enum fail check_room(struct sieved_session *s, struct view name, struct view text, struct failure *why)
{
	struct table_records all;
	enum fail f = read_all(s, &all, why);

	if (f == FAIL_NONE)
		f = script_check_new(&all, name, text, why);
	table_records_finish(&all);
	return f;
}

enum sieved_run sieved_run_havespace(struct sieved_session *s, struct buf *out)
{
	struct view text = VIEW_NONE;
	struct failure why;
	uint64_t len;
	enum fail f;

	if (!view_decimal(s->words.at[2], UINT32_MAX, &len))
		return sieved_bad(s, out, "HAVESPACE needs a number");
	text.len = (size_t)len;
	f = check_room(s, s->words.at[1], text, &why);
	return f == FAIL_NONE ? sieved_ok(s, out, "space is available") : answer_room(s, f, text, &why, out);
}

enum sieved_run sieved_run_checkscript(struct sieved_session *s, struct buf *out)
{
	struct failure why;

	if (sieve_check(s->words.at[1], &why) != FAIL_NONE)
		return sieved_no(out, NULL, why.text);
	return sieved_ok(s, out, "the script is valid");
}

enum sieved_run sieved_run_putscript(struct sieved_session *s, struct buf *out)
{
	struct view name = s->words.at[1], text = s->words.at[2];
	struct failure why;
	enum fail f = check_room(s, name, text, &why);

	if (f != FAIL_NONE)
		return answer_room(s, f, text, &why, out);
	if (sieve_check(text, &why) != FAIL_NONE)
		return sieved_no(out, NULL, why.text);
	add_op(s, script_put_op(name, text, clock_unix_s(s->clock)));
	return sieved_submit(s, out);
}

enum sieved_run sieved_run_listscripts(struct sieved_session *s, struct buf *out)
{
	struct table_records all;
	struct failure why;
	enum fail f = read_all(s, &all, &why);

	for (size_t i = 0; f == FAIL_NONE && i < all.n; i++) {
		sieved_put_string(out, all.at[i]->name);
		buf_puts(out, is_active(s, all.at[i]->name) ? " ACTIVE\r\n" : "\r\n");
	}
	table_records_finish(&all);
	return f == FAIL_NONE ? sieved_ok(s, out, "completed") : sieved_fail(s, f, &why, out);
}

/* An empty name deactivates the active script. */
enum sieved_run sieved_run_setactive(struct sieved_session *s, struct buf *out)
{
	struct view name = s->words.at[1];
	struct table_records all;
	struct failure why;
	enum fail f = read_all(s, &all, &why);

	if (f == FAIL_NONE && name.len > 0 && !has(&all, name))
		f = refuse_unknown(name, &why);
	table_records_finish(&all);
	if (f != FAIL_NONE)
		return sieved_fail(s, f, &why, out);
	add_op(s, script_activate_op(name));
	return sieved_submit(s, out);
}

enum sieved_run sieved_run_getscript(struct sieved_session *s, struct buf *out)
{
	struct failure why;
	struct buf text;
	enum fail f;

	buf_init(&text, SIEVE_SCRIPT_MAX);
	f = home_read_script(home(s), s->host->source(s->host), s->words.at[1], &text, &why);
	if (f == FAIL_NONE) {
		buf_printf(out, "{%zu}\r\n", text.len);
		buf_put(out, buf_view(&text));
		buf_puts(out, "\r\n");
	}
	buf_finish(&text);
	return f == FAIL_NONE ? sieved_ok(s, out, "completed") : sieved_fail(s, f, &why, out);
}

enum sieved_run sieved_run_deletescript(struct sieved_session *s, struct buf *out)
{
	struct view name = s->words.at[1];
	struct table_records all;
	struct failure why;
	enum fail f = read_all(s, &all, &why);

	if (f == FAIL_NONE && !has(&all, name))
		f = refuse_unknown(name, &why);
	table_records_finish(&all);
	if (f != FAIL_NONE)
		return sieved_fail(s, f, &why, out);
	if (is_active(s, name))
		return sieved_no(out, "ACTIVE", "this script is active");
	add_op(s, script_remove_op(name));
	return sieved_submit(s, out);
}

/* The old name is removed last, so an interruption never loses the script. */
enum sieved_run sieved_run_renamescript(struct sieved_session *s, struct buf *out)
{
	struct view from = s->words.at[1], to = s->words.at[2];
	struct table_records all;
	struct failure why;
	struct buf text;
	enum fail f = read_all(s, &all, &why);
	bool taken = f == FAIL_NONE && has(&all, to);

	table_records_finish(&all);
	buf_init(&text, SIEVE_SCRIPT_MAX);
	if (f == FAIL_NONE)
		f = home_read_script(home(s), s->host->source(s->host), from, &text, &why);
	if (f == FAIL_NONE && !taken) /* replaces the old script, so the number of scripts is not checked */
		f = script_check_new(&(struct table_records){ 0 }, to, buf_view(&text), &why);
	if (f == FAIL_NONE && !taken) {
		add_op(s, script_put_op(to, buf_view(&text), clock_unix_s(s->clock)));
		if (is_active(s, from))
			add_op(s, script_activate_op(to));
		add_op(s, script_remove_op(from));
	}
	buf_finish(&text);
	if (f != FAIL_NONE)
		return sieved_fail(s, f, &why, out);
	return taken ? sieved_no(out, "ALREADYEXISTS", "a script with that name already exists")
		     : sieved_submit(s, out);
}
