import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDisk } from '../../../../test/fixtures/temporary-disk.ts';
import { type DrillReport, drillReportSchema } from '../../../contract/drills/drills.ts';
import { FleetStore } from '../../state/store/store.ts';
import { ProbeCallStats } from '../probe/probe-log.ts';
import { toJunitXml } from './junit.ts';
import { drillReportPage } from './report-page.ts';
import { getDrillReport, saveDrillReport, listDrillReports } from './reports.ts';
import { drillSeriesPage } from './series-page.ts';

const figures = {
  ...new ProbeCallStats(() => 0).figures(),
  leaderChanges: 1,
  writeGapMs: 400,
  counterexample: [{ client: 'writer 1', calledAtMs: 1, returnedAtMs: 2, text: 'get k1 → <script>' }],
  seconds: [0, 1, 2, 3].map((second) => ({ second, writes: 9, errors: 0, slowestMs: 3 })),
};

const report: DrillReport = {
  operationId: 'o-00000001',
  drill: 'mine',
  about: '<script>alert(1)</script>',
  text: 'name: mine # <b>',
  seed: 7,
  cluster: 'orders',
  clusterId: 'c-00000001',
  who: 'ops@laptop',
  why: '"because" & so on',
  startedAtUnixMs: 0,
  endedAtUnixMs: 9000,
  verdict: 'fail',
  summary: 'Failed.',
  steps: [{ step: '1. add <script>', startedAtMs: 0, endedAtMs: 1, outcome: 'done' }],
  faults: [{ title: '<script>', fromMs: 1000, toMs: 3000 }],
  expectations: [{ name: 'lost writes', wanted: '0', seen: '2', holds: false }],
  healing: [{ text: 'No node has an active fault.', holds: true }],
  figures,
  clientWays: [],
  prediction: 'The drill was stopped.',
  previous: null,
};

