import { expect, it } from 'vitest';
import type { HostCheckResult, LinkCheckResult } from '../../contract/changes/checks.ts';
import { renderLines } from '../printing/lines.ts';
import { linesOfReport } from '../printing/report.ts';
import { hostCheckReport } from './host-check-report.ts';

const item = (check: string, verdict: HostCheckResult['verdict'], more: Partial<HostCheckResult> = {}) => ({
  check,
  verdict,
  found: verdict === 'pass' ? 'fine' : `bad ${check}`,
  nextStep: verdict === 'pass' ? null : `Mend the ${check}.`,
  fix: null,
  ...more,
});
const fix = { fixId: 'a', title: '', commands: [], undo: [] };

function shown(itemsByHost: readonly HostCheckResult[][], links: readonly LinkCheckResult[] = []): string {
  const hosts = itemsByHost.map((items, at) => ({ host: { hostId: `h${at + 1}`, name: `db${at + 1}` }, items }));
  const text = renderLines(linesOfReport(hostCheckReport({ hosts, links }, []))).join('\n');
  return text.replaceAll('npm run synod --', 'synod');
}

it("the report of the hosts' preflight check passes hosts that have only warnings, and prints advice that they share once", () => {
  const items = [item('login', 'pass'), item('drive', 'unknown'), item('clock', 'warn', { fix })];
  expect(
    shown([items, items, items]),
  ).toBe(`You can go on: the 3 hosts can run nodes (1 warning, 1 check without a result).

verdict  check  hosts  found
warn     clock  all    bad clock. Mend the clock.
unknown  drive  all    bad drive. Mend the drive.

To fix "clock": synod host check db1 db2 db3 --fix clock
1 check passed on every host.`);
});

it("the report of the hosts' preflight check begins with the failure that blocks installation, and how to fix it", () => {
  const hosts = [
    [item('clock', 'warn'), item('firewall', 'pass')],
    [item('clock', 'pass'), item('firewall', 'fail', { fix })],
  ];
  expect(shown(hosts)).toBe(`Do not go on: the check "firewall" failed on db2.
next: Mend the firewall.
  To fix "firewall": synod host check db2 --fix firewall

verdict  check     hosts  found
fail     firewall  db2    bad firewall
warn     clock     db1    bad clock. Mend the clock.

0 checks passed on every host.`);
});

it("the report of the hosts' preflight check counts a broken connection between two hosts as a failure", () => {
  const link = { ...item('path', 'fail'), fromHostId: 'h1', toHostId: 'h2', port: 2380, roundTripMs: null };
  expect(shown([[], []], [link])).toMatch(/^Do not go on: the check "connection to port 2380" failed on db1→db2\./);
});
