// Chooses what the debugger runs, and keeps that in the address. `synod play`, `synod learn` and the playground differ only in the engine.
//
// An engine has `open(run)` and `ask(path, lines)`, which resolve to { ok, text }. It gets the session's `commands`, to recover with.
// The catalog lists the algorithms and lessons. With `start`, the engine has a run of its own, such as that of a file.
import { paced } from '../../../../../core/film/src/page/pace.js';
import { byId, element, labelled } from '../controls.js';
import { Debugger } from '../debugger.js';
import { readAddress, writeAddress } from './address.js';
import { commandsBefore, performStep, showLesson } from './lesson.js';

// While the clock runs, the address follows at this interval.
const ADDRESS_MS = 500;

function fromCatalog(list, name, what) {
  const found = list.find((it) => it.name === name);
  if (!found) throw new Error(`there is no ${what} “${name}”; choose one from the list`);
  if (found.error) throw new Error(found.error);
  return found;
}

export class Chooser {
  constructor(engine, catalog) {
    // `turn` counts the openings, so that the work of an earlier one stops.
    Object.assign(this, { engine, catalog, opened: null, turn: 0, addressing: null, isPerforming: false, isChoosing: false, isReturning: false });
    const keepAddressNow = paced(() => this.keepAddress());
    this.session = new Debugger(async (path, lines) => {
      const answer = await engine.ask(path, lines);
      if (answer?.isFatal) {
        this.session.setRunning(false);
        // The page's clock goes back to the session's with the next state.
        this.session.now = 0;
      }
      return answer;
    }, (state) => {
      engine.commands = state.commands;
      if (this.session.isRunning) this.addressing ??= setTimeout(() => this.keepAddress(), ADDRESS_MS);
      else keepAddressNow();
    });
  }

  // Opens what the address says, now and after each change of it.
  start() {
    if (this.catalog.algorithm.length) this.offerChoice();
    byId('copy').onclick = () => this.copyLink();
    // A running clock may have changed the address again before the event arrives, so the event's own address counts.
    const follow = async (event) => {
      const { hash } = new URL(event?.newURL ?? location.href);
      // The run that is still open must not write its address over this one.
      this.isChoosing = true;
      const mine = ++this.turn, isOpen = await this.open(() => readAddress(hash), mine);
      if (mine !== this.turn) return;
      this.isChoosing = false;
      if (isOpen) this.keepAddress();
    };
    addEventListener('hashchange', follow);
    return follow();
  }

  // The parts of the address of the lesson's current step.
  place() {
    const { lesson, at, outcome, isCorrect } = this.opened;
    return { [lesson.mutant ? 'guide' : 'lesson']: lesson.name, at, try: outcome, code: isCorrect ? 'correct' : null };
  }

  address() {
    const { algorithm, nodes, seed, set, lesson } = this.opened, { commands } = this.session.state;
    const done = commands.length ? commands : 'until 0';
    if (!lesson) return writeAddress({ algorithm: algorithm?.name, nodes, seed, set, do: done });
    return writeAddress({ ...this.place(), do: this.followsLesson() ? null : done });
  }

  keepAddress() {
    clearTimeout(this.addressing);
    this.addressing = null;
    if (this.opened && !this.isPerforming && !this.isChoosing) history.replaceState(null, '', this.address());
  }

  // The session joins the commands that only run the clock, and a violation stops it early.
  followsLesson() {
    const wanted = commandsBefore(this.opened.lesson, this.opened.at), { commands, ended } = this.session.state;
    const acts = (all) => all.filter((it) => !it.startsWith('until')).join();
    return acts(commands) === acts(wanted) && (Boolean(ended) || commands.at(-1) === wanted.at(-1));
  }

