/** The step that creates a file's cluster. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterFile } from '../../../contract/changes/cluster-file-format.ts';
import { settingsChangeTo } from '../../../contract/model/settings.ts';
import { type Advice, advice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import { createClusterChange } from '../clusters/new-cluster.ts';
import type { ParsedNewClusterRequest } from '../install/cluster/planning.ts';
import type { ClusterFileHost } from './file-hosts.ts';
import { wantedNode } from './member-steps.ts';
import {
  beginSubChange,
  type ClusterFilePlanContext,
  type ClusterFileApplyContext,
  type ClusterFilePlanDraft,
} from './parts.ts';
import { previewChange } from '../../../contract/change-kinds.ts';

/** `isKnown`: the fleet has all hosts as the file describes them, so they can be examined. */
export async function planClusterCreationSteps(
  { calls, store, hosts: known }: ClusterFilePlanContext,
  {
    file,
    hosts,
    clientCas,
    isKnown,
  }: { file: ClusterFile; hosts: readonly ClusterFileHost[]; clientCas: string[]; isKnown: boolean },
): Promise<ClusterFilePlanDraft> {
  const request = () => {
    const fleet = new Map(store.listHosts().map(({ name, hostId }) => [name, hostId]));
    const nodes = hosts.map((host) => ({
      hostId: host.stored?.hostId ?? fleet.get(host.entry.name) ?? '',
      ...wantedNode(file, host),
    }));
    const { settings, ...timeouts } = file.settings;
    return {
      name: file.name,
      place: file.place,
      allowUnsafeDisk: file['allow-unsafe-disk'],
      hostIds: nodes.map(({ hostId }) => hostId),
      peerPort: null,
      clientPort: null,
      ports: Object.fromEntries(nodes.map(({ hostId, peerPort, clientPort }) => [hostId, { peerPort, clientPort }])),
      dataFolders: Object.fromEntries(
        nodes.flatMap(({ hostId, dataFolder }) => (dataFolder ? [[hostId, dataFolder]] : [])),
      ),
      ca: file.ca,
      clientCas,
      timeouts,
      settings: settingsChangeTo(settings),
    } satisfies ParsedNewClusterRequest;
  };
  const onHosts = isKnown ? await previewChange(calls, { kind: 'clusterCreate', ...request() }) : null;
  const begin = (work: ClusterFileApplyContext) => beginSubChange(work, createClusterChange, { order: request() });
  const title = `Create ${file.name} on ${formatList(hosts.map(({ entry }) => entry.name))}`;
  const seen = (onHosts?.refusals.length ? onHosts.members : []).map((member) => ({
    ...member,
    listeners:
      store.listMembersOnHost(member.hostId).length > 0 ? [] : (known.gathered(member.hostId)?.listeners ?? []),
  }));
  return {
    steps: [
      {
        title,
        runs: isKnown ? (onHosts?.runs ?? []) : ['check the hosts, and continue only if all of them pass'],
        begin,
      },
    ],
    onHosts,
    objections: onHosts === null ? [] : [refusalAndWarningFields(alreadyRunningAdvice(file.name, seen), []), onHosts],
  };
}

/**
 * Advice if both ports are in use. The usual advice is to stop the listener, but on a new console that listener may be
 * the file's own cluster.
 */
export function alreadyRunningAdvice(
  cluster: string,
  nodes: readonly { host: string; peerPort: number; clientPort: number; listeners: readonly { port: number }[] }[],
): Advice[] {
  const taken = nodes.find(({ peerPort, clientPort, listeners }) =>
    [peerPort, clientPort].every((wanted) => listeners.some(({ port }) => port === wanted)),
  );
  if (taken === undefined) return [];
  const text = `This console does not know ${cluster}. If it already runs on ${taken.host}, do not stop it: adopt it.`;
  return [advice(text, { kind: 'adoptCluster', host: taken.host })];
}
