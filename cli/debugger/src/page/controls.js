// Small helpers for the page's elements. All texts stay texts.
export const byId = (id) => document.getElementById(id);

export function element(name, text, properties = {}) {
  const made = document.createElement(name);
  if (text) made.textContent = text;
  return Object.assign(made, properties);
}

export function labelled(control, before, after = '') {
  const label = element('label');
  label.append(before, control, after);
  return label;
}

// `order` is called with the command, which also identifies the button when its list is drawn again.
export function commandButton(text, command, order, title = '') {
  const made = element('button', text, { title, onclick: onSingleClick(() => order(command)) });
  made.dataset.command = command;
  return made;
}

// After a command, another button stands under the pointer, such as its opposite. The second click of a double click is not for that.
export const onSingleClick = (act) => ({ detail }) => { if (detail < 2) act(); };

// Replaces the children of a list, and keeps the keyboard's focus on the same command, or else at the same position.
export function refill(list, children, fallback) {
  const had = [...list.querySelectorAll('button')], place = had.indexOf(document.activeElement);
  list.replaceChildren(...children);
  if (place < 0) return;
  const has = [...list.querySelectorAll('button')];
  (has.find((it) => it.dataset.command === had[place].dataset.command) ?? has[place] ?? has.at(-1) ?? fallback).focus({ preventScroll: true });
}
