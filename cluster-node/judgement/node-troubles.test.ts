import { expect, it } from 'vitest';
import type { AlarmKind } from '../contract/alarms.ts';
import { DISK_HANGS_AFTER_MS } from '../contract/conditions.ts';
import { type NodeVitals, nodeTroubles } from './node-troubles.ts';
import { nodeSubject } from './trouble.ts';

const node = nodeSubject({ nodeId: 'n-1', name: 'node-1', hostId: 'h-1' }, { clusterId: 'c-1', name: 'orders' });
const troublesOf = (vitals: Partial<NodeVitals>) =>
  nodeTroubles(node, { absence: null, alarms: [], writePendingMs: 0, isCutOff: false, ...vitals });
const alarmsOf = (...kinds: AlarmKind[]) => kinds.map((kind) => ({ kind, text: kind }));

it.each<[Partial<NodeVitals>, string[]]>([
  [{}, []],
  [{ absence: { condition: 'nodeFrozen', text: ['', ''] }, isCutOff: true }, ['nodeFrozen']],
  [{ isCutOff: true }, ['nodeCutOff']],
  [{ writePendingMs: DISK_HANGS_AFTER_MS - 1 }, []],
  [{ writePendingMs: DISK_HANGS_AFTER_MS, isCutOff: true }, ['diskHangs']],
  [{ writePendingMs: DISK_HANGS_AFTER_MS, alarms: alarmsOf('diskFull') }, ['alarmStopsVotes']],
  [{ alarms: alarmsOf('memoryShort', 'diskFull') }, ['alarmStopsVotes']],
  [{ alarms: alarmsOf('memoryShort'), store: { bytes: 101, quotaBytes: 100 } }, ['alarmStopsPuts']],
  [{ alarms: alarmsOf('snapshotFailed') }, ['alarm']],
  [{ store: { bytes: 89, quotaBytes: 100 } }, []],
  [{ store: { bytes: 90, quotaBytes: 100 } }, ['quotaNearlyFull']],
  [{ store: { bytes: 90, quotaBytes: null } }, []],
])('%j: %j', (vitals, conditions) => {
  expect(troublesOf(vitals).map(({ condition }) => condition)).toEqual(conditions);
});

it('names node, cluster and host, and makes sentences of alarms', () => {
  const alarms = ['no space is left', 'node-2 differs. Why?'].map((text) => ({ kind: 'unknown' as const, text }));
  expect(troublesOf({ alarms })).toMatchObject([
    {
      key: expect.stringMatching(/\/n-1$/),
      clusterId: 'c-1',
      hostId: 'h-1',
      title: expect.stringMatching(/^node-1 of orders /),
      text: 'No space is left. node-2 differs. Why?',
      past: { text: 'The report was: “No space is left. node-2 differs. Why?”' },
    },
  ]);
});

it('tells the share of the quota from which it warns', () => {
  expect(troublesOf({ store: { bytes: 95, quotaBytes: 100 } })[0]?.text).toContain('more than 90 %');
});
