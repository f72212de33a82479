/* mime/cache_check.c - walks the pages of an LMDB file (data format 1), with plain reads.
 *
 * Pages 0 and 1 are meta pages; the one with the higher transaction counts.  It names the roots of two B+trees: the
 * free list, whose values are lists of page numbers, and the data.  A branch or leaf page has an array of 16-bit
 * offsets behind its header, up to `lower`, and nodes from `upper` to its end.  A long value lies in a run of overflow
 * pages.  Numbers are as wide, and in the byte order, as on this machine. */
#include "mime/cache_check.h"

#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/buf.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define MAGIC           0xBEEFC0DEu
#define PAGE_LEN_MAX    32768u
#define DEPTH_MAX       32u
#define NO_PAGE         SIZE_MAX
#define UNWRITTEN_MAX   65536u /* pages behind the end of the file: allocated, and freed before they were written */
#define KEYS_ARE_NUMBER 0x08u  /* the only flag of the free list that LMDB acts on */

enum { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_OVERFLOW = 4, PAGE_META = 8 };
enum { NODE_OVERFLOWS = 1 };
enum { TREE_FREE, TREE_DATA, TREES };

struct lmdb_page {
	size_t number;
	uint16_t unused, flags;
	union {
		struct {
			uint16_t lower, upper;
		};
		uint32_t run; /* overflow: pages */
	};
};

struct lmdb_meta {
	struct lmdb_page page;
	uint32_t magic, version;
	size_t address, map_len;
	struct lmdb_tree {
		uint32_t page_len; /* in the free list's */
		uint16_t flags, depth;
		size_t branches, leaves, overflows, entries, root;
	} trees[TREES];
	size_t last_page, transaction;
};

struct lmdb_node {
	uint32_t len;   /* leaf: of the value; branch: the child's number, … */
	uint16_t flags; /* … and its bits from 32 on */
	uint16_t key_len;
};

struct page_walk {
	int fd;
	size_t page_len, last_page;
	uint8_t *claimed; /* a bit for each page */
	unsigned tree;
	size_t key_len;
	struct buf last_key;
};

static bool read_at(int fd, void *to, size_t len, size_t at)
{
	return pread(fd, to, len, (off_t)at) == (ssize_t)len;
}

static size_t page_len_here(void)
{
	size_t len = (size_t)sysconf(_SC_PAGESIZE);

	return len < PAGE_LEN_MAX ? len : PAGE_LEN_MAX;
}

/* Meta pages. ------------------------------------------------------------------------------------------------------ */

static bool read_meta(int fd, size_t number, size_t file_pages, struct lmdb_meta *m)
{
	return read_at(fd, m, sizeof(*m), number * page_len_here()) && m->page.flags == PAGE_META &&
	       m->magic == MAGIC && m->version == 1 && m->address == 0 &&
	       m->trees[TREE_FREE].page_len == page_len_here() && m->trees[TREE_FREE].flags == KEYS_ARE_NUMBER &&
	       m->trees[TREE_DATA].flags == 0 && m->last_page >= 1 && m->last_page < file_pages + UNWRITTEN_MAX;
}

/* Transactions write the two in turn. */
static bool read_newest_meta(int fd, struct lmdb_meta *out)
{
	struct lmdb_meta m[2];
	struct stat st;
	size_t newer;

	if (fstat(fd, &st) != 0)
		return false;
	for (size_t i = 0; i < 2; i++)
		if (!read_meta(fd, i, (size_t)st.st_size / page_len_here(), &m[i]))
			return false;
	newer = m[1].transaction > m[0].transaction;
	*out = m[newer];
	return out->transaction % 2 == newer && out->transaction - m[!newer].transaction <= 1;
}

bool cache_check_header(int fd)
{
	struct lmdb_meta m;

	return read_newest_meta(fd, &m);
}

/* Trees. ----------------------------------------------------------------------------------------------------------- */

/* False: the page is outside the file, or in use already. */
static bool claim(struct page_walk *w, size_t number)
{
	if (number < 2 || number > w->last_page || w->claimed[number / 8] >> number % 8 & 1)
		return false;
	w->claimed[number / 8] |= (uint8_t)(1u << number % 8);
	return true;
}

static size_t number_at(struct view v, size_t i)
{
	size_t number;

	memcpy(&number, v.at + i * sizeof(number), sizeof(number));
	return number;
}

/* A count, then that many page numbers, the largest first. */
static bool check_free_pages(struct page_walk *w, struct view list)
{
	size_t room = list.len / sizeof(size_t), above = SIZE_MAX;

	if (room == 0 || number_at(list, 0) >= room)
		return false;
	for (size_t i = 1; i <= number_at(list, 0); above = number_at(list, i++))
		if (number_at(list, i) >= above || !claim(w, number_at(list, i)))
			return false;
	return true;
}