  // Fills in what an address leaves out. The engine's own run has no `algorithm`, and its address has only commands.
  resolve(wanted) {
    const { algorithm: algorithms, start } = this.catalog;
    if (wanted.lesson || wanted.guide) return this.resolveLesson(wanted);
    if (start && !wanted.algorithm) return wanted.do ? { commands: wanted.do } : start;
    const algorithm = fromCatalog(algorithms, wanted.algorithm ?? algorithms[0].name, 'algorithm');
    const commands = wanted.do ?? (algorithm.clients ? ['clients on'] : []);
    // A link to a run must not depend on today's defaults.
    const set = wanted.set ?? (wanted.do ? [] : algorithm.set ?? []);
    return { algorithm, nodes: wanted.nodes ?? algorithm.nodes, seed: wanted.seed ?? 1, set, commands, runs: !wanted.do };
  }

  resolveLesson(wanted) {
    const { algorithm: algorithms, lesson: lessons, manual } = this.catalog;
    const lesson = fromCatalog(lessons, wanted.lesson ?? wanted.guide, wanted.lesson ? 'lesson' : 'guided run');
    const at = Math.max(0, Math.min(lesson.step.length, Math.floor(Number(wanted.at)) || 0));
    const tried = lesson.outcome[wanted.try - 1], isCorrect = wanted.code === 'correct';
    const week = lesson.chapter ?? parseInt(lesson.name, 10);
    const chapter = manual?.chapters.find((it) => parseInt(it, 10) === week)?.replace(/md$/, manual.extension);
    return {
      lesson, at, isCorrect,
      outcome: tried ? Number(wanted.try) : null,
      chapter: chapter && `../docs/course/${chapter}${lesson.question ? '#questions' : ''}`,
      mutant: isCorrect ? null : lesson.mutant,
      algorithm: fromCatalog(algorithms, lesson.algorithm, 'algorithm'),
      nodes: lesson.nodes,
      seed: lesson.seed ?? 1,
      set: [...lesson.set, ...tried?.set ?? []],
      commands: wanted.do ?? commandsBefore(lesson, at),
    };
  }

  // Opens a run that the visitor has chosen. Back returns to the one before.
  async choose(wanted) {
    const mine = ++this.turn;
    if (this.opened) await this.session.pause();
    if (mine !== this.turn) return;
    this.isPerforming = false;
    this.keepAddress();
    this.isChoosing = true;
    const isOpen = await this.open(() => wanted, mine);
    if (mine !== this.turn) return;
    this.isChoosing = false;
    if (isOpen) history.pushState(null, '', this.address());
  }

  // Resolves to whether the run is open. After a failure, the run that was open stays.
  open(read, mine = ++this.turn) {
    const { session } = this;
    this.isPerforming = false;
    session.setRunning(false);
    // The visitor may choose something else before this has its turn.
    session.queue = session.queue.then(() => mine === this.turn && this.load(this.resolve(read()), mine)).catch((error) => {
      const textContent = `This run cannot be opened: ${error.message}.`;
      session.tell(this.opened ? textContent : '', true);
      if (this.opened) this.showChoice();
      else Object.assign(byId('broken'), { hidden: false, textContent });
      return false;
    });
    return session.queue;
  }

  async load(run, mine) {
    const { engine, session } = this;
    session.tell('loading…');
    const first = await engine.open(run);
    if (!first.ok) throw new Error(first.text);
    const played = run.commands.length ? await engine.ask('do', run.commands.join('\n')) : first;
    this.opened = run;
    session.begin(played.ok ? played.text : (await engine.ask('state')).text);
    const { ended, violation } = session.state;
    if (run.told) session.tell(run.told);
    else session.tell(played.ok ? (violation ? '' : ended) : `The actions stop here: ${played.text}`, true);
    byId('broken').hidden = true;
    if (mine === this.turn) this.showChoice();
    if (run.runs && mine === this.turn && !matchMedia('(prefers-reduced-motion: reduce)').matches) session.run();
    return true;
  }

  // Opens the lesson at its current step, or with some parts of that address changed.
  go(changes = {}) {
    const wanted = { ...this.place(), ...changes };
    return this.open(() => wanted);
  }

