// Finds the caption of a step, and puts it into words.
import { KIND, lowerBound } from './data.js';
import { headline } from './words.js';

// The place among the captions of the last one that is not after this step; -1: there is none.
export const captionAt = ({ captions }, step) => lowerBound(captions.length, (place) => captions[place][0], step + 1) - 1;

// The step of the next caption, in either direction.
export const nextCaption = (film, step, by) => film.captions[by > 0 ? captionAt(film, step) + 1 : captionAt(film, step - 1)]?.[0];

// A caption has a short form, and may have whole sentences, which readers prefer.
export function captionText(film, [step, short, text = short]) {
  const who = film.lanes[film.steps.lane[step]];
  const own = { [KIND.crashed]: `${who} crashes`, [KIND.booted]: `${who} starts${film.first === 0 && film.lives[film.steps.lane[step]]?.[0]?.start === step ? '' : ' again'}` }[film.steps.kind[step]];
  return [own, text].filter(Boolean).join('. ') || headline(film, step);
}
