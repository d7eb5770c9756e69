// PBFT and Bracha's broadcast: who leads and who lies, and how far each node has come through the three phases of one decision.
import { HEIGHT, PANEL, WIDTH, clipped, onRing } from '../pen.js';
import { event } from '../words.js';

// A decision is followed this many steps back. The panel has room for this many rows.
const PHASE_PAST = 3000, MOST_PHASE_ROWS = 7;
// The messages of each phase have the colour of its heading. The values have other hues.
const PHASE_TONES = ['snapshot', 'chosen', 'kept'], VALUE_TONES = [0, 3, 5, 6];

const decisions = new WeakMap();
// Each phase sends from all to all, which would cover the nodes of a large cluster.
const isCrowded = ({ nodes }) => nodes.length > 12;
const membersOf = ({ liars, nodes }) => liars?.nodes || nodes.length;

// A decision has a `title`, and for each node the three `values` with which it has passed the phases, or null.
function decisionOf(moment, find) {
  if (!decisions.has(moment)) decisions.set(moment, find(moment));
  return decisions.get(moment);
}

// The order of the values decides their hues.
function valueTone({ values }, value) {
  const all = [...new Set([...values.values()].flat().filter((it) => it !== null))].sort();
  return value === null ? 'quiet' : VALUE_TONES[all.indexOf(value) % VALUE_TONES.length];
}

// A twin stands beside its original. The nodes that take no part in the phases stand at the left.
function phasePlaces({ nodes }, isAside = () => false) {
  const ring = nodes.filter((node) => !isAside(node)).sort((a, b) => a.identity - b.identity), first = ring.filter(({ identity }) => identity === 1).length;
  const centre = [WIDTH / 2 + (ring.length < nodes.length ? 44 : 0), HEIGHT / 2];
  return nodes.map((node) => (isAside(node) ? [44, HEIGHT / 2 + 60] : onRing(centre, 116, (ring.indexOf(node) - (first - 1) / 2) / ring.length)));
}

// Twins do not talk to each other. In a large cluster, the lines would hide the rest.
const phaseLinks = (nodes) => (nodes.length > 7 ? [] : nodes.flatMap((one) => nodes.filter((other) => one.identity < other.identity).map((other) => [one.id, other.id])));

function phaseNode(node, moment, decision, role) {
  const value = decision.values.get(node.id)?.findLast((it) => it !== null) ?? null, twin = node.identity === node.id ? null : `twin of n${node.identity}`;
  const note = moment.nodes.length > 9 ? role : [role, twin].filter(Boolean).join(', ');
  return { inner: value, tone: valueTone(decision, value), note, rank: /^(primary|sender)$/.test(role) ? 'leads' : 'plain', badge: node.isLiar && moment.nodes.length <= 16 ? 'liar' : null };
}

// A red ring marks a liar. Twins run correct code, and lie because they share one identity.
function liarScene(pen, moment, at) {
  const side = Math.min(27, 270 / moment.nodes.length) + 2;
  for (const { id, identity } of moment.nodes.filter(({ isLiar }) => isLiar)) {
    if (id !== identity) pen.line([at(id), at(identity)], { tone: 'bad', width: 3 });
    pen.circle(at(id), side + 1, { tone: 'bad', width: 3 });
  }
  if (moment.nodes.length > 16 && moment.nodes.some(({ isLiar }) => isLiar)) pen.text([4, HEIGHT - 10], '◯ liar', { anchor: 'start', tone: 'bad', size: 14, isBold: true });
}

// In a large cluster, the nodes with the same progress share a row.
function phaseRows({ nodes }, { values }) {
  const rows = new Map(), parts = nodes.filter(({ id }) => values.has(id)).sort((a, b) => a.identity - b.identity);
  for (const node of parts) {
    const key = parts.length > MOST_PHASE_ROWS ? JSON.stringify([values.get(node.id), node.isLiar, node.isUp]) : node.id;
    rows.set(key, [...(rows.get(key) ?? []), node]);
  }
  return [...rows.values()];
}

