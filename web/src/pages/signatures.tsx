/* The name, signature and Reply-To of each JMAP Identity (RFC 8621 6). */

import { Field, Form } from '../forms.tsx';
import { call, checkSet } from '../mail/jmap.ts';
import { useQuery } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Section } from '../page.tsx';

async function load() {
  return (await call(['Identity/get', {}]))[0].list;
}

function Identity({ one, again }) {
  const { id, name, email, textSignature, replyTo } = one;

  async function save(typed) {
    const answersTo = typed.replyTo.trim();

    checkSet(
      (
        await call([
          'Identity/set',
          {
            update: {
              [id]: {
                name: typed.name.trim(),
                textSignature: typed.textSignature.replace(/\r\n/g, '\n').trimEnd(),
                replyTo: answersTo ? [{ name: null, email: answersTo }] : null,
              },
            },
          },
        ])
      )[0],
    );
    await again();
    showToast(`Saved for ${email}.`);
  }
  return (
    <Section title={email}>
      <Form send={save} button="Save" keep label={email}>
        <Field
          label="Your name"
          name="name"
          initial={name}
          autocomplete="name"
          hint="Recipients see it next to your address."
        />
        <Field
          label="Signature"
          name="textSignature"
          lines="4"
          initial={textSignature}
          spellcheck
          hint="Added below your text."
        />
        <Field label="Reply-To" name="replyTo" type="email" initial={replyTo?.[0]?.email} hint="Default: the address above." />
      </Form>
    </Section>
  );
}

export function Signatures() {
  const all = useQuery(load);

  return (
    <Page title="Names and signatures" lead="The name and signature that webmail uses for each of your sender addresses.">
      <Await of={all}>{(list) => list.map((one) => <Identity key={one.id} one={one} again={all[2]} />)}</Await>
    </Page>
  );
}
