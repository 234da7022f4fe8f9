/** Reads leases, locks and elections, and revokes a lease. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Client } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { type ListedLease, type ListedLock } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import { pluralize, formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type LeaseList,
  type LeaseReadResult,
  type LeaseReadRequest,
  type RevokeLeaseRequest,
  type LeasePageRequest,
  type LockList,
  type LockPageRequest,
  MAX_LEASE_ROWS,
} from '../../../contract/keys/leases.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import { askNodes, type NodesToAsk, underlyingRefusal } from './ask-nodes.ts';
import { toRawKey, rawKeyToText } from './key-forms.ts';
import { answeringNodeFields, type KvDeps } from './nodes-to-ask.ts';

const MAX_KEYS = 200;
const MAX_LOCKS = 10;
/** The longest time that listing locks waits for the names of their clients. */
const CLIENTS_WITHIN_MS = 1000;
/** The maximum number of keys that an audit entry names. */
const RECORDED_KEYS = 5;

export async function listLeases(deps: KvDeps, asked: LeasePageRequest): Promise<LeaseList> {
  const { value, member } = await askNodes(await deps.nodesFor(asked), (client) =>
    client.inspect('Leases', { ...windowOf(asked), keysUpTo: 1 }),
  );
  const { revision, total, leases } = value;
  return { ...answeringNodeFields(member), revision, total, leases: leases.map(shownLease) };
}

export async function listLocks(deps: KvDeps, asked: LockPageRequest): Promise<LockList> {
  const nodes = await deps.nodesFor(asked);
  const { value, member } = await askNodes(nodes, (client) =>
    client.inspect('Locks', { ...windowOf(asked), isWholeName: asked.isWholeName, placesUpTo: asked.placesUpTo }),
  );
  const locks = value.locks.map(shownLock);
  const places = locks.flatMap(({ holder, queue }) => [holder, ...queue]);
  const clients = await clientsOf(nodes, [...new Set(places.map(({ lease }) => lease))]);
  for (const place of places) if (clients.has(place.lease)) place.client = clients.get(place.lease);
  return { ...answeringNodeFields(member), ...value, locks };
}

/** Asks all nodes, because each knows only its own clients. One that is down adds nothing. */
async function clientsOf(nodes: NodesToAsk, leases: string[]): Promise<ReadonlyMap<string, Client>> {
  const clients = new Map<string, Client>();
  if (leases.length === 0) return clients;
  const answers = [...Map.groupBy(nodes.routes, ({ member }) => member.nodeId).values()].map(async (routes) => {
    const { value } = await askNodes({ ...nodes, routes }, (node) =>
      node.inspect('LeaseClients', { leases, serializable: true }),
    );
    for (const { lease, client } of value.known) clients.set(lease, client);
  });
  await Promise.race([Promise.allSettled(answers), delay(CLIENTS_WITHIN_MS, null, { ref: false })]);
  return clients;
}

export async function getLease(deps: KvDeps, asked: LeaseReadRequest): Promise<LeaseReadResult> {
  const only = { ...windowOf({ ...asked, text: '', offset: 0, limit: MAX_LEASE_ROWS }), lease: asked.lease };
  const { value, member } = await askNodes(await deps.nodesFor(asked), (client) =>
    Promise.all([
      client.inspect('Leases', { ...only, keysUpTo: MAX_KEYS }),
      client.inspect('Locks', { ...only, isWholeName: false, placesUpTo: 1 }),
    ]),
  );
  const [found = null] = value[0].leases.map(shownLease);
  const isHeld = ({ holder }: ListedLock) => Number(holder.lease === asked.lease);
  const locks = value[1].locks
    .toSorted((a, b) => isHeld(b) - isHeld(a))
    .slice(0, MAX_LOCKS)
    .map(shownLock);
  const { revision, generation } = value[0];
  const effects = found ? revocationOf(found, locks, value[1].total - locks.length) : { runs: [], warnings: [] };
  const revocation = { ...effects, plan: { generation, attachedUpTo: revision } };
  return { ...answeringNodeFields(member), revision, found, locks, revocation };
}

