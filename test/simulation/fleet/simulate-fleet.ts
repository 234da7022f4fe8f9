/** Plays one seed. It replaces the thread's timers meanwhile, so it runs in a worker (`fleet-worker.ts`). */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Scheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { Checks } from './checks.ts';
import { type Theme, themeOf } from './commands.ts';
import { FLEET_CONTROLS } from './controls.ts';
import { Day } from './day.ts';
import type { FleetJob, FleetOutcome } from './fleet-seeds.ts';
import { stackOf } from './operator.ts';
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

type MakeDay = (world: World, checks: Checks, theme: Theme) => Day | SlowDay;

async function play({ seed, control, action, hasTrace }: FleetJob, makeDay: MakeDay): Promise<FleetOutcome> {
  // Most errors are expected, and their stacks are costly.
  Error.stackTraceLimit = hasTrace ? 10 : 0;
  const undo = control === null ? [] : (FLEET_CONTROLS[control]?.() ?? []);
  const folder = mkdtempSync(join(PARENT, 'synod-fleet-'));
  const scheduler = new Scheduler(seed);
  const story = new Story(scheduler);
  const fail = (error: unknown) => story.fail('no internal error', stackOf(error));
  const failUnlessKilled = (error: unknown) => currentProcess()?.isAlive === false || fail(error);
  process.on('unhandledRejection', failUnlessKilled).on('uncaughtException', failUnlessKilled);
  const time = new VirtualTime(scheduler);
  const theme = themeOf(seed, action);
  const world = new World({ scheduler, story, folder }, theme.opening?.size);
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
  story.count('acknowledged writes', world.clients.acknowledged.length);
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
