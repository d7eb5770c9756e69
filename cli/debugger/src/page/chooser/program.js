// The engine of `synod play` and `synod learn`: the program that serves the page.
import { byId } from '../controls.js';
import { Recording } from './recording.js';

const PROGRAM_ENDED = 'Synod has ended, so nothing more can happen here. Start it again, and open the address that it prints.';

async function askProgram(path, body) {
  const answer = await fetch(path, body === undefined ? {} : { method: 'POST', body }).catch(() => null);
  // Another program on the same port refuses this page's secret.
  if (answer && answer.status !== 403) return { ok: answer.ok, status: answer.status, text: await answer.text() };
  Object.assign(byId('broken'), { hidden: false, textContent: PROGRAM_ENDED });
  for (const control of document.querySelectorAll('button, input, select')) control.disabled = true;
  return null;
}

export class ProgramEngine {
  constructor() {
    Object.assign(this, { tab: `tabs/${Math.random().toString(36).slice(2)}/`, recording: null, commands: [] });
    // The user may have ended the program in another window.
    addEventListener('focus', () => askProgram('alive'));
  }

  // Without an algorithm, the tab gets a copy of the cluster that the program was started with.
  async open({ algorithm, nodes, seed, set, lesson, mutant }) {
    const recording = mutant ? await Recording.load(lesson.name) : null, setup = algorithm ? [algorithm.name, nodes, seed, ...set].join('\n') : 'start';
    const answer = recording?.ask('state') ?? await askProgram(`${this.tab}open`, setup);
    if (!answer) throw new Error('Synod has ended');
    if (answer.ok) {
      Object.assign(this, { recording, setup, commands: [] });
      document.body.classList.toggle('recorded', Boolean(recording));
    }
    return answer;
  }

  async ask(path, lines) {
    if (this.recording) return this.recording.ask(path, lines);
    const answer = await askProgram(this.tab + path, lines);
    if (answer?.status !== 410) return answer;
    // The program has dropped this session to make room for those of other tabs.
    await askProgram(`${this.tab}open`, this.setup);
    await askProgram(`${this.tab}do`, this.commands.join('\n'));
    return askProgram(this.tab + path, lines);
  }
}
