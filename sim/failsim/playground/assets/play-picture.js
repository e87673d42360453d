// Draws the servers, the disk and the caption from the engine's frames.

const playPicture = (() => {
  const SERVICE_STATES = { stopped: "offline", starting: "starting…", running: "online", stopping: "stopping…", failed: "failed" };
  const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
  const nodes = new Map();

  /** The element of a server, which is created at its first use. */
  function nodeNamed(name) {
    if (!nodes.has(name)) {
      const node = byId("server-template").content.firstElementChild.cloneNode(true);
      node.dataset.node = name;
      node.setAttribute("aria-label", name);
      node.querySelector("h3").textContent = name;
      node.classList.add(nodes.size ? "second" : "first");
      byId("storage").before(node);
      nodes.set(name, node);
    }
    return nodes.get(name);
  }

  function setValue(element, value) {
    element.textContent = value ?? "none";
    element.classList.toggle("absent", value === null);
    element.classList.toggle("long", (value ?? "").length > 5);
  }

  /** Says what last happened to a copy of the value. */
  function setMark(element, event) {
    const text = { edit: "edited", save: "saved", restore: "restored", revert: "edit lost" }[event];
    element.replaceChildren(...(text ? [symbolIcon(event), ` ${text}`] : []));
    element.closest(".registry, #disk").dataset.mark = text ? event : "";
  }

  function drawService(node, server) {
    const hasService = server.owner && server.power;
    const isRunning = hasService && ["running", "stopping"].includes(server.service);
    node.querySelector(".service").dataset.state = hasService ? server.service : "absent";
    node.querySelector(".service-state").textContent = hasService ? SERVICE_STATES[server.service] : "";
    node.querySelector(".service .unit").textContent = isRunning ? "Uses port" : hasService ? "Not running" : "Not on this server";
    node.querySelector(".running-value").hidden = !isRunning;
    setValue(node.querySelector(".running-value"), server.running);
  }

  function drawServer(server, frames) {
    const node = nodeNamed(server.name);
    const role = server.paused ? "paused" : server.owner ? "owns the role" : "standby";
    node.classList.toggle("unpowered", !server.power);
    node.classList.toggle("booting", server.power && !server.member);
    const state = server.power ? [server.member ? role : "not in cluster"] : [symbolIcon("crash"), " no power"];
    node.querySelector(".server-state").replaceChildren(...state);
    drawService(node, server);
    setValue(node.querySelector(".registry-value"), server.value);
    // A revert stays visible until the next action, whatever follows it.
    const changes = frames.filter((frame) => frame.target === server.name);
    const revert = changes.findLast((frame) => frame.event === "revert");
    setMark(node.querySelector(".registry-state"), (revert ?? changes.at(-1))?.event);
    node.classList.toggle("crowded", Boolean(revert?.lost) && `${server.value}${revert.lost}`.length > 6);
    node.querySelector(".lost-value").replaceChildren(
      ...(revert?.lost ? [makeElement("span", "visually-hidden", "instead of "), makeElement("s", "reverted", revert.lost)] : []),
    );
  }

  function drawMachines(picture, frames) {
    for (const server of picture.servers) drawServer(server, frames);
    setValue(byId("checkpoint-value"), picture.checkpoint);
    byId("disk").classList.toggle("empty", picture.checkpoint === null);
    setMark(byId("disk-state"), frames.some((frame) => frame.event === "save") && picture.checkpoint !== null ? "save" : "");
    byId("picture").dispatchEvent(new CustomEvent("drawn", { detail: { frame: picture, frames } }));
  }

  function drawCaption(frames) {
    const frame = frames.at(-1);
    // A loss stays in the caption, above the routine events that follow it, until the student's next edit.
    const sinceEdit = frames.slice(frames.findLastIndex((earlier) => earlier.event === "edit") + 1);
    const loss = sinceEdit.findLast((earlier) => ["revert", "quorum-lost"].includes(earlier.event));
    const { event } = loss ?? frame;
    byId("caption").dataset.event = event;
    byId("caption-symbol").replaceChildren(eventSymbol(event));
    showText("revert-sentence", loss?.sentence);
    showText("sentence", loss === frame ? "" : frame.sentence);
  }

  /** Shows the last of `frames`, which are those of one action so far. With `animate`, its value travels first, and
   * the caption and `onShown` wait until it lands. */
  function draw(frames, animate, onShown) {
    const frame = frames.at(-1);
    const travels = animate && frame.source && frame.event !== "saving" && !reducedMotion.matches;
    playWires.show(frames);
    if (travels) return playWires.carry(frame, () => draw(frames, false, onShown));
    drawCaption(frames);
    drawMachines(frame, frames);
    onShown();
  }

  /** Puts a message of the page itself, such as an error, in the caption. */
  function say(text, kind) {
    drawCaption([{ event: kind, sentence: text }]);
  }

  return { draw, say, nodeNamed };
})();
