/** Checks the system: processor, memory, rights and firewall. */
import { counted, formatBytes, listed } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { CheckItem } from '../../../../contract/checks.ts';
import type { HostFacts } from '../../../../contract/host-facts.ts';
import { fail, pass, unknown, warn } from '../../install/plan/check-item.ts';
import type { Firewalld } from '../probes/firewalld.ts';
import type { HostProbe } from '../probes/probe.ts';
import { allows, passageOf, zoneFor } from './firewall-zones.ts';
import { hugePagesOnRequest, lowerSwappiness, openPorts } from './fixes.ts';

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

export function systemItems(facts: HostFacts, probe: HostProbe, node: NodePorts): CheckItem[] {
  return [
    processorItem(facts, probe),
    memoryItem(facts, probe),
    memoryErrorsItem(probe),
    swapItem(probe),
    hugePagesItem(probe),
    openFilesItem(probe),
    rightsItem(probe, facts.user),
    firewallItem(probe, node),
  ];
}

function processorItem({ cpuCount }: HostFacts, { load1, virtual }: HostProbe): CheckItem {
  const where = virtual === null ? '' : `, virtual (${virtual})`;
  if (cpuCount === null) return unknown('processor', 'not reported', null);
  const found = `${counted(cpuCount, 'core')}, load ${load1 ?? 'not reported'}${where}`;
  if (cpuCount < 2)
    return warn(
      'processor',
      found,
      'Use at least two cores, so that log writes and network traffic do not delay each other.',
    );
  if (load1 !== null && load1 > cpuCount * 2)
    return warn('processor', found, 'The host is busy: check what is running there.');
  return pass('processor', found);
}

function memoryItem({ memoryBytes }: HostFacts, { memoryAvailableBytes }: HostProbe): CheckItem {
  if (memoryAvailableBytes === null) return unknown('memory', 'not reported', null);
  const of = memoryBytes === null ? '' : ` of ${formatBytes(memoryBytes)}`;
  const found = `${formatBytes(memoryAvailableBytes)}${of} available`;
  if (memoryAvailableBytes < NEEDED_MEMORY_BYTES)
    return fail(
      'memory',
      found,
      `A node needs ${formatBytes(NEEDED_MEMORY_BYTES)}: free up memory, or use another host.`,
    );
  if (memoryAvailableBytes < COMFORTABLE_MEMORY_BYTES)
    return warn('memory', found, 'Enough only for a small data set: keys are kept in memory.');
  return pass('memory', found);
}

function memoryErrorsItem({ memoryErrors }: HostProbe): CheckItem {
  if (memoryErrors === null) return unknown('memory errors', 'not counted: no ECC memory, or no driver for it', null);
  const { corrected, uncorrected } = memoryErrors;
  const found = `${corrected} corrected, ${uncorrected} uncorrected since boot`;
  if (uncorrected > 0) return fail('memory errors', found, 'Replace the memory module before you run a node here.');
  if (corrected > 0) return warn('memory errors', found, 'Identify the module (`edac-util -v`), and monitor it.');
  return pass('memory errors', found);
}

function swapItem({ swapBytes, swappiness }: HostProbe): CheckItem {
  if (swapBytes === null) return unknown('swap', 'not reported', null);
  if (swapBytes === 0) return pass('swap', 'none');
  const found = `${formatBytes(swapBytes)}, swappiness ${swappiness ?? 'not reported'}`;
  if (swappiness !== null && swappiness <= LOW_SWAPPINESS) return pass('swap', found);
  const why = 'A node that is swapped out responds too slowly to be the leader.';
  return warn('swap', found, why, swappiness === null ? null : lowerSwappiness(swappiness));
}

function hugePagesItem({ hugePages }: HostProbe): CheckItem {
  if (hugePages === null) return pass('huge pages', 'not supported by the kernel');
  if (hugePages !== 'always') return pass('huge pages', hugePages);
  return warn(
    'huge pages',
    'always',
    'The kernel may stall a node while it allocates a huge page.',
    hugePagesOnRequest,
  );
}

