/** How hosts are reached: adds one, settles its host key, and changes its login and addresses. */
import { InvalidArgumentError } from 'commander';
import type { HostChange } from '../../contract/changes/host-change.ts';
import {
  hostNetworkInputSchema,
  type HostNetwork,
  type HostNetworkChange,
  hostNetworkFields,
  hostNetworkOf,
  hostNetworkFieldTexts,
} from '../../contract/model/host-network.ts';
import { applyLabelsChange } from '../../contract/model/labels.ts';
import type { SshConfigHost, HostAuth } from '../../contract/model/login.ts';
import type { HostView, NewHost, Operation } from '../../contract/model/model.ts';
import type { Remedy } from '../../contract/model/remedies.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { reachabilityWords } from '../../shared/reachability-words.ts';
import { formatRerunCommand, type OptionOverrides } from '../printing/rerun-command.ts';
import { defineCommand, type OptionValues } from '../parsing/command.ts';
import { previewChange } from '../../contract/change-kinds.ts';
import { startChange } from '../running/change.ts';
import { CommandFailure, planExitCodes, UsageError } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printNote, printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { findHost, parseNewName } from '../parsing/find.ts';
import { followOperation } from '../running/follow.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import {
  auditReasonOption,
  commaListOption,
  outageOption,
  parseHostKeyFingerprint,
  portOption,
  yesOption,
  lockoutOption,
} from '../parsing/options.ts';
import { exitAsInterrupted, onFirstInterrupt } from '../starting/signals.ts';
import { confirm } from '../starting/terminal.ts';
import { secretFromStdin } from '../parsing/text-input.ts';
import { resumeApplyCommand } from './apply-plan.ts';
import { parseLabels } from './host.ts';

function addressOption(field: (typeof hostNetworkFields)[number]) {
  const parse = (text: string) => {
    const { data, error } = hostNetworkInputSchema.shape[field].safeParse(text);
    if (data === undefined) throw new InvalidArgumentError(`${error?.issues[0]?.message}.`);
    return data;
  };
  return {
    about: `${hostNetworkFieldTexts[field].meaning} (default: ${hostNetworkFieldTexts[field].standard})`,
    parse,
  };
}

const fingerprintOption = {
  '--fingerprint <SHA256:…>': {
    about: 'trust only the host key with this fingerprint',
    parse: parseHostKeyFingerprint,
  },
};
const routeOptions = {
  '--transport <transport>': {
    about:
      "SSH client to use: the built-in client (default for new hosts) or the system's OpenSSH; choose OpenSSH if you log in with a certificate or hardware key",
    choices: ['builtin', 'openssh'] as const,
  },
  '--via <jumps>': 'jump hosts: [user@]host[:port],…; "none" connects directly, "configured" follows ~/.ssh/config',
};
const loginOptions = {
  '--address <address>': 'host name or IP address',
  '--port <port>': portOption('SSH port'),
  '--user <user>': 'SSH user',
  '--key <file>': 'SSH private key file',
  '--agent': { about: 'use only the SSH agent', conflicts: ['key', 'passwordStdin'] },
  '--password-stdin': 'read the SSH password or the key passphrase from stdin',
  '--alias <name>': 'host alias in ~/.ssh/config',
  ...fingerprintOption,
  ...routeOptions,
  '--peer-address <address>': addressOption('peerAddress'),
  '--client-address <address>': addressOption('clientAddress'),
  '--listen-peer <address>': addressOption('listenPeer'),
  '--listen-client <address>': addressOption('listenClient'),
};
const addOptions = {
  ...loginOptions,
  '--via <jumps>': 'jump hosts: [user@]host[:port],…; "none" connects directly',
  '--label <key=value>': commaListOption("labels that describe the host's location, such as rack=r1"),
};
export type HostLoginOptions = Omit<OptionValues<typeof addOptions>, keyof HostNetwork> & HostNetwork;

