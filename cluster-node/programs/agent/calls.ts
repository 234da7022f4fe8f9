/** Every call of contract/calls/agent.ts and what it does on this host. */
import { formatDuration } from '../../shared/contract/common/wording.ts';
import type { z } from 'zod';
import {
  type AgentCall,
  type AgentMessage,
  type AgentParams,
  type AgentResult,
  agentCalls,
  agentRequestSchema,
  type ForwardedAdminCall,
  forwardedAdminCalls,
} from '../../shared/contract/calls/agent.ts';
import type { HostPaths } from '../../shared/contract/host/host-layout.ts';
import { busiestPrograms } from '../../monitoring/recorder/neighbours.ts';
import { CallFailedError, callFailedError } from '../supervisor/socket-call.ts';
import { callNodeAdmin } from './ask-node.ts';
import { KeyedQueue, singleFlight, withTimeout } from '../../server/process/bounded.ts';
import { endDowntimeFault, healFaultInNode, injectFault, listFaults } from './faults.ts';
import { agentTimeoutsMs } from './limits.ts';
import { listNodeFolders, type NodeFolder, openNodeFolder } from './node-folders.ts';
import type { NodeService } from './node-service.ts';
import { sourceAddresses } from './packets/addresses.ts';
import { endPacketFaults } from './packets/packet-faults.ts';
import { endPauseFault, pauseNode } from './pauses.ts';
import { readFlightRecordPage, readFlightRecordSummary } from './recording.ts';
import { nodeServiceOf, serviceStateOfFolder } from './service.ts';
import { startAsReplaced } from './start-replaced.ts';

const DOWNTIME_TIMEOUT_MS = 2_000;

type Actions = { readonly [C in AgentCall]: (params: AgentParams<C>) => Promise<AgentResult<C>> };

/** Answers one request; never throws. Returns null for a line that has no request id and so cannot be answered. */
export type AgentRequestHandler = (line: string) => Promise<Extract<AgentMessage, { kind: 'reply' }> | null>;

export function createAgentHandler(place: HostPaths): AgentRequestHandler {
  const actions = agentActions(place);
  return async (line) => {
    let id: number | null = null;
    try {
      const request: unknown = JSON.parse(line);
      id = requestId(request);
      if (id === null) return null;
      return { kind: 'reply', id, ok: true, result: await dispatch(actions, request) };
    } catch (error) {
      if (id === null) return null;
      const failure = error instanceof CallFailedError ? error : callFailedError('failed', String(error));
      return { kind: 'reply', id, ok: false, error: failure.callError };
    }
  };
}

function requestId(request: unknown): number | null {
  const id = (request as { id?: unknown } | null)?.id;
  return Number.isSafeInteger(id) ? (id as number) : null;
}

function dispatch(actions: Actions, request: unknown): Promise<unknown> {
  const { call, params } = parse(agentRequestSchema, request, 'the request');
  if (!Object.hasOwn(agentCalls, call)) throw callFailedError('badRequest', `there is no call '${call}'`);
  return run(actions, call as AgentCall, params);
}

function run<C extends AgentCall>(actions: Actions, call: C, params: unknown): Promise<AgentResult<C>> {
  const schema = agentCalls[call].params as unknown as z.ZodType<AgentParams<C>>;
  return actions[call](parse(schema, params, `the parameters of '${call}'`));
}

function parse<T>(schema: z.ZodType<T>, value: unknown, what: string): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const faults = parsed.error.issues.map((issue) => `${issue.path.join('.') || 'as a whole'}: ${issue.message}`);
  throw callFailedError('badRequest', `cannot accept ${what}: ${faults.join('; ')}`);
}

const measurePrograms = singleFlight(() =>
  Promise.all((['cpu', 'memory', 'disk'] as const).map((resource) => busiestPrograms(resource))),
);

