// Spanner: the groups with their servers, and each server's TrueTime interval around the true time, with the commit wait (§3, §4.1.2).
import { HEIGHT, PANEL, WIDTH, onRing } from '../pen.js';
import { span } from '../words.js';

// A commit is forgotten after this many steps. The panel has room for this many intervals.
const SPANNER_PAST = 3000, MOST_INTERVALS = 5;
// A film records the offset of a clock to within this many nanoseconds.
const CLOCK_RESOLUTION = 21e3;

const commitWaits = new WeakMap();
const stampText = (nanoseconds) => `@${(nanoseconds / 1e6).toFixed(3)}`;
const txnText = ({ call }) => `c${call.client}.${call.number}`;
const epsilonOf = ({ settings }) => (settings?.uncertainty ? settings.uncertainty.secs * 1e9 + settings.uncertainty.nanos : 7e6);

// Returns a card for each group, with the places of its servers. A single row of cards has room for what the groups hold.
function spannerCards({ nodes, settings }) {
  const replicas = settings?.replicas ?? 1, count = Math.ceil(nodes.length / replicas);
  const rows = count <= 3 ? 1 : Math.min(4, Math.round(Math.sqrt(count * 0.7))), columns = Math.ceil(count / rows);
  const [width, height] = [WIDTH / columns, (HEIGHT - 36) / rows], hasDetails = rows === 1 && replicas <= 3;
  const room = hasDetails ? height - 122 : height - 26, half = Math.min(width - 8, room) / 2, sine = Math.sin(Math.PI / replicas);
  const radius = Math.min(27, replicas === 1 ? half - 4 : 0.72 * half * sine / (1 + sine));
  const cards = Array.from({ length: count }, (_, group) => {
    const [x, y] = [(group % columns) * width, 36 + Math.floor(group / columns) * height], members = nodes.slice(group * replicas, (group + 1) * replicas);
    // The middle one of three single servers stands lower, so that the link between the others passes it.
    const centre = [x + width / 2, y + 22 + room / 2 + (count === 3 && replicas === 1 ? [-30, 22, -30][group] : 0)];
    return { group, x, y, members, places: members.map((_, place) => onRing(centre, members.length > 1 ? half - radius - 8 : 0, place / members.length)) };
  });
  return { cards, width, height, radius, hasDetails };
}

function commitWaitOf(moment) {
  if (!commitWaits.has(moment)) commitWaits.set(moment, latestCommitWait(moment));
  return commitWaits.get(moment);
}

// Returns the latest commit wait. It begins at the step that says so, and ends with the release, a crash or the loss of the lead.
// Without commit wait, the step that commits also releases.
function latestCommitWait(moment) {
  const [releases, stops] = [new Map(), new Map()];
  let wait = null;
  for (const step of moment.past()) {
    if (moment.step - step.step > SPANNER_PAST) break;
    if (step.kind === 'crash' || step.view?.leads === false) stops.set(step.node, step.at);
    const noted = step.events.filter(([name]) => ['Committed', 'Waits', 'Released'].includes(name));
    for (const [name, { txn, at }] of noted.reverse()) {
      const id = JSON.stringify(txn), own = `${step.node} ${id}`;
      if (name === 'Released') releases.set(own, { at: step.at, stamp: at * 1e3 });
      else if (!wait) {
        const [release, stop] = [releases.get(own), stops.get(step.node)], isReleased = release !== undefined && !(stop < release.at);
        wait = { id, txn: txnText(txn), node: step.node, start: step.at, end: isReleased ? release.at : stop, isReleased, isSkipped: name !== 'Waits', stamp: release?.stamp };
      }
      if (name === 'Committed' && wait.id === id) wait.stamp = at * 1e3;
    }
    if (wait?.stamp !== undefined) return wait;
  }
  return null;
}

