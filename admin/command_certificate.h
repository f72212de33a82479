/* admin/command_certificate.h - the commands for this node's TLS certificate (docs/tls.md). */
#ifndef ADMIN_COMMAND_CERTIFICATE_H
#define ADMIN_COMMAND_CERTIFICATE_H

#include "admin/command_table.h"

#define CERTIFICATE_PEM_MAX (48u << 10) /* bytes of a key, its certificate and the chain; ours */

int command_certificate_install(struct command_ctx *ctx, const struct command_args *args);
int command_certificate_remove(struct command_ctx *ctx, const struct command_args *args);
int command_certificate_retry(struct command_ctx *ctx, const struct command_args *args);

bool certificate_is_self_signed(const struct tls_context *tls);

#endif