function agentActions(place: HostPaths): Actions {
  // Changes to one node are carried out in the order of their requests.
  const perNode = new KeyedQueue();
  const change = <T>(nodeId: string, job: (service: NodeService, folder: NodeFolder) => Promise<T>) =>
    perNode.run(nodeId, async () => {
      const folder = await openFolder(place, nodeId);
      // A paused node could neither shut down cleanly nor answer.
      await endPauseFault(folder);
      // A disk that hangs must not keep an operator from stopping the node.
      await withTimeout(endDowntimeFault(folder), DOWNTIME_TIMEOUT_MS, false);
      return job(nodeServiceOf(folder), folder);
    });
  return {
    clock: async () => ({ unixMs: Date.now() }),
    busiest: async () => ({ programs: (await onDisk(measurePrograms(), 'reading the processes')).flat() }),
    nodes: async () => {
      const found = await onDisk(listNodeFolders(place), 'listing the nodes');
      return { nodes: await onDisk(Promise.all(found.map(serviceStateOfFolder)), 'checking the nodes') };
    },
    start: ({ nodeId, replacement }) =>
      change(nodeId, (service, folder) => startAsReplaced(folder, replacement, () => service.start())),
    stop: ({ nodeId }) => change(nodeId, (service) => service.stop()),
    restart: ({ nodeId, replacement }) =>
      change(nodeId, async (service, folder) => {
        // Restart even if a packet fault cannot be ended; that fault stays listed.
        await endPacketFaults(folder).catch(() => false);
        return startAsReplaced(folder, replacement, () => service.restart());
      }),
    kill: ({ nodeId }) => change(nodeId, (service) => service.kill()),
    logTail: async ({ nodeId, lines }) => {
      const folder = await openFolder(place, nodeId);
      return { lines: await fromLog(folder, nodeServiceOf(folder).tailLog(lines)) };
    },
    recordSurvey: async ({ nodeId, ...period }) =>
      onDisk(
        readFlightRecordSummary(await openFolder(place, nodeId), period),
        `searching the flight record of ${nodeId}`,
      ),
    recording: async ({ nodeId, ...request }) =>
      onDisk(readFlightRecordPage(await openFolder(place, nodeId), request), `reading the flight record of ${nodeId}`),
    logPage: async ({ nodeId, ...request }) => {
      const folder = await openFolder(place, nodeId);
      return fromLog(folder, nodeServiceOf(folder).logPage(request));
    },
    injectFault: async ({ nodeId, aim, lease: { fault, ...lease } }) => {
      if (fault.kind === 'pause')
        return perNode.run(nodeId, async () => pauseNode(await openFolder(place, nodeId), { ...lease, fault }));
      return injectFault(await openFolder(place, nodeId), { ...lease, fault }, aim);
    },
    sourceAddresses: async ({ towards }) => ({ sources: await sourceAddresses(towards) }),
    healFault: async ({ nodeId, faultId }) => {
      if (await endPacketFaults(await openFolder(place, nodeId), faultId)) return { healed: true };
      // Queued, because a pause requested earlier may not have begun yet.
      const endIt = async () => endPauseFault(await openFolder(place, nodeId), faultId);
      if (await perNode.run(nodeId, endIt)) return { healed: true };
      return healFaultInNode(await openFolder(place, nodeId), faultId);
    },
    listFaults: async ({ nodeId }) => listFaults(await openFolder(place, nodeId)),
    ...nodeActions(place),
  };
}

/** Forwards each of `forwardedAdminCalls` to the node's admin socket. */
function nodeActions(place: HostPaths): Pick<Actions, ForwardedAdminCall> {
  const ask = async (call: ForwardedAdminCall, { nodeId, ...given }: { nodeId: string; [name: string]: unknown }) => {
    const { field } = forwardedAdminCalls[call];
    const params = (field === null ? given : given[field]) as { readonly timeoutMs?: number };
    // The node itself ends the call after `timeoutMs`; the extra time covers the round trip.
    const timeoutMs = (params.timeoutMs ?? 0) + agentTimeoutsMs.answer;
    return callNodeAdmin(await openFolder(place, nodeId), { call, params, timeoutMs });
  };
  const calls = Object.keys(forwardedAdminCalls) as ForwardedAdminCall[];
  const actions = calls.map((call) => [call, (params: AgentParams<ForwardedAdminCall>) => ask(call, params)]);
  return Object.fromEntries(actions) as Pick<Actions, ForwardedAdminCall>;
}

function openFolder(place: HostPaths, nodeId: string): Promise<NodeFolder> {
  return onDisk(openNodeFolder(place, nodeId), `reading the directory of ${nodeId}`);
}

/** Adds the disk timeout to a read of a log file. A read of systemd's journal already has a timeout. */
function fromLog<T>({ keeper, nodeId }: NodeFolder, work: Promise<T>): Promise<T> {
  return keeper === 'systemd' ? work : onDisk(work, `reading the log of ${nodeId}`);
}

async function onDisk<T>(work: Promise<T>, what: string): Promise<T> {
  const late = Symbol('late');
  const done = await withTimeout(work, agentTimeoutsMs.disk, late);
  if (done === late)
    throw callFailedError(
      'timeout',
      `${what} took longer than ${formatDuration(agentTimeoutsMs.disk)}: the disk may be hung`,
    );
  return done;
}