// The cell of a prepared transaction is pending, and that of a transaction in its commit wait is committed.
function spannerNode(node, moment) {
  const { cards, radius } = spannerCards(moment), { group, members, places } = cards.find((card) => card.members.includes(node));
  const has = (status) => node.view?.leads && node.rows.locks?.some((cell) => cell.status === status), [x, y] = places[members.indexOf(node)];
  const note = has('committed') ? 'commit wait' : has('pending') ? 'prepared' : node.rows['waiting reads']?.length ? 'a read waits' : null;
  const rank = node.view?.leads && members.length > 1 ? 'leads' : 'plain';
  return { tone: group, rank, inner: rank === 'leads' ? 'leader' : null, note: cards.length > 12 || radius < 14 ? null : note, noteAt: [x, y + radius + (cards.length > 12 ? 1 : 11)] };
}

function spannerScene(pen, moment) {
  const { cards, width, height, hasDetails } = spannerCards(moment);
  for (const { group, x, y, members } of cards) {
    // The keys are dealt to the groups in turn.
    const keys = [group, group + cards.length].map((key) => 'xyz'[key] ?? `k${key}`).join(', ');
    pen.box([x + 3, y], [width - 6, height - 4], { tone: group, round: 10, width: 1 });
    pen.text([x + width / 2, y + 12], `group ${group}${width > 150 ? `: ${keys}, …` : ''}`, { tone: group, size: 14, isBold: width > 80 });
    const { rows } = members.find(({ isUp, view }) => isUp && view?.leads) ?? {};
    if (!hasDetails || !rows) continue;
    const lock = rows.locks?.[0], lines = [
      ['newest version', rows.versions?.map(({ text }) => text).sort((a, b) => a.split('@')[1] - b.split('@')[1]).at(-1), 'held'],
      ['locks', lock?.text, lock?.status],
    ];
    lines.forEach(([name, text, status], place) => {
      const top = y + height - 96 + 44 * place, more = place && rows.locks?.length > 1 ? ` (1 of ${rows.locks.length})` : '';
      pen.text([x + width / 2, top + 8], `${name}${more}${text ? '' : ': none'}`, { tone: 'quiet', size: 14 });
      if (text) pen.cell([x + 8, top + 18], [width - 16, 23], text, { tone: group, status, size: 14 });
    });
  }
}

function commitWaitText(wait, moment) {
  if (!wait) return 'No recent commit. A write, such as x+=1, starts one.';
  const { node, txn, start, end, isReleased, isSkipped } = wait, length = moment.film.timeless ? '' : ` after ${span(end - start)}`;
  if (isSkipped) return `n${node} released ${txn} without a commit wait.`;
  if (end === undefined) return `n${node} holds ${txn} back until, by its clock, s has passed.`;
  if (isReleased && end === start) return `n${node} released ${txn} at once: by its clock, s had passed.`;
  return isReleased ? `n${node} released ${txn}${length}: by its clock, s had passed.` : `n${node} stopped leading in the commit wait of ${txn}.`;
}

