/* The settings in plain words, by topic.  Their values, defaults and scopes come from the node (conf/conf_keys.c). */
import { plural, t } from '../i18n.ts';
import type { Measure } from './settings_units.ts';

export type Choices = [value: string, text: string][];

type Count = (n: number) => string;

export interface Described {
  key: string;
  label: string;
  text: string;
  choices?: Choices;
  measure?: Measure;
  count?: Count;
  off?: string; // the node's word for what an empty field means
}

export interface Topic {
  name: string; // of its tab
  title: string;
  keys: Described[];
}

function about(key: string, label: string, text: string, kind?: Choices | Measure | Count): Described {
  if (typeof kind === 'string') return { key, label, text, measure: kind };
  return typeof kind === 'function' ? { key, label, text, count: kind } : { key, label, text, choices: kind };
}

const recipients: Count = (n) => plural('{n} recipient', '{n} recipients', n);
const messages: Count = (n) => plural('{n} message', '{n} messages', n);
const attempts: Count = (n) => plural('{n} attempt', '{n} attempts', n);
const characters: Count = (n) => plural('{n} character', '{n} characters', n);
const connections: Count = (n) => plural('{n} connection', '{n} connections', n);
const errors: Count = (n) => plural('{n} error', '{n} errors', n);
const servers: Count = (n) => plural('{n} server', '{n} servers', n);

function yesOrNo(): Choices {
  return [
    ['yes', t('setting|On')],
    ['no', t('setting|Off')],
  ];
}

function logLevels(): Choices {
  const levels: Choices = [
    ['debug', t('Everything, for debugging')],
    ['info', t('Ordinary events')],
    ['warn', t('Warnings and errors')],
    ['error', t('Errors only')],
  ];

  return [...levels, ...levels.map(([level, text]): Choices[0] => [`${level} json`, `${text} (JSON)`])];
}

function mailKeys(): Described[] {
  return [
    about(
      'limits.message_max',
      t('Largest message'),
      t('Larger messages are refused. Attachments grow by a third when they are sent. At most 64 MiB.'),
      'bytes',
    ),
    about('limits.recipients', t('Recipients per message'), t('From 100 to 1000.'), recipients),
    about(
      'limits.recipients_hour',
      t('External recipients per user and hour'),
      t('Further mail is held, which limits the damage of a stolen password.'),
      recipients,
    ),
    about(
      'limits.recipients_day',
      t('External recipients per user and day'),
      t('0: no limit. The default does not apply if the hourly limit is above 200.'),
      recipients,
    ),
    about(
      'recipient_delimiter',
      t('Separator for address tags'),
      t('With +, mail to ada+shop@example.org reaches ada@example.org.'),
    ),
    about(
      'undo',
      t('Time to undo sending'),
      t(
        'How long sent mail waits in Outbox, where its sender can still stop it. At most an hour. Webmail has its own 10 seconds.',
      ),
      'seconds',
    ),
    about('outbound_ip', t('IP versions for sending'), t('How other mail servers are contacted.'), [
      ['both', t('IPv4 and IPv6')],
      ['ipv4', 'IPv4'],
      ['ipv6', 'IPv6'],
    ]),
    about(
      'reports.send_dmarc',
      t('Send DMARC reports'),
      t('Tells domains that ask how their mail was authenticated.'),
      yesOrNo(),
    ),
    about('reports.send_tls', t('Send TLS reports'), t('Tells domains that ask whether encryption to them worked.'), yesOrNo()),
  ];
}

