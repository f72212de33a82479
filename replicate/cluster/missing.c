/* replicate/cluster/missing.c - reads and writes the record of mail that no node has (missing.h). */
#include "replicate/cluster/missing.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "mailbox/nodes.h"
#include "replicate/cluster/datafile.h"
#include "replicate/cluster/host.h"
#include "replicate/peers.h"

#include "lib/base/banned.h"

#define RECORD_FILE "missing"
#define RECORD_MAX  (1u << 30) /* bytes: 26 million objects; ours */

void missing_read(const char *data, struct buf *out)
{
	buf_init(out, RECORD_MAX);
	if (datafile_read(data, RECORD_FILE, out, NULL) != FAIL_NONE)
		buf_clear(out);
}

static enum fail remove_record(const char *data, struct failure *why)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/" RECORD_FILE, data);
	if (unlink(path) == 0 || errno == ENOENT)
		return FAIL_NONE;
	return fail_with(why, FAIL_LATER, "%s: %s", path, strerror(errno));
}

enum fail missing_write(const char *data, struct view text, struct failure *why)
{
	int lock;
	enum fail f = datafile_lock(data, &lock, why);

	if (f != FAIL_NONE)
		return f;
	f = text.len > 0 ? datafile_replace(data, RECORD_FILE, text, why) : remove_record(data, why);
	datafile_unlock(&lock);
	return f;
}

void missing_put(struct buf *text, struct view user, const struct unreadable_list *missing,
		 enum missing_deniers deniers)
{
	if (missing->n == 0)
		return;
	buf_printf(text, "%zu%s ", unreadable_count_messages(missing), deniers == DENIED_BY_ALL ? "!" : "");
	for (size_t i = 0; i < missing->n; i++)
		buf_puts(text, oid_hex(&missing->at[i].object).s);
	buf_putc(text, ' ');
	buf_put(text, user);
	buf_putc(text, '\n');
}

bool missing_next(struct view *text, struct missing_account *out)
{
	struct view line = view_cut(text, '\n');
	struct view messages = view_cut(&line, ' ');
	const bool is_marked = messages.len > 0 && messages.at[messages.len - 1] == '!';

	messages.len -= is_marked;
	out->deniers = is_marked ? DENIED_BY_ALL : DENIED_BY_SERVERS;
	out->ids = view_cut(&line, ' ');
	out->user = line;
	return line.len > 0 && line.len <= USER_NAME_MAX && view_decimal(messages, UINT64_MAX, &out->messages);
}

bool missing_next_id(struct view *ids, struct oid *out)
{
	if (ids->len < OID_HEX_LEN || !oid_of_hex(view_sub(*ids, 0, OID_HEX_LEN), out))
		return false;
	*ids = view_from(*ids, OID_HEX_LEN);
	return true;
}

void missing_collect(const struct node_host *host, struct view user, struct oid_set *out)
{
	struct missing_account a;
	struct buf record;
	struct oid id;

	missing_read(host->data, &record);
	for (struct view rest = buf_view(&record); missing_next(&rest, &a);)
		while (a.deniers == DENIED_BY_ALL && view_equal(a.user, user) && missing_next_id(&a.ids, &id))
			(void)oid_set_add(out, &id, NULL);
	buf_finish(&record);
}

bool missing_is_current(struct objstore *s, const struct missing_account *a)
{
	struct view ids = a->ids;
	struct oid id;

	if (!peers_is_partial(s, a->user))
		return false;
	while (missing_next_id(&ids, &id))
		if (!objstore_has(s, &id))
			return true;
	return false;
}

bool missing_has_source(const struct directory *d, const struct node_id *me, struct view user)
{
	struct directory_node n;

	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && !n.left && !node_id_equal(&n.id, me) &&
		    directory_may_have(d, &n.id, user))
			return true;
	return false;
}
