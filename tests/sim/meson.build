sim_needs = [outbound, queue, erasure, cluster, replicate, mime, merge, mailbox, age, objstore, base]
sim_parts = static_library('sim_parts', 'bodies.c', 'clients.c', 'copies.c', 'forgotten.c', 'meeting.c', 'members.c', 'network.c', 'node.c', 'node_peers.c', 'shown.c', 'shown_lost.c', 'sim.c',
  'placed.c', 'placed_checks.c', 'placed_damage.c', 'sealed.c', 'thin.c', '../unit/seal_help.c', '../merge/private.c', '../../node/jobs/thinning_list.c',
  c_args: shown['all'])
sim = executable('sim', 'seeds.c', 'clones.c', 'large.c', 'purged.c', 'reuse.c', 'sending.c', 'snapshots.c', c_args: shown['all'], link_with: [sim_parts, tests_share, msgtrace] + sim_needs,
  dependencies: [threads, crypto, xxhash, deflate, zlib])
# the longest begin first
test('seeds', sim, args: all_seeds ? ['1', '500'] : ['1', '50'], suite: ['sim', 'seeds'], timeout: 1200, priority: 2)
test('more seeds', sim, args: all_seeds ? ['501', '1000'] : ['51', '100'], suite: ['sim', 'seeds'], timeout: 1200, priority: 2)
test('thin nodes', sim, args: ['--thin', '1', all_seeds ? '300' : '30'], suite: ['sim', 'seeds'], timeout: 1200, priority: 3)
test('a restored thin node stays online until it has caught up', sim, args: ['--thin', '5097', '5097'], suite: ['sim', 'seeds'],
  timeout: 300)
test('a body that only one thin peer has', sim, args: ['--thin', '607', '607'], suite: ['sim', 'seeds'], timeout: 300)
foreach seed : ['1190', '1262', '1290', '2046', '2062']
  test('a limited node that keeps no deleted mail, seed ' + seed, sim, args: ['--thin', seed, seed], suite: ['sim', 'seeds'], timeout: 300)
endforeach
test('an upgrade brings back no mail that was expunged just before', sim, args: ['--thin', '50681', '50681'], suite: ['sim', 'seeds'],
  timeout: 300)
test('sealed accounts', sim, args: ['--sealed', '1', all_seeds ? '40' : '4'], suite: ['sim', 'seeds'], timeout: 1200, priority: 1)
test('a second copy is converted before its ACK arrives', sim, args: ['--thin', '2045', '2045'], suite: ['sim', 'seeds'], timeout: 300)
test('an image has a refused change, whose UID is not given again', sim, args: ['--rollbacks', '372', '372'], suite: ['sim', 'seeds'],
  timeout: 300)
test('peers whose states wait do not keep a server from being fetched', sim, args: ['--sealed', '3021', '3021'], suite: ['sim', 'seeds'],
  timeout: 300)
test('the power fails as a renumbering ends', sim, args: ['--large', '8200042', '8200042'], suite: ['sim', 'seeds'], timeout: 300)
test('delayed steps bring back no mail that was forgotten meanwhile', sim, args: ['--sealed', '8300105', '8300105'],
  suite: ['sim', 'seeds'], timeout: 300)
test('mail is not forgotten as soon as it is retained', sim, args: ['--sealed', '8500361', '8500361'], suite: ['sim', 'seeds'],
  timeout: 300)
test('a crash interrupts the repair of a pack', sim, args: ['--placed', '9100010', '9100010'], suite: ['sim', 'seeds'], timeout: 300)
test('a peer is set back to a snapshot while its ACK is in flight', sim, args: ['--snapshots', '9100837', '9100837'],
  suite: ['sim', 'seeds'], timeout: 300)
test('a merge completes although the page cache keeps losing its objects', sim, args: ['--thin', '9200835', '9200835'],
  suite: ['sim', 'seeds'], timeout: 300)
test('a sweep keeps the forms of a retained state', sim, args: ['--sealed', '9300096', '9300096'], suite: ['sim', 'seeds'], timeout: 300)
test('a server that has not heard of format 4 keeps drafts for a thin node', sim, args: ['--thin', '9500001', '9500001'],
  suite: ['sim', 'seeds'], timeout: 300)
test('mail of a laptop that links late is bounced', sim, args: ['--reused', '9400205', '9400205'], suite: ['sim', 'seeds'], timeout: 300)
test('a laptop drops a move that the servers have lost', sim, args: ['--placed', '9600054', '9600054'], suite: ['sim', 'seeds'],
  timeout: 300)
test('a takeover over a stalled link', sim, args: ['--sending', '9710105', '9710105'], suite: ['sim', 'seeds'], timeout: 300)
test('a late fetch leaves no ref on a former target', sim, args: ['--placed', '3009', '3009'], suite: ['sim', 'seeds'], timeout: 300)
test('a message that a clone has expunged stays so', sim, args: ['--clones', '3044', '3044'], suite: ['sim', 'seeds'], timeout: 300)
test('placed accounts', sim, args: ['--placed', '1', all_seeds ? '25' : '6'], suite: ['sim', 'seeds'], timeout: 1200, priority: 1)
test('an only holder finds that it lacks no message', sim, args: ['--placed', '201', '201'], suite: ['sim', 'seeds'], timeout: 300)
test('an account returns from an old copy', sim, args: ['--placed', '71', '71'], suite: ['sim', 'seeds'], timeout: 300)
test('a new holder gives up on a peer that has erased the account', sim, args: ['--placed', '469', '469'], suite: ['sim', 'seeds'],
  timeout: 300)
