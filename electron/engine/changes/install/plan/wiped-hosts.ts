/**
 * Refuses to reinstall nodes on wiped hosts. Such a node cannot know that it has run before. Its peers refuse it, but a
 * majority of wiped founders would elect a leader and serve an empty database under the cluster's name. Hosts may be
 * wiped one by one, and a reinstalled node looks like any other, so even the first is refused. Pure.
 */
import * as z from 'zod';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { generationIdOf } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { hasRestoreReached } from '../../../migrations/host-files.ts';
import { isUnprovenGeneration } from '../../../state/store/pure/reseed-states.ts';
import { type Advice, advice, joinAdvice } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';

/** Which of its node's files a host still has. */
export interface NodeFilesOnHost {
  readonly config: boolean;
  readonly data: boolean;
  /** The generation of the data. Omitted if the data names no generation. */
  readonly generationId?: string | undefined;
  /** The snapshot that the present generation begins with. */
  readonly seed: boolean;
  /** Member slots of the peers that the host's node has ever connected to. */
  readonly met: readonly number[];
}

const knownDisksSchema = z.object({ disks: z.record(z.string(), z.unknown()) });

/** The member slots in the text of `PEER_DISKS_FILE`. None if it is missing or damaged. */
export function parseKnownMemberSlots(text = ''): number[] {
  return Object.keys(tryParseJson(knownDisksSchema, text)?.disks ?? {}).map(Number);
}

interface SeenMember extends Pick<StoredMember, 'name' | 'joined' | 'memberSlot'> {
  readonly host: string;
  /** Missing: its host was not examined. */
  readonly holds?: NodeFilesOnHost | undefined;
}

interface KnownCluster
  extends Pick<StoredCluster, 'clusterId' | 'generation' | 'name' | 'lifecycle' | 'wasProvisioned' | 'beginnings'> {
  readonly founders: readonly unknown[];
}

/** The members whose files are all gone, if any of them may have voted. They must not be reinstalled. */
export function wipedMembers<Member extends SeenMember>(known: KnownCluster, members: readonly Member[]): Member[] {
  const { lifecycle, founders, beginnings, wasProvisioned } = known;
  const start = beginnings?.at(-1);
  const isCreation = start ? start.isOnNewHosts && !start.hasServed : lifecycle !== 'provisioned' && !wasProvisioned;
  // Creating a cluster starts no node until a majority is installed.
  if (isCreation && members.every(({ holds }) => holds?.data === false)) return [];
  const isLeft = ({ config, data, seed, generationId = generationIdOf(known) }: NodeFilesOnHost) =>
    config ||
    (isUnprovenGeneration(known) ? hasRestoreReached({ data, seed }) : data && generationId === generationIdOf(known));
  const emptied = members.filter(({ holds }) => holds !== undefined && !isLeft(holds));
  const founding = emptied.filter(({ joined }) => joined === null);
  // An unfinished creation or addition may not have reached a host yet.
  const wasInstalled = ({ memberSlot, joined }: Member) =>
    (!isCreation && joined === null) || members.some(({ holds }) => holds?.met.includes(memberSlot));
  return isMajority(founding.length, founders.length || members.length) || emptied.some(wasInstalled) ? emptied : [];
}

/** Why an apply must not install the missing nodes. null: it may. */
export function wipedHostsRefusal(known: KnownCluster, members: readonly SeenMember[]): Advice | null {
  const emptied = wipedMembers(known, members);
  const hasMajority = isMajority(members.length - emptied.length, members.length);
  // No node can be replaced until the restore is finished, so a refusal would be a dead end.
  if (emptied.length === 0 || (hasMajority && isUnprovenGeneration(known))) return null;
  const refusal = describeWipedNodes(known.name, emptied, canReplace(emptied, members) ? 'replace' : 'recover');
  if (members.some(({ holds }) => holds === undefined || holds.config || holds.data)) return refusal;
  // A destruction leaves no record, so it can only be suspected. Do not offer it as a remedy: for a cluster that is merely
  // lost, it would delete the CA key.
  return joinAdvice([refusal, 'If another console has destroyed the cluster, destroy it here too.']);
}

/**
 * A replacement needs a quorum of nodes that are already installed, because an apply installs no node until the `lost`
 * nodes are replaced.
 */
function canReplace(lost: readonly SeenMember[], members: readonly SeenMember[]): boolean {
  const installed = members.filter((one) => !lost.includes(one) && one.holds?.config !== false);
  return isMajority(installed.length, members.length);
}

/** For a plan that is not refused. */
export function describeReinstalledHosts(members: readonly SeenMember[]): string[] {
  return members
    .filter(({ holds }) => holds?.generationId !== undefined && !holds.config)
    .map(
      ({ name, host }) =>
        `${host} has the data of ${name}, but not its configuration. The data is kept. Whether it is the latest copy is unknown until the apply has read it.`,
    );
}

/** For nodes whose data is an older copy, or from another disk, according to the other nodes. */
export function describeOutdatedNodes(
  cluster: string,
  outdated: readonly SeenMember[],
  members: readonly SeenMember[],
): Advice {
  const nodes = formatList(outdated.map(({ name, host }) => `${name} on ${host}`));
  const cause = `The data of ${nodes} is not the latest that the other nodes have seen there: it is an older copy, or from another disk. Such a node has forgotten its votes, and must not be started. If the latest data still exists, mount its disk.`;
  return withRemedy(cause, cluster, canReplace(outdated, members) ? outdated : null);
}

export function describeWipedNodes(
  cluster: string,
  emptied: readonly SeenMember[],
  remedy: 'replace' | 'recover',
): Advice {
  const nodes = formatList(emptied.map(({ name, host }) => `${name} on ${host}`));
  const except = emptied.some(({ holds }) => holds?.generationId) ? ', except data of an earlier generation' : '';
  const cause = `Nothing is left of ${nodes}${except}. Reinstalling would start ${remedy === 'replace' ? 'a voter' : cluster} without its data. If a disk is not mounted, mount it.`;
  return withRemedy(cause, cluster, remedy === 'replace' ? emptied : null);
}

export function describeUnseededNodes(
  cluster: string,
  unseeded: readonly SeenMember[],
  remedy: 'replace' | 'recover',
): Advice {
  const nodes = formatList(unseeded.map(({ name, host }) => `${name} on ${host}`));
  const cause = `${nodes} never got the new data, and this console does not have it. If you can, ${remedy === 'replace' ? 'apply the plan' : 'continue'} on the console that began the change.`;
  return withRemedy(cause, cluster, remedy === 'replace' ? unseeded : null);
}

function withRemedy(cause: string, cluster: string, toReplace: readonly SeenMember[] | null): Advice {
  if (toReplace === null) return advice(`${cause} Otherwise recover the cluster.`, { kind: 'recoverCluster', cluster });
  const remedies = toReplace.map(({ name: node, host }) => ({ kind: 'replaceNode', cluster, node, host }) as const);
  return advice(`${cause} Otherwise replace each lost node.`, ...remedies);
}
