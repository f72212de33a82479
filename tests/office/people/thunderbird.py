"""A user who has Thunderbird open all day, sends large files, and keeps revising messages, saving a draft each time."""

import email.utils
import pathlib

from nodes import until
from people.person import Letter, Person, Trouble
from support.marionette import Marionette
from support.thunderbird import HELPERS, SET_UP

SETTINGS = {"mailnews.message_warning_size": 0}  # "Do you really want to send so much?"  Yes.
TRUST = """\
const [certificate] = arguments;
Cc["@mozilla.org/security/x509certdb;1"].getService(Ci.nsIX509CertDB).addCertFromBase64(certificate, "C,,");
"""
SENDING = """\
const [host, port, user, password] = arguments;
const { MailServices } = ChromeUtils.importESModule("resource:///modules/MailServices.sys.mjs");
const post = MailServices.outgoingServer.createServer("smtp").QueryInterface(Ci.nsISmtpServer);
post.hostname = host;
post.port = port;
post.username = user;
post.password = password;
post.socketType = Ci.nsMsgSocketType.alwaysSTARTTLS;
post.authMethod = Ci.nsMsgAuthMethod.passwordCleartext;
MailServices.accounts.allIdentities[0].smtpServerKey = post.key;
"""
FETCH = """\
// While it updates a folder by itself, as news come, it forgets who else wants that: then its own update does.
const late = () => new Promise((resolve) => setTimeout(resolve, 5000));
const update = (each) => new Promise((resolve, reject) => each.updateFolderWithListener(null, {
  OnStartRunningUrl() {},
  OnStopRunningUrl: (_, status) => Components.isSuccessCode(status) ? resolve() : reject(new Error(`${each.name}: ${status}`)),
}));
if (!arguments.length) server.performExpand(null);
for (const each of folders)
  if (!each.noSelect && (!arguments.length || arguments.includes(each.onlineName))) await Promise.race([update(each), late()]);
"""
LETTERS = """\
return folders.flatMap((each) => each.noSelect ? [] : [...each.messages].map((head) =>
    [each.onlineName, head.messageKey, `<${head.messageId}>`, head.mime2DecodedAuthor, head.mime2DecodedSubject, head.isRead]));
"""
ON_ONE = "const head = inbox.GetMessageHeader(arguments[0]);"
LOOK = ON_ONE + """\
const { MsgHdrToMimeMessage } = ChromeUtils.importESModule("resource:///modules/gloda/MimeMessage.sys.mjs");
await new Promise((resolve) => MsgHdrToMimeMessage(head, null, resolve, true));
inbox.markMessagesRead([head], true);
"""
FLAG = ON_ONE + "inbox.markMessagesFlagged([head], true);"
FILE = ON_ONE + """\
await new Promise((resolve) => MailServices.copy.copyMessages(inbox, [head], folder(arguments[1]), true,
    { onStartCopy() {}, onProgress() {}, setMessageKey() {}, getMessageId() {}, onStopCopy: resolve }, null, false));
"""
DELETE = ON_ONE + "inbox.deleteMessages([head], null, false, false, null, false);"
MAKE_FOLDER = """\
if (!folder(arguments[0])) server.rootFolder.createSubfolder(arguments[0], null);
"""
HAS_FOLDER = "return Boolean(folder(arguments[0]))"
WRITE = """\
const [mode, letter, file] = arguments;
const identity = MailServices.accounts.allIdentities[0];
const fields = Cc["@mozilla.org/messengercompose/composefields;1"].createInstance(Ci.nsIMsgCompFields);
Object.assign(fields, letter);
if (file) {
  const attachment = Cc["@mozilla.org/messengercompose/attachment;1"].createInstance(Ci.nsIMsgAttachment);
  attachment.url = PathUtils.toFileURI(file);
  fields.addAttachment(attachment);
}
const send = Cc["@mozilla.org/messengercompose/send;1"].createInstance(Ci.nsIMsgSend);
const status = await new Promise((resolve) => send.createAndSendMessage(null, identity, "", fields, false, false,
    Ci.nsIMsgSend[mode], null, "text/plain", letter.body, null, null, {
  QueryInterface: ChromeUtils.generateQI(["nsIMsgSendListener", "nsIMsgCopyServiceListener"]),
  onStartSending() {}, onProgress() {}, onStatus() {}, onGetDraftFolderURI() {}, onTransportSecurityError() {},
  onSendNotPerformed: (_, status) => resolve(status),
  onStopSending: (_, status) => (Components.isSuccessCode(status) ? null : resolve(status)),
  onStartCopy() {}, setMessageKey() {}, getMessageId() {}, onStopCopy: resolve,
}, "", "", Ci.nsIMsgCompType.New));
return Components.isSuccessCode(status) ? "" : `0x${(status >>> 0).toString(16)}`;
"""
DROP_DRAFTS = """\
const drafts = folder("Drafts");
const old = [...drafts.messages].filter((head) => head.mime2DecodedSubject == arguments[0]).slice(0, -1);
if (old.length) drafts.deleteMessages(old, null, true, false, null, false);
"""
PLACE = "Räume"
BIG_OCTETS = 25 << 20


