/** What a reboot does on a host. */
import type { AgentPool } from '../../../hosts/agents/agents.ts';
import type { HostAccess } from '../../../hosts/port/host-port.ts';
import { ignoreScriptOutput, type HostShellScript } from '../../../hosts/port/script.ts';
import type { HostRegistry } from '../../../hosts/registry/hosts.ts';
import { sh } from '../../../hosts/ssh/basics/shell-command.ts';
import { memberById } from '../../../monitoring/status/cluster-status.ts';
import { maintenanceOf } from '../../../monitoring/status/maintenance.ts';
import { type MachineIdentity, isSameOsInstallation } from '../../../state/computer/identity.ts';
import { replacementAtStart } from '../../../monitoring/status/pair-status.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { waitForStatus, memberOf } from '../../runner/follow.ts';
import { adoptRemedyFor, type HostNodes, nodesOnHost, describeHostNodes, type UnlistedNode } from './host-nodes.ts';
import { type MaintenanceLockDeps, MaintenanceLocks } from './maintenance-locks.ts';
import type { RebootDeps, RebootTarget } from './reboot.ts';
import { isUnlistedNodeDown, startUnlistedNode } from './unlisted-node.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import { localMachineIdentity } from '../../../state/computer/identity.ts';

/**
 * Runs the operator's command. Its output goes to an unlinked temporary file, so that a lost connection does not kill
 * an upgrade with SIGPIPE.
 */
export const runOperatorCommand: HostShellScript<string> = {
  name: 'runCommand',
  effect: 'changes',
  shell: (command) => sh`output=$(mktemp) && exec 3>"$output" 4<"$output" && rm "$output" || exit
(eval ${command}) </dev/null >&3 2>&3 3>&- 4<&-
status=$?
tail -c 4000 <&4 >&2
exit $status
`,
  read: ignoreScriptOutput,
};

/** Reboots the host if it still has this boot id, so it can be repeated. */
export const rebootOnce: HostShellScript<string> = {
  name: 'reboot',
  effect: 'changes',
  shell: (bootId) => ({
    command: sh`[ "$(cat /proc/sys/kernel/random/boot_id)" != ${bootId} ] || PATH=$PATH:/usr/sbin:/sbin reboot`,
  }),
  read: ignoreScriptOutput,
};

export interface RebootTargetDeps extends MaintenanceLockDeps {
  readonly hosts: HostRegistry;
  readonly port: HostAccess;
  readonly agents: AgentPool;
}

const AGENT_WITHIN_MS = 60_000;

export class SshRebootTarget implements RebootTarget {
  readonly hostId: string;
  readonly name: string;
  readonly isOfLab: boolean;
  readonly #deps: RebootTargetDeps;
  readonly #signal: AbortSignal;

  constructor(deps: RebootTargetDeps, hostId: string, signal: AbortSignal) {
    const { name, origin } = deps.hosts.get(hostId);
    this.hostId = hostId;
    this.name = name;
    this.isOfLab = origin === 'lab';
    this.#deps = deps;
    this.#signal = signal;
  }

  get isInMaintenance(): boolean {
    const { store, nodes } = this.#deps;
    return store
      .listMembersOnHost(this.hostId)
      .some(({ clusterId }) => maintenanceOf(nodes.status(clusterId))?.hostId === this.hostId);
  }

