// Reads the data of the page, and works out what lies behind it: who was up and in which role, who was cut off, which calls were open.
// A step or packet is named by its place everywhere; -1 is none. `core/film/src/document.rs` writes what is read here.

export const KIND = {
  gap: 0, booted: 1, message: 2, timer: 3, request: 4, sent: 5, synced: 6, crashed: 7, ended: 8, wiped: 9, called: 10, returned: 11,
  gaveUp: 12, dropped: 13, duplicated: 14, fault: 15, action: 16, changed: 17, restated: 18, chose: 19,
};
export const DELIVERY = { underway: 0, arrived: 1, lost: 2, cutOff: 3, down: 4, late: 5 };
// How a role looks: it leads, is on the way to something, or waits for another node.
export const RANK = { plain: 0, leads: 1, tries: 2, waits: 3 };
// How an algorithm wants the arrow of a message drawn.
export const LOOK = { plain: 0, faint: 1, marker: 2 };

const STEP_COLUMNS = ['kind', 'since', 'lane', 'packet', 'detail', 'view', 'did', 'actions'];
const PACKET_COLUMNS = ['from', 'to', 'value', 'name', 'sent', 'cause', 'end', 'delivery', 'twinOf'];

export async function unpack(text) {
  const packed = Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
  const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream('gzip'));
  return JSON.parse(await new Response(stream).text());
}

// Rows as columns, which take a tenth of the memory.
function columns(names, rows) {
  const made = { count: rows.length };
  names.forEach((name, place) => {
    made[name] = Float64Array.from(rows, (row) => row[place] ?? -1);
  });
  return made;
}

export function understand([head, names, values, views, stepRows, packetRows, slots, changes, captions, requests, answers]) {
  const film = { ...head, names, values, views, slots, changes, captions, steps: columns(STEP_COLUMNS, stepRows), packets: columns(PACKET_COLUMNS, packetRows) };
  Object.assign(film, { requests: new Map(requests), answers: new Map(answers) });
  const { steps } = film;
  steps.at = new Float64Array(steps.count);
  steps.number = new Float64Array(steps.count);
  let at = head.at, number = head.number;
  for (let step = 0; step < steps.count; step++) {
    at += steps.since[step];
    steps.at[step] = at;
    const isChange = steps.kind[step] === KIND.changed || steps.kind[step] === KIND.restated;
    steps.number[step] = isChange ? number - 1 : number;
    number += isChange ? 0 : steps.kind[step] === KIND.gap ? steps.detail[step] : 1;
  }
  // Sends and fsyncs are shown with the step that requested them.
  film.shown = steps.kind.filter((kind) => ![KIND.gap, KIND.changed, KIND.restated].includes(kind)).length;
  film.gaps = Array.from(steps.kind.keys()).filter((step) => steps.kind[step] === KIND.gap);
  film.telling = Int32Array.from(steps.kind.keys()).filter((step) => isTelling(film, step));
  film.outputs = outputs(film);
  film.epochs = order(film, 2);
  film.roles = order(film, 1);
  film.lives = lives(film);
  film.calls = calls(film);
  film.clients = clientRows(film);
  film.faults = [...faults(film), ...film.cuts.map((it) => cutByHand(film, it)), ...film.partition ? [inferredCut(film)] : []];
  film.looks = new Map(head.looks);
  film.snapshots = head.snapshots.map(([name, states, messages, last]) => ({ name, states, messages, last, first: Math.min(...states.map(([, step]) => step)) }));
  // The steps that handle a message which a snapshot keeps.
  film.kept = new Set(film.snapshots.flatMap(({ messages }) => messages));
  return film;
}

// Clients are in no snapshot, so their arrows step back where there are snapshots to see.
export function lookOf({ looks, packets, snapshots, nodes }, packet) {
  const isOfClient = packets.from[packet] >= nodes || packets.to[packet] >= nodes;
  return isOfClient && snapshots.length ? LOOK.faint : looks.get(packets.name[packet]) ?? LOOK.plain;
}

export const isTelling = (film, step) => ![KIND.sent, KIND.synced, KIND.changed, KIND.restated, KIND.chose].includes(film.steps.kind[step]);

// The last row of an action: what it changed in other lanes comes after it.
export function lastOf({ steps }, step) {
  while (steps.kind[step + 1] === KIND.changed) step++;
  return step;
}

