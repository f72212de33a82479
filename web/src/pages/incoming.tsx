/* Rules for incoming mail: filters, forwarding and the automatic reply (rules.ts). */
import { useCallback, useState } from 'preact/hooks';
import { showDialog } from '../dialog.tsx';
import { ActionButton, Checkbox, Field, Form } from '../forms.tsx';
import { read, run, useQuery } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows, Section } from '../page.tsx';
import { EMPTY_RULES, readScript, writeScript } from '../rules.ts';

const NAME = 'Rules';
const FIELDS = [
  ['from', 'The sender'],
  ['to', 'The recipient'],
  ['subject', 'The subject'],
  ['list', 'The mailing list'],
];
const ACTIONS = [
  ['move', 'move it to the folder'],
  ['read', 'mark it as read and move it to the folder'],
  ['delete', 'move it to Trash'],
];

/* Returns the active script: { name, text, rules }; `rules` is null for a custom script.  `taken`: the names of custom scripts;
 * `own`: the name of this page's script, active or not. */
async function load(user) {
  const all = await read(['sieve', 'list', user]);
  const found = { taken: [], rules: EMPTY_RULES };

  for (const { name, active } of all.filter((one) => one.active || one.name.startsWith(NAME))) {
    const { said: text } = await run(['sieve', 'get', user, name]);
    const rules = readScript(text);

    if (rules) found.own = name;
    else found.taken.push(name);
    if (active) Object.assign(found, { name, text, rules });
  }
  return found;
}

/* Returns a name that does not overwrite a custom script. */
function freeName(taken) {
  let name = NAME;

  for (let n = 2; taken.includes(name); n++) name = `${NAME} ${n}`;
  return name;
}

function AwayAnswer({ away, save }) {
  async function send({ text, subject, from, until }) {
    if (from && until && until < from) throw new Error('The last day is before the first.');
    await save({ away: { text, subject, from, until } }, 'The automatic reply is on.');
  }
  return (
    <Section title="Automatic reply" lead="Each sender receives this reply at most once every seven days.">
      {away && <p class="mark good">{away.until ? `On until ${away.until}` : 'On'}</p>}
      <Form send={send} button={away ? 'Save' : 'Turn on'} keep label="Automatic reply">
        <Field
          label="Message"
          name="text"
          lines="4"
          required
          initial={away?.text}
          spellcheck
          placeholder="I am away until Monday, and will answer then."
        />
        <Field
          label="Subject"
          name="subject"
          initial={away?.subject}
          hint="Default: “Auto:” followed by the original subject."
        />
        <div class="beside">
          <Field label="First day" name="from" type="date" initial={away?.from.slice(0, 10)} hint="Default: today." />
          <Field
            label="Last day"
            name="until"
            type="date"
            initial={away?.until.slice(0, 10)}
            hint="Default: until you turn it off."
          />
        </div>
      </Form>
      {away && <ActionButton work={() => save({ away: null }, 'The automatic reply is off.')}>Turn off</ActionButton>}
    </Section>
  );
}

function Forward({ forward, save }) {
  return (
    <Section title="Forward" lead="Forward all your incoming mail to another address.">
      {forward && <p class="mark good">Forwarding to {forward.to}</p>}
      <Form
        send={({ to, keep }) => save({ forward: { to: to.trim(), keep: Boolean(keep) } }, `Your mail is forwarded to ${to}.`)}
        button={forward ? 'Save' : 'Forward'}
        keep
        label="Forward"
      >
        <Field label="Address" name="to" type="email" required initial={forward?.to} />
        <Checkbox
          label="Keep a copy"
          name="keep"
          initial={forward?.keep ?? true}
          hint="Without a copy, this mailbox receives no new mail and the filters below do not apply."
        />
      </Form>
      {forward && <ActionButton work={() => save({ forward: null }, 'Forwarding is off.')}>Stop forwarding</ActionButton>}
    </Section>
  );
}

function describe({ field, text, then, folder }) {
  const what = FIELDS.find(([key]) => key === field)[1];
  const action = ACTIONS.find(([key]) => key === then)[1];

  return `${what} contains “${text}”: ${action}${then === 'delete' ? '' : ` ${folder}`}`;
}

function Filters({ filters, save }) {
  const [then, setThen] = useState('move');

  return (
    <Section title="Filters" lead="Sort incoming mail into folders. The first matching filter applies.">
      <Rows label="Filters" none="None yet.">
        {filters.map((one, i) => (
          <Row key={i} title={describe(one)}>
            <ActionButton
              about={describe(one)}
              work={() => save({ filters: filters.filter((_, n) => n !== i) }, 'Filter removed.')}
            >
              Remove
            </ActionButton>
          </Row>
        ))}
      </Rows>
      <Form
        button="Add filter"
        label="A new filter"
        send={(typed) => save({ filters: [...filters, { folder: '', ...typed }] }, 'Filter added.')}
      >
        <div class="beside">
          <Field label="If" name="field" choices={FIELDS} />
          <Field label="contains" name="text" required autocomplete="off" />
        </div>
        <div class="beside">
          <Field
            label="then"
            name="then"
            choices={ACTIONS}
            value={then}
            onChange={(event) => setThen(event.currentTarget.value)}
          />
          {then !== 'delete' && (
            <Field label="Folder" name="folder" required autocomplete="off" hint="Created if it does not exist." />
          )}
        </div>
      </Form>
    </Section>
  );
}

/* Shows a custom script read-only, until the user deactivates it. */
function ByHand({ user, name, text, own, again }) {
  async function leave() {
    const yes = await showDialog({
      title: `Stop using “${name}”?`,
      yes: 'Stop using it',
      text: 'The script is kept and can be reactivated. You can then manage your filters on this page.',
    });

    if (!yes) return;
    await run(['sieve', 'activate', user, own ?? '-']);
    await again();
  }
  return (
    <Section
      title={`Your script “${name}”`}
      lead="Your mail is filtered by a custom Sieve script, which this page cannot edit."
    >
      <pre class="card" tabindex="0" role="region" aria-label="The script">
        {text}
      </pre>
      <ActionButton work={leave}>Use this page instead…</ActionButton>
    </Section>
  );
}

export function Incoming({ person: { user } }) {
  const script = useQuery(useCallback(() => load(user), [user]));

  async function save(changed, done) {
    const { rules, taken } = script[0];
    const name = freeName(taken);

    await run(['sieve', 'put', user, name], writeScript({ ...rules, ...changed }));
    await run(['sieve', 'activate', user, name]);
    await script[2]();
    showToast(done);
  }
  return (
    <Page title="Incoming mail" lead="Automatic replies, forwarding and filters.">
      <Await of={script}>
        {({ rules, name, text, own }) =>
          rules ? (
            <>
              <AwayAnswer key={JSON.stringify(rules.away)} away={rules.away} save={save} />
              <Forward key={JSON.stringify(rules.forward)} forward={rules.forward} save={save} />
              <Filters filters={rules.filters} save={save} />
            </>
          ) : (
            <ByHand user={user} name={name} text={text} own={own} again={script[2]} />
          )
        }
      </Await>
    </Page>
  );
}
