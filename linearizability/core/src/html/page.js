'use strict';
const data = JSON.parse(document.getElementById('data').textContent);
const $ = (id) => document.getElementById(id);
const LANE = 24, LEFT = 70, TOP = 22;
// A canvas cannot have any height, so the lanes come in pages of this many.
const PAGE = 100;
const operations = data.operations.map(([lane, key, call, end, text, line, moment, place], number) =>
  ({ number, lane, key, call, end, text, line, moment, place }));
const last = operations.reduce((most, it) => Math.max(most, it.call, it.end ?? 0), 1);
const lanes = data.clients.map(() => []);
for (const it of operations) lanes[it.lane].push(it);
const order = operations.filter((it) => it.place !== null).sort((a, b) => a.place - b.place);

// Each operation of the counterexample has a `part` in it, which is also the class of its bar.
const stuck = operations[data.stuck], conflicting = data.conflicting.map((number) => operations[number]);
const counterexample = data.counterexample.map((number) => operations[number]).sort((a, b) => a.number - b.number);
for (const it of counterexample) it.part = 'context';
for (const it of conflicting) it.part = 'conflict';
if (stuck) stuck.part = 'stuck';
const MARKS = { stuck: '✗ ', conflict: '≠ ' };
const marked = (it) => `${MARKS[it.part] ?? ''}${it.text}`;

// The buttons "previous" and "next" go through these operations.
const walk = stuck ? counterexample : order;

// The window: times from `from` to `to`, lanes from `top` on.
let from = 0, to = last, top_ = 0, key = -1, chosen = null;

const style = () => {
  const of = getComputedStyle(document.documentElement);
  return (name) => of.getPropertyValue('--' + name).trim();
};
const canvas = $('lanes'), overview = $('overview');
const width = () => canvas.clientWidth;
// A time for a reader. Rows have whole numbers, which may be parts of the unit; the rounding removes what the division adds.
const { ticks, unit } = data.times ?? { ticks: 1, unit: '' };
const shown = (time) => String(Number((time / ticks).toPrecision(15)));
const withUnit = (time) => unit ? `${shown(time)} ${unit}` : shown(time);
const x = (time) => LEFT + (time - from) / (to - from) * (width() - LEFT);
const time = (px) => from + (px - LEFT) / (width() - LEFT) * (to - from);

function prepare(target, height) {
  const scale = devicePixelRatio || 1;
  target.width = Math.round(target.clientWidth * scale);
  target.height = Math.round(height * scale);
  target.style.height = height + 'px';
  const pen = target.getContext('2d');
  pen.setTransform(scale, 0, 0, scale, 0, 0);
  pen.clearRect(0, 0, target.clientWidth, height);
  pen.font = '12px system-ui, sans-serif';
  pen.textBaseline = 'middle';
  return pen;
}

// A lane's operations follow one another, so those in the window lie side by side.
function visible(lane) {
  let low = 0, high = lane.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((lane[middle].end ?? last) < from) low = middle + 1; else high = middle;
  }
  const found = [];
  for (let at = low; at < lane.length && lane[at].call <= to; at++) {
    if (key < 0 || lane[at].key === key) found.push(lane[at]);
  }
  return found;
}