// Did this step happen in that lane, or change it?
export function concerns(film, step, lane) {
  for (const last = lastOf(film, step); step <= last; step++) if (film.steps.lane[step] === lane) return true;
  return false;
}

// The packets that each step asked for.
function outputs({ steps, packets }) {
  const found = new Map();
  for (let packet = 0; packet < packets.count; packet++) {
    const cause = packets.cause[packet];
    if (cause < 0 || packets.twinOf[packet] >= 0) continue;
    if (!found.has(cause)) found.set(cause, []);
    found.get(cause).push(packet);
  }
  return (step) => (step < steps.count && found.get(step)) || [];
}

// Which epochs or roles there are, in the order in which they come: their colours and patterns follow it.
function order({ steps, views, before }, column) {
  const places = new Map();
  const see = (view) => {
    const name = view < 0 ? -1 : views[view][column];
    if (name >= 0 && !places.has(name)) places.set(name, places.size);
  };
  before.forEach(see);
  steps.view.forEach(see);
  return places;
}

// Is a node down after a step of this kind that shows no state of it?
const isEnd = (kind) => kind === KIND.crashed || kind === KIND.ended || kind === KIND.restated;

// For each node the stretches in which it had one role and one epoch, or was down.
function lives({ steps, views, before, nodes }) {
  const lanes = Array.from({ length: nodes }, () => []);
  const begin = (lane, start, view) => {
    const last = lanes[lane].at(-1);
    const [, role, epoch, rank] = view < 0 ? [0, -1, -1, RANK.plain] : views[view];
    const isUp = view >= 0;
    if (last && last.isUp === isUp && last.role === role && last.epoch === epoch && last.rank === rank) return;
    if (last) last.end = start;
    lanes[lane].push({ start, end: steps.count - 1, isUp, role, epoch, rank });
  };
  before.forEach((view, lane) => { if (view >= 0) begin(lane, 0, view); });
  for (let step = 0; step < steps.count; step++) {
    const lane = steps.lane[step];
    if (lane < 0 || lane >= nodes) continue;
    if (steps.view[step] >= 0) begin(lane, step, steps.view[step]);
    else if (isEnd(steps.kind[step])) begin(lane, step, -1);
  }
  return lanes;
}

// Where steps are missing after this one, or else `end`.
const nextGap = ({ gaps }, start, end) => Math.min(end, gaps.find((gap) => gap > start) ?? end);

// For each client its calls, from the first try to the answer.
function calls(film) {
  const { steps, packets, values, nodes, lanes } = film;
  const found = lanes.slice(nodes).map(() => []);
  for (let step = 0; step < steps.count; step++) {
    const lane = steps.lane[step] - nodes;
    if (lane < 0) continue;
    const mine = found[lane], kind = steps.kind[step], number = steps.detail[step], packet = steps.packet[step];
    const open = mine.at(-1)?.number === number ? mine.at(-1) : null;
    if (kind === KIND.called) {
      const former = mine.at(-1);
      // The call ended in a gap, or its client would not make a new one.
      if (!open && former?.outcome === 'open') Object.assign(former, { end: nextGap(film, former.start, step), outcome: 'not recorded' });
      if (open) open.tries++;
      else mine.push({ number, start: step, end: steps.count - 1, request: packets.value[packet], outcome: 'open', answer: -1, tries: 1 });
    } else if (kind === KIND.returned && open && values[packets.value[packet]]?.Elsewhere === undefined) {
      Object.assign(open, { end: step, outcome: 'answered', answer: packets.value[packet] });
    } else if (kind === KIND.gaveUp && open) {
      Object.assign(open, { end: step, outcome: 'given up' });
    }
  }
  for (const call of found.flat().filter(({ outcome }) => outcome === 'open')) {
    const end = nextGap(film, call.start, steps.count - 1);
    if (end < steps.count - 1) Object.assign(call, { end, outcome: 'not recorded' });
  }
  // A client that was redirected has had a response, even if it did not follow it.
  for (let packet = 0; packet < packets.count; packet++) {
    const call = found[packets.to[packet] - nodes]?.at(-1);
    if (call?.outcome !== 'open' || packets.end[packet] < call.start || values[packets.value[packet]]?.Elsewhere === undefined) continue;
    call.answer = packets.value[packet];
  }
  return found;
}

