/** The simulated hosts of one world, and each console's way to them. A console finds a host by its address. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { readFileSync } from 'node:fs';
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { listenAddressesOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { SYSTEM_USER } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { nodeAddressesOf } from '../../../../electron/contract/model/host-network.ts';
import type { HostShellScript, HostScriptName } from '../../../../electron/engine/hosts/port/script.ts';
import type {
  HostSession,
  HostTransport,
  HostRunOptions,
  FileUpload,
} from '../../../../electron/engine/hosts/port/transport.ts';
import type { HostConnector } from '../../../../electron/engine/hosts/registry/host-link.ts';
import { progressTimeoutsMs } from '../../../../electron/engine/state/failures/limits.ts';
import type { StoredHost } from '../../../../electron/engine/state/store/records.ts';
import { type Caller, type Fate, SimulatedConnection } from './connection.ts';
import { type HostDeps, SimulatedHost } from './host.ts';
import { digestOf, identityOf } from './observe-scripts.ts';
import { ScriptExit, type ScriptRun } from './script-run.ts';
import { simulatedScripts } from './scripts.ts';

const PAUSE_MS = 1;
/** Only size and digest of a larger file are kept. */
const MOST_KEPT_BYTES = 1 << 20;

export interface SimulatedCall {
  readonly caller: Caller;
  /** The name under which the console knows the host. */
  readonly host: string;
  readonly name: HostScriptName | 'facts' | 'upload';
  readonly effect: 'reads' | 'changes';
}

interface Way {
  readonly caller: Caller;
  readonly name: string;
  readonly connection: SimulatedConnection;
}

export class SimulatedHosts {
  readonly all: SimulatedHost[] = [];
  /** Is told of each call before it is sent, and may change what happens to it. */
  onCall: (call: SimulatedCall) => Partial<Fate> | undefined = () => undefined;
  readonly #deps: HostDeps & { readonly random: Random };
  /** For each boot of a host, the end of the last exclusive script. */
  readonly #flocks = new Map<string, Promise<unknown>>();

  constructor(deps: HostDeps & { readonly random: Random }) {
    this.#deps = deps;
  }

