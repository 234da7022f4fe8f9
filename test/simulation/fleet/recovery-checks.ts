/**
 * Holds each attempt at a recovery to one rule: its seed has every acknowledged write that the attempt could read,
 * unless the operator had to accept a loss for this very attempt. The evidence is the clients' record and the raw files.
 *
 * Any console that reaches a host of an interrupted attempt must keep what that attempt kept, and needs no consent.
 *
 * An attempt is judged when it stores a new generation, or when it starts the nodes of a stored generation.
 */
import { isLaterGeneration, parseGenerationId } from '../../../cluster-node/shared/contract/cluster/generation.ts';
import { startNodes } from '../../../electron/engine/changes/install/cluster/phases.ts';
import type { SimulatedConsole } from './console.ts';
import { type Holding, holdingsOn, keysInSnapshot, memoryOf } from './holdings.ts';
import type { SimulatedHost } from './host/host.ts';
import type { AcknowledgedWrite, LockHold } from './node/clients.ts';
import { parseSnapshot } from './node/snapshot-bytes.ts';
import type { RecoveryTerms } from './order.ts';
import type { ServedGenerations } from './served-generations.ts';
import { inSeconds } from './story.ts';
import type { World } from './world.ts';

/** A console connects to a host that has been back for this long. */
const CONNECTS_WITHIN_MS = 1000;
/** No console or node can know at once that former members serve again. */
const UNNOTICED_MS = 6000;

export interface RecoveryAttempt extends RecoveryTerms {
  readonly console: SimulatedConsole;
  readonly clusterId: string;
  /** When the operator said yes. */
  readonly fromMs: number;
  /** The console's generation at that time, if a recovery has begun it. */
  readonly earlier: Recovered | null;
  /** The members and former members that the console knows. */
  readonly nodeIds: readonly string[];
  /** What the nodes had in memory when it stopped them. */
  readonly memories: (Holding & { readonly host: string })[];
  isJudged: boolean;
}

/** A generation that a recovery has begun. */
interface Recovered {
  readonly id: string;
  readonly seedSlot: number;
  /** The generations after the first that its console knew. */
  readonly earlierIds: readonly string[];
  /** In its seed. */
  readonly keys: ReadonlySet<string>;
  readonly begunBy: RecoveryAttempt;
  /** The last attempt that went on with it before it served. */
  last: RecoveryAttempt;
}

type Stored = NonNullable<ReturnType<SimulatedConsole['stored']>>;

/** Includes the seed, so that two consoles are told apart even if they give their generations the same id. */
const keyOf = ({ generationId, seedSha256 }: Pick<Stored, 'generationId' | 'seedSha256'>) =>
  `${generationId} ${seedSha256}`;

interface RecoveryChecksDeps {
  readonly world: World;
  readonly served: ServedGenerations;
  /** Whether an accepted restore or destruction lets this generation lack the write. */
  readonly isGivenUp: (write: AcknowledgedWrite, by: { clusterId: string; number: number }) => boolean;
}

export class RecoveryChecks {
  readonly #deps: RecoveryChecksDeps;
  /** Keyed by `keyOf`. null: its seed is being read. */
  readonly #recovered = new Map<string, Recovered | null>();
  /** The attempts that have fenced a node. */
  readonly #fencers = new Set<RecoveryAttempt>();

  constructor(deps: RecoveryChecksDeps) {
    this.#deps = deps;
  }

