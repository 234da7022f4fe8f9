/** A console's connection to a simulated host. It fails with the kinds of SshError that the real one has. */
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import type { SshErrorKind } from '../../../../electron/contract/model/failure-kinds.ts';
import { SshError } from '../../../../electron/engine/hosts/ssh/basics/ssh-error.ts';
import type { HostConnectionState } from '../../../../electron/engine/hosts/ssh/connection.ts';
import type { SimulatedHost } from './host.ts';
import { ScriptExit } from './script-run.ts';

const CONNECT_MS = 30;
const UNREACHABLE_AFTER_MS = 3000;
/** Until the keep-alives show that a connection is dead. */
const NOTICED_AFTER_MS = 15_000;

/** What happens to one call on its way. */
export interface Fate {
  /** Until the host gets it. The console may have given up by then. */
  readonly arrivesAfterMs: number;
  readonly answersAfterMs: number;
  /** The host acts, and the connection breaks before the answer. */
  readonly isAnswerLost: boolean;
}

export interface Caller {
  readonly isAlive: () => boolean;
  /** Only hosts of the same zone are reached. Default: 0. */
  readonly zone?: () => number;
}

interface Sending {
  readonly command: string;
  readonly fate: Fate;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

export class SimulatedConnection {
  state: HostConnectionState = { kind: 'idle' };
  readonly listeners = new Set<(state: HostConnectionState) => void>();
  readonly #scheduler: VirtualTimeScheduler;
  readonly #caller: Caller;
  readonly #label: string;
  readonly #find: () => SimulatedHost | undefined;
  /** null: not connected. `waiting`: the calls without an answer yet. */
  #link: { readonly host: SimulatedHost; readonly cuts: number; readonly waiting: Set<() => void> } | null = null;
  #connecting: Promise<void> | null = null;
  readonly #ended = new AbortController();

  constructor(
    scheduler: VirtualTimeScheduler,
    caller: Caller,
    to: { label: string; find: () => SimulatedHost | undefined },
  ) {
    this.#scheduler = scheduler;
    this.#caller = caller;
    this.#label = to.label;
    this.#find = to.find;
  }

  async connect(signal?: AbortSignal): Promise<void> {
    if (signal?.aborted || this.#ended.signal.aborted) throw this.#aborted();
    if (this.#link !== null) return;
    this.#connecting ??= this.#dial().finally(() => (this.#connecting = null));
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onAbort = () => reject(this.#aborted());
    const signals = [signal, this.#ended.signal];
    for (const one of signals) one?.addEventListener('abort', onAbort);
    this.#connecting.then(resolve, reject);
    await promise.finally(() => signals.forEach((one) => one?.removeEventListener('abort', onAbort)));
  }

  /** The console closes the connection for good. */
  end(): void {
    this.#ended.abort();
    this.#break();
  }

  async #dial(): Promise<void> {
    this.#set({ kind: 'connecting' });
    await this.#pause(CONNECT_MS);
    const host = this.#find();
    if (host === undefined || !this.#reaches(host)) {
      await this.#pause(UNREACHABLE_AFTER_MS);
      const error = this.#error('unreachable', 'there is no route to the host');
      this.#set({ kind: 'lost', error, retryAtUnixMs: Date.now() });
      throw error;
    }
    const link = { host, cuts: host.cuts, waiting: new Set<() => void>() };
    const unsubscribe = host.onCut(() => {
      unsubscribe();
      this.#after(NOTICED_AFTER_MS, () => this.#link === link && this.#break());
    });
    this.#link = link;
    this.#set({ kind: 'connected', sinceUnixMs: Date.now() });
  }

  /** `act` runs on the host, in an event of the world: it goes on if the console dies. It may never end. */
  async send<T>(how: Sending, act: (host: SimulatedHost, isHeard: () => boolean) => T | Promise<T>): Promise<T> {
    const { command, fate, timeoutMs, signal } = how;
    await this.connect(signal);
    const link = this.#link;
    if (link === null) throw this.#error('connectionLost', 'the connection was lost');
    const { host } = link;
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const unknown = () => reject(this.#error('outcomeUnknown', 'the end of the command was not seen', { command }));
    const onAbort = () => reject(this.#aborted());
    const isOpen = () => this.#caller.isAlive() && host.cuts === link.cuts && this.#reaches(host);
    const answer = (end: () => void) =>
      this.#after(fate.answersAfterMs, () => {
        if (this.#link !== link) return;
        if (fate.isAnswerLost) this.#break();
        else if (isOpen()) end();
        else this.#after(host.isReachable ? 0 : NOTICED_AFTER_MS, () => this.#link === link && this.#break());
      });
    const fail = (error: unknown) => {
      // Anything else is a bug of the simulation, which must not look like a script that failed.
      if (!(error instanceof ScriptExit)) return this.#scheduler.after(0, () => rethrow(error));
      const { exitCode, message: stderr } = error;
      const problem = `the command ended with ${exitCode}`;
      answer(() => reject(this.#error('commandFailed', problem, { command, exitCode, stderr })));
    };
    const arrive = async () => {
      if (!isOpen()) return answer(unknown);
      const result = await act(host, () => this.#caller.isAlive() && link.waiting.has(unknown));
      answer(() => resolve(result));
    };
    link.waiting.add(unknown);
    signal?.addEventListener('abort', onAbort);
    this.#after(timeoutMs, unknown);
    this.#scheduler.after(fate.arrivesAfterMs, () => void arrive().catch(fail));
    return promise.finally(() => {
      link.waiting.delete(unknown);
      signal?.removeEventListener('abort', onAbort);
    });
  }

  #reaches(host: SimulatedHost): boolean {
    return host.isReachable && host.zone === (this.#caller.zone?.() ?? 0);
  }

  #break(): void {
    const waiting = this.#link?.waiting ?? [];
    this.#link = null;
    this.#set({
      kind: 'lost',
      error: this.#error('connectionLost', 'the connection was lost'),
      retryAtUnixMs: Date.now(),
    });
    for (const end of waiting) end();
  }

  #set(state: HostConnectionState): void {
    this.state = state;
    for (const listener of this.listeners) listener(state);
  }

  /** Nothing more reaches a console that is dead. */
  #after(delayMs: number, run: () => unknown): void {
    this.#scheduler.after(delayMs, () => this.#caller.isAlive() && run());
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#after(delayMs, resolve));
  }

  #aborted(): SshError {
    return this.#error('aborted', 'the call was cancelled');
  }

  #error(kind: SshErrorKind, problem: string, more: { command?: string; exitCode?: number; stderr?: string } = {}) {
    return new SshError({
      kind,
      problem,
      host: this.#label,
      nextStep: 'Check the host, then run this again.',
      ...more,
    });
  }
}

function rethrow(error: unknown): never {
  throw error;
}
