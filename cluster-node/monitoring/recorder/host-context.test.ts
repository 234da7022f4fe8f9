import { expect, test } from 'vitest';
import { type UntimedSample, recordedSampleSchema } from '../../shared/contract/calls/recording.ts';
import { HostContextRecorder } from './host-context.ts';

/** The second of each event, while the node has these figures and one alarm for `seconds`. */
async function recorded(seconds: number, figures: (second: number) => Partial<UntimedSample>): Promise<string[]> {
  const events: string[] = [];
  let second = 0;
  const circumstances = new HostContextRecorder(
    { event: ({ alarm, neighbour }) => events.push(`${second} ${alarm?.kind ?? neighbour?.resource}`) },
    (resource) => Promise.resolve([{ resource, kind: 'process', name: 'dd', amount: 1 }]),
  );
  for (; second < seconds; second++) {
    const sample = recordedSampleSchema.parse({ atUnixMs: 0, spanMs: 1000, peers: [], ...figures(second) });
    circumstances.onSample(sample, [{ kind: 'activated', text: '' }], second * 1000);
    await Promise.resolve();
  }
  return events;
}

test("a node's lasting alarm is recorded each minute, and isolated seconds of CPU shortage start no search for the process that caused them", async () => {
  expect(await recorded(70, (second) => ({ cpuWaitMs: second % 2 === 0 ? 900 : 0 }))).toEqual([
    '0 activated',
    '60 activated',
  ]);
});

test('while the host is short of CPU, disk or memory, the node looks up the busiest process twice a minute, one resource at a time', async () => {
  const events = await recorded(40, () => ({ cpuWaitMs: 900, longestSyncMs: 400 }));
  expect(events).toEqual(['0 activated', '1 cpu', '2 disk', '31 cpu', '32 disk']);
});
