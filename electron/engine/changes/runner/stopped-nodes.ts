/** The nodes that were stopped through this console and not started since. Changes that only follow a host leave them stopped. */
import * as z from 'zod';
import { verbIn } from '../../../../cluster-node/shared/contract/calls/earlier-releases.ts';
import type { Operation, OperationStep } from '../../../contract/model.ts';
import type { Operations } from '../../state/operations/operations.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';

const STOPPED = 'stoppedNodes';
/** When each node was stopped, by node id. */
const stoppedSchema = z.record(z.string(), z.number());
type Stopped = z.infer<typeof stoppedSchema>;
const ALL_OPERATIONS = 1000;

export function stoppedOnPurpose(store: FleetStore, clusterId: string): ReadonlySet<string> {
  const stopped = read(store);
  return new Set(store.listMembers(clusterId).flatMap(({ nodeId }) => (nodeId in stopped ? [nodeId] : [])));
}

/** Stores the stops and starts of all operations from now on. */
export function storeStops(store: FleetStore, operations: Pick<Operations, 'onChange'>): void {
  let stored: string | undefined;
  operations.onChange((operation) => {
    const stopped = after(store, read(store), operation);
    if (JSON.stringify(stopped) !== stored) store.putDocument(STOPPED, STOPPED, stopped);
    stored = JSON.stringify(stopped);
  });
}

/** Earlier releases stored nothing, so what they stopped is found in their operations. */
function read(store: FleetStore): Stopped {
  const replay = () => store.listOperations(ALL_OPERATIONS).reduceRight((now, one) => after(store, now, one), {});
  return store.getDocument(STOPPED, STOPPED, stoppedSchema) ?? replay();
}

function after(store: FleetStore, stopped: Stopped, operation: Operation): Stopped {
  const { kind, nodeId, steps, startedAtUnixMs } = operation;
  // One that was refused has no step. One that had nothing to do has succeeded without any.
  if (operation.state !== 'succeeded' && steps.every((step) => step.startedAtUnixMs === null)) return stopped;
  if (kind === 'nodeStop' && nodeId !== null) return { ...stopped, [nodeId]: startedAtUnixMs };
  const stays = ([stoppedId, sinceUnixMs]: [string, number]) => {
    const member = store.getMember(stoppedId);
    return member !== null && !hasStarted(operation, member, sinceUnixMs);
  };
  return Object.fromEntries(Object.entries(stopped).filter(stays));
}

function hasStarted(operation: Operation, member: StoredMember, sinceUnixMs: number): boolean {
  const { kind, clusterId, nodeId, steps, startedAtUnixMs } = operation;
  if (clusterId !== member.clusterId) return false;
  if (nodeId === member.nodeId && ['nodeStart', 'nodeRestart', 'nodeKill'].includes(kind))
    return startedAtUnixMs >= sinceUnixMs;
  const starts = ({ hostId, step, verb = verbIn(step), state, endedAtUnixMs }: OperationStep) =>
    hostId === member.hostId &&
    (verb === 'start' || verb === 'restart') &&
    (state === 'succeeded' || state === 'unchanged') &&
    (endedAtUnixMs ?? 0) >= sinceUnixMs;
  return steps.some(starts);
}
