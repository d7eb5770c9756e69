// ABD: the tags of one register's copies, and the quorums of its last two calls.
import { event } from '../words.js';
import { drawNodeTable, eventsBackwards, keyLetter, nodeList, oncePerMoment, rowTexts } from './table.js';

const abdTag = ({ number, client }) => (number ? `${number}.c${client}` : '0');

// The call that began last, after the one before it on the same register. A server counts itself in both phases.
const lastAbdCalls = oncePerMoment((moment) => {
  const open = new Map(), calls = [];
  for (const [name, { call, from, tag }, step] of eventsBackwards(moment, 1000)) {
    if (!call || name === 'Told' || name === 'Stored') continue;
    const id = `${step.node} ${call.client} ${call.number}`;
    if (!open.has(id)) open.set(id, { server: step.node, queried: new Set(), stored: new Set() });
    const it = open.get(id);
    if (name === 'HeardValue' || name === 'Began') it.queried.add(from ?? step.node);
    if (name === 'HeardStored' || name === 'StoredOwn') it.stored.add(from ?? step.node);
    if (name === 'Answered') it.answeredIn = step.step;
    it.tag ??= tag;
    if (name !== 'Began' && name !== 'Resumed') continue;
    open.delete(id);
    const [kind, fields] = event(step.input), key = fields?.key;
    if (!calls.length || key === calls[0].key) calls.unshift({ ...it, key, isWrite: kind === 'Write', beganIn: step.step });
    if (calls.length === 2) break;
  }
  return calls;
});

function abdCopy(node, moment) {
  const name = keyLetter(lastAbdCalls(moment).at(-1)?.key ?? 0), copy = rowTexts(node, 'copies').find((text) => text.startsWith(`${name}=`));
  const [, value, tag] = copy?.match(/^(.*) \((.*)\)$/) ?? [];
  // A row lists only the last copies of a server that has many.
  if (!tag) return { tone: 'quiet', inner: null, note: node.rows.copies?.more || moment.nodes.length > 9 ? null : `no ${name}` };
  return { tone: moment.toneOf(tag), inner: tag, note: moment.nodes.length > 9 ? null : value };
}

function drawAbdQuorums(pen, moment) {
  const calls = lastAbdCalls(moment), [earlier, later] = calls, { read_quorum: reads, write_quorum: writes, members } = moment.settings ?? {};
  const shared = later ? [...later.queried].filter((id) => earlier.stored.has(id)).sort((a, b) => a - b) : [];
  const cellsOf = (ids, size, overlap) => [
    ...[...ids].sort((a, b) => a - b).map((id) => ({ text: `n${id}`, status: overlap.includes(id) ? 'committed' : 'held' })),
    ...Array.from({ length: ids.size ? Math.max(0, (size ?? 0) - ids.size) : 0 }, () => ({ text: '?', status: 'pending', tone: 'quiet' })),
  ];
  const lines = calls.map((call) => ({ label: `${call.isWrite ? 'write' : 'read'} at n${call.server}`, cells: [
    cellsOf(call.queried, reads, call === later ? shared : []),
    call.tag ? [{ text: abdTag(call.tag), tone: call.tag.number ? moment.toneOf(abdTag(call.tag)) : 'quiet' }] : [],
    cellsOf(call.stored, writes, call === earlier ? shared : []),
  ] }));
  drawNodeTable(pen, {
    title: calls.length ? `The last calls on ${keyLetter(earlier.key)}, and who has answered in each phase` : 'No call yet. A request reads or writes a register.',
    columns: [{ title: '1. query', share: 2 }, { title: 'tag' }, { title: '2. store, write back', share: 2.2 }], lines, left: 100,
    notes: [
      shared.length > 0 && `Filled: the store and the later query share ${nodeList(shared)}.`,
      members && `Of ${members.length} servers, a query needs ${reads} and a store ${writes}.`,
      'A node shows its tag, and its value beside it.',
    ],
  });
}

export const QUORUM_IDEAS = {
  abd: {
    node: abdCopy,
    message({ from, to, name, value }, moment) {
      if (!from || !to) return {};
      const { key, copy } = event(value)[1], isFaint = key !== lastAbdCalls(moment).at(-1)?.key;
      if (!copy) return { label: name.toLowerCase(), isFaint };
      return { label: `${name === 'Store' ? 'store' : 'has'} ${abdTag(copy.tag)}`, tone: copy.tag.number ? moment.toneOf(abdTag(copy.tag)) : 'quiet', isFaint };
    },
    // A band joins the servers that have answered in the last call's current phase.
    scene(pen, moment, at) {
      const call = lastAbdCalls(moment).at(-1);
      if (!call) return;
      const [phase, ids] = call.stored.size ? [call.isWrite ? 'store' : 'write back', call.stored] : ['query', call.queried];
      const points = [...ids].sort((a, b) => a - b).map(at), width = Math.min(72, 640 / moment.nodes.length);
      pen.line([...points, points[0]], { tone: 'chosen', width, opacity: 0.14 }).setAttribute('stroke-linecap', 'round');
      pen.text([476, 12], `band: ${phase}`, { anchor: 'end', tone: 'chosen', size: 14 });
    },
    panel: drawAbdQuorums,
  },
};
