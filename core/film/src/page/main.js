// What is chosen, and how one gets from step to step: by buttons, keys, the mouse, a search, or a link.
import { offerChart } from './chart.js';
import { nextCaption } from './captions.js';
import { ClusterView } from './cluster.js';
import { DELIVERY, KIND, concerns, lowerBound, understand, unpack } from './data.js';
import { IDEAS } from './ideas.js';
import { offerStage, showCaption, stageAround } from './lecture.js';
import { theme } from './marks.js';
import { Moments } from './moment.js';
import { drawOverview } from './overview.js';
import { paced } from './pace.js';
import { showDetails, showTranscript, showVerdict } from './panel.js';
import { Picture } from './picture.js';
import { Rows } from './rows.js';
import { Scale } from './scale.js';
import { Search, searchable } from './search.js';
import { caveat, events, headline, plural, sentence, spaced } from './words.js';

const $ = (id) => document.getElementById(id);
const STEP_MS = 450, CAPTION_MS = 1500, MOST_DRAWN_NODES = 36;

const film = understand(await unpack($('data').textContent));
const { steps, packets, telling } = film;
const scale = new Scale(film);
const picture = new Picture(film, scale, $('picture'));
const holdings = new Rows(film, $('rows'), true);
const search = new Search(film, holdings);
// Specs and Maelstrom programs may have the name of an algorithm, and not its states.
const hasIdea = IDEAS.has(film.algorithm) && !film.spec && !film.node_count && film.nodes <= MOST_DRAWN_NODES && steps.count > 0;
const moments = hasIdea ? new Moments(film, holdings) : null, cluster = new ClusterView($('cluster'));
const chosen = { step: Math.min(film.opens, steps.count - 1), packet: -1 };
const markChart = offerChart($('over-time'), goToTime);
const filters = [];
let colors = theme(), playing = null, isDue = false;

const rankOf = (step) => lowerBound(telling.length, (place) => telling[place], step);

// Several keys between two frames cost one drawing.
function draw() {
  if (isDue) return;
  isDue = true;
  requestAnimationFrame(() => {
    isDue = false;
    if (!steps.count) return;
    if (hasIdea && $('idea').open) cluster.show(moments.at(chosen.step), colors);
    holdings.show(chosen.step, colors);
    // The strip comes first, because the picture takes the rest of the window.
    drawOverview($('overview'), film, scale, colors, chosen);
    picture.draw(colors, chosen);
    // The details stay below the caption while the page scrolls. If they are too long for that, their end stays in sight.
    const below = $('controls').offsetHeight + $('caption').offsetHeight;
    $('details').style.top = `${Math.min(below, innerHeight - $('details').offsetHeight)}px`;
  });
}

function show() {
  if (!steps.count) return;
  showDetails($('details'), film, chosen, choosePacket);
  $('now').textContent = chosen.packet < 0 ? sentence(film, chosen.step) : '';
  showTranscript($('transcript'), film, chosen.step);
  showCaption($('caption'), film, chosen.step);
  markChart(steps.at[chosen.step]);
  $('found').replaceChildren();
  $('slider').value = (scale.places[chosen.step] - scale.first) / (scale.last - scale.first) * 10000;
  $('slider').setAttribute('aria-valuetext', `step ${steps.number[chosen.step]}: ${headline(film, chosen.step)}`);
  draw();
}

function go(step, isLinked = false) {
  if (!steps.count) return;
  chosen.step = Math.max(0, Math.min(steps.count - 1, step));
  chosen.packet = -1;
  scale.follow(chosen.step);
  if (!isLinked) keepAddress();
  show();
  if (!isLinked) picture.scrollTo(steps.lane[chosen.step]);
}

// The address leads to the chosen step, without an entry in the history for each key.
function writeStep() {
  // The debugger's frame has no address of its own.
  if (!stageAround()) history.replaceState(null, '', `#step=${steps.number[chosen.step]}`);
}
const keepAddress = paced(writeStep);

function choosePacket(packet) {
  chosen.packet = packet;
  const step = [packets.sent[packet], packets.end[packet]].find((it) => it >= 0);
  if (step !== undefined) scale.follow(step);
  show();
}

function move(by) {
  const rank = rankOf(chosen.step), isBetween = telling[rank] !== chosen.step;
  const next = telling[isBetween && by > 0 ? rank : rank + by];
  if (next !== undefined) go(next);
  return next !== undefined;
}

// The next step, in either direction, of which something is true.
function seek(is, by) {
  for (let rank = rankOf(chosen.step) + by; rank >= 0 && rank < telling.length; rank += by) {
    if (is(telling[rank])) return go(telling[rank]);
  }
  $('found').textContent = by > 0 ? 'no later match' : 'no earlier match';
  return undefined;
}

