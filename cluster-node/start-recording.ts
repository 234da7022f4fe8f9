/** Gives the flight recorder a running node's events and samples. */
import type { NodeParts } from './node-parts.ts';
import { RecorderSampler, type SamplerParts } from './recorder/sampler.ts';

export function startRecording(parts: NodeParts, boot: number, look: SamplerParts['look']): RecorderSampler {
  const { recorder, eventLog, meters, loaded } = parts;
  eventLog.follow((event) => {
    // The recorder stamps each line itself.
    const { atUnixMs: _, ...told } = event;
    recorder.event({ ...told, boot });
  });
  return new RecorderSampler({ ...parts, tally: meters.tally, look, self: loaded.self.memberSlot });
}
