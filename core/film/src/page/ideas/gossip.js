// Gossip: a grid of sites that an update infects, with the curve of the epidemic, and SWIM's members with what each believes of the others.
import { HEIGHT, PANEL, WIDTH, clipped, onRing } from '../pen.js';
import { event, span } from '../words.js';

// The states of the paper's §1.4, each with its letter and its look.
const SITE_LOOKS = {
  susceptible: { inner: 'S', tone: 'quiet', rank: 'plain' },
  infective: { inner: 'I', tone: 'bad', rank: 'leads' },
  removed: { inner: 'R', tone: 0, rank: 'plain' },
  newer: { inner: 'newer', tone: 2, rank: 'plain' },
};

// Every node of a picture asks for the epidemic, which is worked out once.
const epidemics = new WeakMap();

// An update is written as in the rows.
const updateText = ({ key, item: { version, value } }) => `k${key}${value === null ? ' deleted' : `=${value}`} (${version.number}.n${version.site})`;

function updateOf(text) {
  const [, name, key, number, site, hot] = /^(k(\d+).* \((\d+)\.n(\d+)\))( hot)?$/.exec(text) ?? [];
  return { name, key, order: Number(number) + site / 1e4, isHot: Boolean(hot) };
}

function epidemicOf(moment) {
  if (!epidemics.has(moment)) epidemics.set(moment, latestEpidemic(moment));
  return epidemics.get(moment);
}

// Follows the latest write. If that is before the recorded steps, the rows still show an update, but there is no curve.
function latestEpidemic(moment) {
  const changes = [];
  for (const step of moment.past()) {
    if (step.kind === 'crash') changes.push({ at: step.at, node: step.node, what: 'crash' });
    for (const [what, fields] of step.events) if (fields?.update) changes.push({ at: step.at, node: step.node, from: fields.from, what, ...updateOf(updateText(fields.update)) });
    if (changes.at(-1)?.what === 'Wrote') break;
  }
  const [knows, hot, curve, infections] = [new Set(), new Set(), [], []], first = changes.at(-1);
  if (first?.what !== 'Wrote') {
    const held = moment.nodes.flatMap(({ rows }) => rows.items ?? []).map(({ text }) => updateOf(text));
    return { update: held.sort((a, b) => b.order - a.order)[0], knows, hot, curve, infections };
  }
  for (const change of changes.reverse().filter(({ what, key }) => what === 'crash' || key === first.key)) {
    const { at, node, what, name } = change, isNews = name === first.name && what !== 'LostInterest', before = knows.size - hot.size / 1e4;
    if (isNews) knows.add(node);
    if (isNews && change.from) infections.push(change);
    if (isNews && what !== 'Repaired') hot.add(node); else hot.delete(node);
    if (knows.size - hot.size / 1e4 !== before) curve.push({ at, knows: knows.size, hot: hot.size, isRepair: isNews && what === 'Repaired' });
  }
  return { update: first, knows, hot, curve, infections };
}

function siteState({ id, rows }, moment) {
  const { update, knows, hot } = epidemicOf(moment), own = rows.items?.map(({ text }) => updateOf(text)).find(({ key }) => key === update?.key);
  // The rows know what a crash has lost. The events stand in where a run has no rows, or more items than they show.
  if (!own && (!rows.items || rows.items.more)) return hot.has(id) ? 'infective' : knows.has(id) ? 'removed' : 'susceptible';
  if (!own || own.order < update.order) return 'susceptible';
  return own.order > update.order ? 'newer' : own.isHot ? 'infective' : 'removed';
}

function sitePlaces({ nodes }) {
  const rows = Math.min(4, Math.round(Math.sqrt(nodes.length))), columns = Math.ceil(nodes.length / rows);
  const [across, down] = [Math.min(130, (WIDTH - 10) / columns), Math.min(110, 280 / rows)];
  return nodes.map((_, place) => [WIDTH / 2 + (place % columns - (columns - 1) / 2) * across, HEIGHT / 2 + (Math.floor(place / columns) - (rows - 1) / 2) * down]);
}

function siteScene(pen, moment, at) {
  const states = moment.nodes.filter(({ isUp }) => isUp).map((node) => siteState(node, moment));
  ['susceptible', 'infective', 'removed'].forEach((state, place) => {
    const { inner, tone } = SITE_LOOKS[state];
    pen.text([[150, 290, 415][place], 14], `${inner}: ${states.filter((it) => it === state).length} ${state}`, { tone, size: 14, isBold: true });
  });
  if (states.length < moment.nodes.length) pen.text([415, 32], `and ${moment.nodes.length - states.length} down`, { tone: 'bad', size: 14 });
  // Older infections would cover the grid with arrows.
  const infections = epidemicOf(moment).infections.slice(-3).filter((it) => at(it.from));
  if (infections.length) pen.text([WIDTH / 2, HEIGHT - 8], 'Arrows: the latest infections. Dashed: by anti-entropy.', { tone: 'quiet', size: 14 });
  for (const { from, node, what } of infections) {
    pen.arrow(at(from), at(node), { gap: 25, bend: 22, width: 2, ...(what === 'Heard' ? { tone: 'bad' } : { tone: 'kept', dash: '5 4' }) });
  }
}

