/** Checks the system: processor, memory, rights and firewall. */
import {
  pluralize,
  formatBytes,
  formatDistinctByteSizes,
  formatList,
} from '../../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostCheckResult } from '../../../../../contract/changes/checks.ts';
import type { HostFacts } from '../../../../../contract/model/host-facts.ts';
import type { GatheredHostFacts } from '../../../../hosts/registry/facts.ts';
import { failedCheck, passedCheck, unknownCheck, warningCheck } from '../../../install/plan/check-item.ts';
import type { FirewalldConfig } from '../probes/firewalld.ts';
import type { HostProbeResult } from '../probes/probe.ts';
import { ruleAllowsPort, firewallAccessOf, firewalldZoneFor } from './firewall-zones.ts';
import { hugePagesOnRequestFix, lowerSwappinessFix, openPortsFix } from './fixes.ts';

const MIB = 2 ** 20;
/** Minimum free memory. An idle node needs about 80 MiB, one with full queues some hundred. */
const NEEDED_MEMORY_BYTES = 256 * MIB;
const COMFORTABLE_MEMORY_BYTES = 1024 * MIB;
const NEEDED_OPEN_FILES = 4096;
/** Highest recommended value. The kernel's default is 60. */
const LOW_SWAPPINESS = 10;
const TOGETHER = 'Check several hosts together to test whether they can reach each other.';

/** Where a node would listen. */
export interface NodePorts {
  readonly address: string;
  /** For the second port. Absent: `address`. */
  readonly clientAddress?: string;
  readonly ports: readonly number[];
}

type SystemFacts = Pick<GatheredHostFacts, 'facts' | 'memoryLimitBytes'>;

export function systemChecks(gathered: SystemFacts, probe: HostProbeResult, node: NodePorts): HostCheckResult[] {
  const { facts } = gathered;
  return [
    processorItem(facts, probe),
    memoryItem(gathered, probe),
    memoryErrorsItem(probe),
    swapItem(probe),
    hugePagesItem(probe),
    openFilesItem(probe),
    rightsItem(probe, facts.user),
    firewallCheck(probe, node),
  ];
}

function processorItem({ cpuCount }: HostFacts, { load1, virtual }: HostProbeResult): HostCheckResult {
  const where = virtual === null ? '' : `, virtual (${virtual})`;
  if (cpuCount === null) return unknownCheck('processor', 'not reported', null);
  const found = `${pluralize(cpuCount, 'core')}, load ${load1 ?? 'not reported'}${where}`;
  if (cpuCount < 2)
    return warningCheck(
      'processor',
      found,
      'Use at least two cores, so that log writes and network traffic do not delay each other.',
    );
  if (load1 !== null && load1 > cpuCount * 2)
    return warningCheck('processor', found, 'The host is busy: check what is running there.');
  return passedCheck('processor', found);
}

function memoryItem({ facts, memoryLimitBytes = Infinity }: SystemFacts, probe: HostProbeResult): HostCheckResult {
  if (probe.memoryAvailableBytes === null) return unknownCheck('memory', 'not reported', null);
  const isLimited = memoryLimitBytes < probe.memoryAvailableBytes;
  const bytes = Math.min(memoryLimitBytes, probe.memoryAvailableBytes);
  const of = facts.memoryBytes === null ? '' : ` of ${formatBytes(facts.memoryBytes)}`;
  const [available, needed] = formatDistinctByteSizes(bytes, NEEDED_MEMORY_BYTES);
  const found = `${available}${of} available${isLimited ? `, because a control group limits ${facts.user}` : ''}`;
  const remedy = isLimited
    ? "raise MemoryHigh and MemoryMax of the user's slice, or the container's limit"
    : 'free up memory, or use another host';
  if (bytes < NEEDED_MEMORY_BYTES) return failedCheck('memory', found, `A node needs ${needed}: ${remedy}.`);
  if (bytes < COMFORTABLE_MEMORY_BYTES)
    return warningCheck('memory', found, 'Enough only for a small data set: keys are kept in memory.');
  return passedCheck('memory', found);
}

function memoryErrorsItem({ memoryErrors }: HostProbeResult): HostCheckResult {
  if (memoryErrors === null)
    return unknownCheck('memory errors', 'not counted: no ECC memory, or no driver for it', null);
  const { corrected, uncorrected } = memoryErrors;
  const found = `${corrected} corrected, ${uncorrected} uncorrected since boot`;
  if (uncorrected > 0)
    return failedCheck('memory errors', found, 'Replace the memory module before you run a node here.');
  if (corrected > 0)
    return warningCheck('memory errors', found, 'Identify the module (`edac-util -v`), and monitor it.');
  return passedCheck('memory errors', found);
}

function swapItem({ swapBytes, swappiness }: HostProbeResult): HostCheckResult {
  if (swapBytes === null) return unknownCheck('swap', 'not reported', null);
  if (swapBytes === 0) return passedCheck('swap', 'none');
  const found = `${formatBytes(swapBytes)}, swappiness ${swappiness ?? 'not reported'}`;
  if (swappiness !== null && swappiness <= LOW_SWAPPINESS) return passedCheck('swap', found);
  const why = 'A node that is swapped out responds too slowly to be the leader.';
  return warningCheck('swap', found, why, swappiness === null ? null : lowerSwappinessFix(swappiness));
}

