/** What the operators of a pair have agreed to, read from the requests that they have sent to an engine. */
import type { ChangeRun } from '../../../../electron/contract/change-kinds.ts';
import type { Risk } from '../../../../electron/contract/changes/risks.ts';
import type { AcknowledgedWrite } from '../node/clients.ts';
import type { World } from '../world.ts';
import { clusterOf, sourceDutyOf } from './sides.ts';

/** A request to run a change. */
export interface Sent extends ChangeRun {
  readonly operator: string;
  /** The cluster that is changed. Missing: the console does not know it yet. */
  readonly clusterId: string | undefined;
}

export const accepts = ({ accepted }: Sent, kind: Risk['kind']) =>
  accepted?.risks?.some((risk) => risk.kind === kind) ?? false;

/** The backup that all restores of the day use. */
export interface BackedUp {
  readonly clusterId: string;
  readonly orderedAtMs: number;
}

interface Replica {
  readonly generationId: string;
  /** The generations that have acknowledged the writes that it has. */
  readonly writers: ReadonlySet<string>;
}

interface Consent {
  /** Whether these two generations may both take writes until the successor can freeze the other. */
  readonly splits?: (one: string, other: string) => boolean;
  /** Likewise, without an end. */
  readonly splitsForGood?: (one: string, other: string) => boolean;
  /** Whether this generation may lack the write. */
  readonly givesUp?: (write: AcknowledgedWrite, generationId: string) => boolean;
  /** Nobody may serve the clients afterwards. */
  readonly endsService?: boolean;
  /** The operator has confirmed that the nodes stop. If the command is interrupted, they stay closed until its commit. */
  readonly pausesService?: boolean;
  /** The cluster takes the place of this source. */
  readonly replaces?: string | undefined;
}

interface Given extends Consent {
  readonly sent: Sent;
  /** When all sides had been running and connected for long enough to freeze one. */
  splitEndedAtMs: number;
}

export class Consents {
  backup: BackedUp = { clusterId: '', orderedAtMs: 0 };
  readonly #world: World;
  readonly #acknowledged: readonly AcknowledgedWrite[];
  #given: Given[] = [];

  constructor(world: World, acknowledged: readonly AcknowledgedWrite[]) {
    this.#world = world;
    this.#acknowledged = acknowledged;
  }

