// What a lecturer needs beside the picture: the caption of the chosen step, and a way from that step to the stage.
import { captionAt, captionText } from './captions.js';
import { make } from './panel.js';

// The page of `synod play`, if it shows this film within itself. Any other page around the film is closed to it.
export function stageAround() {
  try {
    return globalThis.parent.synodStage ?? null;
  } catch {
    return null;
  }
}

// A caption stays until the next one comes, in a quieter colour.
export function showCaption(target, film, step) {
  const caption = film.captions[captionAt(film, step)];
  target.textContent = caption ? captionText(film, caption) : '';
  target.className = caption && caption[0] < step ? 'earlier' : '';
}

// A film has no program behind it, so it shows the command that opens the debugger. The command reads the run from this very file.
export function offerStage(target, number) {
  const stage = stageAround();
  if (stage) return stage.continueFrom(number);
  const path = decodeURIComponent(location.pathname).replace(/^\/([A-Za-z]:)/, '$1');
  const file = location.protocol === 'file:' ? path : path.split('/').at(-1) || 'film.html';
  // Windows' `cmd` has only double quotes. They serve in every shell, unless it expands something between them.
  const quoted = /["$`\\!]/.test(file) ? `'${file.replaceAll("'", "'\\''")}'` : `"${file}"`;
  const word = /^[\w./:+-]+$/.test(file) ? file : quoted;
  const command = make('code', `synod play ${word} --step ${number}`);
  target.replaceChildren('To continue from this step in the debugger, run ', command);
  return globalThis.getSelection().selectAllChildren(command);
}
