// The cluster right after one step, as the picture of an idea reads it. Nodes are named by their ids, which count from 1.
import { DELIVERY, KIND, RANK, lookOf, lowerBound } from './data.js';
import { events, lostRecords } from './words.js';

const STATUS_NAMES = ['held', 'pending', 'committed', 'aborted'];
const INPUT_NAMES = { [KIND.booted]: 'boot', [KIND.message]: 'message', [KIND.timer]: 'timer', [KIND.request]: 'request', [KIND.crashed]: 'crash', [KIND.ended]: 'crash' };
// A picture looks this many steps back, and draws this many messages.
const MOST_PAST_STEPS = 20000, MOST_FLIGHTS = 150;

export class Moments {
  constructor(film, rows) {
    Object.assign(this, { film, rows });
    const { steps } = film;
    // The steps at which each node shows a state or goes down.
    this.changes = Array.from({ length: film.nodes }, () => []);
    for (let step = 0; step < steps.count; step++) {
      if (steps.view[step] >= 0 || [KIND.crashed, KIND.ended, KIND.restated].includes(steps.kind[step])) this.changes[steps.lane[step]]?.push(step);
    }
  }

  // `at` is true time in nanoseconds. `cuts` are the pairs of nodes between which no message passes.
  at(step) {
    const { film } = this;
    return {
      film, step, algorithm: film.algorithm, settings: film.settings, liars: film.liars, at: film.steps.at[step],
      nodes: this.changes.map((_, lane) => this.node(lane, step)),
      flights: this.flights(step),
      cuts: this.cuts(step),
      past: () => this.past(step),
      toneOf: (epoch) => this.rows.toneOf(epoch),
    };
  }

  // A node that is down has the view and the rows that it had last. If it `hasLostRecords`, its disk may have less.
  // `ahead` is the offset of its clock, in nanoseconds.
  node(lane, step) {
    const { film, rows } = this, changes = this.changes[lane];
    let place = lowerBound(changes.length, (it) => changes[it], step + 1) - 1;
    const viewOf = (it) => (it < 0 ? film.before[lane] : film.steps.view[changes[it]]);
    const isUp = viewOf(place) >= 0, hasLostRecords = !isUp && place >= 0 && !this.keepsDisk(lane, changes[place], step);
    while (place >= 0 && viewOf(place) < 0) place--;
    const [value, role, epoch, rank] = film.views[viewOf(place)] ?? [];
    const cell = ({ now, gone, isLost, number }) => ({ ...now, status: STATUS_NAMES[now?.status], number, gone, isLost });
    const held = rows.at(lane, step).map(({ name, more, slots }) => [name, Object.assign(slots.map((slot) => cell(rows.slots[slot])), { more })]);
    const { twins, mutations, nodes: members } = film.liars, identity = twins[lane - members] ?? lane + 1;
    return {
      id: lane + 1, name: film.lanes[lane], isUp, hasLostRecords, view: film.values[value] ?? null, rows: Object.fromEntries(held),
      role: film.names[role]?.replaceAll('_', ' ') ?? null, epoch: film.names[epoch] ?? null, rank: Object.keys(RANK)[rank ?? 0],
      identity, isLiar: twins.includes(identity) || mutations.some(({ liar }) => liar === identity),
      ahead: 1000 * (film.clocks.findLast(([since, of]) => of === lane && since <= step)?.[2] ?? 0),
    };
  }

  // Says whether a node that went down in the step `since` still has all its records at `step`.
  keepsDisk(lane, since, step) {
    const { steps } = this.film;
    if (steps.kind[since] !== KIND.crashed || lostRecords(this.film, since) > 0) return false;
    for (let later = since; later <= step; later++) if (steps.kind[later] === KIND.wiped && steps.lane[later] === lane) return false;
    return true;
  }

  // A client has the id 0.
  packet(packet) {
    const { packets, names, values, nodes } = this.film;
    const id = (lane) => (lane >= 0 && lane < nodes ? lane + 1 : 0);
    return { from: id(packets.from[packet]), to: id(packets.to[packet]), name: names[packets.name[packet]], value: values[packets.value[packet]], look: lookOf(this.film, packet) };
  }

  // The messages that were sent and have not arrived, with the one that this step handles. `progress` goes from 0 to 1.
  flights(step) {
    const { packets, steps, timeless, gaps } = this.film, found = [];
    const since = gaps.findLast((gap) => gap <= step) ?? -1;
    for (let packet = packets.count - 1; packet >= 0 && found.length < MOST_FLIGHTS; packet--) {
      const start = packets.cause[packet] >= 0 ? packets.cause[packet] : packets.sent[packet], end = packets.end[packet];
      if (start > step || (end >= 0 && end < step) || (start <= since && end !== step)) continue;
      const clock = (it) => (timeless ? it : steps.at[it]);
      const progress = end === step ? 1 : end < 0 ? 0.3 : 0.15 + 0.7 * (clock(step) - clock(start)) / Math.max(1, clock(end) - clock(start));
      const gotThrough = [DELIVERY.arrived, DELIVERY.late].includes(packets.delivery[packet]), isLost = end === step && !gotThrough;
      found.push({ ...this.packet(packet), progress: isLost ? 0.6 : progress, isLost, gotThrough });
    }
    return found;
  }

  cuts(step) {
    const { faults, nodes } = this.film, pairs = [];
    const open = faults.filter((it) => it.isCut && it.start <= step && (step < it.end || it.isOpen));
    const splits = ({ sides, isolates }, one, other) => {
      const [a, b] = [sides.get(one), sides.get(other)];
      return a !== b && (isolates || Boolean(a && b));
    };
    for (let one = 0; one < nodes; one++) {
      for (let other = one + 1; other < nodes; other++) if (open.some((fault) => splits(fault, one, other))) pairs.push([one + 1, other + 1]);
    }
    return pairs;
  }

  // Yields the steps of nodes, from this one backwards, up to a gap in the recording. `kind` is boot, crash, message, timer or request.
  // `events` are pairs of a name and its fields. `sentIn` is the step that sent the message, or -1, and a duplicate has that of its original.
  * past(from) {
    const { film } = this, { steps, packets, values } = film;
    for (let step = from; step >= Math.max(0, from - MOST_PAST_STEPS) && steps.kind[step] !== KIND.gap; step--) {
      const kind = INPUT_NAMES[steps.kind[step]], packet = steps.packet[step];
      if (!kind) continue;
      const sends = () => film.outputs(step).map((it) => this.packet(it));
      yield {
        step, kind, at: steps.at[step], node: steps.lane[step] + 1, view: values[film.views[steps.view[step]]?.[0]] ?? null,
        input: kind === 'boot' || kind === 'crash' ? null : values[steps.detail[step]],
        message: packet < 0 ? null : this.packet(packet), sentIn: packet < 0 ? -1 : packets.cause[packet], isDuplicate: packets.twinOf[packet] >= 0,
        get events() { return events(film, step); },
        get sends() { return sends(); },
      };
    }
  }
}
