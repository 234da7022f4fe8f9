import { expect, test, vi } from 'vitest';
import { RecorderSampler, type RecorderSamplerDeps } from './sampler.ts';
import { RecorderSampleCounters } from './tally.ts';

test("a node's metric samples record how many client writes failed, and describe the reason for the last failure", () => {
  const tally = new RecorderSampleCounters();
  const recorder = { event: vi.fn(), sample: vi.fn(), traffic: vi.fn(), host: { take: () => ({}) } };
  const poll = () => ({ core: { peers: [] }, serving: { probes: [], refusal: null } });
  const parts = { recorder, tally, poll, alarms: { list: () => [] }, logger: { warn: () => {} }, self: 1 };
  const sampler = new RecorderSampler(parts as unknown as RecorderSamplerDeps);
  sampler.sample(0);
  tally.onWriteFailed('timeout');
  tally.onWriteFailed('slowDisk');
  sampler.sample(1000);
  expect(recorder.event).toHaveBeenCalledWith({
    kind: 'writesFailed',
    text: "refused or gave up on 2 of its clients' writes, most recently because its disk was stalled or too slow",
  });
});
