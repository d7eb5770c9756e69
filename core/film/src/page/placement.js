// Moves the labels of a picture to places where they cover no other text and no node. A box is its centre, half its width and half its height.
import { WIDTH } from './pen.js';

// A label that stood further away would seem to belong to something else.
const FURTHEST_SHIFT = 60, SHIFT_STEP = 4;

const SHIFT_LENGTHS = Array.from({ length: 2 * FURTHEST_SHIFT / SHIFT_STEP + 1 }, (_, place) => place * SHIFT_STEP - FURTHEST_SHIFT);
const NEAREST_SHIFTS = SHIFT_LENGTHS.flatMap((across) => SHIFT_LENGTHS.map((down) => [across, down]))
  .filter((shift) => Math.hypot(...shift) <= FURTHEST_SHIFT)
  .sort((one, other) => Math.hypot(...one) - Math.hypot(...other));

export class Placement {
  // `discs` are the nodes and messages, each as its centre and its radius.
  constructor(height, discs = [], boxes = []) {
    Object.assign(this, { height, discs, boxes });
  }

  // Returns a copy in which these discs are taken too.
  including(discs) {
    return new Placement(this.height, [...this.discs, ...discs], [...this.boxes]);
  }

  // A text on a shape stays where it is. The others give way, the later ones first.
  arrange(texts) {
    this.boxes.push(...texts.filter((text) => !text.isLabel).map((text) => text.box));
    for (const text of texts.filter((it) => it.isLabel)) this.place(text);
  }

  // Moves a text of a `Pen` to the nearest free place, or hides it if there is none. Returns whether it is shown.
  place(text) {
    const [wantedX, y, half, halfHeight] = text.box, x = Math.max(half, Math.min(WIDTH - half, wantedX));
    const shift = NEAREST_SHIFTS.find(([across, down]) => this.isFree([x + across, y + down, half, halfHeight]));
    if (!shift) {
      text.setAttribute('display', 'none');
      return false;
    }
    text.setAttribute('x', Number(text.getAttribute('x')) + x - wantedX + shift[0]);
    text.setAttribute('y', y + shift[1]);
    this.boxes.push([x + shift[0], y + shift[1], half, halfHeight]);
    return true;
  }

  isFree([x, y, half, halfHeight]) {
    const isInside = x >= half && x <= WIDTH - half && y >= halfHeight && y <= this.height - halfHeight;
    const missesBox = (box) => Math.abs(box[0] - x) >= box[2] + half || Math.abs(box[1] - y) >= box[3] + halfHeight;
    const missesDisc = (disc) => Math.hypot(Math.max(0, Math.abs(disc[0] - x) - half), Math.max(0, Math.abs(disc[1] - y) - halfHeight)) >= disc[2];
    return isInside && this.boxes.every(missesBox) && this.discs.every(missesDisc);
  }
}
