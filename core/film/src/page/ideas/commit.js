// Atomic commit: the coordinator of one transaction above the other nodes, and how far each participant has come.
import { brief, event, spaced } from '../words.js';
import { drawNodeTable, eventsBackwards, nodeList, oncePerMoment, placesBelow, plainCell, radiusBelow } from './table.js';

const commitBallot = ({ round, leader }) => (leader ? `${round}@n${leader}` : String(round));

// The picture follows a transaction that a node is in doubt about, or else the one that began last.
const followedCommit = oncePerMoment((moment) => {
  const doubted = moment.nodes.find((node) => node.isUp && node.rank === 'waits')?.epoch, seen = [];
  let began = null;
  for (const [name, fields, step] of eventsBackwards(moment, 1500)) {
    // In Paxos Commit, a retry begins the same transaction again, and what happened shortly before still counts.
    if (began && (moment.algorithm !== 'paxos-commit' || step.step < began.step.step - 400)) break;
    if (!fields.txn) continue;
    const txn = brief(fields.txn);
    seen.push({ ...fields, name, txn, node: step.node });
    if (name === 'Began' && (!doubted || txn === doubted)) began ??= { txn, step };
  }
  const txn = began?.txn ?? doubted, voteOf = (node) => node.rows['its votes']?.find((cell) => cell.name === txn);
  const asked = began?.step.sends.flatMap(({ value }) => value?.body?.prepare?.participants ?? []) ?? [];
  const participants = moment.nodes.filter((node) => asked.includes(node.id) || (txn && voteOf(node)));
  return { txn, coordinator: began?.step.node, participants, voteOf, happened: seen.filter((it) => it.txn === txn) };
});

function commitNode(node, moment) {
  const { txn, coordinator, participants, voteOf } = followedCommit(moment), vote = txn && voteOf(node);
  const role = txn && node.epoch === txn ? node.role.replace(/,.*/, '') : null;
  const state = role ?? (vote ? { pending: 'prepared' }[vote.status] ?? vote.status : null);
  const tone = { committed: 'kept', aborted: 'bad', 'voted no': 'bad' }[state] ?? (participants.includes(node) || node.id === coordinator ? 0 : 'quiet');
  const look = { tone, inner: vote?.text, rank: role ? node.rank : 'plain' };
  if (node.id === coordinator) return { ...look, note: state && state !== 'coordinates' ? `coordinator: ${state}` : 'coordinator' };
  return { ...look, note: moment.nodes.length > 6 ? null : state === 'coordinates' ? 'takes over' : state };
}

function commitMessage({ from, to, value }, moment) {
  if (!from || !to) return {};
  const [kind, fields] = event(value.body), isFaint = brief(value.txn) !== followedCommit(moment).txn || kind === 'forget';
  const tone = { vote_yes: 'kept', commit: 'kept', vote_no: 'bad', abort: 'bad' }[kind] ?? 'ink';
  if (kind.startsWith('phase')) return { label: `${kind.slice(5)}, ballot ${commitBallot(fields.ballot)}`, tone: 'snapshot', isFaint };
  return { label: kind === 'inquire' ? 'outcome?' : spaced(kind).replace('pre ', 'pre-'), tone, isFaint };
}

// The acceptors of a participant's vote, in the highest ballot that has any.
function commitAcceptors(happened, participant) {
  const all = happened.filter(({ name, of }) => name === 'Accepted' && of === participant.id);
  const [highest] = all.map(({ ballot }) => ballot).sort((one, other) => other.round - one.round || other.leader - one.leader).map(commitBallot);
  const ids = new Set(all.filter(({ ballot }) => commitBallot(ballot) === highest).map(({ node }) => node));
  return highest ? [{ text: `${nodeList([...ids].sort((a, b) => a - b))} in ballot ${highest}`, tone: 'snapshot' }] : [];
}

function commitNotes(moment) {
  const { txn, coordinator, participants, voteOf, happened } = followedCommit(moment);
  if (!txn) return ['No transaction in sight. A request begins one.'];
  const doubting = participants.filter((node) => node.isUp && node.rank === 'waits' && node.epoch === txn).map((node) => node.id);
  // A vote is on the disk, so a node that went down in doubt will be in doubt again.
  const waitingDown = participants.filter((node) => !node.isUp && !node.hasLostRecords && voteOf(node)?.status === 'pending' && node.id !== coordinator).map((node) => node.id);
  const find = (...names) => happened.find(({ name }) => names.includes(name));
  const [decided, takeover] = [find('Decided'), find('TookOver', 'StartedBallot')];
  const isGone = coordinator && !moment.nodes[coordinator - 1].isUp;
  return [
    [isGone && `n${coordinator} is down.`, takeover && `n${takeover.node} took over.`, decided && `n${decided.node} decided: ${decided.decision}.`].filter(Boolean).join(' '),
    [doubting.length > 0 && `In doubt, with locks held: ${nodeList(doubting)}.`, waitingDown.length > 0 && `Down, prepared: ${nodeList(waitingDown)}.`].filter(Boolean).join(' '),
  ];
}

// `middle` is the column between the vote and the outcome, which two-phase commit lacks.
function commitIdea(middle) {
  return {
    places: (moment) => placesBelow(moment.nodes.length, followedCommit(moment).coordinator ?? 1),
    radius: radiusBelow,
    node: commitNode,
    message: commitMessage,
    describe: (moment) => commitNotes(moment).filter(Boolean).join(' '),
    scene(pen, moment, at) {
      const { coordinator, participants } = followedCommit(moment);
      if (coordinator && !moment.nodes[coordinator - 1].isUp) pen.text([at(coordinator)[0] + 42, at(coordinator)[1]], 'coordinator', { anchor: 'start', size: 14 });
      for (const { id } of coordinator ? participants : []) pen.line([at(coordinator), at(id)], { width: 2, opacity: 0.6 });
    },
    panel(pen, moment) {
      const { txn, participants, voteOf, happened } = followedCommit(moment);
      const lines = participants.map((node) => {
        const vote = voteOf(node), isInDoubt = node.rank === 'waits' && node.epoch === txn;
        const open = [{ text: isInDoubt ? 'in doubt' : 'holds locks', status: 'pending', tone: isInDoubt ? 'bad' : 0 }];
        const outcome = !vote ? [] : vote.status === 'pending' ? open : [{ text: vote.status, status: 'committed', tone: vote.status === 'aborted' ? 'bad' : 'kept' }];
        const voted = vote ? [{ text: vote.text, tone: vote.text === 'yes' ? 'kept' : 'bad' }] : plainCell('none');
        return { node, cells: [voted, ...(middle ? [middle.cells(happened, node)] : []), outcome] };
      });
      const columns = [{ title: '1. vote' }, ...(middle ? [middle] : []), { title: `${middle ? 3 : 2}. outcome`, share: 1.4 }];
      drawNodeTable(pen, { title: txn ? `The participants of transaction ${txn}` : 'Participants', columns, lines, notes: commitNotes(moment) });
    },
  };
}

const preCommitCells = (happened, { id }) => (happened.some(({ name, node }) => name === 'PreCommitted' && node === id) ? [{ text: 'pre-committed' }] : []);

export const COMMIT_IDEAS = {
  '2pc': commitIdea(),
  '3pc': commitIdea({ title: '2. pre-commit', share: 1.6, cells: preCommitCells }),
  'paxos-commit': commitIdea({ title: '2. accepted by', share: 3.4, cells: commitAcceptors }),
};
