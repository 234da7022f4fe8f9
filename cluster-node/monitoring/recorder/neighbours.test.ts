import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { describeNeighbourProcess } from '../../shared/contract/calls/recording.ts';
import { programsCausingShortage } from './neighbours.ts';

const MIB = 2 ** 20;
/** Long, so that the time of reading does not show in a rate. */
const SECONDS = 100_000;
let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'neighbours-'));
  write({ 'proc/1/cgroup': '0::/system.slice/synod.service\n' });
});
afterEach(() => rmSync(root, { recursive: true }));

function write(files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
}

const process = (pid: number, name: string, cpus: number) => ({
  ...(pid > 1 && { [`proc/${pid}/cgroup`]: '0::/system.slice/backup.service\n' }),
  [`proc/${pid}/comm`]: `${name}\n`,
  [`proc/${pid}/stat`]: `${pid} (${name}) R 1 1 1 0 -1 0 0 0 0 0 ${cpus * SECONDS * 50} ${cpus * SECONDS * 50} 0 0`,
});
const unit = (name: string, cpus: number) => ({
  [`sys/fs/cgroup/system.slice/${name}/cpu.stat`]: `usage_usec ${cpus * SECONDS * 1e6}\n`,
  [`sys/fs/cgroup/system.slice/${name}/io.stat`]: `8:0 rbytes=9 wbytes=${cpus * SECONDS * 10 * MIB}\n`,
});

/** `files` gives the counters before (0) and after (1) the wait. */
function busiest(resource: 'cpu' | 'disk' | 'memory', files: (share: number) => Record<string, string>) {
  write(files(0));
  const wait = async () => {
    write(files(1));
    return SECONDS * 1000;
  };
  return programsCausingShortage(resource, { root, ownPid: 1, wait });
}

test("a host's busiest processes are summed by name, are listed instead of their systemd unit, and exclude the node itself", async () => {
  const found = await busiest('cpu', (share) => ({
    ...process(1, 'node', 3 * share),
    ...process(2, 'a) b', 0.5 * share),
    ...process(3, 'a) b', 0.5 * share),
    ...process(4, 'gzip', 0.75 * share),
    ...unit('backup.service', 1.75 * share),
  }));
  expect(found.map(describeNeighbourProcess)).toEqual([
    'the process "a) b" of backup.service used 100 % of a CPU',
    'the process "gzip" of backup.service used 75 % of a CPU',
  ]);
});

test('a node that cannot see other processes names the busiest other systemd unit', async () => {
  const files = (share: number) => ({ ...unit('synod.service', 2 * share), ...unit('backup.service', share) });
  expect(await busiest('cpu', files)).toMatchObject([{ kind: 'unit', name: 'backup.service' }]);
  expect(await busiest('disk', files)).toMatchObject([{ kind: 'unit', name: 'backup.service' }]);
});

test("the process that uses most of the host's memory is reported with its current size, and a process that uses little CPU is not reported", async () => {
  const held = { 'proc/2/status': 'RssAnon:\t 1048576 kB\n' };
  expect(await busiest('memory', () => ({ ...process(2, 'java', 0), ...held }))).toMatchObject([
    { amount: 1024 * MIB },
  ]);
  expect(await busiest('cpu', (share) => process(2, 'java', 0.125 * share))).toEqual([]);
});

test.for([
  ['a log that syncs small writes into large folios', { calls: 15, passed: 0.003, devices: 100 }, []],
  ['a copy', { calls: 15, passed: 15, devices: 100 }, [15]],
  ['a mapped file', { calls: 1, passed: 0, devices: 100 }, [15]],
  ['more than the devices took', { calls: 15, passed: 15, devices: 6 }, [6]],
] as const)('the disk load of a process dirtying 15 MiB/s: %s', async ([, { calls, passed, devices }, mebibytes]) => {
  const found = await busiest('disk', (share) => {
    const total = (perSecond: number) => Math.round(perSecond * share * SECONDS);
    return {
      ...process(2, 'writer', 0),
      'proc/2/io': `wchar: ${total(passed * MIB)}\nsyscw: ${total(calls)}\nwrite_bytes: ${total(15 * MIB)}\n`,
      'proc/vmstat': `pgpgout ${total(devices * 1024)}\n`,
    };
  });
  expect(found.map(({ amount }) => Math.round(amount / MIB))).toEqual(mebibytes);
});