function epidemicPanel(pen, moment) {
  const { update, curve } = epidemicOf(moment), sites = moment.nodes.length, [left, right, top, bottom] = [30, WIDTH - 14, 52, PANEL - 26];
  if (!update) pen.title('No update yet. A write starts an epidemic.');
  else pen.title(curve.length ? `The latest write, ${clipped(update.name, 28)}, over time` : `${clipped(update.name, 28)} is older than the steps at hand.`);
  const y = (count) => bottom - (bottom - top) * count / sites, small = { tone: 'quiet', size: 14 };
  pen.line([[left, top], [right, top]], { tone: 'soft', dash: '3 4' });
  pen.line([[left, top], [left, bottom], [right, bottom]], { width: 1 });
  for (const count of [0, sites]) pen.text([left - 6, y(count)], count, { ...small, anchor: 'end' });
  if (!curve.length) return;
  // The axis stops growing when the epidemic is over, so that the curve keeps its shape.
  const start = curve[0].at, last = curve.at(-1), isOver = !last.hot && last.knows === sites;
  const cycle = moment.settings?.cycle ? moment.settings.cycle.secs * 1e9 + moment.settings.cycle.nanos : 1e8;
  const end = isOver ? Math.min(moment.at, last.at + cycle) : moment.at, length = 2 * cycle * Math.max(3, Math.ceil((end - start) / cycle / 2));
  const x = (time) => left + (right - left) * (time - start) / length;
  const stairs = (count) => curve.flatMap((point, place) => [point.at, curve[place + 1]?.at ?? end].map((time) => [x(time), y(point[count])]));
  pen.line([[left, bottom], ...stairs('hot'), [x(end), bottom]], { tone: 'bad', fill: 'soft', width: 0 });
  pen.line(stairs('hot'), { tone: 'bad', dash: '5 3', width: 2 });
  pen.line(stairs('knows'), { tone: 'ink', width: 2.5 });
  const repairs = curve.filter(({ isRepair }) => isRepair), key = { anchor: 'start', size: 14 };
  for (const { at, knows } of repairs) pen.circle([x(at), y(knows)], 4.5, { tone: 'kept', fill: 'strong' });
  pen.text([left, 35], `━ ${last.knows} of ${sites} reached`, { ...key, isBold: true });
  pen.text([left + 160, 35], `╍ ${last.hot} infective`, { ...key, tone: 'bad' });
  if (repairs.length) pen.text([left + 290, 35], `● ${repairs.length} by anti-entropy`, { ...key, tone: 'kept' });
  pen.text([left, bottom + 14], 'the write', { ...small, anchor: 'start' });
  if (!moment.film.timeless) pen.text([(left + right) / 2, bottom + 14], span(length / 2), small);
  pen.text([right, bottom + 14], moment.film.timeless ? 'time →' : span(length), { ...small, anchor: 'end' });
}

const RUMOUR = {
  places: sitePlaces,
  radius: () => 22,
  clients: [28, 14],
  // In a grid, a line between distant sites would pass through others.
  links: ({ nodes }) => (nodes.length > 4 ? [] : nodes.flatMap((one) => nodes.slice(one.id).map((other) => [one.id, other.id]))),
  node(node, moment) {
    const [x, y] = sitePlaces(moment)[node.id - 1];
    return { ...SITE_LOOKS[siteState(node, moment)], note: null, noteAt: [x, y + 32] };
  },
  // The clients stand in the line of the counts, which a label would cover.
  message: ({ from, to, name }) => (!from || !to ? { label: null } : { Rumours: { label: null, tone: 'bad' }, Missing: { label: null, tone: 'kept' } }[name] ?? { isFaint: true }),
  scene: siteScene,
  panel: epidemicPanel,
  timers: /^Cycle$/,
  describe: (moment) => `A grid of sites, of which ${moment.nodes.filter((node) => node.isUp && siteState(node, moment) === 'infective').length} spread the latest write.`,
};

// What a member may believe of another, from the gravest belief down.
const BELIEFS = {
  failed: { sign: '✗', tone: 'bad', fill: 'strong' },
  suspect: { sign: '?', tone: 'chosen', fill: 'strong' },
  left: { sign: '–', tone: 'quiet', fill: 'soft' },
  alive: { sign: '✓', tone: 'kept', fill: 'soft' },
};
const MOST_BELIEF_ROWS = 7;

function beliefOf(believer, member) {
  const [, state, incarnation] = /(\w+)@(\d+)$/.exec(believer.rows.list?.[member.id - 1]?.text ?? '') ?? [];
  return believer.isUp && state ? { state, incarnation } : null;
}

