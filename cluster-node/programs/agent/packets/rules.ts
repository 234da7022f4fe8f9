/**
 * Builds the nftables table for one fault. Every rule first looks up the only element of the set `lease`, so no rule
 * matches once the kernel has expired that element. No rule accepts packets, so the host's firewall is never weakened.
 */
import type { KernelFault } from '../../../shared/contract/faults/fault.ts';
import { ipOrCidrSchema } from '../../../shared/contract/faults/fault-traffic.ts';

/** TCP packets between networks, to or from a port of the cluster. */
export interface PacketFlow {
  readonly hook: 'input' | 'output';
  readonly from: readonly string[];
  readonly to: readonly string[];
  readonly end: 'sport' | 'dport';
  readonly port: number;
}

export interface NftFaultTable {
  readonly name: string;
  readonly fault: KernelFault;
  readonly ttlMs: number;
  readonly sshPort: number;
  /** The flows of one path share a bandwidth. */
  readonly paths: readonly (readonly PacketFlow[])[];
}

const DROP = 'counter name hits drop';
/** Lets TCP resets through, because the other host rejects packets by sending resets. */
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
      // The kernel merges packets into units of up to 64 KiB, and a smaller burst would drop every such unit.
      return `limit rate over ${fault.bytesPerSecond} bytes/second burst 65536 bytes ${DROP}`;
    case 'dropLargePackets':
    case 'dropLargeClientPackets':
      return `meta length > ${fault.packetBytes} ${DROP}`;
  }
}

/** Throws if a network is malformed, so that input cannot inject a rule. */
export function nftTableText({ name, fault, ttlMs, sshPort, paths }: NftFaultTable): string {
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
  const familyOf = (network: string) => (ipOrCidrSchema.parse(network).includes(':') ? 'ip6' : 'ip');
  return from.flatMap((source) => {
    const ip = familyOf(source);
    return to
      .filter((target) => familyOf(target) === ip)
      .map((target) => `tcp ${end} ${port} ${ip} saddr ${source} ${ip} daddr ${target}`);
  });
}
