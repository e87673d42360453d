// Reads a trace with speedscope's own importer, offline, and prints as JSON what it found.
// usage: node speedscope.mjs PACKAGE TRACE
import { readFileSync, readdirSync } from "node:fs";
import vm from "node:vm";

const [, , folder, trace] = process.argv;
const release = `${folder}/dist/release/`;
const bundle = readdirSync(release).find((name) => /^speedscope.*\.js$/.test(name));

// The package is the whole application, made for a browser. It is loaded up to where it would draw itself, with a
// stand-in for the browser that does nothing, and its importer is let out.
const source = readFileSync(release + bundle, "utf8")
  .replace(/(\w+)=Promise\.resolve\(\)\.then\(\(\)=>\((\w+)\(\),(\w+)\)\)/, "$1=globalThis.importers=Promise.resolve().then(()=>($2(),$3))")
  .replace(/\w+\(\w+\(\w+,null,\w+\(\w+,null\)\),document\.body[^;]*;\}\)\(\);/, "})();");
const nothing = new Proxy(function () {}, {
  get: (_, name) => (name === Symbol.toPrimitive ? () => "" : name === "then" ? undefined : nothing),
  set: () => true,
  apply: () => nothing,
  construct: () => nothing,
});
const log = [];
const say = (line) => log.push(line);
const world = {
  console: { log: say, warn: say, error: say, assert: () => {} },
  self: nothing, window: nothing, document: nothing, navigator: nothing, location: nothing, localStorage: nothing,
  requestAnimationFrame: nothing,
  URL, TextDecoder, TextEncoder, Uint8Array, WebAssembly, performance, setTimeout,
};
vm.createContext(world);
vm.runInContext(source, world);

const { importProfileGroupFromText } = await world.importers;
const group = await importProfileGroupFromText("run.trace.json", readFileSync(trace, "utf8"));
const profiles = group.profiles.map((profile) => {
  const spans = [];
  const open = [];
  profile.forEachCall(
    (node, value) => open.push([node.frame.name, value]),
    (_, value) => spans.push([...open.pop(), value]),
  );
  return { name: profile.getName(), spans };
});
process.stdout.write(JSON.stringify({ log, profiles }));
