// What each node holds at the chosen step: a line for each node, with its rows of cells. Everything is set as text.
import { lowerBound, viewAt } from './data.js';
import { make } from './panel.js';

// By the numbers of `Status` in `film/src/rows.rs`: the class of a cell, and its words.
const STATUSES = [['held', ''], ['pending', 'not yet committed'], ['committed', 'committed'], ['aborted', 'aborted']];
// The width of a cell in a log, and of what stands left of the cells, in letters. `page.css` has the same.
const CELL_EMS = 6.2, MARGIN_EMS = 17;

const part = (className, text, ...children) => Object.assign(make('span', text, ...children), { className });

export class Rows {
  constructor(film, target) {
    Object.assign(this, { film, target });
    const cell = (it) => it && { text: it[0], status: it[1], of: it[2], name: it[3], number: it[4] };
    this.slots = film.slots.map(([now, gone, isLost]) => ({ now: cell(now), gone: cell(gone), isLost, number: (now ?? gone)[4] }));
    this.changes = Array.from({ length: film.nodes }, () => []);
    for (const change of film.changes) this.changes[change[1]].push(change);
    // A band may say "promised 2.1" where a cell says "ballot 2.1". The last word decides the colour.
    this.colours = new Map([...film.epochs].map(([name, place]) => [film.names[name].split(' ').at(-1), place]));
    this.isEmpty = !film.changes.length;
    // Room for overwritten cells is kept from the beginning, so that the picture below stays in its place.
    this.hasGone = this.changes.map((changes) => changes.some(([, , rows]) => rows.some(([, , slots]) => slots.some((slot) => this.slots[slot].gone))));
  }

  // The hue of a term, a ballot or an epoch.
  toneOf(epoch) {
    const key = (epoch ?? '').split(' ').at(-1);
    if (epoch && !this.colours.has(key)) this.colours.set(key, this.colours.size);
    return this.colours.get(key) ?? 0;
  }

  // The rows of a node after a step.
  at(lane, step) {
    const changes = this.changes[lane];
    const rows = changes[lowerBound(changes.length, (place) => changes[place][0], step + 1) - 1]?.[2] ?? [];
    return rows.map(([name, more, slots]) => ({ name, more, slots }));
  }

  show(step, colors) {
    if (this.isEmpty) return;
    const all = this.changes.map((_, lane) => this.at(lane, step));
    const letter = parseFloat(getComputedStyle(this.target).fontSize);
    const room = Math.floor((this.target.clientWidth / letter - MARGIN_EMS) / CELL_EMS);
    // Logs end at the same number on every line, so that equal entries stand one below the other.
    const ends = new Map();
    for (const { name, slots } of all.flat()) ends.set(name, Math.max(ends.get(name) ?? 0, this.slots[slots.at(-1)]?.number ?? 0));
    this.target.replaceChildren(...all.map((rows, lane) => {
      const before = new Set(this.at(lane, step - 1).flatMap(({ slots }) => slots));
      const draw = (line) => {
        const most = Math.max(3, Math.floor(room / Math.max(1, line.filter(({ slots }) => slots.length > 3).length)));
        return line.map((row) => this.row(row, { most, end: line.length > 1 ? 0 : ends.get(row.name), before, colors }));
      };
      // A log keeps a line to itself, so that the logs of all nodes still stand in columns.
      const isLogFirst = rows.length > 2 && rows[0].name === 'log';
      if (!isLogFirst) return this.line(lane, step, draw(rows));
      return this.line(lane, step, [...draw(rows.slice(0, 1)), part('below', null, ...rows.slice(1).flatMap((row) => draw([row])))]);
    }));
  }

  line(lane, step, rows) {
    const { film } = this;
    const view = viewAt(film, lane, step), [, role, epoch] = film.views[view] ?? [];
    const side = film.faults.findLast((it) => it.start <= step && (step < it.end || it.isOpen) && it.sides.has(lane))?.sides.get(lane);
    const who = view < 0 ? 'down' : [film.names[role]?.replaceAll('_', ' '), film.names[epoch]].filter(Boolean).join(' · ');
    const name = part('who', null, make('b', film.lanes[lane]), ' ', part('bad', side ?? ''), make('small', who));
    const line = make('li', null, name, ...(rows.length ? rows : [part('more', view < 0 ? '' : 'nothing to show')]));
    line.className = view < 0 ? 'down' : '';
    line.classList.toggle('with-gone', this.hasGone[lane]);
    line.dataset.node = film.lanes[lane];
    return line;
  }

  row({ name, more, slots }, { most, end, before, colors }) {
    const last = this.slots[slots.at(-1)]?.number ?? null;
    let shown = slots.slice(-most), hidden = more + slots.length - shown.length;
    if (last !== null) {
      // A log that ends before the others' columns begin shows its own end.
      const first = Math.max(1, (last > end - most ? Math.max(end, last) : last) - most + 1);
      const byNumber = new Map(slots.map((slot) => [this.slots[slot].number, slot]));
      const from = end ? first : Math.max(first, this.slots[slots[0]].number);
      shown = Array.from({ length: last - from + 1 }, (_, place) => byNumber.get(from + place));
      hidden = Math.max(more, from - 1);
    }
    const cells = shown.map((slot) => (slot === undefined ? part('slot', '') : this.slot(this.slots[slot], !before.has(slot), colors)));
    const title = part('name', name, part('more', hidden ? `${hidden.toLocaleString('en')} ${last === null && slots.length ? 'more' : 'earlier'}` : slots.length ? '' : 'empty'));
    return part(last === null ? 'row' : 'row log', null, title, ...cells);
  }

  slot({ now, gone, isLost }, isNew, colors) {
    const made = part(isNew ? 'slot new' : 'slot', null, now ? this.cell(now, colors) : part('cell none', ''));
    if (gone) {
      const how = isLost ? 'lost in a crash' : 'overwritten';
      made.append(Object.assign(part('gone', null, make('small', isLost ? 'lost' : how), make('s', gone.text)), { title: [gone.text, gone.of, how].filter(Boolean).join(', ') }));
    }
    return made;
  }

  cell({ text, status, of, name, number }, colors) {
    const [className, words] = STATUSES[status];
    const above = [number ?? name, of].filter((it) => it !== null);
    // Beside a long number, "term 35" has room as "t35" only.
    const label = above.join(' · '), short = label.length > 12 ? label.replace(/([a-z])[a-z]+ (?=\d)/, '$1') : label;
    const made = part(`cell ${className}${text.length > 6 ? ' long' : ''}`, null, make('small', short), make('b', text));
    made.title = [...above, text, words].filter(Boolean).join(', ');
    for (const [shade, color] of Object.entries(colors.shades(this.toneOf(of)))) made.style.setProperty(`--${shade}`, color);
    return made;
  }
}
