// Chord: the identifier circle with its nodes and their successors, and the hops of the latest lookup, as in the paper's Figures 3 and 4.
import { HEIGHT, WIDTH, clipped, onRing, towards } from '../pen.js';
import { event } from '../words.js';

const CHORD_CENTRE = [WIDTH / 2, HEIGHT / 2 + 2], CHORD_RING = 128;
// A lookup is forgotten after this many steps. The panel has room for this many hops.
const CHORD_PAST = 3000, CHORD_HOPS = 4;

const chordCircles = new WeakMap();
const chordRadius = ({ nodes }) => Math.min(22, Math.floor(300 / nodes.length));
const chordKey = (key) => 'xyz'[key] ?? `k${key}`;
const chordDegrees = (point) => `${Math.round(360 * point / 2 ** 64)}°`;

// A run without settings has the default identifiers, which `Config::new` takes from `mix64`.
function chordDefaultId(id) {
  const word = (it) => BigInt.asUintN(64, it), start = word(~BigInt(id) + 0x9e3779b97f4a7c15n);
  const once = word((start ^ (start >> 30n)) * 0xbf58476d1ce4e5b9n), twice = word((once ^ (once >> 27n)) * 0x94d049bb133111ebn);
  return Number(twice ^ (twice >> 31n));
}

const chordId = ({ settings }, id) => settings?.ids?.[id - 1] ?? chordDefaultId(id);

// Returns the function that gives the turn of an identifier. Nodes that would cover each other move apart, and the keys between them
// move along, so the order on the circle stays true.
function chordCircle(moment) {
  if (chordCircles.has(moment)) return chordCircles.get(moment);
  const exact = moment.nodes.map(({ id }) => chordId(moment, id) / 2 ** 64).sort((a, b) => a - b), count = exact.length;
  const least = Math.min(1 / count, (2 * chordRadius(moment) + 18) / (2 * Math.PI * CHORD_RING)), drawn = [...exact];
  for (let round = 0; round < 8 * count; round++) {
    for (let place = 0; place < count; place++) {
      const next = (place + 1) % count, lack = Math.max(0, least - (drawn[next] + (next ? 0 : 1) - drawn[place]));
      drawn[place] -= lack / 2;
      drawn[next] += lack / 2;
    }
  }
  const [from, to] = [exact, drawn].map((turns) => [turns.at(-1) - 1, ...turns, turns[0] + 1]);
  chordCircles.set(moment, (point) => {
    const turn = point / 2 ** 64, after = from.findIndex((it, place) => place > 0 && it >= turn);
    return to[after] - (to[after] - to[after - 1]) * (from[after] - turn) / (from[after] - from[after - 1] || 1);
  });
  return chordCircles.get(moment);
}

const chordCall = (message) => {
  const lookup = message?.value?.Find ?? message?.value?.Yours;
  return lookup?.purpose?.Call ? lookup : null;
};

// Returns the latest lookup of a client. Each hop is found from the step that sent the next one, so duplicates and retries add none.
function chordLookup(moment) {
  let found = null, wanted = null;
  for (const step of moment.past()) {
    if (moment.step - step.step > CHORD_PAST || (found && step.step < wanted)) break;
    if (found ? step.step !== wanted : step.kind !== 'request' && !chordCall(step.message)) continue;
    const sent = step.sends.find(chordCall), lookup = chordCall(sent) ?? chordCall(step.message);
    if (!lookup) continue;
    if (sent) {
      const hop = { from: step.node, to: sent.to, number: lookup.hops + (sent.value.Yours ? 1 : 0), hasArrived: found !== null };
      found ??= { lookup, hops: [] };
      found.hops.unshift({ ...hop, isToSuccessor: step.view?.successors[0] === sent.to });
    } else found ??= { lookup, hops: [], end: step };
    if (step.kind === 'request') break;
    wanted = step.sentIn;
  }
  if (!found) return null;
  const [verb, { key, value }] = event(found.lookup.purpose.Call[1]), name = chordKey(key);
  return { ...found, point: found.lookup.point, key: name, request: verb === 'Put' ? `${name}=${value}` : `${verb.toLowerCase()} ${name}` };
}

