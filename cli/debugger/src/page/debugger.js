// The debugger's page: it runs the clock, draws each state, and turns clicks and keys into commands.
import { ClusterView } from '../../../../core/film/src/page/cluster.js';
import { understand } from '../../../../core/film/src/page/data.js';
import { IDEAS } from '../../../../core/film/src/page/ideas.js';
import { theme } from '../../../../core/film/src/page/marks.js';
import { Moments } from '../../../../core/film/src/page/moment.js';
import { Rows } from '../../../../core/film/src/page/rows.js';
import { clock, plural } from '../../../../core/film/src/page/words.js';
import { dealCards } from './cards.js';
import { byId, element } from './controls.js';
import { Inspector } from './inspector.js';
import { TimelineFrame } from './timeline.js';
import { showCaptions, showSettings, showVerdicts } from './verdicts.js';

// While no message is in flight, the clock takes at most this long to reach the next event, at normal speed.
const LONGEST_WAIT_MS = 1200, NORMAL_SLOWDOWN = 60;
// From this many actions on, executing them again takes a noticeable time.
const SLOW_UNDO = 1000;

// The name of a control must contain its visible words, for people who operate the page by voice.
const wordsOnNode = (id) => Array.from(byId('cluster').querySelectorAll(`[data-node='${id}'] text`), (text) => text.textContent).join(', ');

export class Debugger {
  // `ask(path, commands)` resolves to { ok, text }, or to null if the session is gone. `shown(state)` is called after each change.
  constructor(ask, shown = () => {}) {
    Object.assign(this, { ask, shown, state: null, now: 0, isRunning: false, stopAt: Infinity, queue: Promise.resolve(), pending: 0, restsUntil: 0 });
    this.timeline = new TimelineFrame(async () => (await this.queue, await ask('film'))?.text);
    this.actions = { order: (command) => this.order(command), inspect: (flight) => this.inspect({ flight }) };
    this.inspector = new Inspector(this.actions);
    this.view = new ClusterView(byId('cluster'), {
      node: (node) => this.inspect({ node }),
      nodeLabel: ({ id }) => `inspect ${wordsOnNode(id)}`,
      link: (one, other) => this.inspect({ link: [one, other].sort((a, b) => a - b) }),
      message: this.actions.inspect,
    });
    // The caption belongs directly below the cluster, so the algorithm's second picture moves to another column.
    byId('panel').append(byId('cluster').querySelector('.panel'));
    this.listenToControls();
    this.listenToPicture();
    let last = performance.now();
    const frame = (time) => {
      // A hidden tab gets no frames, and its clock stands still meanwhile.
      if (this.isRunning) this.advance(Math.min(200, Math.max(0, time - last)));
      last = time;
      requestAnimationFrame(frame);
    };
    requestAnimationFrame(frame);
  }

  // Shows a session that has just been opened.
  begin(text) {
    Object.assign(this, { cards: null, isRunning: false });
    this.timeline.drawn = null;
    this.inspector.close();
    this.take(text);
    showSettings(this.state);
    byId('holds').open = !IDEAS.get(this.state.algorithm)?.panel;
    this.refresh();
  }

  // Pauses the clock, and opens a node, a message or a link in the inspector.
  async inspect(selected) {
    await this.pause();
    if (this.isRunning) return;
    // A phone has no room for both the other controls and the inspector.
    if (matchMedia('(max-width: 48rem)').matches) this.showMore(false);
    this.inspector.open(selected, this.state, this.moment);
  }

  // Commands wait for each other, so that none overtakes another. The session's clock first catches up with the page's. Resolves to
  // whether the command could happen.
  order(command) {
    this.pending++;
    if (command || !this.isRunning) document.body.ariaBusy = true;
    this.queue = this.queue.then(async () => {
      const began = performance.now();
      const until = Math.floor(this.now) > this.state.now ? `until ${Math.floor(this.now)}` : '';
      const goesBack = /^(undo|from|instead)/.test(command);
      if (goesBack && this.state.actions > SLOW_UNDO) {
        this.tell('going back…');
        // The playground computes on the page's thread, so the page is drawn first.
        await new Promise((done) => { setTimeout(done, 50); });
      }
      const lines = [until, command].filter(Boolean).join('\n');
      const answer = await (lines ? this.ask('do', lines) : this.ask('state'));
      const state = answer?.ok ? answer : answer && await this.ask('state');
      if (!state?.ok) return Boolean(this.setRunning(false));
      this.take(state.text, goesBack);
      if (command || this.state.ended || !answer.ok) this.tell(answer.ok ? this.state.told || (this.state.violation ? '' : this.state.ended) : answer.text, !answer.ok);
      // A long run takes longer to draw, and must leave time for clicks.
      this.restsUntil = performance.now() + 2 * (performance.now() - began);
      return answer.ok;
    }).catch((error) => {
      console.error(error);
      this.tell(`the page has failed: ${error.message}`, true);
    }).finally(() => {
      if (--this.pending === 0) document.body.ariaBusy = null;
    });
    return this.queue;
  }

