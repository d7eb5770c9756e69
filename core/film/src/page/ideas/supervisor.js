// Supervision: the tree, with a square around each supervisor as in Erlang's manual, and how near each is to giving up.
import { WIDTH } from '../pen.js';
import { event, spaced } from '../words.js';
import { drawNodeTable, oncePerMoment, plainCell, rowTexts } from './table.js';

// The leaves stand side by side, and a supervisor above the middle of its children.
const supervisionTree = oncePerMoment(({ nodes, settings }) => {
  const parentOf = (id) => (settings ? settings.tree[id]?.parent ?? 0 : Math.floor(id / 2));
  const childrenOf = (id) => nodes.map((node) => node.id).filter((child) => parentOf(child) === id), spots = [];
  let leaves = 0;
  const put = (id, depth) => {
    const below = childrenOf(id).map((child) => put(child, depth + 1)), column = below.length ? (below[0] + below.at(-1)) / 2 : leaves++;
    spots[id - 1] = [column, depth];
    return column;
  };
  for (const root of childrenOf(0)) put(root, 0);
  const [across, down] = [Math.min(140, (WIDTH - 20) / leaves), Math.min(130, 228 / Math.max(1, ...spots.map(([, depth]) => depth)))];
  const places = spots.map(([column, depth]) => [WIDTH / 2 + (column - (leaves - 1) / 2) * across, 58 + depth * down]);
  return { places, childrenOf, radius: Math.min(27, across / 2 - 2, down / 2 - 8), edges: nodes.filter(({ id }) => parentOf(id)).map(({ id }) => [parentOf(id), id]) };
});

function drawSupervisors(pen, moment) {
  const { childrenOf } = supervisionTree(moment);
  const lines = moment.nodes.filter(({ id }) => childrenOf(id).length).map((node) => {
    const spec = moment.settings?.tree[node.id], isAlive = node.isUp && node.view.phase !== 'dead';
    const children = rowTexts(node, 'children').map((text) => (text.endsWith('failed') ? { text, status: 'pending', tone: 'bad' } : { text }));
    const restarts = plainCell(`${node.view?.restarts}${spec ? ` of ${spec.intensity}` : ''}`, 'ink');
    return { node, cells: [plainCell(spaced(spec?.strategy ?? ''), 'ink'), isAlive ? restarts : [], isAlive ? children : plainCell('no process')] };
  });
  drawNodeTable(pen, {
    title: 'Supervisors. n4.2 is the second life of n4.', columns: [{ title: 'strategy', share: 1.3 }, { title: 'restarts' }, { title: 'children, as it knows', share: 2.4 }], lines,
    notes: ['One restart too many, and a supervisor gives up and exits.'],
  });
}

export const SUPERVISOR_IDEAS = {
  supervisor: {
    places: (moment) => supervisionTree(moment).places,
    radius: (moment) => supervisionTree(moment).radius,
    links: (moment) => supervisionTree(moment).edges,
    node({ id, view, role }, moment) {
      const { places, radius, childrenOf } = supervisionTree(moment), [x, y] = places[id - 1], isDead = view?.phase === 'dead';
      const strategy = childrenOf(id).length && view?.phase === 'running' && moment.settings?.tree[id].strategy;
      const note = moment.nodes.length > 9 ? null : strategy ? spaced(strategy) : role;
      // The links to a supervisor's children leave no room below it.
      const noteAt = childrenOf(id).length ? [x + (x < WIDTH / 2 ? -1 : 1) * (radius + 52), y] : [x, y + radius + 16];
      return { tone: isDead ? 'bad' : 0, inner: isDead ? 'dead' : view && `life ${view.life}`, note, noteAt };
    },
    message({ from, to, value }) {
      if (!from || !to) return {};
      const [kind, fields] = event(value.signal);
      return { label: kind === 'Exit' ? `exit: ${fields[1]}` : spaced(kind), tone: kind === 'Exit' || kind === 'Kill' ? 'bad' : 'kept' };
    },
    scene(pen, moment, at) {
      const { edges, radius } = supervisionTree(moment), half = radius + 4;
      for (const edge of edges) pen.line(edge.map(at), { opacity: 0.6 });
      for (const [x, y] of [...new Set(edges.map(([parent]) => parent))].map(at)) pen.box([x - half, y - half], [2 * half, 2 * half], { tone: 'ink', fill: 'paper' });
    },
    panel: drawSupervisors,
  },
};
