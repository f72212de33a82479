// node phone.js SETTINGS - a phone: it waits for news of INBOX all day, dials again when it is cut off, and has the headers of
// all folders in a file.  Commands come as lines of JSON, [name, ...words]; each is answered by {result} or {error}.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

const settings = JSON.parse(process.argv[2]);
const load = createRequire(`${settings.modules}/`);
const { ImapFlow } = await import(pathToFileURL(load.resolve("imapflow")));
const { default: nodemailer } = await import(pathToFileURL(load.resolve("nodemailer")));

const auth = { user: settings.address, pass: settings.password };
const tls = { ca: readFileSync(settings.ca) };
const byUid = { uid: true };
const DIAL_AGAIN_MS = 1000;
const READY_MS = 20_000;

// {folder: {validity, modseq, messages: {uid: {id, from, subject, seen}}}}
const kept = existsSync(settings.store) ? JSON.parse(readFileSync(settings.store)) : {};
const post = nodemailer.createTransport({ host: settings.host, port: settings.submission, requireTLS: true, auth, tls });
let phone = null;
let ready = null;

function dial() {
  const client = new ImapFlow({ host: settings.host, port: settings.imap, secure: false, doSTARTTLS: true, auth, tls,
    logger: false, qresync: true });
  phone = client;
  client.on("error", () => {}); // "close" follows
  client.on("close", () => {
    if (phone === client) setTimeout(dial, DIAL_AGAIN_MS);
  });
  client.on("expunge", ({ path, uid }) => uid && delete kept[path]?.messages[uid]);
  ready = client.connect().then(() => client.mailboxOpen("INBOX"));
  ready.catch(() => client.close());
}

// The connection, once there is one: it may have been cut off a moment ago.
async function connected() {
  for (const end = Date.now() + READY_MS; ; ) {
    try {
      await ready;
      if (phone.usable) return phone;
    } catch (error) {
      if (Date.now() > end) throw error;
    }
    if (Date.now() > end) throw new Error("no connection");
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

// Asks for what has changed since the last time.
async function sync(client, path) {
  const lock = await client.getMailboxLock(path);
  try {
    const { uidValidity, highestModseq } = client.mailbox;
    const validity = String(uidValidity);
    const old = kept[path];
    if (old && old.validity !== validity) complaints.push(`UIDVALIDITY of ${path} was ${old.validity} and is ${validity}`);
    const now = old?.validity === validity ? old : { validity, modseq: "0", messages: {} };
    kept[path] = now;
    let newest = highestModseq; // as it was when the folder was opened, which may be long ago
    const query = now.modseq === "0" ? {} : { changedSince: BigInt(now.modseq) };
    for await (const each of client.fetch("1:*", { flags: true, envelope: true, modseq: true }, { ...byUid, ...query })) {
      const { messageId, from, subject } = each.envelope;
      now.messages[each.uid] = { id: messageId, from: from?.[0]?.address, subject, seen: each.flags.has("\\Seen") };
      if (each.modseq > newest) newest = each.modseq;
    }
    now.modseq = String(newest);
  } finally {
    lock.release();
  }
}

const complaints = [];
const inbox = async (act) => {
  const client = await connected();
  const lock = await client.getMailboxLock("INBOX");
  try {
    return await act(client);
  } finally {
    lock.release();
  }
};
const commands = {
  async fetch() {
    const client = await connected();
    const paths = (await client.list()).filter(({ flags }) => !flags.has("\\Noselect")).map(({ path }) => path);
    for (const path of Object.keys(kept)) if (!paths.includes(path)) delete kept[path];
    for (const path of paths) await sync(client, path);
    writeFileSync(settings.store, JSON.stringify(kept));
    return complaints.splice(0);
  },
  news: () => Object.entries(kept.INBOX?.messages ?? {}).filter(([, { seen }]) => !seen),
  look: (uid) => inbox(async (client) => {
    for await (const _ of (await client.download(uid, undefined, byUid)).content);
    await client.messageFlagsAdd(uid, ["\\Seen"], byUid);
  }),
  flag: (uid) => inbox((client) => client.messageFlagsAdd(uid, ["\\Seen", "\\Flagged"], byUid)),
  delete: (uid) => inbox((client) => client.messageDelete(uid, byUid)),
  async file(uid, path) {
    await (await connected()).mailboxCreate(path);
    return inbox(async (client) => Boolean(await client.messageMove(uid, path, byUid)));
  },
  async remove(path) {
    return (await connected()).mailboxDelete(path);
  },
  async send({ file, ...letter }) {
    const attachments = file ? [{ filename: "Pläne.bin", path: file }] : [];
    return (await post.sendMail({ ...letter, attachments })).accepted;
  },
  sees: () => Object.values(kept).flatMap(({ messages }) => Object.values(messages).map(({ id }) => id)),
};

dial();
for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...words] = JSON.parse(line);
  try {
    console.log(JSON.stringify({ result: (await commands[name](...words)) ?? null }));
  } catch (error) {
    console.log(JSON.stringify({ error: `${name}: ${error.message} ${error.responseText ?? ""}` }));
  }
}
process.exit(0);
