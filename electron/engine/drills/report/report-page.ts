/** A drill's report as one HTML page that needs nothing else: no script, no network. */
import { formatDuration, formatList, formatUtcText } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type RenderedDrillReport,
  type DrillReportSvg,
  type DrillReport,
  expectationLabel,
  expectationTitle,
  LATE_WRITES_EXPLANATION,
  type CounterexampleCall,
  drillVerdictLabels,
} from '../../../contract/drills/drills.ts';
import { longestOutages } from '../application/answer-log.ts';
import { drillChartsOf, writesChart } from './charts.ts';
import { diskDurabilityTable } from './disks.ts';
import { toJunitXml } from './junit.ts';
import { PALETTE_CSS, svgCaption, svgElement, svgPicture, escapeXml, DRILL_CHART_WIDTH } from './markup.ts';

/** The maximum number of outages that are listed for each probe. */
const LISTED_OUTAGES = 5;

const STYLE = `${PALETTE_CSS}
body { font: 15px/1.5 system-ui, sans-serif; color: var(--text); background: var(--back); max-width: ${DRILL_CHART_WIDTH}px; margin: 2rem auto; padding: 0 1rem; overflow-wrap: break-word }
h1 { font-size: 1.5rem; margin: 0 } h2 { font-size: 1.05rem; margin: 2rem 0 .5rem } figure { margin: 1rem 0 } figcaption { margin-bottom: .3rem; font-size: .9rem }
table { border-collapse: collapse; width: 100% } th, td { text-align: left; padding: .3rem .8rem .3rem 0; border-bottom: 1px solid var(--line); vertical-align: top } th { color: var(--soft); font-weight: 500 } td:first-child { white-space: nowrap }
pre { border: 1px solid var(--line); padding: .8rem; white-space: pre-wrap } .soft { color: var(--soft); font-size: .9rem } .pass { color: var(--good) } .fail { color: var(--bad) } svg { width: 100%; height: auto }
section { margin-top: 3rem; padding-top: 2rem; border-top: 2px solid var(--line); break-before: page }`;
const LEFT = 140;
const RIGHT = DRILL_CHART_WIDTH - 40;
const ROW_HEIGHT = 44;
const MAX_LABELS = 10;

const rows: Record<string, (run: Compared) => string> = {
  verdict: ({ verdict }) => drillVerdictLabels[verdict],
  'write downtime': ({ figures }) => time(figures.writeGapMs),
  'leader changes': ({ figures }) => String(figures.leaderChanges),
  'failed requests': ({ figures }) => `${figures.errors} of ${figures.operations}`,
  'lost writes': ({ figures }) => `${figures.lostWrites ?? 'unknown'} of ${figures.writes}`,
  'late writes': ({ figures: { lateWrites } }) => String(lateWrites ?? 'unknown'),
  'median latency': ({ figures }) => time(figures.p50Ms),
  'p99 latency': ({ figures }) => time(figures.p99Ms),
};

export function drillReportPage(report: DrillReport): RenderedDrillReport {
  const parts = partsOf(report);
  const title = `${drillVerdictLabels[report.verdict]}: ${report.drill} on ${report.cluster}`;
  return { ...parts, html: htmlPage(title, drillReportSection(report, parts)) };
}

function partsOf(report: DrillReport): Omit<RenderedDrillReport, 'html'> {
  const { figures, prediction } = report;
  return {
    pictures: [
      ...(figures.counterexample.length > 0 ? [counterexamplePicture(figures.counterexample)] : []),
      ...drillChartsOf(report),
      ...(typeof prediction === 'string'
        ? []
        : [writesChart(prediction, 'In the simulator: acknowledged writes per second')]),
    ],
    comparison: comparisonOf(report),
    outages: outagesOf(report),
    incidents: incidentsOf(report),
    disks: diskDurabilityTable(figures),
    junit: toJunitXml([report]),
    again: `synod drill run ${report.operationId} --cluster ${report.cluster} --seed ${report.seed}`,
  };
}

