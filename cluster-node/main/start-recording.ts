/** Gives the flight recorder a running node's events and samples. */
import { revisionStampOf } from '../server/api/inspection/stamps.ts';
import type { NodePort } from '../server/api/port.ts';
import type { NodeParts } from './node-parts.ts';
import { GrowthMonitor } from '../monitoring/growth/growth-monitor.ts';
import { DeletionMonitor } from '../monitoring/recorder/deletion-monitor.ts';
import { RecorderSampler, type SamplerParts } from '../monitoring/recorder/sampler.ts';

interface Running {
  readonly boot: number;
  readonly port: Pick<NodePort, 'machine'>;
}

export function startRecording(parts: NodeParts, { boot, port }: Running, poll: SamplerParts['poll']): RecorderSampler {
  const { recorder, eventLog, meters, loaded } = parts;
  eventLog.follow((event) => {
    // The recorder stamps each line itself.
    const { atUnixMs: _, ...reported } = event;
    recorder.event({ ...reported, boot });
  });
  const deletions = new DeletionMonitor((revision) => revisionStampOf(port, revision));
  const events: SamplerParts['events'] = (nowMs) => {
    const found = deletions.observe(port.machine, nowMs);
    return found ? [{ kind: 'massDeletion', text: `saw ${found.deletion.keys} keys deleted`, ...found }] : [];
  };
  const growth = new GrowthMonitor(loaded.config.autoCompaction);
  growth
    .load(loaded.dataDir, performance.now())
    .catch((err: unknown) => parts.logger.warn({ err }, 'cannot read earlier growth from the flight record'));
  const onSample: SamplerParts['onSample'] = (measured, nowMs) => {
    const diskBytes = recorder.host.space?.totalBytes ?? null;
    meters.growth = growth.take({ ...measured, diskBytes }, nowMs);
  };
  return new RecorderSampler({ ...parts, tally: meters.tally, poll, events, onSample, self: loaded.self.memberSlot });
}
