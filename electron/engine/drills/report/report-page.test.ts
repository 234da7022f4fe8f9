import { expect, it } from 'vitest';
import type { DrillReport } from '../../../contract/drills.ts';
import { faultsOf, reportPage } from './report-page.ts';

const step = (name: string, startedAtMs: number, faultUntilMs: number | null = null) => ({
  step: name,
  startedAtMs,
  endedAtMs: startedAtMs + 100,
  outcome: 'done',
  faultUntilMs,
});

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
  steps: [step('1. isolate leader for 10 s', 1000, 11_000), step('2. heal all', 4000)],
  expectations: [{ name: 'lost writes', wanted: '0 at most', seen: '2', holds: false }],
  healing: 'No node holds a fault.',
  figures: null,
};

it('keeps text as text, and loads nothing', () => {
  const page = reportPage(report, null);
  expect(page).toContain('&lt;script&gt;alert(1)&lt;/script&gt;');
  expect(page).toContain('&quot;because&quot; &amp; so on');
  expect(page).not.toMatch(/<script|<b> |src=|href=|url\(/);
  expect(page).toContain("default-src 'none'");
});

it('shades a fault until it was healed, or until its deadline', () => {
  expect(faultsOf(report.steps)).toEqual([{ fromMs: 1000, toMs: 4100 }]);
  expect(faultsOf(report.steps.slice(0, 1))).toEqual([{ fromMs: 1000, toMs: 11_000 }]);
});
