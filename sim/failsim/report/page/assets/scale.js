// Maps events to positions in the diagram. When folded, the gap between two events grows with the logarithm of its
// duration, so that an idle hour leaves room for a busy second. Otherwise time is linear.
// Simultaneous events line up, except that `isOrdered` ones get room on both sides, because their order decides a fate.

class Scale {
  constructor(at, folded, isOrdered) {
    this.folded = folded;
    this.position = folded ? foldedPositions(at, isOrdered) : Float64Array.from(at, (time) => time - at[0]);
    if (this.position[at.length - 1] === 0) this.position = Float64Array.from(at, (_, event) => event);
    /** The events that follow a wait which is drawn much shorter than it is. */
    this.breaks = folded ? findBreaks(at) : [];
    this.end = this.position[at.length - 1] || 1;
  }

  /** The last event at or before a position. */
  eventAt(position) {
    return Math.max(0, upperBound(this.position, position) - 1);
  }
}

const SAME_INSTANT = 0.45;
const LONGEST = 5;
const SHORTEST_BREAK = 10_000_000;

const listGaps = (at) => Array.from(at, (time, event) => (event === 0 ? 0 : time - at[event - 1]));
const sortedWaits = (gaps) => gaps.filter((gap) => gap > 0).sort((one, other) => one - other);

/** A wait is marked if it is several times as long as the shorter waits of the run, which look almost as wide. */
function findBreaks(at) {
  const gaps = listGaps(at), waits = sortedWaits(gaps);
  const least = Math.max(SHORTEST_BREAK, 4 * waits[waits.length >> 2]);
  return [...gaps.keys()].filter((event) => gaps[event] >= least);
}

function foldedPositions(at, isOrdered) {
  const gaps = listGaps(at), waits = sortedWaits(gaps);
  const typical = waits[waits.length >> 1] ?? 1;
  const position = new Float64Array(at.length);
  for (let event = 1; event < at.length; event += 1) {
    const gap = gaps[event];
    const least = isOrdered(event) || isOrdered(event - 1) ? SAME_INSTANT : 0;
    const room = gap === 0 ? least : Math.min(LONGEST, 1 + Math.log2(1 + gap / typical));
    position[event] = position[event - 1] + room;
  }
  return position;
}

/** The part of a scale that is in sight, in its own units. */
class View {
  constructor(scale) {
    this.all(scale);
  }

  all(scale) {
    this.scale = scale;
    const margin = scale.end * 0.015;
    this.bounds = [-margin, scale.end + margin];
    [this.left, this.right] = this.bounds;
  }

  x(position, width) {
    return ((position - this.left) / (this.right - this.left)) * width;
  }
  position(x, width) {
    return this.left + (x / width) * (this.right - this.left);
  }
  get whole() {
    return this.left <= this.bounds[0] && this.right >= this.bounds[1];
  }

  /** In or out by a factor, with a position staying where it is. */
  zoom(factor, around) {
    const [first, last] = this.bounds;
    const least = Math.min((last - first) / 4, this.scale.folded ? 4 : (last - first) / 1e7);
    const size = Math.min(last - first, Math.max(least, (this.right - this.left) * factor));
    const share = (around - this.left) / (this.right - this.left);
    this.left = around - share * size;
    this.right = this.left + size;
    this._inside();
  }

  pan(by) {
    this.left += by;
    this.right += by;
    this._inside();
  }

  /** Move so that a position is in sight; whether that moved anything. */
  reveal(position) {
    if (position >= this.left && position <= this.right) return false;
    this.pan(position - (this.left + this.right) / 2);
    return true;
  }

  _inside() {
    const [first, last] = this.bounds;
    const by = Math.max(0, first - this.left) - Math.max(0, this.right - last);
    this.left += by;
    this.right += by;
  }
}
