// Finds words in what the page shows of a step.
import { captionText } from './captions.js';
import { lastOf, viewAt } from './data.js';
import { isRecord, noted } from './panel.js';
import { did, inFull, sentence, spaced } from './words.js';

export class Search {
  constructor(film, rows) {
    // Most steps repeat the values of others, so each value is put into words once.
    Object.assign(this, { film, rows, captions: new Map(film.captions.map((it) => [it[0], it])), fields: new Map(), texts: new Map() });
  }

  // `wanted` is in lower case.
  has(step, wanted) {
    if (!this.texts.has(step)) this.texts.set(step, this.wordsOf(step).filter(Boolean).join('\n').toLowerCase());
    return this.texts.get(step).includes(wanted);
  }

  // Of a node's state, only what the step changes counts. Otherwise `leader` would match each step of a leader.
  wordsOf(step) {
    const { film } = this, { steps, packets, values } = film;
    const caption = this.captions.get(step), value = packets.value[steps.packet[step]];
    const found = [sentence(film, step), caption && captionText(film, caption), ...this.fieldsOf(value), ...values[steps.actions[step]] ?? []];
    for (const [what, note] of did(film, step)) if (what === 'notes') found.push(noted(note));

    for (let changed = step; changed <= lastOf(film, step); changed++) {
      const lane = steps.lane[changed];
      if (steps.view[changed] < 0) continue;
      const [now, before] = [changed, changed - 1].map((it) => this.fieldsOf(film.views[viewAt(film, lane, it)]?.[0]));
      found.push(...now.filter((field) => !before.includes(field)), ...this.rows.addedIn(lane, changed));
    }
    return found;
  }

  // Returns the lines of the table that shows a value.
  fieldsOf(place) {
    if (!(place >= 0)) return [];
    if (!this.fields.has(place)) {
      const value = this.film.values[place];
      this.fields.set(place, isRecord(value) ? Object.entries(value).map(([name, inner]) => `${spaced(name)} ${inFull(inner)}`) : [inFull(value)]);
    }
    return this.fields.get(place);
  }
}
