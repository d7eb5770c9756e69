// Browsers refuse to change the address more often than this.
const MOST_CHANGES = 16, WINDOW_MS = 2000;

// Returns a function that calls `change` at once. After a burst of calls, one late change stands for the rest.
export function paced(change) {
  let recent = 0, isOwed = false;
  return function request() {
    isOwed = recent === MOST_CHANGES;
    if (isOwed) return;
    recent++;
    change();
    setTimeout(() => {
      recent--;
      if (isOwed) request();
    }, WINDOW_MS);
  };
}