  async remarks(): Promise<string[]> {
    return describeHostNodes(await nodesOnHost(this.#deps, this.hostId, this.#signal));
  }

  async identify(hostId = this.hostId): Promise<MachineIdentity> {
    const { place, facts } = await this.#deps.port.gather(hostId, this.#signal, { again: true });
    return { bootId: place.bootId, machineId: place.machineId, hostname: facts.hostname };
  }

  async check(): Promise<void> {
    await this.#deps.port.connect({ hostId: this.hostId, asRoot: true }, this.#signal).catch((error: unknown) => {
      const failure = failureOf(error);
      if (failure.kind !== 'sudoRefused') throw error;
      throw new FailureError({
        ...failure,
        nextStep: 'A reboot needs root. Allow sudo, or put the host into maintenance and have it rebooted.',
      });
    });
    const { members, unlisted } = await this.#nodes();
    await Promise.all(unlisted.map((node) => this.#refuseDown(node)));
    for (const { clusterId, nodeId, name: node } of members) {
      const status = this.#deps.nodes.status(clusterId);
      const cluster = status.cluster.name;
      if (members.some((other) => other.clusterId === clusterId && other.nodeId !== nodeId))
        throw new FailureError({
          kind: 'refused',
          message: `Several nodes of ${cluster} are on the same machine as ${this.name}, and would go down together.`,
          nextStep: 'Move all but one of them to other machines.',
          remedies: [{ kind: 'moveNode', cluster, node }],
        });
      if (memberById(status, nodeId)?.service?.state === 'stopped')
        throw new FailureError({
          kind: 'nodeNotRunning',
          message: `${node} of ${cluster} is stopped, so Synod would be unable to verify that it works after a reboot of ${this.name}.`,
          nextStep: 'Start the node first.',
          remedies: [{ kind: 'startNode', cluster, node }],
        });
    }
  }

  /** Refuses an unlisted node that is down: after the reboot, it would look like a node that must be restarted. */
  async #refuseDown(node: UnlistedNode): Promise<void> {
    if (!(await isUnlistedNodeDown(this.#deps.agents, node))) return;
    throw new FailureError({
      kind: 'nodeNotRunning',
      message: `${node.title} is not running, so Synod would be unable to verify that it works after a reboot of ${this.name}.`,
      nextStep:
        'Adopt its cluster, and start or remove the node. Or put the host into maintenance and reboot it manually.',
      remedies: [adoptRemedyFor(node)],
    });
  }

  async locks(): Promise<MaintenanceLocks> {
    return new MaintenanceLocks(this.#deps, await this.#nodes());
  }

  async run(command: string, timeoutMs: number): Promise<void> {
    const call = await this.#asRoot();
    await this.#deps.port
      .run(runOperatorCommand, command, { ...call, limits: { timeoutMs } })
      .catch((error: unknown) => {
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
    await this.#deps.port.run(rebootOnce, bootId, await this.#asRoot()).catch((error: unknown) => {
      // The reboot may end the connection or signal the command. The boot id tells whether it happened.
      const { kind, exitCode } = failureOf(error);
      const isCutShort =
        kind === 'outcomeUnknown' || (kind === 'commandFailed' && (exitCode === null || exitCode > 128));
      if (!isCutShort) throw error;
    });
  }

  /** Connects first, so that a login failure is not mistaken for a failure of the command. */
  async #asRoot() {
    const call = { login: { hostId: this.hostId, asRoot: true }, signal: this.#signal };
    await this.#deps.port.connect(call.login, call.signal);
    return call;
  }

  async startNodes(): Promise<void> {
    const { nodes, agents } = this.#deps;
    const sinceUnixMs = nodes.clock();
    const { members, unlisted } = await this.#nodes();
    for (const node of unlisted) await startUnlistedNode(agents, node).catch(unlessSlow);
    for (const { clusterId, hostId, nodeId } of members) {
      if (!nodes.status(clusterId).members.some((member) => member.nodeId === nodeId)) continue;
      agents.retryNow(hostId);
      const service = await waitForStatus(
        nodes,
        { clusterId, timeoutMs: AGENT_WITHIN_MS, signal: this.#signal },
        (now) => {
          const { observation } = memberOf(now, nodeId);
          return observation && observation.observedAtUnixMs > sinceUnixMs ? observation.service : null;
        },
      );
      if (service?.state !== 'stopped' && service?.state !== 'failed') continue;
      const replacement = replacementAtStart(nodes.status(clusterId));
      await agents.call(hostId, 'start', { nodeId, ...(replacement && { replacement }) }).catch(unlessSlow);
    }
  }

  /** Includes the nodes of other logins on the same machine. Throws FailureError if this host cannot be asked. */
  async #nodes(): Promise<Pick<HostNodes, 'members' | 'unlisted'>> {
    const { store, hosts } = this.#deps;
    const { facts, place } = hosts.get(this.hostId);
    const hostIds = [this.hostId];
    for (const other of store.listHosts()) {
      if (other.hostId === this.hostId || !facts || !other.facts || !isSameOsInstallation(facts, other.facts)) continue;
      const seen = await this.identify(other.hostId).catch(() => null);
      if (seen === null || seen.bootId === place?.bootId) hostIds.push(other.hostId);
    }
    const found = await Promise.all(hostIds.map((hostId) => nodesOnHost(this.#deps, hostId, this.#signal)));
    if (found[0]?.unasked) throw found[0].unasked;
    const members = found.flatMap((one) => one.members);
    // Every user on the machine sees the nodes that are installed in `system` mode.
    const unlisted = new Map(
      found
        .flatMap((one) => one.unlisted)
        .toReversed()
        .map((node) => [node.nodeId, node]),
    );
    for (const { nodeId } of members) unlisted.delete(nodeId);
    return { members, unlisted: [...unlisted.values()] };
  }
}

/** Ignores a start timeout, because replaying a long log takes time. The later wait for catch-up detects real failures. */
function unlessSlow(error: unknown): void {
  if (failureOf(error).kind !== 'timeout') throw error;
}

const REBOOT_POLL_MS = 1000;

/** What a reboot needs besides the context of all changes. */
export function sshRebootParts(deps: RebootTargetDeps): Pick<RebootDeps, 'hostOf' | 'ownIdentity' | 'pause'> {
  return {
    hostOf: (hostId, signal = new AbortController().signal) => new SshRebootTarget(deps, hostId, signal),
    ownIdentity: localMachineIdentity,
    pause: (signal) => sleep(REBOOT_POLL_MS, undefined, { signal }),
  };
}
