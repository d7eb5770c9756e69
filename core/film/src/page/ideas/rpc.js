// Remote calls: the layers of callers, the servers with their queues, and what became of the recent attempts.
import { WIDTH } from '../pen.js';
import { event, plural } from '../words.js';
import { eventsBackwards, placesBelow, placesInRows } from './table.js';

const RPC_QUEUE_CELLS = 10, RPC_RECENT_EVENTS = 200;
const rpcLayers = ({ settings, nodes }) => settings?.layers ?? Math.max(1, nodes.filter((node) => node.view?.is_server === false).length);
// A larger cluster stands in rows, and has no room for its queues.
const rpcHasQueues = (moment) => rpcLayers(moment) <= 3 && moment.nodes.length - rpcLayers(moment) <= 3;

function rpcPlaces(moment) {
  const layers = rpcLayers(moment), servers = moment.nodes.length - layers;
  if (!rpcHasQueues(moment) && layers === 1) return placesBelow(moment.nodes.length, 1);
  if (!rpcHasQueues(moment)) return placesInRows(moment.nodes.length, { top: 80, bottom: 290, perRow: 7, snakes: true });
  const caller = (place) => [layers > 1 ? 50 + place * 140 / (layers - 1) : 80, layers > 1 ? 175 + (place % 2 ? 45 : -45) : 175];
  return moment.nodes.map((_, place) => (place < layers ? caller(place) : [430, 175 + (place - layers - (servers - 1) / 2) * 112]));
}

function drawRpcQueues(pen, moment, at) {
  for (const { id, view, isUp } of rpcHasQueues(moment) ? moment.nodes.slice(rpcLayers(moment)) : []) {
    const [x, y] = at(id), queued = isUp ? view.queued : 0;
    for (let place = 0; place < RPC_QUEUE_CELLS; place++) {
      pen.box([x - 46 - 13 * place, y - 14], [11, 28], place < queued ? { tone: 1, fill: 'strong', round: 1 } : { tone: 'soft', fill: 'paper', round: 1 });
    }
    pen.text([x - 118, y + 43], `${queued.toLocaleString('en')} in the queue`, { size: 14, isBold: queued > RPC_QUEUE_CELLS });
  }
}

function rpcOutcome(name, { attempt, failure }) {
  if (name === 'Attempted') return attempt.nth > 1 ? 'retries and hedges' : 'first attempts';
  if (name === 'Settled') return !failure ? 'answered in time' : failure === 'TimedOut' ? 'timed out' : 'failed otherwise';
  return name === 'Ignored' ? 'answers nobody awaits' : null;
}

function drawRpcAttempts(pen, moment) {
  const tones = { 'first attempts': 0, 'retries and hedges': 1, 'answered in time': 'kept', 'timed out': 'bad', 'failed otherwise': 'bad', 'answers nobody awaits': 'quiet' };
  const counts = new Map(), layers = rpcLayers(moment);
  let total = 0;
  for (const [name, fields, { node }] of eventsBackwards(moment, 2000)) {
    const outcome = node === layers && rpcOutcome(name, fields);
    if (!outcome) continue;
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
    if (++total === RPC_RECENT_EVENTS) break;
  }
  pen.title(total ? `The last ${plural(total, 'event')} at n${layers}, which calls the servers` : 'No attempt in sight. A request makes n1 call.');
  const unit = (WIDTH - 220) / Math.max(10, ...counts.values());
  Object.entries(tones).forEach(([outcome, tone], place) => {
    const y = 42 + place * 29 + (place > 1 ? 10 : 0), count = counts.get(outcome) ?? 0;
    pen.text([170, y], outcome, { anchor: 'end', size: 14 });
    pen.box([178, y - 10], [count * unit, 20], { tone, fill: 'strong', width: 0 });
    pen.text([184 + count * unit, y], count, { anchor: 'start', size: 14 });
  });
}

export const RPC_IDEAS = {
  rpc: {
    places: rpcPlaces,
    radius: (moment) => (rpcHasQueues(moment) ? 27 : 19),
    links(moment) {
      const layers = rpcLayers(moment);
      return moment.nodes.slice(1).map(({ id }) => [Math.min(layers, id - 1), id]);
    },
    node({ view }, moment) {
      if (!view) return {};
      if (!rpcHasQueues(moment)) return { note: !view.is_server ? 'caller' : view.queued ? `${view.queued} wait` : null, tone: Number(view.is_server) };
      if (view.is_server) return { tone: 1, inner: view.running ? 'busy' : 'idle', note: 'server' };
      return { inner: 'caller', note: view.tripped ? 'breaker open' : `${view.calls.toLocaleString('en')} open` };
    },
    message({ from, to, name, value }) {
      if (!from || !to) return {};
      const { attempt, outcome } = event(value)[1];
      if (name === 'Try') return attempt.nth > 1 ? { label: `attempt ${attempt.nth}`, tone: 1 } : { label: 'call', tone: 0 };
      return outcome?.Err ? { label: 'error', tone: 'bad' } : { label: 'answer', tone: 'kept' };
    },
    scene: drawRpcQueues,
    panel: drawRpcAttempts,
  },
};
