#include "admin/next_steps.h"

#include "base/banned.h"

static unsigned port_of(const struct node_host *h, const char *service)
{
	for (unsigned i = 0; i < h->n_services; i++)
		if (strcmp(h->services[i].name, service) == 0)
			return h->services[i].port;
	return 0;
}

/* Lacking. --------------------------------------------------------------------------------------------------------- */

/* The domain above the host: example.org for mail.example.org. */
static const char *likely_domain(const struct node_host *h)
{
	const char *dot = strchr(h->name, '.');

	return dot && strchr(dot + 1, '.') ? dot + 1 : h->name;
}

static void put_people(const struct node_host *h, const struct directory *d, struct buf *out)
{
	struct view domain;

	if (directory_count(d, DIRECTORY_DOMAINS) == 0) {
		buf_printf(out, "a domain, for which mail comes in: %s domain add %s\n", called(), likely_domain(h));
		return;
	}
	domain = directory_record(d, DIRECTORY_DOMAINS, 0)->name;
	if (directory_count(d, DIRECTORY_USERS) == 0)
		buf_printf(out, "a user, who can read and send mail: %s user add you@%.*s\n", called(),
			   VIEW_FMT(domain));
}

/* Where another mail server takes the mail in (no `smtp`), that one takes what people send, too. */
static void put_sending(const struct node_host *h, struct buf *out)
{
	if (port_of(h, "smtp") && !port_of(h, "submission") && !port_of(h, "submissions"))
		buf_printf(
			out,
			"a port at which mail programs can send: put listen { submissions = {\"[::]:465\"} } into %s, "
			"and restart the node: %s\n",
			h->conf_path, called_restart());
}

/* Of two machines with one name, the newer one gives way. */
static void put_namesake(const struct node_host *h, const struct directory_node *self,
			 const struct directory_node *other, struct buf *out)
{
	if (other->created > self->created)
		buf_printf(
			out,
			"that a newer machine, also called %s, gets a name of its own: `posthorn status` there says how\n",
			h->name);
	else
		buf_printf(out,
			   "a name of its own, as %s is another machine: set `name` in %s, and restart the node: %s; "
			   "if that machine is gone for ever: %s cluster remove %s\n",
			   h->name, h->conf_path, called_restart(), called(), node_hex(&other->id).s);
}

/* Other servers, and mail programs, find a machine by its full name. */
static void put_name(const struct node_host *h, const struct directory *d, struct buf *out)
{
	struct directory_node self, n;

	if (!strchr(h->name, '.')) {
		buf_printf(out, "a full name, such as mail.example.org: set `name` in %s, and restart the node: %s\n",
			   h->conf_path, called_restart());
		return;
	}
	if (!directory_node(d, identity_id(h->identity), &self) || self.left)
		return;
	if (self.n_grants == 0 && !view_equal_nocase(self.name, view_str(h->name)))
		buf_printf(out, "that the other nodes know its new name: %s cluster address %s -\n", called(),
			   node_hex(&self.id).s);
	for (size_t i = 0; i < directory_count(d, DIRECTORY_NODES); i++)
		if (directory_node_at(d, i, &n) && !n.left && !node_id_equal(&n.id, &self.id) &&
		    view_equal_nocase(n.name, view_str(h->name)))
			put_namesake(h, &self, &n, out);
}

void next_steps_put(const struct node_host *h, const struct directory *d, struct buf *out)
{
	put_name(h, d, out);
	put_people(h, d, out);
	put_sending(h, out);
}

/* A mail program. -------------------------------------------------------------------------------------------------- */

static void tell_server(struct command_ctx *ctx, const char *what, const char *protocol, const char *over_tls,
			const char *plain)
{
	const struct node_host *h = ctx->host;
	unsigned port = port_of(h, over_tls);

	if (port)
		command_err(ctx, "  %s  %s, %s, port %u, SSL/TLS\n", what, h->name, protocol, port);
	else if (port_of(h, plain))
		command_err(ctx, "  %s  %s, %s, port %u, STARTTLS\n", what, h->name, protocol, port_of(h, plain));
}

void next_steps_tell_user(struct command_ctx *ctx, const char *name)
{
	const struct node_host *h = ctx->host;
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;

	if ((port_of(h, "imaps") || port_of(h, "imap")) && directory_user(d, view_str(name), &user)) {
		command_err(ctx, "For the mail program:\n  user name        %.*s\n", VIEW_FMT(user.name));
		tell_server(ctx, "incoming server", "IMAP", "imaps", "imap");
		tell_server(ctx, "outgoing server", "SMTP", "submissions", "submission");
	}
	directory_unref(&d);
}
