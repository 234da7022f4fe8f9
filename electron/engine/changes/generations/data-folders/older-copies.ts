/**
 * Prevents an apply from installing a node on an outdated copy of its data. Running peers reject such a node, but two
 * equally old copies would accept each other, and could form a quorum without the node that has newer data.
 */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { generationIdOf } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { type Advice, advice, refusalAndWarningFields } from '../../../state/failures/pure/advice.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import { rolloutMembers } from '../../install/cluster/wiped.ts';
import type { Rollout, RolloutStep } from '../../install/cluster/rollout.ts';
import type { HostApplier } from '../../install/host/host-apply.ts';
import { describeOutdatedNodes } from '../../install/plan/wiped-hosts.ts';
import { hasForgottenVotes } from './pure/salvage-plan.ts';
import { refusalError } from '../../runner/admission.ts';
import { installRuntime } from './install-runtime.ts';
import { connectToNodeHost, surveyDataFolder } from './read-folder.ts';
import type { SurveyedDisk } from './salvage.ts';

export const refuseOutdatedNodeData: RolloutStep = {
  id: 'checkReinstalledHosts',
  title: 'Compare the data on reinstalled hosts with what the other nodes know of it',
  applies: (rollout) => withData(rollout).some(isReinstalled),
  async run(rollout) {
    const hosts = withData(rollout);
    const disks: SurveyedDisk[] = [];
    await mapHostsInParallel(hosts, async (one) => {
      if (isReinstalled(one)) await installRuntime(rollout, one.desired.member);
      // An installed node that cannot be read must not prevent the repair of another.
      const disk = await readDisk(rollout, one).catch((error: unknown) => {
        if (isReinstalled(one) || rollout.run.signal.aborted) throw error;
      });
      if (disk) disks.push(disk);
    });
    const forgetful = new Set(disks.flatMap((disk) => (hasForgottenVotes(disk, disks) ? disk.memberSlot : [])));
    const members = rolloutMembers(rollout);
    const outdated = members.filter(({ memberSlot, holds }) => !holds?.config && forgetful.has(memberSlot));
    const refusal =
      outdated.length > 0
        ? describeOutdatedNodes(rollout.cluster.name, outdated, members)
        : describeUnread(rollout, disks);
    if (refusal === null) return;
    const { failure } = refusalError(refusalAndWarningFields([refusal], []));
    throw new FailureError({ ...failure, nextStep: 'No node was installed, and no data was changed.' });
  },
};

/** null: every disk was read, or every quorum includes a node that would detect the reinstalled nodes' old data. */
function describeUnread(rollout: Rollout, disks: readonly SurveyedDisk[]): Advice | null {
  const { cluster, hosts, away } = rollout;
  const isUnread = ({ desired }: HostApplier) =>
    !disks.some(({ memberSlot }) => memberSlot === desired.member.memberSlot);
  const unread = [...withData(rollout), ...away].filter(isUnread).map(({ desired }) => desired.host.name);
  const reinstalled = withData(rollout).filter(isReinstalled);
  if (unread.length === 0 || !isMajority(reinstalled.length, hosts.length + away.length)) return null;
  return advice(
    `The data on ${formatList(unread)} cannot be read, so it is unknown whether the reinstalled hosts have the latest writes. Make that data readable and apply the plan again. If it is lost, recover the cluster.`,
    { kind: 'checkHosts', hosts: unread },
    { kind: 'recoverCluster', cluster: cluster.name },
  );
}

function withData({ hosts, cluster }: Rollout): HostApplier[] {
  return hosts.filter(({ inspected }) => inspected.holds.generationId === generationIdOf(cluster));
}

function isReinstalled({ inspected }: HostApplier): boolean {
  return !inspected.holds.config;
}

async function readDisk({ deps, run: { signal }, log }: Rollout, { desired }: HostApplier): Promise<SurveyedDisk> {
  const on = await connectToNodeHost(deps, desired, signal);
  const source = { on, path: on.dataDir };
  return {
    memberSlot: desired.member.memberSlot,
    source,
    survey: await surveyDataFolder(deps, source, { signal, log }),
  };
}