export async function revokeLease(
  deps: KvDeps,
  { clusterId, lease, confirmLease, plan, why }: RevokeLeaseRequest,
): Promise<{ revision: number }> {
  if (confirmLease !== lease)
    throw new FailureError({
      kind: 'notConfirmed',
      message: `To revoke lease ${lease}, confirm by typing its ID. Nothing was changed.`,
      nextStep: 'Type the ID as it is shown.',
    });
  const { found, locks } = await getLease(deps, { clusterId, lease, asKnownBy: null });
  if (found === null) throw ended(lease);
  const nodes = await deps.nodesFor({ clusterId });
  const about = { operationId: newId('a'), kind: 'leaseRevoke', title: `Revoke lease ${lease}`, why, plan: null };
  let revision = 0;
  await deps.audit.of({ ...about, cluster: nodes.cluster }, async () => {
    const check = 'Once the cluster responds again, check whether the lease still exists. Revoking it again is safe.';
    const ask = (mayForward: boolean) =>
      askNodes({ ...nodes, mayChange: true, check }, (client) => revoke(client, { lease, plan, mayForward }));
    // Try the leader first, because only it checks atomically. Allow forwarding if the leader is unreachable from this
    // computer.
    const { value, isRepeated } = await ask(false).catch((error: unknown) => {
      if (underlyingRefusal(error) === 'notLeader') return ask(true);
      throw error;
    });
    if (value.revision === null) throw outdated(lease, nodes.cluster);
    if (value.wasGone && !isRepeated) throw ended(lease);
    ({ revision } = value);
    const names = found.keys.slice(0, RECORDED_KEYS).join(', ') + (found.keyCount > RECORDED_KEYS ? ', …' : '');
    const held = locks.filter(({ holder }) => holder.lease === lease).map(({ name }) => name);
    const keys = found.keyCount === 0 ? 'no keys' : `${pluralize(found.keyCount, 'key')} (${names})`;
    return `Revoked at revision ${revision}. It had ${keys}${held.length === 0 ? '' : ` and held ${formatList(held)}`}.`;
  });
  return { revision };
}

/** `revision` null: the lease stays, because the plan is outdated. */
async function revoke(
  client: EtcdClient,
  { lease, plan, mayForward }: Pick<RevokeLeaseRequest, 'lease' | 'plan'> & { mayForward: boolean },
): Promise<{ revision: number | null; wasGone: boolean }> {
  try {
    return { revision: await client.revokeUnchanged({ ...plan, lease, mayForward }), wasGone: false };
  } catch (error) {
    if (!(error instanceof EtcdCallError) || error.refusal !== 'leaseNotFound') throw error;
    const { header } = await client.range({ key: Uint8Array.of(0), countOnly: true });
    return { revision: Number(header?.revision), wasGone: true };
  }
}

function outdated(lease: string, cluster: string): FailureError {
  return new FailureError({
    kind: 'consentOutdated',
    message: `Lease ${lease} was not revoked. Since the preview, keys were attached to it, or ${cluster} was restored or recovered.`,
    nextStep:
      'Review its current keys, and revoke the lease again. If a client keeps attaching keys, stop or block it first.',
  });
}

function ended(lease: string): FailureError {
  const message = `There is no lease ${lease}. It may have expired or been revoked. Nothing was changed.`;
  return new FailureError({ kind: 'notFound', message, nextStep: 'Choose a lease from the list.' });
}

function revocationOf({ lease, keyCount, grantedSeconds }: ListedLease, locks: readonly ListedLock[], more: number) {
  const effectOn = ({ name, kind, holder, waiting, queue: [next] }: ListedLock) => {
    if (holder.lease !== lease) return `The lease leaves the queue of the ${kind} ${name}.`;
    if (next === undefined && waiting > 0) return `The ${kind} ${name} passes to the next waiter in its queue.`;
    if (next === undefined)
      return kind === 'lock' ? `The lock ${name} becomes free.` : `The election ${name} has no leader.`;
    return `The ${kind} ${name} passes to ${next.value === '' ? '' : `${next.value}, `}lease ${next.lease}.`;
  };
  // Clients renew after a third of the TTL.
  const noticed = formatDuration(Math.ceil(grantedSeconds / 3) * 1000);
  const goesOn = `The holder is not stopped. It finds out at its next renewal, usually within ${noticed}, and may keep working at the same time as the next holder. If it is still running, stop it first.`;
  return {
    runs: [
      keyCount === 0
        ? 'The lease is revoked. It has no keys.'
        : `The lease is revoked, which deletes its ${pluralize(keyCount, 'key')}.`,
      ...locks.map(effectOn),
      ...(more > 0 ? [`The lease loses its place in ${more} more locks or elections.`] : []),
    ],
    warnings: locks.some(({ holder }) => holder.lease === lease) ? [goesOn] : [],
  };
}

function windowOf({ text, offset, limit, asKnownBy }: Omit<LeasePageRequest, 'clusterId'>) {
  return { text: toRawKey(text), offset, limit, lease: null, serializable: asKnownBy !== null };
}

function shownLease(lease: ListedLease): ListedLease {
  return { ...lease, keys: lease.keys.map(rawKeyToText) };
}

function shownLock(lock: ListedLock): ListedLock {
  const shown = (place: ListedLock['holder']) => ({
    ...place,
    key: rawKeyToText(place.key),
    value: rawKeyToText(place.value),
  });
  return { ...lock, name: rawKeyToText(lock.name), holder: shown(lock.holder), queue: lock.queue.map(shown) };
}
