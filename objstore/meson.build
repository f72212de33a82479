objstore = static_library('objstore', 'change.c', 'collect.c', 'collect_segments.c', 'commit.c', 'damage.c', 'disk.c', 'disk_reserved.c', 'each_object.c', 'erase.c', 'fsck.c', 'git.c', 'history.c', 'index.c', 'journal.c',
  'housekeeper.c', 'mark.c', 'mend.c', 'merge.c', 'oid.c', 'oid_set.c', 'pack_delta.c', 'pack_index.c', 'pack_read.c', 'pack_scan.c', 'pack_stream.c', 'pack_write.c',
  'packed_refs.c', 'pins.c', 'refs.c', 'reserve.c', 'restore.c', 'segment.c', 'spares.c', 'stock_git.c', 'store.c',
  implicit_include_directories: false, c_args: shown['objstore'],
  dependencies: [threads, crypto, xxhash, deflate, zlib], link_with: base)