// The ring may lead to a node whose disk lacks the key, so only the node's own events say that it has served.
function chordOutcome({ end, key }) {
  if (!end) return 'The last hop has not arrived.';
  const who = `n${end.node}`, did = end.events[0]?.[0];
  if (!end.view?.predecessor) return `${who} is not in the ring, so the client must try again.`;
  const said = { Read: `reads ${key}`, Wrote: `writes ${key}`, Repeated: `has written ${key} before`, Lacks: `its disk lacks ${key}` }[did];
  return `The ring leads to ${who}, ${did === 'Lacks' ? 'but' : 'which'} ${said ?? 'answers with its name'}.`;
}

const chordFingers = (node) => (node?.isUp ? [...new Set((node.rows.fingers ?? []).map(({ text }) => text))] : []);
const chordSuccessors = ({ nodes }) => nodes.filter(({ isUp, view, id }) => isUp && nodes[view?.successors[0] - 1] && view.successors[0] !== id)
  .map(({ id, view }) => [id, view.successors[0]]);

function chordScene(pen, moment, at) {
  const found = chordLookup(moment), gap = chordRadius(moment) + 2;
  const origin = found ? moment.nodes[found.lookup.origin - 1] : moment.nodes.find((node) => chordFingers(node).length);
  // An arrow bulges towards the centre, so that it passes the nodes between its ends.
  const inwards = (from, to, by) => {
    const [[x, y], [toX, toY]] = [at(from), at(to)];
    return Math.sign((toX - x) * (CHORD_CENTRE[1] - y) - (toY - y) * (CHORD_CENTRE[0] - x)) * by;
  };
  pen.circle(CHORD_CENTRE, CHORD_RING, { tone: 'soft', width: 5 });
  for (const [from, to] of chordSuccessors(moment)) pen.arrow(at(from), at(to), { gap, width: 1 });
  for (const finger of chordFingers(origin).map((name) => Number(name.slice(1))).filter((id) => id !== origin.id && at(id))) {
    pen.arrow(at(origin.id), at(finger), { gap, tone: 0, dash: '5 4', bend: inwards(origin.id, finger, 14) });
  }
  pen.text([4, HEIGHT - 10], '→ successor', { anchor: 'start', tone: 'quiet', size: 14 });
  pen.text([WIDTH - 4, HEIGHT - 10], 'not to scale', { anchor: 'end', tone: 'quiet', size: 14 });
  if (origin) pen.text([WIDTH - 4, 10], `⇢ fingers of ${origin.name}`, { anchor: 'end', tone: 0, size: 14 });
  if (!found) return;
  // A hop that goes back along an earlier one bulges less.
  const bulge = (from, to, place) => (found.hops.slice(0, place).some((hop) => hop.from === to && hop.to === from) ? 6 : 32);
  const middles = found.hops.map(({ from, to, hasArrived }, place) => (from === to ? towards(at(from), CHORD_CENTRE, gap + 12)
    : pen.arrow(at(from), at(to), { gap, tone: 'chosen', width: 3, dash: hasArrived ? null : '3 4', bend: inwards(from, to, bulge(from, to, place)) })));
  middles.forEach((middle, place) => chordNumber(pen, middle, found.hops[place].number));
  const turn = chordCircle(moment)(found.point), mark = onRing(CHORD_CENTRE, CHORD_RING + gap + 6, turn), side = Math.sin(2 * Math.PI * turn) < 0 ? -1 : 1;
  pen.line([onRing(CHORD_CENTRE, CHORD_RING, turn), mark], { tone: 'snapshot', width: 2 });
  pen.box([mark[0] - 5, mark[1] - 5], [10, 10], { tone: 'snapshot', fill: 'strong', round: 0 });
  const label = [mark[0] + 10 * side, Math.min(HEIGHT - 8, mark[1] - 5 * Math.cos(2 * Math.PI * turn))];
  pen.text(label, `${clipped(found.key, 4)} ${chordDegrees(found.point)}`, { anchor: side < 0 ? 'end' : 'start', tone: 'snapshot', isBold: true, size: 14 });
}

