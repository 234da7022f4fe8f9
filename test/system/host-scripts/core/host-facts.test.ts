import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { cpus, hostname, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { hostFactsScript, parseHostFacts } from '../../../../electron/engine/hosts/registry/facts.ts';

const at = { host: 'alpha', nowUnixMs: 5 };

describe('the script that collects facts about a host', () => {
  it.skipIf(process.platform !== 'linux')("reports this machine's OS, CPUs, memory, ports and time", async () => {
    const server = createServer().listen(0, '127.0.0.21');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const stdout = execFileSync('sh', ['-s'], { input: hostFactsScript({ address: '127.0.0.21' }), encoding: 'utf8' });
    const gathered = parseHostFacts(stdout, at);
    server.close();
    expect(gathered.facts).toMatchObject({ hostname: hostname(), gatheredAtUnixMs: 5 });
    expect(gathered.facts.os).toBe(
      execFileSync('sh', ['-c', '. /etc/os-release; printf %s "$PRETTY_NAME"']).toString(),
    );
    expect(gathered.facts.homeFreeBytes).toBeGreaterThan(0);
    expect(gathered.facts.cpuCount).toBe(cpus().length);
    expect(gathered.facts.memoryBytes).toBe(totalmem());
    expect(gathered.homeWritable).toBe(true);
    expect(gathered.homeDisk?.options).toContain('rw');
    expect(gathered.listeners).toContainEqual({ address: '127.0.0.21', port });
    expect(Math.abs((gathered.hostUnixMs ?? 0) - Date.now())).toBeLessThan(10_000);
  });

  it.skipIf(process.platform !== 'linux')('reuses the known user, privilege and libc without detection', () => {
    const known = { user: 'o’brien the first', privilege: 'none', libc: 'glibc 2.31' } as const;
    const stdout = execFileSync('sh', ['-s'], {
      input: hostFactsScript({ address: '127.0.0.21' }, known),
      encoding: 'utf8',
    });
    expect(parseHostFacts(stdout, at).facts).toMatchObject(known);
  });

  it.skipIf(process.getuid?.() !== 0)(
    'detects a noexec home directory, even with a space in its name (needs root: mount)',
    () => {
      const home = mkdtempSync(join(tmpdir(), 'synod 5% home '));
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'noexec,size=1m,nr_inodes=64', 'synod 1 test', home]);
      try {
        const env = { ...process.env, HOME: home };
        const stdout = execFileSync('sh', ['-s'], {
          input: hostFactsScript({ address: '127.0.0.21' }),
          encoding: 'utf8',
          env,
        });
        expect(parseHostFacts(stdout, at)).toMatchObject({
          homeDisk: {
            type: 'tmpfs',
            mountPoint: home,
            totalBytes: 2 ** 20,
            freeInodes: 63,
            options: expect.arrayContaining(['noexec']),
          },
          facts: { homeFreeBytes: 2 ** 20 },
        });
      } finally {
        execFileSync('umount', [home]);
        rmdirSync(home);
      }
    },
  );

  it.skipIf(process.platform !== 'linux')('reads the clock only from a date that prints nanoseconds', () => {
    const stdout = execFileSync('sh', ['-s'], { input: hostFactsScript({ address: '127.0.0.21' }), encoding: 'utf8' });
    const read = (clock: string) => parseHostFacts(`${stdout}clock=${clock}\n`, at).hostUnixMs;
    expect(['1777165239.094933752', '1777165239.94933752', '1777165239.%N'].map(read)).toEqual([
      1_777_165_239_094,
      1_777_165_239_094,
      null,
    ]);
  });

  it.skipIf(process.getuid?.() !== 0).for(['max', 'high'])(
    "reports the memory.%s limit of the login's cgroup (needs root: mount)",
    (limit) => {
      const prepare = `mount -t tmpfs groups /sys/fs/cgroup; echo ${2 ** 28} >/sys/fs/cgroup/memory.${limit}; exec sh -s`;
      const input = hostFactsScript({ address: '127.0.0.21' });
      const stdout = execFileSync('unshare', ['--mount', 'sh', '-ec', prepare], { input, encoding: 'utf8' });
      expect(parseHostFacts(stdout, at).memoryLimitBytes).toBe(2 ** 28);
    },
  );

  it('has its output refused if that is incomplete or from another program', () => {
    expect(() => parseHostFacts('Welcome to alpha!\nhome=/home/ops\n', at)).toThrow(
      /returned unexpected system information/,
    );
  });
});
