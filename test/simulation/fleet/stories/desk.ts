/** One operator's console in a story. Hosts are known by their numbers, from 1. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ChangeRequest, previewChange, runChange } from '../../../../electron/contract/change-kinds.ts';
import type { MembershipChange } from '../../../../electron/contract/changes/members.ts';
import type { RestoreSource } from '../../../../electron/contract/changes/restore.ts';
import type { CertificateRotationRequest } from '../../../../electron/contract/model/certificates.ts';
import type { ClusterView, NodeView, Operation } from '../../../../electron/contract/model/model.ts';
import { until } from '../../../fixtures/until.ts';
import { type AcceptedRisk, RECOVERY_LOSSES, UNSEEN_COMMIT, yes } from '../accepting.ts';
import { type Calls, ConsoleKilled, SimulatedConsole } from '../console.ts';
import { CLUSTER, type World } from '../world.ts';

type Begun = Promise<{ readonly operationId: string }>;

/** Hosts have reported by then, or are known to be away. */
const REPORTED_MS = 4000;

export class Desk {
  clusterId = '';
  /** They go to the console that runs at the time. */
  readonly calls = this.#callsBelow([]) as Calls;
  readonly stateDir: string;
  readonly #name: string;
  readonly #world: World;
  readonly #hostIds = new Map<number, string>();
  #console: SimulatedConsole;
  #onStep: ((step: string) => void) | null = null;

  constructor(name: string, world: World) {
    this.#name = name;
    this.#world = world;
    this.stateDir = join(world.folder, name);
    this.#console = this.#start(1);
  }

  get fleet() {
    return this.#console.fleet;
  }

  close(): void {
    this.#console.kill();
  }

  /** As when the program exits. Returns what the engine still did afterwards. */
  closeGracefully(): Promise<string[]> {
    return this.#console.close();
  }

  /** For work of several calls that must end with the console, such as following a stream. */
  use<T>(work: (calls: Calls) => Promise<T>): Promise<T> {
    return this.#console.use(work);
  }

  async reopen(release = 1, { waits = true } = {}): Promise<void> {
    this.close();
    this.#console = this.#start(release);
    if (waits) await sleep(REPORTED_MS);
  }

