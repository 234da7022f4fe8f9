/** Gives orders at consoles, with whatever goes wrong meanwhile: a late answer, a fault, a kill. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ORPCError } from '@orpc/server';
import { type Failure, failureSchema } from '../../../electron/contract/model/model.ts';
import { OPERATION_LOCK_TTL_SECONDS } from '../../../electron/engine/changes/sharing/record/lock-file.ts';
import type { Remedy } from '../../../electron/contract/model/remedies.ts';
import type { Checks } from './checks.ts';
import { type Calls, ConsoleKilled, SimulatedConsole, type Watcher } from './console.ts';
import { type Order, type Seat } from './order.ts';
import { abandon } from './orders.ts';
import type { RecoveryAttempt } from './recovery-checks.ts';
import { CLUSTER, type World } from './world.ts';

const COMMAND_WITHIN_MS = 30 * 60_000;
const SAMPLES_WITHIN_MS = 5000;

/** The n-th step or script of a command, counted from 1. `from`: the step at which the count begins. */
export type Point = { readonly step: number; readonly from?: string } | { readonly script: number };

export interface Mishaps {
  /** Runs while the question is open. */
  readonly beforeAnswer?: () => Promise<void>;
  readonly declinesOutage?: boolean;
  readonly killAt?: Point | undefined;
  /** The chance of a kill at each step that this seed has not interrupted yet. Repetitions thus get ever further. */
  readonly killsAtNewSteps?: number | undefined;
  readonly events?: readonly { readonly at: Point; readonly happen: () => void }[];
}

interface Result {
  readonly state: 'succeeded' | 'refused' | 'declined' | 'failed' | 'killed';
  readonly text: string;
  readonly remedies?: readonly Remedy[] | undefined;
  readonly failureKind?: Failure['kind'];
}

interface UnderWay {
  readonly order: Order;
  readonly mishaps: Mishaps;
  /** Those that have begun. */
  readonly steps: string[];
  scripts: number;
  /** Whether the engine has admitted the command. Until then, another command may overtake it. */
  isAdmitted: boolean;
  readonly ended: Promise<void>;
  readonly recovery: RecoveryAttempt | undefined;
}

/** One person, with one state folder. */
export class Operator {
  readonly name: string;
  /** What the last command has recommended. */
  advice: readonly Remedy[] = [];
  readonly #world: World;
  readonly #checks: Checks;
  /** The commands to which the operator has said yes. */
  readonly #underWay = new Set<UnderWay>();
  #release: number;
  #computers = 1;
  #lostComputerAtMs = Number.NEGATIVE_INFINITY;
  /** Counts the commands that have not ended, also those that still ask. */
  #giving = 0;
  /** Counts the running calls that may write to the hosts' audit log without an order. */
  #auditing = 0;
  #console: SimulatedConsole | null = null;

  constructor(
    name: string,
    { world, checks, release = 1 }: { world: World; checks: Checks; release?: number | undefined },
  ) {
    this.#release = release;
    this.name = name;
    this.#world = world;
    this.#checks = checks;
  }

