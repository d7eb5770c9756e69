// The picture of each algorithm's idea, by the algorithm's name. All members of an idea are optional:
//
//   places(moment)       where the nodes stand: an [x, y] for each, within WIDTH × HEIGHT. By default they stand on a ring.
//   radius(moment)       the radius of a node.
//   links(moment)        the pairs of nodes between which a line is drawn, which a click cuts. By default all pairs of a small cluster.
//   clients              the [x, y] of the clients.
//   node(node, moment)   overrides for a node: { inner, note, tone, rank, badge, noteAt }. `cluster.js` has the defaults.
//   message(flight, moment)  overrides for a message: { label, tone, isFaint }.
//   scene(pen, moment, at)   draws below the nodes. `at(id)` is the place of a node.
//   panel(pen, moment)   draws a second picture of WIDTH × PANEL, such as the logs or a curve.
//   timers               a pattern for the names of the timers that run down around a node in the debugger. By default, any.
//   describe(moment)     says in a sentence what the picture shows, for those who do not see it.
import { BROADCAST_IDEAS } from './ideas/broadcast.js';
import { BYZANTINE_IDEAS } from './ideas/byzantine.js';
import { CHAIN_IDEAS } from './ideas/chain.js';
import { CHORD_IDEAS } from './ideas/chord.js';
import { COMMIT_IDEAS } from './ideas/commit.js';
import { CRDT_IDEAS } from './ideas/crdt.js';
import { DYNAMO_IDEAS } from './ideas/dynamo.js';
import { GOSSIP_IDEAS } from './ideas/gossip.js';
import { MAPREDUCE_IDEAS } from './ideas/mapreduce.js';
import { PAXOS_IDEAS } from './ideas/paxos.js';
import { QUORUM_IDEAS } from './ideas/quorum.js';
import { RAFT_IDEAS } from './ideas/raft.js';
import { RPC_IDEAS } from './ideas/rpc.js';
import { SAGA_IDEAS } from './ideas/saga.js';
import { SHARDED_IDEAS } from './ideas/sharded.js';
import { SNAPSHOT_IDEAS } from './ideas/snapshot.js';
import { SPANNER_IDEAS } from './ideas/spanner.js';
import { STREAM_IDEAS } from './ideas/stream.js';
import { SUPERVISOR_IDEAS } from './ideas/supervisor.js';

export const IDEAS = new Map(Object.entries({
  ...RAFT_IDEAS, ...PAXOS_IDEAS, ...COMMIT_IDEAS, ...CHAIN_IDEAS, ...BROADCAST_IDEAS, ...CRDT_IDEAS,
  ...QUORUM_IDEAS, ...DYNAMO_IDEAS, ...MAPREDUCE_IDEAS, ...SNAPSHOT_IDEAS, ...STREAM_IDEAS, ...GOSSIP_IDEAS, ...CHORD_IDEAS, ...SPANNER_IDEAS,
  ...SHARDED_IDEAS, ...SAGA_IDEAS, ...BYZANTINE_IDEAS, ...RPC_IDEAS, ...SUPERVISOR_IDEAS,
}));
