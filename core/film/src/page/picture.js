// The space-time picture: a lane for each node and client, time from left to right. It draws only what is in view.
import { DELIVERY, KIND, LOOK, RANK, isTelling, lookOf, lowerBound } from './data.js';
import { Labels, arrow, cross, distance, hatch, prepare, write } from './marks.js';
import { drawSnapshots } from './snapshots.js';
import { FATES, answer, caption, clock, events, lostRecords, plural, request, roleInWords } from './words.js';

const MARGIN = 74, AXIS = 22, FAULT = 17, FAULT_ROWS = 3, BAND = 18, CLIENT = 26, MOST_CLIENTS = 16;
// A picture of less than this width is on a phone.
const NARROW = 480;
// More arrows than these in one view are a grey wall. Then only those of the chosen step are drawn.
const MAX_ARROWS = 500;

export class Picture {
  constructor(film, scale, canvas) {
    Object.assign(this, { film, scale, canvas, arrows: [], rows: this.faultRows(film) });
    const { packets, steps } = film;
    const start = (packet) => (packets.sent[packet] >= 0 ? packets.sent[packet] : packets.end[packet]);
    // Packets by when they left, and how far the ones up to each reach: so one finds those in view without looking at all.
    this.order = Int32Array.from(packets.from.keys()).sort((a, b) => start(a) - start(b));
    this.starts = Int32Array.from(this.order, start);
    this.reach = new Int32Array(this.order.length);
    let farthest = -1;
    this.order.forEach((packet, place) => {
      farthest = Math.max(farthest, packets.end[packet] >= 0 ? packets.end[packet] : steps.count - 1);
      this.reach[place] = farthest;
    });
    this.captioned = new Set(film.captions.map(([step]) => step));
    this.counts = new Map();
    for (let step = 0; step < steps.count; step++) {
      for (const [name] of events(film, step)) this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
    }
  }

  // Faults that last have a row beside each other.
  faultRows({ faults }) {
    const ends = [];
    return faults.map((fault) => {
      let row = ends.findIndex((end) => end <= fault.start);
      if (row < 0) row = ends.length < FAULT_ROWS ? ends.length : FAULT_ROWS - 1;
      ends[row] = Math.max(ends[row] ?? 0, fault.end + 1);
      return row;
    });
  }

  measure() {
    Object.assign(this.scale, { left: MARGIN, width: this.canvas.clientWidth - MARGIN });
  }

  layout() {
    const { nodes, clients } = this.film;
    this.top = AXIS + FAULT * (this.rows.reduce((most, row) => Math.max(most, row + 1), 0)) + 4;
    // The lanes share the first screen, with the selected step if that stands below them. Where it is too low, the page scrolls.
    const isNarrow = this.canvas.clientWidth < NARROW, { lecture } = this.film;
    const height = innerHeight - this.canvas.getBoundingClientRect().top - scrollY - this.top - (isNarrow || lecture ? 150 : 24);
    const least = nodes > 8 ? 30 : isNarrow ? 44 : 52;
    // A lecture leaves clients out instead.
    this.clients = Math.min(MOST_CLIENTS, clients.count, lecture ? Math.max(4, Math.floor((height - nodes * least) / CLIENT)) : Infinity);
    const room = height - this.clients * CLIENT;
    this.lane = Math.max(least, Math.min(lecture ? 120 : 68, Math.floor(room / nodes)));
    return this.top + nodes * this.lane + this.clients * CLIENT + 10;
  }

  y(lane) {
    const { nodes } = this.film;
    if (lane < nodes) return this.top + lane * this.lane + this.lane / 2;
    return this.top + nodes * this.lane + this.film.clients.rows[lane - nodes] * CLIENT + CLIENT / 2;
  }

  isShown(lane) {
    return lane >= 0 && (lane < this.film.nodes || this.film.clients.rows[lane - this.film.nodes] < this.clients);
  }

