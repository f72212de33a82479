#include "admin/commands/users/next_steps.h"

#include "conf/conf.h"
#include "services/system/node_host.h"

#include "lib/base/banned.h"

unsigned next_steps_port(const struct node_host *h, const char *service)
{
	for (unsigned i = 0; i < h->n_services; i++)
		if (strcmp(h->services[i].name, service) == 0)
			return h->services[i].port;
	return 0;
}

static void tell_server(struct command_ctx *ctx, const char *what, const char *protocol, const char *over_tls,
			const char *plain)
{
	const struct node_host *h = ctx->host;
	struct conf *conf = node_host_conf(ctx->host);
	unsigned port = next_steps_port(h, over_tls);

	if (port)
		command_err(ctx, "  %s  %s, %s, port %u, SSL/TLS\n", what, conf_client_host(conf), protocol, port);
	else if (next_steps_port(h, plain))
		command_err(ctx, "  %s  %s, %s, port %u, STARTTLS\n", what, conf_client_host(conf), protocol,
			    next_steps_port(h, plain));
	conf_unref(&conf);
}

void next_steps_tell_user(struct command_ctx *ctx, const char *name)
{
	const struct node_host *h = ctx->host;
	struct directory *d = ctx->host->directory(ctx->host);
	struct directory_user user;

	if ((next_steps_port(h, "imaps") || next_steps_port(h, "imap")) &&
	    directory_user_by_address(d, view_str(name), &user)) {
		command_err(ctx, "Mail client settings:\n  user name        %.*s\n", VIEW_FMT(user.address));
		tell_server(ctx, "incoming server", "IMAP", "imaps", "imap");
		tell_server(ctx, "outgoing server", "SMTP", "submissions", "submission");
	}
	directory_unref(&d);
}
