/* import/engine/client.h - the node's connection to the program that has asked for an import. */
#ifndef IMPORT_ENGINE_CLIENT_H
#define IMPORT_ENGINE_CLIENT_H

#include "lib/base/buf.h"

struct import_client {
	/* Replaces `content` with the next frame.  Blocks.  False: the input has ended. */
	bool (*read)(void *ctx, uint8_t *type, struct buf *content);
	void (*send)(void *ctx, uint8_t type, struct view content);
	/* Shows a remark to the user. */
	void (*note)(void *ctx, const char *text);
	void *ctx;
};

#endif
