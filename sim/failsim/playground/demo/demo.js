// Steps through the demo's two runs in the playground's picture. `runFrames` and the report's `content` have the runs.

const playground = document.getElementById("playground").content;
document.getElementById("demo-stage").prepend(playground.getElementById("scene"));

{{play-dom.js}}
{{play-scene.js}}
{{play-player.js}}

/** The start of a run, and then each command with the frames that follow it. */
function listSteps({ events }, run) {
  const commands = events.kind.flatMap((kind, event) =>
    events.kinds[kind] === "command" ? [{ time: events.at[event] / 1e6, command: events.texts[events.text[event]] }] : [],
  );
  return [{ time: 0, command: "" }, ...commands].map(({ time, command }, index) => {
    const end = commands[index]?.time ?? Infinity;
    return { command, frames: runFrames[run].filter((frame) => frame.time >= time && frame.time < end) };
  });
}

const demoSteps = content.runs.flatMap(listSteps);
const stepButtons = [...document.querySelectorAll(".demo-run button")];
let currentStep = 0;

function showStep(number) {
  if (!demoSteps[number]) return;
  const isNext = number === currentStep + 1;
  currentStep = number;
  stepButtons.forEach((button, index) => button.setAttribute("aria-current", index === number ? "step" : "false"));
  const startsFix = demoSteps[number + 1]?.command === "";
  const nextAction = stepButtons[number + 1]?.textContent;
  byId("demo-next").textContent = startsFix ? "Show the fix" : `Next: ${nextAction ?? "the details"}`;
  byId("demo-command").textContent = demoSteps[number].command;
  setAvailable(byId("demo-back"), number > 0);
  playPlayer.play(demoSteps[number].frames, isNext);
}

function showNext() {
  if (currentStep + 1 < demoSteps.length) showStep(currentStep + 1);
  else scrollBy(0, byId("demo-details").getBoundingClientRect().top);
}

/** A remote's keys step only while the picture or one of its buttons has the focus. */
function directionOf(key) {
  const arrow = hasModifier(key) ? undefined : { ArrowRight: 1, ArrowLeft: -1 }[key.key];
  return arrow ?? (key.target.closest("#demo") && remoteDirection(key));
}

/** Keys move the picture while most of it is in view. Otherwise they move the timelines, or scroll. */
function stepByKey(key) {
  const direction = directionOf(key);
  const { top, bottom } = byId("scene").getBoundingClientRect();
  if (!direction || top + bottom < 0 || key.target.closest("main, dialog")) return;
  key.preventDefault();
  showStep(currentStep + direction);
}

stepButtons.forEach((button, index) =>
  button.addEventListener("click", () => {
    showStep(index);
    byId("scene").scrollIntoView({ block: "nearest" });
  }),
);
byId("demo-back").addEventListener("click", () => showStep(currentStep - 1));
byId("demo-next").addEventListener("click", showNext);
document.addEventListener("keydown", stepByKey, { capture: true });
showStep(0);
byId("scene").focus({ preventScroll: true });
