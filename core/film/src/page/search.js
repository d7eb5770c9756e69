// Finds words in what the page shows of a step.
import { captionText } from './captions.js';
import { lastOf, viewAt } from './data.js';
import { effectsInWords, isRecord } from './panel.js';
import { FATES, fieldName, inFull, roleInWords, sentence } from './words.js';

// The page writes `last_index` as `last index`, and a reader may type either.
export const searchable = (text) => text.trim().replace(/[_ ]+/g, ' ').toLowerCase();

export class Search {
  constructor(film, rows) {
    // Most steps repeat the values of others, so each value is put into words once.
    Object.assign(this, { film, rows, captions: new Map(film.captions.map((it) => [it[0], it])), fields: new Map(), texts: new Map() });
  }

  // `wanted` must be `searchable`.
  has(step, wanted) {
    if (!this.texts.has(step)) this.texts.set(step, searchable(this.wordsOf(step).filter(Boolean).join('\n')));
    return this.texts.get(step).includes(wanted);
  }

  // Of a node's state, only what the step changes counts. Otherwise `leader` would match each step of a leader.
  wordsOf(step) {
    const { film } = this, { steps, packets, values } = film;
    const caption = this.captions.get(step), packet = steps.packet[step];
    const found = [sentence(film, step), caption && captionText(film, caption), ...effectsInWords(film, step), ...values[steps.actions[step]] ?? []];
    found.push(...this.fieldsOf(packets.value[packet]), ...[packet, ...film.outputs(step)].map((it) => FATES[packets.delivery[it]]));
    if (step === film.broken_at) found.push(film.violation.property, film.violation.story);

    for (let changed = step; changed <= lastOf(film, step); changed++) {
      const lane = steps.lane[changed];
      if (steps.view[changed] < 0) continue;
      const [now, before] = [changed, changed - 1].map((it) => this.stateOf(viewAt(film, lane, it)));
      found.push(...now.filter((field) => !before.includes(field)), ...this.rows.addedIn(lane, changed));
    }
    return found;
  }

  stateOf(view) {
    const [value, role, epoch] = this.film.views[view] ?? [];
    return [roleInWords(this.film, role, epoch), ...this.fieldsOf(value)];
  }

  // Returns the lines of the table that shows a value.
  fieldsOf(place) {
    if (!(place >= 0)) return [];
    if (!this.fields.has(place)) {
      const { film } = this, value = film.values[place];
      this.fields.set(place, isRecord(value) ? Object.entries(value).map(([name, inner]) => `${fieldName(film, name)} ${inFull(film, inner)}`) : [inFull(film, value)]);
    }
    return this.fields.get(place);
  }
}