function openFilesItem({ openFiles }: HostProbe): CheckItem {
  if (openFiles === null) return unknown('open files', 'not reported', null);
  const found = openFiles === Number.POSITIVE_INFINITY ? 'no limit' : `at most ${openFiles} for this user`;
  return openFiles < NEEDED_OPEN_FILES
    ? warn(
        'open files',
        found,
        `Raise the user's hard limit to ${NEEDED_OPEN_FILES} (/etc/security/limits.d); a system unit sets its own limit.`,
      )
    : pass('open files', found);
}

const sayRights: Readonly<Record<HostProbe['rights'], (user: string) => string>> = {
  root: () => 'root',
  sudo: (user) => `${user} can become root with sudo`,
  password: (user) => `${user} can become root with sudo and a password`,
  none: (user) =>
    `${user} is an unprivileged user: nodes are installed in its home directory, and faults are injected inside the node`,
};

function rightsItem({ rights }: HostProbe, user: string): CheckItem {
  return pass('privilege', sayRights[rights](user));
}

export function firewallItem({ firewall, rights }: HostProbe, node: NodePorts): CheckItem {
  const check = 'firewall';
  const { ports } = node;
  if (firewall.zones !== null) return firewalldItem(firewall.zones, node);
  if (firewall.service !== null) {
    if (firewall.ports === null)
      return unknown(
        check,
        `${firewall.service} is running; its rules could not be read`,
        'Check again as a user with sudo.',
      );
    const allowed = firewall.ports;
    const shut = ports.filter((port) => !allowed.some((one) => allows(one, port)));
    if (shut.length === 0) return pass(check, `${firewall.service} lets ${listed(ports)} through`);
    const fix = openPorts(firewall.service, shut);
    return warn(check, `${firewall.service} has no rule that allows ${listed(shut)}`, `${fix.title}.`, fix);
  }
  switch (firewall.input) {
    case 'open':
      return pass(check, 'none that blocks traffic');
    case 'closed':
      return warn(
        check,
        'custom rules drop all traffic that they do not explicitly allow',
        `Allow the other hosts to reach ${listed(ports)}. ${TOGETHER}`,
      );
    case 'partly':
      return unknown(check, 'custom rules drop some incoming traffic', TOGETHER);
    case null:
      return unknown(
        check,
        rights === 'none' || rights === 'password' ? 'not readable without root' : 'no rules could be read',
        TOGETHER,
      );
  }
}

function firewalldItem(firewalld: Firewalld, { address, clientAddress = address, ports }: NodePorts): CheckItem {
  const check = 'firewall';
  const passages = ports.map((port, at) => {
    const to = { address: at === 0 ? address : clientAddress, port };
    return { port, zone: zoneFor(firewalld, to.address), ...passageOf(firewalld, to) };
  });
  const shut = passages.filter(({ forOthers, only }) => forOthers === 'shut' && only.length === 0);
  const denied = shut.find(({ deniedBy }) => deniedBy !== null);
  // A fix is for one zone. If the other port is shut in another, the next check shows it.
  const zone = (denied ?? shut[0])?.zone ?? zoneFor(firewalld, address);
  if (denied !== undefined) {
    const nextStep = `Remove that rule from the zone ${zone}, or allow the port with a rich rule with a lower priority number.`;
    return warn(check, `firewalld denies ${denied.port}: ${denied.deniedBy}`, nextStep);
  }
  if (shut.length > 0) {
    const missing = shut.filter((one) => one.zone === zone).map(({ port }) => port);
    const fix = openPorts('firewalld', missing, zone === firewalld.defaultZone ? null : zone);
    return warn(check, `firewalld has no rule that allows ${listed(missing)}`, `${fix.title}.`, fix);
  }
  const unsure = passages.filter(({ forOthers }) => forOthers === 'unknown').map(({ port }) => port);
  if (unsure.length > 0)
    return unknown(check, `firewalld has rules that may affect ${listed(unsure)} and could not be evaluated`, TOGETHER);
  const bySenders = Map.groupBy(passages, ({ only, except }) => {
    if (only.length > 0) return ` only from ${listed([...new Set(only)])}`;
    return except.length > 0 ? ` except from ${listed([...new Set(except)])}` : '';
  });
  const parts = [...bySenders].map(([senders, same]) => `${listed(same.map(({ port }) => port))} through${senders}`);
  return pass(check, `firewalld lets ${parts.join('; ')}`);
}