export const hostLoginCommands = [
  defineCommand('host add <name>', {
    about: 'add a host and connect to it; defaults come from ~/.ssh/config',
    args: {
      name: 'name for the host (lower-case letters, digits and hyphens); if you omit --address and --alias, this name is looked up in ~/.ssh/config',
    },
    options: { ...addOptions, ...auditReasonOption },
    engine: 'anew',
    run: async (given, client) =>
      printReach(given, await addAndTrustHost(client, { name: parseNewName(given.name), given })),
  }),
  defineCommand('host trust <host>', {
    about: "trust a host's SSH key; asks for confirmation unless --fingerprint is specified",
    options: { ...fingerprintOption, ...auditReasonOption },
    async run(given, client) {
      const { hostId } = findHost(await client.fleet.get(), given.host);
      const { host } = await client.hosts.check({ hostId });
      printReach(
        given,
        await settleHostKey(client, host, { expected: given.fingerprint, withKey: formatRerunCommand }),
      );
    },
  }),
  defineCommand('host way <host>', {
    about: 'change the SSH client or jump hosts used for a host, and reconnect',
    options: { ...routeOptions, ...auditReasonOption },
    prepare({ transport, via }) {
      if ((transport ?? via) === undefined) throw new UsageError('use --transport or --via');
    },
    async run({ transport, via, ...given }, client) {
      const { hostId } = findHost(await client.fleet.get(), given.host);
      const host = await client.hosts.setConnection({ hostId, transport, via: via === 'configured' ? null : via });
      const { failure, state } = host.reachability;
      if (failure !== null) throw new CommandFailure(failure);
      const jumps = host.via === null ? '' : host.via === 'none' ? ', directly' : ` via ${host.via}`;
      printResult(given, { host }, () => `${given.host}: ${state} with ${host.transport}${jumps}.`);
    },
  }),
  defineCommand('host change <host>', {
    about: "change a host's name, address or login, and update the clusters that use the host",
    options: {
      '--name <name>': 'new name for the host',
      ...loginOptions,
      ...yesOption,
      ...outageOption,
      ...lockoutOption,
      ...auditReasonOption,
    },
    notes: `
Synod tests new SSH settings by logging in, and rejects them if the host key has changed.
If you change an address that a node uses, Synod asks before it restarts the cluster's nodes.
To reset a peer, client or listen address, set it to "default". If the command is interrupted, run
"synod cluster apply CLUSTER" to complete the change.
Exit code 1 means that the change was rejected or failed, possibly partway through.
Exit code 2 means that you did not confirm the change, or that some nodes are not updated yet.`,
    prepare({ flags }) {
      if (flags.every((flag) => ['--yes', '--accept-outage', '--why', '--fingerprint'].includes(flag)))
        throw new UsageError('specify what to change, for example with --address');
    },
    async run(given, client) {
      const change = await changeOf(findHost(await client.fleet.get(), given.host).hostId, given.host, given);
      const preview = await previewChange(client, { kind: 'hostChange', ...change });
      const { result } = await startChange({ ...given, yes: given.yes || !preview.restartsNodes }, client, {
        request: { kind: 'hostChange', ...change, consents: preview.consents },
        preview,
        previewLines: [],
      });
      const { host, operationIds, waiting, remedies } = result;
      const operations: Operation[] = [];
      const { clusters } = await client.fleet.get();
      for (const operationId of operationIds) {
        const { clusterId } = await client.operations.get({ operationId });
        const name = clusters.find((cluster) => cluster.clusterId === clusterId)?.name;
        operations.push(await followOperation(client, operationId, name && resumeApplyCommand(name, preview)));
      }
      if (waiting.length > 0) process.exitCode = planExitCodes.pending;
      printResult(given, { host, operations, waiting, remedies }, () => [
        `${host.name}: ${host.user}@${host.address}, port ${host.port} (${reachabilityWords[host.reachability.state]}).`,
        hostNetworkFields
          .filter((field) => change[field] !== undefined)
          .map(
            (field) =>
              `${hostNetworkFieldTexts[field].label}: ${host[field] ?? hostNetworkFieldTexts[field].standard}.`,
          ),
        operations.map(({ title, outcome }) => outcome ?? title),
        waiting,
        remedyHintsFor({ remedies }),
      ]);
    },
  }),
];

function printReach(given: GlobalOptions, host: HostView): void {
  const { state, failure } = host.reachability;
  printResult(given, { host }, () => `${host.name}: ${state}${failure === null ? '' : `: ${failure.message}`}`);
}

async function changeOf(
  hostId: string,
  host: string,
  given: HostLoginOptions & { name?: string },
): Promise<HostChange> {
  const { name, address, port, user, alias, via, transport, fingerprint } = given;
  const auth = hostAuthOf(given);
  return {
    hostId,
    ...(name !== undefined && { name: parseNewName(name) }),
    ...(auth.kind !== 'default' && { auth }),
    ...(via !== undefined && { via: via === 'configured' ? null : via }),
    ...(given.passwordStdin && { secret: await secretFromStdin('--password-stdin', `Password for ${host}: `) }),
    ...networkChangeOf(given),
    address,
    port,
    user,
    alias,
    transport,
    fingerprint,
  };
}

/** `default` if no option was given. */
export function hostAuthOf(given: HostLoginOptions): HostAuth {
  if (given.key !== undefined) return { kind: 'key', path: resolveLocalPath(given.key) };
  if (given.agent) return { kind: 'agent' };
  if (given.passwordStdin) return { kind: 'password' };
  return { kind: 'default' };
}

/** The word "default" removes an address. */
function networkChangeOf(given: HostNetwork): HostNetworkChange {
  return Object.fromEntries(
    Object.entries(hostNetworkOf(given)).map(([field, text]) => [field, text === 'default' ? null : text]),
  );
}

