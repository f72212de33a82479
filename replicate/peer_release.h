/* replicate/peer_release.h - whether a peer's release can link with this node's, as its HELLO shows. */
#ifndef REPLICATE_PEER_RELEASE_H
#define REPLICATE_PEER_RELEASE_H

enum peer_release {
	PEER_IS_COMPATIBLE, /* or it has not greeted */
	PEER_IS_OUTDATED,   /* its protocol or format is older: it must be upgraded */
	PEER_IS_TOO_NEW,    /* this node must be upgraded */
};

#endif
