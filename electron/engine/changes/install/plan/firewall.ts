import type { ClusterSettings } from '../../../../contract/model/settings.ts';

/** Synod does not change firewalls here. These hints contain the commands for the operator. */
export function firewallHints(
  firewalls: readonly string[],
  at: {
    cluster: { settings?: ClusterSettings | undefined };
    member: { address: string; peerPort: number; clientPort: number };
    members: readonly { address: string }[];
  },
): string[] {
  const { peerPort, clientPort, address } = at.member;
  const peers = [...new Set(at.members.map((member) => member.address))].filter((one) => one !== address);
  const hints = firewalls.map((firewall) => {
    switch (firewall) {
      case 'firewalld':
        return `firewalld is running: firewall-cmd --permanent --add-port=${peerPort}/tcp --add-port=${clientPort}/tcp && firewall-cmd --reload`;
      case 'ufw':
        return `ufw is on: ${peers.map((peer) => `ufw allow from ${peer} to any port ${peerPort} proto tcp`).join(' && ')}; ufw allow ${clientPort}/tcp`;
      default:
        return `the kernel's packet filter drops traffic that no rule allows: allow tcp port ${peerPort} from ${peers.join(', ')} and tcp port ${clientPort} from clients`;
    }
  });
  const metrics = at.cluster.settings?.listenMetrics;
  if (metrics === undefined || metrics.address === '127.0.0.1' || metrics.address === '::1') return hints;
  return [
    ...hints,
    ...firewalls.map(
      (firewall) =>
        `the metrics port needs no certificate; open it only to the ADDRESS of your monitoring system: ${openTo(firewall, metrics.port)}`,
    ),
  ];
}

function openTo(firewall: string, port: number): string {
  switch (firewall) {
    case 'firewalld':
      return `firewall-cmd --permanent --add-rich-rule='rule family=ipv4 source address=ADDRESS port port=${port} protocol=tcp accept' && firewall-cmd --reload`;
    case 'ufw':
      return `ufw allow from ADDRESS to any port ${port} proto tcp`;
    default:
      return `allow tcp port ${port}`;
  }
}
