// Runs in a page, and returns a sentence for each text that is cut off or lies on another one.
(() => {
  const faults = [];
  const compare = (boxes) => boxes.sort((a, b) => a.top - b.top).forEach((a, i) => {
    for (let b; (b = boxes[++i]) && b.top < a.bottom - 1.5; ) {
      if (Math.min(a.right, b.right) - Math.max(a.left, b.left) < 1) continue;
      faults.push(`"${a.text}" overlaps "${b.text}"`);
    }
  });

  // Only a panel may scroll down, and only a drawing sideways.
  const byPanel = new Map();
  const walker = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { parentElement: parent, data: text } = walker.currentNode;
    const isHidden = !parent.checkVisibility() || parent.matches("details:not([open])");
    if (isHidden || !text.trim()) continue;
    const range = new Range();
    range.selectNode(walker.currentNode);
    const panel = parent.closest("aside");
    if (!byPanel.has(panel)) byPanel.set(panel, []);
    for (const box of range.getClientRects()) {
      byPanel.get(panel).push({ ...box.toJSON(), text });
      for (let frame = parent; frame; frame = frame.parentElement) {
        if (frame.parentElement && getComputedStyle(frame).overflow === "visible") continue;
        const { left, right, bottom } = frame.getBoundingClientRect();
        const isBelow = frame !== panel && box.bottom > bottom + 1;
        const isBeside = box.left < left - 1 || box.right > right + 1;
        if (isBeside || isBelow) faults.push(`"${text}" is cut`);
        if (frame === panel || frame.matches("svg")) break;
      }
    }
  }
  byPanel.forEach(compare);

  // A canvas keeps no texts, so this draws it again. "×" and "?" are marks on lines.
  for (const view of (window.views ?? []).filter(({ root }) => !root.hidden)) {
    const { context, right: width, height } = view.diagram.pen;
    const boxes = [];
    context.fillText = (text, x, y) => {
      const size = context.measureText(text);
      if ("×?".includes(text)) return;
      boxes.push({ text,
        left: x - size.actualBoundingBoxLeft, top: y - size.actualBoundingBoxAscent,
        right: x + size.actualBoundingBoxRight, bottom: y + size.actualBoundingBoxDescent });
    };
    view.draw();
    delete context.fillText;
    window.drawn = boxes.map(({ text }) => text);
    compare(boxes);
    for (const { text, left, right, top, bottom } of boxes) {
      if (Math.min(left, top, width - right, height - bottom) < -1) faults.push(`"${text}" is cut`);
    }
  }
  return [...new Set(faults)];
})();