  draw(colors, chosen) {
    const { film, scale } = this;
    const height = this.layout();
    const pen = this.pen = prepare(this.canvas, height);
    this.colors = colors;
    this.measure();
    this.first = Math.max(0, scale.stepFrom(scale.from) - 1);
    this.last = Math.min(film.steps.count - 1, scale.stepFrom(scale.to) + 1);
    pen.save();
    pen.beginPath();
    pen.rect(MARGIN, 0, scale.width, height);
    pen.clip();
    const labels = this.labels = new Labels(pen, colors);
    film.lives.forEach((_, lane) => labels.keepFree(MARGIN, this.y(lane) - BAND / 2, scale.width, BAND));
    this.drawAxis();
    this.drawFaults(height);
    film.lives.forEach((lives, lane) => this.drawLives(lives, lane));
    film.calls.forEach((calls, place) => { if (this.isShown(film.nodes + place)) this.drawCalls(calls, film.nodes + place); });
    drawSnapshots(this, chosen, BAND);
    const arrows = this.drawArrows(chosen);
    if (this.isCrowded) labels.put('zoom in (+) to see the messages', [[MARGIN + scale.width - 190, this.top + 2]], colors.chosen);
    this.drawSteps(chosen, height);
    this.nameViolation(labels);
    this.drawCaptions(labels, chosen);
    this.nameArrows(labels, arrows, chosen);
    pen.restore();
    this.drawNames(chosen);
    this.canvas.setAttribute('aria-label', this.describe());
  }

  // A picture with many lanes is higher than the window. If the reader is looking at it, the page scrolls to this lane.
  scrollTo(lane) {
    const { top, bottom, height } = this.canvas.getBoundingClientRect();
    if (height < innerHeight * 0.8 || bottom < innerHeight / 2 || !this.isShown(lane)) return;
    const y = top + this.y(lane);
    if (y < innerHeight * 0.2 || y > innerHeight - BAND) scrollBy(0, y - innerHeight / 2);
  }

  // For those who do not see it.
  describe() {
    const { film, clients, arrows } = this;
    const { packets, steps, nodes } = film;
    const missing = arrows.filter(({ packet }) => ![DELIVERY.arrived, DELIVERY.late].includes(packets.delivery[packet])).length;
    const when = (step) => (film.timeless ? `step ${steps.number[step]}` : clock(steps.at[step]));
    return `From ${when(this.first)} to ${when(this.last)}: ${plural(film.node_count ?? nodes, 'node')}, ${plural(clients, 'client')}, `
      + `${plural(arrows.length, 'message')}, ${missing} of which did not arrive. The transcript says the same in words.`;
  }

  drawAxis() {
    const { pen, scale, colors, film } = this;
    let last = -Infinity;
    for (let x = MARGIN + 4; x < MARGIN + scale.width - 50; x += 12) {
      const step = Math.min(film.steps.count - 1, scale.stepFrom(scale.placeAt(x)));
      const at = step < 0 ? x : scale.x(step);
      if (step < 0 || at - last < 110 || at < MARGIN) continue;
      last = at;
      pen.fillStyle = colors.soft;
      pen.fillRect(at, AXIS - 6, 1, 6);
      pen.fillStyle = colors.quiet;
      // A counterexample has an order, and no times.
      pen.fillText(film.timeless ? `step ${film.steps.number[step]}` : clock(film.steps.at[step]), at + 3, 9);
    }
  }

  drawFaults(height) {
    const { pen, scale, colors, film } = this;
    const bottom = this.top + film.nodes * this.lane;
    film.faults.forEach((fault, place) => {
      if (fault.start > this.last || fault.end < this.first) return;
      const x = scale.x(fault.start), y = AXIS + this.rows[place] * FAULT;
      const width = Math.max(2, (fault.isOpen ? MARGIN + scale.width : scale.x(fault.end)) - x);
      if (fault.isCut) {
        pen.fillStyle = colors.soft;
        pen.globalAlpha = 0.35;
        pen.fillRect(x, y + FAULT, width, bottom - y - FAULT);
        pen.globalAlpha = 1;
        for (const [lane, side] of fault.sides) {
          const top = this.y(lane) - this.lane / 2;
          if (side !== 'side A') hatch(pen, colors.soft, Math.max(x, MARGIN), top, Math.min(x + width, MARGIN + scale.width) - Math.max(x, MARGIN), this.lane, 9);
          this.labels.put(side, [[Math.max(x, MARGIN) + 4, top + this.lane - 9]], colors.bad);
        }
        pen.fillStyle = colors.bad;
        pen.fillRect(x, y + FAULT - 3, width, 2);
        this.drawWalls(fault, Math.max(x, MARGIN), Math.min(x + width, MARGIN + scale.width));
      } else {
        pen.fillStyle = colors.quiet;
        pen.fillRect(x, y, 1, height - y);
      }
      this.labels.put(fault.text, [[Math.max(x, MARGIN) + 4, y + FAULT / 2 - 2]], fault.isCut ? colors.bad : colors.ink);
    });
  }