function hugePagesItem({ hugePages }: HostProbeResult): HostCheckResult {
  if (hugePages === null) return passedCheck('huge pages', 'not supported by the kernel');
  if (hugePages !== 'always') return passedCheck('huge pages', hugePages);
  return warningCheck(
    'huge pages',
    'always',
    'The kernel may stall a node while it allocates a huge page.',
    hugePagesOnRequestFix,
  );
}

function openFilesItem({ openFiles }: HostProbeResult): HostCheckResult {
  if (openFiles === null) return unknownCheck('open files', 'not reported', null);
  const found = openFiles === Number.POSITIVE_INFINITY ? 'no limit' : `at most ${openFiles} for this user`;
  return openFiles < NEEDED_OPEN_FILES
    ? warningCheck(
        'open files',
        found,
        `Raise the user's hard limit to ${NEEDED_OPEN_FILES} (/etc/security/limits.d); a system unit sets its own limit.`,
      )
    : passedCheck('open files', found);
}

const describeRights: Readonly<Record<HostProbeResult['rights'], (user: string) => string>> = {
  root: () => 'root',
  sudo: (user) => `${user} can become root with sudo`,
  password: (user) => `${user} can become root with sudo and a password`,
  none: (user) =>
    `${user} is an unprivileged user: nodes are installed in its home directory, and faults are injected inside the node`,
};

function rightsItem({ rights }: HostProbeResult, user: string): HostCheckResult {
  return passedCheck('privilege', describeRights[rights](user));
}

export function firewallCheck({ firewall, rights }: HostProbeResult, node: NodePorts): HostCheckResult {
  const check = 'firewall';
  const { ports } = node;
  if (firewall.zones !== null) return firewalldItem(firewall.zones, node);
  if (firewall.service !== null) {
    if (firewall.ports === null)
      return unknownCheck(
        check,
        `${firewall.service} is running; its rules could not be read`,
        'Check again as a user with sudo.',
      );
    const allowed = firewall.ports;
    const shut = ports.filter((port) => !allowed.some((one) => ruleAllowsPort(one, port)));
    if (shut.length === 0) return passedCheck(check, `${firewall.service} lets ${formatList(ports)} through`);
    const fix = openPortsFix(firewall.service, shut);
    return warningCheck(check, `${firewall.service} has no rule that allows ${formatList(shut)}`, `${fix.title}.`, fix);
  }
  switch (firewall.input) {
    case 'open':
      return passedCheck(check, 'none that blocks traffic');
    case 'closed':
      return warningCheck(
        check,
        'custom rules drop all traffic that they do not explicitly allow',
        `Allow the other hosts to reach ${formatList(ports)}. ${TOGETHER}`,
      );
    case 'partly':
      return unknownCheck(check, 'custom rules drop some incoming traffic', TOGETHER);
    case null:
      return unknownCheck(
        check,
        rights === 'none' || rights === 'password' ? 'not readable without root' : 'no rules could be read',
        TOGETHER,
      );
  }
}

function firewalldItem(
  firewalld: FirewalldConfig,
  { address, clientAddress = address, ports }: NodePorts,
): HostCheckResult {
  const check = 'firewall';
  const passages = ports.map((port, at) => {
    const to = { address: at === 0 ? address : clientAddress, port };
    return { port, zone: firewalldZoneFor(firewalld, to.address), ...firewallAccessOf(firewalld, to) };
  });
  const shut = passages.filter(({ forOthers, only }) => forOthers === 'shut' && only.length === 0);
  const denied = shut.find(({ deniedBy }) => deniedBy !== null);
  // A fix covers one zone. If the other port is closed in another zone, the next check reports it.
  const zone = (denied ?? shut[0])?.zone ?? firewalldZoneFor(firewalld, address);
  if (denied !== undefined) {
    const nextStep = `Remove that rule from the zone ${zone}, or allow the port with a rich rule with a lower priority number.`;
    return warningCheck(check, `firewalld denies ${denied.port}: ${denied.deniedBy}`, nextStep);
  }
  if (shut.length > 0) {
    const missing = shut.filter((one) => one.zone === zone).map(({ port }) => port);
    const fix = openPortsFix('firewalld', missing, zone === firewalld.defaultZone ? null : zone);
    return warningCheck(check, `firewalld has no rule that allows ${formatList(missing)}`, `${fix.title}.`, fix);
  }
  const unsure = passages.filter(({ forOthers }) => forOthers === 'unknown').map(({ port }) => port);
  if (unsure.length > 0)
    return unknownCheck(
      check,
      `firewalld has rules that may affect ${formatList(unsure)} and could not be evaluated`,
      TOGETHER,
    );
  const bySenders = Map.groupBy(passages, ({ only, except }) => {
    if (only.length > 0) return ` only from ${formatList([...new Set(only)])}`;
    return except.length > 0 ? ` except from ${formatList([...new Set(except)])}` : '';
  });
  const parts = [...bySenders].map(
    ([senders, same]) => `${formatList(same.map(({ port }) => port))} through${senders}`,
  );
  return passedCheck(check, `firewalld lets ${parts.join('; ')}`);
}
