/**
 * One connection to an agent, from its first line to its end. Every received line is parsed here, once. An invalid
 * line ends the connection, because the lines after it cannot be trusted.
 */

import type { Readable, Writable } from 'node:stream';
import { ProgressTimeout } from '../../../../cluster-node/shared/basics/progress-timeout.ts';
import type { CallError } from '../../../../cluster-node/shared/contract/calls/admin.ts';
import {
  AGENT_PROTOCOL_VERSION,
  type AgentCall,
  type AgentMessage,
  type AgentParams,
  type AgentResult,
  agentCalls,
  agentMessageSchema,
  MAX_AGENT_LINE_BYTES,
} from '../../../../cluster-node/shared/contract/calls/agent.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { AgentErrorKind } from '../../../contract/model/failure-kinds.ts';
import { type Advice, advice, asNextStep } from '../../state/failures/pure/advice.ts';
import { AgentError } from './agent-error.ts';
import { LineReader } from './line-reader.ts';

/** The streams of a running agent: an SSH channel or a child process. The agent exits when its input ends. */
export interface AgentChannel {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Closes the channel, if ending its input is not enough. */
  readonly close?: () => void;
  /** Grows while the agent uses the CPU. */
  readonly measureCpu?: () => Promise<number | null>;
}

export type AgentHello = Extract<AgentMessage, { kind: 'hello' }>;
export type SamplePush = Extract<AgentMessage, { kind: 'sample' }>;
export type NodeEventsPush = Extract<AgentMessage, { kind: 'nodeEvents' }>;

export interface AgentLinkOptions {
  readonly channel: AgentChannel;
  /** Name of the host, for errors. */
  readonly host: string;
  readonly onSample: (push: SamplePush) => void;
  readonly onNodeEvents: (push: NodeEventsPush) => void;
}

/** A starting agent is given up after this long without data and without use of the CPU. */
const HELLO_TIMEOUT_MS = 15_000;
/** The agent sends a sample every second. After this long without data, it counts as lost. */
const SILENCE_MS = 6000;
/**
 * A slow host may stay silent for as long as its agent took to start, up to this limit. Restarting the agent would only
 * slow the host further.
 */
const MAX_SILENCE_MS = 60_000;
const MAX_UNSENT_BYTES = 1 << 20;
const MAX_STDERR_BYTES = 4096;

/** Calls that change something. If the answer is lost, their effect is unknown. */
export const mutatingAgentCalls: ReadonlySet<AgentCall> = new Set<AgentCall>([
  'start',
  'stop',
  'restart',
  'kill',
  'transferLeadership',
  'reconfigure',
  'injectFault',
  'healFault',
  'limitClient',
]);

/** These calls may take any time on a slow host. The agent aborts them itself if its disk hangs. */
const longReads: ReadonlySet<AgentCall> = new Set<AgentCall>([
  'recording',
  'recordSurvey',
  'logPage',
  'logTail',
  'busiest',
]);

interface Pending {
  readonly patience: ProgressTimeout;
  readonly settle: (reply: { result: unknown } | { error: AgentError }) => void;
  readonly fail: (kind: AgentErrorKind, message: string) => AgentError;
  readonly refused: (error: CallError) => AgentError;
}

export class AgentLink {
  /** The agent's first line. Rejects with AgentError if none arrives, or if it has another protocol version. */
  readonly hello: Promise<AgentHello>;
  /** Resolves with the reason when the connection has ended. */
  readonly ended: Promise<AgentError>;
  readonly #options: AgentLinkOptions;
  readonly #reader = new LineReader(MAX_AGENT_LINE_BYTES);
  readonly #pending = new Map<number, Pending>();
  readonly #greeting = Promise.withResolvers<AgentHello>();
  readonly #ending = Promise.withResolvers<AgentError>();
  readonly #openedAtMs = performance.now();
  #over = false;
  #greeted = false;
  #hasSampled = false;
  #waitsForSlowWork = false;
  #nextId = 1;
  #stderr = '';
  #watchdog: ProgressTimeout;