test('an only holder assigns UIDs when the founder is lost', sim, args: ['--placed', '357', '357'], suite: ['sim', 'seeds'], timeout: 300)
test('a peer catches up while an answer waits for a UID', sim, args: ['--placed', '45', '45'], suite: ['sim', 'seeds'], timeout: 300)
test('a new move does not rely on the reading of a partial account', sim, args: ['--placed', '339', '339'], suite: ['sim', 'seeds'],
  timeout: 300)
test('an account comes back during a renumbering', sim, args: ['--placed', '700249', '700249'], suite: ['sim', 'seeds'],
  timeout: 300)
test('a substitute is on its way while a form is missing', sim, args: ['--sealed', '700232', '700232'], suite: ['sim', 'seeds'],
  timeout: 300)
test('a message that survives its expunge stays visible', sim, args: ['--thin', '700229', '700229'], suite: ['sim', 'seeds'],
  timeout: 300)
test('a move that recurs is read for again', sim, args: ['--placed', '714', '714'], suite: ['sim', 'seeds'], timeout: 300)
test('a former holder gives up on a state that is gone', sim, args: ['--placed', '373', '373'], suite: ['sim', 'seeds'],
  timeout: 300)
test('a placement that recurs with no query in between is read for again', sim, args: ['--placed', '1277', '1277'], suite: ['sim', 'seeds'],
  timeout: 300)
test('an account returns with the last merge that the server has shown', sim, args: ['--placed', '1009', '1009'], suite: ['sim', 'seeds'],
  timeout: 300)
test('large clusters', sim, args: ['--large', '1', all_seeds ? '100' : '10'], suite: ['sim', 'seeds'], timeout: 1200, priority: 1)
test('a forgotten server returns before its lane is taken', sim, args: ['--large', '30099', '30099'], suite: ['sim', 'seeds'], timeout: 300)
test('a copy is confirmed just before the power fails', sim, args: ['--large', '30457', '30457'], suite: ['sim', 'seeds'], timeout: 300)
test('reused addresses', sim, args: ['--reused', '1', all_seeds ? '60' : '8'], suite: ['sim', 'seeds'], timeout: 600)
test('a laptop erases no late mail that it has accepted itself', sim, args: ['--reused', '29', '29'], suite: ['sim', 'seeds'], timeout: 300)
test('deleted mail that reaches a purged account is erased', sim, args: ['--reused', '255', '255'], suite: ['sim', 'seeds'], timeout: 300)
test('a first state is announced if its user was added on two nodes', sim, args: ['--reused', '40292', '40292'], suite: ['sim', 'seeds'],
  timeout: 300)
test('clones', sim, args: ['--clones', '1', all_seeds ? '60' : '8'], suite: ['sim', 'seeds'], timeout: 600)
test('snapshots', sim, args: ['--snapshots', '1', all_seeds ? '150' : '18'], suite: ['sim', 'seeds'], timeout: 600)
test('two states with one name are merged', sim, args: ['--snapshots', '510', '510'], suite: ['sim', 'seeds'], timeout: 300)
test('a state that only seems to be known is no copy', sim, args: ['--snapshots', '701', '701'], suite: ['sim', 'seeds'], timeout: 300)
test('a change with a reused stamp gets a new MODSEQ', sim, args: ['--snapshots', '1392', '1392'], suite: ['sim', 'seeds'],
  timeout: 300)
test('a mailbox records removals from its first change in format 6', sim, args: ['--snapshots', '2723', '2723'], suite: ['sim', 'seeds'],
  timeout: 300)
foreach seed : ['198', '209', '289', '1011']
  test('a rollback among removals that have left no deleted mail, seed ' + seed, sim, args: ['--snapshots', seed, seed], suite: ['sim', 'seeds'],
    timeout: 300)
endforeach
test('a peer has a delivery of two messages, and is rolled back before its ACK arrives', sim,
  args: ['--rollbacks', '1100033', '1100033'], suite: ['sim', 'seeds'])
test('rollbacks', sim, args: ['--rollbacks', '1', all_seeds ? '40' : '6'], suite: ['sim', 'seeds'], timeout: 600)
scenarios = executable('scenarios', 'play.c', 'scenarios_mailboxes.c', 'scenarios_messages.c', 'scenarios_sealed.c', 'scenarios_thin.c',
  'scenarios_copies.c', 'scenarios_forgotten.c', 'scenarios_placed.c', 'scenarios_rollback.c', 'scenarios_trouble.c',
  c_args: shown['all'], link_with: [sim_parts, tests_share] + sim_needs, dependencies: [cmocka, threads, crypto, xxhash, deflate, zlib])
test('scenarios', scenarios, suite: 'sim', timeout: 300, priority: 1)
