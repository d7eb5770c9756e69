// Beside the picture: what the chosen step or message is about, and the transcript around it. Everything is set as text.
import { DELIVERY, KIND, concerns, lastOf, lowerBound, viewAt } from './data.js';
import { DELIVERIES, answer, brief, byName, clock, did, event, fieldName, headline, inFull, judged, lane, plural, request, sentence, span, spaced } from './words.js';

// The transcript has this many lines on each side of the chosen step.
const LINES = 8;
const SHORT_ANSWER = 60;

export function make(tag, text, ...children) {
  const element = document.createElement(tag);
  if (text !== null) element.textContent = text;
  element.append(...children);
  return element;
}

export const stepLink = (film, step, text) => Object.assign(make('a', text), { href: `#step=${film.steps.number[step]}` });

function packetButton(film, packet, choose) {
  const { packets } = film;
  const delivery = packets.delivery[packet];
  const end = delivery === DELIVERY.arrived ? '' : `, ${DELIVERIES[delivery].split(':')[0]}`;
  const button = make('button', `to ${lane(film, packets.to[packet])}${end}`);
  button.type = 'button';
  button.onclick = () => choose(packet);
  return button;
}

export const isRecord = (it) => it !== null && typeof it === 'object' && !Array.isArray(it);

// What is new in a list that lost nothing. A long one hides it.
function grown(now, before) {
  if (!Array.isArray(now) || !Array.isArray(before) || before.length < 3) return null;
  const texts = (list) => list.map((it) => JSON.stringify(it)), old = new Set(texts(before)), all = new Set(texts(now));
  const added = now.filter((it) => !old.has(JSON.stringify(it)));
  return added.length && [...old].every((it) => all.has(it)) ? added : null;
}

// Fields and values; those that changed say what they were.
function table(film, caption, value, before) {
  const rows = isRecord(value) ? Object.entries(value) : [['', value]];
  const made = make('table', null, make('caption', caption));
  for (const [name, inner] of rows) {
    const now = inFull(film, inner), was = isRecord(before) ? inFull(film, before[name]) : null;
    const row = make('tr', null, Object.assign(make('th', fieldName(film, name)), { scope: 'row' }), make('td', now));
    if (was !== null && was !== now) {
      row.className = 'changed';
      const added = grown(inner, before[name]);
      if (added) row.lastChild.textContent = inFull(film, added);
      row.lastChild.append(make('span', added ? ` (new, beside ${before[name].length} others)` : ` (was ${was})`));
    }
    made.append(row);
  }
  return made;
}

// A variant is unwrapped until its fields come: the names around them are said elsewhere.
function fields(value) {
  const names = isRecord(value) ? Object.keys(value) : [];
  const inner = names.length === 1 ? value[names[0]] : null;
  if (isRecord(inner)) return fields(inner);
  if (!isRecord(value)) return value;
  // What is a variant within is named in the title: its fields stand beside the others.
  const flat = Object.entries(value).flatMap(([name, part]) => {
    const [[variant, within]] = isRecord(part) && Object.keys(part).length === 1 ? Object.entries(part) : [[]];
    return variant && isRecord(within) ? Object.entries(within) : [[name, part]];
  });
  return Object.fromEntries(flat);
}

function aboutPacket(film, packet, choose) {
  const { packets, steps, names, values } = film;
  const [sent, cause, end, delivery] = ['sent', 'cause', 'end', 'delivery'].map((column) => packets[column][packet]);
  const from = lane(film, packets.from[packet]), to = lane(film, packets.to[packet]);
  const parts = [make('h2', `${names[packets.name[packet]]}, ${from} to ${to}`)];
  const isThere = delivery === DELIVERY.arrived || delivery === DELIVERY.late;
  const took = sent >= 0 && end >= 0 && isThere && !film.timeless ? ` after ${span(steps.at[end] - steps.at[sent])}` : '';
  const twin = packets.twinOf[packet] >= 0 ? ' It is the copy of a message that was duplicated.' : '';
  parts.push(Object.assign(make('p', `${DELIVERIES[delivery]}${took}.${twin}`), { className: isThere ? '' : 'bad' }));
  if (cause >= 0) parts.push(make('p', 'Sent because: ', stepLink(film, cause, headline(film, cause))));
  else if (sent >= 0) parts.push(make('p', 'Left in ', stepLink(film, sent, `step ${steps.number[sent]}`)));
  if (packets.value[packet] >= 0) parts.push(table(film, 'What it says', fields(values[packets.value[packet]])));
  if (end >= 0 && isThere) {
    parts.push(make('h3', 'Outcome'), make('p', null, stepLink(film, end, sentence(film, end))));
    const next = film.outputs(end);
    if (next.length) parts.push(make('p', 'What it sent then: ', ...next.slice(0, 30).map((it) => packetButton(film, it, choose))));
  }
  return parts;
}