function spamKeys(): Described[] {
  return [
    about(
      'spam.check',
      t('Check incoming mail'),
      t('Verifies senders by SPF, DKIM and DMARC, and scores their mail.'),
      yesOrNo(),
    ),
    about('spam.learn', t('Learn from users'), t('The filter learns from mail that is moved into or out of Junk.'), yesOrNo()),
    about(
      'spam.lists',
      t('Lists of known spam servers (DNSBL)'),
      t('One per line, with the score that it adds, such as zen.spamhaus.org=4. Check its terms of use first.'),
    ),
    {
      ...about(
        'spam.greylist',
        t('Delay for suspicious mail'),
        t('A suspicious sender must try again after this time, which most spammers do not (greylisting). 0 turns it off.'),
        'seconds',
      ),
      off: '0',
    },
    about('spam.forward_junk', t('Forward spam'), t('Whether aliases and filters forward spam to other domains.'), yesOrNo()),
    about(
      'spam.arc_seal',
      t('Vouch for forwarded mail (ARC)'),
      t('Tells receivers how the sender was authenticated here.'),
      yesOrNo(),
    ),
    about('spam.trusted_sealers', t('Trusted forwarders'), t('Domains whose ARC seal can override a DMARC failure.')),
    about('spam.trusted', t('Trusted networks'), t('Mail from these is not checked, and they are never blocked.')),
    about('spam.rspamd', t('External spam filter (rspamd)'), t('The address of the rspamd server that scans mail.')),
    about('spam.rspamd_controller', t('Training of the external spam filter'), t('Where rspamd is trained.')),
    about(
      'spam.milters',
      t('Virus scanners and other filters (milters)'),
      t('Each of these programs checks a message before it is accepted.'),
    ),
    about(
      'spam.filter_patience',
      t('Time to wait for an external filter'),
      t('After this time, the filter counts as down. At most 2 minutes.'),
      'seconds',
    ),
    about('spam.filter_down', t('If a filter is down'), t('What happens to mail while an external filter does not answer.'), [
      ['accept', t('Accept it unfiltered')],
      ['defer', t('Ask the sender to retry')],
    ]),
  ];
}

function retentionKeys(): Described[] {
  return [
    about('keep_deleted', t('Keep deleted mail'), t('How long deleted mail can be restored.'), 'days'),
    about(
      'expire',
      t('Empty folders automatically'),
      t('Mail is deleted from these folders after that time. An empty field or 0 means no limit.'),
    ),
    {
      ...about(
        'trace.keep',
        t('Keep the message trace'),
        t('Older entries are deleted. 0 turns the trace off, and deletes all of them.'),
        'days',
      ),
      off: '0',
    },
    about('trace.size', t('Size of the message trace'), t('Disk space per node. Beyond it, the oldest entries go.'), 'bytes'),
  ];
}

function protectionKeys(): Described[] {
  return [
    about(
      'limits.wrong_passwords',
      t('Wrong passwords per hour'),
      t('Beyond this, an IP address is blocked. 0: no limit.'),
      attempts,
    ),
    about(
      'limits.refused_mail',
      t('Refused messages per hour'),
      t('Beyond this, an IP address is blocked. 0: no limit.'),
      messages,
    ),
    about(
      'limits.password_min',
      t('Minimum password length'),
      t('Characters of a new password, at most 64. If empty: 8 in the browser, and no minimum on the command line.'),
      characters,
    ),
    about(
      'limits.messages_address',
      t('Messages per IP address and hour'),
      t('Further mail is deferred. 0: no limit.'),
      messages,
    ),
    about('limits.connections', t('Connections per node'), t('Further clients are turned away.'), connections),
    about('limits.connections_address', t('Connections per IP address'), t('Further clients are turned away.'), connections),
    about('limits.errors', t('Errors per SMTP connection'), t('Beyond this, the connection is closed.'), errors),
  ];
}

function clusterKeys(): Described[] {
  return [
    about(
      'copies',
      t('Servers that store mail before it is confirmed'),
      t('How many reachable nodes must store a change before it is confirmed.'),
      servers,
    ),
    about(
      'writer_patience',
      t('Time to wait for a silent server'),
      t('After this time, another server takes over its mailboxes. At most a minute.'),
      'seconds',
    ),
    {
      ...about(
        'takeover',
        t('Time until others send a silent server’s mail'),
        t('Other servers then send what is in its queue. Leave it empty to turn this off.'),
        'seconds',
      ),
      off: 'never',
    },
    about(
      'own_laptops',
      t('Users add their own laptops'),
      t('Each user can set up three laptops with a copy of their own mail.'),
      yesOrNo(),
    ),
    about('log', t('Detail of the log'), t('Which events the servers write to their logs.'), logLevels()),
    about('health.ignore', t('Ignored health checks'), t('Names of warnings to hide, one per line.')),
  ];
}

