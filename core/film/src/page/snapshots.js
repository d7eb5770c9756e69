// Snapshots of the whole system: a line that crosses each lane where that node records its state. `core/film/src/snapshots.rs` finds them.
import { write } from './marks.js';

// A node records before it handles the message of the same step, so the line passes a little to the left of that step.
const BEFORE_STEP = 7;

// Draws the lines that are in view. A line is full as far as it has come at the chosen step, and dotted from there on.
export function drawSnapshots(picture, chosen, band) {
  const { film, scale, pen, colors, labels } = picture;
  const inView = film.snapshots.filter(({ first, last }) => first <= picture.last && last >= picture.first);
  for (const { name, states } of inView) {
    const points = states.map(([lane, step]) => ({ x: scale.x(step) - BEFORE_STEP, y: picture.y(lane), isPast: step <= chosen.step }));
    const reach = band / 2 + 6;
    const stroke = (isPast, path) => {
      pen.strokeStyle = colors.snapshot;
      pen.lineWidth = isPast && inView.length < 12 ? 4 : 1.5;
      pen.setLineDash(isPast ? [] : [2, 4]);
      pen.beginPath();
      path();
      pen.stroke();
      pen.setLineDash([]);
    };
    points.forEach(({ x, y, isPast }, place) => {
      stroke(isPast, () => { pen.moveTo(x, y - reach); pen.lineTo(x, y + reach); });
      const next = points[place + 1];
      if (!next) return;
      const middle = (y + next.y) / 2;
      stroke(isPast && next.isPast, () => {
        pen.moveTo(x, y + reach);
        pen.bezierCurveTo(x, middle, next.x, middle, next.x, next.y - reach);
      });
    });
    if (!points.length || inView.length >= 12) continue;
    pen.save();
    pen.font = 'bold 14px system-ui, sans-serif';
    const width = pen.measureText(name).width, x = points[0].x - width / 2, y = points[0].y - reach - 9;
    write(pen, colors.snapshot, colors.paper, name, x, y);
    labels.keepFree(x, y - 8, width, 16);
    pen.restore();
  }
}
