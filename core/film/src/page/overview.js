// The whole run on a strip, behind the slider: who led when, who was down, what was cut, and where the picture is.
import { RANK } from './data.js';
import { prepare } from './marks.js';

const LANE = 5, STRIP = 32;
// The slider's thumb does not reach the ends of its track.
const INSET = 8;

export function drawOverview(canvas, film, scale, colors, chosen) {
  const height = Math.min(STRIP * 2, Math.max(STRIP, film.nodes * LANE + 10));
  const pen = prepare(canvas, height);
  const width = canvas.clientWidth - 2 * INSET, lane = (height - 8) / film.nodes;
  const x = (place) => INSET + (place - scale.first) / (scale.last - scale.first) * width;
  for (const fault of film.faults.filter(({ isCut }) => isCut)) {
    pen.fillStyle = colors.bad;
    pen.fillRect(x(scale.places[fault.start]), 1, Math.max(1, x(scale.places[fault.end]) - x(scale.places[fault.start])), 1.5);
  }
  film.lives.forEach((lives, place) => {
    let drawn = -1;
    for (const life of lives) {
      const from = x(scale.places[life.start]), to = x(scale.places[life.end]);
      if (to < drawn + 0.5) continue;
      drawn = to;
      const shades = colors.shades(film.epochs.get(life.epoch) ?? 0);
      const leads = life.rank === RANK.leads;
      pen.fillStyle = !life.isUp ? colors.bad : leads ? shades.strong : shades.soft;
      const thick = life.isUp ? (leads ? lane : lane * 0.6) : 1.5;
      pen.fillRect(from, 4 + place * lane + (lane - thick) / 2, Math.max(1, to - from), Math.max(1, thick - 0.5));
    }
  });
  pen.strokeStyle = colors.ink;
  pen.lineWidth = 1.5;
  pen.strokeRect(Math.max(1, x(scale.from)), 1, Math.max(4, Math.min(x(scale.to), canvas.clientWidth - 1) - Math.max(1, x(scale.from))), height - 2);
  pen.fillStyle = colors.chosen;
  pen.fillRect(x(scale.places[chosen.step]) - 1.5, 0, 3, height);
  if (film.broken_at >= 0) {
    pen.fillStyle = colors.bad;
    pen.font = 'bold 14px system-ui, sans-serif';
    pen.fillText('✗', x(scale.places[film.broken_at]) - 12, height / 2);
  }
}
