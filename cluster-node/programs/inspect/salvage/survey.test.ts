import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { trackFilePath, formatFlightRecordLine, recorderFolder } from '../../../monitoring/recorder/format.ts';
import { type UntimedSample, packSample, recordedSampleSchema } from '../../../shared/contract/calls/recording.ts';
import { caughtUpTimes } from './survey.ts';

const START = 1_700_000_000_000;
const stampAt = (ms: number) => ({ unixMs: START + ms, bootId: 'b', uptimeMs: ms });

/** One sample a second of a node that follows a leader. They are read a minute after the first. */
function timesOf(samples: readonly Partial<UntimedSample>[], { generation = 1, clockStepMs = 0 } = {}) {
  const dataDir = mkdtempSync(join(tmpdir(), 'synod-caught-up-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const following = recordedSampleSchema.parse({
    atUnixMs: 0,
    spanMs: 1000,
    hasQuorum: 1,
    believedLeader: 2,
    peers: [],
  });
  const lines = samples.map((sample, at) =>
    formatFlightRecordLine(stampAt(at * 1000), packSample({ ...following, ...sample })),
  );
  mkdirSync(recorderFolder(dataDir));
  writeFileSync(trackFilePath(recorderFolder(dataDir), 'seconds', 1), lines.join(''));
  return caughtUpTimes(dataDir, generation, { ...stampAt(60_000), unixMs: START + 60_000 + clockStepMs });
}

const proved = { generation: 1, decidedUpTo: 5, caughtUpAtUnixMs: START };

test('a disaster recovery does not take a record that a node followed a leader as proof that it had all writes, in this or an earlier release', async () => {
  expect(await timesOf([proved, { generation: 1, decidedUpTo: 9 }])).toEqual([{ atUnixMs: START, decidedUpTo: 5 }]);
  expect(await timesOf([{ decidedUpTo: 5 }, { decidedUpTo: 9 }])).toEqual([]);
});

test("when a disaster recovery dates a node's data, it ignores records from before the cluster's last restore or recovery", async () => {
  expect(await timesOf([proved], { generation: 2 })).toEqual([]);
});

test("a step of the wall clock never makes a disaster recovery date a node's data as newer than it is", async () => {
  expect(await timesOf([proved], { clockStepMs: 91_000 })).toMatchObject([{ atUnixMs: START }]);
  expect(await timesOf([proved], { clockStepMs: -91_000 })).toMatchObject([{ atUnixMs: START - 91_000 }]);
});
