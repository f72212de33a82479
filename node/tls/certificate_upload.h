/* node/tls/certificate_upload.h - the certificate that an administrator has installed by a command or in the console.
 *
 * DATA/uploaded.pem holds the key, the certificate and its chain, so one rename replaces them all.  While it exists, it
 * is used instead of the self-signed certificate and ACME pauses; `certificate` in the configuration file overrides it.
 */
#ifndef NODE_TLS_CERTIFICATE_UPLOAD_H
#define NODE_TLS_CERTIFICATE_UPLOAD_H

#include "node/node_state.h"

/* Stores the PEM text and puts it in force.  An empty text returns to the certificate from ACME, or to the self-signed
 * one.  FAIL_REFUSED: TLS cannot use it, or the configuration file names a certificate.  FAIL_NOTFOUND: there is none
 * to remove.  A failure changes nothing.  Blocks. */
enum fail certificate_upload_set(struct node *n, struct view pem, struct failure *why);

#endif
