// Draws the cluster at one moment: its nodes, links and messages, around the picture of the algorithm's idea.
import { LOOK } from './data.js';
import { IDEAS } from './ideas.js';
import { HEIGHT, PANEL, PICTURE_FONT, Pen, WIDTH, onRing, shape, towards } from './pen.js';
import { Placement } from './placement.js';

// In a larger cluster, lines between all nodes would hide the rest.
const MOST_LINKED = 7;
// In a larger cluster, only the roles that stand out are named.
const MOST_NOTED = 9;
// More labels than these would cover each other.
const MOST_LABELS = 6;

const CENTRE = [WIDTH / 2, HEIGHT / 2];
const ringOf = ({ nodes }) => nodes.map((_, place) => onRing([CENTRE[0], CENTRE[1] + (nodes.length % 2) * 8], 118, place / nodes.length));
const allPairs = ({ nodes }) => (nodes.length > MOST_LINKED ? [] : nodes.flatMap((one) => nodes.slice(one.id).map((other) => [one.id, other.id])));

// A message that cannot arrive has reached its obstacle after this share of its time, so that it is seen there before it is dropped.
const STOPPED_AT = 0.75;

// A long label loses whole words.
const firstWords = (label) => (label.length > 26 ? label.replace(/^(.{1,24})\s.*/, '$1 …') : label);

const textsIn = (...layers) => layers.flatMap((layer) => [...layer.querySelectorAll('text')]);

export class ClusterView {
  // `clicks` makes the picture a control. It has the functions node(id), link(one, other) and message(flight), and nodeLabel(node).
  constructor(target, clicks = null) {
    Object.assign(this, { target, clicks });
    this.main = shape(target, 'svg', { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, role: clicks ? 'group' : 'img', 'font-family': PICTURE_FONT });
    this.side = shape(target, 'svg', { viewBox: `0 0 ${WIDTH} ${PANEL}`, 'aria-hidden': true, class: 'panel', 'font-family': PICTURE_FONT });
    [this.links, this.scene, this.nodes, this.timers, this.flights] = ['links', 'scene', 'nodes', 'scene timers', 'flights'].map((name) => shape(this.main, 'g', { class: name }));
    // The elements are replaced while the cluster runs, so the one that was pressed counts. A finger that scrolls cancels its press.
    let pressed = null;
    this.main.onpointerdown = (event) => { pressed = event.button === 0 ? { event, act: event.target.closest('.clickable')?.act } : null; };
    this.main.onpointerup = ({ x, y }) => {
      if (pressed && Math.hypot(x - pressed.event.x, y - pressed.event.y) < 12) pressed.act?.();
      pressed = null;
    };
    // A screen reader clicks without a pointer.
    this.main.onclick = ({ target: on, detail }) => { if (detail === 0) on.closest('.clickable')?.act(); };
  }

  show(moment, colors) {
    try {
      this.draw(IDEAS.get(moment.algorithm) ?? {}, moment, colors);
    } catch (error) {
      // Somebody's own algorithm may have the name of ours, and other states.
      console.warn(`the picture of ${moment.algorithm} does not fit this run`, error);
      this.draw({}, moment, colors);
    }
  }

  draw(idea, moment, colors) {
    Object.assign(this, { idea, moment, colors });
    const places = (idea.places ?? ringOf)(moment), count = moment.nodes.length;
    this.at = (id) => (id === 0 ? idea.clients ?? [34, 22] : places[id - 1]);
    this.radius = idea.radius?.(moment) ?? Math.min(27, 270 / count);
    for (const layer of [this.links, this.scene, this.side]) layer.replaceChildren();
    this.drawLinks();
    const scene = new Pen(this.scene, colors);
    idea.scene?.(scene, moment, this.at);
    scene.text(this.at(0), 'clients', { tone: 'quiet', size: 14 });
    while (this.nodes.children.length > count) this.nodes.lastChild.remove();
    moment.nodes.forEach((node, place) => this.drawNode(this.nodes.children[place] ?? shape(this.nodes, 'g', {}), node));
    this.side.style.display = idea.panel ? '' : 'none';
    idea.panel?.(new Pen(this.side, colors), moment);
    const roles = moment.nodes.map(({ name, isUp, role, epoch }) => [name, ...(isUp ? [role, epoch] : ['is down'])].filter(Boolean).join(' '));
    this.main.setAttribute('aria-label', [idea.describe?.(moment), roles.join(', ')].filter(Boolean).join(' '));
    this.placement = new Placement(HEIGHT, places.map((place) => [...place, this.radius + 2]));
    this.placement.arrange(textsIn(this.scene, this.nodes));
    new Placement(PANEL).arrange(textsIn(this.side));
    this.move(moment.flights, []);
  }

