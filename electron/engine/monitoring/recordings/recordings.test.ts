import { expect, test } from 'vitest';
import { type NodeRunEnd, recordedSampleSchema } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { withCorrectedEndTimes } from './recordings.ts';

const names = { nodeId: 'n-00000001', name: 'node', hostId: 'h-00000001', hostName: 'db' };
const empty = { ...names, samples: [], events: [], readAtUnixMs: 60_000, lastRun: null, problem: null };

/** The record of member 1 ends at second 10, and it starts again at second 40. Its peer hears it up to 18.3. */
function endSecond(way: NodeRunEnd['way'], peerRecordsUpTo: number, events: NodeRecording['events'] = []) {
  const began = { atUnixMs: 40_000, kind: 'runBegan', text: '', lastRun: { way, text: '', agoMs: 30_000 } };
  const samples = Array.from({ length: peerRecordsUpTo + 1 }, (_, second) => {
    const isHeard = second <= 19 || second > 40;
    const silentMs = second <= 18 || second > 41 ? 50 : second * 1000 - 18_300;
    const peers = [{ memberSlot: 1, heartbeats: isHeard ? 20 : 0, silentMs }];
    return recordedSampleSchema.parse({ atUnixMs: second * 1000, spanMs: 1000, peers });
  });
  const nodes = [
    { ...empty, memberSlot: 1, events: [...events, began] },
    { ...empty, memberSlot: 2, samples },
  ];
  return 40 - (withCorrectedEndTimes(nodes, 0)[0]?.events.at(-1)?.lastRun?.agoMs ?? 0) / 1000;
}

test("a crashed node's process counts as ended when a peer last heard from it, not where its recorded metrics break off", () => {
  expect(endSecond('hostRestarted', 60)).toBe(18.3);
  expect(endSecond('failed', 60)).toBe(18.3);
});

test("if the peers lost power too, the last seconds of a node's metrics that were lost unsynced do not count as its downtime", () => {
  expect(endSecond('hostRestarted', 12)).toBe(20);
  expect(endSecond('killed', 5)).toBe(10);
});

test("the end time of a node's process is not adjusted from its peers' observations if the node recorded its own exit", () => {
  expect(endSecond('hostRestarted', 5, [{ atUnixMs: 10_000, kind: 'runEnded', text: '' }])).toBe(10);
});

test('a killed node process counts as having existed for as long as a peer found its port open but not being read', () => {
  const began = {
    atUnixMs: 40_000,
    kind: 'runBegan',
    text: '',
    lastRun: { way: 'killed', text: '', agoMs: 30_000 },
  } as const;
  const existedMsAgo = (atUnixMs: number) => {
    const unread = { atUnixMs, kind: 'linkFlawed', text: '', flaw: 'unread', memberSlot: 1 } as const;
    const nodes = [
      { ...empty, memberSlot: 1, events: [began] },
      { ...empty, memberSlot: 2, events: [unread] },
    ];
    return withCorrectedEndTimes(nodes, 0)[0]?.events[0]?.lastRun?.existedMsAgo;
  };
  expect([35_000, 5000, 45_000].map(existedMsAgo)).toEqual([5000, undefined, undefined]);
});
