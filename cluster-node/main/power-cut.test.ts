/** The small files that a node keeps outside `storage/`. Each must survive a power cut once its writer has returned. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { readTree } from '../../test/fixtures/power-cut/disk-model.ts';
import { record } from '../../test/fixtures/power-cut/recording.ts';
import { temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import type { Alert } from '../services/alerts/alert.ts';
import { AlertThread } from '../services/alerts/alert-thread.ts';
import type { NamedMember } from '../services/alerts/report.ts';
import { mapMetrics, nodeMetricAggregations } from '../shared/contract/calls/recording.ts';
import type { BriefNodeSample } from '../shared/contract/calls/sample.ts';
import { DeviceMonitor } from '../monitoring/hardware/devices/device-monitor.ts';
import { DriveMonitor } from '../monitoring/hardware/drive-monitor.ts';
import { writeSeedSnapshot } from '../programs/inspect/seed-file.ts';
import { KeyValueMachine } from '../kv/machine.ts';
import { recordDiskErrorExit } from '../monitoring/recorder/disk-exits.ts';
import { trackFilePath, recorderFolder } from '../monitoring/recorder/format.ts';
import { FlightRecorder } from '../monitoring/recorder/recorder.ts';
import { RecorderTrackWriter } from '../monitoring/recorder/track-writer.ts';
import { KnownPeerDisks } from '../server/members/known-disks.ts';
import { CertificateRevocations } from '../server/members/revocations.ts';
import { LogComparisonFiles } from '../server/state/log-notes.ts';
import { enterQuarantine, leaveQuarantine } from '../server/state/quarantine.ts';
import { openMaintenanceLockFile } from './start-maintenance-lock.ts';

const logger = pino({ enabled: false });
const quarantine = { trustedUpTo: 5, reason: 'differs', count: 1, isOver: false };

const writers: Record<string, (root: string) => unknown> = {
  'a quarantine': (root) => enterQuarantine(root, quarantine),
  'the end of a quarantine': (root) => leaveQuarantine(root, { ...quarantine, atUnixMs: Date.now() }),
  "a peer's disk": async (root) => {
    const disks = await KnownPeerDisks.open(root, (error) => expect.unreachable(String(error)));
    disks.meet(2, '00c0ffee00c0ffee');
    await disks.close();
  },
  'a revoked certificate': (dataDir) => {
    const certificates = { revoked: [{ serial: '0A', issuer: null }], revoke: () => true };
    return new CertificateRevocations({ dataDir, logger, certificates }).hear({
      kind: 'memberCall',
      json: JSON.stringify(certificates),
    });
  },
  'the slot at which the log differs': (root) => {
    const notes = new LogComparisonFiles(root, logger);
    notes.saveOddAt(7);
    return notes.close();
  },
  'the maintenance lock': (root) =>
    openMaintenanceLockFile(root, { alarms: { raise() {}, clear() {} }, isMember: () => true }).grant({
      turnId: 't',
      nodeId: 'n',
      remainingMs: 60_000,
    }),
  'a seed file': (root) => writeSeedSnapshot(new KeyValueMachine().snapshot(), join(root, 'seed')),
  'an exit after a disk failure': (root) =>
    recordDiskErrorExit(join(root, 'exits'), { exitReason: 'diskFailed', systemError: undefined, atUnixMs: 1 }),
  'a synced flight record': async (root) => {
    const track = new RecorderTrackWriter(join(root, 'recorder'), 'events');
    track.add('an event\n');
    await track.write({ sync: false });
    await track.write({ sync: true });
  },
  'an accepted drive baseline': (root) =>
    new DriveMonitor({ source: null, keptPath: join(root, 'drives'), nowMs: () => 0 }).accept({}),
  'an accepted set of devices': (root) => {
    const sources = { sys: root, proc: root, run: root, ask: async () => '' };
    return new DeviceMonitor({ dataDir: root, keptPath: join(root, 'devices'), sources }).accept();
  },
};

async function expectDurable(root: string, change: (root: string) => unknown): Promise<void> {
  const before = readTree(root).image;
  const run = await record(root, null, () => change(root));
  const after = readTree(root).image;
  expect(after).not.toEqual(before);
  await run.cutAtEnd(() => expect(readTree(root).image).toEqual(after));
}

test.for(Object.entries(writers))('%s survives a power cut', ([, write]) => expectDurable(temporaryDisk(), write));

test("a node's quarantine marker file, once removed as expired, does not come back after a power cut", async () => {
  const root = temporaryDisk();
  await enterQuarantine(root, quarantine);
  await expectDurable(root, () => leaveQuarantine(root, { ...quarantine, atUnixMs: 0 }));
});

test("a node's on-disk history of metrics and events survives a power cut after ten seconds of samples", async () => {
  const dataDir = temporaryDisk();
  const read = () =>
    (['events', 'seconds'] as const).map((track) =>
      readFileSync(trackFilePath(recorderFolder(dataDir), track, 1), 'utf8'),
    );
  const run = await record<string[] | null>(dataDir, null, async (acknowledge) => {
    const recorder = new FlightRecorder({ dataDir, logger });
    await recorder.begin();
    recorder.sample({ ...mapMetrics(nodeMetricAggregations, () => 1), spanMs: 10_000, peers: [] });
    await recorder.written();
    acknowledge(read());
  });
  await run.cutAtEnd((written) => {
    expect(read()).toEqual(written);
  });
});

test('a change to the list of alerts survives a power cut', async () => {
  const expired: Alert = {
    key: 'old',
    condition: 'noMargin',
    round: 1,
    sightings: 1,
    title: '',
    pastTitle: '',
    text: '',
    where: '',
    nodeIds: [],
    openedBy: 1,
    sinceUnixMs: 1,
    endedAtUnixMs: 2,
    relapses: 0,
    missedSinceUnixMs: null,
    wasCutOff: false,
    audience: [],
    told: {},
  };
  const self: NamedMember = { memberSlot: 1, nodeId: 'n-test0001', name: 'one', address: '127.0.0.1', role: 'voter' };
  const nothing = { peers: [], activeAlarms: [], faults: [], longSilent: [], host: { findings: [] }, certificates: {} };
  const glance = { ...nothing, believedLeader: 1, serving: {} };
  await expectDurable(temporaryDisk(), (root) => {
    const data = {
      cluster: { clusterId: 'c-test0001', name: 'test' },
      self,
      electionTimeoutMs: 1000,
      keptPath: join(root, 'alerts'),
    };
    const thread = new AlertThread(data, JSON.stringify([expired]), () => undefined);
    thread.take({ kind: 'look', glance: glance as unknown as BriefNodeSample, members: [self] });
    return thread.keep();
  });
});
