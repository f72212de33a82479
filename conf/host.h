/* conf/host.h - fills in a node's management interface (replicate/cluster/host.h) from the configuration. */
#ifndef CONF_HOST_H
#define CONF_HOST_H

#include "conf/conf.h"
#include "replicate/cluster/host.h"

/* Returns the port of a non-loopback listener of this kind; 0 if there is none. */
uint16_t host_port(const struct conf *conf, enum listener_kind kind);
/* The same, but loopback counts too, and `wanted` is preferred. */
uint16_t host_listening_port(const struct conf *conf, enum listener_kind kind, uint16_t wanted);
/* Appends the URL of the web pages under a host name, such as "https://mail.example.org:8443".  The port is that of the
 * HTTPS listener, even on loopback, unless a load balancer stands before that one. */
void host_put_web_url(const struct conf *conf, const char *name, struct buf *out);
/* Fills in names, listeners and DNS servers, which are borrowed from `conf`. */
void host_describe(struct node_host *h, const struct conf *conf);
/* Fills in the policy from `conf`, and takes over the reference. */
void host_policy(struct conf *conf, struct node_policy *out);

#endif