function message(by) {
  const all = [steps.packet[chosen.step], ...film.outputs(chosen.step)].filter((packet) => packet >= 0);
  if (!all.length) return;
  const place = all.indexOf(chosen.packet);
  choosePacket(all[(place + by + all.length + (place < 0 && by < 0 ? 1 : 0)) % all.length]);
}

// The next message of the whole run, in the order in which they arrive or are lost. That of the chosen step comes first.
function nextMessage(by) {
  const ends = (step) => steps.packet[step] >= 0 && packets.end[steps.packet[step]] === step;
  const here = chosen.step;
  if (chosen.packet < 0 && ends(here)) return choosePacket(steps.packet[here]);
  seek(ends, by);
  return chosen.step === here ? undefined : choosePacket(steps.packet[chosen.step]);
}

function toCaption(by) {
  const step = nextCaption(film, chosen.step, by);
  if (step === undefined) $('found').textContent = by > 0 ? 'no further caption' : 'no caption before';
  else go(step);
  return step !== undefined;
}

// A lecture plays from caption to caption, slowly enough to read each.
function play() {
  clearInterval(playing);
  const [next, pause] = film.lecture ? [toCaption, CAPTION_MS] : [move, STEP_MS];
  playing = playing ? null : setInterval(() => { if (!next(1)) play(); }, pause);
  $('play').textContent = playing ? 'stop' : 'play';
}

