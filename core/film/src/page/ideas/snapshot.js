// Chandy and Lamport's snapshot: the processes and their channels, and the recorded states and messages that add up.
import { event } from '../words.js';
import { drawNodeTable, eventsBackwards, oncePerMoment, plainCell } from './table.js';

const snapshotState = (state) => (state.balance === undefined ? (state.is_here ? 'the token' : 'no token') : `$${state.balance}`);
const snapshotCargo = (cargo) => (cargo.money === undefined ? 'the token' : `$${cargo.money}`);

// The newest snapshot, and the parts of it that are finished. A node forgets its part once it has reported it.
const newestSnapshot = oncePerMoment((moment) => {
  const number = Math.max(0, ...moment.nodes.map((node) => node.view?.recorded ?? 0)), parts = {};
  for (const [name, { snapshot, part, cut }, { node }] of number ? eventsBackwards(moment, 3000) : []) {
    if (name === 'Complete' && cut.snapshot === number) return { number, parts: cut.parts, isComplete: true };
    if (name === 'Reported' && snapshot === number) parts[node] ??= part;
    if (name === 'Began' && snapshot <= number) break;
  }
  return { number, parts, isComplete: false };
});

// What a node has recorded, as text. A channel `isOpen` until its marker arrives.
function recordedPart(node, moment) {
  const { number, parts } = newestSnapshot(moment), part = parts[node.id], [state, ...inputs] = node.rows[`records ${number}`] ?? [];
  if (state?.name === 'state') {
    const channels = inputs.map(({ name, text }) => ({ from: Number(name.slice('from n'.length)), text: text.replace(/ ?…$|^empty$/, ''), isOpen: text.endsWith('…') }));
    return { state: state.text, channels };
  }
  const channels = Object.entries(part?.channels ?? {}).map(([from, cargo]) => ({ from: Number(from), text: cargo.map(snapshotCargo).join(' '), isOpen: false }));
  return part && { state: snapshotState(part.state), channels };
}

function snapshotSum(moment) {
  const { number, parts, isComplete } = newestSnapshot(moment), all = Object.values(parts);
  if (!number) return 'No snapshot yet. One begins when a client asks for it.';
  const until = moment.settings?.marks === 'colours' ? 'all earlier messages have arrived' : 'its marker arrives';
  if (!isComplete) return `A dashed channel is recorded until ${until}.`;
  const held = all.reduce((sum, { state }) => sum + (state.balance ?? Number(state.is_here)), 0);
  const moving = all.flatMap(({ channels }) => Object.values(channels).flat()).reduce((sum, { money }) => sum + (money ?? 1), 0);
  if (all[0].state.balance === undefined) return `Complete. Tokens: ${held} at processes + ${moving} in channels = ${held + moving}.`;
  return `Complete: $${held} in accounts + $${moving} in channels = $${held + moving}.`;
}

function snapshotChannels({ nodes, settings }) {
  if (settings?.channels === 'ring') return nodes.length > 1 ? nodes.map(({ id }) => [id, (id % nodes.length) + 1]) : [];
  return nodes.length > 5 ? [] : nodes.flatMap((one) => nodes.filter((other) => other !== one).map((other) => [one.id, other.id]));
}

export const SNAPSHOT_IDEAS = {
  snapshot: {
    node(node, moment) {
      const { number } = newestSnapshot(moment), has = number > 0 && node.view?.recorded === number, part = recordedPart(node, moment);
      const inner = node.view && snapshotState(node.view.application).replace(/^the |^no token/, '');
      return { inner, tone: has ? 'snapshot' : 'quiet', note: has && moment.nodes.length <= 7 ? `recorded ${part?.state ?? ''}` : null };
    },
    message({ from, to, value }) {
      if (!from || !to) return {};
      const [kind, fields] = event(value.Data?.body ?? 'Ack');
      if (kind === 'Application') return { label: snapshotCargo(fields.message), tone: 'kept' };
      return kind === 'Marker' ? { label: `marker ${fields.snapshot}` } : { label: 'its part', tone: 'quiet' };
    },
    scene(pen, moment, at) {
      const gap = Math.min(27, 270 / moment.nodes.length) + 3;
      for (const [from, to] of snapshotChannels(moment)) {
        const { text, isOpen } = recordedPart(moment.nodes[to - 1], moment)?.channels.find((it) => it.from === from) ?? {};
        const look = text || isOpen ? { tone: 'snapshot', width: 2.5, dash: isOpen ? '6 4' : null } : { width: 1 };
        const middle = pen.arrow(at(from), at(to), { gap, bend: 10, ...look });
        if (text && text.length <= 9) pen.text(middle, text, { tone: 'snapshot', isBold: true });
      }
    },
    describe: snapshotSum,
    panel(pen, moment) {
      const { number } = newestSnapshot(moment);
      const lines = moment.nodes.map((node) => {
        const part = recordedPart(node, moment);
        if (!part) return { node, cells: [plainCell(number && node.view?.recorded === number ? 'reported' : 'not yet')] };
        const channels = part.channels.filter(({ text, isOpen }) => text || isOpen).map(({ from, text, isOpen }) => (
          { text: `n${from}: ${text}${isOpen ? ' …' : ''}`, status: isOpen ? 'pending' : 'committed', tone: 'snapshot' }));
        return { node, cells: [[{ text: part.state, status: 'committed', tone: 'snapshot' }], channels.length ? channels : plainCell('all empty')] };
      });
      const columns = [{ title: 'state' }, { title: 'in the channels from', share: 3.5 }];
      drawNodeTable(pen, { title: number ? `What snapshot ${number} has recorded` : 'What a snapshot records', columns, lines, notes: [snapshotSum(moment)] });
    },
  },
};
