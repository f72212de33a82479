// node session.js URL USER PASSWORD - reads a command a line, as JSON, and answers each with a line of JSON.
import { createInterface } from "node:readline";
import { DAVClient } from "tsdav";

const [serverUrl, username, password] = process.argv.slice(2);

async function logIn(defaultAccountType) {
  const client = new DAVClient({ serverUrl, credentials: { username, password }, authMethod: "Basic", defaultAccountType });
  await client.login();
  return client;
}

const [caldav, carddav] = [await logIn("caldav"), await logIn("carddav")];
const pathOf = (each) => decodeURIComponent(new URL(each.url, serverUrl).pathname);
const copies = new Map();
for (const each of await caldav.fetchCalendars()) {
  copies.set(pathOf(each), { ...each, objectMultiGet: caldav.calendarMultiGet.bind(caldav) });
}
for (const each of await carddav.fetchAddressBooks()) {
  copies.set(pathOf(each), { ...each, objectMultiGet: carddav.addressBookMultiGet.bind(carddav) });
}
const isCard = (name) => name.endsWith(".vcf");
const objectOf = (path, name) => copies.get(path).objects.find((each) => pathOf(each) === path + name);

const commands = {
  list: () => Object.fromEntries([...copies].map(([path, each]) => [path, each.displayName])),
  async sync(path) {
    const old = copies.get(path);
    const client = path.startsWith("/dav/contacts/") ? carddav : caldav;
    const collection = old.objects ? old : { ...old, objects: [], syncToken: undefined };
    copies.set(path, await client.smartCollectionSync({ collection, method: "webdav" }));
    return Object.fromEntries(copies.get(path).objects.map((each) => [pathOf(each).slice(path.length), each.data]));
  },
  async create(path, filename, text) {
    const answer = isCard(filename)
      ? carddav.createVCard({ addressBook: copies.get(path), filename, vCardString: text })
      : caldav.createCalendarObject({ calendar: copies.get(path), filename, iCalString: text });
    return (await answer).status;
  },
  async update(path, name, data) {
    const object = { ...objectOf(path, name), url: new URL(path + name, serverUrl).href, data };
    const answer = isCard(name) ? carddav.updateVCard({ vCard: object }) : caldav.updateCalendarObject({ calendarObject: object });
    return (await answer).status;
  },
  async remove(path, name) {
    const { etag } = objectOf(path, name);
    return (await caldav.deleteObject({ url: new URL(path + name, serverUrl).href, etag })).status;
  },
  async between(path, start, end) {
    const found = await caldav.fetchCalendarObjects({ calendar: copies.get(path), timeRange: { start, end }, expand: true });
    return found.map((each) => each.data);
  },
  cards: async (path) => (await carddav.fetchVCards({ addressBook: copies.get(path) })).map((each) => each.data),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...words] = JSON.parse(line);
  console.log(JSON.stringify(await commands[name](...words)));
}
