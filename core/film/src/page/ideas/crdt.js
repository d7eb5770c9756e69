// Replicated data types: which replicas have the same updates, and in which elements their states differ.
import { drawNodeTable, nodeList, oncePerMoment, rowTexts } from './table.js';

const crdtElements = (node) => Object.keys(node.rows).flatMap((row) => rowTexts(node, row).map((text) => (row === 'tags' ? text : `${row} ${text}`)));

// The version vector of each replica, and the different ones among those that are up.
const crdtVersions = oncePerMoment(({ nodes }) => {
  const vectors = nodes.map(({ view }) => {
    const counts = new Map(view?.updates);
    return `[${nodes.map(({ id }) => counts.get(id) ?? 0).join(' ')}]`;
  });
  return { vectors, distinct: [...new Set(vectors.filter((_, place) => nodes[place].isUp))] };
});

// Returns the replicas that are down with an update which no live replica has.
function crdtStranded({ nodes }) {
  const liveCount = (of) => Math.max(0, ...nodes.filter(({ isUp }) => isUp).map(({ view }) => new Map(view.updates).get(of) ?? 0));
  return nodes.filter(({ isUp, view }) => !isUp && view?.updates.some(([of, count]) => count > liveCount(of)));
}

function crdtSentence(moment) {
  const { distinct } = crdtVersions(moment), stranded = crdtStranded(moment);
  if (!distinct.length) return 'All replicas are down.';
  if (stranded.length) return `${nodeList(stranded.map(({ id }) => id))} went down with an update that no live replica has.`;
  if (distinct.length > 1) return `Diverged: the live replicas have ${distinct.length} different sets of updates.`;
  return /[1-9]/.test(distinct[0]) ? 'Converged: the live replicas have the same updates.' : 'No update yet. Any replica takes a request by itself.';
}

export const CRDT_IDEAS = {
  crdt: {
    node({ id }, moment) {
      const { vectors, distinct } = crdtVersions(moment), group = Math.max(0, distinct.indexOf(vectors[id - 1]));
      return { tone: group, inner: null, note: vectors.length <= 7 ? vectors[id - 1] : null };
    },
    message: ({ from, to, name }, { settings }) => (from && to
      ? { label: name === 'Updates' ? 'operations' : settings?.replication, isFaint: name === 'Joined' || name === 'Has' } : {}),
    describe: crdtSentence,
    panel(pen, moment) {
      const all = moment.nodes.map(crdtElements), isCommon = (text) => all.every((elements) => elements.includes(text));
      const lines = moment.nodes.map((node, place) => ({ node, cells: [
        all[place].filter(isCommon).map((text) => ({ text, tone: 'quiet' })),
        all[place].filter((text) => !isCommon(text)).map((text) => ({ text, status: 'pending' })),
      ] }));
      drawNodeTable(pen, {
        title: 'What each replica reads. 1#2 is tag 2 of topic 1.', columns: [{ title: 'at all replicas' }, { title: 'only at some', share: 1.4 }], lines,
        notes: [crdtSentence(moment), moment.nodes.length <= 5 && 'The vector at a node counts the updates it has from n1, n2, …'],
      });
    },
  },
};
