// The inspector shows the node, message or link that was clicked in the picture, and offers what can happen to it.
import { shape } from '../../../../core/film/src/page/pen.js';
import { brief, spaced } from '../../../../core/film/src/page/words.js';
import { NodeCard, dueIn, flightButtons, linkIsCut } from './cards.js';
import { byId, commandButton, element, refill } from './controls.js';

const LONGEST_FIELD = 240;

const hasFields = (value) => value !== null && typeof value === 'object' && !Array.isArray(value);

// Lists the fields of a value as pairs. The fields of an enum's variant stand beside the others, after the variant's name.
function namedFields(value, name = 'value') {
  if (!hasFields(value)) return [[name, value]];
  const isEnum = (it) => hasFields(it) && Object.keys(it).length === 1 && /^[A-Z]/.test(Object.keys(it)[0]) && hasFields(Object.values(it)[0]);
  if (isEnum(value)) return [[name, Object.keys(value)[0]], ...namedFields(Object.values(value)[0], 'kind')];
  return Object.entries(value).flatMap(([key, inner]) => (isEnum(inner) ? namedFields(inner, key) : [[key, inner]]));
}

function fieldList(title, value) {
  const list = element('dl'), pairs = value === null || value === undefined ? [] : namedFields(value, hasFields(value) ? 'kind' : 'value');
  for (const [name, inner] of pairs) list.appendChild(element('div')).append(element('dt', spaced(name)), element('dd', brief(inner, LONGEST_FIELD) || 'none'));
  return pairs.length ? [element('h3', title), list] : [];
}

// The picture has room only for a node's log, so the inspector lists its other rows, such as the applied state and the sessions.
function besideLog({ log, ...others }) {
  const text = (cells) => [...cells.map((cell) => (cell.name ? `${cell.name}: ${cell.text}` : cell.text)), ...(cells.more ? [`${cells.more} more`] : [])];
  return log ? Object.fromEntries(Object.entries(others).map(([name, cells]) => [name, text(cells).join(', ') || null])) : null;
}

function actionRow(buttons) {
  const row = element('p', '', { className: 'actions' });
  row.append(...buttons);
  return row;
}

// A message's key counts the newer messages on its link, so the key changes while the message is in flight.
const placeInFlight = ({ flights }, { text, since }) => flights.findIndex((it) => it.text === text && it.since === since);

export class Inspector {
  // `actions` are those of a `NodeCard`. `selected` is null, { node }, { flight } or { link: [one, other] }.
  constructor(actions) {
    Object.assign(this, { actions, frame: byId('inspector'), content: byId('inspected'), selected: null, card: null, opener: null });
    byId('close').onclick = () => this.close();
  }

  open(selected, state, moment) {
    // Only a keyboard gets its focus back. After a click, space should run the clock, and not inspect the node again.
    if (!this.frame.contains(document.activeElement)) this.opener = document.querySelector(':focus-visible');
    this.selected = selected;
    this.card = selected.node ? new NodeCard(selected.node, state, this.actions) : null;
    this.details = element('div', '', { className: this.card ? '' : 'card' });
    // The state comes last, because a long one would push the buttons out of sight.
    this.card?.section.append(this.details);
    this.content.replaceChildren(this.card?.section ?? this.details);
    this.frame.hidden = false;
    this.show(state, moment);
    this.frame.scrollTop = 0;
    this.frame.focus({ preventScroll: true });
    this.frame.scrollIntoView({ block: 'nearest', behavior: matchMedia('(prefers-reduced-motion: reduce)').matches ? 'instant' : 'smooth' });
  }

  close() {
    if (this.frame.contains(document.activeElement)) this.opener?.focus({ preventScroll: true });
    Object.assign(this, { selected: null, card: null });
    this.frame.hidden = true;
    this.content.replaceChildren();
    this.mark(null);
  }

  // The picture must have been drawn for this state, because the mark goes into it.
  show(state, moment) {
    if (!this.selected) return;
    const { node, flight, link } = this.selected, picture = byId('cluster');
    if (node) {
      const { isUp, view, rows } = moment.nodes[node - 1];
      this.card.show(state, moment, true);
      this.details.replaceChildren(...fieldList(isUp ? 'State' : 'State before the crash', view), ...fieldList('Beside its log', besideLog(rows)));
      this.mark(picture.querySelector(`[data-node='${node}']`));
    } else if (flight) {
      const place = placeInFlight(state, flight);
      refill(this.details, this.aboutMessage(state, moment, state.flights[place]), this.frame);
      this.mark(picture.querySelectorAll('.flights .clickable')[place]);
    } else {
      refill(this.details, this.aboutLink(state), this.frame);
      this.mark(picture.querySelector(`[data-link='${link.join('-')}']`));
    }
  }

  // `inFlight` is the selected message as the state has it now, if it still does.
  aboutMessage(state, moment, inFlight) {
    const { from, to, name, text, value } = this.selected.flight;
    const title = element('h2', from && to ? name : to ? 'Request' : 'Answer'), summary = element('p', text), content = fieldList('Content', value);
    if (!inFlight) return [title, summary, element('p', 'It is no longer in flight.', { className: 'quiet' }), ...content];
    let fate = `It arrives ${dueIn(inFlight, state)}.`;
    if (from !== to && linkIsCut(state, from, to)) fate = 'Its link is cut.';
    else if (to && !moment.nodes[to - 1].isUp) fate = `Its receiver is down. It is due ${dueIn(inFlight, state)}.`;
    return [title, summary, element('p', fate, { className: 'quiet' }), actionRow(flightButtons(inFlight, state, this.actions.order)), ...content];
  }

  aboutLink(state) {
    const [one, other] = this.selected.link, isCut = linkIsCut(state, one, other), verb = isCut ? 'heal' : 'cut';
    return [
      element('h2', `Link between n${one} and n${other}`),
      element('p', isCut ? 'It is cut, and loses the messages in both directions.' : 'It carries messages in both directions.', { className: 'quiet' }),
      actionRow([commandButton(verb, `${verb} n${one} n${other}`, this.actions.order)]),
    ];
  }

  // Marks a group of the picture, and no other. A node or a message gets a ring around its circle, and the style colours a link.
  mark(group) {
    for (const ring of byId('cluster').querySelectorAll('.selection')) ring.remove();
    byId('cluster').querySelector('.selected')?.classList.remove('selected');
    group?.classList.add('selected');
    const circle = group?.querySelector('circle');
    if (!circle || this.selected.link) return;
    const [cx, cy, radius] = ['cx', 'cy', 'r'].map((name) => Number(circle.getAttribute(name)));
    group.prepend(shape(null, 'circle', { cx, cy, r: radius + 8, class: 'selection' }));
  }
}