  async nextStep() {
    // A second click skips the rest of a step that is playing, or that the visitor has interrupted.
    if (this.opened.isUnfinished) return this.go();
    // Two clicks that both wait for the session would both play the step.
    if (this.isReturning) return false;
    this.isReturning = true;
    await this.session.queue;
    const isAtStep = (!this.session.isRunning && this.followsLesson()) || await this.go();
    this.isReturning = false;
    const { opened, turn } = this, step = opened.lesson?.step[opened.at];
    if (!isAtStep || !step) return false;
    // The tasks stay hidden until the step has ended, because their answers assume all of it.
    Object.assign(opened, { at: opened.at + 1, isUnfinished: true });
    this.isPerforming = true;
    this.showChoice();
    opened.isUnfinished = !await performStep(this.session, step.do, () => turn === this.turn);
    if (turn !== this.turn) return false;
    this.isPerforming = false;
    this.showChoice();
    return this.keepAddress();
  }

  // The other code takes the visitor's own actions too.
  switchCode() {
    const isOwn = !this.isPerforming && !this.followsLesson();
    return this.go({ code: this.opened.isCorrect ? null : 'correct', do: isOwn ? this.session.state.commands : undefined });
  }

  showChoice() {
    const { algorithm, lesson, seed } = this.opened, { state } = this.session, introduction = byId('introduction');
    byId('title').textContent = algorithm?.title ?? `${state.algorithm} in the debugger: ${state.nodes} nodes`;
    document.title = algorithm ? `${lesson?.title ?? algorithm.name} in Synod's playground` : byId('title').textContent;
    if (byId('algorithm')) {
      byId('algorithm').value = lesson ? `${Object.keys(this.place())[0]}=${lesson.name}` : `algorithm=${state.algorithm}`;
      const numbers = { size: state.nodes, seed: seed ?? state.seed ?? '' };
      for (const [id, value] of Object.entries(numbers)) Object.assign(byId(id), { value, disabled: Boolean(lesson) || !algorithm });
      byId('again').hidden = !algorithm;
    }
    if (lesson) return showLesson(introduction, this.opened, { next: () => this.nextStep(), go: (changes) => this.go(changes), switchCode: () => this.switchCode() });
    Object.assign(introduction, { className: '' }).replaceChildren(...algorithm?.try ? [element('p', `Try this: ${algorithm.try}`)] : []);
    return delete introduction.dataset.guide;
  }

  offerChoice() {
    const { algorithm: algorithms, lesson: lessons, manual } = this.catalog;
    const list = element('select', '', { id: 'algorithm', ariaLabel: 'the algorithm or lesson', onchange: () => this.choose(readAddress(list.value)) });
    const group = (label, options) => options.length && list.appendChild(element('optgroup', '', { label })).append(...options);
    const option = ({ name, title, mutant }) => new Option(`${name.match(/^\d+-\d+/)?.[0] ?? ''} ${title ?? name}`.trim(), `${mutant ? 'guide' : 'lesson'}=${name}`);
    group('Algorithms', algorithms.map(({ name, title }) => new Option(`${name}: ${title}`, `algorithm=${name}`)));
    group('Tours and examples', lessons.filter((it) => !it.mutant && !it.question).map(option));
    group('Classic Raft bugs, guided', lessons.filter((it) => it.mutant).map(option));
    group('Questions', lessons.filter((it) => it.question).map(option));
    const again = () => {
      const { lesson, algorithm, set } = this.opened ?? {};
      this.choose(lesson ? { lesson: lesson.name } : { algorithm: algorithm?.name, nodes: byId('size').value || undefined, seed: byId('seed').value || undefined, set });
    };
    const number = (id, min) => element('input', '', { id, type: 'number', min, onchange: again });
    byId('chooser').append(list, labelled(number('size', 1), 'nodes '), labelled(number('seed', 0), 'seed '), element('button', 'start again', { id: 'again', onclick: again }));
    if (manual) byId('chooser').append(element('a', 'manual', { href: `../docs/playground.${manual.extension}` }));
  }

  async copyLink() {
    if (!this.opened) return;
    if (this.isPerforming) await this.go();
    await this.session.pause();
    this.keepAddress();
    const isCopied = await navigator.clipboard?.writeText(location.href).then(() => true, () => false);
    this.session.tell(isCopied ? 'The link to this moment is copied.' : 'The address of this page is the link to this moment.');
  }
}