  drawLinks() {
    const { moment, at } = this, key = (pair) => [...pair].sort((a, b) => a - b).join('-');
    const cut = new Set(moment.cuts.map(key)), pairs = new Map((this.idea.links ?? allPairs)(moment).map((pair) => [key(pair), pair]));
    // The cut links of a node that is cut off from all others are said by the node itself.
    for (const pair of moment.cuts.filter((it) => !it.some((id) => this.isCutOff(id))).slice(0, 40)) pairs.set(key(pair), pair);
    for (const [name, [one, other]] of pairs) {
      const group = shape(this.links, 'g', { class: this.clicks ? 'link clickable' : null, 'data-link': name });
      const pen = new Pen(group, this.colors), ends = [at(one), at(other)];
      pen.line(ends, cut.has(name) ? { tone: 'bad', dash: '3 6' } : { tone: 'soft' });
      if (cut.has(name)) pen.cut(...ends);
      if (!this.clicks) continue;
      shape(group, 'title', {}, `${cut.has(name) ? 'heal' : 'cut'} the link between n${one} and n${other}, or inspect it`);
      shape(group, 'path', { d: `M${ends.join('L')}`, stroke: 'transparent', 'stroke-width': 16, class: 'hit' });
      group.act = () => this.clicks.link(one, other);
    }
  }

  isCutOff(id) {
    const { cuts, nodes } = this.moment;
    return nodes.length > 2 && cuts.filter((pair) => pair.includes(id)).length === nodes.length - 1;
  }

  // A leader is filled, a node on its way to another role has a dashed edge, and one that waits has a red one.
  // The group stays the same element, so that it keeps the keyboard's focus.
  drawNode(group, node) {
    const { moment, radius } = this, centre = this.at(node.id), pen = new Pen(group, this.colors);
    const isCrowded = moment.nodes.length > MOST_NOTED && node.rank === 'plain';
    const plain = { inner: node.epoch, note: isCrowded ? null : node.role, tone: node.epoch ? moment.toneOf(node.epoch) : 0, rank: node.rank, badge: node.isLiar ? 'lies' : null };
    const { inner, note, tone, rank, badge, noteAt } = { ...plain, ...this.idea.node?.(node, moment) };
    const fill = !node.isUp ? 'paper' : rank === 'leads' ? 'strong' : 'soft';
    group.replaceChildren();
    group.dataset.node = node.id;
    const edge = !node.isUp ? { tone: 'quiet', dash: '2 4' } : { tries: { dash: '6 4', width: 2.5 } }[rank];
    pen.circle(centre, radius, { tone, fill, ...edge });
    if (node.isUp && rank === 'waits') pen.circle(centre, radius, { tone: 'bad', dash: '6 4', width: 3 });
    if (!node.isUp) pen.cross(centre, radius * 0.62, { tone: 'bad', width: 2, opacity: 0.6 });
    const second = node.isUp && inner && radius >= 22 ? String(inner) : null;
    const letters = { tone: node.isUp ? tone : 'ink', on: fill };
    const name = pen.text([centre[0], centre[1] - (second ? 9 : 0)], node.name, { ...letters, isBold: true, size: Math.min(16, radius * 1.2) });
    name.classList.toggle('halo', !node.isUp);
    if (second) pen.text([centre[0], centre[1] + 9], second, { ...letters, size: 14, room: 2 * radius - 7 });
    const isCutOff = this.isCutOff(node.id), words = [node.isUp ? note : 'down', isCutOff && 'cut off'].filter(Boolean).join(', ');
    if (isCutOff) pen.circle(centre, radius + 9, { tone: 'bad', dash: '3 4' });
    const below = [centre[0], centre[1] + (centre[1] < CENTRE[1] - 1 ? -1 : 1) * (radius + 16)];
    if (words) pen.text(noteAt ?? below, words, { size: 14, room: WIDTH / 2, tone: node.isUp && !isCutOff ? 'ink' : 'bad' });
    if (badge) pen.text([centre[0] + radius + 5, centre[1] - radius * 0.5], badge, { anchor: 'start', size: 14, isBold: true, tone: 'bad' });
    if (!this.clicks) return;
    const label = this.clicks.nodeLabel(node);
    shape(group, 'title', {}, label);
    for (const [name, value] of Object.entries({ role: 'button', tabindex: 0, class: 'clickable' })) group.setAttribute(name, value);
    group.act = () => this.clicks.node(node.id);
    group.onkeydown = (event) => {
      if (event.key !== 'Enter' && event.key !== ' ') return;
      event.preventDefault();
      event.stopPropagation();
      group.act();
    };
  }

