/** Answers the questions of contract/clients/inspection.ts. Long ones run in steps, so that clients hardly wait. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type * as z from 'zod';
import {
  type Inspection,
  type InspectionAnswer,
  inspectionPath,
  inspections,
} from '../../../shared/contract/clients/inspection.ts';
import type { Steps } from '../../../kv/steps.ts';
import { decodeRequest, explain } from '../calls.ts';
import { tooManyRequests } from '../grpc-frame.ts';
import type { UnaryMethod } from '../grpc-server.ts';
import { leaseClients } from '../lease-clients.ts';
import type { NodePort } from '../port.ts';
import { settled } from '../settled.ts';
import { membersBefore } from '../upgrading.ts';
import { activityOf, listChanges } from './changes.ts';
import { listFolder } from './folders.ts';
import { grantedLeases } from './grantors.ts';
import { findKeys, sizesOf, versionsOf } from './keys.ts';
import { listLeases, listLocks } from './leases.ts';
import { tailOf } from './tail.ts';
import { planUndo } from './undo.ts';

export function inspectionMethods(port: NodePort): [string, UnaryMethod][] {
  function method<Name extends Inspection, Request extends { serializable: boolean }>(
    name: Name,
    schema: z.ZodType<Request>,
    answerTo: (port: NodePort, request: Request) => Steps<InspectionAnswer<Name>> | InspectionAnswer<Name>,
  ): [string, UnaryMethod] {
    const decode = (bytes: Uint8Array) => schema.parse(JSON.parse(Buffer.from(bytes).toString()));
    const answer: UnaryMethod = async (bytes, call) => {
      const request = decodeRequest({ decode }, bytes);
      if (!request.serializable) await port.readBarrier(call.timeoutMs, call.caller).catch(explain);
      const work = answerTo(port, request);
      const encoded = Buffer.from(
        JSON.stringify(Symbol.iterator in work ? await inTurns(work, port, call.timeoutMs) : work),
      );
      if (!call.keepAnswer(encoded.length)) throw tooManyRequests();
      return encoded;
    };
    return [inspectionPath(name), answer];
  }
  return [
    method('List', inspections.List.request, listFolder),
    method('Find', inspections.Find.request, findKeys),
    method('Sizes', inspections.Sizes.request, sizesOf),
    method('Versions', inspections.Versions.request, versionsOf),
    method('RevisionAt', inspections.RevisionAt.request, ({ machine }, { unixMs }) => machine.revisionAt(unixMs)),
    method('Changes', inspections.Changes.request, listChanges),
    method('Activity', inspections.Activity.request, activityOf),
    method('Undo', inspections.Undo.request, planUndo),
    method('OlderMembers', inspections.OlderMembers.request, olderMembers),
    method('GrantedLeases', inspections.GrantedLeases.request, grantedLeases),
    method('Tail', inspections.Tail.request, tailOf),
    method('Leases', inspections.Leases.request, listLeases),
    method('Locks', inspections.Locks.request, listLocks),
    method('LeaseClients', inspections.LeaseClients.request, leaseClients),
    method('Access', inspections.Access.request, accessOf),
  ];
}

/** The steps of one answer are bounded, so a busy node finishes them however long that takes. */
export async function inTurns<Result>(steps: Steps<Result>, port: NodePort, timeoutMs: number): Promise<Result> {
  for (;;) {
    // Leases have no history that would hide an unfinished entry.
    await settled(port, timeoutMs);
    const step = steps.next();
    if (step.done) return step.value;
    await nextTurn();
  }
}

/** A member that has not answered is left out: should it lead with an older release, it refuses the write. */
function olderMembers(port: NodePort): InspectionAnswer<'OlderMembers'> {
  const older = membersBefore(port, 'checkedWrites').filter(({ memberSlot }) => port.releaseOf(memberSlot) !== null);
  return { names: older.map(({ name }) => name) };
}

function accessOf({ machine }: NodePort): InspectionAnswer<'Access'> {
  const { isEnabled, users, roles } = machine.admin.auth.content();
  const shown = users.map((user) => ({ name: user.name, hasPassword: user.passwordHash !== null, roles: user.roles }));
  return { isEnabled, users: shown, roles };
}
