// Draws one frame on a canvas with a time axis, and remembers what the pointer can hit. Colours are
// the names of variables in page.css.

export class Pen {
  hits = [];
  labels = [];
  crowded = []; // ranges of x that texts within bands avoid
  colours = {};

  // `range` is a Scale. `left` is the width of the captions.
  constructor(canvas, height, range, left) {
    canvas.style.height = `${height}px`;
    this.range = range;
    this.left = left;
    this.right = Math.max(canvas.clientWidth, this.left + 40);
    this.width = this.right - this.left;
    this.height = height;
    this.style = getComputedStyle(canvas);
    const scale = Math.min(devicePixelRatio, 16000 / height); // browsers limit a canvas
    const size = { width: Math.round(this.right * scale), height: Math.round(height * scale) };
    if (canvas.width !== size.width || canvas.height !== size.height) Object.assign(canvas, size);
    this.context = canvas.getContext("2d", { alpha: false });
    this.context.setTransform(size.width / this.right, 0, 0, size.height / height, 0, 0);
    this.context.font = "11px system-ui, sans-serif";
    this.context.textBaseline = "middle";
    this.box(0, 0, this.right, height, "paper");
  }

  x(time) {
    return this.left + this.range.share(time) * this.width;
  }

  time(x) {
    return this.range.time((x - this.left) / this.width);
  }

  // Returns the left edge and the width of the visible part of a span.
  extent({ from, to }) {
    const left = Math.max(this.x(from), this.left - 2);
    return [left, Math.max(Math.min(this.x(to), this.right + 2) - left, 1)];
  }

  use(colour, alpha = 1) {
    this.colours[colour] ??= this.style.getPropertyValue(`--${colour}`).trim();
    if (colour !== this.colour) {
      this.context.fillStyle = this.context.strokeStyle = this.colours[colour];
    }
    this.colour = colour;
    this.context.globalAlpha = alpha;
    return this.context;
  }

  box(x, y, width, height, colour, alpha) {
    this.use(colour, alpha).fillRect(x, y, width, height);
  }

  line(points, { colour, alpha, width = 1, dash = [], filled }) {
    const context = this.use(colour, alpha);
    context.lineWidth = width;
    context.setLineDash(dash);
    context.beginPath();
    for (const [x, y] of points) context.lineTo(x, y);
    if (filled) context.fill();
    else context.stroke();
  }

  disc(x, y, radius, colour) {
    const context = this.use(colour);
    context.beginPath();
    context.arc(x, y, radius, 0, 2 * Math.PI);
    context.fill();
  }

  hatch(x, y, width, height, colour) {
    for (let at = 0; at < width + height; at += 9) {
      const [top, bottom] = [Math.max(0, at - width), Math.min(at, height)];
      this.line([[x + at - top, y + top], [x + at - bottom, y + bottom]], { colour, alpha: 0.4 });
    }
  }

  // Cuts the line to the canvas first: at a deep zoom its ends are too far away to be drawn.
  arrow(x0, y0, x1, y1, style, lost, about) {
    if (x1 < this.left || x0 > this.right) return null;
    const at = (x) => [x, y0 + ((y1 - y0) * (x - x0)) / (x1 - x0)];
    const ends = [x0 < this.left ? at(this.left) : [x0, y0],
      x1 > this.right ? at(this.right) : [x1, y1]];
    this.line(ends, style);
    this.hits.push({ ends, bonus: style.width > 1 ? 2 : 0, ...about });
    if (x1 > this.right || !style.head) return ends;
    const angle = Math.atan2(y1 - y0, x1 - x0);
    const barb = (turn) =>
      [x1 - style.head * Math.cos(angle + turn), y1 - style.head * Math.sin(angle + turn)];
    if (lost) this.text("×", x1, y1, style.colour, "center", style.alpha);
    else this.line([barb(0.4), [x1, y1], barb(-0.4)], { ...style, filled: true });
    return ends;
  }

  text(text, x, y, colour, align = "left", alpha = 1) {
    this.context.textAlign = align;
    this.use(colour, alpha).fillText(text, x, y);
  }

  widthOf(text) {
    return this.context.measureText(text).width;
  }

  // Takes the room for a text around a point, unless another text has some of it.
  claim(x, y, width, height) {
    const covers = ([otherX, otherY, otherWidth, otherHeight]) =>
      Math.abs(otherY - y) < (otherHeight + height) / 2 &&
      Math.abs(otherX - x) < (otherWidth + width) / 2;
    return !this.labels.some(covers) && this.labels.push([x, y, width, height]) > 0;
  }

  // Writes the first of the texts that fits, as near to the middle as other texts allow.
  textWithin(texts, x, y, width, colour, ground) {
    const widthOf = (text) => this.widthOf(text) + 6;
    const text = width > 12 && texts.find((each) => widthOf(each) <= width);
    if (!text) return;
    const middle = [0.5, 0.25, 0.75, 0, 1]
      .map((share) => x + widthOf(text) / 2 + share * (width - widthOf(text)))
      .filter((at) => this.crowded.every(([left, right]) =>
        at + widthOf(text) / 2 < left || at - widthOf(text) / 2 > right))
      .find((at) => this.claim(at, y, widthOf(text), 12));
    if (middle === undefined) return;
    if (ground) this.box(middle - widthOf(text) / 2, y - 6, widthOf(text), 12, ground);
    this.text(text, middle, y + 0.5, colour, "center");
  }

  // Writes a text on a plate, unless it would cover another text.
  label(text, x, y, colour, ground = "paper") {
    const width = this.widthOf(text) + 8;
    const middle = Math.max(Math.min(x, this.right - width / 2), this.left + width / 2);
    if (width > this.width || !this.claim(middle, y, width, 15)) return false;
    this.box(middle - width / 2, y - 8, width, 15, ground, ground === "paper" ? 0.85 : 1);
    this.text(text, middle, y, colour, "center");
    return true;
  }

  // Shades the columns of a row by `opacity(value)`, with one box for equal neighbours.
  shade(values, y, height, colour, opacity) {
    const edge = (column) => Math.round(this.left + (column * this.width) / values.length);
    const levels = values.map((value) => (value > 0 ? Math.ceil(opacity(value) * 24) : 0));
    for (let start = 0, end = 1; end <= levels.length; ++end) {
      if (levels[end] === levels[start]) continue;
      const alpha = Math.min(levels[start] / 24, 1);
      if (alpha > 0) this.box(edge(start), y, edge(end) - edge(start), height, colour, alpha);
      start = end;
    }
  }

  // Returns the nearest line or point within a few pixels.
  hit(x, y) {
    let [best, least] = [null, 4];
    for (const hit of this.hits) {
      const [[x0, y0], [x1, y1] = [x0, y0]] = hit.ends;
      const [dx, dy] = [x1 - x0, y1 - y0];
      const along = ((x - x0) * dx + (y - y0) * dy) / (dx * dx + dy * dy || 1);
      const share = Math.min(Math.max(along, 0), 1);
      const distance = Math.hypot(x0 + share * dx - x, y0 + share * dy - y) - (hit.bonus ?? 0);
      if (distance <= least) [best, least] = [hit, distance];
    }
    return best;
  }
}
