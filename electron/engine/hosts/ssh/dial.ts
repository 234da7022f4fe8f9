/** Connects to a host, directly or through jump hosts. Limits the number of simultaneous attempts. */
import type { SshLink, OpenProxyStream } from './basics/link.ts';
import { SshError } from './basics/ssh-error.ts';
import { hostLabel, type SshTarget } from './basics/target.ts';
import { connectOpenSsh } from './openssh/openssh-connect.ts';
import { type SshConnectOptions, connectSsh2 } from './ssh2/connect.ts';

export interface DialOptions extends Omit<SshConnectOptions, 'stream'> {
  openProxy: OpenProxyStream;
  /** Waits until this host may connect. Returns a function that lets the next one connect. */
  enter: () => Promise<() => void>;
  /** Node executable that answers the prompts of the system's ssh. */
  nodePath: string;
}

/** Throws SshError. */
export async function dial(target: SshTarget, options: DialOptions): Promise<SshLink> {
  if (target.refusal !== undefined) throw refused(target);
  try {
    return await dialAllowed(target, options);
  } catch (error) {
    throw error instanceof SshError ? withPassedOver(target, error) : error;
  }
}

function refused(target: SshTarget): SshError {
  return new SshError({
    kind: 'badConfiguration',
    host: hostLabel(target),
    problem: `the SSH configuration of this computer forbids logging in to this host (RefuseConnection): ${target.refusal}`,
    nextStep: 'Follow that message, or remove the line; the host was not contacted.',
  });
}

/** Adds the ignored parts of the SSH configuration to the error, because they may have caused it. */
function withPassedOver(target: SshTarget, error: SshError): SshError {
  const passedOver = target.passedOver ?? [];
  if (passedOver.length === 0) return error;
  const { kind, host, problem, remedies, offeredKey } = error;
  const nextStep = `${error.nextStep} Synod skipped blocks of the SSH configuration that it does not support: ${passedOver.join('; ')}.`;
  return new SshError({ kind, host, problem, nextStep, remedies, offeredKey: offeredKey ?? undefined, cause: error });
}

async function dialAllowed(target: SshTarget, options: DialOptions): Promise<SshLink> {
  // The system's ssh runs a ProxyCommand itself.
  const needsStream = target.openSsh === undefined ? target.via !== undefined : target.via?.kind === 'jump';
  // Opened before this host takes a connection slot, because the jump host needs a slot too.
  const stream = needsStream ? await options.openProxy(target, options.signal) : undefined;
  let leave = (): void => {};
  try {
    leave = await options.enter();
    return await (target.openSsh === undefined ? connectSsh2 : connectOpenSsh)(target, { ...options, stream });
  } catch (error) {
    stream?.destroy();
    throw error;
  } finally {
    leave();
  }
}
