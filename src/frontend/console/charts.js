// The live charts: one line for each node. Chart is the global of Chart.js.

import { segments } from "./address.js";
import { cluster } from "./cluster.js";
import { $, el, nodeLabel, update } from "./dom.js";
import { clock, latency, rate, size } from "./text.js";

const mean = (values) => values.reduce((a, b) => a + b) / values.length;
const max = (values) => Math.max(...values);

// `least`: the axis reaches at least so far. `join` makes one point of several samples.
const CHARTS = [
  { field: "ops", title: "Operations", note: "per second", format: rate, least: 4, join: mean },
  { field: "p99", title: "Latency", note: "99th percentile", format: latency, least: 100, join: max },
  { field: "disk", title: "Disk", note: "size of the store", format: size, least: 4096, join: max },
  { field: "writes", title: "Writes", note: "per second", format: rate, least: 4, join: mean },
  { field: "errors", title: "Errors", note: "per second", format: rate, least: 4, join: mean },
  { field: "memory", title: "Memory", note: "resident", format: size, least: 4096, join: max },
];

const chosenSeconds = segments($("#window"), "seconds");
let windowMs;

Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;
Chart.defaults.font.size = 11;
Chart.defaults.color = "#66728a";

// Ticks at round times.
function timeTicks(axis) {
  const step = windowMs <= 60_000 ? 20_000 : windowMs <= 300_000 ? 60_000 : 120_000;
  axis.ticks = [];
  for (let at = Math.ceil(axis.min / step) * step; at <= axis.max; at += step) axis.ticks.push({ value: at });
}

function createChart({ field, title, note, format, least }) {
  const canvas = el("canvas", { id: `chart-${field}`, role: "img", ariaLabel: `${title}, ${note}` });
  $("#charts").append(el("section.card", el("h2", title, el("small", note)), el("div.plot", canvas)));
  const grid = { color: "#edf0f5", drawBorder: false, drawTicks: false };
  const timeLabel = (at) => (windowMs <= 60_000 ? clock(at) : clock(at).slice(0, 5));
  return new Chart(canvas, {
    type: "line",
    options: {
      animation: false,
      maintainAspectRatio: false,
      interaction: { mode: "index", intersect: false },
      elements: { point: { radius: 0, hoverRadius: 3 }, line: { borderWidth: 1.75, borderJoinStyle: "round" } },
      scales: {
        x: { type: "linear", grid, afterBuildTicks: timeTicks,
             // Without this, the plot would shrink whenever a label comes to its edge.
             afterFit: (axis) => Object.assign(axis, { paddingLeft: 0, paddingRight: 22 }),
             ticks: { callback: timeLabel, maxRotation: 0, padding: 8 } },
        y: { min: 0, suggestedMax: least, grid, afterFit: (axis) => (axis.width = 62),
             ticks: { callback: (value) => format(value), maxTicksLimit: 5, padding: 8 } },
      },
      plugins: {
        legend: { display: false },
        tooltip: {
          backgroundColor: "#141c2e", padding: 10, boxPadding: 4, boxWidth: 8, boxHeight: 8,
          callbacks: { title: ([item]) => item && clock(item.parsed.x),
                       label: (item) => `${item.dataset.label}   ${format(item.parsed.y)}` },
        },
      },
    },
  });
}

// The same times for all nodes. Where a node has no sample, its line has a gap.
function pointsOf(node, { field, join }, end, step) {
  const buckets = Array.from({ length: windowMs / step + 1 }, () => []);
  for (const sample of node.samples) {
    if (sample[field] !== null) buckets[Math.ceil((sample.at - end + windowMs) / step)]?.push(sample[field]);
  }
  return buckets.map((values, i) => ({ x: end - windowMs + i * step, y: values.length ? join(values) : null }));
}

// A step of the axis that is round in KiB, MiB or GiB.
const binaryStep = (datasets) =>
  2 ** Math.ceil(Math.log2(max([4096, ...datasets.map((set) => max(set.data.map((point) => point.y)))]) / 4));

export function renderCharts() {
  windowMs = chosenSeconds() * 1000;
  update($("#legend"), cluster.nodes.map(nodeLabel));
  const step = windowMs <= 300_000 ? 2000 : 4000;
  const end = Math.floor(cluster.updatedAt / step) * step;
  for (const spec of CHARTS) {
    const chart = (spec.chart ??= createChart(spec));
    chart.data.datasets = cluster.nodes.map((node) => Object.assign(
      chart.data.datasets.find((set) => set.id === node.id) ?? { id: node.id },
      { label: node.address, borderColor: node.color, backgroundColor: node.color,
        data: pointsOf(node, spec, end, step) }));
    chart.options.scales.x.min = end - windowMs;
    chart.options.scales.x.max = end;
    if (spec.format === size) chart.options.scales.y.ticks.stepSize = binaryStep(chart.data.datasets);
    chart.update();
  }
}
