/** Finds and deletes the data of earlier generations in the nodes' data folders, including all former members' data. */
import { SUPERSEDED_MARKER_FILE } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import {
  type InstallMode,
  OLD_GENERATION_PREFIX,
  oldGenerationFolder,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { OldGenerationData } from '../../../../contract/changes/restore.ts';
import { asNodeUser } from '../../../hosts/port/as-node-user.ts';
import { ignoreScriptOutput, type ReadOnlyShellScript, type HostShellScript } from '../../../hosts/port/script.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { beginningAfter } from '../../../state/store/pure/generation-order.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';
import { connectToNodeHost } from '../data-folders/read-folder.ts';
import { configuredGenerationScript } from '../steps/fence.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { stepNameOnHost } from '../../install/host/host-apply.ts';
import { lockFenceScript, type LockFence } from '../../install/host/lock-fence.ts';
import { parentPathOf } from '../../install/plan/observed-host.ts';
import { recoveryCandidatesOf } from '../recover/remains.ts';

/** The host of a former member is often gone for good. */
const FORMER_WITHIN_MS = 8000;
/** Marks the line for the data folder itself. */
const OWN = 'own-';
const LISTED = new RegExp(`^(\\d+)\\t(${OLD_GENERATION_PREFIX}|${OWN})([1-9]\\d{0,5})$`, 'gm');

/**
 * Lists the set-aside copies. Skips a folder that holds only the fence file, as on a host that was empty. `config`:
 * also list the data folder itself, under the generation in this configuration file.
 */
export const listOldGenerations: ReadOnlyShellScript<{ dataDir: string; config: string | null }, SetAsideCopy[]> = {
  name: 'listSetAside',
  effect: 'reads',
  limits: { patienceMs: progressTimeoutsMs.doubtfulDisk },
  shell: ({ dataDir, config }) => `cd ${shellQuote(dataDir)} 2>/dev/null || exit 0
for aside in ${OLD_GENERATION_PREFIX}*; do
  [ "$(ls -A -- "$aside" 2>/dev/null)" = ${SUPERSEDED_MARKER_FILE} ] || du -sk -- "$aside" 2>/dev/null || true
done
${config === null ? '' : listOwn(config)}
`,
  read: (stdout) =>
    [...stdout.matchAll(LISTED)].map(([, kibibytes, prefix, number]) => ({
      generation: Number(number),
      isOwn: prefix === OWN,
      bytes: Number(kibibytes) * 1024,
    })),
};

/** Deletes the data of earlier generations in a data folder. */
export const removeOldGenerations: HostShellScript<{ place: InstallMode; dataDir: string; fence: LockFence }> = {
  name: 'deleteSetAside',
  effect: 'changes',
  // Some file systems delete large files slowly, while the script uses no CPU and so appears to hang.
  limits: { patienceMs: 600_000 },
  shell: ({ place, dataDir, fence }) => {
    const remove = `rm -rf -- ${shellQuote(`${dataDir}/${OLD_GENERATION_PREFIX}`)}[1-9]*`;
    return `set -eu\n${lockFenceScript(fence)}\n${asNodeUser(place, [parentPathOf(dataDir)], remove)}\n`;
  },
  read: ignoreScriptOutput,
};

export async function findOldGenerationData(deps: ClusterContext, cluster: StoredCluster): Promise<OldGenerationData> {
  const { beginnings = [] } = cluster;
  if (cluster.generation === undefined) return { generations: [], unknownOn: [] };
  const members = recoveryCandidatesOf(deps, cluster);
  const answers = await Promise.allSettled(members.map((member) => copiesOf(deps, cluster, member)));
  const copies = answers.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  const generations = [...Map.groupBy(copies, ({ generation }) => generation)].map(([generation, found]) => ({
    generation,
    untilUnixMs: beginningAfter(cluster, generation)?.beganAtUnixMs ?? null,
    hasServed: beginnings.find((one) => one.generation === generation)?.hasServed ?? true,
    copies: found.map(({ copy }) => copy),
  }));
  return {
    generations: generations.toSorted((one, other) => other.generation - one.generation),
    unknownOn: members
      .filter((_, at) => answers[at]?.status === 'rejected')
      .map(({ hostId }) => deps.hosts.get(hostId).name),
  };
}

async function copiesOf(deps: ClusterContext, cluster: StoredCluster, member: StoredMember) {
  const signal = new AbortController().signal;
  const isFormer = member.former !== undefined;
  const on = await connectToNodeHost(
    deps,
    { cluster, member },
    isFormer ? AbortSignal.timeout(FORMER_WITHIN_MS) : signal,
  );
  const { host, dataDir, place, login } = on;
  const config = isFormer ? place.node(member.nodeId).config : null;
  const found = await deps.port.read(listOldGenerations, { dataDir, config }, { login, signal });
  // The later generations of a node that another console has recovered are not this cluster's.
  const shared = found.filter(({ generation }) => !member.former?.isRival || generation === 1);
  return shared.map(({ generation, isOwn, bytes }) => {
    const copy = {
      node: member.name,
      host: host.name,
      path: isOwn ? dataDir : oldGenerationFolder(dataDir, generation),
      bytes,
    };
    return { generation, copy: { ...copy, ...(isFormer && { isFormer }) } };
  });
}

/** Deletes all that this member has set aside. */
export async function deleteMemberOldGenerations(
  { deps, cluster, claim, run, log }: ClusterStepContext,
  member: StoredMember,
): Promise<void> {
  const { host, place, dataDir, login } = await connectToNodeHost(deps, { cluster, member }, run.signal);
  await run.step(stepNameOnHost(host, 'Delete the data that was set aside'), async () => {
    const call = { login, signal: run.signal, log, what: `delete ${dataDir}/${OLD_GENERATION_PREFIX}*` };
    await deps.port.run(removeOldGenerations, { place: place.name, dataDir, fence: claim.fence(place) }, call);
    return { state: 'succeeded', detail: `in ${dataDir}` };
  });
}

interface SetAsideCopy {
  readonly generation: number;
  /** The data folder itself, not a folder in it. */
  readonly isOwn: boolean;
  readonly bytes: number;
}

function listOwn(config: string): string {
  return `own=$(${configuredGenerationScript(config)})
[ ! -d log ] && [ ! -d snapshots ] || printf '%s\\t${OWN}%s\\n' "$(du -skc log snapshots 2>/dev/null | tail -n 1 | cut -f 1)" "\${own:-1}"`;
}