function intervalPanel(pen, moment) {
  const { at: now, nodes, settings } = moment, epsilon = epsilonOf(moment), latest = commitWaitOf(moment), unit = Math.max(epsilon, 5e5);
  // The other clocks take their reading for the true time.
  const half = (settings?.clock ?? 'truetime') === 'truetime' ? epsilon : 0;
  const wait = latest && !(now - latest.end > 3 * unit) ? latest : null;
  const rank = (node) => (node.id === wait?.node ? 0 : node.isUp && node.view?.leads ? 1 : 2);
  const shown = [...nodes].sort((a, b) => rank(a) - rank(b)).slice(0, MOST_INTERVALS).sort((a, b) => a.id - b.id);
  // The axis stands still during a wait, so the intervals are seen to move past the timestamp.
  const times = [...(wait ? [wait.stamp - 3 * unit, wait.stamp + 3 * unit, wait.start] : []), now - 2.2 * unit, now + 2.2 * unit];
  const [from, to] = [Math.min(...times), Math.max(...times)], [left, right, top, bottom] = [40, WIDTH - 6, 44, 150];
  const x = (time) => left + (right - left) * Math.max(0, Math.min(1, (time - from) / (to - from))), height = Math.min(50, (bottom - top) / shown.length);
  const label = (time, y, text, tone) => pen.text([x(time), y], text, { tone, size: 14, isBold: true });
  const some = shown.length < nodes.length ? `, ${shown.length} of ${nodes.length} servers` : '';
  pen.title(half || !epsilon ? `TT.now() = [earliest, latest], ε = ${span(epsilon)}${some}` : `The clocks’ readings, without TrueTime${some}`);
  shown.forEach((node, place) => {
    const y = top + (place + 0.5) * height, clock = now + node.ahead, tone = node.view?.group ?? 0, thick = Math.min(22, height - 5);
    pen.text([4, y], node.name, { anchor: 'start', isBold: true, tone: node.isUp ? 'ink' : 'bad', isStruck: !node.isUp, on: 'paper' });
    if (!node.isUp) return;
    const [earliest, last] = [x(clock - half), x(clock + half)];
    pen.box([earliest - 1, y - thick / 2], [last - earliest + 2, thick], { tone, fill: 'soft' });
    if (Math.abs(node.ahead) > epsilon + CLOCK_RESOLUTION) pen.text([left + 14, y], `off by ${span(Math.abs(node.ahead))} > ε`, { anchor: 'start', tone: 'bad', size: 14 });
    else if (height >= 44 && last - earliest > 110) {
      pen.text([earliest, y + 19], 'earliest', { anchor: 'start', tone: 'quiet', size: 14 });
      pen.text([last, y + 19], 'latest', { anchor: 'end', tone: 'quiet', size: 14 });
    }
  });
  // The lines pass behind the words.
  const behind = (line) => pen.parent.insertBefore(line, [...pen.parent.querySelectorAll('rect')].at(-1)?.nextSibling ?? null);
  behind(pen.line([[x(now), top - 2], [x(now), bottom + 4]], { tone: 'ink', width: 2 }));
  label(now, 33, `true time ${stampText(now)}`, 'ink');
  pen.text([4, PANEL - 10], commitWaitText(latest, moment), { anchor: 'start', size: 14, isBold: true });
  if (!wait) return;
  behind(pen.line([[x(wait.stamp), top], [x(wait.stamp), 181]], { tone: 'snapshot', width: 2, dash: '5 3' }));
  label(wait.stamp, 189, `s = ${stampText(wait.stamp)}`, 'snapshot');
  if (wait.isSkipped) return;
  const [start, end] = [x(wait.start), x(wait.end ?? now)], isRight = start < 140;
  pen.box([start, 157], [Math.max(2, end - start), 16], { tone: 'chosen', fill: 'strong', width: 0 });
  const after = Math.max(end, x(wait.stamp)) + 6, hasRoom = after < WIDTH - 90;
  if (!isRight || hasRoom) pen.text([isRight ? after : start - 6, 165], 'commit wait', { anchor: isRight ? 'start' : 'end', tone: 'chosen', size: 14, isBold: true });
  else pen.text([start + 6, 165], 'commit wait', { anchor: 'start', tone: 'chosen', on: 'strong', size: 14, isBold: true });
}

export const SPANNER_IDEAS = {
  spanner: {
    places: (moment) => spannerCards(moment).cards.flatMap(({ places }) => places),
    radius: (moment) => spannerCards(moment).radius,
    clients: [WIDTH / 2, 14],
    // Among more cards, a line would pass through other servers.
    links: ({ nodes }) => (nodes.length > 4 ? [] : nodes.flatMap((one) => nodes.slice(one.id).map((other) => [one.id, other.id]))),
    node: spannerNode,
    // A driver often writes to its own server, and such a label would cover the server's name.
    message: ({ from, to, value }) => ({ isFaint: from === to || value?.raft !== undefined }),
    scene: spannerScene,
    panel: intervalPanel,
    timers: /CommitWait/,
    describe: (moment) => `Groups of servers, each with an interval around the true time. ${commitWaitText(commitWaitOf(moment), moment)}`,
  },
};