function draw() {
  const color = style(), fit = Math.min(PAGE, lanes.length - top_), height = TOP + fit * LANE + 4;
  const pen = prepare(canvas, height);
  pen.fillStyle = color('ink');
  const least = Math.max(1, (to - from) * 80 / (width() - LEFT)), power = 10 ** Math.floor(Math.log10(least));
  const step = [1, 2, 5, 10].find((factor) => factor * power >= least) * power;
  for (let tick = Math.ceil(from / step) * step; tick <= to; tick += step) {
    pen.fillRect(x(tick), TOP - 6, 1, 4);
    pen.fillText(withUnit(tick), x(tick) + 2, 9);
  }
  lanes.slice(top_, top_ + fit).forEach((lane, row) => {
    const y = TOP + row * LANE;
    pen.fillStyle = color('ink');
    pen.fillText('client ' + data.clients[top_ + row], 4, y + LANE / 2, LEFT - 8);
    pen.fillStyle = color('soft');
    pen.fillRect(LEFT, y + LANE - 1, width() - LEFT, 1);
    pen.save();
    pen.beginPath();
    pen.rect(LEFT, y, width() - LEFT, LANE);
    pen.clip();
    let drawn = -1;
    for (const it of visible(lane)) {
      const begin = x(it.call), end = it.end === null ? width() + 9 : x(it.end);
      // What is smaller than a pixel and falls upon another is that pixel.
      if (end - begin < 1 && Math.floor(begin) === drawn && it !== chosen && !it.part) continue;
      drawn = Math.floor(begin);
      bar(pen, color, it, begin, Math.max(end, begin + 1), y);
    }
    pen.restore();
  });
  drawOverview(color);
  list();
}

function bar(pen, color, it, begin, end, y) {
  const box = [begin, y + 4, end - begin, LANE - 9];
  pen.fillStyle = color({ stuck: 'bad', conflict: 'conflict' }[it.part] ?? 'bar');
  pen.fillRect(...box);

  // Each part has a frame or a sign as well as a colour.
  pen.lineWidth = 2;
  if (it.part) {
    pen.strokeStyle = color(it.part === 'context' ? 'quiet' : 'bad');
    pen.setLineDash(it.part === 'context' ? [5, 3] : []);
    pen.strokeRect(...box);
    pen.setLineDash([]);
    pen.fillStyle = color('bad');
    pen.fillText(MARKS[it.part] ?? '', begin - 14, y + LANE / 2);
  }
  if (it === chosen) {
    pen.strokeStyle = color('chosen');
    pen.strokeRect(begin - 3, y + 1, end - begin + 6, LANE - 3);
  }
  if (it.moment !== null) {
    pen.fillStyle = color('point');
    pen.fillRect(x(it.moment) - 1, y + 2, 2, LANE - 5);
  }

  const start = Math.max(begin, LEFT) + 4, room = end - start - 2;
  if (room < 24) return;
  const letters = Math.floor(it.text.length * room / pen.measureText(it.text).width);
  pen.fillStyle = color(it.part === 'stuck' ? 'paper' : 'ink');
  pen.fillText(letters < it.text.length ? `${it.text.slice(0, letters - 1)}…` : it.text, start, y + LANE / 2 - 0.5, room);
}

const buckets = new Array(200).fill(0);
for (const it of operations) buckets[Math.min(199, Math.floor(it.call / last * 200))]++;
const most = Math.max(1, ...buckets);

function drawOverview(color) {
  const pen = prepare(overview, 40), across = overview.clientWidth;
  pen.fillStyle = color('bar');
  buckets.forEach((count, at) => pen.fillRect(at / 200 * across, 40 - count / most * 36, across / 200, 40));
  if (stuck) {
    pen.fillStyle = color('bad');
    pen.fillRect(stuck.call / last * across - 1, 0, 3, 40);
  }
  pen.strokeStyle = color('ink');
  pen.strokeRect(from / last * across + 0.5, 1, Math.max(3, (to - from) / last * across - 1), 38);
}

const timesOf = (it) =>
  [shown(it.call), it.end === null ? 'never' : shown(it.end), it.moment === null ? '–' : shown(it.moment)];

function list() {
  const body = $('rows');
  body.textContent = '';
  if (!$('list').open) return;
  const all = lanes.flatMap(visible).sort((a, b) => a.call - b.call).slice(0, 500);
  for (const it of all) {
    const row = body.insertRow();
    for (const cell of [data.clients[it.lane], marked(it), ...timesOf(it), it.line]) {
      row.insertCell().textContent = cell;
    }
  }
}

