/** Changes that operators make to the list of hosts. Each one is recorded in the audit log with its result. */
import { isDeepStrictEqual } from 'node:util';
import type { HostRemovalPreview } from '../../../contract/hosts/host-removal.ts';
import { applyLabelsChange, type LabelsChange, MAX_HOST_LABELS, formatLabels } from '../../../contract/model/labels.ts';
import type { HostAddress, HostView, NewHost, Operation } from '../../../contract/model/model.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredCluster, StoredHost } from '../../state/store/records.ts';
import type { HostContext } from './context.ts';

export interface HostActionDeps extends HostContext {
  /** The running operation that is changing the cluster. */
  readonly conflictOn: (cluster: StoredCluster) => Operation | null;
  /** Forgets the nodes on a host that will never return. */
  readonly forgetNodesOn: (hostId: string, confirmName: string | null) => Promise<void>;
  readonly previewRemoval: (hostId: string) => Promise<HostRemovalPreview>;
}

type Route = { readonly [K in 'transport' | 'via']?: HostAddress[K] | undefined };

export async function addHost({ audit, hosts }: HostActionDeps, host: NewHost): Promise<string> {
  const act = { kind: 'hostAdd', title: `Add host ${host.name}`, host: host.name, address: host.address };
  const login = `${host.user}@${host.address}, port ${host.port}`;
  const say = ({ reachability: { state, failure } }: HostView) => {
    // Confirming the key of a new host is the normal next step.
    if (failure === null || state === 'hostKeyUnknown') return login;
    return { ...failure, message: `${login} was saved, but Synod could not log in. ${failure.message}` };
  };
  return (await audit.act(act, () => hosts.add(host), say)).hostId;
}

export async function trustFleetHostKey(
  { audit, hosts }: HostActionDeps,
  hostId: string,
  fingerprint: string,
): Promise<void> {
  const { name } = hosts.get(hostId);
  const act = { kind: 'hostKeyTrust', title: `Trust the host key of ${name}`, host: name };
  await audit.act(
    act,
    () => hosts.trustKey(hostId, fingerprint),
    () => fingerprint,
  );
}

/** Omitted settings stay as they are. Throws FailureError `busy` while an operation needs the connection. */
export async function setHostRoute(deps: HostActionDeps, hostId: string, given: Route): Promise<void> {
  const { audit, hosts, privileges } = deps;
  const host = hosts.get(hostId);
  refuseWhileWorkedOn(deps, host);
  const { transport = host.transport, via = host.via } = given;
  const act = { kind: 'hostWay', title: `Change the connection to ${host.name}`, host: host.name };
  const work = async () => {
    await privileges.forget(hostId);
    await hosts.move(hostId, { ...host, transport, via });
  };
  await audit.act(act, work, () => `transport ${transport}, jump hosts ${via ?? 'as configured'}`);
}

/** Throws FailureError `refused` for too many labels. */
export async function labelHost(
  { audit, hosts, store }: HostActionDeps,
  hostId: string,
  change: LabelsChange,
): Promise<void> {
  const { name, labels: before } = hosts.get(hostId);
  const labels = applyLabelsChange(before, change);
  if (isDeepStrictEqual(labels, before)) return;
  const shown = formatLabels({ labels });
  if (shown.length > MAX_HOST_LABELS)
    throw new FailureError({
      kind: 'refused',
      host: name,
      message: `${name} would have ${shown.length} labels, but a host can have at most ${MAX_HOST_LABELS}.`,
      nextStep: 'Remove a label first.',
    });
  await audit.act(
    { kind: 'hostLabel', title: `Change the labels of ${name}`, host: name },
    async () => store.putHost({ ...hosts.get(hostId), labels }),
    () => shown.join(' ') || 'none',
  );
}

/** `isGone`: the host will never return, so its nodes are forgotten as well. */
export async function removeHost(
  deps: HostActionDeps,
  hostId: string,
  { isGone, confirmName }: { isGone: boolean; confirmName: string | null },
): Promise<void> {
  const { audit, hosts, forgetNodesOn } = deps;
  const host = hosts.get(hostId);
  if (isGone) refuseWhileWorkedOn(deps, host);
  const title = isGone ? `Forget host ${host.name}, which is permanently lost` : `Remove host ${host.name}`;
  await audit.act({ kind: 'hostRemove', title, host: host.name }, async () => {
    if (isGone) await forgetNodesOn(hostId, confirmName);
    else if (confirmName !== host.name) await refuseUnlisted(deps, host);
    await hosts.remove(hostId);
  });
}

/** Refuses a host with nodes that this console does not know. `HostRegistry.remove` refuses a host with known nodes. */
async function refuseUnlisted({ store, previewRemoval }: HostActionDeps, { hostId, name }: StoredHost): Promise<void> {
  if (store.listMembersOnHost(hostId).length > 0) return;
  const { unlisted, warnings } = await previewRemoval(hostId);
  if (unlisted.length === 0) return;
  throw new FailureError({
    kind: 'hostInUse',
    host: name,
    message: warnings.join(' '),
    nextStep: `Adopt the cluster and remove its node first. To remove the host from this console only, type ${name} to confirm.`,
    remedies: [{ kind: 'adoptCluster', host: name }],
  });
}

/** A running operation must not lose its connection. */
function refuseWhileWorkedOn({ store, conflictOn }: HostActionDeps, host: StoredHost): void {
  const clusters = store.listMembersOnHost(host.hostId).map(({ clusterId }) => store.cluster(clusterId));
  const [running] = clusters.flatMap((cluster) => conflictOn(cluster) ?? []);
  if (running === undefined) return;
  throw new FailureError({
    kind: 'busy',
    host: host.name,
    message: `An operation is running on ${host.name}: ${running.title}.`,
    nextStep: 'Wait until it has finished.',
  });
}
