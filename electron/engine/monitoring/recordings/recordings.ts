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
/** More than a whole record has. */
const MOST_PAGES = 100;

/** One recording for each member. One that cannot be read has a `problem`, and holds what came before that. */
export async function readRecordings(
  parts: HostContext,
  { clusterId, ...period }: RecordingRequest & { readonly clusterId: string },
): Promise<NodeRecording[]> {
  const members = parts.store.listMembers(clusterId);
  return withTrueEnds(await Promise.all(members.map((member) => readNode(parts, member, period))), period.fromUnixMs);
}

async function readNode(
  parts: HostContext,
  { nodeId, name, memberSlot, hostId }: StoredMember,
  period: RecordingRequest,
): Promise<NodeRecording> {
  const { store, agents, clock } = parts;
  const hostName = store.getHost(hostId)?.name ?? hostId;
  const pages: RecordingPage[] = [];
  let offsetMs = 0;
  let problem: Advice | null = null;
  try {
    await untilTried(agents, hostId);
    offsetMs = Math.round(await clockOffsetMs(parts, hostId));
    const toUnixMs = period.toUnixMs + offsetMs;
    let fromUnixMs: number | null = period.fromUnixMs + offsetMs;
    while (fromUnixMs !== null && pages.length < MOST_PAGES) {
      const page: RecordingPage = await agents.call(hostId, 'recording', { ...period, nodeId, fromUnixMs, toUnixMs });
      pages.push(page);
      fromUnixMs = page.nextUnixMs;
    }
  } catch (error) {
    problem = problemOf(error, hostName);
  }
  return {
    nodeId,
    name,
    memberSlot,
    hostId,
    hostName,
    samples: pages.flatMap(({ samples }) => samples.map(([atUnixMs, packed]) => unpack(atUnixMs - offsetMs, packed))),
    events: pages.flatMap(({ events }) => events.map((event) => ({ ...event, atUnixMs: event.atUnixMs - offsetMs }))),
    ...(period.withTraffic && {
      traffic: pages.flatMap(({ traffic = [] }) =>
        traffic.map((one) => ({ ...one, atUnixMs: one.atUnixMs - offsetMs })),
      ),
    }),
    readAtUnixMs: clock(),
    lastRun: pages.at(-1)?.lastRun ?? null,
    problem: problem === null ? null : textOf(problem),
    ...remediesOf([problem]),
  };
}

/** Host clock minus engine clock. A new session has no estimate yet. */
async function clockOffsetMs({ agents, clock }: HostContext, hostId: string): Promise<number> {
  const known = agents.clockOffsetMs(hostId);
  if (known !== null && agents.clockDoubtMs(hostId) !== null) return known;
  const askedAt = clock();
  const { unixMs } = await agents.call(hostId, 'clock', {});
  return unixMs - (askedAt + clock()) / 2;
}

/** An engine that has just started is still logging in. That attempt ends by itself if the host is dead. */
async function untilTried(agents: HostContext['agents'], hostId: string): Promise<void> {
  while (agents.stateOf(hostId)?.kind === 'connecting') await sleep(LOOK_AGAIN_MS);
}

function problemOf(error: unknown, host: string): Advice {
  if (error instanceof AgentError && error.kind === 'badRequest')
    return advice(`${host} runs an older release, which has no flight recorder. Apply the cluster to upgrade it.`, {
      kind: 'applyPlan',
    });
  return failureAsAdvice(failureOf(error, { host }));
}