// Clients who gave up go on under new names. Clients share a row if they are never active, or waiting, at the same time.
function clientRows({ steps, packets, nodes, lanes, calls: asked }) {
  const seen = lanes.slice(nodes).map(() => [Infinity, -1]);
  const see = (lane, step) => {
    if (lane >= nodes && step >= 0) seen[lane - nodes] = [Math.min(seen[lane - nodes][0], step), Math.max(seen[lane - nodes][1], step)];
  };
  for (let step = 0; step < steps.count; step++) see(steps.lane[step], step);
  for (let packet = 0; packet < packets.count; packet++) {
    see(packets.from[packet], Math.max(packets.sent[packet], packets.end[packet]));
    see(packets.to[packet], packets.end[packet]);
  }
  asked.forEach((mine, client) => mine.forEach(({ end }) => see(nodes + client, end)));
  const ends = [], rows = new Int32Array(seen.length);
  for (const lane of [...seen.keys()].sort((a, b) => seen[a][0] - seen[b][0])) {
    const free = ends.findIndex((end) => end < seen[lane][0]);
    rows[lane] = free < 0 ? ends.length : free;
    ends[rows[lane]] = seen[lane][1];
  }
  return { rows, seen, count: ends.length };
}

// Faults that last, from their announcement to the one of their end. The others are moments, and end where they begin.
function faults(film) {
  const { steps, names } = film;
  const found = [], open = new Map();
  const close = (start, end) => {
    if (open.has(start)) open.get(start).end = end;
    open.delete(start);
  };
  // One whose end is not recorded may have ended wherever steps are missing.
  const closeAll = (step) => {
    for (const start of open.keys()) close(start, nextGap(film, start, step));
  };
  for (const event of film.fault_rows) {
    const step = event.row;
    close(event.ends, step);
    if (event.ends_all) closeAll(step);
    if (!event.is_drawn) continue;
    const text = names[steps.detail[step]];
    const isolates = event.isolated.length > 0;
    const fault = { start: step, end: step, text, isCut: event.is_cut, isolates, sides: sides(event, film) };
    found.push(fault);
    if (fault.isCut) open.set(step, fault);
  }
  closeAll(steps.count - 1);
  return found;
}

// On the stage a person cuts nodes off, and no step announces it. A cut that has not ended is drawn up to the edge of the picture.
function cutByHand({ steps }, [start, end, nodes]) {
  const text = `${nodes.map((node) => `n${node}`).join(' ')} cut off`;
  const sidesOfCut = new Map(nodes.map((node) => [node - 1, 'cut off']));
  return { start: Math.max(0, start), end: end ?? steps.count - 1, isOpen: end === null, text, isCut: true, isolates: true, sides: sidesOfCut };
}

// The partition of a counterexample lasts to its end.
function inferredCut({ steps, nodes, partition: [start, side, text] }) {
  const labelOf = (lane) => (side.includes(lane + 1) ? 'side B' : 'side A');
  const sidesOfCut = new Map(side.length === 1 ? [[side[0] - 1, 'cut off']] : Array.from({ length: nodes }, (_, lane) => [lane, labelOf(lane)]));
  return { start: Math.max(0, start), end: steps.count - 1, isOpen: true, text, isCut: true, isolates: side.length === 1, sides: sidesOfCut };
}

// Returns a label for each node that a cut affects. Nodes on the same side have the same label.
function sides(event, { lanes }) {
  if (event.isolated.length) return new Map(event.isolated.map((lane) => [lane, 'cut off']));
  const [senders, receivers] = event.sides.map((side) => side.map((lane) => lanes[lane]).join(' '));
  const labels = event.is_one_way ? [`not heard by ${receivers}`, `does not hear ${senders}`] : ['side A', 'side B'];
  return new Map(event.sides.flatMap((side, index) => side.map((lane) => [lane, labels[index]])));
}

// The state of a node after a step, as the place of a view: -1 if it is down.
export function viewAt({ steps, before, nodes }, lane, step) {
  if (lane < 0 || lane >= nodes) return -1;
  for (; step >= 0; step--) {
    if (steps.lane[step] !== lane) continue;
    if (steps.view[step] >= 0) return steps.view[step];
    if (isEnd(steps.kind[step])) return -1;
  }
  return before[lane];
}

// The first place of a sorted list whose value is not below this one.
export function lowerBound(length, valueOf, wanted) {
  let low = 0, high = length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (valueOf(middle) < wanted) low = middle + 1; else high = middle;
  }
  return low;
}
