/** What a reboot does on a host. */

import type { Agents } from '../../hosts/agents/agents.ts';
import type { HostPort } from '../../hosts/port/host-port.ts';
import type { Hosts } from '../../hosts/registry/hosts.ts';
import { maintenanceOf } from '../../monitoring/status/maintenance.ts';
import { type Identity, isSameInstallation } from '../../state/computer/identity.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { follow, memberOf } from '../runner/follow.ts';
import { MaintenanceLocks, type LockParts } from './maintenance-locks.ts';
import type { RebootHost } from './reboot.ts';
import { rebootOnce, runCommand } from './reboot-scripts.ts';

export interface RebootHostParts extends LockParts {
  readonly hosts: Hosts;
  readonly port: HostPort;
  readonly agents: Agents;
}

const AGENT_WITHIN_MS = 60_000;

export class SshRebootHost implements RebootHost {
  readonly hostId: string;
  readonly name: string;
  readonly isOfLab: boolean;
  readonly #parts: RebootHostParts;
  readonly #signal: AbortSignal;

  constructor(parts: RebootHostParts, hostId: string, signal: AbortSignal) {
    const { name, origin } = parts.hosts.get(hostId);
    this.hostId = hostId;
    this.name = name;
    this.isOfLab = origin === 'lab';
    this.#parts = parts;
    this.#signal = signal;
  }

  get isInMaintenance(): boolean {
    const { store, nodes } = this.#parts;
    return store
      .listMembersOnHost(this.hostId)
      .some(({ clusterId }) => maintenanceOf(nodes.status(clusterId))?.hostId === this.hostId);
  }

  async identify(hostId = this.hostId): Promise<Identity> {
    const { place, facts } = await this.#parts.port.gather(hostId, this.#signal, { again: true });
    return { bootId: place.bootId, machineId: place.machineId, hostname: facts.hostname };
  }

  async check(): Promise<void> {
    await this.#parts.port.connect({ hostId: this.hostId, asRoot: true }, this.#signal).catch((error: unknown) => {
      const failure = failureOf(error);
      if (failure.kind !== 'sudoRefused') throw error;
      throw new FailureError({
        ...failure,
        nextStep: 'A reboot needs root. Allow sudo, or put the host into maintenance and have it rebooted.',
      });
    });
    const members = await this.#members();
    for (const { clusterId, nodeId, name: node } of members) {
      const status = this.#parts.nodes.status(clusterId);
      const cluster = status.cluster.name;
      if (members.some((other) => other.clusterId === clusterId && other.nodeId !== nodeId))
        throw new FailureError({
          kind: 'refused',
          message: `Several nodes of ${cluster} are on the same machine as ${this.name}, and would go down together.`,
          nextStep: 'Move all but one of them to other machines.',
          remedies: [{ kind: 'moveNode', cluster, node }],
        });
      if (status.members.find((one) => one.nodeId === nodeId)?.service?.state === 'stopped')
        throw new FailureError({
          kind: 'nodeNotRunning',
          message: `${node} of ${cluster} is stopped, so Synod would be unable to verify that it works after a reboot of ${this.name}.`,
          nextStep: 'Start the node first.',
          remedies: [{ kind: 'startNode', cluster, node }],
        });
    }
  }

  async locks(): Promise<MaintenanceLocks> {
    return new MaintenanceLocks(this.#parts, await this.#members());
  }

  async run(command: string, timeoutMs: number): Promise<void> {
    const call = await this.#asRoot();
    await this.#parts.port.run(runCommand, command, { ...call, limits: { timeoutMs } }).catch((error: unknown) => {
      if (this.#signal.aborted) throw error;
      const failure = failureOf(error);
      const [what, nextStep] =
        failure.exitCode === null
          ? [
              `It is unknown whether the command on ${this.name} finished. ${failure.message}`,
              'Check whether it is still running there.',
            ]
          : [`The command exited with code ${failure.exitCode} on ${this.name}.`, 'Fix the cause.'];
      const message = `${what} The host was not rebooted, and stays in maintenance.`;
      throw new FailureError({
        ...failure,
        command,
        message,
        nextStep,
        remedies: [{ kind: 'endMaintenance', host: this.name }],
      });
    });
  }

  async reboot(bootId: string): Promise<void> {
    await this.#parts.port.run(rebootOnce, bootId, await this.#asRoot()).catch((error: unknown) => {
      // The reboot may end the connection or signal the command. The boot id tells whether it happened.
      const { kind, exitCode } = failureOf(error);
      const isCutShort =
        kind === 'outcomeUnknown' || (kind === 'commandFailed' && (exitCode === null || exitCode > 128));
      if (!isCutShort) throw error;
    });
  }

  /** Connects first, so that a failure to log in is not taken for one of the command. */
  async #asRoot() {
    const call = { login: { hostId: this.hostId, asRoot: true }, signal: this.#signal };
    await this.#parts.port.connect(call.login, call.signal);
    return call;
  }

  async startNodes(): Promise<void> {
    const { nodes, agents } = this.#parts;
    const sinceUnixMs = nodes.clock();
    for (const { clusterId, hostId, nodeId } of await this.#members()) {
      if (!nodes.status(clusterId).members.some((member) => member.nodeId === nodeId)) continue;
      agents.retryNow(hostId);
      const service = await follow(nodes, { clusterId, timeoutMs: AGENT_WITHIN_MS, signal: this.#signal }, (now) => {
        const { observation } = memberOf(now, nodeId);
        return observation && observation.observedAtUnixMs > sinceUnixMs ? observation.service : null;
      });
      if (service?.state !== 'stopped' && service?.state !== 'failed') continue;
      await agents.call(hostId, 'start', { nodeId }).catch((error: unknown) => {
        // A long log takes its time. The wait for the node to catch up decides.
        if (failureOf(error).kind !== 'timeout') throw error;
      });
    }
  }

  /** Includes the nodes of other logins on the same machine. */
  async #members(): Promise<StoredMember[]> {
    const { store, hosts } = this.#parts;
    const { facts, place } = hosts.get(this.hostId);
    const hostIds = [this.hostId];
    for (const other of store.listHosts()) {
      if (other.hostId === this.hostId || !facts || !other.facts || !isSameInstallation(facts, other.facts)) continue;
      const seen = await this.identify(other.hostId).catch(() => null);
      if (seen === null || seen.bootId === place?.bootId) hostIds.push(other.hostId);
    }
    return hostIds.flatMap((hostId) => store.listMembersOnHost(hostId));
  }
}