function phasePanel(pen, moment, decision, phases) {
  const all = phaseRows(moment, decision), rows = all.slice(0, all.length > MOST_PHASE_ROWS ? MOST_PHASE_ROWS - 1 : MOST_PHASE_ROWS);
  const left = 96, width = (WIDTH - left) / 3, height = Math.min(34, (PANEL - 64) / Math.min(all.length, MOST_PHASE_ROWS));
  pen.title(decision.title);
  phases.forEach(([name, result], phase) => {
    pen.text([left + (phase + 0.5) * width - 3, 34], `${phase + 1}. ${name}`, { tone: PHASE_TONES[phase], isBold: true });
    pen.text([left + (phase + 0.5) * width - 3, 52], result, { tone: 'quiet', size: 14 });
  });
  rows.forEach((row, place) => {
    const [{ id, name, isUp, isLiar }] = row, y = 64 + place * height, values = decision.values.get(id);
    const who = row.length > 1 ? `${row.length} ${isLiar ? 'liars' : 'nodes'}` : `${name}${isLiar ? ' (liar)' : ''}`;
    pen.text([4, y + height / 2 - 2], who, { anchor: 'start', isBold: true, size: 14, tone: isLiar ? 'bad' : 'ink', isStruck: !isUp, on: 'paper' });
    values.forEach((value, phase) => {
      const [corner, size] = [[left + phase * width, y], [width - 6, height - 4]];
      if (value === null) pen.box(corner, size, { tone: 'soft', width: 1 });
      else pen.cell(corner, size, value, { tone: valueTone(decision, value), status: phase === 2 ? 'committed' : 'held' });
    });
  });
  if (rows.length < all.length) pen.text([4, PANEL - 12], `and ${all.slice(rows.length).flat().length} more`, { anchor: 'start', tone: 'quiet', size: 14 });
}

const isGateway = (node, moment) => node.id === membersOf(moment);

// Follows the sequence number of the latest progress. The logs name the requests, and only the events say who has prepared them.
function pbftDecision(moment) {
  const replicas = moment.nodes.filter((node) => !isGateway(node, moment)), [votes, commits] = [new Map(), new Map()];
  const cellOf = ({ rows }) => rows.log?.find(({ number, text }) => number === seq && text !== undefined);
  let seq;
  for (const step of moment.past()) {
    if (moment.step - step.step > PHASE_PAST || (seq && replicas.every((node) => votes.has(node.id) || !cellOf(node)))) break;
    for (const [name, fields] of step.events.reverse().filter(([it]) => /^(Proposed|Accepted|Prepared|Committed)$/.test(it))) {
      seq ??= fields.seq;
      if (fields.seq !== seq || votes.has(step.node)) continue;
      if (name === 'Committed') commits.set(step.node, fields.digest);
      else votes.set(step.node, { ...fields, isPrepared: name === 'Prepared' });
    }
  }
  seq ??= Math.max(0, ...replicas.map(({ rows }) => rows.log?.at(-1)?.number ?? 0));
  const values = new Map(replicas.map((node) => {
    const cell = cellOf(node), isCommitted = cell?.status === 'committed';
    if (!cell) return [node.id, [null, null, seq && node.view?.stable >= seq ? 'checkpoint' : null]];
    const vote = votes.get(node.id);
    if (!isCommitted) return [node.id, [cell.text, vote?.isPrepared && cell.of === `view ${vote.view}` ? cell.text : null, null]];
    // A replica may learn of a commit from a certificate, after it has accepted another request or none.
    const accepted = !vote ? null : (commits.get(node.id) ?? vote.digest) === vote.digest ? cell.text : cell.gone?.text ?? 'another';
    return [node.id, [accepted, vote?.isPrepared ? accepted : null, cell.text]];
  }));
  const count = membersOf(moment) - 1, quorum = Math.ceil((count + Math.floor((count - 1) / 3) + 1) / 2);
  return { values, seq, title: seq ? `The request with sequence number #${seq}. A quorum is ${quorum} of ${count}.` : 'No request yet. A client sends one through the gateway.' };
}

// Each replica has its own view, so two of them may be primaries at once.
function pbftNode(node, moment) {
  if (isGateway(node, moment)) return { inner: null, note: 'gateway', tone: 'quiet', rank: 'plain' };
  const { view = 0, is_changing: isChanging } = node.view ?? {}, isPrimary = !isChanging && view % (membersOf(moment) - 1) + 1 === node.identity;
  const isSmall = moment.nodes.length <= 9, role = isPrimary ? 'primary' : !isSmall ? null : isChanging ? `wants view ${view}` : 'backup';
  const look = phaseNode(node, moment, decisionOf(moment, pbftDecision), role);
  if (isChanging) return { ...look, rank: 'tries' };
  const isBehind = moment.nodes.some((other) => other.view?.view > view && !other.view.is_changing);
  return isSmall && node.identity === node.id && (isPrimary || isBehind) ? { ...look, note: `${role}, view ${view}` } : look;
}

