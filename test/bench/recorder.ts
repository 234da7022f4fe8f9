/**
 * `npm run bench -- recorder [--json]`
 *
 * Runs the flight recorder alone for a minute at its real pace, on real files, and takes the CPU time of the whole process.
 * Each second it gets what a busy node of three gives it: 100 ticks, 40 heartbeats, 1,000 syncs and 20,000 writes.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { pino } from 'pino';
import type { CoreStatus } from '../../cluster-node/paxos/interface.ts';
import { Recorder } from '../../cluster-node/monitoring/recorder/recorder.ts';
import { RecorderSampler } from '../../cluster-node/monitoring/recorder/sampler.ts';
import { Tally } from '../../cluster-node/monitoring/recorder/tally.ts';

/** The first seconds compile code and collect the garbage of the start. */
const WARM_UP_SECONDS = 20;
const SECONDS = 40;

const peers: CoreStatus['peers'] = [2, 3].map((member) => ({
  member,
  heardMsAgo: 1,
  roundTripMs: 0.4,
  decidedUpTo: 1e6,
  isDiskFull: false,
}));
const core = {
  believedLeader: 1,
  leaderBallot: 1025,
  quorumConnected: true,
  decidedUpTo: 1e6,
  appliedUpTo: 1e6,
  undecidedSlots: 9,
  peers,
};
const look = () => ({
  core,
  pendingRequests: 64,
  watchers: 0,
  dataBytes: 2 ** 26,
  isDiskFull: false,
  inMaintenance: 0,
  generation: 1,
  caughtUpAtUnixMs: Date.now(),
  storeBytes: 123_456_789,
  quotaBytes: 2 ** 31,
  keys: 123_456,
  leases: 1234,
  revision: 12_345_678,
  isMemoryShort: false,
  cgroupMemoryRatio: 0,
  deletableBackupBytes: 0,
  serving: { probes: [], servedMsAgo: 1, refusal: null, refusesPuts: false, stalledMs: 0 },
});
const health = { syncMs: 1, loopLagMs: 0, isDiskFull: false };

export async function benchRecorder(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { json: { type: 'boolean' } } });
  const dataDir = mkdtempSync(join(tmpdir(), 'synod-recorder-'));
  const logger = pino({ level: 'error' });
  const recorder = new Recorder({ dataDir, logger });
  const tally = new Tally();
  const sampler = new RecorderSampler({ recorder, tally, alarms: { list: () => [] }, logger, look, self: 1 });
  await recorder.begin();
  let before = process.cpuUsage();
  for (let second = 0; second < WARM_UP_SECONDS + SECONDS; second++) {
    if (second === WARM_UP_SECONDS) before = process.cpuUsage();
    for (let tick = second * 100; tick < (second + 1) * 100; tick++) {
      work(tally, tick);
      sampler.onTick(tick * 10);
    }
    await sleep(1000);
  }
  await recorder.written();
  const { user, system } = process.cpuUsage(before);
  rmSync(dataDir, { recursive: true });
  const corePercent = Number(((user + system) / SECONDS / 10_000).toFixed(2));
  process.stdout.write(`${values.json ? JSON.stringify({ corePercent }) : `${corePercent} % of a core`}\n`);
}

function work(tally: Tally, tick: number): void {
  for (let write = 0; write < 200; write++) tally.commits.record(Math.random() * 5);
  for (let sync = 0; sync < 10; sync++) tally.onSync(Math.random());
  if (tick % 5 === 0) for (const { member } of peers) tally.onHeartbeat(member, { sequence: tick / 5, health });
  tally.onTick(tick * 10, 10, 0);
}
