import { describe, expect, it } from 'vitest';
import { consentToDataLoss } from '../../../../contract/changes/consent.ts';
import { dataChangeSinceConsent } from '../../runner/data-consent.ts';
import { describeNodesKeepingOldData } from './consent.ts';

describe("an operator's approval of a backup restore", () => {
  const accepted = { generation: 1, source: 'a', nodeIds: ['n-1', 'n-2'], away: ['db3'], continues: false };
  const consentOf = ({ generation, nodeIds, ...data }: typeof accepted) =>
    consentToDataLoss({ clusterId: 'c', generation, members: nodeIds, data });

  const given = consentOf(accepted);
  const restoreChangedSince = (was: typeof accepted, now: typeof accepted) =>
    dataChangeSinceConsent(consentOf(was), consentOf(now));

  it('stays valid while nothing changes, and when an unreachable host comes back', () => {
    expect([restoreChangedSince(accepted, accepted), restoreChangedSince(accepted, { ...accepted, away: [] })]).toEqual(
      [null, null],
    );
  });

  it('lets only the unreachable nodes that the preview showed keep their old data, and never a quorum of them', () => {
    const now = { away: ['db3'], stopped: [1, 2], voters: [1, 2, 3], quorumSize: 2 };
    expect(describeNodesKeepingOldData(given, now)).toBeNull();
    expect(describeNodesKeepingOldData(given, { ...now, away: ['db2'], stopped: [1, 3] })).toBe('db2 does not respond');
    expect(describeNodesKeepingOldData(given, { ...now, voters: [1, 2, 3, 4, 5], quorumSize: 3 })).toMatch(
      /^3 voters cannot/,
    );
  });

  it.each([
    [{ generation: 2 }, 'another restore or recovery'],
    [{ source: 'b' }, 'data to restore has changed'],
    [{ nodeIds: ['n-1', 'n-4'] }, 'members'],
    [{ away: ['db2'] }, 'db2 does not respond'],
    [{ continues: true }, 'interrupted restore'],
  ])('lapses if the previewed facts change to %j', (change, said) => {
    expect(restoreChangedSince(accepted, { ...accepted, ...change })).toContain(said);
  });
});