/** The warnings already printed, so that a configuration line that affects several hosts is reported only once. */
const noted = new Set<string>();

export function printHostWarnings(hosts: readonly SshConfigHost[]): void {
  for (const warning of hosts.flatMap(({ warnings = [] }) => warnings)) {
    if (!noted.has(warning)) printNote(`warning: ${warning}`);
    noted.add(warning);
  }
}

interface Addition {
  readonly name: string;
  readonly given: HostLoginOptions;
  readonly withKey?: HostKeyChoice['withKey'];
  /** The caller has seen that no host has this name, so the fleet need not be fetched. */
  readonly isNameFree?: boolean;
}

/**
 * Adds a host and settles its key. If that fails, removes the host again, because an unreachable new host is usually a
 * typing error.
 */
export async function addAndTrustHost(client: EngineClient, addition: Addition): Promise<HostView> {
  const { name, given, withKey = formatRerunCommand } = addition;
  const added = await withoutTrace(client, addition, () => addHost(client, name, given));
  return await settleHostKey(client, added, { expected: given.fingerprint, withKey }).catch(async (error: unknown) => {
    await client.hosts.remove({ hostId: added.hostId, confirmName: name });
    const failed = withHintsToAddAgain(error, withKey);
    throw isNameOnly(given) && added.address === name ? withoutAddress(failed, name) : failed;
  });
}

/** For each remedy that changes an existing host, the options of `host add` that have the same effect. */
const WHEN_ADDING: Partial<Record<Remedy['kind'], readonly [lead: string, options: OptionOverrides]>> = {
  changeKeyFile: ['To use another key file', { '--key': 'FILE' }],
  changeUser: ['To log in as another user', { '--user': 'USER' }],
  useOpenSsh: ["To use the system's ssh", { '--transport': 'openssh' }],
};

/** The host was removed again, so commands that change it would fail. Replaces them with commands that add it. */
function withHintsToAddAgain(error: unknown, addWith: (options: OptionOverrides) => string): unknown {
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

const isNameOnly = ({ address, alias }: HostLoginOptions): boolean => address === undefined && alias === undefined;

/** The failure for a name that is neither in ~/.ssh/config nor a reachable address. */
function withoutAddress(error: unknown, name: string): unknown {
  const failure = toCliFailure(error);
  if (failure.kind !== 'unreachable') return error;
  const nextStep = `~/.ssh/config has no address for ${name}. To set it: ${formatRerunCommand({ '--address': 'ADDRESS' })}`;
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
    // Since the caller checked, another command may have added a host of that name and reached it.
    if (isNameFree && added?.facts) return;
    if (added !== undefined) await client.hosts.remove({ hostId: added.hostId, confirmName: name });
  };
  const stopListening = onFirstInterrupt(() => void forget().finally(stopListening).finally(exitAsInterrupted));
  try {
    return await add();
  } finally {
    stopListening();
  }
}

async function addHost(client: EngineClient, name: string, given: HostLoginOptions): Promise<HostView> {
  const secret = given.passwordStdin ? await secretFromStdin('--password-stdin', `Password for ${name}: `) : null;
  const wanted = await newHost(client, name, given);
  const view = await client.hosts.add(wanted);
  return secret === null ? view : await client.hosts.provideSecret({ hostId: view.hostId, secret });
}

/** Options override the values from ~/.ssh/config for the alias or address. */
async function newHost(client: EngineClient, name: string, given: HostLoginOptions): Promise<NewHost> {
  if (given.address === '') throw new UsageError('--address is empty');
  const alias = given.alias ?? (given.address === undefined ? name : null);
  const configured = await client.hosts.resolve({ alias: alias ?? given.address ?? name });
  printHostWarnings([configured]);
  return {
    name,
    address: given.address ?? configured.address,
    port: given.port ?? configured.port,
    user: given.user ?? configured.user,
    auth: hostAuthOf(given),
    alias,
    via: given.via ?? null,
    transport: given.transport ?? 'builtin',
    ...hostNetworkOf(networkChangeOf(given)),
    labels: applyLabelsChange(undefined, parseLabels(given.label ?? '')),
  };
}

interface HostKeyChoice {
  /** The expected fingerprint. undefined: asks the person at the terminal. */
  readonly expected: string | undefined;
  /** Returns the same command with other options, such as a fingerprint. */
  readonly withKey: (option: OptionOverrides) => string;
}

/**
 * Settles an unknown host key: asks the person at the terminal, or compares it with the expected fingerprint. Never
 * trusts a key by itself.
 */
async function settleHostKey(client: EngineClient, host: HostView, choice: HostKeyChoice): Promise<HostView> {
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
    message: `${host.name} cannot be used (${reachabilityWords[host.reachability.state]}).`,
    host: host.name,
    step: 'connect',
    nextStep: 'Correct the address, port or login.',
  } as const;
}