  // A thick line between neighbouring lanes that a partition has on different sides.
  drawWalls({ sides, isolates }, from, to) {
    const { pen, colors, film } = this;
    // A node that is on neither of two sides bridges them.
    const isApart = (lane) => sides.get(lane) !== sides.get(lane + 1) && [lane, lane + 1].every((it) => sides.has(it) || isolates);
    pen.fillStyle = colors.bad;
    for (let lane = 0; lane + 1 < film.nodes; lane++) {
      if (isApart(lane)) pen.fillRect(from, this.y(lane) + this.lane / 2 - 1.5, to - from, 3);
    }
  }

  // A band says role and epoch: the more a role is worth, the fuller the band.
  drawLives(lives, lane) {
    const { pen, scale, colors, film } = this;
    const y = this.y(lane) - BAND / 2, right = MARGIN + scale.width;
    const from = Math.max(0, lowerBound(lives.length, (place) => lives[place].end, this.first));
    let drawn = -1;
    for (let place = from; place < lives.length && lives[place].start <= this.last; place++) {
      const life = lives[place];
      const isLast = place === lives.length - 1;
      const x = Math.max(scale.x(life.start), MARGIN), end = isLast ? right : Math.min(scale.x(life.end), right);
      // What is smaller than a pixel and falls upon another is that pixel.
      if (end <= x || end < drawn + 0.7) continue;
      drawn = end;
      if (!life.isUp) {
        pen.strokeStyle = colors.bad;
        pen.lineWidth = 1.5;
        pen.setLineDash([2, 5]);
        pen.beginPath();
        pen.moveTo(x, y + BAND / 2);
        pen.lineTo(end, y + BAND / 2);
        pen.stroke();
        pen.setLineDash([]);
        if (end - x > 50) write(pen, colors.bad, colors.paper, 'down', x + 14, y + BAND / 2);
        continue;
      }
      this.drawLife(life, x, y, end - x, film);
    }
  }

  drawLife(life, x, y, width, film) {
    const { pen, colors } = this;
    const shades = colors.shades(film.epochs.get(life.epoch) ?? 0);
    const isLeading = life.rank === RANK.leads, isTrying = life.rank === RANK.tries;
    pen.fillStyle = isLeading ? shades.strong : shades.soft;
    pen.fillRect(x, y, width, BAND);
    if (isTrying) hatch(pen, shades.strong, x, y, width, BAND, 6);
    pen.fillStyle = shades.strong;
    pen.fillRect(x, y, 2, BAND);
    if (life.rank === RANK.waits) this.frame(x, y, width);
    const text = roleInWords(film, life.role, life.epoch);
    if (!text || width < 24) return;
    pen.save();
    pen.beginPath();
    pen.rect(x, y, width - 2, BAND);
    pen.clip();
    if (isLeading) pen.font = 'bold 12px system-ui, sans-serif';
    if (isTrying) {
      write(pen, shades.onSoft, shades.soft, text, x + 8, y + BAND / 2 + 0.5);
    } else {
      pen.fillStyle = isLeading ? shades.onStrong : shades.onSoft;
      pen.fillText(text, x + 8, y + BAND / 2 + 0.5);
    }
    pen.restore();
  }

  // Around a node that can do nothing until another one speaks.
  frame(x, y, width) {
    const { pen, colors } = this;
    pen.strokeStyle = colors.bad;
    pen.lineWidth = 2;
    pen.setLineDash([5, 3]);
    pen.strokeRect(x + 1, y, Math.max(1, width - 2), BAND);
    pen.setLineDash([]);
  }

