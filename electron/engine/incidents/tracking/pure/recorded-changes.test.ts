import { expect, test } from 'vitest';
import type { NodeRunEnd } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import { recordedChangesOf } from './recorded-changes.ts';

const running = { name: 'node-1', hostName: 'db1', events: [], lastRun: null, readAtUnixMs: 90_000, problem: null };
const ended = (agoMs: number) => ({ way: 'killed', text: 'was killed', agoMs }) as NodeRunEnd;
const restart = { kind: 'runBegan', atUnixMs: 30_000, text: 'starts again', lastRun: ended(5000) };
const notObserved = [expect.stringContaining('not observed while the node was not running')];

test.each([
  ['a node that ran all the time has no gap', running, []],
  ['a node that ended after the period has no gap', { ...running, lastRun: ended(10_000) }, []],
  ['a node that is still down has a gap', { ...running, lastRun: ended(40_000) }, notObserved],
  ['a node that has restarted has a gap', { ...running, events: [restart] }, notObserved],
])('in the log of host changes that a node keeps, %s', (_, recording, expected) => {
  const { unread } = recordedChangesOf(recording, { release: '0.9.0-abc', toUnixMs: 60_000 });
  expect(unread.map(({ text }) => text)).toEqual(expected);
});

test('a node of release 0.8.0 is reported as too old to record changes to its host', () => {
  expect(recordedChangesOf(running, { release: '0.8.0-abc', toUnixMs: 60_000 }).unread).toEqual([
    { host: 'db1', text: expect.stringContaining('only once the cluster is upgraded') },
  ]);
});