  /** Returns a function to call if the engine refuses the request. */
  note(sent: Sent): () => void {
    const given = { ...this.#consentIn(sent), sent, splitEndedAtMs: Number.POSITIVE_INFINITY };
    this.#given.push(given);
    return () => void (this.#given = this.#given.filter((one) => one !== given));
  }

  /** Every successor has had the time to freeze its former source. */
  endSplits(): void {
    for (const given of this.#given) given.splitEndedAtMs = Math.min(given.splitEndedAtMs, this.#world.scheduler.nowMs);
  }

  /** Whether both generations may take writes at this time. */
  allowBoth(one: string, other: string, atMs: number): boolean {
    const covers = (given: Given, a: string, b: string) =>
      given.splitsForGood?.(a, b) || (atMs < given.splitEndedAtMs && given.splits?.(a, b));
    const isAllowed = this.#given.some((given) => covers(given, one, other) || covers(given, other, one));
    return isAllowed || this.#areRivals(clusterOf(one), clusterOf(other));
  }

  /** A split excuses only the other side for lacking a write. Its own side must keep it, also on the way back. */
  allowLack(write: AcknowledgedWrite, { generationId, writers }: Replica): boolean {
    if (this.#given.some(({ givesUp }) => givesUp?.(write, generationId))) return true;
    if (clusterOf(write.generationId) === clusterOf(generationId)) return false;
    // Nothing freezes a rival, so whoever has the data of one lacks all writes of the other.
    const isRival = (writer: string) => this.#areRivals(clusterOf(writer), clusterOf(write.generationId));
    if (!writers.has(write.generationId) && writers.values().some(isRival)) return true;
    return this.#given.some((given) => given.splitsForGood || (isTakeover(given) && write.atMs < given.splitEndedAtMs));
  }

  get allowOutage(): boolean {
    const uncommitted = this.#world.nodes.running().filter(({ deps }) => deps.port.awaitsCommit);
    const awaitsCommit = ({ clusterId }: Sent) => uncommitted.some(({ node }) => node.config.clusterId === clusterId);
    return this.#given.some(
      ({ endsService, pausesService, sent }) => endsService || (pausesService && awaitsCommit(sent)),
    );
  }

  /** Leases expire after a loss, and two sides give their own locks. */
  get allowLostLocks(): boolean {
    return this.#given.some(({ splits, splitsForGood }) => splits ?? splitsForGood);
  }

  /** Consoles do not see each other's promotions while the source is lost. */
  #areRivals(one: string, other: string): boolean {
    const [ofOne, ofOther] = [this.#takeoversBehind(one), this.#takeoversBehind(other)];
    const compete = (a: Given, b: Given) =>
      a.replaces === b.replaces && a.sent.operator !== b.sent.operator && (a.splits ?? b.splits) !== undefined;
    const own = [...ofOther.difference(ofOne)];
    return ofOne
      .difference(ofOther)
      .values()
      .some((a) => own.some((b) => compete(a, b)));
  }

  /** The promotions by which the cluster has come to serve. Whoever replaces a rival takes its place as a rival. */
  #takeoversBehind(clusterId: string, given: readonly Given[] = this.#given): Set<Given> {
    const own = given.filter(({ sent, replaces }) => replaces && sent.clusterId === clusterId);
    const last = own.at(-1);
    if (last?.replaces === undefined) return new Set();
    const earlier = this.#takeoversBehind(last.replaces, given.slice(0, given.indexOf(last)));
    return earlier.union(new Set(own.filter(({ replaces }) => replaces === last.replaces)));
  }

  /** A cluster that a new console has restored has replaced the backup's. */
  #formerSourceOf(clusterId: string | undefined): string | undefined {
    const promoted = this.#given.findLast(({ sent, replaces }) => replaces && sent.clusterId === clusterId);
    const isRestored = this.#given.some(({ sent }) => sent.request.kind === 'clusterRestoreAsNew');
    return (
      promoted?.replaces ?? (isRestored && clusterId !== this.backup.clusterId ? this.backup.clusterId : undefined)
    );
  }

  #consentIn(sent: Sent): Consent {
    const { clusterId } = sent;
    const running = this.#world.nodes.running();
    const earlier = new Set([...running.map(({ node }) => node), ...this.#acknowledged].map((one) => one.generationId));
    const [{ nowMs }, { backup }] = [this.#world.scheduler, this];
    const isOwn = (generationId: string) => clusterOf(generationId) === clusterId;
    const isReplaced = (generationId: string) => isOwn(generationId) && earlier.has(generationId);
    const isHeld = (write: AcknowledgedWrite) => write.atMs < nowMs || isReplaced(write.generationId);
    const acceptsLoss = accepts(sent, 'loss');
    const restore: Consent = {
      pausesService: true,
      splits: isReplaced,
      givesUp: (write, by) => isReplaced(by) || (isHeld(write) && write.atMs >= backup.orderedAtMs),
    };
    switch (sent.request.kind) {
      case 'standbyPromote': {
        const own = running.find(({ node }) => isOwn(node.generationId));
        const replaces = own && sourceDutyOf(own)?.clusterId;
        if (!acceptsLoss) return { replaces };
        // Nobody watches the source's own former source from then on.
        const former = this.#formerSourceOf(replaces);
        const splitsForGood = (one: string) => clusterOf(one) === former;
        return { replaces, splits: isOwn, ...(former !== undefined && former !== clusterId && { splitsForGood }) };
      }
      case 'alarmsDisarm':
        return acceptsLoss ? { splitsForGood: isOwn } : {};
      case 'standbyDetach': {
        const former = this.#formerSourceOf(clusterId);
        return acceptsLoss ? { splitsForGood: (one) => clusterOf(one) === former } : {};
      }
      case 'standbyCreate': {
        const endsService = accepts(sent, 'outage');
        // An outage gives up the data of a cluster that serves in its own right, but not that of a former source.
        const isFormerSource = this.#given.some(({ replaces }) => replaces !== undefined && replaces === clusterId);
        const losesOwn = acceptsLoss || (endsService && !isFormerSource);
        return { endsService, givesUp: (write) => losesOwn && isReplaced(write.generationId) };
      }
      case 'clusterDestroy': {
        // The deletion of a cluster ends its service, unless the hosts have another side.
        const installed = this.#world.hosts.all.flatMap(({ services }) => services.nodeIdsIn('home'));
        const own = running.filter(({ node }) => isOwn(node.generationId));
        return { endsService: accepts(sent, 'outage') || installed.length === own.length };
      }
      // The days without a pair check what a recovery keeps. It may also lose the entry that has opened a standby.
      case 'clusterRecover':
        return {
          splits: acceptsLoss ? isOwn : isReplaced,
          givesUp: (write, by) => isReplaced(by) || isHeld(write),
          endsService: true,
        };
      case 'clusterRestore':
        return restore;
      case 'clusterRestoreAsNew': {
        if (clusterId !== undefined) return restore;
        // The console knows only the backup, which names neither a standby nor a later CA.
        const [known, original] = [new Set([...earlier].map(clusterOf)), backup.clusterId];
        const isNew = (generationId: string) => !known.has(clusterOf(generationId));
        return {
          splits: isNew,
          splitsForGood: (one, other) => isNew(one) && clusterOf(other) !== original,
        };
      }
      default:
        return {};
    }
  }
}

const isTakeover = ({ sent, splits }: Given) =>
  splits !== undefined && (sent.request.kind === 'standbyPromote' || accepts(sent, 'loss'));
