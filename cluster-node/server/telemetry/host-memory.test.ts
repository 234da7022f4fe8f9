import { totalmem } from 'node:os';
import { expect, test } from 'vitest';
import { readHostMemory } from './host-memory.ts';

const GIB = 2 ** 30;

/** A machine of 16 GiB, of which this process uses 1 and others 3. */
function inGibibytes(files: Record<string, string>): number[] {
  const all: Record<string, string> = {
    '/proc/meminfo': 'MemTotal:       16777216 kB\nMemFree:          102400 kB\nMemAvailable:   12582912 kB\n',
    '/proc/self/status': 'VmRSS:\t 1148576 kB\nRssAnon:\t 1048576 kB\n',
    ...files,
  };
  const { machineBytes, takenBytes } = readHostMemory((path) => all[path] ?? '');
  return [machineBytes / GIB, takenBytes / GIB];
}

test("the host's used memory counts other processes, but neither this process nor the page cache", () => {
  expect(inGibibytes({})).toEqual([16, 3]);
});

test.for(['memory.max', 'memory.high'])('the memory limit is taken from %s of a parent cgroup', (file) => {
  const files = {
    '/proc/self/cgroup': '0::/user.slice/node.service\n',
    '/sys/fs/cgroup/user.slice/node.service/memory.max': 'max\n',
    [`/sys/fs/cgroup/user.slice/${file}`]: `${4 * GIB}\n`,
    '/sys/fs/cgroup/user.slice/memory.stat': `anon ${2 * GIB}\nfile ${2 * GIB}\nshmem ${GIB / 2}\nanon_thp 0\n`,
  };
  expect(inGibibytes(files)).toEqual([4, 1.5]);
});

test('the memory limit is found in a cgroup v1 container, which sees its own group as the root', () => {
  const files = {
    '/proc/self/cgroup': '5:devices:/docker/3b81\n4:memory:/docker/3b81\n0::/\n',
    '/sys/fs/cgroup/memory/memory.limit_in_bytes': `${2 * GIB}\n`,
    '/sys/fs/cgroup/memory/memory.stat': `total_cache ${GIB}\ntotal_rss ${GIB}\ntotal_shmem 0\n`,
  };
  expect(inGibibytes(files)).toEqual([2, 0]);
});

test('the memory limit is the whole machine when no cgroup file can be read', () => {
  expect(readHostMemory(() => '')).toEqual({ machineBytes: totalmem(), takenBytes: 0, cgroupRatio: 0 });
});