  /** The operator says yes. */
  begin(console: SimulatedConsole, clusterId: string, terms: RecoveryTerms): RecoveryAttempt {
    const stored = console.stored(clusterId);
    const [nodeIds, earlier] = [stored?.nodeIds ?? [], (stored && this.#recovered.get(keyOf(stored))) ?? null];
    const fromMs = this.#deps.world.scheduler.nowMs;
    return { ...terms, console, clusterId, fromMs, earlier, nodeIds, memories: [], isJudged: false };
  }

  /** Call it before each of the attempt's steps and scripts, and before its console is killed. */
  watch(attempt: RecoveryAttempt, next: { step?: string; script?: string; host?: string } = {}): void {
    const { world, served } = this.#deps;
    const stored = attempt.isJudged ? null : attempt.console.stored(attempt.clusterId);
    if (stored === null) return;
    if (next.script === 'fenceData') {
      this.#fencers.add(attempt);
      const isStopped = (host: string, nodeId: string) => host === next.host && attempt.nodeIds.includes(nodeId);
      const stopped = world.nodes.running().filter(({ machine, node }) => isStopped(machine.name, node.self.nodeId));
      attempt.memories.push(...stopped.map((one) => ({ ...memoryOf(one), host: one.machine.name })));
    }
    const recovered = this.#recovered.get(keyOf(stored));
    if (recovered === undefined && stored.isRecovered) void this.#judgeNew(attempt, stored);
    else if (recovered && next.step === `recover: ${startNodes.title}`) {
      served.poll();
      if (served.sinceMs(recovered.id) === undefined) void this.#judgeFinishing(attempt, recovered);
    }
  }

  /** The attempt has failed for lack of consent to a loss. */
  async checkRefusal(attempt: RecoveryAttempt): Promise<void> {
    const { world } = this.#deps;
    // A run is refused before it asks a host again that did not answer the preview.
    const fromMs = attempt.previewedAtMs;
    if (!this.#canKeepAll(attempt, fromMs)) return;
    const holdings = await this.#readableBy({ ...attempt, fromMs });
    if (world.clients.acknowledged.some(({ key }) => holdings.some(({ keys }) => keys.has(key))))
      world.story.fail('only a loss needs consent', 'a recovery from undamaged disks is refused without it');
  }

  /** No log is damaged, no later generation has served, and each earlier attempt has a host that this one reaches. */
  #canKeepAll(attempt: RecoveryAttempt, fromMs = attempt.fromMs): boolean {
    const { nodeIds, console } = attempt;
    const { world, served } = this.#deps;
    served.poll();
    if (world.hasDamagedLog || served.ids.some((id) => parseGenerationId(id).number > 1)) return false;
    const period = { fromMs: fromMs - CONNECTS_WITHIN_MS, toMs: world.scheduler.nowMs };
    const paths = world.hosts.all.flatMap(({ name, files }) =>
      world.wasReachable(name, period) ? files.find('/') : [],
    );
    const isIntact = (nodeId: string, sinceMs: number) =>
      nodeIds.includes(nodeId) &&
      paths.some((path) => path.includes(nodeId)) &&
      !world.nodesThatLostDisks.some((lost) => lost.nodeId === nodeId && lost.atMs >= sinceMs);
    return [...this.#fencers].every(
      (one) =>
        one === attempt ||
        (one.console.name === console.name && !one.isJudged) ||
        (!one.acceptsLoss && one.survivors.some((nodeId) => isIntact(nodeId, one.fromMs))),
    );
  }

  /** A recovery has served whose console never knew of another generation that has served. */
  get haveRivals(): boolean {
    const { ids } = this.#deps.served;
    const isUnknownTo = ({ id, earlierIds }: Recovered, other: string) =>
      parseGenerationId(other).number > 1 && isLaterGeneration(id, other) && !earlierIds.includes(other);
    return ids.flatMap((id) => this.#started(id) ?? []).some((one) => ids.some((other) => isUnknownTo(one, other)));
  }

  /** Whether a recovery has rightly left this write out of the generation, or out of one that preceded it. */
  excuses(write: AcknowledgedWrite, generationId: string): boolean {
    if (this.#started(generationId)?.keys.has(write.key)) return false;
    const upTo = parseGenerationId(generationId).number;
    const first = this.#inEffect().find(({ id, keys }) => {
      const { number } = parseGenerationId(id);
      return write.generation <= number && number <= upTo && id !== write.generationId && !keys.has(write.key);
    });
    return first !== undefined && !this.#wasBack(write, first);
  }

  /** Whether a recovery has cut the older hold off: it lacks slots of that hold's generation, or left that generation running. */
  hasRolledBack(older: LockHold, newer: LockHold): boolean {
    const { served, world } = this.#deps;
    return this.#inEffect().some(({ id, seedSlot, keys, begunBy }) => {
      const { number } = parseGenerationId(id);
      if (number <= parseGenerationId(older.generationId).number) return false;
      if (number > parseGenerationId(newer.generationId).number) return false;
      return (
        older.confirmedAtMs > begunBy.fromMs ||
        seedSlot < served.decidedUpTo(older.generationId) ||
        world.clients.acknowledged.some(
          ({ generationId, key }) => generationId === older.generationId && !keys.has(key),
        )
      );
    });
  }

  /** Those that have served, or whose set-aside data a restore may have served. */
  #inEffect(): Recovered[] {
    const { ids } = this.#deps.served;
    const restored = ids.filter((id) => this.#started(id) === undefined);
    return [...this.#recovered.values()]
      .filter((one) => one !== null)
      .filter((one) => one === this.#started(one.id))
      .filter(({ id }) => ids.includes(id) || restored.some((other) => isLaterGeneration(other, id)));
  }

  /** The recovery from whose seed this generation's nodes have started. */
  #started(generationId: string): Recovered | undefined {
    const seedSha256 = this.#deps.served.seedSha256Of(generationId);
    return this.#recovered.get(keyOf({ generationId, seedSha256 })) ?? undefined;
  }

  /** The lost majority served again, within the console's reach, well before the recovered data did. */
  #wasBack({ atMs, nodeId, host }: AcknowledgedWrite, { id, last }: Recovered): boolean {
    const toMs = this.#deps.served.sinceMs(id) ?? 0;
    return (
      last.nodeIds.includes(nodeId) &&
      atMs > last.fromMs &&
      atMs < toMs - UNNOTICED_MS &&
      this.#deps.world.wasReachable(host, { fromMs: atMs, toMs })
    );
  }

