/* A message that is being written. */
import type { Importance } from '../importance.ts';
import type { Address, Id } from '../types.ts';

export interface ThreadRef {
  accountId: Id;
  thread: Id;
}

export interface EmailRef {
  accountId: Id;
  id: Id;
}

/* A message that gets the keyword when a response to it is sent. */
export interface Answered extends EmailRef {
  keyword: '$answered' | '$forwarded';
}

export interface DraftFile {
  id: string;
  name: string | null;
  type: string;
  size: number;
  contentType?: string; // as in MailFile
  cid?: string | null;
  location?: string | null;
  isInline?: boolean; // an image of the HTML, which is sent only while the HTML shows it
  blobId?: Id; // in the draft's account; undefined: not there yet
  blob?: Blob; // the content, if the browser has it
  source?: { accountId: Id; blobId: Id }; // the blob that it was taken from
  progress?: number; // of its upload, from 0 to 1
  error?: string;
}

export interface Body {
  text: string; // unused if there is HTML
  html?: string; // a fragment that import_html.ts has cleaned; undefined: the message is plain text
}

/* What a message says, and to whom. */
export interface Content extends Body {
  accountId: Id; // stores and sends it
  identityId?: Id;
  from?: Address; // overrides the identity's
  replyTo?: Address[] | null; // likewise
  to: Address[];
  cc: Address[];
  bcc: Address[];
  subject: string;
  inReplyTo?: string[] | null;
  references?: string[] | null;
  forwardedId?: string[] | null; // the Message-ID of the message that it forwards
  files: DraftFile[];
  messageId: string;
  importance?: Importance;
  wantsReceipt?: boolean;
}

export interface SendError {
  text: string;
  recipients: string[]; // those that were refused
}

export interface Draft extends Content {
  id: string;
  user: string;
  state: 'open' | 'closing' | 'sending' | 'sent';
  place?: ThreadRef; // the conversation that shows its composer
  isMinimized?: boolean;
  answers?: Answered; // a resumed draft names it only in its header
  redirect?: { sender: Address; replyTo: Address[] }; // the Reply-To of the answered message is not its sender
  onlyRecipient?: Address; // "Reply all" was used on the user's own reply, which went to nobody else

  revision: number; // counts the user's changes
  savedRevision: number;
  stored?: EmailRef; // the version on the node
  attempt?: { revision: number; accountId: Id; email: object; fileIds: string[] }; // a save that has had no response
  saveError?: string;
  fileError?: string; // why files were not added
  begunAt?: string; // when it was opened, or when the resumed version was stored
  isSentElsewhere?: boolean;
  cancelledIds?: string[]; // the Message-IDs of its cancelled submissions, which may linger in Outbox

  until?: string; // the scheduled time
  isSubmitted?: boolean; // a node may have accepted it
  submission?: Id;
  sendError?: SendError; // shown until the user dismisses it or sends again
}

export type NewMessage = Partial<Pick<Content, 'accountId' | 'to' | 'cc' | 'bcc' | 'subject' | 'text' | 'inReplyTo'>>;
