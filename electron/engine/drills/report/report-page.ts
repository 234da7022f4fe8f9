/** A drill's report as one HTML page that needs nothing else: no script, no network. */
import type { DrillReport } from '../../../contract/drills.ts';
import { inWords } from '../file/duration.ts';

const WIDTH = 960;
const HEIGHT = 150;
const LEFT = 56;
const BOTTOM = 20;
const WORDS = {
  pass: 'Passed',
  fail: 'Failed',
  aborted: 'Aborted',
  notInjected: 'Not carried out',
  unknown: 'Not known',
} as const;

const STYLE = `
:root { color-scheme: light dark; --text: #16202c; --soft: #5a6675; --line: #d5dbe2; --back: #fff; --data: #1769aa; --fault: #d9480f33; --bad: #b42318; --good: #18794e }
@media (prefers-color-scheme: dark) { :root { --text: #e6ebf1; --soft: #9aa7b6; --line: #313b47; --back: #11161c; --data: #63b3ed; --fault: #ff922b33; --bad: #ff8a7a; --good: #5cd394 } }
body { font: 15px/1.5 system-ui, sans-serif; color: var(--text); background: var(--back); max-width: 960px; margin: 2rem auto; padding: 0 1rem }
h1 { font-size: 1.5rem; margin: 0 } h2 { font-size: 1.05rem; margin: 2rem 0 .5rem }
table { border-collapse: collapse; width: 100% } th, td { text-align: left; padding: .3rem .8rem .3rem 0; border-bottom: 1px solid var(--line); vertical-align: top } th { color: var(--soft); font-weight: 500 }
pre { background: color-mix(in srgb, var(--line) 35%, transparent); padding: .8rem; overflow-x: auto } .soft { color: var(--soft) } .good { color: var(--good) } .bad { color: var(--bad) } svg text { fill: var(--soft); font-size: 11px } svg { width: 100%; height: auto }`;

