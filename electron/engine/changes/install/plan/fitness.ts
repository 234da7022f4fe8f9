/**
 * Judges whether a host can run a node: platform, privileges, disks and ports. A host check lists all findings. A plan
 * is refused for findings that have a `refusal`, and shows the other failed findings as warnings.
 */
import { isWildcardAddress } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostFacts } from '../../../../contract/model/host-facts.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import { type Advice, advice, remediesOf, adviceText } from '../../../state/failures/pure/advice.ts';
import {
  type HostCheckFinding,
  failedCheck,
  passedCheck,
  blockingFinding,
  unknownCheck,
  warningCheck,
} from './check-item.ts';
import { diskFindings, type FolderSpaceRequirement } from './disk-fitness.ts';
import { MIN_GLIBC_VERSION, isSupportedLibc, runtimeArchitectures } from './platform.ts';

/** Space for the runtime (about 150 MB), the release and the beginning of the log. */
export const MIN_INSTALL_FREE_BYTES = 512 * 2 ** 20;
/** Space for two log segments and a snapshot. */
export const MIN_DATA_FREE_BYTES = 48 * 2 ** 20;
/** With a clock offset this large, timelines are wrong and new certificates are not valid yet. */
export const MAX_CLOCK_OFFSET_MS = 10_000;

export interface HostFitnessInput {
  readonly place: 'home' | 'system';
  readonly gathered: Pick<GatheredHostFacts, 'facts' | 'homeWritable' | 'listeners'>;
  /** Holds the programs, and also the data if `data` is null. null: not examined yet. */
  readonly programs: FolderSpaceRequirement | null;
  /** The folder that was chosen for the data. */
  readonly data: (FolderSpaceRequirement & { readonly exists: boolean }) | null;
  /** Where the node listens. */
  readonly listen: { readonly peer: string; readonly client: string };
  /** The peer and client ports to check. Empty if the node already listens on them. */
  readonly ports: readonly number[];
  /** Ports of other clusters' members at the same address. */
  readonly memberPorts: readonly { readonly port: number; readonly cluster: string }[];
  /** How the node can get other ports, as the end of a sentence. */
  readonly otherPorts?: Advice;
}

export function judgeHostFitness(input: HostFitnessInput): HostCheckFinding[] {
  const { gathered, programs, data, ports } = input;
  const withData = data ?? programs;
  return [
    ...platformFindings(gathered.facts),
    placeFinding(input),
    ...(data?.exists === false ? [missingFolderFinding(data.path)] : []),
    ...(withData === null ? [] : diskFindings(withData)),
    ...[...new Set(ports)].map((port) => portFinding(port, input)),
  ];
}

export function missingFolderFinding(dataFolder: string): HostCheckFinding {
  const missing = `The data directory ${dataFolder} does not exist, or is not a directory`;
  const make = 'Correct the path, mount the disk there or create the directory.';
  return blockingFinding('noFolder', warningCheck('data folder', missing, make));
}

/** For a plan: the reasons to refuse the host, and the host checks that would fail. */
export function objectionsToHost(
  host: string,
  findings: readonly HostCheckFinding[],
): Record<'refusals' | 'warnings', Advice[]> {
  const say = ({ found, nextStep, remedies = [] }: HostCheckFinding) =>
    advice(`${host}: ${found}. ${nextStep}`, ...remedies);
  return {
    refusals: findings.filter(({ refusal }) => refusal !== undefined).map(say),
    warnings: findings.filter(({ refusal, verdict }) => refusal === undefined && verdict === 'fail').map(say),
  };
}

