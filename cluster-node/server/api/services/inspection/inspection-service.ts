/** Answers the queries of contract/clients/inspection.ts. Long queries run in steps, so that clients hardly wait. */
import { randomUUID } from 'node:crypto';
import { setImmediate as nextIteration } from 'node:timers/promises';
import type * as z from 'zod';
import { signerForStandby } from '../../../../kv/admin/signers.ts';
import type { WorkSteps } from '../../../../kv/steps.ts';
import type { VersionRef } from '../../../../kv/versions.ts';
import {
  type InspectionCallName,
  type InspectionAnswer,
  type InspectionRequest,
  inspectionMethodPath,
  inspectionCalls,
  formatLeaseId,
  type TailedKeyChange,
} from '../../../../shared/contract/clients/inspection.ts';
import { isStandbyStage } from '../../../../shared/contract/clients/standby.ts';
import { leaseClients } from '../../accounting/lease-clients.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { ApiCaller } from '../../identity/caller.ts';
import type { UnaryMethod } from '../../identity/identified-call.ts';
import { rethrowAsGrpcError, tooManyRequestsError } from '../../transport/grpc/errors.ts';
import { decodeJsonRequest } from '../basics/unary-method.ts';
import { waitUntilApplied } from '../basics/wait-until-applied.ts';
import { changeActivityOf, listKeyChanges } from './changes.ts';
import { listKeyFolder } from './folders.ts';
import { grantedLeases } from './grantors.ts';
import {
  findKeys,
  storeAtRevision,
  versionLeaseOf,
  type KvMachineAccess,
  INSPECTION_ROW_OVERHEAD_BYTES,
  keySizesOf,
  keyVersionsOf,
} from './keys.ts';
import { listLeases, listLocks } from './leases.ts';
import { planUndo } from './undo.ts';

const ANSWER_BYTES = 256 * 1024;
const STAMP_OVERHEAD_BYTES = 40;

/** A machine that was loaded from a snapshot may have the changes of a revision in another order. */
const orderIds = new WeakMap<KvMachineAccess['machine'], string>();

export function inspectionMethods(backend: ClientApiBackend): [string, UnaryMethod][] {
  function method<Name extends InspectionCallName, Request extends { serializable: boolean }>(
    name: Name,
    schema: z.ZodType<Request>,
    answerTo: (
      backend: ClientApiBackend,
      request: Request,
      caller: ApiCaller,
    ) => WorkSteps<InspectionAnswer<Name>> | InspectionAnswer<Name>,
  ): [string, UnaryMethod] {
    const answer: UnaryMethod = async (bytes, call) => {
      const request = decodeJsonRequest(schema, bytes);
      if (!request.serializable) await backend.readBarrier(call.timeoutMs, call.caller).catch(rethrowAsGrpcError);
      const work = answerTo(backend, request, call.caller);
      const encoded = Buffer.from(
        JSON.stringify(Symbol.iterator in work ? await runTimeSliced(work, backend, call.timeoutMs) : work),
      );
      if (!call.keepAnswer(encoded.length)) throw tooManyRequestsError();
      return encoded;
    };
    return [inspectionMethodPath(name), answer];
  }
  return [
    method('List', inspectionCalls.List.request, listKeyFolder),
    method('Find', inspectionCalls.Find.request, findKeys),
    method('Sizes', inspectionCalls.Sizes.request, keySizesOf),
    method('Versions', inspectionCalls.Versions.request, keyVersionsOf),
    method('RevisionAt', inspectionCalls.RevisionAt.request, ({ machine }, { unixMs }) => machine.revisionAt(unixMs)),
    method('Changes', inspectionCalls.Changes.request, listKeyChanges),
    method('Activity', inspectionCalls.Activity.request, changeActivityOf),
    method('Undo', inspectionCalls.Undo.request, planUndo),
    method('OlderMembers', inspectionCalls.OlderMembers.request, () => ({ names: [] })),
    method('GrantedLeases', inspectionCalls.GrantedLeases.request, grantedLeases),
    method('Tail', inspectionCalls.Tail.request, tailChanges),
    method('Stamps', inspectionCalls.Stamps.request, stampsFrom),
    method('Leases', inspectionCalls.Leases.request, listLeases),
    method('Locks', inspectionCalls.Locks.request, listLocks),
    method('LeaseClients', inspectionCalls.LeaseClients.request, leaseClients),
    method('Access', inspectionCalls.Access.request, accessOf),
    method('LastUse', inspectionCalls.LastUse.request, ({ meter }) => ({
      usedMsAgo: meter.needs.usedMsAgo(meter.nowMs()),
    })),
    method('ForStandby', inspectionCalls.ForStandby.request, factsForStandby),
  ];
}

