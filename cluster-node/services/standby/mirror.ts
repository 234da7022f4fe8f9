/** Copies what a watch does not report: leases, users, token signers, revocations, limits on clients and the compaction. */
import { UNKNOWN_LEASE_SECONDS } from '../../kv/standby.ts';
import { formatLeaseId } from '../../shared/contract/clients/inspection.ts';
import type { StandbyDeps } from './source.ts';
import type { StandbyEditor } from './state-editor.ts';

const LEASES_ASKED_AT_ONCE = 256;
const LEASES_ENDED_AT_ONCE = 10_000;

/** Copies what clients need after a promotion. */
export async function mirrorAccess(deps: StandbyDeps, editor: StandbyEditor, options: { isThorough: boolean }) {
  const { source, node } = deps;
  const { signers: _, ...known } = node.machine.admin.auth.content();
  const auth = await source.changedUsers(known, options);
  const { revoked = [], limits = [], signers = [] } = (await source.synodFacts()) ?? {};
  // Writing the users drops all signers. That is also the only way to drop those that the source no longer has.
  const hasSurplus = node.machine.admin.auth.signers.some((one) => !signers.includes(one));
  if (auth !== null || hasSurplus) await editor.change({ auth: auth ?? known });
  const missing = signers.filter((one) => !node.machine.admin.auth.hasSigner(one));
  await Promise.all(missing.toReversed().map((one) => node.addSigner(one)));
  node.revoke(revoked);
  node.limit(limits);
  await mirrorLeases(deps, editor);
}

async function mirrorLeases({ source, node }: StandbyDeps, editor: StandbyEditor): Promise<void> {
  // Read first: a lease that an event brings meanwhile may be newer than the source's list.
  const own = new Map(Array.from(node.machine.leases.all(), ({ id, ttl }) => [id, ttl]));
  const listed = new Set(await source.leaseIds());
  const unknown = [...listed].filter((id) => (own.get(id) ?? UNKNOWN_LEASE_SECONDS) === UNKNOWN_LEASE_SECONDS);
  for (let at = 0; at < unknown.length; at += LEASES_ASKED_AT_ONCE) {
    const ids = unknown.slice(at, at + LEASES_ASKED_AT_ONCE);
    const found = await Promise.all(ids.map(async (id) => ({ id, ttl: (await source.lease(id))?.ttl })));
    const leases = found.flatMap(({ id, ttl }): [string, number][] =>
      ttl === undefined || ttl === own.get(id) ? [] : [[formatLeaseId(id), ttl]],
    );
    if (leases.length > 0) await editor.change({ leases });
  }
  const ended = [...own.keys()].filter((id) => !listed.has(id)).map(formatLeaseId);
  for (let at = 0; at < ended.length; at += LEASES_ENDED_AT_ONCE)
    await editor.change({ endedLeases: ended.slice(at, at + LEASES_ENDED_AT_ONCE) });
}

/** etcd does not report how far it has compacted, so this searches for the oldest revision that it can read. */
export async function mirrorCompaction({ source, node }: StandbyDeps, editor: StandbyEditor): Promise<void> {
  const isKept = async (revision: number) =>
    (await source.range({ key: Uint8Array.of(0), countOnly: true, revision: BigInt(revision) })) !== null;
  let [gone, kept] = [Math.max(1, node.machine.history.compactedUpTo), node.machine.revision];
  if ((await isKept(gone)) || !(await isKept(kept))) return;
  while (kept - gone > 1) {
    const middle = Math.floor((gone + kept) / 2);
    if (await isKept(middle)) kept = middle;
    else gone = middle;
  }
  await editor.change({ compactTo: kept });
}
