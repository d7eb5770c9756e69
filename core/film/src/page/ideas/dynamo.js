// Dynamo: the ring as one key sees it, with the key's homes, the stand-ins that keep hints for them, and its versions.
import { onRing } from '../pen.js';
import { event, spaced } from '../words.js';
import { drawNodeTable, keyLetter, oncePerMoment, plainCell, rowTexts } from './table.js';

const DYNAMO_CENTRE = [240, 176], DYNAMO_RING = 112;

// This is `hash` of subjects/quorum/hashing for a list of integers. No step records the ring, so the picture computes it as the servers do.
function dynamoHash(...integers) {
  const wrap = (number) => BigInt.asUintN(64, number);
  const mix = (seed) => {
    let x = wrap(seed + 0x9e3779b97f4a7c15n);
    x = wrap((x ^ (x >> 30n)) * 0xbf58476d1ce4e5b9n);
    x = wrap((x ^ (x >> 27n)) * 0x94d049bb133111ebn);
    return x ^ (x >> 31n);
  };
  let [turn, other] = [mix(0n), mix(wrap(-1n))];
  for (const word of integers) [turn, other] = [other, wrap((wrap((turn << 26n) | (turn >> 38n)) ^ BigInt(word)) * 0xf1357aea2e62a9c5n)];
  return mix(mix(turn) ^ other);
}

const preferenceLists = new Map();

// The servers in the order in which a walk from the key meets their first virtual node.
function preferenceList(key, { members, points }) {
  const name = `${key} ${points} ${members}`;
  if (!preferenceLists.has(name)) {
    const start = dynamoHash(key), away = (id, nth) => BigInt.asUintN(64, dynamoHash(id, nth) - start);
    const nearest = members.map((id) => [id, Array.from({ length: points }, (_, nth) => away(id, nth)).reduce((one, other) => (one < other ? one : other))]);
    preferenceLists.set(name, nearest.sort((one, other) => Number(one[1] - other[1])).map(([id]) => id));
  }
  return preferenceLists.get(name);
}

// The picture follows the least key that a server has, so that the nodes rarely change places.
const followedDynamoKey = oncePerMoment(({ nodes, settings }) => {
  const texts = (node) => [...rowTexts(node, 'home of'), ...rowTexts(node, 'hints')], nameIn = (text) => text.split(/[= ]/)[0];
  const keys = nodes.flatMap(texts).map(nameIn).map((name) => (name[0] === 'k' ? Number(name.slice(1)) : 'xyz'.indexOf(name)));
  const key = keys.length ? Math.min(...keys) : 0, name = keyLetter(key), listed = settings ? preferenceList(key, settings) : [];
  const order = [...new Set([...listed, ...nodes.map((node) => node.id)])].filter((id) => id <= nodes.length);
  const held = nodes.map((node) => {
    const own = texts(node).filter((text) => nameIn(text) === name).map((text) => text.split(' for '));
    return { versions: own.map(([version]) => version), hintFor: own[0]?.[1]?.split(' ').map((home) => Number(home.slice(1))) ?? [] };
  });
  return { key, name, order, held, homes: listed.slice(0, settings?.replicas) };
});

const dynamoRadius = ({ nodes }) => Math.min(27, 300 / nodes.length);

function drawDynamoRing(pen, moment, at) {
  const { name, order, homes, held } = followedDynamoKey(moment), top = onRing(DYNAMO_CENTRE, DYNAMO_RING, 0);
  pen.circle(DYNAMO_CENTRE, DYNAMO_RING, { width: 2 });
  if (homes.length) {
    pen.arc(DYNAMO_CENTRE, DYNAMO_RING, 0, (homes.length - 0.5) / order.length, { tone: 0, width: 6 });
    pen.arrow([top[0], 24], [top[0], top[1] - 4], { tone: 0, width: 2 });
    pen.text([top[0], 13], `key ${name}`, { isBold: true, tone: 0 });
  }
  held.forEach(({ hintFor }, place) => hintFor.forEach((home) => pen.arrow(at(place + 1), at(home), { gap: dynamoRadius(moment) + 3, tone: 1, width: 2, dash: '6 4' })));
}

function drawDynamoVersions(pen, moment) {
  const { name, order, homes, held } = followedDynamoKey(moment), { replicas, read_quorum: reads, write_quorum: writes } = moment.settings ?? {};
  const lines = order.filter((id) => homes.includes(id) || held[id - 1].versions.length).map((id) => {
    const { versions, hintFor } = held[id - 1], isHint = hintFor.length > 0;
    const part = isHint ? `hint for n${hintFor.join(', n')}` : homes.includes(id) ? 'home' : '';
    return { node: moment.nodes[id - 1], cells: [plainCell(part, 'ink'), versions.map((text) => ({ text, status: isHint ? 'pending' : 'held', tone: isHint ? 1 : 0 }))] };
  });
  const most = Math.max(...held.map(({ versions }) => versions.length));
  drawNodeTable(pen, {
    title: `The versions of ${name}${replicas ? `, with N = ${replicas}, R = ${reads}, W = ${writes}` : ''}`, columns: [{}, { share: 2.4 }], lines,
    notes: [most > 1 ? 'Several versions are siblings: neither put had seen the other.' : !most && 'No version yet. A put goes to the first N servers after its key.'],
  });
}

export const DYNAMO_IDEAS = {
  dynamo: {
    timers: /Patience|HandOff/,
    radius: dynamoRadius,
    places(moment) {
      const { order } = followedDynamoKey(moment);
      return moment.nodes.map(({ id }) => onRing(DYNAMO_CENTRE, DYNAMO_RING, (order.indexOf(id) + 0.5) / order.length));
    },
    node({ id }, moment) {
      const { homes, held } = followedDynamoKey(moment), { hintFor } = held[id - 1];
      if (hintFor.length) return { tone: 1, rank: 'tries', inner: 'hint', note: moment.nodes.length > 9 ? null : `stands in for n${hintFor.join(', n')}` };
      return { tone: homes.includes(id) ? 0 : 'quiet', rank: 'plain', inner: homes.includes(id) ? 'home' : null, note: null };
    },
    message({ from, to, value }, moment) {
      if (!from || !to) return {};
      const [kind, fields] = event(value.body), isHint = kind === 'Put' && fields.home !== to;
      return { label: isHint ? `put for n${fields.home}` : spaced(kind), tone: isHint || kind === 'Handoff' ? 1 : 'ink', isFaint: fields?.key !== followedDynamoKey(moment).key };
    },
    scene: drawDynamoRing,
    panel: drawDynamoVersions,
  },
};