function incidentsOf({ incidents = [] }: DrillReport): RenderedDrillReport['incidents'] {
  const rows = incidents.map(({ title, text, fromMs, toMs }) => [
    `at ${(fromMs / 1000).toFixed(1)} s for ${formatDuration(Math.round((toMs - fromMs) / 100) * 100)}`,
    title,
    text,
  ]);
  return rows.length === 0 ? undefined : { head: ['real incident', 'cause', 'what happened'], rows };
}

function outagesOf({ figures: { probes = [] } }: DrillReport): RenderedDrillReport['outages'] {
  const rows = probes.flatMap(({ name, outages }) =>
    longestOutages(outages, LISTED_OUTAGES).map(({ state, fromMs, toMs, detail }) => [
      `${name} at ${(fromMs / 1000).toFixed(1)} s`,
      `${state} for ${formatDuration(Math.ceil(toMs - fromMs))}`,
      detail,
    ]),
  );
  return rows.length === 0 ? undefined : { head: ['probe', 'longest outages', 'first response'], rows };
}

export function drillReportSection(
  report: DrillReport,
  { pictures, comparison, outages, incidents, disks, again } = partsOf(report),
): string {
  const title = escapeXml(`${report.drill} on ${report.cluster}`);
  const verdict = drillVerdictLabels[report.verdict];
  const expectations = report.expectations.map(({ name, wanted, seen, holds }) => [
    expectationTitle(name),
    wanted,
    seen,
    expectationLabel(holds),
  ]);
  const errors = report.figures.errorKinds.map(({ count, text }) => [String(count), text]);
  const steps = report.steps.map(({ startedAtMs, step, outcome }) => [
    `${(startedAtMs / 1000).toFixed(1)} s`,
    step,
    outcome,
  ]);
  return `<h1><span class="${report.verdict}">${verdict}</span> · ${title}</h1>
<p>${escapeXml(report.about)}</p><p><b>${escapeXml(report.summary)}</b></p>
<p class="soft">Run by ${escapeXml(report.who)} from ${formatUtcText(report.startedAtUnixMs)} to ${formatUtcText(report.endedAtUnixMs)}. Reason: ${escapeXml(report.why ?? 'none given')}</p>
${incidents ? `<h2>Real incidents during the drill</h2>${htmlTable(incidents.head, incidents.rows)}` : ''}
${report.incidents?.length === 0 ? '<p class="soft">No real incident was found during the drill.</p>' : ''}
<h2>Expectations</h2>
${htmlTable(['expectation', 'expected', 'observed', 'met'], expectations)}
${disks ? `<h2>Disks after the power cut</h2>${htmlTable(disks.head, disks.rows)}<p>${disks.notes.map(escapeXml).join('<br>')}</p>` : ''}
${outages ? `<h2>Application outages</h2>${htmlTable(outages.head, outages.rows)}` : ''}
<h2>Client results</h2>
${pictures.map((one) => `<figure><figcaption>${escapeXml(one.title)}</figcaption>${one.svg}</figure>`).join('\n')}
${errors.length === 0 ? '' : htmlTable(['requests', 'error'], errors)}
<h2>Comparison</h2>
${htmlTable(comparison.head, comparison.rows)}
<p class="soft">${comparison.notes.map(escapeXml).join('<br>')}</p>
<h2>Steps</h2>
${htmlTable(['at', 'step', 'result'], steps)}
<h2>Healing</h2>
<ul>${report.healing.map(({ text, holds }) => `<li${holds ? '' : ' class="fail"'}>${escapeXml(text)}`).join('')}</ul>
<h2>Run it again</h2>
<pre>${escapeXml(again)}</pre>
<p class="soft">On another console, save this file and specify its name instead of ${report.operationId}:</p>
<pre>${escapeXml(report.text)}</pre>`;
}

