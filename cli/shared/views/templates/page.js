"use strict";
// Draws the data of page.py. Times are seconds from the left end of the axis.
// Texts come from users: insert them only as text, never as HTML.

const byId = (id) => document.getElementById(id);
const data = JSON.parse(byId("data").textContent);
const percent = (seconds) => `${(100 * seconds) / data.length}%`;
const counted = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
const fromTemplate = (id) => byId(id).content.firstElementChild.cloneNode(true);

function element(tag, className, ...children) {
  const made = document.createElement(tag);
  made.className = className;
  made.append(...children);
  return made;
}

function placed(made, start, end) {
  made.style.left = percent(start);
  made.style.width = percent(end - start);
  return made;
}

// "Mon 02 Mar 18:30". The offsets are in the data, because the browser's zone rules may differ from the controller's.
function moment(seconds) {
  const [, offset] = data.offsets.findLast(([from]) => from <= seconds);
  const [weekday, day, month, , time] = new Date((data.origin + seconds + offset) * 1000).toUTCString().split(/,? /);
  return `${weekday} ${day} ${month} ${time.slice(0, 5)}`;
}

function periodsOf(group) {
  let end = data.start;
  const periods = group.periods.map((index) => {
    const [length, style, cause] = data.shared[index];
    end += length;
    return { start: end - length, end, style, cause: data.shared[cause] };
  });
  const cause = (end) => `its schedule cannot be read until ${moment(end)}, so the last known state holds; without one, it counts as inactive`;
  return periods.concat(group.unanswered.map(([start, end]) => ({ start, end, style: "unanswered", cause: cause(end) })));
}

function drawAxis() {
  const lines = [];
  for (const [start, end, first, second] of data.ticks) {
    byId("days").append(placed(element("span", "", element("strong", "", first), " ", element("small", "", second)), start, end));
    lines.push(`linear-gradient(var(--rule) 0 0) ${percent(start)} / 1px 100% no-repeat`);
  }
  document.body.style.setProperty("--grid", lines.join());
}

function drawNow() {
  const now = Date.now() / 1000 - data.origin;
  const inside = now >= data.start && now < data.end;
  const at = inside ? now : data.start;
  document.body.style.setProperty("--now", percent(at));
  byId("now").textContent = `${inside ? "Now" : "Start"} ${moment(at).slice(-5)}`;
}

function drawBars(row) {
  const track = row.querySelector(".track");
  if (track.firstChild) return;
  for (const { start, end, style, cause } of periodsOf(groups.get(row))) {
    // Below a pixel, the pattern of a routine step would show on some bars and not on others.
    const brief = ["joining", "leaving"].includes(style) && end - start < data.length / 1000;
    const bar = placed(element("i", brief ? "not_lent" : style), start, end);
    bar.title = `${data.activities[style]}: ${moment(start)} to ${moment(end)}\n${cause}`.trim();
    track.append(bar);
  }
}

function explain(row) {
  if (row.querySelector(".explanation")) return;
  const group = groups.get(row);
  const panel = fromTemplate("explanation");
  panel.querySelector(".why").textContent = group.why;
  panel.querySelector(".names").textContent = group.ranges || "none";
  for (const [rule, text, decides] of group.steps.map((index) => data.shared[index])) {
    const step = element("li", "", element("span", "", rule), element("span", "", text));
    if (decides) step.setAttribute("aria-current", "step");
    panel.querySelector(".steps").append(step);
  }
  const table = panel.querySelector("tbody");
  for (const { start, style, cause } of periodsOf(group).sort((a, b) => a.start - b.start)) {
    const activity = element("td", "", element("i", `swatch ${style}`), data.activities[style]);
    table.append(element("tr", "", element("td", "", moment(start)), activity, element("td", "", cause)));
  }
  row.append(panel);
}

function rowOf(group) {
  const row = fromTemplate("row");
  const remark = `${counted(group.names.length, "machine")} · ${group.schedule}`;
  row.querySelector("strong").textContent = group.title;
  row.querySelector("small").textContent = remark;
  if (group.present) {
    row.querySelector("small").prepend(element("i", `swatch ${group.present}`), `${data.activities[group.present]} · `);
  }
  row.querySelector(".label").title = `${group.title}\n${remark}`;
  row.querySelector(".hours").textContent = `${group.hours} h`;
  row.firstElementChild.addEventListener("click", () => explain(row));
  return row;
}

function search() {
  const words = byId("search").value.toLowerCase().split(/\s+/).filter(Boolean);
  let machines = 0;
  let shown = 0;
  for (const [row, group] of groups) {
    const styles = new Set([group.present, ...group.periods.map((index) => data.shared[index][1])]);
    const common = [group.schedule, ...[...styles].map((style) => data.activities[style])].join(" ");
    const rest = words.filter((word) => !common.includes(word));
    const found = group.names.filter((name) => rest.every((word) => `sm/${name} ${group.namespace}/${name}`.includes(word)));
    row.hidden = rest.length > 0 && found.length === 0;
    machines += found.length;
    shown += !row.hidden;
  }
  byId("count").textContent = words.length ? `${counted(machines, "machine")} in ${counted(shown, "group")}` : "";
  byId("empty").hidden = shown > 0;
}

function onKey(event) {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const field = byId("search");
  const row = event.target.closest(".row");
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (event.key === "/" && event.target !== field) {
    field.focus();
  } else if (event.key === "Escape" && row) {
    row.open = false;
    row.firstElementChild.focus();
  } else if (step && event.target.matches("#search, .row > summary")) {
    const stops = [field, ...document.querySelectorAll(".row:not([hidden]) > summary")];
    stops[stops.indexOf(event.target) + step]?.focus();
  } else {
    return;
  }
  event.preventDefault();
}

const groups = new Map(data.groups.map((group) => [rowOf(group), group]));
const rows = [...groups.keys()];
// A large fleet has many thousands of bars. Rows below the first screen get theirs when they come near it.
const FIRST_SCREEN = 30;
const nearScreen = new IntersectionObserver(
  (entries) => entries.filter((entry) => entry.isIntersecting).forEach((entry) => drawBars(entry.target)),
  { rootMargin: "100%" },
);
rows.forEach((row, index) => {
  byId("rows").append(row);
  if (index < FIRST_SCREEN) drawBars(row);
  else nearScreen.observe(row);
});
drawAxis();
drawNow();
search();
setInterval(drawNow, 30_000);
byId("search").addEventListener("input", search);
addEventListener("keydown", onKey);
addEventListener("beforeprint", () => rows.forEach(drawBars));
requestAnimationFrame(() => setTimeout(() => performance.mark("drawn")));
