// The address of a run: `#algorithm=raft&nodes=5&seed=1&do=until+400000,crash+n2`. It holds all that determines the run.

const forAddress = (text) => encodeURIComponent(text).replaceAll('%20', '+').replaceAll('%3D', '=').replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
const ADDRESS_LISTS = ['set', 'do'], ADDRESS_WORDS = ['algorithm', 'nodes', 'seed', 'lesson', 'guide', 'at', 'try', 'code'];

function fromAddress(value) {
  try {
    return decodeURIComponent(value.replaceAll('+', ' ')).replaceAll('\n', ' ');
  } catch {
    throw new Error(`“${value}” has a damaged escape; copy the link again`);
  }
}

// Throws if the address is damaged.
export function readAddress(hash) {
  if (/%.?$/.test(hash)) throw new Error('the link ends within an escape, so it was cut short; copy all of it');
  const found = {};
  for (const part of hash.replace(/^#/, '').split('&').filter(Boolean)) {
    const [name, ...rest] = part.split('='), values = rest.join('=').split(',').filter(Boolean);
    if (![...ADDRESS_LISTS, ...ADDRESS_WORDS].includes(name)) throw new Error(`it has “${name}”, and can have ${[...ADDRESS_WORDS, ...ADDRESS_LISTS].join(', ')}`);
    const decoded = values.map(fromAddress);
    found[name] = ADDRESS_LISTS.includes(name) ? decoded : decoded[0];
  }
  return found;
}

export function writeAddress(parts) {
  const given = Object.entries(parts).map(([name, value]) => [name, [value ?? []].flat()]).filter(([, values]) => values.length);
  return `#${given.map(([name, values]) => `${name}=${values.map((value) => forAddress(String(value))).join(',')}`).join('&')}`;
}
