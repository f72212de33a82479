/* import/engine/resume.h - tracks the messages that an interrupted import received, so that the next import need not
 * fetch them again. */
#ifndef IMPORT_ENGINE_RESUME_H
#define IMPORT_ENGINE_RESUME_H

#include "import/engine/account.h"

/* Stores the messages that remain from an interrupted import, as if just received.  Call it after import_compare. */
enum fail import_resume_load(struct import *i, struct failure *why);
/* Records the received messages when the import of the current mailbox ends before they are added to it. */
void import_resume_save(struct import *i);
/* Removes the resume record once the mailbox has been imported. */
enum fail import_resume_remove(struct import *i, struct failure *why);

#endif
