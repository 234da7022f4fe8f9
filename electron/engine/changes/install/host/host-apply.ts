/**
 * Applies the plan for one node on one host: inspects, plans, executes the steps phase by phase, and inspects again.
 * Used both to install and to remove a node. If the connection breaks, reconnects and plans the remaining steps again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { pluralize, formatBytes } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { agentTarget } from '../../../hosts/agents/agents.ts';
import { type HostCallOptions, loginForInstallMode } from '../../../hosts/port/host-port.ts';
import type { SudoLogin } from '../../../hosts/port/with-sudo.ts';
import { isConnectionBroken } from '../../../hosts/ssh/basics/ssh-error.ts';
import type { CommandLog } from '../../../state/audit/command-log.ts';
import { consoleIdOf } from '../../../state/audit/this-console.ts';
import { asFailureBeforeChanges, FailureError, type FailureFacts } from '../../../state/failures/failure.ts';
import { asNextStep, seeLogAdvice } from '../../../state/failures/pure/advice.ts';
import type {
  OperationRun,
  OperationStepName,
  StepProgressReporter,
  OperationStepResult,
} from '../../../state/operations/operations.ts';
import { createTransferReporter } from '../../../state/operations/transfer.ts';
import { requestServiceState, describeService } from '../../actions/node-service.ts';
import { isOnlyNodeOnHost, leftoverPaths } from '../plan/gone.ts';
import { type HostStep, MIN_FILE_NEWER_GAP_SECONDS, targetOfStep } from '../plan/host-plan.ts';
import { abbreviateHomePath } from '../plan/obstacles.ts';
import { removalPhases, type HostPhase, installPhases } from '../plan/resources.ts';
import { undoStepsFor } from '../plan/undo.ts';
import { waitForAgentReady } from './agent-ready.ts';
import type { ApplyContext } from './context.ts';
import type { DesiredHost } from './desired-host.ts';
import type { LockFence } from './lock-fence.ts';
import { type InspectedHost, inspectHost, replanHost, cacheHostFileDigest } from './inspect-host.ts';
import { scriptFailure } from './script-failure.ts';
import { applyHostSteps, isScriptedStep } from './step-script.ts';

/** How often to plan again after a broken connection. */
const TRIES = 3;

/** Names of the operation's steps on one host. */
export function hostStepTitlesOf(intent: DesiredHost['intent'], place: 'home' | 'system'): string[] {
  if (intent === 'gone') return ['Connect', ...removalPhases, 'Verify'];
  const phases = installPhases.filter((phase) => place === 'system' || phase !== 'System user');
  return ['Connect', 'Check host', ...phases, 'Verify'];
}

export function stepNameOnHost(host: { hostId: string; name: string }, step: string): OperationStepName {
  return { hostId: host.hostId, host: host.name, step };
}

/** The operation that this belongs to. */
export interface HostApplierContext {
  readonly run: OperationRun;
  readonly log: CommandLog;
  readonly fence: (place: HostPaths) => LockFence;
  /** The operation has changed something before. */
  readonly isMidway?: boolean;
}

export class HostApplier {
  readonly #deps: ApplyContext;
  readonly #run: OperationRun;
  readonly #at: HostApplierContext;
  #desired: DesiredHost;
  #inspected: InspectedHost | null = null;
  /** The host before the first change. */
  #before: InspectedHost | null = null;
  #changed = 0;

  constructor(deps: ApplyContext, desired: DesiredHost, at: HostApplierContext) {
    this.#deps = deps;
    this.#desired = desired;
    this.#run = at.run;
    this.#at = at;
  }

  get desired(): DesiredHost {
    return this.#desired;
  }