  constructor(options: AgentLinkOptions) {
    this.#options = options;
    this.hello = this.#greeting.promise;
    this.hello.catch(() => undefined);
    this.ended = this.#ending.promise;
    const onLate = () => this.#end('timeout', 'the agent did not send its greeting');
    this.#watchdog = new ProgressTimeout(HELLO_TIMEOUT_MS, onLate, { measure: options.channel.measureCpu });
    this.#listen(options.channel);
  }

  #listen(channel: AgentChannel): void {
    channel.stdout.on('data', (chunk: Buffer) => this.#receive(chunk));
    channel.stdout.on('end', () => this.#end(this.#hasRefused() ? 'notStarted' : 'connectionLost', 'the agent exited'));
    channel.stdout.on('close', () => this.#end('connectionLost', 'the channel closed'));
    channel.stdout.on('error', (error) => this.#end('connectionLost', error.message, error));
    channel.stdin.on('error', (error) => this.#end('connectionLost', error.message, error));
    channel.stderr.on('error', () => undefined);
    channel.stderr.on('data', (chunk: Buffer) => {
      this.#stderr = (this.#stderr + chunk.toString('utf8')).slice(-MAX_STDERR_BYTES);
    });
  }

  #hasRefused(): boolean {
    return !this.#greeted && this.#stderr.trim() !== '';
  }

  #receive(chunk: Buffer): void {
    if (this.#over) return;
    if (this.#greeted) this.#watchdog.progress();
    // Count this as progress for all pending calls: their replies are queued behind a long line that is still arriving.
    if (!chunk.includes('\n')) for (const { patience } of this.#pending.values()) patience.progress();
    for (const message of this.#messagesIn(chunk)) this.#dispatch(message);
  }

  /**
   * Ends the connection at the first line that is not a valid message. Errors of the code that handles a message are
   * not caught here.
   */
  *#messagesIn(chunk: Buffer): Generator<AgentMessage, void, void> {
    try {
      for (const line of this.#reader.push(chunk)) {
        if (this.#over) return;
        yield agentMessageSchema.parse(JSON.parse(line));
      }
    } catch (error) {
      this.#end('badAnswer', 'the agent sent a line that violates its protocol', error);
    }
  }

  #watch(): void {
    const startMs = Math.round(performance.now() - this.#openedAtMs);
    const silenceMs = Math.min(Math.max(SILENCE_MS, startMs), MAX_SILENCE_MS);
    const onSilent = () => this.#end('silent', `nothing was received for ${formatDuration(silenceMs)}`);
    // Until the first sample, CPU use counts as progress, because that sample costs many times as much as later ones.
    const measure = async () => (this.#hasSampled ? null : ((await this.#options.channel.measureCpu?.()) ?? null));
    this.#watchdog.stop();
    this.#watchdog = new ProgressTimeout(silenceMs, onSilent, { measure });
  }

  #dispatch(message: AgentMessage): void {
    if (!this.#greeted) return this.#greet(message);
    switch (message.kind) {
      case 'hello':
        return this.#end('badAnswer', 'the agent sent its greeting twice');
      case 'sample':
        if (!this.#hasSampled) this.#watch();
        this.#hasSampled = true;
        this.#waitsForSlowWork = message.waitsForSlowWork ?? false;
        return this.#options.onSample(message);
      case 'nodeEvents':
        return this.#options.onNodeEvents(message);
      case 'reply': {
        const pending = this.#pending.get(message.id);
        this.#pending.delete(message.id);
        // The call may have timed out already. Then the answer is ignored, and the caller checks the effect.
        pending?.settle(message.ok ? { result: message.result } : { error: pending.refused(message.error) });
      }
    }
  }

  #greet(message: AgentMessage): void {
    if (message.kind !== 'hello') return this.#end('badAnswer', `the agent sent a ${message.kind} before its greeting`);
    if (message.protocolVersion !== AGENT_PROTOCOL_VERSION)
      return this.#end(
        'wrongVersion',
        `the agent uses protocol ${message.protocolVersion}, but this console uses ${AGENT_PROTOCOL_VERSION}`,
      );
    this.#greeted = true;
    this.#watch();
    this.#greeting.resolve(message);
  }

  /**
   * Sends a call and gives up after `timeoutMs` without progress. Throws AgentError. Its `outcomeUnknown` says whether a
   * change may have been made.
   */
  async call<C extends AgentCall>(name: C, params: AgentParams<C>, timeoutMs: number): Promise<AgentResult<C>> {
    const fail = (kind: AgentErrorKind, message: string) => this.#callError({ name, params, kind, message });
    if (this.#over || !this.#greeted) throw fail('notConnected', 'the agent is not connected');
    if (this.#options.channel.stdin.writableLength > MAX_UNSENT_BYTES)
      throw fail('notConnected', 'the host is not reading the data sent to it');
    const result = await this.#exchange({ name, params, timeoutMs, fail });
    const parsed = agentCalls[name].result.safeParse(result);
    if (!parsed.success) throw fail('badAnswer', `the response to ${name} is invalid: ${parsed.error.message}`);
    return parsed.data as AgentResult<C>;
  }

  #exchange(request: { name: AgentCall; params: unknown; timeoutMs: number; fail: Pending['fail'] }): Promise<unknown> {
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      const onLate = () => {
        this.#pending.delete(id);
        reject(request.fail('timeout', `no response within ${formatDuration(request.timeoutMs)}`));
      };
      const isSlow = () => this.#waitsForSlowWork || longReads.has(request.name);
      const patience = new ProgressTimeout(request.timeoutMs, onLate, { isSlow });
      this.#pending.set(id, {
        patience,
        fail: request.fail,
        refused: (error) => this.#callError({ ...request, ...error }),
        settle: (reply) => {
          patience.stop();
          if ('error' in reply) reject(reply.error);
          else resolve(reply.result);
        },
      });
      this.#options.channel.stdin.write(`${JSON.stringify({ id, call: request.name, params: request.params })}\n`);
    });
  }

  #callError(about: Omit<CallError, 'kind'> & { name: AgentCall; params: unknown; kind: AgentErrorKind }): AgentError {
    const lost = about.kind === 'timeout' || about.kind === 'connectionLost' || about.kind === 'badAnswer';
    const subject = (about.params as { nodeId?: string }).nodeId ?? '';
    return new AgentError({
      kind: about.kind,
      host: this.#options.host,
      command: `synod-node agent: ${about.name} ${subject}`.trimEnd(),
      message: `${this.#options.host}: ${about.message}`,
      ...asNextStep(about.nextStep ?? nextStepFor(about.kind)),
      exitReason: about.exitReason,
      outcomeUnknown: lost && mutatingAgentCalls.has(about.name),
    });
  }

  /** Closes the connection, which ends the agent. */
  close(): void {
    this.#end('connectionLost', 'the console closed the channel');
  }

  #end(kind: AgentErrorKind, message: string, cause?: unknown): void {
    if (this.#over) return;
    this.#over = true;
    this.#watchdog.stop();
    // After an interrupted installation, Node's stack trace would bury the one line that matters.
    const said = /^Error: Cannot find module .*/m.exec(this.#stderr)?.[0] ?? this.#stderr.trim();
    const reason = new AgentError(
      {
        kind,
        host: this.#options.host,
        command: 'synod-node agent',
        message: `${this.#options.host}: ${message}${said ? `; its output was: ${said}` : ''}`,
        ...asNextStep(nextStepFor(kind)),
        outcomeUnknown: false,
      },
      { cause },
    );
    for (const pending of this.#pending.values()) pending.settle({ error: pending.fail('connectionLost', message) });
    this.#pending.clear();
    this.#greeting.reject(reason);
    this.#options.channel.stdin.end();
    this.#options.channel.stdout.destroy();
    this.#options.channel.close?.();
    this.#ending.resolve(reason);
  }
}

function nextStepFor(kind: AgentErrorKind): Advice {
  switch (kind) {
    case 'notConnected':
    case 'connectionLost':
    case 'silent':
      return 'Synod reconnects automatically. Check that the host is reachable, then try again.';
    case 'notStarted':
      return advice("Apply the cluster's plan, which installs the missing programs.", { kind: 'applyPlan' });
    case 'timeout':
      return 'Check the state of the node, then try again.';
    case 'wrongVersion':
    case 'badAnswer':
      return advice("Apply the cluster's plan, which installs this console's release on the host.", {
        kind: 'applyPlan',
      });
    default:
      return advice("Read the node's log, then try again.", { kind: 'showLog' });
  }
}
