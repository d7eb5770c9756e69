// What each node holds at the chosen step: a line for each node, with its rows of cells. Everything is set as text.
import { lowerBound, viewAt } from './data.js';
import { make, stepLink } from './panel.js';
import { roleInWords } from './words.js';

// By the numbers of `Status` in `core/film/src/rows.rs`: the class of a cell, and its words.
const STATUSES = [['held', ''], ['pending', 'not yet committed'], ['committed', 'committed'], ['aborted', 'aborted']];
// These are the widths of a cell in a log and of a row's name with its gaps, in letters. `shared.css` has the same.
const CELL_EMS = 6.2, NAME_EMS = 5.6;

// The lanes whose lines show all their cells. They outlive a `Rows`, which the debugger makes anew at each step.
const unfoldedLanes = new Set();

const part = (className, text, ...children) => Object.assign(make('span', text, ...children), { className });

export class Rows {
  // With `hasLinks`, an unfolded log links to the step that shows its earlier entries.
  constructor(film, target, hasLinks = false) {
    Object.assign(this, { film, target, hasLinks });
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

  // Returns the words of the cells that a step has added to a node's rows.
  addedIn(lane, step) {
    const before = new Set(this.at(lane, step - 1).flatMap(({ slots }) => slots));
    const added = this.at(lane, step).flatMap(({ slots }) => slots).filter((slot) => !before.has(slot));
    return added.flatMap((slot) => [this.slots[slot].now?.text, this.slots[slot].gone?.text]);
  }

  show(step, colors) {
    if (this.isEmpty) return;
    const { target } = this, all = this.changes.map((_, lane) => this.at(lane, step));
    const style = getComputedStyle(target), ems = target.clientWidth / parseFloat(style.fontSize);
    const room = Math.floor((ems - parseFloat(style.getPropertyValue('--who')) - NAME_EMS) / CELL_EMS);

    // Logs end at the same number on every line, so that equal entries stand one below the other.
    const ends = new Map();
    for (const { name, slots } of all.flat()) ends.set(name, Math.max(ends.get(name) ?? 0, this.slots[slots.at(-1)]?.number ?? 0));

    const focused = target.querySelector('li:focus-within')?.dataset.node;
    target.replaceChildren(...all.map((rows, lane) => {
      const before = new Set(this.at(lane, step - 1).flatMap(({ slots }) => slots));
      const draw = (line) => {
        if (unfoldedLanes.has(lane)) return line.map((row) => this.wholeRow(row, { lane, step, before, colors }));
        const most = Math.max(2, Math.floor(room / Math.max(1, line.filter(({ slots }) => slots.length > 3).length)));
        return line.map((row) => this.row(row, { most, end: line.length > 1 ? 0 : ends.get(row.name), before, colors }));
      };
      // A log keeps a line to itself, so that the logs of all nodes still stand in columns.
      const isLogFirst = rows.length > 2 && rows[0].name === 'log';
      const line = this.line(lane, step, draw(isLogFirst ? rows.slice(0, 1) : rows));
      if (isLogFirst) line.append(part('below', null, ...rows.slice(1).flatMap((row) => draw([row]))));
      line.onclick = ({ target: on }) => {
        // A click in an unfolded line may select its text.
        if (unfoldedLanes.has(lane) && !on.closest('.who')) return;
        if (!unfoldedLanes.delete(lane)) unfoldedLanes.add(lane);
        this.show(step, colors);
      };
      return line;
    }));
    [...target.children].find((line) => line.dataset.node === focused)?.firstChild.focus({ preventScroll: true });
  }

  line(lane, step, rows) {
    const { film } = this;
    const view = viewAt(film, lane, step), [, role, epoch] = film.views[view] ?? [];
    const side = film.faults.findLast((it) => it.start <= step && (step < it.end || it.isOpen) && it.sides.has(lane))?.sides.get(lane);
    const who = view < 0 ? 'down' : roleInWords(film, role, epoch);
    const name = make('button', null, make('b', film.lanes[lane]), ' ', part('bad', side ?? ''), make('small', who));
    Object.assign(name, { className: 'who', ariaExpanded: unfoldedLanes.has(lane) });

    const line = make('li', null, name, part('beside', null, ...(rows.length ? rows : [part('more', view < 0 ? '' : 'nothing to show')])));
    line.classList.toggle('down', view < 0);
    line.classList.toggle('with-gone', this.hasGone[lane]);
    line.classList.toggle('unfolded', unfoldedLanes.has(lane));
    line.dataset.node = film.lanes[lane];
    return line;
  }

  // Draws the last `most` cells of a row. A log's cells end in the column of the entry `end`.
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

  // Draws all cells that the page has of a row.
  wholeRow(row, { lane, step, before, colors }) {
    const made = this.row(row, { most: Infinity, end: 0, before, colors });
    const first = this.slots[row.slots[0]]?.number, count = made.querySelector('.more');
    if (!this.hasLinks || !(first > 1)) return made;

    const endsEarlier = ([name, , slots]) => name === row.name && this.slots[slots.at(-1)]?.number < first;
    const [earlier] = this.changes[lane].findLast(([at, , rows]) => at >= 0 && at < step && rows.some(endsEarlier)) ?? [];
    if (earlier !== undefined) count.append(': ', stepLink(this.film, earlier, `see step ${this.film.steps.number[earlier]}`));
    return made;
  }

  slot({ now, gone, isLost }, isNew, colors) {
    const made = part(isNew ? 'slot new' : 'slot', null, now ? this.cell(now, colors) : part('cell none', ''));
    if (gone) made.append(part('gone', null, make('small', isLost ? 'lost' : 'overwritten'), make('s', gone.text)));
    return made;
  }

  cell({ text, status, of, name, number }, colors) {
    const [className, words] = STATUSES[status];
    const label = [number ?? name, of].filter((it) => it !== null).join(' · ');
    // Beside a long number, "term 35" has room as "t35" only.
    const short = label.length > 12 ? label.replace(/([a-z])[a-z]+ (?=\d)/, '$1') : label;
    const made = part(`cell ${className}${text.length > 6 ? ' long' : ''}`, null, make('small', short), make('b', text));
    made.title = words;
    for (const [shade, color] of Object.entries(colors.shades(this.toneOf(of)))) made.style.setProperty(`--${shade}`, color);
    return made;
  }
}
