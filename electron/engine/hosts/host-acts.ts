/** Changes that operators make to the list of hosts. Each one is recorded in the audit log with its result. */
import { isDeepStrictEqual } from 'node:util';
import { changedLabels, type LabelsChange, MOST_LABELS, showLabels } from '../../contract/labels.ts';
import type { HostAddress, NewHost } from '../../contract/model.ts';
import type { Audit } from '../audit/audit.ts';
import { FailureError } from '../failures/failure.ts';
import type { Operations } from '../operations/operations.ts';
import type { StoredHost } from '../store/records.ts';
import type { FleetStore } from '../store/store.ts';
import type { Hosts } from './hosts.ts';
import type { Privileges } from './privileges.ts';

export interface HostActsParts {
  readonly hosts: Hosts;
  readonly privileges: Privileges;
  readonly store: FleetStore;
  readonly operations: Operations;
  readonly audit: Audit;
  /** Forgets the nodes on a host that will never return. */
  readonly forgetNodesOn: (hostId: string, confirmName: string | null) => Promise<void>;
}

type Way = { readonly [K in 'transport' | 'via']?: HostAddress[K] | undefined };

export class HostActs {
  readonly #parts: HostActsParts;

  constructor(parts: HostActsParts) {
    this.#parts = parts;
  }

  async add(host: NewHost): Promise<string> {
    const { audit, hosts } = this.#parts;
    const act = { kind: 'hostAdd', title: `Add host ${host.name}`, host: host.name, address: host.address };
    const say = () => `${host.user}@${host.address}, port ${host.port}`;
    return (await audit.act(act, () => hosts.add(host), say)).hostId;
  }

  async trustKey(hostId: string, fingerprint: string): Promise<void> {
    const { audit, hosts } = this.#parts;
    const { name } = hosts.get(hostId);
    const act = { kind: 'hostKeyTrust', title: `Trust the host key of ${name}`, host: name };
    await audit.act(
      act,
      () => hosts.trustKey(hostId, fingerprint),
      () => fingerprint,
    );
  }

  /** Omitted settings stay as they are. Throws FailureError `busy` while an operation needs the connection. */
  async setWay(hostId: string, given: Way): Promise<void> {
    const { audit, hosts, privileges } = this.#parts;
    const host = hosts.get(hostId);
    this.#refuseWhileWorkedOn(host);
    const { transport = host.transport, via = host.via } = given;
    const act = { kind: 'hostWay', title: `Reach ${host.name} another way`, host: host.name };
    const work = async () => {
      await privileges.forget(hostId);
      await hosts.move(hostId, { ...host, transport, via });
    };
    await audit.act(act, work, () => `transport ${transport}, jump hosts ${via ?? 'as configured'}`);
  }

  /** Throws FailureError `refused` for too many labels. */
  async label(hostId: string, change: LabelsChange): Promise<void> {
    const { audit, hosts, store } = this.#parts;
    const { name, labels: before } = hosts.get(hostId);
    const labels = changedLabels(before, change);
    if (isDeepStrictEqual(labels, before)) return;
    const shown = showLabels({ labels });
    if (shown.length > MOST_LABELS)
      throw new FailureError({
        kind: 'refused',
        host: name,
        message: `${name} would have ${shown.length} labels, and a host has at most ${MOST_LABELS}.`,
        nextStep: 'Remove a label first.',
      });
    await audit.act(
      { kind: 'hostLabel', title: `Change the labels of ${name}`, host: name },
      async () => store.putHost({ ...hosts.get(hostId), labels }),
      () => shown.join(' ') || 'none',
    );
  }

  /** `isGone`: the host will never return, so its nodes are forgotten as well. */
  async remove(
    hostId: string,
    { isGone, confirmName }: { isGone: boolean; confirmName: string | null },
  ): Promise<void> {
    const { audit, hosts, forgetNodesOn } = this.#parts;
    const host = hosts.get(hostId);
    if (isGone) this.#refuseWhileWorkedOn(host);
    const title = isGone ? `Forget host ${host.name}, which is gone for good` : `Remove host ${host.name}`;
    await audit.act({ kind: 'hostRemove', title, host: host.name }, async () => {
      if (isGone) await forgetNodesOn(hostId, confirmName);
      await hosts.remove(hostId);
    });
  }

  /** A running operation must not lose its connection. */
  #refuseWhileWorkedOn(host: StoredHost): void {
    const { store, operations } = this.#parts;
    const clusterIds = store.listMembersOnHost(host.hostId).map(({ clusterId }) => clusterId);
    const running = clusterIds.flatMap((clusterId) => operations.runningOn(clusterId) ?? [])[0];
    if (running === undefined) return;
    throw new FailureError({
      kind: 'busy',
      host: host.name,
      message: `An operation is running on ${host.name}: ${running.title}.`,
      nextStep: 'Wait until it has finished.',
    });
  }
}
