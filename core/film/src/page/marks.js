// The marks that the picture is made of. Each has a shape or a word of its own, so that nothing is said by colour alone.
import { DELIVERY, LOOK } from './data.js';

// Hues that people tell apart, also those who see few colours; red is for what went wrong.
const HUES = [205, 32, 155, 315, 255, 60, 185, 285];

export function theme() {
  const style = getComputedStyle(document.documentElement);
  const color = (name) => style.getPropertyValue(`--${name}`).trim();
  const isDark = matchMedia('(prefers-color-scheme: dark)').matches;
  const shades = (place) => {
    // Yellow, green and cyan look brighter than the others, and must be darker to stand out from white.
    const hue = HUES[place % HUES.length], lightness = hue >= 60 && hue <= 185 ? 25 : 32;
    return isDark
      ? { strong: `hsl(${hue} 65% 68%)`, soft: `hsl(${hue} 32% 27%)`, onStrong: '#111', onSoft: '#f0f0f0' }
      : { strong: `hsl(${hue} 75% ${lightness}%)`, soft: `hsl(${hue} 65% 87%)`, onStrong: '#fff', onSoft: '#1b1b1b' };
  };
  return { ink: color('ink'), paper: color('paper'), soft: color('soft'), quiet: color('quiet'), bad: color('bad'), chosen: color('chosen'), snapshot: color('snapshot'), kept: color('kept'), shades };
}

export function prepare(canvas, height) {
  const ratio = devicePixelRatio || 1, width = canvas.clientWidth;
  const [across, down] = [Math.round(width * ratio), Math.round(height * ratio)];
  // A canvas that gets a size is reset, even if it had the same.
  if (canvas.width !== across || canvas.height !== down) {
    [canvas.width, canvas.height] = [across, down];
    canvas.style.height = `${height}px`;
  }
  const pen = canvas.getContext('2d');
  pen.setTransform(ratio, 0, 0, ratio, 0, 0);
  pen.clearRect(0, 0, width, height);
  pen.font = '12px system-ui, sans-serif';
  pen.textBaseline = 'middle';
  return pen;
}

// Slanted lines within a box.
export function hatch(pen, color, x, y, width, height, gap = 7) {
  pen.save();
  pen.beginPath();
  pen.rect(x, y, width, height);
  pen.clip();
  pen.strokeStyle = color;
  pen.lineWidth = 1;
  pen.beginPath();
  for (let at = Math.floor((x - height) / gap) * gap; at < x + width; at += gap) {
    pen.moveTo(at, y + height);
    pen.lineTo(at + height, y);
  }
  pen.stroke();
  pen.restore();
}

// Text that can be read on top of lines.
export function write(pen, color, paper, text, x, y) {
  pen.strokeStyle = paper;
  pen.lineWidth = 3.5;
  pen.lineJoin = 'round';
  pen.strokeText(text, x, y);
  pen.fillStyle = color;
  pen.fillText(text, x, y);
}

export function cross(pen, color, x, y, size = 5) {
  pen.strokeStyle = color;
  pen.lineWidth = 2.2;
  pen.beginPath();
  pen.moveTo(x - size, y - size);
  pen.lineTo(x + size, y + size);
  pen.moveTo(x + size, y - size);
  pen.lineTo(x - size, y + size);
  pen.stroke();
}

const STOPS = { [DELIVERY.lost]: 0.7, [DELIVERY.cutOff]: 0.6, [DELIVERY.underway]: 0.8 };

// A message, from where it left to where it ended. Returns the line that was drawn, for the mouse and for labels.
export function arrow(pen, colors, { x1, y1, x2, y2, gap, delivery, isChosen, isNear, isPale, look, isKept }) {
  // It stops in the gap before its receiver. A share of the whole way may be the band of a node that has no part in it.
  const part = 1 - (1 - (STOPS[delivery] ?? 1)) * Math.min(1, gap / Math.abs(y2 - y1));
  const [endX, endY] = [x1 + (x2 - x1) * part, y1 + (y2 - y1) * part];
  const isArrived = delivery === DELIVERY.arrived || delivery === DELIVERY.late;
  const usual = isKept ? colors.kept : look === LOOK.marker ? colors.snapshot : isNear ? colors.ink : colors.quiet;
  const color = isChosen ? colors.chosen : isArrived || delivery === DELIVERY.underway ? usual : colors.bad;
  pen.globalAlpha = look === LOOK.faint && !isChosen ? 0.15 : isPale ? 0.3 : 1;
  pen.strokeStyle = pen.fillStyle = color;
  pen.lineWidth = isChosen || isKept ? 3 : isNear ? 2.2 : 1;
  pen.setLineDash(isArrived && delivery !== DELIVERY.late ? [] : [6, 4]);
  pen.beginPath();
  pen.moveTo(x1, y1);
  pen.lineTo(endX, endY);
  pen.stroke();
  pen.setLineDash([]);
  const angle = Math.atan2(endY - y1, endX - x1);
  if (delivery === DELIVERY.lost || delivery === DELIVERY.down) {
    cross(pen, color, endX, endY, 4.5);
  } else if (delivery === DELIVERY.cutOff) {
    pen.lineWidth = 2.2;
    for (const back of [0, 5]) {
      const [x, y] = [endX - back * Math.cos(angle), endY - back * Math.sin(angle)];
      pen.beginPath();
      pen.moveTo(x - 7 * Math.sin(angle), y + 7 * Math.cos(angle));
      pen.lineTo(x + 7 * Math.sin(angle), y - 7 * Math.cos(angle));
      pen.stroke();
    }
  } else {
    const size = isChosen ? 11 : 8;
    pen.beginPath();
    pen.moveTo(endX, endY);
    pen.lineTo(endX - size * Math.cos(angle - 0.35), endY - size * Math.sin(angle - 0.35));
    pen.lineTo(endX - size * Math.cos(angle + 0.35), endY - size * Math.sin(angle + 0.35));
    pen.closePath();
    if (delivery === DELIVERY.underway) pen.stroke(); else pen.fill();
  }
  pen.globalAlpha = 1;
  return [x1, y1, endX, endY];
}

// Words that must not cover each other. The first come are the first served.
export class Labels {
  constructor(pen, colors) {
    Object.assign(this, { pen, colors, taken: [] });
  }

  keepFree(x, y, width, height) {
    this.taken.push([x, y, x + width, y + height]);
  }

  // Tries several places for a text; says whether there was room.
  put(text, places, color = this.colors.ink) {
    const width = this.pen.measureText(text).width;
    for (const [x, y] of places) {
      const box = [x - 3, y - 7, x + width + 6, y + 7];
      const isFree = !this.taken.some(([left, top, right, bottom]) => box[0] < right && left < box[2] && box[1] < bottom && top < box[3]);
      if (!isFree) continue;
      this.taken.push(box);
      write(this.pen, color, this.colors.paper, text, x, y);
      return true;
    }
    return false;
  }
}

export function distance([x1, y1, x2, y2], x, y) {
  const [dx, dy] = [x2 - x1, y2 - y1];
  const along = Math.max(0, Math.min(1, ((x - x1) * dx + (y - y1) * dy) / (dx * dx + dy * dy || 1)));
  return Math.hypot(x - x1 - along * dx, y - y1 - along * dy);
}