  drawCalls(calls, lane) {
    const { pen, scale, colors, film } = this;
    const y = this.y(lane);
    const from = Math.max(0, lowerBound(calls.length, (place) => calls[place].end, this.first));
    let drawn = -1;
    for (let place = from; place < calls.length && calls[place].start <= this.last; place++) {
      const call = calls[place];
      const x = Math.max(scale.x(call.start), MARGIN), end = Math.min(scale.x(call.end), MARGIN + scale.width);
      if (end < drawn + 2) continue;
      drawn = end;
      const isAnswered = call.outcome === 'answered';
      pen.strokeStyle = isAnswered ? colors.quiet : colors.bad;
      pen.lineWidth = 1;
      pen.setLineDash(isAnswered ? [] : [4, 3]);
      pen.strokeRect(x, y - 9, Math.max(3, end - x), 18);
      pen.setLineDash([]);
      if (end - x < 30) continue;
      const heard = call.answer < 0 ? 'no answer yet' : answer(film, call.answer, 60);
      const said = { answered: heard, open: heard, 'given up': 'no answer: gives up' }[call.outcome] ?? 'not recorded';
      this.writeCall(request(film, call.request, 80), `→ ${said}`, x + 5, y + 0.5, end - x - 9);
    }
  }

  // The answer says more than the end of a long request.
  writeCall(whole, answer, x, y, width) {
    const { pen, colors } = this;
    const taken = Math.min(pen.measureText(`${answer} `).width, width * 0.6);
    const most = width - taken;
    let asked = whole;
    if (pen.measureText(asked).width > most) {
      const letters = Math.floor(asked.length * most / pen.measureText(asked).width) - 1;
      asked = letters > 2 ? `${asked.slice(0, letters)}…` : '';
    }
    pen.save();
    pen.beginPath();
    pen.rect(x, y - 9, width + 2, 18);
    pen.clip();
    pen.fillStyle = colors.ink;
    pen.fillText(`${asked} ${answer}`.trim(), x, y);
    this.labels.keepFree(x, y - 7, Math.min(width, pen.measureText(`${asked} ${answer}`).width), 14);
    pen.restore();
  }

  // The packets that are in view, and where.
  visible(chosen) {
    const { packets } = this.film;
    const found = [];
    for (let place = lowerBound(this.reach.length, (it) => this.reach[it], this.first); place < this.order.length && this.starts[place] <= this.last; place++) {
      const packet = this.order[place];
      if ((packets.end[packet] >= this.first || packets.end[packet] < 0) && packets.from[packet] !== packets.to[packet]) found.push(packet);
    }
    this.isCrowded = found.length > MAX_ARROWS;
    if (!this.isCrowded) return found;
    return found.filter((packet) => packet === chosen.packet || [packets.cause[packet], packets.end[packet]].includes(chosen.step));
  }

  drawArrows(chosen) {
    const { film, scale } = this;
    const { packets } = film;
    this.arrows = [];
    for (const packet of this.visible(chosen)) {
      const from = packets.from[packet], to = packets.to[packet];
      if (!this.isShown(to) || (from >= 0 && !this.isShown(from))) continue;
      const delivery = packets.delivery[packet], isChosen = packet === chosen.packet;
      const isNear = [packets.cause[packet], packets.sent[packet], packets.end[packet]].includes(chosen.step);
      // Where the sender is not known, a stub leads to the receiver.
      const isStub = from < 0 || packets.sent[packet] < 0;
      const down = isStub ? 1 : Math.sign(this.y(to) - this.y(from));
      const y2 = this.y(to) - down * BAND / 2, y1 = isStub ? y2 - 22 : this.y(from) + down * BAND / 2;
      let x2 = packets.end[packet] < 0 ? 0 : scale.x(packets.end[packet]);
      const look = lookOf(film, packet), isKept = film.kept.has(packets.end[packet]);
      // For a snapshot, a message belongs to the step that sent it, also if it waited for the disk until after the line.
      const x1 = isStub ? x2 - 12 : scale.x(film.snapshots.length && packets.cause[packet] >= 0 ? packets.cause[packet] : packets.sent[packet]);
      // What is lost is lost at once, and its arrow leans all the same.
      if (delivery !== DELIVERY.arrived && delivery !== DELIVERY.late) x2 = Math.max(x2, x1 + 26);
      if (x1 > scale.left + scale.width || x2 < scale.left) continue;
      const gap = to < film.nodes ? this.lane - BAND : CLIENT - BAND;
      const line = arrow(this.pen, this.colors, { x1, y1, x2, y2, gap, delivery, isChosen, isNear, isPale: chosen.packet >= 0 && !isChosen && !isNear, look, isKept });
      this.arrows.push({ packet, line, isNear: isNear || isChosen || isKept, look, isKept });
    }
    return this.arrows;
  }