  /** The latest inspection of the host, with its plan. Throws Error before the first inspection. */
  get inspected(): InspectedHost {
    if (this.#inspected === null) throw new Error('the host was not looked at yet');
    return this.#inspected;
  }

  /** True if the node is not running but should be. */
  get mustStart(): boolean {
    return this.inspected.steps.some(
      (step) => step.resource.kind === 'service' && step.change === 'start' && !step.onlySupervises,
    );
  }

  /** True if the node is running with files that will change. */
  get mustRestart(): boolean {
    return this.inspected.steps.some((step) => step.resource.kind === 'service' && step.change === 'restart');
  }

  /** Connects and plans without changing anything. Throws FailureError, also for obstacles. */
  async check(): Promise<void> {
    const { host } = this.#desired;
    await this.#step('Connect', async () => {
      await this.#deps.port.connect({ hostId: host.hostId, asRoot: false }, this.#run.signal);
      if (this.#desired.intent === 'gone') await this.#inspect();
      return { state: 'succeeded', detail: `${host.user}@${host.address}` };
    });
    if (this.#desired.intent === 'gone') return;
    await this.#step('Check host', async () => {
      const { gathered, steps } = await this.#inspect();
      const changes = steps.length === 0 ? 'nothing to do' : pluralize(steps.length, 'change');
      return { state: 'succeeded', detail: `${gathered.facts.os}, ${gathered.facts.architecture}; ${changes}` };
    });
  }

  async #inspect(): Promise<InspectedHost> {
    const gathered = this.#inspected?.gathered;
    this.#inspected = await inspectHost(this.#deps, this.#desired, { gathered, signal: this.#run.signal });
    const { obstacle } = this.#inspected;
    if (obstacle === null) return this.#inspected;
    const isMidway = this.#at.isMidway || this.#before !== null || this.#changed > 0;
    throw new FailureError(isMidway ? obstacle : asFailureBeforeChanges(obstacle));
  }

  /** Replans without inspecting the host again: with newly created keys, or for a node that must not start. */
  async planWith(change: Partial<Pick<DesiredHost, 'keys' | 'staysStopped'>>): Promise<void> {
    this.#desired = { ...this.#desired, ...change };
    this.#inspected = await replanHost(this.#deps, this.#desired, this.inspected);
  }

  /** The next check of the host plans for this desired state. */
  aimAt(desired: DesiredHost): void {
    this.#desired = desired;
  }

  /** Gathers the host's facts again, because the node's ports may have become free. */
  async recheck(): Promise<void> {
    const gathered = await this.#deps.port.gather(this.#desired.host.hostId, this.#run.signal, { again: true });
    this.#inspected = { ...this.inspected, gathered };
    await this.#inspect();
  }

  /** Executes the steps up to the last upload, but changes no file that the node uses. Throws FailureError. */
  async upload(): Promise<void> {
    await this.#step('Upload', async (report) => {
      const steps = this.inspected.steps.filter(({ resource }) =>
        ['user', 'folder', 'shipped'].includes(resource.kind),
      );
      await this.#carryOut(steps, report);
      return { state: steps.length > 0 ? 'succeeded' : 'unchanged', detail: 'the programs and data are present' };
    });
  }

  /** Stops the node without an agent, and plans again. A reboot does not start it before `put`. Throws FailureError. */
  async stop(): Promise<void> {
    const { host, member } = this.#desired;
    await this.#run.step({ ...stepNameOnHost(host, 'Stop node'), verb: 'stop' }, async () => {
      const { nodeId } = member;
      const { unit } = this.inspected.place.node(nodeId);
      const resource = { phase: 'Stop node', kind: 'noService', nodeId, unit } as const;
      await this.#script([{ resource, change: 'stop', diff: null, why: '' }]);
      await this.recheck();
      return { state: 'succeeded', detail: `${member.name} is stopped` };
    });
  }

  /** Starts the node with the files that it has. Needs no inspection. Throws FailureError. */
  async startAsItIs(): Promise<void> {
    await this.#startingStep('Start node', async () => {
      await this.wakeAgent();
      return this.ask('start');
    });
  }

  /** Executes all steps except the start. Throws FailureError. Completed steps are kept. */
  async put(): Promise<void> {
    this.#before = this.inspected;
    // Wait until new files will count as newer than the node's process. Otherwise, after an interruption, the next run
    // would not see that the node still needs a restart.
    const { ageSeconds = Number.POSITIVE_INFINITY } =
      this.inspected.observed.services.get(this.#desired.member.nodeId) ?? {};
    const waitMs = (MIN_FILE_NEWER_GAP_SECONDS - Math.max(0, ageSeconds)) * 1000;
    if (this.mustRestart && waitMs > 0) await sleep(waitMs, undefined, { signal: this.#run.signal });
    for (const phase of installPhases) if (this.#hasPhase(phase)) await this.#phase(phase);
  }

  #hasPhase(phase: HostPhase): boolean {
    return phase !== 'Start node' && (phase !== 'System user' || this.#desired.cluster.place === 'system');
  }

  /** Removes the node from the host. `beforePhase` is called before each phase. Throws FailureError. */
  async remove(beforePhase?: (phase: (typeof removalPhases)[number]) => void): Promise<void> {
    for (const phase of removalPhases) {
      beforePhase?.(phase);
      if (phase === 'Remove programs') {
        // Another cluster may have started to use the same files.
        const { gone, observed } = await this.#inspect();
        // The agent runs from files that are removed here.
        if (isOnlyNodeOnHost(gone, observed)) await this.#deps.agents.detach(this.#desired.host.hostId);
      }
      await this.#phase(phase);
    }
  }

  async #phase(phase: HostPhase): Promise<void> {
    await this.#step(phase, async (report) => {
      const all = this.inspected.resources.filter((resource) => resource.phase === phase);
      const before = this.#changed;
      await this.#resuming(phase, (steps) => this.#carryOut(steps, report));
      const changed = this.#changed - before;
      return { state: changed > 0 ? 'succeeded' : 'unchanged', detail: this.#sayPhase(phase, changed, all.length) };
    });
  }

  #sayPhase(phase: HostPhase, changed: number, all: number): string {
    const { resources, gathered } = this.inspected;
    const shipped = resources.findLast((resource) => resource.phase === phase && resource.kind === 'shipped');
    if (shipped?.kind === 'shipped')
      return `${abbreviateHomePath(shipped.path, gathered.facts.home)}, ${formatBytes(shipped.bytes)}`;
    return changed === 0 ? 'nothing to do' : `${changed} changed, ${all} checked`;
  }

  /** Executes a phase's steps. If the connection breaks, inspects the host again and runs the remaining steps. */
  async #resuming(phase: HostPhase, work: (steps: readonly HostStep[]) => Promise<void>): Promise<void> {
    for (let tried = 1; ; tried++) {
      try {
        await work(this.inspected.steps.filter((step) => step.resource.phase === phase));
        return;
      } catch (error) {
        if (tried === TRIES || !isConnectionBroken(error) || this.#run.signal.aborted) throw error;
        await this.#inspect();
      }
    }
  }

  async #carryOut(steps: readonly HostStep[], report: StepProgressReporter): Promise<void> {
    for (let at = 0; at < steps.length;) {
      const step = steps[at];
      if (step === undefined) return;
      if (step.resource.kind === 'shipped') {
        await this.#ship(step, report);
        at++;
        continue;
      }
      const length = steps.slice(at).findIndex((one) => !isScriptedStep(one));
      const batch = steps.slice(at, length === -1 ? undefined : at + length);
      await this.#script(batch);
      at += batch.length;
    }
  }

  #call(what: string): HostCallOptions & { signal: AbortSignal } {
    const { cluster, host } = this.#desired;
    return { login: loginForInstallMode(cluster, host), signal: this.#run.signal, log: this.#at.log, what };
  }

  async #script(steps: readonly HostStep[]): Promise<void> {
    const { place, gathered } = this.inspected;
    const { runDir } = place.node(this.#desired.member.nodeId);
    const at = { place: place.name, runDir, fence: this.#at.fence(place), sudo: await this.#sudoFor(steps) };
    const what = steps
      .map((step) => `${step.change} ${abbreviateHomePath(targetOfStep(step), gathered.facts.home)}`)
      .join('; ');
    try {
      await this.#deps.port.run(applyHostSteps, { ...at, steps }, this.#call(what));
      this.#changed += steps.length;
    } catch (error) {
      throw scriptFailure(error, {
        host: this.#desired.host.name,
        what: steps.map(targetOfStep).slice(0, 5).join(', '),
      });
    }
  }

  /** A removal goes on without the password. Lingering then stays enabled, and the comparison afterwards says so. */
  async #sudoFor(steps: readonly HostStep[]): Promise<SudoLogin> {
    if (!steps.some(({ resource }) => 'needsPassword' in resource)) return undefined;
    const found = this.#deps.privileges.elevation(this.#desired.host.hostId, this.#run.signal);
    return this.#desired.intent === 'gone' ? found.catch(() => undefined) : found;
  }

  async #ship({ resource }: HostStep, report: StepProgressReporter): Promise<void> {
    if (resource.kind !== 'shipped') return;
    const { identity } = await this.#deps.uploader.ship(this.#deps.port, resource, {
      ...this.#call(`upload ${resource.source} to ${resource.path}`),
      host: this.#desired.host.name,
      architecture: this.inspected.gathered.facts.architecture,
      seedPath: resource.source === 'seed' ? this.#deps.seeds.fileFor(this.#desired) : null,
      consoleId: consoleIdOf(this.#deps.store),
      onProgress: createTransferReporter(report),
    });
    const { path, digest } = resource;
    if (identity) cacheHostFileDigest(this.#deps.store, this.#desired.host.hostId, { path, identity, digest });
    this.#changed++;
  }

  /** Starts the agent, if its programs were missing before. */
  async wakeAgent(): Promise<void> {
    const { cluster, host } = this.#desired;
    if (this.#deps.agents.stateOf(host.hostId)?.kind === 'ready') return;
    this.#deps.agents.attach(agentTarget(host, cluster));
    await waitForAgentReady(this.#deps.agents, host, this.#run.signal);
  }

  /** Starts or restarts the node as planned. Call `put` before. Throws FailureError. */
  async start(): Promise<void> {
    await this.#startingStep('Start node', async () => {
      const { cluster, member, host, staysStopped } = this.#desired;
      if (staysStopped) return { state: 'skipped', detail: `${member.name} was already stopped and stays stopped` };
      const step = this.inspected.steps.find((one) => one.resource.kind === 'service');
      this.#deps.agents.attach(agentTarget(host, cluster));
      if (!step) return { state: 'unchanged', detail: `${member.name} is running` };
      await waitForAgentReady(this.#deps.agents, host, this.#run.signal);
      const result = await this.ask(step.change === 'restart' ? 'restart' : 'start');
      this.#changed++;
      return result;
    });
  }

  /**
   * Asks the agent to start or restart the node. Call it inside a progress row. Needs no inspection. Throws
   * FailureError, AgentError.
   */
  async ask(call: 'start' | 'restart'): Promise<OperationStepResult> {
    const { cluster, member, host } = this.#desired;
    const at = { clusterId: cluster.clusterId, nodeId: member.nodeId, hostId: host.hostId };
    const service = await this.#at.log.record(host.name, `agent: ${call} ${member.nodeId}`, () =>
      requestServiceState(this.#deps.nodes, { ...at, call, wanted: 'running' }, this.#run.signal),
    );
    if (service?.state === 'running')
      return { state: 'succeeded', detail: `${member.name} is ${describeService(service)}` };
    throw this.#failure({
      kind: 'nodeNotRunning',
      message: `${member.name} is not running: ${service === null ? 'its host is not reporting' : (service.reason ?? service.state)}.`,
      ...asNextStep(seeLogAdvice({ cluster: cluster.name, node: member.name }, ', then run this again')),
    });
  }

  /**
   * Restores the previous version links and configuration, and returns how to restart the node with them. null: nothing
   * was replaced. Throws FailureError.
   */
  async goBack(): Promise<(() => Promise<void>) | null> {
    const undo = this.#before === null ? [] : undoStepsFor(this.#before.steps, this.#before.observed);
    if (undo.length === 0) return null;
    await this.#step('Roll back', async () => {
      await this.#script(undo);
      return { state: 'succeeded', detail: `${undo.map(targetOfStep).join(', ')} restored` };
    });
    return () => this.restart();
  }

  /** Restarts the node even if its files have not changed. Throws FailureError. */
  async restart(): Promise<void> {
    await this.#startingStep('Restart node', async () => {
      const { cluster, host } = this.#desired;
      this.#deps.agents.attach(agentTarget(host, cluster));
      await waitForAgentReady(this.#deps.agents, host, this.#run.signal);
      return this.ask('restart');
    });
  }

  /**
   * Inspects the host again. Any difference from the desired state is a failure, even if all steps succeeded. Throws
   * FailureError `notAsWanted`, `residue`.
   */
  async verify(): Promise<void> {
    await this.#step('Verify', async () => {
      if (this.#changed === 0 && this.inspected.steps.length === 0)
        return { state: 'unchanged', detail: 'the host matches the plan' };
      const { steps, gathered, observed, gone } = await this.#inspect();
      const left =
        this.#desired.intent === 'gone' ? leftoverPaths({ ...gone, observed }, observed) : steps.map(targetOfStep);
      const detail = this.#desired.intent === 'gone' ? 'nothing is left' : 'the host matches the plan';
      if (left.length === 0 && steps.length === 0) return { state: 'succeeded', detail };
      const shown = [...new Set([...left, ...steps.map(targetOfStep)])].map((path) =>
        abbreviateHomePath(path, gathered.facts.home),
      );
      throw this.#failure(stateMismatchFailure(this.#desired.intent, shown));
    });
  }

  /** Remains of this node on the host, as text. null: the host cannot be examined. */
  async left(): Promise<string[] | null> {
    try {
      const { gone, observed, gathered } = await inspectHost(this.#deps, this.#desired, { signal: this.#run.signal });
      return leftoverPaths(gone, observed).map((path) => abbreviateHomePath(path, gathered.facts.home));
    } catch {
      return null;
    }
  }

  #step(
    step: string,
    action: (report: StepProgressReporter) => Promise<OperationStepResult>,
  ): Promise<OperationStepResult> {
    return this.#run.step(stepNameOnHost(this.#desired.host, step), action);
  }

  #startingStep(step: string, action: () => Promise<OperationStepResult>): Promise<OperationStepResult> {
    return this.#run.step({ ...stepNameOnHost(this.#desired.host, step), verb: 'start' }, action);
  }

  #failure(facts: FailureFacts): FailureError {
    return new FailureError({ ...facts, host: this.#desired.host.name });
  }
}

/** `shown`: what still differs after all steps. */
function stateMismatchFailure(intent: DesiredHost['intent'], shown: readonly string[]): FailureFacts {
  if (intent === 'gone')
    return {
      kind: 'residue',
      message: `Some items were not removed: ${shown.slice(0, 20).join(', ')}.`,
      nextStep: 'Check these items, and remove them if nothing else needs them.',
    };
  return {
    kind: 'notAsWanted',
    message: `All steps succeeded, but these items still differ from the plan: ${shown.join(', ')}.`,
    nextStep:
      'Check whether something else changes them, such as a configuration management tool, then run this again.',
  };
}
