// The sharded store: the controller's group above the groups that hold shards, and the shards that move between them.
import { WIDTH, clipped, onRing } from '../pen.js';
import { event } from '../words.js';
import { drawNodeTable, oncePerMoment, plainCell, rowTexts } from './table.js';

const MOST_DRAWN_SHARDS = 12;

// Each group has a box, and is represented by the server that has committed most. Group 0 stores the configurations.
const shardGroups = oncePerMoment(({ nodes, settings }) => {
  const numbers = settings?.group_sizes.flatMap((size, group) => Array(size).fill(group));
  const members = [...Map.groupBy(nodes, (node) => numbers?.[node.id - 1] ?? node.view?.group ?? 0)].sort(([one], [other]) => one - other);
  const count = Math.max(1, members.length - 1), rows = Math.ceil(count / 4), across = Math.ceil(count / rows), top = rows > 1 ? 116 : 176;
  const [width, height] = [Math.min(240, WIDTH / across), (338 - top) / rows];
  const groups = members.map(([number, servers], place) => {
    const [ahead] = servers.toSorted((one, other) => (other.view?.commit_index ?? 0) - (one.view?.commit_index ?? 0));
    const corner = [(WIDTH - across * width) / 2 + ((place - 1) % across) * width + 4, top + Math.floor((place - 1) / across) * height];
    const box = place ? { corner, size: [width - 8, height - 6] } : { corner: [140, 4], size: [200, top - (rows > 1 ? 12 : 42)] };
    return { number, servers, ahead, ...box };
  });
  const [current, next] = ['current', 'next'].map((row) => new Map(rowTexts(groups[0].ahead, row).map((text) => text.match(/\d+/g).map(Number))));
  return { groups, current, next, moving: [...next.keys()].filter((shard) => next.get(shard) !== current.get(shard)) };
});

function shardRadius(moment) {
  const fits = ({ servers, size }) => Math.min(size[0], size[1] - 20) / (servers.length > 1 ? 3.4 + 0.55 * servers.length : 3);
  return Math.min(27, ...shardGroups(moment).groups.map(fits));
}

function shardPlaces(moment) {
  const places = [], radius = shardRadius(moment);
  for (const { servers, corner: [x, y], size: [width, height] } of shardGroups(moment).groups) {
    servers.forEach(({ id }, place, { length }) => {
      const [across, down] = length > 1 ? onRing([0, 0], 1, place / length) : [0, 0];
      places[id - 1] = [x + width / 2 + across * (width / 2 - radius - 8), y + 12 + height / 2 + down * (height / 2 - radius - 14)];
    });
  }
  return places;
}

// A view has a bit for each shard, and JSON keeps 53 of them.
const hasShardBit = (bits, shard) => Math.floor((bits ?? 0) / 2 ** shard) % 2 === 1;

function shardMoves(moment) {
  const { current, next, moving } = shardGroups(moment), said = (shard) => `shard ${shard} from g${current.get(shard)} to g${next.get(shard)}`;
  if (!moving.length) return 'No shard moves. A join, a leave or a move changes that.';
  return `Next configuration: ${said(moving[0])}${moving.length > 1 ? `, and ${moving.length - 1} more` : ''}.`;
}

function drawShardTable(pen, moment) {
  const { groups, current, next, moving } = shardGroups(moment), all = moment.settings?.shards ?? current.size;
  const shards = Array.from({ length: Math.min(MOST_DRAWN_SHARDS, all) }, (_, shard) => shard);
  const owner = (shard) => (current.has(shard) ? plainCell(`g${current.get(shard)}`, 'ink') : []);
  const held = ({ number, ahead: { view } }) => ({ label: `g${number}`, cells: shards.map((shard) => {
    if (hasShardBit(view?.frozen, shard)) return [{ text: 'F', status: 'pending', tone: number - 1 }];
    return hasShardBit(view?.serving, shard) ? [{ text: shard, status: 'committed', tone: number - 1 }] : [];
  }) });
  const target = { label: 'next', cells: shards.map((shard) => (moving.includes(shard) ? plainCell(`g${next.get(shard)}`, 'chosen') : [])) };
  drawNodeTable(pen, {
    title: `${all > shards.length ? `The first ${shards.length} shards` : 'Shards'}. Filled: the group serves it. F: frozen for a move.`, left: 56, columns: shards.map(() => ({})),
    lines: [{ label: 'owner', cells: shards.map(owner) }, target, ...groups.slice(1).map(held)], notes: [shardMoves(moment)],
  });
}

export const SHARDED_IDEAS = {
  sharded: {
    timers: /Election|Retry/,
    places: shardPlaces,
    radius: shardRadius,
    links(moment) {
      const { groups } = shardGroups(moment), leader = ({ servers }) => (servers.find((node) => node.isUp && node.view.role === 'leader') ?? servers[0]).id;
      const within = groups.flatMap(({ servers }) => servers.flatMap((one, place) => servers.slice(place + 1).map((other) => [one.id, other.id])));
      return [...within, ...groups.slice(1, groups.length > 5 ? 1 : 5).map((group) => [leader(groups[0]), leader(group)])];
    },
    node: ({ view }) => ({ tone: view?.group ? view.group - 1 : 'quiet', inner: view?.role === 'leader' ? 'leads' : null, note: null }),
    message({ from, to, value }) {
      if (!from || !to) return {};
      const stamped = value.Order ?? value.Report;
      return stamped ? { label: `${event(stamped.body)[0].toLowerCase()}: shard ${stamped.shard}`, tone: 'snapshot' } : { isFaint: true };
    },
    scene(pen, moment) {
      const { groups, current, next, moving } = shardGroups(moment), byNumber = (number) => groups.find((group) => group.number === number);
      for (const { number, corner, size } of groups) {
        pen.box(corner, size, { tone: number ? number - 1 : 'quiet', round: 10, width: 1 });
        pen.text([corner[0] + 7, corner[1] + 12], number ? `g${number}` : 'controller', { anchor: 'start', size: 14, isBold: true, tone: number ? number - 1 : 'quiet' });
      }
      [...Map.groupBy(moving, (shard) => `${current.get(shard)} ${next.get(shard)}`).values()].slice(0, 3).forEach((shards, place) => {
        const [from, to] = [current, next].map((owners) => byNumber(owners.get(shards[0]))).map((it) => it && [it.corner[0] + it.size[0] / 2, it.corner[1]]);
        if (!from || !to) return;
        const [x, y] = pen.arrow(from, to, { tone: 'chosen', width: 2.5, bend: (from[0] < to[0] ? -1 : 1) * 14 });
        if (!place && groups.length <= 5) pen.text([x, y - 11], clipped(`shard ${shards.join(', ')}`, 28), { tone: 'chosen', size: 14, isBold: true });
      });
    },
    describe: shardMoves,
    panel: drawShardTable,
  },
};
