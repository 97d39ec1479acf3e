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

// Maps the times of a range to shares of the diagram's width, and back. The map is linear between
// its knots, and beyond the outer ones.
export class Scale {
  constructor(times, shares = [0, 1]) {
    Object.assign(this, { times, shares, from: times[0], to: times.at(-1) });
  }

  // Gives each list of sorted times an equal part of the width, and spaces its times evenly in it.
  static byEvents({ from, to }, lists) {
    const knots = (list) => [...new Set([from, ...list, to])].sort((a, b) => a - b);
    const scales = lists.map((list) => {
      const [first, end] = [from, to].map((time) => countUpTo(list, time));
      const length = Math.min(end - first, 500);
      const times = knots(Array.from({ length },
        (_, i) => list[first + Math.floor((i * (end - first)) / length)]));
      return new Scale(times, times.map((_, i) => i / (times.length - 1)));
    });
    const times = knots(scales.flatMap((scale) => scale.times));
    return new Scale(times, times.map((time) =>
      scales.reduce((sum, scale) => sum + scale.share(time), 0) / scales.length));
  }

  share(time) { return interpolate(this.times, this.shares, time); }
  time(share) { return interpolate(this.shares, this.times, share); }
}

function interpolate(xs, ys, x) {
  const i = Math.min(Math.max(countUpTo(xs, x), 1), xs.length - 1);
  return ys[i - 1] + ((x - xs[i - 1]) / (xs[i] - xs[i - 1])) * (ys[i] - ys[i - 1]);
}

// Counts sorted times in equal columns. The cost grows with the columns, not with the times.
export function histogram(times, scale, columns) {
  const counts = new Float64Array(columns);
  let at = countUpTo(times, Math.ceil(scale.from) - 1);
  for (let column = 0; column < columns && at < times.length; ++column) {
    const end = scale.time((column + 1) / columns);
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

// The same for an uneven scale: the ticks are evenly spread, and as round as their distance allows.
export function unevenTicks(scale, most) {
  const exact = Array.from({ length: most + 1 }, (_, i) => scale.time((i + 0.5) / (most + 1)));
  const least = Math.min(1e9, ...exact.slice(1).map((time, i) => time - exact[i]));
  const power = Math.floor(Math.log10(Math.max(least / 2, 1)));
  const times = exact.map((time) => Math.round(time / 10 ** power) * 10 ** power);
  return { times: times.filter((time) => time >= 0), digits: 9 - power };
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
