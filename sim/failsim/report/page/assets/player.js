// The moment that is shown: an event, in whose wake everything is drawn. All views listen to it and none knows another.

class Moment {
  constructor(history, fold) {
    this.history = history;
    this.fold = fold;
    this.event = 0;
    this.following = null;
    this._listeners = [];
    // A save or restore of unchanged data has no delta, but it is part of the explanation.
    const copies = [...history.at.keys()].filter((event) => ["saved", "restored"].includes(history.kind(event)));
    this._stops = Int32Array.from(new Set([...fold.deltas.event, ...copies])).sort();
  }

  /** `act({moved, rows})` after every change: whether the event is another, and which rows of registries changed. */
  listen(act) {
    this._listeners.push(act);
  }

  _tell(change) {
    for (const act of this._listeners) act(change);
  }

  /** To an event; `by` says who asked, for those who only follow others. */
  seek(event, by = null) {
    const to = Math.min(this.history.last, Math.max(0, event));
    const moved = to !== this.event;
    if (!moved) return;
    this.event = to;
    this._tell({ moved, rows: this.fold.seek(to), by });
  }

  step(by) {
    this.seek(this.event + by);
  }

  /** The next or previous edit, save or restore; the current event if there is none. */
  neighbour(direction) {
    const next = direction > 0 ? upperBound(this._stops, this.event) : upperBound(this._stops, this.event - 1) - 1;
    return this._stops[next] ?? this.event;
  }

  leap(direction) {
    this.seek(this.neighbour(direction));
  }

  /** Follow a write through the picture (null: none). */
  follow(write) {
    this.following = this.following === write ? null : write;
    this._tell({ moved: false, rows: new Set(), by: null });
  }
}

/** Plays through the events, at a speed at which the folded whole takes a minute or less. */
class Player {
  constructor(moment, scale, onFrame) {
    this.moment = moment;
    this.pace = scale.end / Math.min(60, Math.max(8, moment.history.count * 0.45));
    this.scale = scale;
    this.speed = 1;
    this.onFrame = onFrame;
    this.playing = false;
    this.position = 0;
    moment.listen(({ moved, by }) => {
      if (moved && by !== this) this.position = this.scale.position[this.moment.event];
    });
  }

  /** The current position on another scale. The player's own scale gives every event time to be read. */
  positionOn({ position }) {
    const { event } = this.moment;
    if (event === this.moment.history.last) return position[event];
    const own = this.scale.position;
    const share = (this.position - own[event]) / (own[event + 1] - own[event]);
    return position[event] + share * (position[event + 1] - position[event]);
  }

  toggle() {
    if (this.playing) this.pause();
    else this.play();
  }

  play() {
    if (this.moment.event === this.moment.history.last) this.moment.seek(0);
    this.position = this.scale.position[this.moment.event];
    this.playing = true;
    this._then = null;
    requestAnimationFrame((now) => this._frame(now));
    this.onFrame();
  }

  pause() {
    this.playing = false;
    this.onFrame();
  }

  _frame(now) {
    if (!this.playing) return;
    const passed = this._then === null ? 0 : Math.min(0.1, (now - this._then) / 1000);
    this._then = now;
    this.position = Math.min(this.scale.end, this.position + passed * this.pace * this.speed);
    this.moment.seek(this.scale.eventAt(this.position), this);
    if (this.position >= this.scale.end) this.playing = false;
    this.onFrame();
    requestAnimationFrame((then) => this._frame(then));
  }
}
