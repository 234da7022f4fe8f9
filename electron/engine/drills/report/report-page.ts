/** A drill's report as one HTML page that needs nothing else: no script, no network. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type DrillPage, type DrillReport, holdsWord, verdictWords } from '../../../contract/drills.ts';
import { longest } from '../application/answer-log.ts';
import { chartsOf, writesChart } from './charts.ts';
import { comparisonOf, moment } from './comparison.ts';
import { counterexamplePicture } from './counterexample.ts';
import { disksTable } from './disks.ts';
import { junitOf } from './junit.ts';
import { COLOURS, safe, WIDTH } from './markup.ts';

/** For each probe. */
const LISTED_OUTAGES = 5;

const STYLE = `${COLOURS}
body { font: 15px/1.5 system-ui, sans-serif; color: var(--text); background: var(--back); max-width: ${WIDTH}px; margin: 2rem auto; padding: 0 1rem; overflow-wrap: break-word }
h1 { font-size: 1.5rem; margin: 0 } h2 { font-size: 1.05rem; margin: 2rem 0 .5rem } figure { margin: 1rem 0 } figcaption { margin-bottom: .3rem; font-size: .9rem }
table { border-collapse: collapse; width: 100% } th, td { text-align: left; padding: .3rem .8rem .3rem 0; border-bottom: 1px solid var(--line); vertical-align: top } th { color: var(--soft); font-weight: 500 } td:first-child { white-space: nowrap }
pre { border: 1px solid var(--line); padding: .8rem; white-space: pre-wrap } .soft { color: var(--soft); font-size: .9rem } .pass { color: var(--good) } .fail { color: var(--bad) } svg { width: 100%; height: auto }`;

export function reportPage(report: DrillReport): DrillPage {
  const { figures, prediction } = report;
  const parts = {
    pictures: [
      ...(figures.counterexample.length > 0 ? [counterexamplePicture(figures.counterexample)] : []),
      ...chartsOf(report),
      ...(typeof prediction === 'string'
        ? []
        : [writesChart(prediction, 'In the simulator: acknowledged writes per second')]),
    ],
    comparison: comparisonOf(report),
    outages: outagesOf(report),
    disks: disksTable(figures),
    again: `synod drill run ${report.operationId} --cluster ${report.cluster} --seed ${report.seed}`,
  };
  return { ...parts, html: htmlOf(report, parts), junit: junitOf([report]) };
}

function outagesOf({ figures: { probes = [] } }: DrillReport): DrillPage['outages'] {
  const rows = probes.flatMap(({ name, outages }) =>
    longest(outages, LISTED_OUTAGES).map(({ state, fromMs, toMs, detail }) => [
      `${name} at ${(fromMs / 1000).toFixed(1)} s`,
      `${state} for ${formatDuration(Math.ceil(toMs - fromMs))}`,
      detail,
    ]),
  );
  return rows.length === 0 ? undefined : { head: ['probe', 'longest outages', 'first response'], rows };
}

function htmlOf(report: DrillReport, { pictures, comparison, outages, disks, again }: Omit<DrillPage, 'html'>): string {
  const title = safe(`${report.drill} on ${report.cluster}`);
  const verdict = verdictWords[report.verdict];
  const expectations = report.expectations.map(({ name, wanted, seen, holds }) => [
    name,
    wanted,
    seen,
    holdsWord(holds),
  ]);
  const errors = report.figures.errorKinds.map(({ count, text }) => [String(count), text]);
  const steps = report.steps.map(({ startedAtMs, step, outcome }) => [
    `${(startedAtMs / 1000).toFixed(1)} s`,
    step,
    outcome,
  ]);
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>${verdict}: ${title}</title>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"><style>${STYLE}</style></head><body><main>
<h1><span class="${report.verdict}">${verdict}</span> · ${title}</h1>
<p>${safe(report.about)}</p><p><b>${safe(report.summary)}</b></p>
<p class="soft">Run by ${safe(report.who)} from ${moment(report.startedAtUnixMs)} to ${moment(report.endedAtUnixMs)}. Reason: ${safe(report.why ?? 'none given')}</p>
<h2>Expectations</h2>
${table(['expectation', 'expected', 'observed', 'met'], expectations)}
${disks ? `<h2>Disks after the power cut</h2>${table(disks.head, disks.rows)}<p>${disks.notes.map(safe).join('<br>')}</p>` : ''}
${outages ? `<h2>Application outages</h2>${table(outages.head, outages.rows)}` : ''}
<h2>Client results</h2>
${pictures.map((one) => `<figure><figcaption>${safe(one.title)}</figcaption>${one.svg}</figure>`).join('\n')}
${errors.length === 0 ? '' : table(['requests', 'error'], errors)}
<h2>Comparison</h2>
${table(comparison.head, comparison.rows)}
<p class="soft">${comparison.notes.map(safe).join('<br>')}</p>
<h2>Steps</h2>
${table(['at', 'step', 'result'], steps)}
<h2>Healing</h2>
<ul>${report.healing.map(({ text, holds }) => `<li${holds ? '' : ' class="fail"'}>${safe(text)}`).join('')}</ul>
<h2>Run it again</h2>
<pre>${safe(again)}</pre>
<p class="soft">On another console, save this file and specify its name instead of ${report.operationId}:</p>
<pre>${safe(report.text)}</pre>
</main></body></html>
`;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const row = (tag: string, cells: readonly string[]) => `<tr>${cells.map((cell) => `<${tag}>${safe(cell)}`).join('')}`;
  return `<table>${row('th', head)}${rows.map((cells) => row('td', cells)).join('')}</table>`;
}
