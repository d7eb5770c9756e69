// The counts for each second, which the program has drawn. The page marks the chosen step in them, and a click chooses a time.

// Returns the function that moves the mark to a time in nanoseconds.
export function offerChart(details, goToTime) {
  const chart = document.getElementById('chart'), plot = chart?.content.querySelector('svg .plot');
  if (!plot) return () => {};
  const svg = details.appendChild(plot.ownerSVGElement), nanos = plot.dataset.seconds * 1e9;
  details.hidden = false;
  // A run that is about its load shows the chart first. Others offer it below the picture.
  details.open = chart.dataset.leads === 'true';
  if (details.open) details.parentElement.prepend(details);
  const [left, width] = [plot.x.baseVal.value, plot.width.baseVal.value];
  const mark = plot.cloneNode();
  mark.setAttribute('class', 'mark');
  mark.setAttribute('width', 2);
  svg.append(mark);
  svg.onclick = (event) => {
    const box = plot.getBoundingClientRect();
    goToTime(Math.max(0, (event.clientX - box.left) / box.width) * nanos);
  };
  return (at) => mark.setAttribute('x', left + Math.min(1, at / nanos) * width - 1);
}