  tell(text, isRefusal = false) {
    Object.assign(byId('told'), { textContent: text ?? '', className: isRefusal ? 'refused' : '' });
  }

  take(text, goesBack = false) {
    const { state, film } = JSON.parse(text);
    this.now = goesBack || !this.cards || state.ended ? state.now : Math.max(this.now, state.now);
    this.state = state;
    this.film = understand(film);
    this.rows = new Rows(this.film, byId('rows'));
    this.moment = { ...new Moments(this.film, this.rows).at(this.film.steps.count - 1), cuts: state.cuts, flights: [] };
    this.cards ??= dealCards(byId('nodes'), state, this.actions);
    if (state.ended || goesBack) this.setRunning(false);
    this.refresh();
  }

  refresh() {
    if (!this.state) return;
    const { state, film, moment } = this, colors = theme(), isPaused = !this.isRunning, last = film.steps.count - 1;
    this.view.show(moment, colors);
    this.animate();
    byId('holds').hidden = this.rows.isEmpty;
    if (byId('holds').open) this.rows.show(last, colors);
    for (const card of this.cards) card.show(state, moment, isPaused);
    this.inspector.show(state, moment);
    showCaptions(state, film, isPaused);
    showVerdicts(state, this.actions.order);
    this.timeline.follow(`${state.actions} ${state.commands.filter((it) => !it.startsWith('until'))}`, film.steps.number[last], isPaused);
    byId('undo').setAttribute('aria-disabled', !state.can_undo);
    byId('count').textContent = plural(state.actions, 'action');
    byId('clients').checked = state.has_clients;
    document.documentElement.dataset.ready = state.actions;
    document.documentElement.dataset.drawn = Number(document.documentElement.dataset.drawn ?? 0) + 1;
    this.shown(state);
  }

  // Moves the messages and the timers to the page's time.
  animate() {
    const { state } = this, now = Math.floor(this.now), share = ({ since, due }) => Math.min(1, Math.max(0, (now - since) / Math.max(1, due - since)));
    const onLink = new Map(), shows = IDEAS.get(state.algorithm)?.timers ?? /./, soonest = new Map();
    const flights = state.flights.map((flight) => {
      // Messages that left together stand one behind the other.
      const link = `${flight.from} ${flight.to} ${flight.since}`, ahead = onLink.get(link) ?? 0;
      onLink.set(link, ahead + 1);
      return { ...flight, progress: Math.max(0.02, 0.2 + 0.8 * share(flight) - 0.1 * ahead) };
    });
    for (const timer of state.timers.filter(({ name }) => shows.test(name))) {
      if (!(soonest.get(timer.node)?.due <= timer.due)) soonest.set(timer.node, timer);
    }
    this.view.move(flights, [...soonest.values()].map((timer) => ({ node: timer.node, left: 1 - share(timer) })));
    // A timer that was fired early has made the nodes' clocks skip ahead.
    byId('clock').textContent = clock(1000 * (now + state.skipped));
  }

  advance(ms) {
    const { state } = this, slowdown = Number(byId('speed').value), next = state.next ?? Infinity;
    const idle = state.flights.length || state.next === null ? 0 : (next - state.now) / (LONGEST_WAIT_MS * slowdown / NORMAL_SLOWDOWN);
    const usual = this.now + ms * 1000 / slowdown;
    // The page's clock waits for a session that has fallen behind.
    if (!this.pending || this.now < next) this.now = Math.min(this.stopAt, Math.max(usual, Math.min(next, this.now + ms * idle)));
    if (this.now >= this.stopAt) this.pause();
    else if (this.now >= next && !this.pending && performance.now() >= this.restsUntil) this.order('');
    this.animate();
  }

