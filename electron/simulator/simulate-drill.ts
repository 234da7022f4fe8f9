/** Runs a drill's file on the real Paxos core in virtual time, and judges it like a real run. */
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import type { DrillPrediction } from '../contract/drills/drills.ts';
import { type Drill, parseDrill } from '../engine/drills/file/drill-file.ts';
import {
  DrillActionGenerator,
  DRILL_RECOVERY_TIMEOUT_MS,
  DRILL_STEP_RETRY_TIMEOUT_MS,
} from '../engine/drills/file/actions.ts';
import { Ended, drillVerdictOf } from '../engine/drills/file/verdict.ts';
import type { ClusterModel, SimulatorRequest } from '../engine/drills/library/simulator.ts';
import { SimulatedCluster } from './cluster.ts';
import { SIMULATED_NODE_STARTUP_MS } from './held-faults.ts';
import { assertLinearizableHistory } from './history.ts';
import { DrillPlayer } from './player.ts';

const SETTLING_TIMEOUTS = 5;

export function simulateDrill({ text, seed, model, latencies }: SimulatorRequest): DrillPrediction {
  const drill = parseDrill(text, 'the drill', { ...model, ...latencies });
  const cluster = settledCluster(model, seed);
  const player = new DrillPlayer(cluster, drill);
  const { log } = player.writers;
  const steps: DrillPrediction['steps'] = [];
  const skipped: string[] = [];
  const measured = () => ({ ...log.figures(), leaderChanges: cluster.leaderChanges });
  const connectivity = () => ({
    steps,
    faults: player.faults.periods.map(({ title, fromMs, toMs }) => ({
      title,
      fromMs: fromMs - log.startedAtMs,
      toMs: toMs - log.startedAtMs,
    })),
    limits: limitsOf({ ...model, leftOut: [...leftOutOf(drill), ...model.leftOut] }, skipped),
  });
  try {
    const ended = playSteps(player, { drill, seed, model }, { done: steps, skipped });
    const unhealed = player.recover(DRILL_RECOVERY_TIMEOUT_MS) ? [] : ['The simulated cluster did not recover.'];
    const isWhole = steps.length === drill.steps.length && skipped.length + unhealed.length === 0;
    assertLinearizableHistory(cluster.world.history);
    // Both checks have passed here: the world's log throws if a chosen value is lost, and `assertLinearizableHistory` if the calls are
    // not linearizable.
    const figures = { ...measured(), lostWrites: 0, lateWrites: player.writers.lateWrites, linearizable: true };
    const simulated = drill.expect.filter(({ needs }) => needs === undefined);
    return { ...drillVerdictOf(simulated, { figures, ended, unhealed }), ...connectivity(), figures, isWhole };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return {
      verdict: 'fail',
      summary: `Failed: ${error.message}`,
      expectations: [],
      ...connectivity(),
      figures: measured(),
      isWhole: false,
    };
  }
}

/** The same node leads as in the real cluster, so that a seed draws the same targets. */
function settledCluster(model: ClusterModel, seed: number): SimulatedCluster {
  const cluster = new SimulatedCluster(model, seed);
  const settle = () => {
    const endMs = cluster.world.nowMs + SETTLING_TIMEOUTS * model.electionTimeoutMs;
    while (cluster.world.nowMs < endMs) cluster.advance();
  };
  const wanted = model.voters.findIndex(({ leads }) => leads) + 1;
  settle();
  if (wanted > 0 && cluster.leader?.member !== wanted) cluster.leader?.transfer(wanted);
  settle();
  cluster.leaderChanges = 0;
  return cluster;
}

/** Adds each step to `done`, and the names of those that cannot be simulated to `skipped`. Returns null if all were played. */
function playSteps(
  player: DrillPlayer,
  { drill, seed, model }: { drill: Drill; seed: number; model: ClusterModel },
  { done, skipped }: { done: DrillPrediction['steps']; skipped: string[] },
): Ended | null {
  const { log } = player.writers;
  const moves = new DrillActionGenerator(drill.steps, seed);
  try {
    player.make({ kind: 'until', event: 'writes' });
    for (const step of drill.steps) {
      const startedAtMs = log.elapsedMs;
      player.waitUntil(() => typeof moves.of(step, player.drilled) !== 'string', DRILL_STEP_RETRY_TIMEOUT_MS);
      const move = moves.of(step, player.drilled);
      if (typeof move === 'string') return new Ended('notInjected', `step ${done.length + 1}: ${move}`);
      const isOverruled = model.isLeaderChosen && done.length === 0 && step.verb === 'failover';
      const outcome = isOverruled ? 'skipped because a leader was specified' : player.make(move);
      if (outcome === null) skipped.push(step.name);
      done.push({ step: step.name, startedAtMs, endedAtMs: log.elapsedMs, outcome: outcome ?? 'not simulated' });
    }
  } catch (error) {
    if (error instanceof Ended) return error;
    throw error;
  }
  if (drill.load) return new Ended('unknown', 'the simulator cannot generate the load');
  return skipped.length === 0 ? null : new Ended('unknown', 'the simulator cannot run all steps');
}

function leftOutOf({ load, expect, probes }: Drill): string[] {
  return [
    ...(load ? ['the load'] : []),
    ...expect.flatMap(({ needs }) => needs ?? []),
    ...probes.map(({ name }) => `probe ${name}`),
  ];
}

function limitsOf(model: ClusterModel, skipped: readonly string[]): string[] {
  const { voters, electionTimeoutMs, roundTripMs, syncMs, leftOut } = model;
  const lacking = [
    ...skipped.map((step) => `step "${step}"`),
    ...leftOut,
    'other clients',
    'busy hosts',
    'the time for SSH, installing and copying data',
  ];
  const down = voters.filter(({ isDown }) => isDown).map(({ name }) => name);
  return [
    ...(down.length > 0
      ? [`These nodes are down in the cluster, so they are also down in the simulator: ${down.join(', ')}.`]
      : []),
    `The simulator assumes: voters ${voters.length}, election timeout ${formatDuration(electionTimeoutMs)}, round trip ${formatDuration(roundTripMs)}, sync ${formatDuration(syncMs)}, node startup ${formatDuration(SIMULATED_NODE_STARTUP_MS)}.`,
    `Not simulated: ${lacking.join('; ')}.`,
  ];
}
