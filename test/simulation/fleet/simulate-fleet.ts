/**
 * Plays one seed. It replaces the thread's timers meanwhile, so it runs in a worker (`fleet-worker.ts`).
 *
 * The output names these checks, each listed here with its failure condition.
 * - acknowledged writes are kept: A replica lacks a write that neither an accepted restore nor a recovery has left out.
 *   The check also fails if a recovery leaves out a write that it could read, unless that attempt was first refused
 *   without consent to a loss (`recovery-checks.ts`). A recovery can read every log and snapshot on the hosts that stay
 *   reachable, the memory of the nodes that it stops, and the seed of its console's interrupted recovery. Data that a
 *   later generation has superseded by serving does not count. In addition, the check fails if a recovery leaves out a
 *   write from before the date in its report, or from a former quorum that served within reach 6 s before it did.
 *   In a pair, a node must also have the other side's writes, unless the operator has accepted their loss. The way back
 *   needs its own consent to set aside writes that only the former source has (`pair/consents.ts`).
 * - one side takes writes: A cluster acknowledges a write before and after another side of its service does. An accepted
 *   loss at a promotion, a recovery or a restore allows that until all sides have reached each other for 10 s, and one
 *   at a thaw or a detachment for good.
 * - both sides are one service: A standby admits other clients than its source, or has other limits, receivers or backup
 *   settings. It must not after a change that could reach it, after a promotion without consent to that, or for 10 s
 *   without reporting that it is out of date.
 * - only a loss needs consent: A first recovery from undamaged disks is refused without consent to a loss.
 * - one seed for each generation: Two nodes start with the same generation id, but from different seeds.
 * - no outage without consent: A command causes a loss of quorum, a running quorum serves no client, or planned work on
 *   a healthy cluster stops writes for a second. In a pair, no side takes writes although all run and are connected.
 * - one holder of the lock: Two clients hold the lock at the same time, unless a restore or recovery has rolled back
 *   the generation of one of them. That hold ends one TTL after its generation last confirmed it.
 * - looking changes nothing: A host is modified without an operator's request, except to fence a former member.
 * - run again ends like one run: A command that is killed and repeated leaves a healthy cluster in a different state
 *   than an uninterrupted command does.
 * - a stopped node stays stopped: A command that was issued before the stop starts the node, unless it replaces the
 *   data and was admitted only after the stop had ended.
 * - the remedies lead to a serving cluster: The cluster is down or has an unfinished change after 32 remedies, or after
 *   16 failed or repeated remedies. The check also fails if the status recommends abandoning a change and that is
 *   refused.
 * - the verdict is what clients see: A writer on the console's network fails for 8 s while the status is green or
 *   amber, or is unknown although all hosts are installed and reachable. The check also fails if the status stays red
 *   while that writer is served. In addition, it fails if the final incident causes an outage of more than 15 s without
 *   exactly one incident, one critical alert and one resolution, or any of these occurs without an outage. In half of
 *   these runs, an isolated node can also reach the receiver. It may send alerts, each of which must be resolved.
 * - every console gives the same answers: In half of the runs, a third console adopts the cluster early and is then
 *   closed, or only watches. At random points when all hosts are up, it differs for 20 s from a newly adopted console
 *   in the status, the plan or the refusals of four commands. It may adopt again only if the nodes trust other CAs than
 *   before, or a new node is at an address that it does not know. The consoles are not compared if a destruction or a
 *   lost disk has deleted the last copy of a record that the third console has read.
 * - no command fails for slowness: A command fails in a slow run, although it succeeded at normal speed after the same
 *   preceding commands.
 * - every command ends, no internal error: A command takes 30 minutes, or the engine crashes.
 *
 * The simulation has these limits:
 * - The `system` installation mode, expired certificates and injected faults are not simulated. All simulated releases
 *   run the current code. Tests with real nodes cover these cases.
 * - Simulated nodes do not upload backups or archived segments. A test double (`log-store.ts`) writes these files
 *   instead, in the real formats.
 * - The source of a standby is always a Synod cluster. `../standby` simulates etcd as a source. Nodes do not count
 *   the simulated clients, so no successor waits for their arrival.
 * - Slow links have high latency, but unlimited bandwidth.
 * - A company CA signs certificates, but its chain and name constraints are not checked.
 * - If two consoles have each recovered the cluster, an operator keeps one of them, and the run ends (`two-clusters.ts`).
 *   A run with a pair ends before that choice.
 * - A recovery may lose the writes of nodes that were never known to its console.
 * - A host that loses power keeps its files. At most one log record in a run is damaged, and no snapshot. Torn and lost
 *   writes are covered by the protocol simulations.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { Checks } from './checks.ts';
import { type Theme, themeOf } from './commands.ts';
import { FLEET_CONTROLS } from './controls.ts';
import { Day } from './day.ts';
import { type FleetJob, type FleetOutcome, hasPair } from './fleet-seeds.ts';
import { stackOf } from './operator.ts';
import { PairDay } from './pair/pair-day.ts';
import { PAIR_HOSTS } from './pair/sides.ts';
import { isSlowSeed, type Results, SlowDay } from './slow-day.ts';
import { installStandIns } from './stand-ins.ts';
import { Story } from './story.ts';
import { currentProcess, VirtualTime } from './virtual/virtual-time.ts';
import { World } from './world.ts';

/** A folder in memory is quicker. A test run names its own, which is removed after an interruption too. */
const PARENT = process.env['TMPDIR'] === undefined && existsSync('/dev/shm') ? '/dev/shm' : tmpdir();

