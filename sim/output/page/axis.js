// Arithmetic on the time axis. A range is {from, to}, in nanoseconds.

// Returns how many of the sorted values are at most `value`.
export function countUpTo(sorted, value, low = 0) {
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle] <= value) low = middle + 1;
    else high = middle;
  }
  return low;
}

// Counts sorted times in equal columns. The cost grows with the columns, not with the times.
export function histogram(times, { from, to }, columns) {
  const counts = new Float64Array(columns);
  let at = countUpTo(times, Math.ceil(from) - 1);
  for (let column = 0; column < columns && at < times.length; ++column) {
    const end = from + ((to - from) * (column + 1)) / columns;
    if (times[at] > end) continue;
    const next = countUpTo(times, end, at);
    counts[column] = next - at;
    at = next;
  }
  return counts;
}

// Finds the intervals that touch a range. They must be added in the order of their starts.
export class Intervals {
  items = [];
  starts = [];
  ends = [];
  reach = []; // the latest end so far

  static of(spans) {
    const intervals = new Intervals();
    for (const span of spans) intervals.add(span, span.from, span.to);
    return intervals;
  }

  add(item, start, end) {
    this.items.push(item);
    this.starts.push(start);
    this.ends.push(end);
    this.reach.push(Math.max(end, this.reach.at(-1) ?? 0));
  }

  // Returns null if there are more than `most`.
  within({ from, to }, most = Infinity) {
    const found = [];
    const end = countUpTo(this.starts, to);
    for (let i = countUpTo(this.reach, from - 1); i < end; ++i) {
      if (this.ends[i] >= from && found.push(this.items[i]) > most) return null;
    }
    return found;
  }
}

// Returns round times, and the decimals of a second that tell them apart.
export function ticks({ from, to }, most) {
  const least = Math.max(1, (to - from) / Math.max(most, 1));
  const power = 10 ** Math.floor(Math.log10(least));
  const step = [1, 2, 5, 10].find((factor) => factor * power >= least) * power;
  const first = Math.ceil(Math.max(from, 0) / step);
  const length = Math.floor(to / step) - first + 1;
  const times = Array.from({ length }, (_, i) => (first + i) * step);
  return { times, digits: Math.max(0, 9 - Math.floor(Math.log10(step))) };
}

export function padded(from, to) {
  const margin = Math.max((to - from) * 0.05, 1000);
  return { from: from - margin, to: Number(to) + margin };
}

// The narrowest range has a tick for each nanosecond, as far as a double resolves them.
const narrowest = (time) => Math.max(4, time * 2 ** -50);

export function confined({ from, to }, limits) {
  const width = Math.min(Math.max(to - from, narrowest(to)), limits.to - limits.from);
  const start = Math.min(Math.max(from, limits.from), limits.to - width);
  return { from: start, to: start + width };
}

// The time `fixed` keeps its place.
export function zoomed({ from, to }, factor, fixed) {
  const scale = Math.max(factor, narrowest(to) / (to - from));
  return { from: fixed - (fixed - from) * scale, to: fixed + (to - fixed) * scale };
}

export const shifted = ({ from, to }, by) => ({ from: from + by, to: to + by });