/** Whether the runtime that Synod installs can run there. */
function platformFindings({ architecture, kernel, libc }: HostFacts): HostCheckFinding[] {
  const judged = (check: string, found: string, needed: string | null) =>
    needed === null
      ? passedCheck(check, found)
      : blockingFinding('wrongArchitecture', failedCheck(check, found, `Use a host with ${needed}.`));
  const isKnown = kernel.startsWith('Linux') && architecture in runtimeArchitectures;
  const linux = `Linux on ${formatList([...new Set(Object.values(runtimeArchitectures))], 'or')}`;
  const glibc = `glibc ${MIN_GLIBC_VERSION} or later`;
  return [
    judged('architecture', `${kernel}, ${architecture}`, isKnown ? null : linux),
    libc === null
      ? unknownCheck('C library', 'not reported', `Make sure that the host has ${glibc}.`)
      : judged('C library', libc, isSupportedLibc(libc) ? null : glibc),
  ];
}

/** Whether the programs can be installed and run in the chosen installation mode. */
function placeFinding({ place, gathered, programs, data }: HostFitnessInput): HostCheckFinding {
  const { home, user, serviceManager } = gathered.facts;
  const check = place === 'home' ? 'home folder' : 'system folders';
  if (place === 'system' && serviceManager !== 'systemd') {
    const found = 'systemd is not running on the host, but the system installation mode requires it';
    return blockingFinding(
      'noServiceManager',
      failedCheck(check, found, 'Use the home installation mode, which has its own supervisor.'),
    );
  }
  if (place === 'home' && !gathered.homeWritable) {
    const nextStep = `Grant ${user} write permission (see \`ls -ld ${home}\` and \`mount\`), or log in as another user.`;
    return blockingFinding('noRights', failedCheck(check, `${user} cannot write to ${home}`, nextStep));
  }
  if (programs?.disk?.options.includes('noexec') && programs.neededBytes > 0) {
    const found = `Programs cannot be run from ${programs.path}: its file system is mounted noexec`;
    return blockingFinding(
      'noexec',
      failedCheck(check, found, 'Remount it with exec, or use the other installation mode.'),
    );
  }
  const refused = programs && data && diskFindings(programs).find(({ refusal }) => refusal !== undefined);
  return refused ? { ...refused, check } : passedCheck(check, `${programs?.path ?? 'it'} is writable`);
}

/** A port that cannot be used refuses the node, but does not make the host unfit: other ports may be given. */
function portFinding(port: number, input: HostFitnessInput): HostCheckFinding {
  const { place, gathered, listen, ports, memberPorts, otherPorts = 'specify other ports' } = input;
  const address = port === ports[0] ? listen.peer : listen.client;
  const check = `port ${port}`;
  const refused = (found: string, nextStep: string) =>
    blockingFinding('portInUse', warningCheck(check, found, nextStep));
  if (ports[0] === ports[1])
    return refused(`Peers and clients cannot share port ${port}`, 'Specify two different ports.');
  const cluster = memberPorts.find((one) => one.port === port)?.cluster;
  if (cluster !== undefined)
    return {
      ...refused(`Port ${port} belongs to the cluster ${cluster}`, 'Choose different ports for an additional node.'),
      verdict: 'pass',
    };
  if (gathered.listeners.some((one) => one.port === port && listenerOverlaps(one.address, address))) {
    const nextStep = `Find the process (\`ss -ltnp 'sport = :${port}'\` on the host) and stop it, or ${adviceText(otherPorts)}.`;
    return {
      ...refused(`Another process is listening on port ${port} of ${address}`, nextStep),
      ...remediesOf([otherPorts]),
    };
  }
  // In `system` mode, the unit allows the node to bind privileged ports.
  if (place === 'home' && port < 1024 && gathered.facts.privilege !== 'root')
    return refused(
      `Only root may listen on port ${port}`,
      'Specify port 1024 or higher, or use the system installation mode.',
    );
  return passedCheck(check, 'free');
}

/** True if a listener at `listening` prevents a node from using `wanted`. Host names count as overlapping. */
export function listenerOverlaps(listening: string, wanted: string): boolean {
  const isPlainAddress = /^[\d.]+$/.test(wanted);
  return isWildcardAddress(listening) || isWildcardAddress(wanted) || !isPlainAddress || listening === wanted;
}
