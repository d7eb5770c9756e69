// Sagas: the services with their stock, and the steps of the last two sagas, with a compensation below each step that was undone.
import { WIDTH } from '../pen.js';
import { event } from '../words.js';
import { eventsBackwards, oncePerMoment, rowTexts } from './table.js';

const MOST_DRAWN_STEPS = 4;

function sagaStepText(step) {
  const [verb, { key, amount, value }] = event(step);
  return `${verb} k${key} ${amount ?? value ?? ''}`.trim();
}

// A service remembers only the last saga of each client, so the two are of different clients.
const lastSagas = oncePerMoment((moment) => {
  const found = new Map();
  for (const [name, { saga }, { node, input }] of eventsBackwards(moment, 1500)) {
    if (name === 'Began' && input?.steps && !found.has(saga.client)) found.set(saga.client, { name: `c${saga.client}.${saga.number}`, home: node, plan: input });
    if (found.size === 2) break;
  }
  return [...found].sort(([one], [other]) => one - other).map(([, saga]) => saga);
});

function drawSagaSteps(pen, moment, { name, home, plan }, top) {
  const { nodes } = moment, logged = nodes[home - 1].rows['saga log']?.find((cell) => cell.name === name)?.text;
  const task = logged?.replace(/^(\w+) (\d+)$/, (_, verb, index) => `has to ${verb} “${sagaStepText(plan.steps[index])}”`);
  const pitch = WIDTH / Math.max(3, Math.min(MOST_DRAWN_STEPS, plan.steps.length)), width = pitch - 18;
  const heading = `${name} at n${home}${nodes[home - 1].isUp ? '' : ' (down)'}${task && moment.settings?.style !== 'choreographed' ? `, ${task}` : ''}`;
  pen.text([4, top], heading + (plan.steps.length > MOST_DRAWN_STEPS ? `; ${plan.steps.length} steps` : ''), { anchor: 'start', size: 14, isBold: true });
  plan.steps.slice(0, MOST_DRAWN_STEPS).forEach((step, index) => {
    const x = 4 + index * pitch, cell = nodes.flatMap((node) => node.rows.steps ?? []).find((it) => it.name === `${name}/${index}`);
    const status = !cell ? 'pending' : cell.status === 'committed' ? 'committed' : 'aborted';
    if (index) pen.arrow([x - 18, top + 27], [x, top + 27], { width: 1 });
    pen.cell([x, top + 13], [width, 28], sagaStepText(step), { status, size: 14 });
    if (cell?.text === 'undone') pen.cell([x, top + 46], [width, 28], 'compensated', { status: 'committed', tone: 1, size: 14 });
    if (cell?.text === 'refused') pen.text([x + width / 2, top + 56], 'refused', { tone: 'bad', size: 14, isBold: true });
  });
}

export const SAGA_IDEAS = {
  saga: {
    node(node, moment) {
      const stock = rowTexts(node, 'stock'), runs = node.rows['saga log']?.find((cell) => cell.status === 'pending');
      const note = stock.length && moment.nodes.length <= 7 ? `stock ${stock.slice(0, 2).join(' ')}${stock.length > 2 ? ' …' : ''}` : null;
      return { tone: 0, rank: runs ? 'leads' : 'plain', inner: runs?.name, note };
    },
    message({ from, to, value }) {
      if (!from || !to) return {};
      const { task, step, outcome } = value.Command ?? value.Reply ?? value.Relay.Data?.body ?? {};
      if (!task) return { isFaint: true };
      const [verb, index] = event(task), tone = verb === 'Undo' ? 1 : 0;
      if (outcome) return outcome === 'Refused' ? { label: 'refused', tone: 'bad' } : { label: verb === 'Undo' ? 'undone' : 'done', tone };
      return { label: `${verb.toLowerCase()} ${step ? sagaStepText(step) : index === null ? '' : `step ${index}`}`.trim(), tone };
    },
    panel(pen, moment) {
      const sagas = lastSagas(moment);
      pen.title(sagas.length ? 'Steps. Filled: committed, and visible to all. Dashed: not done.' : 'No saga in sight. A request begins one.');
      sagas.forEach((saga, place) => drawSagaSteps(pen, moment, saga, 38 + place * 94));
    },
  },
};
