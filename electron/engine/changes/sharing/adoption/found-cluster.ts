/** Selects the valid record of a cluster from what the hosts have, and finds differences from it. Pure. */
import * as z from 'zod';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { membersInConfig } from '../../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import { nameSchema } from '../../../../contract/model/model.ts';
import { settingTexts } from '../../../../contract/model/settings.ts';
import { splitPemCertificates } from '../../../state/certificates/certificates.ts';
import { certificateFingerprint } from '../../../state/certificates/validity.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { type Advice } from '../../../state/failures/pure/advice.ts';
import {
  type CommitEvidence,
  type ClusterHistory,
  newestRecordOf,
} from '../../../state/store/pure/generation-order.ts';
import {
  type ClusterRecord,
  NewerFormatError,
  type SignedClusterRecord,
  verifyClusterRecord,
} from '../record/cluster-record.ts';
import { newerFormatFailure, nextStepWithAlternative, newAuthorityAdvice } from '../record/judge.ts';
import type { ScannedNode, HostScanResult } from './found-on-host.ts';

/** The cluster that the hosts know. Throws FailureError `noRecord`, `whichCluster`. */
export function clusterIdIn(found: readonly HostScanResult[], wanted: string | null): string {
  const named = new Map<string, string>();
  for (const { records } of found)
    for (const [clusterId, text] of records) named.set(clusterId, nameIn(text) ?? named.get(clusterId) ?? clusterId);
  const matching = [...named].filter(([id, name]) => wanted === null || wanted === id || wanted === name);
  const [only, ...others] = matching;
  if (only !== undefined && others.length === 0) return only[0];
  if (only === undefined)
    throw new FailureError({
      kind: 'noRecord',
      message:
        named.size === 0
          ? 'The queried hosts have no record of a cluster.'
          : `The queried hosts have no record of ${wanted}; they have: ${say(named)}.`,
      nextStep:
        "Specify hosts that run the cluster's nodes. If they have no record, apply the plan on a console that has the cluster.",
    });
  throw new FailureError({
    kind: 'whichCluster',
    message: `The queried hosts have several clusters: ${say(new Map(matching))}.`,
    nextStep: 'Specify the name or ID of the cluster.',
  });
}

function say(named: ReadonlyMap<string, string>): string {
  return [...named].map(([id, name]) => `${name} (${id})`).join(', ');
}

const namedSchema = z.object({ cluster: z.object({ name: nameSchema }) });

/** The name in a record that is not verified yet. Only used to search. */
export function nameIn(text: string): string | null {
  return tryParseJson(namedSchema, text)?.cluster.name ?? null;
}

export interface AcceptedAuthorities {
  /** Certificates as PEM. */
  readonly authorities: readonly string[];
  readonly isKnown: boolean;
}

export interface AuthorityCriteria {
  readonly clusterId: string;
  /** Certificates of the cluster that this console has. */
  readonly here: readonly string[];
  /** Given by the operator. null: not given. */
  readonly fingerprint: string | null;
}

/**
 * Authorities whose signatures are accepted. Throws FailureError `noAuthority`, `authoritiesDiffer`,
 * `wrongAuthority`.
 */
