/* lib/base/version.h - identifies the build. The script lib/base/describe generates both strings at build time. */
#ifndef LIB_BASE_VERSION_H
#define LIB_BASE_VERSION_H

/* The release and the time of its last commit in UTC, "0.2.0+20261226.1430": it grows with every commit. */
extern const char version_name[];
/* The commit's abbreviated id, with "-modified" if the sources differ from it; "unknown" without git's help. */
extern const char version_commit[];
/* The day on which the portable program was linked, "2026-12-26".  Other programs lack it: its address is NULL. */
[[gnu::weak]] extern const char version_linked[];

#endif