function noted(value) {
  const [name, inner] = event(value);
  return inner === null ? spaced(name) : `${spaced(name)}: ${brief(inner, 300)}`;
}

// Returns a line for each note and each record of a step, and one for its timers.
export function effectsInWords(film, step) {
  const lines = [], timers = [];
  for (const [what, value] of did(film, step)) {
    if (what === 'notes') lines.push(noted(value));
    if (what === 'writes') lines.push(`writes to its disk: ${brief(value, 300)}`);
    if (what === 'sets' || what === 'cancels') timers.push(`${what} ${brief(value)}`);
  }
  return timers.length ? [...lines, `timers: ${timers.join(', ')}`] : lines;
}

// Messages of one name stand together.
function whatItDid(film, step, choose) {
  const lines = effectsInWords(film, step).map((line) => make('li', line));
  for (const [name, all] of byName(film, film.outputs(step))) lines.push(make('li', `sends ${name}: `, ...all.map((packet) => packetButton(film, packet, choose))));
  return lines;
}

// All that a client did for the call of this step, and what it was sent: why a call has no answer shows here.
function aboutCall(film, step) {
  const { steps, packets, nodes } = film;
  const who = steps.lane[step], call = film.calls[who - nodes]?.find(({ number, start, end }) => number === steps.detail[step] && start <= step && step <= end);
  if (!call) return [];
  const found = [];
  for (let packet = 0; packet < packets.count; packet++) {
    const at = packets.sent[packet];
    if (at < call.start || at > call.end || ![packets.from[packet], packets.to[packet]].includes(who)) continue;
    const isAnswer = packets.to[packet] === who, other = lane(film, isAnswer ? packets.from[packet] : packets.to[packet]);
    const what = isAnswer ? `${other} answers “${answer(film, packets.value[packet], SHORT_ANSWER)}”` : `asks ${other}`;
    const delivery = packets.delivery[packet], end = packets.end[packet];
    const line = make('li', null, stepLink(film, at, film.timeless ? `${steps.number[at]}` : clock(steps.at[at])), ` ${what}${packets.twinOf[packet] >= 0 ? ', duplicated' : ''}: `, end < 0 ? DELIVERIES[delivery] : stepLink(film, end, DELIVERIES[delivery]));
    line.className = delivery === DELIVERY.arrived || delivery === DELIVERY.late || end < 0 ? '' : 'bad';
    found.push([at, line]);
  }
  found.sort(([a], [b]) => a - b);
  return [make('h3', `The call: ${request(film, call.request)}`), make('ul', null, ...found.slice(0, 60).map(([, line]) => line))];
}

function aboutStep(film, step, choose) {
  const { steps, packets, values, views } = film;
  const kind = steps.kind[step], who = steps.lane[step], packet = steps.packet[step];
  const parts = [make('h2', `Step ${steps.number[step]}${film.timeless ? '' : ` at ${clock(steps.at[step])}`}`), make('p', headline(film, step))];
  if (packet >= 0) {
    const button = packetButton(film, packet, choose);
    button.textContent = 'show the message';
    parts[1].append(' ', button);
  }
  if (film.spec) {
    parts.push(...wholeState(film, step));
  } else if (who >= 0 && who < film.nodes) {
    const now = viewAt(film, who, step), before = viewAt(film, who, step - 1);
    const value = (view) => (view < 0 ? null : values[views[view][0]]);
    if (now >= 0) parts.push(table(film, `State of ${lane(film, who)} after this step`, value(now), value(before)));
    else parts.push(make('p', `${lane(film, who)} is down.`));
  }
  if (who >= film.nodes) parts.push(...aboutCall(film, step));
  if (steps.actions[step] >= 0) parts.push(make('h3', 'In the spec'), make('p', values[steps.actions[step]].join(', then ')));
  const acts = whatItDid(film, step, choose);
  if (acts.length) parts.push(make('h3', `What ${lane(film, who)} did`), make('ul', null, ...acts));
  if (kind === KIND.message && packets.value[packet] >= 0) parts.push(table(film, 'What the message says', fields(values[packets.value[packet]])));
  return parts;
}