  nameArrows(labels, arrows, chosen) {
    const { packets, names } = this.film;
    const rank = ({ packet, isNear }) => (packet === chosen.packet ? 0 : isNear ? 1 : packets.delivery[packet] !== DELIVERY.arrived ? 2 : 3);
    const sorted = arrows.length > 400 ? arrows.filter((it) => rank(it) < 3) : [...arrows].sort((a, b) => rank(a) - rank(b));
    for (const it of sorted.slice(0, 250)) {
      if (it.look === LOOK.faint && it.packet !== chosen.packet) continue;
      const [x1, y1, x2, y2] = it.line, delivery = packets.delivery[it.packet];
      // An arrow that stops short does not show whom it was for.
      const to = [DELIVERY.lost, DELIVERY.cutOff].includes(delivery) ? ` to ${this.film.lanes[packets.to[it.packet]]}` : '';
      const text = [names[packets.name[it.packet]] + to, FATES[delivery], packets.twinOf[it.packet] >= 0 ? 'duplicate' : '', it.isKept ? 'in flight' : ''].filter(Boolean).join(', ');
      const at = (part) => [x1 + (x2 - x1) * part + 5, y1 + (y2 - y1) * part];
      const usual = it.isKept ? this.colors.kept : it.look === LOOK.marker ? this.colors.snapshot : this.colors.quiet;
      labels.put(text, [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8].map(at), [DELIVERY.lost, DELIVERY.cutOff, DELIVERY.down].includes(delivery) ? this.colors.bad : usual);
    }
  }

  drawSteps(chosen, height) {
    const { pen, film, scale, colors } = this;
    const { steps } = film;
    const dense = this.last - this.first > 6000;
    const drawn = new Map();
    for (let step = this.first; step <= this.last; step++) {
      const lane = steps.lane[step], kind = steps.kind[step], x = scale.x(step);
      if (kind === KIND.gap) this.drawGap(step, height);
      if (lane < 0 || lane >= film.nodes || !isTelling(film, step)) continue;
      const y = this.y(lane);
      if (kind === KIND.crashed || kind === KIND.ended) {
        cross(pen, colors.bad, x, y, 7);
      } else if (kind === KIND.booted) {
        pen.fillStyle = colors.ink;
        pen.beginPath();
        pen.moveTo(x, y - 7);
        pen.lineTo(x + 7, y + 6);
        pen.lineTo(x - 7, y + 6);
        pen.fill();
      } else if (!dense && drawn.get(lane) !== Math.round(x)) {
        drawn.set(lane, Math.round(x));
        pen.fillStyle = colors.ink;
        pen.beginPath();
        pen.arc(x, y + BAND / 2, 2.2, 0, 7);
        pen.fill();
      }
    }
    if (chosen.step < 0) return;
    const x = scale.x(chosen.step), lane = steps.lane[chosen.step];
    pen.fillStyle = colors.chosen;
    pen.fillRect(x - 1, AXIS - 4, 2, height);
    if (!this.isShown(lane)) return;
    pen.strokeStyle = colors.chosen;
    pen.lineWidth = 3;
    pen.strokeRect(x - 7, this.y(lane) - BAND / 2 - 2, 14, BAND + 4);
  }

  drawGap(step, height) {
    const { pen, scale, colors, film } = this;
    const width = Math.max(2, Math.min(16, scale.x(step + 1) - scale.x(step - 1))), x = scale.x(step) - width / 2;
    pen.fillStyle = colors.paper;
    pen.fillRect(x, this.top, width, height);
    hatch(pen, colors.quiet, x, this.top, width, height - this.top, 5);
    this.labels.put(`${plural(film.steps.detail[step], 'step')} not recorded`, [[x + 20, this.top + 4], [x + 20, this.top + 18]]);
  }

