/**
 * The agents of the fleet, with one session per host that has a node. An agent only runs while its session's channel
 * is open. So after the console has closed, only the nodes keep running. All observations of running clusters and
 * most changes to them go through agents.
 */
import type { AgentCall, AgentParams, AgentResult } from '../../../../cluster-node/shared/contract/calls/agent.ts';
import { hostLayout, hostPaths, type InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { type ShellCommand, sh } from '../ssh/basics/shell-command.ts';
import {
  type AgentListener,
  AgentSession,
  type AgentState,
  type AgentTarget,
  agentNotConnectedError,
  type AgentSessionOptions,
} from './agent-session.ts';

/** Versions of the programs that start the agent, and the nodes' installation mode. */
export interface AgentVersions {
  readonly runtimeVersion: string;
  readonly releaseVersion: string;
  readonly place: InstallMode;
}

/** The agent that belongs to the release of this host's nodes. */
export function agentTarget(host: { hostId: string; name: string }, versions: AgentVersions): AgentTarget {
  const asRoot = versions.place === 'system';
  return {
    hostId: host.hostId,
    host: host.name,
    asRoot,
    command: asRoot ? systemCommand(versions) : homeCommand(versions),
  };
}

/** A session may start outside of $HOME (SetEnv, login scripts). */
function homeCommand({ runtimeVersion, releaseVersion }: AgentVersions): ShellCommand {
  return sh`cd "$HOME" && exec ${hostLayout.runtime(runtimeVersion)} ${hostLayout.release(releaseVersion)} agent`;
}

function systemCommand({ runtimeVersion, releaseVersion }: AgentVersions): ShellCommand {
  const place = hostPaths('system');
  return sh`cd / && exec ${place.runtime(runtimeVersion)} ${place.release(releaseVersion)} agent --place system`;
}

export interface AgentPoolOptions extends Omit<AgentSessionOptions, 'target' | 'listener'> {
  /** Returns the host that a known node belongs to. Reports about the node from a clone of that host are dropped. */
  readonly hostOf?: (nodeId: string) => string | undefined;
  /** Reports about these nodes are dropped, because their cluster needs an upgrade. */
  readonly isIgnored?: (nodeId: string) => boolean;
}

export class AgentPool {
  readonly #options: AgentPoolOptions;
  readonly #sessions = new Map<string, AgentSession>();
  readonly #listeners = new Set<AgentListener>();
  readonly #fanOut: AgentListener;
  /** Sessions that are being closed. */
  readonly #ending = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(options: AgentPoolOptions) {
    this.#options = options;
    const isHeard = (nodeId: string, hostId: string) =>
      (options.hostOf?.(nodeId) ?? hostId) === hostId && !options.isIgnored?.(nodeId);
    this.#fanOut = {
      onSample: (received) => {
        const nodes = received.sample.nodes.filter(({ service }) => isHeard(service.nodeId, received.hostId));
        this.#tell((listener) => listener.onSample?.({ ...received, sample: { ...received.sample, nodes } }));
      },
      onNodeEvents: (received) => {
        if (isHeard(received.nodeId, received.hostId)) this.#tell((listener) => listener.onNodeEvents?.(received));
      },
      onState: (hostId, state) => this.#tell((listener) => listener.onState?.(hostId, state)),
    };
  }

  /** An error in a listener must not end the agent's channel. */
  #tell(tell: (listener: AgentListener) => void): void {
    for (const listener of this.#listeners)
      try {
        tell(listener);
      } catch (error) {
        this.#options.log.error({ err: error }, 'agent message not processed');
      }
  }

  /** Calls the listener with everything that the agents report. Returns a function that unsubscribes. */
  listen(listener: AgentListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Keeps an agent running on this host. If the command has changed, the old agent is replaced. */
  attach(target: AgentTarget): void {
    if (this.#isClosed) return;
    const known = this.#sessions.get(target.hostId);
    if (known?.target.command === target.command) return known.retryNow();
    this.detachSoon(target.hostId);
    this.#sessions.set(target.hostId, new AgentSession({ ...this.#options, target, listener: this.#fanOut }));
  }

  /** For a host that is known to be back. */
  retryNow(hostId: string): void {
    this.#sessions.get(hostId)?.retryNow();
  }

  /** See `AgentSession.expectLoss`. */
  expectLoss(hostId: string): void {
    this.#sessions.get(hostId)?.expectLoss();
  }

  async detach(hostId: string): Promise<void> {
    const session = this.#sessions.get(hostId);
    this.#sessions.delete(hostId);
    await session?.close();
  }

  /** Like `detach`, but only `close` waits for the agent's end. */
  detachSoon(hostId: string): void {
    const ended: Promise<unknown> = this.detach(hostId).finally(() => this.#ending.delete(ended));
    this.#ending.add(ended);
  }

  /** null: this host needs no agent. */
  stateOf(hostId: string): AgentState | null {
    return this.#sessions.get(hostId)?.state ?? null;
  }

  /** Host clock minus engine clock, in milliseconds. null: unknown. */
  clockOffsetMs(hostId: string): number | null {
    return this.#sessions.get(hostId)?.offset.offsetMs ?? null;
  }

  /** Uncertainty of the clock offset, plus or minus, in milliseconds. null: unknown. */
  clockDoubtMs(hostId: string): number | null {
    return this.#sessions.get(hostId)?.offset.doubtMs ?? null;
  }

  /** Throws AgentError. See its `outcomeUnknown`. */
  async call<C extends AgentCall>(hostId: string, name: C, params: AgentParams<C>): Promise<AgentResult<C>> {
    const session = this.#sessions.get(hostId);
    if (!session) throw agentNotConnectedError(hostId, name, null);
    return session.call(name, params);
  }

  /** Like `call`, for a node outside the fleet. Its agent runs only during `work`, and its samples are discarded. */
  async visit<T>(target: AgentTarget, work: (agent: Pick<AgentSession, 'call'>) => Promise<T>): Promise<T> {
    const tried = Promise.withResolvers<void>();
    const listener = { onState: () => tried.resolve() };
    const session = new AgentSession({ ...this.#options, target, listener });
    try {
      await tried.promise;
      return await work(session);
    } finally {
      await session.close();
    }
  }

  /** Ends all agents. Nodes keep running. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const hostId of this.#sessions.keys()) this.detachSoon(hostId);
    await Promise.all(this.#ending);
  }
}
