/**
 * Runs a drill in the simulator. That is a program of its own, because it contains the node's protocol, which the engine
 * does not link. It reads requests from standard input and prints their predictions, both as JSON.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import * as z from 'zod';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  clusterLatenciesSchema,
  MAX_SIMULATED_NODES,
  type DrillPrediction,
  drillPredictionSchema,
} from '../../../contract/drills/drills.ts';
import { type Labelled, labelsSchema } from '../../../contract/model/labels.ts';
import { median } from '../../../shared/statistics.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { possiblyActiveFaults } from '../../monitoring/status/observed-cluster.ts';
import type { EngineResources } from '../../state/computer/resources.ts';
import { FailureError, isAbort } from '../../state/failures/failure.ts';
import { DEFAULT_CLUSTER_TIMING } from '../file/pace.ts';

const TIMEOUT_MS = 5 * 60_000;
const MAX_OUTPUT_BYTES = 16 * 1024 * 1024;

const modelSchema = z.object({
  voters: z
    .array(z.object({ name: z.string(), isDown: z.boolean(), leads: z.boolean(), labels: labelsSchema.optional() }))
    .min(1),
  /** The labels that a new node gets, by the name and by the id of its host. */
  hosts: z.array(z.object({ hostId: z.string(), name: z.string(), labels: labelsSchema.optional() })).optional(),
  heartbeatMs: z.number().positive(),
  electionTimeoutMs: z.number().positive(),
  syncMs: z.number().positive(),
  roundTripMs: z.number().positive(),
  /** The leader (the voter with `leads`) was chosen explicitly, so the simulator skips a drill's opening failover. */
  isLeaderChosen: z.boolean().optional(),
  /** Properties of the real cluster that the model leaves out. */
  leftOut: z.array(z.string()),
});
export type ClusterModel = z.infer<typeof modelSchema>;

export const simulatorRequestSchema = z.object({
  text: z.string(),
  seed: z.number().int(),
  model: modelSchema,
  /** The latencies from which the drill's limits are derived. Default: the model's latencies. */
  latencies: clusterLatenciesSchema.optional(),
});
export type SimulatorRequest = z.infer<typeof simulatorRequestSchema>;

export function defaultClusterModel(nodes: number): ClusterModel {
  const voters = Array.from({ length: nodes }, (_, at) => ({ name: `node-${at + 1}`, isDown: false, leads: at === 0 }));
  return { ...DEFAULT_CLUSTER_TIMING, voters, leftOut: [] };
}

/** `fleet`: the hosts on which the drill may add nodes. */
export function clusterModelOf(
  { members, leader, cluster, faults, hosts }: ClusterStatus,
  fleet: readonly (Labelled & { hostId: string; name: string })[] = [],
): ClusterModel {
  const samples = members.flatMap(({ sample }) => sample ?? []);
  const roundTrips = samples.flatMap(({ peers }) => peers.map(({ roundTripMs }) => roundTripMs));
  return {
    voters: members
      .filter(({ standing }) => standing === 'voter')
      .map(({ name, alive, memberSlot, hostId }) => ({
        name,
        isDown: alive === false,
        leads: memberSlot === leader?.memberSlot,
        labels: hosts.get(hostId)?.labels,
      })),
    hosts: fleet.flatMap(({ hostId, name, labels }) => (labels ? [{ hostId, name, labels }] : [])),
    heartbeatMs: cluster.heartbeatMs,
    electionTimeoutMs: cluster.electionTimeoutMs,
    syncMs: median(samples, ({ fsyncLatency }) => fsyncLatency.p50Ms || null) ?? DEFAULT_CLUSTER_TIMING.syncMs,
    roundTripMs: median(roundTrips, (ms) => ms || null) ?? DEFAULT_CLUSTER_TIMING.roundTripMs,
    leftOut: [
      ...members.filter(({ standing }) => standing !== 'voter').map(({ name }) => `${name}, which does not vote`),
      ...possiblyActiveFaults(faults).map(({ title }) => `the existing fault ${title}`),
    ],
  };
}

/** Predicts all in one process: starting it takes longer than most runs. Throws FailureError `notSimulated`. */
export async function predictDrills(
  { nodeExecutable, simulatorPath }: EngineResources,
  requests: readonly SimulatorRequest[],
  signal: AbortSignal,
): Promise<DrillPrediction[]> {
  if (requests.some(({ model }) => model.voters.length > MAX_SIMULATED_NODES))
    throw new FailureError({
      kind: 'notSimulated',
      message: `The simulator supports at most ${MAX_SIMULATED_NODES} voters.`,
      nextStep: 'Simulate the drill with fewer nodes.',
    });
  const ran = promisify(execFile)(nodeExecutable, [simulatorPath], {
    signal,
    timeout: TIMEOUT_MS,
    windowsHide: true,
    maxBuffer: MAX_OUTPUT_BYTES,
  });
  // Ignore write errors: if the program exits before reading its input, its exit reports the cause.
  ran.child.stdin?.on('error', () => undefined).end(JSON.stringify(requests));
  try {
    return z
      .array(drillPredictionSchema)
      .length(requests.length)
      .parse(JSON.parse((await ran).stdout));
  } catch (cause) {
    if (isAbort(cause)) throw cause;
    const { killed, exitCode } = ran.child;
    const facts = killed
      ? {
          message: `The simulator did not finish within ${formatDuration(TIMEOUT_MS)}.`,
          nextStep: 'Shorten the drill.',
        }
      : { message: 'The simulator failed.', nextStep: 'Read its output. If a file is missing, install Synod again.' };
    const command = `${nodeExecutable} ${simulatorPath}`;
    throw new FailureError({ kind: 'notSimulated', ...facts, command, exitCode, stderr: String(cause) }, { cause });
  }
}
