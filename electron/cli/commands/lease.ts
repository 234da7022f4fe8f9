/** Leases, and the locks and elections that rest on them. */
import { clientName } from '../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  type ListedLease,
  type ListedLock,
  formatLeaseId,
  MAX_LISTED_LOCK_WAITERS,
} from '../../../cluster-node/shared/contract/clients/inspection.ts';
import { pluralize, formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import { runLeaseRevocation } from '../../contract/keys/client-leases.ts';
import { grantorText, MAX_LEASE_ROWS } from '../../contract/keys/leases.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatRerunCommand } from '../printing/rerun-command.ts';
import { runBatches, withBatchProgress } from '../running/batches.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { confirmPreview, type ConsentOptions } from '../running/consent.ts';
import { CommandFailure, Interrupted, UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { type OutputLines, joinParagraphs } from '../printing/lines.ts';
import { integerParser, previewedChangeOptions } from '../parsing/options.ts';
import { formatGrid } from '../printing/table.ts';
import {
  type ClusterCallWrapper,
  callClusterWithAdvice,
  parseKvKey,
  readClusterWithAdvice,
  currentKvReadOptions,
  type KvReadTarget,
  resolveKvReadTarget,
} from './data.ts';

const listOptions = {
  ...currentKvReadOptions,
  '--count <n>': { about: 'maximum number of entries to list', parse: integerParser(1, 100_000), default: 200 },
};

export const leaseCommands = [
  defineCommandGroup('lease', 'list and revoke the leases of a cluster'),
  defineCommand('lease list [text]', {
    about: 'list leases with their remaining time, their keys and the client that created them, oldest first',
    args: { text: 'list only leases whose ID or keys contain this text' },
    options: listOptions,
    async run(given, client) {
      const order = { ...(await resolveKvReadTarget(client, given)), text: parseKvKey(given.text ?? '') };
      const { rows: leases, total } = await rowsUpTo(given.count, async (window) => {
        const page = await readClusterWithAdvice(client, client.leases.list, { ...order, ...window });
        return { rows: page.leases, total: page.total };
      });
      const rows = leases.map((one) => [one.lease, ...timesOf(one), one.keyCount, one.keys[0] ?? '', grantorText(one)]);
      printResult(given, { total, leases }, () =>
        total === 0
          ? 'No lease was found.'
          : formatGrid(['lease', 'time left', 'granted for', 'keys', 'example key', 'granted by'], rows),
      );
    },
  }),
  defineCommand('lease show <lease>', {
    about: 'show a lease with its keys and locks',
    options: currentKvReadOptions,
    async run(given, client) {
      const asked = { ...(await resolveKvReadTarget(client, given)), lease: parseLease(given.lease) };
      const { found, locks, node, revision } = await leaseOf(client, asked, readClusterWithAdvice);
      const [left, granted] = timesOf(found);
      const more = found.keyCount - found.keys.length;
      printResult(given, { node, revision, found, locks }, () =>
        joinParagraphs([
          `lease ${found.lease}: ${left ?? 'an unknown time'} left of ${granted}, granted by ${grantorText(found)}`,
          found.keyCount === 0
            ? 'It has no keys.'
            : [found.keys, more > 0 ? `… and ${pluralize(more, 'more key')}` : []],
          ...(locks.length === 0 ? [] : [lockTable(locks)]),
        ]),
      );
    },
  }),
  defineCommand('lease revoke [lease]', {
    about: 'revoke a lease, or all leases of a client; this deletes their keys and releases their locks',
    options: {
      '--by <name>':
        'revoke all leases that this client created; specify a user name, a certificate name, an address, or "NAME at ADDRESS"',
      ...previewedChangeOptions,
    },
    prepare({ lease, by }): { lease: string } | { by: string } {
      if (lease !== undefined && by === undefined) return { lease };
      if (lease === undefined && by) return { by };
      throw new UsageError('specify either a lease, or a client with --by. "synod lease list" shows both');
    },
    async run(given, client, target) {
      const where = await resolveKvReadTarget(client, given);
      if ('by' in target) return revokeByClient(given, client, { ...where, ...target, why: given.why ?? null });
      const { found, revocation } = await leaseOf(
        client,
        { ...where, lease: parseLease(target.lease) },
        callClusterWithAdvice,
      );
      const { lease, keys } = found;
      const preview = { title: `Revoke lease ${lease}`, ...revocation, refusals: [], keys };
      await confirmPreview(given, preview, { more: keys.slice(0, 10).map((key) => `     deletes: ${key}`) });
      const order = {
        clusterId: where.clusterId,
        lease,
        confirmLease: lease,
        plan: revocation.plan,
        why: given.why ?? null,
      };
      const { revision } = await callClusterWithAdvice(client, client.leases.revoke, order);
      printResult(given, { revision }, () => `Lease ${lease} was revoked at revision ${revision}.`);
    },
  }),
  defineCommand('locks [text]', {
    about: 'list locks and elections with their holders and waiting clients',
    args: { text: 'list only locks and elections whose name contains this text' },
    options: listOptions,
    async run(given, client) {
      const order = {
        ...(await resolveKvReadTarget(client, given)),
        text: parseKvKey(given.text ?? ''),
        placesUpTo: MAX_LISTED_LOCK_WAITERS,
      };
      const { rows: locks, total } = await rowsUpTo(given.count, async (window) => {
        const page = await readClusterWithAdvice(client, client.leases.locks, { ...order, ...window });
        return { rows: page.locks, total: page.total };
      });
      const none = given.text
        ? `No lock or election has "${given.text}" in its name. To list them all: synod locks`
        : 'No lock or election was found.';
      printResult(given, { total, locks }, () => (total === 0 ? none : lockTable(locks)));
    },
  }),
];

async function rowsUpTo<Row>(
  count: number,
  readPage: (window: { offset: number; limit: number }) => Promise<{ rows: Row[]; total: number }>,
): Promise<{ rows: Row[]; total: number }> {
  const rows: Row[] = [];
  for (let offset = 0; ; offset += MAX_LEASE_ROWS) {
    const { rows: more, total } = await readPage({ offset, limit: Math.min(MAX_LEASE_ROWS, count - offset) });
    rows.push(...more);
    if (offset + MAX_LEASE_ROWS < Math.min(count, total)) continue;
    if (total > count)
      printNote(`The list stops after ${count} of ${total}. Specify text to filter by, or a higher --count.`);
    return { rows, total };
  }
}

/**
 * Accepts an id in hex, also without leading zeros as in lock keys, or in decimal as in JSON and some clients. A
 * decimal id is recognized by being too long for hex.
 */
function parseLease(id: string): string {
  const hex = /^(?:0x)?([0-9a-f]{1,16})$/i.exec(id)?.[1];
  if (hex !== undefined) return hex.toLowerCase().padStart(16, '0');
  if (/^[1-9]\d{16,18}$/.test(id)) return formatLeaseId(BigInt(id));
  throw new UsageError(`"${id}" is not a lease ID. "synod lease list" prints the IDs`);
}

async function leaseOf(client: EngineClient, asked: KvReadTarget & { lease: string }, ask: ClusterCallWrapper) {
  const { found, ...rest } = await ask(client, client.leases.get, asked);
  if (found !== null) return { found, ...rest };
  const message = `There is no lease ${asked.lease}. It may have expired or been revoked.`;
  throw new CommandFailure({ kind: 'notFound', message, nextStep: 'For a list of leases: synod lease list' });
}

function timesOf({ secondsLeft, grantedSeconds }: Pick<ListedLease, 'secondsLeft' | 'grantedSeconds'>) {
  const text = (seconds: number) => (seconds === 0 ? '0 s' : formatDuration(seconds * 1000));
  return [secondsLeft === null ? null : text(secondsLeft), text(grantedSeconds)] as const;
}

function lockTable(locks: readonly ListedLock[]): OutputLines {
  const rows = locks.flatMap(({ name, kind, holder, queue, waiting }) => [
    ...[holder, ...queue].map((place, at) => {
      const standing = at > 0 ? `waits (${at})` : kind === 'lock' ? 'holds' : 'leads';
      return [
        at === 0 ? name : '',
        at === 0 ? kind : '',
        standing,
        place.lease,
        timesOf(place)[0],
        place.createRevision,
        place.value,
        place.client ? clientName(place.client) : '',
      ];
    }),
    ...(waiting > queue.length ? [['', '', `${waiting - queue.length} more waiting`, '', '', '', '', '']] : []),
  ]);
  return formatGrid(
    ['name', 'kind', 'position', 'lease', 'time left', 'requested at revision', 'value', 'client'],
    rows,
  );
}

/** `lease revoke --by`: revokes all leases of one client. */
async function revokeByClient(
  given: ConsentOptions,
  client: EngineClient,
  { clusterId, by, why }: { clusterId: string; by: string; why: string | null },
): Promise<void> {
  const preview = await callClusterWithAdvice(client, client.leases.previewRevokeBy, { clusterId, by });
  const { plan, grantors, keys, warnings } = preview;
  if (plan.total === 0)
    throw new CommandFailure({
      kind: 'notFound',
      message: [
        `No lease granted by "${by}" was found. Its leases may have expired or been revoked. Nothing was changed.`,
        ...warnings,
      ].join(' '),
      nextStep:
        'If you expected leases, check the user, certificate name or address. To see who granted each lease: synod lease list',
    });
  await confirmPreview(given, preview, { more: keys.map((key) => `     deletes: ${key}`) });
  const order = { clusterId, plan, why };
  const batches = runLeaseRevocation((step) => callClusterWithAdvice(client, client.leases.revokeBy, step), order);
  const last = await runBatches(withBatchProgress(batches, (progress) => progress?.outcome));
  if (!last?.isComplete) throw new Interrupted(last?.outcome ?? '', `To continue: ${formatRerunCommand({})}`);
  const { outcome, revoked, isLowerBound, remaining } = last;
  printResult(given, { revoked, isLowerBound, remaining, grantors }, () => outcome);
}