function find(by) {
  const wanted = searchable($('find').value);
  if (!wanted || !steps.count) return;

  const second = film.timeless ? null : /^(\d+(\.\d+)?) ?s$/.exec(wanted)?.[1];
  const number = /^(?:#|step )(\d+)$/.exec(wanted)?.[1];
  // A time that the page shows is rounded down, so its whole millisecond counts.
  if (second) goToTime(Math.round(second * 1e9) + 999999);
  else if (number) goToNumber(Number(number));
  else findWords(wanted, by);
}

// The search goes once around the run, and ends at the chosen step.
function findWords(wanted, by) {
  const here = rankOf(chosen.step), count = telling.length;
  for (let distance = 1; distance <= count; distance++) {
    const rank = here + by * distance, step = telling[(rank + count) % count];
    if (!search.has(step, wanted)) continue;
    go(step);
    if (rank < 0 || rank >= count) $('found').textContent = `the search went on from the ${by > 0 ? 'start' : 'end'}`;
    return;
  }
  if (/^\d+$/.test(wanted)) goToNumber(Number(wanted));
  else $('found').textContent = 'no step has these words';
}

// What one sees at a time is what the last step before it left.
function goToTime(at) {
  const rank = lowerBound(telling.length, (place) => steps.at[telling[place]], at + 1) - 1;
  scale.open(telling[Math.max(0, rank)]);
  go(telling[Math.max(0, rank)]);
}

function goToNumber(number, isLinked = false) {
  const step = lowerBound(steps.count, (place) => steps.number[place], number);
  if (steps.number[step] === number) go(step, isLinked);
  else $('found').textContent = `step ${number} is not in this timeline`;
}

// An address without a step is the one with which the page was opened.
function followAddress() {
  const number = /^#step=(\d+)$/.exec(location.hash)?.[1];
  if (number === undefined) go(film.opens, true);
  else goToNumber(Number(number), true);
}

function zoom(factor, around) {
  scale.zoom(factor, around);
  draw();
}

function toggleTime() {
  scale.setTrueTime(!scale.isTrueTime);
  $('true-time').checked = scale.isTrueTime;
  scale.open(chosen.step);
  show();
}

function offer(label, is) {
  $('filter').append(new Option(label, filters.length));
  filters.push(is);
}

// What one can go to next. The rarest events come first.
function offerFilters() {
  const lives = new Set(film.lives.flatMap((all) => all.map(({ start }) => start)));
  const { crashed, ended, booted, wiped, fault, called, returned, gaveUp, gap } = KIND;
  const isOf = (...kinds) => (step) => kinds.includes(steps.kind[step]);
  if (film.roles.size || film.epochs.size) offer('change of role or term', (step) => lives.has(step));
  // In a spec, crashes and calls are actions as all others.
  if (!film.spec) {
    offer('crash, start or fault', isOf(crashed, ended, booted, wiped, fault, gap));
    offer('message that is lost or late', (step) => steps.kind[step] === KIND.dropped || packets.delivery[steps.packet[step]] === DELIVERY.late);
    offer('call or answer of a client', isOf(called, returned, gaveUp));
  }
  const counts = [...picture.counts].sort((a, b) => a[1] - b[1]);
  for (const [name, count] of counts) {
    offer(`${film.spec ? name : spaced(name)} (${count.toLocaleString('en')})`, (step) => events(film, step).some(([it]) => it === name));
  }
  film.lanes.slice(0, 40).forEach((name, lane) => offer(`step of ${name}`, (step) => concerns(film, step, lane)));
}

function toggleMore() {
  $('more').hidden = !$('more').hidden;
  $('show-more').ariaExpanded = !$('more').hidden;
}

function focusFind() {
  if (!$('find').checkVisibility()) toggleMore();
  $('find').focus();
  $('find').select();
}

const such = (by) => seek(filters[$('filter').value], by);
const sameLane = (by) => seek((step) => concerns(film, step, steps.lane[chosen.step]), by);

const KEYS = {
  ArrowLeft: () => move(-1), ArrowRight: () => move(1), c: () => toCaption(1), C: () => toCaption(-1),
  n: () => such(1), p: () => such(-1), m: () => message(1), M: () => message(-1), a: () => nextMessage(1), A: () => nextMessage(-1),
  '+': () => zoom(0.7), '=': () => zoom(0.7), '-': () => zoom(1.4), 0: () => { scale.show(scale.first, scale.last); draw(); },
  o: () => { scale.open(film.opens); go(film.opens); }, t: toggleTime, '/': focusFind, Escape: () => go(chosen.step),
  ...film.lecture && { PageDown: () => toCaption(1), PageUp: () => toCaption(-1) },
};

// These keys scroll the page, unless the lanes have the focus.
const KEYS_OF_LANES = { ArrowUp: () => sameLane(-1), ArrowDown: () => sameLane(1), Home: () => go(telling[0]), End: () => go(telling.at(-1)), ' ': play };

function onKey(event) {
  const { target, key } = event;
  if (event.ctrlKey || event.metaKey || event.altKey || !steps.count) return;
  if (target === $('find')) {
    if (key === 'Enter') find(event.shiftKey ? -1 : 1);
    if (key === 'Escape') $('picture').focus({ preventScroll: true });
    return;
  }
  if (target === $('filter') && key.length > 1) return;
  if (stageAround()?.takesKey(event)) return;

  let act = target === $('picture') ? KEYS_OF_LANES[key] ?? KEYS[key] : KEYS[key];
  if (key >= 1 && key <= film.nodes) act = () => toLane(key - 1, chosen.step);
  if (!act) return;
  event.preventDefault();
  act();
}

// The latest step of a lane, and the first one if there is no earlier match.
function toLane(lane, until) {
  let rank = Math.min(rankOf(until + 1), telling.length) - 1;
  const isThere = (step) => concerns(film, step, lane);
  while (rank > 0 && !isThere(telling[rank])) rank--;
  go(isThere(telling[rank]) ? telling[rank] : telling.find(isThere) ?? chosen.step);
}

function listenToControls() {
  $('next-caption').onclick = () => toCaption(1);
  $('continue').onclick = () => offerStage($('found'), steps.number[chosen.step]);
  $('idea').ontoggle = $('holds').ontoggle = $('over-time').ontoggle = draw;
  $('show-more').onclick = toggleMore;
  $('back').onclick = () => move(-1);
  $('on').onclick = () => move(1);
  $('play').onclick = play;
  $('next-such').onclick = () => such(1);
  $('previous-such').onclick = () => such(-1);
  $('next-message').onclick = () => nextMessage(1);
  $('closer').onclick = () => zoom(0.7);
  $('farther').onclick = () => zoom(1.4);
  $('opening').onclick = KEYS.o;
  $('true-time').onchange = toggleTime;
  $('slider').oninput = () => {
    const place = scale.first + $('slider').value / 10000 * (scale.last - scale.first);
    go(telling[Math.min(telling.length - 1, rankOf(scale.stepFrom(place)))]);
  };
}

function listenToPicture() {
  const canvas = $('picture');
  let grip = null;
  canvas.onpointerdown = (event) => {
    grip = { x: event.offsetX, from: scale.from, to: scale.to, isMoved: false };
    canvas.setPointerCapture(event.pointerId);
  };
  canvas.onpointermove = (event) => {
    if (!grip) return;
    grip.isMoved ||= Math.abs(event.offsetX - grip.x) > 4;
    if (!grip.isMoved) return;
    const by = (grip.x - event.offsetX) / scale.width * (grip.to - grip.from);
    scale.show(grip.from + by, grip.to + by);
    draw();
  };
  canvas.onpointerup = (event) => {
    const hit = grip && !grip.isMoved ? picture.find(event.offsetX, event.offsetY, event.pointerType === 'touch' ? 12 : 5) : null;
    grip = null;
    if (!hit) return;
    if (hit.packet !== undefined) choosePacket(hit.packet);
    else toLane(hit.lane, Math.min(steps.count - 1, scale.stepFrom(hit.place)));
    // On a phone, the details stand below the lanes, and may be out of sight.
    const summary = $('details').children[1];
    if (summary.getBoundingClientRect().bottom > innerHeight) summary.scrollIntoView({ block: 'nearest', behavior: 'smooth' });
  };
  // A finger that scrolls the page cancels its press.
  canvas.onpointercancel = () => { grip = null; };
  canvas.addEventListener('wheel', (event) => {
    // Without a key the wheel scrolls the page, as everywhere.
    if (!event.ctrlKey && !event.shiftKey) return;
    event.preventDefault();
    if (event.ctrlKey) return zoom(event.deltaY > 0 ? 1.2 : 0.83, scale.placeAt(event.offsetX));
    const by = Math.sign(event.deltaY || event.deltaX) * (scale.to - scale.from) * 0.15;
    scale.show(scale.from + by, scale.to + by);
    return draw();
  }, { passive: false });
}

function listenToPage() {
  addEventListener('keydown', onKey);
  // The stage hands on the keys that it does not know.
  globalThis.synodFilm = { onKey };
  addEventListener('hashchange', followAddress);
  // Back must return to the step that a link leaves, even if the address lags behind.
  addEventListener('click', ({ target }) => { if (target.closest?.('a')) writeStep(); });
  addEventListener('resize', draw);
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { colors = theme(); draw(); });
}