  async addHosts(numbers: readonly number[], prefix = 'host'): Promise<void> {
    for (const number of numbers) {
      const login = { ...this.#world.loginOf(`host-${number}`), name: `${prefix}-${number}` };
      this.#hostIds.set(number, (await this.calls.hosts.add(login)).hostId);
    }
  }

  hostId(number: number): string {
    return this.#hostIds.get(number) ?? assert.fail(`${this.#name} has no host ${number}`);
  }

  /** The first one in which it holds. */
  view(holds: (cluster: ClusterView) => boolean = () => true): Promise<ClusterView> {
    return until(holds.toString(), async () => {
      const found = (await this.calls.fleet.get()).clusters.find(({ clusterId }) => clusterId === this.clusterId);
      assert(found && holds(found), JSON.stringify([found?.health, found?.unfinished]));
      return found;
    });
  }

  whole(): Promise<ClusterView> {
    return this.view(({ health, unfinished }) => health.level === 'ok' && unfinished.length === 0);
  }

  async nodeOn(number: number): Promise<NodeView> {
    const { nodes } = await this.view();
    return nodes.find(({ hostId }) => hostId === this.hostId(number)) ?? assert.fail(`no node on host ${number}`);
  }

  async ended(begun: Begun): Promise<Operation> {
    return this.#console.follow((await begun).operationId);
  }

  async done(begun: Begun): Promise<Operation> {
    const operation = await this.ended(begun);
    assert.equal(operation.state, 'succeeded', JSON.stringify(operation.failure));
    return operation;
  }

  async failure(begun: Begun): Promise<Operation['failure']> {
    const { state, failure, outcome } = await this.ended(begun);
    assert.equal(state, 'failed', outcome ?? state);
    return failure;
  }

  /** Resolves when the first row of this name has begun. */
  async reaches(step: string, begun: Begun): Promise<void> {
    const { operationId } = await begun;
    for (; ; await sleep(5)) {
      const { steps, endedAtUnixMs, failure } = await this.calls.operations.get({ operationId });
      assert.equal(endedAtUnixMs, null, `it has ended before "${step}": ${failure?.message}`);
      if (steps.some((row) => row.step === step && row.state !== 'pending')) return;
    }
  }

  /** The next console runs afterwards. */
  async killedAt(step: string, begun: Begun): Promise<void> {
    await this.reaches(step, begun);
    await this.reopen();
  }

  /** Like `killedAt`, just before the step of a plan whose title begins like this. */
  async killedBefore(title: string, begun: Begun): Promise<void> {
    this.#onStep = (step) => step.includes(`: ${title}`) && this.close();
    await assert.rejects(this.done(begun), ConsoleKilled);
    this.#onStep = null;
    await this.reopen();
  }

  preview<Request extends ChangeRequest>(request: Request) {
    return previewChange(this.calls, request);
  }

  /** Accepts what `--yes` accepts, the deletion of the usual cluster, and the `others`. */
  run<Request extends ChangeRequest>(request: Request, ...others: readonly AcceptedRisk[]) {
    return runChange(this.calls, request, { accepted: { risks: [...yes(CLUSTER), ...others] } });
  }

  plan() {
    return this.preview({ kind: 'clusterApply', cluster: this.clusterId });
  }

  apply(plan: string | null = null, ...others: readonly AcceptedRisk[]): Begun {
    return this.run({ kind: 'clusterApply', cluster: CLUSTER, plan }, ...others);
  }

  restart(): Begun {
    return this.run({ kind: 'clusterRestart', clusterId: this.clusterId });
  }

  abandon(): Begun {
    return this.run({ kind: 'abandon', clusterId: this.clusterId });
  }

  destroy(name = CLUSTER): Begun {
    return this.run({ kind: 'clusterDestroy', clusterId: this.clusterId }, ...yes(name));
  }

  async act(kind: 'nodeStart' | 'nodeStop' | 'nodeKill', host: number): Begun {
    return this.run({ kind, clusterId: this.clusterId, nodeId: (await this.nodeOn(host)).nodeId });
  }

  /** `finish` accepts the lockout, as on the command line. */
  rotate(order: Partial<CertificateRotationRequest> = {}): Begun {
    const request = { kind: 'certificatesRotate', clusterId: this.clusterId, authority: false, ...order } as const;
    return order.finish ? this.run(request, { kind: 'lockout' }) : this.run(request);
  }

  /** `names`: the nodes whose data is deleted. */
  changeMembers(change: MembershipChange, ...names: readonly string[]): Begun {
    return this.run({ kind: 'membersChange', change }, ...yes(...names));
  }

  restore(source: RestoreSource): Begun {
    return this.run({ kind: 'clusterRestore', clusterId: this.clusterId, source });
  }

  previewRecovery(without: string[] = []) {
    return this.preview({ kind: 'clusterRecover', clusterId: this.clusterId, without });
  }

  /** With the survivors of the preview. `acceptUnseen`: accepts only the loss of `UNSEEN_COMMIT`. */
  async recover({ acceptLoss = false, acceptUnseen = false, without = [] as string[] } = {}): Begun {
    const { refusals, nodes, consent } = await this.previewRecovery(without);
    assert.deepEqual(refusals, []);
    const survivors = nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId);
    const losses = acceptLoss ? RECOVERY_LOSSES : acceptUnseen ? [UNSEEN_COMMIT] : [];
    const accepted = { risks: [...yes(CLUSTER), ...losses], consent };
    return runChange(
      this.calls,
      { kind: 'clusterRecover', clusterId: this.clusterId, without, survivors },
      { accepted },
    );
  }

  /** From the record on this host. */
  async adopt(authority: string | null = null, host = 1) {
    const asked = { hostIds: [this.hostId(host)], cluster: null, authority };
    const { digest } = await this.calls.clusters.previewAdoption(asked);
    return this.calls.clusters.adopt({ ...asked, digest });
  }

  #start(release: number): SimulatedConsole {
    const world = this.#world;
    const onError = (error: unknown) => world.story.fail('no internal error', JSON.stringify(error));
    const watcher = { onPlanned() {}, onStep: (step: string) => this.#onStep?.(step), onScript() {}, onError };
    return new SimulatedConsole({ name: this.#name, world, watcher, release });
  }

  #callsBelow(path: readonly string[]): unknown {
    const find = (calls: object) => path.reduce((group, name) => Reflect.get(group, name) as object, calls);
    const call = (input: unknown) => this.#console.use((calls) => (find(calls) as (input: unknown) => unknown)(input));
    return new Proxy(call, { get: (_, name: string) => this.#callsBelow([...path, name]) });
  }
}
