// MapReduce: the coordinator above its workers, and the tasks of the oldest job, with the shuffle from each map to each reduce.
import { WIDTH, fitsInto } from '../pen.js';
import { event, plural } from '../words.js';
import { eventsBackwards, oncePerMoment, placesBelow, radiusBelow } from './table.js';

const MOST_DRAWN_TASKS = 7;
const jobCoordinator = ({ settings }) => settings?.coordinator ?? 1;

// A worker's view has only the number of its attempt. The event that began the attempt names the task.
const workersTasks = oncePerMoment((moment) => {
  const busy = moment.nodes.filter((node) => node.isUp && node.view.attempt), tasks = new Map();
  for (const [name, { task, attempt }, { node }] of busy.length ? eventsBackwards(moment, 1000) : []) {
    if (name === 'Began' && attempt === moment.nodes[node - 1].view?.attempt) tasks.set(node, task);
    if (tasks.size >= busy.length) break;
  }
  return tasks;
});

function drawJobTasks(pen, moment) {
  const { rows, isUp } = moment.nodes[jobCoordinator(moment) - 1];
  const [maps, reduces] = ['map', 'reduce'].map((row) => (rows[row] ?? []).filter((cell) => cell.text !== undefined));
  const [first] = [...maps, ...reduces];
  if (!first) return pen.title('No open job. A request submits one.');
  pen.title(`Job ${first.name.split('/')[0]}, as the coordinator ${isUp ? 'sees' : 'last saw'} it: ${plural(maps.length, 'map')}, ${plural(reduces.length, 'reduce')}`);
  const [above, below] = [maps, reduces].map((all) => all.slice(0, MOST_DRAWN_TASKS).map((task, place, { length }) => {
    const pitch = Math.min(110, WIDTH / length);
    return { ...task, isDone: task.text.startsWith('done'), x: WIDTH / 2 + (place - (length - 1) / 2) * pitch, width: pitch - 6 };
  }));
  for (const { x, isDone } of above) {
    for (const reduce of below) pen.line([[x, 76], [reduce.x, 136]], isDone ? { tone: 0 } : { tone: 'soft', dash: '3 4' });
  }
  [['map', above, 30], ['reduce', below, 136]].forEach(([phase, tasks, y], tone) => tasks.forEach(({ x, width, name, text, isDone }) => {
    const on = isDone ? 'strong' : 'paper', ink = { tone: isDone ? tone : 'ink', on, size: 14, room: width - 4 };
    const state = fitsInto(ink.room, text) ? text : text.replace(/^\w+ (by|on) /, '');
    pen.box([x - width / 2, y], [width, 46], { tone: text === 'idle' ? 'quiet' : tone, fill: on, dash: isDone || text === 'idle' ? null : '4 3' });
    pen.text([x, y + 14], `${phase} ${name.split('/')[1]}`, { ...ink, isBold: true });
    pen.text([x, y + 32], state, ink);
  }));
  return pen.text([4, 204], 'Each reduce reads from the worker of each completed map.', { anchor: 'start', size: 14 });
}

export const MAPREDUCE_IDEAS = {
  mapreduce: {
    timers: /Work/,
    places: (moment) => placesBelow(moment.nodes.length, jobCoordinator(moment)),
    radius: radiusBelow,
    node({ id, view }, moment) {
      if (id === jobCoordinator(moment)) return { tone: 'quiet', inner: view && plural(view.jobs, 'job') };
      const task = workersTasks(moment).get(id), note = task ? `${task.phase} ${task.number}` : view?.attempt ? 'works' : 'free';
      return { tone: task ? Number(task.phase === 'reduce') : 'quiet', inner: view?.keeps ? plural(view.keeps, 'map') : null, note: moment.nodes.length > 17 ? null : note };
    },
    message({ from, to, name, value }) {
      if (!from || !to) return {};
      const { task, partition } = event(value)[1];
      if (name === 'Assign') return { label: `do ${task.phase} ${task.number}`, tone: Number(task.phase === 'reduce') };
      if (name === 'Region') return { label: `region ${partition}`, tone: 0 };
      return { label: name.toLowerCase(), isFaint: ['Heartbeat', 'Release', 'Forget'].includes(name) };
    },
    panel: drawJobTasks,
  },
};
