import { describe, expect, it } from 'vitest';
import type { HostHealthSummary } from '../../../electron/contract/monitoring/host-health.ts';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { type HostVerdictInput, hostVerdictOf } from './verdict.ts';

const now = 1_800_000_000_000;
const healthy: HostHealthSummary = {
  hostId: 'h-ab12cd34',
  level: 'ok',
  headline: 'No problems found in the available data.',
  reasons: [],
  unknowns: [],
  sampledAtUnixMs: now - 400,
  hottestCelsius: 44,
  driveLevel: 'ok',
};
const reachable = { state: 'reachable', sinceUnixMs: now - 60_000, offeredKey: null, failure: null } as const;
const known = (part: Partial<HostVerdictInput>): HostVerdictInput => ({
  host: { name: 'db-1', reachability: reachable, sampledAtUnixMs: now - 400, lastKnown: null },
  health: healthy,
  engineReached: true,
  nowUnixMs: now,
  ...part,
});
const saidOf = (part: Partial<HostVerdictInput>) => {
  const { level, answer, why } = hostVerdictOf(known(part));
  return `${level}: ${answer} ${why}`;
};

describe('the health summary of a host', () => {
  it('names the checks that could not be made', () => {
    expect(saidOf({})).toBe('ok: Healthy. No problems with disks, drives, memory, temperatures and clock.');
    const unknowns = ['temperature', 'arrays', 'drives'].map((subject) => ({ subject, why: 'it has no smartctl' }));
    expect(saidOf({ health: { ...healthy, unknowns } })).toBe(
      'ok: Healthy. Not checked: temperature, arrays and drives.',
    );
  });

  it('shows the worst problem, and how many more there are', () => {
    const reason = {
      level: 'bad',
      subject: 'drive /dev/sda',
      text: 'SMART says that it is failing.',
      nextStep: '',
    } as const;
    const other = { ...reason, level: 'warn', subject: 'clock' } as const;
    expect(saidOf({ health: { ...healthy, level: 'bad', reasons: [reason, other] } })).toBe(
      'bad: Critical. Drive /dev/sda: SMART says that it is failing. And 1 more finding.',
    );
    expect(saidOf({ health: { ...healthy, level: 'warn', reasons: [other] } })).toMatch(
      /^warn: Needs attention\. Clock/,
    );
  });

  it('never shows a host as healthy on the basis of stale data', () => {
    expect(saidOf({ engineReached: false })).toMatch(/^unknown: .*engine does not respond/);
    expect(saidOf({ health: null })).toMatch(/^unknown: /);
    const gone = { ...reachable, state: 'unreachable' } as const;
    const lastKnown = { sample: {} as NonNullable<HostView['sample']>, atUnixMs: now - 60_000 };
    expect(saidOf({ host: { name: 'db-1', reachability: reachable, sampledAtUnixMs: null, lastKnown } })).toMatch(
      /^unknown: .*Synod's monitoring agent on it sends no data/,
    );
    expect(saidOf({ host: { name: 'db-1', reachability: gone, sampledAtUnixMs: null, lastKnown } })).toMatch(
      /^unknown: .*been unreachable for 60 s\. Last response at /,
    );
  });

  it('reports a changed SSH host key as critical', () => {
    const asks = { ...reachable, state: 'hostKeyChanged' } as const;
    expect(saidOf({ host: { name: 'db-1', reachability: asks, sampledAtUnixMs: null, lastKnown: null } })).toMatch(
      /^bad: .*key has changed/,
    );
  });
});
