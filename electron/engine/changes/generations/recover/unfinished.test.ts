import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { remediesOf } from '../../../state/failures/pure/advice.ts';
import { type DiskExample, interruptedAttempt, surveyedNodes } from '../steps/attempt-under-test.ts';
import { commitSeenByRecovery, unfinishedReseedRefusals, unseenCommitRisks } from './unfinished.ts';

interface Situation {
  readonly order?: object;
  readonly disks?: Record<number, DiskExample>;
  readonly serving?: readonly string[];
  readonly without?: readonly string[];
}

const restore = { command: { kind: 'restore' } };

it.for<[string, Situation, string[]]>([
  ['a recovery', {}, []],
  ['a recovery, with other arguments', { without: ['n-2'] }, []],
  ['a recovery, if a lost host is back', { disks: { 3: {} } }, []],
  ['a recovery, if the lost majority serves', { serving: ['node-3'] }, ['abandonChange']],
  ['a recovery without a founder, if the lost majority serves', { serving: ['node-3'], disks: { 2: 'away' } }, []],
  [
    'a recovery that cannot be abandoned, if the lost majority serves',
    { serving: ['node-3'], order: { cannotBeAbandoned: true } },
    [],
  ],
  ['a restore', { order: restore }, ['continueChange', 'abandonChange']],
  ['a restore that has lost a node', { order: restore, disks: { 2: 'wiped' } }, []],
  ['an abandonment', { order: { abandon: 'abandoning' }, disks: { 1: 'away', 2: 'away' } }, ['abandonChange']],
  ['an abandonment whose last host is back', { order: { abandon: 'abandoned' } }, ['abandonChange']],
  [
    'an abandonment whose last hosts are away',
    { order: { abandon: 'abandoned' }, disks: { 1: 'away', 2: 'away' } },
    [],
  ],
])('a disaster recovery suggests the right alternative, if any, after interrupting %s', ([, situation, remedies]) => {
  const { order, disks, serving = [], without = [] } = situation;
  const status = { ...clusterStatusOf(observedExample({ voters: 3 })), members: [] };
  const facts = { cluster: interruptedAttempt(order), nodes: surveyedNodes(disks), status, serving, without };
  const refusals = unfinishedReseedRefusals({ ...facts, served: 'no' });
  expect(remediesOf(refusals).remedies?.map(({ kind }) => kind) ?? []).toEqual(remedies);
});

it.for<[Record<number, DiskExample>, number]>([
  [{ 2: 'away' }, 0],
  [{ 1: 'away', 2: 'away', 3: {} }, 1],
  [{ 1: 'wiped', 2: 'away', 3: {} }, 1],
])('redoing a disaster recovery risks data loss only if no node of the first try is readable: %j', ([disks, count]) => {
  expect(unseenCommitRisks({ cluster: interruptedAttempt(), nodes: surveyedNodes(disks), served: 'no' })).toHaveLength(
    count,
  );
});

it('a disaster recovery attempt does not count as having committed a write merely because an earlier attempt that it replaced did', () => {
  const first = interruptedAttempt();
  const generation = { number: 3, startedAtUnixMs: 2, nextMemberSlot: 6 };
  const beginnings = first.beginnings?.flatMap((start) => [start, { ...start, generation: 3 }]);
  const cluster = { ...interruptedAttempt({ generation, earlierIds: ['c-1/2/1'] }), generation, beginnings };
  const nodes = surveyedNodes({ 1: { chosenUpTo: 41 } });
  expect(commitSeenByRecovery({ cluster, nodes, served: 'no' })).toBe('unknown');
  expect(commitSeenByRecovery({ cluster: first, nodes, served: 'yes' })).toBe('committed');
});