/** `before`: the run of the same drill before this one, to compare with. */
export function reportPage(report: DrillReport, before: DrillReport | null): string {
  const { figures } = report;
  const tone = report.verdict === 'pass' ? 'good' : report.verdict === 'fail' ? 'bad' : 'soft';
  const title = `${report.drill} on ${report.cluster}`;
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>${safe(`${WORDS[report.verdict]}: ${title}`)}</title>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"><style>${STYLE}</style></head><body>
<h1><span class="${tone}">${WORDS[report.verdict]}</span> · ${safe(title)}</h1>
<p>${safe(report.about)}</p><p><b>${safe(report.summary)}</b></p>
<p class="soft">${safe(moment(report.startedAtUnixMs))} to ${safe(moment(report.endedAtUnixMs))} · ${safe(report.who)}${report.why === null ? '' : ` · ${safe(report.why)}`}</p>
${figures === null ? '' : charts(report, figures)}
<h2>Expected</h2>
<table><tr><th>what<th>wanted<th>seen<th></tr>${report.expectations
    .map(({ name, wanted, seen, holds }) => {
      const [word, how] = holds === null ? ['not known', 'soft'] : holds ? ['yes', 'good'] : ['no', 'bad'];
      return `<tr><td>${safe(name)}<td>${safe(wanted)}<td>${safe(seen)}<td class="${how}">${word}</tr>`;
    })
    .join('')}</table>
${figures === null || figures.counterexample.length === 0 ? '' : `<h2>Answers that no order explains</h2><pre>${safe(figures.counterexample.join('\n'))}</pre>`}
<h2>What was done</h2>
<table><tr><th>at<th>step<th>what came of it</tr>${report.steps
    .map(
      (step) =>
        `<tr><td>${safe(inWords(Math.max(0, step.startedAtMs)))}<td>${safe(step.step)}<td>${safe(step.outcome)}</tr>`,
    )
    .join('')}</table>
<p>${safe(report.healing)}</p>
${before === null ? '' : comparison(report, before)}
<h2>Run it again</h2>
<pre>synod drill run FILE --cluster ${safe(report.cluster)} --seed ${report.seed}</pre>
<p class="soft">with this as FILE:</p><pre>${safe(report.text)}</pre>
</body></html>
`;
}

function charts(report: DrillReport, figures: NonNullable<DrillReport['figures']>): string {
  const { seconds } = figures;
  const errors = figures.errorKinds.map(({ text, count }) => `${count} × ${text}`).join('\n');
  return `<h2>What clients saw</h2>
<p>${figures.operations} calls, ${figures.errors} without an answer. Half took up to ${figures.p50Ms ?? '?'} ms, 99 % up to ${figures.p99Ms ?? '?'} ms. Shaded: a fault was held.</p>
${chart(report, { label: 'writes a second', values: seconds.map(({ writes }) => writes) })}
${chart(report, { label: 'slowest answer, ms', values: seconds.map(({ slowestMs }) => slowestMs ?? 0) })}
${errors === '' ? '' : `<pre>${safe(errors)}</pre>`}`;
}

/** A bar for each second. */
function chart({ steps }: DrillReport, { label, values }: { label: string; values: readonly number[] }): string {
  const most = Math.max(1, ...values);
  const count = Math.max(1, values.length);
  const x = (second: number) => LEFT + (Math.min(Math.max(second, 0), count) / count) * (WIDTH - LEFT);
  const y = (value: number) => (1 - value / most) * (HEIGHT - BOTTOM - 10) + 10;
  const shaded = faultsOf(steps).map(
    ({ fromMs, toMs }) =>
      `<rect x="${at(x(fromMs / 1000))}" y="0" width="${at(Math.max(2, x(toMs / 1000) - x(fromMs / 1000)))}" height="${HEIGHT - BOTTOM}" fill="var(--fault)"/>`,
  );
  const width = Math.max(1, (WIDTH - LEFT) / count - 1);
  const bars = values.map((value, second) =>
    value === 0
      ? ''
      : `<rect x="${at(x(second))}" y="${at(y(value))}" width="${at(width)}" height="${at(HEIGHT - BOTTOM - y(value))}" fill="var(--data)"/>`,
  );
  return `<svg viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="${safe(label)}">${shaded.join('')}${bars.join('')}
<text x="0" y="18">${Math.round(most)}</text><text x="0" y="${HEIGHT - BOTTOM}">0</text><text x="${LEFT}" y="${HEIGHT - 4}">${safe(label)}</text><text x="${WIDTH}" y="${HEIGHT - 4}" text-anchor="end">${count} s</text></svg>`;
}

/** From when to when each fault was held: until its deadline, or until everything was healed. */
export function faultsOf(steps: DrillReport['steps']): { fromMs: number; toMs: number }[] {
  return steps.flatMap(({ startedAtMs, faultUntilMs }) => {
    if (faultUntilMs === null) return [];
    const healed = steps.find((step) => step.startedAtMs > startedAtMs && /^\d+\. heal /.test(step.step));
    return { fromMs: startedAtMs, toMs: Math.min(faultUntilMs, healed?.endedAtMs ?? faultUntilMs) };
  });
}

function comparison(report: DrillReport, before: DrillReport): string {
  const rows: [string, (of: NonNullable<DrillReport['figures']>) => string][] = [
    ['longest time without a write', ({ writeGapMs }) => inWords(writeGapMs)],
    ['99 % of answers within', ({ p99Ms }) => (p99Ms === null ? 'not known' : `${p99Ms} ms`)],
    ['calls without an answer', ({ errors }) => String(errors)],
  ];
  const cell = (of: DrillReport, tell: (figures: NonNullable<DrillReport['figures']>) => string) =>
    of.figures === null ? 'not known' : safe(tell(of.figures));
  return `<h2>Beside the run before</h2><table><tr><th><th>${safe(moment(before.startedAtUnixMs))}<th>now</tr>
<tr><td>verdict<td>${WORDS[before.verdict]}<td>${WORDS[report.verdict]}</tr>${rows
    .map(([name, tell]) => `<tr><td>${name}<td>${cell(before, tell)}<td>${cell(report, tell)}</tr>`)
    .join('')}</table>`;
}

function moment(unixMs: number): string {
  return new Date(unixMs).toISOString().replace('T', ' ').slice(0, 19);
}

const at = (value: number): string => value.toFixed(1);

const ENTITIES: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' };

function safe(text: string): string {
  return text.replaceAll(/[&<>"']/g, (character) => ENTITIES[character] ?? character);
}