function ldapKeys(): Described[] {
  return [
    about('ldap.url', t('LDAP servers'), t('They are tried in turn.')),
    about('ldap.starttls', t('Require encryption (StartTLS)'), t('Protects passwords on their way to the LDAP server.'), [
      ['auto', t('On, except to this machine')],
      ...yesOrNo(),
    ]),
    about('ldap.bind_dn', t('Search account'), t('If empty, searches are anonymous.')),
    about('ldap.secret', t('LDAP secret'), t('The password of that account, which is never shown.')),
    about('ldap.base', t('Where users are found (base DN)'), t('The subtree with the users.')),
    about('ldap.user_filter', t('User filter'), t('These entries become users.')),
    about('ldap.group_base', t('Where groups are found (base DN)'), t('If empty, the base DN applies.')),
    about('ldap.group_filter', t('Group filter'), t('Groups with an address become aliases.')),
    about('ldap.mail_attribute', t('Address attribute'), t('It has the main address of an entry.')),
    about('ldap.alias_attributes', t('Alias attributes'), t('They have further addresses.')),
    about('ldap.id_attribute', t('ID attribute'), t('If empty, the UUID identifies an entry.')),
    about('ldap.interval', t('Synchronization interval'), t('With 0, only a command synchronizes.'), 'seconds'),
    about('ldap.timeout', t('LDAP timeout'), t('How long to wait for each answer.'), 'seconds'),
    about(
      'ldap.password_cache',
      t('Logins without LDAP'),
      t('How long a confirmed password works while LDAP is down.'),
      'seconds',
    ),
  ];
}

function accessKeys(): Described[] {
  return [
    about('client_host', t('Name for mail clients'), t('One host name for all servers, so that clients fail over.')),
    {
      ...about(
        'tls.acme',
        t('Automatic certificate'),
        t('Your contact address for the certificate authority. Setting it accepts the authority’s terms.'),
      ),
      off: 'no',
    },
    about('tls.acme_names', t('Further names in the certificate'), t('Host names, one per line.')),
    about('tls.acme_dns', t('Validate by DNS'), t('Proves the names through your DNS provider instead of port 80.'), yesOrNo()),
    about('http.trusted', t('Reverse proxies'), t('These may report the address of a client.')),
    about('http.metrics', t('Monitoring networks'), t('These may read the metrics.')),
    about('http.origins', t('Other web apps'), t('Sites whose scripts may use JMAP.')),
    about('http.passkey_domain', t('Domain of passkeys'), t('If empty, passkeys belong to the domain of the login page.')),
    about('http.passkey_hosts', t('Further hosts for passkeys'), t('Login pages that accept passkeys, besides the nodes.')),
    about('http.allow_outbound', t('Permitted private networks'), t('Webhooks and push messages may be sent to these.')),
    about('proxy_protocol.trusted', t('Load balancers'), t('These must name each client by the PROXY protocol.')),
    about('proxy_protocol.ports', t('Ports for load balancers'), t('If empty, the PROXY protocol applies to all ports.')),
  ];
}

function signOnKeys(): Described[] {
  return [
    about('oauth.introspection', t('Identity provider'), t('The URL at which access tokens are checked.')),
    about('oauth.client', t('OAuth client'), t('The name of this server at the identity provider.')),
    about('oauth.secret', t('OAuth secret'), t('Its password there, which is never shown.')),
    about('oauth.scope', t('OAuth scope'), t('The scope that a token must have.')),
    about('oauth.field', t('OAuth user field'), t('The field of a token that has the mail address.')),
    about('oauth.issuer', t('OpenID issuer'), t('The URL of the identity provider. With a client, it enables single sign-on.')),
    about('oauth.audience', t('OAuth audience'), t('Access tokens for this audience are verified by their signature.')),
    about('oauth.jwks', t('OAuth keys'), t('The URL of the signing keys, if the issuer does not name it.')),
    about('oauth.label', t('Single sign-on label'), t('The name of the identity provider on the login page.')),
    about('oauth.login_field', t('Single sign-on user field'), t('The field of a token that has the mail address.')),
    about(
      'oauth.skip_second_factor',
      t('Skip the second factor'),
      t('After a single sign-on, no code or passkey is asked for.'),
      yesOrNo(),
    ),
  ];
}

export function topics(): Topic[] {
  return [
    { name: 'mail', title: t('Mail'), keys: mailKeys() },
    { name: 'spam', title: t('settings|Spam'), keys: spamKeys() },
    { name: 'retention', title: t('Retention'), keys: retentionKeys() },
    { name: 'protection', title: t('Abuse protection'), keys: protectionKeys() },
    { name: 'cluster', title: t('Servers'), keys: clusterKeys() },
    { name: 'access', title: t('Network'), keys: accessKeys() },
    { name: 'signon', title: t('Single sign-on'), keys: signOnKeys() },
    { name: 'ldap', title: 'LDAP', keys: ldapKeys() },
  ];
}
