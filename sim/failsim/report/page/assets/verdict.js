// The list of writes, each with its fate, explanation and fix. The worst comes first and is expanded.
// If there are very many, writes with the same label, fate and cause are grouped.

const PAGE_OF_CARDS = 20;

class VerdictView {
  constructor(parts, history, run, moment) {
    this.parts = parts;
    this.history = history;
    this.told = run.verdict;
    this.moment = moment;
    this.follows = new Map();
    parts.verdict.append(...this._outcome(), ...this._kinds(), ...this._anomalies());
    parts.verdict.append(...this._outages());
    moment.listen(() => this._press());
  }

  /** The outages. An indented line is one of a role's several outages. */
  _outages() {
    const { outages } = this.told;
    if (!outages.length) return [];
    const lines = outages
      .map((line) => element("p", { class: line.startsWith(" ") ? "outage detail" : "outage" }, breakable(line.trim())));
    return [element("div", { class: "outages" }, element("h4", { text: "Outages" }), ...lines)];
  }

  _outcome() {
    const { failures } = this.told;
    if (!failures.length) return [];
    return [
      element(
        "details",
        { class: "failures", open: !this.parts.verdict.closest(".compared") },
        element("summary", { text: `${counted(failures.length, "expectation")} failed` }),
        element("ul", {}, ...failures.map((failure) => element("li", {}, breakable(failure)))),
      ),
    ];
  }

  _anomalies() {
    return this.told.anomalies.map(({ kind, event, at, node, detail }) =>
      element(
        "p",
        { class: "anomaly" },
        element("b", { text: kind }),
        " at ",
        element("button", { type: "button", class: "time", text: at, on: { click: () => this.moment.seek(event) } }),
        node ? " on " : null,
        node ? isolated(node) : null,
        ": ",
        breakable(detail),
      ),
    );
  }

  _kinds() {
    const kinds = new Map();
    for (const write of this.history.writes) {
      const kind = JSON.stringify([write.label, write.fate, write.cause]);
      if (!kinds.has(kind)) kinds.set(kind, []);
      kinds.get(kind).push(write);
    }
    const sorted = [...kinds.values()].sort(
      ([one], [other]) => SEVERITY.indexOf(one.fate) - SEVERITY.indexOf(other.fate),
    );
    if (!sorted.length) return [element("p", { class: "note", text: "No registry changes were made." })];
    const few = this.history.writes.length <= PAGE_OF_CARDS;
    const told = few ? this._cards(sorted.flat()) : sorted.map((writes) => this._kind(writes));
    return [element("div", { class: few ? "told" : "told many" }, ...told)];
  }

  /** Writes of a kind, folded; their cards are made when it is opened, some at a time. */
  _kind(writes) {
    const [{ label, fate, cause }] = writes;
    const details = element(
      "details",
      { class: "kind" },
      element(
        "summary",
        {},
        isolated(label || "unlabeled", { class: "label" }),
        " ",
        fateBadge(fate, cause),
        element("span", { class: "tally", text: `${number.format(writes.length)}` }),
      ),
    );
    let shown = 0;
    const more = element("button", { type: "button" });
    const add = () => {
      const next = writes.slice(shown, shown + PAGE_OF_CARDS);
      more.before(...this._cards(next));
      shown += next.length;
      more.textContent = `Show more (${number.format(writes.length - shown)} remaining)`;
      more.hidden = shown === writes.length;
    };
    more.addEventListener("click", add);
    details.append(more);
    details.addEventListener("toggle", () => {
      if (details.open && shown === 0) add();
    });
    return details;
  }

  _cards(writes) {
    const cards = writes.map((write) => this._card(write));
    cards[0].open = true;
    return cards;
  }

  _card(write) {
    const story = this.told.stories[write.id];
    const follow = element("button", {
      type: "button",
      class: "follow",
      "aria-pressed": "false",
      text: "Highlight",
      on: { click: () => this.moment.follow(write) },
    });
    this.follows.set(write, follow);
    return element(
      "details",
      { class: "card" },
      element("summary", {}, isolated(write.name, { class: "label" }), " is ", fateBadge(write.fate, write.cause)),
      element(
        "div",
        { class: "story" },
        element(
          "div",
          {},
          story
            ? element("ul", { class: "why" }, ...story.why.map((sentence) => element("li", {}, breakable(sentence))))
            : element("p", { class: "note", text: "Same result and cause as the first write in this group." }),
          element("p", { class: "steps" }, ...this._steps(write), follow),
        ),
        story?.advice.length ? this._advice(story.heading, story.advice) : null,
      ),
    );
  }

  /** The moments of a write, each a button that goes there. */
  _steps(write) {
    const steps = [[write.event, "written"]];
    const words = { save: "saved", undo: "reverted", replace: "replaced" };
    for (const arrow of this.history.pathOf(write)) {
      if (arrow.kind === "restore") {
        if (this.history.carried(arrow.to).includes(write.id)) steps.push([arrow.to, "restored"]);
      } else if (arrow.write === write.id)
        steps.push([arrow.kind === "save" ? arrow.to : arrow.from, words[arrow.kind]]);
    }
    const unique = new Map(steps.sort(([one], [other]) => one - other).map(([event, word]) => [event, word]));
    const all = [...unique];
    const shown = all.length > 8 ? [...all.slice(0, 4), null, ...all.slice(-3)] : all;
    return shown.map((step) =>
      step === null
        ? element("span", { class: "note", text: `${all.length - 7} more` })
        : element("button", {
            type: "button",
            class: "time",
            on: { click: () => this.moment.seek(step[0]) },
            text: `${step[1]} at ${clock(this.history.at[step[0]])}`,
          }),
    );
  }

  /** The fix. A long command wraps with a hanging indent, but is copied as one line. */
  _advice(heading, lines) {
    const typed = lines.map((line, at) => element("code", { text: at < lines.length - 1 ? `${line}\n` : line }));
    const code = element("pre", {}, ...typed);
    const copy = element("button", {
      type: "button",
      class: "copy",
      text: "Copy",
      on: { click: () => copied(code, copy) },
    });
    return element("div", { class: "advice" }, element("p", {}, isolated(heading), copy), code);
  }

  _press() {
    for (const [write, button] of this.follows)
      button.setAttribute("aria-pressed", String(this.moment.following === write));
  }
}

/** Copy text to the clipboard. If the browser refuses, the node stays selected for Ctrl+C. */
async function copied(node, button, text = node.textContent) {
  const range = document.createRange();
  range.selectNodeContents(node);
  getSelection().removeAllRanges();
  getSelection().addRange(range);
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = "Copied";
  } catch {
    button.textContent = "Press Ctrl+C";
  }
  setTimeout(() => {
    button.textContent = "Copy";
  }, 1500);
}
