"""User actions in Thunderbird's calendars and address books, as scripts for marionette.py; each begins with HELPERS."""

SETTINGS = {"signon.rememberSignons": True, "signon.autofillForms": True}  # as by default, but not under Marionette
HELPERS = """\
const { cal } = ChromeUtils.importESModule("resource:///modules/calendar/calUtils.sys.mjs");
const { CalEvent } = ChromeUtils.importESModule("resource:///modules/CalEvent.sys.mjs");
const { CalTodo } = ChromeUtils.importESModule("resource:///modules/CalTodo.sys.mjs");
const { CardDAVDirectory } = ChromeUtils.importESModule("resource:///modules/CardDAVDirectory.sys.mjs");
const { MailServices } = ChromeUtils.importESModule("resource:///modules/MailServices.sys.mjs");
const [path, ...words] = arguments;
const isAt = (url) => decodeURIComponent(url).endsWith(path);
const calendar = cal.manager.getCalendars().find((each) => isAt(each.uri.spec));
const book = MailServices.ab.directories.find((each) => isAt(each.getStringValue("carddav.url", "")));
const cardOf = (name) => book.childCards.find((each) => each.displayName == name);
"""
# It would look up the SRV and MX records of 127.0.0.1 first, and no request may leave this machine.
DISCOVER = """\
const { DNS } = ChromeUtils.importESModule("resource:///modules/DNS.sys.mjs");
const { CardDAVUtils } = ChromeUtils.importESModule("resource:///modules/CardDAVUtils.sys.mjs");
const [url, user, password] = words;
DNS.srv = DNS.mx = async () => [];
const provider = cal.provider.providers.get("caldav");
const found = [];
for (const each of await provider.detectCalendars(user, password, url, true)) {
  each.setProperty("cache.enabled", true);
  cal.manager.registerCalendar(each);
  found.push([each.uri.spec, each.name, each.readOnly]);
}
for (const each of await CardDAVUtils.detectAddressBooks(user, password, url, false, true)) {
  found.push([each.url.href, each.name, (await each.create()).readOnly]);
}
return found;
"""
ITEMS = """\
calendar.refresh();
const { ITEM_FILTER_TYPE_ALL, ITEM_FILTER_COMPLETED_ALL } = Ci.calICalendar;
const items = await calendar.getItemsAsArray(ITEM_FILTER_TYPE_ALL | ITEM_FILTER_COMPLETED_ALL, 0, null, null);
return items.map((each) => each.title);
"""
ITEM_TEXT = "return (await calendar.getItem(words[0])).icalString"
ADD_ITEM = 'await calendar.addItem(new (words[0].includes("VTODO") ? CalTodo : CalEvent)(words[0]))'
RENAME_ITEM = """\
const old = await calendar.getItem(words[0]);
await calendar.modifyItem(Object.assign(old.clone(), { title: words[1] }), old);
"""
DELETE_ITEM = "await calendar.deleteItem(await calendar.getItem(words[0]))"
CARDS = "return book.childCards.map((each) => [each.displayName, each.primaryEmail])"
SYNC_CARDS = "await CardDAVDirectory.forFile(book.fileName).syncWithServer()"
ADD_CARD = """\
const { VCardUtils } = ChromeUtils.importESModule("resource:///modules/VCardUtils.sys.mjs");
book.addCard(VCardUtils.vCardToAbCard(words[0]));
"""
RENAME_CARD = "book.modifyCard(Object.assign(cardOf(words[0]), { displayName: words[1] }))"
DELETE_CARD = "book.deleteCards([cardOf(words[0])])"