  // Draws what changes between steps: the messages, and for each timer `{ node, left }` an arc that runs down.
  move(flights, timers) {
    const { at, radius, colors } = this, labelled = new Set();
    this.flights.replaceChildren();
    this.timers.replaceChildren();
    for (const { node, left } of timers) new Pen(this.timers, colors).arc(at(node), radius + 4, 0, left, { tone: 'quiet', width: 3 });
    const drawn = flights.map((flight) => this.drawFlight(flight));
    const placement = this.placement.including(drawn.filter(({ label }) => label).map(({ point }) => [...point, 8]));
    for (const { pen, point, label, tone } of drawn) {
      // A broadcast gets one label.
      if (!label || labelled.has(label) || labelled.size === MOST_LABELS) continue;
      const text = pen.text([point[0], point[1] - 17], label, { tone, size: 14, room: WIDTH * 0.6 });
      if (placement.place(text)) labelled.add(label); else text.remove();
    }
  }

  // Says what is in the way of a message: 'cut', 'down' or nothing. A timeline knows whether it `gotThrough` all the same.
  obstacleOf({ from, to, gotThrough }) {
    const { cuts, nodes } = this.moment;
    if (gotThrough) return null;
    if (from !== to && cuts.some((pair) => pair.includes(from) && pair.includes(to))) return 'cut';
    return nodes[to - 1]?.isUp === false ? 'down' : null;
  }

  // A message that will arrive is a filled dot. One with an obstacle is a red ring, which becomes a cross when it gets there.
  drawFlight(flight) {
    const { at, radius, moment } = this, obstacle = this.obstacleOf(flight);
    const plain = { label: flight.name, tone: flight.from && flight.to ? 'ink' : 'chosen', isFaint: flight.look === LOOK.faint };
    const look = { ...plain, ...(flight.look === LOOK.marker && { tone: 'snapshot' }), ...this.idea.message?.(flight, moment) };
    const { isFaint } = look, tone = obstacle || flight.isLost ? 'bad' : isFaint ? 'quiet' : look.tone;
    const [from, to] = [at(flight.from), at(flight.to)], length = Math.hypot(to[0] - from[0], to[1] - from[1]);
    const start = radius + 4, end = obstacle === 'cut' ? length / 2 - 11 : length - start;
    const progress = !obstacle ? flight.progress : flight.isLost ? 1 : Math.min(1, flight.progress / STOPPED_AT);
    // Each direction keeps to its right, so that a message does not cover the reply to an earlier one.
    const point = flight.from === flight.to ? onRing(from, start, progress) : towards(from, to, start + (end - start) * progress, 6);
    const group = shape(this.flights, 'g', { class: this.clicks ? 'clickable' : null, 'data-obstacle': obstacle }), pen = new Pen(group, this.colors);
    // Not every cut link is drawn.
    if (obstacle === 'cut') new Pen(this.timers, this.colors).cut(from, to);
    if (flight.isLost || (obstacle && progress === 1)) pen.cross(point, isFaint ? 4 : 6);
    else {
      if (!isFaint && flight.from !== flight.to) pen.line([point, towards(point, from, 16)], { tone, width: 2.5, opacity: 0.45 });
      pen.circle(point, isFaint ? 3.5 : 6.5, obstacle ? { tone, fill: 'paper', width: 2 } : { tone, fill: isFaint ? 'soft' : 'strong' });
    }
    if (this.clicks) {
      shape(group, 'title', {}, `drop ${flight.text}, or inspect it`);
      shape(group, 'circle', { cx: point[0], cy: point[1], r: 12, fill: 'transparent' });
      group.act = () => this.clicks.message(flight);
    }
    const why = { cut: ' (link cut)', down: ` (${moment.nodes[flight.to - 1]?.name} is down)` }[obstacle] ?? '';
    return { pen, point, tone, label: look.label && !isFaint ? firstWords(look.label) + why : null };
  }
}
