/** Adds one host, and settles its host key. */
import { hasOwnNetwork, networkOf } from '../../contract/host-network.ts';
import { changedLabels } from '../../contract/labels.ts';
import type { HostView, NewHost } from '../../contract/model.ts';
import type { Remedy } from '../../contract/remedies.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { again, type OtherOptions } from '../again.ts';
import { CommandFailure, failureIn, refuseEarlierEngine, UsageError } from '../context.ts';
import { secretFromStdin } from '../secret.ts';
import { endAsInterrupted, onFirstInterrupt } from '../signals.ts';
import { confirm } from '../terminal.ts';
import { noteWarnings } from './host-configured.ts';
import { parseLabels } from './host-label.ts';
import { authOf, type LoginOptions } from './host-login.ts';
import { engineTooOld, networkChangeOf } from './host-network.ts';

interface Addition {
  readonly name: string;
  readonly given: LoginOptions;
  readonly withKey?: HostKeyChoice['withKey'];
  /** The caller has seen that no host has this name, so the fleet need not be fetched. */
  readonly isNameFree?: boolean;
}

/**
 * Adds a host and settles its key. If that fails, removes the host again, because an unreachable new host is usually a
 * typing error.
 */
export async function addAndTrust(client: EngineClient, addition: Addition): Promise<HostView> {
  const { name, given, withKey = again } = addition;
  const added = await withoutTrace(client, addition, () => addHost(client, name, given));
  return await settleHostKey(client, added, { expected: given.fingerprint, withKey }).catch(async (error: unknown) => {
    await client.hosts.remove({ hostId: added.hostId });
    const failed = withHintsToAddAgain(error, withKey);
    throw isNameOnly(given) && added.address === name ? withoutAddress(failed, name) : failed;
  });
}

/** The options of `host add` that do the same as a remedy for a host of the fleet. */
const WHEN_ADDING: Partial<Record<Remedy['kind'], readonly [lead: string, options: OtherOptions]>> = {
  changeKeyFile: ['To use another key file', { '--key': 'FILE' }],
  useOpenSsh: ["To use the system's ssh", { '--transport': 'openssh' }],
};

/** The host was removed again, so commands that change it would fail. Replaces them with commands that add it. */
function withHintsToAddAgain(error: unknown, addWith: (options: OtherOptions) => string): unknown {
  if (!(error instanceof CommandFailure) || error.failure.remedies === undefined) return error;
  const { nextStep, remedies } = error.failure;
  const hints = remedies.flatMap(({ kind }) => {
    const hint = WHEN_ADDING[kind];
    return hint === undefined ? [] : [`${hint[0]}: ${addWith(hint[1])}`];
  });
  return new CommandFailure({
    ...error.failure,
    nextStep: [nextStep, ...hints].join('\n'),
    remedies: remedies.filter(({ kind }) => WHEN_ADDING[kind] === undefined),
  });
}

const isNameOnly = ({ address, alias }: LoginOptions): boolean => address === undefined && alias === undefined;

/** The failure for a name that is neither in ~/.ssh/config nor a reachable address. */
function withoutAddress(error: unknown, name: string): unknown {
  const failure = failureIn(error);
  if (failure.kind !== 'unreachable') return error;
  const nextStep = `~/.ssh/config has no address for ${name}. To set it: ${again({ '--address': 'ADDRESS' })}`;
  return new CommandFailure({ ...failure, nextStep });
}

/** Removes the host again if Ctrl-C is pressed while `add` is connecting. */
async function withoutTrace(
  client: EngineClient,
  { name, isNameFree }: Addition,
  add: () => Promise<HostView>,
): Promise<HostView> {
  const named = async () => (await client.fleet.get()).hosts.find((host) => host.name === name);
  // A host with this name exists already, so `add` will be refused, and the host must not be removed.
  if (!isNameFree && (await named()) !== undefined) return await add();
  const forget = async (): Promise<void> => {
    const added = await named();
    // Since the caller looked, another command may have added a host of that name and reached it.
    if (isNameFree && added?.facts) return;
    if (added !== undefined) await client.hosts.remove({ hostId: added.hostId });
  };
  const stopListening = onFirstInterrupt(() => void forget().finally(stopListening).finally(endAsInterrupted));
  try {
    return await add();
  } finally {
    stopListening();
  }
}

