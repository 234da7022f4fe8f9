/** Gives the flight recorder a running node's events and samples. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { followFirewall } from '../monitoring/changes/firewall-monitor.ts';
import { KernelTableMonitor } from '../monitoring/changes/kernel-tables.ts';
import { UnitFileMonitor } from '../monitoring/changes/unit-monitor.ts';
import { recorderFolder } from '../monitoring/recorder/format.ts';
import { firewallReaderUnits, hostPaths } from '../shared/contract/host/host-layout.ts';
import { unitFoldersOf } from '../shared/formats/unit-files.ts';
import { revisionStampOf } from '../server/api/services/inspection/stamps.ts';
import type { ClientApiBackend } from '../server/api/backend/backend.ts';
import { createCompilerPacer } from '../server/process/v8-tuning.ts';
import type { NodeComponents } from './node-parts.ts';
import { StorageGrowthMonitor } from '../monitoring/growth/growth-monitor.ts';
import { MassDeletionMonitor } from '../monitoring/recorder/deletion-monitor.ts';
import { RecorderSampler, type RecorderSamplerDeps } from '../monitoring/recorder/sampler.ts';

interface Running {
  readonly boot: number;
  readonly port: Pick<ClientApiBackend, 'machine'>;
}

export function startFlightRecording(
  parts: NodeComponents,
  { boot, port }: Running,
  poll: RecorderSamplerDeps['poll'],
): RecorderSampler {
  const { recorder, eventLog, meters, loaded } = parts;
  eventLog.follow((event) => {
    // The recorder stamps each line itself.
    const { atUnixMs: _, ...reported } = event;
    recorder.event({ ...reported, boot });
  });
  const deletions = new MassDeletionMonitor((revision) => revisionStampOf(port, revision));
  const events: RecorderSamplerDeps['events'] = (nowMs) => {
    const found = deletions.observe(port.machine, nowMs);
    const { clients } = meters.tally;
    if (found) clients.missingKeys.deleted(found.deletion, clients.nowMs() - found.ms, clients.nowMs());
    return found ? [{ kind: 'massDeletion', text: `saw ${found.deletion.keys} keys deleted`, ...found }] : [];
  };
  const growth = new StorageGrowthMonitor(loaded.config.autoCompaction);
  growth
    .load(loaded.dataDir, performance.now())
    .catch((err: unknown) => parts.logger.warn({ err }, 'cannot read earlier growth from the flight record'));
  const kernelTables = new KernelTableMonitor(recorder, join(recorderFolder(loaded.dataDir), 'kernel-tables.json'));
  followInstalledUnits(parts);
  const paceCompilers = createCompilerPacer();
  const onSample: RecorderSamplerDeps['onSample'] = (measured, nowMs) => {
    meters.detectors.take(measured, loaded.config);
    paceCompilers(measured, nowMs);
    kernelTables.poll(nowMs);
    const diskBytes = recorder.host.space?.totalBytes ?? null;
    meters.growth = growth.take({ ...measured, diskBytes }, nowMs);
  };
  return new RecorderSampler({ ...parts, tally: meters.tally, poll, events, onSample, self: loaded.self.memberSlot });
}

/** Does nothing for a node that systemd does not start. */
function followInstalledUnits({ recorder, loaded }: NodeComponents): void {
  const { nodeId } = loaded.config;
  // In `home` mode, the node's files are in HOME/.synod/nodes/ID.
  const home = join(dirname(loaded.firstStartPath), '../../..');
  const unit = [hostPaths('system'), hostPaths('home', home)]
    .map((place) => place.node(nodeId).unit)
    .find(({ path }) => existsSync(path));
  if (unit === undefined) return;
  const folders = unitFoldersOf(unit, `/run/user/${process.getuid?.()}`);
  const keptPath = join(recorderFolder(loaded.dataDir), 'unit-files.json');
  void new UnitFileMonitor({ recorder, unit, folders, keptPath }).check();
  if (unit.scope === 'system') followFirewall(recorder, firewallReaderUnits(nodeId).address);
}