it('the HTML report of a chaos drill escapes all text, and loads no external resources', () => {
  const { html } = drillReportPage(report);
  expect(html).toContain('&#60;script&#62;alert(1)&#60;/script&#62;');
  expect(html).toContain('&#34;because&#34; &#38; so on');
  expect(html).not.toMatch(/<script|# <b>|src=|href=|url\(/);
  expect(html).toContain("default-src 'none'");
});

it("the chart in a chaos drill's report shades the seconds in which a fault was active", () => {
  const chart = drillReportPage(report).pictures.find(({ title }) => title.startsWith('Acknowledged'))?.svg ?? '';
  const [, x, width] = /x="([\d.]+)" y="0" width="([\d.]+)" class="shade"/.exec(chart) ?? [];
  const placeOf = (label: string) => Number(new RegExp(`<text x="([\\d.]+)"[^>]*>${label}<`).exec(chart)?.[1] ?? -1);
  expect([Number(x), Number(x) + Number(width)]).toEqual([placeOf('1 s'), placeOf('3 s')]);
});

it("the chart in a chaos drill's report draws a write outage shorter than one bar at its position and to scale", () => {
  const writeGaps = [
    { fromMs: 1000, toMs: 1398 },
    { fromMs: 0, toMs: 110 },
  ];
  const { pictures } = drillReportPage({ ...report, figures: { ...figures, writeGaps } });
  const chart = pictures.find(({ title }) => title.startsWith('Acknowledged'))?.svg ?? '';
  // A second is 223 wide, and the axis begins at 48.
  expect(chart.match(/<rect [^>]*class="gap"/g)).toEqual(['<rect x="271" width="88.8" class="gap"']);
  expect(chart).toContain('red: write downtime, at most 398 ms');
  expect(chart.indexOf('class="shade"')).toBeGreaterThan(chart.indexOf('class="gap"'));
});

it("a chaos drill's report shows the predicted values and those of the previous run beside the measured ones", () => {
  const prediction = {
    ...report,
    figures: { ...figures, writeGapMs: 350 },
    limits: ['Not simulated: x.'],
    isWhole: true,
  };
  const previous = { ...report, figures: { ...figures, writeGapMs: 2000 }, isSameFile: false };
  const { html } = drillReportPage({ ...report, prediction, previous });
  expect(html).toContain('<td>write downtime<td>400 ms<td>350 ms<td>2 s');
  expect(html).toContain('another version of the file.<br>Not simulated: x.');
});

it("a chaos drill's report distinguishes a known count of writes applied after their failure from an unknown count", () => {
  const prediction = { ...report, limits: [], isWhole: true };
  const previous = { ...report, isSameFile: true };
  const pageOf = (lateWrites: number) =>
    drillReportPage(drillReportSchema.parse({ ...report, figures: { ...figures, lateWrites }, prediction, previous }))
      .html;
  expect(pageOf(2)).toContain('<td>late writes<td>2<td>unknown<td>unknown');
  expect(pageOf(2)).toContain('do not affect the verdict');
  expect(pageOf(0)).not.toContain('do not affect the verdict');
});

it('a chaos drill report stored by release 0.1.1 still opens', () => {
  const store = new FleetStore({ path: join(temporaryDisk(), 'fleet.db'), clock: () => 0 });
  const { writeGaps: _gaps, lateWrites: _late, ...old } = figures;
  const { clientWays: _ways, ...rest } = { ...report, figures: old };
  const stored = { ...rest, prediction: { ...rest, limits: [] }, previous: { ...rest, isSameFile: true } };
  store.putDocument('drillRun', report.operationId, stored);
  const converted = { figures: { writeGapMs: 400, writeGaps: [], lateWrites: null } };
  expect(getDrillReport(store, report.operationId)).toMatchObject({
    ...converted,
    clientWays: [],
    prediction: { ...converted, isWhole: null },
    previous: converted,
  });
  store.close();
});

it("a chaos drill's report says whether its clients connected directly or through SSH, if that is known", () => {
  const pageOf = (...routes: ('direct' | 'ssh')[]) =>
    drillReportPage({ ...report, clientWays: routes.map((way, at) => ({ node: `node-${at + 1}`, way })) }).html;
  expect(pageOf('direct', 'direct')).toContain('The clients connected directly');
  expect(pageOf('ssh', 'direct', 'ssh')).toContain('through SSH to node-1 and node-3, and directly to node-2.');
  expect(drillReportPage(report).html).not.toMatch(/SSH|directly/);
});

it.each([
  ['pass', true, 'tests="1" failures="0" errors="0" skipped="0"'],
  ['fail', false, 'tests="1" failures="1" errors="0" skipped="0"'],
  ['unknown', null, 'tests="2" failures="0" errors="2" skipped="0"'],
  ['unknown', true, 'tests="2" failures="0" errors="1" skipped="0"'],
  ['aborted', true, 'tests="2" failures="0" errors="1" skipped="1"'],
  ['notInjected', true, 'tests="2" failures="0" errors="1" skipped="1"'],
] as const)('JUnit output is green only for a passed drill (%s, expectation met: %s)', (verdict, holds, counts) => {
  const { junit } = drillReportPage({
    ...report,
    verdict,
    expectations: [{ name: '"<\u001b\uffff', wanted: '0', seen: '2', holds }],
  });
  expect(junit).toContain(`<testsuite name="mine" ${counts} time="9.000"`);
  expect(junit).toContain('<testcase classname="mine" name="&#34;&#60;">');
  expect(junit).not.toContain('<script');
});

it('a chaos drill report stored without application health checks is still listed, and compared with a later run', () => {
  const dir = mkdtempSync(join(tmpdir(), 'sy-'));
  const store = new FleetStore({ path: join(dir, 'fleet.db'), clock: () => 0 });
  onTestFinished(() => {
    store.close();
    rmSync(dir, { recursive: true });
  });
  store.putDocument('drillRun', report.operationId, report);
  const outages = [{ state: 'bad' as const, fromMs: 0, toMs: 900, detail: '<script>' }];
  const times = { longestBadMs: 900, longestNotGoodMs: 900, totalBadMs: 900, slowestMs: [] };
  const probes = [{ name: 'db', ...times, attempts: 2, afterHealing: 'good' as const, outages }];
  saveDrillReport(store, { ...report, operationId: 'o-00000002', figures: { ...figures, probes } });
  expect(listDrillReports(store, null)).toMatchObject([{ probes: [{ longestBadMs: 900 }] }, { writeGapMs: 400 }]);
  const { html } = drillReportPage(getDrillReport(store, 'o-00000002'));
  expect(html).toContain('<td>probe db, bad for<td>900 ms<td>unknown');
  expect(html).toContain('<td>bad for 900 ms<td>&#60;script&#62;');
});

it('JUnit output gives each run of a repeated chaos drill its own name', () => {
  const xml = toJunitXml(['a', 'b', 'a', 'a'].map((drill) => ({ drill, reason: 'left out' })));
  for (const names of [/(?<=<testsuite name=")[^"]+/g, /(?<=classname=")[^"]+/g])
    expect(xml.match(names)).toEqual(['a', 'b', 'a (run 2)', 'a (run 3)']);
});

it('the summary page of a series of chaos drills counts an inconclusive drill as no result, not as a failure', () => {
  const html = drillSeriesPage([
    { ...report, verdict: 'pass' },
    { ...report, verdict: 'unknown' },
  ]);
  expect(html).toContain('<h1 class="unknown">1 of 2 drill runs passed on orders; 1 gave no result</h1>');
});

it('the summary page of a series of chaos drills groups results by drill and by application, and shows failures that no drill injected', () => {
  const times = { longestBadMs: 4000, longestNotGoodMs: 4000, totalBadMs: 7000, slowestMs: [] };
  const probes = [{ name: 'shop', ...times, attempts: 9, afterHealing: 'good' as const, outages: [] }];
  const incidents = [{ cause: 'killed', title: 'Process killed', text: 'node-3 was killed', fromMs: 2000, toMs: 5000 }];
  const html = drillSeriesPage([
    { ...report, drill: 'first', text: 'name: first', verdict: 'pass', incidents },
    { ...report, drill: 'second', figures: { ...figures, probes } },
  ]);
  const text = html.replace(/<[^>]+>/g, ' ').replace(/\s+/g, ' ');
  expect(text).toContain('1 of 2 drill runs passed on orders');
  expect(text).toMatch(/By drill .* first .* second .* By application .* shop second 4 s 7 s yes/);
  expect(text).toContain('node-3 was killed');
  expect(html.match(/<section>/g)).toHaveLength(2);
});
