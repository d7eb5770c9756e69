// Chain replication and CRAQ: the servers from head to tail, the masters above them, and those outside the chain below.
import { WIDTH } from '../pen.js';
import { event } from '../words.js';
import { drawNodeTable, oncePerMoment, placesInRows, rowTexts } from './table.js';

// Where the masters run Raft, a view says which kind of node it is of.
const chainView = ({ view }) => view?.Link ?? (view?.Master ? null : view);

// Nodes hear of a new chain one after the other. The picture has the newest one that any of them knows.
const newestChain = oncePerMoment(({ nodes, settings, algorithm }) => {
  const isMaster = (node) => (algorithm === 'chain-raft' ? settings?.masters.members.includes(node.id) ?? node.view?.Master : node.id === (settings?.master ?? nodes.length));
  const [knows] = nodes.filter((node) => rowTexts(node, 'chain').length).sort((one, other) => chainView(other)?.epoch - chainView(one)?.epoch);
  const named = knows ? rowTexts(knows, 'chain') : ((settings?.chain ?? settings)?.servers ?? []).map((id) => `n${id}`);
  const chain = named.flatMap((name) => nodes.filter((node) => node.name === name)), others = nodes.filter((node) => !chain.includes(node));
  return { chain, epoch: knows && chainView(knows)?.epoch, masters: others.filter(isMaster), outside: others.filter((node) => !isMaster(node)) };
});

const chainRadius = ({ nodes }) => (nodes.length <= 7 ? 27 : 16);

function chainPlaces(moment) {
  const { chain, masters, outside } = newestChain(moment), places = [];
  const put = (nodes, all) => nodes.forEach((node, place) => { places[node.id - 1] = all[place]; });
  put(masters, masters.map((_, place) => [WIDTH / 2 + 20 + (place - (masters.length - 1) / 2) * Math.min(110, 330 / masters.length), place % 2 ? 50 : 72]));
  put(chain, placesInRows(chain.length, { top: chain.length > 16 ? 125 : 150, bottom: chain.length > 16 ? 250 : 220, perRow: 8, snakes: true }));
  put(outside, placesInRows(outside.length, { top: 286, bottom: outside.length > 12 ? 320 : 286, perRow: 12 }));
  return places;
}

function chainNode(node, moment) {
  const { chain, masters } = newestChain(moment), view = chainView(node), raft = node.view?.Master?.[0];
  if (raft) return { tone: 'quiet', inner: `term ${raft.current_term}`, rank: raft.role === 'leader' ? 'leads' : 'plain', note: raft.role === 'leader' ? 'master, leads' : 'master' };
  if (masters.includes(node) || !view) return { tone: 'quiet', inner: view && `e${view.epoch}`, rank: 'plain', note: masters.includes(node) ? 'master' : null };
  const note = view.role === 'alone' ? 'head and tail' : view.role, isEnd = ['head', 'tail', 'alone'].includes(view.role);
  const isQuiet = moment.nodes.length > 7 && !isEnd && view.role !== 'joining';
  return { tone: chain.includes(node) ? 0 : 'quiet', inner: `e${view.epoch}`, rank: view.role === 'joining' ? 'tries' : isEnd ? 'leads' : 'plain', note: isQuiet ? null : note };
}

function chainMessage({ from, to, value }) {
  if (!from || !to) return {};
  const [kind, fields] = event((value.Raft ?? value.Chain ?? value).body);
  if (value.Raft) return { label: kind, tone: 'quiet', isFaint: kind !== 'RequestVote' && !fields?.entries?.length };
  switch (kind) {
    case 'Update': return { label: `update ${fields.first}`, tone: 0 };
    case 'Ack': return { label: `ack ${fields.acked}`, tone: 'kept' };
    case 'VersionQuery': return { label: 'which version?', tone: 'snapshot' };
    case 'Version': return { label: `version ${fields.acked}`, tone: 'snapshot' };
    default: return { isFaint: ['Heartbeat', 'Configured', 'Confirm', 'Confirmed', 'Call'].includes(kind) };
  }
}

function chainSentence(moment) {
  const { chain, epoch } = newestChain(moment);
  return `The chain${epoch ? ` of epoch ${epoch} (e${epoch})` : ''}: ${chain.map((node) => node.name).join(' → ')}`;
}

// The key is the setting `reads`.
const CHAIN_READS = {
  tail: 'Writes enter at the head. The tail commits them, and answers reads.',
  apportioned: 'Any server answers reads. For a dirty key, it asks the tail.',
  eventual: 'Any server answers reads at once, with its newest version.',
};

function chainIdea(titles) {
  return {
    timers: /Detect|Election/,
    places: chainPlaces,
    radius: chainRadius,
    node: chainNode,
    message: chainMessage,
    describe: (moment) => `${chainSentence(moment)}.`,
    links(moment) {
      const { chain, masters, outside } = newestChain(moment), pairs = chain.slice(1).map((node, place) => [chain[place].id, node.id]);
      const toAll = (master, place) => [...masters.slice(place + 1), ...chain, ...outside].map((node) => [master.id, node.id]);
      return moment.nodes.length > 7 ? pairs : [...masters.flatMap(toAll), ...pairs];
    },
    scene(pen, moment, at) {
      const { chain } = newestChain(moment);
      chain.slice(1).forEach((node, place) => pen.arrow(at(chain[place].id), at(node.id), { gap: chainRadius(moment) + 2, tone: 0, width: 2.5 }));
    },
    panel(pen, moment) {
      const lines = newestChain(moment).chain.map((node) => {
        const stored = Object.assign(rowTexts(node, 'store').map((text) => ({ text, status: 'committed' })), { more: node.rows.store?.more });
        return { node, cells: [stored, rowTexts(node, 'updates').map((text) => ({ text, status: 'pending' }))] };
      });
      drawNodeTable(pen, { title: chainSentence(moment), columns: titles.map((title) => ({ title })), lines, notes: [CHAIN_READS[(moment.settings?.chain ?? moment.settings)?.reads]] });
    },
  };
}

const PLAIN_CHAIN = chainIdea(['acknowledged by the tail', 'not yet acknowledged']);

export const CHAIN_IDEAS = {
  chain: PLAIN_CHAIN,
  'chain-raft': PLAIN_CHAIN,
  craq: chainIdea(['clean versions', 'dirty versions']),
};