// The operations of the counterexample may be far apart in time and in lanes, so they also get a picture of their own.
function listTogether() {
  const ranks = 1 + Math.max(...data.together.map(([, , end]) => end));
  for (const [number, begin, end] of data.together) {
    const it = operations[number], row = $(it.part === 'context' ? 'context' : 'conflict').insertRow();
    const button = row.insertCell().appendChild(document.createElement('button'));
    button.textContent = it.line;
    button.ariaLabel = `show line ${it.line} in its lane`;
    button.onclick = () => reveal(it);
    row.insertCell().textContent = data.clients[it.lane];
    row.insertCell().textContent = shortened(marked(it));

    const interval = row.insertCell().appendChild(document.createElement('div'));
    interval.className = `bar ${it.part}`;
    interval.style.marginLeft = `${100 * begin / ranks}%`;
    interval.style.width = `${100 * (end - begin + 0.8) / ranks}%`;
  }

  const leftOut = counterexample.length - data.together.length;
  $('context').rows[0].cells[0].textContent = `No order of these others resolves it${leftOut ? `; the lanes have ${leftOut} more` : ''}`;
  $('context').hidden = $('context').rows.length === 1 && !leftOut;
  $('together').hidden = false;
}

const shortened = (text) => (text.length > 120 ? `${text.slice(0, 119)}…` : text);

// Says in one sentence which operations conflict.
function conflictInWords() {
  const named = (it) => `line ${it.line} (${shortened(it.text)})`;
  if (!conflicting.length) return `No operation explains the result of ${named(stuck)}.`;

  const others = conflicting.length > 3 ? `${conflicting.length} other operations` : new Intl.ListFormat('en').format(conflicting.map(named));
  const areEarlier = conflicting.every((it) => it.end < stuck.call);
  return `The result of ${named(stuck)} conflicts with ${others}${areEarlier ? `, which had returned before line ${stuck.line} was called` : ''}.`;
}

function show(begin, end) {
  const span = Math.min(Math.max(end - begin, 2), last * 1.02);
  from = Math.max(-0.01 * last, Math.min(begin, last * 1.01 - span));
  to = from + span;
  draw();
}

const zoom = (factor, around = (from + to) / 2) => show(around - (around - from) * factor, around + (to - around) * factor);
const move = (part) => show(from + (to - from) * part, to + (to - from) * part);

function choose(it) {
  chosen = it;
  if (it) {
    const end = it.end === null ? 'no response' : `returned at ${withUnit(it.end)}`;
    const interval = `called at ${withUnit(it.call)}, ${end}${data.times ? ' (counted from the first call)' : ''}`;
    const place = it.place === null ? '' : `; number ${it.place + 1} of the order`;
    $('details').textContent = `line ${it.line}, client ${data.clients[it.lane]}: ${marked(it)}; ${interval}${place}`;
    top_ = it.lane - it.lane % PAGE;
    $('page').value = top_;
  }
  draw();
}

// Chooses an operation, and brings it into sight.
function reveal(it) {
  choose(it);
  const at = it.moment ?? it.call;
  if (at < from || at > to) show(at - (to - from) / 2, at + (to - from) / 2);

  const y = canvas.getBoundingClientRect().top + TOP + (it.lane - top_) * LANE;
  if (y < $('controls').offsetHeight || y + LANE > innerHeight) scrollBy(0, y - innerHeight * 0.6);
}

function next(by) {
  if (!walk.length) return;
  const place = walk.indexOf(chosen);
  reveal(place < 0 ? walk[0] : walk.at((place + by) % walk.length));
}

function showContradiction() {
  const first = conflicting.reduce((least, it) => Math.min(least, it.call), stuck.call);
  const end = conflicting.reduce((most, it) => Math.max(most, it.end), stuck.end ?? stuck.call);
  const margin = Math.max(2, (end - first) * 0.2);
  show(first - margin, end + margin);
}

