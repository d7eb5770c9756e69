// Raft: the servers with their terms, and their logs one below the other, as in the paper's figures.
import { PANEL, WIDTH, fitsInto } from '../pen.js';
import { event } from '../words.js';

// Longer logs get narrow cells, which have room for the term alone, as in the paper.
const LOG_LEFT = 34, WIDE_COLUMNS = 7, NARROW_COLUMNS = 14, MOST_LOGS = 9;

// Long commands get fewer and wider columns, down to this many.
const FEWEST_COLUMNS = 4;

function wideColumns(logs, end, lineOf) {
  const fits = (columns) => logs.flat().every((cell) => cell.number <= end - columns || fitsInto((WIDTH - LOG_LEFT) / columns - 8, lineOf(cell), 14, true));
  let columns = WIDE_COLUMNS;
  while (columns > FEWEST_COLUMNS && !fits(columns)) columns--;
  return columns;
}

// Draws one log for each node, with equal indexes in one column. Other algorithms with a log use this too.
// With a `leader`, each follower's log gets the marks of that leader's indexes.
export function drawLogs(pen, moment, { title, nodes: all = moment.nodes, row = 'log', leader, bottom = PANEL }) {
  // Of a large cluster, the leader and the first other nodes are shown.
  const nodes = [...all].sort((a, b) => (b.rank === 'leads') - (a.rank === 'leads')).slice(0, MOST_LOGS).sort((a, b) => a.id - b.id);
  const logs = nodes.map((node) => node.rows[row] ?? []), ends = logs.map((log) => log.at(-1)?.number ?? 0);
  const isNarrow = Math.max(...ends) > WIDE_COLUMNS && Math.max(...ends) - Math.min(...ends) > WIDE_COLUMNS - 3;
  const height = Math.min(44, (bottom - 42) / nodes.length), hasTwoLines = height >= 32 && !isNarrow;
  const lineOf = ({ text = '', of }) => {
    const term = (of ?? '').split(' ').at(-1);
    return hasTwoLines ? text : isNarrow ? term : `${term}:${text}`;
  };
  const columns = isNarrow ? NARROW_COLUMNS : wideColumns(logs, Math.max(...ends), lineOf);
  // A follower that has everything has its next index one past the leader's log.
  const last = Math.max(columns, ...ends, leader ? (leader.rows.log.at(-1)?.number ?? 0) + 1 : 0), first = last - columns + 1, width = (WIDTH - LOG_LEFT) / columns;
  const x = (number) => LOG_LEFT + (number - first) * width;
  pen.title(nodes.length < all.length ? `The logs of ${nodes.length} of ${all.length} nodes` : title);
  for (let number = first; number <= last; number++) pen.text([x(number) + width / 2 - 2, 31], number, { tone: 'quiet', size: 14 });
  nodes.forEach((node, place) => {
    const y = 42 + place * height, middle = y + height / 2 - 2;
    pen.text([2, middle], node.name, { anchor: 'start', isBold: true, size: 14, tone: node.isUp ? 'ink' : 'bad', isStruck: !node.isUp });
    if (ends[place] && ends[place] < first) return pen.text([LOG_LEFT, middle], `ends at ${ends[place]}`, { anchor: 'start', tone: 'quiet', size: 14 });
    for (let number = first; number <= last; number++) pen.box([x(number), y], [width - 4, height - 4], { tone: 'soft', width: 1 });
    // Entries that a snapshot has replaced must not look like missing ones. Only Raft has this index, and a log without holes.
    const earlier = Math.min(node.view?.last_log_index ?? 0, (logs[place][0]?.number ?? Infinity) - 1);
    if (earlier >= first) pen.cell([x(first), y], [x(Math.min(earlier, last) + 1) - x(first) - 4, height - 4], `up to ${earlier}`, { tone: 'quiet' });
    for (const { number, text, status, of, gone } of logs[place].filter((cell) => cell.number >= first)) {
      const tone = moment.toneOf(of), on = status === 'committed' ? 'strong' : 'paper', centre = x(number) + width / 2 - 2;
      if (text !== undefined) pen.cell([x(number), y], [width - 4, height - 4], hasTwoLines ? '' : lineOf({ text, of }), { status, tone });
      if (text !== undefined && hasTwoLines) {
        pen.text([centre, middle - 8], (of ?? '').replace(/^ballot /, ''), { tone, on, size: 14, room: width - 8 });
        pen.text([centre, middle + 8], text, { tone: on === 'strong' ? tone : 'ink', on, size: 14, isBold: true, room: width - 8 });
      }
      // A red corner marks the place of an entry that was overwritten or lost. Its edge sets it off from a reddish cell.
      if (gone) pen.path(`M${x(number) + width - 19},${y - 1}h16v16Z`, { tone: 'bad', fill: 'strong', width: 2.5 }).setAttribute('stroke', pen.colors.paper);
    }
    return undefined;
  });
  nodes.forEach((node, place) => {
    const [next, match] = ['next index', 'match index'].map((name) => Number(leader?.rows[name].find((cell) => cell.name === node.name)?.text));
    const y = 42 + (place + 1) * height - 3;
    if (match >= first) matchMark(pen, x(first), x(match + 1) - 4, y);
    // A next index before the first column stands at the left edge.
    if (next) nextMark(pen, next < first ? LOG_LEFT - 5 : x(next) + 7, y);
  });
}