  setRunning(isRunning) {
    this.isRunning = isRunning;
    byId('run').textContent = isRunning ? '❚❚ pause' : '▶ run';
    if (isRunning) return;
    this.stopAt = Infinity;
    this.stopped?.(this.queue);
  }

  // Runs the clock, at most to the microsecond `stopAt`. Resolves when it is paused.
  run(stopAt = Infinity) {
    if (this.state.ended) return Promise.resolve(this.tell(this.state.ended, true));
    this.stopAt = stopAt;
    this.inspector.close();
    if (byId('told').className === 'refused') this.tell('');
    this.setRunning(true);
    this.refresh();
    return new Promise((resolve) => { this.stopped = resolve; });
  }

  pause(command = '') {
    this.isRunning = false;
    const ordered = this.order(command);
    this.setRunning(false);
    return ordered;
  }

  async save(path, name) {
    await this.pause();
    const answer = await this.ask(path);
    if (!answer?.ok) return;
    const href = URL.createObjectURL(new Blob([answer.text]));
    element('a', '', { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
  }

  listenToPicture() {
    byId('cluster').addEventListener('pointerdown', ({ target, button }) => {
      if (button !== 0 || !target.closest('.clickable')) return;
      // A message could arrive between the press and the release.
      if (this.isRunning) this.pause();
      // The page scrolls to the inspector, and the click that follows a tap would hit whatever is under the finger then.
      target.addEventListener('touchend', (event) => { if (event.cancelable) event.preventDefault(); }, { once: true });
    });
  }

  showMore(isShown) {
    if (!isShown && byId('more').contains(document.activeElement)) byId('show-more').focus();
    byId('more').hidden = !isShown;
    byId('show-more').ariaExpanded = isShown;
  }

  // Escape closes one thing at a time.
  dismiss() {
    if (byId('told').className === 'refused' && byId('told').textContent) this.tell('');
    else if (this.inspector.selected) this.inspector.close();
    else this.showMore(false);
  }

  listenToControls() {
    const keys = { ' ': () => (this.isRunning ? this.pause() : this.run()), s: () => this.pause('step'), g: () => this.pause('round'), b: () => this.pause('undo') };
    const whenOpen = (act) => (...values) => { if (this.state) act(...values); };
    for (const [id, key] of Object.entries({ run: ' ', step: 's', round: 'g', undo: 'b' })) byId(id).onclick = whenOpen(keys[key]);
    byId('clients').onchange = whenOpen(({ target }) => this.order(`clients ${target.checked ? 'on' : 'off'}`));
    byId('save-replay').onclick = whenOpen(() => this.save('replay.jsonl', `${this.state.algorithm}.replay.jsonl`));
    byId('save-test').onclick = whenOpen(() => this.save('test.rs', 'played.rs'));
    byId('show-more').onclick = () => this.showMore(byId('more').hidden);
    // After a click, space should run or pause the clock, and not press the same control again.
    addEventListener('click', ({ target, detail }) => { if (detail > 0) target.closest('#controls, #inspector')?.querySelector(':is(button, [type="checkbox"]):focus')?.blur(); });
    byId('holds').ontoggle = byId('timeline').ontoggle = () => this.refresh();
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.refresh());
    // The page and its timeline pass each other their keys, so it does not matter which of them has the focus.
    const takesKey = ({ key }) => key !== ' ' && Object.hasOwn(keys, key) && (keys[key](), true);
    globalThis.synodStage = { takesKey, continueFrom: (step) => this.pause(`from ${step}`) };
    addEventListener('keydown', whenOpen((event) => {
      const { target, key } = event, isTyping = target.matches('select, [type="text"], [type="number"]');
      if (key === 'Escape') this.dismiss();
      if (key === 'Escape' && isTyping) target.blur();
      if (isTyping || event.ctrlKey || event.metaKey || event.altKey || takesKey(event)) return;
      if (key === ' ' && !target.matches('button, [type="checkbox"], summary')) {
        event.preventDefault();
        keys[key]();
      } else if (/^[a-zA-Z]$/.test(key) && byId('timeline').open) byId('film').contentWindow.synodFilm?.onKey(event);
    }));
  }
}