  async #judgeNew(attempt: RecoveryAttempt, stored: Stored): Promise<void> {
    const { world, served, isGivenUp } = this.#deps;
    const { generationId: id } = stored;
    attempt.isJudged = true;
    this.#recovered.set(keyOf(stored), null);
    served.poll();
    const seed = parseSnapshot(stored.readSeed());
    const writes = [...world.clients.acknowledged];
    const interrupted = this.#canKeepAll(attempt) ? [...this.#recovered.values()].filter((one) => one !== null) : [];
    const [keys, holdings] = await Promise.all([keysInSnapshot(seed), this.#readableBy(attempt)]);
    const { clusterId, number } = parseGenerationId(id);
    const missing = writes.filter((one) => !keys.has(one.key) && !isGivenUp(one, { clusterId, number: number - 1 }));
    this.#checkKept(attempt, missing, holdings);
    if (interrupted.length > 0) world.story.count('checks of what an interrupted recovery has left on a host');
    if (missing.some(({ key }) => interrupted.some((one) => one.keys.has(key))))
      world.story.fail('acknowledged writes are kept', 'a recovery lacks a write of an attempt whose host it reaches');
    const { keepsUntilMs = 0 } = attempt;
    if (keepsUntilMs > 0) world.story.count("checks of a report's date");
    const isComplete = keepsUntilMs >= attempt.previewedAtMs;
    const early = missing
      .filter((one) => one.atMs < keepsUntilMs && one.generation <= number)
      .find((one) => !this.excuses(one, id) && !(isComplete && this.#isOfUnseenRival(one, attempt)));
    if (early !== undefined) {
      const detail = `the report keeps all writes until ${inSeconds(keepsUntilMs)}, and the seed lacks one of ${inSeconds(early.atMs)}`;
      world.story.fail('acknowledged writes are kept', detail);
    }
    this.#recovered.set(keyOf(stored), {
      id,
      seedSlot: seed.slot,
      earlierIds: stored.earlierIds,
      keys,
      begunBy: attempt,
      last: attempt,
    });
  }

  /** Another console has begun the write's generation, and reached none of the hosts that this attempt reaches. A report that nothing is lost names this exception. */
  #isOfUnseenRival({ generationId, atMs }: AcknowledgedWrite, attempt: RecoveryAttempt): boolean {
    const { world } = this.#deps;
    const rival = this.#started(generationId)?.last;
    if (rival === undefined || rival.console.name === attempt.console.name) return false;
    const periods = [
      { fromMs: rival.fromMs, toMs: atMs },
      { fromMs: attempt.fromMs, toMs: world.scheduler.nowMs },
    ];
    const hasNode = (host: SimulatedHost) =>
      rival.nodeIds.some((nodeId) => host.files.find('/').some((path) => path.includes(nodeId)));
    return !world.hosts.all.some(
      (host) => hasNode(host) && periods.every((period) => world.wasReachable(host.name, period)),
    );
  }

  async #judgeFinishing(attempt: RecoveryAttempt, recovered: Recovered): Promise<void> {
    const { world, isGivenUp } = this.#deps;
    attempt.isJudged = true;
    recovered.last = attempt;
    world.story.count('checks of a finishing recovery');
    const { clusterId, number } = parseGenerationId(recovered.id);
    const missing = world.clients.acknowledged.filter(
      (one) =>
        one.atMs <= attempt.fromMs &&
        !recovered.keys.has(one.key) &&
        !isGivenUp(one, { clusterId, number: number - 1 }),
    );
    this.#checkKept(attempt, missing, await this.#readableBy(attempt));
  }

  #checkKept({ acceptsLoss }: RecoveryAttempt, missing: AcknowledgedWrite[], holdings: readonly Holding[]): void {
    const { world, served } = this.#deps;
    world.story.count('checks of what a recovery could read');
    for (const { where, generationId, keys } of holdings) {
      const lost = missing.filter((one) => keys.has(one.key) && !served.isSuperseded(generationId ?? one.generationId));
      const [first] = lost;
      if (first === undefined) continue;
      if (acceptsLoss) return world.story.count('recoveries that drop readable writes with consent');
      const detail = `a recovery needs no consent to drop ${lost.length} writes that are intact in ${where}; the first was acknowledged at ${inSeconds(first.atMs)} in generation ${first.generation}`;
      return world.story.fail('acknowledged writes are kept', detail);
    }
  }

  /** The disks that were reachable throughout the attempt, and the seed of the interrupted recovery that it replaces. */
  async #readableBy({ fromMs, earlier, nodeIds, memories }: RecoveryAttempt): Promise<Holding[]> {
    const { world, served } = this.#deps;
    const period = { fromMs: fromMs - CONNECTS_WITHIN_MS, toMs: world.scheduler.nowMs };
    const hosts = world.hosts.all.filter(({ name }) => world.wasReachable(name, period));
    const seeds =
      earlier !== null && served.sinceMs(earlier.id) === undefined
        ? [{ where: 'the seed of an interrupted recovery', generationId: earlier.id, keys: earlier.keys }]
        : [];
    const disks = await Promise.all(hosts.map((host) => holdingsOn(host, nodeIds)));
    return [...disks.flat(), ...memories.filter(({ host }) => world.wasReachable(host, period)), ...seeds];
  }
}
