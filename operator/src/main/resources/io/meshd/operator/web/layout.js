// Places a tree on the map. Each function sets `x`, `y`, `width` and `height` of every node, and `line`, the path of SVG
// from its parent, and returns the height of all.

const STAR = { widthMax: 200, widthMin: 148, height: 60, row: 84, gapMin: 32, gapMax: 170, leavesMax: 20 };
const COLUMNS = { width: 250, widthMin: 170, height: 42, row: 48, stub: 26, indent: 22, margin: 8, manyNodes: 16 };

const sum = (nodes, of) => nodes.reduce((total, node) => total + of(node), 0);
const leaves = node => Math.max(1, sum(node.children, leaves));
const size = node => 1 + sum(node.children, size);
const depth = nodes => Math.max(0, ...nodes.map(node => 1 + depth(node.children)));

/** Deals nodes out to groups of about the same weight, and keeps their order. */
function deal(nodes, groups, weight) {
  const total = sum(nodes, weight);
  const dealt = Array.from({ length: groups }, () => []);
  let before = 0;
  for (const node of nodes) {
    dealt[Math.min(groups - 1, Math.floor(((before + (weight(node) - 1) / 2) * groups) / total))].push(node);
    before += weight(node);
  }
  return dealt;
}

/** This host in the middle, its peers to the left and right. Returns null if that does not fit. */
function star(root, room) {
  const [right, left] = deal(root.children, 2, leaves);
  const count = depth(left) + 1 + depth(right);
  const width = Math.min(STAR.widthMax, (room - (count - 1) * STAR.gapMin) / count);
  if (width < STAR.widthMin || leaves(root) > STAR.leavesMax) {
    return null;
  }
  const gap = Math.min(STAR.gapMax, (room - count * width) / Math.max(1, count - 1));
  const height = (Math.max(sum(left, leaves), sum(right, leaves), 2) + 1) * STAR.row;
  function place(parent, nodes, side) {
    let top = parent.y + STAR.height / 2 - (sum(nodes, leaves) * STAR.row) / 2;
    for (const node of nodes) {
      const middle = top + (leaves(node) * STAR.row) / 2;
      Object.assign(node, {
        x: parent.x + side * (width + gap),
        y: middle - STAR.height / 2,
        width,
        height: STAR.height,
      });
      const from = parent.x + (side > 0 ? width : 0);
      const bend = from + (side * gap) / 2;
      const level = parent.y + STAR.height / 2;
      node.line = `M${from} ${level}C${bend} ${level} ${bend} ${middle} ${from + side * gap} ${middle}`;
      place(node, node.children, side);
      top += leaves(node) * STAR.row;
    }
  }
  const margin = (room - count * width - (count - 1) * gap) / 2;
  Object.assign(root, {
    x: margin + depth(left) * (width + gap),
    y: (height - STAR.height) / 2,
    width,
    height: STAR.height,
  });
  place(root, right, 1);
  place(root, left, -1);
  return height;
}

/** This host at the top, and its peers below it in as many columns as fit. `trunk` is the line that they share. */
function columns(root, room) {
  const fitting =
    size(root) > COLUMNS.manyNodes
      ? Math.max(Math.floor(room / COLUMNS.width), Math.min(2, Math.floor(room / COLUMNS.widthMin)))
      : Math.floor(room / COLUMNS.width);
  const count = Math.max(1, Math.min(fitting, Math.ceil((size(root) - 1) / 4)));
  const width = room / count;
  Object.assign(root, { x: 0, y: 0, width: Math.min(room, COLUMNS.width), height: STAR.height, trunk: '' });
  const bar = STAR.height + 12;
  const rows = [];
  function walk(node, parent, level) {
    rows.push({ node, parent, level });
    node.children.forEach(child => walk(child, node, level + 1));
  }
  root.children.forEach(child => walk(child, root, 0));
  // A relay with many peers behind it continues in the next column.
  const length = Math.ceil(rows.length / count);
  rows.forEach(({ node, parent, level }, index) => {
    const column = Math.floor(index / length);
    const edge = column * width + COLUMNS.margin;
    const x = edge + COLUMNS.stub + level * COLUMNS.indent;
    const y = bar + 12 + (index % length) * COLUMNS.row;
    Object.assign(node, { x, y, column, width: (column + 1) * width - x - COLUMNS.margin, height: COLUMNS.height });
    const middle = y + COLUMNS.height / 2;
    if (parent !== root && parent.column === column) {
      node.line = `M${parent.x + COLUMNS.margin} ${parent.y + COLUMNS.height}V${middle}H${x}`;
    } else {
      node.line = `M${edge} ${middle}H${x}`;
      root.trunk += `M${COLUMNS.margin} ${STAR.height}V${bar}H${edge}V${middle}`;
    }
  });
  return bar + 12 + length * COLUMNS.row;
}

export const layOut = (root, room) => star(root, room) ?? columns(root, room);
