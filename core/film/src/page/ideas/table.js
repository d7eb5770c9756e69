// What several pictures share: a panel with a line of cells for each node, and places for nodes in rows.
import { PANEL, WIDTH, textWidth } from '../pen.js';

const TABLE_LINE = 22, TABLE_NOTE = 18;

export const rowTexts = (node, row) => (node.rows[row] ?? []).map((cell) => cell.text).filter((text) => text !== undefined);
export const nodeList = (ids) => (ids.length > 4 ? `${ids.length} nodes` : ids.map((id) => `n${id}`).join(', '));
export const keyLetter = (key) => ['x', 'y', 'z'][key] ?? `k${key}`;

// Several members of an idea need the same walk through the past, which then happens once.
export function oncePerMoment(find) {
  const known = new WeakMap();
  return (moment) => {
    if (!known.has(moment)) known.set(moment, find(moment));
    return known.get(moment);
  };
}

// Yields the name, the fields and the step of each event in the last `most` steps, the latest first.
export function* eventsBackwards(moment, most) {
  for (const step of moment.past()) {
    if (most-- <= 0) return;
    for (const [name, fields] of step.events.toReversed()) yield [name, fields ?? {}, step];
  }
}

// Places in centred rows between two heights. With `snakes`, every other row runs backwards, so that neighbours stay neighbours.
export function placesInRows(count, { top, bottom, perRow, snakes = false }) {
  const rows = Math.ceil(count / perRow), across = Math.ceil(count / rows), pitch = Math.min(160, (WIDTH - 20) / across);
  return Array.from({ length: count }, (_, place) => {
    const row = Math.floor(place / across), column = snakes && row % 2 ? across - 1 - (place % across) : place % across;
    return [WIDTH / 2 + (column - (across - 1) / 2) * pitch, rows > 1 ? top + (bottom - top) * row / (rows - 1) : (top + bottom) / 2];
  });
}

// One node stands above all others. A few stand on an arc, so that the links between them do not pass through a third.
export function placesBelow(count, topId) {
  const others = count <= 7
    ? placesInRows(count - 1, { top: 0, bottom: 0, perRow: 6 }).map(([x]) => [x, 275 - ((x - WIDTH / 2) / 21) ** 2])
    : placesInRows(count - 1, { top: 175, bottom: 300, perRow: 8 });
  return others.toSpliced(topId - 1, 0, [WIDTH / 2, 62]);
}

export const radiusBelow = ({ nodes }) => (nodes.length <= 7 ? 27 : 17);

// Draws as many cells as fit, and counts the others. `more` are known to exist and are not listed. `keepsEnd` drops the first ones.
function drawTableCells(pen, [left, y], [room, height], { cells, more = 0, keepsEnd }) {
  const widthOf = (cell) => Math.min(room - 4, Math.max(24, textWidth(cell.text) + 10)) + 4;
  const total = (some) => some.reduce((sum, cell) => sum + widthOf(cell), 0);
  let shown = cells, hidden = more, x = left;
  const counter = () => (hidden ? 16 + 9 * String(hidden).length : 0);
  while (shown.length && total(shown) + counter() > room) [shown, hidden] = [keepsEnd ? shown.slice(1) : shown.slice(0, -1), hidden + 1];
  if (hidden) pen.text([keepsEnd ? x : x + total(shown), y + height / 2], `+${hidden}`, { anchor: 'start', tone: 'quiet', size: 14 });
  if (keepsEnd) x += counter();
  for (const cell of shown) {
    const width = widthOf(cell);
    if (cell.isPlain) pen.text([x, y + height / 2], cell.text, { anchor: 'start', room: room - 4, tone: cell.tone ?? 'quiet', size: 14 });
    else pen.cell([x, y], [width - 4, height], cell.text, cell);
    x += width;
  }
}

// A column is `{ title, share, keepsEnd }`. A line is `{ node or label, cells }`, with a list of cells for each column. A cell is
// `{ text, status, tone }`, or plain text with `isPlain`. The `notes` are sentences below the table.
export function drawNodeTable(pen, { title, columns, lines, notes = [], left = 40 }) {
  const said = notes.filter(Boolean), top = columns.some((it) => it.title) ? 44 : 26, room = PANEL - top - TABLE_NOTE * said.length - 4;
  const fit = Math.floor(room / TABLE_LINE), shown = lines.length > fit ? lines.slice(0, fit - 1) : lines;
  const isCut = shown.length < lines.length, height = Math.min(34, room / (shown.length + isCut || 1));
  const unit = (WIDTH - left) / columns.reduce((sum, { share = 1 }) => sum + share, 0);
  pen.title(title);
  let x = left;
  columns.forEach(({ title: heading, share = 1, keepsEnd }, column) => {
    if (heading) pen.text([x, 33], heading, { anchor: 'start', size: 14, isBold: true, room: share * unit - 6 });
    shown.forEach((line, place) => {
      const cells = line.cells[column] ?? [];
      drawTableCells(pen, [x, top + place * height], [share * unit, height - 4], { cells, more: cells.more, keepsEnd });
    });
    x += share * unit;
  });
  shown.forEach(({ node, label = node.name }, place) => {
    const isDown = node?.isUp === false;
    pen.text([4, top + (place + 0.5) * height - 2], label, { anchor: 'start', size: 14, isBold: Boolean(node), tone: isDown ? 'bad' : 'ink', isStruck: isDown, on: 'paper', room: left - 8 });
  });
  let y = top + shown.length * height;
  if (isCut) pen.text([4, y + 9], `and ${lines.length - shown.length} more`, { anchor: 'start', tone: 'quiet', size: 14 });
  y += isCut ? height : 0;
  said.forEach((note, place) => pen.text([4, y + 11 + place * TABLE_NOTE], note, { anchor: 'start', size: 14 }));
}

export const plainCell = (text, tone) => [{ text, tone, isPlain: true }];