  // At the step that broke a property stands which one, also while another step is chosen.
  nameViolation(labels) {
    const { violation, broken_at: step } = this.film;
    if (!violation || step < this.first || step > this.last || step < 0) return;
    const text = `✗ ${violation.property}`, x = this.scale.x(step), left = x - this.pen.measureText(text).width - 8;
    labels.put(text, [[left < MARGIN ? x + 6 : left, this.top + 4]], this.colors.bad);
  }

  // What the nodes noted: the rarest has the first choice of a place.
  drawCaptions(labels, chosen) {
    const { film, scale } = this;
    const found = [];
    if (this.last - this.first > 6000) return;
    for (let step = this.first; step <= this.last; step++) {
      const lane = film.steps.lane[step];
      if (lane < 0 || lane >= film.nodes) continue;
      // What a crash took is often what went wrong.
      const lost = film.steps.kind[step] === KIND.crashed ? lostRecords(film, step) : 0;
      if (lost) found.push({ count: 0, step, lane, text: `${plural(lost, 'record')} lost` });
      // A class is shown only the steps that are worth a word.
      if (film.lecture && !this.captioned.has(step)) continue;
      for (const event of events(film, step)) {
        const count = step === chosen.step ? 0 : this.counts.get(event[0]);
        found.push({ count, step, lane, text: film.spec ? event[0] : caption(event) });
      }
    }
    // What is noted all the time is no news. A short run has room for all of it, and what led to a violation may be noted often.
    const usual = Math.max(12, film.telling.length / 12);
    found.sort((a, b) => a.count - b.count || a.step - b.step);
    for (const { count, step, lane, text } of found.slice(0, 200)) {
      if (count > usual) continue;
      const x = scale.x(step) + 4, y = this.y(lane);
      labels.put(text, [[x, y - BAND / 2 - 8], [x, y + BAND / 2 + 9]]);
    }
  }

  drawNames(chosen) {
    const { pen, film, colors } = this, rows = new Set();
    for (let lane = 0; lane < film.lanes.length; lane++) {
      const isHere = lane === film.steps.lane[chosen.step];
      const [first, last] = film.clients.seen[lane - film.nodes] ?? [0, Infinity];
      // Of the clients who share a row, the one who is there.
      if (!this.isShown(lane) || (lane >= film.nodes && (first > this.last || last < this.first))) continue;
      if (lane >= film.nodes && rows.has(this.y(lane)) && !isHere) continue;
      rows.add(this.y(lane));
      pen.clearRect(0, this.y(lane) - 9, MARGIN - 1, 18);
      pen.font = `${isHere ? 'bold ' : ''}13px system-ui, sans-serif`;
      pen.fillStyle = colors.ink;
      pen.fillText(`${isHere ? '▸ ' : ''}${film.lanes[lane]}${lane < film.nodes || film.lanes[lane].length > 3 ? '' : ' client'}`, 4, this.y(lane));
    }
  }

  // What is under the pointer: a packet within `reach`, or else the step of that lane which is nearest.
  find(x, y, reach) {
    const near = this.arrows.map(({ packet, line }) => ({ packet, far: distance(line, x, y) })).filter(({ far }) => far < reach);
    const isOnBand = (lane) => Math.abs(this.y(lane) - y) < (lane < this.film.nodes ? BAND / 2 : CLIENT / 2);
    const { first, last, film } = this;
    const isThere = (lane) => lane < film.nodes || (film.clients.seen[lane - film.nodes][0] <= last && film.clients.seen[lane - film.nodes][1] >= first);
    const lanes = Array.from(film.lanes.keys()).filter((lane) => this.isShown(lane) && isThere(lane));
    const lane = lanes.find(isOnBand) ?? -1;
    if (near.length && lane < 0) return { packet: near.sort((a, b) => a.far - b.far)[0].packet };
    const there = lane < 0 ? lanes.find((it) => Math.abs(this.y(it) - y) < this.lane / 2) ?? -1 : lane;
    return there < 0 ? null : { lane: there, place: this.scale.placeAt(x + 3) };
  }
}