  /** Starts the console again if it was killed. Throws ConsoleKilled, and what the calls throw. */
  async use<T>(work: (calls: Calls) => T | Promise<T>): Promise<T> {
    return (await this.#open()).use(work);
  }

  /** For a call that may change nothing on the hosts but their audit log. */
  useAudited<T>(work: (calls: Calls) => T | Promise<T>): Promise<T> {
    return this.#audited(() => this.use(work));
  }

  async #audited<T>(work: () => Promise<T>): Promise<T> {
    this.#auditing += 1;
    return await work().finally(() => (this.#auditing -= 1));
  }

  /** The commands that were sent and have not ended. */
  get running(): Pick<UnderWay, 'order' | 'isAdmitted' | 'ended'>[] {
    return [...this.#underWay];
  }

  /** What the console shows. null: none runs. */
  get fleet() {
    return this.#console?.isAlive ? this.#console.fleet : null;
  }

  async knownSequenceOf(clusterId: string): Promise<number> {
    return (await this.#open()).knownSequenceOf(clusterId);
  }

  /** Asks again if another command has restarted the console meanwhile, to upgrade it. */
  async look(): Promise<Seat> {
    const release = this.#release;
    return this.use(seatAt).catch((error: unknown) => {
      if (error instanceof ConsoleKilled && this.#release !== release) return this.look();
      throw error;
    });
  }

  async give(order: Order, mishaps: Mishaps = {}): Promise<Result> {
    const { story, scheduler } = this.#world;
    let hasEnded = false;
    this.#giving += 1;
    scheduler.after(COMMAND_WITHIN_MS, () => hasEnded || story.fail('every command ends', order.title));
    const result = await this.#give(order, mishaps).catch((error: unknown): Result => {
      if (error instanceof ConsoleKilled) return { state: 'killed', text: '' };
      if (!(error instanceof ORPCError) || error.code !== 'FAILED') throw error;
      return { ...this.#failed(failureSchema.parse(error.data), error.cause), state: 'refused' };
    });
    hasEnded = true;
    this.#giving -= 1;
    this.advice = result.remedies ?? [];
    story.tell(`${this.name}:   ${result.state} ${result.text}`.trimEnd());
    story.count(`commands ${result.state}`);
    this.#checks.checkWrites();
    if (result.failureKind !== 'lossNotAccepted' || order.acceptingLoss === undefined) return result;
    return this.give(order.acceptingLoss, { killAt: mishaps.killAt, killsAtNewSteps: mishaps.killsAtNewSteps });
  }

  async addHosts(): Promise<void> {
    for (const name of this.#world.names) await this.use((calls) => calls.hosts.add(this.#world.loginOf(name)));
  }

  /** The next console knows only the hosts. */
  async loseComputer(): Promise<void> {
    this.#world.story.tell(`${this.name}'s computer is lost`);
    this.close();
    this.#computers += 1;
    this.#lostComputerAtMs = this.#world.scheduler.nowMs;
    await this.addHosts();
  }

  /** A lost computer's lock stays on the hosts until it expires. */
  mayMeetLostLock(atMs: number): boolean {
    return atMs - this.#lostComputerAtMs < OPERATION_LOCK_TTL_SECONDS * 1000;
  }

  close(): void {
    this.#watchRecoveries({});
    this.#console?.kill();
  }

  async #give(order: Order, mishaps: Mishaps): Promise<Result> {
    const { story } = this.#world;
    const { release = 0 } = order;
    if (release > this.#release && this.#giving === 1) {
      this.close();
      this.#release = release;
    }
    const console = await this.#open();
    story.tell(`${this.name}: ${order.title}`);
    if (order.offered !== undefined) story.count(`orders of ${order.offered}`);
    const seat = await console.use(seatAt);
    const ask = () => console.use(() => order.preview(seat));
    const preview = await (order.savesSettings ? this.#audited(ask) : ask());
    if (
      order === abandon &&
      preview.refusals?.length &&
      this.#giving === 1 &&
      seat.found?.remedies?.some(({ kind }) => kind === 'abandonChange')
    )
      story.fail(
        'the remedies lead to a serving cluster',
        `the status advises to abandon, but: ${preview.refusals.join(' ')}`,
      );
    if (preview.refusals?.length)
      return { state: 'refused', text: preview.refusals.join(' '), remedies: preview.remedies };
    if (preview.outage && mishaps.declinesOutage) return { state: 'declined', text: 'the outage' };
    await mishaps.beforeAnswer?.();
    if (mishaps.beforeAnswer || preview.outage)
      story.tell(`${this.name}:   yes${preview.outage ? ', to an outage' : ''}`);
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const clusterId = seat.found?.clusterId;
    const recovery = preview.recovery && this.#checks.recoveries.begin(console, clusterId ?? '', preview.recovery);
    const underWay = { order, mishaps, steps: [], scripts: 0, isAdmitted: false, ended, recovery };
    const end = this.#checks.accept(preview, clusterId);
    this.#underWay.add(underWay);
    try {
      const started = await console.use(preview.run);
      underWay.isAdmitted = true;
      if (started === null) return { state: 'succeeded', text: '' };
      const { failure, outcome, remedies } = await console.follow(started.operationId);
      if (recovery && failure?.kind === 'lossNotAccepted') await this.#checks.checkLossRefusal(recovery);
      // The operator hands out no files while the result advises a recovery first.
      if (failure === null && order.renewsClients && !remedies?.some(({ kind }) => kind === 'recoverCluster')) {
        const { tls } = await console.use(({ clusters }) =>
          clusters.access({ clusterId: seat.found?.clusterId ?? '' }),
        );
        if (tls !== null) this.#checks.checkClientFiles(tls);
      }
      return failure === null ? { state: 'succeeded', text: outcome ?? '', remedies } : this.#failed(failure);
    } finally {
      this.#underWay.delete(underWay);
      end();
      resolve();
    }
  }

  #failed({ kind, message, remedies }: Failure, cause?: unknown): Result {
    if (kind === 'internal' || kind === 'badInput')
      this.#world.story.fail('no internal error', cause instanceof Error ? stackOf(cause) : message);
    return { state: 'failed', text: `(${kind}) ${message}`, remedies, failureKind: kind };
  }

  async #open(): Promise<SimulatedConsole> {
    if (this.#console?.isAlive) return this.#console;
    const { story } = this.#world;
    const watcher: Watcher = {
      onPlanned: (step) => story.count(`begun ${step}`, 0),
      onStep: (step) => {
        this.#watchRecoveries({ step });
        this.#reach(step);
      },
      onScript: ({ name, effect, host }) => {
        story.note(`${this.name}:       ${name} on ${host}`);
        const isExpected =
          (name === 'fenceData' && this.#checks.mayFence) || (name === 'changeAuditLog' && this.#auditing > 0);
        if (effect === 'changes' && this.#underWay.size === 0 && !isExpected)
          story.fail('looking changes nothing', `${this.name} ran ${name} on ${host} without an order`);
        this.#watchRecoveries({ script: name, host });
        this.#reach(null);
      },
      onError: (error) => story.fail('no internal error', stackOf(error)),
    };
    const console = new SimulatedConsole({
      name: `${this.name}-${this.#computers}`,
      world: this.#world,
      watcher,
      release: this.#release,
    });
    this.#console = console;
    // Like a command, it waits for the first reports of the hosts.
    for (let waitedMs = 0; waitedMs < SAMPLES_WITHIN_MS; waitedMs += 250) {
      if (await console.use(() => console.hasObserved)) break;
      await sleep(250);
    }
    return console;
  }

  #watchRecoveries(next: Parameters<Checks['recoveries']['watch']>[1]): void {
    for (const { recovery, isAdmitted } of this.#underWay)
      if (recovery && isAdmitted) this.#checks.recoveries.watch(recovery, next);
  }

  /** `step` null: a script is sent. */
  #reach(step: string | null): void {
    const { story, scheduler, random } = this.#world;
    if (step !== null) story.note(`${this.name}:     ${step}`);
    if (step !== null) story.count(`begun ${step}`);
    for (const underWay of this.#underWay) {
      if (step === null) underWay.scripts += 1;
      else underWay.steps.push(step);
      const isAt = (point: Point) => 'script' in point === (step === null) && isLast(point, underWay);
      const { killAt, killsAtNewSteps = 0, events = [] } = underWay.mishaps;
      for (const { at, happen } of events) if (isAt(at)) scheduler.after(0, happen);
      const isNew = step !== null && story.seen[`interrupted ${step}`] === undefined;
      if (!(killAt && isAt(killAt)) && !(isNew && random.chance(killsAtNewSteps))) continue;
      if (step !== null && random.chance(0.7)) this.#kill(underWay);
      else scheduler.after(random.gap(step === null ? 5 : 300), () => this.#kill(underWay));
    }
  }

  #kill(underWay: UnderWay): void {
    if (!this.#underWay.has(underWay) || !this.#console?.isAlive) return;
    const { story } = this.#world;
    const step = underWay.steps.at(-1);
    story.tell(`${this.name}'s console is killed${step === undefined ? '' : ` at "${step}"`}`);
    if (step !== undefined) story.count(`interrupted ${step}`);
    this.close();
  }
}

export async function shareKey(from: Operator, to: Operator): Promise<void> {
  const passphrase = 'a simulated passphrase';
  const clusterId = (await from.look()).found?.clusterId ?? CLUSTER;
  const { sealed } = await from.useAudited((calls) => calls.clusters.exportKeys({ clusterId, passphrase }));
  await to.useAudited((calls) => calls.clusters.importKeys({ sealed, passphrase }));
}

export async function seatAt(calls: Calls, cluster = CLUSTER): Promise<Seat> {
  const { hosts, clusters } = await calls.fleet.get();
  const found = clusters.find(({ name }) => name === cluster) ?? null;
  return { calls, hosts, found, offers: found ? await calls.changes.offers({ clusterId: found.clusterId }) : [] };
}

function isLast(point: Point, { steps, scripts }: UnderWay): boolean {
  if ('script' in point) return point.script === scripts;
  return point.from === undefined ? steps.length === point.step : steps.at(-point.step) === point.from;
}

export function stackOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'stack' in error ? String(error.stack) : String(error);
}