async function addHost(client: EngineClient, name: string, given: LoginOptions): Promise<HostView> {
  refuseEarlierEngine(client, { '--label': given.label });
  const secret = given.passwordStdin ? await secretFromStdin('--password-stdin', `Password for ${name}: `) : null;
  const wanted = await newHost(client, name, given);
  const view = await client.hosts.add(wanted);
  if (hasOwnNetwork(wanted) && !hasOwnNetwork(view)) {
    await client.hosts.remove({ hostId: view.hostId });
    throw engineTooOld();
  }
  return secret === null ? view : await client.hosts.provideSecret({ hostId: view.hostId, secret });
}

/** Options override the values from ~/.ssh/config for the alias or address. */
async function newHost(client: EngineClient, name: string, given: LoginOptions): Promise<NewHost> {
  if (given.address === '') throw new UsageError('--address is empty');
  const alias = given.alias ?? (given.address === undefined ? name : null);
  const configured = await client.hosts.resolve({ alias: alias ?? given.address ?? name });
  noteWarnings([configured]);
  return {
    name,
    address: given.address ?? configured.address,
    port: given.port ?? configured.port,
    user: given.user ?? configured.user,
    auth: authOf(given),
    alias,
    via: given.via ?? null,
    transport: given.transport ?? 'builtin',
    ...networkOf(networkChangeOf(given)),
    labels: changedLabels(undefined, parseLabels(given.label ?? '')),
  };
}

interface HostKeyChoice {
  /** The expected fingerprint. undefined: asks the person at the terminal. */
  readonly expected: string | undefined;
  /** Returns the same command with other options, such as a fingerprint. */
  readonly withKey: (option: OtherOptions) => string;
}

/**
 * Settles an unknown host key: asks the person at the terminal, or compares it with the expected fingerprint. Never
 * trusts a key by itself.
 */
export async function settleHostKey(client: EngineClient, host: HostView, choice: HostKeyChoice): Promise<HostView> {
  const { expected, withKey } = choice;
  const { state, offeredKey, failure } = host.reachability;
  if (state === 'reachable')
    return expected === undefined ? host : client.hosts.trustKey({ hostId: host.hostId, fingerprint: expected });
  if (state !== 'hostKeyUnknown' || offeredKey === null) throw new CommandFailure(failure ?? notReached(host));
  const { fingerprint, keyType, jumpHost } = offeredKey;
  const whose = jumpHost === undefined ? host.name : `the jump host ${jumpHost}`;
  const agreed =
    expected === undefined
      ? await confirm('Is this the right key?', [
          `The ${keyType} key of ${whose} is not known yet:`,
          `  ${fingerprint}`,
        ])
      : expected === fingerprint;
  if (!agreed)
    throw new CommandFailure({
      ...notReached(host),
      kind: expected === undefined ? 'hostKeyUnknown' : 'hostKeyMismatch',
      message: `The ${keyType} key of ${whose} is ${fingerprint}${expected === undefined ? ', which is not trusted yet' : `, not ${expected}`}.`,
      nextStep: `Compare it on ${jumpHost === undefined ? 'the host' : 'the jump host'} (ssh-keygen -lf /etc/ssh/ssh_host_${/ed25519|ecdsa|rsa/.exec(keyType)?.[0] ?? '*'}_key.pub). If it matches: ${withKey({ '--fingerprint': fingerprint })}${jumpHost === undefined ? '' : ` (the next question is about the key of ${host.name})`}`,
    });
  const trusted = await client.hosts.trustKey({ hostId: host.hostId, fingerprint });
  // After the jump host's key, the key of the host itself must be settled.
  return await settleHostKey(client, trusted, { withKey, expected: undefined });
}

function notReached(host: HostView) {
  return {
    kind: 'unreachable',
    message: `${host.name} cannot be used: it is ${host.reachability.state}.`,
    host: host.name,
    step: 'connect',
    command: null,
    exitCode: null,
    stderr: null,
    nextStep: 'Correct the address, port or login.',
  } as const;
}
