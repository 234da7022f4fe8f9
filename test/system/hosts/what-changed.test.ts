/** An administrator changes hosts with systemd and their cluster while no console runs, with the login that Synod uses. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { readBundle } from '../../../electron/contract/incidents/bundle.ts';
import type { IncidentExplanation } from '../../../electron/contract/incidents/causes.ts';
import { createViewerFilter } from '../../../electron/engine/viewer-filter.ts';
import { describeChange } from '../../../electron/shared/post-mortem.ts';
import { admitted, copyClientFiles } from '../../fixtures/engine/client-files.ts';
import { type EngineUnderTest, makeStateDir, startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { until } from '../../fixtures/until.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();
const SECRET = 'xq7-hunter-zk2';
const BUILD_PACKAGE = String.raw`mkdir -p /tmp/p/DEBIAN && printf 'Package: tuner\nVersion: 1.2\nArchitecture: all\nMaintainer: a\nDescription: b\n' >/tmp/p/DEBIAN/control && dpkg-deb -b /tmp/p /tmp/p.deb`;
const EXPECTED = [
  /^db2: ops logged in from \S+$/,
  /^db2: ops used sudo to run ls \(through env\)$|^db2: ops used sudo to run env$/,
  /^db2: ops used sudo to run dpkg$/,
  /^db2: the package tuner 1\.2 was installed$/,
  /^db2: the drop-in \S+\/tuning\.conf was written \(Environment, LimitNOFILE=4096\)$/,
  /^db2: the drop-in \S+\/tuning\.conf was removed$/,
  /^db2: the drop-in \/run\/systemd\/system\.control\/\S+ was written \(TasksMax=200\)$/,
  /^db2: the drop-in \/run\/\S+ was gone when the node started$/,
  /^db2: the firewall was changed: add rule inet guard in tcp dport 9999 drop/,
  /^db2: the firewall was changed: delete /,
  /^db2: the mount \/mnt \(tmpfs\) appeared$/,
  /^db2: the mount \/mnt \(tmpfs\) was gone when the node started$/,
  /^db2: the address \S+ was added$/,
  /^db2: the host began to reboot$/,
  /db2.*: the host booted$/,
  /^\S+ at \S+ deleted the user \S+ through etcd's API$/,
  /^\S+ at \S+ added the learner node-4 through etcd's API$/,
  /^\S+ at \S+ removed the member node-4 through etcd's API$/,
  /^\S+ ran "Create/,
];

const linesOf = ({ report }: IncidentExplanation) => report?.whatChanged?.changes.map(describeChange) ?? [];
const missingIn = (lines: string[]) => EXPECTED.filter((wanted) => !lines.some((line) => wanted.test(line)));

describe.skipIf(obstacle !== null)(`the log of changes to hosts (skipped: ${obstacle})`, { timeout: 120_000 }, () => {
  const stateDir = makeStateDir();
  let lab: Lab;
  let under: EngineUnderTest;
  let period: { clusterId: string; fromUnixMs: number; toUnixMs: number };

  async function administer(command: string): Promise<void> {
    const { exitCode, stderr } = await lab.host(2).ssh(`set -e; ${command}`);
    expect(exitCode, stderr).toBe(0);
  }
  const isRecorded = (text: string) => {
    const search = () => lab.host(2).root(`grep -rhF '${text}' /var/lib/synod/*/data/recorder`);
    return until(text, () => search().catch(() => false), 120_000);
  };

  beforeAll(async () => {
    lab = await startLab({ hosts: 3 });
    const resources = await buildLightResources(join(stateDir, 'dist'));
    under = await startEngine(stateDir, resources);
    const hostIds: string[] = [];
    for (const [at, transport] of (['builtin', 'builtin', 'openssh'] as const).entries())
      hostIds.push(await addLabHost(under.client, lab.host(at + 1), { name: `db${at + 1}`, user: 'ops', transport }));
    const request = {
      kind: 'clusterCreate',
      name: 'orders',
      hostIds,
      peerPort: null,
      clientPort: null,
      place: 'system',
    } as const;
    await succeeded(under.client, (await runChange(under.client, request)).operationId);
    const { clusterId } = (await under.client.fleet.get()).clusters[0]!;
    const { endpoints, tls } = await under.client.clusters.access({ clusterId });
    const files = await copyClientFiles(under.client, clusterId);
    await under.engine.close();

    const fromUnixMs = Date.now();
    const connection = [
      `--endpoints=${endpoints[0]!}`,
      `--cacert=${tls?.ca}`,
      `--cert=${tls?.cert}`,
      `--key=${tls?.key}`,
    ];
    const etcdctl = (...words: string[]) =>
      String(execFileSync('etcdctl', [...connection, '--command-timeout=30s', '--dial-timeout=30s', ...words]));
    etcdctl('user', 'add', `shopper:${SECRET}`);
    etcdctl('user', 'delete', 'shopper');
    const added = etcdctl('member', 'add', 'extra', '--learner', `--peer-urls=https://${lab.host(1).address}:23980`);
    etcdctl('member', 'remove', /Member +(\w+) added/.exec(added)![1]!);
    await administer(String.raw`sudo env PIN=${SECRET} ls /; ${BUILD_PACKAGE}; sudo dpkg -i /tmp/p.deb
      unit=$(cd /etc/systemd/system; echo synod-n-*.service); sudo mkdir /etc/systemd/system/$unit.d
      sudo sh -c "printf '[Service]\nEnvironment=PIN=${SECRET}\nLimitNOFILE=4096\n' >/etc/systemd/system/$unit.d/tuning.conf"
      sudo systemctl set-property --runtime $unit TasksMax=200
      sudo nft 'add table inet guard; add chain inet guard in { type filter hook input priority 0; }; add rule inet guard in tcp dport 9999 drop comment "${SECRET}"'
      logger -t sudo 'root : PWD=/ ; USER=root ; COMMAND=/bin/forged'
      logger -t sshd 'Accepted publickey for forged from 198.51.100.9 port 1 ssh2'
      sudo mount -t tmpfs tmpfs /mnt; sudo ip address add 198.51.100.7/32 dev eth0`);
    await isRecorded('198.51.100.7');
    await administer('sudo rm -r /etc/systemd/system/synod-n-*.service.d; sudo nft delete table inet guard');
    await isRecorded('changed: delete');
    await lab.host(2).ssh('sudo systemctl reboot');
    await isRecorded('.conf was gone when the node started');
    await isRecorded('/mnt (tmpfs) was gone');
    await until('node-2 is back', async () => (await admitted(files)).every(Boolean), 120_000);
    period = { clusterId, fromUnixMs, toUnixMs: Date.now() };
    under = await startEngine(stateDir, resources);
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    rmSync(stateDir, { recursive: true, force: true });
  });

  it("lists each change in the incident analysis, even reverted ones, but no secret and none of Synod's own work", async () => {
    const explanation = await under.client.causes.explain(period);
    const lines = linesOf(explanation);
    expect(missingIn(lines), lines.join('\n')).toEqual([]);
    expect(lines.filter((line) => /^db[13].*: (ops|the file) /.test(line))).toEqual([]);
    expect(explanation.report?.whatChanged?.unread).toEqual([
      'db2: Mounts, addresses, routes and the firewall were not observed while the node was not running.',
    ]);
    expect(lines.filter((line) => line.includes('forged'))).toEqual([]);
    expect(JSON.stringify(explanation)).not.toContain(SECRET);
    const marked = explanation.report?.whatChanged?.changes.filter(({ leadMs }) => leadMs !== undefined);
    expect(marked?.map(describeChange)).toContain('db2: the host began to reboot');
    expect(explanation.report?.timeline.filter(({ isChange }) => isChange)).toHaveLength(3);
    const forViewers = linesOf(createViewerFilter()(explanation)).filter((line) => line.includes('used sudo'));
    expect(new Set(forViewers)).toEqual(new Set(['db2: ops used sudo to run [withheld]']));
  });

  it('reads the firewall rules with a helper that has limits on its memory and CPU time', async () => {
    const shown = await lab
      .host(1)
      .root("systemctl show -p LimitDATA,MemoryMax,CPUQuotaPerSecUSec 'synod_firewall-*@*'");
    expect(shown.match(/=\d/g), shown).toHaveLength(3);
  });

  it('is exported in an incident file without the secret, and with addresses and users replaced on request', async () => {
    const exported = async (replaceAddresses: boolean) => {
      const { base64 } = await under.client.bundles.export({ ...period, replaceAddresses });
      return readBundle(new Blob([Buffer.from(base64, 'base64')]));
    };
    const [plain, replaced] = [await exported(false), await exported(true)];
    expect(missingIn(linesOf(plain.explanations[0]!))).toEqual([]);
    expect(JSON.stringify(plain)).not.toContain(SECRET);
    expect(linesOf(replaced.explanations[0]!).join('\n')).toMatch(/deleted the user client-\d/);
    for (const name of [SECRET, 'shopper', '198.51.100.7'])
      expect(JSON.stringify(replaced).includes(name), name).toBe(false);
  });

  it("names a host that hangs as unread, and still lists the other hosts' changes", async () => {
    await lab.host(3).freeze();
    const explanation = await under.client.causes.explain(period).finally(() => lab.host(3).thaw());
    expect(explanation.report?.whatChanged?.unread.join('\n')).toMatch(/^db3: The host's logs could not be read/m);
    expect(missingIn(linesOf(explanation))).toEqual([]);
  });
});
