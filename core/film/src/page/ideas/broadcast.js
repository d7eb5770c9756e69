// Broadcast: the order in which each server has delivered the messages, and those that it holds back.
import { brief } from '../words.js';
import { drawNodeTable, eventsBackwards, rowTexts } from './table.js';

// A message has the colour of its sender: p2.5 is the fifth message of n2.
const broadcastCell = (text, status) => ({ text, status, tone: parseInt(text.slice(1), 10) - 1 || 0 });

// A view only counts the waiting messages. They are the last ones that began to wait and have not been delivered since.
function heldBackBy(node, moment) {
  const count = node.isUp ? node.view.waiting : 0, delivered = new Set(), held = new Set();
  for (const [name, { message }, step] of count ? eventsBackwards(moment, 2000) : []) {
    if (step.node !== node.id) continue;
    if (name === 'Delivered') delivered.add(brief(message));
    if (name === 'Waits' && !delivered.has(brief(message))) held.add(brief(message));
    if (held.size === count) break;
  }
  return Object.assign([...held].reverse().map((text) => broadcastCell(text, 'pending')), { more: count - held.size });
}

export const BROADCAST_IDEAS = {
  broadcast: {
    node: ({ id, view }) => ({ tone: id - 1, inner: view && `has ${view.delivered}`, note: view?.waiting ? `holds back ${view.waiting}` : null }),
    message({ from, to, value }) {
      if (!from || !to) return {};
      const [first, ...others] = value.Messages ?? [];
      if (!first) return { isFaint: true };
      const counter = first.clock.find(([process]) => process === first.from)?.[1];
      return { label: `p${first.from}.${counter}${others.length ? ` and ${others.length} more` : ''}`, tone: first.from - 1 };
    },
    panel(pen, moment) {
      const lines = moment.nodes.map((node, place) => {
        const delivered = Object.assign(rowTexts(node, 'delivered').map((text) => broadcastCell(text, 'committed')), { more: node.rows.delivered?.more });
        return { node, cells: [delivered, place < 8 ? heldBackBy(node, moment) : []] };
      });
      const rule = { causal: 'A message waits for all that its sender had delivered.', fifo: 'A message waits for the earlier ones of its sender.' }[moment.settings?.guarantee];
      const isNew = moment.nodes.every((node) => !node.view?.delivered);
      drawNodeTable(pen, {
        title: 'Messages. p2.5 is the fifth one of n2.', lines, notes: [isNew ? 'Nothing is delivered yet. A request starts a broadcast.' : rule],
        columns: [{ title: 'delivered, in this order', share: 2.6, keepsEnd: true }, { title: 'held back' }],
      });
    },
  },
};
