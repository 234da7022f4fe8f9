/**
 * The agent of one host, across reconnects. If the channel breaks, the session opens a new one, with growing delays.
 * Its users need not notice. Calls are not repeated: a call that was running when the channel broke fails with what
 * is known about it.
 */
import type { Logger } from 'pino';
import type { NodeEvent } from '../../../../cluster-node/shared/contract/calls/admin.ts';
import type { AgentCall, AgentParams, AgentResult } from '../../../../cluster-node/shared/contract/calls/agent.ts';
import type { AgentSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { abortableSleep } from '../../state/basics/pause.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { asNextStep, nextStepOf } from '../../state/failures/pure/advice.ts';
import type { ShellCommand } from '../ssh/basics/shell-command.ts';
import { needsOperator, SshError } from '../ssh/basics/ssh-error.ts';
import { AgentError } from './agent-error.ts';
import { type AgentChannel, AgentLink, type AgentHello, type NodeEventsPush } from './agent-link.ts';
import { ClockOffset } from './clock-offset.ts';

export interface AgentTarget {
  readonly hostId: string;
  /** Name of the host. */
  readonly host: string;
  /** Command that starts the agent. See `agentTarget`. */
  readonly command: ShellCommand;
  /** Run the agent as root. */
  readonly asRoot: boolean;
}

/** Opens a channel and runs `target.command` on it. Throws the transport's errors. */
export type OpenAgentChannel = (target: AgentTarget, signal: AbortSignal) => Promise<AgentChannel>;

export interface ReceivedSample {
  readonly hostId: string;
  readonly sample: AgentSample;
  /** When the sample was taken, on the engine's clock. */
  readonly atUnixMs: number;
  readonly clockOffsetMs: number;
}

export interface ReceivedNodeEvents {
  readonly hostId: string;
  readonly nodeId: string;
  readonly boot: number;
  /** `atUnixMs` is converted to the engine's clock. */
  readonly events: readonly NodeEvent[];
}

export interface AgentListener {
  onSample?(received: ReceivedSample): void;
  onNodeEvents?(received: ReceivedNodeEvents): void;
  /** The agent is connected now, or was lost, with the reason. */
  onState?(hostId: string, state: AgentState): void;
}

export type AgentState =
  | { readonly kind: 'connecting' }
  | { readonly kind: 'ready'; readonly hello: AgentHello }
  | { readonly kind: 'lost'; readonly reason: unknown };

export interface AgentSessionOptions {
  readonly target: AgentTarget;
  readonly open: OpenAgentChannel;
  readonly listener: AgentListener;
  readonly log: Logger;
  readonly clock: () => number;
  /** Waits between two attempts. Default: a real timer. Returns early if the signal aborts. */
  readonly delay?: (milliseconds: number, signal: AbortSignal) => Promise<void>;
}

const FIRST_RETRY_MS = 250;
const MAX_RETRY_MS = 10_000;
const CALL_TIMEOUT_MS = 10_000;
/** Timeout for starting a node. The agent answers after the node has read its log. */
const SERVICE_TIMEOUT_MS = 30_000;
/** How much longer to wait for the answer than for the transfer itself. */
const TRANSFER_MARGIN_MS = 3000;
/** Asks for the host's clock with the first sample, and then with every tenth. */
const SAMPLES_PER_QUESTION = 10;
const CLOCK_TIMEOUT_MS = 5000;

export class AgentSession {
  readonly target: AgentTarget;
  readonly offset = new ClockOffset();
  readonly #options: AgentSessionOptions;
  readonly #closing = new AbortController();
  readonly #done: Promise<void>;
  #retry = new AbortController();
  #link: AgentLink | null = null;
  #untilAsked = 0;
  #isLossExpected = false;
  #undated: NodeEventsPush[] = [];
  #state: AgentState = { kind: 'connecting' };

  constructor(options: AgentSessionOptions) {
    this.target = options.target;
    this.#options = options;
    this.#done = this.#keepOpen();
  }

  get state(): AgentState {
    return this.#state;
  }

  /** The console is about to close the host's connection itself, so the agent's end is not worth a warning. */
  expectLoss(): void {
    this.#isLossExpected = true;
  }

  async #keepOpen(): Promise<void> {
    const signal = this.#closing.signal;
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        // Only a sample resets the delay. An agent that starts but exits at once must not be restarted all the time.
        const reason = await this.#liveOnce(() => {
          failures = 0;
        });
        this.#become({ kind: 'lost', reason });
      } catch (error) {
        this.#become({ kind: 'lost', reason: error });
      }
      if (signal.aborted) return;
      await this.#pause(this.#waitsForOperator() ? null : Math.min(FIRST_RETRY_MS * 2 ** failures, MAX_RETRY_MS));
    }
  }

  /** Opens one channel and returns the reason when it has ended. */
  async #liveOnce(onSample: () => void): Promise<unknown> {
    const { target, open } = this.#options;
    const channel = await open(target, this.#closing.signal);
    const link = new AgentLink({
      channel,
      host: target.host,
      onSample: ({ sample }) => {
        onSample();
        this.#sampled(sample);
        void this.#askClock(link);
      },
      onNodeEvents: (push) => this.#happened(push),
    });
    this.#link = link;
    this.#untilAsked = 0;
    if (this.#closing.signal.aborted) link.close();
    try {
      const hello = await link.hello;
      this.#become({ kind: 'ready', hello });
      return await link.ended;
    } finally {
      this.#link = null;
      link.close();
    }
  }

  #sampled(sample: AgentSample): void {
    const received = this.#options.clock();
    this.offset.observe(sample.capturedAtUnixMs, received);
    this.#options.listener.onSample?.({
      hostId: this.target.hostId,
      sample,
      atUnixMs: this.offset.toEngine(sample.capturedAtUnixMs),
      clockOffsetMs: this.offset.offsetMs ?? 0,
    });
    for (const push of this.#undated.splice(0)) this.#happened(push);
  }

  /** Called when samples arrive. So it needs no timer, and a silent host is not asked. */
  async #askClock(link: AgentLink): Promise<void> {
    this.#untilAsked -= 1;
    if (this.#untilAsked >= 0) return;
    this.#untilAsked = SAMPLES_PER_QUESTION - 1;
    const sentAtUnixMs = this.#options.clock();
    try {
      const { unixMs } = await link.call('clock', {}, CLOCK_TIMEOUT_MS);
      this.offset.ask({ sentAtUnixMs, hostUnixMs: unixMs, receivedAtUnixMs: this.#options.clock() });
    } catch {
      // A lost channel is reported elsewhere.
    }
  }

  /** Events wait for the first sample, because the host's clock offset is unknown before that. */
  #happened(push: NodeEventsPush): void {
    if (this.offset.offsetMs === null) return void this.#undated.push(push);
    const events = push.events.map((event) => ({ ...event, atUnixMs: this.offset.toEngine(event.atUnixMs) }));
    this.#options.listener.onNodeEvents?.({
      hostId: this.target.hostId,
      nodeId: push.nodeId,
      boot: push.boot,
      events,
    });
  }

  #become(state: AgentState): void {
    if (this.#closing.signal.aborted && state.kind !== 'lost') return;
    const { log, target, listener } = this.#options;
    // A host that was down from the start is not worth a warning. Only the commands that need it should report it.
    const level = this.#state.kind === 'ready' && !this.#isLossExpected ? 'warn' : 'info';
    this.#isLossExpected = false;
    if (state.kind === 'lost' && this.#state.kind !== 'lost' && !this.#closing.signal.aborted)
      log[level]({ host: target.host, failure: (state.reason as Error).message }, 'agent lost');
    if (state.kind === 'ready') log.info({ host: target.host, version: state.hello.version }, 'agent ready');
    this.#state = state;
    listener.onState?.(target.hostId, state);
  }

  /**
   * A refused login is not repeated automatically. That could lock the account, and does not help with a changed host
   * key.
   */
  #waitsForOperator(): boolean {
    return this.#state.kind === 'lost' && this.#state.reason instanceof SshError && needsOperator(this.#state.reason);
  }

  /** null: waits until `retryNow` or `close`. */
  async #pause(milliseconds: number | null): Promise<void> {
    this.#retry = new AbortController();
    const signal = AbortSignal.any([this.#retry.signal, this.#closing.signal]);
    if (milliseconds !== null) await (this.#options.delay ?? abortableSleep)(milliseconds, signal);
    else if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve));
  }

  /** Reconnects now instead of waiting, because the host is reachable again or the operator has answered a question. */
  retryNow(): void {
    // The cause of the last failure may have been fixed.
    if (this.#state.kind === 'lost') this.#state = { kind: 'connecting' };
    this.#retry.abort();
  }

  /** Throws AgentError. See its `outcomeUnknown`. */
  async call<C extends AgentCall>(name: C, params: AgentParams<C>): Promise<AgentResult<C>> {
    const link = this.#link;
    if (link === null || this.#state.kind !== 'ready')
      throw agentNotConnectedError(this.target.host, name, this.#state);
    return link.call(name, params, timeoutOf(name, params));
  }

  /** Ends the agent on the host. Nodes keep running. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#link?.close();
    await this.#done;
  }
}

export function agentNotConnectedError(host: string, call: AgentCall, state: AgentState | null): AgentError {
  const why = state?.kind === 'lost' && state.reason instanceof Error ? ` (${failureOf(state.reason).message})` : '';
  return new AgentError(
    {
      kind: 'notConnected',
      host,
      command: `synod-node agent: ${call}`,
      message: `${host}: the agent is currently unavailable${why}`,
      ...asNextStep(
        state?.kind === 'lost'
          ? nextStepOf(failureOf(state.reason))
          : 'Synod connects automatically. Check that the host is reachable, then try again.',
      ),
      outcomeUnknown: false,
    },
    state?.kind === 'lost' ? { cause: state.reason } : undefined,
  );
}

function timeoutOf(name: AgentCall, params: object): number {
  if (
    ['transferLeadership', 'reconfigure', 'prefixSizes', 'testAlerts', 'takeTurn', 'releaseTurn'].includes(name) &&
    'timeoutMs' in params
  )
    return Number(params.timeoutMs) + TRANSFER_MARGIN_MS;
  return name === 'start' || name === 'stop' || name === 'restart' ? SERVICE_TIMEOUT_MS : CALL_TIMEOUT_MS;
}