export function acceptedAuthorities(found: readonly HostScanResult[], input: AuthorityCriteria): AcceptedAuthorities {
  const { clusterId, here, fingerprint } = input;
  const byHost = found
    .map(({ host, nodes }) => ({ host: host.name, shown: nodes.flatMap((node) => certificatesOf(node, clusterId)) }))
    .filter(({ shown }) => shown.length > 0);
  const all = [...here, ...byHost.flatMap(({ shown }) => shown)];
  if (fingerprint !== null) {
    const named = all.find((one) => certificateFingerprint(one) === fingerprint.trim());
    if (named !== undefined) return { authorities: [named], isKnown: true };
    const shown = [...new Set(all.map(certificateFingerprint))].join(', ') || 'none';
    throw new FailureError({
      kind: 'wrongAuthority',
      message: `No host presents the CA ${fingerprint}; the hosts present: ${shown}. Nothing was adopted.`,
      nextStep: 'Compare the fingerprint with the console that has the cluster, and ask whether these are its hosts.',
    });
  }
  if (here.length > 0) return { authorities: here, isKnown: true };
  const shared = byHost[0]?.shown.filter((one) => byHost.every(({ shown }) => shown.includes(one))) ?? [];
  if (shared.length > 0) return { authorities: shared, isKnown: false };
  throw new FailureError({
    kind: byHost.length === 0 ? 'noAuthority' : 'authoritiesDiffer',
    message:
      byHost.length === 0
        ? `None of the hosts has a node of ${clusterId} with the certificate of its CA.`
        : `The hosts present different CAs for ${clusterId}: ${byHost.map(({ host, shown }) => `${host} ${shown.map(certificateFingerprint).join(' ')}`).join('; ')}. Nothing was adopted.`,
    nextStep:
      byHost.length === 0
        ? 'Select hosts that run nodes of the cluster.'
        : "Specify the fingerprint of the cluster's CA. The other console shows it when it exports keys.",
  });
}

/**
 * The CA that signed the record, and all other CAs that most nodes trust, oldest first. There are several during a
 * rotation, and clients may already use a new CA that a node still lacks. A CA that fewer nodes trust is not imported,
 * because an apply would distribute it to all nodes.
 */
export function trustedAuthorities(found: readonly HostScanResult[], clusterId: string, signer: string): string[] {
  const lists = found.flatMap(({ nodes }) => nodes.map((node) => certificatesOf(node, clusterId)));
  // A node that does not trust the signer missed the rotation, so its list of CAs is outdated.
  const current = lists.some((list) => list.includes(signer)) ? lists.filter((list) => list.includes(signer)) : lists;
  const longestFirst = current.filter((list) => list.length > 0).toSorted((a, b) => b.length - a.length);
  const isOfMost = (one: string) =>
    isMajority(longestFirst.filter((list) => list.includes(one)).length, longestFirst.length);
  return [...new Set([...longestFirst.flat().filter(isOfMost), signer])];
}

function certificatesOf(node: ScannedNode, clusterId: string): string[] {
  if (node.config?.clusterId !== clusterId) return [];
  return splitPemCertificates(node.tls.get('ca.pem') ?? '');
}

export interface NewestClusterRecord {
  readonly signed: SignedClusterRecord;
  /** The name of a host that has the record. */
  readonly host: string;
  /** One sentence for each host with a different record. */
  readonly differences: readonly string[];
  /** Digests of other records with the same sequence number. */
  readonly rivals: string[];
  readonly evidence: CommitEvidence;
}

/** Throws FailureError `recordNotOurs`, and `behind` for a record from a later release. */
export function newestClusterRecord(
  found: readonly HostScanResult[],
  { clusterId, authorities }: { clusterId: string; authorities: readonly string[] },
  evidenceWith: (recorded: readonly ClusterHistory[]) => CommitEvidence,
): NewestClusterRecord {
  const valid: { host: string; signed: SignedClusterRecord }[] = [];
  const bad: string[] = [];
  let remedy: Advice | null = null;
  for (const { host, records } of found) {
    const text = records.get(clusterId);
    if (text === undefined) continue;
    try {
      valid.push({ host: host.name, signed: verifyClusterRecord(text, authorities) });
    } catch (error) {
      if (error instanceof NewerFormatError) throw newerFormatFailure(host.name, nameIn(text) ?? clusterId, error);
      remedy ??= newAuthorityAdvice(host.name, text, authorities);
      bad.push(`The record on ${host.name} cannot be trusted: ${(error as Error).message}.`);
    }
  }
  const signedRecords = valid.map(({ signed }) => signed);
  const evidence = evidenceWith(signedRecords.map(({ record }) => record.cluster));
  const newest = newestRecordOf(signedRecords, evidence);
  const best = valid.find(({ signed }) => signed === newest);
  if (best === undefined)
    throw new FailureError({
      kind: 'recordNotOurs',
      message: `No host has a record of ${clusterId} that can be trusted. ${bad.join(' ')} Nothing was adopted.`,
      ...nextStepWithAlternative(remedy, 'find out who changed the record, and query other hosts of the cluster.'),
    });
  const { sequence } = best.signed.record;
  const others = valid
    .filter(({ signed }) => signed.digest !== best.signed.digest)
    .map(({ host, signed: { record } }) =>
      record.sequence === sequence
        ? `The record on ${host} has the same number ${sequence} but different content: two consoles wrote it at the same time.`
        : `The record on ${host} is ${record.sequence < sequence ? 'older' : 'from another generation'} (number ${record.sequence}, the newest is ${sequence}).`,
    );
  const rivals = valid.flatMap(({ signed: { digest, record } }) =>
    record.sequence === sequence && digest !== best.signed.digest ? digest : [],
  );
  return { ...best, differences: [...bad, ...others], rivals, evidence };
}

