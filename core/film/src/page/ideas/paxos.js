// Paxos: what each acceptor has promised and voted for. Multi-Paxos: a log of such votes.
import { event } from '../words.js';
import { drawLogs } from './raft.js';
import { drawNodeTable, eventsBackwards, nodeList, plainCell } from './table.js';

const paxosBallot = (ballot) => (ballot?.round ? `${ballot.round}.${ballot.proposer}` : null);
const paxosValue = ({ client, nth }) => `c${client}'s ${nth}`;

function paxosMessage({ from, to, name, value }, moment) {
  if (!from || !to) return {};
  const fields = event(value)[1] ?? {}, ballot = paxosBallot(fields.ballot), tone = moment.toneOf(ballot);
  switch (name) {
    case 'Prepare': return { label: `prepare ${ballot}`, tone };
    case 'Promise': return { label: `promise ${ballot}${fields.vote ? `, voted in ${paxosBallot(fields.vote.ballot)}` : ''}`, tone };
    case 'Accept':
      if (fields.values?.length === 0) return { label: 'heartbeat', tone: 'quiet' };
      return { label: `accept ${ballot}: ${fields.values ? `slot ${fields.first}` : paxosValue(fields.value)}`, tone };
    case 'Accepted': return { label: `accepted ${ballot}`, tone, isFaint: fields.count === 0 };
    case 'Nack': return { label: `no: promised ${paxosBallot(fields.promised)}`, tone: 'bad' };
    default: return { isFaint: name !== 'Install' };
  }
}

// A node has the colour of the ballot that it has promised.
function paxosAcceptor({ view }, moment) {
  const promised = paxosBallot(view?.promised);
  return { inner: promised, tone: moment.toneOf(promised) };
}

function lastPaxosProposal(moment) {
  for (const [name, { ballot, bound_by: bound }, { node }] of eventsBackwards(moment, 300)) {
    if (name !== 'Proposed') continue;
    const what = bound ? `had to propose the value voted for in ${paxosBallot(bound)}` : 'found no vote, and proposed its own value';
    return `Ballot ${paxosBallot(ballot)}: n${node} ${what}.`;
  }
  return moment.nodes.some((node) => paxosBallot(node.view?.promised)) ? null : 'No ballot yet. A request makes a server propose its value.';
}

// The vote of a node that is down is on its disk, unless its crash has lost records.
function paxosQuorum({ nodes, settings }) {
  const votes = Map.groupBy(nodes.filter((node) => !node.hasLostRecords && node.view?.voted), (node) => paxosBallot(node.view.voted));
  const [ballot, voters] = [...votes].find(([, some]) => some.length >= settings?.quorums.phase_2) ?? [];
  return ballot && `A quorum has voted in ${ballot}: ${nodeList(voters.map((node) => node.id))}.`;
}

function drawPaxosAcceptors(pen, moment) {
  const lines = moment.nodes.map((node) => {
    const [promised, voted, chosen] = ['promised', 'voted', 'chosen'].map((field) => paxosBallot(node.view?.[field]));
    const [vote, learned] = ['vote', 'chosen'].map((row) => node.rows[row]?.[0]?.text);
    return { node, cells: [
      promised ? [{ text: promised, tone: moment.toneOf(promised) }] : plainCell('nothing'),
      voted && vote ? [{ text: `${vote} in ballot ${voted}`, tone: moment.toneOf(voted) }] : plainCell('none'),
      chosen && learned ? [{ text: learned, status: 'committed', tone: moment.toneOf(chosen) }] : plainCell('not yet'),
    ] };
  });
  const columns = [{ title: 'promised' }, { title: 'last vote', share: 2.2 }, { title: 'knows as chosen', share: 1.5 }];
  drawNodeTable(pen, { title: 'Acceptors. Ballot 2.1 is round 2 of n1.', columns, lines, notes: [paxosQuorum(moment), lastPaxosProposal(moment)] });
}

export const PAXOS_IDEAS = {
  paxos: {
    node(node, moment) {
      const does = { preparing: 'prepares', proposing: 'proposes in' }[node.view?.phase];
      return { ...paxosAcceptor(node, moment), note: does ? `${does} ${paxosBallot(node.view.tried)}` : null, rank: { prepares: 'tries', 'proposes in': 'leads' }[does] };
    },
    message: paxosMessage,
    panel: drawPaxosAcceptors,
    describe: lastPaxosProposal,
  },
  multipaxos: {
    timers: /^(LeaderContact|Election|Heartbeat)$/,
    node: paxosAcceptor,
    message: paxosMessage,
    panel(pen, moment) {
      const title = moment.nodes.length > 8 ? 'Votes of n1 to n8 by slot. Filled: known as chosen.' : 'Votes by slot. Filled: known as chosen. Dashed: not yet.';
      drawLogs(pen, moment, { title, nodes: moment.nodes.slice(0, 8) });
    },
  },
};
