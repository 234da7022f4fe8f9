/** Starts, follows and heals operators' commands. Their hosts may have no agent, so they are asked over SSH. */
import { setTimeout as delay } from 'node:timers/promises';
import type { FaultView } from '../../../contract/model/model.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import type { ShellCommand } from '../../hosts/ssh/basics/shell-command.ts';
import { runRemoteScript } from '../../hosts/ssh/run-script.ts';
import { SshError } from '../../hosts/ssh/basics/ssh-error.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import {
  armFaultScript,
  type CommandFaultLease,
  clearFaultScript,
  COMMAND_FAULTS_FOLDER,
  type HostCommandFault,
  healFaultScript,
  faultStatusScript,
  FAULT_NOT_ARMED_EXIT_CODE,
  parseCommandFaults,
  listFaultsScript,
  FAULT_UNDO_TIMEOUT_SECONDS,
} from './command-holder.ts';
import {
  withHostState,
  type CommandFaultView,
  isOpenCommandFault,
  newCommandFault,
  withFaultState,
} from './command-view.ts';
import type { FaultLedger } from './ledger.ts';

const POLL_INTERVAL_MS = 1000;
/** For a fault whose undo has failed or whose host is silent, which may last for days. */
const TROUBLED_INTERVAL_MS = 5000;
const HEALING_INTERVAL_MS = 200;
const ANSWER_WITHIN_MS = 15_000;
/** How long listing or healing waits for an unresponsive host that has no known faults. */
const SEARCH_MS = 3000;

interface CommandDeps extends Pick<HostContext, 'store' | 'hosts' | 'clock' | 'background'> {
  readonly ledger: FaultLedger;
}

/** `held`: the host's last answer. */
export interface TrackedCommandFault {
  held: HostCommandFault | null;
}

export class CommandFaults {
  readonly #deps: CommandDeps;
  /** Requests about one fault are serialized, so that a late reply cannot replace a newer reply. */
  readonly #followed = new Map<string, TrackedCommandFault & { queue: Promise<void> }>();
  readonly #closed = new AbortController();

  constructor(deps: CommandDeps) {
    this.#deps = deps;
  }

