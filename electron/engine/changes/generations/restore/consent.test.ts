import { describe, expect, it } from 'vitest';
import { consentToDataLoss } from '../../../../contract/changes/consent.ts';
import { unfinishedGenerationAdvice } from '../../../monitoring/status/unfinished-order.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { dataChangeSinceConsent } from '../../runner/data-consent.ts';
import {
  judgeRestoreCommand,
  pendingUndoGeneration,
  type RestoreCommand,
  describeNodesKeepingOldData,
} from './consent.ts';

const generation = { number: 3, startedAtUnixMs: 1, nextMemberSlot: 4 };
const restore = { kind: 'restore', file: '/night.backup', sha256: 'a', revisionBump: 1 } as const;
const undo = { kind: 'undoRestore', generation: 1, revisionBump: 1 } as const;

/** `hasServed` null: the generation has not begun. */
function interrupted(command: RestoreCommand, hasServed: boolean | null): StoredCluster {
  const beginnings = [{ kind: command.kind, hasServed, beganAtUnixMs: 1, seed: { sha256: 'a', isPlanted: false } }];
  return {
    name: 'orders',
    lifecycle: 'incomplete',
    order: { command, generation, fenced: [] },
    ...(hasServed !== null && { generation, beginnings }),
  } as unknown as StoredCluster;
}

function judged(cluster: StoredCluster, command: RestoreCommand): string {
  const { continues, isAnother } = judgeRestoreCommand(cluster, command);
  return isAnother && unfinishedGenerationAdvice(cluster) ? 'refused' : continues ? 'continues' : 'begins';
}

describe('a restore beside an unfinished one', () => {
  const others = [{ ...restore, sha256: 'b' }, { ...restore, revisionBump: 2 }, undo];

  it('continues it only with the same backup, under whatever name', () => {
    for (const hasServed of [false, true])
      expect(judged(interrupted(restore, hasServed), { ...restore, file: '/copy.backup' })).toBe('continues');
    expect(judged(interrupted(restore, null), restore)).toBe('begins');
  });

  it('is refused with other arguments until the first has served', () => {
    for (const hasServed of [null, false])
      expect(others.map((one) => judged(interrupted(restore, hasServed), one))).toEqual(others.map(() => 'refused'));
    expect(others.map((one) => judged(interrupted(restore, true), one))).toEqual(others.map(() => 'begins'));
  });

  it('does not continue a request that is being abandoned or was abandoned', () => {
    const givenUp = (abandon: 'abandoning' | 'abandoned') => {
      const cluster = interrupted(undo, false);
      return { ...cluster, order: cluster.order && { ...cluster.order, abandon } };
    };
    expect(judged(givenUp('abandoning'), undo)).toBe('refused');
    expect(pendingUndoGeneration(givenUp('abandoned'))).toBeNull();
  });

  it('rolls back to the requested generation, not to the data that the first run set aside', () => {
    expect([pendingUndoGeneration(interrupted(undo, true)), pendingUndoGeneration(interrupted(restore, true))]).toEqual(
      [1, null],
    );
  });
});

describe('the consent to a restore', () => {
  const accepted = { generation: 1, source: 'a', nodeIds: ['n-1', 'n-2'], away: ['db3'], continues: false };
  const consentOf = ({ generation, nodeIds, ...data }: typeof accepted) =>
    consentToDataLoss({ clusterId: 'c', generation, members: nodeIds, data });

  const given = consentOf(accepted);
  const restoreChangedSince = (was: typeof accepted, now: typeof accepted) =>
    dataChangeSinceConsent(consentOf(was), consentOf(now));

  it('holds while nothing changes, and when a host comes back', () => {
    expect([restoreChangedSince(accepted, accepted), restoreChangedSince(accepted, { ...accepted, away: [] })]).toEqual(
      [null, null],
    );
  });

  it('lets only the accepted nodes keep the old data, and never a quorum', () => {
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
  ])('is outdated by %j', (change, said) => {
    expect(restoreChangedSince(accepted, { ...accepted, ...change })).toContain(said);
  });
});
