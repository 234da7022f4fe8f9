/** Starts the commands of a drill's `run` steps, and notices when one fails, ends early or has no effect. */
import { setTimeout as delay } from 'node:timers/promises';
import { formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { sh } from '../../hosts/ssh/basics/shell-command.ts';
import type { CommandFaults, TrackedCommandFault } from '../../monitoring/faults/command-faults.ts';
import { describeFaultCommandExit } from '../../monitoring/faults/command-holder.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { newId } from '../../state/store/ids.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { DrillActionOf } from '../file/actions.ts';
import { abridgeCommand } from '../file/custom-fault.ts';
import { Ended } from '../file/verdict.ts';

/** A command that takes longer, such as stress-ng, runs beside the next steps. */
const EXIT_WITHIN_MS = 3000;
const POLL_INTERVAL_MS = 200;

interface Begun {
  readonly title: string;
  readonly followed: TrackedCommandFault;
  /** The nodes that the command should stop, in their state before the command. */
  readonly stops: readonly MemberStatus[];
  isReleased: boolean;
}

interface OwnFaultDeps {
  readonly commands: Pick<CommandFaults, 'inject' | 'poll'>;
  readonly store: Pick<FleetStore, 'getHost'>;
}

export class CustomFaults {
  readonly #deps: OwnFaultDeps;
  readonly #begun: Begun[] = [];

  constructor(deps: OwnFaultDeps) {
    this.#deps = deps;
  }

  /** Returns the step's outcome, which has both commands for the audit. Throws Ended or FailureError. */
  async begin(move: DrillActionOf<'command'>, before: ClusterStatus, signal: AbortSignal): Promise<string> {
    const { commands, store } = this.#deps;
    const { clusterId, hostId, ttlMs } = move;
    const hostOf = (one: { hostId: string }) => store.getHost(one.hostId)?.name ?? one.hostId;
    const hosts = move.stops.map(hostOf).join(' ');
    const inScope = (command: string) => (hosts === '' ? command : `${sh`export SYNOD_HOST=${hosts}`}; ${command}`);
    const [run, undo] = [inScope(move.run), inScope(move.undo)];
    const faultId = newId('f');
    const title = `"${abridgeCommand(move.run)}" on ${hostOf(move)}`;
    const followed = await commands.inject({ faultId, clusterId, title, ttlMs, undo }, { hostId, run }, signal);
    const stops = before.members.filter(({ nodeId }) => move.stops.some((one) => one.nodeId === nodeId));
    this.#begun.push({ title, followed, stops, isReleased: false });
    const goOnAtMs = performance.now() + EXIT_WITHIN_MS;
    while ((followed.held?.run ?? 'running') === 'running' && performance.now() < goOnAtMs) {
      await delay(POLL_INTERVAL_MS, undefined, { signal });
      await commands.poll(faultId);
    }
    const { ended } = this;
    if (ended) throw ended;
    if (followed.held === null) throw new Ended('unknown', `the start of ${title} is not confirmed`);
    const did = followed.held.run === 'running' ? 'is running' : 'ran';
    return `${hostOf(move)} ${did}: ${run}. After ${formatDuration(ttlMs)} it runs: ${undo}`;
  }

  /** Called just before the drill heals the commands itself. */
  release(): void {
    for (const begun of this.#begun) begun.isReleased = true;
  }

  get areStopsUndone(): boolean {
    return this.#begun.every(
      ({ stops, followed }) => stops.length === 0 || typeof followed.held?.undoneMsAgo === 'number',
    );
  }

  /** Why the drill cannot go on as it is written. */
  get ended(): Ended | null {
    for (const { title, followed, isReleased } of this.#begun) {
      if (followed.held === null) continue;
      const { run, failedUndo, undoneMsAgo, hasExpired } = followed.held;
      if (typeof run === 'object' && run.code !== 0)
        return new Ended('notInjected', `${title} failed with ${describeFaultCommandExit(run)}`);
      if (failedUndo) return new Ended('aborted', `the undo of ${title} failed`);
      if (undoneMsAgo !== null && !hasExpired && !isReleased)
        return new Ended(
          'aborted',
          `${title} was undone early, by another console or because the process that held its undo was terminated`,
        );
    }
    return null;
  }

  /**
   * Why the next fault must wait, or null. The preview treats a healed command as over, but its host may not have
   * confirmed the undo, and a node that has just lost power still looks alive.
   */
  unsettled(status: ClusterStatus): string | null {
    const undone = this.#begun.filter(({ followed }) => typeof followed.held?.undoneMsAgo === 'number');
    const open = this.#begun.find((one) => one.isReleased && !undone.includes(one));
    return open ? `the undo of ${open.title} is not confirmed` : (this.inVain(status, undone)?.message ?? null);
  }

  /** Call after healing. Reports a command that failed to stop a node, which shows because the node still has its old process. */
  inVain({ members }: ClusterStatus, among: readonly Begun[] = this.#begun): Ended | null {
    const livesOn = ({ nodeId, sample }: MemberStatus) =>
      sample && members.some((now) => now.nodeId === nodeId && now.sample?.startedAtUnixMs === sample.startedAtUnixMs);
    for (const { title, stops } of among) {
      const spared = stops.filter(livesOn).map(({ name }) => name);
      if (spared.length > 0) return new Ended('notInjected', `${title} did not stop ${formatList(spared)}`);
    }
    return null;
  }

  /** Call after healing. Reports a command whose nodes were down all along, because it proves nothing. */
  withoutTarget({ members }: ClusterStatus): Ended | null {
    const staysDown = ({ nodeId, alive }: MemberStatus) =>
      alive !== true && members.some((now) => now.nodeId === nodeId && now.alive !== true);
    const idle = this.#begun.find(({ stops }) => stops.length > 0 && stops.every(staysDown));
    if (!idle) return null;
    return new Ended(
      'notInjected',
      `${idle.title} found ${formatList(idle.stops.map(({ name }) => name))} already down`,
    );
  }

  /** Names the commands that ran until they were terminated. Synod cannot tell whether such a command worked or hung. */
  get remarks(): string[] {
    const cut = this.#begun.filter(({ followed }) => followed.held?.run === 'cut');
    return [...new Set(cut.map(({ title }) => `${title} ran until it was terminated.`))];
  }
}