function chordNumber(pen, centre, number) {
  pen.circle(centre, 10, { tone: 'chosen', fill: 'strong' });
  pen.text(centre, number, { tone: 'chosen', on: 'strong', isBold: true, size: 14 });
}

function chordPanel(pen, moment) {
  const found = chordLookup(moment), left = { anchor: 'start' };
  if (!found) {
    pen.title('No recent lookup. A request for a key starts one.');
    pen.text([4, 44], 'A key belongs to the first node at or after it, clockwise.', left);
    return;
  }
  pen.title(`Lookup for “${clipped(found.request, 18)}” from n${found.lookup.origin}. The key is at ${chordDegrees(found.point)}.`);
  pen.text([200, 38], 'the sender’s fingers now', { ...left, tone: 'quiet', size: 14 });
  const hops = found.hops.slice(-CHORD_HOPS);
  hops.forEach(({ from, to, number, isToSuccessor }, place) => {
    const y = 64 + 32 * place, fingers = chordFingers(moment.nodes[from - 1]).slice(-6);
    chordNumber(pen, [16, y], number);
    pen.text([34, y], from > 9 && to > 9 ? `n${from}→n${to}` : `n${from} → n${to}`, { ...left, isBold: true });
    pen.text([122, y], isToSuccessor ? 'successor' : 'finger', { ...left, size: 14 });
    fingers.forEach((name, column) => pen.cell([200 + 46 * column, y - 13], [42, 26], name, { status: name === `n${to}` && !isToSuccessor ? 'committed' : 'held' }));
    if (!fingers.length) pen.text([200, y], 'none', { ...left, tone: 'quiet', size: 14 });
  });
  pen.text([4, 68 + 32 * hops.length], chordOutcome(found), { ...left, isBold: true });
}

function chordNode(node, moment) {
  const isMember = Boolean(node.view?.predecessor), turn = chordCircle(moment)(chordId(moment, node.id));
  // The note stands inside the circle, because the key stands outside.
  const [x, y] = onRing([0, 0], 1, turn), inside = CHORD_RING - chordRadius(moment);
  const noteAt = [CHORD_CENTRE[0] + x * (inside - 28), CHORD_CENTRE[1] + y * (inside - 12)];
  return { inner: chordDegrees(chordId(moment, node.id)), note: isMember ? null : node.role, tone: isMember ? 0 : 'quiet', noteAt };
}

export const CHORD_IDEAS = {
  chord: {
    places(moment) {
      const turnOf = chordCircle(moment);
      return moment.nodes.map(({ id }) => onRing(CHORD_CENTRE, CHORD_RING, turnOf(chordId(moment, id))));
    },
    radius: chordRadius,
    links: chordSuccessors,
    node: chordNode,
    // The ring's upkeep never stops, so only calls and the keys that move stand out.
    message: (flight) => (chordCall(flight) ? { label: null, tone: 'chosen' } : { isFaint: Boolean(flight.from && flight.to) && flight.name !== 'Handover' }),
    scene: chordScene,
    panel: chordPanel,
    timers: /Overdue$/,
    describe(moment) {
      const found = chordLookup(moment), way = found?.hops.map(({ from, to }) => `n${from} to n${to}`).join(', ');
      return found ? `A ring, on which the lookup for ${found.request} goes from ${way}. ${chordOutcome(found)}` : 'A ring of nodes in the order of their identifiers.';
    },
  },
};
