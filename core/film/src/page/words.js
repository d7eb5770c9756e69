// Says in words what the picture shows. All that an algorithm or a user wrote comes out as plain text.
import { DELIVERY, KIND } from './data.js';

const SHORT = 90;
// A table has room for a longer text, and for this many items of a list.
const LONG = 2000, MANY_ITEMS = 100;

// Whole milliseconds say little of a message that took half a one.
export function span(nanoseconds) {
  if (nanoseconds < 1e3) return `${nanoseconds} ns`;
  if (nanoseconds < 1e6) return `${round(nanoseconds / 1e3)} µs`;
  if (nanoseconds < 1e9) return `${round(nanoseconds / 1e6)} ms`;
  return `${round(nanoseconds / 1e9)} s`;
}

const round = (number) => Number(number.toPrecision(3));
// The terminal rounds down too, so both name the same millisecond.
export const clock = (nanoseconds) => `${(Math.floor(nanoseconds / 1e6) / 1e3).toFixed(3)} s`;
export const spaced = (name) => name.replace(/([a-z0-9])([A-Z])/g, '$1 $2').replaceAll('_', ' ').toLowerCase();
export const plural = (count, word) => `${count.toLocaleString('en')} ${word}${count === 1 ? '' : 's'}`;
const cut = (text, most) => (text.length > most ? `${text.slice(0, most - 1)}…` : text);

const isVariant = (value) => value !== null && typeof value === 'object' && !Array.isArray(value) && Object.keys(value).length === 1;
const fieldsOf = (value) => (value !== null && typeof value === 'object' && !Array.isArray(value) ? Object.keys(value).length : 0);
const isDuration = (value) => value?.secs !== undefined && value.nanos !== undefined && Object.keys(value).length === 2;

// Ballots, messages and transactions are called as in the picture, and as violations name them.
function shortName(value) {
  const numbers = Object.values(value);
  if (!numbers.every(Number.isInteger)) return null;
  const { round, proposer, process, counter, client, number, run } = value;
  switch (Object.keys(value).sort().join(' ')) {
    case 'proposer round': return `${round}.${proposer}`;
    case 'counter process': return `p${process}.${counter}`;
    // A run is a life of its coordinator, or the digest of a request, which means nothing to a reader.
    case 'client number run': return `c${client}.${number}${run > 1 && run < 2 ** 31 ? `/${run}` : ''}`;
    default: return null;
  }
}

// A value of the algorithm in a few words: {"put":{"key":1,"value":2}} is "put key 1, value 2".
export function brief(value, most = SHORT) {
  return cut(words(value, 0), most);
}

// The keys of a spec's functions are values, so they keep their spelling.
export const fieldName = (film, name) => (film.spec ? name : spaced(name));
export const inFull = (film, value) => cut(words(value, 0, { items: MANY_ITEMS, nameOf: (name) => fieldName(film, name) }), LONG);

function words(value, depth, style = { items: 9, nameOf: spaced }) {
  const { items, nameOf } = style;
  if (value === null || value === undefined) return 'none';
  if (typeof value !== 'object') return String(value);
  if (depth > 6) return '…';
  if (isDuration(value)) return span(value.secs * 1e9 + value.nanos);
  const short = Array.isArray(value) ? null : shortName(value);
  if (short !== null) return short;
  if (Array.isArray(value)) {
    // One sees where a record ends and the next one begins.
    const said = value.slice(0, items).map((item) => (value.length > 1 && fieldsOf(item) > 1 ? `(${words(item, depth + 1, style)})` : words(item, depth + 1, style)));
    return `[${said.join(', ')}${value.length > items ? ', …' : ''}]`;
  }
  const fields = Object.entries(value).map(([name, inner]) => {
    const said = words(inner, depth + 1, style);
    const isNested = inner !== null && typeof inner === 'object' && !Array.isArray(inner) && !isVariant(value) && !isDuration(inner) && shortName(inner) === null;
    return `${nameOf(name)} ${isNested ? `(${said})` : said}`.trim();
  });
  return fields.join(', ');
}

// The name of an event, and what it says: ["BecameLeader", {"term":1}].
export function event(value) {
  if (typeof value === 'string') return [value, null];
  if (!isVariant(value)) return ['event', value];
  const [[name, inner]] = Object.entries(value);
  // A node within a node notes the event of the inner one under its own name.
  return isVariant(inner) && /^[A-Z]/.test(Object.keys(inner)[0]) ? event(inner) : [name, inner];
}

export const did = (film, step) => (film.steps.did[step] < 0 ? [] : film.values[film.steps.did[step]]);
const notes = (film, step) => did(film, step).filter(([what]) => what === 'notes').map(([, value]) => event(value));
// An action of a spec is what happened; its arguments are shown beside the picture.
export const events = (film, step) => (film.steps.kind[step] === KIND.action ? [[film.names[film.steps.detail[step]].split('(')[0], null]] : notes(film, step));
export const lane = (film, place) => (place < 0 ? 'an unknown place' : film.lanes[place]);

// What a client asks, given the place of the value: in the algorithm's own words, if it has some.
export const request = (film, place, most = SHORT) => cut(film.requests.get(place) ?? words(film.values[place], 0), most);

// Formats a response. A redirect may name another node.
export function answer(film, place, most = SHORT) {
  if (film.answers.has(place)) return cut(film.answers.get(place), most);
  const value = film.values[place];
  if (value?.Done === null) return 'done';
  if (value?.Elsewhere === undefined) return brief(value?.Done === undefined ? value : value.Done, most);
  return value.Elsewhere === null ? 'not here' : `not here, ask n${value.Elsewhere}`;
}

