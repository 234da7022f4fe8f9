/** Reads the nodes' flight records through their hosts' agents, and puts them on the engine's clock. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type RecordingPage,
  type RecordingRequest,
  unpack,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { NodeRecording } from '../../../contract/causes.ts';
import { AgentError } from '../../hosts/agents/agent-error.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { type Advice, advice, failureAsAdvice, remediesOf, textOf } from '../../state/failures/pure/advice.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { withTrueEnds } from './true-ends.ts';

const LOOK_AGAIN_MS = 50;
/** More than any period needs. */
const MAX_PAGES = 400;
const HOUR_MS = 3_600_000;
/** The hosts combine the samples of a longer period, except around problems. */
const MAX_UNCOMBINED_MS = 1.25 * HOUR_MS;
/** In such a period, the nodes together deliver about this many samples around problems. Later samples are combined too. */
const MAX_DETAILED_SAMPLES = 18_000;

export interface RecordingsRequest extends RecordingRequest {
  readonly clusterId: string;
  /** For a series of reads: why a record could not be read, by node id. These nodes are not asked again. */
  readonly problems?: Map<string, string> | undefined;
}

/** One recording for each member. A recording that cannot be read has a `problem`, and holds what came before that. */
export async function readRecordings(parts: HostContext, request: RecordingsRequest): Promise<NodeRecording[]> {
  const members = parts.store.listMembers(request.clusterId);
  const lengthMs = request.toUnixMs - request.fromUnixMs;
  const stepMs = lengthMs <= 5 * HOUR_MS ? 10_000 : lengthMs <= 50 * HOUR_MS ? 60_000 : HOUR_MS;
  const asked = request.stepMs || lengthMs <= MAX_UNCOMBINED_MS ? request : { ...request, stepMs, withDetail: true };
  const nodes = await Promise.all(members.map((member) => readNode(parts, member, asked)));
  for (const { nodeId, problem } of nodes) if (problem !== null) request.problems?.set(nodeId, problem);
  return withTrueEnds(nodes, request.fromUnixMs);
}

async function readNode(
  parts: HostContext,
  { nodeId, name, memberSlot, hostId }: StoredMember,
  { clusterId, problems, ...request }: RecordingsRequest,
): Promise<NodeRecording> {
  const { store, agents, clock } = parts;
  const hostName = store.getHost(hostId)?.name ?? hostId;
  const node: NodeRecording = {
    nodeId,
    name,
    memberSlot,
    hostId,
    hostName,
    samples: [],
    events: [],
    ...(request.withTraffic && { traffic: [] }),
    readAtUnixMs: clock(),
    lastRun: null,
    problem: problems?.get(nodeId) ?? null,
  };
  if (node.problem !== null) return node;
  let detailLeft = MAX_DETAILED_SAMPLES / store.listMembers(clusterId).length;
  try {
    const offsetMs = await clockOffsetMs(parts, hostId);
    const shifted = <T extends { atUnixMs: number }>(one: T) => ({ ...one, atUnixMs: one.atUnixMs - offsetMs });
    let fromUnixMs: number | null = request.fromUnixMs + offsetMs;
    for (let pages = 0; fromUnixMs !== null; pages++) {
      if (pages === MAX_PAGES) throw new Error(`The flight record on ${hostName} has too much data for this period.`);
      const page: RecordingPage = await agents.call(hostId, 'recording', {
        ...request,
        nodeId,
        fromUnixMs,
        toUnixMs: request.toUnixMs + offsetMs,
        withFindings: request.withFindings && pages === 0,
        withDetail: request.withDetail && detailLeft > 0,
      });
      detailLeft -= page.samples.filter(([, [spanMs]]) => spanMs < (request.stepMs ?? 0) / 2).length;
      node.samples.push(...page.samples.map(([atUnixMs, packed]) => unpack(atUnixMs - offsetMs, packed)));
      node.events.push(...page.events.map(shifted));
      node.traffic?.push(...(page.traffic ?? []).map(shifted));
      node.lastRun = page.lastRun;
      fromUnixMs = page.nextUnixMs;
    }
    return { ...node, readAtUnixMs: clock() };
  } catch (error) {
    const problem = problemOf(error, hostName);
    return { ...node, readAtUnixMs: clock(), problem: textOf(problem), ...remediesOf([problem]) };
  }
}

/** Host clock minus engine clock. A new session has no estimate yet. */
export async function clockOffsetMs({ agents, clock }: HostContext, hostId: string): Promise<number> {
  await untilTried(agents, hostId);
  const known = agents.clockOffsetMs(hostId);
  if (known !== null && agents.clockDoubtMs(hostId) !== null) return Math.round(known);
  const askedAt = clock();
  const { unixMs } = await agents.call(hostId, 'clock', {});
  return Math.round(unixMs - (askedAt + clock()) / 2);
}

/** An engine that has just started is still logging in. That attempt ends by itself if the host is dead. */
async function untilTried(agents: HostContext['agents'], hostId: string): Promise<void> {
  while (agents.stateOf(hostId)?.kind === 'connecting') await sleep(LOOK_AGAIN_MS);
}

export function problemOf(error: unknown, host: string): Advice {
  if (error instanceof AgentError && error.kind === 'badRequest')
    return advice(`${host} runs an older release, which has no flight recorder. Apply the plan to upgrade it.`, {
      kind: 'applyPlan',
    });
  return failureAsAdvice(failureOf(error, { host }));
}
