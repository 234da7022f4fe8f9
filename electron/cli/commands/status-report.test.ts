import { expect, it } from 'vitest';
import { hourlyBackups } from '../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import type { ClusterView } from '../../contract/model/model.ts';
import { type Change, NOW, observedExample } from '../../engine/monitoring/status/observed-under-test.ts';
import { clusterView } from '../../engine/monitoring/status/views.ts';
import { renderLines } from '../printing/lines.ts';
import { linesOfReport } from '../printing/report.ts';
import { statusReport } from './status-report.ts';

const DAY_MS = 86_400_000;
const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };
const alone = { quorumConnected: false, believedLeader: 0, role: 'follower' } as const;
const overdue = { condition: 'backupOverdue', text: 'The backup is overdue.', nextStep: 'Test it.' } as const;
const failing = {
  backups: { ...hourlyBackups, lastAtUnixMs: NOW - DAY_MS, lookedAtUnixMs: NOW, isSettled: true, trouble: overdue },
};

function viewOf(change: Record<number, Change> = {}, certificatesExpireAtUnixMs = NOW + 300 * DAY_MS): ClusterView {
  const view = clusterView({ ...observedExample({ voters: 3, change }), certificatesExpireAtUnixMs });
  return { ...view, keys: { authorityKey: 'onlyHere', replacement: null } };
}

const shown = (view: ClusterView) => renderLines(linesOfReport(statusReport(view, [])));

it('`cluster status` for a healthy cluster begins with the overall health, and gives only the number of its suggestions for improvement', () => {
  const lines = shown(viewOf());
  expect(lines[0]).toMatch(/^orders: Ready for writes\. 3 of 3 nodes work/);
  expect(lines[2]).toMatch(/^node +host +role +lag +disk +version$/);
  expect(lines.at(-1)).toMatch(/^\d suggestions?: .*status orders --verbose$/);
  expect(lines.join()).not.toMatch(/CA key|ballot/);
});

it('`cluster status` shows an overdue backup and a certificate that expires soon, each once', () => {
  const text = shown(viewOf({ 1: { sample: failing } }, NOW + DAY_MS)).join('\n');
  expect(text.match(/The backup is overdue/g)).toHaveLength(1);
  expect(text.match(/Certificates expire on/g)).toHaveLength(1);
  expect(text).toMatch(/^next: Replace the certificates\.\n.*rotate-certificates orders$/m);
});

it('during an outage, `cluster status` suggests one next step and omits its lines on backups, keys and certificates', () => {
  const view = viewOf({ 1: { sample: { ...alone, ...failing } }, 2: stopped, 3: stopped }, NOW + DAY_MS);
  expect(view.health.detail).toMatch(/Certificates expire/);
  expect(view.health.detail).toMatch(/overdue/);
  const lines = shown(view);
  expect(lines[0]).toMatch(/^orders: Writes have stopped/);
  expect(lines.filter((line) => line.startsWith('next:'))).toEqual([lines[1]]);
  expect(lines.join()).not.toMatch(/backup|key|certificate|suggestion/i);
});

it('`cluster status` suggests completing an unfinished cluster change as the next step, and does not repeat that as a warning', () => {
  const observed = observedExample({ voters: 3 });
  const view = clusterView({ ...observed, cluster: { ...observed.cluster, lifecycle: 'incomplete' } });
  const reworded = { ...view, unfinished: [...view.unfinished.map((text) => `${text} Reworded.`), 'Another one.'] };
  const lines = shown(reworded);
  expect(lines[1]).toMatch(/^next: The last change did not finish/);
  expect(lines.filter((line) => line.startsWith('warning:'))).toEqual(['warning: Another one.']);
});

it('`cluster status` suggests `cluster apply` once, however many warnings that command would resolve', () => {
  const remedies = [{ kind: 'applyPlan', cluster: 'orders' }] as const;
  const cautions = (['dutiesMissing', 'drivesUnread', 'backupFolder'] as const).map((kind) => ({
    kind,
    nodeIds: [],
    cause: `Risk of ${kind}.`,
    nextStep: 'Apply the plan.',
    remedies,
  }));
  const text = shown({ ...viewOf(), cautions }).join('\n');
  expect(text.match(/^warning: Risk of/gm)).toHaveLength(3);
  expect(text.match(/Apply the plan/g)).toHaveLength(1);
  expect(text.match(/cluster apply orders/g)).toHaveLength(1);
});
