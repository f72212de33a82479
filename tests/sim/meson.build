sim_needs = [outbound, queue, erasure, cluster, replicate, mime, merge, mailbox, age, objstore, base]
sim_parts = static_library('sim_parts', 'bodies.c', 'clients.c', 'copies.c', 'forgotten.c', 'meeting.c', 'members.c', 'network.c', 'node.c', 'node_peers.c', 'shown.c', 'shown_lost.c', 'sim.c',
  'placed.c', 'placed_checks.c', 'placed_damage.c', 'sealed.c', 'thin.c', 'within.c', '../unit/seal_help.c', '../merge/private.c', '../../node/jobs/thinning_list.c',
  c_args: shown['all'])
sim = executable('sim', 'seeds.c', 'clones.c', 'large.c', 'purged.c', 'reuse.c', 'sending.c', 'snapshots.c', c_args: shown['all'], link_with: [sim_parts, tests_share, msgtrace] + sim_needs,
  dependencies: [threads, crypto, xxhash, deflate, zlib])
process_test_tools += sim
# Seeds that have found a fault.  The ranges of seeds are in tests/runner/seeds.py.
pinned = [
  ['--clones', '3044', 'a message that a clone has expunged stays so'],
  ['--large', '30099', 'a forgotten server returns before its lane is taken'],
  ['--large', '30457', 'a copy is confirmed just before the power fails'],
  ['--large', '8200042', 'the power fails as a renumbering ends'],
  ['--placed', '45', 'a peer catches up while an answer waits for a UID'],
  ['--placed', '71', 'an account returns from an old copy'],
  ['--placed', '201', 'an only holder finds that it lacks no message'],
  ['--placed', '339', 'a new move does not rely on the reading of a partial account'],
  ['--placed', '357', 'an only holder assigns UIDs when the founder is lost'],
  ['--placed', '373', 'a former holder gives up on a state that is gone'],
  ['--placed', '469', 'a new holder gives up on a peer that has erased the account'],
  ['--placed', '714', 'a move that recurs is read for again'],
  ['--placed', '1009', 'an account returns with the last merge that the server has shown'],
  ['--placed', '1277', 'a placement that recurs with no query in between is read for again'],
  ['--placed', '3009', 'a late fetch leaves no ref on a former target'],
  ['--placed', '700249', 'an account comes back during a renumbering'],
  ['--placed', '9100010', 'a crash interrupts the repair of a pack'],
  ['--placed', '9600054', 'a laptop drops a move that the servers have lost'],
  ['--reused', '29', 'a laptop erases no late mail that it has accepted itself'],
  ['--reused', '255', 'deleted mail that reaches a purged account is erased'],
  ['--reused', '40292', 'a first state is announced if its user was added on two nodes'],
  ['--reused', '9400205', 'mail of a laptop that links late is bounced'],
  ['--reused', '9880106', 'a copy of late mail that is erased everywhere holds up no purge'],
  ['--rollbacks', '372', 'an image has a refused change, whose UID is not given again'],
  ['--rollbacks', '1100033', 'a peer has a delivery of two messages, and is rolled back before its ACK arrives'],
  ['--sealed', '3021', 'peers whose states wait do not keep a server from being fetched'],
  ['--sealed', '700232', 'a substitute is on its way while a form is missing'],
  ['--sealed', '9300096', 'a sweep keeps the forms of a retained state'],
  ['--sending', '9710105', 'a takeover over a stalled link'],
  ['--snapshots', '198', 'a rollback among removals that have left no deleted mail'],
  ['--snapshots', '244', 'a run that counts as folded leaves its mail as deleted mail'],
  ['--snapshots', '289', 'a rollback among removals that have left no deleted mail'],
  ['--snapshots', '510', 'two states with one name are merged'],
  ['--snapshots', '1011', 'a rollback among removals that have left no deleted mail'],
  ['--snapshots', '1392', 'a change with a reused stamp gets a new MODSEQ'],
  ['--snapshots', '9100837', 'a peer is set back to a snapshot while its ACK is in flight'],
  ['--thin', '607', 'a body that only one thin peer has'],
  ['--thin', '1190', 'a limited node that keeps no deleted mail'],
  ['--thin', '1262', 'a limited node that keeps no deleted mail'],
  ['--thin', '1290', 'a limited node that keeps no deleted mail'],
  ['--thin', '2045', 'a second copy is converted before its ACK arrives'],
  ['--thin', '2046', 'a limited node that keeps no deleted mail'],
  ['--thin', '2062', 'a limited node that keeps no deleted mail'],
  ['--thin', '700229', 'a message that survives its expunge stays visible'],
  ['--thin', '9200835', 'a merge completes although the page cache keeps losing its objects'],
]
foreach pin : pinned
  test('@0@, seed @1@'.format(pin[2], pin[1]), sim, args: [pin[0], pin[1], pin[1]], suite: ['sim', 'pinned'], timeout: 300)
endforeach
scenarios = executable('scenarios', 'play.c', 'scenarios_safeguard.c', 'scenarios_mailboxes.c', 'scenarios_messages.c', 'scenarios_sealed.c', 'scenarios_thin.c',
  'scenarios_copies.c', 'scenarios_forgotten.c', 'scenarios_placed.c', 'scenarios_rollback.c', 'scenarios_trouble.c',
  c_args: shown['all'], link_with: [sim_parts, tests_share] + sim_needs, dependencies: [cmocka, threads, crypto, xxhash, deflate, zlib])
test('scenarios', scenarios, suite: 'sim', timeout: 300, priority: 1)
