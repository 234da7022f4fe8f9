import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { implement } from '@orpc/server';
import * as z from 'zod';
import { formatDuration, listed } from '../../../cluster-node/contract/wording.ts';
import { maintenanceCalls } from '../../contract/maintenance.ts';
import type { Audit } from '../audit/audit.ts';
import { ownIdentity } from '../computer/identity.ts';
import { FailureError } from '../failures/failure.ts';
import type { OperationBody, OperationSpec, Operations } from '../operations/operations.ts';
import { HostTurns } from './host-turns.ts';
import { progressSchema, type RebootPort, rebootInTurn } from './reboot.ts';
import { type RebootHostParts, SshRebootHost } from './reboot-host.ts';

const os = implement(maintenanceCalls);

interface MaintenanceParts extends RebootHostParts {
  readonly operations: Operations;
  readonly audit: Audit;
  readonly clock: () => number;
}

const REBOOT = 'reboot';
const keptSchema = z.object({ atUnixMs: z.number(), progress: progressSchema });
/** The next patch day must not skip the hosts that a failed run has done. */
const CONTINUED_WITHIN_MS = 86_400_000;
const LOOK_MS = 1000;

export function maintenanceHandlers(parts: MaintenanceParts) {
  const { store, hosts, clock } = parts;
  const begin = oneForEachHost(parts);
  return os.router({
    enter: os.enter.handler(({ input: { hostId, forMs, waitMs, why } }) => {
      const { name: host } = hosts.get(hostId);
      const members = store.listMembersOnHost(hostId);
      return begin(
        { kind: 'hostMaintenance', title: `Put ${host} into maintenance`, hostIds: [hostId], why },
        async (run) => {
          if (members.length === 0) return `${host} has no node, so it may go down at any time.`;
          await run.step({ hostId, host, step: 'Enter maintenance' }, async (report) => {
            const isNew = await new HostTurns(parts, members).take(
              { forMs, allowsDegraded: true },
              { waitMs, report, signal: run.signal },
            );
            return {
              state: 'succeeded',
              detail: isNew ? null : 'it was in maintenance already, and a later deadline stays',
            };
          });
          run.recommend([{ kind: 'endMaintenance', host }]);
          return `${host} is in maintenance for ${formatDuration(forMs)}. It leads no cluster and may go down.`;
        },
      );
    }),
    exit: os.exit.handler(({ input: { hostId, isForced, waitMs, why } }) => {
      const { name: host } = hosts.get(hostId);
      const turns = new HostTurns(parts, store.listMembersOnHost(hostId));
      return begin(
        { kind: 'hostMaintenance', title: `End the maintenance of ${host}`, hostIds: [hostId], why },
        async (run) => {
          const { state } = await run.step({ hostId, host, step: 'End maintenance' }, async (report) => {
            const wasHeld = await turns.release(isForced, { waitMs, report, signal: run.signal });
            return { state: wasHeld ? 'succeeded' : 'unchanged', detail: null };
          });
          return state === 'unchanged' ? `${host} is not in maintenance.` : `The maintenance of ${host} has ended.`;
        },
      );
    }),
    reboot: os.reboot.handler(({ input }) => {
      const hostIds = [...new Set(input.hostIds)];
      const names = hostIds.map((hostId) => hosts.get(hostId).name);
      const title = `Reboot ${names.length > 5 ? `${names.length} hosts` : listed(names)}`;
      return begin({ kind: 'hostReboot', title, hostIds, why: input.why }, (run) => {
        const port: RebootPort = {
          hosts: hostIds.map((hostId) => new SshRebootHost(parts, hostId, run.signal)),
          own: ownIdentity(),
          progress: keptProgress(parts, JSON.stringify([hostIds.toSorted(), input.command])),
          clock,
          pause: () => sleep(LOOK_MS, undefined, { signal: run.signal }),
        };
        return rebootInTurn(port, input, run);
      });
    }),
  });
}

/** Begins operations. A second one on the same host could release the turn that the first relies on, so it is refused. */
function oneForEachHost({ operations, audit }: MaintenanceParts) {
  type Spec = OperationSpec & { readonly hostIds: readonly string[]; readonly why: string | null };
  const running = new Set<Spec>();
  return (spec: Spec, body: OperationBody) => {
    const other = [...running].find(({ hostIds }) => hostIds.some((hostId) => spec.hostIds.includes(hostId)));
    if (other)
      throw new FailureError({
        kind: 'busy',
        message: `An operation is running: ${other.title}.`,
        nextStep: 'Wait until it has ended, or stop it.',
      });
    const { operationId } = operations.begin(spec, async (run) => {
      running.add(spec);
      try {
        return await body(run);
      } finally {
        running.delete(spec);
      }
    });
    audit.explain(operationId, spec.why);
    return { operationId };
  };
}

function keptProgress({ store, clock }: MaintenanceParts, request: string): RebootPort['progress'] {
  const id = createHash('sha256').update(request).digest('hex');
  const kept = store.getDocument(REBOOT, id, keptSchema);
  let present = kept !== null && clock() - kept.atUnixMs < CONTINUED_WITHIN_MS ? kept.progress : {};
  return {
    read: () => present,
    write: (progress) => {
      store.putDocument(REBOOT, id, { atUnixMs: clock(), progress });
      present = progress;
    },
  };
}