await installStandIns();

export const controlNames = Object.keys(FLEET_CONTROLS);

export async function simulateFleet(job: FleetJob): Promise<FleetOutcome> {
  if (hasPair(job.seed) && job.action === undefined)
    return play(job, (world, checks) => new PairDay(world, checks, job.seed), PAIR_HOSTS);
  if (!isSlowSeed(job.seed)) return play(job, (world, checks, theme) => new Day(world, checks, theme));
  let usual: Results | null = null;
  const slowDay: MakeDay = (world, checks, theme) => {
    const day = new SlowDay(world, checks, { theme, usual });
    usual = day.results;
    return day;
  };
  const atUsualSpeed = await play(job, slowDay);
  return atUsualSpeed.violation === null ? play(job, slowDay) : atUsualSpeed;
}

type MakeDay = (world: World, checks: Checks, theme: Theme) => Day | SlowDay | PairDay;

async function play(
  { seed, control, action, hasTrace }: FleetJob,
  makeDay: MakeDay,
  hosts?: number,
): Promise<FleetOutcome> {
  // Most errors are expected, and their stacks are costly.
  Error.stackTraceLimit = hasTrace ? 10 : 0;
  const undo = control === null ? [] : (FLEET_CONTROLS[control]?.() ?? []);
  const folder = mkdtempSync(join(PARENT, 'synod-fleet-'));
  const scheduler = new VirtualTimeScheduler(seed);
  const story = new Story(scheduler);
  const fail = (error: unknown) => story.fail('no internal error', stackOf(error));
  const failUnlessKilled = (error: unknown) => currentProcess()?.isAlive === false || fail(error);
  process.on('unhandledRejection', failUnlessKilled).on('uncaughtException', failUnlessKilled);
  const time = new VirtualTime(scheduler);
  const theme = themeOf(seed, action);
  const world = new World({ scheduler, story, folder }, hosts ?? theme.opening?.size);
  const checks = new Checks(world);
  const day = makeDay(world, checks, theme);
  let hasEnded = false;
  void day
    .play()
    .catch(fail)
    .finally(() => (hasEnded = true));
  const isOver = () => {
    checks.watch();
    return hasEnded || story.violation !== null;
  };
  await time.runUntil(Number.POSITIVE_INFINITY, isOver).catch(fail);
  story.count('acknowledged writes', (day instanceof PairDay ? day : world).clients.acknowledged.length);
  const outcome = {
    seed,
    violation: story.violation,
    seen: { ...story.seen },
    virtualMs: scheduler.nowMs,
    lines: (hasTrace ? story.trace : story.lines).map((line) => line.replaceAll(folder, '~')),
  };
  day.close();
  // What waits for the consoles ends now, and must not reach the real timers.
  await time.runUntil(scheduler.nowMs, () => true);
  time.restore();
  process.off('unhandledRejection', failUnlessKilled).off('uncaughtException', failUnlessKilled);
  for (const putBack of undo) putBack();
  rmSync(folder, { recursive: true, force: true });
  return outcome;
}
