/** The host check's verdict on ufw, firewalld and plain iptables rules: on, off, and for a user without root. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseHostProbe, hostProbeScript } from '../../../electron/engine/changes/hosts/checks/probes/probe.ts';
import { firewallCheck } from '../../../electron/engine/changes/hosts/checks/pure/system-items.ts';
import type { LabHost } from '../../lab/host.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { installPackages } from '../../lab/packages.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`the firewall check (skipped: ${obstacle})`, { timeout: 400_000 }, () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = await startLab({ hosts: 3 });
  }, 15 * 60_000);
  afterAll(async () => await lab.down());

  async function judged(host: LabHost, user = 'ops'): Promise<string> {
    const { stdout } = await host.ssh('sh -s', { input: hostProbeScript(null), user });
    const item = firewallCheck(parseHostProbe(stdout, host.name), { address: host.address, ports: [2380, 2379] });
    return `${item.verdict}: ${item.found}`;
  }

  it('warns about ufw only while it is enabled and blocks the ports', async ({ skip }) => {
    const host = lab.host(1);
    const missing = await installPackages(host, ['ufw']);
    if (missing !== null) return skip(`skipped: ${missing}`);
    await host.root('systemctl start ufw');
    expect(await judged(host)).toBe('pass: none that blocks traffic');
    await host.root('ufw allow 22/tcp; ufw --force enable');
    expect(await judged(host)).toBe('warn: ufw has no rule that allows 2380 and 2379');
    expect(await judged(host, 'plain')).toBe('unknown: ufw is running; its rules could not be read');
    await host.root('ufw allow proto tcp from 10.0.0.0/8 to any port 2379,2380');
    expect(await judged(host)).toBe('pass: ufw lets 2380 and 2379 through');
  });

  it('warns about firewalld by default, and recognises services and rich rules', async ({ skip }) => {
    const host = lab.host(2);
    const missing = await installPackages(host, ['firewalld', 'netbase']);
    if (missing !== null) return skip(`skipped: ${missing}`);
    await host.root('systemctl start firewalld');
    expect(await judged(host)).toBe('warn: firewalld has no rule that allows 2380 and 2379');
    expect(await judged(host, 'plain')).toBe('unknown: firewalld is running; its rules could not be read');
    const rule = 'rule family=ipv4 source address=10.0.0.0/8 service name=etcd-server accept';
    await host.root(`firewall-cmd -q --add-service=etcd-client; firewall-cmd -q --add-rich-rule='${rule}'`);
    expect(await judged(host)).toBe('pass: firewalld lets 2380 through only from 10.0.0.0/8; 2379 through');
    await host.root('firewall-cmd -q --set-default-zone=trusted');
    expect(await judged(host)).toBe('pass: firewalld lets 2380 and 2379 through');
  });

  it('evaluates iptables REJECT rules, policies and source rules, also with only nft installed', async ({ skip }) => {
    const host = lab.host(3);
    expect(await judged(host)).toBe('pass: none that blocks traffic');
    expect(await judged(host, 'plain')).toBe('unknown: not readable without root');
    const missing = await installPackages(host, ['iptables']);
    if (missing !== null) return skip(`skipped: ${missing}`);
    const closed = 'warn: custom rules drop all traffic that they do not explicitly allow';
    const partly = 'unknown: custom rules drop some incoming traffic';
    await host.root('iptables -P FORWARD DROP; iptables -N other; iptables -A other -j DROP');
    expect(await judged(host)).toBe('pass: none that blocks traffic');
    await host.root('iptables -A INPUT -s 192.0.2.1 -j other');
    expect(await judged(host)).toBe(partly);
    await host.root('iptables -A INPUT -p tcp --dport 22 -j ACCEPT; iptables -A INPUT -j REJECT');
    expect(await judged(host)).toBe(closed);
    await host.root('mv /usr/sbin/nft /usr/sbin/nft.away');
    expect(await judged(host)).toBe(closed);
    await host.root(
      'iptables -F INPUT; iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -p tcp --dport 22 -j ACCEPT',
    );
    expect(await judged(host)).toBe('pass: none that blocks traffic');
    await host.root('iptables -P INPUT DROP');
    expect(await judged(host)).toBe(closed);
    await host.root('iptables -P INPUT ACCEPT; mv /usr/sbin/nft.away /usr/sbin/nft; rm /usr/sbin/*tables*-save');
  });
});