// Returns the gravest accusation that a running member makes, and how many make it.
function accusationOf(member, { nodes }) {
  const states = nodes.filter(({ view }) => !view?.has_left).map((believer) => beliefOf(believer, member)?.state);
  const state = ['failed', 'suspect'].find((it) => states.includes(it)), count = states.filter((it) => it === state).length;
  return state && { state, ...BELIEFS[state], words: `${state === 'failed' ? 'declared failed' : 'suspected'} by ${count}` };
}

const memberRadius = ({ nodes }) => Math.min(25, 270 / nodes.length);
const memberPlaces = ({ nodes }) => nodes.map((_, place) => onRing([WIDTH / 2, HEIGHT / 2], 118, place / nodes.length));

// The accusation is drawn around the node, because a node that is down may still count as alive, and one that is up as failed.
function memberScene(pen, moment, at) {
  const radius = memberRadius(moment);
  for (const member of moment.nodes) {
    const accusation = accusationOf(member, moment), [x, y] = at(member.id);
    if (!accusation) continue;
    const { tone, state, sign, words } = accusation, side = x < WIDTH / 2 - 1 ? -1 : 1, look = { tone, isBold: true, size: 14 };
    pen.circle([x, y], radius + 4, { tone, width: 5, dash: state === 'suspect' ? '7 4' : null });
    if (moment.nodes.length > 8) pen.text(onRing([WIDTH / 2, HEIGHT / 2], 102 - radius, (member.id - 1) / moment.nodes.length), sign, look);
    else words.split(/ (?!\d)/).forEach((line, place, all) => pen.text([x + side * (radius + 12), y + 16 * place - 8 * (all.length - 1)], line, { ...look, anchor: side < 0 ? 'end' : 'start' }));
  }
}

function beliefPanel(pen, moment) {
  const { nodes } = moment, isSmall = nodes.length <= MOST_BELIEF_ROWS, accused = nodes.filter((member) => accusationOf(member, moment));
  const members = isSmall ? nodes : accused.slice(0, MOST_BELIEF_ROWS), left = 70;
  const [width, height] = [Math.min(90, (WIDTH - left) / nodes.length), Math.min(32, (PANEL - 62) / members.length)];
  pen.title('Who believes what: ✓ alive, ? suspect, ✗ failed, – left');
  pen.text([4, 32], 'list of', { anchor: 'start', tone: 'quiet', size: 14 });
  for (const { id, name, isUp } of nodes.filter((it) => width >= 20 || it.id % 2)) {
    pen.text([left + (id - 0.5) * width - 1, 32], width > 30 ? name : id, { size: 14, isBold: width > 30, isStruck: !isUp, on: 'paper', tone: isUp ? 'ink' : 'bad' });
  }
  members.forEach((member, place) => {
    const y = 43 + place * height;
    pen.text([4, y + height / 2 - 1], `about ${member.name}`, { anchor: 'start', size: 14 });
    for (const believer of nodes) {
      const belief = beliefOf(believer, member), { sign, tone = 'soft', fill } = BELIEFS[belief?.state] ?? {}, x = left + (believer.id - 1) * width;
      pen.box([x, y], [width - 2, height - 2], { tone, fill, width: fill ? 0 : 1 });
      if (sign) pen.text([x + width / 2 - 1, y + height / 2 - 1], width > 50 ? `${sign} ${belief.incarnation}` : sign, { tone, on: fill, size: 14, isBold: fill === 'strong' });
    }
  });
  const more = accused.length - members.length, rest = more > 0 ? `${more} more are accused.` : accused.length ? 'Only suspects and failed members have a row.' : 'No member is suspected.';
  pen.text([4, PANEL - 9], isSmall ? 'The number is the incarnation, which only the member itself raises.' : rest, { anchor: 'start', tone: 'quiet', size: 14 });
}

// A probe that goes through a third member stands out, as in the paper's Figure 1.
function probeMessage({ from, to, value }) {
  if (!from || !to) return {};
  const [kind, probe] = event(value?.body ?? ''), isIndirect = probe?.prober && [from, to].some((id) => id !== probe.prober && id !== probe.target);
  const label = kind === 'PingReq' ? 'ping-req' : kind.toLowerCase();
  return { label, tone: isIndirect ? 'snapshot' : 'quiet' };
}

const SWIM = {
  places: memberPlaces,
  radius: memberRadius,
  node(node, moment) {
    const accusation = accusationOf(node, moment), hasLeft = node.view?.has_left;
    return { tone: accusation?.tone ?? (hasLeft ? 'quiet' : 'kept'), rank: 'plain', inner: `inc ${node.view?.incarnation ?? 0}`, note: hasLeft ? 'has left' : null };
  },
  message: probeMessage,
  scene: memberScene,
  panel: beliefPanel,
  timers: /^AckOverdue$/,
  describe: (moment) => moment.nodes.flatMap((node) => accusationOf(node, moment)?.words.replace(/.+/, `${node.name} is $&.`) ?? []).join(' ') || 'No member is suspected.',
};

export const GOSSIP_IDEAS = { rumour: RUMOUR, swim: SWIM };
