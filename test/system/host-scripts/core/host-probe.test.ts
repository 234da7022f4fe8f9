import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  diskSyncScript,
  parseDiskSyncLatency,
} from '../../../../electron/engine/changes/hosts/checks/probes/disk-sync.ts';
import { parseHostProbe, hostProbeScript } from '../../../../electron/engine/changes/hosts/checks/probes/probe.ts';

const shell = (script: string, env: NodeJS.ProcessEnv = process.env) =>
  execFileSync('sh', ['-s'], { input: script, encoding: 'utf8', env });

describe.skipIf(process.platform !== 'linux')("the script that checks a host's readiness", () => {
  it("reports this machine's file system, memory and rights", () => {
    const probe = parseHostProbe(shell(hostProbeScript('/var/lib/not/there/yet')), 'alpha');
    expect(probe.data).toMatchObject({ at: '/var/lib', fileSystem: { mountPoint: expect.stringMatching(/^\//) } });
    expect(probe.data.fileSystem?.freeBytes).toBeGreaterThan(0);
    expect(probe.data.fileSystem?.freeBytes).toBeLessThanOrEqual(probe.data.fileSystem?.totalBytes ?? 0);
    expect(probe.memoryAvailableBytes).toBeGreaterThan(0);
    expect(probe.rights).toBe(process.getuid?.() === 0 ? 'root' : probe.rights);
  });

  it('skips the machine-wide checks for a machine that is already known', () => {
    const whole = 'rights=none\ndataAt=/\nclockService=chrony\nsmart=\n';
    const script = hostProbeScript('/var/lib', { isKnownMachine: true });
    const own = shell(script);
    expect(own).not.toMatch(/^(clockService|firewall|virtual|smart)=/m);
    expect(parseHostProbe(`${whole}${own}`, 'alpha')).toMatchObject({
      data: { at: '/var/lib' },
      clock: { service: 'chrony' },
    });
  });

  it("reports each drive's SMART health status, and none for a virtual disk", () => {
    const output = (smart: string) => `rights=none\ndataAt=/\nsmart=${smart}\n`;
    const drive = (name: string) =>
      JSON.stringify({ smartctl: {}, device: { name, type: 'sat', protocol: 'ATA' }, smart_status: { passed: false } });
    // One volume on two disks.
    const { drives } = parseHostProbe(output(`${drive('/dev/sda')} ${drive('/dev/sdb')}`), 'alpha');
    expect(drives).toMatchObject([
      { device: '/dev/sda', passed: false },
      { device: '/dev/sdb', passed: false },
    ]);
    // Answer of smartctl 7.3 for a virtual disk, with exit status 1.
    const virtual = { smartctl: { version: [7, 3], exit_status: 1 }, device: { name: '/dev/vda', type: 'scsi' } };
    expect(parseHostProbe(output(JSON.stringify(virtual)), 'alpha').drives).toEqual([]);
    expect(parseHostProbe(output(''), 'alpha').drives).toEqual([]);
  });

  it('has its output refused if that is invalid or from another program', () => {
    expect(() => parseHostProbe('Welcome to alpha!\nrights=everything\ndataAt=/\n', 'alpha')).toThrow(
      /rights is missing/,
    );
  });
});

describe.skipIf(process.platform !== 'linux')('the disk sync measurement', () => {
  it('times a real disk and leaves nothing behind', () => {
    const folder = mkdtempSync(join(tmpdir(), 'synod-sync-'));
    const sync = parseDiskSyncLatency(shell(diskSyncScript(folder)));
    expect(sync?.count).toBeGreaterThan(10);
    expect(sync?.p99Ms).toBeGreaterThanOrEqual(sync?.p50Ms ?? 0);
    expect(sync?.p50Ms).toBeGreaterThan(0);
    expect(readdirSync(folder)).toEqual([]);
    rmdirSync(folder);
  });

  it('leaves the first writes out of its percentiles, and gives no result for too few samples', () => {
    const lines = (count: number) =>
      Array.from(
        { length: count },
        (_, at) => `4096 bytes (4.1 kB, 4.0 KiB) copied, ${(at + 1) / 1000} s, 3.3 MB/s`,
      ).join('\n');
    expect(parseDiskSyncLatency(lines(100))).toEqual({ p50Ms: 53, p99Ms: 100, count: 95 });
    expect(parseDiskSyncLatency(lines(12))).toBeNull();
    expect(parseDiskSyncLatency('dd: failed to open')).toBeNull();
  });
});