  add(name: string): SimulatedHost {
    const host = new SimulatedHost(this.#deps, name, this.all.length + 1);
    this.all.push(host);
    return host;
  }

  at(address: string): SimulatedHost | undefined {
    return this.all.find(({ addresses }) => addresses.includes(address));
  }

  /** For one console: the `link` of its `Hosts`, and the transport of its port. */
  transportFor(caller: Caller): HostTransport & HostConnector & { end(): void } {
    const ways = new Map<string, Way>();
    const wayTo = (hostId: string): Way => {
      const way = ways.get(hostId);
      if (way === undefined) throw new Error(`the console has no host ${hostId}`);
      return way;
    };
    const newWay = ({ name, address }: StoredHost): Way => {
      const to = { label: `${name} (${address})`, find: () => this.at(address) };
      return { caller, name, connection: new SimulatedConnection(this.#deps.scheduler, caller, to) };
    };
    const reach = async (way: Way, stored: StoredHost, signal?: AbortSignal) => {
      await way.connection.connect(signal);
      const { peer } = listenAddressesOf(nodeAddressesOf(stored));
      const call = { name: 'facts', effect: 'reads', timeoutMs: progressTimeoutsMs.script, signal } as const;
      return { state: () => way.connection.state, facts: () => this.#send(way, call, (host) => host.facts(peer)) };
    };
    return {
      end: () => ways.forEach(({ connection }) => connection.end()),
      watch: (stored, listener) => {
        ways.set(stored.hostId, newWay(stored));
        const { connection } = wayTo(stored.hostId);
        // The timers that the listener sets belong to its console, not to the world.
        const inConsole = AsyncLocalStorage.bind(listener);
        connection.listeners.add(inConsole);
        return () => connection.listeners.delete(inConsole);
      },
      reach: (stored, signal) => reach(wayTo(stored.hostId), stored, signal),
      tryOut: async ({ wanted }) => (await reach(newWay(wanted), wanted)).facts(),
      open: async ({ hostId, asRoot }, signal) => {
        const way = wayTo(hostId);
        await way.connection.connect(signal);
        return this.#session(way, asRoot);
      },
    };
  }

  #session(way: Way, asRoot: boolean): HostSession {
    const userOn = (host: SimulatedHost) => (asRoot ? 'root' : host.user);
    return {
      run: async <Input, Output>(script: HostShellScript<Input, Output>, input: Input, options: HostRunOptions) => {
        const { name, effect } = script;
        const { act, isExclusive, script: implemented } = simulatedScripts[name];
        if (implemented !== script) throw new Error(`two scripts are named ${name}`);
        const { signal, stdoutTo, patienceMs = progressTimeoutsMs.script, timeoutMs = patienceMs } = options;
        const printed: (string | Uint8Array)[] = [];
        const output = await this.#send(way, { name, effect, timeoutMs, signal }, (host, isHeard) => {
          const print = (bytes: string | Uint8Array) => void printed.push(bytes);
          const run = { ...this.#waitsOn(host, isHeard), host, files: host.files, user: userOn(host), print };
          const work = () => act(run, input as never);
          return isExclusive ? this.#inTurn(host, work) : work();
        });
        stdoutTo?.end(Buffer.concat(printed.map((piece) => Buffer.from(piece))));
        return output as Output;
      },
      upload: (file, signal) => {
        const call = { name: 'upload', effect: 'changes', timeoutMs: progressTimeoutsMs.script, signal } as const;
        const content = file.bytes <= MOST_KEPT_BYTES ? readFileSync(file.localPath) : '';
        return this.#send(way, call, (host) =>
          receive(host, file, { content, user: file.asNode ? SYSTEM_USER : userOn(host) }),
        );
      },
    };
  }

  #send<T>(
    { caller, name: host, connection }: Way,
    call: Pick<SimulatedCall, 'name' | 'effect'> & { timeoutMs: number; signal: AbortSignal | undefined },
    act: (host: SimulatedHost, isHeard: () => boolean) => T | Promise<T>,
  ): Promise<T> {
    const { name, effect, timeoutMs, signal } = call;
    const { random } = this.#deps;
    const usual = { arrivesAfterMs: random.between(1, 10), answersAfterMs: random.between(1, 10), isAnswerLost: false };
    const fate = { ...usual, ...this.onCall({ caller, host, name, effect }) };
    return connection.send({ command: name, fate, timeoutMs, signal }, act);
  }

  /** A script whose host has lost power never continues. */
  #waitsOn(host: SimulatedHost, isHeard: () => boolean): Pick<ScriptRun, 'pause' | 'report' | 'stopNode'> {
    const { boots } = host;
    const pause = () =>
      new Promise<void>((resolve) => this.#deps.scheduler.after(PAUSE_MS, () => host.boots === boots && resolve()));
    return {
      pause,
      report: async () => {
        await pause();
        if (!isHeard()) throw new ScriptExit(1, 'broken pipe');
      },
      // Stopping only fails if the power is lost, and then the pause does not end.
      stopNode: (nodeId) => host.services.stop(nodeId).then(pause, pause),
    };
  }

  #inTurn(host: SimulatedHost, work: () => unknown): Promise<unknown> {
    const done = (this.#flocks.get(host.bootId) ?? Promise.resolve()).then(work);
    this.#flocks.set(
      host.bootId,
      done.catch(() => undefined),
    );
    return done;
  }
}

function receive(
  { files }: SimulatedHost,
  file: FileUpload,
  { content, user }: { content: string | Uint8Array; user: string },
) {
  const { remotePath, mode, sha256, bytes } = file;
  const before = files.entry(remotePath);
  const isThere = digestOf(before) === sha256;
  if (!isThere || before?.mode !== mode)
    files.write(remotePath, content, { mode, owner: user, group: user, standsFor: { bytes, sha256 } });
  return { identity: isThere ? null : (identityOf(files.entry(remotePath)) ?? null) };
}