/** The number of steps per response is bounded, so they have no overall deadline, even on a busy node. */
export async function runTimeSliced<Result>(
  steps: WorkSteps<Result>,
  backend: ClientApiBackend,
  timeoutMs: number,
): Promise<Result> {
  for (;;) {
    // Leases are not versioned, so a partly executed entry would be visible.
    await waitUntilApplied(backend, timeoutMs);
    const step = steps.next();
    if (step.done) return step.value;
    await nextIteration();
  }
}

function factsForStandby(
  backend: ClientApiBackend,
  { withUsers, withService, asker }: InspectionRequest<'ForStandby'>,
  caller: ApiCaller,
): InspectionAnswer<'ForStandby'> {
  const {
    machine: { admin },
    revoked,
    service,
  } = backend;
  // Other standbys keep asking a replaced cluster for its service, which must not hide its successor's silence.
  if (!withService) backend.onStandbyCall();
  if (asker && caller.isConsole) backend.outdatedStandbys?.hear(asker);
  return {
    isStandby: isStandbyStage(admin.standby?.stage),
    revoked: [...revoked],
    auth: withUsers ? admin.auth.content() : null,
    signers: withService ? undefined : admin.auth.signers.map((one) => signerForStandby(one, backend.clusterId)),
    limits: service?.limits(),
    service: (withService && caller.isConsole && service?.summary()) || undefined,
  };
}

function accessOf({ machine }: ClientApiBackend): InspectionAnswer<'Access'> {
  const { isEnabled, users, roles } = machine.admin.auth.content();
  const shown = users.map((user) => ({ name: user.name, hasPassword: user.passwordHash !== null, roles: user.roles }));
  return { isEnabled, users: shown, roles };
}

function stampsFrom({ machine }: KvMachineAccess, { from }: InspectionRequest<'Stamps'>): InspectionAnswer<'Stamps'> {
  const stamps = [];
  for (let [revision, bytes] = [from, 0]; revision <= machine.revision && bytes < ANSWER_BYTES; revision++) {
    const stamp = machine.stamps.of(revision);
    stamps.push(stamp);
    bytes += STAMP_OVERHEAD_BYTES + (stamp?.author.length ?? 0);
  }
  return { stamps };
}

/** The latest changes with their values. A console appends them to the archived history, which ends a little earlier. */
function tailChanges(backend: KvMachineAccess, request: InspectionRequest<'Tail'>): InspectionAnswer<'Tail'> {
  const { machine } = backend;
  const { versions } = storeAtRevision(backend, request.after);
  const upTo = Math.min(request.upTo ?? Infinity, machine.revision);
  const changes: TailedKeyChange[] = [];
  let [bytes, completeUpTo] = [0, upTo];
  const add = (ref: VersionRef, revision: number) => {
    if (bytes > ANSWER_BYTES) {
      completeUpTo = revision - 1;
      return false;
    }
    const key = versions.changedKey(ref);
    const value = versions.isDeletion(ref) ? null : Buffer.from(versions.value(ref)).toString('base64');
    const stamp = changes.at(-1)?.revision === revision ? null : machine.stamps.of(revision);
    changes.push({ revision, key, value, lease: versionLeaseOf(versions, ref), stamp });
    bytes += INSPECTION_ROW_OVERHEAD_BYTES + key.length + (value?.length ?? 0) + (stamp?.author.length ?? 0);
    return true;
  };
  machine.history.byRevision.forEach(request.after + 1, upTo, add, request.skip);
  const orderId = orderIds.get(machine) ?? randomUUID();
  orderIds.set(machine, orderId);
  const leases = completeUpTo < upTo ? null : Array.from(machine.leases.all(), ({ id }) => formatLeaseId(id));
  return { upTo, changes, completeUpTo, orderId, leases };
}
