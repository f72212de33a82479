/* The chunk with what mail uses of the calendar and the contacts.  It is loaded after the first list. */
export { watchReminders } from './calendar/reminders.tsx';
export { AddSender } from './contacts/add_sender.tsx';
