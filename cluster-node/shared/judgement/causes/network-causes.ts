/** The causes that lie on the path to a node. */
import { adviceOnClientDemand } from './client-advice.ts';
import type { CauseDescription } from './description.ts';

/** These make connections fail just as a firewall does. */
export const networkPathCauses = [
  'largePacketsLost',
  'packetsCorrupted',
  'linkLossy',
  'linkSlow',
  'addressChanged',
  'nameUnresolved',
] as const;

export const networkCauses = {
  addressChanged: {
    title: 'Address changed',
    brief: (nodes) => `changed address of ${nodes}`,
    alarms: { addressLost: 'lost its address' },
    advice: ({ hosts }) => [
      `Restore the previous address of ${hosts}, and make it static. To keep the new address, update the host in the fleet and apply the plan.`,
      ['checkHosts'],
    ],
  },
  nameUnresolved: {
    title: 'Name not resolved',
    brief: (nodes) => `name not resolved on ${nodes}`,
    alarms: { nameUnresolved: 'could not resolve a host name' },
    advice: ({ hosts }) => [`Check DNS and /etc/hosts on ${hosts}.`, ['showHost']],
  },
  peerRefused: {
    title: 'Peer refused',
    brief: (nodes) => `peer connections refused at ${nodes}`,
    alarms: { peerDisk: 'refused a peer', peerLog: 'refused a peer', peerRelease: 'refused a peer' },
    advice: ({ nodes, hosts, refusal }) => {
      if (refusal === 'clock')
        return [`Set the clock of ${hosts}, and enable NTP. Nodes reconnect automatically.`, ['showHost']];
      if (refusal === 'identity')
        return [`Check the plan to see which files of ${nodes} differ, then apply it.`, ['showPlan']];
      if (refusal === 'expired' || refusal === 'certificate')
        return [
          `Check the clock of ${hosts}. If it is correct, apply the plan to restore the certificate files, or rotate expired certificates.`,
          ['showHost', 'showPlan'],
        ];
      return [`See the log of ${nodes} for the reason. Replace a node that has lost data.`, ['showLog']];
    },
  },
  packetsCorrupted: {
    title: 'Packets corrupted',
    brief: (nodes) => `packets of ${nodes} corrupted`,
    advice: ({ hosts }) => [
      `Check the network interfaces of ${hosts} and their offloading (ethtool -k), and any tunnels or switches.`,
      ['checkHosts'],
    ],
  },
  largePacketsLost: {
    title: 'Large packets lost (MTU)',
    brief: (nodes) => `large packets of ${nodes} lost`,
    symptomOf: ['cpuStarved'],
    advice: () => [
      'Find the largest packet size that gets through between the hosts (ping -M do -s 1472 ADDRESS, then smaller), and set their MTU accordingly. Allow ICMP, so that path MTU discovery works. Existing connections may stay stalled, so restart any client that still times out.',
      ['checkHosts'],
    ],
  },
  linkCut: {
    title: 'Link cut or one-way',
    brief: (nodes) => `network cut at ${nodes}`,
    symptomOf: ['addressChanged', 'packetsCorrupted'],
    advice: ({ hosts }) => [
      `Check the network of ${hosts} for a firewall rule or a route that blocks access to the peer port.`,
      ['checkHosts'],
    ],
  },
  linkLossy: {
    title: 'Link lossy',
    brief: (nodes) => `lossy network at ${nodes}`,
    symptomOf: ['cpuStarved', 'packetsCorrupted'],
    advice: () => [
      'Check for errors and drops on the interfaces (ip -s link) and on the switches between the hosts, and for traffic that saturates the link. If only the leader is affected, fail over to another node.',
      ['checkHosts'],
    ],
  },
  linkSlow: {
    title: 'Link slow',
    brief: (nodes) => `slow network at ${nodes}`,
    symptomOf: ['cpuStarved', 'linkCut', 'linkLossy', 'largePacketsLost', 'packetsCorrupted'],
    advice: ({ hosts, isHostUnknown }) => [
      isHostUnknown
        ? `Check the network of ${hosts} for a bandwidth limit, packet loss or traffic that saturates the link. If the network is healthy, check for a shortage of CPU or memory.`
        : 'Check for traffic that saturates the link, a bandwidth limit, or a changed route. If only the leader is affected, fail over to another node. If the delay causes elections, raise the election timeout.',
      ['checkHosts'],
    ],
  },
  certificatesExpired: {
    title: 'Certificates expired',
    brief: () => 'certificates expired',
    advice: ({ step }) =>
      step ?? [
        "Replace the certificates, unless the hosts' clocks are wrong, and distribute the new client certificates. No data is lost.",
        ['rotateCertificates'],
        'certificates-expired',
      ],
  },
  clientPortBlocked: {
    title: 'Client port blocked',
    brief: (nodes) => `client port of ${nodes} blocked`,
    symptomOf: ['certificatesExpired', 'peerRefused', 'outOfDescriptors', 'cpuStarved', ...networkPathCauses],
    advice: ({ hosts, ports, probe, demand, fault }) => {
      const runbook = 'clients-not-served';
      const ifLasting = 'If clients are still cut off after the fault ends, follow the runbook.';
      if (fault) return [`The fault "${fault}" was injected at that time. ${ifLasting}`, [], runbook];
      if (demand) return adviceOnClientDemand(demand);
      if (probe === 'unresolved') return [`Fix name resolution for ${hosts} in DNS or in /etc/hosts.`, [], runbook];
      if (probe === 'untrusted')
        return [`Check the plan to see which files on ${hosts} differ, then apply it.`, ['showPlan']];
      return probe === 'unanswered'
        ? [`Check for a proxy or a filter in front of ${hosts}, and check the host's open file limit.`, [], runbook]
        : [`Open ${ports} in the firewall of ${hosts}.`, ['showHost', 'unwatchPorts'], runbook];
    },
  },
} as const satisfies Record<string, CauseDescription>;
