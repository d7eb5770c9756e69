// A lesson: its question, its opening steps with their narration, and what to try afterwards. docs/lessons.md describes the fields.
import { element, labelled } from '../controls.js';

// A step's commands that are not the clock follow each other at this pace.
const COMMAND_MS = 450;

export const commandsBefore = (lesson, at) => lesson.step.slice(0, at).flatMap((step) => step.do);

// A lesson's texts are Markdown in the chapters. Here they keep `code` and *emphasis*.
function prose(name, text, properties) {
  const made = element(name, '', properties);
  made.append(...text.split(/(`[^`]+`|\*[^*\s][^*]*\*)/).map((part, place) => (place % 2 ? element(part[0] === '`' ? 'code' : 'em', part.slice(1, -1)) : part)));
  return made;
}

function buildLesson(target, { lesson, chapter }) {
  const buttons = element('p', '', { className: 'buttons' });
  buttons.append(
    element('button', '◀ back', { id: 'guide-back' }),
    element('button', 'next ▶', { id: 'guide-next' }),
    element('button', '↺ try again', { id: 'guide-again', title: 'return to the end of the opening steps' }),
    element('span', '', { id: 'guide-at', className: 'quiet' }),
  );
  if (lesson.mutant) buttons.append(labelled(element('input', '', { type: 'checkbox', id: 'correct' }), '', ' run the correct code'));
  if (chapter) buttons.append(element('a', 'to the chapter', { id: 'chapter', href: chapter }));
  const question = lesson.question ? [prose('p', lesson.question, { id: 'question' })] : [];
  target.replaceChildren(prose('h2', lesson.title), element('div', '', { id: 'story', role: 'status' }), ...question, element('ul', '', { id: 'tries' }), buttons);
  Object.assign(target, { className: 'guide' }).dataset.guide = lesson.name;
}

// An outcome with settings of its own needs a new cluster, so it has a button. Then the others need one too, to get back.
function showTries(list, { lesson, at, outcome, isUnfinished }, go) {
  const hasSettings = lesson.outcome.some(({ set }) => set.length);
  list.hidden = at < lesson.step.length || isUnfinished || !lesson.outcome.length;
  list.replaceChildren(...lesson.outcome.map(({ try: task, set }, place) => {
    const item = prose('li', `${task} `), isChosen = outcome ? outcome === place + 1 : !set.length;
    const label = set.length ? `with ${set.join(', ')}` : 'with the first settings';
    if (hasSettings) item.append(element('button', label, { ariaPressed: isChosen, onclick: () => go({ try: set.length ? place + 1 : null }) }));
    return item;
  }));
}

// `go(changes)` opens the lesson with some parts of its address changed, and `next()` plays one more step.
export function showLesson(target, opened, { go, next, switchCode }) {
  const { lesson, at, isCorrect, isUnfinished } = opened, steps = lesson.step.length, hasNext = at < steps || Boolean(isUnfinished);
  if (target.dataset.guide !== lesson.name) buildLesson(target, opened);
  const part = (id) => target.querySelector(`#${id}`), step = lesson.step[at - 1] ?? { say: lesson.about, correct: lesson.correct };
  const invitation = at === 0 && steps > 0 && 'Press *next* to see how the run begins.';
  part('story').replaceChildren(prose('p', [(isCorrect && step.correct) || step.say, invitation].filter(Boolean).join(' ')));
  showTries(part('tries'), opened, go);
  part('guide-at').textContent = steps ? `${at} of ${steps}` : '';
  if (lesson.mutant) Object.assign(part('correct'), { checked: isCorrect, onchange: switchCode });
  Object.assign(part('guide-back'), { hidden: !steps, ariaDisabled: at === 0, onclick: () => at > 0 && go({ at: at - 1 }) });
  Object.assign(part('guide-next'), { hidden: !steps, ariaDisabled: !hasNext, onclick: () => hasNext && next() });
  Object.assign(part('guide-again'), { hidden: part('tries').hidden, onclick: () => go({}) });
}

// Plays commands at a pace that the eye can follow. It stops if `isWanted()` becomes false, or the visitor pauses the clock.
// Resolves to whether it has played the whole step.
export async function performStep(session, commands, isWanted) {
  for (const command of commands) {
    if (!isWanted()) return false;
    if (session.state.ended) return true;
    const time = Number(/^until (\d+)$/.exec(command)?.[1]);
    if (time) {
      await session.run(time);
    } else {
      // A remark on a command, such as that the clock skips, is for someone who gave it.
      if (await session.order(command)) session.tell('');
      await new Promise((done) => { setTimeout(done, COMMAND_MS); });
    }
    if (session.now < time && !session.state.ended) return false;
  }
  return true;
}