canvas.addEventListener('wheel', (event) => {
  // Without a key the wheel scrolls the page, as everywhere.
  if (!event.ctrlKey) return;
  event.preventDefault();
  zoom(event.deltaY > 0 ? 1.25 : 0.8, time(event.offsetX));
}, { passive: false });
let grip = null;
canvas.addEventListener('pointerdown', (event) => {
  grip = { at: event.offsetX, from, to, moved: false };
  canvas.setPointerCapture(event.pointerId);
});
canvas.addEventListener('pointermove', (event) => {
  if (!grip) return;
  const by = (grip.at - event.offsetX) / (width() - LEFT) * (grip.to - grip.from);
  grip.moved ||= Math.abs(grip.at - event.offsetX) > 3;
  if (grip.moved) show(grip.from + by, grip.to + by);
});
canvas.addEventListener('pointerup', (event) => {
  if (grip && !grip.moved) {
    const lane = lanes[top_ + Math.floor((event.offsetY - TOP) / LANE)];
    const at = time(event.offsetX), slack = (to - from) / width() * 4;
    choose(lane ? visible(lane).find((it) => it.call - slack <= at && at <= (it.end ?? last) + slack) ?? null : null);
  }
  grip = null;
});
// A finger that scrolls the page cancels its press.
canvas.addEventListener('pointercancel', () => { grip = null; });
addEventListener('keydown', (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.matches('select')) return;
  const act = {
    ArrowLeft: () => move(-0.2), ArrowRight: () => move(0.2), n: () => next(1), p: () => next(-1),
    '+': () => zoom(0.8), '=': () => zoom(0.8), '-': () => zoom(1.25), 0: () => show(0, last),
  }[event.key];
  if (!act) return;
  event.preventDefault();
  act();
});
overview.addEventListener('pointerdown', (event) => {
  const at = event.offsetX / overview.clientWidth * last;
  show(at - (to - from) / 2, at + (to - from) / 2);
});
$('previous').onclick = () => next(-1);
$('next').onclick = () => next(1);
$('to-contradiction').onclick = () => { showContradiction(); reveal(stuck); };
$('in').onclick = () => zoom(0.5);
$('out').onclick = () => zoom(2);
$('all').onclick = () => show(0, last);
$('list').addEventListener('toggle', list);
$('objects').hidden = data.keys.length < 2;
$('key').append(new Option('all', -1));
data.keys.forEach((label, place) => $('key').append(new Option(label, place)));
$('key').onchange = (event) => { key = Number(event.target.value); draw(); };
$('pages').hidden = lanes.length <= PAGE;
for (let first = 0; first < lanes.length; first += PAGE) $('page').append(new Option(`from ${data.clients[first]}`, first));
$('page').onchange = (event) => { top_ = Number(event.target.value); draw(); };
addEventListener('resize', draw);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);

document.title = $('title').textContent = `${data.title}: ${operations.length} operation${operations.length === 1 ? '' : 's'}`;
$('verdict').textContent = stuck ? `✗ Not linearizable. ${conflictInWords()}` : `${data.verdict === 'linearizable' ? '✓ Linearizable' : '? Not decided'}. ${data.reason}`;
$('walk').textContent = `n and p go through ${stuck ? 'the counterexample' : 'the order'}.`;
for (const item of document.querySelectorAll('.of-violation')) item.hidden = !stuck;
if (data.times) {
  $('times').textContent = `Times count from the first call, at ${data.times.since}${unit && `, in ${unit}`}.`;
  if (unit) document.querySelectorAll('th.time').forEach((head) => { head.textContent += ` (${unit})`; });
}

if (stuck) {
  $('verdict').className = 'bad';
  $('why').textContent = `The checker’s reason: ${data.reason}`;
  $('to-contradiction').hidden = false;
  listTogether();
  showContradiction();
  choose(stuck);
} else if (operations.length > 300) {
  show(0, last * 300 / operations.length);
} else {
  show(0, last);
}
document.documentElement.dataset.ready = 'yes';
