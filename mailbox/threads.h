/* mailbox/threads.h - the name of the table of thread ids, which mime/thread_table.h reads and writes. */
#ifndef MAILBOX_THREADS_H
#define MAILBOX_THREADS_H

#define THREADS_TABLE VIEW(".threads")

#endif