class Thunderbird(Person):
    programs = ("thunderbird",)

    def begin(self):
        self.program = self.stack.enter_context(Marionette("thunderbird", self.folder / "profile", **SETTINGS))
        pem = pathlib.Path(self.at.ca).read_text().split("-----")[2]
        self.program.run(TRUST, "".join(pem.split()))
        self.program.run(SET_UP, self.at.host, self.at.imap, "alwaysSTARTTLS", self.address, self.password)
        self.program.run(SENDING, self.at.host, self.at.submission, self.address, self.password)

    def do(self, script, *words):
        try:
            return self.program.run(HELPERS + script, *words)
        except AssertionError as error:
            raise Trouble(f"thunderbird: {error}") from None

    def fetch(self):
        self.do(FETCH)

    def news(self):
        return [Letter(key, message_id, email.utils.parseaddr(author)[1], subject)
                for folder, key, message_id, author, subject, is_read in self.do(LETTERS) if folder == "INBOX" and not is_read]

    def look_at(self, letter):
        self.do(LOOK, letter.where)

    def flag(self, letter):
        self.do(LOOK + FLAG.removeprefix(ON_ONE), letter.where)

    def file(self, letter):
        self.do(MAKE_FOLDER, PLACE)
        until("the folder is there", lambda: self.do(HAS_FOLDER, PLACE))
        self.do(FILE, letter.where, PLACE)

    def delete(self, letter):
        self.do(DELETE, letter.where)

    def write(self, mode, letter, file=""):
        if wrong := self.do(WRITE, mode, letter, file):
            raise Trouble(f"thunderbird: {mode}: {wrong}")

    def send(self, to, subject, text, answers=None, file=None):
        message_id, _ = self.letter(to, subject, text, answers)
        letter = {"from": self.address, "to": ", ".join(to), "subject": subject, "messageId": message_id, "body": text}
        if answers:
            letter["references"] = answers.id
        path = self.folder / "Pläne für März.bin"
        if file:
            path.write_bytes(file)
        self.write("nsMsgDeliverNow", letter, str(path) if file else "")
        self.handed[message_id] = to

    def oddities(self):
        return {2: self.send_plans, 3: self.change_their_mind}

    def send_plans(self):
        self.send([self.chance.choice(self.colleagues)], "Pläne", "Anbei.\n", file=self.chance.randbytes(BIG_OCTETS))

    def change_their_mind(self):
        """Each draft replaces the previous one."""
        for number in range(10):
            letter = {"from": self.address, "to": self.colleagues[0], "subject": "Kündigung", "body": f"Ich {number}\n"}
            self.write("nsMsgSaveAsDraft", letter)
            self.do(FETCH, "Drafts")
            self.do(DROP_DRAFTS, "Kündigung")

    def sees(self):
        return [message_id for _, _, message_id, *_ in self.do(LETTERS)]