  /** Follows the faults that an earlier engine has left. */
  start(): void {
    for (const { faultId } of this.#deps.store.listFaults(null).filter(isOpenCommandFault)) this.#follow(faultId);
  }

  close(): void {
    this.#closed.abort();
  }

  /** Throws if the command has certainly not run. If the host's answer is lost, the fault is `unknown` and is read back. */
  async inject(lease: CommandFaultLease, { hostId, run }: { hostId: string; run: string }, signal: AbortSignal) {
    const { hosts, ledger, clock } = this.#deps;
    await hosts.connection(hostId, signal);
    signal.throwIfAborted();
    const host = hosts.view(hostId).name;
    ledger.putCommand(newCommandFault(lease, { hostId, host, isOwn: true }, clock()));
    const followed: TrackedCommandFault = this.#follow(lease.faultId);
    const view = await this.#ask(lease.faultId, armFaultScript(lease, run));
    if (view?.state !== 'notInjected') return followed;
    throw new FailureError({
      kind: 'notInjected',
      host,
      message: `The undo command could not be set up, so the command was not run. ${view.command?.failure?.message}`,
      nextStep: `The login user needs flock, setsid and timeout, and must be able to write to ~/${COMMAND_FAULTS_FOLDER}.`,
    });
  }

  poll(faultId: string): Promise<FaultView | null> {
    return this.#ask(faultId, faultStatusScript(faultId));
  }

  /** Runs the undo command now, and returns the fault's resulting state. */
  async heal({ faultId, clusterId, title, command: { undo } }: CommandFaultView, signal: AbortSignal) {
    let view = await this.#ask(faultId, healFaultScript(faultId));
    const hasNoRecord = view?.state === 'unknown' && view.command?.failure?.kind === 'stillHeld';
    if (hasNoRecord)
      view = await this.#ask(faultId, armFaultScript({ faultId, clusterId, title, undo, ttlMs: 0 }, null));
    const giveUpAtMs = performance.now() + FAULT_UNDO_TIMEOUT_SECONDS * 1000 + ANSWER_WITHIN_MS;
    const isPending = () => view?.state === 'healing' || (view?.state === 'active' && !view.command?.failure);
    while (isPending() && performance.now() < giveUpAtMs) {
      await delay(HEALING_INTERVAL_MS, undefined, { signal });
      view = await this.poll(faultId);
    }
    return view;
  }

  /** Rereads the known faults, and searches for other consoles' faults on hosts where the login is likely to work. */
  async search(): Promise<void> {
    const { store, hosts, background } = this.#deps;
    const open = store.listHosts().filter(({ hostId, facts, auth }) => {
      const { state, failure } = hosts.view(hostId).reachability;
      return state === 'reachable' || (failure === null && facts !== null && auth.kind !== 'password');
    });
    const known = [...this.#followed.keys()].map((faultId) => this.poll(faultId));
    const searches = open.map(({ hostId, name }) => this.#searchOn(hostId, name));
    const found = background.track('search for faults', Promise.allSettled(searches));
    await Promise.all([...known, Promise.race([found, delay(SEARCH_MS, undefined, { ref: false })])]);
  }

  async #searchOn(hostId: string, host: string): Promise<void> {
    const { store, ledger, clock } = this.#deps;
    for (const held of await this.#run(hostId, listFaultsScript)) {
      if (held.undoneMsAgo !== null || ledger.get(held.faultId) || !store.getCluster(held.clusterId)) continue;
      const view = newCommandFault(held, { hostId, host, isOwn: false }, clock() + held.remainingMs - held.ttlMs);
      ledger.putCommand(withHostState(view, held, clock()));
      this.#follow(held.faultId);
    }
  }

  #follow(faultId: string) {
    const followed = { held: null, queue: Promise.resolve() };
    this.#followed.set(faultId, followed);
    const poll = async () => {
      for (let view = this.#deps.ledger.get(faultId); isOpenCommandFault(view); view = await this.poll(faultId))
        await delay(view.command.failure ? TROUBLED_INTERVAL_MS : POLL_INTERVAL_MS, undefined, {
          signal: this.#closed.signal,
        });
      this.#followed.delete(faultId);
    };
    // It outlasts the engine's abort, because a drill still heals its faults then.
    this.#deps.background.track('follow a fault', poll()).catch(() => undefined);
    return followed;
  }

  async #ask(faultId: string, script: ShellCommand): Promise<FaultView | null> {
    const followed = this.#followed.get(faultId);
    const ask = () => followed && this.#askNow(faultId, script, followed);
    if (followed) await (followed.queue = followed.queue.then(ask, ask));
    return this.#deps.ledger.get(faultId);
  }

  async #askNow(faultId: string, script: ShellCommand, followed: TrackedCommandFault): Promise<void> {
    const { store, ledger, clock } = this.#deps;
    const view = ledger.get(faultId);
    if (!isOpenCommandFault(view) || this.#closed.signal.aborted) return;
    const { hostId, isOwn } = view.command;
    if (store.getHost(hostId) === null) return ledger.giveUp(view);
    const next = await this.#run(hostId, script).then(
      ([held = null]) => withHostState(view, (followed.held = held), clock()),
      (error: unknown) =>
        view.state === 'injecting' && error instanceof SshError && error.exitCode === FAULT_NOT_ARMED_EXIT_CODE
          ? { ...withFaultState(view, 'notInjected', failureOf(error)), endedAtUnixMs: clock() }
          : withFaultState(view, 'unknown', failureOf(error)),
    );
    // The cluster may have been destroyed meanwhile.
    if (this.#closed.signal.aborted || ledger.get(faultId) === null) return;
    ledger.putCommand(next);
    if (isOwn && next.endedAtUnixMs !== null) await this.#run(hostId, clearFaultScript(faultId)).catch(() => undefined);
  }

  async #run(hostId: string, script: ShellCommand): Promise<HostCommandFault[]> {
    const { signal } = this.#closed;
    const connection = await this.#deps.hosts.connection(hostId, signal);
    const sent = { name: 'custom fault', effect: 'changes', shell: script } as const;
    return parseCommandFaults(await runRemoteScript(connection, sent, { signal, patienceMs: ANSWER_WITHIN_MS }));
  }
}
