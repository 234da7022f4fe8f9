/** The latest changes with their values. A console appends them to the archived history, which ends a little earlier. */
import { randomUUID } from 'node:crypto';
import {
  type InspectionAnswer,
  type InspectionRequest,
  leaseText,
  type TailChange,
} from '../../../shared/contract/clients/inspection.ts';
import type { VersionRef } from '../../../kv/versions.ts';
import { keysAt, leaseOf, type Port, ROW_BYTES } from './keys.ts';

const ANSWER_BYTES = 256 * 1024;

/** A machine that was loaded from a snapshot may have the changes of a revision in another order. */
const orderIds = new WeakMap<Port['machine'], string>();

export function tailOf(port: Port, request: InspectionRequest<'Tail'>): InspectionAnswer<'Tail'> {
  const { machine } = port;
  const { versions } = keysAt(port, request.after);
  const upTo = Math.min(request.upTo ?? Infinity, machine.revision);
  const changes: TailChange[] = [];
  let [bytes, completeUpTo] = [0, upTo];
  const add = (ref: VersionRef, revision: number) => {
    if (bytes > ANSWER_BYTES) {
      completeUpTo = revision - 1;
      return false;
    }
    const key = versions.changedKey(ref);
    const value = versions.isDeletion(ref) ? null : Buffer.from(versions.value(ref)).toString('base64');
    const stamp = changes.at(-1)?.revision === revision ? null : machine.stamps.of(revision);
    changes.push({ revision, key, value, lease: leaseOf(versions, ref), stamp });
    bytes += ROW_BYTES + key.length + (value?.length ?? 0) + (stamp?.author.length ?? 0);
    return true;
  };
  machine.history.byRevision.forEach(request.after + 1, upTo, add, request.skip);
  const orderId = orderIds.get(machine) ?? randomUUID();
  orderIds.set(machine, orderId);
  const leases = completeUpTo < upTo ? null : Array.from(machine.leases.all(), ({ id }) => leaseText(id));
  return { upTo, changes, completeUpTo, orderId, leases };
}
