// Draws the shapes of the cluster's picture as SVG. Texts stay texts, whatever an algorithm or a user wrote.

// The size of the cluster's picture, and the height of the panel. Letters of size 14 can still be read on a phone.
export const WIDTH = 480, HEIGHT = 340, PANEL = 220;

// These fonts are narrow, and equally wide on all systems.
export const PICTURE_FONT = 'Helvetica, Arial, "Liberation Sans", sans-serif';
// A text that is too wide is condensed to this share of its width before it is cut short.
const NARROWEST = 0.8;

const textRuler = document.createElement('canvas').getContext('2d');

// A canvas measures a text without a layout of the page.
export function textWidth(text, size = 14, isBold = false) {
  textRuler.font = `${isBold ? 700 : 400} ${size}px ${PICTURE_FONT}`;
  return textRuler.measureText(text).width;
}

export const fitsInto = (room, text, size, isBold) => textWidth(text, size, isBold) * NARROWEST <= room;

export function shape(parent, tag, attributes, text) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) if (value !== undefined && value !== null) made.setAttribute(name, value);
  if (text !== undefined) made.textContent = text;
  parent?.append(made);
  return made;
}

// The point at a fraction of a full turn, clockwise from the top.
export const onRing = ([x, y], radius, turn) => [x + radius * Math.sin(2 * Math.PI * turn), y - radius * Math.cos(2 * Math.PI * turn)];

// The point at a distance from `from` in the direction of `to`, moved sideways by `aside`.
export function towards([x, y], [toX, toY], distance, aside = 0) {
  const length = Math.hypot(toX - x, toY - y) || 1, [across, down] = [(toX - x) / length, (toY - y) / length];
  return [x + across * distance - down * aside, y + down * distance + across * aside];
}

export const clipped = (text, most) => (text.length > most ? `${text.slice(0, Math.max(1, most - 1))}…` : text);

// A tone is a number for one of the timeline's hues, or the name of a colour: 'ink', 'quiet', 'soft', 'bad', 'chosen', 'kept', 'snapshot'.
export class Pen {
  constructor(parent, colors) {
    Object.assign(this, { parent, colors });
  }

  shades(tone) {
    if (typeof tone === 'number') return this.colors.shades(tone);
    const { paper, ink } = this.colors, strong = this.colors[tone];
    return { strong, soft: `color-mix(in srgb, ${strong} 18%, ${paper})`, onStrong: paper, onSoft: ink };
  }

  // `fill` is 'strong' or 'soft' for that shade of the tone, 'paper', or 'none'.
  style({ tone = 'quiet', fill = 'none', width = 1.5, dash, opacity }) {
    const shades = this.shades(tone);
    return { stroke: shades.strong, 'stroke-width': width, 'stroke-dasharray': dash, opacity, fill: shades[fill] ?? this.colors[fill] ?? fill };
  }

  // `on` is the fill of the shape below the text. Without it, a halo keeps the text legible on lines.
  // The text is at most `room` wide. Its element gets the `box` and the flag `isLabel`, which a `Placement` reads.
  text([x, y], whole, { tone = 'ink', size = 15, anchor = 'middle', isBold = false, isStruck = false, on, room = WIDTH - 8 } = {}) {
    let text = String(whole);
    for (let most = Math.min(text.length, 120); most > 1 && !fitsInto(room, text, size, isBold); most--) text = clipped(String(whole), most);
    const natural = textWidth(text, size, isBold), half = Math.min(natural, room) / 2, isLabel = !on && !isStruck;
    const shades = this.shades(tone), fill = { strong: shades.onStrong, soft: shades.onSoft }[on] ?? shades.strong;
    const made = shape(this.parent, 'text', {
      x, y, fill, 'font-size': size, 'text-anchor': anchor, 'dominant-baseline': 'central', 'font-weight': isBold ? 700 : null,
      'text-decoration': isStruck ? 'line-through' : null, class: isLabel ? 'halo' : null,
      ...(natural > room && { textLength: room, lengthAdjust: 'spacingAndGlyphs' }),
    }, text);
    return Object.assign(made, { isLabel, box: [x + ({ start: half, end: -half }[anchor] ?? 0), y, half + 2, size * 0.56] });
  }

  path(d, look = {}) {
    return shape(this.parent, 'path', { d, ...this.style(look), 'stroke-linejoin': 'round' });
  }

  line(points, look) {
    return this.path(`M${points.join('L')}`, look);
  }

  circle([cx, cy], r, look = {}) {
    return shape(this.parent, 'circle', { cx, cy, r, ...this.style(look) });
  }

  box([x, y], [width, height], look = {}) {
    return shape(this.parent, 'rect', { x, y, width: Math.max(0, width), height, rx: look.round ?? 3, ...this.style(look) });
  }

  // The arc goes clockwise between two fractions of a turn.
  arc(centre, radius, from, to, look) {
    const length = Math.min(0.9999, to - from);
    return this.path(`M${onRing(centre, radius, from)}A${radius},${radius} 0 ${length > 0.5 ? 1 : 0} 1 ${onRing(centre, radius, from + length)}`, look);
  }

  // The arrow keeps `gap` from both ends, and bulges to its right by `bend`. Returns its middle, for a label.
  arrow(from, to, { gap = 0, bend = 0, ...look } = {}) {
    const control = towards(from, to, Math.hypot(to[0] - from[0], to[1] - from[1]) / 2, 2 * bend);
    const [start, end] = [towards(from, control, gap), towards(to, control, gap)], head = 7 + 2 * (look.width ?? 1.5);
    this.path(`M${start}Q${control} ${towards(end, control, head / 2)}`, look);
    this.path(`M${end}L${towards(end, control, head, head / 2.6)}L${towards(end, control, head, -head / 2.6)}Z`, { ...look, dash: null, width: 0, fill: 'strong' });
    return [0, 1].map((axis) => (start[axis] + 2 * control[axis] + end[axis]) / 4);
  }

  cross([x, y], size, look = { tone: 'bad', width: 3 }) {
    return this.path(`M${x - size},${y - size}l${2 * size},${2 * size}m0,${-2 * size}l${-2 * size},${2 * size}`, look);
  }

  // Two bars across the middle of a link say that it is cut, as in the timeline.
  cut(from, to) {
    const middle = Math.hypot(to[0] - from[0], to[1] - from[1]) / 2;
    for (const along of [-2.5, 2.5]) this.line([-11, 11].map((aside) => towards(from, to, middle + along, aside)), { tone: 'bad', width: 2 });
  }

  // A cell looks as in the rows: filled if 'committed', dashed if 'pending', dotted if 'aborted', and pale if 'held'.
  cell([x, y], [width, height], text, { status = 'held', tone = 0, size = 14 } = {}) {
    const fill = { committed: 'strong', held: 'soft' }[status] ?? 'paper', isAborted = status === 'aborted';
    const dash = { pending: '4 3', aborted: '1.5 2.5' }[status];
    this.box([x, y], [width, height], { tone: isAborted ? 'quiet' : tone, fill, dash, width: status === 'held' ? 0 : 1.5 });
    if (text !== '') this.text([x + width / 2, y + height / 2], text, { tone: fill === 'paper' ? 'ink' : tone, size, on: fill, isStruck: isAborted, room: width - 4 });
  }

  // The heading of a panel.
  title(text) {
    this.text([4, 11], text, { anchor: 'start', tone: 'quiet', size: 14 });
  }
}
