// Shows frames in the picture of the cluster (cluster.js), and their sentences in the caption.

const playScene = (() => {
  const cluster = new ClusterPicture(byId("picture"));
  const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

  function drawCaption(frames) {
    const frame = frames.at(-1);
    // A loss stays in the caption, above the routine events that follow it, until the student's next edit.
    const sinceEdit = frames.slice(frames.findLastIndex((earlier) => earlier.event === "edit") + 1);
    const loss = sinceEdit.findLast((earlier) => ["revert", "quorum-lost", "split"].includes(earlier.event));
    const { event } = loss ?? frame;
    byId("caption").dataset.event = event;
    byId("caption-symbol").replaceChildren(eventSymbol(event));
    showText("revert-sentence", loss?.sentence);
    showText("sentence", loss === frame ? "" : frame.sentence);
  }

  /** Only the frames of the levels on quorum have a downtime. */
  function drawClock({ quorum, picture }) {
    byId("clock")?.remove();
    byId("quorum-note")?.toggleAttribute("hidden", !quorum);
    if (!quorum) return;
    const seconds = Math.round(quorum.downtime);
    const isDown = !picture.roles.some((role) => role.state === "online");
    const time = makeElement("b", "", `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`);
    const clock = makeElement("div", isDown ? "down" : "", isDown ? "Downtime so far " : "Downtime ", time, makeElement("small", "", "Each action takes 2 minutes"));
    clock.id = "clock";
    cluster.slot("store").prepend(clock);
  }

  /** Shows the last of `frames`, which are those of one action so far. With `animate`, its value travels first,
   * at `speed`. The caption and `onShown` wait until it lands. */
  function draw(frames, animate, onShown, speed) {
    const frame = frames.at(-1);
    const { transfer } = frame.picture;
    if (animate && ["save", "restore", "revert"].includes(transfer?.kind) && !reducedMotion.matches) {
      return cluster.carry(transfer, frame.value, () => draw(frames, false, onShown), speed);
    }
    drawCaption(frames);
    drawClock(frame);
    cluster.draw({ ...frame.picture, earlier: frames.flatMap(({ picture }) => picture.transfer ?? []) });
    onShown();
  }

  return {
    draw,
    /** Puts a message of the page itself, such as an error, in the caption. */
    say: (sentence, event) => drawCaption([{ event, sentence }]),
    /** Ends the flight of a value that has not landed. */
    stop: () => cluster.draw({ ...cluster.picture, transfer: null }),
    slot: (name) => cluster.slot(name),
  };
})();