// Only the messages of the number that the panel follows stand out, and those of a view change.
function pbftMessage({ from, to, value }, moment) {
  if (!from || !to) return { tone: 'ink' };
  const [kind, fields] = event(value), { phase, seq } = (fields?.[0] ?? fields)?.body ?? {};
  if (seq !== undefined && (isCrowded(moment) || seq !== decisionOf(moment, pbftDecision).seq)) return { isFaint: true };
  if (kind === 'PrePrepare') return { label: 'pre-prepare', tone: PHASE_TONES[0] };
  if (kind === 'Vote' && phase !== 'Checkpoint') return { label: phase.toLowerCase(), tone: PHASE_TONES[phase === 'Prepare' ? 1 : 2] };
  const label = { ViewChange: 'view-change', NewView: 'new-view', Decided: 'certificate' }[kind];
  return { label, isFaint: !label };
}

const PBFT = {
  places: (moment) => phasePlaces(moment, (node) => isGateway(node, moment)),
  clients: [44, 110],
  links: (moment) => phaseLinks(moment.nodes.filter((node) => !isGateway(node, moment))),
  node: pbftNode,
  message: pbftMessage,
  scene: liarScene,
  panel: (pen, moment) => phasePanel(pen, moment, decisionOf(moment, pbftDecision), [['pre-prepare', 'has accepted'], ['prepare', 'is prepared for'], ['commit', 'has committed']]),
  timers: /^View$/,
  describe: (moment) => `Replicas in the phases pre-prepare, prepare and commit. ${decisionOf(moment, pbftDecision).title}`,
};

const BRACHA_PHASES = { Broadcast: 0, Echoed: 0, Ready: 1, Delivered: 2 };

// Follows the broadcast of the latest progress. The rows know what a crash has lost, and the events stand in where a row is cut short.
function brachaDecision(moment) {
  const values = new Map(moment.nodes.map(({ id }) => [id, [null, null, null]]));
  const rowsOf = ({ rows }) => [rows.echoed, rows.ready, rows.delivered], isWhole = (row) => row && !row.more;
  const areRowsWhole = moment.nodes.flatMap(rowsOf).every(isWhole);
  let name;
  for (const step of moment.past()) {
    if (moment.step - step.step > PHASE_PAST || (name && areRowsWhole)) break;
    for (const [what, fields] of step.events.filter(([it]) => it in BRACHA_PHASES)) {
      const own = `n${fields.name.sender}#${fields.name.number}`;
      name ??= own;
      if (own === name) values.get(step.node)[BRACHA_PHASES[what]] ??= String(fields.value);
    }
  }
  name ??= moment.nodes.flatMap(({ rows }) => rows.echoed ?? []).at(-1)?.text.split('=')[0];
  for (const node of moment.nodes) {
    rowsOf(node).forEach((row, phase) => {
      const value = row?.find(({ text }) => text.startsWith(`${name}=`))?.text.split('=')[1];
      if (value || isWhole(row)) values.get(node.id)[phase] = value ?? null;
    });
  }
  const count = membersOf(moment), f = Math.floor((count - 1) / 3), rule = `${Math.floor((count + f) / 2) + 1} echoes or ${f + 1} readies make ready, ${2 * f + 1} readies deliver`;
  return { values, name, sender: parseInt(name?.slice(1), 10), title: name ? `${clipped(name, 9)}: ${rule}.` : 'No broadcast yet. A client’s request starts one.' };
}

const BRACHA = {
  places: (moment) => phasePlaces(moment),
  links: ({ nodes }) => phaseLinks(nodes),
  node(node, moment) {
    const decision = decisionOf(moment, brachaDecision);
    return phaseNode(node, moment, decision, node.identity === decision.sender ? 'sender' : null);
  },
  message({ from, to, value }, moment) {
    if (!from || !to) return { label: null, tone: 'ink' };
    const [kind, fields] = event(value), phase = ['Send', 'Echo', 'Ready'].indexOf(kind);
    const { sender, number } = fields?.name ?? { sender: moment.nodes[from - 1].identity, number: fields?.number };
    return phase < 0 || isCrowded(moment) || `n${sender}#${number}` !== decisionOf(moment, brachaDecision).name ? { isFaint: true } : { label: `${kind.toLowerCase()} ${fields.value}`, tone: PHASE_TONES[phase] };
  },
  scene: liarScene,
  panel: (pen, moment) => phasePanel(pen, moment, decisionOf(moment, brachaDecision), [['send', 'got, and echoes'], ['echo', 'is ready for'], ['ready', 'has delivered']]),
  describe: (moment) => `Nodes in the phases send, echo and ready. ${decisionOf(moment, brachaDecision).title}`,
};

export const BYZANTINE_IDEAS = { pbft: PBFT, bracha: BRACHA };
