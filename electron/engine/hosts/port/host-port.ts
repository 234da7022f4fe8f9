/** The only interface between a change and a host. Previews get a `HostReader`, steps a `HostPort`. Both hide SSH. */
import type { Writable } from 'node:stream';
import type { InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { CommandLog } from '../../state/audit/command-log.ts';
import type { GatheredFacts } from '../registry/facts.ts';
import type { HostRegistry } from '../registry/hosts.ts';
import type { ReadingScript, Script, ScriptLimits } from './script.ts';
import type { HostSession, HostTransport, HostLogin, Upload, UploadedFile } from './transport.ts';

export interface HostCall {
  readonly login: HostLogin;
  readonly signal?: AbortSignal | undefined;
  /** Records the call in the audit log, as `what`. */
  readonly log?: CommandLog | null | undefined;
  /** Default: the script's name. */
  readonly what?: string;
  /** Overrides the script's own limits. */
  readonly limits?: ScriptLimits;
  /** Receives the output, of any size, and is ended with it. */
  readonly stdoutTo?: Writable | undefined;
}

/** Calls throw SshError: `commandFailed` with the script's exit code, `outcomeUnknown` if the answer was lost. See `runScript`. */
export interface HostReader {
  /** Logs in, and becomes root if the login says so. Every other call does that too. */
  connect(login: HostLogin, signal?: AbortSignal): Promise<void>;
  /** See `HostRegistry.gather`. */
  gather(hostId: string, signal?: AbortSignal, options?: { again?: boolean }): Promise<GatheredFacts>;
  /** The last known reachability. Does not contact the host. */
  isReachable(hostId: string): boolean;
  read<Input, Output>(script: ReadingScript<Input, Output>, input: Input, call: HostCall): Promise<Output>;
}

export interface HostPort extends HostReader {
  run<Input, Output>(script: Script<Input, Output>, input: Input, call: HostCall): Promise<Output>;
  /** Does nothing if the host has the file, and continues an interrupted upload. */
  upload(file: Upload, call: HostCall): Promise<UploadedFile>;
}

/** Root in `system` mode, otherwise the host's user. */
export function loginFor(
  { place }: { readonly place: InstallMode },
  { hostId }: { readonly hostId: string },
): HostLogin {
  return { hostId, asRoot: place === 'system' };
}

export function hostPort(
  hosts: Pick<HostRegistry, 'get' | 'gather' | 'isReachable'>,
  transport: HostTransport,
): HostPort {
  const logged = async <T>(call: HostCall, name: string, work: (session: HostSession) => Promise<T>): Promise<T> => {
    const { login, signal, log, what = name } = call;
    const session = await transport.open(login, signal);
    return log ? log.record(hosts.get(login.hostId).name, what, () => work(session)) : work(session);
  };
  const run: HostPort['run'] = (script, input, call) => {
    const { signal, stdoutTo, limits = script.limits } = call;
    return logged(call, script.name, (session) => session.run(script, input, { ...limits, signal, stdoutTo }));
  };
  return {
    connect: async (login, signal) => void (await transport.open(login, signal)),
    gather: (hostId, signal, options) => hosts.gather(hostId, signal, options),
    isReachable: (hostId) => hosts.isReachable(hostId),
    read: run,
    run,
    upload: (file, call) => logged(call, `upload ${file.remotePath}`, (session) => session.upload(file, call.signal)),
  };
}