// Checkers write `null` where the page writes `none`. This converts it, except inside quoted strings.
export const judged = (text) => text.split(/("(?:[^"\\]|\\.)*")/).map((part, place) => (place % 2 ? part : part.replace(/\bnull\b/g, 'none'))).join('');

// `beyond` names the faults of a run that its algorithm does not tolerate.
export const caveat = (algorithm, beyond) => (beyond.length ? `! ${algorithm} is not designed for ${beyond.join(' or ')}, so a violation need not be a bug` : '');

// The short words beside a step in the picture. A decision is worth its own word; promises are told apart by their ballot, deliveries by
// their message, and what a coordinator does with a worker by its node.
export function caption([name, inner]) {
  const outcome = inner?.decision ?? inner?.outcome ?? (inner?.granted === false ? 'no' : null);
  const named = shortName(inner?.ballot ?? inner?.message ?? {});
  const about = named ? ` · ${named}` : inner?.worker?.node ? ` · n${inner.worker.node}` : '';
  const said = `${spaced(name)}${about}`;
  return typeof outcome === 'string' ? `${said}: ${outcome}` : said;
}

export const DELIVERIES = {
  [DELIVERY.underway]: 'in flight: its end is not recorded',
  [DELIVERY.arrived]: 'arrived',
  [DELIVERY.lost]: 'lost by the link',
  [DELIVERY.cutOff]: 'cut off: the link was cut',
  [DELIVERY.down]: 'dropped: the receiver was down',
  [DELIVERY.late]: 'arrived late',
};

// These words stand beside an arrow.
export const FATES = { [DELIVERY.lost]: 'lost', [DELIVERY.cutOff]: 'cut off', [DELIVERY.down]: 'receiver down', [DELIVERY.late]: 'late', [DELIVERY.underway]: 'in flight' };

// These words stand in a band: `leader · term 2`.
export const roleInWords = ({ names }, role, epoch) => [names[role]?.replaceAll('_', ' '), names[epoch]].filter(Boolean).join(' · ');

// Records that were written and had not reached the disk.
export const lostRecords = (film, step) => did(film, step).find(([what]) => what === 'loses')?.[1] ?? 0;

function lost(film, step) {
  const records = lostRecords(film, step);
  return records ? `, ${plural(records, 'record')} that ${records === 1 ? 'was' : 'were'} not yet fsynced ${records === 1 ? 'is' : 'are'} lost` : '';
}

// What happened, as a sentence without what the node made of it.
export function headline(film, step) {
  const { steps, packets, names, values } = film;
  const packet = steps.packet[step], detail = steps.detail[step], who = lane(film, steps.lane[step]);
  const what = packet < 0 ? 'a message' : names[packets.name[packet]];
  const from = packet < 0 ? '' : lane(film, packets.from[packet]), to = packet < 0 ? '' : lane(film, packets.to[packet]);
  const said = packet < 0 || packets.value[packet] < 0 ? '' : request(film, packets.value[packet]);
  switch (steps.kind[step]) {
    case KIND.gap: return `${plural(detail, 'step')} of this long run are not in the recording`;
    case KIND.booted: return `${who} starts, with ${plural(detail, 'record')} on its disk`;
    case KIND.message: return `${who} gets ${what} from ${from}`;
    case KIND.timer: return `${who}: its timer ${brief(values[detail])} fires`;
    case KIND.request: return `${who} is asked by ${from}: ${request(film, detail)}`;
    case KIND.sent: return `${who} sends ${what} to ${to}`;
    case KIND.chose: return `${who} chooses ${names[detail]}`;
    case KIND.synced: return `${who} has ${plural(detail, 'record')} on its disk`;
    case KIND.crashed: return `${who} crashes; ${plural(detail, 'record')} ${detail === 1 ? 'is' : 'are'} safe on its disk${lost(film, step)}`;
    case KIND.ended: return `${who} fails permanently: ${names[detail]}`;
    case KIND.wiped: return `${who} gets an empty disk`;
    case KIND.called: return `${who} asks ${to}: ${said}`;
    case KIND.returned: return `${who} hears from ${from}: ${packet < 0 ? '' : answer(film, packets.value[packet])}`;
    case KIND.gaveUp: return `${who} gives up waiting for the answer to call ${detail}`;
    case KIND.dropped: return `${what} from ${from} to ${to} does not arrive: ${DELIVERIES[packets.delivery[packet]].split(': ').at(-1)}`;
    case KIND.duplicated: return `${what} from ${from} to ${to} is duplicated`;
    case KIND.action: return film.lanes.length - 1 === steps.lane[step] ? names[detail] : `${who}: ${names[detail]}`;
    default: return names[detail];
  }
}

// Packets of one name together.
export function byName({ packets, names }, all) {
  const found = new Map();
  for (const packet of all) {
    const name = names[packets.name[packet]];
    if (!found.has(name)) found.set(name, []);
    found.get(name).push(packet);
  }
  return [...found];
}

// The same with what followed, as a line of the transcript.
export function sentence(film, step) {
  const noted = notes(film, step).map(caption);
  const sends = byName(film, film.outputs(step)).map(([name, all]) => (
    `sends ${name} to ${all.map((packet) => lane(film, film.packets.to[packet])).join(' ')}`
  ));
  return [headline(film, step), ...noted, ...sends].join('; ');
}
