import { expect, it } from 'vitest';
import type { ClusterPlan } from '../../contract/changes/clusters.ts';
import type { HostPlan } from '../../contract/changes/plan.ts';
import { renderLines } from '../printing/lines.ts';
import { linesOfReport } from '../printing/report.ts';
import { reportPlan } from './plan-text.ts';

const step = (kind: string, target: string, diff: string | null): HostPlan['steps'][number] => ({
  phase: 'Configuration',
  change: 'create',
  why: 'it is missing',
  kind,
  target,
  diff,
});

it('the short form of an installation plan gives only the number of new files if there are many, and the full form shows their contents', () => {
  const files = ['a', 'b', 'c', 'd'].map((name) => step('file', name, `+ content of ${name}`));
  const hosts = [{ hostId: 'h-1', host: 'db1', steps: [step('user', 'synod', null), ...files], hints: [] }];
  const plan = { name: 'orders', hash: 'abc', changes: 5, hosts, members: [], warnings: [], refusals: [], runs: [] };
  const report = reportPlan(plan as unknown as ClusterPlan);
  expect(renderLines(linesOfReport(report))).toEqual([
    '5 changes on 1 host, plan abc.',
    'db1:',
    '  + create 4 files and directories (--verbose lists them)',
    '  + create user synod (it is missing)',
  ]);
  expect(renderLines(report.full?.() ?? []).join('\n')).toContain('+ content of d');
});
