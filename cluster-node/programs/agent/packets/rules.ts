/**
 * The table of nftables for one fault, as text. Every rule first looks up the one element of the set `lease`. The kernel
 * lets that element time out, and from then on no rule matches. No rule accepts anything, so a firewall stays as strict.
 */
import type { KernelFault } from '../../../shared/contract/faults/fault.ts';
import { networkSchema } from '../../../shared/contract/faults/fault-traffic.ts';

/** TCP packets between networks, to or from a port of the cluster. */
export interface PacketFlow {
  readonly hook: 'input' | 'output';
  readonly from: readonly string[];
  readonly to: readonly string[];
  readonly end: 'sport' | 'dport';
  readonly port: number;
}

export interface PacketTable {
  readonly name: string;
  readonly fault: KernelFault;
  readonly ttlMs: number;
  readonly sshPort: number;
  /** The flows of one path share a bandwidth. */
  readonly paths: readonly (readonly PacketFlow[])[];
}

const DROP = 'counter name hits drop';
/** TCP resets are let through, because the other end uses them to reject. */
const REJECT = 'tcp flags & rst == 0 counter name hits reject with tcp reset';

function effectOf(fault: KernelFault): string {
  switch (fault.kind) {
    case 'dropPackets':
    case 'cutClients':
      return DROP;
    case 'rejectPackets':
    case 'resetClients':
      return REJECT;
    case 'losePackets':
    case 'loseClientPackets':
      return `numgen random mod 10000 < ${Math.round(fault.lossRatio * 10_000)} ${DROP}`;
    case 'limitBandwidth':
    case 'limitClientBandwidth':
      // The kernel joins packets up to 64 KiB, which would never pass a smaller burst.
      return `limit rate over ${fault.bytesPerSecond} bytes/second burst 65536 bytes ${DROP}`;
    case 'dropLargePackets':
    case 'dropLargeClientPackets':
      return `meta length > ${fault.packetBytes} ${DROP}`;
  }
}

/** Throws if a network is malformed, so that input cannot inject a rule. */
export function nftTableText({ name, fault, ttlMs, sshPort, paths }: PacketTable): string {
  const effect = effectOf(fault);
  const ssh = `{ ${[...new Set([22, sshPort])].join(', ')} }`;
  const guard = `meta l4proto @lease tcp sport != ${ssh} tcp dport != ${ssh}`;
  const rulesAt = (hook: PacketFlow['hook']) =>
    paths.flatMap((flows, at) =>
      flows
        .filter((flow) => flow.hook === hook)
        .flatMap(matchesOf)
        .map((match) => `${guard} ${match} goto path${at}`),
    );
  // Rejecting what the node sends would reset only its own end, and leave the client waiting.
  const hooks = effect === REJECT ? (['input'] as const) : (['input', 'output'] as const);
  return [
    `table inet ${name} {`,
    `set lease { type inet_proto; flags timeout; elements = { 6 timeout ${ttlMs}ms }; }`,
    'counter hits { }',
    ...paths.map((_, at) => `chain path${at} { ${effect}; }`),
    ...hooks.flatMap((hook) => [`chain ${hook} { type filter hook ${hook} priority -10;`, ...rulesAt(hook), '}']),
    '}\n',
  ].join('\n');
}

/** One match per pair of networks of the same family. Older versions of nft refuse a set with overlapping networks. */
function matchesOf({ from, to, end, port }: PacketFlow): string[] {
  const familyOf = (network: string) => (networkSchema.parse(network).includes(':') ? 'ip6' : 'ip');
  return from.flatMap((source) => {
    const ip = familyOf(source);
    return to
      .filter((target) => familyOf(target) === ip)
      .map((target) => `tcp ${end} ${port} ${ip} saddr ${source} ${ip} daddr ${target}`);
  });
}
