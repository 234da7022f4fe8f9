/** Negative controls of the server. Each replaces a method of the product while a seed runs, and returns what undoes that. */
import { MeteredCall } from '../../../cluster-node/monitoring/metrics/clients/counted-call.ts';
import { PendingClientRequests } from '../../../cluster-node/paxos/requests.ts';
import { LeaseRenewalBatcher, type LeaseRenewal } from '../../../cluster-node/server/api/backend/lease-renewals.ts';
import { NodeClientApiBackend } from '../../../cluster-node/server/clients/client-port.ts';
import { LeaseExpirer } from '../../../cluster-node/server/clients/lease-expirer.ts';
import { PendingClientCalls } from '../../../cluster-node/server/clients/pending.ts';
import { CoreLoop } from '../../../cluster-node/server/loop/core-loop.ts';
import { swapProperty } from '../fleet/virtual/swap.ts';

export interface ServerControl {
  /** The invariant that it breaks. */
  readonly invariant: string;
  readonly plant: () => (() => void)[];
}

const GONE = 'a write whose client has gone is not sent';

/** `replace` gets the original method, bound to the object. */
function wrap<Target extends object, Name extends keyof Target>(
  { prototype }: { prototype: Target },
  name: Name,
  replace: (original: Target[Name], target: Target) => Target[Name],
): () => void {
  type Method = (this: Target, ...given: unknown[]) => unknown;
  const original = prototype[name] as Method;
  const method: Method = function (...given) {
    return (replace(original.bind(this) as Target[Name], this) as Method).apply(this, given);
  };
  return swapProperty(prototype, name, method as Target[Name]);
}

export const SERVER_CONTROLS: Readonly<Record<string, ServerControl>> = {
  'lets a read join a read index that is in flight': {
    invariant: 'linearizable reads',
    plant: () => {
      let isAnswered = false;
      return [
        wrap(PendingClientCalls, 'readTaken', (close) => () => void (isAnswered && close())),
        wrap(PendingClientCalls, 'readReady', (readReady, pending) => (...given) => {
          isAnswered = true;
          pending.readTaken();
          isAnswered = false;
          readReady(...given);
        }),
      ];
    },
  },
  'answers a renewal by an earlier proposal': {
    invariant: 'a renewal counts from after its call',
    plant: () => {
      const inFlight = new Map<LeaseRenewalBatcher, { id: bigint; renewal: Promise<LeaseRenewal> }>();
      return [
        wrap(LeaseRenewalBatcher, 'renew', (renew, renewals) => (id) => {
          const earlier = inFlight.get(renewals);
          if (earlier?.id === id) return earlier.renewal;
          const renewal = renew(id).finally(() => inFlight.delete(renewals));
          inFlight.set(renewals, { id, renewal });
          return renewal;
        }),
      ];
    },
  },
  'ends leases by a clock that runs twice as fast': {
    invariant: 'a lease lasts its time',
    plant: () => [wrap(LeaseExpirer, 'tick', (tick) => (nowMs) => tick(2 * nowMs))],
  },
  'checks an undo before its slot is reserved': {
    invariant: 'an undo keeps later writes',
    plant: () => [
      wrap(CoreLoop, 'reserve', (reserve) => (request, makeValue) => {
        const early = makeValue();
        reserve(request, () => early);
      }),
    ],
  },
  'checks an undo and proposes it like any write': {
    invariant: 'an undo keeps later writes',
    plant: () => [
      wrap(NodeClientApiBackend, 'propose', (propose) => (operation, timeoutMs, by) => {
        const { narrow, ...plain } = by ?? { isPatient: false };
        return propose(narrow?.() ?? operation, timeoutMs, plain);
      }),
    ],
  },
  'reports a write as refused that it may have sent': {
    invariant: 'refused is never applied',
    plant: () => [
      wrap(PendingClientCalls, 'expire', (expire, pending) => () => {
        pending.refused(pending.next().acknowledgedBelow, 'busy');
        expire();
      }),
    ],
  },
  'does not notice that a client has closed its call': {
    invariant: GONE,
    plant: () => [wrap(MeteredCall, 'closed', () => () => undefined)],
  },
  'keeps an abandoned write in its core': {
    invariant: GONE,
    plant: () => [wrap(PendingClientRequests, 'abandon', () => () => undefined)],
  },
};
