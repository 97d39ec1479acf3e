// A moment is all that a view needs to show the same picture again: {event, from, to}, the number
// of the visited `step`, the records `focus`, `picked` and `request`, and the filters `nodes`,
// `kinds` and `terms`. An absent filter hides nothing. The address holds the moments of all views;
// the keys of the second end with "2".

const NUMBER_KEYS = ["event", "step", "focus", "from", "to", "picked", "request", "side",
  "byEvents", "messages"];
const LIST_KEYS = ["nodes", "kinds", "terms"];
const keyOfView = (key, view) => (view === 0 ? key : `${key}${view + 1}`);

export function writeMoments(moments) {
  const address = new URLSearchParams();
  moments.forEach((moment, view) => {
    for (const key of NUMBER_KEYS.filter((each) => Number.isFinite(moment[each]))) {
      address.append(keyOfView(key, view), Math.round(moment[key]));
    }
    for (const key of LIST_KEYS.filter((each) => moment[each])) {
      const items = moment[key].length > 0 ? moment[key] : [""];
      for (const item of items) address.append(keyOfView(key, view), item);
    }
  });
  return address.toString();
}

// Ignores everything that is malformed.
export function readMoment(text, view) {
  const address = new URLSearchParams(text);
  const moment = {};
  for (const key of NUMBER_KEYS) {
    const value = address.get(keyOfView(key, view));
    if (/^-?\d{1,19}$/.test(value)) moment[key] = Number(value);
  }
  for (const key of LIST_KEYS.filter((each) => address.has(keyOfView(each, view)))) {
    moment[key] = address.getAll(keyOfView(key, view)).filter(Boolean);
  }
  return moment;
}