const matchMark = (pen, from, to, y) => pen.line([[from, y], [to, y]], { tone: 'ink', width: 3 });
const nextMark = (pen, x, y) => pen.path(`M${x},${y - 9}l6,11h-12Z`, { tone: 'ink', fill: 'strong', width: 0 });

// The legend of the marks has this height. It keeps its room without a leader, so that the logs do not move.
const LEGEND = 18;

function raftPanel(pen, moment) {
  // A deposed leader may not know it yet, so the marks are those of the latest term.
  const leaders = moment.nodes.filter((node) => node.isUp && node.rows['next index']);
  const leader = leaders.sort((a, b) => b.view.current_term - a.view.current_term)[0];
  drawLogs(pen, moment, { title: 'Logs. Filled: committed. Dashed: not yet. Red corner: overwritten or lost.', leader, bottom: PANEL - LEGEND });
  if (!leader) return;

  const y = PANEL - LEGEND / 2, look = { anchor: 'start', tone: 'quiet', size: 14 };
  matchMark(pen, LOG_LEFT, LOG_LEFT + 24, y);
  pen.text([LOG_LEFT + 30, y], `up to ${leader.name}'s match index`, look);
  nextMark(pen, WIDTH / 2 + 30, y + 3);
  pen.text([WIDTH / 2 + 42, y], `${leader.name}'s next index`, look);
}

// Until a server knows the leader of its term, it shows its vote.
function raftNode({ id, view }, { nodes }) {
  const isUndecided = nodes.length <= MOST_LOGS && view?.leader === null && view.voted_for && view.voted_for !== id;
  return isUndecided ? { note: `voted for n${view.voted_for}` } : {};
}

// The label of a message says what it decides. Heartbeats and their replies are many, and step back.
function raftMessage({ from, to, name, value }) {
  if (!from || !to) return {};
  const fields = event(value?.body ?? value)[1] ?? {}, granted = fields.vote_granted ?? fields.granted;
  if (granted !== undefined) return { label: `${name.startsWith('Pre') ? 'pre-vote' : 'vote'}: ${granted ? 'yes' : 'no'}`, tone: granted ? 'kept' : 'bad' };
  if (name.includes('Vote')) return { tone: 'snapshot' };
  if (name === 'AppendEntries') return fields.entries?.length ? { tone: 0 } : { label: 'heartbeat', tone: 'quiet' };
  if (name === 'Heartbeat') return { label: 'heartbeat', tone: 'quiet' };
  if (fields.success === false || fields.outcome?.Conflict) return { label: 'refused', tone: 'bad' };
  return { isFaint: from === to || /^(AppendEntries|Heartbeat)Reply/.test(name) };
}

const RAFT = {
  timers: /^(Election|LeaderContact|Heartbeat)$/,
  node: raftNode,
  message: raftMessage,
  panel: raftPanel,
};

export const RAFT_IDEAS = { raft: RAFT, 'basic-raft': RAFT };
