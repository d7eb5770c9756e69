// `npx eslint` with the recommended rules: `core/film/README.md` has the command. The page needs no package, and neither does this file but for
// the rules themselves.
import js from '@eslint/js';

const browser = [
  'document', 'location', 'history', 'innerHeight', 'scrollBy', 'scrollY', 'devicePixelRatio', 'matchMedia', 'getComputedStyle', 'requestAnimationFrame',
  'addEventListener', 'setInterval', 'clearInterval', 'setTimeout', 'clearTimeout', 'atob', 'Blob', 'DecompressionStream', 'Response', 'Option', 'fetch',
  'console', 'URL', 'URLSearchParams', 'WebAssembly', 'TextEncoder', 'TextDecoder', 'performance', 'navigator',
];

export default [
  js.configs.recommended,
  { languageOptions: { globals: Object.fromEntries(browser.map((name) => [name, 'readonly'])) } },
];
