// Where in the picture a step lies. Steps come in bursts with long pauses between them, so that a scale of true time shows either the
// bursts or the pauses. The usual scale gives each step some room, and a pause a little more the longer it is.
import { LOOK, isTelling, lookOf, lowerBound } from './data.js';

// The picture opens with this much width for each step.
const STEP_PX = 18;

export class Scale {
  constructor(film) {
    this.film = film;
    this.isTrueTime = false;
    this.even = new Float64Array(film.steps.count);
    let place = 0, last = film.at;
    for (let step = 0; step < film.steps.count; step++) {
      if (isTelling(film, step)) {
        const pause = film.steps.at[step] - last;
        const room = lookOf(film, film.steps.packet[step]) === LOOK.faint ? 0.2 : 1;
        place += room * (0.5 + 0.5 * Math.log10(1 + pause / 1e5));
        last = film.steps.at[step];
      }
      this.even[step] = place;
    }
    this.setTrueTime(false);
    [this.from, this.to] = [this.first, this.last];
    this.left = 0;
    this.width = 1;
  }

  setTrueTime(isTrueTime) {
    const { steps } = this.film;
    this.isTrueTime = isTrueTime;
    this.places = isTrueTime ? steps.at : this.even;
    this.first = this.places[0] ?? 0;
    this.last = Math.max(this.first + 1, this.places[steps.count - 1] ?? 0);
  }

  x(step) {
    return this.xOf(this.places[step]);
  }

  xOf(place) {
    return this.left + (place - this.from) / (this.to - this.from) * this.width;
  }

  placeAt(x) {
    return this.from + (x - this.left) / this.width * (this.to - this.from);
  }

  // The first step that is not left of this place.
  stepFrom(place) {
    return lowerBound(this.places.length, (step) => this.places[step], place);
  }

  show(from, to) {
    // Beside the last step there is room for the words and arrows that belong to it.
    const all = this.last - this.first, room = Math.min(to - from, all) * 0.15 + (this.isTrueTime ? 1e4 : 1);
    const span = Math.min(Math.max(to - from, this.isTrueTime ? 1e4 : 2), all + 2 * room);
    this.from = Math.min(Math.max(from, this.first - room), this.last + room - span);
    this.to = this.from + span;
  }

  zoom(factor, around = (this.from + this.to) / 2) {
    this.show(around - (around - this.from) * factor, around + (this.to - around) * factor);
  }

  // Moves no more than it must, so that one can follow.
  follow(step) {
    const place = this.places[step], span = this.to - this.from;
    if (place < this.from + span * 0.08 || place > this.to - span * 0.12) this.show(place - span * 0.5, place + span * 0.5);
  }

  // What led to a step, and a little of what followed. The last step of a snapshot shows its whole line.
  open(step) {
    const { telling, snapshots } = this.film;
    const line = snapshots.find(({ last }) => last === step);
    if (line) {
      const [from, to] = [this.places[line.first], this.places[step]], margin = Math.max((to - from) * 0.25, this.isTrueTime ? 1e6 : 6);
      this.show(from - margin, to + margin * 0.4);
      return;
    }
    const rank = lowerBound(telling.length, (place) => telling[place], step);
    const count = Math.max(10, this.width / STEP_PX);
    const back = telling[Math.max(0, rank - Math.round(count * 0.6))] ?? 0;
    const on = telling[Math.min(telling.length - 1, rank + Math.round(count * 0.4))] ?? 0;
    const here = this.places[step], after = this.places[on] - here;
    // In true time, a long pause before the step would push all that follows to the edge.
    const before = this.isTrueTime ? Math.min(here - this.places[back], after * 2 || Infinity) : here - this.places[back] + 0.6;
    this.show(here - before, here + Math.max(after, before * 0.15));
  }
}
