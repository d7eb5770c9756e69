// Which settings the run has, what has just happened, and whether the properties hold.
import { captionText } from '../../../../core/film/src/page/captions.js';
import { KIND } from '../../../../core/film/src/page/data.js';
import { answer, caveat, headline, judged } from '../../../../core/film/src/page/words.js';
import { byId, commandButton, element, refill } from './controls.js';

const EARLIER_CAPTIONS = 3;
// While the clock runs, the caption of data that was overwritten or lost stays for this long.
const LOSS_MS = 3000;

// The number of the last step with such a caption, its text, and the time until which it stays.
let lastLoss = { number: -1, text: '', until: 0 };

// A reader must not take a run with a changed setting for the usual algorithm.
export function showSettings({ seed, settings = [] }) {
  const written = (value) => (typeof value === 'string' ? value : JSON.stringify(value));
  const changed = settings.map((setting) => {
    const item = element('li', '', { className: 'changed' });
    item.append(element('b', `${setting.name}=${written(setting.value)}`), ` (default: ${written(setting.default)})`);
    return item;
  });
  byId('settings').replaceChildren(...(seed === undefined || seed === null ? [] : [element('li', `seed ${seed}`, { className: 'quiet' })]), ...changed);
}

// Returns the step and the caption of a redirect that answers the user's last command. Those of the workload would crowd out all else.
function redirectOfUser({ command_step: since, commands }, film) {
  const { steps, packets, values, lanes } = film;
  if (!commands.findLast((it) => !it.startsWith('until'))?.match(/^(ask|retry) /)) return [];
  const step = film.telling.find((it) => steps.number[it] >= since && steps.kind[it] === KIND.request);
  const reply = film.outputs(step).map((packet) => packets.value[packet]).find((value) => values[value]?.Elsewhere !== undefined);
  return reply === undefined ? [] : [[step, `${lanes[steps.lane[step]]} redirects the request: “${answer(film, reply)}”`]];
}

// Returns the caption of a loss of data, for as long as it stays.
function stayingCaption(film, isPaused) {
  const loss = film.captions.findLast(([, short]) => / is (overwritten|lost|removed)/.test(short)), number = film.steps.number[loss?.[0]] ?? -1;
  if (number !== lastLoss.number) lastLoss = { number, text: loss && captionText(film, loss), until: loss ? performance.now() + LOSS_MS : 0 };
  if (isPaused) lastLoss.until = 0;
  return performance.now() < lastLoss.until ? lastLoss.text : null;
}

// A command whose steps have no caption, such as a dropped message, is described by its last step.
export function showCaptions(state, film, isPaused) {
  const { steps } = film, since = state.command_step ?? Infinity, last = film.telling.at(-1);
  const captions = [...film.captions.slice(-EARLIER_CAPTIONS - 1), ...redirectOfUser(state, film)].sort(([one], [other]) => other - one);
  const said = captions.map((caption) => captionText(film, caption));
  const isUnsaid = isPaused && steps.number[last] >= since && !(steps.number[captions[0]?.[0]] >= since);
  if (isUnsaid) said.unshift(headline(film, last));

  const now = stayingCaption(film, isPaused) ?? said.shift() ?? (state.actions ? 'Nothing notable has happened lately.' : 'All nodes have started.');
  // A running cluster would keep a screen reader talking.
  byId('caption').setAttribute('aria-live', isPaused ? 'polite' : 'off');
  if (byId('caption').textContent !== now) byId('caption').textContent = now;
  byId('earlier').replaceChildren(...said.slice(0, EARLIER_CAPTIONS).map((text) => element('li', text)));
}

export function showVerdicts({ algorithm, violation, held, not_checked: unchecked, differs, partition, beyond, missing }, order) {
  const verdict = violation ? `✗ ${violation.property}: ${judged(violation.story)}` : '';
  if (byId('verdict').textContent !== verdict) byId('verdict').textContent = verdict;
  const warnings = [differs && `! ${differs}`, partition && `! ${partition}. The file does not say whether the links were cut, slow or lossy`, caveat(algorithm, beyond)].filter(Boolean);
  byId('lights').replaceChildren(
    ...warnings.map((text) => element('li', text, { className: 'warning' })),
    ...(violation ? [element('li', `✗ ${violation.property}`, { className: 'violated' })] : []),
    ...held.map((name) => element('li', `✓ ${name}`)),
    ...unchecked.map(([properties, reason]) => element('li', `? ${properties}: not checked: ${reason}`, { className: 'quiet' })),
  );
  byId('missing').hidden = !missing.length;
  refill(byId('instead'), missing.map(({ text, was_lost: wasLost }, number) => {
    const item = element('li', `${text}${wasLost ? ' (dropped)' : ''} `);
    item.append(commandButton('deliver it instead', `instead ${number}`, order));
    return item;
  }), byId('undo'));
}