function introduce() {
  const size = film.spec ? plural(telling.length, 'state') : `${plural(film.node_count ?? film.nodes, 'node')}, ${plural(Math.max(film.of, steps.number.at(-1) + 1 || 0), 'step')}`;
  // What the model checker found has no times and no seed.
  const hasSeed = !film.spec && !(film.timeless && film.seed === 0);
  document.title = $('title').textContent = `${film.algorithm}${hasSeed ? `, seed ${film.seed}` : ''}: ${size}`;
  showVerdict($('verdict'), $('lights'), film);
  if (film.violation) $('caveat').textContent = caveat(film.algorithm, film.beyond);

  const part = film.shown < film.of
    ? ` The run is too long for a page: this one has ${plural(film.shown, 'step')}, from number ${steps.number[0]} to ${steps.number[steps.count - 1]}.`
    : '';
  const missing = film.left_out ? ` ${film.left_out.replaceAll('`', '')}.` : '';
  $('about').textContent = steps.count ? `The timeline opens at ${film.why}.` : 'Nothing happens in this run.';
  $('left-out').textContent = `${part}${missing}`;
}

// Hides the controls and sections for which this run has nothing.
function arrange() {
  const isOnStage = stageAround() !== null;
  document.body.classList.toggle('lecture', film.lecture);
  document.body.classList.toggle('on-stage', isOnStage);
  $('true-time').parentElement.hidden = film.timeless;
  $('continue').hidden = !steps.count || !($('origin') || isOnStage);
  $('next-caption').hidden = !film.captions.length;
  $('caption').hidden = !film.captions.length && !isOnStage;
  $('holds').hidden = holdings.isEmpty;
  $('idea').hidden = !hasIdea;
  // The debugger shows the cluster and its rows above the timeline.
  if (!isOnStage) $(hasIdea && (film.lecture || holdings.isEmpty) ? 'idea' : 'holds').open = true;
}

function explain() {
  for (const kind of $('holds').querySelectorAll('summary span')) kind.hidden = !film.legend.cells.includes(kind.className);
  const bands = film.legend.bands.map((band) => `${band} `).join('');
  if (film.spec) {
    $('legend').textContent = `Actions of a specification, one after the other from left to right; each ● is one, in the lane of the node that takes it. ${bands}An arrow leads from the action that `
      + 'sent a message to the one that handles it. Click a band for the last action that changed it, an arrow for what the message says. Drag to move, Ctrl and the wheel to zoom.';
    return;
  }
  $('legend').textContent = `Time runs from left to right. ${bands}● a step, ▲ starts, ✗ crashes. `
    + (film.snapshots.length ? 'A violet line crosses each band where that node records its state, and the thick green arrows were in flight across it. ' : '')
    + 'A dashed arrow does not arrive: ✗ is lost, ‖ cut off. Click a band for a node’s state, an arrow for what it says. Drag to move, Ctrl and the wheel to zoom.';
}

introduce();
arrange();
explain();
offerFilters();
listenToControls();
listenToPicture();
listenToPage();
show();
followAddress();
picture.measure();
if (steps.count) scale.open(chosen.step);
document.documentElement.dataset.ready = 'yes';
