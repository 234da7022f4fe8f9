import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lightCommand } from '../../fixtures/light.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { NODE_ON_HOSTS } from '../../lab/host-files.ts';
import { startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

test.runIf(labObstacle() === null)(
  'the host readiness check fails if cron or the SSH server would start Node.js without executable memory',
  { timeout: 300_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'sy-mem-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    await using lab = await startLab({ hosts: 1 });
    const host = lab.host(1);
    const synod = (line: string) => new Synod(lightCommand, folder).start(line.split(' ')).ended;
    const check = async () => (await synod('host check db1')).stdout;
    const confine = (unit: string) =>
      host.root(`mkdir /etc/systemd/system/${unit}.d; cd /etc/systemd/system/${unit}.d
        printf '[Service]\\nMemoryDenyWriteExecute=yes\\n' >hardened.conf; systemctl daemon-reload`);
    const runNode = (denies: string) =>
      host.tryRoot(
        `systemd-run --wait -q -p MemoryDenyWriteExecute=${denies} ${NODE_ON_HOSTS} -e 'for (let i = 0; i < 1e7; i++);'`,
      );
    expect((await runNode('no')).exitCode).toBe(0);
    expect((await runNode('yes')).exitCode).not.toBe(0);

    const login = `--user plain --key ${host.keyPath} --fingerprint ${host.fingerprints[0]}`;
    expect(await synod(`host add db1 --address ${host.address} --port ${host.sshPort} ${login}`)).toMatchObject({
      exitCode: 0,
    });
    expect(await check()).not.toContain('MemoryDenyWriteExecute');
    await confine('cron.service');
    expect(await check()).toMatch(/service manager +fail .*cron\.service sets MemoryDenyWriteExecute/);
    await host.root('loginctl enable-linger plain');
    expect(await check()).not.toContain('MemoryDenyWriteExecute');
    await confine('ssh.service');
    expect(await check()).toMatch(/executable memory +fail .*ssh\.service sets MemoryDenyWriteExecute/);
  },
);
