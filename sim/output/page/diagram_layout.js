// Places the parts of the space-time diagram, from the top: the time axis, the strips with charts,
// the pins of faults, and a lane for each node. All lengths are CSS pixels.

export const AXIS_HEIGHT = 20;
export const LANES_MARGIN = 8; // It lies above and below the block of lanes.
export const LETTER_WIDTH = 7; // This estimate serves where a text is not measured.
// Each field of a node's state has a row. The rows begin at this offset below the lane's line.
export const STATE_ROWS_OFFSET = 27;
export const STATE_ROW_HEIGHT = 14;

const FAULT_PINS_HEIGHT = 26;
const MIN_LANE_HEIGHT = 26;
const MAX_LANE_HEIGHT = 120;
// The servers share this height, so a small cluster has room for labels on its arrows.
const ALL_SERVERS_HEIGHT = { withTerms: 300, withBallots: 400 };
// The captions take their width from the time axis, so long ones get only a share of the canvas.
const MIN_CAPTIONS_WIDTH = 58;
const CANVAS_TO_CAPTIONS_RATIO = 5;

export const stateRowMiddle = (laneY, row) =>
  laneY + STATE_ROWS_OFFSET + STATE_ROW_HEIGHT * (row + 0.5);

// The height is even, so that the line in the middle of a lane falls on a whole pixel.
function serverLaneHeight({ lanes, run }) {
  const servers = lanes.filter((lane) => !lane.isClient).length;
  const share = ALL_SERVERS_HEIGHT[run.hasBallots ? "withBallots" : "withTerms"] / servers;
  return 2 * Math.round(Math.min(Math.max(share, MIN_LANE_HEIGHT), MAX_LANE_HEIGHT) / 2);
}

function widthOfCaptions(run, lanes, canvasWidth) {
  const letters = lanes.flatMap(({ caption, rows }) =>
    [caption.length, ...rows.map(({ key }) => key.length + 1)])
    .concat(run.queues.map(({ node }) => run.labels[node].length));
  const wanted = LETTER_WIDTH * Math.max(...letters) + 4;
  const allowed = canvasWidth / CANVAS_TO_CAPTIONS_RATIO;
  return Math.round(Math.max(MIN_CAPTIONS_WIDTH, Math.min(wanted, allowed)));
}

// Returns the view's strips, each with its `top`, and its lanes, each with the `y` of its line. The
// `height` of a lane lies around that line, and does not include the `rows` of its state.
export function layOutDiagram(view, canvasWidth) {
  const { run, layer, opening } = view;
  let bottom = AXIS_HEIGHT;
  const reserve = (height) => {
    const top = bottom;
    bottom += height;
    return top;
  };
  if (!view.showsMessages && opening.scenes.length > 0) reserve(FAULT_PINS_HEIGHT);
  const strips = view.strips.map((strip) => ({ ...strip, top: reserve(strip.height) }));
  reserve(LANES_MARGIN);
  const lanesTop = bottom;
  if (view.showsMessages && opening.scenes.some((scene) => !scene.node)) reserve(FAULT_PINS_HEIGHT);
  const serverHeight = serverLaneHeight(view);
  const lanes = view.lanes.map((lane, i) => {
    const { node } = layer.lanes[i];
    const state = view.runs.length === 1 ? run.states[node] : undefined;
    const rows = state?.rows || [];
    const isFramed = opening.frames.some((frame) => frame.node === lane.name);
    const plainHeight = lane.isClient ? MIN_LANE_HEIGHT : serverHeight;
    const height = rows.length > 0 || isFramed ? 2 * STATE_ROWS_OFFSET : plainHeight;
    const y = reserve(height) + height / 2;
    if (rows.length > 0) reserve(STATE_ROW_HEIGHT * (rows.length + 1));
    const caption = run.places[node] || lane.algorithm;
    return { ...lane, caption, height, y, role: state?.role, rows };
  });
  reserve(LANES_MARGIN);
  const captionsWidth = widthOfCaptions(run, lanes, canvasWidth);
  return { strips, lanes, lanesTop, captionsWidth, height: bottom };
}