// A state of a spec covers all nodes. First comes the lane of the acting node, then the others that changed.
function wholeState(film, step) {
  const who = film.steps.lane[step], last = lastOf(film, step);
  const value = (of, at) => { const view = viewAt(film, of, at); return view < 0 ? null : film.values[film.views[view][0]]; };
  const rank = (of) => (of === who ? 0 : concerns(film, step, of) ? 1 : 2);
  const lanes = [...film.lanes.keys()].sort((a, b) => rank(a) - rank(b) || a - b);
  const title = (of) => `${of === film.lanes.length - 1 ? 'Shared state' : `State of ${lane(film, of)}`}${rank(of) < 2 ? '' : ', unchanged'}`;
  return lanes.map((of) => table(film, title(of), value(of, last), value(of, step - 1))).filter((it) => it.rows.length);
}

// Replaces the children of an element. If one of them had the keyboard's focus, `heir()` gets it.
function replaceKeepingFocus(target, children, heir) {
  const hadFocus = target.contains(document.activeElement);
  target.replaceChildren(...children);
  if (hadFocus) heir().focus({ preventScroll: true });
}

export function showDetails(target, film, chosen, choose) {
  const parts = chosen.packet >= 0 ? aboutPacket(film, chosen.packet, choose) : aboutStep(film, chosen.step, choose);
  replaceKeepingFocus(target, parts, () => target);
}

// The verdict is that of the whole run. The list has the other properties, with the reason if they were not checked.
export function showVerdict(target, list, film) {
  const { violation, broken_at: brokenAt, not_checked: unchecked } = film;
  const held = film.held.filter((name) => name !== violation?.property);
  list.replaceChildren(...held.map((name) => make('li', `✓ ${name}`)), ...unchecked.map(([names, reason]) => make('li', `? ${names}: not checked: ${reason}`)));
  list.parentElement.hidden = !list.children.length;

  if (violation) {
    const where = brokenAt < 0 ? 'the run as a whole' : stepLink(film, brokenAt, `step ${film.steps.number[brokenAt]}`);
    target.replaceChildren(`✗ ${violation.property} (`, where, `): ${judged(violation.story)}`);
    target.className = 'bad';
  } else if (held.length) {
    const others = unchecked.length ? ` Not checked: ${unchecked.map(([names]) => names).join(', ')}.` : '';
    target.textContent = `✓ ${plural(held.length, 'check')} passed.${others}`;
  } else {
    target.textContent = '? No property was checked.';
  }
}

// The lines around the chosen step. The rest comes when one goes there.
export function showTranscript(target, film, step) {
  const { telling, steps } = film;
  const here = Math.min(telling.length - 1, lowerBound(telling.length, (place) => telling[place], step));
  const from = Math.max(0, Math.min(here - LINES, telling.length - 2 * LINES - 1));
  const lines = Array.from(telling.slice(from, from + 2 * LINES + 1), (it) => {
    const line = make('li', null, stepLink(film, it, `${steps.number[it]}`), `${film.timeless ? '' : ` ${clock(steps.at[it])}`} ${sentence(film, it)}`);
    if ([KIND.dropped, KIND.crashed, KIND.ended, KIND.fault].includes(steps.kind[it])) line.className = 'bad';
    if (it === telling[here]) line.ariaCurrent = 'step';
    return line;
  });
  replaceKeepingFocus(target, lines, () => lines[here - from].firstChild);
}
