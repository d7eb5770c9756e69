// Checkpoints of a stream: the dataflow graph from source to sink, and the queues in which barriers wait among the entries.
import { towards } from '../pen.js';
import { event } from '../words.js';
import { drawNodeTable, plainCell, rowTexts } from './table.js';

const streamRadius = ({ nodes }) => (nodes.length <= 6 ? 27 : nodes.length <= 11 ? 17 : 13);

// The members are the source, the mappers, the join and the sink, in this order.
function streamEdges({ nodes: { length } }) {
  const mappers = Array.from({ length: length - 3 }, (_, place) => place + 2);
  return [...mappers.map((id) => [1, id]), ...mappers.map((id) => [id, length - 1]), [length - 1, length]];
}

function streamPlaces({ nodes: { length } }) {
  const count = length - 3, pitch = Math.min(160, (count <= 3 ? 220 : 300) / Math.max(1, count - 1));
  const mapper = (_, place) => [count > 11 ? 160 + 40 * (place % 2) : 180, 175 + (place - (count - 1) / 2) * pitch];
  return [[44, 175], ...Array.from({ length: count }, mapper), [320, 175], [436, 175]];
}

const streamQueue = (node, from) => (node.isUp ? rowTexts(node, `from n${from}`) : []);
const isBlockedInput = (node, from) => node.view?.blocked > 0 && streamQueue(node, from)[0] === 'barrier';

function drawStreamQueues(pen, moment) {
  const { nodes } = moment, join = nodes.at(-2), checkpoint = Object.keys(nodes[0].rows).find((row) => row.startsWith('checkpoint'));
  const lines = streamEdges(moment).map(([from, to]) => {
    const node = nodes[to - 1], isBlocked = isBlockedInput(node, from);
    const cells = streamQueue(node, from).map((text) => (text === 'barrier' ? { text, status: 'committed', tone: 'snapshot' } : { text, status: isBlocked ? 'pending' : 'held' }));
    const queue = cells.length ? Object.assign(cells, { more: node.rows[`from n${from}`].more }) : plainCell(node.isUp ? 'empty' : 'down');
    return { label: `n${from} → n${to}`, isEmpty: !cells.length, cells: [queue, isBlocked ? plainCell('blocked', 'bad') : []] };
  });
  const complete = !checkpoint || checkpoint === 'checkpoint 0' ? 'No checkpoint is complete yet.' : `The last complete one is ${checkpoint}.`;
  drawNodeTable(pen, {
    title: 'Input queues, with the next entry on the left', columns: [{ share: 5 }, {}], left: nodes.length > 9 ? 92 : 76,
    lines: lines.length > 7 ? lines.filter(({ isEmpty }) => !isEmpty) : lines,
    notes: [join.isUp && join.view.blocked ? 'The join waits until each of its inputs has the barrier.' : complete],
  });
}

export const STREAM_IDEAS = {
  stream: {
    timers: /Trigger|Work/,
    places: streamPlaces,
    radius: streamRadius,
    links: streamEdges,
    node({ view }, { nodes }) {
      if (!view) return {};
      const note = view.role === 'mapper' && nodes.length > 6 ? null : view.role;
      return view.is_running ? { note } : { note, inner: 'reset', tone: 'quiet' };
    },
    message({ from, to, name, value }) {
      if (!from || !to) return {};
      const [kind, fields] = event(value.Link?.[1].Data?.body ?? name);
      if (kind === 'Item') return { label: `entry ${fields.offset}`, tone: 0 };
      return fields ? { label: `${kind.toLowerCase()} ${fields.epoch}` } : { label: kind.toLowerCase(), tone: 'bad' };
    },
    scene(pen, moment, at) {
      const gap = streamRadius(moment) + 2;
      for (const [from, to] of streamEdges(moment)) {
        pen.arrow(at(from), at(to), { gap });
        if (isBlockedInput(moment.nodes[to - 1], from)) pen.line([-14, 14].map((aside) => towards(at(to), at(from), gap + 58, aside)), { tone: 'snapshot', width: 6 });
      }
    },
    panel: drawStreamQueues,
  },
};