export function htmlPage(title: string, body: string): string {
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>${escapeXml(title)}</title>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"><style>${STYLE}</style></head><body><main>
${body}
</main></body></html>
`;
}

export function htmlTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const row = (tag: string, cells: readonly string[]) =>
    `<tr>${cells.map((cell) => `<${tag}>${escapeXml(cell)}`).join('')}`;
  return `<table>${row('th', head)}${rows.map((cells) => row('td', cells)).join('')}</table>`;
}

type Compared = Pick<NonNullable<DrillReport['previous']>, 'verdict' | 'figures'>;

const time = (ms: number | null) => (ms === null ? 'unknown' : formatDuration(ms));

/** Compares a run's figures with the simulator's prediction and with the last run of the same drill. */
function comparisonOf(report: DrillReport): RenderedDrillReport['comparison'] {
  const { prediction, previous } = report;
  const columns = new Map<string, Compared>([['this run', report]]);
  if (typeof prediction !== 'string') columns.set('simulated', prediction);
  if (previous !== null) columns.set('last run', previous);
  const cells = { ...rows };
  for (const { name } of report.figures.probes ?? [])
    cells[`probe ${name}, bad for`] = ({ figures }) =>
      time(figures.probes?.find((one) => one.name === name)?.longestBadMs ?? null);
  return {
    head: ['metric', ...columns.keys()],
    rows: Object.entries(cells).map(([name, cellOf]) => [name].concat([...columns.values()].map(cellOf))),
    notes: [
      ...([...columns.values()].some(({ figures }) => figures.lateWrites) ? [LATE_WRITES_EXPLANATION] : []),
      ...describeRoutes(report),
      previous === null
        ? 'There is no earlier report of this drill on this cluster.'
        : `The last run was ${previous.operationId} at ${formatUtcText(previous.startedAtUnixMs)}, with seed ${previous.seed}${previous.isSameFile ? '' : ' and another version of the file'}.`,
      ...(typeof prediction === 'string' ? [`There is no prediction. ${prediction}`] : prediction.limits),
    ],
  };
}

function describeRoutes({ clientWays }: DrillReport): string[] {
  const by = (wanted: 'direct' | 'ssh') => clientWays.filter(({ way }) => way === wanted).map(({ node }) => node);
  const [direct, relayed] = [by('direct'), by('ssh')];
  if (relayed.length === 0) return direct.length === 0 ? [] : ['The clients connected directly to the client ports.'];
  const others = direct.length === 0 ? '' : `, and directly to ${formatList(direct)}`;
  return [
    `The clients connected through SSH to ${formatList(relayed)}${others}. Their latencies include SSH, and their requests did not cross the network that your own clients use.`,
  ];
}

/**
 * Draws the calls of a violation, each as a bar from its request to its answer. Only their order matters, so the times
 * are evenly spaced: a call of 2 ms stays visible beside one of 10 s.
 */
function counterexamplePicture(calls: readonly CounterexampleCall[]): DrillReportSvg {
  const times = [...new Set(calls.flatMap((call) => [call.calledAtMs, call.returnedAtMs]))].sort((a, b) => a - b);
  const x = (ms: number) => LEFT + (times.indexOf(ms) / Math.max(1, times.length - 1)) * (RIGHT - LEFT);
  const bottom = calls.length * ROW_HEIGHT + 4;
  const axis = times
    .filter((_, at) => at % Math.ceil(times.length / MAX_LABELS) === 0)
    .flatMap((ms) => [
      svgElement('line', { x1: x(ms), x2: x(ms), y1: 0, y2: bottom }),
      svgElement('text', { x: x(ms), y: bottom + 15, 'text-anchor': 'middle' }, `${(ms / 1000).toFixed(3)} s`),
    ]);
  const rows = calls.flatMap(({ client, calledAtMs, returnedAtMs, text }, row) => {
    const [left, right, y] = [x(calledAtMs), x(returnedAtMs), row * ROW_HEIGHT + 22];
    const tone = returnedAtMs === times.at(-1) ? { class: 'bad' } : {};
    return [
      svgElement('text', { x: 0, y: y + 11 }, client),
      svgCaption(text, { left: left + 4, right: right - 4, y: y - 6 }),
      svgElement('rect', { ...tone, x: left, y, width: Math.max(3, right - left), height: 14, rx: 3 }),
    ];
  });
  const title =
    'Counterexample: the last response contradicts the requests before it. Each bar spans from request to response.';
  return svgPicture(title, bottom + 22, [...axis, ...rows]);
}
