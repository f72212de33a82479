/* A line of the audit log is refused, or fits a record and gives an entry with every member. */
#include <assert.h>

#include "admin/audit/entry.h"
#include "mailbox/record.h"
#include "tests/fuzz/fuzz.h"

#include "lib/base/banned.h"

int LLVMFuzzerTestOneInput(const uint8_t *octets, size_t len)
{
	const struct view line = view_of(octets, len);
	json_t *entry = audit_entry_read(line);

	assert(audit_entry_time_s(line) >= 0);
	assert(!entry || (json_object_size(entry) == 8 && record_may_hold(line)));
	json_decref(entry);
	return 0;
}
