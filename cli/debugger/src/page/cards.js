// A node's card, with everything that can happen there. The inspector shows one card, and the section "All nodes" shows them all.
import { span } from '../../../../core/film/src/page/words.js';
import { commandButton, element, labelled, onSingleClick, refill } from './controls.js';

// A card offers to retry the calls of this many clients.
const MOST_RETRIES = 6;

export const linkIsCut = ({ cuts }, one, other) => cuts.some((pair) => pair.includes(one) && pair.includes(other));
const nodeIsCutOff = ({ cuts, nodes }, node) => nodes > 1 && cuts.filter((pair) => pair.includes(node)).length === nodes - 1;
export const dueIn = ({ due }, { now }) => `in ${span(1000 * Math.max(0, due - now))}`;

export function flightButtons({ key, from, to }, state, order) {
  const drop = commandButton('drop', `drop ${key}`, order, 'lose it');
  // Nothing crosses a cut link.
  if (from !== to && linkIsCut(state, from, to)) return [commandButton('heal its link', `heal n${from} n${to}`, order), drop];

  const deliver = commandButton('deliver now', `deliver ${key}`, order, 'deliver it before its time');
  // A client takes each answer once, so an answer cannot be duplicated.
  return to ? [deliver, drop, commandButton('duplicate', `duplicate ${key}`, order, 'deliver it, and leave a copy in flight')] : [deliver, drop];
}

// Returns a heading and a list, or nothing if there are no rows. Each row is a list of elements.
function titledList(title, className, rows) {
  if (!rows.length) return [];
  const list = element('ul', '', { className });
  for (const row of rows) list.appendChild(element('li')).append(...row);
  return [element('h3', title), list];
}

// A card is built once, so that typing and focus survive a step.
export class NodeCard {
  // `order(command)` executes a command, and `inspect(flight)` opens a message in the inspector.
  constructor(id, state, { order, inspect }) {
    Object.assign(this, { id, order, inspect, role: element('span'), lists: element('div') });
    this.power = element('button', '', { className: 'power' });
    this.network = element('button', '', { className: 'network', hidden: state.nodes < 2 });
    const title = element('h2', `n${id}`), faults = element('p', '', { className: 'actions' });
    title.append(this.role);
    faults.append(this.power, this.network);
    this.section = element('section', '', { tabIndex: -1 });
    this.section.append(title, faults, this.requestForm(state), this.lists, this.singleLinks(state));
  }

  requestForm({ examples }) {
    const form = element('form', '', { className: 'ask' });
    const box = element('input', '', { type: 'text', placeholder: 'a random request', ariaLabel: `a request for n${this.id}`, spellcheck: false, autocapitalize: 'off' });
    const hint = element('small');
    hint.append(...examples.flatMap((example, place) => [place ? ' or ' : 'For example: ', element('code', example)]));
    form.append(box, element('button', 'send'), hint);
    form.onsubmit = (event) => {
      event.preventDefault();
      this.order(`ask n${this.id} ${box.value}`.trim());
    };
    return form;
  }

  singleLinks({ nodes, cuts }) {
    const { id, order } = this, links = element('details', '', { hidden: nodes < 3, open: cuts.some((pair) => pair.includes(id)) });
    const checkbox = (peer) => element('input', '', { type: 'checkbox', onchange: ({ target }) => order(`${target.checked ? 'cut' : 'heal'} n${id} n${peer}`) });
    this.peers = Array.from({ length: nodes }, (_, place) => place + 1).filter((peer) => peer !== id).map((peer) => [peer, checkbox(peer)]);
    links.append(element('summary', 'Cut single links'), ...this.peers.map(([peer, box]) => labelled(box, '', ` n${peer}`)));
    return links;
  }

  show(state, moment, isPaused) {
    const { id, order } = this, node = moment.nodes[id - 1], isCutOff = nodeIsCutOff(state, id);
    this.section.className = `card ${node.isUp ? node.rank : 'down'}`;
    this.role.textContent = node.isUp ? ` ${[node.role, node.epoch].filter(Boolean).join(' · ')}` : ' is down';
    Object.assign(this.power, { textContent: node.isUp ? 'crash' : 'restart', onclick: onSingleClick(() => order(`${node.isUp ? 'crash' : 'boot'} n${id}`)) });
    Object.assign(this.network, { textContent: isCutOff ? 'reconnect' : 'cut off', onclick: onSingleClick(() => order(`${isCutOff ? 'heal' : 'cut'} n${id}`)) });
    for (const [peer, box] of this.peers) box.checked = linkIsCut(state, id, peer);
    // While the clock runs, the lists would change faster than anyone can click.
    refill(this.lists, isPaused ? [...this.timers(state), ...this.messages(state), ...(node.isUp ? this.retries(state) : [])] : [], this.section);
  }

  timers(state) {
    const mine = state.timers.filter(({ node }) => node === this.id).sort((a, b) => a.due - b.due);
    return titledList('Fire a timer now', 'actions', mine.map((timer) => {
      const button = commandButton(timer.name, `fire n${this.id} ${timer.name}`, this.order);
      button.append(element('small', ` ${dueIn(timer, state)}`));
      return [button];
    }));
  }

  // Clients have no card, so an answer stands on the card of its sender.
  messages(state) {
    const mine = state.flights.filter(({ from, to }) => (to || from) === this.id);
    return titledList('Messages in flight', 'messages', mine.map((flight) => [
      element('button', flight.text, { className: 'message', title: 'inspect this message', onclick: () => this.inspect(flight) }),
      ...flightButtons(flight, state, this.order),
    ]));
  }

  retries({ waiting }) {
    const button = (client) => commandButton(`c${client}`, `retry c${client} n${this.id}`, this.order, 'send its open call to this node');
    return titledList('Retry a client’s call here', 'actions', waiting.slice(-MOST_RETRIES).map((client) => [button(client)]));
  }
}

// Fills `target` with the cards of all nodes, and returns them.
export function dealCards(target, state, actions) {
  const cards = Array.from({ length: state.nodes }, (_, place) => new NodeCard(place + 1, state, actions));
  for (const { id, section } of cards) section.dataset.node = id;
  target.replaceChildren(...cards.map(({ section }) => section));
  return cards;
}
