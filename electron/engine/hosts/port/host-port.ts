/** The only interface between a change and a host. Previews get a `HostReader`, steps a `HostAccess`. Both hide SSH. */
import type { Writable } from 'node:stream';
import type { InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { CommandLog } from '../../state/audit/command-log.ts';
import type { GatheredHostFacts } from '../registry/facts.ts';
import type { HostRegistry } from '../registry/hosts.ts';
import type { ReadOnlyShellScript, HostShellScript, ScriptLimits } from './script.ts';
import type { HostSession, HostTransport, HostLogin, FileUpload, UploadedFile } from './transport.ts';

export interface HostCallOptions {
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

/** Calls throw SshError: `commandFailed` with the script's exit code, `outcomeUnknown` if the answer was lost. See `runRemoteScript`. */
export interface HostReader {
  /** Logs in, and becomes root if the login says so. Every other call does that too. */
  connect(login: HostLogin, signal?: AbortSignal): Promise<void>;
  /** See `HostRegistry.gather`. */
  gather(hostId: string, signal?: AbortSignal, options?: { again?: boolean }): Promise<GatheredHostFacts>;
  /** The last known reachability. Does not contact the host. */
  isReachable(hostId: string): boolean;
  read<Input, Output>(script: ReadOnlyShellScript<Input, Output>, input: Input, call: HostCallOptions): Promise<Output>;
}

export interface HostAccess extends HostReader {
  run<Input, Output>(script: HostShellScript<Input, Output>, input: Input, call: HostCallOptions): Promise<Output>;
  /** Does nothing if the host has the file, and continues an interrupted upload. */
  upload(file: FileUpload, call: HostCallOptions): Promise<UploadedFile>;
}

/** Root in `system` mode, otherwise the host's user. */
export function loginForInstallMode(
  { place }: { readonly place: InstallMode },
  { hostId }: { readonly hostId: string },
): HostLogin {
  return { hostId, asRoot: place === 'system' };
}

export function createHostAccess(
  hosts: Pick<HostRegistry, 'get' | 'gather' | 'isReachable'>,
  transport: HostTransport,
): HostAccess {
  const logged = async <T>(
    call: HostCallOptions,
    name: string,
    work: (session: HostSession) => Promise<T>,
  ): Promise<T> => {
    const { login, signal, log, what = name } = call;
    const session = await transport.open(login, signal);
    return log ? log.record(hosts.get(login.hostId).name, what, () => work(session)) : work(session);
  };
  const run: HostAccess['run'] = (script, input, call) => {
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