/** Differences between the record and what was found on the hosts. */
export function clusterRecordDifferences(record: ClusterRecord, found: readonly HostScanResult[]): string[] {
  const { cluster, members } = record;
  const differences: string[] = [];
  if (record.lastOperation.result === 'inProgress')
    differences.push(
      `"${record.lastOperation.title}" by ${record.lastOperation.who} was started, but is not recorded as finished.`,
    );
  for (const { host, records, nodes } of found) {
    const ours = nodes.filter(({ config }) => config?.clusterId === cluster.clusterId);
    if (ours.length > 0 && !records.has(cluster.clusterId)) differences.push(`${host.name} has no record.`);
    for (const node of ours) {
      const member = members.find(({ nodeId }) => nodeId === node.nodeId);
      if (member === undefined)
        differences.push(`${host.name} has the node ${node.nodeId}, which is not in the record.`);
      else differences.push(...differencesOf(record, member, { host: host.name, node }));
    }
  }
  return differences;
}

function differencesOf(
  { cluster }: ClusterRecord,
  member: ClusterRecord['members'][number],
  { host, node }: { host: string; node: ScannedNode },
): string[] {
  const { config } = node;
  const own = config === null ? undefined : membersInConfig(config).find((one) => one.nodeId === member.nodeId);
  type Shown = string | number | null | undefined;
  const pairs: [string, Shown, Shown][] = [
    ['its address', member.address, own?.address],
    ['its client address', member.clientAddress ?? 'the same', own && (own.clientAddress ?? 'the same')],
    ['its peer listen address', member.listenPeer ?? 'the default', config && (config.listenPeer ?? 'the default')],
    [
      'its client listen address',
      member.listenClient ?? 'the default',
      config && (config.listenClient ?? 'the default'),
    ],
    ['its peer port', member.peerPort, own?.peerPort],
    ['its client port', member.clientPort, own?.clientPort],
    ['its heartbeat', cluster.heartbeatMs, config?.heartbeatMs],
    ['its election timeout', cluster.electionTimeoutMs, config?.electionTimeoutMs],
    ...Object.values(settingTexts).map(({ label, show }): [string, Shown, Shown] => [
      `its ${label.toLowerCase()}`,
      show(cluster.settings ?? {}),
      // A node's configuration does not contain `tlsSans`, so use the record's value.
      config && show({ ...config, tlsSans: cluster.settings?.tlsSans }),
    ]),
    ['its release', cluster.releaseVersion, node.releaseVersion],
    ['its runtime', cluster.runtimeVersion, node.runtimeVersion],
  ];
  return pairs
    .filter(([, says, is]) => says !== is)
    .map(
      ([what, says, is]) => `${member.name} on ${host}: ${what} is ${is ?? 'unreadable'}, but the record says ${says}.`,
    );
}
