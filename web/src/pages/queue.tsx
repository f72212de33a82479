/* The outbound queue. */
import { useEffect, useState } from 'preact/hooks';
import { showDialog } from '../dialog.tsx';
import { relativeTime } from '../format.ts';
import { ActionButton } from '../forms.tsx';
import { plural } from '../i18n.ts';
import { read, run, useCommand } from '../node.ts';
import { showToast } from '../notices.tsx';
import { Await, Page, Row, Rows } from '../page.tsx';

const SHOWN = 50;

/* Returns { id: subject }.  `queue list` has no subjects, so this runs `queue show`. */
function useSubjects(ids) {
  const [subjects, setSubjects] = useState({});
  const words = ids.join(' ');

  useEffect(() => {
    if (!words) return;
    read(['queue', 'show', ...words.split(' ')])
      .then((all) => setSubjects(Object.fromEntries([all].flat().map(({ id, subject }) => [id, subject]))))
      .catch(() => {}); // a message may have been delivered since; the list works without subjects
  }, [words]);
  return subjects;
}

function Waiting({ id, from, to, created, subject, again }) {
  async function wish(word, done) {
    await run(['queue', word, id]);
    await again();
    showToast(done);
  }
  async function drop() {
    const yes = await showDialog({
      title: 'Drop this message?',
      yes: 'Drop',
      text: `“${subject ?? ''}” will be removed from the queue. The sender is not notified.`,
    });

    if (yes) await wish('drop', 'Message dropped.');
  }
  return (
    <Row
      title={subject || 'No subject'}
      note={
        <>
          from {from || 'this server'}, {relativeTime(created)}
          <ul class="why">
            {to.map((one) => (
              <li key={one.address}>
                to {one.address}: {one.text}
              </li>
            ))}
          </ul>
        </>
      }
    >
      <ActionButton work={() => wish('retry', 'Retrying now.')} about={subject}>
        Retry now
      </ActionButton>
      {to.some(({ state }) => state === 'waits') && (
        <ActionButton work={() => wish('hold', 'The message is on hold until you retry it.')} about={subject}>
          Hold
        </ActionButton>
      )}
      <ActionButton work={drop} kind="danger" about={subject}>
        Drop…
      </ActionButton>
    </Row>
  );
}

export function Queue() {
  const queue = useCommand('queue', 'list');
  const shown = (queue[0] ?? []).slice(0, SHOWN);
  const subjects = useSubjects(shown.map(({ id }) => id));

  async function retryAll() {
    await run(['queue', 'retry']);
    await queue[2]();
    showToast('Retrying all messages now.');
  }
  return (
    <Page
      title="Queue"
      lead="Outbound mail that has not been delivered yet. Delivery is retried automatically for several days."
    >
      <Await of={queue}>
        {(all) => (
          <>
            <Rows label="Queue" none="The queue is empty.">
              {shown.map((one) => (
                <Waiting key={one.id} {...one} subject={subjects[one.id]} again={queue[2]} />
              ))}
            </Rows>
            {all.length > SHOWN && (
              <p class="quiet">{plural('{n} more message', '{n} more messages', all.length - SHOWN)} not shown here.</p>
            )}
            {all.length > 1 && <ActionButton work={retryAll}>Retry all now</ActionButton>}
          </>
        )}
      </Await>
    </Page>
  );
}
