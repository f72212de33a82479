// node session.js PORT USER PASSWORD - a session as webmail has one, with ImapFlow: a line of JSON for each thing that it found.
// Ends once it is told of new mail.
import { ImapFlow } from "imapflow";

const [port, user, pass] = process.argv.slice(2);
const client = new ImapFlow({
  host: "127.0.0.1",
  port: Number(port),
  secure: true,
  tls: { rejectUnauthorized: false },
  auth: { user, pass },
  logger: false,
});
const say = (value) => console.log(JSON.stringify(value));
const byUid = { uid: true };

await client.connect();
await client.mailboxCreate("Kept/Jahr 2026 – Köln");
const mailboxes = await client.list({ statusQuery: { messages: true, unseen: true } });
say(mailboxes.map(({ path, specialUse, status }) => [path, specialUse ?? "", status.messages, status.unseen]));

await client.mailboxOpen("INBOX");
say([...client.enabled]);
const subjects = async (query) => {
  const uids = await client.search(query, byUid);
  const messages = uids.length ? await client.fetchAll(uids, { envelope: true }, byUid) : [];
  return messages.map(({ envelope }) => envelope.subject);
};
say(await subjects({ or: [{ subject: "to be" }, { body: "Köln" }], seen: false }));

const [uid] = await client.search({ subject: "with a file" }, byUid);
const { bodyStructure } = await client.fetchOne(uid, { bodyStructure: true }, byUid);
const file = await client.download(uid, bodyStructure.childNodes[1].part, byUid);
const octets = [];
for await (const chunk of file.content) octets.push(chunk);
say([file.meta.filename, Buffer.concat(octets).toString("hex")]);

await client.messageFlagsAdd(uid, ["\\Seen", "$Label1"], byUid);
const moved = await client.messageMove({ subject: "to be filed" }, "Kept/Jahr 2026 – Köln");
say([moved.destination, moved.uidMap.size]);
await client.messageDelete({ subject: "to be deleted" });
say(await subjects({ all: true }));

const told = new Promise((resolve) => client.once("exists", resolve));
const idling = client.idle();
say("waiting");
const { count, prevCount } = await told;
const news = await client.fetchOne("*", { envelope: true });
say([count - prevCount, news.envelope.subject]);
await idling;
await client.logout();
