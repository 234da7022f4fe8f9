/** The runs of one command as one HTML page: a summary by drill and by application, and then each drill's report. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type DrillReport, drillVerdictLabels } from '../../../contract/drills/drills.ts';
import type { SkippedDrill } from './junit.ts';
import { escapeXml } from './markup.ts';
import { drillReportPage, drillReportSection, htmlPage, htmlTable } from './report-page.ts';

/** A repeated drill gets a full report only for its last run. A series ends at its first run that does not pass. */
export function drillSeriesPage(runs: readonly (DrillReport | SkippedDrill)[]): string {
  const reports = runs.flatMap((run) => ('reason' in run ? [] : run));
  const [first] = reports;
  if (first !== undefined && runs.length === 1) return drillReportPage(first).html;
  const passed = reports.filter(({ verdict }) => verdict === 'pass').length;
  const failed = reports.filter(({ verdict }) => verdict === 'fail').length;
  const open = runs.length - passed - failed;
  const title = `${passed} of ${runs.length} drill runs passed${first ? ` on ${first.cluster}` : ''}${open > 0 ? `; ${open} gave no result` : ''}`;
  const colour = failed > 0 ? 'fail' : open > 0 ? 'unknown' : 'pass';
  const byDrill = runs.map((run) =>
    'reason' in run
      ? [run.drill, 'No result', '', '', run.reason]
      : [
          run.drill,
          drillVerdictLabels[run.verdict],
          formatDuration(run.figures.writeGapMs),
          String(run.figures.lostWrites ?? 'unknown'),
          run.summary,
        ],
  );
  const byApplication = reports
    .flatMap(({ drill, figures: { probes = [] } }) => probes.map((probe) => ({ drill, ...probe })))
    .sort((a, b) => a.name.localeCompare(b.name))
    .map(({ name, drill, longestBadMs, totalBadMs, afterHealing }) => [
      name,
      drill,
      longestBadMs === null ? 'unknown' : formatDuration(longestBadMs),
      longestBadMs === null ? 'unknown' : formatDuration(totalBadMs),
      { good: 'yes', bad: 'NO', unknown: 'unknown' }[afterHealing ?? 'unknown'],
    ]);
  const isRepeated = ({ text }: DrillReport, at: number) =>
    reports[at + 1]?.text === text && reports[at]?.verdict === 'pass';
  return htmlPage(
    title,
    `<h1 class="${colour}">${escapeXml(title)}</h1>
<h2>By drill</h2>
${htmlTable(['drill', 'verdict', 'write downtime', 'lost writes', 'result'], byDrill)}
<h2>By application</h2>
${byApplication.length === 0 ? '<p>No drill probed an application.</p>' : htmlTable(['probe', 'drill', 'longest outage', 'total', 'recovered'], byApplication)}
${reports
  .filter((report, at) => !isRepeated(report, at))
  .map((report) => `<section>${drillReportSection(report)}</section>`)
  .join('\n')}`,
  );
}