static bool check_overflow(struct page_walk *w, size_t first, size_t len)
{
	struct lmdb_page page;
	uint8_t *value;
	bool sound = claim(w, first) && read_at(w->fd, &page, sizeof(page), first * w->page_len) &&
		     page.number == first && page.flags == PAGE_OVERFLOW &&
		     page.run > (sizeof(page) - 1 + (uint64_t)len) / w->page_len;

	for (size_t i = 1; sound && i < page.run; i++)
		sound = claim(w, first + i);
	if (!sound || w->tree == TREE_DATA)
		return sound;
	value = mem_alloc(len + 1);
	sound = read_at(w->fd, value, len, first * w->page_len + sizeof(page)) &&
		check_free_pages(w, view_of(value, len));
	mem_free(value);
	return sound;
}

static bool key_ascends(struct page_walk *w, struct view key)
{
	struct view last = buf_view(&w->last_key);
	bool ascends = last.len == 0 ||
		       (w->tree == TREE_FREE ? number_at(last, 0) < number_at(key, 0) : view_compare(last, key) < 0);

	buf_clear(&w->last_key);
	buf_put(&w->last_key, key);
	return ascends;
}

/* Returns the bytes that a node takes up; 0 if it is damaged.  `rest` follows its header. */
static size_t check_leaf_node(struct page_walk *w, const struct lmdb_node *node, struct view rest)
{
	size_t stored = node->flags == NODE_OVERFLOWS ? sizeof(size_t) : node->len;
	struct view value = view_sub(rest, node->key_len, stored);

	if (node->flags > NODE_OVERFLOWS || node->key_len != w->key_len || rest.len < w->key_len ||
	    value.len < stored || !key_ascends(w, view_sub(rest, 0, w->key_len)))
		return 0;
	if (node->flags == NODE_OVERFLOWS ? !check_overflow(w, number_at(value, 0), node->len)
					  : w->tree == TREE_FREE && !check_free_pages(w, value))
		return 0;
	return sizeof(*node) + node->key_len + stored;
}

static bool check_page(struct page_walk *w, size_t number, unsigned height);

/* NOLINTBEGIN(misc-no-recursion): DEPTH_MAX bounds it */

/* The same.  The first node of a page needs no key. */
static size_t check_branch_node(struct page_walk *w, const struct lmdb_node *node, bool first, unsigned height)
{
	if (node->key_len != w->key_len && !(first && node->key_len == 0))
		return 0;
	return check_page(w, (size_t)((uint64_t)node->flags << 32 | node->len), height - 1)
		       ? sizeof(*node) + node->key_len
		       : 0;
}

/* The nodes must fill the page from `upper` on exactly: LMDB moves them by these numbers. */
static bool check_nodes(struct page_walk *w, const struct lmdb_page *page, struct view bytes, unsigned height)
{
	size_t filled = 0;

	for (size_t slot = sizeof(*page); slot < page->lower; slot += sizeof(uint16_t)) {
		struct lmdb_node node;
		uint16_t at;
		size_t len;

		memcpy(&at, bytes.at + slot, sizeof(at));
		if (at < page->upper || at % 2 || at + sizeof(node) > bytes.len)
			return false;
		memcpy(&node, bytes.at + at, sizeof(node));
		len = height == 1 ? check_leaf_node(w, &node, view_from(bytes, at + sizeof(node)))
				  : check_branch_node(w, &node, slot == sizeof(*page), height);
		if (len == 0 || at + len > bytes.len)
			return false;
		filled += len + len % 2;
	}
	return filled == bytes.len - page->upper;
}

/* Leaves have height 1. */
static bool check_page(struct page_walk *w, size_t number, unsigned height)
{
	uint8_t *bytes = mem_zalloc(w->page_len);
	bool sound = claim(w, number) && read_at(w->fd, bytes, w->page_len, number * w->page_len);
	struct lmdb_page page;

	memcpy(&page, bytes, sizeof(page));
	sound = sound && page.number == number && page.flags == (height == 1 ? PAGE_LEAF : PAGE_BRANCH) &&
		page.lower > sizeof(page) && page.lower % 2 == 0 && page.lower <= page.upper &&
		page.upper <= w->page_len && check_nodes(w, &page, view_of(bytes, w->page_len), height);
	mem_free(bytes);
	return sound;
}

/* NOLINTEND(misc-no-recursion) */

static bool check_tree(struct page_walk *w, const struct lmdb_meta *m, unsigned tree, size_t key_len)
{
	const struct lmdb_tree *t = &m->trees[tree];

	w->tree = tree;
	w->key_len = key_len;
	buf_clear(&w->last_key);
	if (t->root == NO_PAGE)
		return t->depth == 0;
	return t->depth >= 1 && t->depth <= DEPTH_MAX && check_page(w, t->root, t->depth);
}

bool cache_check_pages(int fd, size_t key_len)
{
	struct page_walk w = { .fd = fd, .page_len = page_len_here() };
	struct lmdb_meta m;
	bool sound;

	if (!read_newest_meta(fd, &m))
		return false;
	w.last_page = m.last_page;
	w.claimed = mem_zalloc(m.last_page / 8 + 1);
	buf_init(&w.last_key, w.page_len);
	sound = check_tree(&w, &m, TREE_FREE, sizeof(size_t)) && check_tree(&w, &m, TREE_DATA, key_len);
	buf_finish(&w.last_key);
	mem_free(w.claimed);
	return sound;
}
